/**
 * A program for sqlite-process.slow.test.ts that commits until it is stopped or its disk fails. It writes one line for
 * each event to stdout: `refused <message>` if the store cannot be opened, `acked <seq>` when a commit is
 * durable, and `failed <message>` and `again <message>` for the first rejected commit and the one after it.
 *
 *   node committer.ts thread|inline <directory> <value bytes> [<commits>]
 */

import { writeSync } from 'node:fs';
import { EMPTY_POSITION } from '../../../../src/store/core/record.ts';
import { openSqliteStore } from '../../../../src/store/node/store/sqlite.ts';
import type { Store } from '../../../../src/store/node/store/store.ts';

const [writer = 'thread', directory = '', valueBytes = '16', commits = 'Infinity'] = process.argv.slice(2);

/** Commits five records of ten keys in turn. The watermark is the version of the last one. */
function commitFive(store: Store, seq: number): Promise<unknown> {
  const records = [1, 2, 3, 4, 5].map((i) => ({
    key: `key${(seq + i) % 10}`,
    value: JSON.stringify('x'.repeat(Number(valueBytes))),
    version: { epoch: 1, seq: seq + i },
    quorum: 3,
    timestampMs: 0,
  }));
  const end = { epoch: 1, seq: seq + 5 };
  return store.commit({ records, position: { ...EMPTY_POSITION, watermark: end, cursor: end, movedInEpoch: 1, kMin: 3 } });
}

function say(line: string): void {
  writeSync(1, `${line.replaceAll('\n', ' ')}\n`);
}

async function commitOn(store: Store): Promise<void> {
  for (let seq = 0, done = 0; done < Number(commits); seq += 5, done += 1) {
    try {
      await commitFive(store, seq);
    } catch (error) {
      say(`failed ${(error as Error).message}`);
      await commitFive(store, seq + 5).catch((again: Error) => say(`again ${again.message}`));
      return;
    }
    say(`acked ${seq + 5}`);
  }
}

try {
  const store = await openSqliteStore({ dataDir: directory, hasWriterThread: writer === 'thread' });
  await commitOn(store);
  await store.close();
} catch (error) {
  say(`refused ${(error as Error).message}`);
}
