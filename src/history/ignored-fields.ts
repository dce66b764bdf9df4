/** Collects the fields of events that the checker does not use, and rejects those that seem to stand for a missing time or key. */
import { type Fields, shortText } from './data.ts';

const USED: ReadonlySet<string> = new Set(['index', 'time', 'process', 'type', 'f', 'key', 'value', 'version', 'node', 'error']);

const TIME_WORDS = /^(?:t|ts|time|timestamp|stamp|at|ns|us|ms|nanos|micros|millis|clock|date|datetime|when|start|end)$/;
const DURATION_WORDS = /^(?:timeout|latency|duration|elapsed|took|ttl|delay|rtt)$/;
const KEY_WORDS = /^(?:k|key|register|reg|object|path)$/;
const DATE = /^\d{4}-\d\d-\d\d[T ]\d\d:\d\d/;

/** Returns the names of the fields that the checker does not use. */
export function ignoredFieldsOf(fields: Fields): string[] {
  return Object.keys(fields).filter((name) => !USED.has(name));
}

/** Returns an error message if ignoring this field of the event could change the verdict. */
export function ignoredFieldMistake(name: string, fields: Fields, lacks: { readonly time: boolean; readonly key: boolean }): string | null {
  const words = wordsOf(name);
  const value = fields[name];
  const has = (form: RegExp): boolean => words.some((word) => form.test(word));
  const isTime = (has(TIME_WORDS) && !has(DURATION_WORDS)) || (typeof value === 'string' && DATE.test(value));
  const field = `the field ${shortText(name, 40)}`;
  if (lacks.time && isTime)
    return `${field} looks like a time, but only "time" orders events: rename it, or remove it to use the order of lines`;
  if (lacks.key && has(KEY_WORDS))
    return `${field} looks like a key, but only "key" separates registers: rename it, or remove it to check one register`;
  return null;
}

/** Splits `startTime`, `t_ns` and `wall-clock` into lowercase words. */
function wordsOf(name: string): string[] {
  return name.split(/[^a-zA-Z]|(?<=[a-z])(?=[A-Z])/).map((word) => word.toLowerCase());
}
