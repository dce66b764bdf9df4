/**
 * Restarts nodes of a cluster, for `kvctl restart` and for the faults of an experiment. It first checks that no data are lost, then stops
 * and starts the nodes under the cluster's lock, and then waits without the lock until they are ready.
 *
 * To *purge* a node is to delete its data. The data of a stuck replica of a database are *set aside*, which keeps them as a copy. An old
 * primary of PostgreSQL in a container makes such a copy by itself when it starts, within its volume. To *export* a copy is to move it from
 * there to the cluster's directory.
 */
import { KvctlError } from '../../lib/errors.ts';
import { count } from '../../lib/text.ts';
import { tryRestoreAfterKilled } from '../admin/settings-lease.ts';
import { sendMissedTable } from '../admin/update-network.ts';
import { driverOf } from '../drivers/select-driver.ts';
import { adviceOnDamage } from '../inspect/advice.ts';
import type { Cluster } from '../inspect/cluster-ref.ts';
import { linkedPaths } from '../inspect/data-files.ts';
import { waitForLeader } from '../inspect/leader.ts';
import { requireProtocol } from '../inspect/other-protocol.ts';
import { observeForChange } from '../inspect/preconditions.ts';
import { crashedNodes } from '../inspect/status.ts';
import type { ClusterState, NodeState } from '../state/cluster-state.ts';
import { withLock } from '../state/lock.ts';
import { idsIn, lacksGateway } from '../state/observe.ts';
import { type ClusterPaths, clusterPaths } from '../state/paths.ts';
import { loadState, writeState } from '../state/state-file.ts';
import { requireNoneStays } from './change-protocol.ts';
import { withoutStarting } from './cut-off-nodes.ts';
import { DEFAULT_WAIT_MS, type LaunchOptions, stepTimeoutOf } from './options.ts';
import { waitUntilResponding } from './readiness.ts';
import {
  deadlineOf,
  isNotReady,
  LEADER_POLL_MS,
  recordReady,
  type Started,
  startGateway,
  startNodes,
  untilReady,
  waitForSurvivors,
} from './start-nodes.ts';
import { stopNodes } from './stop-nodes.ts';

/** How many damaged keys a warning names. */
const SHOWN_KEYS = 20;

export interface RestartOptions extends LaunchOptions {
  /** Removes the nodes' data first; the leader then sends them everything again. */
  readonly purge?: boolean;
  /**
   * Restarts even if that loses data: with `purge`, with data in memory, and with data that was changed on disk and that no
   * other node has.
   */
  readonly force?: boolean;
  /** True if the caller knows that no node can lead. The restart then waits only until the nodes respond. */
  readonly isLeaderless?: boolean;
  /** Called with the node that leads when the nodes are ready. */
  readonly onLeader?: (id: string) => void;
}

/**
 * Stops the given nodes and starts them with the same data, port and environment. If `ids` is null, these are the stopped and
 * failed nodes or, if there are none, the gateway of a database. Returns them when a leader accepts writes and they have caught
 * up.
 *
 * Throws `not_ready` with the missing nodes, but leaves running what it started; and `node_failed` if data would be lost. The
 * lock is released before the waiting, because a leader may need followers that only another `restart` will start.
 */
export async function restart(name: string, ids: readonly string[] | null, options: RestartOptions): Promise<readonly NodeState[]> {
  const paths = clusterPaths(name, options.home);
  const deadlineMs = deadlineOf(options);
  const whileLocked = <T>(work: () => Promise<T>): Promise<T> => withLock(paths.lock, { ...options, doing: 'kvctl restart' }, work);
  const currentState = (): ClusterState => loadState(name, paths.home);

  const started = await whileLocked(() => stopAndStart(currentState(), ids, paths, options));
  if (started === null) return [];
  const restartedNodes = started.state.nodes.filter(({ id }) => started.wanted.includes(id));
  const completeStart = async (): Promise<void> => {
    const { afterStart } = await driverOf(started.state, options.engines);
    if (afterStart !== undefined) await whileLocked(() => afterStart(started.state, paths, options.onLoss));
  };

  // The lock is released, so other commands may start further nodes while this one waits.
  const withoutLock = {
    current: currentState,
    // Takes the lock and releases it at once, which waits for the command that holds it.
    waitForOtherCommands: () => whileLocked(async () => undefined),
    sendMissedTable: () => sendMissedTable(currentState(), options),
  };
  if (options.isLeaderless) {
    await waitUntilResponding({
      ...started,
      timeoutMs: options.waitTimeoutMs ?? DEFAULT_WAIT_MS,
      signal: options.signal,
      engines: options.engines,
    });
    await completeStart();
    return restartedNodes;
  }
  let leader: string;
  try {
    leader = await untilReady(started, options, withoutLock);
  } catch (error) {
    if (isNotReady(error)) {
      if (!(error as KvctlError).detail.lacks_majority) await waitForSurvivors({ ...started, state: currentState() }, deadlineMs, options);
      await completeStart();
    }
    // A forced purge is the advised step before a forced promotion, so it succeeds without a leader.
    const isLeaderless = error instanceof KvctlError && error.detail.is_leaderless === true;
    if (options.purge && options.force && isLeaderless) return restartedNodes;
    throw error;
  }

  options.onLeader?.(leader);
  if (currentState().starting !== undefined)
    await whileLocked(async () => writeState(paths, withoutStarting(currentState(), started.wanted)));
  await completeStart();
  const isFirstStart = started.state.born_at === null;
  if (isFirstStart) await whileLocked(async () => recordReady(currentState(), leader, paths));
  await tryRestoreAfterKilled(started.state);
  return restartedNodes;
}

