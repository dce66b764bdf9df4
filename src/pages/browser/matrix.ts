/**
 * Which node has which write, at one moment: a row for each node, a column for each write. What it says follows from
 * the times of the acks and the states of the nodes, so it holds for any moment that the page knows.
 */

import type { ShownCluster, ShownNode, ShownWrite } from '../../cluster/model/dashboard-protocol.ts';
import { isAvailable } from '../../cluster/model/diagnosis.ts';
import type { Ms } from '../../lib/units.ts';
import { delaysOf, longestDelay } from './costs.ts';
import type { Feed } from './state.ts';

/** `lost`: it was acknowledged, and the present leader does not have it. */
export type Fate = 'waits' | 'acknowledged' | 'failed' | 'lost';

export interface Column {
  readonly write: ShownWrite;
  readonly fate: Fate;
  /** Whether each node has the write, in the order of the nodes. */
  readonly has: readonly boolean[];
  /** Number of nodes that have it, besides the leader that accepted it. */
  readonly copies: number;
}

export interface Matrix {
  /** Every n-th write has a column. */
  readonly stride: number;
  readonly columns: readonly Column[];
}

/** An ack may be this much later than its delay. */
const LATE_MS: Ms = 500;
/** Times in the stream are rounded. */
export const ROUNDED_MS: Ms = 0.01;
/** With more new columns per second, they could not be followed. */
const FOLLOWED_RATE = 8;

/** A node that is away keeps what it has, and rolls it back when it returns. */
export function isAway({ leader }: ShownCluster, node: ShownNode): boolean {
  return !isAvailable(node) && node.id !== leader;
}

/** Returns a function that says of any write which nodes have it at `nowMs`. */
export function holdersAt({ clusters }: Pick<Feed, 'clusters'>, cluster: ShownCluster, nowMs: Ms): (write: ShownWrite) => Column {
  const complete = cluster.nodes.map(({ id }) => completeSince(clusters, id));
  // A new leader collects the writes of the nodes that it reaches. A node that returns later rolls its other writes back.
  const collectedFrom = (write: ShownWrite): readonly ShownNode[] => {
    const opened = clusters.find((line) => line.cluster?.leader != null && line.cluster.epoch > epochOf(write));
    return (opened?.cluster ?? cluster).nodes.filter(isAvailable);
  };
  return (write) => {
    const ageMs = nowMs - write.atMs;
    const isPast = (ms: Ms | null | undefined): boolean => typeof ms === 'number' && ms <= ageMs + ROUNDED_MS;
    const isAcknowledged = write.ended === 'ok' && isPast(write.endedMs);
    const isLost = isPast(write.lostMs);
    // The leader that accepted the write is the only node that it was not sent to.
    const isNoted = ({ id }: ShownNode): boolean => isPast(id in write.followers ? write.followers[id]?.ackedMs : write.storedMs);
    const isOld = epochOf(write) < cluster.epoch && cluster.leader !== null;
    const isKept = !isOld || (!isLost && (isAcknowledged || collectedFrom(write).some(isNoted)));
    const has = cluster.nodes.map((node, index) => {
      if (!isKept && !isAway(cluster, node)) return false;
      const isOwed = isOld || ageMs > (write.followers[node.id]?.delayMs ?? 0) + LATE_MS;
      return isNoted(node) || (isKept && isOwed && write.atMs <= (complete[index] ?? 0));
    });
    const copies = cluster.nodes.filter(({ id }, index) => has[index] && id in write.followers).length;
    // The client of a leader that is gone gets an error.
    const isOver = isPast(write.endedMs) || isOld || cluster.leader === null;
    const fateOf = (): Fate => {
      if (isLost) return 'lost';
      if (isAcknowledged) return 'acknowledged';
      return isOver ? 'failed' : 'waits';
    };
    return { write, fate: fateOf(), has, copies };
  };
}

/**
 * Returns when the node was last found to follow a leader without a gap, or to lead. What was written before has
 * reached it, whether or not an ack was seen: it got what it had missed at once, and not write by write.
 */
function completeSince(clusters: Feed['clusters'], id: string): Ms {
  let [sinceMs, before] = [Number.NEGATIVE_INFINITY, ''];
  for (const { atMs, cluster } of clusters) {
    const isComplete = cluster?.leader != null && cluster.nodes.find((node) => node.id === id)?.condition === 'running';
    const now = isComplete ? `${cluster.epoch} ${cluster.leader}` : '';
    if (isComplete && now !== before) sinceMs = atMs;
    before = now;
  }
  return sinceMs;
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
  const { stride: sent } = cluster;
  // What is counted varies, and the columns must not change with it.
  const rate = Math.max(cluster.rate, cluster.writesPerSecond / 1.25) / sent;
  // Only a leader reports the delays, and the columns must not change when it fails.
  const led = feed.clusters.findLast((line) => line.cluster?.leader != null)?.cluster ?? cluster;
  const delayMs = Math.min(longestDelay(delaysOf(cluster.leader === null ? led : cluster)), feed.spanMs / 2);
  const wanted = Math.max((rate * Math.min(1, speed)) / FOLLOWED_RATE, (rate * delayMs) / 1_000 / (0.8 * count));
  const stride = sent * 2 ** Math.max(0, Math.ceil(Math.log2(wanted)));
  const columnOf = holdersAt(feed, cluster, nowMs);
  const columns: Column[] = [];
  for (let index = feed.writes.length - 1; index >= 0 && columns.length < count; index -= 1) {
    const write = feed.writes[index] as ShownWrite;
    if (write.atMs > nowMs || seqOf(write) % stride !== 0) continue;
    const column = columnOf(write);
    // Of a write that its leader did not store before it failed, nothing is left.
    if (column.fate !== 'failed' || write.storedMs !== null || column.has.includes(true)) columns.push(column);
  }
  return { stride, columns: columns.reverse() };
}

/** Returns how many acknowledged writes of the last minute each node lacks, by its id. */
export function lackedBy(feed: Feed, cluster: ShownCluster, nowMs: Ms): ReadonlyMap<string, number> {
  const columnOf = holdersAt(feed, cluster, nowMs);
  const columns = feed.writes.filter(({ atMs }) => atMs <= nowMs).map(columnOf);
  const acknowledged = columns.filter(({ fate }) => fate === 'acknowledged');
  return new Map(cluster.nodes.map(({ id }, index) => [id, acknowledged.filter(({ has }) => !has[index]).length]));
}

/**
 * Returns the nearest moment before or after `nowMs` at which the picture changes: a write with a column begins, a node has stored it,
 * its client is told, or something is done to the cluster. Returns null if the feed has none.
 */
export function nearestEvent({ writes, marks }: Feed, stride: number, nowMs: Ms, direction: -1 | 1): Ms | null {
  const timesOf = ({ atMs, storedMs, endedMs, followers }: ShownWrite): readonly Ms[] =>
    [0, storedMs, endedMs, ...Object.values(followers).map(({ ackedMs }) => ackedMs)].flatMap((time) => (time === null ? [] : atMs + time));
  const shown = writes.filter((write) => seqOf(write) % stride === 0);
  const times = [...shown.flatMap(timesOf), ...marks.map(({ atMs }) => atMs)].filter((atMs) => (atMs - nowMs) * direction > ROUNDED_MS);
  return times.length === 0 ? null : times.reduce((a, b) => ((b - a) * direction < 0 ? b : a));
}

function epochOf({ version }: ShownWrite): number {
  return Number.parseInt(version, 10);
}

function seqOf({ version }: ShownWrite): number {
  return Number(version.slice(version.indexOf('.') + 1));
}
