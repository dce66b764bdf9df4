/**
 * Plans the benchmark of the user's own program, as far as that is known before it runs.
 *
 * After one load, a single client makes a few single writes, which show how the leader sends a write to its followers.
 */

import { describeLoad, expectedLoadMs, type LoadOptions } from '../../../bench/plan/load.ts';
import { describeThresholds, type ExperimentPlan, formatEstimate, type MeasureStep } from '../../../bench/plan/plan.ts';
import { quorums as quorumsText } from '../../../bench/report/format.ts';
import { expectedKth } from '../../../bench/stats/order-statistic.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { count, list, visible } from '../../../lib/text.ts';
import { MIN_ROWS } from '../analysis/infer-fan-out.ts';
import type { DelayRange } from '../labs/submission/file-settings.ts';
import { EXPERIMENT_WRITES } from './cause-experiment.ts';
import { WARM_UP_WRITES } from './load.ts';
import { SINGLE_WRITES } from './single-writes.ts';

export interface LabPlan extends ExperimentPlan {
  readonly steps: readonly MeasureStep[];
}

export interface LabPlanOptions {
  /** The directory of a submission, or the address of the leader. */
  readonly name: string;
  readonly isSubmission: boolean;
  readonly leader: string;
  readonly followers: readonly string[];
  readonly quorums: readonly number[];
  readonly load: LoadOptions;
  readonly seed: number;
  /** The expected delay of each follower; null if it is found out only when the program runs. */
  readonly delay: DelayRange | null;
}

/** How long a write is estimated to take without its replication delays, in ms. */
const WRITE_MS = 20;
/** How long a program takes to start with another quorum, and how long its replicas are compared. */
const ROW_MS = 5_000;
/** How long the build and the start of a submission take, if its container images were built before. */
const START_MS = 20_000;
/** How often a run at most makes further writes to find out why followers stay different (`#needsExperiment` in testbed.ts). */
const MAX_EXPERIMENTS = 2;

export function planLab({ name, isSubmission, followers, quorums, load, seed, delay }: LabPlanOptions): LabPlan {
  const delays = followers.map(() => delay ?? NO_DELAY);
  // The single writes are made once, after the load of the first quorum that waits for a follower.
  const quorumOfSingleWrites = hasSingleWrites({ quorums, delay }) ? quorums.find((quorum) => quorum > 0) : undefined;
  const steps = quorums.map((quorum): MeasureStep => {
    // The mean time until `quorum` followers have a write, by their delays alone.
    const modelMs = expectedKth(delays, quorum);
    // The warm-up and the single writes are not measured, and neither is the wait for the slowest follower after the last write.
    const warmUpWritesPerClient = Math.ceil((WARM_UP_WRITES + load.warmup) / load.concurrency);
    const singleWrites = quorum === quorumOfSingleWrites ? SINGLE_WRITES : 0;
    // The last write has already waited `modelMs` for its quorum, so only the rest of the slowest follower's delay remains.
    const slowestFollowerMs = expectedKth(delays, delays.length);
    const unmeasuredMs = (warmUpWritesPerClient + singleWrites) * (WRITE_MS + modelMs) + slowestFollowerMs - modelMs;
    return {
      kind: 'measure',
      step: `quorum=${quorum}`,
      title: `quorum ${quorum}`,
      label: `quorum ${quorum}`,
      sweep: 0,
      value: `${quorum}`,
      quorum,
      load,
      set: { quorum, network: null },
      during: [],
      isSplit: false,
      modelMs,
      expectedMs: ROW_MS + unmeasuredMs + expectedLoadMs(load, WRITE_MS + modelMs),
    };
  });
  return {
    kind: 'bench',
    name: 'bench',
    why: '',
    testbed: { kind: 'program', name, isStarted: isSubmission },
    seed,
    delay: null,
    sweeps: [{ name: 'bench', parameter: 'quorum', store: 'lab', values: quorums.map(String), load }],
    steps,
    expectations: [],
    accepted: { failures: false, inconclusive: false },
    expectedMs: (isSubmission ? START_MS : 0) + steps.reduce((sum, { expectedMs }) => sum + expectedMs, 0),
  };
}

/**
 * Single writes help to tell apart ways of sending whose latencies are similar. Comparing latencies with those ways needs known delays and
 * at least `MIN_ROWS` quorums, so a run without them makes no single writes.
 */
function hasSingleWrites({ quorums, delay }: Pick<LabPlanOptions, 'quorums' | 'delay'>): boolean {
  return delay !== null && quorums.length >= MIN_ROWS;
}

const NO_DELAY: DelayRange = { kind: 'constant', value: 0 };

/** Returns what was found and what the run does, one line each. */
export function describeLab(options: LabPlanOptions, plan: LabPlan, runs = 1): string[] {
  const scope = runs === 1 ? '' : ` for ${runs} runs`;
  const { name, leader, followers, quorums, load, delay } = options;
  const unmeasured = [
    `${WARM_UP_WRITES + load.warmup} warm-up writes per quorum`,
    ...(hasSingleWrites(options) ? [`${SINGLE_WRITES} single writes`] : []),
    'a few probes',
  ];
  return [
    `program   ${visible(name)}: leader ${visible(leader)}, ${count(followers.length, 'follower')} (${visible(followers.join(', '))})`,
    `measures  ${quorumsText(quorums)}`,
    `delays    ${delay === null ? 'those of the program' : `${formatDistribution(delay)} ms to each follower`}`,
    `load      per quorum ${describeLoad(load)}`,
    `besides   ${list(unmeasured)}; up to ${MAX_EXPERIMENTS * EXPERIMENT_WRITES} more if followers stay different`,
    ...(plan.expectations.length === 0 ? [] : [`expects   ${describeThresholds(plan)}`]),
    `expected  about ${formatEstimate(runs * plan.expectedMs)}${scope} with a correct leader on an idle machine${options.isSubmission ? ', plus the first build' : ''}`,
  ];
}
