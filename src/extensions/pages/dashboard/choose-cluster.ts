/** Chooses the cluster that the dashboard shows: one that runs, or else a temporary one that it starts. */

import type { Context } from '../../../cli/context.ts';
import { failoverSetting } from '../../../cli/options/failover.ts';
import { usage } from '../../../cli/options/parsers.ts';
import { selectCluster } from '../../../cli/select-cluster.ts';
import { openRunning } from '../../../cli/target.ts';
import { type Cluster, failoverMsOf, isOfProject, type ProjectCluster } from '../../../cluster/inspect/cluster-ref.ts';
import { findComposeCluster } from '../../../cluster/inspect/compose-cluster.ts';
import { type ComposeShape, refreshProject } from '../../../cluster/inspect/project-cluster.ts';
import { startTemporary, type TemporaryCluster, temporaryName } from '../../../cluster/lifecycle/temporary.ts';
import { nameOption } from '../../../cluster/spec/names.ts';
import { type ClusterSpecInput, parseTemporarySpec } from '../../../cluster/spec/spec.ts';
import type { ClusterState } from '../../../cluster/state/cluster-state.ts';
import { clusterPaths } from '../../../cluster/state/paths.ts';
import { hasState, readState } from '../../../cluster/state/state-file.ts';
import { nodeEntry } from '../../../io/installation.ts';
import { KvctlError } from '../../../lib/errors.ts';
import { suggest } from '../../../lib/suggested-command.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { Lesson } from '../model/lesson.ts';

const CONTAINER_POLL_MS = 1_000;

/** A lesson, and the cluster that it is about. */
export interface PreparedLesson {
  readonly lesson: Lesson;
  readonly spec: ClusterSpecInput;
  readonly failoverMs: number;
  readonly rate: number;
}

export interface ChosenCluster {
  readonly name: string;
  /** Present for a temporary cluster that the dashboard has started. */
  readonly remove?: TemporaryCluster['remove'];
  /** Returns the cluster as it is known now; null if there is none. */
  readonly find: () => Cluster | null;
  /** Present if `find` may return an older state: brings that up to date. */
  readonly refresh?: () => Promise<void>;
}

interface Wanted {
  readonly lesson: PreparedLesson | null;
  readonly failoverMs: number | undefined;
  /** The port of n1 of a temporary cluster. */
  readonly port: number | undefined;
}

/** Throws what `up` and `discover` throw. */
export async function chooseCluster(context: Context, wanted: Wanted): Promise<ChosenCluster> {
  if (wanted.lesson === null) return (await findRunning(context, wanted)) ?? startOwn(context, wanted);
  if (context.remote !== null && context.isLeaderTyped)
    throw usage('--lesson: expected no --leader, because a lesson gets a cluster of its own');
  return startOwn(context, wanted);
}

async function findRunning(context: Context, { failoverMs, port }: Wanted): Promise<ChosenCluster | null> {
  const { clusterName: name, signal } = context;
  const fits = (shape: ComposeShape): boolean => port === undefined && (failoverMs ?? shape.failoverMs) === shape.failoverMs;
  const selection = await selectCluster(context, { fits });
  const cluster = await openRunning(context, selection);
  if (cluster === null) return null;
  if (isOfProject(cluster)) return followContainers(cluster, signal);
  if (cluster.target === 'remote') return { name, find: () => cluster };
  requireSuitable(cluster, failoverMs);
  return { name, find: () => readState(clusterPaths(name)) };
}

function requireSuitable(state: ClusterState, failoverMs: number | undefined): void {
  const presentMs = failoverMsOf(state);
  if (failoverMs !== undefined && failoverMs !== presentMs) {
    const present = presentMs === 0 ? 'without it' : `with ${presentMs}ms`;
    const stop = suggest('down', nameOption(state.name));
    throw usage(`--failover: cluster "${state.name}" runs already, ${present}: omit the option, or stop the cluster first with ${stop}`);
  }
  const { title, onlyQuorum } = traitsOf(state.spec.store);
  if (onlyQuorum !== null)
    throw usage(`expected a cluster whose quorum can be chosen, but ${title} always waits for a majority: choose another one with --name`);
}

async function startOwn(context: Context, wanted: Wanted): Promise<ChosenCluster> {
  const { clusterName, out, signal } = context;
  const { lesson, failoverMs, port } = wanted;
  // The owner of a cluster with that name may still need its data.
  const isNameTaken = readState(clusterPaths(clusterName)) !== null;
  const name = isNameTaken ? temporaryName('dashboard') : clusterName;
  if (isNameTaken && lesson === null)
    out.note(`cluster "${clusterName}" is stopped, so a temporary one is shown. ${suggest('up', nameOption(clusterName))} starts it again`);
  const spec = parseTemporarySpec({ ...lesson?.spec, name, port, settings: failoverSetting(failoverMs) });
  const start = (): Promise<TemporaryCluster> =>
    startTemporary(spec, { canBeKept: true, engines: context.engines, signal, entry: nodeEntry() });
  try {
    const { remove } = await out.step(`starting cluster "${name}"`, start);
    return { name, remove, find: () => readState(clusterPaths(name)) };
  } catch (error) {
    // Another command can take the name between the look above and the start.
    const wasTakenMeanwhile = error instanceof KvctlError && error.code === 'cluster_differs' && hasState(clusterPaths(name));
    if (wasTakenMeanwhile) return chooseCluster(context, wanted);
    throw error;
  }
}

/** Returns the cluster as Docker last reported it, and asks again in the background, because containers are stopped and started. */
function followContainers(first: ProjectCluster, signal: AbortSignal): ChosenCluster {
  let latest: ProjectCluster | null = first;
  let dueMs = 0;
  let queue = Promise.resolve();
  const inspect = async (): Promise<ProjectCluster | null> => {
    const listed = await refreshProject(latest ?? first);
    if (listed.compose.containers.length === 0) return null;
    // While no node responds, the page still shows the containers, so that their buttons can start them.
    const query = { signal, projects: [listed.compose], timeoutMs: CONTAINER_POLL_MS };
    return (await findComposeCluster(process.cwd(), query).catch(() => null)) ?? listed;
  };
  const refresh = (): Promise<void> => {
    dueMs = Number.POSITIVE_INFINITY;
    queue = queue.then(async () => {
      latest = await inspect().catch(() => null);
      dueMs = performance.now() + CONTAINER_POLL_MS;
    });
    return queue;
  };
  const find = (): Cluster | null => {
    if (performance.now() >= dueMs) void refresh();
    return latest;
  };
  return { name: first.name, find, refresh };
}
