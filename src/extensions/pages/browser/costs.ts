/**
 * What each write quorum costs and protects. All costs come from the same writes: a write that was answered after its third ack
 * also gets a fourth and a fifth, which show the latency of higher quorums.
 */

import { expectedKth } from '../../../bench/stats/order-statistic.ts';
import { mean } from '../../../bench/stats/statistics.ts';
import { reachableFollowers } from '../../../cluster/model/diagnosis.ts';
import { responseTime } from '../../../cluster/model/write-trace.ts';
import { type Distribution, quantileOf } from '../../../lib/distribution.ts';
import { survivedFailures, toleratedOutages } from '../../../lib/majority.ts';
import type { Ms } from '../../../lib/units.ts';
import { quorumLimit, traitsOf } from '../../../traits/traits.ts';
import type { ShownCluster, ShownWrite } from '../model/dashboard-protocol.ts';
import type { Feed } from './state.ts';
import { canWrite, outlookAt } from './write-outlook.ts';

export interface Cost {
  readonly quorum: number;
  /** False if every write would fail. */
  readonly isPossible: boolean;
  /** The fraction of the writes that would time out although the quorum is possible. */
  readonly timeoutShare: number;
  /** Mean time until a write has the acks of this quorum; null if there are too few writes. */
  readonly measuredMs: Ms | null;
  /** True if a recent write was acknowledged at this quorum. Otherwise no client has seen `measuredMs`, and it is shown as an estimate. */
  readonly isUsed: boolean;
  /** The part of it that the delays cause which were really drawn for these writes. */
  readonly drawnMs: Ms | null;
  /** Mean time that the delays alone would take; null if it is not possible, or if a delay is unknown. */
  readonly predictedMs: Ms | null;
  /** Number of nodes, with the leader, that have a write when it is acknowledged. */
  readonly copies: number;
  /** Number of followers that may be down while writes go on. */
  readonly mayBeDown: number;
  /** How many nodes may fail at once, the leader among them, so that another one can be promoted without losing an acknowledged write. */
  readonly safeFailoverAfter: number;
}

/** Older writes do not count, so that the numbers follow what changes. */
export const COUNTED_MS: Ms = 12_000;
/** Enough writes for a mean, and few enough to be counted in every frame. */
const COUNTED_WRITES = 400;
/** Time after the slowest delay in which an ack arrives and the stream tells of it. */
const LATE_MS: Ms = 500;
/** Part of the writes that must have had enough acks. The mean over fewer would leave out the slow ones. */
const ENOUGH = 0.95;

/** Returns the costs of the quorums from 0 to the highest one of the cluster. */
export function costsOf(feed: Feed, cluster: ShownCluster): readonly Cost[] {
  const followers = cluster.nodes.length - 1;
  const ids = reachableFollowers(cluster).map(({ id }) => id);
  const writes = countedWrites(feed);
  const sinceMs = writes[0]?.atMs ?? Number.POSITIVE_INFINITY;
  const used = new Set(feed.writes.flatMap(({ atMs, ended, need }) => (atMs >= sinceMs && ended === 'ok' ? need : [])));
  const { most } = quorumLimit(cluster.store, followers);
  const needsMajority = traitsOf(cluster.store).successor !== 'any';
  return Array.from({ length: most + 1 }, (_, quorum) => {
    const outlook = outlookAt(cluster, quorum);
    const isPossible = outlook.kind === 'succeeds';
    const taken = writes.map((write) => responseTime(write, quorum)).filter(Number.isFinite);
    const isMeasured = isPossible && taken.length > 0 && taken.length >= writes.length * ENOUGH;
    const drawn = writes.flatMap((write) => drawnDelay(write, ids, quorum) ?? []);
    return {
      quorum,
      isPossible,
      timeoutShare: isPossible ? outlook.timeoutShare : 0,
      measuredMs: isMeasured ? mean(taken) : null,
      isUsed: used.has(quorum),
      drawnMs: isMeasured && drawn.length > 0 ? mean(drawn) : null,
      predictedMs: predictedMs(cluster, quorum),
      copies: quorum + 1,
      mayBeDown: toleratedOutages(quorum, followers),
      safeFailoverAfter: survivedFailures(quorum, followers, needsMajority),
    };
  });
}

/** Returns what a write would take on average if there were only the delays; null if every write fails, or a delay is unknown. */
export function predictedMs(cluster: ShownCluster, quorum = cluster.quorum): Ms | null {
  const delays = delaysOf(cluster);
  const known = delays.filter((delay) => delay !== null);
  return !canWrite(cluster, quorum) || known.length < delays.length ? null : expectedKth(known, quorum);
}

/** Only a leader reports the delays, so without one they are null. */
export function delaysOf(cluster: ShownCluster): readonly (Distribution | null)[] {
  return reachableFollowers(cluster).map(({ delay }) => delay);
}

/** Returns a delay that hardly any write exceeds. */
export function longestDelay(delays: readonly (Distribution | null)[]): Ms {
  return Math.max(0, ...delays.map((delay) => (delay === null ? 0 : quantileOf(delay, delay.kind === 'uniform' ? 1 : 0.99))));
}

/**
 * Returns the upper end of every axis of times, in ms. It holds all delays and what the software adds to them, and it is 1, 2, 4 or 8 times
 * a power of ten, so that a quarter of it is a number that can be read.
 */
export function scaleOf(cluster: ShownCluster | null, costs: readonly Cost[]): Ms {
  const slowest = Math.max(0, ...costs.map(({ measuredMs }) => measuredMs ?? 0));
  // A mean a little above the longest delay is not worth an axis of twice the length.
  const wanted = Math.max(1, slowest / 1.2, longestDelay(cluster?.nodes.map(({ delay }) => delay) ?? []));
  const power = 10 ** Math.floor(Math.log10(wanted));
  return ([1, 2, 4, 8, 10].find((digit) => digit * power >= wanted) ?? 10) * power;
}

/** Returns the writes since the network was last changed whose acks must all have arrived. */
function countedWrites({ atMs, clusters, writes }: Feed): readonly ShownWrite[] {
  const now = clusters.at(-1);
  if (now === undefined || now.cluster === null) return [];
  const network = networkOf(now.cluster);
  const other = clusters.findLastIndex(({ cluster }) => cluster === null || networkOf(cluster) !== network);
  // When writes stop, the last ones are still counted.
  const since = (writes.at(-1)?.atMs ?? 0) - COUNTED_MS;
  // A write of the same moment may precede the change.
  const changedMs = clusters[other + 1]?.atMs ?? 0;
  const until = atMs - LATE_MS - longestDelay(delaysOf(now.cluster));
  return writes
    .filter((write) => write.atMs >= since && write.atMs > changedMs && write.atMs <= until && write.storedMs !== null)
    .slice(-COUNTED_WRITES);
}

/** Returns a text that is equal for two states of a cluster if writes take equally long in both, whatever the quorum. */
export function networkOf(cluster: ShownCluster): string {
  const followers = reachableFollowers(cluster);
  return JSON.stringify(followers.map(({ id, condition, delay, loss }) => [id, condition, delay, loss]));
}

/** Returns the k-th smallest of the delays that were drawn for these followers; null if the write has too few of them. */
function drawnDelay(write: ShownWrite, ids: readonly string[], quorum: number): Ms | null {
  const delays = ids.flatMap((id) => write.followers[id]?.delayMs ?? []).sort((a, b) => a - b);
  return quorum === 0 ? 0 : (delays[quorum - 1] ?? null);
}
