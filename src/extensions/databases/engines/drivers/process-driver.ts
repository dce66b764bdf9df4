/**
 * The driver for clusters whose data a real database keeps: N+1 processes of the engine, and a gateway in front of them that speaks kvctl's
 * API (src/extensions/databases/engines/gateway). The processes are those of a local cluster in every respect but two: they are started by other commands, and
 * PostgreSQL's have children, which share the fate of their parent.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { resolveEntry } from '#entry';
import type { Driver, NodeStartOptions, StartedNode } from '../../../../cluster/drivers/driver.ts';
import { identitiesOf, localDriver } from '../../../../cluster/drivers/process/driver.ts';
import { endProcesses, untilGone } from '../../../../cluster/drivers/process/spawn.ts';
import { type NodePlan, planOf } from '../../../../cluster/spec/node-plan.ts';
import type { ClusterState } from '../../../../cluster/state/cluster-state.ts';
import type { ObservedNode } from '../../../../cluster/state/observe.ts';
import { signalProcess } from '../../../../io/process.ts';
import { until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import { DATABASES } from '../../../databases/databases.ts';
import { EXEC_VARIABLE } from '../exec.ts';
import { ownersIn } from '../gateway/owners.ts';
import { openDiverged } from '../gateway/records.ts';
import { findProgram } from '../programs.ts';
import { moveAside } from '../replaced-data.ts';
import type { Server } from '../server.ts';
import { findChildren } from './child-processes.ts';
import { endGateway, portsToStart, startGateway, untilListening } from './gateway-process.ts';
import { findStuck, primaryOf, requireRefill, requireTerm, startRefilled } from './reseed.ts';

/** How long the processes that a server has started may outlive it, in ms. */
const CHILDREN_MS = 1_000;
/** How often the signal of a shutdown is repeated, in ms. */
const SIGNAL_MS = 250;
const POLL_MS = 10;

export function engineDriver(engine: EngineName): Driver {
  return {
    ...localDriver,
    requireStartable: (state, paths) => {
      requireTerm(state, paths);
      DATABASES[engine].server.requireProgram?.(state.nodes);
    },
    requireRefill,
    // A replica that is stuck sets its data aside, so that it gets those of the leader.
    stopForRestart: async ({ state, paths, nodes, isPurged, timeoutMs }, stop) => {
      const stuck = isPurged ? [] : await findStuck(state, paths, nodes, timeoutMs);
      await stop();
      removeLeftovers(engine, state, stuck);
      for (const id of stuck) moveAside(join(paths.dataRoot, id));
    },
    portsToStart,
    start,
    stop: async (living, graceMs, isPurged = false) => {
      const { end, shutdown } = DATABASES[engine].server;
      const children = identitiesOf(childrenOf(living));
      // A paused child cannot act on the shutdown of its parent.
      for (const identity of children) signalProcess(identity, 'SIGCONT');
      // Some servers could lose data by the signal `end` alone, so a clean `shutdown` comes first, unless the data are deleted next.
      if (shutdown !== undefined && !isPurged) await Promise.all(living.map((node) => shutDown(node, shutdown, graceMs)));
      await endProcesses(identitiesOf(living), Math.min(graceMs, end.graceMs), end.signal);
      // The children end with their parent, unless the parent had to be killed.
      await endProcesses(await untilGone(children, CHILDREN_MS), 0);
    },
    kill: (living, signal) => localDriver.kill(signal === 'SIGKILL' ? [...living, ...childrenOf(living)] : living, signal),
    setPaused: async (living, isPaused) => {
      // The parents come first, because a paused parent starts no more children. A child may end meanwhile, which is not an error.
      await localDriver.setPaused(living, isPaused);
      for (const identity of identitiesOf(childrenOf(living))) signalProcess(identity, isPaused ? 'SIGSTOP' : 'SIGCONT');
    },
    adopt: async ({ nodes }) => {
      for (const node of nodes) await DATABASES[engine].server.adoptCopiedData?.(node);
    },
    move: async ({ nodes }, before) => {
      const ids = nodes.map(({ id }) => id);
      removeLeftovers(engine, before, ids);
      for (const node of nodes) await DATABASES[engine].server.adoptCopiedData?.(node);
    },
    removeData: async (state, ids) => {
      removeLeftovers(engine, state, ids);
      await localDriver.removeData(state, ids);
    },
    release: async (state, _paths, isPurged) => {
      await endGateway(state);
      const ids = state.nodes.map(({ id }) => id);
      if (isPurged) removeLeftovers(engine, state, ids);
    },
  };
}

