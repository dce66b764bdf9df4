/** What differs between two runs of the same writes, delays and failures: latency, and which acknowledged writes are lost. */
import { mean } from '../../../bench/stats/statistics.ts';
import { isAvailable } from '../../../cluster/model/diagnosis.ts';
import { responseTime } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ShownCluster, ShownWrite } from '../model/dashboard-protocol.ts';
import { lossesIn } from './changes.ts';
import { COUNTED_MS } from './costs.ts';
import { type Column, holdersAt } from './matrix.ts';
import type { Feed } from './state.ts';
import { canWrite } from './write-outlook.ts';

export interface ComparedRun {
  readonly cluster: ShownCluster;
  readonly quorum: number;
  /** Mean latency that the last writes before the loss have with this quorum; null if there is no such write. */
  readonly latencyMs: Ms | null;
  /** True if no write could succeed with this quorum even before the failures. */
  readonly hasFailedBefore: boolean;
  readonly lost: number;
  /** The same writes in both runs. Null: this run has no such write, because no node accepted it. */
  readonly columns: readonly (Column | null)[];
}

export interface Compared {
  /** First the run that was seen, then the one with the other quorum. */
  readonly runs: readonly [ComparedRun, ComparedRun];
  /** How many nodes failed or were cut off. */
  readonly failures: number;
  /** What was done to the cluster, in order. */
  readonly events: readonly string[];
}

const COLUMNS = 12;
/** Number of columns before the first lost write: fewer if many writes are lost. */
const [FEWEST_KEPT, MAX_KEPT] = [3, 5];

/** Compares the last loss of the run, and returns null if it has none. `other` is the feed of the run with the other quorum. */
export function compare(first: Feed, other: Feed, quorum: number): Compared | null {
  const cluster = first.clusters.at(-1)?.cluster ?? null;
  const second = other.clusters.at(-1)?.cluster ?? null;
  const loss = lossesIn(first).at(-1);
  if (cluster === null || second === null || loss === undefined) return null;
  // A dashboard reports the number of lost writes before it marks them, and the page may show a moment in between.
  const markedMs = loss.writes.map(({ atMs, lostMs = 0 }) => atMs + lostMs);
  const all = first.writes.map(holdersAt(cluster, Math.max(first.atMs, ...markedMs)));
  const firstLost = all.findIndex(({ write }) => write === loss.writes[0]);
  const lost = all[firstLost];
  if (lost === undefined) return null;
  const last = all.findIndex(({ write }) => write === loss.writes.at(-1)) + 1;
  const kept = Math.min(MAX_KEPT, Math.max(FEWEST_KEPT, COLUMNS - (last - firstLost)));
  const from = Math.max(0, firstLost - kept);
  const columns = all.slice(from, Math.min(last, from + COLUMNS));
  const sinceMs = beginOf(first, loss.counted.cluster);
  const away = failuresIn(first, sinceMs);
  const failedMs = Math.min(away[0]?.atMs ?? lost.write.atMs, lost.write.atMs + (lost.write.lostMs ?? 0));
  const sameWrites = new Map(other.writes.map((write) => [write.atMs, write]));
  const holders = holdersAt(second, other.atMs);
  const again = columns.map(({ write }) => {
    const same = sameWrites.get(write.atMs);
    return same === undefined ? null : holders(same);
  });
  const before = first.clusters.findLast(({ atMs }) => atMs < Math.min(failedMs, lost.write.atMs))?.cluster ?? null;
  const hasFailedBefore = before?.leader != null && !canWrite(before, quorum);
  const [latencyMs, otherMs] = (hasFailedBefore ? null : latenciesBefore(lost.write, first.writes, quorum)) ?? [null, null];
  return {
    runs: [
      { cluster, quorum: lost.write.need, latencyMs, hasFailedBefore: false, lost: loss.count, columns },
      { cluster: second, quorum, latencyMs: otherMs, hasFailedBefore, lost: lostAfter(other, lost.write), columns: again },
    ],
    failures: away.reduce((sum, { nodes }) => sum + nodes, 0),
    events: first.marks.filter(({ atMs }) => atMs >= (away[0]?.atMs ?? failedMs)).map(({ text }) => text),
  };
}

/** Returns when the leader before this one was first seen to lead. */
function beginOf({ clusters }: Feed, { epoch }: ShownCluster): Ms {
  const before = clusters.findLast((line) => line.cluster !== null && line.cluster.epoch < epoch)?.cluster?.epoch;
  return clusters.find((line) => line.cluster?.epoch === before)?.atMs ?? 0;
}

/** Returns when nodes became unavailable, and how many. */
function failuresIn({ clusters }: Feed, sinceMs: Ms): readonly { readonly atMs: Ms; readonly nodes: number }[] {
  return clusters.flatMap(({ atMs, cluster }, index) => {
    const before = clusters[index - 1]?.cluster;
    if (atMs < sinceMs || !cluster || !before) return [];
    const wasThere = (id: string): boolean => before.nodes.some((node) => node.id === id && isAvailable(node));
    const nodes = cluster.nodes.filter((node) => !isAvailable(node) && wasThere(node.id)).length;
    return nodes === 0 ? [] : [{ atMs, nodes }];
  });
}

/** Counts the losses since this write was sent. With another quorum, a run may change its leader at another time, or more often. */
function lostAfter(feed: Feed, { atMs }: ShownWrite): number {
  return lossesIn(feed).reduce((sum, { counted, count }) => (counted.atMs > atMs ? sum + count : sum), 0);
}

/**
 * The acks of a write give its latency with any quorum, as in the list of quorums. So the writes from before the quorum was lowered count,
 * too, and the mean does not depend on the few that were sent between that moment and the failure.
 */
function latenciesBefore(lost: ShownWrite, writes: readonly ShownWrite[], quorum: number): [first: Ms, other: Ms] | null {
  const isEarlier = ({ atMs }: ShownWrite): boolean => atMs < lost.atMs && atMs >= lost.atMs - COUNTED_MS;
  const counted = writes.filter((write) => isEarlier(write) && Number.isFinite(responseTime(write, quorum)));
  const meanWith = (each: number): Ms => mean(counted.map((write) => responseTime(write, each)));
  return counted.length === 0 ? null : [meanWith(lost.need), meanWith(quorum)];
}
