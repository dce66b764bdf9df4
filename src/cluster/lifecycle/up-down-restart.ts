/**
 * Starts, stops and restarts clusters. Both the command line and the experiments call these functions. A driver (drivers/) runs the
 * nodes as processes or as containers.
 *
 * There is no daemon. Each call takes the cluster's lock, compares the state file with what is running, and only then acts.
 *
 * Invariants:
 * - A process, or the name by which Docker knows the containers, is in the state file before the node does anything, so that `down`
 *   always finds it.
 * - A first start that fails leaves no data, because the first start needs every node to be empty.
 * - Only a process whose pid and start time match the state file is signalled.
 * - Data that a process has open is never removed, whichever machine that process runs on.
 * - `down` works on a full disk, with or without `--purge`.
 */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { traitsOf } from '../../databases/traits.ts';
import type { ProcessIdentity } from '../../io/host/types.ts';
import { removePath } from '../../io/private-files.ts';
import { thisMachine } from '../../io/process.ts';
import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import { sendSettingsAfterStart, setSpecQuorum } from '../admin/change-settings.ts';
import type { DriverOptions, StartOptions } from '../drivers/driver.ts';
import { isPortFree, type PortOptions, portTaken } from '../drivers/ports.ts';
import { driverOf, observeNodes } from '../drivers/select-driver.ts';
import { adviceOnDamage } from '../inspect/advice.ts';
import { failoverMsOf } from '../inspect/cluster-ref.ts';
import { findLeader, waitForLeader } from '../inspect/leader.ts';
import { hasRunningNodes } from '../inspect/liveness.ts';
import { observeForChange } from '../inspect/preconditions.ts';
import { noCopyWarning } from '../inspect/replaced-data.ts';
import { crashedNodes } from '../inspect/status.ts';
import { nameOption } from '../spec/names.ts';
import { planOf } from '../spec/node-plan.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import { holderOf, withLock } from '../state/lock.ts';
import { type ClusterPaths, clusterPaths, requirePrivateHome } from '../state/paths.ts';
import {
  type ClusterState,
  GATEWAY,
  lacksGateway,
  loadState,
  type NodeState,
  type ObservedNode,
  type ProcessState,
  readCopy,
  readState,
  withLeader,
  withProcess,
  writeState,
} from '../state/state-file.ts';
import { requireNoOrphans } from './orphans.ts';
import { discard, requireSame, reserve, reusableState } from './prepare.ts';
import { type ReadinessOptions, waitUntilReady } from './readiness.ts';

export interface LifecycleOptions extends DriverOptions {
  /** The directory in which kvctl keeps its state. Defaults to stateHome(). */
  readonly home?: string | undefined;
}

export interface LaunchOptions extends LifecycleOptions, Pick<StartOptions, 'entry'>, Pick<PortOptions, 'firstPort'> {
  /** How long the nodes may take to become ready once they are started, in ms. Defaults to 30 s. */
  readonly waitTimeoutMs?: number | undefined;
  /** Extra environment variables of single nodes, for this start only: later restarts do not have them. Only for clusters of processes. */
  readonly environment?: NodeEnvironments | undefined;
  /**
   * True if this process will remove the new cluster itself. If it is killed first, other
   * commands can tell that the cluster was left over.
   */
  readonly isTemporary?: boolean | undefined;
  /** True if the quorum of the spec was asked for. Otherwise a cluster that has data keeps the one that its nodes have stored. */
  readonly isQuorumExplicit?: boolean | undefined;
  /** Called with a warning about data that may be lost, before that happens. */
  readonly onLoss?: (warning: string) => void;
}

export type NodeEnvironments = Readonly<Record<string, Readonly<Record<string, string>>>>;

export interface UpOutcome {
  readonly state: ClusterState;
  /** True if the cluster was running before; then nothing was changed. */
  readonly isAlreadyRunning: boolean;
  /** Ids of the nodes that do not run, in a cluster that was already running. */
  readonly stopped: readonly string[];
  readonly paused: readonly string[];
}

