/**
 * Compares the followers of the user's own program with its leader, through its HTTP API: the keys of one load, value by value. Every
 * value of a load is different, so a follower's value tells which write it is from.
 *
 * The result for one follower is a `ParityRow`. Its `compared_by` is null if the node could not be read.
 */
import type { ParityReason, ParityRow } from '../../../cluster/model/parity-schema.ts';
import { namedKeys } from '../../../cluster/model/replica-diff.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';
import { Api, type LabRead } from '../labs/api/client.ts';
import type { Lab } from '../labs/lab.ts';
import type { LabNode } from '../labs/servers.ts';
import type { LabWrite } from './writes.ts';

export interface ComparedReplicas {
  readonly rows: readonly ParityRow[];
  /** The differences of all followers that could be read. */
  readonly differences: readonly (KeyDifference & { readonly node: string })[];
  /** The first difference, with the writes of its key; null if there is none. */
  readonly example: Omit<LabResult['differences'][number], 'row'> | null;
}

type KeyDifference = Pick<ParityReason, 'key' | 'leader' | 'replica'> & {
  readonly kind: 'missing' | 'stale' | 'extra' | 'corrupt';
  /** The values of both sides as text; null: none. */
  readonly values: readonly [leader: string | null, follower: string | null];
};

/** How many of the last writes of a key an example lists. */
const LAST_WRITES = 8;

/** Compares all followers. `isSettled` is true if what they lack now will not arrive any more. */
export async function compareFollowers(
  { servers }: Pick<Lab, 'servers'>,
  writes: readonly LabWrite[],
  isSettled: boolean,
  signal: AbortSignal,
): Promise<ComparedReplicas> {
  const api = new Api(servers, signal);
  const byKey = Map.groupBy(writes, ({ key }) => key);
  const keys = [...byKey.keys()];
  const [ofLeader = [], ...ofFollowers] = await Promise.all([servers.leader, ...servers.followers].map((node) => readAll(api, node, keys)));
  // The leader's row has no differences. It is built only to find out whether all its reads succeeded.
  const leaderRow = toParityRow(servers.leader, ofLeader, [], isSettled);
  // If the leader could not be read, no follower can be compared. The leader's row is then the only one, and says why.
  if (leaderRow.compared_by === null) return { rows: [leaderRow], differences: [], example: null };
  const found = servers.followers.map((node, index) => {
    const readings = ofFollowers[index] ?? [];
    const differences = keys.flatMap((key, keyIndex) =>
      differenceAt(byKey.get(key) ?? [], ofLeader[keyIndex] as LabRead, readings[keyIndex] as LabRead),
    );
    return { node, row: toParityRow(node, readings, differences, isSettled), differences };
  });
  // A failed read looks like a missing value, so the differences of a follower that could not be read are left out.
  const differences = found
    .filter(({ row }) => row.compared_by !== null)
    .flatMap(({ node, differences: ofFollower }) => ofFollower.map((difference) => ({ node: node.name, ...difference })));
  const [first] = differences;
  const example = first === undefined ? null : describeKeyHistory(first.node, first, byKey.get(first.key) ?? []);
  return { rows: found.map(({ row }) => row), differences, example };
}

async function readAll(api: Api, node: LabNode, keys: readonly string[]): Promise<LabRead[]> {
  const readings: LabRead[] = [];
  for (const key of keys) readings.push(await api.read(node, key));
  return readings;
}

/** Compares one key, whose writes are `writes`. Returns its difference, or an empty list if both nodes have the same value. */
function differenceAt(writes: readonly LabWrite[], ofLeader: LabRead, ofFollower: LabRead): KeyDifference[] {
  const values = [textOf(ofLeader), textOf(ofFollower)] as const;
  const [atLeader, atFollower] = values;
  if (atLeader === atFollower) return [];
  const key = writes[0]?.key ?? '';
  const versionOf = (value: string | null) => writes.find((write) => write.value === value)?.version ?? null;
  return [
    { key, leader: versionOf(atLeader), replica: versionOf(atFollower), kind: classifyDifference(writes, atLeader, atFollower), values },
  ];
}

function classifyDifference(writes: readonly LabWrite[], atLeader: string | null, atFollower: string | null): KeyDifference['kind'] {
  if (atFollower === null) return 'missing';
  if (atLeader === null) return 'extra';
  return writes.some(({ value }) => value === atFollower) ? 'stale' : 'corrupt';
}

/** Some servers keep values as text, whatever type they were written with. */
export function textOf({ value }: LabRead): string | null {
  if (value === undefined || value === null) return null;
  return typeof value === 'string' ? value : JSON.stringify(value);
}

const REASONS = { missing: 'lost-update', stale: 'lost-update', extra: 'phantom', corrupt: 'corruption' } as const;

function toParityRow(node: LabNode, readings: readonly LabRead[], differences: readonly KeyDifference[], isSettled: boolean): ParityRow {
  const counted = (kind: KeyDifference['kind']) => differences.filter((each) => each.kind === kind).length;
  const reasons = differences.map(({ key, leader, replica, kind }) => {
    // Until the followers have settled, a difference may be only lag. A `corrupt` value is from no write, so lag cannot explain it.
    const reason = isSettled || kind === 'corrupt' ? REASONS[kind] : ('lag' as const);
    return { key, leader, replica, reason };
  });
  const common = {
    url: node.url,
    node: node.name,
    missing: counted('missing'),
    stale: counted('stale'),
    extra: counted('extra'),
    corrupt: counted('corrupt'),
    ...namedKeys(reasons),
    compared_by: 'rows' as const,
    altered: [],
  };
  const silent = readings.filter(({ outcome }) => outcome === 'unanswered');
  if (silent.length > 0) return { ...common, status: 'unreachable', compared_by: null };
  const refused = readings.find(({ outcome }) => outcome === 'failed');
  if (refused !== undefined) return { ...common, status: 'unknown', why: `it answers reads with ${refused.status}`, compared_by: null };
  const compared = { ...common, compared_keys: readings.length };
  if (differences.length === 0) return { ...compared, status: 'match' };
  return { ...compared, status: isSettled ? 'mismatch' : 'lag' };
}

function describeKeyHistory(node: string, { key, values: [leader, follower] }: KeyDifference, writes: readonly LabWrite[]) {
  const inOrder = writes.toSorted((a, b) => a.sentMs - b.sentMs);
  // Lists the last writes of the key, and also the write of the follower's value, which can be much older.
  const last = inOrder.filter(({ value }, index) => value === follower || index >= inOrder.length - LAST_WRITES);
  const originMs = last[0]?.sentMs ?? 0;
  return {
    node,
    key,
    leader,
    follower,
    writes: last.map(({ value, sentMs, answeredMs, ok }) => ({
      value,
      sent_ms: sentMs - originMs,
      answered_ms: answeredMs - originMs,
      ok,
    })),
  };
}
