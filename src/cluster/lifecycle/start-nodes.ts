/** The steps that `up` and `restart` share: to start nodes, to wait until they are ready, and to record the result in the state file. */

import type { ProcessIdentity } from '../../io/host/types.ts';
import { thisMachine } from '../../io/process.ts';
import { awakeNow } from '../../io/suspension.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { traitsOf } from '../../traits/traits.ts';
import { tailLog } from '../drivers/log-files.ts';
import { requireFreePorts } from '../drivers/ports.ts';
import { driverOf, observeNodes } from '../drivers/select-driver.ts';
import { failoverMsOf } from '../inspect/cluster-ref.ts';
import { waitForLeader } from '../inspect/leader.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { nameOption } from '../spec/names.ts';
import { withNetworkInForce, withTable } from '../spec/network-table.ts';
import { planOf } from '../spec/node-plan.ts';
import { type ClusterState, nodeIdsOf, withBehind, withLeader, withProcess } from '../state/cluster-state.ts';
import { idsIn, lacksGateway, type ObservedNode } from '../state/observe.ts';
import type { ClusterPaths } from '../state/paths.ts';
import { writeState } from '../state/state-file.ts';
import { withThisProtocol } from './change-protocol.ts';
import { enforcersOf, withoutStarting } from './cut-off-nodes.ts';
import { DEFAULT_WAIT_MS, type LaunchOptions, stepTimeoutOf } from './options.ts';
import { type ReadinessOptions, waitUntilReady } from './readiness.ts';

export const LEADER_POLL_MS = 100;
/** After a node fails to start, wait this long for the others before reporting the error. */
export const SURVIVORS_READY_TIMEOUT_MS = 8_000;

/** `wanted` has the ids of the nodes that must become ready; `started` has only the processes that this command has launched. */
export type Started = Pick<ReadinessOptions, 'state' | 'wanted' | 'started' | 'stoppedAt' | 'logStart'>;

/** Starts the nodes and records each process in the state file at once. */
export async function startNodes(
  recorded: ClusterState,
  wanted: readonly string[],
  paths: ClusterPaths,
  options: LaunchOptions,
): Promise<Started> {
  const planned = await withThisProtocol(recorded, paths, options.engines);
  const { signal, onStep, entry, environment = {}, network } = options;
  const withNetwork = network === undefined ? withNetworkInForce(planned) : withTable(planned, network(), planned.spec.seed);
  const plan = planOf(withNetwork, paths);
  let state: ClusterState = { ...withNewProcesses(planned, wanted, withNetwork.cut !== undefined), machine: thisMachine() };
  const nodes = plan.nodes
    .filter(({ id }) => wanted.includes(id))
    .map((node) => ({ ...node, environment: { ...node.environment, ...environment[node.id] } }));
  const driver = await driverOf(planned, options.engines);
  // With a timeout of 0, a port that is taken fails the start at once.
  await requireFreePorts(driver.portsToStart?.(planned, nodes) ?? nodes.map(({ port }) => port), 0, portHint(planned));
  onStep?.(`starting ${wanted.join(', ') || 'the process in front of the database'}`);
  const onStarted = (id: string, identity: ProcessIdentity) => {
    state = withProcess(state, id, identity);
    writeState(paths, state);
  };
  // The last moment at which the nodes were still stopped. What the leader heard from them earlier came from their old processes.
  const stoppedAt = performance.now();
  const logStart = { atMs: Date.now(), sizes: new Map(planned.nodes.map((node) => [node.id, tailLog(node, 0).size])) };
  const timeoutMs = stepTimeoutOf(options);
  const started = await driver.start({ state: withNetwork, paths, nodes, entry, timeoutMs, signal, onStep, onStarted });
  // A container has no pid, so `onStarted` has not written the state.
  if (planned.target === 'compose' && (planned.behind !== undefined || state.starting !== undefined)) writeState(paths, state);
  return { state, wanted, started, stoppedAt, logStart };
}

/** Returns the state after the start of these nodes, whose new processes have the whole table of the network. */
function withNewProcesses(state: ClusterState, wanted: readonly string[], isPartitioned: boolean): ClusterState {
  const { hasGateway } = traitsOf(state.spec.store);
  if (hasGateway && state.gateway !== undefined && !lacksGateway(state)) return state;
  const ids = hasGateway ? nodeIdsOf(state) : wanted;
  const behind = state.behind?.filter((id) => !ids.includes(id)) ?? [];
  const { starting: others = [] } = withoutStarting(state, ids);
  const starting = isPartitioned ? [...others, ...enforcersOf(state, ids)] : others;
  return omitUndefined<ClusterState>({ ...withBehind(state, behind), starting: starting.length === 0 ? undefined : starting });
}

