/**
 * Explains a run in sentences: its failed steps, each sweep, and stale reads. The sentences about a sweep are in the other
 * files of this directory.
 */
import { count, list } from '../../../lib/text.ts';
import type { BenchResult, RunResult, StaleReads } from '../../analysis/result-schema.ts';
import { INTERRUPTED } from '../../analysis/run-verdict.ts';
import { staleFinding } from '../charts/stale-reads.ts';
import { ms, percent } from '../format.ts';
import { type Facts, factsOf } from '../sweep-analysis.ts';
import { explainSurprises } from './engine.ts';
import { explainQuorumZero, explainReplication, explainRise } from './latency.ts';
import { explainBelowFloor, explainLoss, explainOverhead } from './model.ts';

/** Longest list in a sentence. The tables have all entries. */
const MAX_LISTED = 3;

/** Returns the sentences about steps that failed or never began. */
export function explainSteps(result: RunResult): readonly string[] {
  return [explainFailedSteps(result), explainSkippedSteps(result)].filter((sentence) => sentence !== null);
}

/** The verdict of the run reports an interruption. */
function explainFailedSteps({ steps }: RunResult): string | null {
  const failed = steps.filter((step) => step.status === 'failed' && step.detail !== INTERRUPTED);
  if (failed.length === 0) return null;
  const said = failed.slice(0, MAX_LISTED).map((step) => `${step.step} (${step.detail || 'no details'})`);
  return `${failed.length === 1 ? 'A step' : `${failed.length} steps`} failed: ${list(said)}.`;
}

function explainSkippedSteps({ steps }: RunResult): string | null {
  const skipped = steps.filter((step) => step.status === 'skipped').length;
  if (skipped === 0) return null;
  return `The run ended early: ${skipped} of ${count(steps.length, 'step')} never began.`;
}

/** Returns the sentences about one step of stale reads. The first is the finding. */
export function explainStale(reads: StaleReads): readonly [string, ...string[]] {
  return [`${staleFinding(reads)}.`, ...[explainWhyStale(reads), explainStaleModel(reads)].filter((sentence) => sentence !== null)];
}

function explainWhyStale({ quorum, followers }: StaleReads): string | null {
  if (followers === 0) return null;
  if (quorum >= followers) {
    return 'The quorum is all followers, so a write is acknowledged only when each of them has it.';
  }
  const has =
    quorum === 0
      ? 'no follower needs to have it'
      : `at least ${quorum} of ${count(followers, 'follower')} ${quorum === 1 ? 'has' : 'have'} it`;
  return (
    `When a write is acknowledged, ${has}. The others get it when their delay has passed. ` +
    'Until then, a read there returns the old value.'
  );
}

function explainStaleModel({ points }: StaleReads): string | null {
  const gaps = points.flatMap((point) => {
    if (point.share === null || point.model === null || point.ci95 === null) return [];
    const isOutside = point.model < point.ci95[0] || point.model > point.ci95[1];
    return [{ point, gap: Math.abs(point.share - point.model), isOutside }];
  });
  if (gaps.length === 0) return null;
  const largest = Math.max(...gaps.map(({ gap }) => gap));
  const outside = gaps.filter(({ isOutside }) => isOutside);
  const distance = `at most ${percent(largest).replace(' %', '')} percentage points from the measured one`;
  return outside.length === 0
    ? `The predicted share, based on the sampled delays, is ${distance}, everywhere within its 95 % interval.`
    : 'The predicted share, based on the sampled delays, ' +
        `is ${distance}, and outside of its 95 % interval ${list(outside.map(({ point }) => ms(point.after_ms)))} after the ack.`;
}

/** Returns why the latencies of a sweep are as they are. kvctl knows that only of the nodes that it has started. */
export function explainLatency(sweep: BenchResult): readonly string[] {
  return sentences(sweep, [explainRise, explainOverhead]);
}

/** Returns what the tables of a sweep do not show. */
export function explainDetails(sweep: BenchResult): readonly string[] {
  return sentences(sweep, [explainReplication, explainQuorumZero, explainBelowFloor, explainLoss, explainSurprises]);
}

function sentences(sweep: BenchResult, rules: readonly ((facts: Facts) => string | null)[]): string[] {
  const facts = factsOf(sweep);
  return rules.flatMap((rule) => rule(facts) ?? []);
}
