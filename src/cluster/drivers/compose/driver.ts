/**
 * The driver for clusters of containers. Each node's data is a volume, and Docker keeps its log while the container exists.
 *
 * Compose only creates and removes containers. A killed node's container is kept at least until its restart; volumes are removed only with
 * `purge`.
 */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { removePath, replaceFile } from '../../../io/private-files.ts';
import { isThisMachine } from '../../../io/process.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { type ClusterPlan, planOf } from '../../spec/node-plan.ts';
import type { ClusterState } from '../../state/cluster-state.ts';
import type { ObservedNode } from '../../state/observe.ts';
import type { ClusterPaths } from '../../state/paths.ts';
import type { Driver, DriverOptions, NodeExit, NodeStartOptions, StartedNode } from '../driver.ts';
import { renderClusterFile } from './compose-file.ts';
import { type ContainerOfNode, killContainers, setContainersPaused, stopContainers } from './container-signals.ts';
import {
  CHANGE_TIMEOUT_MS,
  fetchExit,
  hasVolumes,
  listClusterVolumes,
  observeContainers,
  projectOf,
  saveLog,
  setConnected,
  VOLUME_LABEL,
} from './containers.ts';
import { adviseLocalTarget, composeText, docker, dockerVersion, engineResources, findCompose } from './docker.ts';
import { ensureImage, imageName } from './image.ts';
import { PROJECT_LABEL } from './list-containers.ts';
import { viewLogs } from './logs.ts';
import { storeNetwork } from './network-volume.ts';
import { hasRespondingNode } from './other-engine.ts';

/** Time limit of creating or removing all containers, in ms, enough for 32 on a slow machine. */
const UP_TIMEOUT_MS = 5 * 60_000;
/** How often to check whether a started node has ended, in ms. Each check starts a process. */
const EXIT_POLL_MS = 1_000;

/** What runs in the containers. */
export interface ContainerProgram {
  /** Builds or pulls the image if it is missing, and returns its name. */
  ensureImage(options: DriverOptions): Promise<string>;
  /** Returns the text of the Compose file. */
  renderFile(state: ClusterState, plan: ClusterPlan, image: string): Promise<string>;
  /** Returns the variables that the file names without their values. */
  secretsOf(state: ClusterState): Record<string, string>;
}

export const composeDriver: Driver = composeDriverFor({
  ensureImage,
  renderFile: async (_state, plan, image) => renderClusterFile(plan, image, await engineResources()),
  secretsOf: ({ token }) => ({ CLUSTER_TOKEN: token }),
});

export function composeDriverFor(program: ContainerProgram): Driver {
  return {
    prepare: async (_spec, options) => {
      await dockerVersion().catch(adviseLocalTarget);
      await findCompose().catch(adviseLocalTarget);
      await program.ensureImage(options);
    },
    observe,
    hasData: async (state) => state.spec.store !== 'memory' && (await hasVolumes(state)),
    start: (options) => start(program, options),
    stop: (alive, graceMs) => stopContainers(containersOf(alive), graceMs),
    kill: (alive, signal) => killContainers(containersOf(alive), signal),
    setPaused: (alive, isPaused) => setContainersPaused(containersOf(alive), isPaused),
    setConnected,
    adopt: copyVolumes,
    storeNetwork: storeTable,
    // Containers get their ports at each start.
    move: async () => {},
    removeData,
    release: (state, paths, purge) => release(program, state, paths, purge),
    logs: viewLogs,
  };
}

/** Returns the state of each node. If Docker lists none of the containers, another machine or container engine may have them. */
async function observe(state: ClusterState): Promise<ObservedNode[]> {
  const observed = await observeContainers(state);
  // This Docker has containers of the cluster, so its list is the truth.
  if (containerIds(observed).length > 0) return observed;
  // The state `elsewhere` means that the node may run where this kvctl cannot control it.
  const elsewhere = observed.map((item): ObservedNode => ({ ...item, state: 'elsewhere' }));
  // A cluster of another machine can be taken over if its volumes are here, or if it has none because it keeps its data in memory.
  const canRunHere = isThisMachine(state.machine) || state.spec.store === 'memory' || (await hasVolumes(state));
  // Another machine created the cluster, and the volumes with its data are not here.
  if (!canRunHere) return elsewhere;
  // If a node responds although Docker lists no container, another container engine runs it. Otherwise the containers were removed.
  return (await hasRespondingNode(state)) ? elsewhere : observed;
}

async function start(program: ContainerProgram, { state, paths, nodes, signal, onStep }: NodeStartOptions): Promise<StartedNode[]> {
  // An existing container keeps its image; a new one gets the image of the present sources.
  const image = await program.ensureImage({ signal, onStep });
  if (signal?.aborted) throw new KvctlError('interrupted', 'interrupted before the nodes were started');
  const text = await writeComposeFile(program, state, paths, image);
  const wanted = nodes.map(({ id }) => id);
  const isWanted = ({ node }: ObservedNode) => wanted.includes(node.id);
  const existing = await observeContainers(state);
  await storeTable(state, paths, existing);
  // A restarted node is connected again. This must happen before it starts, because its port is published together with the network.
  await setConnected(state, existing.filter(isWanted), true);
  onStep?.(`starting the containers ${wanted.join(', ')}`);
  await composeText(projectOf(state), text, ['up', '--detach', '--no-build', '--no-recreate', '--no-deps', ...wanted], {
    timeoutMs: UP_TIMEOUT_MS,
    environment: program.secretsOf(state),
  });
  const started = (await observeContainers(state)).filter(isWanted);
  return started.map(({ node, container }) => ({ id: node.id, exit: exitPoller(container?.id ?? null) }));
}

