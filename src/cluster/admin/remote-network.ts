/** The network of a cluster without a state file. Its delays, losses and seed are those of the leader, and each node has its own cuts. */
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster, REMOTE_RESPONSE_TIMEOUT_MS } from '../inspect/cluster-ref.ts';
import { type NetworkTable, rowOf } from '../spec/network-table.ts';
import { decodeLinks, encodeLinks, type LinkChanges } from '../spec/runtime-settings.ts';
import { askEach, type DelaySequence, sendRow } from './send-table.ts';

/** The timeout of a request to a node without which a change fails. Its first administrative request loads code. */
const REQUIRED_TIMEOUT_MS: Ms = 5_000;

type Links = Pick<NetworkTable, 'links'>;

/** The leader reports the links to its followers, and a follower the one to the leader. */
export async function readRemoteTable(cluster: Cluster, leader: string): Promise<Links & { readonly seed: number }> {
  const reports = await askNodes(cluster, [leader], (client, url) => client.network(url));
  const { seed, nodes } = reports.get(leader) as NetworkResponse;
  const toLeader = [...reports.values()].find((report) => leader in report.nodes)?.nodes[leader];
  const reported = Object.entries(toLeader === undefined ? nodes : { [leader]: toLeader, ...nodes });
  const links = reported.map(([id, link]) => [id, { delay: link.given_delay ?? link.delay, loss: link.loss }]);
  return { seed, links: decodeLinks(Object.fromEntries(links)) };
}

/** Sends delays, losses and seed to every node that responds, because each may lead later. Throws the leader's error. */
export function sendRemoteTable(
  cluster: Cluster,
  leader: string,
  { links }: Links,
  sequence: DelaySequence,
): Promise<Map<string, NetworkResponse>> {
  return askNodes(cluster, [leader], async (client, url) => sendRow(client, url, await knownAt(client, url, encodeLinks(links)), sequence));
}

/** Sets the cuts that `cut` has an entry for, at both of their ends. Throws the error of a required node. */
export async function sendRemoteCuts(cluster: Cluster, { cut }: Pick<NetworkTable, 'cut'>, required: readonly string[]): Promise<void> {
  const ids = cluster.nodes.map(({ id }) => id);
  const peersOf = (id: string): string[] => ids.filter((peer) => cut.has(`${id} ${peer}`));
  const ends = { ...cluster, nodes: cluster.nodes.filter(({ id }) => required.includes(id)) } as Cluster;
  await askNodes(ends, required, async (client, url, id) =>
    client.setNetwork(url, { nodes: await knownAt(client, url, rowOf({ links: new Map(), cut }, id, peersOf(id))) }),
  );
}

/** Leaves out the links that the node would refuse. A follower that learns of the other nodes from its leader may not know them yet. */
async function knownAt(client: KvClient, url: string, links: LinkChanges): Promise<LinkChanges> {
  const { nodes: known } = await client.network(url);
  return Object.fromEntries(Object.entries(links).filter(([peer]) => peer in known));
}

/** A node that is not required may be out of reach from here, so its timeout is short. */
function askNodes(
  cluster: Cluster,
  required: readonly string[],
  ask: (client: KvClient, url: string, id: string) => Promise<NetworkResponse>,
): Promise<Map<string, NetworkResponse>> {
  return askEach(cluster.nodes, required, ({ id, url }) => {
    const timeoutMs = required.includes(id) ? REQUIRED_TIMEOUT_MS : REMOTE_RESPONSE_TIMEOUT_MS;
    return ask(new KvClient({ ...accessTo(cluster), timeoutMs }), url, id);
  });
}
