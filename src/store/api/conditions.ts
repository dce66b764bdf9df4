/**
 * The conditions of a request: `dry_run`, `if_version`, and the headers `If-Match` and `If-None-Match` (RFC 9110, 13.1).
 *
 * Invariant: a condition is obeyed or refused, and never ignored, because the request would then do what the condition should prevent.
 * Only a read ignores conditions, because it changes nothing. node/unused-body.ts has the limits of the search in a body.
 */
import { KvctlError } from '../../lib/errors.ts';
import { membersIn } from '../../lib/json-members.ts';
import { parseJson } from '../../lib/text.ts';

export type Headers = Readonly<Record<string, string | string[] | undefined>>;

/** Where each condition is obeyed, by its letters. So `dryRun` and `dry-run` count as conditions, too. */
const PLACES: ReadonlyMap<string, string> = new Map([
  ['dryrun', 'dry_run works only once, in the JSON body of POST /admin/promote'],
  ['ifversion', "if_version works only in the query of kvctl's PUT and DELETE /kv/KEY"],
  ['ifmatch', "If-Match works only as a header of kvctl's PUT and DELETE /kv/KEY"],
  ['ifnonematch', "If-None-Match works only as a header of kvctl's PUT and DELETE /kv/KEY"],
]);

/** A name counts as a condition if it has one as a word, as `X-Dry-Run` and `params[if_version]` do. */
const CONDITION_WORD = /\b(?:dry[-_]?run|if[-_]?(?:version|match|none[-_]?match))\b/i;

export function isCondition(name: string): boolean {
  return CONDITION_WORD.test(name);
}

/** Throws `bad_request` if one of these names, which would be ignored, is a condition. */
export function refuseConditions(names: Iterable<string>, part: 'query' | 'body' | 'headers'): void {
  for (const name of names) {
    const word = CONDITION_WORD.exec(name)?.[0];
    if (word === undefined) continue;
    const place = PLACES.get(word.toLowerCase().replace(/[-_]/g, ''));
    throw new KvctlError('bad_request', `the condition ${word} cannot be used in the ${part} of this request: ${place}`);
  }
}

/** Does the same for a body. Of a JSON object, the names at any depth count, and of another body, such as a form, the whole text. */
export function refuseConditionsInBody(text: string): void {
  const isObject = text.trimStart().startsWith('{') && parseJson(text) !== undefined;
  refuseConditions(isObject ? namesOutsideValue(text) : [text], 'body');
}

/** Yields the names in the text of a JSON object. The names within its member `value` are data. */
export function* namesOutsideValue(json: string): Generator<string> {
  let isInValue = false;
  for (const { name, depth } of membersIn(json, Number.POSITIVE_INFINITY)) {
    if (depth === 1) isInValue = name === 'value';
    if (!isInValue) yield name;
  }
}

export function hasConditionHeader(headers: Headers): boolean {
  for (const name in headers) {
    if (isCondition(name)) return true;
  }
  return false;
}

/** The entity tags of each header as they were sent, or `*`; null if the header is absent. */
export interface Preconditions {
  readonly ifMatch: readonly string[] | null;
  readonly ifNoneMatch: readonly string[] | null;
}

/** Returns null if the request has neither header. Throws `bad_request`. */
export function parsePreconditions(headers: Headers): Preconditions | null {
  const ifMatch = parseTags('If-Match', headers['if-match']);
  const ifNoneMatch = parseTags('If-None-Match', headers['if-none-match']);
  return ifMatch === null && ifNoneMatch === null ? null : { ifMatch, ifNoneMatch };
}

const ENTITY_TAG = /(?:W\/)?"[^"]{0,1024}"/g;

function parseTags(name: string, header: Headers[string]): readonly string[] | null {
  if (header === undefined) return null;
  const text = String(header);
  if (text === '*') return ['*'];
  const tags = text.match(ENTITY_TAG);
  if (tags !== null && /^[ \t,]*$/.test(text.replace(ENTITY_TAG, ''))) return tags;
  const got = text === '' ? 'nothing' : text.slice(0, 80);
  throw new KvctlError('bad_request', `expected ${name} to be * or versions in double quotes, like "1.42", got ${got}`);
}

export function entityTag(version: string): string {
  return `"${version}"`;
}

type PreconditionHeader = 'If-Match' | 'If-None-Match';

/**
 * Returns the first header whose condition is false; null if both hold. Only `If-None-Match` counts a weak tag.
 * @param version null if the key has no value
 */
function failedPrecondition({ ifMatch, ifNoneMatch }: Preconditions, version: string | null): PreconditionHeader | null {
  const matching = version === null ? [] : ['*', entityTag(version)];
  if (ifMatch !== null && !ifMatch.some((tag) => matching.includes(tag))) return 'If-Match';
  return ifNoneMatch?.some((tag) => matching.includes(tag.replace(/^W\//, ''))) ? 'If-None-Match' : null;
}

export interface NewestVersion {
  /** Null if the key has no value. */
  readonly version: string | null;
  /** True if the newest write of the key waits for its quorum. */
  readonly isPending: boolean;
}

/** Throws `version_differs` unless both headers hold. */
export function requirePreconditions(preconditions: Preconditions, key: string, { version, isPending }: NewestVersion): void {
  const failed = failedPrecondition(preconditions, version);
  if (failed === null) return;
  const state = version === null ? 'has no value' : `is at version ${version}`;
  const pending = isPending ? ', which waits for its quorum, and which reads show after that' : '';
  const message = `${failed} does not hold, because ${JSON.stringify(key)} ${state}${pending}: nothing was written`;
  throw new KvctlError('version_differs', message, { key, version, is_pending: isPending });
}