/** The gateway of a database has the network of its nodes, and runs outside of the containers. */
async function storeTable(state: ClusterState, paths: ClusterPaths, observed: readonly ObservedNode[]): Promise<void> {
  if (!traitsOf(state.spec.store).hasGateway) await storeNetwork(state, paths, observed);
}

/** Removes the containers of stopped nodes, and keeps their logs and their volumes. */
async function removeContainers(observed: readonly ObservedNode[]): Promise<void> {
  await saveLogs(observed);
  const containers = containerIds(observed);
  if (containers.length > 0) await docker(['rm', ...containers], { timeoutMs: CHANGE_TIMEOUT_MS });
}

/**
 * Returns a function that tells how the container ended. Its result is null while the container runs, and also between two checks, because
 * it asks Docker at most once a second. A node without a container (`id` is null) counts as ended for an unknown reason.
 */
function exitPoller(id: string | null): () => Promise<NodeExit | null> {
  let nextMs = performance.now() + EXIT_POLL_MS;
  return async () => {
    if (id === null) return { exitCode: null, signal: null };
    if (performance.now() < nextMs) return null;
    nextMs = performance.now() + EXIT_POLL_MS;
    const end = await fetchExit(id);
    return end === null ? null : { ...end, signal: null };
  };
}

/** Copies the volumes for a copied cluster directory, which does not contain them. Throws `node_failed` while the original runs. */
async function copyVolumes({ data_root: project, nodes }: ClusterPlan, original: ClusterState): Promise<void> {
  // In a plan for containers, `data_root` is the name of the Compose project, and `data_dir` is the name of a node's volume.
  const existing = await listClusterVolumes(original);
  const alive = (await observeContainers(original)).filter(({ state }) => state !== 'stopped');
  const running = alive.map(({ node }) => node.id);
  if (existing.length > 0 && running.length > 0) {
    const message =
      `cannot copy the volumes of ${projectOf(original)} while ${running.join(', ')} of the original cluster run: ` +
      'stop it with `kvctl down` in its own KVCTL_HOME';
    throw new KvctlError('node_failed', message, { nodes: running });
  }
  const image = await ensureImage({});
  const copies: { id: string; source: string; target: string }[] = [];
  for (const { id, data_dir: target } of nodes) {
    const source = `${projectOf(original)}_${id}`;
    if (target !== null && existing.includes(source)) copies.push({ id, source, target });
  }
  try {
    for (const { id, source, target } of copies) {
      await docker(['volume', 'create', '--label', `${PROJECT_LABEL}=${project}`, '--label', `${VOLUME_LABEL}=${id}`, target], {
        timeoutMs: CHANGE_TIMEOUT_MS,
      });
      const mounts = [`--volume=${source}:/from:ro`, `--volume=${target}:/to`];
      await docker(['run', '--rm', '--network=none', '--user=0', ...mounts, '--entrypoint=cp', image, '-a', '/from/.', '/to'], {
        timeoutMs: UP_TIMEOUT_MS,
      });
    }
  } catch (error) {
    await docker(['volume', 'rm', '--force', ...copies.map(({ target }) => target)], { timeoutMs: CHANGE_TIMEOUT_MS });
    throw error;
  }
}

/** Removes volumes, and first their containers, because Docker demands that order. Compose creates both again. */
async function removeData(state: ClusterState, ids: readonly string[]): Promise<void> {
  const observed = (await observeContainers(state)).filter(({ node }) => ids.includes(node.id));
  await removeContainers(observed);
  const volumes = observed.map(({ node }) => node.data_dir).filter((volume) => volume !== null);
  if (volumes.length > 0) await docker(['volume', 'rm', '--force', ...volumes], { timeoutMs: CHANGE_TIMEOUT_MS });
}

/** Copies the logs, unless the disk is full, then removes the containers and the network, and with `purge` the volumes. */
async function release(program: ContainerProgram, state: ClusterState, paths: ClusterPaths, purge: boolean): Promise<void> {
  await saveLogs(await observeContainers(state)).catch(() => {});
  const file = composeFilePath(paths);
  const text = existsSync(file) ? readFileSync(file, 'utf8') : await writeComposeFile(program, state, paths, imageName());
  await composeText(projectOf(state), text, ['down', '--remove-orphans', ...(purge ? ['--volumes'] : [])], {
    timeoutMs: UP_TIMEOUT_MS,
    environment: program.secretsOf(state),
  });
  if (purge) removePath(file);
  else await storeTable(state, paths, []);
}

async function saveLogs(observed: readonly ObservedNode[]): Promise<void> {
  await Promise.all(observed.map(({ node, container }) => (container === null ? null : saveLog(node, container.id))));
}

/** Writes the Compose file, so that users can read it, and returns its text. */
async function writeComposeFile(program: ContainerProgram, state: ClusterState, paths: ClusterPaths, image: string): Promise<string> {
  const text = await program.renderFile(state, planOf(state, paths), image);
  replaceFile(composeFilePath(paths), text);
  return text;
}

function composeFilePath({ directory }: ClusterPaths): string {
  return join(directory, 'docker-compose.yml');
}

function containersOf(observed: readonly ObservedNode[]): ContainerOfNode[] {
  return observed.flatMap(({ node, state, container }) =>
    container === null ? [] : { id: node.id, containerId: container.id, process: state },
  );
}

function containerIds(observed: readonly ObservedNode[]): string[] {
  return observed.map(({ container }) => container?.id).filter((id) => id !== undefined);
}
