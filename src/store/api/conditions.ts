/**
 * The conditions of a request: `dry_run`, `if_version`, and the headers `If-Match` and `If-None-Match` (RFC 9110, 13.1).
 *
 * Invariant: a condition is obeyed or refused, and never ignored, because the request would then do what the condition should prevent.
 */
import { KvctlError } from '../../lib/errors.ts';

export type Headers = Readonly<Record<string, string | string[] | undefined>>;

/** Where each condition is obeyed, by its letters. So `dryRun` and `dry-run` count as conditions, too. */
const PLACES: ReadonlyMap<string, string> = new Map([
  ['dryrun', 'dry_run works only once, in the JSON body of POST /admin/promote'],
  ['ifversion', "if_version works only in the query of kvctl's PUT and DELETE /kv/KEY"],
  ['ifmatch', "If-Match works only as a header of kvctl's /kv/KEY"],
  ['ifnonematch', "If-None-Match works only as a header of kvctl's /kv/KEY"],
]);

const CONDITION_WORD = /\b(?:dry[-_]?run|if[-_]?(?:version|match|none[-_]?match))\b/i;
const CONDITION_NAME = new RegExp(`^${CONDITION_WORD.source}$`, 'i');

/** Throws `bad_request` if one of these names, which would be ignored, is a condition. */
export function refuseConditions(names: readonly string[], part: 'query' | 'body' | 'headers'): void {
  const name = names.find((each) => CONDITION_NAME.test(each));
  if (name === undefined) return;
  const place = PLACES.get(name.toLowerCase().replace(/[-_]/g, ''));
  throw new KvctlError('bad_request', `the condition ${name} cannot be used in the ${part} of this request: ${place}`);
}

/** Does the same for a body that is not a JSON object, such as a form. */
export function refuseConditionsInText(text: string): void {
  refuseConditions(CONDITION_WORD.exec(text) ?? [], 'body');
}

export function hasConditionHeader(headers: Headers): boolean {
  for (const name in headers) {
    if (CONDITION_NAME.test(name)) return true;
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
export function failedPrecondition({ ifMatch, ifNoneMatch }: Preconditions, version: string | null): PreconditionHeader | null {
  const matching = version === null ? [] : ['*', entityTag(version)];
  if (ifMatch !== null && !ifMatch.some((tag) => matching.includes(tag))) return 'If-Match';
  return ifNoneMatch?.some((tag) => matching.includes(tag.replace(/^W\//, ''))) ? 'If-None-Match' : null;
}

/** Throws `version_differs` unless both headers hold. */
export function requirePreconditions(preconditions: Preconditions, key: string, version: string | null): void {
  const failed = failedPrecondition(preconditions, version);
  if (failed === null) return;
  const state = version === null ? 'has no value' : `is at version ${version}`;
  const message = `${failed} does not hold, because ${JSON.stringify(key)} ${state}: nothing was written`;
  throw new KvctlError('version_differs', message, { key, version });
}
