/** Collects the fields of events that the checker does not use, and detects those that seem to stand for a time or a key. */
import type { Fields } from './data.ts';

const USED: ReadonlySet<string> = new Set(['index', 'time', 'process', 'type', 'f', 'key', 'value', 'version', 'node', 'error']);

const TIME_WORDS = /^(?:t|ts|time|timestamp|stamp|at|ns|us|ms|nanos|micros|millis|clock|date|datetime|when|start|end)$/;
const DURATION_WORDS = /^(?:timeout|latency|duration|elapsed|took|ttl|delay|rtt)$/;
const KEY_WORDS = /^(?:k|key|register|reg|object|path)$/;
const DATE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;

/** Returns the names of the fields that the checker does not use. */
export function ignoredFieldsOf(fields: Fields): string[] {
  return Object.keys(fields).filter((name) => !USED.has(name));
}

export function looksLikeTime(name: string, value: unknown): boolean {
  return (hasWord(name, TIME_WORDS) && !hasWord(name, DURATION_WORDS)) || (typeof value === 'string' && DATE.test(value));
}

export function looksLikeKey(name: string): boolean {
  return hasWord(name, KEY_WORDS);
}

function hasWord(name: string, form: RegExp): boolean {
  return wordsOf(name).some((word) => form.test(word));
}

/** Splits `startTime`, `t_ns` and `wall-clock` into lowercase words. */
function wordsOf(name: string): string[] {
  return name.split(/[^a-zA-Z]|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
}
