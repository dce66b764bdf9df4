/** Finds, awaits and watches the leader of a cluster, on this machine or elsewhere. leader-rules.ts decides which node that is. */

import { isThisMachine } from '../../io/process.ts';
import { awakeNow } from '../../io/suspension.ts';
import { type PollOptions, sleep } from '../../io/wait.ts';
import { type ErrorCode, KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { formatMs, type Ms } from '../../lib/units.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { isTimeout } from '../../store/client/response.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import type { ClusterState, NodeAddress } from '../state/cluster-state.ts';
import { lacksGateway, ON_OTHER_ENGINE } from '../state/observe.ts';
import {
  areProcessesKnown,
  type Cluster,
  commandsFor,
  failoverMsOf,
  nodeUrlAdvice,
  REMOTE_RESPONSE_TIMEOUT_MS,
  type RemoteCluster,
  responseTimeoutOf,
} from './cluster-ref.ts';
import type { StatusQuery } from './leader-rules.ts';
import {
  certainLeader,
  explainMissingFailover,
  findLeaderAmong,
  type LeaderSearch,
  newestOf,
  reportedLeaderOf,
  waitForOpenLeader,
} from './leader-rules.ts';
import { isClusterStopped, stoppedError } from './liveness.ts';
import { type InspectedNode, inspectNodes } from './node-reports.ts';

/** Timeout of the first request for the status of a local node. */
const STATUS_TIMEOUT_MS: Ms = 1_500;
const RETRY_MS: Ms = 100;

export interface LeaderQuery {
  /** How long to ask running nodes that do not respond; by default `responseTimeoutOf` the cluster. */
  readonly timeoutMs?: Ms | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called before these nodes are asked again. */
  readonly onRetry?: ((nodes: readonly string[]) => void) | undefined;
}

/** Asks the running nodes which one leads, and again while the result depends on one that is slow or still starting. */
export async function findLeader(cluster: Cluster, query: LeaderQuery = {}): Promise<LeaderSearch> {
  const { timeoutMs = responseTimeoutOf(cluster), signal, onRetry } = query;
  const firstTimeoutMs = cluster.target === 'remote' ? REMOTE_RESPONSE_TIMEOUT_MS : STATUS_TIMEOUT_MS;
  const startMs = awakeNow();
  const elapsedMs = (): Ms => awakeNow() - startMs;
  for (;;) {
    // An attempt may take as long as all earlier ones together, so the timeouts double, until the time that is left limits them.
    const leftMs = Math.max(MIN_ATTEMPT_MS, timeoutMs - elapsedMs());
    const attemptMs = Math.min(leftMs, Math.max(firstTimeoutMs, elapsedMs()));
    const { silent, ...found } = await askOnce(cluster, attemptMs, signal);
    signal?.throwIfAborted();
    const awaited = awaitedNodes(found, silent);
    if (awaited.length === 0) return found;
    if (elapsedMs() + RETRY_MS >= timeoutMs) return { ...found, timedOut: { nodes: awaited, afterMs: timeoutMs } };
    onRetry?.(awaited);
    await sleep(RETRY_MS, signal);
  }
}

/** `silent` has the nodes that have not responded, but may do so later. */
async function askOnce(cluster: Cluster, timeoutMs: Ms, signal?: AbortSignal): Promise<LeaderSearch & { readonly silent: string[] }> {
  const running = await runningNodes(cluster);
  const errors = new Map<string, KvctlError>();
  let query: StatusQuery = { timeoutMs, signal, onError: (id, error) => errors.set(id, error) };
  if (cluster.target === 'remote') query = { ...query, lineage: cluster.lineage, isRemote: true };
  const found = await findLeaderAmong(running, query);
  const mayRespond = ({ id, isDisconnected }: InspectedNode): boolean => {
    const error = errors.get(id);
    if (error === undefined || isDisconnected) return false;
    if (cluster.target === 'remote') return isTimeout(error);
    // The process of a local node is known to run, so any error of the network, even a closed port, means that it is starting. The nodes of
    // a database are an exception if their gateway has ended, because that process responds for them.
    const isNetworkError = error.detail.reason !== undefined;
    return isNetworkError && !lacksGateway(cluster);
  };
  return { ...found, silent: running.filter(mayRespond).map(({ id }) => id) };
}

/** Returns the silent nodes that may lead, or whose votes a candidate may need. */
function awaitedNodes({ leader, answers }: LeaderSearch, silent: readonly string[]): readonly string[] {
  // A `leader` that is not open yet is a candidate.
  if (leader !== null) return leader.phase === 'open' ? [] : silent;
  // If the responses name the last leader, only that node is awaited. Otherwise any silent node may lead.
  const lastLeader = newestOf(answers)?.leader ?? null;
  return silent.filter((id) => lastLeader === null || id === lastLeader);
}

async function runningNodes(cluster: Cluster): Promise<InspectedNode[]> {
  return (await inspectNodes(cluster)).filter(({ process }) => process === 'running');
}

export interface LeaderWait extends PollOptions, LeaderQuery {
  /**
   * `failover` waits only while an automatic failover may still succeed. `start` also waits for nodes that were just started, and for a
   * node that is opening its epoch.
   */
  readonly during: 'failover' | 'start';
  /** Returns the cluster for each further attempt, because nodes may be restarted meanwhile. */
  readonly reload?: () => Cluster;
  /** Called once, after the first attempt that finds no leader and does not end the wait. */
  readonly onWait?: () => void;
}

/** The shortest timeout of an attempt, however little time is left. */
const MIN_ATTEMPT_MS: Ms = 200;

/** Returns when a leader accepts writes, when none can be expected any more, or when the time is over. */
export function waitForLeader(cluster: Cluster, wait: LeaderWait): Promise<LeaderSearch> {
  const startMs = awakeNow();
  const timeoutMs = wait.timeoutMs ?? Math.max(wait.withinMs, responseTimeoutOf(cluster));
  let current = cluster;
  let attemptBeganAt = startMs;
  let firstFailedAttemptAt: Ms | null = null;
  let onWait = wait.onWait;
  const find = (): Promise<LeaderSearch> => {
    if (firstFailedAttemptAt !== null) current = wait.reload?.() ?? cluster;
    attemptBeganAt = awakeNow();
    return findLeader(current, { ...wait, timeoutMs: timeoutMs - Math.round(attemptBeganAt - startMs) });
  };
  const keepsWaiting = async (found: LeaderSearch): Promise<boolean> => {
    firstFailedAttemptAt ??= awakeNow();
    const reported = current.target === 'remote' ? reportedLeaderOf(found.answers) : null;
    if (reported !== null) return mayHaveEnded(reported, { askedAt: attemptBeganAt, missedSince: firstFailedAttemptAt });
    if (!(await isLeaderExpected(current, found, wait.during))) return false;
    onWait?.();
    onWait = undefined;
    return true;
  };
  return waitForOpenLeader(find, wait, keepsWaiting);
}

/**
 * A follower reports a leader that kvctl cannot reach. Returns true if that leader may have ended, so that a failover may come: it has not
 * contacted the follower since kvctl first missed it. Otherwise the leader still runs, and is only unreachable from here.
 * @param silentMs how long the follower had heard nothing from the leader when kvctl asked it
 */
function mayHaveEnded({ silentMs }: { readonly silentMs: Ms }, times: { readonly askedAt: Ms; readonly missedSince: Ms }): boolean {
  const lastContactAt = times.askedAt - silentMs;
  return lastContactAt <= times.missedSince;
}

async function isLeaderExpected(cluster: Cluster, { leader, answers }: LeaderSearch, during: LeaderWait['during']): Promise<boolean> {
  const hasFailover = failoverMsOf(cluster) > 0;
  if (during === 'failover' && !hasFailover) return false;
  // The processes of a cluster elsewhere cannot be observed.
  const running = cluster.target === 'remote' ? null : (await runningNodes(cluster)).map(({ id }) => id);
  const mayFailOver = hasFailover && explainMissingFailover(answers, running) === null;
  if (during === 'failover' || running === null) return mayFailOver;
  // A node that runs but has not responded may still be starting, and may become the leader or vote for one.
  const isStarting = answers.length < running.length;
  if (isStarting) return true;
  const isOpening = leader !== null && whyStuck(leader, answers) === null;
  // Both ways to a leader need the votes of a majority.
  const doesMajorityRun = running.length >= majorityOf(cluster.nodes.length);
  return doesMajorityRun && (isOpening || mayFailOver);
}

/** Returns why a candidate cannot become the leader without an operator. Returns null if it can, or if another node may take over. */
export function whyStuck(candidate: NodeStatus, answers: readonly NodeStatus[]): string | null {
  const { node, phase, members, failover } = candidate;
  // With automatic failover, another node may take over, so a defect of this candidate alone does not need an operator.
  const mayAnotherTakeOver = Boolean(failover);
  if (!mayAnotherTakeOver && findsOtherData(candidate, answers))
    return candidate.lineage === null ? `${node} lost its data` : 'the nodes have data of different clusters';
  // A blank candidate may be new: in a first start, all nodes are blank although none has lost anything.
  if (phase !== 'looking' || candidate.is_blank) return null;
  // Blank and outdated nodes do not count for a majority. Without a majority of the others, no node can lead, even by a failover.
  const lost = answers.filter((answer) => answer.is_blank || answer.is_outdated).map((answer) => answer.node);
  if (members.length - lost.length < majorityOf(members.length)) return `${lost.sort().join(', ')} lost stored writes`;
  return candidate.is_outdated && !mayAnotherTakeOver ? `${node} lost stored writes` : null;
}

/**
 * Returns true if a node tries to lead, but another node has data of another cluster (another lineage), so that it never will. The result
 * is certain only in two polls in a row: in a first start, the leader may respond before it creates the cluster, and a follower afterwards.
 */
export function findsOtherData({ phase, lineage }: NodeStatus, answers: readonly NodeStatus[]): boolean {
  return phase === 'looking' && answers.some((other) => other.lineage !== null && other.lineage !== lineage);
}

export interface WatchOptions {
  readonly client: KvClient;
  /** See `StatusQuery`. */
  readonly isRemote?: boolean | undefined;
  readonly everyMs: Ms;
  readonly signal: AbortSignal;
}

/**
 * Polls each node separately until aborted, so that a paused node does not delay the others. Calls `onLeader` after each response
 * that makes a leader certain, even if that is the same as before.
 */
export function watchLeader(nodes: readonly NodeAddress[], watch: WatchOptions, onLeader: (leader: NodeAddress) => Promise<void>): void {
  const { client, isRemote, everyMs, signal } = watch;
  const statuses = new Map<string, NodeStatus>();
  const poll = async ({ id, url }: NodeAddress) => {
    while (!signal.aborted) {
      const status = await client.status(url).catch(() => null);
      statuses.delete(id);
      if (status !== null) statuses.set(id, status);
      const found = certainLeader([...statuses.values()], isRemote);
      const leader = nodes.find((node) => node.id === found?.node);
      if (leader !== undefined && !signal.aborted) await onLeader(leader);
      await sleep(everyMs, signal);
    }
  };
  for (const node of nodes) void poll(node);
}

/** Returns the id of the leader. Throws `node_failed` if there is none, and `unreachable` for a leader elsewhere that does not answer. */
export async function requireLeader(cluster: Cluster, { leader, answers, timedOut }: LeaderSearch): Promise<string> {
  if (leader !== null) return leader.node;
  if (areProcessesKnown(cluster)) {
    if (timedOut !== undefined) throw noResponseError(cluster, 'node_failed', timedOut);
    if (await isClusterStopped(cluster)) throw stoppedError(cluster, 'node_failed');
    const elsewhere = cluster.target === 'remote' ? null : await whereNodesRunInstead(cluster);
    if (elsewhere !== null) throw new KvctlError('node_failed', `cluster "${cluster.name}" ${elsewhere}`);
    throw new KvctlError('node_failed', { message: `cluster "${cluster.name}" has no leader`, outline: { lacks: 'leader' } });
  }
  throw await remoteLeaderError(cluster, answers);
}

/** Returns the error for a cluster whose processes kvctl cannot see. Its leader may be down, or only unreachable from here. */
async function remoteLeaderError(cluster: Cluster, answers: readonly NodeStatus[]): Promise<KvctlError> {
  const last = newestOf(answers)?.leader;
  const silent = cluster.nodes.find(({ id }) => id === last && !answers.some(({ node }) => node === id));
  if (silent !== undefined) {
    // `entry` is the node at the URL that the user gave.
    if (cluster.target === 'remote' && silent.id === cluster.entry) await requireOneNode(cluster);
    const reported = reportedLeaderOf(answers);
    const message =
      reported?.node === silent.id
        ? `${silent.id} leads, as ${reported.follower.node} reports, but kvctl cannot reach it at ${silent.url}: ${nodeUrlAdvice([silent.id])}`
        : `the last leader, ${silent.id}, does not respond at ${silent.url}: start it if it is down, or ${nodeUrlAdvice([silent.id])}`;
    return new KvctlError('unreachable', message, { node: silent.id });
  }
  const asked = cluster.nodes.map(({ id }) => id).filter((id) => answers.some(({ node }) => node === id));
  const message = `none of the nodes that respond (${asked.join(', ')}) is the leader`;
  return new KvctlError('node_failed', { message, outline: { lacks: 'leader' } }, { asked });
}

/** Returns the error for running nodes that have not responded. It advises no change, because they may only be slow. */
export function noResponseError(cluster: Cluster, code: ErrorCode, { nodes, afterMs }: NonNullable<LeaderSearch['timedOut']>): KvctlError {
  const finding = `${nodes.join(', ')} ${nodes.length === 1 ? 'runs' : 'run'}, but did not respond within ${formatMs(afterMs)}`;
  return new KvctlError(code, finding, { missing: nodes }).shownAt(commandsFor(cluster), [[{ kind: 'status' }]]);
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
  const responders = answers.filter((answer) => answer !== null).map(({ node }) => node);
  const ids = [...new Set(responders)].sort();
  if (ids.length < 2) return;
  const message =
    '--leader: expected the address of one node, ' +
    `but ${url} leads to different nodes (${ids.join(', ')}), like that of a load balancer: give the address of one of them`;
  throw new KvctlError('usage', message, { nodes: ids });
}

async function whereNodesRunInstead(cluster: ClusterState): Promise<string | null> {
  const observed = await observeNodes(cluster);
  const isElsewhere = observed.some(({ state }) => state === 'elsewhere');
  if (isElsewhere && isThisMachine(cluster.machine)) return ON_OTHER_ENGINE;
  return isElsewhere ? `was started on ${cluster.machine.host}: run this command there` : null;
}
