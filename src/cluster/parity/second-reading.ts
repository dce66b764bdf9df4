/**
 * The second reading of a comparison, of only the keys that differed in the first: at the followers, and then at the leader.
 *
 * check-parity.ts describes the whole comparison.
 */

import { KvctlError } from '../../lib/errors.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import type { KvClient } from '../../store/client/kv-client.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { ComparedRow, KeyReadings } from '../model/key-verdict.ts';
import type { ParityRow } from '../model/parity-schema.ts';
import { type ComparedNodes, type FollowerRows, rowForReadFailure } from './first-reading.ts';

export interface PickedRows {
  readonly watermark: string;
  readonly rows: ReadonlyMap<string, ComparedRow>;
}

export interface SecondReading {
  /** The stored rows of each follower that was read, by node. */
  readonly followers: ReadonlyMap<string, PickedRows>;
  /** The result of the comparison for each follower that could not be read, by node. */
  readonly failures: ReadonlyMap<string, ParityRow>;
  readonly leader: PickedRows['rows'];
}

/** A batch of keys ends once it has this size, which leaves room below the limit of 64 KiB for the body of an administrator's request. */
const MAX_REQUEST_BYTES = 50_000;

/** Throws if the leader cannot be read. */
export async function readAgain({ client, leader }: ComparedNodes, followers: readonly FollowerRows[]): Promise<SecondReading> {
  const read = new Map<string, PickedRows>();
  const failures = new Map<string, ParityRow>();
  const readFollower = async (follower: FollowerRows): Promise<void> => {
    try {
      read.set(follower.node, await pickRows(client, follower.url, differingKeys([follower])));
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      failures.set(follower.node, await rowForReadFailure({ id: follower.node, url: follower.url }, error));
    }
  };
  await Promise.all(followers.map(readFollower));
  if (read.size === 0) return { followers: read, failures, leader: new Map() };
  const { rows } = await pickRows(client, leader.url, differingKeys(followers));
  return { followers: read, failures, leader: rows };
}

function differingKeys(followers: readonly FollowerRows[]): ReadonlySet<string> {
  return new Set(followers.flatMap(({ differences }) => [...differences.keys()]));
}

async function pickRows(client: KvClient, url: string, keys: ReadonlySet<string>): Promise<PickedRows> {
  const dump = await client.openDump(url);
  try {
    const rows = new Map<string, ComparedRow>();
    for await (const batch of dump.batches)
      for (const { key, version, digest } of batch) if (keys.has(key)) rows.set(key, { version, content: digest });
    return { watermark: dump.watermark, rows };
  } finally {
    dump.end();
  }
}

/** Returns what the leader has shown of a key between the readings. */
export type InPlaceWrites = (key: string) => Pick<KeyReadings, 'wasWrittenInPlace' | 'wasAbsent'>;

/**
 * A stamp is a text that changes with every write of a row, even if the version stays. This is the stamp of a key without a row in
 * PostgreSQL. It is the same after a client has inserted the row and deleted it again.
 */
const NO_ROW = '';

/**
 * Begins to watch the leader for writes that leave the version of a differing key as it is, like those of a native client. The returned
 * function ends the watch.
 */
export async function watchInPlaceWrites(
  replicas: ComparedNodes,
  store: NodeStatus['store'],
  followers: readonly FollowerRows[],
): Promise<() => Promise<InPlaceWrites>> {
  if (!traitsOf(store).writesInPlace) {
    const noWrites: InPlaceWrites = () => ({ wasWrittenInPlace: false });
    return async () => noWrites;
  }
  const before = await readStamps(replicas, differingKeys(followers));
  return async () => {
    const after = await readStamps(replicas, before.keys());
    return (key) => {
      const first = before.get(key);
      const last = after.get(key);
      // Without a stamp of a row in either reading, a write cannot be ruled out: the database has no stamps (undefined), or a client may
      // have inserted the row and deleted it again (NO_ROW).
      const canTell = [first, last].some((stamp) => stamp !== undefined && stamp !== NO_ROW);
      return { wasWrittenInPlace: canTell ? first !== last : null, wasAbsent: first === NO_ROW };
    };
  };
}

/** Returns no stamps for MariaDB. */
async function readStamps({ client, leader }: ComparedNodes, keys: Iterable<string>): Promise<ReadonlyMap<string, string | undefined>> {
  const stamps = new Map<string, string | undefined>();
  try {
    for (const batch of batchesOf(keys)) {
      const found = await client.stamps(leader.url, batch);
      for (const [index, key] of batch.entries()) stamps.set(key, found[index]);
    }
  } catch (error) {
    if (!(error instanceof KvctlError && error.code === 'not_found')) throw error;
  }
  return stamps;
}

function* batchesOf(keys: Iterable<string>): Generator<readonly string[]> {
  let batch: string[] = [];
  let bytes = 0;
  for (const key of keys) {
    batch.push(key);
    bytes += Buffer.byteLength(JSON.stringify(key)) + 1;
    if (bytes < MAX_REQUEST_BYTES) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) yield batch;
}
