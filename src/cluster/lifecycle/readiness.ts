/**
 * Waits until nodes are ready: the leader accepts writes, and followers have caught up and receive new writes at once. As soon as the
 * leader is known, only it is asked: it knows about all nodes, and the others are busy starting.
 */

import { traitsOf } from '../../databases/traits.ts';
import { isListening } from '../../io/listening.ts';
import { sleep, until } from '../../io/wait.ts';
import { KvctlError, NODE_EXIT_PORT_TAKEN } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import type { DriverOptions, NodeExit, StartedNode } from '../drivers/driver.ts';
import { renderLogLine } from '../drivers/log-lines.ts';
import { driverOf, observeNodes } from '../drivers/select-driver.ts';
import { adviceOnLeader } from '../inspect/advice.ts';
import { accessTo } from '../inspect/cluster-ref.ts';
import { whyStuck } from '../inspect/leader.ts';
import { leaderOf } from '../inspect/leader-rules.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterState, NodeState } from '../state/state-file.ts';

export interface ReadinessOptions extends DriverOptions {
  readonly state: ClusterState;
  /**
   * Set if the caller does not hold the cluster's lock, so that other commands may change the cluster meanwhile. `current` reads the
   * state file again; `afterOthers` waits until no other command is at work.
   */
  readonly shared?: { readonly current: () => ClusterState; readonly afterOthers: () => Promise<void> } | undefined;
  readonly wanted: readonly string[];
  /** The nodes that this process has started. If one of them ends, waiting is over. */
  readonly started: readonly StartedNode[];
  /**
   * When none of `wanted` was running, by performance.now(); null if they have been running. An answer that the leader got from a
   * follower before then came from the follower's old process, whose end the leader may not have noticed.
   */
  readonly stoppedAt: number | null;
  readonly timeoutMs: number;
}

const POLL_MS = 25;
/** How long a node may take to answer a status request, in ms. A node that is starting is slow. */
const ANSWER_MS = 1_000;
/** How long to wait for the exit code of a process that is gone, in ms. */
const END_MS = 2_000;
/** How many lines of a failed node's log an error message shows. */
const LAST_LINES = 20;

/** Throws `not_ready` or `port_taken`, with the node, the reason and the end of its log; and `interrupted` if aborted. */
export async function waitUntilReady(initial: ReadinessOptions): Promise<string> {
  const deadlineMs = performance.now() + initial.timeoutMs;
  const startedPids = new Map(initial.state.nodes.map(({ id, pid }) => [id, pid]));
  const client = new KvClient({ timeoutMs: ANSWER_MS });
  let options = initial;
  let look: Look = { leader: null, missing: [], answers: [] };
  while (true) {
    if (options.signal?.aborted) throw new KvctlError('interrupted', 'interrupted while waiting for the nodes');
    await throwIfEnded(options, startedPids);
    // Another command may have restarted the leader meanwhile, so read its new pid.
    options = refreshed(options);
    const stepBefore = describeStep(look.leader);
    look = await lookAgain(client, options, look.leader);
    if (look.leader !== null && look.missing.length === 0) {
      await throwIfEnded(options, startedPids);
      return look.leader.node;
    }
    const step = describeStep(look.leader);
    if (step !== stepBefore) options.onStep?.(step);
    if (look.leader === null && (await isLeaderless(options, look.answers))) {
      await throwIfStillLeaderless(client, options, startedPids);
      // Other commands may have worked until after the deadline, so look once more in any case.
      continue;
    }
    await throwIfStuck(options, look);
    const leftMs = deadlineMs - performance.now();
    if (leftMs <= 0) throw await tooLate(options, look);
    await sleep(Math.min(POLL_MS, leftMs));
  }
}

/** What the nodes answered at one moment. */
interface Look {
  readonly leader: NodeStatus | null;
  /** The wanted nodes that are not ready yet. */
  readonly missing: readonly Missing[];
  readonly answers: readonly NodeStatus[];
}

interface Missing {
  readonly id: string;
  readonly why: string;
}

/** Asks only the leader once it has enough nodes, else all nodes. */
async function lookAgain(client: KvClient, options: ReadinessOptions, known: NodeStatus | null): Promise<Look> {
  const { nodes } = options.state;
  const asked = known === null || known.phase === 'looking' ? nodes : nodes.filter(({ id }) => id === known.node);
  const askedAt = performance.now();
  const answers = await askAll(client, asked);
  const leader = leaderOf(answers);
  if (leader === null) return { leader, missing: options.wanted.map((id) => ({ id, why: 'no leader answers' })), answers };
  return { leader, missing: missingOf(leader, options, askedAt), answers };
}