export const DEFAULT_WAIT_MS = 30_000;
/** How long nodes that are told to end may take to answer the requests they have accepted, in ms. */
const DOWN_GRACE_MS = 10_000;
/** The same for a cluster that never became ready and so has no client requests to finish, in ms. */
const ABORT_GRACE_MS = 1_000;
/** How long the ports of an ended process may stay in use, in ms. Linux frees them at once; other systems do not promise that. */
const PORT_RELEASE_TIMEOUT_MS = 2_000;
const PORT_POLL_MS = 20;
/** How often to choose ports again when another program took them between the choice and the start. */
const PORT_ATTEMPTS = 5;
/** How many more free blocks of ports each new attempt chooses among, so that two commands that collided do not collide again. */
const PORT_SPREAD = 6;
const LEADER_POLL_MS = 100;
/** How many damaged keys a warning names. */
const SHOWN_KEYS = 20;
/** After a node fails to start, wait this long for the others before reporting the error. */
const SURVIVORS_READY_TIMEOUT_MS = 8_000;

/**
 * Starts a cluster. Returns when its leader accepts writes and all followers have caught up. Calling it again with the
 * same spec changes nothing. Throws `cluster_differs`, `port_taken`, `io` or `no_engine`; and `not_ready` or
 * `interrupted` after stopping everything that it had started. Nodes with data of an earlier start go on running after `not_ready`.
 */
export async function up(spec: ClusterSpec, options: LaunchOptions = {}): Promise<UpOutcome> {
  const paths = clusterPaths(spec.name, options.home);
  const deadlineMs = deadlineOf(options);
  return withLock(paths.lock, { ...options, doing: 'kvctl up' }, async () => {
    const existing = readState(paths);
    // A quorum that differs from the one in the state file counts as asked for, too.
    const isQuorumExplicit = options.isQuorumExplicit || existing?.spec.quorum !== spec.quorum;
    if (existing !== null && hasRunningNodes(await observeForChange(existing))) {
      const running = await withQuorumInForce(existing, options);
      requireSame(running, isQuorumExplicit ? spec : { ...spec, quorum: running.spec.quorum });
      return reuseRunning(running, paths, options);
    }
    const reused = await reusableState(spec, paths);
    await (await driverOf(spec)).prepare(spec, options);
    if (reused !== null) warnOfNoCopy(reused, options);
    const shouldPurge = reused === null;
    if (existing !== null) await (await driverOf(existing)).release(existing, paths, shouldPurge);
    if (shouldPurge) discard(paths);
    const state = await startCluster({ spec, reused, paths, isQuorumExplicit, deadlineMs }, options);
    return { state, isAlreadyRunning: false, stopped: [], paused: [] };
  });
}

interface ClusterStart {
  readonly spec: ClusterSpec;
  /** The state of a stopped cluster whose data are used again; null for a new cluster. */
  readonly reused: ClusterState | null;
  readonly paths: ClusterPaths;
  readonly isQuorumExplicit: boolean;
  /** When the nodes have to be ready, by performance.now(). */
  readonly deadlineMs: number;
}

/** Starts all nodes. If another program takes a port between its choice and the start, chooses other ports. */
async function startCluster(request: ClusterStart, options: LaunchOptions): Promise<ClusterState> {
  const { spec, reused, paths, deadlineMs } = request;
  const hasFixedPorts = reused !== null || spec.port !== null;
  for (let attempt = 1; ; attempt += 1) {
    const skip = Math.floor(Math.random() * PORT_SPREAD * (attempt - 1));
    const planned = await reserve(spec, reused, paths, { ...options, skip });
    try {
      return await startAndConfigure(planned, request, options);
    } catch (error) {
      // The nodes of a cluster with data keep running, because `promote` and `restart --purge` need them for a repair.
      if (reused !== null && reused.born_at !== null && isNotReady(error)) {
        await waitForSurvivors({ state: loadState(spec.name, paths.home), wanted: idsOf(reused), stoppedAt: null }, deadlineMs, options);
        await exportNewCopies(planned, paths, options);
        // The error of the start says more than one of this attempt.
        if (request.isQuorumExplicit) await setQuorumIfOpen(loadState(spec.name, paths.home), options).catch(() => undefined);
        throw error;
      }
      options.onStep?.('stopping what was started');
      await stopAfterFailure(paths, reused === null);
      const isPortTaken = error instanceof KvctlError && error.code === 'port_taken';
      if (!isPortTaken || hasFixedPorts || attempt === PORT_ATTEMPTS) throw error;
      options.onStep?.('others took the ports that were chosen: choosing again');
    }
  }
}

