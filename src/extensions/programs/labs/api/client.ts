/**
 * Calls the API of the servers as a mapping describes it, and interprets the answers. A status of 200 to 299 is a success, as for any
 * client, unless the body plainly says that the request failed, or is what this server says of keys without a value (verify-api.ts).
 */

import { randomBytes } from 'node:crypto';
import { type PollOptions, pollFor } from '../../../../io/wait.ts';
import { parseJson } from '../../../../lib/text.ts';
import type { DialectCall, Mapping, Template } from '../../../../store/api/labs/dialect.ts';
import type { LabNode, LabServers } from '../servers.ts';
import { type NodeRequest, send } from './connection.ts';
import type { LabExchange } from './exchange.ts';
import { renderRequest } from './render-request.ts';

/** The outcome of a write or a delete. */
export interface Reply extends LabExchange {
  readonly outcome: 'success' | 'refused' | 'unanswered';
}

export interface LabRead extends LabExchange {
  /** failed: a status of 500 or more. */
  readonly outcome: 'value' | 'absent' | 'failed' | 'unanswered';
  /** The value as parsed JSON; undefined if there is none. The answer for a missing key may also be a valid value, like an empty text. */
  readonly value: unknown;
}

/** Time limit of a read, in ms. It is shorter than that of a write, so that a hanging read does not hold up the run for long. */
const MAX_READ_MS = 5_000;
/** Statuses of a server that has no such path, or not with this method (RFC 9110). */
export const NO_ROUTE = [404, 405, 501];
export const NOT_READY = 503;

/** Calls of the API. `remove` may only be used if the mapping has it. */
export class Api {
  readonly mapping: Mapping;
  readonly #absent: ReadonlySet<string>;
  readonly #timeoutMs: number;
  readonly #signal: AbortSignal;

  constructor({ mapping, absent = new Set(), timeoutMs }: Pick<LabServers, 'mapping' | 'absent' | 'timeoutMs'>, signal: AbortSignal) {
    this.mapping = mapping;
    this.#absent = absent;
    this.#timeoutMs = timeoutMs;
    this.#signal = signal;
  }

  async write(peer: LabNode, key: string, value: unknown): Promise<Reply> {
    return replyOf(await this.send(peer, renderRequest(this.mapping.write, { key, value })));
  }

  /** Writes, and does it again while a server that has just started says that it is not ready (RFC 9110: 503). */
  writeOnceReady(peer: LabNode, key: string, value: unknown, pollOptions: PollOptions): Promise<Reply> {
    return pollFor(
      () => this.write(peer, key, value),
      ({ status }) => status !== NOT_READY,
      pollOptions,
    );
  }

  async remove(peer: LabNode, key: string): Promise<Reply> {
    return replyOf(await this.send(peer, renderRequest(this.mapping.remove as DialectCall, { key })));
  }

