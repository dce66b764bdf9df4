/**
 * Finds the nodes of a cluster whose state file is missing, and guards their data. Nothing else records their processes.
 *
 * Invariant: only the user ends such a node, because it may have the last copy of the data.
 */

import { existsSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { hasFeature } from '../../io/host/features.ts';
import { host } from '../../io/host/host.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import { containerProgram } from '../drivers/compose/program.ts';
import { nameOption } from '../spec/names.ts';
import { type ClusterPaths, clusterPaths, realPath } from '../state/paths.ts';
import { hasNodeData, hasState, readableStates } from '../state/state-file.ts';

const DOCKER_TIMEOUT_MS = 5_000;

const PROCESSES_UNKNOWN = 'this system cannot detect nodes whose state directory was deleted';
const CONTAINERS_UNKNOWN = 'containers whose state directory was deleted may still run, because Docker did not list its containers';

/** One warning of `kvctl doctor`: what still runs, and the command that ends it. */
interface OrphanWarning {
  readonly finding: string;
  readonly advice: string;
}

/**
 * Throws `node_failed` if a process has files of the cluster open. Where that is unknown, it refuses to purge a database, whose servers do
 * not take the lock that kvctl's own nodes take. `isRecorded` is true if the spare copy of the state file has named the nodes, so that the
 * caller has stopped them.
 */
export function requireNoOrphans(paths: ClusterPaths, { purge, isRecorded }: { purge: boolean; isRecorded: boolean }): void {
  const { directory, dataRoot, stateFile } = paths;
  if (!existsSync(dataRoot) || readdirSync(dataRoot).length === 0) return;
  const pids = host.processesUsing(directory);
  const missing = `the state file ${stateFile} is missing`;
  if (pids === null) {
    // `hasNodeData` finds only the data of kvctl's own store.
    const mayBeDatabase = (): boolean => !hasNodeData(paths) && hasFeature('databases');
    if (!purge || isRecorded || !mayBeDatabase()) return;
    const advice = `stop the database servers of this cluster, then run \`rm -r ${host.quoteForShell(directory)}\``;
    throw new KvctlError('node_failed', `${missing}, so it is unknown whether the data are in use: ${advice}`);
  }
  if (pids.length === 0) return;
  const restore = hasNodeData(paths) ? `${suggest('up', nameOption(basename(directory)))} writes it again, or ` : '';
  const message = `${missing}, and processes still use the cluster's files: ${restore}\`kill ${pids.join(' ')}\` ends them`;
  throw new KvctlError('node_failed', message, { pids });
}

/** Finds what still runs of the clusters whose directories were deleted. `doubts` say why there may be more. */
export async function findOrphans(home: string): Promise<{ found: OrphanWarning[]; doubts: string[] }> {
  const pids = host.processesWithDeletedLog(realPath(join(home, 'clusters')));
  const containers = await findContainers(home);
  const doubts: string[] = [];
  if (pids === null) doubts.push(PROCESSES_UNKNOWN);
  if (containers === null) doubts.push(CONTAINERS_UNKNOWN);
  return { found: [...describeProcesses(pids ?? [], home), ...(containers ?? [])], doubts };
}

function describeProcesses(pids: readonly number[], home: string): OrphanWarning[] {
  const recorded = readableStates(home).flatMap(({ nodes, gateway }) => [gateway?.pid, ...nodes.map(({ pid }) => pid)]);
  // A database server ends its own children.
  const children = new Set(pids.flatMap((pid) => host.childrenOf(pid)));
  const processes = host.findProcesses(pids.filter((pid) => !children.has(pid) && !recorded.includes(pid)));
  if (processes.length === 0) return [];
  const paused = processes.filter(({ isPaused }) => isPaused).map(({ pid }) => pid);
  const resume = paused.length === 0 ? '' : `kill -CONT ${paused.join(' ')}; `;
  const command = `${resume}kill ${processes.map(({ pid }) => pid).join(' ')}`;
  const finding = 'nodes still run, although their state directory was deleted';
  return [{ finding, advice: `\`${command}\` ends them, and their data are then lost` }];
}

/** Returns null if that is unknown. An engine that is missing or stopped runs no container. */
async function findContainers(home: string): Promise<OrphanWarning[] | null> {
  if (!hasFeature('compose') || containerProgram() === null) return [];
  const { isEngineDown } = await import('../drivers/compose/docker.ts');
  const { PROCESS_STATES } = await import('../drivers/compose/containers.ts');
  const { listContainers } = await import('../drivers/compose/list-containers.ts');
  const listed = await listContainers({ timeoutMs: DOCKER_TIMEOUT_MS }).catch((error: KvctlError) => (isEngineDown(error) ? [] : null));
  if (listed === null) return null;
  // `PROCESS_STATES` has only the states of a container that runs, restarts or is paused.
  const alive = listed.filter(({ state }) => state in PROCESS_STATES);
  const warnings: OrphanWarning[] = [];
  for (const [project, containers] of Map.groupBy(alive, (container) => container.project)) {
    // A project of kvctl is named kvctl-NAME-HASH, with a hash of the state directory.
    const name = project.split('-').slice(1, -1).join('-');
    const paths = clusterPaths(name, home);
    const belongsToThisHome = paths.project === project;
    if (!belongsToThisHome || hasState(paths)) continue;
    const finding = `cluster "${name}" still runs in ${count(containers.length, 'container')}, although its state was deleted`;
    warnings.push({ finding, advice: `\`${containerProgram()} stop ${containers.map(({ id }) => id).join(' ')}\` ends it` });
  }
  return warnings;
}
