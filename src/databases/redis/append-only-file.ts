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
const FRAMING = ['SELECT', 'MULTI', 'EXEC', 'select', 'multi', 'exec'];
const [ASTERISK, RETURN, ZERO] = [0x2a, 0x0d, 0x30];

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

/** Ignores a command that is incomplete, as Redis does. It makes no strings, because a file can have a million commands. */
export function addSections(sections: Section[], file: Buffer): void {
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
  while (file[at] === ASTERISK) {
    let isFraming = false;
    let isMark = false;
    let mark: string | null = null;
    const words = readCount();
    for (let word = 0; word < words && at <= file.length; word += 1) {
      const length = readCount();
      if (length < 0) return;
      if (word === 0) [isFraming, isMark] = [FRAMING.some((name) => is(name, length)), is('SET', length)];
      else if (word === 1) isMark &&= is(MARK_KEY, length);
      else if (word === 2 && isMark) mark = file.toString('latin1', at, at + length);
      at += length + 2;
    }
    if (at > file.length || words <= 0) return;
    const last = sections.at(-1);
    if (mark !== null) {
      const [epoch = 0, serial = 0] = mark.split(' ').map(Number);
      sections.push({ epoch, serial, commands: 0 });
    } else if (last !== undefined && !isFraming) last.commands += 1;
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