  async read(peer: LabNode, key: string): Promise<LabRead> {
    const { read = this.mapping.read } = peer;
    const reading = readingOf(read, key, await this.send(peer, renderRequest(read, { key }), Math.min(MAX_READ_MS, this.#timeoutMs)));
    const isAbsent = reading.outcome === 'value' && this.#absent.has(withoutKey(reading.answer, key));
    return isAbsent ? { ...reading, outcome: 'absent' } : reading;
  }

  /** Reads until the answer fits or the time is over, and returns the last one. */
  readUntil(peer: LabNode, key: string, fits: (reading: LabRead) => boolean, pollOptions: PollOptions): Promise<LabRead> {
    return pollFor(() => this.read(peer, key), fits, pollOptions);
  }

  /** Sends any request, also one that a proper client would never send. */
  send(peer: LabNode, request: NodeRequest, timeoutMs = this.#timeoutMs): Promise<LabExchange> {
    return send(peer, request, timeoutMs, this.#signal);
  }
}

/** Returns a key or a value that was never used: letters and digits, because some stores accept no other keys. */
export function freshText(label: string): string {
  return `check${label}${randomBytes(6).toString('hex')}`;
}

export function replyOf(exchange: LabExchange): Reply {
  const { status, answer } = exchange;
  if (status === null) return { ...exchange, outcome: 'unanswered' };
  const isSuccess = status >= 200 && status <= 299 && !saysNo(parsedOrText(answer));
  return { ...exchange, outcome: isSuccess ? 'success' : 'refused' };
}

/** `key` is the key that was asked for. */
function readingOf(call: DialectCall, key: string, exchange: LabExchange): LabRead {
  const { status, answer } = exchange;
  if (status === null) return { ...exchange, outcome: 'unanswered', value: undefined };
  if (status >= 500) return { ...exchange, outcome: 'failed', value: undefined };
  if (status < 200 || status > 299) return { ...exchange, outcome: 'absent', value: undefined };
  const value = call.ok.body === '{value}' ? bareValue(answer) : valueIn(call.ok.body, key, parsedOrText(answer));
  return { ...exchange, outcome: value === undefined || value === null ? 'absent' : 'value', value: value ?? undefined };
}

/** Returns an answer as it would be for any key. */
export function withoutKey(answer: string, key: string): string {
  return key === '' ? answer : answer.replaceAll(key, '{key}');
}

export function isRouteMissing({ outcome, status }: Reply): boolean {
  return outcome === 'refused' && NO_ROUTE.includes(status ?? 0);
}

/**
 * Returns the part of the answer at the place of `{value}` in the template, or undefined. All other parts may differ. A member
 * named `{key}` in the template has the requested key as its name. A list of one element describes all entries of a list.
 */
function valueIn(template: Template | null, key: string, body: unknown): unknown {
  if (template === '{value}') return body;
  if (typeof template === 'string' && typeof body === 'string') return textIn(template, key, body);
  if (typeof template !== 'object' || template === null || typeof body !== 'object' || body === null) return undefined;
  if (Array.isArray(template) && template.length === 1) {
    const [each] = template as [Template];
    // If a list has several entries of a key, the last one is the newest.
    const entry: unknown = Array.isArray(body) ? body.findLast((part) => isOfKey(each, key, part)) : undefined;
    return entry === undefined ? undefined : valueIn(each, key, entry);
  }
  for (const [called, part] of Object.entries(template)) {
    const name = called === '{key}' ? key : called;
    const found = Object.hasOwn(body, name) ? valueIn(part as Template, key, (body as Readonly<Record<string, unknown>>)[name]) : undefined;
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Returns false if the template has `{key}` where this entry of a list has something else than the key. */
function isOfKey(template: Template, key: string, entry: unknown): boolean {
  if (template === '{key}') return String(entry) === key;
  if (typeof template !== 'object' || template === null) return true;
  const parts = (typeof entry === 'object' && entry !== null ? entry : {}) as Readonly<Record<string, unknown>>;
  return Object.entries(template).every(([name, part]) => isOfKey(part as Template, key, parts[name]));
}

/** Returns what stands for `{value}` in a text like `The value of {key} is {value}`, or undefined if the text is another one. */
function textIn(template: string, key: string, text: string): string | undefined {
  const [before, after] = template.split('{value}').map((part) => part.replaceAll('{key}', key)) as [string, string?];
  const isFound = after !== undefined && text.length >= before.length + after.length && text.startsWith(before) && text.endsWith(after);
  return isFound ? text.slice(before.length, text.length - after.length) : undefined;
}

/**
 * Recognises answers like `{"success": false}`, `{"ok": false}`, `{"status": "error"}` and `{"error": "…"}`. An explicit success
 * wins, because an error beside it may name a follower beyond the quorum.
 */
function saysNo(body: unknown): boolean {
  if (typeof body !== 'object' || body === null) return false;
  const { success, ok, status, error } = body as Readonly<Record<string, unknown>>;
  if (success === false || ok === false || /^(error|fail(ed|ure)?)$/i.test(String(status))) return true;
  const isSuccess = success === true || ok === true || /^(ok|success(ful)?)$/i.test(String(status));
  return !isSuccess && isError(error);
}

/** Returns false for members that say that there is no error, like `[]`, `{}` and `"none"`. */
function isError(error: unknown): boolean {
  if (typeof error === 'object' && error !== null) return Object.keys(error).length > 0;
  return Boolean(error) && !/^(none|null|no( errors?)?)$/i.test(String(error));
}

/** Returns the value of an answer that holds nothing else: a JSON string, or plain text. */
function bareValue(text: string): unknown {
  const parsed = parsedOrText(text);
  return typeof parsed === 'string' ? parsed : withoutLineFeed(text);
}

export function parsedOrText(text: string): unknown {
  const parsed = parseJson(text);
  return parsed === undefined ? withoutLineFeed(text) : parsed;
}

function withoutLineFeed(text: string): string {
  return text.replace(/\r?\n$/, '');
}

/** Returns true if the reading shows the expected value. null stands for no value. */
export function shows(reading: LabRead, expected: unknown): boolean {
  if (expected === null || expected === undefined) return reading.outcome === 'absent';
  return reading.value !== undefined && sameJson(reading.value, expected);
}

function sameJson(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
