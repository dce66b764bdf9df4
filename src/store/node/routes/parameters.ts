/** Parses the queries of the calls that read, for a node and for a database's gateway. write.ts has those of writes. */
import { KvctlError } from '../../../lib/errors.ts';
import type { Ms } from '../../../lib/units.ts';
import { MAX_KEY_BYTES } from '../../api/key.ts';
import { integerParameter, parseQuery, READ_MODES, wordParameter } from '../../api/query.ts';
import { parseVersion, type Version, ZERO } from '../../core/version.ts';
import { MAX_TIMEOUT_MS } from './write.ts';

export const ANY_KEY = /^\/kv\/.*$/s;
/** The values of a flag. */
export const ON: readonly string[] = ['1', 'true', 'yes'];
export const OFF: readonly string[] = ['0', 'false', 'no'];

const READ_TIMEOUT_MS: Ms = 5_000;
const DEFAULT_LIST_LIMIT = 100;
const MAX_LIST_LIMIT = 1_000;
/** Largest number of writes in one page of the trace, which is also the default. With five followers a page has about 0.5 MB. */
const TRACE_LIMIT = 1_000;
const MAX_STRIDE = 1_000_000_000;

type ReadMode = (typeof READ_MODES)[number];

interface RequestedRead {
  readonly read: ReadMode;
  /** The oldest version that the response may have; null if every version is good enough. */
  readonly minVersion: Version | null;
  /** How long the read may wait for this version, or for a database. */
  readonly timeoutMs: Ms;
}

export function parseReadOptions(query: string, defaultMode: ReadMode): RequestedRead {
  const { read = defaultMode, min_version: versionText, timeout_ms: timeout } = parseQuery(query, ['read', 'min_version', 'timeout_ms']);
  const minVersion = versionText === undefined ? null : parseVersion(versionText);
  if (versionText !== undefined && minVersion === null)
    throw new KvctlError(
      'bad_request',
      `expected min_version to be a version that a write returned, like 1.42, got ${JSON.stringify(versionText.slice(0, 40))}`,
    );
  return {
    read: wordParameter('read', read, READ_MODES),
    minVersion,
    timeoutMs: timeout === undefined ? READ_TIMEOUT_MS : integerParameter('timeout_ms', timeout, 1, MAX_TIMEOUT_MS),
  };
}

export function parseListOptions(
  query: string,
  maxBytes: number = MAX_KEY_BYTES,
): { readonly prefix: string; readonly after: string; readonly limit: number } {
  const { prefix = '', after = '', limit } = parseQuery(query, ['prefix', 'after', 'limit']);
  for (const [name, text] of Object.entries({ prefix, after })) {
    if (Buffer.byteLength(text) > maxBytes) throw new KvctlError('bad_request', `expected ${name} of at most ${maxBytes} bytes`);
  }
  return { prefix, after, limit: limit === undefined ? DEFAULT_LIST_LIMIT : integerParameter('limit', limit, 1, MAX_LIST_LIMIT) };
}

export function parseDumpOptions(query: string): { readonly hasTombstones: boolean; readonly hasRows: boolean } {
  const { tombstones = '0', rows = '1' } = parseQuery(query, ['tombstones', 'rows']);
  return { hasTombstones: flagOf('tombstones', tombstones), hasRows: flagOf('rows', rows) };
}

export function flagOf(name: string, text: string): boolean {
  if (ON.includes(text)) return true;
  if (OFF.includes(text)) return false;
  throw new KvctlError('bad_request', `expected ${name} to be 0 or 1, got ${JSON.stringify(text)}`);
}

export function parseTraceOptions(query: string): { readonly since: Version; readonly limit: number; readonly stride: number | null } {
  const { since: sinceText, limit, stride } = parseQuery(query, ['since', 'limit', 'stride']);
  const since = sinceText === undefined ? ZERO : parseVersion(sinceText);
  if (since === null) throw new KvctlError('bad_request', `expected since to be a version like 1.42, got ${JSON.stringify(sinceText)}`);
  return {
    since,
    limit: limit === undefined ? TRACE_LIMIT : integerParameter('limit', limit, 1, TRACE_LIMIT),
    stride: stride === undefined ? null : integerParameter('stride', stride, 1, MAX_STRIDE),
  };
}
