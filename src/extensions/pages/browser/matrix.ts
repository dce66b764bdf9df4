/**
 * Which node has which write, at one moment: a row for each node, a column for each write. A `Column` is the only state of a write that
 * the page shows. It follows from the evidence in the write (write-evidence.ts), so it holds for any moment that the page knows.
 */

import { isAvailable } from '../../../cluster/model/diagnosis.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ShownCluster, ShownNode, ShownWrite } from '../model/dashboard-protocol.ts';
import { epochOf } from '../model/kept-history.ts';
import { tracedForMs } from '../model/write-endings.ts';
import { hasHappened, isKeptIn, SAME_MS, storedSince } from '../model/write-evidence.ts';
import { changesIn, ROUNDED_MS } from './changes.ts';
import { delaysOf, longestDelay } from './costs.ts';
import type { Feed } from './state.ts';

/**
 * `lost`: it was acknowledged, and the present leader does not have it. `unknown`: it may not have it. `unobserved`: the page has not seen how
 * it ended, and can no longer see whether it still waits.
 */
export type Fate = 'waits' | 'acknowledged' | 'failed' | 'lost' | 'unknown' | 'unobserved';

export interface Column {
  readonly write: ShownWrite;
  readonly fate: Fate;
  /** True if a later leader has replaced the one that accepted the write. */
  readonly isInherited: boolean;
  /** Whether each node is known to have the write, in the order of the nodes. */
  readonly has: readonly boolean[];
  /** Since when that is known, counted from the beginning of the write; null where `has` is false. */
  readonly sinceMs: readonly (Ms | null)[];
  /** Number of nodes that have it, besides the leader that accepted it. */
  readonly copies: number;
}

export interface Matrix {
  /** Every n-th write has a column. */
  readonly stride: number;
  readonly columns: readonly Column[];
  /** So many columns at the left stay in the picture because of their ✗ or !. Writes between them and the others are left out. */
  readonly kept?: number;
}

/** With more new columns per second, they could not be followed. */
const FOLLOWED_RATE = 8;
/** The counted rate varies, so it changes the columns only if it exceeds the configured rate by this factor. */
const RATE_TOLERANCE = 1.25;
/** A write should have reached the slowest follower when it has crossed this share of the columns. */
const ARRIVAL_SHARE = 0.8;

/** A node that is away keeps what it has, and rolls it back when it returns. */
export function isAway({ leader }: ShownCluster, node: ShownNode): boolean {
  return !isAvailable(node) && node.id !== leader;
}

/** Returns a function that says of any write which nodes have it at `nowMs`. `cluster` is the state at that moment. */
export function holdersAt(cluster: ShownCluster, nowMs: Ms): (write: ShownWrite) => Column {
  const tracedMs = tracedForMs(cluster);
  return (write) => {
    const ageMs = nowMs - write.atMs;
    const isInherited = epochOf(write) < cluster.epoch;
    const sinceMs = cluster.nodes.map(({ id }) => storedSince(write, id, ageMs));
    const has = sinceMs.map((timeMs) => timeMs !== null);
    const copies = cluster.nodes.filter(({ id }, index) => has[index] && id in write.followers).length;
    return { write, fate: fateOf(write, cluster, ageMs, tracedMs), isInherited, has, sinceMs, copies };
  };
}

function fateOf(write: ShownWrite, { leader, epoch }: ShownCluster, ageMs: Ms, tracedMs: Ms): Fate {
  const isInherited = epochOf(write) < epoch;
  if (hasHappened(write.lostMs, ageMs)) return 'lost';
  // The leader may have responded after the last reading of its trace.
  if (!hasHappened(write.endedMs, ageMs)) return isInherited || leader === null || ageMs > tracedMs ? 'unobserved' : 'waits';
  if (write.ended !== 'ok') return 'failed';
  return isInherited && !isKeptIn(write, epoch, ageMs) ? 'unknown' : 'acknowledged';
}

/** The time that the page shows, and how fast it passes; 1 is as fast as in the cluster. */
interface PageTime {
  readonly nowMs: Ms;
  readonly speed: number;
}

/**
 * Returns the last writes, the newest one at the end: all of them, or every 2nd,
 * 4th, … if they would pass too quickly or leave before they arrive.
 */
export function columnsOf(feed: Feed, cluster: ShownCluster, { nowMs, speed }: PageTime, count: number): Matrix {
  const stride = strideOf(feed, cluster, speed, count);
  const columnOf = holdersAt(cluster, nowMs);
  const newest = (writes: readonly ShownWrite[], most: number, isWanted: (column: Column) => boolean): Column[] => {
    const columns: Column[] = [];
    for (let index = writes.length - 1; index >= 0 && columns.length < most; index -= 1) {
      const write = writes[index] as ShownWrite;
      if (write.atMs > nowMs) continue;
      const column = columnOf(write);
      // Of a write that its leader did not store before it failed, nothing is left.
      const hasVanished = column.fate === 'failed' && !write.isSingle && write.storedMs === null && !column.has.includes(true);
      if (!hasVanished && isWanted(column)) columns.push(column);
    }
    return columns.reverse();
  };
  const sample = feed.writes.filter((write) => isSampled(write, stride));
  const last = newest(sample, count, () => true);
  // Marked columns stop at the left edge, where they get up to half of the picture. Lost writes get this room first, and none is skipped.
  const lostWrites = feed.writes.filter(({ lostMs }) => lostMs !== undefined);
  const unacknowledged = sample.filter(({ ended }) => ended !== 'ok');
  const isRecent = concernsLastChange(feed);
  const lost = newest(lostWrites, count / 2, (column) => column.fate === 'lost' && isRecent(column));
  const failed = newest(unacknowledged, count / 2 - lost.length, (column) => column.fate === 'failed' && isRecent(column));
  const marked = [...lost, ...failed];
  const isMarked = ({ write }: Column): boolean => marked.some((each) => each.write === write);
  const columns = [...marked, ...last.filter((column) => !isMarked(column))].sort((a, b) => a.write.atMs - b.write.atMs);
  const dropped = columns.filter((column) => !isMarked(column)).slice(0, Math.max(0, columns.length - count));
  const shown = columns.filter((column) => !dropped.includes(column));
  const firstMs = dropped.at(-1)?.write.atMs ?? Number.NEGATIVE_INFINITY;
  return { stride, columns: shown, kept: shown.filter(({ write }) => write.atMs < firstMs).length };
}

