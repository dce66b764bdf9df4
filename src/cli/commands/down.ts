/** `kvctl down`: stops the selected cluster, or all clusters of `kvctl up`. It is not an error if nothing runs. */

import type { Command } from 'commander';
import type { UserProject } from '../../cluster/drivers/compose/user-project.ts';
import type { Engines } from '../../cluster/drivers/engines.ts';
import { driverOf } from '../../cluster/drivers/select-driver.ts';
import { shellVariableNotes } from '../../cluster/inspect/cluster-address.ts';
import { nodesWithoutFiles } from '../../cluster/inspect/data-files.ts';
import { stopRemarks } from '../../cluster/inspect/database-remarks.ts';
import { type DownOutcome, down, purgeOwned } from '../../cluster/lifecycle/down.ts';
import { findOrphans } from '../../cluster/lifecycle/orphans.ts';
import { watchedOwner } from '../../cluster/lifecycle/watchdog.ts';
import { DEFAULT_NAME, nameOption } from '../../cluster/spec/names.ts';
import { nodeIdsOf } from '../../cluster/state/cluster-state.ts';
import { isOwnerAlive } from '../../cluster/state/observe.ts';
import { clusterPaths, stateHome } from '../../cluster/state/paths.ts';
import { hasState, listNames, readState } from '../../cluster/state/state-file.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { lookForRunningProjects, useContainers } from '../compose-target.ts';
import type { Context } from '../context.ts';
import { examples, usage } from '../options/parsers.ts';
import { findRunningClusters, noteContainersBesideDefault } from '../other-clusters.ts';
import { selectContainers } from '../select-cluster.ts';
import { describeTemporary } from '../views/temporary.ts';

interface DownOptions {
  readonly purge?: boolean;
  readonly all?: boolean;
}

interface Stopped extends DownOutcome {
  /** Replaces "its data is kept". */
  readonly kept?: string | null;
  /** The nodes whose data should be kept, but were not found. */
  readonly withoutData?: readonly string[];
}

export function describe(command: Command): void {
  command
    .option('--purge', 'remove its data and logs too')
    .option('--all', 'all clusters, except temporary ones in use')
    .addHelpText('after', examples('kvctl down', 'kvctl down --purge', 'kvctl down -n two', 'kvctl down --all --purge'));
}

/** Ctrl-C only ends the waiting for another command on the same cluster. Stopping itself is finished, which takes at most 15 s. */
export async function run(context: Context, options: DownOptions): Promise<void> {
  context.setCleanUpMessage('a stop that has begun is finished first (press Ctrl-C again to skip this)');
  const owner = watchedOwner();
  if (owner !== null) return void (await purgeOwned(context.clusterName, owner, context.engines));
  if (options.all) return stopAll(context, options);
  const projects = await selectContainers(context, options.purge ? refuseToGuess : undefined);
  const ended = projects.length > 0 ? await stopContainers(context, projects, options) : await stopOne(context, options);
  if (ended.length === 0) await noteRunningClusters(context);
}

/** Returns the nodes that were running. */
async function stopOne(context: Context, options: DownOptions): Promise<readonly string[]> {
  const name = context.clusterName;
  const outcome = await stop(context, name, options);
  context.out.result({ table: () => sentence(name, outcome), json: toResultRow(name, outcome) });
  await noteRunningContainers(context);
  return outcome.ended;
}

/** Returns the nodes that were running. */
async function stopContainers(context: Context, projects: readonly UserProject[], { purge }: DownOptions): Promise<readonly string[]> {
  const { purgeRefusal, stopProject } = await import('../../cluster/lifecycle/user-containers.ts');
  const { name, store, compose: project } = useContainers(context, projects);
  if (purge) throw purgeRefusal(project, hasState(clusterPaths(DEFAULT_NAME)));
  const ended = await context.out.change(
    'stopping the containers',
    () => stopProject(project),
    ({ length }) => length > 0,
  );
  const stopped = ended.length === 0 ? 'were stopped already' : `are stopped (${ended.join(', ')})`;
  const data =
    store === 'memory'
      ? `their data was in memory, and ${suggest('restart')} starts them again without any`
      : `their data is kept: ${suggest('restart')} starts them again, \`${project.command} down --volumes\` deletes the data`;
  context.out.result({
    table: () => `the containers of Compose project "${name}" ${stopped}; ${data}`,
    json: toResultRow(name, { store, ended, isPurged: false, leftPaths: [] }),
  });
  return ended;
}

/** Without Docker's list, it is unknown whether the user means the containers or the stopped cluster. */
function refuseToGuess({ finding }: KvctlError): never {
  const advice = `to delete the cluster "default", run ${suggest('down --purge', ' -n default')}`;
  throw usage(`--purge: nothing was deleted, because kvctl cannot look for the containers of the Compose file: ${finding}\n${advice}`);
}

/** After `default` has stopped, the next command uses the containers. */
async function noteRunningContainers(context: Context): Promise<void> {
  if (context.isClusterNamed) return noteContainersBesideDefault(context);
  for (const { name } of await lookForRunningProjects(context))
    context.out.note(`commands now use the running containers of Compose project "${name}": ${suggest('down')} stops them`);
}

/** A user who has stopped nothing has probably forgotten or mistyped a name. */
async function noteRunningClusters({ out }: Context): Promise<void> {
  for (const { name } of await findRunningClusters())
    out.note(`cluster "${name}" keeps running: ${suggest('down', ` -n ${name}`)} stops it`);
}

