/** Chooses the cluster that `kvctl bench` measures: the one that runs, or one that is made for the run. */

import type { ClusterChoice } from '../../bench/plan/plan.ts';
import type { Experiment } from '../../bench/run-experiment.ts';
import { openRunningCluster, viewRunningCluster } from '../../bench/testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from '../../bench/testbeds/cluster/testbed.ts';
import { restoreAfterKilled, waitForOtherBenchmark } from '../../cluster/admin/settings-lease.ts';
import { type Cluster, storeOf } from '../../cluster/inspect/cluster-ref.ts';
import { withDiagnosis } from '../../cluster/inspect/diagnosed-error.ts';
import type { ComposeShape } from '../../cluster/inspect/project-cluster.ts';
import { temporaryName } from '../../cluster/lifecycle/temporary.ts';
import { DEFAULT_NAME } from '../../cluster/spec/names.ts';
import { type ClusterSpecInput, followersNamed, parseDelayOption, parseTemporarySpec } from '../../cluster/spec/spec.ts';
import { isOwnerAlive } from '../../cluster/state/observe.ts';
import { clusterPaths } from '../../cluster/state/paths.ts';
import { readState } from '../../cluster/state/state-file.ts';
import type { DelayPlan } from '../../lib/delay-plan.ts';
import { KvctlError } from '../../lib/errors.ts';
import { count } from '../../lib/text.ts';
import { warnOfFailedContainers, warnOfMissedContainers } from '../compose-target.ts';
import type { Context } from '../context.ts';
import { specWithVariables } from '../options/lab-variables.ts';
import { selectCluster } from '../select-cluster.ts';
import { interactiveQuery, openRunning, warnOfMemberChange } from '../target.ts';

export type ClusterChoiceOptions = Pick<ClusterSpecInput, 'followers' | 'delay' | 'store' | 'port' | 'seed' | 'target'>;

/** `openTestbed` is absent for a cluster that is made for the run. */
interface ChosenCluster extends Pick<Experiment, 'openTestbed'> {
  readonly cluster: ClusterChoice;
  readonly seed: number;
  /** The delay to set on a running cluster during the run; null to leave it. */
  readonly delay: DelayPlan | null;
}

/**
 * Chooses the cluster: the selected one if it runs, else one that is made for the run. Options that describe a cluster must fit one that the
 * user has named. Throws `usage`, `cluster_differs` and `not_ready`. Does not start anything, and changes only what a killed run has left.
 */
export async function chooseCluster(context: Context, given: ClusterChoiceOptions, isForecast = false): Promise<ChosenCluster> {
  const options = context.isClusterNamed ? given : withFollowersOfDelay(given);
  const cluster = await runningCluster(context, options);
  if (cluster === null) return temporaryCluster(context, options);
  const differences = differencesOf(shapeOf(cluster), options);
  warnOfMemberChange(context, cluster);
  if (differences.length > 0 && !context.isClusterNamed) {
    context.out.note(`using a temporary cluster: cluster "${cluster.name}" runs, but ${differences.join('; ')}`);
    return temporaryCluster(context, options);
  }
  if (!isForecast) {
    requireFit(cluster, options);
    // The plan must begin with the user's settings, and the cluster may have changed after a wait.
    const hasWaited = await waitForOtherBenchmark(cluster, context.signal, (text) => context.out.note(text));
    if (hasWaited) return chooseCluster(context, options);
  }
  const isNamed = context.remote !== null || context.clusterName !== DEFAULT_NAME;
  try {
    return await useRunning(context, cluster, options, isForecast);
  } catch (error) {
    // A forecast also answers questions about clusters that do not exist.
    if (!isForecast || isNamed || !(error instanceof KvctlError)) throw error;
    context.out.warn(
      `this is the forecast of a temporary cluster. Without --dry-run, the command fails: ${(await withDiagnosis(error, cluster)).message}`,
    );
    return temporaryCluster(context, options);
  }
}

/** `--delay n2=1,n3=12` describes a cluster with two followers, whatever cluster happens to run. */
function withFollowersOfDelay(options: ClusterChoiceOptions): ClusterChoiceOptions {
  const followers = options.followers ?? followersNamed(parseDelayOption(options.delay));
  return followers === null ? options : { ...options, followers };
}

