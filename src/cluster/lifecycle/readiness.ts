/**
 * Waits until nodes are ready: the leader accepts writes, and followers have caught up and receive new writes at once. As soon as the
 * leader is known, only it is asked: it knows about all nodes, and the others are busy starting.
 *
 * A node that tries to lead passes through the phases in `PHASES`.
 */

import { isListening } from '../../io/listening.ts';
import { awakeNow } from '../../io/suspension.ts';
import { sleep, until } from '../../io/wait.ts';
import { type ErrorDetail, KvctlError, NODE_EXIT_PORT_TAKEN } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import { decodePlans } from '../../lib/next-step.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { isStreaming } from '../../store/api/lag.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { LogPosition, NodeExit, StartedNode } from '../drivers/driver.ts';
import { renderLogLine } from '../drivers/log-lines.ts';
import { ephemeralPortHint } from '../drivers/ports.ts';
import { driverOf, observeNodes } from '../drivers/select-driver.ts';
import { accessTo, commandsFor, failoverMsOf } from '../inspect/cluster-ref.ts';
import { findsOtherData, whyStuck } from '../inspect/leader.ts';
import { leaderOf } from '../inspect/leader-rules.ts';
import { nameOption } from '../spec/names.ts';
import { cutsIn } from '../spec/runtime-settings.ts';
import type { ClusterState, NodeState } from '../state/cluster-state.ts';
import { idsIn } from '../state/observe.ts';
import { CatchUpWatch } from './catch-up-watch.ts';
import { acceptsCut } from './cut-off-nodes.ts';
import type { LifecycleOptions } from './options.ts';

export interface ReadinessOptions extends LifecycleOptions {
  readonly state: ClusterState;
  /**
   * Set if the caller does not hold the cluster's lock, so that other commands may change the cluster meanwhile. `current` reads the
   * state file again; `waitForOtherCommands` waits until no other command holds the lock. `sendMissedTable` repeats a change of the network
   * that came before a node was listening.
   */
  readonly withoutLock?:
    | {
        readonly current: () => ClusterState;
        readonly waitForOtherCommands: () => Promise<void>;
        readonly sendMissedTable: () => Promise<void>;
      }
    | undefined;
  /** See `LaunchOptions`. */
  readonly onCutOff?: ((ids: readonly string[]) => void) | undefined;
  /** See `LaunchOptions`. */
  readonly awaitsLaterStarts?: boolean | undefined;
  readonly wanted: readonly string[];
  /** The nodes that this process has started. If one of them ends, waiting is over. */
  readonly started: readonly StartedNode[];
  /**
   * A time at which all of `wanted` were stopped, by performance.now(); null if they have kept running. A response that the leader got from a
   * follower before then came from the follower's old process, whose end the leader may not have noticed.
   */
  readonly stoppedAt: number | null;
  /** Where the logs ended before this start. An error quotes no earlier line. */
  readonly logStart?: LogPosition | undefined;
  readonly timeoutMs: number;
  /** True if the timeout begins again whenever a wanted follower makes progress in its catch-up. */
  readonly extendsOnProgress?: boolean;
}

const POLL_MS = 25;
/** How long a node may take to answer a status request, in ms. A node that is starting is slow. */
const STATUS_TIMEOUT_MS = 1_000;
/** The longer timeout after a poll has timed out without finding the leader. A paused node makes each poll take this long. */
const SLOW_STATUS_TIMEOUT_MS = 5_000;
/** How long to wait for the exit code of a process that is gone, in ms. */
const EXIT_CODE_WAIT_MS = 2_000;
/** How many lines of a failed node's log an error message shows. */
const LAST_LINES = 20;

/**
 * Returns the id of the leader. Throws `not_ready` or `port_taken`, with the node, the reason and the end of its log; and `interrupted` if
 * aborted.
 */
