/**
 * Fits a curve to the rows of the user's own program, and finds the rows that are far from it. The curve comes first, because a leader
 * with a fault is far from the model of a correct one on any machine.
 */
import { recordedDelays } from '../../lib/delay-plan.ts';
import { expectedKth } from '../stats/order-statistic.ts';
import { reliabilityOf } from './caveats.ts';
import { withBatchInterval } from './figure-limits.ts';
import { type FanOut, type FanOutEvidence, inferFanOut, meanDelayOf, predictedLatencyMs } from './infer-fan-out.ts';
import type { BenchResult, LabResult, QuorumResult } from './result-schema.ts';
import { MANY_OTHERS } from './row-reliability.ts';

/** The mean of fewer writes varies too much for a fit. */
export const MIN_WRITES = 20;
/** A mean is far from a curve if its whole interval is further than this fraction of the curve's value, and of the mean delay. */
const FAR = 0.2;

export interface LabCurve extends FanOutEvidence {
  /** The rows of `means`. */
  readonly rows: readonly QuorumResult[];
  readonly sending: FanOut | null;
}

type LabFindings = Pick<LabResult, 'has_known_delays' | 'single_writes'>;

export function labCurveOf(lab: LabFindings, { results, cluster, workload }: BenchResult): LabCurve {
  const delay = lab.has_known_delays ? recordedDelays(cluster.delay).all : null;
  const rows = results.filter(
    ({ quorum, successes, caveats }) =>
      quorum <= cluster.followers && successes >= MIN_WRITES && caveats.every(({ code }) => code === 'above_curve'),
  );
  const evidence: FanOutEvidence = {
    means: rows.map((row) => ({ quorum: row.quorum, meanMs: row.avg_latency_ms ?? 0, isBusy: isBusy(row) })),
    delays: delay === null ? [] : Array.from({ length: cluster.followers }, () => delay),
    // An open loop does not wait for responses, so any number of its writes can be in flight.
    inFlight: workload.rate === null ? workload.concurrency : 1,
    single: lab.single_writes ?? null,
  };
  return { ...evidence, rows, sending: inferFanOut(evidence) };
}

/** Returns the rows of a sweep. Those that are far above the curve that fits, on a busy machine, are inconclusive. */
export function judgedByCurve(lab: LabFindings, sweep: BenchResult): QuorumResult[] {
  const curve = labCurveOf(lab, sweep);
  const { sending, rows } = curve;
  return sweep.results.map((row) => {
    if (!rows.includes(row)) return row;
    const isUnreliable = sending !== null && isBusy(row) && sideOf(row, predictedLatencyMs(sending, curve, row.quorum), curve) === 'above';
    return { ...row, ...reliabilityOf(isUnreliable ? [{ code: 'above_curve' }] : []) };
  });
}

/** Returns the rows that are far above, or far below, the model of a correct leader. */
export function farFromModel(curve: LabCurve, side: 'above' | 'below'): QuorumResult[] {
  if (curve.delays.length === 0) return [];
  return curve.rows.filter((row) => sideOf(row, expectedKth(curve.delays, row.quorum), curve) === side);
}

/** Returns true if the processors were in use before the load. The program's own containers count, too. */
export function isBusy({ others_busy: share }: QuorumResult): boolean {
  return (share ?? 0) > MANY_OTHERS;
}

function sideOf(row: QuorumResult, curveMs: number, evidence: FanOutEvidence): 'above' | 'below' | 'near' {
  const interval = withBatchInterval(row).ci95_ms;
  if (interval === null) return 'near';
  const farMs = FAR * Math.max(curveMs, meanDelayOf(evidence));
  if (interval[0] > curveMs + farMs) return 'above';
  return interval[1] < curveMs - farMs ? 'below' : 'near';
}
