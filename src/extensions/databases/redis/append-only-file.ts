/**
 * Compares the logs of two servers by their append-only files, because Redis forgets its replication id and offset when it starts.
 *
 * Each server begins a new file when it gets a copy or rewrites its log, so the files have no common beginning. The gateway therefore
 * sends a mark through the log after each such event. A place in the log is a mark and the number of writes after it.
 *
 * Invariant: no client of a replica can move its place. Only the commands count that the server classifies as writes, which a replica
 * accepts from its primary alone. Its file also has others, such as a PFCOUNT that has updated a cache.
 */
import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { LogRelation } from '../engines/engine.ts';

const MARK_KEY = 'kvctl:mark';
/** Writes its argument into the log, and leaves no key. */
export const MARK = `redis.call('SET', '${MARK_KEY}', ARGV[1]) redis.call('DEL', '${MARK_KEY}')`;
/** By how much a mark raises the server's count of changes. */
export const CHANGES_PER_MARK = 2;

/** A mark, and the writes of clients between it and the next one. */
export interface Section {
  readonly epoch: number;
  /** When the mark was made, in ms since 1970. Later marks have higher numbers. */
  readonly serial: number;
  writes: number;
}

/** A snapshot, which has no marks, and the commands after it. */
export interface AppendOnlyFile {
  /** The snapshot is not newer than this, in ms since 1970; 0 for the empty one with which a server begins. */
  readonly snapshotAt: number;
  readonly sections: readonly Section[];
  /** True if the server has never logged anything, or has lost all of it. */
  readonly isBlank: boolean;
}

export const LOG_FILES = /^appendonlydir\/appendonly\./;
export const MANIFEST = 'appendonlydir/appendonly.aof.manifest';
/** How far the time of a file can be behind the clock. */
const FILE_CLOCK_MS = 10;
const [ASTERISK, HASH, RETURN, LINE_FEED, ZERO] = [0x2a, 0x23, 0x0d, 0x0a, 0x30];

export function markText({ epoch, serial }: Omit<Section, 'writes'>): string {
  return `${epoch} ${serial}`;
}

/**
 * Returns null if the node's files cannot be seen from here, as in a container. Rejects if they cannot be read.
 * @param writes the names of the commands that write, in lower case
 */
export async function readAppendOnlyFile(dataDir: string, writes: ReadonlySet<string>): Promise<AppendOnlyFile | null> {
  if (!existsSync(dataDir)) return null;
  const directory = join(dataDir, 'appendonlydir');
  const manifest = await readFile(join(dataDir, MANIFEST), 'utf8');
  const sections: Section[] = [];
  let bytes = 0;
  for (const [, name = ''] of manifest.matchAll(/^file (\S+) seq \d+ type i/gm)) {
    const file = await readFile(join(directory, name));
    addSections(sections, file, writes);
    bytes += file.length;
  }
  const [, snapshot = '', number = '1'] = /^file (\S+) seq (\d+) type b/m.exec(manifest) ?? [];
  const snapshotAt = number === '1' ? 0 : (await stat(join(directory, snapshot))).mtimeMs + FILE_CLOCK_MS;
  return { snapshotAt, sections, isBlank: snapshotAt === 0 && bytes === 0 };
}

/** Ignores a command that is incomplete, as Redis does. It makes few strings, because a file can have a million commands. */
export function addSections(sections: Section[], file: Buffer, writes: ReadonlySet<string>): void {
  let at = 0;
  /** Reads a line like `*3` or `$5`. */
  const readCount = (): number => {
    let count = 0;
    for (at += 1; at < file.length && file[at] !== RETURN; at += 1) count = 10 * count + (file[at] as number) - ZERO;
    at += 2;
    return count;
  };
  /** True if the word of this length at the present place is the text. */
  const is = (text: string, length: number): boolean => {
    if (length !== text.length) return false;
    for (let index = 0; index < length; index += 1) if (file[at + index] !== text.charCodeAt(index)) return false;
    return true;
  };
  while (file[at] === ASTERISK || file[at] === HASH) {
    // An annotation, such as the timestamp `#TS:1700000000`.
    if (file[at] === HASH) {
      const end = file.indexOf(LINE_FEED, at);
      if (end === -1) return;
      at = end + 1;
      continue;
    }
    let command = '';
    let hasMarkKey = false;
    let mark: string | null = null;
    const words = readCount();
    for (let word = 0; word < words && at <= file.length; word += 1) {
      const length = readCount();
      if (length < 0) return;
      if (word === 0) command = file.toString('latin1', at, at + length).toLowerCase();
      else if (word === 1) hasMarkKey = is(MARK_KEY, length);
      else if (word === 2 && hasMarkKey && command === 'set') mark = file.toString('latin1', at, at + length);
      at += length + 2;
    }
    if (at > file.length || words <= 0) return;
    const isEndOfMark = hasMarkKey && command === 'del' && words === 2;
    const isWrite = writes.has(command) && !isEndOfMark;
    const last = sections.at(-1);
    if (mark !== null) {
      const [epoch = 0, serial = 0] = mark.split(' ').map(Number);
      sections.push({ epoch, serial, writes: 0 });
    } else if (last !== undefined && isWrite) last.writes += 1;
  }
}

/** See `PrimaryControl.compareLog`. */
export function compareFiles(ours: AppendOnlyFile, theirs: AppendOnlyFile): LogRelation {
  if (ours.isBlank) return 'contained';
  const [end, theirFirst, theirLast] = [ours.sections.at(-1), theirs.sections[0], theirs.sections.at(-1)];
  if (end === undefined) return theirs.isBlank ? 'ahead' : 'unknown';
  // Marks without a write between them name the same place.
  const lastWritten = ours.sections.findLastIndex(({ writes }) => writes > 0);
  const ends = ours.sections.slice(Math.max(0, lastWritten));
  const isReached = ({ serial, writes }: Section): boolean =>
    theirs.sections.some((same) => same.serial === serial && same.writes >= writes);
  if (ends.some(isReached)) return 'contained';
  if (theirLast !== undefined && end.epoch < theirLast.epoch) return 'replaced';
  // Only a snapshot that was made after the mark can explain why the other one lacks it.
  const mayBeRewritten = end.serial <= theirs.snapshotAt && (theirFirst === undefined || end.serial < theirFirst.serial);
  return mayBeRewritten ? 'unknown' : 'ahead';
}

/** Returns true if all data are in the snapshot. The file then does not show whether a write came between an earlier mark and its own. */
export function hasOnlyMarks({ sections }: AppendOnlyFile): boolean {
  return sections.every(({ writes }) => writes === 0);
}
