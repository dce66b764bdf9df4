/**
 * Compares the data of a follower with those of the leader, key by key, and distinguishes lag from errors of replication.
 *
 * The leader must be asked first, and both dumps must contain tombstones. Versions above the leader's head were then written between the
 * two dumps, and versions above the follower's watermark are still on their way to it. Every other difference is an error.
 *
 * Versions are compared here and not by the code of the store, so that an error in that code cannot hide itself.
 * Source: docs/protocol.md, "Followers that were down", for what a watermark promises.
 */

import type { DumpedRow, DumpHeader } from '../../store/api/api.ts';
import type { ParityReason, ParityRow, ParityTotals } from './parity-schema.ts';

type DumpedVersion = DumpedRow['version'];
type KeyDifferenceKind = 'missing' | 'stale' | 'extra' | 'corrupt';

/** The reason that is reported for a difference that is not lag. */
const FAULTS: Readonly<Record<KeyDifferenceKind, ParityReason['reason']>> = {
  missing: 'lost-update',
  stale: 'lost-update',
  extra: 'phantom',
  corrupt: 'corruption',
};

/** `rewritten`: the key has changed since the comparison began, so it is not verified. */
export type Verdict = 'lag' | 'fault' | 'rewritten';

/** How a key differs, with the verdict that follows from the two dumps alone. */
interface Finding {
  readonly kind: KeyDifferenceKind;
  readonly verdict: Verdict;
}

export interface KeyDifference extends Finding {
  readonly node: string;
  readonly key: string;
  readonly leaderRow: ComparedRow | undefined;
  readonly followerRow: ComparedRow | undefined;
}

/** Returns the final verdict, for a caller that has observed more than the dumps. */
export type Judge = (difference: KeyDifference) => Verdict;

/** The versions that decide whether a difference is lag. */
interface Positions {
  readonly leaderEpoch: number;
  readonly leaderHead: DumpedVersion;
  readonly watermark: DumpedVersion;
}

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

/** A row as it is compared. `content` is the value, or a digest of it; null for a tombstone. */
export interface ComparedRow {
  readonly version: DumpedVersion;
  readonly content: string | null;
}

/**
 * Compares the rows of a follower with those of the leader while both arrive, in any order. It keeps only rows that the other
 * side has not sent yet. These are few if both sides send the same rows at the same pace.
 */
export class ReplicaComparison {
  readonly #positions: Positions;
  readonly #follower: DumpHeader;
  readonly #leaderKeys: number;
  readonly #unmatchedLeaderRows = new Map<string, ComparedRow>();
  readonly #unmatchedFollowerRows = new Map<string, ComparedRow>();
  readonly #counts: Record<KeyDifferenceKind, number> = { missing: 0, stale: 0, extra: 0, corrupt: 0 };
  /** The differences that are lag, and those that are errors: their number, and the first `MAX_REASONS` of them. */
  readonly #lagging = { count: 0, reasons: [] as ParityReason[] };
  readonly #errors = { count: 0, reasons: [] as ParityReason[] };
  readonly #judge: Judge;
  #unverified = 0;

  constructor(leader: DumpHeader, follower: DumpHeader, judge: Judge = ({ verdict }) => verdict) {
    this.#judge = judge;
    this.#follower = follower;
    this.#leaderKeys = leader.count;
    this.#positions = { leaderEpoch: leader.epoch, leaderHead: versionOf(leader.head), watermark: versionOf(follower.watermark) };
  }

  addLeaderRow(key: string, row: ComparedRow): void {
    const followerRow = this.#unmatchedFollowerRows.get(key);
    if (followerRow === undefined) this.#unmatchedLeaderRows.set(key, row);
    else {
      this.#unmatchedFollowerRows.delete(key);
      this.#compare(key, row, followerRow);
    }
  }

  addFollowerRow(key: string, row: ComparedRow): void {
    const leaderRow = this.#unmatchedLeaderRows.get(key);
    if (leaderRow === undefined) this.#unmatchedFollowerRows.set(key, row);
    else {
      this.#unmatchedLeaderRows.delete(key);
      this.#compare(key, leaderRow, row);
    }
  }

