/** Reads the settings in force from the nodes. The state file has only what kvctl intended. */
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import type { SettingsInForce } from '../model/settings-in-force.ts';
import { cutDirections } from '../spec/runtime-settings.ts';
import { accessTo, type Cluster, REMOTE_RESPONSE_TIMEOUT_MS } from './cluster-ref.ts';
import type { ClusterStatus, NodeRow } from './status.ts';

/** Never throws: if the leader does not respond, the links are unknown. */
export async function readSettings(cluster: Cluster, status: ClusterStatus): Promise<SettingsInForce> {
  // A row with `reported_by` comes from another node, because kvctl cannot reach this one.
  const leader = status.nodes.find(({ node, reported_by: reporter }) => node === status.leader && reporter === undefined);
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS });
  const network = leader === undefined ? null : await client.network(leader.url).catch(() => null);
  return settingsOf(status, network);
}

/** Returns the network of each node that responds. */
export async function readNetworks(cluster: Cluster, { nodes }: ClusterStatus): Promise<Map<string, NetworkResponse>> {
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS });
  const running = nodes.filter(({ state, reported_by: reporter }) => state === 'running' && reporter === undefined);
  const reports = await Promise.all(running.map(async ({ node, url }) => [node, await client.network(url).catch(() => null)] as const));
  return new Map(reports.flatMap(([node, network]) => (network === null ? [] : [[node, network] as const])));
}

/**
 * Returns each cut once: `n1-n2` for both directions, and `n1>n2` if only the messages from n1 to n2 are lost. The state file has the cuts
 * between nodes that do not respond.
 * @param networks the result of `readNetworks`
 */
export function cutsInForce(cluster: Cluster, { nodes }: ClusterStatus, networks: ReadonlyMap<string, NetworkResponse>): string[] {
  const recorded = cluster.target === 'remote' ? [] : (cluster.cut ?? []);
  const directions = new Set([
    ...[...networks].flatMap(([node, network]) => cutDirections(node, network)),
    ...recorded.filter((direction) => !direction.split(' ').some((id) => networks.has(id))),
  ]);
  const pairOf = (direction: string): string => direction.split(' ').sort().join('-');
  // Without the token, a node reports its cuts only in its status, which has no directions.
  return [...new Set([...cutsOf(nodes), ...[...directions].map(pairOf)])].map((pair) => {
    const [direction, reverse] = [...directions].filter((each) => pairOf(each) === pair);
    return direction !== undefined && reverse === undefined ? direction.replace(' ', '>') : pair;
  });
}

/** Returns each pair of nodes that a partition separates once, like `n1-n2`. */
export function cutsOf(nodes: readonly Pick<NodeRow, 'node' | 'cut_from'>[]): string[] {
  const pairs = new Set<string>();
  for (const { node, cut_from: others } of nodes) {
    for (const other of others ?? []) pairs.add([node, other].sort().join('-'));
  }
  return [...pairs];
}

export function slowDisksOf(nodes: readonly Pick<NodeRow, 'node' | 'disk_delay'>[]): SettingsInForce['slow_disks'] {
  const delays: Record<string, string> = {};
  for (const { node, disk_delay: delay } of nodes) {
    if (delay !== undefined) delays[node] = delay;
  }
  return delays;
}

/** @param network the leader's links; null if they are unknown */
export function settingsOf(status: ClusterStatus, network: NetworkResponse | null): SettingsInForce {
  // Drifts are the settings of a database that were changed outside kvctl. They can lower the quorum to `effective_quorum`.
  const { nodes, leader, failover, drifts = [] } = status;
  const variables = nodes.flatMap(({ node, changed_settings: changed = {} }) =>
    Object.entries(changed).map(([name, value]) => ({ node, name, value })),
  );
  // If the nodes disagree, the leader's value counts, so it is assigned last.
  const leaderLast = [...variables, ...drifts].sort((a, b) => Number(a.node === leader) - Number(b.node === leader));
  const changed: Record<string, string> = {};
  if (failover !== null) changed['FAILOVER_MS'] = `${failover.timeout_ms}`;
  for (const { name, value } of leaderLast) changed[name] = value;

  // A node may well run if kvctl reaches neither it nor its leader (`unknown`), or if another machine has started it (`elsewhere`).
  const down = nodes.filter(({ state }) => !['running', 'unknown', 'elsewhere'].includes(state)).map(({ node }) => node);
  const stopped = nodes.filter(({ state }) => state === 'stopped').map(({ node }) => node);
  const paused = nodes.filter(({ state }) => state === 'paused').map(({ node }) => node);
  return omitUndefined<SettingsInForce>({
    quorum: status.effective_quorum ?? status.write_quorum,
    links: Object.fromEntries(Object.entries(network?.nodes ?? {}).map(([id, { delay, loss }]) => [id, { delay, loss }])),
    cuts: cutsOf(nodes),
    slow_disks: slowDisksOf(nodes),
    is_held: status.is_held === true,
    down,
    stopped: stopped.length > 0 ? stopped : undefined,
    paused: paused.length > 0 ? paused : undefined,
    changed,
  });
}
