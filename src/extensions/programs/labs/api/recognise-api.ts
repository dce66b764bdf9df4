/**
 * Finds out how the API of an unknown key-value store is called. It writes a random value by the usual calls, and looks for that value in
 * the answers of the usual reads. Where the value stands in the answer completes the mapping.
 *
 * It judges nothing: a store that answers a write with 500 but keeps the value is recognised as well.
 *
 * Invariant: every call in the result has been seen to work at the leader. If the value reached a
 * follower, the read has been seen to work there, too.
 */

import { awakeNow } from '../../../../io/suspension.ts';
import { pollFor, until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { callText } from '../../../../store/api/labs/call.ts';
import type { DialectCall, Mapping, Template } from '../../../../store/api/labs/dialect.ts';
import { advised } from '../grading-error.ts';
import type { LabNode } from '../servers.ts';
import { freshText, NO_ROUTE, NOT_READY, parsedOrText, replyOf } from './client.ts';
import { send } from './connection.ts';
import type { LabExchange } from './exchange.ts';
import { renderRequest } from './render-request.ts';
import { withKey } from './source-paths.ts';
import { READ_ROUNDS, READS_AT_ONCE } from './split-node.ts';

/** Paths for writing, the most usual first. */
const WRITE_PATHS = '/write /kv /set /put /store /data /keys /key /values /value /save /update /insert'.split(' ');
const READ_PATHS = ['/read', '/get', '/kv', '/store', '/data', '/keys', '/key', '/values', '/value', '/fetch'];
/** Paths that return all keys at once, for stores that cannot read a single key. */
const DUMP_PATHS = ['/dump', '/get_all', '/all', '/data', '/store', '/kv', '/keys', '/status', '/state'];
const PREFIXES = ['', '/api', '/api/v1', '/leader', '/client'];
const USUAL_PATHS = [...PREFIXES.flatMap((prefix) => WRITE_PATHS.map((each) => prefix + each)), ''];
/** The members of a body for the key and the value. */
const MEMBERS = [
  ['key', 'value'],
  ['k', 'v'],
  ['id', 'value'],
  ['key', 'data'],
  ['key', 'val'],
] as const;
const BODIES: readonly Template[] = MEMBERS.map(([key, value]) => ({ [key]: '{key}', [value]: '{value}' }));
const VALUE_BODIES: readonly Template[] = [...new Set(MEMBERS.map(([, value]) => value))].map((value) => ({ [value]: '{value}' }));
/** For a key in the path. The value alone is the second most usual body. */
const KEYED_BODIES = VALUE_BODIES.toSpliced(1, 0, '{value}');
/** Time limit of a write, in ms. It may wait for the delays of all followers. */
const WRITE_TIMEOUT_MS = 15_000;
const READ_TIMEOUT_MS = 5_000;
/** How long a value may take to reach a follower, in ms. */
const REPLICATION_TIMEOUT_MS = 5_000;
const POLL_MS = 50;
/** How long the whole search may take, in ms. A server that answers everything with success would be searched for hours. */
const SEARCH_MS = 2 * 60_000;
/** How long a leader may say that it is not ready, in ms. */
const READY_MS = 20_000;

/** For so many accepted writes whose value was not found, the reads are repeated. */
const REPEATED_WRITES = 2;

/** Follows an error about the API of servers that already run. */
export const DESCRIBE_API = '. Describe the API in a file for --mapping: `kvctl check --leader URL --print-mapping` prints a draft';

/** What is known before the search. A call of the mapping file is the only one of its kind that is tried. */
export interface ApiHints extends Partial<Pick<Mapping, 'write' | 'read'>> {
  /** Paths from the sources. Any of them may change data, so they are only for containers that kvctl started. */
  readonly paths?: readonly string[];
  readonly searchMs?: number;
}

/**
 * Returns the mapping. Throws `usage`, with what was tried and answered, if nothing fits,
 * and `unreachable` if the leader does not answer.
 */
export function recogniseApi(leader: LabNode, followers: readonly LabNode[], signal: AbortSignal, hints: ApiHints = {}): Promise<Mapping> {
  return new Search(leader, followers, signal, hints).run();
}

/** Returns for example `POST /write and GET /read?key={key}`. */
export function describeMapping({ write, read, followerRead }: Mapping): string {
  return `${callText(write)} and ${callText(read)}${followerRead === undefined ? '' : `, and ${callText(followerRead)} at the followers`}`;
}

interface Written {
  readonly call: DialectCall;
  readonly key: string;
  readonly value: string;
}

type FindRead = (written: Written) => Promise<DialectCall | null>;

class Search {
  readonly #leader: LabNode;
  readonly #followers: readonly LabNode[];
  readonly #signal: AbortSignal;
  /** Writes that reached a route but whose value was not found afterwards. They are shown if nothing fits. */
  readonly #attempts: LabExchange[] = [];
  /** Writes that were answered with success. */
  readonly #accepted: DialectCall[] = [];
  /** True while each read at the leader is repeated, because only one of its processes may have the value (split-node.ts). */
  #repeatsReads = false;
  #hasLeaderResponded = false;
  readonly #readyByMs = awakeNow() + READY_MS;
  readonly #deadlineMs: number;
  readonly #hints: ApiHints;

  constructor(leader: LabNode, followers: readonly LabNode[], signal: AbortSignal, hints: ApiHints) {
    this.#hints = hints;
    this.#deadlineMs = awakeNow() + (hints.searchMs ?? SEARCH_MS);
    this.#leader = leader;
    this.#followers = followers;
    this.#signal = signal;
  }

  async run(): Promise<Mapping> {
    const { write, paths = [] } = this.#hints;
    const usualWrites = write === undefined ? writeCalls(USUAL_PATHS) : [[write]];
    const usual = await this.#findCalls(usualWrites, (written) => this.#findAnyRead(written));
    if (usual !== null) return usual;
    const repeated = await this.#findByRepeatedReads();
    if (repeated !== null) return repeated;
    const otherPaths = write === undefined ? paths.filter((path) => !USUAL_PATHS.includes(path)) : [];
    const fromSources = await this.#findCalls(writeCalls(otherPaths), (written) => this.#findReplicatedRead(written));
    if (fromSources !== null) return fromSources;
    const repeatedFromSources = await this.#findByRepeatedReads((written) => this.#findReplicatedRead(written));
    if (repeatedFromSources !== null) return repeatedFromSources;
    throw notRecognised(this.#leader, this.#attempts, write);
  }

  /** Tries the first of the writes that were accepted since the last call again, and repeats each read. */
  async #findByRepeatedReads(findRead: FindRead = (written) => this.#findAnyRead(written)): Promise<Mapping | null> {
    this.#repeatsReads = true;
    const found = await this.#findCalls([this.#accepted.slice(0, REPEATED_WRITES)], findRead);
    this.#repeatsReads = false;
    this.#accepted.length = 0;
    return found;
  }

  /** Returns the first write for which `findRead` has a read, with the other calls; null if there is none. */
  async #findCalls(writes: Iterable<readonly DialectCall[]>, findRead: FindRead): Promise<Mapping | null> {
    const missingRoutes = new Set<string>();
    for (const calls of writes) {
      for (const call of calls) {
        const place = `${call.method} ${call.path}`;
        if (missingRoutes.has(place)) break;
        const [key, value] = [freshText('key'), freshText('value')];
        const exchange = await this.#sendOnceReady(call, { key, value });
        // A small server that does not read the body resets the connection, so try `GET /` before calling the leader unreachable.
        if (exchange.status === null && !this.#hasLeaderResponded && !(await this.#respondsAtRoot())) throw unreachable(exchange);
        this.#hasLeaderResponded = true;
        // There is no such path, so other forms of the key and the value would fail as well.
        if (NO_ROUTE.includes(exchange.status ?? 0)) {
          missingRoutes.add(place);
          break;
        }
        // Recorded before the reads, because the search may time out during them.
        this.#attempts.push(exchange);
        if (replyOf(exchange).outcome === 'success') this.#accepted.push(call);
        const isRefused = exchange.status === null ? wasClosedByServer(exchange) : exchange.status >= 400 && exchange.status < 500;
        const read = isRefused ? null : await findRead({ call, key, value });
        if (read === null || !(await this.#keepsKeysApart(read, { call, key, value }))) continue;
        const write = { ...redirected(call, exchange), ok: { status: okStatusOf(exchange), body: null } };
        const remove = await this.#findRemove(write, read);
        return { write, read, ...(remove === null ? {} : { remove }) };
      }
    }
    return null;
  }

  async #findAnyRead(written: Written): Promise<DialectCall | null> {
    const { read, paths = [] } = this.#hints;
    if (read !== undefined) return this.#findRead(written, [read]);
    const usual = await this.#findRead(written, readCalls(written.call));
    return usual ?? this.#findRead(written, keyedFirst(readsAt(paths, written.call)));
  }

  /** The value has to reach a follower, because the path on which followers receive their copies may store it at the leader, too. */
  async #findReplicatedRead(written: Written): Promise<DialectCall | null> {
    const { read: given, paths = [] } = this.#hints;
    const reads = keyedFirst([...readCalls(written.call), ...readsAt(paths, written.call)]);
    const read = await this.#findRead(written, given === undefined ? reads : [given]);
    const [follower] = this.#followers;
    if (read === null || follower === undefined) return null;
    for (const call of [read, ...reads]) if ((await this.#tryRead(follower, call, written)) !== null) return read;
    return null;
  }

  /**
   * Returns the first read that shows the value at the leader and at a follower, or one that
   * shows it only at the leader; null if there is none.
   */
  async #findRead(written: Written, calls: Iterable<DialectCall>): Promise<DialectCall | null> {
    let found: DialectCall | null = null;
    for (const call of calls) {
      const read = await this.#tryRead(this.#leader, call, written);
      if (read === null || (await this.#ignoresKey(call, written))) continue;
      const [follower] = this.#followers;
      if (follower === undefined) return read;
      // Only the first read waits for the replication. After that, the value has had its time to arrive.
      const timeoutMs = found === null ? REPLICATION_TIMEOUT_MS : 0;
      if (await this.#waitForValue(follower, read, written, timeoutMs)) return read;
      found ??= read;
    }
    return found;
  }

  /** Returns true if a path of the sources returns all keys, whichever one the query or the body names. A plain GET of it comes last. */
  async #ignoresKey(call: DialectCall, written: Written): Promise<boolean> {
    const { read: given, paths = [] } = this.#hints;
    if (call === given || !paths.includes(call.path) || (call.query ?? call.body) === undefined) return false;
    const ofOtherKey = await this.#tryRead(this.#leader, call, { ...written, key: freshText('key') });
    return ofOtherKey !== null;
  }

  async #respondsAtRoot(): Promise<boolean> {
    return (await send(this.#leader, { method: 'GET', target: '/', body: null }, READ_TIMEOUT_MS, this.#signal)).status !== null;
  }

  /** Sends a write, and repeats it while a leader that has just started says that it is not ready (RFC 9110: 503). */
  #sendOnceReady(call: DialectCall, values: { key: string; value: string }): Promise<LabExchange> {
    const write = () => this.#send(this.#leader, call, values, WRITE_TIMEOUT_MS);
    const pollOptions = { withinMs: this.#readyByMs - awakeNow(), everyMs: POLL_MS, signal: this.#signal };
    return pollFor(write, ({ status }) => status !== NOT_READY, pollOptions);
  }

  /**
   * Writes another key and checks that the first one keeps its value. A server that takes
   * any path for a key would answer `PUT /write`, too.
   */
  async #keepsKeysApart(read: DialectCall, written: Written): Promise<boolean> {
    await this.#send(this.#leader, written.call, { key: freshText('key'), value: freshText('value') }, WRITE_TIMEOUT_MS);
    return (await this.#tryRead(this.#leader, read, written)) !== null;
  }

  async #waitForValue(follower: LabNode, read: DialectCall, written: Written, timeoutMs: number): Promise<boolean> {
    const attempt = () => this.#tryRead(follower, read, written);
    return (await until(attempt, { withinMs: timeoutMs, everyMs: POLL_MS, signal: this.#signal })) !== null;
  }

  /** Returns the call, completed with the place of the value in its answer, or null if the answer does not contain the value. */
  async #tryRead(peer: LabNode, call: DialectCall, written: Written): Promise<DialectCall | null> {
    if (!this.#repeatsReads || peer !== this.#leader) return this.#readOnce(peer, call, written);
    for (let round = 0; round < READ_ROUNDS; round++) {
      const reads = await Promise.all(Array.from({ length: READS_AT_ONCE }, () => this.#readOnce(peer, call, written)));
      const found = reads.find((read) => read !== null);
      if (found !== undefined) return found;
    }
    return null;
  }

  async #readOnce(peer: LabNode, call: DialectCall, { key, value }: Written): Promise<DialectCall | null> {
    const exchange = await this.#send(peer, call, { key }, READ_TIMEOUT_MS);
    const { status, answer: responseBody } = exchange;
    if (status === null || status >= 400) return null;
    if (call === this.#hints.read) return responseBody.includes(value) ? call : null;
    const body = templateAround(value, key, parsedOrText(responseBody));
    return body === null ? null : { ...redirected(call, exchange), ok: { status, body } };
  }

  /** Returns the first DELETE before which a key had its value, and after which it had none; null if there is no such call. */
  async #findRemove(write: DialectCall, read: DialectCall): Promise<DialectCall | null> {
    const key = freshText('key');
    const written: Written = { call: write, key, value: freshText('value') };
    await this.#send(this.#leader, write, { key, value: written.value }, WRITE_TIMEOUT_MS);
    const places = [read, write].map(({ path, query }) => ({ path, query: withoutValue(query) }));
    const keyed = places.filter(({ path, query }) => `${path}${JSON.stringify(query)}`.includes('{key}'));
    for (const { path, query } of [...keyed, { path: '/delete/{key}', query: {} }]) {
      const call: DialectCall = {
        method: 'DELETE',
        path,
        ...(Object.keys(query).length === 0 ? {} : { query }),
        ok: { status: 200, body: null },
      };
      if ((await this.#tryRead(this.#leader, read, written)) === null) return null;
      const { status } = await this.#send(this.#leader, call, { key }, WRITE_TIMEOUT_MS);
      if (status === null || status >= 300) continue;
      if (await this.#isGone(read, written)) return { ...call, ok: { status, body: null } };
    }
    return null;
  }

  /** Returns true if the leader responds without the value. A server error counts only if a key that was never written gets it, too. */
  async #isGone(read: DialectCall, { key, value }: Written): Promise<boolean> {
    const { status, answer: responseBody } = await this.#send(this.#leader, read, { key }, READ_TIMEOUT_MS);
    if (status === null) return false;
    if (status < 400) return !responseBody.includes(value);
    if (status < 500) return true;
    const ofMissingKey = await this.#send(this.#leader, read, { key: freshText('key') }, READ_TIMEOUT_MS);
    return ofMissingKey.status === status;
  }

  async #send(peer: LabNode, call: DialectCall, values: { key?: string; value?: string }, timeoutMs: number): Promise<LabExchange> {
    const leftMs = this.#deadlineMs - awakeNow();
    if (leftMs <= 0 && this.#hasLeaderResponded) throw notRecognised(this.#leader, this.#attempts);
    return send(peer, renderRequest(call, values), Math.min(timeoutMs, Math.max(1, Math.ceil(leftMs))), this.#signal);
  }
}

/**
 * Returns true if a write without a response ended well before its timeout, which is taken to mean that the server closed the connection.
 * A write that timed out may still be stored.
 */
function wasClosedByServer({ sentMs, endMs }: LabExchange): boolean {
  return endMs - sentMs < WRITE_TIMEOUT_MS / 2;
}

/**
 * Yields the candidate write calls, grouped by path and method. If a path does not exist, the rest of its group is skipped. Those without a
 * body come last, because they can crash servers that expect one.
 */
function* writeCalls(paths: readonly string[]): Iterable<readonly DialectCall[]> {
  const ok = { status: 200, body: null };
  const places = paths.flatMap((path) => (['POST', 'PUT'] as const).map((method) => ({ method, path: path || '/', keyed: withKey(path) })));
  for (const { method, path, keyed } of places) {
    yield BODIES.map((body) => ({ method, path, body, ok }));
    yield KEYED_BODIES.map((body) => ({ method, path: keyed, body, ok }));
  }
  for (const { method, path, keyed } of places) {
    yield [{ method, path, query: { key: '{key}', value: '{value}' }, ok }];
    yield [{ method, path: keyed, query: { value: '{value}' }, ok }];
    yield [{ method, path: `${keyed}/{value}`, ok }];
  }
}

/** Yields the candidate read calls, beginning with paths like that of the write. */
export function* readCalls(write: DialectCall): Iterable<DialectCall> {
  const ok = { status: 200, body: null };
  const prefix = PREFIXES.findLast((each) => write.path.startsWith(`${each}/`)) ?? '';
  const writePath = write.path.replace(/\/(\{.*)?$/, '');
  const paths = new Set([writePath, ...READ_PATHS.map((each) => prefix + each), ...READ_PATHS]);
  const byPath = [...paths].map((path): DialectCall => ({ method: 'GET', path: `${path}/{key}`, ok }));
  const byQuery = [...paths].flatMap((path) => queryReadsAt(path, write));
  yield* write.path.includes('{key}') ? [...byPath, ...byQuery] : [...byQuery, ...byPath];
  yield { method: 'GET', path: '/{key}', ok };
  for (const path of new Set([...DUMP_PATHS.map((each) => prefix + each), ...DUMP_PATHS])) yield { method: 'GET', path, ok };
}

/** Returns the candidate reads at these paths. A store that takes the key of a write in the body may do so for a read, too. */
function readsAt(paths: readonly string[], write: DialectCall): DialectCall[] {
  const ok = { status: 200, body: null };
  const keyMember = keyMemberOf(write);
  const gets = paths.flatMap((path): DialectCall[] => [
    { method: 'GET', path: withKey(path), ok },
    ...queryReadsAt(path, write),
    { method: 'GET', path, ok },
  ]);
  if (keyMember === undefined) return gets;
  const others = paths.filter((path) => path !== write.path);
  return [...gets, ...others.map((path): DialectCall => ({ method: 'POST', path, body: { [keyMember]: '{key}' }, ok }))];
}

/** The parameter is `key`, or has the name that the key has in the write. */
function queryReadsAt(path: string, write: DialectCall): DialectCall[] {
  const names = new Set(['key', keyMemberOf(write) ?? 'key']);
  return [...names].map((name) => ({ method: 'GET', path, query: { [name]: '{key}' }, ok: { status: 200, body: null } }));
}

function keyMemberOf({ body }: DialectCall): string | undefined {
  return Object.entries(body ?? {}).find(([, template]) => template === '{key}')?.[0];
}

/** Puts reads with the key in their path first, and those without a key last, because a read of all keys ignores its query. */
function keyedFirst(calls: readonly DialectCall[]): DialectCall[] {
  const rank = ({ path, query, body }: DialectCall) => (path.includes('{key}') ? 2 : Number((query ?? body) !== undefined));
  return calls.toSorted((a, b) => rank(b) - rank(a));
}

/**
 * Returns the structure around the value in an answer, with `{value}` in its place and `{key}` for a member that is named like the key;
 * null if the answer does not contain the value.
 */
export function templateAround(value: string, key: string, responseBody: unknown): Template | null {
  if (responseBody === value) return '{value}';
  if (Array.isArray(responseBody)) return templateInList(value, key, responseBody);
  if (typeof responseBody !== 'object' || responseBody === null) return null;
  for (const [name, part] of Object.entries(responseBody)) {
    const place = templateAround(value, key, part);
    if (place !== null) return { [name === key ? '{key}' : name]: place };
  }
  return null;
}

/**
 * Returns the template for one of three shapes of list:
 * - a list of objects, with one element that stands for all: `[{ key: '{key}', value: '{value}' }]`
 * - a list of lists, likewise: `[['{key}', '{value}']]`
 * - a tuple, with one element for each position: `['{key}', '{value}']`
 */
function templateInList(value: string, key: string, list: readonly unknown[]): Template | null {
  const places = list.map((part) => templateAround(value, key, part));
  const index = places.findIndex((place) => place !== null);
  const [entry, place] = [list[index], places[index]];
  if (place === undefined || place === null) return null;
  if (Array.isArray(entry)) return [place];
  const placeOfKey = (part: unknown) => (part === key ? '{key}' : null);
  if (typeof entry !== 'object' || entry === null) return list.map((part, at) => (at === index ? place : placeOfKey(part)));
  const keys = Object.entries(entry).filter(([, part]) => part === key);
  return [{ ...Object.fromEntries(keys.map(([name]) => [name, '{key}'])), ...(place as object) }];
}

/** Returns the call with the slash at the end of its path that the server redirected to. */
function redirected(call: DialectCall, { url }: LabExchange): DialectCall {
  return new URL(url).pathname.endsWith('/') && !call.path.endsWith('/') ? { ...call, path: `${call.path}/` } : call;
}

function withoutValue(query: DialectCall['query'] = {}): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(query).filter(([, template]) => template !== '{value}'));
}

function okStatusOf({ status }: LabExchange): number {
  return status !== null && status < 300 ? status : 200;
}

function unreachable({ url, answer: responseBody }: LabExchange): KvctlError {
  const { origin } = new URL(url);
  const message = `expected an answer from the leader at ${origin}, got ${responseBody}. Is it running, and is this its address?`;
  return new KvctlError('unreachable', message, { url: origin });
}

function notRecognised({ url }: LabNode, attempts: readonly LabExchange[], given?: DialectCall): KvctlError {
  const lacked =
    given === undefined ? 'none of the usual paths for writing (/write, /set, /put, /kv, /store, ...)' : `no ${callText(given)}`;
  // If a write was accepted, the read is what is missing.
  const first = attempts.find(({ status }) => status !== null && status < 300) ?? attempts[0];
  const closest =
    first === undefined
      ? `it has ${lacked}`
      : `the closest was ${first.method} ${new URL(first.url).pathname}, ` +
        `which answered ${first.status ?? 'nothing'}: ${first.answer.slice(0, 200)}`;
  return advised(
    'usage',
    `expected a key-value store at ${url} that shows a value after it was written, found no such calls: ${closest}`,
    first?.status === 403 ? '. It refuses writes, as a follower does: check that this is the address of the leader' : DESCRIBE_API,
    { is_unrecognised: first?.status !== 403, ...(first?.status && { status: first.status }) },
  );
}
