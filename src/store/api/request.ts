/**
 * Checks the parts of a request against its operation (operations.ts). Each function throws a KvctlError for what it refuses.
 *
 * Invariant: every query parameter and body member is parsed, refused or named in `ignored`, and only a read ignores a condition.
 */
import type * as z from 'zod/mini';
import { KvctlError } from '../../lib/errors.ts';
import { parseExactly } from '../../lib/exact.ts';
import { repeatedMembers } from '../../lib/json-members.ts';
import { jsonStart, parseJson } from '../../lib/text.ts';
import {
  type Headers,
  isCondition,
  namesOutsideValue,
  type Preconditions,
  parsePreconditions,
  refuseConditions,
  refuseConditionsInBody,
} from './conditions.ts';
import { type JsonBody, KEY_PATH, type Operation, type QueryOf, type Schemas } from './operations.ts';
import { parseQuery } from './query.ts';
import { parseBody, storedText } from './value.ts';

export interface Checked<Value> {
  readonly value: Value;
  readonly ignored: readonly string[];
}

/** The header that has `ignored` if the response cannot have that member. */
export const IGNORED_HEADER = 'kvctl-ignored';

/** @param tolerated the parameters whose invalid values are ignored instead of refused */
export function checkQuery<Declared extends Operation>(
  operation: Declared,
  text: string,
  tolerated: readonly string[] = [],
): Checked<QueryOf<Declared>> {
  const { query = {}, isStrict } = operation;
  const given = isStrict ? Object.entries(parseQuery(text, Object.keys(query))) : new URLSearchParams(text);
  const values: Record<string, unknown> = {};
  const ignored: string[] = [];
  for (const [name, value = ''] of given) {
    const isExpected = Object.hasOwn(query, name) && !Object.hasOwn(values, name);
    try {
      if (isExpected) values[name] = query[name]?.parse(value, name);
      else ignored.push(name);
    } catch (error) {
      if (!tolerated.includes(name)) throw error;
      ignored.push(name);
    }
  }
  if (operation.method !== 'GET') refuseConditions(ignored, 'query');
  for (const [name, { absent }] of Object.entries(query)) values[name] ??= absent;
  return { value: values as QueryOf<Declared>, ignored };
}

export function checkHeaders({ method, path }: Operation, headers: Headers): Checked<Preconditions | null> {
  const conditions = Object.keys(headers).filter(isCondition);
  if (method === 'GET') return { value: null, ignored: conditions };
  const obeyed = path === KEY_PATH ? ['if-match', 'if-none-match'] : [];
  const others = conditions.filter((name) => !obeyed.includes(name));
  refuseConditions(others, 'headers');
  return { value: parsePreconditions(headers), ignored: [] };
}

/** Returns the value of a write as the text to store. Other members are not refused, because programs may send whole documents. */
export function checkValueBody(text: string, maxBytes: number): Checked<string> {
  const members = parseBody(text, ['value'], '{"value": 1}', parseExactly);
  const value = storedText(members['value'], maxBytes);
  // A second member needs a comma.
  if (!text.includes(',')) return { value, ignored: [] };
  const repeated = repeatedMembers(text, 1);
  const ignored = Object.keys(members).filter((name) => name !== 'value' || repeated.includes(name));
  if (ignored.length > 0) refuseConditions(namesOutsideValue(text), 'body');
  return { value, ignored };
}

/** Of a repeated member, the last one counts. `parsed` is what the body parser has made of `text`. */
export function checkJsonBody({ schema, example, check }: JsonBody, schemas: Schemas, text: string, parsed: object): Checked<unknown> {
  check?.(parsed as Readonly<Record<string, unknown>>);
  const result = (schemas[schema] as z.ZodMiniType).safeParse(parsed);
  if (!result.success) {
    const [issue] = result.error.issues;
    const where = issue?.path.join('.') || 'the body';
    throw new KvctlError('bad_request', `expected a body like ${example}, got ${jsonStart(parsed)} (${where}: ${issue?.message})`);
  }
  const ignored = repeatedMembers(text, Number.POSITIVE_INFINITY);
  refuseConditions(ignored, 'body');
  return { value: result.data, ignored };
}

/** Checks a body that the operation does not use. One that is not a JSON object is named `body`. */
export function checkUnusedBody({ method }: Operation, text: string): Checked<null> {
  if (method !== 'GET') refuseConditionsInBody(text);
  const parsed = text.trim() === '' ? {} : parseJson(text);
  const isObject = typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed);
  return { value: null, ignored: isObject ? Object.keys(parsed) : ['body'] };
}

/** Adds the member `ignored` to the text of a JSON object that has other members. */
export function withIgnored(json: string, ignored: readonly string[]): string {
  return ignored.length === 0 ? json : `${json.slice(0, -1)},"ignored":${JSON.stringify(ignored)}}`;
}