export async function waitUntilReady(initial: ReadinessOptions): Promise<string> {
  let deadlineMs = awakeNow() + initial.timeoutMs;
  const catchUps = new CatchUpWatch();
  let shownStep = '';
  const startedPids = new Map(initial.state.nodes.map(({ id, pid }) => [id, pid]));
  let client = new KvClient({ timeoutMs: STATUS_TIMEOUT_MS });
  let options = initial;
  let snapshot: ReadinessSnapshot = { leader: null, missing: [], statuses: [] };
  while (true) {
    if (options.signal?.aborted) throw new KvctlError('interrupted', 'interrupted while waiting for the nodes');
    await throwIfEnded(options, startedPids);
    // Another command may have restarted the leader meanwhile, so read its new pid.
    options = withCurrentState(options);
    await options.withoutLock?.sendMissedTable();
    const pollBeganAt = performance.now();
    const wasStuck = snapshot.leader !== null && whyStuck(snapshot.leader, snapshot.statuses) !== null;
    snapshot = await pollNodes(client, options, snapshot.leader);
    // A poll reports no errors, so a timeout shows only in its duration.
    const hasPollTimedOut = performance.now() - pollBeganAt >= 0.9 * STATUS_TIMEOUT_MS;
    if (snapshot.leader === null && hasPollTimedOut) client = new KvClient({ timeoutMs: SLOW_STATUS_TIMEOUT_MS });
    const cutOff = await findAcceptedCuts(client, options.state, snapshot.leader);
    // Without a leader that accepts writes, a node that is cut off still counts as missing.
    const excused = snapshot.leader?.phase === 'open' ? cutOff.filter((id) => options.wanted.includes(id)) : [];
    if (snapshot.leader !== null && snapshot.missing.every(({ id }) => excused.includes(id))) {
      await throwIfEnded(options, startedPids);
      if (excused.length > 0) options.onCutOff?.(excused);
      return snapshot.leader.node;
    }
    const awaited = snapshot.leader?.replicas.filter(({ node }) => initial.wanted.includes(node)) ?? [];
    const hasProgressed = catchUps.observe(awaited);
    if (hasProgressed && options.extendsOnProgress) deadlineMs = awakeNow() + options.timeoutMs;
    const step = describeStep(snapshot.leader, catchUps);
    if (step !== shownStep) options.onStep?.(step);
    shownStep = step;
    if (snapshot.leader === null && (await isLeaderless(options, snapshot.statuses))) {
      await throwIfStillLeaderless(client, options, startedPids);
      // Other commands may have worked until after the deadline, so look once more in any case.
      continue;
    }
    // A leader must be stuck in two polls in a row, because it can seem so for a moment during a first start.
    if (wasStuck) await throwIfStuck(options, snapshot);
    throwIfOnlyStuckAreMissing(options, snapshot);
    if (snapshot.leader?.phase !== 'open') await throwIfTooFewRun(options, snapshot.statuses);
    const leftMs = deadlineMs - awakeNow();
    const candidate = snapshot.leader?.phase === 'open' ? null : snapshot.leader;
    if (candidate !== null && cutOff.length > 0 && (leftMs <= 0 || isMajorityCutOff(options.state, cutOff)))
      throw noLeaderError(options.wanted, `${candidate.node} is cut off from ${list(cutOff)}`, { is_partitioned: true });
    if (leftMs <= 0) throw await timeoutError(options, snapshot, catchUps);
    await sleep(Math.min(POLL_MS, leftMs));
  }
}

/** Waits only until the wanted nodes respond, for a cluster that has no leader. Throws as `waitUntilReady` does. */
export async function waitUntilResponding(options: ReadinessOptions): Promise<void> {
  const { state, wanted, timeoutMs, signal } = options;
  const client = new KvClient({ timeoutMs: SLOW_STATUS_TIMEOUT_MS });
  const pids = new Map(state.nodes.map(({ id, pid }) => [id, pid]));
  let silent = state.nodes.filter(({ id }) => wanted.includes(id));
  const haveResponded = async (): Promise<boolean> => {
    await throwIfEnded(options, pids);
    // A member of a database that elects its leader serves no client until it has joined a majority.
    if (traitsOf(state.spec.store).successor === 'elected') silent = [];
    const statuses = await fetchStatuses(client, silent);
    silent = silent.filter(({ id }) => !statuses.some(({ node }) => node === id));
    return silent.length === 0;
  };
  await until(haveResponded, { withinMs: timeoutMs, everyMs: POLL_MS, signal });
  if (signal?.aborted) throw new KvctlError('interrupted', 'interrupted while waiting for the nodes');
  const [first] = silent;
  if (first !== undefined)
    throw await notReadyError(options, first.id, `expected ${first.id} to respond within ${timeoutMs / 1000} s (--wait-timeout)`, null);
}

/** What the nodes reported at one moment. */
interface ReadinessSnapshot {
  readonly leader: NodeStatus | null;
  /** The wanted nodes that are not ready yet. */
  readonly missing: readonly UnreadyNode[];
  readonly statuses: readonly NodeStatus[];
}

interface UnreadyNode {
  readonly id: string;
  readonly why: string;
  readonly stuck?: NodeStatus['stuck'];
}