async function startAndConfigure(planned: ClusterState, request: ClusterStart, options: LaunchOptions): Promise<ClusterState> {
  const { reused, paths, isQuorumExplicit } = request;
  const started = await start(planned, idsOf(planned), paths, options);
  const leader = await untilReady(started, options);
  await sendSettingsAfterStart(started.state, idsOf(started.state));
  if (reused === null) return recordReady(started.state, leader, paths);
  await exportNewCopies(started.state, paths, options);
  // Nodes with data have stored a quorum, which takes precedence over their environment.
  if (isQuorumExplicit) await setSpecQuorum(started.state, leader);
  return recordReady(await withQuorumInForce(started.state, options), leader, paths);
}

async function setQuorumIfOpen(state: ClusterState, { signal }: LaunchOptions): Promise<void> {
  const { leader } = await findLeader(state, { timeoutMs: SURVIVORS_READY_TIMEOUT_MS, signal });
  if (leader?.phase === 'open') await setSpecQuorum(state, leader.node);
}

/** A failure does not undo the start, because the copies are safe where they are. */
async function exportNewCopies(state: ClusterState, paths: ClusterPaths, { onLoss }: LaunchOptions): Promise<void> {
  const warn = ({ message }: Error): void => onLoss?.(`the volumes may have copies that \`kvctl status\` does not list: ${message}`);
  await (await driverOf(state)).exportCopies?.(state, paths, idsOf(state)).catch(warn);
}

function warnOfNoCopy(state: ClusterState, { onLoss }: LaunchOptions): void {
  const warning = noCopyWarning(state);
  if (warning !== null) onLoss?.(warning);
}

function isNotReady(error: unknown): boolean {
  return error instanceof KvctlError && error.code === 'not_ready';
}

/** Returns when the nodes have to be ready, by performance.now(). */
function deadlineOf({ waitTimeoutMs = DEFAULT_WAIT_MS }: LaunchOptions): number {
  return performance.now() + waitTimeoutMs;
}

/** After a node has failed, waits until the others are ready, so that the next command finds them and their leader. */
async function waitForSurvivors(
  { state, wanted, stoppedAt }: Pick<Started, 'state' | 'wanted' | 'stoppedAt'>,
  deadlineMs: number,
  { signal, onStep }: LaunchOptions,
): Promise<void> {
  const untilMs = Math.min(deadlineMs, performance.now() + SURVIVORS_READY_TIMEOUT_MS);
  const leftMs = () => Math.max(0, untilMs - performance.now());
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
  await waitUntilReady({ state, wanted: others, started: [], stoppedAt, timeoutMs: leftMs(), signal, onStep }).catch(() => null);
}

export interface DownOutcome {
  /** Ids of the nodes that were running. */
  readonly ended: readonly string[];
  readonly isPurged: boolean;
  /** Where the cluster keeps its data; null if no such cluster was known. */
  readonly store: ClusterSpec['store'] | null;
}

/**
 * Stops all nodes, paused ones too: SIGTERM, then SIGKILL after 10 s. Returns when all processes are gone and their ports free.
 * Stopping a cluster that does not exist is not an error.
 */
