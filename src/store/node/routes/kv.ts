/** Reads, writes, deletes and lists keys. */

import type { ServerResponse } from 'node:http';
import type Koa from 'koa';
import { within } from '../../../io/wait.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { entityTag, type NewestVersion, requirePreconditions } from '../../api/conditions.ts';
import { MAX_KEY_BYTES } from '../../api/key.ts';
import { withIgnored } from '../../api/request.ts';
import { lostContactMs } from '../../core/contact-meter.ts';
import type { WriteSuccess } from '../../core/message.ts';
import { writesBetween } from '../../core/progress.ts';
import type { KvRecord } from '../../core/record.ts';
import { formatVersion, isNewer, maxVersion, type Version } from '../../core/version.ts';
import type { NodeContext } from '../context.ts';
import type { Handlers, Input } from '../operation-routes.ts';
import { asKvctlError, keyNotFound, reply } from '../response.ts';
import type { PutRequest, Runtime } from '../runtime.ts';
import { compareKeys, isInPage } from '../store/key-order.ts';
import { takeRows } from '../store/page.ts';
import type { ListRange } from '../store/store.ts';
import type { WantedVersion } from '../waiting-reads.ts';
import type { RefusedWrite } from '../write-log.ts';
import { requestedWrite, serverTiming, writeError, writeHeaders, writeResponse } from './write.ts';

/**
 * Largest size of the keys and values in one page of a list, in bytes. A page has at least
 * one item, even if it is larger. Writing 1 MiB blocks the event loop for about 10 ms.
 */
const PAGE_BYTES = 1024 * 1024;

export function kvHandlers(node: NodeContext): Handlers {
  return {
    getKey: (input, context) => readKey(node, input, context),
    putKey: (input, context) => writeKey(node, input, context),
    deleteKey: (input, context) => writeKey(node, input, context),
    listKeys: (input) => listKeys(node, input),
  };
}

async function readKey(node: NodeContext, { key, query, ignored }: Input<'getKey'>, context: Koa.Context): Promise<undefined> {
  const { runtime, nodeName } = node;
  const isLocal = query.read === null ? !isLeading(runtime) : query.read === 'local';
  if (!isLocal) runtime.assertServingLeader();
  if (query.min_version !== null) await waitForVersion(node, { key, version: query.min_version, isLocal }, query.timeout_ms, context.res);
  const isLinearizable = query.read === 'linearizable';
  const reading = isLocal ? runtime.store.get(key) : runtime.readCommitted(key, isLinearizable);
  // Without a timeout of the client, the leader waits for its majority as long as a write waits for its quorum.
  const hasOwnTimeout = isLinearizable && 'timeout_ms' in context.query;
  const record = hasOwnTimeout ? await confirmedWithin(query.timeout_ms, Promise.resolve(reading)) : await reading;
  const freshness = isLocal ? localFreshness(runtime, record) : committedFreshness(runtime, key, record);
  if (record === null || record.value === null)
    throw keyNotFound(key, nodeName(), { pending_version: freshness.pendingVersion, leader_silent_ms: freshness.leaderSilentMs });
  const json = readResponseJson(record, key, nodeName(), freshness);
  reply(context, 200, withIgnored(json, ignored), { etag: entityTag(formatVersion(record.version)) });
}

/** Throws `not_caught_up` if a linearizable read does not end in time. */
async function confirmedWithin<Row>(timeoutMs: number, reading: Promise<Row>): Promise<Row> {
  const confirmed = await within(
    timeoutMs,
    reading.then((row) => ({ row })),
  );
  if (confirmed) return confirmed.row;
  const expected = `expected a majority to confirm within ${timeoutMs} ms that there is no other leader`;
  throw new KvctlError('not_caught_up', `${expected}, but too few nodes have responded: read=committed answers without asking`);
}

/** Serves plain, conditional and deleting writes. */
function writeKey({ runtime, nodeName }: NodeContext, input: Input<'putKey' | 'deleteKey'>, context: Koa.Context): Promise<undefined> {
  const { key, body: value, query, preconditions, ignored } = input;
  const write = { key, value, ...requestedWrite(query, preconditions) };
  // No other write can come between this check and `commit`, because nothing is awaited.
  if (preconditions !== null) checkPreconditions(runtime, { key, value, preconditions });
  return commit(runtime, write, context.res, (result) => {
    const headers = writeHeaders(write, result.version, serverTiming(result));
    reply(context, 200, withIgnored(writeResponse(nodeName(), write, result), ignored), headers);
  });
}

/**
 * Passes a write to the core. Rejects if the write fails, or if `acknowledge` throws. Resolves without a response if the client
 * disconnects.
 * @param acknowledge sends the response. It runs as soon as the write is committed, and not after the rest of the core's turn as code
 * behind an `await` would. The failpoint `after-reply` relies on that.
 */
