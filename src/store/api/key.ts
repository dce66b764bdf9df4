/**
 * Encodes, decodes and checks keys. A key is 1 to 1,024 bytes of UTF-8. In a path it is percent-encoded, and decoded once.
 *
 * A key that cannot be decoded is refused. If `100%` were accepted as it is, it would name the same key as `100%25`.
 */
import { KvctlError } from '../../lib/errors.ts';

/** The version of a key without a value, as `if_version` of a write. */
export const NO_VERSION = 'none';
export const MAX_KEY_BYTES = 1024;
export const KEY_PREFIX = '/kv/';

const encoder = new TextEncoder();

/** Percent-encodes a text as one segment of a path. Throws `bad_request` for an unpaired surrogate, which has no UTF-8 form. */
export function encodeSegment(text: string): string {
  if (!text.isWellFormed())
    throw new KvctlError('bad_request', 'expected well-formed Unicode, got half a surrogate pair, which no path can carry', { text });
  // encodeURIComponent does not encode dots, and proxies or servers may remove the segments `.` and `..` from a path.
  return text === '.' || text === '..' ? text.replaceAll('.', '%2E') : encodeURIComponent(text);
}

/**
 * Returns the path of a key, as text: a URL object would remove the segments `.` and `..` even if they are encoded, and turn one key into
 * another.
 */
export function keyPath(key: string): string {
  return `${KEY_PREFIX}${encodeSegment(key)}`;
}

/**
 * Returns the key that a request's URL names. It is taken from the URL as it was sent: the router would have decoded it, and would have
 * accepted a key that cannot be decoded.
 */
export function keyInUrl(url = ''): string {
  const query = url.indexOf('?');
  return decodeKey(url.slice(KEY_PREFIX.length, query === -1 ? undefined : query));
}

/** @param raw the part of the request's path after `/kv/`, without the query */
export function decodeKey(raw: string): string {
  return ofKeyLength(decodePercent(raw, 'key'));
}

/** Decodes a part of a request's path or query. `what` is its name for the error message. */
export function decodePercent(raw: string, what: string): string {
  const got = () => JSON.stringify(raw.slice(0, 80));
  // Node's HTTP parser returns raw bytes as Latin-1, which would be a different text from the one that the client meant.
  if (/[^\x20-\x7e]/.test(raw)) throw new KvctlError('bad_request', `expected a percent-encoded ${what}, got raw bytes in ${got()}`);
  try {
    return decodeURIComponent(raw);
  } catch (cause) {
    throw new KvctlError('bad_request', `expected a percent-encoded ${what} of UTF-8 (% itself is %25), got ${got()}`, {}, cause);
  }
}

/** Returns a key that did not come from a path. Throws `bad_request` if it is invalid. */
export function checkedKey(key: string): string {
  // An unpaired surrogate has no UTF-8 form. It would be stored as U+FFFD, like any other unpaired surrogate.
  if (!key.isWellFormed()) throw new KvctlError('bad_request', 'expected a key of well-formed Unicode, got one with half a surrogate pair');
  return ofKeyLength(key);
}

function ofKeyLength(key: string): string {
  // A character has at most 3 bytes for each UTF-16 unit, so only long keys have to be encoded to count their bytes.
  const bytes = key.length * 3 <= MAX_KEY_BYTES ? key.length : encoder.encode(key).length;
  if (bytes < 1 || bytes > MAX_KEY_BYTES)
    throw new KvctlError('bad_request', `expected a key of 1 to ${MAX_KEY_BYTES} bytes of UTF-8, got ${bytes}`, { bytes });
  return key;
}
