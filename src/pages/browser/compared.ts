/** What differs between two runs of the same writes, delays and failures: latency, and which acknowledged writes are lost. */
import { mean } from '../../bench/stats/statistics.ts';
import type { ClusterLine, ShownCluster, ShownWrite } from '../../cluster/model/dashboard-protocol.ts';
import { isAvailable } from '../../cluster/model/diagnosis.ts';
import type { Ms } from '../../lib/units.ts';
import { COUNTED_MS } from './costs.ts';
import { type Column, holdersAt } from './matrix.ts';
import type { Feed } from './state.ts';

export interface ComparedRun {
  readonly cluster: ShownCluster;
  readonly quorum: number;
  /** Mean latency of the last writes before the loss that both runs acknowledged; null if there is none. */
  readonly latencyMs: Ms | null;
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

type Led = ClusterLine & { readonly cluster: ShownCluster };

/** Returns null if the run has no loss. `other` is the feed of the run with the other quorum. */
export function compare(first: Feed, other: Feed, quorum: number): Compared | null {
  const cluster = first.clusters.at(-1)?.cluster ?? null;
  const second = other.clusters.at(-1)?.cluster ?? null;
  if (cluster === null || second === null) return null;
  // A dashboard reports the number of lost writes before it marks them, and the page may show a moment in between.
  const markedMs = cluster.lost ? first.writes.flatMap(({ atMs, lostMs }) => (lostMs === undefined ? [] : atMs + lostMs)) : [];
  const all = first.writes.map(holdersAt(first, cluster, Math.max(first.atMs, ...markedMs)));
  const firstLost = all.findIndex(({ fate }) => fate === 'lost');
  const lost = all[firstLost];
  if (lost === undefined) return null;
  const last = all.findLastIndex(({ fate }) => fate === 'lost') + 1;
  const kept = Math.min(MAX_KEPT, Math.max(FEWEST_KEPT, COLUMNS - (last - firstLost)));
  const from = Math.max(0, firstLost - kept);
  const columns = all.slice(from, Math.min(last, from + COLUMNS));
  const sinceMs = beginOf(first, cluster);
  const away = failuresIn(first, sinceMs);
  const failedMs = Math.min(away[0]?.atMs ?? lost.write.atMs, lost.write.atMs + (lost.write.lostMs ?? 0));
  const sameWrites = new Map(other.writes.map((write) => [write.atMs, write]));
  const holders = holdersAt(other, second, other.atMs);
  const again = columns.map(({ write }) => {
    const same = sameWrites.get(write.atMs);
    return same === undefined ? null : holders(same);
  });
  const [latencyMs, otherMs] = latenciesBefore(lost.write, first.writes, sameWrites) ?? [null, null];
  return {
    runs: [
      { cluster, quorum: lost.write.need, latencyMs, lost: lostSince(first, sinceMs), columns },
      { cluster: second, quorum, latencyMs: otherMs, lost: lostSince(other, sinceMs), columns: again },
    ],
    failures: away.reduce((sum, { nodes }) => sum + nodes, 0),
    events: first.marks.filter(({ atMs }) => atMs >= (away[0]?.atMs ?? failedMs)).map(({ text }) => text),
  };
}

/** Returns when the leader before the present one was first seen to lead. */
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

/** Each new leader counts what was lost when it began. */
function lostSince({ clusters }: Feed, sinceMs: Ms): number {
  const led = clusters.filter((line): line is Led => line.cluster !== null && line.atMs > sinceMs);
  const lost = new Map(led.map(({ cluster }) => [cluster.epoch, cluster.lost ?? 0]));
  return [...lost.values()].reduce((sum, each) => sum + each, 0);
}

/** Uses only the writes, because the times at which the state of the cluster was looked at differ between a live run and its replay. */
function latenciesBefore(
  lost: ShownWrite,
  writes: readonly ShownWrite[],
  again: ReadonlyMap<Ms, ShownWrite>,
): [first: Ms, other: Ms] | null {
  const earlier = writes.filter(({ atMs }) => atMs < lost.atMs && atMs >= lost.atMs - COUNTED_MS);
  const pairs = earlier.slice(earlier.findLastIndex(({ need }) => need !== lost.need) + 1).flatMap((write) => {
    const [first, other] = [write, again.get(write.atMs)].map((each) => (each?.ended === 'ok' ? each.endedMs : null));
    return first == null || other == null ? [] : [{ first, other }];
  });
  return pairs.length === 0 ? null : [mean(pairs.map(({ first }) => first)), mean(pairs.map(({ other }) => other))];
}
