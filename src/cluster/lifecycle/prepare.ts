/**
 * Prepares the start of a cluster: finds out whether there is data to continue with, chooses the ports, and writes the state file.
 *
 * Invariant: data that may hold acknowledged writes is never removed here. The nodes of a cluster are fixed at its first start
 * (INTERNALS.md, "Opening an epoch"), so existing data fixes the number of nodes and the store. Quorum, delay, seed and settings
 * may change with each start, and so may the ports, except those of etcd, whose members store each other's addresses.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { makePrivateDirectory, removePath } from '../../io/private-files.ts';
import { thisMachine } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { PROTOCOL } from '../../store/api/protocol.ts';
import { STORES } from '../../store/api/store.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Engines } from '../drivers/engines.ts';
import { choosePorts, type PortOptions } from '../drivers/ports.ts';
import { driverOf } from '../drivers/select-driver.ts';
import { recordedLeaderOf } from '../inspect/cluster-ref.ts';
import { findLeader } from '../inspect/leader.ts';
import { hasRunningNodes } from '../inspect/liveness.ts';
import { observeForChange } from '../inspect/preconditions.ts';
import { omitUndefined } from '../model/omit-undefined.ts';
import { describeTooFewFollowers } from '../model/quorum-limit.ts';
import { nameOption } from '../spec/names.ts';
import { type ClusterPlan, planCluster, planOf } from '../spec/node-plan.ts';
import { type ClusterSpec, type ClusterSpecInput, DEFAULT_BASE_PORT, describeDifferences, parseSpec, portCount } from '../spec/spec.ts';
import { type ClusterState, SCHEMA_VERSION, withLeader } from '../state/cluster-state.ts';
import { inodeOf } from '../state/location.ts';
import { withLock } from '../state/lock.ts';
import { type ClusterPaths, clusterPaths, stateHome, suggestMoveAside } from '../state/paths.ts';
import { readableStates, readState, removeState, writeState } from '../state/state-file.ts';
import type { LifecycleOptions } from './options.ts';

/**
 * Completes the requested options to a full spec. What is left out is taken from the existing cluster of that name, so
 * that `up` continues with it; but quorum and delay are only kept if the number of followers is the same. Throws
 * `usage`, and `io` for a state file that cannot be read.
 */
export function resolveSpec(input: ClusterSpecInput & { readonly name: string }, home = stateHome()): ClusterSpec {
  const existing = readState(clusterPaths(input.name, home))?.spec;
  if (existing === undefined) return parseSpec(input);
  if (input.followers === undefined && input.quorum !== undefined && input.quorum > existing.followers)
    throw new KvctlError('usage', `--quorum: ${describeTooFewFollowers(input.name, existing.followers, input.quorum)}`);
  const { quorum, delay, ...others } = existing;
  const hasSameSize = (input.followers ?? existing.followers) === existing.followers;
  const kept = hasSameSize ? { quorum, delay, ...others } : others;
  // Each database has its own settings, so it gets none of another store.
  const store = STORES.find((each) => each === input.store) ?? existing.store;
  const keptSettings = traitsOf(store).engine === traitsOf(existing.store).engine ? existing.settings : {};
  return parseSpec({ ...kept, ...input, settings: { ...keptSettings, ...input.settings } });
}

/** Returns the simulated loss for a new start. It stays when the delays stay, even if the data are gone, as those of the memory store are. */
export function keptLoss(existing: ClusterState | null, spec: ClusterSpec): ClusterState['loss'] {
  return existing?.spec.followers === spec.followers ? existing.loss : undefined;
}

/** Returns what `up` would start, with the ports that are free now. Changes nothing, and throws what `up` would throw. */
export async function planUp(spec: ClusterSpec, { engines, home = stateHome() }: LifecycleOptions): Promise<ClusterPlan> {
  const paths = clusterPaths(spec.name, home);
  const stored = readState(paths);
  if (stored !== null && hasRunningNodes(await observeForChange(stored))) {
    requireSameSpec(stored, spec);
    return withLastLeader(planOf(stored, paths), stored);
  }
  const kept = await reusableState(spec, paths, engines);
  // This plan starts no node, so it needs no token.
  const token = '';
  const loss = keptLoss(stored, spec) ?? {};
  const plan = planCluster({ ...spec, loss }, await chooseBasePort(spec, kept, paths), withProject(paths, kept), token);
  // Stopped nodes of the memory store have lost their data, so they start like a new cluster, with n1 as the leader.
  const startsEmpty = kept === null || spec.store === 'memory';
  return startsEmpty ? plan : withLastLeader(plan, kept);
}

/**
 * Marks the node that led last as the leader of the plan, instead of n1. The state file does not record a failover, so the running nodes
 * are asked first, then their files, and the state file last.
 */