/** Polls only the leader once one is known and past the phase `looking`; until then all nodes. */
async function pollNodes(client: KvClient, options: ReadinessOptions, known: NodeStatus | null): Promise<ReadinessSnapshot> {
  const { nodes } = options.state;
  const asked = known === null || known.phase === 'looking' ? nodes : nodes.filter(({ id }) => id === known.node);
  const askedAt = performance.now();
  const statuses = await fetchStatuses(client, asked);
  const leader = leaderOf(statuses);
  if (leader === null) return { leader, missing: options.wanted.map((id) => ({ id, why: 'no leader answers' })), statuses };
  return { leader, missing: unreadyNodes(leader, options, askedAt), statuses };
}

/** Returns the wanted nodes that are not ready yet, as the leader reported them when it was asked at `askedAt`. */
function unreadyNodes(leader: NodeStatus, { wanted, stoppedAt }: ReadinessOptions, askedAt: number): UnreadyNode[] {
  const sinceStoppedMs = stoppedAt === null ? Number.POSITIVE_INFINITY : askedAt - stoppedAt;
  return wanted.flatMap((id): UnreadyNode[] => {
    const isOpen = leader.phase === 'open';
    if (id === leader.node) return isOpen ? [] : [{ id, why: `it ${describePhase(leader)}` }];
    if (!isOpen) return [{ id, why: `leader ${leader.node} ${describePhase(leader)}` }];
    const link = leader.replicas.find(({ node }) => node === id);
    if (link === undefined) return [{ id, why: `leader ${leader.node} does not know it` }];
    // `silent_ms` is the time since the follower's last response. A response from before the stop came from its old process.
    const hasNotResponded = link.silent_ms === null || link.silent_ms > sinceStoppedMs;
    if (hasNotResponded) return [{ id, why: `it has not answered leader ${leader.node} yet` }];
    if (link.stuck !== undefined) return [{ id, why: link.stuck.finding, stuck: link.stuck }];
    // A database's replica that responds may count as not up until it has caught up.
    if (!link.is_up && link.connecting_ms === undefined) return [{ id, why: 'the leader does not reach it' }];
    return isStreaming(link) ? [] : [{ id, why: 'it has not caught up yet' }];
  });
}

const PHASES: Readonly<Record<Exclude<NodeStatus['phase'], 'open'>, string>> = {
  looking: 'is contacting the other nodes',
  fencing: 'is collecting votes and missing writes',
  installing: 'is taking over as leader',
  deposed: 'was replaced as leader',
  following: 'is a follower',
};

function describePhase({ phase, waiting_for: waitingFor }: NodeStatus): string {
  const now = phase === 'open' ? 'accepts writes' : PHASES[phase];
  return waitingFor === null ? now : `${now}: ${waitingFor}`;
}

function describeStep(leader: NodeStatus | null, catchUps: CatchUpWatch): string {
  if (leader === null) return '';
  if (leader.phase !== 'open') return `${leader.node} ${describePhase(leader)}`;
  const streaming = leader.replicas.filter(isStreaming).length;
  const summary = `leader ${leader.node} accepts writes, ${streaming} of ${leader.replicas.length} followers have caught up`;
  const [slowest] = leader.replicas
    .filter((replica) => catchUps.describe(replica) !== null)
    .sort((a, b) => (b.lag_records ?? 0) - (a.lag_records ?? 0));
  return slowest === undefined ? summary : `${summary}; ${slowest.node} ${catchUps.describe(slowest)}`;
}

/**
 * Returns the status of each node that responds, without nodes of another cluster that now have the same port. Only nodes that
 * listen are asked, because failed requests take processor time, which the nodes need to start.
 */
async function fetchStatuses(client: KvClient, nodes: readonly NodeState[]): Promise<NodeStatus[]> {
  const ask = async ({ port, url }: NodeState) => ((await isListening(port)) ? client.status(url).catch(() => null) : null);
  const statuses = await Promise.all(nodes.map(ask));
  return statuses.filter((status, index): status is NodeStatus => {
    const pid = nodes[index]?.pid ?? null;
    return status !== null && (pid === null || status.pid === pid);
  });
}

/**
 * Returns true if every running process has reported that it follows. Then no node will become leader by itself, and waiting is useless.
 */
