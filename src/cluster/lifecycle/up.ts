/**
 * Starts a cluster, or completes the start of one that runs.
 *
 * In the state file, `born_at` is null until the cluster has been ready once, and `owner` names the command to which a temporary cluster
 * belongs.
 *
 * Invariant: a first start that fails leaves no data, because the first start needs every node to be empty.
 */

import { KvctlError } from '../../lib/errors.ts';
import { setSpecQuorum } from '../admin/change-settings.ts';
import { tryRestoreAfterKilled } from '../admin/settings-lease.ts';
import { driverOf, observeNodes } from '../drivers/select-driver.ts';
import { findLeader } from '../inspect/leader.ts';
import { hasRunningNodes } from '../inspect/liveness.ts';
import { observeForChange } from '../inspect/preconditions.ts';
import { remarksOn } from '../inspect/remarks.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import { type ClusterState, NO_OVERRIDES, nodeIdsOf, withLeader, withoutProcesses } from '../state/cluster-state.ts';
import { withLock } from '../state/lock.ts';
import { idsIn, isOwnerAlive, lacksGateway } from '../state/observe.ts';
import { type ClusterPaths, clusterPaths } from '../state/paths.ts';
import { loadState, readState, writeState } from '../state/state-file.ts';
import type { LaunchOptions } from './options.ts';
import { discardDataAndState, keptLoss, requireSameSpec, reservePortsAndWriteState, reusableState } from './prepare.ts';
import {
  deadlineOf,
  isNotReady,
  recordReady,
  SURVIVORS_READY_TIMEOUT_MS,
  startGateway,
  startNodes,
  untilReady,
  waitForSurvivors,
} from './start-nodes.ts';

export interface UpOutcome {
  readonly state: ClusterState;
  /** True if some nodes were running before. `up` has then at most completed an interrupted first start, or started the gateway. */
  readonly isAlreadyRunning: boolean;
  /** Ids of the nodes that do not run, in a cluster that was already running. */
  readonly stopped: readonly string[];
  readonly paused: readonly string[];
}

/** How long the nodes may take to end after a failed start, in ms. It is short, because they have no client requests to finish. */
const ABORT_GRACE_MS = 1_000;
/** How often to choose ports again when another program took them between the choice and the start. */
const PORT_ATTEMPTS = 5;
/** How many more free blocks of ports each new attempt chooses among, so that two commands that collided do not collide again. */
const PORT_SPREAD = 6;

/**
 * Starts a cluster. Returns when its leader accepts writes and all followers have caught up. Calling it again with the
 * same spec changes nothing. Throws `cluster_differs`, `port_taken`, `io` or `no_engine`; and `not_ready` or
 * `interrupted` after stopping everything that it had started. Nodes with data of an earlier start go on running after `not_ready`.
 */
export async function up(spec: ClusterSpec, options: LaunchOptions): Promise<UpOutcome> {
  // The options are compared with the user's settings, and not with those that a killed benchmark has left.
  const found = readState(clusterPaths(spec.name, options.home));
  if (found?.run !== undefined && hasRunningNodes(await observeForChange(found))) await tryRestoreAfterKilled(found);
  const outcome = await startUnlessRunning(spec, options);
  if (outcome.state.run === undefined) return outcome;
  await tryRestoreAfterKilled(outcome.state);
  return { ...outcome, state: await withQuorumInForce(loadState(spec.name, options.home), options) };
}

function startUnlessRunning(spec: ClusterSpec, options: LaunchOptions): Promise<UpOutcome> {
  const paths = clusterPaths(spec.name, options.home);
  const deadlineMs = deadlineOf(options);
  return withLock(paths.lock, { ...options, doing: 'kvctl up' }, async () => {
    const existing = readState(paths);
    // A temporary cluster is removed afterwards with its data, so it must never take over an existing cluster.
    const isTemporary = options.owner !== undefined;
    if (existing !== null && isTemporary)
      throw new KvctlError('cluster_differs', `a cluster "${spec.name}" exists already: run the command again`, {
        name: spec.name,
      });
    // Unless a quorum was asked for, a cluster with data keeps the one that its nodes have stored. A quorum that differs from the one in
    // the state file counts as asked for, too.
    const isQuorumExplicit = options.isQuorumExplicit || existing?.spec.quorum !== spec.quorum;
    if (existing !== null && hasRunningNodes(await observeForChange(existing))) {
      const running = await withQuorumInForce(existing, options);
      requireSameSpec(running, isQuorumExplicit ? spec : { ...spec, quorum: running.spec.quorum });
      return reuseRunning(running, paths, options);
    }
    const reused = await reusableState(spec, paths, options.engines);
    const driver = await driverOf(spec, options.engines);
    await driver.prepare(spec, options);
    if (reused !== null)
      for (const warning of (await remarksOn(reused, { at: 'before rejoin' }, options.engines)).warnings) options.onLoss?.(warning);
    const shouldPurge = reused === null;
    if (existing !== null) {
      const previousDriver = await driverOf(existing, options.engines);
      await previousDriver.release(existing, paths, shouldPurge);
    }
    if (shouldPurge) discardDataAndState(paths);
    const owner = ownerAfterStart(existing, options);
    const updated = reused === null ? null : updateSettingsBackup(reused, spec, isQuorumExplicit);
    const loss = keptLoss(existing, spec);
    const state = await startCluster({ spec, loss, reused: updated, paths, isQuorumExplicit, deadlineMs }, { ...options, owner });
    return { state, isAlreadyRunning: false, stopped: [], paused: [] };
  });
}

/**
 * A user can keep the temporary cluster of the dashboard by `down` and `up`, after which it has no owner. Any other command owns its
 * temporary cluster exclusively: while that command runs, the cluster stays its own, and will be removed with it.
 */
