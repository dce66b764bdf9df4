/**
 * Reads the data of all nodes and compares them, once or until the replicas are equal. model/replica-diff.ts has the rules of the comparison;
 * this file decides which node is asked for what, in which order and for how long.
 *
 * `compareDigests` asks for checksums, and reads all rows only from nodes whose checksums differ. `compareReplicas`
 * always reads all rows, and so also finds data that were changed on disk without the node. Experiments read all
 * rows of small clusters, because their results should prove that replication worked. On a cluster with many keys
 * the checksums must do, because a measurement of a second would take minutes.
 */

import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { DumpHeader, ReplicaStatus } from '../../store/api/api.ts';
import type { ReceivedDump } from '../../store/client/dump.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import {
  type ComparedRow,
  hasCaughtUp,
  haveSameContent,
  ReplicaComparison,
  sameRow,
  unknownRow,
  unreachableRow,
  unreadRow,
} from '../model/replica-diff.ts';
import type { NodeAddress } from '../state/state-file.ts';
import { Lockstep } from './lockstep-reader.ts';

interface Replica extends NodeAddress {
  /** True if its process was seen to run. It is then not paused, and gets the whole timeout of a request. */
  readonly isRunning?: boolean;
}

export interface Replicas {
  readonly leader: Replica;
  readonly followers: readonly Replica[];
  /** True if followers may be unreachable from here although they run. The leader then reports on them. */
  readonly isRemote?: boolean | undefined;
}

export interface SettleResult {
  /** Time from the call until all replicas were equal; null if they were not equal in time, or one of them never will be. */
  readonly settleMs: Ms | null;
  /** The last comparison, with one row for each follower, or only one for a leader that did not respond. */
  readonly rows: readonly ParityRow[];
}

/**
 * The timeout of a follower's health check, longer than a gateway waits for its database. The check comes before the dump, because
 * a paused node accepts connections and never responds. A dump may rightly take long, so it has only an idle timeout.
 */
const HEALTH_TIMEOUT_MS = 3_000;
/** The same for the leader, which is busier. */
const LEADER_HEALTH_TIMEOUT_MS = 5_000;
/** Experiments read all rows of a cluster up to this number of keys. */
const MAX_ROWS = 10_000;
/** Pause between two requests for the leader's replication status; about as long as one request takes. */
const POLL_MS = 5;
/** How long to wait for a follower that does not respond or is cut off. Nodes that were stopped on purpose are not waited for at all. */
const GIVE_UP_MS = 1_000;
/** Pause between two comparisons while the leader reports a link as down. */
const LINK_DOWN_PAUSE_MS = 1_000;

/**
 * Compares all rows of every follower with those of the leader, and returns one row for each follower. A follower that does not respond is
 * `unreachable`. Throws if the leader cannot be read. If the leader has more than `maxRows` keys, checksums are compared instead.
 */
export async function compareReplicas(client: KvClient, replicas: Replicas, maxRows = Number.POSITIVE_INFINITY): Promise<ParityRow[]> {
  const { leader, followers } = replicas;
  const dumps: ReceivedDump[] = [];
  let isOver = false;
  const openDump = async ({ url }: NodeAddress) => {
    const dump = await client.openDump(url);
    // A concurrent request may have failed the comparison meanwhile.
    if (isOver) dump.end();
    else dumps.push(dump);
    return dump;
  };
  try {
    const dump = await readLeader(leader, () => openDump(leader));
    if (dump.count > maxRows) return await compareDigests(client, replicas);
    return await withAcks(client, replicas, await compareRows(dump, followers, openDump));
  } finally {
    isOver = true;
    for (const { end } of dumps) end();
  }
}

async function compareRows(
  dump: ReceivedDump,
  followers: readonly NodeAddress[],
  openDump: (node: NodeAddress) => Promise<ReceivedDump>,
): Promise<ParityRow[]> {
  const comparisons: ReplicaComparison[] = [];
  /** The leader's rows so far, buffered for followers whose dumps are not open yet. */
  let buffered: (readonly [key: string, row: ComparedRow])[] = [];
  let awaited = followers.length;
  // Reads all dumps at the same pace, so that few unmatched rows are in memory.
  const lockstep = new Lockstep();
  const leaderIsRead = lockstep.read(dump.batches, (batch) => {
    for (const { key, version, digest } of batch) {
      const row = { version, content: digest };
      if (awaited > 0) buffered.push([key, row]);
      for (const comparison of comparisons) comparison.addLeaderRow(key, row);
    }
  });
  const stopAwaitingFollower = (): void => {
    awaited -= 1;
    if (awaited === 0) buffered = [];
  };
  const compare = async (follower: NodeAddress): Promise<ParityRow> => {
    const read = await readFollower(follower, dump, () => openDump(follower));
    if (isParityRow(read)) {
      stopAwaitingFollower();
      return read;
    }
    const comparison = new ReplicaComparison(dump, read);
    for (const [key, row] of buffered) comparison.addLeaderRow(key, row);
    comparisons.push(comparison);
    stopAwaitingFollower();
    try {
      await lockstep.read(read.batches, (batch) => {
        for (const { key, version, digest } of batch) comparison.addFollowerRow(key, { version, content: digest });
      });
    } catch (error) {
      return rowForReadFailure(follower, error as KvctlError);
    }
    await leaderIsRead;
    // The nodes whose rows do not match their own checksum, because their files were changed without them.
    const altered = [dump, read].filter((each) => !each.isIntact()).map(({ node }) => node);
    return comparison.finish(follower.url, altered);
  };
  const [rows] = await Promise.all([Promise.all(followers.map(compare)), leaderIsRead]);
  return rows;
}

