/**
 * Reads the nodes' log files: their last lines, and what is appended afterwards. New lines are found by polling the file sizes, because
 * file watching misses appends on some file systems.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { sleep } from '../../io/wait.ts';
import { parseJson } from '../../lib/text.ts';
import { type DamageReport, damageReport } from '../../store/api/damage.ts';
import type { NodeState } from '../state/cluster-state.ts';
import { type LogLine, parseLogLine } from './log-lines.ts';

export type NodeLogFile = Pick<NodeState, 'id' | 'log'>;

const POLL_MS = 100;
const CHUNK_BYTES = 64 * 1024;

/**
 * Returns the last `count` lines, oldest first, and the size of the file that they end at. A missing file has no lines.
 * @param fromByte the earlier size of the file, whose lines are left out
 */
export function tailLog(source: NodeLogFile, count: number, fromByte = 0): { lines: LogLine[]; size: number } {
  const file = openLog(source.log);
  if (file === null) return { lines: [], size: 0 };
  try {
    const size = fstatSync(file).size;
    // A file that has shrunk is a new one.
    const first = fromByte <= size ? fromByte : 0;
    let start = size;
    const pieces: Buffer[] = [];
    let newlines = 0;
    // Read until there is one newline more than lines wanted, because the last line ends with a newline, too.
    while (start > first && newlines <= count) {
      const length = Math.min(CHUNK_BYTES, start - first);
      start -= length;
      const piece = readAt(file, start, length);
      newlines += countNewlines(piece);
      pieces.unshift(piece);
    }
    const lines = splitLines(Buffer.concat(pieces).toString('utf8'));
    const wanted = count === 0 ? [] : lines.slice(-count);
    return { lines: wanted.map((text) => parseLogLine(source.id, text)), size };
  } finally {
    closeSync(file);
  }
}

/** Why a node has failed, or could not start. */
export interface NodeFailure {
  readonly message: string;
  /** Null if the cause is not damaged data. */
  readonly damage: DamageReport | null;
}

/** Returns why a node could not start, from the last line of its log; null if it was stopped, or its log is not here. */
export function startFailureInLog(source: NodeLogFile): NodeFailure | null {
  return startFailureInLines(tailLog(source, 2).lines);
}

/** Like `startFailureInLog`. A node that gives up ends its log with `kvctl node: MESSAGE`. The line before may report damage as JSON. */
export function startFailureInLines(lines: readonly LogLine[]): NodeFailure | null {
  const [last = '', before = ''] = lines.map(({ text }) => text).toReversed();
  const message = /^kvctl node: (.+)$/.exec(last)?.[1];
  if (message === undefined) return null;
  const fields = parseJson(before) as { readonly damage?: unknown } | null | undefined;
  const reported = fields?.damage;
  return { message, damage: damageReport.safeParse(reported).data ?? null };
}

/**
 * Passes on whole lines that are appended after `fromSize` (bytes by node id), until aborted. A file that shrank is read from its start.
 */
export async function followLogs(
  sources: readonly NodeLogFile[],
  fromSize: ReadonlyMap<string, number>,
  onLines: (lines: LogLine[]) => void,
  signal: AbortSignal,
): Promise<void> {
  const positions = sources.map((source) => ({ source, size: fromSize.get(source.id) ?? 0, partialLine: Buffer.alloc(0) }));
  while (!signal.aborted) {
    for (const position of positions) {
      const lines = readAppended(position);
      if (lines.length > 0) onLines(lines);
    }
    await sleep(POLL_MS, signal);
  }
}

interface ReadPosition {
  readonly source: NodeLogFile;
  /** The number of bytes that were read. */
  size: number;
  /** The bytes that were read after the last line feed. */
  partialLine: Buffer;
}

function rewind(position: ReadPosition): void {
  position.size = 0;
  position.partialLine = Buffer.alloc(0);
}

function readAppended(position: ReadPosition): LogLine[] {
  const file = openLog(position.source.log);
  if (file === null) {
    // The file was removed. By the next poll, a new file may have grown beyond the old position, and the comparison of the sizes below
    // would then miss the change.
    rewind(position);
    return [];
  }
  try {
    const { size } = fstatSync(file);
    if (size < position.size) rewind(position);
    if (size === position.size) return [];
    const text = Buffer.concat([position.partialLine, readAt(file, position.size, size - position.size)]);
    position.size = size;
    // Keep the incomplete last line as bytes: it may end in the middle of a character.
    const end = text.lastIndexOf(0x0a) + 1;
    position.partialLine = Buffer.from(text.subarray(end));
    return splitLines(text.subarray(0, end).toString('utf8')).map((line) => parseLogLine(position.source.id, line));
  } finally {
    closeSync(file);
  }
}

function openLog(path: string): number | null {
  try {
    return openSync(path, 'r');
  } catch {
    return null;
  }
}

function readAt(file: number, position: number, length: number): Buffer {
  const buffer = Buffer.alloc(length);
  return buffer.subarray(0, readSync(file, buffer, 0, length, position));
}

function countNewlines(buffer: Buffer): number {
  let count = 0;
  for (const byte of buffer) if (byte === 0x0a) count += 1;
  return count;
}

function splitLines(text: string): string[] {
  const lines = text.split('\n');
  if (lines.at(-1) === '') lines.pop();
  return lines;
}
