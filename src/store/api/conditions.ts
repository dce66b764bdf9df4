/** The headers `If-Match` and `If-None-Match` of a write (RFC 9110, 13.1). */
import { KvctlError } from '../../lib/errors.ts';

export type Headers = Readonly<Record<string, string | string[] | undefined>>;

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
  const isWeak = failed === 'If-Match' && version !== null && preconditions.ifMatch?.includes(`W/${entityTag(version)}`);
  const reason = isWeak
    ? 'a weak tag never matches (remove W/, which a proxy may have added)'
    : `${JSON.stringify(key)} ${state}${pending}`;
  const message = `${failed} does not hold, because ${reason}: nothing was written`;
  throw new KvctlError('version_differs', message, { key, version, is_pending: isPending });
}
