/** Reports a cluster that runs in the page itself, in the same form as an observer reports processes. */

import { type CoreNode, LIMITS, processOf } from '../../../cluster/simulation/stepped-cluster.ts';
import type { NodeStatus, TraceResponse } from '../../../store/api/api.ts';
import { replicasOf, toNetworkResponse, toTraceItem } from '../../../store/api/from-core.ts';
import { formatVersion, parseVersion, ZERO } from '../../../store/core/version.ts';
import type { ClusterSnapshot, LeaderReport, NodeSnapshot, TraceQuery } from '../model/dashboard-feed.ts';
import type { NodeReport } from '../model/write-evidence.ts';
import type { TimedCluster } from '../simulation/timed-cluster.ts';

/** As many as a node tells at once. */
const TRACED = 1_000;

/**
 * @param name of the cluster, for the commands that the page shows
 * @param reports the result of the last `pollNodes`
 */
export function lookAt(cluster: TimedCluster, name: string, reports: ReadonlyMap<string, NodeReport>): ClusterSnapshot {
  const { leader, core, rate, candidacies } = cluster;
  const { failoverMs = 0 } = core.options;
  const mayTakeOver = ({ isRunning, paused, replica }: CoreNode): boolean =>
    isRunning && paused === null && replica.status(core.now).failover?.waitingFor === null;
  return {
    name,
    store: 'sqlite',
    isOwn: true,
    hasProcesses: true,
    failoverMs,
    quorumTimeoutMs: LIMITS.quorumTimeoutMs,
    hasSuccessor: leader === null && failoverMs > 0 && core.nodes.some(mayTakeOver),
    rate,
    lost: cluster.lost.length - cluster.lostBefore,
    leader: leader === null ? null : leaderLook(leader, core.now),
    network: leader === null ? null : toNetworkResponse(leader.replica.network),
    nodes: core.nodes.map((node): NodeSnapshot => {
      const [own, leaders] = [node.store.content(), leader?.store.content()];
      const isComparable = leaders !== undefined && formatVersion(node.store.head()) === formatVersion((leader as CoreNode).store.head());
      return {
        id: node.id,
        report: reports.get(node.id) ?? null,
        process: processOf(node),
        isAnswering: node.isRunning && node.paused === null && node.replica.storageFailure === null,
        isDisconnected: cluster.isCut(node.id),
        cutFrom: cluster.isCut(node.id) ? core.nodes.filter((other) => other !== node).map(({ id }) => id) : [],
        isEqual: isComparable ? own.digest === leaders.digest : null,
        candidacy: leader === null ? (candidacies.get(node.id) ?? null) : null,
      };
    }),
  };
}

/** Returns the reports of the nodes that would respond to a dashboard. A node that is down or paused reports nothing. */
export function pollNodes({ core }: TimedCluster): ReadonlyMap<string, NodeReport> {
  const reportOf = ({ id, replica }: CoreNode): NodeReport => ({
    answeredMs: core.now,
    epoch: replica.epoch,
    watermark: formatVersion(replica.watermark),
    isBlank: replica.follower.isBlank,
    // A simulated node never loses its disk.
    incarnation: id,
  });
  return new Map(core.nodes.filter((node) => processOf(node) === 'running').map((node) => [node.id, reportOf(node)]));
}

function leaderLook(node: CoreNode, now: number): LeaderReport {
  const status = node.replica.status(now);
  return {
    node: node.id,
    epoch: status.epoch,
    forced_epoch: status.forcedEpoch,
    head: formatVersion(status.head),
    write_quorum: status.quorum as NodeStatus['write_quorum'],
    k_min: node.replica.leader?.kMin ?? null,
    answeredMs: now,
    replicas: replicasOf(status),
  };
}

/** Returns what the leader has traced of its writes, as it would answer by HTTP. */
export function traceOf({ replica }: CoreNode, { since, stride }: TraceQuery, now: number): TraceResponse {
  const followers = replica.status(now).leading?.followers.map(({ node }) => node) ?? [];
  const items = replica.trace(parseVersion(since) ?? ZERO, TRACED, stride).map((row) => toTraceItem(row, followers));
  return { now_ms: now, items, next: null };
}