/** Repeats the signal for a clean shutdown until the server has ended or completed it, for at most `graceMs`. */
async function shutDown({ node, identity }: ObservedNode, shutdown: NonNullable<Server['shutdown']>, graceMs: number): Promise<void> {
  if (identity === null) return;
  signalProcess(identity, 'SIGCONT');
  const isOver = async (): Promise<boolean> => {
    signalProcess(identity, shutdown.signal);
    const survivors = await untilGone([identity], SIGNAL_MS);
    if (survivors.length === 0) return true;
    return shutdown.isComplete?.(node.data_dir as string) === true;
  };
  await until(isOver, { withinMs: graceMs, everyMs: POLL_MS });
}

function removeLeftovers(engine: EngineName, { nodes }: ClusterState, ids: readonly string[]): void {
  for (const { id, data_dir } of nodes) if (ids.includes(id) && data_dir !== null) DATABASES[engine].server.removeLeftovers?.(data_dir);
}

async function start(options: NodeStartOptions): Promise<readonly StartedNode[]> {
  const { state, paths, onStarted } = options;
  const engine = state.spec.store as EngineName;
  // Throws `no_engine` if the database is not installed, before any process is started.
  findProgram(engine);
  // `dataIn` names an entry that a data directory contains once it has data.
  const { dataIn: signOfData } = DATABASES[engine].server;
  const all = planOf(state, paths).nodes;
  const idsWithData = all.filter(({ data_dir }) => existsSync(join(data_dir as string, signOfData))).map(({ id }) => id);
  // A running gateway remembers the tables and passwords of the deleted data.
  if (idsWithData.length === 0) await endGateway(state);
  const gateway = await startGateway(state, all, paths, onStarted);
  // `startRefilled` may start the nodes in two batches, and may reset `born_at` in the state of a batch.
  return startRefilled(options, idsWithData, async (batch) => {
    const primary = primaryOf(batch.state, paths);
    await prepareData(batch, primary, all);
    await untilListening(gateway, batch.state, paths);
    const commands = serverCommands(batch, primary, all);
    return localDriver.start({ ...options, nodes: commands, entry: resolveEntry('cluster/engine/exec') });
  });
}

/** Prepares the data directories of the nodes that are about to start. `all` has every node of the cluster. */
async function prepareData({ state, paths, nodes, signal }: NodeStartOptions, primary: NodePlan, all: readonly NodePlan[]): Promise<void> {
  const { prepare } = DATABASES[state.spec.store as EngineName].server;
  const ownsPort = ownersIn(paths.stateFile);
  const primaryIndex = all.findIndex(({ id }) => id === primary.id);
  // False if an unrelated program has taken the primary's port. That program must not get the password.
  const isManagedServer = (): boolean => ownsPort(primaryIndex, Number(primary.environment['PORT']));
  // A diverged replica has writes that the primary has lost, so its data must not be replaced unasked.
  const divergedIndexes = openDiverged(paths.dataRoot).value;
  const diverged = divergedIndexes.map((node) => all[node]?.id).filter((id) => id !== undefined);
  await prepare(nodes, primary, { isManagedServer, isTemporary: state.owner !== undefined, diverged }).catch((cause: unknown) => {
    // Ctrl-C also ends programs like initdb.
    throw signal?.aborted ? new KvctlError('interrupted', 'interrupted while preparing the data of the nodes', {}, cause) : cause;
  });
}

/** Returns the nodes as the local driver has to start them, in the order of their start. */
function serverCommands({ state, nodes }: NodeStartOptions, primary: NodePlan, all: readonly NodePlan[]): NodePlan[] {
  const { commandOf } = DATABASES[state.spec.store as EngineName].server;
  // The primary comes last, so that the gateway finds the processes of the replicas, and waits for their logs.
  const ordered = nodes.toSorted((a, b) => Number(a.id === primary.id) - Number(b.id === primary.id));
  const isFirstStart = state.born_at === null;
  // Each process begins as kvctl's exec.ts, which reads the server's command from a variable, and turns into that server under the same
  // pid. `data_dir` is null so that the local driver does not create the directory, which is the task of `prepareData`.
  return ordered.map((node) => ({
    ...node,
    data_dir: null,
    environment: { [EXEC_VARIABLE]: JSON.stringify(commandOf(node, all, isFirstStart)) },
  }));
}

/** Returns an entry for every process that a server of these nodes has started. */
function childrenOf(observed: readonly ObservedNode[]): ObservedNode[] {
  return observed.flatMap((item) => {
    const children = item.identity === null ? [] : findChildren(item.identity.pid);
    return children.map(({ pid, start_time }) => ({ ...item, identity: { pid, start_time } }));
  });
}
