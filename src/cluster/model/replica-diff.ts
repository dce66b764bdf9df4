/** Finds the keys in which a follower differs from its leader, and makes the rows of the result. key-verdict.ts judges each key. */

import type { DumpHeader } from '../../store/api/api.ts';
import { type ComparedRow, compareRowVersions, isSameRow, type KeyVerdict, type RowPair } from './key-verdict.ts';
import { omitUndefined } from './omit-undefined.ts';
import type { ParityReason, ParityRow, ParityTotals } from './parity-schema.ts';

type DifferenceKind = 'missing' | 'stale' | 'extra' | 'corrupt';

/** The reason that is reported for a wrong key. */
const FAULTS: Readonly<Record<DifferenceKind, ParityReason['reason']>> = {
  missing: 'lost-update',
  stale: 'lost-update',
  extra: 'phantom',
  corrupt: 'corruption',
};

const MAX_KEYS = 5;
const MAX_REASONS = 20;
const NO_DIFFERENCES = { missing: 0, stale: 0, extra: 0, corrupt: 0, keys: [], reasons: [], altered: [] } as const;

/**
 * Returns whether the headers prove that both nodes have the same data; false proves nothing. Digests can be compared only if both nodes
 * have everything up to the same version and nothing newer. The headers may be from different moments, because what a leader wrote up to a
 * version never changes.
 */
export function haveSameContent(leader: DumpHeader, follower: DumpHeader): boolean {
  const { epoch, head, digest } = leader;
  const isComplete = [leader, follower].every((side) => side.epoch === epoch && side.head === head && side.watermark === head);
  return isComplete && follower.digest === digest;
}

/** Returns the row of a follower that has the same data as the leader by its digest. */
export function sameRow(node: string, url: string, leader: DumpHeader): ParityRow {
  return { url, node, status: 'match', ...NO_DIFFERENCES, compared_by: 'digest', compared_keys: leader.count };
}

/**
 * Pairs the rows of a follower with those of the leader while both arrive, in any order. It forgets equal pairs, so it needs little
 * memory if both sides send the same rows at the same pace.
 */
export class RowPairing {
  /** After the last row of both sides: the keys that differ. */
  readonly differences = new Map<string, RowPair>();

  add(side: keyof RowPair, key: string, row: ComparedRow): void {
    const known = this.differences.get(key);
    const pair = side === 'leader' ? { leader: row, follower: known?.follower } : { leader: known?.leader, follower: row };
    if (isSameRow(pair.leader, pair.follower)) this.differences.delete(key);
    else this.differences.set(key, pair);
  }
}

/** A key that differed in the first reading. */
export interface JudgedKey extends RowPair {
  readonly key: string;
  readonly verdict: KeyVerdict;
}

export interface JudgedFollower extends Pick<ParityRow, 'node' | 'url' | 'altered'> {
  /** The number of keys with a value at the checkpoint. */
  readonly leaderKeys: number;
  readonly judged: readonly JudgedKey[];
}

/**
 * Returns the row of a follower whose rows were read. `altered` names the nodes whose rows do not fit their own digest, because they were
 * changed on disk. A key is `unverified` if a write during the comparison may explain its difference, so it does not count as compared.
 */
export function judgedRow({ node, url, altered, leaderKeys, judged }: JudgedFollower): ParityRow {
  // `wrong unless restored` means that only an unlikely sequence of writes outside kvctl could explain the row, so it counts as wrong.
  const wrong = judged.filter(({ verdict }) => verdict === 'wrong' || verdict === 'wrong unless restored');
  const lagging = judged.filter(({ verdict }) => verdict === 'lag');
  const unverified = judged.filter(({ verdict }) => verdict === 'unverified');
  const differing = [...wrong, ...lagging];
  const counts = { missing: 0, stale: 0, extra: 0, corrupt: 0 };
  for (const pair of differing) counts[differenceKind(pair)] += 1;
  let status: ParityRow['status'] = 'match';
  if (wrong.length > 0 || altered.length > 0) status = 'mismatch';
  else if (lagging.length > 0) status = 'lag';
  // `leaderKeys` counts no deleted keys, so only the unverified keys that have a value at the leader are subtracted from it.
  const unverifiedValues = unverified.filter(({ leader }) => leader !== undefined && leader.content !== null);
  return omitUndefined<ParityRow>({
    url,
    node,
    status,
    ...counts,
    ...namedKeys(differing.map(toParityReason)),
    unverified_keys: unverified.length > 0 ? unverified.length : undefined,
    compared_by: 'rows',
    altered,
    compared_keys: leaderKeys - unverifiedValues.length,
  });
}

/** Returns the fields of a row that name the first of its differing keys. */
export function namedKeys(reasons: readonly ParityReason[]): Pick<ParityRow, 'keys' | 'reasons'> {
  return { keys: reasons.slice(0, MAX_KEYS).map(({ key }) => key), reasons: reasons.slice(0, MAX_REASONS) };
}

function differenceKind({ leader, follower }: RowPair): DifferenceKind {
  if (follower === undefined) return 'missing';
  const order = compareRowVersions(follower, leader);
  if (order === 0) return 'corrupt';
  return order < 0 ? 'stale' : 'extra';
}

function toParityReason(judged: JudgedKey): ParityReason {
  const { key, verdict, leader, follower } = judged;
  return {
    key,
    reason: verdict === 'lag' ? 'lag' : FAULTS[differenceKind(judged)],
    leader: versionText(leader),
    replica: versionText(follower),
  };
}

function versionText(row: ComparedRow | undefined): string | null {
  return row === undefined ? null : `${row.version.epoch}.${row.version.seq}`;
}

/**
 * Returns the row of a follower that its leader reaches, but kvctl does not. Its acknowledgements can show that it lags, but not that its
 * data are right, so its status is at best `unknown`.
 */
export function unreadRow(node: string, url: string, hasAcknowledgedAll: boolean): ParityRow {
  const row = hasAcknowledgedAll
    ? unknownRow(node, url, 'it is unreachable from here')
    : { ...unreachableRow(node, url), status: 'lag' as const };
  return { ...row, compared_by: 'acks' };
}

export function isUnread({ compared_by }: ParityRow): boolean {
  return compared_by === 'acks';
}

/** Returns true if the follower is in sync, or, if kvctl cannot reach it, has acknowledged every write. */
export function hasCaughtUp(row: ParityRow): boolean {
  return row.status === 'match' || (row.status === 'unknown' && isUnread(row));
}

/** Returns the row of a node that did not respond. */
export function unreachableRow(node: string, url: string): ParityRow {
  return { url, node, status: 'unreachable', ...NO_DIFFERENCES, compared_by: null };
}

/** Returns the row of a node that responds, but did not give its data. */
export function unknownRow(node: string, url: string, why: string): ParityRow {
  return { url, node, status: 'unknown', ...NO_DIFFERENCES, compared_by: null, why };
}

/** Returns the number of nodes with each status, and the sums of their missing and stale keys. */
export function parityTotals(rows: readonly ParityRow[]): ParityTotals {
  const totals: { -readonly [name in keyof ParityTotals]: ParityTotals[name] } = {
    match: 0,
    lag: 0,
    mismatch: 0,
    unreachable: 0,
    missing: 0,
    stale: 0,
  };
  for (const row of rows) {
    totals[row.status] = (totals[row.status] ?? 0) + 1;
    totals.missing += row.missing;
    totals.stale += row.stale;
  }
  return totals;
}