export async function down(name: string, options: LifecycleOptions & { purge?: boolean } = {}): Promise<DownOutcome> {
  const paths = clusterPaths(name, options.home);
  // Check this first: to another user, the directory would seem not to exist.
  requirePrivateHome(paths.home);
  const isPurged = options.purge === true && existsSync(paths.directory);
  if (!existsSync(paths.directory)) return { ended: [], isPurged, store: null };
  return withLock(paths.lock, { ...options, doing: 'kvctl down' }, async () => {
    const copy = isPurged ? readCopy(paths) : null;
    if (copy !== null) {
      // The processes and containers that its state file names are those of the original.
      removeClusterDirectory(paths);
      return { ended: [], isPurged, store: copy.state.spec.store };
    }
    const state = readState(paths);
    const hasStateFile = existsSync(paths.stateFile);
    const ended = state === null ? [] : await stopNodes(state, idsOf(state), options);
    if (state !== null) await (await driverOf(state)).release(state, paths, isPurged);
    // Without the state file, the nodes were found in its backup copy. An older kvctl may have started others without updating that.
    if (!hasStateFile) requireNoOrphans(paths, { purge: isPurged, isRecorded: state !== null });
    if (isPurged) removeClusterDirectory(paths);
    else if (state !== null) recordStop(state, paths);
    return { ended, isPurged, store: state?.spec.store ?? null };
  });
}

/** Removes a cluster that was made for this process, with its data. Returns sentences about what could not be removed. */
export async function removeTemporary(name: string): Promise<string[]> {
  try {
    await down(name, { purge: true });
    return [];
  } catch (error) {
    return [
      `could not remove the cluster "${name}": ` +
        `${error instanceof Error ? error.message : String(error)}; try ${suggest('down --purge', ` -n ${name}`)}`,
    ];
  }
}

/**
 * Records that the nodes were told to end and did not crash. If the disk is too full, the old pids stay in the file, which does no harm.
 */
function recordStop(state: ClusterState, paths: ClusterPaths): void {
  try {
    writeState(paths, withoutProcesses(state));
  } catch {}
}

export interface RestartOptions extends LaunchOptions {
  /** Removes the nodes' data first; the leader then sends them everything again. */
  readonly purge?: boolean;
  /**
   * Restarts even if that loses data: with `purge`, with data in memory, and with data that was changed on disk and that no
   * other node has.
   */
  readonly force?: boolean;
}

/**
 * Stops the given nodes and starts them with the same data, port and environment. If `ids` is null, these are the stopped and
 * failed nodes or, if there are none, the gateway of a database. Returns them when a leader accepts writes and they have caught
 * up. A database's replica that is stuck sets its data aside, and gets those of the leader.
 *
 * Throws `not_ready` with the missing nodes, but leaves running what it started; and `node_failed` if data would be lost. The
 * lock is released before the waiting, because a leader may need followers that only another `restart` will start.
 */
export async function restart(name: string, ids: readonly string[] | null, options: RestartOptions = {}): Promise<readonly NodeState[]> {
  const paths = clusterPaths(name, options.home);
  const deadlineMs = deadlineOf(options);
  const started = await withLock(paths.lock, { ...options, doing: 'kvctl restart' }, async () => {
    const state = loadState(name, paths.home);
    const observed = await observeForChange(state);
    const stopped = idsIn(observed, 'stopped');
    const wanted = ids ?? [...stopped, ...(await crashedNodes(state, observed))];
    if (wanted.length === 0) return lacksGateway(state) ? startGateway(state, observed, paths, options) : null;
    const inMemory = state.spec.store === 'memory' ? wanted.filter((id) => !stopped.includes(id)) : [];
    // A restart empties a running node that has its data in memory.
    const emptied = options.purge ? wanted : inMemory;
    if (emptied.length > 0) await checkDataLoss(state, emptied, options);
    const driver = await driverOf(state);
    driver.requireStartable?.(state, paths);
    if (options.purge) await driver.requireRefill?.(state, paths, wanted);
    const restarted = observed.filter(({ node }) => wanted.includes(node.id));
    const stuck = options.purge ? [] : ((await driver.findStuck?.(state, paths, restarted)) ?? []);
    if (!options.purge && stuck.length < wanted.length) warnOfNoCopy(state, options);
    await driver.exportCopies?.(state, paths, options.purge ? wanted : stuck);
    await stopNodes(state, wanted, options);
    if (stuck.length > 0) await driver.setDataAside?.(state, paths, stuck);
    if (options.purge) await driver.removeData(state, wanted);
    return options.force && !options.purge ? startWithDamagedData(state, wanted, paths, options) : start(state, wanted, paths, options);
  });
  if (started === null) return [];
  // The lock is released, so other commands may start further nodes while this one waits.
  const shared = {
    current: () => loadState(name, paths.home),
    // Takes the lock and releases it at once, which waits for the command that holds it.
    waitForOtherCommands: () => withLock(paths.lock, { ...options, doing: 'kvctl restart' }, async () => undefined),
  };
  const exportCopies = async (): Promise<void> => {
    if ((await driverOf(started.state)).exportCopies === undefined) return;
    await withLock(paths.lock, { ...options, doing: 'kvctl restart' }, () => exportNewCopies(started.state, paths, options));
  };
  const leader = await untilReady(started, options, shared).catch(async (error: unknown) => {
    if (isNotReady(error)) await waitForSurvivors({ ...started, state: shared.current() }, deadlineMs, options).then(exportCopies);
    // A forced purge is the advised step before a forced promotion, so it succeeds without a leader.
    if (!(options.purge && options.force && error instanceof KvctlError && error.detail.is_leaderless === true)) throw error;
    options.onLoss?.(error.message);
    return null;
  });
  if (leader === null) return started.state.nodes.filter(({ id }) => started.wanted.includes(id));
  await sendSettingsAfterStart(loadState(name, paths.home), started.wanted);
  await exportCopies();
  if (started.state.born_at === null)
    await withLock(paths.lock, { ...options, doing: 'kvctl restart' }, async () => recordReady(loadState(name, paths.home), leader, paths));
  return started.state.nodes.filter(({ id }) => started.wanted.includes(id));
}

