/** The option `--initial-warmup` of `bench` and `run`. */
import { Option } from 'commander';
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import { DEFAULT_WARM_UP_WRITES } from '../../bench/plan/warm-up.ts';
import { warmUpWrites } from '../../io/installation.ts';
import { integer } from './parsers.ts';

/** The requests of the warm-up are kept in memory. */
const MAX_WRITES = 1_000_000;

export function initialWarmUpOption(): Option {
  const { temporary, withDelays } = DEFAULT_WARM_UP_WRITES;
  const help = `unmeasured writes before the first load, for example 0 (default: ${temporary} to ${withDelays})`;
  return new Option('--initial-warmup <n>', help).argParser(integer(0, MAX_WRITES));
}

/** Returns the plan with the value of the option, if it was given. */
export function withInitialWarmUp<Plan extends ExperimentPlan>(plan: Plan, writes: number | undefined): Plan {
  const initialWarmUp = writes ?? warmUpWrites();
  return initialWarmUp === undefined ? plan : { ...plan, initialWarmUp };
}