async function withLastLeader(plan: ClusterPlan, state: ClusterState): Promise<ClusterPlan> {
  const { HardStateFile } = await import('../../store/node/store/hard-state.ts');
  const localNodes = state.target === 'local' ? state.nodes : [];
  const directories = localNodes.map((node) => node.data_dir).filter((directory) => directory !== null);
  const hardStates = await Promise.all(directories.map((directory) => new HardStateFile(directory).load().catch(() => null)));
  const [newest] = hardStates.filter((hard) => hard !== null).sort((a, b) => b.promisedEpoch - a.promisedEpoch);
  const { leader: runningLeader } = await findLeader(state);
  const leader = runningLeader?.node ?? newest?.promisedTo ?? recordedLeaderOf(state);
  return { ...plan, nodes: plan.nodes.map((node) => ({ ...node, role: node.id === leader ? 'leader' : 'follower' })) };
}

/** Throws `cluster_differs`, naming each difference, unless the running cluster is the one that was asked for. */
export function requireSameSpec(running: ClusterState, spec: ClusterSpec): void {
  // `asked` has the delay and the seed of the original `kvctl up`, if `kvctl network` has changed them since.
  const { asked } = running;
  // A repetition of that original command still asks for the same cluster.
  const repeatsOriginalUp = asked !== undefined && asked.delay === spec.delay && asked.seed === spec.seed;
  const runningSpec = repeatsOriginalUp ? { ...running.spec, ...asked } : running.spec;
  const found = describeDifferences(runningSpec, running.nodes[0]?.port ?? null, spec);
  if (found.length === 0) return;
  const what = `cluster "${spec.name}" is already running with other options`;
  const option = nameOption(spec.name);
  if (fixedDifferences(running, spec).length > 0)
    throw clusterDiffersError(
      spec.name,
      what,
      found,
      `leave these options out, delete the cluster and its data with ${suggest('down --purge', option)}`,
    );
  const advice =
    `leave these options out, change quorum and delay while it runs (${suggest('quorum', option)}, ` +
    `${suggest('network', option)}), stop it first with ${suggest('down', option)}`;
  throw clusterDiffersError(spec.name, what, found, advice);
}

/** Returns the differences in those options that the data of a cluster fix. */
function fixedDifferences(existing: ClusterState, spec: ClusterSpec): string[] {
  const { followers, store, target } = spec;
  // `storesPorts` is true for etcd, whose data name the ports of the other members. Any other store may move, so it gets a port of null,
  // which matches every port.
  const port = traitsOf(existing.spec.store).storesPorts ? spec.port : null;
  // Only the fixed options are taken from the new spec, so no other option can differ.
  const withFixedOptions: ClusterSpec = { ...existing.spec, followers, store, port, target };
  return describeDifferences(existing.spec, existing.nodes[0]?.port ?? null, withFixedOptions);
}

/**
 * Returns the state of a stopped cluster whose data is to be used again, or null if there is none. Throws `cluster_differs` if that data
 * belongs to a cluster of another size, store or target, or to an etcd with other ports.
 */
export async function reusableState(spec: ClusterSpec, paths: ClusterPaths, engines: Engines): Promise<ClusterState | null> {
  const existing = readState(paths);
  const advice = `remove that data with ${suggest('down --purge', nameOption(spec.name))}`;
  if (existing === null) {
    if (!hasFiles(paths)) return null;
    const keep = `keep it with ${suggestMoveAside(paths.directory)}, ${advice}`;
    throw clusterDiffersError(spec.name, `there is data of a cluster "${spec.name}" in ${paths.dataRoot}, but no state file`, [], keep);
  }
  const driver = await driverOf(existing, engines);
  if (!(await driver.hasData(existing, paths))) return null;
  const found = fixedDifferences(existing, spec);
  if (found.length === 0) return existing;
  throw clusterDiffersError(
    spec.name,
    `the data of cluster "${spec.name}" belongs to another set of nodes`,
    found,
    `leave these options out, ${advice}`,
  );
}

type PortChoice = Pick<PortOptions, 'firstPort' | 'skip'>;

/**
 * Chooses the ports and writes the new state file while holding the lock on ports, so that no other cluster can choose the same ones.
 * @param kept the state of the stopped cluster whose data are used again; null for a new cluster
 */