/** Throws `node_failed` if the cluster cannot do without the data of these nodes, unless that is forced. */
async function checkDataLoss(state: ClusterState, ids: readonly string[], { purge, force, onLoss }: RestartOptions): Promise<void> {
  if (force && onLoss === undefined) return;
  const { dataLossRisk } = await import('../inspect/data-loss-check.ts');
  const risk = await dataLossRisk(state, ids);
  if (risk === null) return;
  if (force) return onLoss?.(`--force continues, and ${risk.loss}`);
  const message = `${purge ? '--purge' : 'the data is in memory'}: expected ${risk.expected}; --force continues anyway, and ${risk.loss}`;
  throw new KvctlError('node_failed', message, { nodes: ids });
}

/**
 * Starts stopped nodes although the data of some were changed on disk. Throws `not_ready` instead if other nodes have every
 * acknowledged write, because a changed value would be served, and a promotion could spread it. The intact nodes are started first,
 * since they may be those.
 */
async function startWithDamagedData(
  state: ClusterState,
  ids: readonly string[],
  paths: ClusterPaths,
  options: RestartOptions,
): Promise<Started> {
  const driver = await driverOf(state);
  const changed = (await driver.changedData?.(state, ids)) ?? [];
  if (changed.length === 0) return start(state, ids, paths, options);
  const intact = ids.filter((id) => !changed.includes(id));
  const first = intact.length === 0 ? null : await start(state, intact, paths, options);
  const current = first?.state ?? state;
  const { waitTimeoutMs: withinMs = DEFAULT_WAIT_MS, signal, onStep, onLoss } = options;
  const names = changed.join(', ');
  onStep?.(`looking for nodes that have the data of ${names}`);
  await waitForLeader(current, { during: 'start', withinMs, everyMs: LEADER_POLL_MS, signal });
  const advice = await adviceOnDamage(current, changed);
  if (advice !== null) {
    const message = `--force does not accept the damaged data of ${names} while other nodes may have intact ones: ${advice}`;
    throw new KvctlError('not_ready', message, { missing: changed });
  }
  for (const id of changed) {
    const keys = (await driver.acceptData?.(current, id)) ?? [];
    onLoss?.(describeAcceptedDamage(id, keys));
  }
  const rest = await start(current, changed, paths, options);
  return { ...rest, wanted: ids, started: [...(first?.started ?? []), ...rest.started], stoppedAt: (first ?? rest).stoppedAt };
}

