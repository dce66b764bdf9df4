/**
 * The driver for clusters whose data a real database keeps in containers (compose-file.ts). The gateway in front of them is a process of
 * this machine, as it is for a database in processes.
 *
 * The trait `copiesOldLeader` holds for PostgreSQL, whose old primary can follow a new one only with a new copy of the data. Such a node
 * first sets its old data aside within its volume, and `exportCopies` moves them to the cluster's directory (volume-copies.ts).
 */

import { join } from 'node:path';
import { listClusterVolumes, observeContainers } from '../../../../cluster/drivers/compose/containers.ts';
import { adviseLocalTarget, docker, dockerInfo } from '../../../../cluster/drivers/compose/docker.ts';
import { composeDriverFor } from '../../../../cluster/drivers/compose/driver.ts';
import { BUILD_MS, QUERY_TIMEOUT_MS } from '../../../../cluster/drivers/compose/image.ts';
import type { Driver, DriverOptions, NodeRestart, NodeStartOptions, StartedNode } from '../../../../cluster/drivers/driver.ts';
import { databasePortOf, type NodePlan, planOf } from '../../../../cluster/spec/node-plan.ts';
import { type ClusterState, nodeIdsOf } from '../../../../cluster/state/cluster-state.ts';
import { isListening } from '../../../../io/listening.ts';
import { makePrivateDirectory } from '../../../../io/private-files.ts';
import { until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { isAtLeast } from '../../../../lib/program-version.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import { KvClient } from '../../../../store/client/kv-client.ts';
import { traitsOf } from '../../../../traits/traits.ts';
import { DATABASES } from '../../../databases/databases.ts';
import { applicationPassword } from '../application.ts';
import { noCopyWarning } from '../copies.ts';
import { listCopies } from '../replaced-data.ts';
import { renderEngineFile } from './compose-file.ts';
import { endGateway, portsToStart, startGateway, untilListening } from './gateway-process.ts';
import { findStuck, primaryOf, requireRefill, requireTerm, startRefilled } from './reseed.ts';
import { exportCopies, removeReaders, setDataAside } from './volume-copies.ts';

/** After this time the others are started without the primary, in ms. The code that waits for all nodes then reports what is missing. */
const PRIMARY_MS = 30_000;
const POLL_MS = 50;
/** By Docker's release notes, containers of a rootless Docker can listen in the network of this machine from this version on. */
const ROOTLESS_VERSION = '29.5';

type Start = Driver['start'];

export function containerDriver(engine: EngineName): Driver {
  const composeDriver = composeDriverFor({
    ensureImage: (options) => pullImage(DATABASES[engine].server.image, options),
    renderFile: async (state, plan) => renderEngineFile(plan, engine, state.born_at === null),
    secretsOf: ({ token }) => ({ CLUSTER_TOKEN: token, APPLICATION_PASSWORD: applicationPassword(token) }),
  });
  return {
    ...composeDriver,
    prepare: async (spec, options) => {
      await requireHostNetwork().catch(adviseLocalTarget);
      await composeDriver.prepare(spec, options);
    },
    // The copies of data that were set aside count as data, because `up` would delete them with a cluster that it creates again.
    hasData: async (state, paths) =>
      state.nodes.some(({ id }) => listCopies(join(paths.dataRoot, id)).length > 0) || composeDriver.hasData(state, paths),
    // The term is the gateway's record of which node is the primary. Without it, no node may start.
    requireStartable: requireTerm,
    explainNotReady,
    requireRefill,
    stopForRestart,
    ...(traitsOf(engine).copiesOldLeader && { afterStart: exportNewCopies }),
    portsToStart,
    start: (options) => start(options, composeDriver.start),
    // A database can limit the grace period. etcd does, because its leader would wait ten seconds for a member that ends as well.
    stop: (living, graceMs) => composeDriver.stop(living, Math.min(graceMs, DATABASES[engine].server.end.graceMs)),
    setConnected: async ({ name }, nodes) => {
      const ids = nodes.map(({ node }) => node.id).join(', ');
      throw new KvctlError(
        'usage',
        `--disconnect: expected containers with a network of their own, but those of "${name}" have that of this machine: ` +
          `omit the option, and ${ids} will be cut off by the gateway`,
      );
    },
    release: async (state, paths, purge) => {
      await endGateway(state);
      // Readers are the temporary containers through which `exportCopies` reads the volumes.
      if (traitsOf(engine).copiesOldLeader) await removeReaders(state);
      await composeDriver.release(state, paths, purge);
    },
  };
}

/** A replica that is stuck sets its data aside, so that it gets those of the leader. */
async function stopForRestart(
  { state, paths, nodes, isPurged, timeoutMs, onLoss }: NodeRestart,
  stop: () => Promise<unknown>,
): Promise<void> {
  const stuck = isPurged ? [] : await findStuck(state, paths, nodes, timeoutMs);
  // The other nodes may rejoin without such a copy.
  const noCopy = isPurged || stuck.length === nodes.length ? null : noCopyWarning(state);
  if (noCopy !== null) onLoss?.(noCopy);
  // A purged or stuck node gets a new volume, so the earlier copies in its present volume are exported first.
  if (traitsOf(state.spec.store).copiesOldLeader) await exportCopies(state, paths, isPurged ? nodes.map(({ node }) => node.id) : stuck);
  await stop();
  if (stuck.length > 0) await setDataAside(state, paths, stuck);
}

/** Exports the copies that nodes have made while they started. A failure is only a warning, because the copies are safe in the volumes. */
const exportNewCopies: NonNullable<Driver['afterStart']> = (state, paths, onLoss) =>
  exportCopies(state, paths, nodeIdsOf(state)).catch(({ message }: Error) =>
    onLoss?.(`the volumes may have copies that \`kvctl status\` does not list: ${message}`),
  );

/**
 * Throws `no_engine` for a rootless Docker before version 29.5. With `network_mode: host`, its containers still get a separate network,
 * so the gateway and the database could not reach each other.
 */
async function requireHostNetwork(): Promise<void> {
  const info = await dockerInfo({ docker: '{{.ServerVersion}} {{.SecurityOptions}}', podman: '{{.Version.Version}}' });
  const [version = '', options = ''] = info.split(/ (.*)/s);
  if (!options.includes('name=rootless') || isAtLeast(version, ROOTLESS_VERSION)) return;
  const message =
    'expected a Docker whose containers can have the network of this machine, ' +
    `but Docker ${version} is rootless, and theirs is another: use a Docker that is not rootless`;
  throw new KvctlError('no_engine', message);
}

/** Docker Desktop accepts `network_mode: host` even if host networking is off, and gives containers the network of its virtual machine. */
async function explainNotReady(state: ClusterState): Promise<string | null> {
  const system = await dockerInfo({ docker: '{{.OperatingSystem}}', podman: '{{.Host.OS}}' });
  if (!system.includes('Docker Desktop')) return null;
  const containers = await observeContainers(state);
  if (!containers.some((container) => container.state === 'running')) return null;
  const ports = state.nodes.map(({ port }) => databasePortOf(port, state.nodes.length));
  const reached = await Promise.all(ports.map(isListening));
  if (reached.includes(true)) return null;
  return (
    'The containers are unreachable from this machine. In Docker Desktop 4.34 or newer, ' +
    'select "Enable host networking" in Settings > Resources > Network, or use --target local.'
  );
}

async function start(options: NodeStartOptions, startInDocker: Start): Promise<readonly StartedNode[]> {
  const { state, paths, onStarted } = options;
  // The gateway records the primary in this directory.
  makePrivateDirectory(paths.dataRoot);
  const volumes = await listClusterVolumes(state);
  const idsWithData = state.nodes.filter(({ data_dir: volume }) => volume !== null && volumes.includes(volume)).map(({ id }) => id);
  // A running gateway remembers the tables and passwords of the deleted data.
  if (idsWithData.length === 0) await endGateway(state);
  const gateway = await startGateway(state, planOf(state, paths).nodes, paths, onStarted);
  await untilListening(gateway, state, paths);
  return startRefilled(options, idsWithData, (batch) => startContainers(batch, startInDocker));
}

/** Starts all containers at once. Only for PostgreSQL (`copiesOldLeader`), the primary starts before its standbys. */
async function startContainers(options: NodeStartOptions, startInDocker: Start): Promise<readonly StartedNode[]> {
  const { state, paths, nodes } = options;
  if (nodes.length === 0) return [];
  const primary = nodes.find(({ id }) => id === primaryOf(state, paths).id);
  return traitsOf(state.spec.store).copiesOldLeader ? startPrimaryFirst(options, primary, startInDocker) : startInDocker(options);
}

/** Starts the containers of PostgreSQL. `primary` is undefined if only standbys are to be started. */
async function startPrimaryFirst(
  options: NodeStartOptions,
  primary: NodePlan | undefined,
  startInDocker: Start,
): Promise<readonly StartedNode[]> {
  const standbys = options.nodes.filter((node) => node !== primary);
  if (primary === undefined) return startInDocker(options);
  // A standby begins with a copy of the primary, which must run.
  const [first] = await startInDocker({ ...options, nodes: [primary] });
  const startedPrimary = first as StartedNode;
  await untilOpen(primary.url, startedPrimary);
  if (standbys.length === 0) return [startedPrimary];
  const startedStandbys = await startInDocker({ ...options, nodes: standbys });
  return [startedPrimary, ...startedStandbys];
}

/** Returns when the primary takes writes or has ended, and at the latest after a timeout. */
async function untilOpen(url: string, { exit }: StartedNode): Promise<void> {
  const client = new KvClient({ timeoutMs: 1_000 });
  const isOpenOrEnded = async (): Promise<boolean> => {
    if ((await exit()) !== null) return true;
    const status = await client.status(url).catch(() => null);
    return status?.phase === 'open';
  };
  await until(isOpenOrEnded, { withinMs: PRIMARY_MS, everyMs: POLL_MS });
}

/** Downloads an image from its registry if this machine does not have it. Returns its name. */
async function pullImage(name: string, { signal, onStep }: DriverOptions): Promise<string> {
  if ((await docker(['images', '--quiet', name], { timeoutMs: QUERY_TIMEOUT_MS, signal })) !== '') return name;
  onStep?.(`downloading the image ${name}`);
  await docker(['pull', name], {
    timeoutMs: BUILD_MS,
    signal,
    onLine: (line) => onStep?.(`downloading the image ${name}: ${line.trim()}`),
  });
  return name;
}
