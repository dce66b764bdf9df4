import { describePlan, planExperiment, planSizes } from '../../bench/plan/command-plans.ts';
import { connectionLimitWarnings } from '../../bench/plan/connection-limit.ts';
import { sharedClientWarnings } from '../../bench/plan/load.ts';
import {
  type ClusterChoice,
  type ClusterExperiment,
  type ClusterView,
  followerCount,
  rowsOf,
  storeOfCluster,
} from '../../bench/plan/plan.ts';
import { requestLimitWarnings } from '../../bench/plan/request-limit.ts';
import { quorums as quorumsText } from '../../bench/report/format.ts';
import { hasOtherComposeFile } from '../../cluster/inspect/compose-cluster.ts';
import { temporaryName } from '../../cluster/lifecycle/temporary.ts';
import { canRestoreQuorum, describeTooFewFollowers } from '../../cluster/model/quorum-limit.ts';
import { nodeIds, parseSpec } from '../../cluster/spec/spec.ts';
import { workingDirectory } from '../../io/working-directory.ts';
import { EXIT } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { list } from '../../lib/text.ts';
import { traitsOf, whyQuorumRefused } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { runRepeatedly } from '../experiment/repeat-runs.ts';
import { type ExperimentOptions, runAndPrint } from '../experiment/run-and-print.ts';
import { storesOf } from '../options/engine.ts';
import { withLimits } from '../options/fail-on.ts';
import { delayOfVariables, noteUnusedVariables, specWithVariables, variablesFor } from '../options/lab-variables.ts';
import { orUsage, usage } from '../options/parsers.ts';
import { withInitialWarmUp } from '../options/warm-up.ts';
import { type PlacedNode, withZones } from '../options/zones.ts';
import { showForecast } from '../views/forecast.ts';
import { afterwards } from '../views/plan.ts';
import { chooseCluster } from './choose-cluster.ts';
import { firstCluster, withImpliedOptions } from './cluster-options.ts';
import type { BenchMode } from './mode.ts';
import { type BenchOptions, CLUSTER_OPTIONS, LATENCY_OPTIONS, loadOf } from './options.ts';

interface ClusterRequest extends ExperimentOptions {
  readonly plan: ClusterExperiment;
  readonly runs: number;
  /** True for `--dry-run`, which starts nothing. */
  readonly isForecast: boolean;
}

export const CLUSTER_MODE: BenchMode<ClusterRequest> = {
  selectedBy: 'a cluster of kvctl',
  options: [...LATENCY_OPTIONS, ...CLUSTER_OPTIONS, 'zones', 'initialWarmup', 'readFrom', 'readQuorum'],
  prepare,
  run,
};

async function prepare(context: Context, given: BenchOptions): Promise<ClusterRequest> {
  const directory = workingDirectory();
  if (directory !== null && hasOtherComposeFile(directory)) {
    context.out.note(`this directory has a Compose file: ${suggest('bench .')} measures its program, and this run measures nodes of kvctl`);
  }
  const options = await withImpliedOptions(context, given);
  const { waitTimeout, out, open: openReport, runs = 1, dryRun: isForecast = false } = options;
  const planned = await planRun(context, options);
  let plan = withInitialWarmUp(planned.plan, options.initialWarmup);
  plan = withLimits(plan, options.failOn);
  plan = withZones(plan, options.zones, nodesOf(plan.testbed));
  // The command that repeats the run has to work in a shell without the variables.
  const hasDelayOfVariables = plan.testbed.kind === 'temporary' && variablesFor(options, ['delay']).length > 0;
  const args = [...process.argv.slice(2), ...(hasDelayOfVariables ? ['--delay', delayOfVariables()] : [])];
  return { ...planned, plan, args, description: describePlan(plan, runs), waitTimeout, out, openReport, runs, isForecast };
}

async function run(context: Context, { runs, isForecast, ...experiment }: ClusterRequest): Promise<number> {
  const { plan } = experiment;
  if (willBeRefused(plan)) {
    // The run itself refuses, so that its directory and its JSON record the error.
    const refused = { ...experiment, description: [], isRefused: true };
    if (!isForecast) return runs === 1 ? runAndPrint(context, refused) : runRepeatedly(context, refused, runs);
    context.out.warn('without --dry-run, the command fails, because too few nodes are up to restore the quorum afterwards');
  }
  const ofLoad = new Set(rowsOf(plan).flatMap(({ load }) => sharedClientWarnings(load, '--rate')));
  const ofLimits = [...requestLimitWarnings(plan), ...connectionLimitWarnings(plan)];
  for (const warning of [...ofLoad, ...unreachableWarnings(plan), ...ofLimits]) context.out.warn(warning);
  if (isForecast) {
    context.out.result(showForecast(context.out, plan, [...experiment.description, ...afterwards(experiment)], runs));
    return EXIT.ok;
  }
  return runs === 1 ? runAndPrint(context, experiment) : runRepeatedly(context, experiment, runs);
}

function willBeRefused(plan: ClusterExperiment): boolean {
  if (plan.testbed.kind !== 'running') return false;
  const { store, nodes, unreachable, settings } = plan.testbed.view;
  return !canRestoreQuorum(store, nodes.length, unreachable.length) && rowsOf(plan).some(({ quorum }) => quorum !== settings.quorum);
}

function unreachableWarnings(plan: ClusterExperiment): string[] {
  const { testbed } = plan;
  if (testbed.kind !== 'running' || testbed.view.unreachable.length === 0) return [];
  const { unreachable, recovery } = testbed.view;
  const missed = rowsOf(plan).flatMap(({ quorum }) => (quorum > followerCount(testbed) - unreachable.length ? [quorum] : []));
  const finding = `the leader does not reach ${list(unreachable)}`;
  if (missed.length === 0) return [finding];
  return [`${finding}, so writes will miss ${quorumsText(missed)}${recovery === undefined ? '' : `: ${recovery}`}`];
}