/** Stops one cluster after the other. If one cannot be stopped, the others are, and then its error is thrown. */
async function stopAll(context: Context, options: DownOptions): Promise<void> {
  const { clusterName, out, signal } = context;
  if (clusterName !== DEFAULT_NAME) throw usage(`--all: expected no name of a cluster (-n, KVCTL_NAME) beside it, got ${clusterName}`);
  const stopped: { readonly name: string; readonly outcome: Stopped }[] = [];
  const errors: KvctlError[] = [];
  for (const name of listNames()) {
    signal.throwIfAborted();
    try {
      if (isInUse(name)) out.note(`cluster "${name}" belongs to a command that still runs, and is removed when that ends`);
      else stopped.push({ name, outcome: await stop(context, name, options) });
    } catch (error) {
      if (!(error instanceof KvctlError)) throw error;
      errors.push(error);
    }
  }
  const rows = stopped.map(({ name, outcome }) => toResultRow(name, outcome));
  const lines = stopped.map(({ name, outcome }) => sentence(name, outcome));
  out.result({
    table: () => (lines.length === 0 ? 'no cluster was stopped' : lines.join('\n')),
    json: { clusters: rows },
    rows,
    columns: ['name', 'was_known', 'ended', 'is_purged', 'left_paths', 'without_data'],
  });
  await noteRunningContainers(context);
  const orphans = await findOrphans(stateHome());
  for (const { finding, advice } of orphans.found) out.warn(`${finding}: ${advice}`);
  if (stopped.length === 0) for (const doubt of orphans.doubts) out.note(doubt);
  const [error, ...others] = errors;
  for (const other of others) out.warn(other.message);
  if (error !== undefined) throw error;
}

/** Returns true if a command like `kvctl bench` has started the cluster for itself and still runs. */
function isInUse(name: string): boolean {
  const state = readState(clusterPaths(name));
  return state !== null && isOwnerAlive(state);
}

async function stop(context: Context, name: string, options: DownOptions): Promise<Stopped> {
  const notes = shellVariableNotes(name);
  const outcome = await stopOrPurge(context, name, options);
  const { leftPaths } = outcome;
  if (leftPaths.length > 0) context.out.warn(`--purge follows no link, so it has left ${leftPaths.join(', ')}`);
  for (const note of notes) context.out.note(note);
  return outcome;
}

async function stopOrPurge({ out, signal, engines }: Context, name: string, { purge = false }: DownOptions): Promise<Stopped> {
  // Refuses a copy of another cluster before anything is said to be stopped. Deleting a copy is possible.
  if (!purge) readState(clusterPaths(name));
  // Without a state file there are no nodes to stop, but perhaps files to remove.
  if (!hasState(clusterPaths(name))) return down(name, { purge, signal, engines });
  const { warnings, kept } = await stopRemarks(purge ? null : readState(clusterPaths(name)));
  for (const warning of warnings) out.warn(warning);
  const hasChanged = ({ ended }: DownOutcome): boolean => purge || ended.length > 0;
  const outcome = await out.change(
    `stopping cluster "${name}"`,
    (progress) => down(name, { purge, signal, engines, onStep: progress.detail }),
    hasChanged,
  );
  return { ...outcome, kept, withoutData: await findNodesWithoutData(name, outcome, engines) };
}

async function findNodesWithoutData(name: string, { ended }: DownOutcome, engines: Engines): Promise<string[]> {
  const paths = clusterPaths(name);
  const state = readState(paths);
  if (state === null || state.spec.store === 'memory') return [];
  if (state.target === 'local') return nodesWithoutFiles(state);
  // The volume of a running container cannot be removed.
  if (ended.length > 0) return [];
  const driver = await driverOf(state, engines);
  return (await driver.hasData(state, paths)) ? [] : nodeIdsOf(state);
}

function toResultRow(name: string, { store, ended, isPurged, leftPaths, withoutData = [] }: Stopped): object {
  return { name, was_known: store !== null, ended, is_purged: isPurged, left_paths: leftPaths, without_data: withoutData };
}

function sentence(name: string, outcome: Stopped): string {
  const { ended, isPurged, leftPaths, store } = outcome;
  const unknown = `no cluster "${name}" is known: nothing to stop`;
  const stopped = ended.length === 0 ? `cluster "${name}" was stopped already` : `cluster "${name}" is stopped (${ended.join(', ')})`;
  if (leftPaths.length > 0 && !isPurged) return `${store === null ? unknown : stopped}; it is removed, but its data is not deleted`;
  if (store === null) return isPurged ? `${unknown}; what was left of it is removed` : unknown;
  if (outcome.lackedVolumes) return `${stopped}; it is removed, but this container engine had none of its volumes`;
  return `${stopped}; ${isPurged ? 'its data is deleted' : describeData(name, outcome)}`;
}

/** Says what the next start will find. */
function describeData(name: string, { store, kept, withoutData = [] }: Stopped): string {
  const up = suggest('up', nameOption(name));
  if (store === 'memory') return `its data was in memory, and ${up} starts it again without any`;
  const state = readState(clusterPaths(name));
  if (withoutData.length === state?.nodes.length) return `its data was not found in ${state.data_root}`;
  if (withoutData.length > 0) return `the data of ${withoutData.join(', ')} was not found, and that of the other nodes is kept`;
  const temporary = state && describeTemporary(state, 'stopped');
  if (temporary !== null) return temporary;
  return `${kept ?? 'its data is kept'}: ${up} starts it again, ${suggest('down --purge', nameOption(name))} deletes the data`;
}