function describeAcceptedDamage(id: string, keys: readonly string[]): string {
  if (keys.length === 0) return `${id} goes on with damaged data: it is unknown which keys are wrong or missing`;
  const shown = keys.slice(0, SHOWN_KEYS).map((key) => JSON.stringify(key));
  const more = keys.length > SHOWN_KEYS ? ` and ${keys.length - SHOWN_KEYS} more` : '';
  return `${id} goes on with ${count(keys.length, 'damaged key')}, whose ${keys.length === 1 ? 'value' : 'values'} may be wrong: ${shown.join(', ')}${more}`;
}

/** `wanted` has the ids of the nodes that must become ready; `started` has only the processes that this command has launched. */
type Started = Pick<ReadinessOptions, 'state' | 'wanted' | 'started' | 'stoppedAt'>;

/** Starts the nodes and records each process in the state file at once. */
async function start(planned: ClusterState, wanted: readonly string[], paths: ClusterPaths, options: LaunchOptions): Promise<Started> {
  const plan = planOf(planned, paths);
  let state: ClusterState = { ...planned, machine: thisMachine() };
  const { signal, onStep, entry, environment = {} } = options;
  const nodes = plan.nodes
    .filter(({ id }) => wanted.includes(id))
    .map((node) => ({ ...node, environment: { ...node.environment, ...environment[node.id] } }));
  await requireFreePorts(listeningPorts(planned, nodes), 0, portHint(planned));
  onStep?.(`starting ${wanted.join(', ') || 'the process in front of the database'}`);
  const onStarted = (id: string, identity: ProcessIdentity) => {
    state = withProcess(state, id, identity);
    writeState(paths, state);
  };
  // The last moment at which the nodes were still stopped. What the leader heard from them earlier came from their old processes.
  const stoppedAt = performance.now();
  const started = await (await driverOf(planned)).start({ state: planned, paths, nodes, entry, signal, onStep, onStarted });
  return { state, wanted, started, stoppedAt };
}

/** Starts the gateway of a database whose nodes run, and returns those nodes as `wanted`. */
async function startGateway(
  state: ClusterState,
  observed: readonly ObservedNode[],
  paths: ClusterPaths,
  options: LaunchOptions,
): Promise<Started> {
  return { ...(await start(state, [], paths, options)), wanted: idsIn(observed, 'running') };
}

/** Returns the id of the leader. */
function untilReady(started: Started, options: LaunchOptions, shared?: ReadinessOptions['shared']): Promise<string> {
  const { waitTimeoutMs: timeoutMs = DEFAULT_WAIT_MS, signal, onStep } = options;
  return waitUntilReady({ ...started, shared, timeoutMs, signal, onStep });
}

function recordReady(state: ClusterState, leader: string, paths: ClusterPaths): ClusterState {
  const ready = { ...withLeader(state, leader), born_at: state.born_at ?? new Date().toISOString() };
  writeState(paths, ready);
  return ready;
}

/** Returns the state with the quorum that the nodes have in force, which an administrator may have changed over HTTP. */
async function withQuorumInForce(state: ClusterState, { waitTimeoutMs, signal }: LaunchOptions): Promise<ClusterState> {
  const { leader } = await findLeader(state, { timeoutMs: waitTimeoutMs, signal });
  return leader?.phase === 'open' ? { ...state, spec: { ...state.spec, quorum: leader.write_quorum } } : state;
}

async function reuseRunning(existing: ClusterState, paths: ClusterPaths, options: LaunchOptions): Promise<UpOutcome> {
  const observed = await observeNodes(existing);
  const stopped = idsIn(observed, 'stopped');
  const paused = idsIn(observed, 'paused');
  // The `up` that started this cluster was killed half-way, so this one continues it. The first start needs every node.
  if (existing.born_at === null && paused.length === 0) {
    const { state, started } = stopped.length === 0 ? { state: existing, started: [] } : await start(existing, stopped, paths, options);
    const leader = await untilReady({ state, wanted: idsOf(state), started, stoppedAt: null }, options);
    return { state: recordReady(state, leader, paths), isAlreadyRunning: true, stopped: [], paused };
  }
  if (lacksGateway(existing)) {
    const started = await startGateway(existing, observed, paths, options);
    const leader = await untilReady(started, options);
    await sendSettingsAfterStart(started.state, started.wanted);
    return { state: recordReady(started.state, leader, paths), isAlreadyRunning: true, stopped, paused };
  }
  // The state file may name an earlier leader, because a failover does not update it.
  const { leader } = await findLeader(existing, { timeoutMs: options.waitTimeoutMs, signal: options.signal });
  return { state: leader === null ? existing : withLeader(existing, leader.node), isAlreadyRunning: true, stopped, paused };
}