/** Starts the gateway of a database whose nodes run, and returns those nodes as `wanted`. */
export async function startGateway(
  state: ClusterState,
  observed: readonly ObservedNode[],
  paths: ClusterPaths,
  options: LaunchOptions,
): Promise<Started> {
  // The driver starts a missing gateway with any start of nodes, even of none.
  const started = await startNodes(state, [], paths, options);
  return { ...started, wanted: idsIn(observed, 'running') };
}

/**
 * Waits until the started nodes are ready, and returns the id of the leader.
 * @param withoutLock given by a caller that has released the cluster's lock, so that the wait notices what other commands change meanwhile
 */
export function untilReady(started: Started, options: LaunchOptions, withoutLock?: ReadinessOptions['withoutLock']): Promise<string> {
  const { engines, waitTimeoutMs, signal, onStep, onCutOff, awaitsLaterStarts } = options;
  // The default timeout begins again while a follower makes progress in its catch-up. A timeout that the caller has set is fixed.
  const timeout = { timeoutMs: waitTimeoutMs ?? DEFAULT_WAIT_MS, extendsOnProgress: waitTimeoutMs === undefined };
  return waitUntilReady({ ...started, withoutLock, ...timeout, engines, signal, onStep, onCutOff, awaitsLaterStarts });
}

/** Writes the leader into the state file, and after the first start also `born_at`, the time at which the cluster was first ready. */
export function recordReady(state: ClusterState, leader: string, paths: ClusterPaths): ClusterState {
  const ready = { ...withLeader(withoutStarting(state, nodeIdsOf(state)), leader), born_at: state.born_at ?? new Date().toISOString() };
  writeState(paths, ready);
  return ready;
}

/** After a node has failed, waits until the others are ready, so that the next command finds them and their leader. */
export async function waitForSurvivors(
  { state, wanted, stoppedAt }: Pick<Started, 'state' | 'wanted' | 'stoppedAt'>,
  deadlineMs: number,
  { engines, signal, onStep }: LaunchOptions,
): Promise<void> {
  // Deadlines use `awakeNow()`, which stands still while this process is suspended, as after Ctrl-Z. `stoppedAt` is a time of
  // `performance.now()`, which goes on meanwhile, so the two must not be compared.
  const untilMs = Math.min(deadlineMs, awakeNow() + SURVIVORS_READY_TIMEOUT_MS);
  const leftMs = () => Math.max(0, untilMs - awakeNow());
  const isLeaderRunning = (await observeNodes(state)).some((item) => item.node.role === 'leader' && item.state === 'running');
  // Without failover, no other node takes the leader's place.
  if (!isLeaderRunning && failoverMsOf(state) === 0) return;
  onStep?.('a node failed: waiting until the others are ready');
  const found = await waitForLeader(state, {
    during: 'start',
    withinMs: leftMs(),
    timeoutMs: leftMs(),
    everyMs: LEADER_POLL_MS,
    signal,
  }).catch(() => null);
  if (found?.leader?.phase !== 'open' || leftMs() === 0) return;
  const others = idsIn(await observeNodes(state), 'running').filter((id) => wanted.includes(id));
  await waitUntilReady({ state, wanted: others, started: [], stoppedAt, timeoutMs: leftMs(), engines, signal, onStep }).catch(() => null);
}

export function isNotReady(error: unknown): boolean {
  return error instanceof KvctlError && error.code === 'not_ready';
}

/** Returns when the nodes have to be ready, by awakeNow(). */
export function deadlineOf({ waitTimeoutMs = DEFAULT_WAIT_MS }: LaunchOptions): number {
  return awakeNow() + waitTimeoutMs;
}

/** Returns the advice for a port that is taken; null for etcd, whose data name the ports, so that it cannot move. */
function portHint({ name, spec }: ClusterState): string | null {
  if (traitsOf(spec.store).storesPorts) return null;
  return `move the stopped cluster with its data: ${suggest('up --port PORT', nameOption(name))}`;
}
