/**
 * Computes how often acknowledged writes are lost under each write quorum. In each trial the leader dies at the moment at which it
 * acknowledges a write, a follower is promoted, and the write is looked for.
 *
 * The expected fraction follows from the definition of a quorum: k of N followers hold the write, so a follower that is promoted with its
 * own data only lacks it in N - k of N cases. A safe promotion collects the data of the other followers and finds the write if k is at
 * least 1.
 *
 * The stored data call the kind of promotion the `way`: `alone` for the unsafe one with only the follower's own data, and `safe`.
 */
import { z } from 'zod';
import { delaysOf, recordedDelays } from '../../lib/delay-plan.ts';
import type { Distribution } from '../../lib/distribution.ts';
import type { Document } from '../../lib/document.ts';
import { normalQuantile } from '../../lib/normal.ts';
import { percent } from '../../lib/units.ts';
import { type Interval, wilson } from '../stats/confidence-intervals.ts';
import { expectedKth } from '../stats/order-statistic.ts';
import { mean, meanInterval95, notBelowZero } from '../stats/statistics.ts';
import type { DurabilityResult, DurabilityRow, LossRow } from './schemas/result-schema.ts';

/**
 * One line of trials.ndjson: a write was acknowledged, its leader died, a follower was promoted, and the write was there or not.
 * The two trials of a quorum with the same number, one of each way, share the delays and the follower.
 */
export const trialSchema = z.object({
  quorum: z.int().min(0).describe('the write quorum'),
  way: z.enum(['alone', 'safe']).describe('`safe`, or `alone` for an unsafe promotion'),
  trial: z.int().min(0).describe('the number of the trial, from 0'),
  seed: z.number().describe('the seed of the delays'),
  promoted: z.string().describe('the follower to promote'),
  key: z.string().describe('the key'),
  version: z.string().describe("the write's version"),
  latency_ms: z.number().describe("the write's latency"),
  held_by: z.array(z.string()).describe('the followers that had the write after the leader died'),
  fate: z.enum(['kept', 'lost', 'refused']).describe('`kept`, `lost`, or `refused` if kvctl refused the promotion'),
  is_back: z.boolean().nullable().describe('after a refusal: whether the restarted leader had the write'),
  recovered: z.number().nullable().describe('how many writes the follower collected from other nodes'),
  promote_ms: z.number().describe('the duration of the promotion'),
});

export type DurabilityTrial = Document<z.infer<typeof trialSchema>>;

/** How a follower is promoted: alone, by force and with its own data only; safe, by gathering what the other nodes hold. */
export const PROMOTION_MODES = ['alone', 'safe'] as const satisfies readonly DurabilityTrial['way'][];

/** The number of standard errors from which a measured fraction is far from the expected one. By chance, 1 row in 2,000 is that far. */
const Z_FAR_FROM_EXPECTED = normalQuantile(1 - 0.0005 / 2);
/** How many followers more than the quorum may hold a write on average. With more, the row in effect measures a higher quorum. */
const MAX_EXTRA_HOLDERS = 0.25;

/** The fraction of acknowledged writes that a follower drawn at random does not have: (N - k) / N. */
export function expectedLoss(quorum: number, followers: number): number {
  return (followers - quorum) / followers;
}

/** Returns a row for each quorum, in the order in which the quorums were tried. `trials` is the planned number for each quorum and way. */
export function durabilityOf(
  completed: readonly DurabilityTrial[],
  trials: number,
  cluster: DurabilityResult['cluster'],
): DurabilityResult {
  const ids = Array.from({ length: cluster.followers }, (_, i) => `n${i + 2}`);
  const delays = delaysOf(recordedDelays(cluster.delay), ids);
  const results = [...Map.groupBy(completed, ({ quorum }) => quorum)].map(([quorum, ofQuorum]) => durabilityRow(quorum, ofQuorum, delays));
  return { trials, cluster, results, plot: null };
}

