/** The files in which the gateway keeps what must outlive it. ../migration.ts has the format number of their directory. */
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { RecordFile, type Stored } from '../record-file.ts';
import { persistTerm, readTerm, type Term } from './term.ts';

/**
 * The quorums with which writes may have been acknowledged. A promotion needs them, because a write from before a raise from 1 to 3 may
 * still be on only one replica. `recent` is the smallest quorum since the last raise. Each of `earlier` is a lower quorum, with the last
 * log position that used it.
 */
const quorumsSchema = z.object({ recent: z.int(), earlier: z.array(z.object({ quorum: z.int(), through: z.number() })) });
/** A replica that has restarted may lack writes. It is complete again when this start of it (`incarnation`) has reached the position `goal`. */
const refillsSchema = z.array(z.object({ node: z.int(), incarnation: z.string(), goal: z.number(), isComplete: z.boolean() }));

export interface Records {
  /** The primary, its epoch and the quorum. The driver that starts the nodes reads it, too, because it copies the data of the primary. */
  readonly term: Stored<Term>;
  readonly quorums: Stored<z.infer<typeof quorumsSchema>>;
  readonly refills: Stored<z.infer<typeof refillsSchema>>;
  /** The replicas that have writes which the primary has lost. */
  readonly diverged: Stored<number[]>;
  /** True while the replicas apply the log only on request (`kvctl exec --hold`). */
  readonly hold: Stored<boolean>;
}

/** Throws `io` if it is not known which node is the primary. */
export function openRecords(termFile: string, nodes: number, quorum: number): Records {
  const directory = dirname(termFile);
  const term = readTerm(termFile, nodes);
  // This quorum is assumed if quorums.json cannot be read. If that file exists, it is damaged, and any quorum may have been in force, even
  // 0. Without the file, no other quorum is known than the present one.
  const assumedQuorum = existsSync(join(directory, 'quorums.json')) ? 0 : (term.quorum ?? quorum);
  const holdFile = join(directory, 'hold');
  return {
    term: cachedFile(
      () => readTerm(termFile, nodes),
      (next) => persistTerm(termFile, next),
    ),
    quorums: new RecordFile(directory, 'quorums.json', quorumsSchema, { recent: assumedQuorum, earlier: [] }),
    refills: new RecordFile(directory, 'refills.json', refillsSchema, []),
    diverged: openDiverged(directory),
    hold: cachedFile(
      () => existsSync(holdFile),
      (isOn) => (isOn ? writeFileSync(holdFile, '') : rmSync(holdFile, { force: true })),
    ),
  };
}

/** The driver reads it, too, because it must not replace the data of these replicas unasked. */
export function openDiverged(directory: string): Records['diverged'] {
  return new RecordFile(directory, 'diverged.json', z.array(z.number()), []);
}

/** Caches the value. If a write fails, it is unknown what the file has, so the next access reads it again. */
function cachedFile<T>(read: () => T, write: (value: T) => void): Stored<T> {
  let known: T | null = read();
  return {
    get value(): T {
      known ??= read();
      return known;
    },
    save: (next: T): void => {
      known = null;
      write(next);
      known = next;
    },
  };
}
