/** Reads the settings in force from the nodes. The state file has only what kvctl intended. */
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { SettingsInForce } from '../model/settings-in-force.ts';
import { accessTo, type Cluster, REMOTE_RESPONSE_TIMEOUT_MS } from './cluster-ref.ts';
import type { ClusterStatus, NodeRow } from './status.ts';

/** Never throws: if the leader does not respond, the links are unknown. */
export async function readSettings(cluster: Cluster, status: ClusterStatus): Promise<SettingsInForce> {
  const leader = status.nodes.find(({ node, reported_by: reporter }) => node === status.leader && reporter === undefined);
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS });
  return settingsOf(status, leader === undefined ? null : await client.network(leader.url).catch(() => null));
}

export function cutsOf(nodes: readonly Pick<NodeRow, 'node' | 'cut_from'>[]): string[] {
  const cuts = nodes.flatMap(({ node, cut_from: others }) => others?.map((other) => [node, other].sort().join('-')) ?? []);
  return [...new Set(cuts)];
}

export function slowDisksOf(nodes: readonly Pick<NodeRow, 'node' | 'disk_delay'>[]): SettingsInForce['slow_disks'] {
  return Object.fromEntries(nodes.flatMap(({ node, disk_delay: delay }) => (delay === undefined ? [] : [[node, delay]])));
}

/** @param network the leader's */
export function settingsOf(status: ClusterStatus, network: NetworkResponse | null): SettingsInForce {
  const { nodes, leader, failover, drifts = [] } = status;
  const variables = nodes.flatMap(({ node, changed_settings: changed = {} }) =>
    Object.entries(changed).map(([name, value]) => ({ node, name, value })),
  );
  const leaderLast = [...variables, ...drifts].sort((a, b) => Number(a.node === leader) - Number(b.node === leader));
  const stopped = nodes.filter(({ state }) => state === 'stopped').map(({ node }) => node);
  return {
    quorum: status.effective_quorum ?? status.write_quorum,
    links: Object.fromEntries(Object.entries(network?.nodes ?? {}).map(([id, { delay, loss }]) => [id, { delay, loss }])),
    cuts: cutsOf(nodes),
    slow_disks: slowDisksOf(nodes),
    is_held: status.is_held === true,
    down: nodes.filter(({ state }) => !['running', 'unknown', 'elsewhere'].includes(state)).map(({ node }) => node),
    ...(stopped.length > 0 && { stopped }),
    changed: {
      ...(failover !== null && { FAILOVER_MS: `${failover.timeout_ms}` }),
      ...Object.fromEntries(leaderLast.map(({ name, value }) => [name, value])),
    },
  };
}