async function useRunning(context: Context, cluster: Cluster, options: ClusterChoiceOptions, isForecast: boolean): Promise<ChosenCluster> {
  requireFit(cluster, options);
  if (cluster.target !== 'remote' && isOwnerAlive(cluster)) {
    context.out.warn(
      `cluster "${cluster.name}" belongs to a command that still uses it, like \`kvctl dashboard\`: this disturbs the measurement`,
    );
  }
  if (!isForecast) await restoreFirst(context, cluster);
  const view = await viewRunningCluster(cluster, interactiveQuery(context));
  return {
    cluster: { kind: 'running', view },
    seed: options.seed ?? view.seed,
    delay: options.delay === undefined ? null : parseDelayOption(options.delay),
    openTestbed: (plan, { signal, onStep }) => {
      // A terminal shows only the step while it runs, and a log only the note.
      const onWait = (text: string): void => {
        onStep?.(text);
        context.out.note(text);
      };
      return ClusterTestbed.open(plan, () => openRunningCluster(cluster, { engines: context.engines, signal }, onWait));
    },
  };
}

function temporaryCluster(context: Context, options: ClusterChoiceOptions): ChosenCluster {
  context.usedCluster = null;
  const name = context.clusterName;
  // In redis-benchmark and others -n is the number of requests.
  if (/^\d+$/.test(name) && readState(clusterPaths(name)) === null)
    context.out.warn(`-n ${name} is the name of a cluster; the option for the number of writes is --writes ${name}`);
  if (name !== DEFAULT_NAME) context.out.note(`no cluster "${name}" runs: one is made for this run`);
  const spec = specWithVariables(context.out, { ...options, name: temporaryName('bench') }, ['delay'], parseTemporarySpec);
  return { cluster: { kind: 'temporary', spec }, seed: spec.seed, delay: null };
}

/** The next run would measure what a killed one has left, and take it for the settings of the user. */
async function restoreFirst({ out }: Context, cluster: Cluster): Promise<void> {
  const failures = await restoreAfterKilled(cluster);
  if (failures === null) return;
  if (failures.length === 0) out.note('restored the settings that a killed `kvctl bench` had left');
  for (const warning of failures) out.warn(warning);
}

/** Returns the selected cluster if it runs, the one elsewhere, or that of Compose if the options fit it; null if a cluster has to be made. */
async function runningCluster(context: Context, options: ClusterChoiceOptions): Promise<Cluster | null> {
  const fits = (shape: ComposeShape): boolean => differencesOf({ ...shape, target: 'remote' }, options).length === 0;
  const selection = await selectCluster(context, { fits });
  const cluster = await openRunning(context, selection, { needs: 'all' });
  if (cluster !== null) return cluster;
  await warnOfMissedContainers(context);
  await warnOfFailedContainers(context);
  return null;
}

interface ClusterShape {
  readonly target: Cluster['target'];
  readonly followers: number;
  readonly store: string;
  readonly firstPort?: number | undefined;
}

function differencesOf(cluster: ClusterShape, { followers, store, port, target: wanted }: ClusterChoiceOptions): string[] {
  const { target, firstPort } = cluster;
  const found: string[] = [];
  if (wanted !== undefined && wanted !== target) found.push(`its target is ${target}, asked for ${wanted}`);
  if (followers !== undefined && followers !== cluster.followers)
    found.push(`it has ${count(cluster.followers, 'follower')}, asked for ${followers}`);
  if (store !== undefined && store !== cluster.store) found.push(`its store is ${cluster.store}, asked for ${store}`);
  if (port !== undefined && port !== firstPort) {
    found.push(firstPort === undefined ? '--port cannot be used with --leader' : `its first port is ${firstPort}, asked for ${port}`);
  }
  return found;
}

function shapeOf(cluster: Cluster): ClusterShape {
  const { target, nodes } = cluster;
  const firstPort = target === 'remote' ? undefined : nodes[0]?.port;
  return { target, followers: nodes.length - 1, store: storeOf(cluster), firstPort };
}

function requireFit(cluster: Cluster, options: ClusterChoiceOptions): void {
  const { name, target } = cluster;
  const found = differencesOf(shapeOf(cluster), options);
  if (found.length === 0) return;
  const selection = target === 'remote' ? '--leader' : 'its name';
  const advice = `leave these options out to measure it as it is, or omit ${selection} to use a temporary cluster`;
  throw new KvctlError('cluster_differs', `cluster "${name}" runs, but ${found.join('; ')}: ${advice}`, { name, differences: found });
}
