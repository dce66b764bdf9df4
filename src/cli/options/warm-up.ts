/** The option `--initial-warmup` of `bench` and `run`. */
import { Option } from 'commander';
import type { ClusterExperiment } from '../../bench/plan/plan.ts';
import { DEFAULT_WARM_UP_WRITES, expectedRehearsalMs } from '../../bench/plan/warm-up.ts';
import { warmUpWrites } from '../../io/installation.ts';
import { integer } from './parsers.ts';

/** The requests of the warm-up are kept in memory. */
const MAX_WRITES = 1_000_000;

export function initialWarmUpOption(): Option {
  const help = `unmeasured writes before the first load, for example 0 (default: usually ${DEFAULT_WARM_UP_WRITES.temporary})`;
  return new Option('--initial-warmup <n>', help).argParser(integer(0, MAX_WRITES));
}

/** Returns the plan with the value of the option, or without it, with the time of the default warm-up. */
export function withInitialWarmUp(plan: ClusterExperiment, writes: number | undefined): ClusterExperiment {
  const initialWarmUp = writes ?? warmUpWrites();
  if (initialWarmUp !== undefined) return { ...plan, initialWarmUp };
  return { ...plan, expectedMs: plan.expectedMs + expectedRehearsalMs(plan) };
}
