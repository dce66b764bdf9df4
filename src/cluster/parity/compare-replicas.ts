/**
 * Reads the data of all nodes once, and compares them by the rules of model/replica-diff.ts. check-parity.ts decides when.
 *
 * Digests are quick. Only the rows show which keys differ, and data that were changed on disk without the node.
 */

import type { KvctlError } from '../../lib/errors.ts';
import type { DumpHeader } from '../../store/api/api.ts';
import type { ReceivedDump } from '../../store/client/dump.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import {
  type ComparedRow,
  haveSameContent,
  type Judge,
  ReplicaComparison,
  sameRow,
  unknownRow,
  unreachableRow,
} from '../model/replica-diff.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import { Lockstep } from './lockstep-reader.ts';

export interface Replica extends NodeAddress {
  /** True if its process was seen to run. It is then not paused, and gets the whole timeout of a request. */
  readonly isRunning?: boolean;
}

export interface Replicas {
  readonly leader: Replica;
  readonly followers: readonly Replica[];
}

export interface CompareOptions {
  /** Up to this number of keys, all rows are read. Above it, only the rows of followers whose digest proves nothing. */
  readonly maxRows: number;
  readonly judge?: Judge | undefined;
}

/**
 * The timeout of a follower's health check, longer than a gateway waits for its database. The check comes before the dump, because
 * a paused node accepts connections and never responds. A dump may rightly take long, so it has only an idle timeout.
 */
const HEALTH_TIMEOUT_MS = 3_000;

/** Returns one row for each follower. Throws if the leader cannot be read. */
export function compareReplicas(client: KvClient, replicas: Replicas, options: CompareOptions): Promise<ParityRow[]> {
  if (options.maxRows === 0) return compareDigests(client, replicas, options.judge);
  return compareRows(client, replicas, options);
}

async function compareDigests(client: KvClient, { leader, followers }: Replicas, judge: Judge | undefined): Promise<ParityRow[]> {
  const leaderHeader = client.dumpHeader(leader.url);
  const rows = new Map<string, ParityRow>();
  const compare = async (follower: Replica): Promise<void> => {
    const read = await readFollower(follower, leaderHeader, () => client.dumpHeader(follower.url));
    const header = await leaderHeader;
    if (isParityRow(read)) rows.set(follower.id, read);
    else if (haveSameContent(header, read)) rows.set(follower.id, sameRow(follower.id, follower.url, header));
  };
  await Promise.all([leaderHeader, ...followers.map(compare)]);
  const unproven = followers.filter(({ id }) => !rows.has(id));
  if (unproven.length > 0) {
    const read = await compareRows(client, { leader, followers: unproven }, { maxRows: Number.POSITIVE_INFINITY, judge });
    for (const row of read) rows.set(row.node, row);
  }
  return followers.flatMap(({ id }) => rows.get(id) ?? []);
}

async function compareRows(client: KvClient, replicas: Replicas, { maxRows, judge }: CompareOptions): Promise<ParityRow[]> {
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
    const dump = await openDump(replicas.leader);
    if (dump.count > maxRows) return await compareDigests(client, replicas, judge);
    return await compareDumps(dump, replicas.followers, openDump, judge);
  } finally {
    isOver = true;
    for (const { end } of dumps) end();
  }
}

async function compareDumps(
  dump: ReceivedDump,
  followers: readonly Replica[],
  openDump: (node: NodeAddress) => Promise<ReceivedDump>,
  judge: Judge | undefined,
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
    const comparison = new ReplicaComparison(dump, read, judge);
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

/** Returns what `read` finds, or the row of a follower that is not a replica of this leader or cannot be read. */
async function readFollower<Read extends DumpHeader>(
  follower: Replica,
  leader: DumpHeader | Promise<DumpHeader>,
  read: () => Promise<Read>,
): Promise<Read | ParityRow> {
  const { id, url } = follower;
  if (!(await respondsToHealthCheck(url, follower.isRunning))) return unreachableRow(id, url);
  const found = await read().catch((error: KvctlError) => rowForReadFailure(follower, error));
  if (isParityRow(found)) return found;
  const leaderHeader = await leader;
  return isReplicaOf(leaderHeader, found, id) ? found : unreachableRow(id, url);
}

/** Returns true if `readFollower` has returned the final row of a follower instead of its data. */
function isParityRow(read: DumpHeader | ParityRow): read is ParityRow {
  return 'status' in read;
}

/** Returns the row of a node whose data could not be read. It is `unreachable` only if it answers nothing else either. */
export async function rowForReadFailure({ id, url }: NodeAddress, { message, detail }: KvctlError): Promise<ParityRow> {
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