export async function reservePortsAndWriteState(
  spec: ClusterSpec,
  kept: ClusterState | null,
  paths: ClusterPaths,
  options: LifecycleOptions & PortChoice & Pick<ClusterState, 'owner' | 'loss'>,
): Promise<ClusterState> {
  makePrivateDirectory(paths.directory);
  return withLock(paths.portsLock, { doing: 'kvctl up', signal: options.signal }, async () => {
    const basePort = await chooseBasePort(spec, kept, paths, options);
    const wantsDefaultPorts = spec.port === null && kept === null && options.firstPort === undefined;
    if (wantsDefaultPorts && basePort !== DEFAULT_BASE_PORT) {
      options.onStep?.(`ports from ${DEFAULT_BASE_PORT} are taken: using ${basePort} and up`);
    }
    const token = kept?.token ?? randomBytes(24).toString('hex');
    const project = kept?.project ?? (spec.target === 'compose' ? await freeProject(paths) : paths.project);
    const plan = planCluster(spec, basePort, { ...paths, project }, token);
    const arePortsChanged = kept !== null && kept.nodes[0]?.port !== basePort;
    if (arePortsChanged) {
      const driver = await driverOf(spec, options.engines);
      await driver.move(plan, kept);
    }
    const state = omitUndefined<ClusterState>({
      schema_version: SCHEMA_VERSION,
      name: spec.name,
      target: spec.target,
      project: spec.target === 'compose' ? project : undefined,
      token,
      owner: options.owner,
      protocol: PROTOCOL,
      machine: thisMachine(),
      spec,
      loss: options.loss,
      // The backup of a killed benchmark stays, because the nodes have stored the quorum that the benchmark left.
      run: kept?.run,
      inode: inodeOf(paths.directory),
      data_root: plan.data_root,
      nodes: stoppedNodes(plan),
      created_at: kept?.created_at ?? new Date().toISOString(),
      // The time at which the cluster was first ready; null until then.
      born_at: kept?.born_at ?? null,
    });
    // The last primary of a database stays recorded, because it shows a promotion if the gateway's own record is lost.
    const primary = traitsOf(spec.store).hasGateway ? kept?.nodes.find(({ role }) => role === 'leader') : undefined;
    const reserved = primary === undefined ? state : withLeader(state, primary.id);
    writeState(paths, reserved);
    return reserved;
  });
}

/**
 * Returns a name for the Compose project that Docker does not know yet. The usual name may be taken, because a cluster keeps its project
 * when its state directory is moved away from this path.
 */
export async function freeProject({ project }: ClusterPaths): Promise<string> {
  const { isProjectKnown } = await import('../drivers/compose/containers.ts');
  for (let count = 1; ; count += 1) {
    const name = count === 1 ? project : `${project}-${count}`;
    if (!(await isProjectKnown(name))) return name;
  }
}

export function stoppedNodes({ nodes }: ClusterPlan): ClusterState['nodes'] {
  return nodes.map(({ environment: _, ...node }) => ({ ...node, pid: null, start_time: null }));
}

/** Removes the data and the state file of a cluster that never became ready. Its logs stay, because they say why. */
export function discardDataAndState(paths: ClusterPaths): void {
  removePath(paths.dataRoot);
  removeState(paths);
}

/** Returns the first port. A cluster whose data are kept stays at its ports, unless --port asks for others (`spec.port` is not null). */
async function chooseBasePort(spec: ClusterSpec, kept: ClusterState | null, paths: ClusterPaths, choice: PortChoice = {}): Promise<number> {
  const keptPort = kept?.nodes[0]?.port;
  const reserved = reservedPorts(spec.name, paths.home);
  const wantsOtherPort = spec.port !== null && spec.port !== keptPort;
  if (keptPort !== undefined && !wantsOtherPort) return keptPort;
  return choosePorts({ ...choice, count: portCount(spec), port: spec.port, reserved });
}

/** Keeps the project name of the first start, by which Docker knows the containers: the state directory may have been moved since. */
function withProject(paths: ClusterPaths, kept: ClusterState | null): ClusterPaths {
  return { ...paths, project: kept?.project ?? paths.project };
}

/** Returns the ports in the state files of all other clusters, running or not. */
export function reservedPorts(exceptName: string | null, home: string): Map<number, string> {
  const states = readableStates(home).filter(({ name }) => name !== exceptName);
  const owners = new Map<number, string>();
  for (const { name, nodes, spec } of states) {
    const firstPort = nodes[0]?.port ?? 0;
    // A database has several blocks of ports, each with one port for each node.
    for (let offset = 0; offset < portCount(spec); offset += 1) {
      const id = nodes[offset % nodes.length]?.id;
      owners.set(firstPort + offset, `node ${id} of cluster "${name}"`);
    }
  }
  return owners;
}

function hasFiles(paths: ClusterPaths): boolean {
  return existsSync(paths.dataRoot) && readdirSync(paths.dataRoot).length > 0;
}

function clusterDiffersError(name: string, what: string, found: readonly string[], advice: string): KvctlError {
  const list = found.map((line) => `  ${line}\n`).join('');
  const message = `${what}:${list === '' ? ' ' : `\n${list}`}${advice}, or choose another name with --name`;
  return new KvctlError('cluster_differs', message, { name, differences: found });
}
