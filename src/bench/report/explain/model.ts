/**
 * Sentences about the model: how far the measured latency is from it and why, and what other quorums would have cost according to
 * a trace.
 */
import { quorumLimit } from '../../../databases/traits.ts';
import { list } from '../../../lib/text.ts';
import { figure, ms, msRange, quorums } from '../format.ts';
import { lossOf } from '../sweep.ts';
import type { Facts } from '../sweep-analysis.ts';

/**
 * Says why the means are not those of the model. The latency of a write is its floor plus its overhead, and the mean floor differs
 * from the model only by the delays that were sampled. With failed writes the means lack the longest delays, so nothing is said.
 */
export function explainOverhead({ measured }: Facts): string | null {
  const overheads = measured.flatMap(({ overhead_ms: overhead, model_ms: model, fails }) =>
    overhead === null || model === null || fails > 0 ? [] : [overhead.mean],
  );
  if (overheads.length < measured.length || overheads.length === 0 || Math.min(...overheads) < 0) return null;
  const hasNoise = measured.some(({ floor_ms: floor, model_ms: model }) => ms(floor ?? 0) !== ms(model ?? 0));
  const noise = hasNoise ? ', and by the sampling noise of the delays' : '';
  return `The measured latency differs from the model by an overhead of ${msRange(overheads)} per write${noise}.`;
}

/**
 * Reports a mean latency below the drawn delays, which is only possible if the leader answers before its acks, or does not apply the delays
 * that it reports.
 */
export function explainBelowFloor({ measured, name }: Facts): string | null {
  const early = measured.filter((row) => row.overhead_ms !== null && row.overhead_ms.mean < 0);
  if (early.length === 0) return null;
  return (
    `At ${name(early)} the mean latency is below its floor. A leader that waits for its quorum cannot ` +
    'acknowledge a write before the sampled delays have passed. It acknowledges too early, or reports other delays than it applies.'
  );
}

export function explainLoss({ result, rows, followers }: Facts): string | null {
  if (followers === 0 || rows.every((row) => lossOf(result, row) === 0)) return null;
  return 'A lost message is sent again with a new delay. The model does not cover that, so rows with loss have no model and no overhead.';
}

/** Says what quorums that did not run would have cost, by the trace of the row in the middle of those that did. */
export function explainCounterfactual({ isQuorumSweep, result, rows }: Facts): string | null {
  const run = result.counterfactual[Math.floor((result.counterfactual.length - 1) / 2)];
  const { most } = quorumLimit(result.cluster.store, result.cluster.followers);
  const known = (run?.costs ?? []).flatMap((cost) =>
    cost.mean_ms === null || cost.quorum === 0 || cost.quorum > most || rows.some(({ quorum }) => quorum === cost.quorum)
      ? []
      : [{ ...cost, mean: cost.mean_ms }],
  );
  if (run === undefined || known.length === 0 || !isQuorumSweep) return null;
  // After a fault, writes at another quorum could have failed, and the trace does not show that.
  if (rows.some(({ quorum, leaders, fails }) => quorum === run.measured_quorum && (leaders !== undefined || fails > 0))) return null;
  const figures = `${list(known.map((cost) => figure(cost.mean)))} ms at ${quorums(known.map((cost) => cost.quorum))}`;
  const incomplete = known.some((cost) => cost.unanswered > 0) ? ' Writes that would not have met a quorum are not in its mean.' : '';
  return (
    `According to the trace of quorum ${run.measured_quorum}, its writes would have taken ${figures}.` +
    `${REACH[run.accuracy]}${incomplete}`
  );
}

const REACH = {
  exact: '',
  approximate: ' This is approximate, because clients would have sent their next writes at other times.',
} as const;
