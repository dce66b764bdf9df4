/**
 * Finds the actions and the losses in the states of a cluster. The states show an action whether a click, a command or a lesson has
 * performed it, so a reloaded page and a second tab find the same ones.
 */

import type { NodeCondition } from '../../../cluster/model/diagnosis.ts';
import type { Ms } from '../../../lib/units.ts';
import type { ClusterLine, ShownCluster, ShownNode, ShownWrite } from '../model/dashboard-protocol.ts';
import type { Feed } from './state.ts';

/** Times in the stream are rounded. */
export const ROUNDED_MS: Ms = 0.01;
/** The conditions that an action causes. A node enters and leaves the others by itself. */
const FAULTS: readonly NodeCondition[] = ['stopped', 'paused', 'cut off'];

export type LineWithCluster = ClusterLine & { readonly cluster: ShownCluster };

/** A fault of a node, its end, or another quorum or network. */
export interface Change {
  readonly atMs: Ms;
  /** The place of the changed state in the list. */
  readonly index: number;
  readonly before: ShownCluster;
  /** True if it only brings nodes back. */
  readonly isRecovery: boolean;
}

/** Returns the oldest first. A new leader is no change, because the nodes may elect it by themselves. */
export function changesIn(clusters: Feed['clusters']): Change[] {
  return clusters.flatMap(({ atMs, cluster }, index): Change[] => {
    const before = clusters[index - 1]?.cluster;
    if (!before || !cluster) return [];
    const kinds = cluster.nodes.map((node) => changeOfNode(before, cluster, node));
    if (cluster.quorum !== before.quorum || kinds.includes('other')) return [{ atMs, index, before, isRecovery: false }];
    return kinds.includes('recovery') ? [{ atMs, index, before, isRecovery: true }] : [];
  });
}

function changeOfNode(before: ShownCluster, after: ShownCluster, node: ShownNode): 'recovery' | 'other' | null {
  const was = before.nodes.find(({ id }) => id === node.id) ?? node;
  // "Cut off" is relative to the leader, so under another leader the same partition affects other nodes.
  const isSamePartition = before.leader !== after.leader && [was.condition, node.condition].includes('cut off');
  if (node.condition !== was.condition && (!isSamePartition || node.condition === 'stopped' || node.condition === 'paused')) {
    if (FAULTS.includes(node.condition)) return 'other';
    if (FAULTS.includes(was.condition)) return 'recovery';
  }
  const linkOf = ({ delay, loss }: ShownNode): string => JSON.stringify([delay, loss]);
  return was.delay !== null && node.delay !== null && linkOf(was) !== linkOf(node) ? 'other' : null;
}

/** The acknowledged writes that the leader of one epoch did not have when it began. */
export interface Loss {
  /** The state in which the loss was first counted. */
  readonly counted: LineWithCluster;
  readonly count: number;
  /** Those that the page has. It lacks some if the stream is a sample, or if a leader died before it reported its last writes. */
  readonly writes: readonly ShownWrite[];
}

/** Returns the oldest first. */
export function lossesIn({ clusters, writes }: Pick<Feed, 'clusters' | 'writes'>): Loss[] {
  const lines = clusters.filter((line): line is LineWithCluster => (line.cluster?.lost ?? 0) > 0);
  const firsts = lines.filter(({ cluster }, index) => cluster.epoch !== lines[index - 1]?.cluster.epoch);
  const isMarkedSince = ({ atMs, lostMs }: ShownWrite, line: LineWithCluster | undefined): boolean => {
    if (lostMs === undefined || line === undefined) return false;
    const began = clusters.find(({ cluster }) => cluster?.epoch === line.cluster.epoch) ?? line;
    return atMs + lostMs + ROUNDED_MS >= began.atMs;
  };
  return firsts.map((counted, index) => ({
    counted,
    count: lines.findLast(({ cluster }) => cluster.epoch === counted.cluster.epoch)?.cluster.lost ?? 0,
    writes: writes.filter((write) => isMarkedSince(write, counted) && !isMarkedSince(write, firsts[index + 1])),
  }));
}

/** Returns the loss of the present epoch until the next change of the cluster; otherwise null. */
export function currentLoss(feed: Feed): Loss | null {
  const { clusters } = feed;
  const loss = lossesIn(feed).at(-1);
  if (loss === undefined || loss.counted.cluster.epoch !== clusters.at(-1)?.cluster?.epoch) return null;
  // Without a state of an earlier epoch, the page has not seen the loss, and so it may have missed later changes, too.
  const index = clusters.indexOf(loss.counted);
  return index > 0 && changesIn(clusters.slice(index)).length === 0 ? loss : null;
}