  /** Returns the follower's row of the result, after all rows of both. `altered` are the nodes whose rows do not match their digest. */
  finish(url: string, altered: readonly string[]): ParityRow {
    for (const [key, row] of this.#unmatchedLeaderRows) this.#compare(key, row, undefined);
    for (const [key, row] of this.#unmatchedFollowerRows) this.#compare(key, undefined, row);
    const isWrong = this.#errors.count + altered.length > 0;
    const lag = this.#lagging.count > 0 ? 'lag' : 'match';
    const status = isWrong ? 'mismatch' : lag;
    const reasons = [...this.#errors.reasons, ...this.#lagging.reasons].slice(0, MAX_REASONS);
    const keys = reasons.slice(0, MAX_KEYS).map(({ key }) => key);
    const differences = { ...this.#counts, keys, reasons, ...(this.#unverified > 0 && { unverified_keys: this.#unverified }) };
    const { node } = this.#follower;
    return { url, node, status, ...differences, compared_by: 'rows', altered: [...altered], compared_keys: this.#leaderKeys };
  }

  #compare(key: string, leaderRow: ComparedRow | undefined, followerRow: ComparedRow | undefined): void {
    const finding = compareKey(leaderRow, followerRow, this.#positions);
    if (finding === null) return;
    const verdict = this.#judge({ ...finding, node: this.#follower.node, key, leaderRow, followerRow });
    if (verdict === 'rewritten') {
      this.#unverified += 1;
      return;
    }
    this.#counts[finding.kind] += 1;
    const kind = verdict === 'lag' ? this.#lagging : this.#errors;
    kind.count += 1;
    if (kind.count > MAX_REASONS) return;
    kind.reasons.push({
      key,
      reason: verdict === 'lag' ? 'lag' : FAULTS[finding.kind],
      leader: versionText(leaderRow),
      replica: versionText(followerRow),
    });
  }
}

/** Returns the row of a follower that its leader reaches, but kvctl does not. */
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

function compareKey(leader: ComparedRow | undefined, follower: ComparedRow | undefined, positions: Positions): Finding | null {
  if (leader === undefined) return follower === undefined ? null : { kind: 'extra', verdict: judgeNewer(follower.version, positions) };
  if (follower === undefined) return { kind: 'missing', verdict: judgeLacking(leader.version, positions) };
  const order = compareDumpedVersions(follower.version, leader.version);
  if (order < 0) return { kind: 'stale', verdict: judgeLacking(leader.version, positions) };
  if (order > 0) return { kind: 'extra', verdict: judgeNewer(follower.version, positions) };
  return follower.content === leader.content ? null : { kind: 'corrupt', verdict: 'fault' };
}

/** Judges a version that is newer than what the leader has for the same key. */
function judgeNewer(version: DumpedVersion, positions: Positions): Verdict {
  if (version.epoch === positions.leaderEpoch && !isAtMost(version, positions.leaderHead)) return 'rewritten';
  // A node that is still in an older epoch has writes that it will roll back: docs/protocol.md, "Opening an epoch".
  return positions.watermark.epoch < positions.leaderEpoch ? 'lag' : 'fault';
}

/** Judges a version of the leader that the follower lacks. */
function judgeLacking(version: DumpedVersion, { watermark }: Positions): Verdict {
  return isAtMost(version, watermark) ? 'fault' : 'lag';
}

export function isAtMost(a: DumpedVersion, b: DumpedVersion): boolean {
  return compareDumpedVersions(a, b) <= 0;
}

/** Returns a negative number, zero or a positive number if `a` is older than, the same as, or newer than `b`. */
export function compareDumpedVersions(a: DumpedVersion, b: DumpedVersion): number {
  return a.epoch === b.epoch ? a.seq - b.seq : a.epoch - b.epoch;
}

function versionText(row: ComparedRow | undefined): string | null {
  return row === undefined ? null : `${row.version.epoch}.${row.version.seq}`;
}

export function versionOf(text: string): DumpedVersion {
  const [epoch, seq] = text.split('.');
  return { epoch: Number(epoch), seq: Number(seq) };
}
