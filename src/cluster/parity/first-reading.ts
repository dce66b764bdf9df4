/**
 * The first reading of a comparison: the leader's data, which are the checkpoint, and then those of each follower.
 *
 * Digests are quick. Only the rows show which keys differ, and data that were changed on disk without the node.
 */

import type { KvctlError } from '../../lib/errors.ts';
import type { DumpHeader } from '../../store/api/api.ts';
import type { ReceivedDump } from '../../store/client/dump.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { ComparedRow, RowPair } from '../model/key-verdict.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import { haveSameContent, RowPairing, sameRow, unknownRow, unreachableRow } from '../model/replica-diff.ts';
import type { NodeAddress } from '../state/cluster-state.ts';
import { Lockstep } from './lockstep-reader.ts';

export interface ComparedNode extends NodeAddress {
  /** True if its process was seen to run. It is then not paused, and gets the whole timeout of a request. */
  readonly isRunning?: boolean;
}

export interface ComparedNodes {
  readonly client: KvClient;
  readonly leader: ComparedNode;
  readonly followers: readonly ComparedNode[];
  /** Called while the leader's rows are read, with the number of values so far and in all. */
  readonly onRows?: ((read: number, total: number) => void) | undefined;
}

/** A follower whose rows were read. */
export interface FollowerRows extends Pick<ParityRow, 'node' | 'url' | 'altered'> {
  readonly watermark: string;
  readonly differences: ReadonlyMap<string, RowPair>;
}

/** The differing keys of a follower, or already its result (a `ParityRow`) if its digest equals the leader's or it cannot be read. */
export type FollowerReading = FollowerRows | ParityRow;

export interface FirstReading {
  readonly checkpoint: Readonly<DumpHeader>;
  readonly followers: readonly FollowerReading[];
}

/** Throws if the leader cannot be read. */
export type FirstReader = (replicas: ComparedNodes) => Promise<FirstReading>;

/** An experiment reads all rows up to this number of keys, because its result should prove that replication worked. */
const FEW_KEYS = 10_000;

/**
 * The timeout of a follower's health check, longer than a gateway waits for its database. The check comes before the dump, because
 * a paused node accepts connections and never responds. A dump may rightly take long, so it has only an idle timeout.
 */
const HEALTH_TIMEOUT_MS = 3_000;

/** Compares the digests, and reads the rows of only those followers whose digest does not show that they are in sync. */
export async function readDigestsFirst(replicas: ComparedNodes): Promise<FirstReading> {
  const { client, leader, followers } = replicas;
  const leaderHeader = client.dumpHeader(leader.url);
  const readingById = new Map<string, FollowerReading>();
  const compareDigest = async (follower: ComparedNode): Promise<void> => {
    const read = await readFollower(follower, leaderHeader, () => client.dumpHeader(follower.url));
    const header = await leaderHeader;
    if (isParityRow(read)) readingById.set(follower.id, read);
    else if (haveSameContent(header, read)) readingById.set(follower.id, sameRow(follower.id, follower.url, header));
  };
  const [header] = await Promise.all([leaderHeader, ...followers.map(compareDigest)]);

  const unproven = followers.filter(({ id }) => !readingById.has(id));
  let checkpoint: FirstReading['checkpoint'] = header;
  if (unproven.length > 0) {
    // The leader is read again for its rows. The differences refer to that newer reading, so it becomes the checkpoint.
    const byRows = await readAllRows({ ...replicas, followers: unproven });
    checkpoint = byRows.checkpoint;
    for (const read of byRows.followers) readingById.set(read.node, read);
  }
  const readings = followers.map(({ id }) => readingById.get(id)).filter((reading) => reading !== undefined);
  return { checkpoint, followers: readings };
}

export async function readAllRows(replicas: ComparedNodes): Promise<FirstReading> {
  const dump = await replicas.client.openDump(replicas.leader.url);
  return pairDumps(dump, replicas);
}

export async function readRowsIfFew(replicas: ComparedNodes): Promise<FirstReading> {
  const dump = await replicas.client.openDump(replicas.leader.url);
  if (dump.count <= FEW_KEYS) return pairDumps(dump, replicas);
  dump.end();
  return readDigestsFirst(replicas);
}

/** Reads all dumps at the same pace, so that few unpaired rows are in memory. Ends the leader's dump, too. */
async function pairDumps(leaderDump: ReceivedDump, { client, followers, onRows }: ComparedNodes): Promise<FirstReading> {
  const dumps = [leaderDump];
  let isOver = false;
  const openDump = async ({ url }: NodeAddress): Promise<ReceivedDump> => {
    const dump = await client.openDump(url);
    // A concurrent request may have failed the comparison meanwhile.
    if (isOver) dump.end();
    else dumps.push(dump);
    return dump;
  };
  const pairings = new Map(followers.map((follower) => [follower, new RowPairing()]));
  const lockstep = new Lockstep();
  let values = 0;
  const leaderIsRead = lockstep.read(leaderDump.batches, (batch) => {
    for (const { key, version, digest } of batch) {
      const row: ComparedRow = { version, content: digest };
      for (const pairing of pairings.values()) pairing.add('leader', key, row);
      const isTombstone = digest === null;
      if (!isTombstone) values += 1;
    }
    onRows?.(values, leaderDump.count);
  });
  const pair = async ([follower, pairing]: [ComparedNode, RowPairing]): Promise<FollowerReading> => {
    try {
      const dump = await readFollower(follower, leaderDump, () => openDump(follower));
      if (isParityRow(dump)) return dump;
      await lockstep.read(dump.batches, (batch) => {
        for (const { key, version, digest } of batch) pairing.add('follower', key, { version, content: digest });
      });
      await leaderIsRead;
      // A node is altered if its rows do not fit its own digest, because they were changed on disk.
      const altered = [leaderDump, dump].filter((side) => !side.isIntact()).map(({ node }) => node);
      return { node: follower.id, url: follower.url, watermark: dump.watermark, differences: pairing.differences, altered };
    } catch (error) {
      return rowForReadFailure(follower, error as KvctlError);
    } finally {
      // If the follower has failed early, its pairing must not go on collecting the leader's rows.
      pairings.delete(follower);
    }
  };
  try {
    const [read] = await Promise.all([Promise.all([...pairings].map(pair)), leaderIsRead]);
    return { checkpoint: leaderDump, followers: read };
  } finally {
    isOver = true;
    for (const { end } of dumps) end();
  }
}

/** Returns what `read` finds, or the row of a follower that is not a replica of this leader or cannot be read. */
async function readFollower<Read extends DumpHeader>(
  follower: ComparedNode,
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

/** Returns true for the final row of a follower, and false for its data. */
export function isParityRow(read: DumpHeader | FollowerReading): read is ParityRow {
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
