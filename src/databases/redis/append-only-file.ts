/**
 * Compares the logs of two servers by their append-only files, because Redis forgets its replication id and offset when it starts.
 *
 * Each server begins a new file when it gets a copy or rewrites its log, so the files have no common beginning. The gateway therefore
 * sends a mark through the log after each such event. A place in the log is a mark and the number of commands after it.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Standing } from '../engine.ts';

const MARK_KEY = 'kvctl:mark';
/** Writes its argument into the log, and leaves no key. */
export const MARK = `redis.call('SET', '${MARK_KEY}', ARGV[1]) redis.call('DEL', '${MARK_KEY}')`;

/** A mark, and the commands between it and the next one. */
export interface Section {
  readonly epoch: number;
  /** Later marks have higher numbers. */
  readonly serial: number;
  commands: number;
}

/** A server adds these to its file by itself, so their numbers differ between servers. */
const FRAMING = new Set(['SELECT', 'MULTI', 'EXEC']);
const ASTERISK = 0x2a;
const NEWLINE = 0x0a;
/** The command and the key of a mark are shorter. */
const MAX_WORD_BYTES = 40;

export function markText({ epoch, serial }: Omit<Section, 'commands'>): string {
  return `${epoch} ${serial}`;
}

/** Returns the sections of a node's log; none if its files cannot be read from here, as in a container. */
export async function readSections(dataDir: string): Promise<Section[]> {
  const directory = join(dataDir, 'appendonlydir');
  try {
    const manifest = await readFile(join(directory, 'appendonly.aof.manifest'), 'utf8');
    const sections: Section[] = [];
    for (const [, name = ''] of manifest.matchAll(/^file (\S+) seq \d+ type i/gm))
      addSections(sections, await readFile(join(directory, name)));
    return sections;
  } catch {
    return [];
  }
}

/** Ignores a command that is incomplete, as Redis does. */
export function addSections(sections: Section[], file: Buffer): void {
  let at = 0;
  /** Reads a line like `*3` or `$5`. */
  const readCount = (): number => {
    const end = file.indexOf(NEWLINE, at);
    const count = end === -1 ? Number.NaN : Number(file.toString('latin1', at + 1, end));
    at = end === -1 ? file.length : end + 1;
    return count;
  };
  while (file[at] === ASTERISK) {
    const words: string[] = [];
    for (let left = readCount(); left > 0; left -= 1) {
      const length = readCount();
      if (!(length >= 0 && at + length + 2 <= file.length)) return;
      if (words.length < 3) words.push(file.toString('latin1', at, at + Math.min(length, MAX_WORD_BYTES)));
      at += length + 2;
    }
    const [command, key, value = ''] = words;
    if (command === undefined) return;
    const last = sections.at(-1);
    if (command === 'SET' && key === MARK_KEY) {
      const [epoch = 0, serial = 0] = value.split(' ').map(Number);
      sections.push({ epoch, serial, commands: 0 });
    } else if (last !== undefined && !FRAMING.has(command.toUpperCase())) last.commands += 1;
  }
}

/** See `PrimaryControl.compareLog`. */
export function compareSections(ours: readonly Section[], theirs: readonly Section[]): Standing {
  const [end, theirFirst, theirLast] = [ours.at(-1), theirs[0], theirs.at(-1)];
  if (end === undefined || theirFirst === undefined || theirLast === undefined) return 'unknown';
  const same = theirs.find(({ serial }) => serial === end.serial);
  if (same !== undefined && same.commands >= end.commands) return 'contained';
  if (end.epoch < theirLast.epoch) return 'replaced';
  // The other one has rewritten that part of its log.
  return end.serial < theirFirst.serial ? 'unknown' : 'ahead';
}