async function isLeaderless(options: ReadinessOptions, statuses: readonly NodeStatus[]): Promise<boolean> {
  if (statuses.length === 0 || traitsOf(options.state.spec.store).successor === 'elected') return false;
  // With automatic failover, a node may still take over, unless every node reports why it cannot.
  if (statuses.some(({ failover }) => failover && failover.waiting_for === null)) return false;
  return haveAllResponded(options.state, statuses);
}

/** Throws `not_ready` if the node that tries to lead needs an operator. The advice depends on all running nodes, so it waits for them. */
async function throwIfStuck({ state, wanted }: ReadinessOptions, { leader, statuses }: ReadinessSnapshot): Promise<void> {
  // `born_at` is null during the first start, in which a leader only has to wait for the other nodes.
  if (leader === null || state.born_at === null) return;
  const why = whyStuck(leader, statuses);
  if (why === null || !(await haveAllResponded(state, statuses))) return;
  const { id: node, log } = state.nodes.find(({ id }) => id === leader.node) as NodeState;
  // A leader that has lost its data finds other data on its followers. That error must not have `is_leaderless`, with which `restart
  // --purge --force` would succeed: programs rely on its exit code 4.
  const detail = findsOtherData(leader, statuses) ? { node, log, exit_code: null } : { is_leaderless: true };
  throw noLeaderError(wanted, why, detail);
}

/** Throws `not_ready`, with the repair, once all nodes are ready except replicas that will never catch up. */
function throwIfOnlyStuckAreMissing({ state }: ReadinessOptions, { missing }: ReadinessSnapshot): void {
  if (missing.length === 0 || missing.some(({ stuck }) => stuck === undefined)) return;
  const repairs = missing.map(({ stuck }) => decodePlans(stuck?.next ?? []));
  // One replica gets all its alternative repairs. Several get one plan, which joins the first repair of each.
  const firstRepairs = repairs.flatMap((alternatives) => alternatives[0] ?? []);
  const next = repairs.length === 1 ? repairs.flat() : [firstRepairs];
  const { id: node, log } = state.nodes.find(({ id }) => id === missing[0]?.id) as NodeState;
  const detail = { node, log, exit_code: null, missing: missing.map(({ id }) => id) };
  throw new KvctlError('not_ready', missing.map(({ why }) => why).join('; '), detail).shownAt(commandsFor(state), next);
}

/** Returns the nodes that run and respond, but that a cut which this start accepts separates from the leader (cut-off-nodes.ts). */
async function findAcceptedCuts(client: KvClient, state: ClusterState, leader: NodeStatus | null): Promise<string[]> {
  if (leader === null) return [];
  const accepted = state.nodes.filter(({ id }) => id !== leader.node && acceptsCut(state, leader.node, id));
  if (accepted.length === 0) return [];
  const cuts = await fetchCuts(state, leader);
  const separated = accepted.filter(({ id }) => cuts.includes(id));
  return (await fetchStatuses(client, separated)).map(({ node }) => node);
}

/** Returns true if these cuts leave the node that tries to lead no majority, and no failover can replace it. Waiting is then useless. */
function isMajorityCutOff(state: ClusterState, cutOff: readonly string[]): boolean {
  if (failoverMsOf(state) > 0 || traitsOf(state.spec.store).hasGateway) return false;
  return state.nodes.length - cutOff.length < majorityOf(state.nodes.length);
}

/**
 * Throws `not_ready` if too few nodes run to choose a leader. Other commands may be starting nodes, so it first lets them finish. If they
 * have started one, the wait goes on, because a further command may be waiting for the lock.
 */
async function throwIfTooFewRun(options: ReadinessOptions, statuses: readonly NodeStatus[]): Promise<void> {
  const { state, withoutLock, awaitsLaterStarts, wanted } = options;
  if (withoutLock === undefined || awaitsLaterStarts || statuses.length === 0 || traitsOf(state.spec.store).successor === 'any') return;
  // Nodes without data must hear from every other node, because one of those may have the data.
  const needed = statuses.every(({ is_blank: isBlank }) => isBlank) ? state.nodes.length : majorityOf(state.nodes.length);
  const areTooFewUp = async (current: ClusterState): Promise<boolean> => {
    const running = idsIn(await observeNodes(current), 'running');
    // A node that runs and has not responded yet is starting.
    return running.length < needed && running.every((id) => statuses.some(({ node }) => node === id));
  };
  if (!(await areTooFewUp(state))) return;
  await withoutLock.waitForOtherCommands();
  if (await areTooFewUp(withoutLock.current())) throw noLeaderError(wanted, null, { lacks_majority: true });
}

