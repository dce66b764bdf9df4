/**
 * Finds a condition (`dry_run`, `if_version`, `If-Match`, `If-None-Match`) in a part of a request where it does not work.
 *
 * Invariant: such a condition is refused, because the request would otherwise do what the condition should prevent. Only a read ignores
 * conditions, because it changes nothing. A dry run with the value `false` is not a condition.
 */
import { KvctlError } from '../../lib/errors.ts';
import { type Member, membersIn } from '../../lib/json-members.ts';
import { jsonStart, parseJson } from '../../lib/text.ts';
import type { Headers } from './conditions.ts';

/** Where each condition is obeyed, by its letters. So `dryRun` and `dry-run` count as conditions, too. */
const PLACES: ReadonlyMap<string, string> = new Map([
  ['dryrun', 'dry_run works only once, in the JSON body of POST /admin/promote'],
  ['ifversion', "if_version works only in the query of kvctl's PUT and DELETE /kv/KEY"],
  ['ifmatch', "If-Match works only as a header of kvctl's PUT and DELETE /kv/KEY"],
  ['ifnonematch', "If-None-Match works only as a header of kvctl's PUT and DELETE /kv/KEY"],
]);

const WORD = '(?:x-)?(dry[-_]?run|if[-_]?(?:version|match|none[-_]?match))';
/**
 * The whole name, an option like `--dry-run`, or the last part of a path, as in `params[if_version]` and `options.dry_run`. Forms append
 * `[]` or `[0]` to the name of a list.
 */
const CONDITION_NAME = new RegExp(String.raw`(?:^|^--|[[.])${WORD}\]?(?:\[0?\])?$`, 'i');
/** The name of a header may begin with that of a product, and end as in `X-Dry-Run-Mode`. */
const CONDITION_HEADER = new RegExp(`(?:^|-)${WORD}(?:-mode)?$`, 'i');

type Part = 'query' | 'body' | 'headers';

/** @param value the text that begins with the value */
function isTurnedOff(word: string, value: string): boolean {
  return /^dry/i.test(word) && /^\s*["']?false\b/i.test(value);
}

function misplacedError(word: string, part: Part): KvctlError {
  const place = PLACES.get(word.toLowerCase().replace(/[-_]/g, ''));
  return new KvctlError('bad_request', `the condition ${word} cannot be used in the ${part} of this request: ${place}`);
}

/** Throws `bad_request` if one of these names and values, which would be ignored, is a condition. */
export function refuseConditions(entries: Iterable<readonly [string, string]>, part: Part): void {
  const pattern = part === 'headers' ? CONDITION_HEADER : CONDITION_NAME;
  for (const [name, value] of entries) {
    const word = pattern.exec(name)?.[1];
    if (word !== undefined && !isTurnedOff(word, value)) throw misplacedError(word, part);
  }
}

/** Returns the headers that are named like a condition, with an entry for each value of a repeated header. */
export function conditionHeaders(headers: Headers): [string, string][] {
  const entries: [string, string][] = [];
  for (const name in headers) {
    if (CONDITION_HEADER.test(name)) for (const value of String(headers[name]).split(',')) entries.push([name, value]);
  }
  return entries;
}

/** Like `refuseConditions`, for members of this JSON text. */
export function refuseConditionMembers(json: string, members: IteratorObject<Member>): void {
  const entries = members.map(({ name, valueAt }) => [name, json.slice(valueAt)] as const);
  refuseConditions(entries, 'body');
}

/** Like `refuseConditions`, for a whole body. One that is not a JSON object is refused, because it could hide a condition. */
export function refuseConditionsInBody(text: string): void {
  if (text.trim() === '') return;
  if (!text.trimStart().startsWith('{') || parseJson(text) === undefined)
    throw new KvctlError('bad_request', `expected no body or a JSON object, got ${jsonStart(text, 60)}`);
  refuseConditionMembers(text, membersOutsideValue(text));
}

/** Yields the members at any depth of a JSON object. Those within its member `value` are data. */
export function* membersOutsideValue(json: string): Generator<Member, undefined> {
  let isInValue = false;
  for (const member of membersIn(json, Number.POSITIVE_INFINITY)) {
    if (member.depth === 1) isInValue = member.name === 'value';
    if (!isInValue) yield member;
  }
}
