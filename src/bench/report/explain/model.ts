/**
 * Sentences about how far the measured latency is from the model, and why.
 *
 * The model (`model_ms`) is the mean that the configured delays predict. The floor (`floor_ms`) is the mean that results from the random
 * delays which this run really drew.
 * With a model of 100 ms, a floor of 104 ms and a mean of 106 ms, sampling adds 4 ms and the overhead 2 ms.
 */
import { capitalised } from '../../../lib/text.ts';
import { lacksSlowWrites, samplingErrors } from '../../analysis/rows/sampling.ts';
import { latencyText, ms, msRange } from '../format.ts';
import type { SweepFacts } from '../sweep-analysis.ts';

/** The floor of a row is more than this many standard errors from the model with only about one seed in 80. */
const RARE_STANDARD_ERRORS = 2.5;

/** Returns a line about the first row that drew rare delays, if there is one. */
export function explainChance({ measured, name }: SweepFacts): string[] {
  const row = measured.find((each) => samplingErrors(each) > RARE_STANDARD_ERRORS);
  if (row?.model_ms == null || row.floor_ms === null) return [];
  const length = row.floor_ms > row.model_ms ? 'long' : 'short';
  return [`${capitalised(name([row]))} drew ${length} delays by chance: the model expects ${latencyText(row.model_ms)}. Try --runs 5.`];
}

/**
 * Splits the distance between mean and model into sampling and overhead. It gives the values of the row in which one of the two is largest.
 * Returns null if a row does not allow this split, for example because its slowest writes are missing from its mean.
 */
export function explainOverhead({ measured, name, result, isQuorumSweep }: SweepFacts): string | null {
  const parts = measured.flatMap((row) => {
    const { overhead_ms: overhead, model_ms: model, floor_ms: drawn } = row;
    const isKnown = overhead !== null && overhead.mean >= 0 && model !== null && drawn !== null && !lacksSlowWrites(row);
    return isKnown ? [{ row, overhead: overhead.mean, model, drawn }] : [];
  });
  if (parts.length < measured.length || parts.length === 0) return null;
  const distanceOf = (part: (typeof parts)[number]): number => Math.max(Math.abs(part.drawn - part.model), part.overhead);
  const { row, model, drawn, overhead } = parts.reduce((a, b) => (distanceOf(b) > distanceOf(a) ? b : a));
  if (ms(drawn) === ms(model))
    return `Software and machine add ${msRange(parts.map((part) => part.overhead))} per write to the delays (overhead).`;
  const software = result.cluster.engine === undefined ? 'kvctl' : 'the database';
  const sharedSeed = isQuorumSweep && measured.length > 1 ? ' The quorums share one --seed, so they tend to deviate alike.' : '';
  const chanceAdvice = Math.abs(drawn - model) > overhead ? `${sharedSeed} More --writes reduce the effect of chance.` : '';
  return (
    `At ${name([row])}, the mean is ${latencyText(row.avg_latency_ms)}, and the model expects ${latencyText(model)}. ` +
    `The delays that this run drew cost ${latencyText(drawn)}: by chance, they were ${ms(Math.abs(drawn - model))} ${drawn > model ? 'longer' : 'shorter'} than expected (sampling). ` +
    `The remaining ${ms(overhead)} come from ${software} and the machine (overhead).${chanceAdvice}`
  );
}

/**
 * Reports a mean latency below the drawn delays, which is only possible if the leader answers before its acks, or does not apply the delays
 * that it reports.
 */
export function explainBelowFloor({ measured, name }: SweepFacts): string | null {
  const early = measured.filter((row) => row.overhead_ms !== null && row.overhead_ms.mean < 0);
  if (early.length === 0) return null;
  return (
    `At ${name(early)} the mean latency is below that of the drawn delays. A leader that waits for its quorum cannot ` +
    'acknowledge a write before the sampled delays have passed. It acknowledges too early, or reports other delays than it applies.'
  );
}

export function explainLoss({ result, rows, followers }: SweepFacts): string | null {
  const hasLoss = result.sweep.parameter === 'loss' ? rows.some(({ value }) => Number(value) !== 0) : result.cluster.loss > 0;
  if (followers === 0 || !hasLoss) return null;
  return 'A lost message is sent again with a new delay. The model does not cover that, so rows with loss have no model and no overhead.';
}