function ownerAfterStart(existing: ClusterState | null, options: LaunchOptions): LaunchOptions['owner'] {
  if (existing?.owner?.is_exclusive && isOwnerAlive(existing)) return existing.owner;
  return options.owner;
}

/**
 * A benchmark that has not restored the user's settings yet has left a backup of them in `run`. This writes the options of the present
 * start into the backup, so that a later restore does not undo them: after `up --quorum 2`, it restores quorum 2. The nodes start with
 * the user's network, so the benchmark's overrides end.
 */
function updateSettingsBackup(state: ClusterState, spec: ClusterSpec, isQuorumExplicit: boolean): ClusterState {
  if (state.run === undefined) return state;
  const quorum = isQuorumExplicit ? spec.quorum : state.run.quorum;
  return { ...state, run: { ...state.run, quorum, overrides: NO_OVERRIDES } };
}

interface ClusterStart {
  readonly spec: ClusterSpec;
  readonly loss: ClusterState['loss'];
  /** The state of a stopped cluster whose data are used again; null for a new cluster. */
  readonly reused: ClusterState | null;
  readonly paths: ClusterPaths;
  readonly isQuorumExplicit: boolean;
  /** When the nodes have to be ready, by awakeNow(). */
  readonly deadlineMs: number;
}

/** Starts all nodes. If another program takes a port between its choice and the start, chooses other ports. */
async function startCluster(request: ClusterStart, options: LaunchOptions): Promise<ClusterState> {
  const { spec, loss, reused, paths, deadlineMs } = request;
  const hasFixedPorts = reused !== null || spec.port !== null;
  for (let attempt = 1; ; attempt += 1) {
    // The first attempt takes the first free block of ports. Later attempts skip a random number of free blocks.
    const skip = Math.floor(Math.random() * PORT_SPREAD * (attempt - 1));
    const planned = await reservePortsAndWriteState(spec, reused, paths, { ...options, skip, loss });
    try {
      return await startAndConfigure(planned, request, options);
    } catch (error) {
      // The nodes of a cluster with data keep running, because `promote` and `restart --purge` need them for a repair.
      if (reused !== null && reused.born_at !== null && isNotReady(error)) {
        // `stoppedAt` is null, so the wait counts every response that the leader has got from a follower, however old it is.
        await waitForSurvivors(
          { state: loadState(spec.name, paths.home), wanted: nodeIdsOf(reused), stoppedAt: null },
          deadlineMs,
          options,
        );
        await completeStart(planned, paths, options);
        // A failure to set the quorum is ignored, because the error of the start explains more.
        if (request.isQuorumExplicit) await setQuorumIfOpen(loadState(spec.name, paths.home), options).catch(() => undefined);
        throw error;
      }
      options.onStep?.('stopping what was started');
      await stopAfterFailure(paths, reused === null, options);
      const isPortTaken = error instanceof KvctlError && error.code === 'port_taken';
      if (!isPortTaken || hasFixedPorts || attempt === PORT_ATTEMPTS) throw error;
      options.onStep?.('others took the ports that were chosen: choosing again');
    }
  }
}

async function startAndConfigure(planned: ClusterState, request: ClusterStart, options: LaunchOptions): Promise<ClusterState> {
  const { reused, paths, isQuorumExplicit } = request;
  const started = await startNodes(planned, nodeIdsOf(planned), paths, options);
  const leader = await untilReady(started, options);
  if (reused === null) return recordReady(started.state, leader, paths);
  await completeStart(started.state, paths, options);
  // Nodes with data have stored a quorum, which takes precedence over their environment.
  if (isQuorumExplicit) await setSpecQuorum(started.state, leader);
  return recordReady(await withQuorumInForce(started.state, options), leader, paths);
}

async function completeStart(state: ClusterState, paths: ClusterPaths, { engines, onLoss }: LaunchOptions): Promise<void> {
  await (await driverOf(state, engines)).afterStart?.(state, paths, onLoss);
}

async function setQuorumIfOpen(state: ClusterState, { signal }: LaunchOptions): Promise<void> {
  const { leader } = await findLeader(state, { timeoutMs: SURVIVORS_READY_TIMEOUT_MS, signal });
  if (leader?.phase === 'open') await setSpecQuorum(state, leader.node);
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
    const { state, started } =
      stopped.length === 0 ? { state: existing, started: [] } : await startNodes(existing, stopped, paths, options);
    const leader = await untilReady({ state, wanted: nodeIdsOf(state), started, stoppedAt: null }, options);
    return { state: recordReady(state, leader, paths), isAlreadyRunning: true, stopped: [], paused };
  }
  if (lacksGateway(existing)) {
    const started = await startGateway(existing, observed, paths, options);
    const leader = await untilReady(started, options);
    return { state: recordReady(started.state, leader, paths), isAlreadyRunning: true, stopped, paused };
  }
  // The state file may name an earlier leader, because a failover does not update it.
  const { leader } = await findLeader(existing, { timeoutMs: options.waitTimeoutMs, signal: options.signal });
  return { state: leader === null ? existing : withLeader(existing, leader.node), isAlreadyRunning: true, stopped, paused };
}

async function stopAfterFailure(paths: ClusterPaths, isNew: boolean, { engines }: LaunchOptions): Promise<void> {
  const state = readState(paths);
  if (state === null) return;
  const driver = await driverOf(state, engines);
  const alive = (await driver.observe(state)).filter((item) => item.state !== 'stopped');
  await driver.stop(alive, ABORT_GRACE_MS);
  await driver.release(state, paths, isNew);
  if (isNew) discardDataAndState(paths);
  else writeState(paths, withoutProcesses(state));
}
