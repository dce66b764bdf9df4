/**
 * Finds the cluster and the nodes that a command works on. A cluster of this machine is read from its state file, one elsewhere from the node
 * that --leader names, and that of the Compose file from Docker. Who leads is asked each time, because it may have changed.
 */

import { observeNodes } from '../cluster/drivers/select-driver.ts';
import { accessTo, type Cluster, discover, failoverMsOf, type RemoteCluster, reach } from '../cluster/inspect/cluster-ref.ts';
import type { ComposeShape } from '../cluster/inspect/compose-cluster.ts';
import { requireLeader, waitForLeader } from '../cluster/inspect/leader.ts';
import type { Leadership } from '../cluster/inspect/leader-rules.ts';
import { resolveNodes } from '../cluster/inspect/resolve-nodes.ts';
import { clusterPaths } from '../cluster/state/paths.ts';
import { loadState, type ObservedNode, readState } from '../cluster/state/state-file.ts';
import { KvctlError } from '../lib/errors.ts';
import { KvClient } from '../store/client/kv-client.ts';
import type { Context } from './context.ts';
import { usage } from './options/parsers.ts';

const POLL_MS = 100;
/** On a busy machine, a node may need this long from its decision to lead until it accepts writes. */
const TAKEOVER_MS = 3_000;

export interface TargetNode {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly node: Cluster['nodes'][number];
}

interface Wanted {
  /** Selects one node; by default the leader. */
  readonly selector?: string | undefined;
  /**
   * Returns the time left to find the node and then for a call, in ms. By default, another node gets as long as it may need to
   * take over, and a call has KvClient's own limit.
   */
  readonly left?: () => number | undefined;
  /** Returns the command line that reads the same from this node, for a command that can read from any. */
  readonly readFrom?: (id: string) => string;
}

/** Returns the cluster. Throws `no_cluster`, and for a cluster elsewhere the errors of `discover`. */
export async function clusterOf(context: Context): Promise<Cluster> {
  if (context.remote !== null) return discover(context.remote);
  return (await composeClusterOf(context)) ?? loadState(context.clusterName);
}

/** Returns true if no cluster is named, and kvctl has none of the default name. */
export function mayUseCompose({ isClusterNamed, clusterName }: Context): boolean {
  return !isClusterNamed && readState(clusterPaths(clusterName)) === null;
}

/** The commands that have said which containers they use. */
const announced = new WeakSet<Context>();

/** Returns the running containers of the Compose file in the current directory, and says so once; null if they are not to be used. */
export async function composeClusterOf(context: Context, fits?: (shape: ComposeShape) => boolean): Promise<RemoteCluster | null> {
  if (!mayUseCompose(context)) return null;
  const { findComposeCluster } = await import('../cluster/inspect/compose-cluster.ts');
  const cluster = await findComposeCluster(process.cwd(), context.signal, fits);
  if (cluster === null) return null;
  if (!announced.has(context)) context.out.note(`using the containers of Compose project "${cluster.name}"`);
  announced.add(context);
  return cluster;
}

/**
 * Returns the cluster, one of its nodes, and a client for it. Throws `no_cluster`; `node_failed` if there is no leader or the
 * node does not run; `usage` if the selector does not mean exactly one node; `unreachable` for a node elsewhere.
 */
export async function targetNodeOf(context: Context, { selector = 'leader', left, readFrom }: Wanted = {}): Promise<TargetNode> {
  const cluster = await clusterOf(context);
  const leader = async () => [await requireLeader(cluster, await awaitFailover(context, cluster, left?.()))];
  const ids = await (selector === 'leader' ? leader() : resolveNodes(cluster, selector)).catch(async (error: unknown) => {
    throw readFrom === undefined ? error : await withFollower(error, cluster, readFrom);
  });
  const node = cluster.nodes.find(({ id }) => id === ids[0]);
  if (ids.length !== 1 || node === undefined) {
    throw usage(`--node: expected one node, got ${JSON.stringify(selector)}, which is ${ids.join(', ') || 'none'}`);
  }
  if (selector === 'leader') {
    // It has just answered, so it can be reached.
    if (cluster.target === 'remote' && cluster.compose === undefined && node.id !== cluster.entry)
      context.out.note(`${cluster.entry} at ${cluster.name} does not lead: asking ${node.id} at ${node.url}`);
  } else if (cluster.target === 'remote') {
    if (node.id !== cluster.entry) await reach(cluster, node.id);
  } else {
    const isAway = (item: ObservedNode) => item.node.id === node.id && item.state !== 'elsewhere';
    const { requireRunning } = await import('../cluster/inspect/liveness.ts');
    requireRunning(cluster.name, (await observeNodes(cluster)).filter(isAway));
  }
  const timeoutMs = left?.();
  const client = new KvClient({ ...accessTo(cluster), ...(timeoutMs === undefined ? {} : { timeoutMs }) });
  return { cluster, client, node };
}

/** Waits for an automatic failover, if one is under way, and says so. */
export function awaitFailover({ out, signal }: Context, cluster: Cluster, withinMs = failoverTimeoutMs(cluster)): Promise<Leadership> {
  return waitForLeader(cluster, {
    during: 'failover',
    withinMs,
    everyMs: POLL_MS,
    signal,
    reload: () => (cluster.target === 'remote' ? cluster : loadState(cluster.name)),
    onWait: () => out.note('no leader: waiting for the failover'),
  });
}

/** Returns how much time is left of this one, which begins now: at least 1 ms, and undefined if there is no limit. */
export function countdown(ms: number | undefined): () => number | undefined {
  if (ms === undefined) return () => undefined;
  const endMs = performance.now() + ms;
  return () => Math.max(1, Math.ceil(endMs - performance.now()));
}

/** Returns how long a failover may take. An election starts after at most two election timeouts. */
export function failoverTimeoutMs(cluster: Cluster): number {
  return 2 * failoverMsOf(cluster) + TAKEOVER_MS;
}

/** Without a leader nothing can be written, but any node that runs can be read: adds the command for that to the error. */
async function withFollower(error: unknown, cluster: Cluster, readFrom: (id: string) => string): Promise<unknown> {
  if (!(error instanceof KvctlError) || error.code !== 'node_failed' || cluster.target === 'remote') return error;
  const running = (await observeNodes(cluster)).find(({ state }) => state === 'running');
  if (running === undefined) return error;
  const advice = `followers can still be read: \`${readFrom(running.node.id)}\``;
  return new KvctlError(
    error.code,
    { message: `${error.message}; ${advice}`, finding: error.finding, next: error.next },
    error.detail,
    error,
  );
}

/** Returns one group of ids per selector. Throws the errors of resolveNodes. */
export function resolveGroups(cluster: Cluster, selectors: readonly string[]): Promise<string[][]> {
  return Promise.all(selectors.map((selector) => resolveNodes(cluster, selector)));
}