export function commit(
  runtime: Runtime,
  write: PutRequest,
  response: ServerResponse,
  acknowledge: (result: WriteSuccess) => void,
): Promise<undefined> {
  return new Promise((resolve, reject) => {
    runtime.put(write, response, (result) => {
      if (result === null) return resolve(undefined);
      try {
        if (!result.ok) throw writeError(result);
        acknowledge(result);
        resolve(undefined);
      } catch (thrown) {
        reject(thrown);
      }
    });
  });
}

function checkPreconditions(runtime: Runtime, write: Required<RefusedWrite>): void {
  try {
    requirePreconditions(write.preconditions, write.key, newestVersion(runtime, write.key));
  } catch (thrown) {
    runtime.recordRefusal(write, asKvctlError(thrown));
    throw thrown;
  }
}

/** Writes that wait for their quorum count, as they do for `if_version`. */
function newestVersion(runtime: Runtime, key: string): NewestVersion {
  runtime.assertServingLeader();
  const pendingWrites = runtime.replica.leader?.pendingWrites;
  const newest = pendingWrites?.newest(key) ?? runtime.store.get(key);
  if (newest === null) return { version: null, isPending: false };
  const version = newest.value === null ? null : formatVersion(newest.version);
  return { version, isPending: pendingWrites?.has(newest.version.seq) === true };
}

async function listKeys({ runtime }: NodeContext, { query }: Input<'listKeys'>): Promise<string> {
  // The table of operations lacks this limit, because an application can store longer keys in a database.
  const tooLong = (['prefix', 'after'] as const).find((name) => Buffer.byteLength(query[name]) > MAX_KEY_BYTES);
  if (tooLong !== undefined) throw new KvctlError('bad_request', `expected ${tooLong} of at most ${MAX_KEY_BYTES} bytes`);
  const range = { ...query, maxBytes: PAGE_BYTES };
  const isLocal = !isLeading(runtime);
  const { rows, next } = isLocal ? listStored(runtime, range) : await listCommitted(runtime, range);
  const freshness = isLocal ? localFreshness(runtime, null) : pageFreshness(runtime, range, next);
  const items = rows.map(
    ({ key, value, version }) => `{"key":${JSON.stringify(key)},"value":${value},"version":"${formatVersion(version)}"}`,
  );
  return `{"items":[${items.join(',')}],"next":${JSON.stringify(next)}${warningMembers(freshness)}}`;
}

/**
 * Waits until this node has the write of this version, or a newer one of the same key. Throws `not_caught_up` at the deadline, and
 * `rolled_back` if the write was probably lost when the leader changed.
 */
async function waitForVersion(
  { runtime, nodeName }: NodeContext,
  wanted: WantedVersion,
  timeoutMs: number,
  response: ServerResponse,
): Promise<void> {
  const { waitingReads } = runtime;
  const hasArrived = await waitingReads.wait(wanted, timeoutMs, response);
  const node = nodeName();
  const version = formatVersion(wanted.version);
  // The wait also ends when the watermark passes the version, which it does even if that write was rolled back. So test whether the key
  // really has a row that is new enough. In the message, the lineage is the history of writes that survived the failover.
  if (!waitingReads.isServed(wanted) && mayBeRolledBack(runtime, wanted.version)) {
    const found = `${version} is not a version of the lineage that ${node} belongs to`;
    const reason = `it was rolled back after a failover (${suggest('list --rolled-back')} shows what is kept of it)`;
    const message = `${found}: ${reason}, so read without min_version before you retry`;
    throw new KvctlError('rolled_back', message, { min_version: version });
  }
  if (hasArrived) return;
  const storedThrough = formatVersion(waitingReads.through(wanted.isLocal));
  const found = `expected ${node} to hold version ${version} within ${timeoutMs} ms, but it holds everything up to ${storedThrough} only`;
  const message = `${found}: wait longer (--timeout, by HTTP timeout_ms), or ask another node`;
  throw new KvctlError('not_caught_up', message, { min_version: version, holds: storedThrough });
}

/**
 * Returns true if a failover may have rolled this version back: it is in the range in which the new leader may have missed writes, and no
 * row has it. This is not certain, because a newer write of the same key may have replaced it before the failover.
 */
function mayBeRolledBack({ replica, store }: Runtime, version: Version): boolean {
  return replica.follower.isLeftBehind(version) && !hasRow(store, version);
}

/** Returns true if the store has a row of exactly this version. */
function hasRow(store: Runtime['store'], version: Version): boolean {
  const { rows } = store.scan({ since: { epoch: version.epoch, seq: version.seq - 1 }, until: version, limit: 1, maxBytes: 1 });
  return rows.length > 0;
}

