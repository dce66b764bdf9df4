/**
 * Parses and checks values. A value may be any JSON value. The leader parses it once, and
 * the text that JSON.stringify makes of it is stored, replicated, compared and returned.
 */

import { isContainer, stringifyDeep } from '../../lib/deep-json.ts';
import { KvctlError } from '../../lib/errors.ts';
import { Inexact } from '../../lib/exact.ts';
import { jsonStart } from '../../lib/text.ts';

/** The nesting that is accepted whatever the stack allows. Releases relied on the stack, and accepted nearly as many levels. */
const MAX_DEPTH = 4_400;

/** An escape of JSON takes six bytes for one. The rest is for white space and other members. */
const BODY_PER_VALUE_BYTE = 8;
const BODY_SLACK_BYTES = 64 * 1024;
/** V8 cannot make a string of 512 MiB. */
const MAX_TEXT_BYTES = 500 * 1024 * 1024;

/** Returns the size of the largest body of a write. */
export function maxBodyBytes(maxValueBytes: number): number {
  return Math.min(maxValueBytes * BODY_PER_VALUE_BYTE + BODY_SLACK_BYTES, MAX_TEXT_BYTES);
}

/** Parses a body that must be a JSON object with these members. `like` is an example for the error message. */
export function parseBody(
  text: string,
  members: readonly string[],
  like: string,
  parse: (text: string) => unknown = JSON.parse,
): Readonly<Record<string, unknown>> {
  let parsed: unknown;
  try {
    parsed = parse(text);
  } catch (cause) {
    const got = text === '' ? 'no body' : `${JSON.stringify(text.slice(0, 80))} (${(cause as Error).message})`;
    throw new KvctlError('bad_request', `expected a JSON body like ${like}, got ${got}`, {}, cause);
  }
  const isObject = typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed);
  if (isObject && members.every((name) => Object.hasOwn(parsed as object, name))) return parsed as Readonly<Record<string, unknown>>;
  throw new KvctlError('bad_request', `expected a JSON body like ${like}, got ${jsonStart(parsed)}`);
}

/** Returns the JSON text of a value as it is stored. Throws `bad_request`, or `too_large` if the text has more than `maxBytes` bytes. */
export function storedText(value: unknown, maxBytes: number): string {
  const text = stringify(value);
  const bytes = text.length * 3 <= maxBytes ? text.length : Buffer.byteLength(text);
  if (bytes > maxBytes)
    throw new KvctlError('too_large', `expected a value of at most ${maxBytes} bytes of JSON, got ${bytes}`, {
      bytes,
      max_bytes: maxBytes,
    });
  return text;
}

function stringify(value: unknown): string {
  try {
    // Only a number, alone or within an object or array, can be infinite or inexact.
    const mayHoldNumbers = typeof value === 'number' || (typeof value === 'object' && value !== null);
    return JSON.stringify(value, mayHoldNumbers ? refuseChanged : undefined);
  } catch (cause) {
    if (cause instanceof KvctlError) throw cause;
    const text = isContainer(value) ? stringifyDeep(value, MAX_DEPTH, stringify) : null;
    if (text === null) throw tooDeep(cause);
    return text;
  }
}

function tooDeep(cause: unknown): KvctlError {
  return new KvctlError('bad_request', 'expected a value nested less deeply, got one that is too deep to be written as text', {}, cause);
}

/** JSON has no infinity. Without this check, 1e400 would be parsed as Infinity and then stored as null. */
function refuseChanged(_name: string, value: unknown): unknown {
  if (value instanceof Inexact) {
    const { source } = value;
    throw new KvctlError(
      'bad_request',
      `expected whole numbers that a double can hold, got ${source}, which would become ${Number(source)}: write it as a text, "${source}"`,
    );
  }
  if (typeof value === 'number' && !Number.isFinite(value))
    throw new KvctlError('bad_request', 'expected numbers that a double can hold (below about 1.8e308), got one that becomes infinite');
  return value;
}
