/** The settings that are in force while a row is measured, and what another user changes meanwhile. */

import { isDeepStrictEqual } from 'node:util';
import { lossInForce } from '../../../cluster/model/settings-in-force.ts';
import { decodeLinks } from '../../../cluster/spec/runtime-settings.ts';
import { formatDelayMap, formatDelays } from '../../../lib/delay-plan.ts';
import type { Distribution } from '../../../lib/distribution.ts';
import type { NetworkResponse } from '../../../store/api/api.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { Caveat } from '../../analysis/rows/caveats.ts';
import { downCondition } from '../../analysis/rows/row-conditions.ts';
import type { ClusterFacts } from '../../execute/recorder.ts';
import { findSilentNodes } from './away-nodes.ts';
import { type ExperimentCluster, withoutPartitions } from './open-cluster.ts';

/** Simulated delays by follower. */
export type Delays = ReadonlyMap<string, Distribution>;

/** The settings in force, according to the leader. */
export interface RowSettings {
  readonly quorum: number;
  readonly facts: ClusterFacts;
  /** The simulated delays of all followers, by node id. */
  readonly delays: Delays;
  /** The simulated delays of only the followers that the leader reaches. */
  readonly up: Delays;
  /** The followers that a partition separates from the leader. */
  readonly cut: readonly string[];
  /** The followers that are down or paused. */
  readonly silent: readonly string[];
}

/**
 * Asks the leader for the settings in force. The leader may not have detected yet that a node is dead or paused. In a temporary cluster,
 * `injected` names these nodes, and in a running one their processes show it.
 */
export async function readRowSettings(cluster: ExperimentCluster, injected: ReadonlySet<string> = new Set()): Promise<RowSettings> {
  const { client, leader } = cluster;
  const [{ engine, fsync }, { quorum, network, down, links, delays, up }] = await Promise.all([
    client.status(leader.url),
    readReplication(cluster, injected),
  ]);
  const losses = links.filter(([id]) => up.has(id)).map(([, { loss }]) => loss);
  const cut = cutPeers(network);
  // The leader cannot tell whether a follower behind a partition is down, so such a follower is silent only if `down` names it.
  const silent = [...delays.keys()].filter((id) => down.has(id) || (!up.has(id) && !cut.includes(id)));
  const failover = cluster.failoverMs === 0 ? null : `${cluster.failoverMs / 1000} s`;
  const facts: ClusterFacts = {
    name: cluster.name,
    followers: cluster.followers.length,
    store: cluster.store,
    ...(engine === undefined ? {} : { engine }),
    ...(fsync === false && { fsync }),
    delay: formatDelayMap(delays),
    loss: Math.max(0, ...losses),
    nodes: cluster.nodes,
    leader: leader.id,
    leaderUrl: leader.url,
    conditions: { down: downCondition(silent), loss: lossInForce(network.nodes), failover },
  };
  return { quorum, facts, delays, up, cut, silent };
}

/** Returns the part of the settings that can change during a row. */
async function readReplication({ client, leader, found }: ExperimentCluster, injected: ReadonlySet<string>) {
  const down = found === undefined ? injected : new Set(await findSilentNodes(found));
  const [network, { write_quorum: quorum }, { replicas }] = await Promise.all([
    client.network(leader.url),
    client.quorum(leader.url),
    client.replicaStatus(leader.url),
  ]);
  const links = [...decodeLinks(network.nodes)];
  const delays: Delays = new Map(links.map(([id, { delay }]) => [id, delay]));
  const isUp = (id: string) =>
    replicas.some((replica) => replica.node === id && replica.is_up) && !network.nodes[id]?.is_partitioned && !down.has(id);
  const up: Delays = new Map([...delays].filter(([id]) => isUp(id)));
  return { quorum, network, down, links, delays, up };
}

/** Returns the nodes from which a partition separates the node that has reported this network. */
export function cutPeers({ nodes }: NetworkResponse): string[] {
  return Object.entries(nodes).flatMap(([id, link]) => (link.is_partitioned || link.one_way != null ? [id] : []));
}

/** Returns the delays in force; none if the leader does not respond. */
export async function readDelays({ client, leader, store }: ExperimentCluster, down: ReadonlySet<string>): Promise<Delays> {
  // A leader that is down cannot be asked, unless it is a database, whose gateway (a process of kvctl) responds for it.
  if (down.has(leader.id) && !traitsOf(store).hasGateway) return new Map();
  const network = await client.network(leader.url).catch(() => null);
  return new Map([...decodeLinks(network?.nodes ?? {})].map(([id, { delay }]) => [id, delay]));
}

/** Returns what another user has changed since these settings were in force. `down` is `injected` of `readRowSettings`. */
export async function changesSince(
  cluster: ExperimentCluster,
  { quorum, up }: RowSettings,
  network: NetworkResponse,
  down: ReadonlySet<string>,
): Promise<Caveat[]> {
  const { quorum: quorumNow, up: upNow, network: networkNow } = await readReplication(cluster, down);
  const returned = [...upNow.keys()].filter((id) => !up.has(id));
  const gone = [...up.keys()].filter((id) => !upNow.has(id));
  const isSameNetwork = isDeepStrictEqual(withoutPartitions(networkNow), withoutPartitions(network));
  const caveats: Caveat[] = [];
  if (quorumNow !== quorum) caveats.push({ code: 'quorum_changed', from: quorum, to: quorumNow });
  if (!isSameNetwork) caveats.push({ code: 'network_changed' });
  if (returned.length > 0) caveats.push({ code: 'followers_returned', nodes: returned });
  if (gone.length > 0) caveats.push({ code: 'followers_left', nodes: gone });
  return caveats;
}

/** Returns the fields of a row's result that say under which settings it was measured. */
export function settingsFor({ quorum, up, delays }: RowSettings) {
  // `formatDelayMap` gives one delay if all are equal, which reads as that of every follower. So if a follower is missing, the text names
  // each follower that the leader reaches.
  const delay = up.size === delays.size ? formatDelayMap(up) : formatDelays({ all: null, perNode: up });
  return { quorum, delay, distributions: [...up.values()] };
}