function isLeading(runtime: Runtime): boolean {
  return runtime.replica.role === 'leader';
}

function localFreshness({ replica, clock }: Runtime, record: KvRecord | null): Freshness {
  const isCommitted = record !== null && replica.isCommitted(record.version);
  // Only a node that has won its election has this part. `isLeading` is true for a candidate, too.
  if (replica.leader !== null) return { isCommitted, lagRecords: 0 };
  const silentMs = replica.follower.contact.status(clock.now())?.silentMs ?? null;
  return { isCommitted, lagRecords: writesBetween(replica.watermark, replica.head), leaderSilentMs: lostContactMs(silentMs) };
}

function committedFreshness(runtime: Runtime, key: string, record: KvRecord | null): Freshness {
  const pending = hiddenVersion(runtime, key, record);
  return pending === null ? { isCommitted: true } : { isCommitted: true, pendingVersion: formatVersion(pending) };
}

function pageFreshness(runtime: Runtime, range: ListRange, next: string | null): Freshness {
  const versions = pendingKeysOf(runtime, range, next).flatMap((key) => {
    const shown = runtime.replica.committedNow(key);
    return shown === 'in-store' ? [] : (hiddenVersion(runtime, key, shown) ?? []);
  });
  if (versions.length === 0) return { isCommitted: true };
  return { isCommitted: true, pendingVersion: formatVersion(versions.reduce(maxVersion)) };
}

/** Returns the version of a write that waits for its quorum, if it is newer than the record that a read shows. */
function hiddenVersion({ replica }: Runtime, key: string, shown: KvRecord | null): Version | null {
  const pending = replica.leader?.pendingWrites.pendingVersion(key) ?? null;
  return pending !== null && (shown === null || isNewer(pending, shown.version)) ? pending : null;
}

/** How up to date a record is. */
interface Freshness {
  /** False if the record may still be rolled back. */
  readonly isCommitted: boolean;
  /** How many writes the node is behind; 0 at the leader. Only a local read has it. */
  readonly lagRecords?: number;
  /** See `lostContactMs`. */
  readonly leaderSilentMs?: number | null | undefined;
  /** A newer write of the key that waits for its quorum. */
  readonly pendingVersion?: string;
}

/** Returns the JSON body of a read. The value is JSON text already, so the body is built as a string. */
function readResponseJson(record: KvRecord, key: string, node: string, freshness: Freshness): string {
  const { isCommitted, lagRecords } = freshness;
  const version = formatVersion(record.version);
  // null means unknown: the record may be committed although this node has not learned that yet.
  const committed = isCommitted ? 'true' : 'null';
  const lag = lagRecords === undefined ? '' : `,"lag_records":${lagRecords}`;
  return `{"key":${JSON.stringify(key)},"value":${record.value},"version":"${version}","committed":${committed},"node":"${node}"${lag}${warningMembers(freshness)}}`;
}

/** Returns the members that a read and a list have in common, each after a comma. */
function warningMembers({ leaderSilentMs, pendingVersion }: Freshness): string {
  const silence = leaderSilentMs === undefined ? '' : `,"leader_silent_ms":${leaderSilentMs}`;
  const pending = pendingVersion === undefined ? '' : `,"pending_version":"${pendingVersion}"`;
  return `${silence}${pending}`;
}

interface KeyPage {
  readonly rows: readonly KvRecord[];
  /** The `after` of the next page, which need not be a key of this page; null if there is no next page. */
  readonly next: string | null;
}

function listStored({ store }: Runtime, range: ListRange): KeyPage {
  const { rows, isCut } = store.list(range);
  return { rows, next: isCut ? (rows.at(-1)?.key ?? null) : null };
}

function pendingKeysOf({ replica }: Runtime, range: ListRange, next: string | null): string[] {
  return [...replica.pendingKeys()].filter((key) => isInPage(key, range, next));
}

/** Lists the rows of the store. For a key with a pending write, the last committed record is used instead. */
async function listCommitted(runtime: Runtime, range: ListRange): Promise<KeyPage> {
  runtime.assertServingLeader();
  const stored = listStored(runtime, range);
  const pending = pendingKeysOf(runtime, range, stored.next);
  if (pending.length === 0) return stored;
  const rowsByKey = new Map(stored.rows.map((row) => [row.key, row]));
  for (const key of pending) {
    const record = await runtime.readCommitted(key);
    if (record === null || record.value === null) rowsByKey.delete(key);
    else rowsByKey.set(key, record);
  }
  // The page may have become too large, because the committed value of a key may be longer than the pending one.
  const sorted = [...rowsByKey.values()].sort((a, b) => compareKeys(a.key, b.key));
  const { rows, isCut } = takeRows(range, sorted);
  return { rows, next: isCut ? (rows.at(-1)?.key ?? null) : stored.next };
}
