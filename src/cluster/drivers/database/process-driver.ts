/**
 * The driver for clusters whose data a real database keeps: N+1 processes of the engine, and a gateway in front of them that speaks kvctl's
 * API (src/databases/gateway). The processes are those of a local cluster in every respect but two: they are started by other commands, and
 * PostgreSQL's have children, which share the fate of their parent.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { resolveEntry } from '#entry';
import { DATABASES } from '../../../databases/databases.ts';
import { EXEC_VARIABLE } from '../../../databases/exec.ts';
import { ownersIn } from '../../../databases/gateway/owners.ts';
import { findProgram } from '../../../databases/programs.ts';
import { removeReplaced } from '../../../databases/replaced-data.ts';
import type { Server } from '../../../databases/server.ts';
import { isListening } from '../../../io/listening.ts';
import { findChildren, sameProcess, signalProcess } from '../../../io/process.ts';
import { until } from '../../../io/wait.ts';
import { KvctlError, NODE_EXIT_PORT_TAKEN } from '../../../lib/errors.ts';
import type { EngineName } from '../../../store/api/store.ts';
import { planOf, rolePortsOf } from '../../spec/node-plan.ts';
import { type ClusterState, GATEWAY, type ObservedNode } from '../../state/state-file.ts';
import type { Driver, StartedNode, StartOptions } from '../driver.ts';
import { tailLog } from '../log-files.ts';
import { identitiesOf, localDriver } from '../process/driver.ts';
import { endProcesses, spawnNode, untilGone } from '../process/spawn.ts';
import { primaryOf, requireRefill, requireTerm, startRefilled, termFileOf } from './reseed.ts';

/** How long the gateway may take to listen, in ms. It loads its modules first. */
const GATEWAY_MS = 20_000;
const GATEWAY_GRACE_MS = 2_000;
/** How long the processes that a server has started may outlive it, in ms. */
const CHILDREN_MS = 1_000;
/** How often the signal of a shutdown is repeated, in ms. */
const SIGNAL_MS = 250;
const POLL_MS = 10;
const LAST_LINES = 10;

export function engineDriver(engine: EngineName): Driver {
  return {
    ...localDriver,
    requireStartable: (state, paths) => {
      requireTerm(state, paths);
      DATABASES[engine].server.requireProgram?.(state.nodes);
    },
    requireRefill,
    start,
    stop: async (living, graceMs, isPurged = false) => {
      const { end, shutdown } = DATABASES[engine].server;
      const children = identitiesOf(childrenOf(living));
      // A frozen one cannot do what its parent tells it.
      for (const identity of children) signalProcess(identity, 'SIGCONT');
      if (shutdown !== undefined && !isPurged) await Promise.all(living.map((node) => shutDown(node, shutdown, graceMs)));
      await endProcesses(identitiesOf(living), Math.min(graceMs, end.graceMs), end.signal);
      // They end with their parent, unless that had to be killed.
      await endProcesses(await untilGone(children, CHILDREN_MS), 0);
    },
    kill: (living, signal) => localDriver.kill(signal === 'SIGKILL' ? [...living, ...childrenOf(living)] : living, signal),
    setPaused: async (living, isPaused) => {
      // The parents first: a frozen one starts no more children. Some of these may end meanwhile, which is not an error.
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
      for (const { id, data_dir } of state.nodes) if (ids.includes(id) && data_dir !== null) removeReplaced(data_dir);
    },
    release: async (state, _paths, isPurged) => {
      await endGateway(state);
      const ids = state.nodes.map(({ id }) => id);
      if (isPurged) removeLeftovers(engine, state, ids);
    },
  };
}

/** See `Server.shutdown`. */
async function shutDown({ node, identity }: ObservedNode, shutdown: NonNullable<Server['shutdown']>, graceMs: number): Promise<void> {
  if (identity === null) return;
  signalProcess(identity, 'SIGCONT');
  const isOver = async (): Promise<boolean> => {
    signalProcess(identity, shutdown.signal);
    return (await untilGone([identity], SIGNAL_MS)).length === 0 || shutdown.isComplete?.(node.data_dir as string) === true;
  };
  await until(isOver, { withinMs: graceMs, everyMs: POLL_MS });
}

function removeLeftovers(engine: EngineName, { nodes }: ClusterState, ids: readonly string[]): void {
  for (const { id, data_dir } of nodes) if (ids.includes(id) && data_dir !== null) DATABASES[engine].server.removeLeftovers?.(data_dir);
}

export async function endGateway({ gateway }: ClusterState): Promise<void> {
  if (gateway !== undefined) await endProcesses([gateway], GATEWAY_GRACE_MS);
}