/** Returns the row of one quorum from all of its trials and the distribution of the simulated delay of each follower. */
export function durabilityRow(quorum: number, trials: readonly DurabilityTrial[], delays: readonly Distribution[]): DurabilityRow {
  const followers = delays.length;
  const latencies = trials.map((trial) => trial.latency_ms);
  const unsafeTrials = trials.filter(({ way }) => way === 'alone');
  const alone = countLosses(unsafeTrials, expectedLoss(quorum, followers));
  const safeTrials = trials.filter(({ way }) => way === 'safe');
  // A promotion that was refused lost nothing and proves nothing.
  const safePromotions = safeTrials.filter(({ fate }) => fate !== 'refused');
  const safe = { ...countLosses(safePromotions, 0), refused: safeTrials.length - safePromotions.length };
  const meanHolders = trials.length === 0 ? null : mean(trials.map((trial) => trial.held_by.length));
  const violations = describeViolations(quorum, followers, trials);
  const caveats: string[] = [];
  if (meanHolders !== null && meanHolders - quorum > MAX_EXTRA_HOLDERS)
    caveats.push(
      `${meanHolders.toFixed(1)} followers held a write on average, not ${quorum}: ` +
        'further followers got it before the leader crashed, as happens if the delays differ little',
    );
  if (isFarFromExpected(alone)) caveats.push(`${alone.lost} of ${alone.trials} lost is far from the expected ${percent(alone.expected)}`);
  return {
    quorum,
    writes: latencies.length,
    avg_latency_ms: latencies.length === 0 ? null : mean(latencies),
    ci95_ms: notBelowZero(meanInterval95(latencies)),
    model_ms: expectedKth(delays, quorum),
    held_by: meanHolders,
    alone,
    safe,
    verdict: verdictOf(violations, caveats),
    reasons: [...violations, ...caveats],
  };
}

function verdictOf(violations: readonly string[], caveats: readonly string[]): DurabilityRow['verdict'] {
  if (violations.length > 0) return 'violation';
  return caveats.length > 0 ? 'inconclusive' : 'ok';
}

/** Describes each loss that must never happen. */
function describeViolations(quorum: number, followers: number, trials: readonly DurabilityTrial[]): string[] {
  const lost = trials.filter(({ fate }) => fate === 'lost');
  const violations: string[] = [];
  for (const { key, version, promoted } of lost.filter(({ way }) => way === 'safe')) {
    violations.push(`${promoted} was promoted safely and lost the acknowledged write ${version} of ${JSON.stringify(key)}`);
  }
  // If the quorum is all followers, each of them has the write, so even an unsafe promotion must keep it.
  if (quorum === followers) {
    for (const { key, version, promoted } of lost.filter(({ way }) => way === 'alone')) {
      violations.push(`${promoted} lost the write ${version} of ${JSON.stringify(key)}, which it had acknowledged`);
    }
  }
  // After a refused promotion, the old leader is restarted. `is_back` says whether it still had the write.
  for (const { key, version } of trials.filter((trial) => trial.is_back === false)) {
    violations.push(`the leader lost its own acknowledged write ${version} of ${JSON.stringify(key)} by a restart`);
  }
  return violations;
}

/** `expected` is the fraction of the trials that should lose their write, from 0 to 1. */
function countLosses(trials: readonly DurabilityTrial[], expected: number): LossRow {
  const hits = trials.filter(({ fate }) => fate === 'lost').length;
  if (trials.length === 0) return { trials: 0, lost: 0, share: null, ci95: null, expected, is_expected: null };
  const counted = { hits, trials: trials.length };
  const ci95 = wilson(counted);
  return { trials: trials.length, lost: hits, share: hits / trials.length, ci95, expected, is_expected: contains(ci95, expected) };
}

function isFarFromExpected({ lost, trials, expected }: LossRow): boolean {
  return trials > 0 && !contains(wilson({ hits: lost, trials }, Z_FAR_FROM_EXPECTED), expected);
}

function contains([low, high]: Interval, value: number): boolean {
  return value >= low && value <= high;
}
