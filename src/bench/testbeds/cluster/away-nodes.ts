/** Observes which nodes of a running cluster a benchmark must do without, and names their states as `kvctl status` does. */
import { conditionsOf } from '../../../cluster/inspect/advice.ts';
import { type Cluster, reloadCluster } from '../../../cluster/inspect/cluster-ref.ts';
import { inspectNodes } from '../../../cluster/inspect/node-reports.ts';
import { clusterStatus, type NodeRow } from '../../../cluster/inspect/status.ts';
import type { ReplicaStatus } from '../../../store/api/api.ts';
import type { Row } from '../../analysis/schemas/result-schema.ts';

/**
 * Returns the followers that the leader does not reach. The leader detects that a follower has ended or is paused only when its next
 * message fails. So right after `kvctl pause n3`, it still reports n3 as up, and the state of the process decides.
 */
export function unreachableFollowers(
  replicas: readonly Pick<ReplicaStatus, 'node' | 'is_up'>[],
  nodes: readonly Pick<NodeRow, 'node' | 'state'>[],
): string[] {
  const silent = nodes.filter(({ state }) => isSilent(state)).map(({ node }) => node);
  return replicas.filter(({ node, is_up: isUp }) => !isUp || silent.includes(node)).map(({ node }) => node);
}

/** Returns the nodes whose process is stopped or paused now. The processes of a remote cluster are unknown. */
export async function findSilentNodes(cluster: Cluster): Promise<string[]> {
  if (cluster.target === 'remote') return [];
  const nodes = await inspectNodes(reloadCluster(cluster));
  return nodes.filter(({ process }) => isSilent(process)).map(({ id }) => id);
}

function isSilent(state: string): boolean {
  return state === 'stopped' || state === 'paused';
}

/** Returns the fields of a row that name the nodes which are away; none if the cluster cannot be inspected. */
export async function observeAwayNodes(found: Cluster): Promise<Pick<Row, 'away' | 'cut_off_leader'>> {
  const cluster = reloadCluster(found);
  const status = await clusterStatus(cluster, { isBrief: true }).catch(() => null);
  if (status === null) return {};
  const conditions = conditionsOf(cluster, status);
  const away = conditions.flatMap(({ id, condition }): [string, NonNullable<Row['away']>[string]][] => {
    if (condition === 'stopped') return [[id, 'down']];
    return condition === 'paused' || condition === 'cut off' ? [[id, condition]] : [];
  });
  const cutOffLeader = conditions.find(({ id, condition }) => id === status.leader && condition === 'cut off')?.id;
  return {
    ...(away.length > 0 && { away: Object.fromEntries(away) }),
    ...(cutOffLeader !== undefined && { cut_off_leader: cutOffLeader }),
  };
}