/** Returns the wanted nodes that are not ready yet, as the leader reported them when it was asked at `askedAt`. */
function missingOf(leader: NodeStatus, { wanted, stoppedAt }: ReadinessOptions, askedAt: number): Missing[] {
  const sinceStoppedMs = stoppedAt === null ? Number.POSITIVE_INFINITY : askedAt - stoppedAt;
  return wanted.flatMap((id): Missing[] => {
    const isOpen = leader.phase === 'open';
    if (id === leader.node) return isOpen ? [] : [{ id, why: `it ${progressOf(leader)}` }];
    if (!isOpen) return [{ id, why: `leader ${leader.node} ${progressOf(leader)}` }];
    const link = leader.replicas.find(({ node }) => node === id);
    if (link === undefined) return [{ id, why: `leader ${leader.node} does not know it` }];
    if (link.silent_ms === null || link.silent_ms > sinceStoppedMs) return [{ id, why: `it has not answered leader ${leader.node} yet` }];
    return link.link === 'stream' && link.is_up
      ? []
      : [{ id, why: link.is_up ? 'it has not caught up yet' : 'the leader does not reach it' }];
  });
}

const PHASES: Readonly<Record<Exclude<NodeStatus['phase'], 'open'>, string>> = {
  looking: 'is contacting the other nodes',
  fencing: 'is collecting votes and missing writes',
  installing: 'is taking over as leader',
  deposed: 'was replaced as leader',
  following: 'is a follower',
};

function progressOf({ phase, waiting_for: waitingFor }: NodeStatus): string {
  const now = phase === 'open' ? 'accepts writes' : PHASES[phase];
  return waitingFor === null ? now : `${now}: ${waitingFor}`;
}

function describeStep(leader: NodeStatus | null): string {
  if (leader === null) return '';
  if (leader.phase !== 'open') return `${leader.node} ${progressOf(leader)}`;
  const streaming = leader.replicas.filter(({ link, is_up }) => link === 'stream' && is_up).length;
  return `leader ${leader.node} accepts writes, ${streaming} of ${leader.replicas.length} followers have caught up`;
}

/**
 * Returns the status of each node that answers, without nodes of another cluster that now have the same port. Only nodes that
 * listen are asked, because failed requests take processor time, which the nodes need to start.
 */
async function askAll(client: KvClient, nodes: readonly NodeState[]): Promise<NodeStatus[]> {
  const ask = async ({ port, url }: NodeState) => ((await isListening(port)) ? client.status(url).catch(() => null) : null);
  const answers = await Promise.all(nodes.map(ask));
  return answers.filter((answer, index) => {
    const pid = nodes[index]?.pid ?? null;
    return answer !== null && (pid === null || answer.pid === pid);
  }) as NodeStatus[];
}

/**
 * Returns true if every running process has answered that it follows. Then no node will become leader by itself, and waiting is useless.
 */
async function isLeaderless(options: ReadinessOptions, answers: readonly NodeStatus[]): Promise<boolean> {
  if (answers.length === 0 || traitsOf(options.state.spec.store).successor === 'elected') return false;
  // With failover another node takes over, unless they say why they cannot.
  if (answers.some(({ failover }) => failover && failover.waiting_for === null)) return false;
  return haveAllAnswered(options.state, answers);
}

/** Throws `not_ready` if the node that tries to lead needs an operator. The advice depends on all running nodes, so it waits for them. */
async function throwIfStuck({ state, wanted }: ReadinessOptions, { leader, answers }: Look): Promise<void> {
  const why = leader === null || state.born_at === null ? null : whyStuck(leader, answers);
  if (why === null || !(await haveAllAnswered(state, answers))) return;
  const message = `${wanted.join(', ')} started, but there is no leader, because ${why}: ${await adviceOnLeader(state)}`;
  throw new KvctlError('not_ready', message, { missing: wanted, is_leaderless: true });
}

async function haveAllAnswered(cluster: ClusterState, answers: readonly NodeStatus[]): Promise<boolean> {
  const running = (await observeNodes(cluster)).filter(({ state }) => state === 'running');
  return running.length > 0 && running.every(({ node }) => answers.some((answer) => answer.node === node.id));
}

function refreshed(options: ReadinessOptions): ReadinessOptions {
  return options.shared === undefined ? options : { ...options, state: options.shared.current() };
}

