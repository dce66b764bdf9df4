/**
 * One line of a recorded history: a client sent a request, or learned its outcome. The format is NDJSON, so a recorder
 * appends one line per event, and a crash loses at most the last one. A recorder writes `invoke` before it sends
 * anything, and the completion after it has read the answer.
 *
 * This file only validates and prints single events; read.ts decides what a sequence of events means. The events are
 * those of Jepsen (jepsen.history) with a `key` added.
 */
import { Inexact } from '../lib/exact.ts';
import { fail, ok, type Result } from '../lib/result.ts';
import { type Fields, isInteger, isPair, numberOf, plainText, shortText } from './data.ts';

const TYPES = ['invoke', 'ok', 'fail', 'info'] as const;
const ACTIONS = ['read', 'write', 'cas', 'delete'] as const;
type EventType = (typeof TYPES)[number];
export type HistoryAction = (typeof ACTIONS)[number];

export interface HistoryEvent {
  /** Position in the history, from 0. It replaces `time` in histories without times. */
  readonly index?: number;
  /** Time in ns on one monotonic clock. */
  readonly time?: number;
  /** Identifies a client, which has at most one open operation. */
  readonly process: number | string;
  /** ok: it happened. fail: it certainly did not and will not happen. info: the outcome is unknown. */
  readonly type: EventType;
  readonly f: HistoryAction;
  readonly key: string;
  /** For a write the new value; for a cas `[from, to]`; for an ok read what it returned, null for an absent key. */
  readonly value?: unknown;
  /** Version that the write got or that was read: numbers joined by points, compared from the left. */
  readonly version?: string;
  readonly node?: string;
  readonly error?: string;
}

/** A recorded time. `remainder` orders the times that round to the same double, as nanoseconds since 1970 do. */
export interface Time {
  readonly rounded: number;
  readonly remainder: number;
}

/** An event of a client, as it was read. null stands for a field that is absent. */
export interface ClientEvent {
  readonly index: number | null;
  readonly time: Time | null;
  readonly process: string;
  readonly type: EventType;
  readonly f: HistoryAction;
  /** The key and the value as data, or undefined. */
  readonly key: unknown;
  readonly value: unknown;
  readonly version: string | null;
  readonly node: string | null;
  readonly error: string | null;
}

/** An event of the process `nemesis`, which injects faults. */
export interface NemesisEvent {
  readonly index: number | null;
  readonly time: Time | null;
  readonly text: string;
}

/** Returns the event as a line that ends with a line feed. */
export function formatEvent(event: HistoryEvent): string {
  const { index, time, process, type, f, key, value, version, node, error } = event;
  return `${JSON.stringify({ index, time, process, type, f, key, value, version, node, error })}\n`;
}

export function isNemesis({ process }: Fields): boolean {
  return process === 'nemesis';
}

export function parseNemesisEvent(fields: Fields): Result<NemesisEvent> {
  const { f, value = null } = fields;
  const mistake = orderMistake(fields);
  if (mistake !== null) return fail(mistake);
  const details = value === null ? '' : ` ${typeof value === 'string' ? value : shortText(value, 60)}`;
  return ok({ ...orderOf(fields), text: (typeof f === 'string' ? f : 'fault') + details });
}

/** An error message does not contain the number of the line. */
export function parseClientEvent(fields: Fields): Result<ClientEvent> {
  const { process, type, f, key, value, version = null, node, error } = fields;
  const mistake =
    orderMistake(fields) ??
    (typeof process === 'string' || isNumber(process) ? null : expected('process', 'a number or a string', process)) ??
    oneOf('type', TYPES, type) ??
    oneOf('f', ACTIONS, f) ??
    // As a number, version 1.10 would be read as 1.1.
    (version === null || typeof version === 'string' || isInteger(version)
      ? null
      : expected('version', 'an integer or a string', version)) ??
    valueMistake(type as EventType, f as HistoryAction, value);
  if (mistake !== null) return fail(mistake);
  const { index, time } = orderOf(fields);
  return ok({
    index,
    time,
    process: processName(process),
    type: type as EventType,
    f: f as HistoryAction,
    key: key ?? undefined,
    value,
    version: optionalText(version),
    node: optionalText(node),
    error: error === false ? null : optionalText(error),
  });
}

function optionalText(data: unknown): string | null {
  return data === undefined || data === null ? null : plainText(data);
}

/** Keeps the number 1 and the string "1" apart as two processes. */
function processName(process: unknown): string {
  return typeof process === 'string' && /^["\d.-]/.test(process) ? JSON.stringify(process) : plainText(process);
}

function isNumber(data: unknown): boolean {
  return typeof data === 'number' || (data instanceof Inexact && Number.isFinite(Number(data.source)));
}

/** Returns null unless the data are a number. Many JSON encoders write 64-bit integers as strings. */
export function parseTime(data: unknown): Time | null {
  const time = typeof data === 'string' && /^\d+$/.test(data) ? numberOf(data) : data;
  return isNumber(time) ? timeOf(time as number | Inexact) : null;
}

function orderMistake({ time = null, index = null }: Fields): string | null {
  if (time !== null && parseTime(time) === null) return expected('time', 'a number of nanoseconds', time);
  return index === null || typeof index === 'number' ? null : expected('index', 'a number up to 2^53', index);
}

function orderOf({ time = null, index = null }: Fields): Pick<ClientEvent, 'time' | 'index'> {
  return { index: index as number | null, time: parseTime(time) };
}

function timeOf(time: number | Inexact): Time {
  if (typeof time === 'number') return { rounded: time, remainder: time % 1 };
  const rounded = Number(time.source);
  const [, sign, whole, fraction = ''] = /^(-?)(\d+)(\.\d+)?$/.exec(time.source) ?? [];
  if (whole === undefined) return { rounded, remainder: rounded % 1 };
  return { rounded, remainder: Number(BigInt(`${sign}${whole}`) - BigInt(Math.trunc(rounded))) + Number(`${sign}0${fraction}`) };
}

export function compareTimes(a: Time, b: Time): number {
  return a.rounded - b.rounded || a.remainder - b.remainder;
}

function valueMistake(type: EventType, f: HistoryAction, value: unknown): string | null {
  const needsPair = f === 'cas' && (type === 'invoke' || (type === 'ok' && value !== undefined && value !== null));
  if (needsPair && !isPair(value)) return expected('value', '[from, to] for a cas', value);
  if (value !== undefined) return null;
  if (f === 'write' && type === 'invoke') return 'the write has no "value"';
  return f === 'read' && type === 'ok' ? 'the read has no "value": record null if the key was absent' : null;
}

function oneOf(name: string, choices: readonly string[], got: unknown): string | null {
  return choices.includes(got as string) ? null : expected(name, `one of ${choices.join(', ')}`, got);
}

function expected(name: string, what: string, got: unknown): string {
  return got === undefined ? `the event has no "${name}"` : `"${name}": expected ${what}, got ${shortText(got)}`;
}