/** Does the same as compareReplicas, but reads all rows only of followers whose checksum differs from the leader's. */
export async function compareDigests(client: KvClient, replicas: Replicas): Promise<ParityRow[]> {
  const { leader, followers } = replicas;
  const leaderHeader = readLeader(leader, () => client.dumpHeader(leader.url));
  const [, ...found] = await Promise.all([
    leaderHeader,
    ...followers.map(async (follower): Promise<ParityRow | null> => {
      const read = await readFollower(follower, leaderHeader, () => client.dumpHeader(follower.url));
      if (isParityRow(read)) return read;
      const header = await leaderHeader;
      return haveSameContent(header, read) ? sameRow(follower.id, follower.url, header) : null;
    }),
  ]);
  // Null marks a follower whose digest proves nothing. Its place is filled from a full comparison, in the same order.
  const rest = followers.filter((_, i) => found[i] === null);
  const read = rest.length === 0 ? [] : await compareReplicas(client, { leader, followers: rest });
  return withAcks(
    client,
    replicas,
    found.map((row) => row ?? (read.shift() as ParityRow)),
  );
}

/** Replaces the rows of followers that only kvctl cannot reach by what they have acknowledged to the leader. */
async function withAcks(client: KvClient, { leader, isRemote }: Replicas, rows: ParityRow[]): Promise<ParityRow[]> {
  if (!isRemote || !rows.some(({ status }) => status === 'unreachable')) return rows;
  const response = await client.replicaStatus(leader.url).catch(() => null);
  return rows.map((row) => {
    const replica = response?.replicas.find(({ node }) => node === row.node);
    if (row.status !== 'unreachable' || !replica?.is_up) return row;
    return unreadRow(row.node, row.url, replica.lag_records === 0);
  });
}

/** Compares the replicas for an experiment. Never throws: if the leader cannot be read, there is only its row, which says so. */
export function tryCompareReplicas(client: KvClient, replicas: Replicas): Promise<ParityRow[]> {
  return compareReplicas(client, replicas, MAX_ROWS).catch(async (error: KvctlError) => [await rowForReadFailure(replicas.leader, error)]);
}

/**
 * Waits until all replicas are equal, one of them has wrong data, or `timeoutMs` has passed. `gone` names nodes that a fault keeps from
 * catching up, which are not waited for.
 *
 * Comparing is expensive, so it begins when the leader reports that every follower has everything, or that only followers whose link
 * is down do not. Such a follower is waited for if it responds and is not cut off: its link stays down until the next attempt to connect.
 */
export async function waitForParity(
  { client, ...replicas }: Replicas & { readonly client: KvClient },
  timeoutMs: Ms,
  signal: AbortSignal,
  gone: ReadonlySet<string> = new Set(),
): Promise<SettleResult> {
  const startMs = performance.now();
  const sinceStartMs = (): Ms => performance.now() - startMs;
  const unsettled = async () => ({ settleMs: null, rows: await tryCompareReplicas(client, replicas) });
  const compareCaughtUp = async (): Promise<SettleResult | null> => {
    const elapsedMs = sinceStartMs();
    const rows = await tryCompareReplicas(client, replicas);
    if (rows.every(hasCaughtUp)) return { settleMs: elapsedMs, rows };
    if (rows.some(isMismatch)) return { settleMs: null, rows };
    // Waiting does not help if the only other rows are `unreachable`.
    const isExplained = rows.every((row) => hasCaughtUp(row) || gone.has(row.node));
    return !rows.some(mayConverge) && (isExplained || elapsedMs > GIVE_UP_MS) ? { settleMs: null, rows } : null;
  };
  let nextComparisonMs = GIVE_UP_MS;
  const compareWithLinkDown = async (): Promise<SettleResult | null> => {
    if (sinceStartMs() < nextComparisonMs) return null;
    const rows = await tryCompareReplicas(client, replicas);
    if (rows.every(hasCaughtUp)) return { settleMs: sinceStartMs(), rows };
    const awaited = rows.filter((row) => mayConverge(row) && !gone.has(row.node));
    if (rows.some(isMismatch) || (await areCutOff(client, replicas.leader, awaited))) return { settleMs: null, rows };
    nextComparisonMs = sinceStartMs() + LINK_DOWN_PAUSE_MS;
    return null;
  };
  const poll = async (): Promise<SettleResult | null> => {
    const progress = await fetchReplicationState(client, replicas.leader, gone);
    if (progress === 'gone') return unsettled();
    const result = progress === 'behind' ? null : await (progress === 'down' ? compareWithLinkDown() : compareCaughtUp());
    return result === null && signal.aborted ? unsettled() : result;
  };
  return (await until(poll, { withinMs: timeoutMs, everyMs: POLL_MS })) ?? unsettled();
}

