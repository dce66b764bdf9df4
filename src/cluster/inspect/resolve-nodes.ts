/** Finds out which nodes of a cluster a selector means. */
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { nameOption } from '../spec/names.ts';
import { namesRole, selectNodes } from '../spec/selector.ts';
import { type ClusterState, lacksGateway } from '../state/state-file.ts';
import { adviceFor, type Cluster, optionOf, REMOTE_RESPONSE_TIMEOUT_MS, type RemoteCluster } from './cluster-ref.ts';
import { findLeader, type Leadership, newestOf } from './find-leader.ts';

/** How long a node of this machine may take to say whether it leads, in ms. A hanging node causes a delay only if it is the leader. */
const ANSWER_MS = 1_500;

/**
 * Returns the ids of the nodes that the selector means, in the order of the cluster (see selector.ts). Asks the
 * nodes who leads only if the selector needs it. Throws `usage` for an unknown node, and what `requireLeader` throws.
 */
export async function resolveNodes(cluster: Cluster, selector: string): Promise<string[]> {
  const ids = cluster.nodes.map(({ id }) => id);
  const leader = namesRole(selector) ? await requireLeader(cluster, await lookForLeader(cluster)) : null;
  const selected = selectNodes(selector, ids, leader);
  if (selected.ok) return selected.value;
  throw new KvctlError('usage', selected.message);
}

/** Asks all nodes that run who leads. */
export async function lookForLeader(cluster: Cluster, withinMs = Number.POSITIVE_INFINITY): Promise<Leadership> {
  if (cluster.target === 'remote') {
    return findLeader(cluster.nodes, {
      timeoutMs: Math.min(withinMs, REMOTE_RESPONSE_TIMEOUT_MS),
      lineage: cluster.lineage,
      isRemote: true,
    });
  }
  const running = (await observeNodes(cluster)).flatMap(({ node, state }) => (state === 'running' ? [node] : []));
  return findLeader(running, { timeoutMs: Math.min(withinMs, ANSWER_MS) });
}

/** Returns the id of the leader. Throws `node_failed` if there is none, and `unreachable` for a leader elsewhere that does not answer. */
export async function requireLeader(cluster: Cluster, { leader, answers }: Leadership): Promise<string> {
  if (leader !== null) return leader.node;
  if (cluster.target !== 'remote')
    throw new KvctlError('node_failed', `expected a leader in cluster "${cluster.name}", but ${await whyNoLeader(cluster)}`);
  const last = newestOf(answers)?.leader;
  const silent = cluster.nodes.find(({ id }) => id === last && !answers.some(({ node }) => node === id));
  if (silent !== undefined) {
    if (silent.id === cluster.entry) await requireOneNode(cluster);
    const why = `which the others take for their leader, but it does not answer: start it where it runs, or ${adviceFor([silent.id])}`;
    throw new KvctlError('unreachable', `expected to reach ${silent.id} at ${silent.url}, ${why}`, { node: silent.id });
  }
  const asked = cluster.nodes.flatMap(({ id }) => (answers.some(({ node }) => node === id) ? [id] : []));
  const what = `none of the nodes that answer (${asked.join(', ')}) leads: ${suggest('status', optionOf(cluster))} shows what each says`;
  throw new KvctlError('node_failed', `expected a leader, but ${what}`, { asked });
}

/**
 * Throws `usage` if several nodes answer at the given address, as behind a load balancer. Each call would reach another one, and
 * the first would seem to be silent.
 */
async function requireOneNode({ name: url, nodes }: RemoteCluster): Promise<void> {
  const client = new KvClient({ timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS });
  // As many at once as there are nodes, because a load balancer gives each connection to another one.
  const answers = await Promise.all(nodes.map(() => client.status(url).catch(() => null)));
  await client.close();
  const ids = [...new Set(answers.flatMap((answer) => answer?.node ?? []))].sort();
  if (ids.length < 2) return;
  const message =
    '--leader: expected the address of one node, ' +
    `but ${url} leads to different nodes (${ids.join(', ')}), like that of a load balancer: give the address of one of them`;
  throw new KvctlError('usage', message, { nodes: ids });
}

async function whyNoLeader(cluster: ClusterState): Promise<string> {
  const observed = await observeNodes(cluster);
  if (observed.some(({ state }) => state === 'elsewhere'))
    return `its nodes were started on ${cluster.machine.host}: run this command there`;
  if (observed.every(({ state }) => state === 'stopped'))
    return `it is stopped: ${suggest('up', nameOption(cluster.name))} starts it again`;
  if (lacksGateway(cluster))
    return `kvctl's own process in front of the database has ended: ${suggest('restart', nameOption(cluster.name))} starts it again`;
  const { adviceOnLeader } = await import('./advice.ts');
  return `no running node leads: ${await adviceOnLeader(cluster)}`;
}
