/**
 * Checks the parts of a request against its operation (operations.ts). Each function throws a KvctlError for what it refuses.
 *
 * Invariant: every query parameter and body member is parsed, refused or named in `ignored`, and only a read ignores a condition.
 * No result refers to the text of the body, because a request keeps the results while it waits.
 *
 * - A condition where it does not work is refused (misplaced-conditions.ts), also in another spelling or place, such as `dryRun`,
 *   `options.dry_run` or the header `X-Dry-Run`, and also by the writes of a lab's API. A node does not look within `value`.
 * - An unknown or repeated query parameter is refused by `DELETE /admin/hold`, and by routes that have parameters, except `/ready`.
 *   Otherwise it is ignored.
 * - An unknown field of a body is refused by `/admin` routes that have fields, and otherwise ignored.
 * - Of a repeated field of a body, the last one counts, and the others are ignored.
 * - A request that changes something is refused if its body is neither empty nor an uncompressed JSON object, because another body could
 *   hide a condition. In `ignored`, the name `body` stands for the body of a read that is not a JSON object.
 */
import type * as z from 'zod/mini';
import { KvctlError } from '../../lib/errors.ts';
import { parseExactly } from '../../lib/exact.ts';
import { membersIn, repeatedMembers } from '../../lib/json-members.ts';
import { jsonStart, parseJson } from '../../lib/text.ts';
import { type Headers, type Preconditions, parsePreconditions } from './conditions.ts';
import {
  conditionHeaders,
  membersOutsideValue,
  refuseConditionMembers,
  refuseConditions,
  refuseConditionsInBody,
} from './misplaced-conditions.ts';
import { type JsonBody, KEY_PATH, type Operation, type QueryOf, type Schemas } from './operations.ts';
import { parseQuery } from './query.ts';
import { parseBody, storedText } from './value.ts';

export interface Checked<Value> {
  readonly value: Value;
  readonly ignored: readonly string[];
}

/** The header that has `ignored` if the response cannot have that member. */
export const IGNORED_HEADER = 'kvctl-ignored';

const MAX_IGNORED_NAMES = 100;
const MAX_NAME_LENGTH = 100;

/** Returns the names for `ignored`, in which `…` stands for what is over a limit. */
export function limitNames(names: readonly string[]): string[] {
  const shown = names.slice(0, MAX_IGNORED_NAMES).map(shortenName);
  return names.length > shown.length ? [...shown, '…'] : shown;
}

function shortenName(name: string): string {
  if (name.length <= MAX_NAME_LENGTH) return name;
  // The characters are copied, because in V8 a slice keeps the whole string in memory.
  return [...name.slice(0, MAX_NAME_LENGTH), '…'].join('').toWellFormed();
}

export function checkQuery<Declared extends Operation>(operation: Declared, text: string): Checked<QueryOf<Declared>> {
  const { query = {}, isStrict } = operation;
  const given = isStrict ? Object.entries(parseQuery(text, Object.keys(query))) : new URLSearchParams(text);
  const values: Record<string, unknown> = {};
  const ignored: [string, string][] = [];
  for (const [name, value = ''] of given) {
    const isExpected = Object.hasOwn(query, name) && !Object.hasOwn(values, name);
    if (isExpected) values[name] = query[name]?.parse(value, name);
    else ignored.push([name, value]);
  }
  if (operation.method !== 'GET') refuseConditions(ignored, 'query');
  for (const [name, { absent }] of Object.entries(query)) values[name] ??= absent;
  return { value: values as QueryOf<Declared>, ignored: ignored.map(([name]) => name) };
}

export function checkHeaders({ method, path }: Operation, headers: Headers): Checked<Preconditions | null> {
  const conditions = conditionHeaders(headers);
  if (method === 'GET') return { value: null, ignored: conditions.map(([name]) => name) };
  const obeyed = path === KEY_PATH ? ['if-match', 'if-none-match'] : [];
  const others = conditions.filter(([name]) => !obeyed.includes(name));
  refuseConditions(others, 'headers');
  return { value: parsePreconditions(headers), ignored: others.map(([name]) => name) };
}

/** Returns the value of a write as the text to store. Other members are not refused, because programs may send whole documents. */
export function checkValueBody(text: string, maxBytes: number): Checked<string> {
  const members = parseBody(text, ['value'], '{"value": 1}', parseExactly);
  const value = storedText(members['value'], maxBytes);
  // A second member needs a comma.
  if (!text.includes(',')) return { value, ignored: [] };
  const repeated = repeatedMembers(text, 1);
  const ignored = Object.keys(members).filter((name) => name !== 'value' || repeated.includes(name));
  if (ignored.length > 0) refuseConditionMembers(text, membersOutsideValue(text));
  return { value, ignored: limitNames(ignored) };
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
  const repeated = membersIn(text, Number.POSITIVE_INFINITY).filter(({ name }) => ignored.includes(name));
  refuseConditionMembers(text, repeated);
  return { value: result.data, ignored: limitNames(ignored) };
}

/** Checks a body that the operation does not use. In a read, one that is not a JSON object is named `body`. */
export function checkUnusedBody({ method }: Operation, text: string): Checked<null> {
  if (method !== 'GET') refuseConditionsInBody(text);
  const parsed = text.trim() === '' ? {} : parseJson(text);
  const isObject = typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed);
  return { value: null, ignored: isObject ? limitNames(Object.keys(parsed)) : ['body'] };
}

/** Adds the member `ignored` to the text of a JSON object that has other members. */
export function withIgnored(json: string, ignored: readonly string[]): string {
  return ignored.length === 0 ? json : `${json.slice(0, -1)},"ignored":${JSON.stringify(ignored)}}`;
}
