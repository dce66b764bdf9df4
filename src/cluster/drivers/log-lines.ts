/**
 * Parses and prints lines of the nodes' logs. A line is JSON as pino writes it, or whatever Node.js prints when it crashes.
 */

import { parseJson } from '../../lib/text.ts';
import { WRITE_STEPS } from '../../store/api/write-steps.ts';

/** A log line, and when it was written, in ms since 1970; null if the line does not say. */
export interface LogLine {
  readonly node: string;
  readonly text: string;
  readonly timeMs: number | null;
}

type LogFields = Readonly<Record<string, unknown>>;

const LEVELS: Readonly<Record<number, string>> = { 10: 'trace', 20: 'debug', 30: 'info', 40: 'warn', 50: 'error', 60: 'fatal' };
/**
 * The fields that are not printed as `key=value`, because a rendered line begins with them, or they are the same in every line. `damage` is
 * the report of a node that cannot start with damaged data, and the next line of its log says the same in words.
 */
const HIDDEN = new Set(['level', 'time', 'pid', 'hostname', 'node', 'node_id', 'name', 'msg', 'damage']);

export function parseLogLine(node: string, text: string): LogLine {
  const time = parseFields(text)?.['time'];
  // pino writes a number or, if configured so, an ISO 8601 string.
  const timeMs = typeof time === 'string' ? Date.parse(time) : time;
  return { node, text, timeMs: typeof timeMs === 'number' && Number.isFinite(timeMs) ? timeMs : null };
}

/**
 * Returns `21:04:05.678 n1 info  message key=value`, in local time, with a stack trace
 * below it. A line that is not JSON is printed as it is.
 */
export function renderLogLine(line: LogLine): string {
  const fields = parseFields(line.text);
  if (fields === null) return `${' '.repeat(12)} ${line.node} ${line.text}`;
  const time = line.timeMs === null ? ' '.repeat(12) : timeOfDay(new Date(line.timeMs));
  const level = LEVELS[Number(fields['level'])] ?? `${fields['level'] ?? ''}`;
  const rest = Object.entries(fields).filter(([name]) => !HIDDEN.has(name));
  const pairs = rest.map(([name, value]) => `${name}=${renderValue(value)}`);
  return [`${time} ${line.node} ${level.padEnd(5)}`, `${fields['msg'] ?? ''}`, ...pairs].filter((part) => part !== '').join(' ');
}

/** Returns the width of the time and the node in a rendered line. */
export function prefixWidthOf({ node }: LogLine): number {
  return `00:00:00.000 ${node} `.length;
}

/** Returns the line as one JSON document. A line that is not JSON becomes the `msg` of a new document. */
export function ndjsonLogLine(line: LogLine): string {
  const fields = parseFields(line.text);
  if (fields === null) return JSON.stringify({ node: line.node, msg: line.text });
  return fields['node'] === undefined ? JSON.stringify({ node: line.node, ...fields }) : line.text;
}

/**
 * Sorts the lines of several nodes by time and keeps the order of each node's own lines. A line without a time stays behind the one
 * before it, so that a stack trace follows its error.
 */
export function mergeLogLines(byNode: readonly (readonly LogLine[])[]): LogLine[] {
  const dated = byNode.flatMap((lines) => {
    let last = 0;
    return lines.map((line, index) => {
      last = Math.max(last, (line.timeMs ?? 0) + stepOffsetMs(line));
      return { line, at: last, index };
    });
  });
  // The sort is stable, so equal times keep the order of the nodes and of each node's lines.
  dated.sort((a, b) => a.at - b.at || (a.line.node === b.line.node ? a.index - b.index : 0));
  return dated.map(({ line }) => line);
}

/**
 * One write logs several steps (`WRITE_STEPS`), which can have the same millisecond. Returns a fraction of a millisecond that is higher for
 * a later step, so that sorting by time puts the steps in their order. Other lines get 0.
 */
function stepOffsetMs({ text }: LogLine): number {
  const steps: readonly unknown[] = WRITE_STEPS;
  return Math.max(0, steps.indexOf(parseFields(text)?.['msg'])) / steps.length;
}

function parseFields(text: string): LogFields | null {
  if (!text.startsWith('{')) return null;
  const fields = parseJson(text) as LogFields | undefined;
  return fields ?? null;
}

function renderValue(value: unknown): string {
  if (typeof value === 'object' && value !== null && 'stack' in value && typeof value.stack === 'string') return `\n${value.stack}`;
  const needsNoQuotes = typeof value === 'string' && value !== '' && !/[\s"=]/.test(value);
  return needsNoQuotes ? value : JSON.stringify(value);
}

function pad(value: number, digits: number): string {
  return `${value}`.padStart(digits, '0');
}

/** Returns the local date, like `2025-01-31`. */
export function dayOf(date: Date): string {
  return `${date.getFullYear()}-${pad(date.getMonth() + 1, 2)}-${pad(date.getDate(), 2)}`;
}

export function timeOfDay(date: Date): string {
  return `${pad(date.getHours(), 2)}:${pad(date.getMinutes(), 2)}:${pad(date.getSeconds(), 2)}.${pad(date.getMilliseconds(), 3)}`;
}
