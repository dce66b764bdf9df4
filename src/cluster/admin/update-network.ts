/**
 * Changes the table of the network in a state file, and sends it to the nodes. remote-network.ts has the clusters without that file.
 *
 * Invariant: a running node that may lack the table is listed in `behind`. All nodes are listed together with the change, before anything
 * is sent, so the next command can complete one that was killed.
 */
import { until } from '../../io/wait.ts';
import { KvctlError, NOT_LEADING_ERRORS } from '../../lib/errors.ts';
import { compareNodeIds } from '../../lib/node-order.ts';
import { list } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { viewOf } from '../drivers/select-driver.ts';
import { accessTo } from '../inspect/cluster-ref.ts';
import type { StateOptions } from '../lifecycle/options.ts';
import { rowOf, tableOf, withNetworkInForce } from '../spec/network-table.ts';
import { type ClusterState, type NodeState, nodeIdsOf, withBehind } from '../state/cluster-state.ts';
import { withLock } from '../state/lock.ts';
import { idsIn, isAway, lacksGateway, type ObservedNode } from '../state/observe.ts';
import { type ClusterPaths, clusterPaths } from '../state/paths.ts';
import { loadState, noClusterError, writeState } from '../state/state-file.ts';
import { sendRow } from './send-table.ts';

/** How long a node may take to receive the table. It may be starting, and its first administrative request loads code. */
const SEND_TIMEOUT_MS: Ms = 5_000;
const RETRY_MS: Ms = 100;

export interface SendOptions extends StateOptions {
  /** True to restart the sequence of delays even at a node that has the seed already. */
  readonly restartsSequence?: boolean;
}

export interface SentTable {
  readonly state: ClusterState;
  /** Of the nodes that have received the table. */
  readonly responses: ReadonlyMap<string, NetworkResponse>;
  /** The errors of the nodes that have refused the table. They stay in `behind`. */
  readonly refusals: ReadonlyMap<string, KvctlError>;
}

/**
 * Throws `io` if the change cannot be recorded, and what `change` throws. Nothing is sent then. Throws `node_failed` if a node refuses the
 * table, which is recorded and sent to the other nodes anyway.
 */
export async function updateNetwork(
  cluster: ClusterState,
  change: (state: ClusterState) => ClusterState,
  options: SendOptions = {},
): Promise<SentTable> {
  const paths = clusterPaths(cluster.name, options.home);
  const sent = await withLock(paths.lock, { ...options, doing: 'kvctl' }, () => {
    const found = loadState(cluster.name, options.home);
    // Another token means that the cluster was purged, and a new one has its name.
    if (found.token !== cluster.token) throw noClusterError(cluster.name, options.home);
    const changed = withBehind(change(found), nodeIdsOf(found));
    writeState(paths, changed);
    return sendToBehind(changed, paths, options, SEND_TIMEOUT_MS);
  });
  if (sent.refusals.size > 0) throw refusalError(sent.refusals);
  return sent;
}

function refusalError(refusals: SentTable['refusals']): KvctlError {
  const nodes = [...refusals.keys()].sort(compareNodeIds);
  const byReason = Map.groupBy(nodes, (id) => refusals.get(id)?.finding);
  const reasons = [...byReason].map(([reason, ids]) => `${list(ids)} refused the settings of the network: ${reason}`);
  return new KvctlError('node_failed', `${reasons.join('; ')}. The change is recorded, and each later command sends it again`, { nodes });
}

/**
 * Sends the table to the nodes that have missed it and can receive it now. If that fails, they stay listed for the next command.
 * `timeoutMs` limits the wait for the lock.
 */
export async function sendMissedTable(cluster: ClusterState, options: StateOptions & { readonly timeoutMs?: Ms } = {}): Promise<void> {
  if (cluster.behind === undefined) return;
  const paths = clusterPaths(cluster.name, options.home);
  try {
    const observed = await (await viewOf(cluster)).observe(cluster);
    if (receiversOf(cluster, observed).length === 0) return;
    await withLock(paths.lock, { ...options, doing: 'kvctl' }, () =>
      sendToBehind(loadState(cluster.name, options.home), paths, options, 0),
    );
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
  }
}

/** @param withinMs how long to repeat the request to a node that runs, but does not listen yet */
async function sendToBehind(state: ClusterState, paths: ClusterPaths, options: SendOptions, withinMs: Ms): Promise<SentTable> {
  const driver = await viewOf(state);
  const inForce = withNetworkInForce(state);
  if (driver.storeNetwork !== undefined) await driver.storeNetwork(inForce, paths, await driver.observe(state));
  const client = new KvClient({ ...accessTo(state), timeoutMs: SEND_TIMEOUT_MS });
  const sequence = { seed: inForce.spec.seed, isRestarted: options.restartsSequence === true };
  const responses = new Map<string, NetworkResponse>();
  const refusals = new Map<string, KvctlError>();
  const send = async ({ id, url }: NodeState): Promise<void> => {
    try {
      responses.set(id, await sendRow(client, url, rowOf(tableOf(inForce), id, nodeIdsOf(state)), sequence));
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      const isStartingOrEnding = error.code === 'unreachable' || NOT_LEADING_ERRORS.has(error.code);
      if (!isStartingOrEnding) refusals.set(id, error);
    }
  };
  let remaining = state;
  const sendToRemaining = async (): Promise<boolean> => {
    const observed = await driver.observe(state);
    const waiting = (): NodeState[] => receiversOf(remaining, observed).filter(({ id }) => !refusals.has(id));
    await Promise.all(waiting().map(send));
    // A node that is down gets the table when it starts. The gateway of a database outlasts its nodes.
    const down = state.gateway === undefined ? idsIn(observed, 'stopped') : [];
    remaining = withBehind(state, remaining.behind?.filter((id) => !responses.has(id) && !down.includes(id)) ?? []);
    return waiting().length === 0 || options.signal?.aborted === true;
  };
  await until(sendToRemaining, { withinMs, everyMs: RETRY_MS });
  writeState(paths, remaining);
  return { state: remaining, responses, refusals };
}

/** Leaves out the nodes that are away: a request would wait until its timeout, or reach another program that has taken the port. */
function receiversOf(state: ClusterState, observed: readonly ObservedNode[]): NodeState[] {
  // The gateway of a database has the links of all nodes, so it also takes the request for a node that is away.
  const canReceive = (item: ObservedNode): boolean => (state.gateway === undefined ? !isAway(item) : !lacksGateway(state));
  return observed.filter((item) => state.behind?.includes(item.node.id) && canReceive(item)).map(({ node }) => node);
}