/** Returns the plan and, for a running cluster, how to open it. */
async function planRun(context: Context, options: BenchOptions): Promise<Pick<ClusterRequest, 'plan' | 'openTestbed'>> {
  const { engine: engines = [], followers: sizes = [] } = options;
  if (engines.length > 1) return { plan: planEngineComparison(context, options) };
  if (sizes.length > 1) return { plan: planSizeComparison(context, options) };
  const load = loadOf(options);
  const { cluster, seed, delay, openTestbed } = await chooseCluster(context, firstCluster(options), options.dryRun);
  if (cluster.kind === 'running') {
    requireQuorums(context, cluster.view, options.quorums ?? []);
    noteUnusedVariables(context.out, { quorum: options.quorums?.[0], delay: options.delay }, cluster.view.name);
  }
  const plan = orUsage(planExperiment({ cluster, seed, delay, quorums: quorumsFor(cluster, options), load }));
  return { plan, openTestbed };
}

/** Throws `usage` for a quorum that a running cluster cannot have. The error names that cluster, because the user may have forgotten it. */
function requireQuorums({ isClusterNamed }: Context, { name, store, nodes }: ClusterView, quorums: readonly number[]): void {
  const followers = nodes.length - 1;
  const refused = quorums.findLast((quorum) => whyQuorumRefused(store, followers, quorum) !== null);
  if (refused === undefined) return;
  const adviceWith = (option: string): string => (isClusterNamed ? '' : `: to measure a temporary cluster instead, add ${option}`);
  const lacksOnlyFollowers = whyQuorumRefused(store, refused, refused) === null;
  if (lacksOnlyFollowers && refused > followers)
    throw usage(`--quorums: ${describeTooFewFollowers(name, followers, refused)}${adviceWith(`--followers ${refused}`)}`);
  const refusal = whyQuorumRefused(store, followers, refused);
  throw usage(`--quorums: for the running cluster "${name}", ${refusal}${adviceWith('--store memory')}`);
}

/** Returns the quorums to measure; null for the default of the planner. */
function quorumsFor(cluster: ClusterChoice, { quorums, zones, engine }: BenchOptions): readonly number[] | null {
  const store = storeOfCluster(cluster);
  const { onlyQuorum } = traitsOf(store);
  const followers = followerCount(cluster);
  if (onlyQuorum !== null) {
    const [refusal] = quorums?.flatMap((quorum) => whyQuorumRefused(store, followers, quorum) ?? []) ?? [];
    if (refusal === undefined) return [onlyQuorum(followers)];
    throw usage(`--quorums: ${refusal}: omit --quorums, and measure several numbers of followers with --followers 2,4,6`);
  }
  if (quorums !== undefined) return quorums;
  // With one follower, the choice is between asynchronous and synchronous replication.
  const wantsAdvice = zones !== undefined || (engine !== undefined && cluster.kind === 'temporary');
  return wantsAdvice && followers === 1 ? [0, 1] : null;
}

/** Plans one temporary cluster of etcd for each number of followers. */
function planSizeComparison({ isLeaderTyped, out }: Context, options: BenchOptions): ClusterExperiment {
  const { followers: sizes = [], quorums, engine: engines = [] } = options;
  const [store = 'sqlite'] = storesOf(engines);
  const { title, onlyQuorum } = traitsOf(store);
  if (onlyQuorum === null)
    throw usage(
      '--followers takes several numbers only with --engine etcd: use a scenario with `sweep: { followers: [2, 4] }` to compare other clusters',
    );
  if (isLeaderTyped) throw usage('--leader cannot be used with several numbers of --followers, which need temporary clusters');
  if (quorums !== undefined)
    throw usage(`--quorums cannot be used with several numbers of --followers, because ${title} always waits for a majority`);
  const spec = specWithVariables(out, { ...firstCluster(options), name: temporaryName('bench') }, ['delay'], parseSpec);
  return orUsage(planSizes(spec, sizes, loadOf(options)));
}

/** Plans one temporary cluster for each engine, even if a cluster is running. */
function planEngineComparison({ isLeaderTyped, out }: Context, options: BenchOptions): ClusterExperiment {
  const { engine: engines = [], followers: sizes = [], quorums = null, store, ...others } = options;
  if (isLeaderTyped) throw usage('--leader cannot be used with several engines, which need temporary clusters');
  const stores = storesOf(engines, store);
  const withFixedQuorum = stores.find((each) => traitsOf(each).onlyQuorum !== null);
  if (withFixedQuorum !== undefined)
    throw usage(`--engine: ${withFixedQuorum} cannot be compared with other engines, because its quorum is fixed`);
  if (sizes.length > 1) throw usage(`--followers: expected one number with several engines, got ${sizes}`);
  const typed = { ...firstCluster({ ...others, followers: sizes }), store: stores[0], name: temporaryName('bench') };
  const spec = specWithVariables(out, typed, ['delay'], parseSpec);
  const cluster: ClusterChoice = { kind: 'temporary', spec };
  return orUsage(planExperiment({ cluster, stores, seed: spec.seed, delay: null, quorums, load: loadOf(options) }));
}

function nodesOf(cluster: ClusterChoice): readonly PlacedNode[] {
  return cluster.kind === 'running' ? cluster.view.nodes : nodeIds(cluster.spec.followers).map((id) => ({ id }));
}