/** @param why a reason that the diagnosis does not give; null if there is none */
export function noLeaderError(wanted: readonly string[], why: string | null, detail: ErrorDetail): KvctlError {
  const failure = notReadyText(wanted);
  const cause = why === null ? undefined : `there is no leader, because ${why}`;
  const text = {
    message: `${failure}: ${cause ?? 'there is no leader'}`,
    outline: { lacks: 'leader' as const, failure, ...(cause && { cause }) },
  };
  return new KvctlError('not_ready', text, { missing: wanted, ...detail });
}

function notReadyText(ids: readonly string[]): string {
  return `${ids.join(', ')} started, but ${ids.length === 1 ? 'is' : 'are'} not ready`;
}

async function haveAllResponded(cluster: ClusterState, statuses: readonly NodeStatus[]): Promise<boolean> {
  const running = (await observeNodes(cluster)).filter(({ state }) => state === 'running');
  return running.length > 0 && running.every(({ node }) => statuses.some((status) => status.node === node.id));
}

function withCurrentState(options: ReadinessOptions): ReadinessOptions {
  return options.withoutLock === undefined ? options : { ...options, state: options.withoutLock.current() };
}

/** Throws if a started node has exited, unless another command has restarted it meanwhile. The new process is then awaited. */
async function throwIfEnded(options: ReadinessOptions, startedPids: ReadonlyMap<string, number | null>): Promise<void> {
  for (const { id, exit } of options.started) {
    const end = await exit();
    if (end === null) continue;
    await options.withoutLock?.waitForOtherCommands();
    const pid = withCurrentState(options).state.nodes.find((node) => node.id === id)?.pid ?? null;
    if (pid !== null && pid !== startedPids.get(id)) continue;
    throw await notReadyError(options, id, `node ${id} ${endText(end)} before it was ready`, end.exitCode);
  }
}

/** A container that was removed has neither a signal nor an exit code. */
function endText({ signal, exitCode }: NodeExit): string {
  if (signal !== null) return `ended by ${signal}`;
  return exitCode === null ? 'ended' : `ended with exit code ${exitCode}`;
}

/** Another command may have stopped the leader and be about to start it again, so this waits for other commands first. */
async function throwIfStillLeaderless(
  client: KvClient,
  options: ReadinessOptions,
  startedPids: ReadonlyMap<string, number | null>,
): Promise<void> {
  await throwIfEnded(options, startedPids);
  await options.withoutLock?.waitForOtherCommands();
  const now = withCurrentState(options);
  const statuses = await fetchStatuses(client, now.state.nodes);
  if (await isLeaderless(now, statuses)) throw await leaderlessError(now, startedPids, statuses);
}

async function leaderlessError(
  options: ReadinessOptions,
  startedPids: ReadonlyMap<string, number | null>,
  statuses: readonly NodeStatus[],
): Promise<KvctlError> {
  const wasStartedHere = (id: string) => options.started.some((node) => node.id === id);
  // The end of a process may not have been reported yet. How it ended says more than that it is missing, so wait a little for it.
  const areStartedNodesAlive = async () => {
    await throwIfEnded(options, startedPids);
    return !(await observeNodes(options.state)).some(({ node, state }) => state === 'stopped' && wasStartedHere(node.id));
  };
  await until(areStartedNodesAlive, { withinMs: EXIT_CODE_WAIT_MS, everyMs: POLL_MS });
  const doAllRun = (await observeNodes(options.state)).every(({ state }) => state === 'running');
  // If all nodes are blank, the first one says why it does not start a new cluster.
  const why = doAllRun && statuses.every(({ is_blank }) => is_blank) ? statuses[0]?.waiting_for : null;
  return noLeaderError(options.wanted, why ?? null, { is_leaderless: true });
}

