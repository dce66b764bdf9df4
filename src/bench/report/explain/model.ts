/**
 * Sentences about the model: how far the measured latency is from it and why, and what other quorums would have cost according to
 * a trace.
 */
import { quorumLimit } from '../../../databases/traits.ts';
import { list } from '../../../lib/text.ts';
import type { Facts } from '../facts.ts';
import { lossOf } from '../sweep.ts';
import { figure, ms, msRange, percent, quorums } from '../wording.ts';

/**
 * Explains the row that is furthest from the model. Its two parts add up, because the latency of each write is its floor plus its overhead.
 * Rows with failed writes are left out: their means lack the long delays for which those writes waited in vain.
 */
export function explainDistanceToModel({ measured, name }: Facts): string | null {
  const known = measured.flatMap((row) => {
    const { avg_latency_ms: mean, model_ms: model, floor_ms: floor, overhead_ms: overhead, fails } = row;
    if (fails > 0 || model === null || floor === null || overhead === null) return [];
    return [{ row, distance: mean - model, drawn: floor - model, overhead: overhead.mean }];
  });
  if (known.length === 0 || known.some(({ overhead }) => overhead < 0)) return null;
  const { row, distance, drawn, overhead } = known.reduce((a, b) => (Math.abs(b.distance) > Math.abs(a.distance) ? b : a));
  const signed = (value: number) => `${value < 0 ? '−' : '+'}${ms(Math.abs(value))}`;
  const cost = (row.row_locks_ms ?? 0) > 0 ? 'the software, the machine and row locks' : 'the software and this machine';
  return (
    `The mean is furthest from the model at ${name([row])}, by ${signed(distance)}: ${signed(drawn)} is sampling noise, which ` +
    `shrinks with more writes. ${signed(overhead)} is the overhead of ${cost}.`
  );
}

/** Says in one sentence what is not explained by the delays. */
export function explainOverhead({ measured }: Facts): string | null {
  const overheads = measured.flatMap(({ overhead_ms: overhead, fails }) => (overhead === null || fails > 0 ? [] : [overhead.mean]));
  if (overheads.length < measured.length || overheads.length === 0 || Math.min(...overheads) < 0) return null;
  return `The software and this machine add ${msRange(overheads)} to a write. The rest of the distance to the model is sampling noise.`;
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
  const losses = [...new Set(rows.map((row) => lossOf(result, row)))].filter((loss) => loss > 0);
  if (losses.length === 0 || followers === 0) return null;
  const chance = `with probability ${list(losses.map(percent))}`;
  const isSome = rows.some((row) => lossOf(result, row) === 0);
  return (
    (isSome || losses.length > 1
      ? `Replication messages that were lost (${chance}) were sent again with a new delay. `
      : `Each replication message was lost ${chance} and then sent again with a new delay. `) +
    'The model knows one delay per follower only, so neither it nor the overhead is shown.'
  );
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
    `The run at quorum ${run.measured_quorum} recorded every ack, so it also shows the latency of its writes ` +
    `at other quorums: ${figures}. ${REACH[run.accuracy]}${incomplete}`
  );
}

const REACH = {
  exact: 'In an open loop this is exact, because writes arrive at the same times.',
  approximate: 'In a closed loop it is approximate, because clients would have sent their next writes at other times.',
} as const;