/**
 * Returns a function that is true for a write that was lost, or sent, since the last change of the cluster. If the last changes have only
 * brought nodes back, it is also true for the writes that these nodes have rolled back, or will.
 */
function concernsLastChange(feed: Feed): (column: Column) => boolean {
  const changes = changesIn(feed.clusters);
  const changedMs = changes.at(-1)?.atMs ?? Number.NEGATIVE_INFINITY;
  const recovery = changes[changes.findLastIndex(({ isRecovery }) => !isRecovery) + 1];
  const columnBefore = recovery && holdersAt(recovery.before, recovery.atMs - 2 * ROUNDED_MS);
  const nodes = feed.clusters.at(-1)?.cluster?.nodes ?? [];
  return ({ write, fate, has }) => {
    if (write.atMs + (write.lostMs ?? 0) + ROUNDED_MS >= changedMs) return true;
    const before = columnBefore?.(write).has ?? [];
    return nodes.some((node, index) => before[index] && (!has[index] || (fate === 'lost' && isAvailable(node))));
  };
}

/** Returns n if every n-th write gets a column. It is the stride of the feed, times a power of 2. */
function strideOf(feed: Feed, cluster: ShownCluster, speed: number, count: number): number {
  const writesPerSecond = Math.max(cluster.rate, cluster.writesPerSecond / RATE_TOLERANCE) / cluster.stride;
  // Only a leader reports the delays, and the columns must not change when it fails.
  const lastLed = feed.clusters.findLast((line) => line.cluster?.leader != null)?.cluster ?? cluster;
  const delayMs = Math.min(longestDelay(delaysOf(cluster.leader === null ? lastLed : cluster)), feed.spanMs / 2);
  const toBeFollowed = (writesPerSecond * Math.min(1, speed)) / FOLLOWED_RATE;
  // A few writes are no steady rate.
  const fromMs = (feed.writes.at(-1)?.atMs ?? 0) - delayMs;
  const sent = feed.writes.length - 1 - feed.writes.findLastIndex(({ atMs }) => atMs < fromMs);
  const steady = ((cluster.rate / cluster.stride) * delayMs) / 1_000;
  const writesUnderWay = Math.max(steady, Math.min(sent, (writesPerSecond * delayMs) / 1_000));
  const toArrive = writesUnderWay / (ARRIVAL_SHARE * count);
  const doublings = Math.max(0, Math.ceil(Math.log2(Math.max(toBeFollowed, toArrive))));
  return cluster.stride * 2 ** doublings;
}

/** Returns how many acknowledged writes of the feed each node lacks, by its id. */
export function lackedBy(feed: Feed, cluster: ShownCluster, nowMs: Ms): ReadonlyMap<string, number> {
  const columnOf = holdersAt(cluster, nowMs);
  const columns = feed.writes.filter(({ atMs }) => atMs <= nowMs).map(columnOf);
  const acknowledged = columns.filter(({ fate }) => fate === 'acknowledged');
  return new Map(cluster.nodes.map(({ id }, index) => [id, acknowledged.filter(({ has }) => !has[index]).length]));
}

/**
 * Returns the nearest moment before or after `nowMs` at which the picture changes: a write with a column begins, a node has stored it,
 * its client is told, more is observed of it, or something is done to the cluster. Returns null if the feed has none.
 */
export function nearestEvent({ writes, marks }: Feed, stride: number, nowMs: Ms, direction: -1 | 1): Ms | null {
  const timesOf = ({ atMs, storedMs, endedMs, lostMs, followers, kept = [], sightings = [] }: ShownWrite): readonly Ms[] => {
    const acks = Object.values(followers).map(({ ackedMs }) => ackedMs);
    const observations = [...kept, ...sightings].map(({ afterMs }) => afterMs);
    return [0, storedMs, endedMs, lostMs, ...acks, ...observations].flatMap((time) => (typeof time === 'number' ? atMs + time : []));
  };
  const shown = writes.filter((write) => isSampled(write, stride) || write.lostMs !== undefined);
  const times = [...shown.flatMap(timesOf), ...marks.map(({ atMs }) => atMs)].filter((atMs) => (atMs - nowMs) * direction > SAME_MS);
  return times.length === 0 ? null : times.reduce((a, b) => ((b - a) * direction < 0 ? b : a));
}

function isSampled({ version, isSingle }: ShownWrite, stride: number): boolean {
  return isSingle === true || Number(version.slice(version.indexOf('.') + 1)) % stride === 0;
}