/** A process that another command has replaced meanwhile ended as it should; then its successor is waited for. */
async function throwIfEnded(options: ReadinessOptions, startedPids: ReadonlyMap<string, number | null>): Promise<void> {
  for (const { id, exit } of options.started) {
    const end = await exit();
    if (end === null) continue;
    await options.shared?.afterOthers();
    const pid = refreshed(options).state.nodes.find((node) => node.id === id)?.pid ?? null;
    if (pid !== null && pid !== startedPids.get(id)) continue;
    throw await notReady(options, id, `node ${id} ${endText(end)} before it was ready`, end.exitCode);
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
  await options.shared?.afterOthers();
  const now = refreshed(options);
  if (await isLeaderless(now, await askAll(client, now.state.nodes))) throw await leaderless(now, startedPids);
}

async function leaderless(options: ReadinessOptions, startedPids: ReadonlyMap<string, number | null>): Promise<KvctlError> {
  const isOurs = (id: string) => options.started.some((node) => node.id === id);
  // The end of a process may not have been reported yet. How it ended says more than that it is missing, so wait a little for it.
  const haveNoneEnded = async () => {
    await throwIfEnded(options, startedPids);
    return !(await observeNodes(options.state)).some(({ node, state }) => state === 'stopped' && isOurs(node.id));
  };
  await until(haveNoneEnded, { withinMs: END_MS, everyMs: POLL_MS });
  const absent = (await observeNodes(options.state)).filter(({ state }) => state !== 'running');
  const list = absent.map(({ node, state }) => `${node.id} (${state})`).join(', ');
  const help = await adviceOnLeader(options.state);
  const advice = absent.length === 0 ? help : `expected a leader, which must be among ${list}: ${help}`;
  const message = `${options.wanted.join(', ')} started, but all running nodes are followers: ${advice}`;
  return new KvctlError('not_ready', message, { missing: options.wanted, is_leaderless: true });
}

async function tooLate(options: ReadinessOptions, { leader, missing, answers }: Look): Promise<KvctlError> {
  const silent = options.wanted.find((id) => leader === null && !answers.some(({ node }) => node === id));
  const first = silent === undefined ? (missing[0] as Missing) : { id: silent, why: 'it does not answer' };
  const names = missing.map(({ id }) => id).join(', ');
  const seconds = options.timeoutMs / 1000;
  const why = (await isCutOff(options.state, first.id, leader))
    ? `it runs, but is cut off from the leader; ${suggest('heal', nameOption(options.state.name))} connects them`
    : ((await waitsFor(options.state, first.id)) ?? first.why);
  return notReady(
    options,
    first.id,
    `expected ${names} to be ready within ${seconds} s (--wait-timeout), but ${first.id} is not: ${why}`,
    null,
  );
}

/** Returns what the node itself says that it waits for; null if it says nothing. */
async function waitsFor({ nodes }: ClusterState, id: string): Promise<string | null> {
  const asked = nodes.filter((node) => node.id === id);
  const [answer] = await askAll(new KvClient({ timeoutMs: ANSWER_MS }), asked);
  return answer?.waiting_for ?? null;
}

async function isCutOff(state: ClusterState, id: string, leader: NodeStatus | null): Promise<boolean> {
  const url = state.nodes.find((node) => node.id === leader?.node)?.url;
  if (url === undefined) return false;
  // The first administrative call loads code, which takes a busy machine a while.
  const network = await new KvClient({ ...accessTo(state), timeoutMs: 5 * ANSWER_MS }).network(url).catch(() => null);
  const link = network?.nodes[id];
  return link !== undefined && (link.is_partitioned || link.one_way !== null);
}

async function notReady({ state }: ReadinessOptions, id: string, what: string, exitCode: number | null): Promise<KvctlError> {
  const node = state.nodes.find((item) => item.id === id) as NodeState;
  const { tails } = await (await driverOf(state)).logs(state, [id], LAST_LINES);
  const words = tails.flat().map(renderLogLine);
  const tail =
    words.length === 0
      ? `its log ${node.log} is empty`
      : `the end of its log, ${node.log}:\n${words.map((line) => `  ${line}`).join('\n')}`;
  // A database has an exit code of its own for it, and all of them these words.
  const isTaken = exitCode === NODE_EXIT_PORT_TAKEN || (exitCode !== null && words.some((line) => /address already in use/i.test(line)));
  return new KvctlError(isTaken ? 'port_taken' : 'not_ready', `${what}; ${tail}`, {
    node: id,
    exit_code: exitCode,
    log: node.log,
  });
}