async function timeoutError(options: ReadinessOptions, snapshot: ReadinessSnapshot, catchUps: CatchUpWatch): Promise<KvctlError> {
  const { leader, missing, statuses } = snapshot;
  // The error explains one node. Without a leader, all wanted nodes are missing, so a node that does not respond is preferred.
  const silent = leader === null ? options.wanted.find((id) => !statuses.some(({ node }) => node === id)) : undefined;
  const first = silent === undefined ? (missing[0] as UnreadyNode) : { id: silent, why: 'it does not answer' };
  const names = missing.map(({ id }) => id).join(', ');
  const seconds = options.timeoutMs / 1000;
  const option = nameOption(options.state.name);
  const expected = `expected ${names} to be ready within ${seconds} s (--wait-timeout), but ${first.id} is not`;
  const { log } = options.state.nodes.find(({ id }) => id === first.id) as NodeState;
  if ((await fetchCuts(options.state, leader)).includes(first.id)) {
    const finding = `${expected}: it runs, but is cut off from the leader`;
    const message = `${finding}; ${suggest('heal', option)} connects them`;
    return new KvctlError(
      'not_ready',
      { message, finding, next: [[{ kind: 'heal', nodes: [] }]] },
      { node: first.id, exit_code: null, log },
    );
  }
  const waitingFor = await fetchWaitingFor(options.state, first.id);
  // The diagnosis explains why a node that responds has no leader. Only its log can explain why a node does not respond.
  if (leader?.phase !== 'open' && silent === undefined) {
    const { message, detail } = await notReadyError(options, first.id, `${expected}: ${waitingFor ?? first.why}`, null);
    const failure = `${notReadyText(missing.map(({ id }) => id))} after ${seconds} s (--wait-timeout)`;
    return new KvctlError(
      'not_ready',
      { message, outline: options.state.born_at === null ? undefined : { lacks: 'leader', failure } },
      detail,
    );
  }
  if (waitingFor !== null) return notReadyError(options, first.id, `${expected}: ${waitingFor}`, null);
  const link = leader?.replicas.find(({ node }) => node === first.id);
  const lag = link === undefined ? null : catchUps.describe(link);
  if (lag === null) return notReadyError(options, first.id, `${expected}: ${first.why}`, null);
  // The node is catching up. If progress extends the timeout, then the timeout means that the catch-up has stalled.
  if (options.extendsOnProgress)
    return notReadyError(options, first.id, `${expected}: it ${lag}, and the leader has reported no progress in that time`, null);
  // A fixed timeout was only too short for the catch-up. The node is healthy, so the message omits the end of its log.
  const finding = `${expected}: it ${lag}`;
  const message = `${finding}\nthe catch-up continues: ${suggest('parity --wait 10m', option)} waits for it`;
  return new KvctlError('not_ready', { message, finding }, { node: first.id, exit_code: null, log });
}

/** Returns what the node itself says that it waits for; null if it says nothing. */
async function fetchWaitingFor({ nodes }: ClusterState, id: string): Promise<string | null> {
  const asked = nodes.filter((node) => node.id === id);
  const [status] = await fetchStatuses(new KvClient({ timeoutMs: STATUS_TIMEOUT_MS }), asked);
  return status?.waiting_for ?? null;
}

/** Returns the nodes from which a partition separates the leader; none if it does not respond. */
async function fetchCuts(state: ClusterState, leader: NodeStatus | null): Promise<readonly string[]> {
  // A gateway does not have this field.
  if (leader?.cut_from !== undefined) return leader.cut_from;
  // A busy leader may have missed the last poll.
  const url = state.nodes.find((node) => (leader === null ? node.role === 'leader' : node.id === leader.node))?.url;
  if (url === undefined) return [];
  // The first administrative call loads code, which takes a busy machine a while.
  return new KvClient({ ...accessTo(state), timeoutMs: SLOW_STATUS_TIMEOUT_MS }).network(url).then(cutsIn, () => []);
}

async function notReadyError(
  { state, logStart, engines }: ReadinessOptions,
  id: string,
  what: string,
  exitCode: number | null,
): Promise<KvctlError> {
  const node = state.nodes.find((item) => item.id === id) as NodeState;
  const driver = await driverOf(state, engines);
  const { tails } = await driver.logs(state, [id], LAST_LINES, logStart);
  const reason = await driver.explainNotReady?.(state);
  const advice = reason ? `\n${reason}` : '';
  const logLines = tails.flat().map(renderLogLine);
  const tail =
    logLines.length === 0
      ? `its log ${node.log} has no line of this start`
      : `the end of its log, ${node.log}:\n${logLines.map((line) => `  ${line}`).join('\n')}`;
  // Databases use other exit codes for a port that is taken, but all of them log these words.
  const hasLoggedPortInUse = exitCode !== null && logLines.some((line) => /address already in use/i.test(line));
  const isTaken = exitCode === NODE_EXIT_PORT_TAKEN || hasLoggedPortInUse;
  const hint = isTaken ? ephemeralPortHint(node.port) : '';
  return new KvctlError(isTaken ? 'port_taken' : 'not_ready', `${what}; ${tail}${advice}${hint}`, {
    node: id,
    exit_code: exitCode,
    log: node.log,
  });
}