async function start(options: StartOptions): Promise<readonly StartedNode[]> {
  const { state, paths, onStarted } = options;
  const engine = state.spec.store as EngineName;
  findProgram(engine);
  const { prepare, commandOf, dataIn } = DATABASES[engine].server;
  const all = planOf(state, paths).nodes;
  const filled = all.filter(({ data_dir }) => existsSync(join(data_dir as string, dataIn))).map(({ id }) => id);
  // What a gateway knows of a database, as its tables and passwords, went with the data.
  if (filled.length === 0) await endGateway(state);
  const gateway = await startGateway(state, all, paths, onStarted);
  return startRefilled(options, filled, async ({ state, nodes }) => {
    const primary = primaryOf(state, paths);
    const owns = ownersIn(paths.stateFile);
    const index = all.findIndex(({ id }) => id === primary.id);
    const isManagedServer = (): boolean => owns(index, Number(primary.environment['PORT']));
    await prepare(nodes, primary, { isManagedServer, isTemporary: state.owner !== undefined });
    await untilListening(gateway, state, paths);
    // The primary comes last, so that the gateway finds the processes of the replicas, and waits for their logs.
    const ordered = nodes.toSorted((a, b) => Number(a.id === primary.id) - Number(b.id === primary.id));
    const commands = ordered.map((node) => ({
      ...node,
      data_dir: null,
      environment: { [EXEC_VARIABLE]: JSON.stringify(commandOf(node, all, state.born_at === null)) },
    }));
    return localDriver.start({ ...options, nodes: commands, entry: resolveEntry('cluster/engine/exec') });
  });
}

/** Returns null if the gateway runs already. Throws `io` if it is not known which node is the primary. */
export async function startGateway(
  state: ClusterState,
  all: StartOptions['nodes'],
  paths: StartOptions['paths'],
  onStarted: StartOptions['onStarted'],
): Promise<StartedNode | null> {
  const { spec, token, created_at, gateway, nodes } = state;
  requireTerm(state, paths);
  if (gateway !== undefined && sameProcess(gateway) !== null) return null;
  const { stateFile, directory, logRoot } = paths;
  const portsOf = (name: string) => all.map(({ environment }) => environment[name]).join(',');
  const rolePorts = rolePortsOf({ nodes });
  const environment = {
    ENGINE: spec.store,
    NODES: all.map(({ id, url }) => `${id}=${url}`).join(','),
    ENGINE_PORTS: portsOf('PORT'),
    LINK_PORTS: portsOf('LINK_PORT'),
    PEER_PORTS: portsOf('PEER_PORT'),
    ROLE_PORTS: `${rolePorts.leader},${rolePorts.replica}`,
    WRITE_QUORUM: `${spec.quorum}`,
    DELAY: spec.delay,
    SEED: `${spec.seed}`,
    LINEAGE: `${spec.store} ${created_at}`,
    CLUSTER_TOKEN: token,
    MANAGED_CLUSTER: spec.name,
    IS_TEMPORARY: `${state.owner !== undefined}`,
    STATE_FILE: stateFile,
    TERM_FILE: termFileOf(paths),
  };
  const command = {
    id: GATEWAY,
    environment,
    log: `${logRoot}/${GATEWAY}.log`,
    data_dir: null,
    cwd: directory,
    entry: resolveEntry('databases/gateway/main'),
  };
  return spawnNode(command, (identity) => onStarted(GATEWAY, identity));
}

/** Throws `port_taken` or `not_ready`, with the end of the gateway's log. */
export async function untilListening(
  gateway: StartedNode | null,
  { nodes }: ClusterState,
  { logRoot }: StartOptions['paths'],
): Promise<void> {
  if (gateway === null) return;
  const log = `${logRoot}/${GATEWAY}.log`;
  const areListening = async () => (await Promise.all(nodes.map(({ port }) => isListening(port)))).every(Boolean);
  const seen = await until(async () => (await gateway.exit()) ?? ((await areListening()) && 'listening'), {
    withinMs: GATEWAY_MS,
    everyMs: POLL_MS,
  });
  if (seen === 'listening') return;
  const words = tailLog({ id: GATEWAY, log }, LAST_LINES).lines.map(({ text }) => text);
  const code = seen?.exitCode === NODE_EXIT_PORT_TAKEN ? 'port_taken' : 'not_ready';
  throw new KvctlError(code, `expected the gateway of the cluster to listen; the end of its log, ${log}:\n${words.join('\n')}`, { log });
}

/** Returns an entry for every process that a server of these nodes has started. */
function childrenOf(observed: readonly ObservedNode[]): ObservedNode[] {
  return observed.flatMap((item) => {
    const children = item.identity === null ? [] : findChildren(item.identity.pid);
    return children.map(({ pid, start_time }) => ({ ...item, identity: { pid, start_time } }));
  });
}
