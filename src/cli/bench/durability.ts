/** `kvctl bench --durability`: counts how many acknowledged writes are lost if the leader dies, at each write quorum. */
import { describeDurability, planDurability } from '../../bench/plan/command-plans.ts';
import { temporaryName } from '../../cluster/lifecycle/temporary.ts';
import { parseTemporarySpec } from '../../cluster/spec/spec.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { type ExperimentOptions, runAndPrint } from '../experiment/run-and-print.ts';
import { orUsage, usage } from '../options/parsers.ts';
import { firstCluster, withImpliedOptions } from './cluster-options.ts';
import type { BenchMode } from './mode.ts';
import { type BenchOptions, CLUSTER_OPTIONS, DEFAULT_TRIALS, DURABILITY_DELAY } from './options.ts';

export const DURABILITY_MODE: BenchMode<ExperimentOptions> = {
  selectedBy: '--durability',
  options: [...CLUSTER_OPTIONS, 'durability', 'trials', 'quorums', 'seed', 'out', 'open'],
  prepare,
  run: runAndPrint,
};

async function prepare(context: Context, given: BenchOptions): Promise<ExperimentOptions> {
  if (context.isLeaderTyped) throw usage('--leader cannot be used with --durability, which kills the leader of a temporary cluster');
  const options = await withImpliedOptions(context, given);
  const { followers = [], engine: engines = [], quorums = null, trials = DEFAULT_TRIALS, delay = DURABILITY_DELAY } = options;
  if (followers.length > 1) throw usage(`--followers: expected one number with --durability, got ${followers}`);
  if (engines.length > 1) throw usage(`--engine: expected one engine with --durability, got ${engines}`);
  const spec = parseTemporarySpec({ ...firstCluster(options), delay, name: temporaryName('durability') });
  const { successor, title } = traitsOf(spec.store);
  if (successor === 'elected')
    throw usage(`--engine ${spec.store} cannot be used with --durability, because ${title} cannot promote a member that lacks writes`);
  if (spec.target !== 'local')
    throw usage(`--target ${spec.target} cannot be used with --durability, because kvctl can crash only a local process during a write`);
  const plan = orUsage(planDurability({ spec, quorums, trials }));
  return { plan, description: describeDurability(plan), waitTimeout: options.waitTimeout, out: options.out, openReport: options.open };
}
