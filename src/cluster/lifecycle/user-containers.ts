/**
 * Stops, kills, pauses and restarts the containers of the user's `docker compose up`.
 *
 * Invariant: no container or volume is created or removed here. Compose would create a container with the variables of this shell, which
 * may differ from those with which the user has started the cluster.
 */
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { killContainers, setContainersPaused, startContainers, stopContainers } from '../drivers/compose/container-signals.ts';
import type { NodeContainer, UserProject } from '../drivers/compose/user-project.ts';
import type { FaultOutcome, PauseOptions } from '../faults/process-faults.ts';
import { commandsFor, type ProjectCluster, REMOTE_RESPONSE_TIMEOUT_MS } from '../inspect/cluster-ref.ts';
import { explainFailure } from '../inspect/compose-trouble.ts';
import { fetchFailures } from '../inspect/node-reports.ts';
import { aliveIn, refreshProject, runningIn } from '../inspect/project-cluster.ts';
import { graceSeconds } from '../spec/spec.ts';
import type { ProcessState } from '../state/observe.ts';
import { waitForContainers } from './container-readiness.ts';
import { checkDataLoss, type RestartOptions } from './restart.ts';

/** Returns the ids of the nodes that were running or paused. */
export async function stopProject(project: UserProject): Promise<string[]> {
  const alive = aliveIn(project);
  await stopCleanly(alive);
  return alive.map(({ id }) => id);
}

export async function killInProject(cluster: ProjectCluster, ids: readonly string[], signal: NodeJS.Signals): Promise<FaultOutcome[]> {
  const alive = aliveAmong(await refreshProject(cluster), ids);
  await killContainers(alive, signal);
  return outcomesOf(ids, alive, 'stopped');
}

/** Throws `node_failed` for a node that is down. */
export async function setPausedInProject(
  given: ProjectCluster,
  ids: readonly string[],
  isPaused: boolean,
  { skipsStopped }: PauseOptions,
): Promise<FaultOutcome[]> {
  const cluster = await refreshProject(given);
  const alive = aliveAmong(cluster, ids);
  const down = ids.filter((id) => !alive.some((container) => container.id === id));
  if (down.length > 0 && (!skipsStopped || alive.length === 0))
    throw downError(cluster, down, `${list(down)} ${down.length === 1 ? 'is' : 'are'} down`);
  await setContainersPaused(alive, isPaused);
  return outcomesOf(ids, alive, isPaused ? 'paused' : 'running');
}

/** Like `restart`, and returns the ids of the restarted nodes. The containers keep their image and their variables. */
export async function restartInProject(
  given: ProjectCluster,
  ids: readonly string[] | null,
  options: RestartOptions,
): Promise<readonly string[]> {
  if (options.purge) throw purgeRefusal(given.compose);
  const cluster = await refreshProject(given);
  const { nodesWithoutContainer = [] } = commandsFor(cluster);
  const wanted = ids ?? (await findDownOrFailed(cluster.compose));
  // Without names, a missing container does not keep the other nodes from starting.
  const missing = nodesWithoutContainer.filter((id) => wanted.length === 0 || wanted.includes(id));
  if (missing.length > 0) throw downError(cluster, missing, `${list(missing)} ${missing.length === 1 ? 'has' : 'have'} no container`);
  if (wanted.length === 0) return [];

  const alive = aliveAmong(cluster, wanted);
  const emptied = cluster.store === 'memory' ? alive.map(({ id }) => id) : [];
  if (emptied.length > 0) await checkDataLoss(cluster, emptied, options);
  await stopCleanly(alive);
  const stoppedAt = performance.now();
  await startContainers(cluster.compose.containers.filter(({ id }) => wanted.includes(id))).catch(async (error: unknown) => {
    const { compose } = await refreshProject(cluster);
    const containers = compose.containers.filter(({ id, startError }) => wanted.includes(id) && startError !== null);
    const message = await explainFailure({ ...compose, containers });
    throw message === null ? error : new KvctlError('node_failed', { message, isDiagnosed: true }, {}, error);
  });
  await waitForContainers(cluster, wanted, stoppedAt, options);
  return wanted;
}

/** @param hasDefault true if the cluster `default` exists, which the user may have meant */
export function purgeRefusal({ name, command }: UserProject, hasDefault = false): KvctlError {
  const lines = [
    `--purge: nothing was deleted, because kvctl does not delete the volumes of Compose project "${name}"`,
    `to delete all its containers and their data, run \`${command} down --volumes\``,
    ...(hasDefault ? [`to delete the stopped cluster "default", run ${suggest('down --purge', ' -n default')}`] : []),
  ];
  return new KvctlError('usage', lines.join('\n'));
}

async function findDownOrFailed(project: UserProject): Promise<string[]> {
  const failures = await fetchFailures(new KvClient({ timeoutMs: REMOTE_RESPONSE_TIMEOUT_MS }), runningIn(project));
  return project.containers.filter(({ id, process }) => process === 'stopped' || failures.has(id)).map(({ id }) => id);
}

function stopCleanly(alive: readonly NodeContainer[]): Promise<void> {
  const seconds = alive.map(({ environment }) => graceSeconds(Object.fromEntries(environment)));
  return stopContainers(alive, 1000 * Math.max(...seconds));
}

function aliveAmong({ compose }: ProjectCluster, ids: readonly string[]): NodeContainer[] {
  return aliveIn(compose).filter(({ id }) => ids.includes(id));
}

function outcomesOf(ids: readonly string[], alive: readonly NodeContainer[], after: ProcessState): FaultOutcome[] {
  return ids.map((node) => {
    const before = alive.find(({ id }) => id === node)?.process;
    return before === undefined ? { node, before: 'stopped', after: 'stopped' } : { node, before, after };
  });
}

function downError(cluster: ProjectCluster, nodes: readonly string[], finding: string): KvctlError {
  return new KvctlError('node_failed', finding, { nodes }).shownAt(commandsFor(cluster), [[{ kind: 'restart', nodes }]]);
}