/** The part of `restart` that needs the cluster's lock. Returns null if there is nothing to restart. */
async function stopAndStart(
  state: ClusterState,
  ids: readonly string[] | null,
  paths: ClusterPaths,
  options: RestartOptions,
): Promise<Started | null> {
  const observed = await observeForChange(state);
  const stopped = idsIn(observed, 'stopped');
  const wanted = ids ?? [...stopped, ...(await crashedNodes(state, observed))];
  if (wanted.length === 0) return lacksGateway(state) ? startGateway(state, observed, paths, options) : null;
  requireNoneStays(
    state,
    observed.filter(({ node }) => !wanted.includes(node.id)),
  );

  const driver = await driverOf(state, options.engines);
  driver.requireStartable?.(state, paths);
  const stop = (): Promise<unknown> => stopNodes(state, wanted, options);
  const nodes = observed.filter(({ node }) => wanted.includes(node.id));
  const request = { state, paths, nodes, isPurged: options.purge === true, timeoutMs: stepTimeoutOf(options), onLoss: options.onLoss };
  const stopWanted = (): Promise<unknown> => driver.stopForRestart?.(request, stop) ?? stop();
  if (options.purge) {
    await driver.requireRefill?.(state, paths, wanted, stepTimeoutOf(options));
    // This check comes last, because it offers --force, which lifts no other refusal.
    await checkDataLoss(state, wanted, options);
    await stopWanted();
    await purgeNodes(state, wanted, options);
    return startNodes(state, wanted, paths, options);
  }

  // A restart empties a running node that has its data in memory.
  const emptied = state.spec.store === 'memory' ? wanted.filter((id) => !stopped.includes(id)) : [];
  // Nodes of another protocol cannot hand their keys over, so the advice is to export them.
  if (emptied.length > 0 && !options.force) requireProtocol(state);
  if (emptied.length > 0) await checkDataLoss(state, emptied, options);
  await stopWanted();
  return options.force ? startWithDamagedData(state, wanted, paths, options) : startNodes(state, wanted, paths, options);
}

async function purgeNodes(state: ClusterState, ids: readonly string[], { engines, onLoss }: RestartOptions): Promise<void> {
  const purged = state.nodes.filter(({ id }) => ids.includes(id));
  const directories = purged.map((node) => node.data_dir).filter((directory) => directory !== null);
  const leftPaths = state.target === 'local' ? directories.flatMap(linkedPaths) : [];
  const driver = await driverOf(state, engines);
  await driver.removeData(state, ids);
  if (leftPaths.length > 0) onLoss?.(`--purge follows no link, so it has left ${leftPaths.join(', ')}`);
}

/** Throws `node_failed` if the cluster cannot do without the data of these nodes, unless that is forced. */
export async function checkDataLoss(cluster: Cluster, ids: readonly string[], options: RestartOptions): Promise<void> {
  const { purge, force, onLoss } = options;
  // With `force`, the check could only warn, and without `onLoss` the warning has no receiver.
  if (force && onLoss === undefined) return;
  const { dataLossRisk } = await import('../inspect/data-loss-check.ts');
  const risk = await dataLossRisk(cluster, ids, stepTimeoutOf(options));
  if (risk === null) return;
  if (force) return onLoss?.(`--force continues, and ${risk.loss}`);
  const message = `${purge ? '--purge' : 'the data is in memory'}: expected ${risk.expected}; --force continues anyway, and ${risk.loss}`;
  throw new KvctlError('node_failed', message, { nodes: ids });
}

/**
 * Starts stopped nodes although the data of some were changed on disk. Throws `not_ready` instead if other nodes have every
 * acknowledged write, because a changed value would be served, and a promotion could spread it. The intact nodes are started first,
 * because they may have every acknowledged write, and kvctl can ask them only while they run.
 */
async function startWithDamagedData(
  state: ClusterState,
  ids: readonly string[],
  paths: ClusterPaths,
  options: RestartOptions,
): Promise<Started> {
  const driver = await driverOf(state, options.engines);
  const changed = (await driver.changedData?.(state, ids)) ?? [];
  if (changed.length === 0) return startNodes(state, ids, paths, options);
  const intact = ids.filter((id) => !changed.includes(id));
  const intactStart = intact.length === 0 ? null : await startNodes(state, intact, paths, options);
  const current = intactStart?.state ?? state;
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
  const damagedStart = await startNodes(current, changed, paths, options);
  if (intactStart === null) return { ...damagedStart, wanted: ids };
  // The wait for the nodes ignores responses that the leader got before `stoppedAt`. The intact nodes have run since the first start, so
  // its time is kept.
  return { ...damagedStart, wanted: ids, started: [...intactStart.started, ...damagedStart.started], stoppedAt: intactStart.stoppedAt };
}

function describeAcceptedDamage(id: string, keys: readonly string[]): string {
  if (keys.length === 0) return `${id} goes on with damaged data: it is unknown which keys are wrong or missing`;
  const shown = keys.slice(0, SHOWN_KEYS).map((key) => JSON.stringify(key));
  const more = keys.length > SHOWN_KEYS ? ` and ${keys.length - SHOWN_KEYS} more` : '';
  return `${id} goes on with ${count(keys.length, 'damaged key')}, whose ${keys.length === 1 ? 'value' : 'values'} may be wrong: ${shown.join(', ')}${more}`;
}