function isMismatch({ status }: ParityRow): boolean {
  return status === 'mismatch';
}

function mayConverge(row: ParityRow): boolean {
  return row.status === 'lag' || (row.status === 'unknown' && !hasCaughtUp(row));
}

/** Returns true if the leader's simulated network drops all messages to or from each of these followers. */
async function areCutOff(client: KvClient, leader: NodeAddress, followers: readonly ParityRow[]): Promise<boolean> {
  if (followers.length === 0) return true;
  const network = await client.network(leader.url).catch(() => null);
  return followers.every(({ node }) => {
    const link = network?.nodes[node];
    return link !== undefined && (link.is_partitioned || link.one_way !== null);
  });
}

/**
 * Returns how far replication is, according to the leader:
 * - `caught up`: all followers have everything.
 * - `behind`: a follower is still receiving writes.
 * - `down`: only followers whose link is down lack writes.
 * - `gone`: only nodes in `gone` lack writes.
 */
async function fetchReplicationState(
  client: KvClient,
  leader: NodeAddress,
  gone: ReadonlySet<string>,
): Promise<'caught up' | 'gone' | 'down' | 'behind'> {
  const response = await client.replicaStatus(leader.url).catch(() => null);
  if (response === null) return gone.has(leader.id) ? 'gone' : 'down';
  // While other clients write to a database, its followers are always behind by writes that are not compared (`is_behind`).
  // Such a follower has all of kvctl's writes if its watermark has reached the leader's head.
  const hasComparedWrites = ({ lag_records, is_behind, watermark }: ReplicaStatus): boolean =>
    lag_records === 0 || (is_behind === true && watermark === response.head);
  const lagging = response.replicas.filter((replica) => !hasComparedWrites(replica));
  if (lagging.length === 0) return 'caught up';
  const awaited = lagging.filter(({ node }) => !gone.has(node));
  if (awaited.length === 0) return 'gone';
  return awaited.some((replica) => replica.is_up) ? 'behind' : 'down';
}

/** Throws `node_failed` if the node is only a candidate: writes that it lacks would be mistaken for writes made between the dumps. */
async function readLeader<Read>({ id, url, isRunning }: Replica, read: () => Promise<Read>): Promise<Read> {
  const client = new KvClient(isRunning ? {} : { timeoutMs: LEADER_HEALTH_TIMEOUT_MS });
  // The health check only makes this fail in time if the leader is paused or unhealthy.
  const [found, status] = await Promise.all([read(), client.status(url).catch(() => null), client.health(url)]);
  if (status?.phase !== 'looking' && status?.phase !== 'fencing') return found;
  throw new KvctlError('node_failed', `there is no leader to compare with, because ${id} waits: ${status.waiting_for}`, { node: id });
}

/** Returns what `read` finds, or the row of a follower that is not a replica of this leader or cannot be read. */
async function readFollower<Read extends DumpHeader>(
  follower: Replica,
  leader: DumpHeader | Promise<DumpHeader>,
  read: () => Promise<Read>,
): Promise<Read | ParityRow> {
  const { id, url } = follower;
  if (!(await respondsToHealthCheck(url, follower.isRunning))) return unreachableRow(id, url);
  const found = await read().catch((error: KvctlError) => rowForReadFailure(follower, error));
  return isParityRow(found) || isReplicaOf(await leader, found, id) ? found : unreachableRow(id, url);
}

/** Returns true if `readFollower` has returned the final row of a follower instead of its data. */
function isParityRow(read: DumpHeader | ParityRow): read is ParityRow {
  return 'status' in read;
}

/** Returns the row of a node whose data could not be read. It is `unreachable` only if it answers nothing else either. */
async function rowForReadFailure({ id, url }: NodeAddress, { message, detail }: KvctlError): Promise<ParityRow> {
  if (!(await respondsToHealthCheck(url))) return unreachableRow(id, url);
  return unknownRow(id, url, detail.reason ?? message);
}

function respondsToHealthCheck(url: string, isRunning = false): Promise<boolean> {
  return new KvClient(isRunning ? {} : { timeoutMs: HEALTH_TIMEOUT_MS }).health(url).then(
    () => true,
    () => false,
  );
}

/** The address of a node may lead to a node of another cluster, if the cluster runs elsewhere and uses addresses of its own network. */
function isReplicaOf(leader: DumpHeader, dump: DumpHeader, id: string): boolean {
  return dump.node === id && (dump.lineage === null || leader.lineage === null || dump.lineage === leader.lineage);
}