/**
 * Stops the nodes and waits until their ports are free. Returns the ids of those that were running.
 * Throws `node_failed` if they run on another machine.
 */
async function stopNodes(state: ClusterState, ids: readonly string[], options: LifecycleOptions & { purge?: boolean }): Promise<string[]> {
  const alive = (await observeForChange(state)).filter((item) => item.state !== 'stopped' && ids.includes(item.node.id));
  const ended = alive.map(({ node }) => node.id);
  if (ended.length > 0) options.onStep?.(`stopping ${ended.join(', ')}`);
  await (await driverOf(state)).stop(alive, DOWN_GRACE_MS, options.purge);
  // The ports of a database's nodes belong to its gateway, which keeps running.
  if (!traitsOf(state.spec.store).hasGateway) {
    const ports = alive.map(({ node }) => node.port);
    await requireFreePorts(ports, PORT_RELEASE_TIMEOUT_MS);
  }
  return ended;
}

async function stopAfterFailure(paths: ClusterPaths, isNew: boolean): Promise<void> {
  const state = readState(paths);
  if (state === null) return;
  const driver = await driverOf(state);
  const alive = (await driver.observe(state)).filter((item) => item.state !== 'stopped');
  await driver.stop(alive, ABORT_GRACE_MS);
  await driver.release(state, paths, isNew);
  if (isNew) discard(paths);
  else writeState(paths, withoutProcesses(state));
}

/** Throws `port_taken` unless all ports are free within `timeoutMs`. */
async function requireFreePorts(ports: readonly number[], timeoutMs: number, advice = 'stop that first'): Promise<void> {
  let taken: number | undefined;
  const areFree = async () => {
    const free = await Promise.all(ports.map(isPortFree));
    taken = ports.find((_, index) => free[index] === false);
    return taken === undefined;
  };
  await until(areFree, { withinMs: timeoutMs, everyMs: PORT_POLL_MS });
  if (taken !== undefined) throw portTaken(taken, advice);
}

function portHint({ name, spec }: ClusterState): string | undefined {
  if (traitsOf(spec.store).storesPorts) return undefined;
  return `stop that first, or move the stopped cluster with its data: ${suggest('up --port PORT', nameOption(name))}`;
}

/** Removes the cluster's directory, even if the state file is missing. Throws `node_failed` if a process still uses the data. */
function removeClusterDirectory({ directory, dataRoot }: ClusterPaths): void {
  for (const id of existsSync(dataRoot) ? readdirSync(dataRoot) : []) {
    const holder = holderOf(join(dataRoot, id));
    if (holder === null) continue;
    throw new KvctlError('node_failed', `process ${holder} uses the data of ${id}: end that process first`);
  }
  removePath(directory);
}

function withoutProcesses(state: ClusterState): ClusterState {
  return [...idsOf(state), GATEWAY].reduce((next, id) => withProcess(next, id, null), state);
}

/**
 * Returns the ports at which the processes that are to be started will listen. A database's servers use the block of ports after
 * the gateway's. The gateway's ports are included unless it already runs.
 */
function listeningPorts(state: ClusterState, wanted: readonly { readonly port: number }[]): number[] {
  const { spec, nodes, gateway } = state;
  if (!traitsOf(spec.store).hasGateway) return wanted.map(({ port }) => port);
  const gatewayNodes = gateway === undefined || lacksGateway(state) ? nodes : [];
  return [...gatewayNodes.map(({ port }) => port), ...wanted.map(({ port }) => port + nodes.length)];
}

function idsOf(state: ClusterState): string[] {
  return state.nodes.map(({ id }) => id);
}

function idsIn(observed: readonly ObservedNode[], wanted: ProcessState): string[] {
  return observed.filter(({ state }) => state === wanted).map(({ node }) => node.id);
}
