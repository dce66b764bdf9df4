/**
 * Judges the mean latencies of the user's own program by a curve: the latency at each quorum that a kind of leader would have.
 *
 * A leader with a mistake, such as one that waits for all followers, is far from the curve of a correct leader on any machine. So
 * infer-fan-out.ts first finds the kind of leader whose curve fits. The distance from that curve stands for the overhead of a write,
 * which a program does not report.
 */

import { type Caveat, reliabilityOf } from '../../../bench/analysis/rows/caveats.ts';
import { withBatchInterval } from '../../../bench/analysis/rows/method-limits.ts';
import { hadBusyMachine } from '../../../bench/analysis/rows/row-reliability.ts';
import type { BenchResult, Row } from '../../../bench/analysis/schemas/result-schema.ts';
import { expectedKth } from '../../../bench/stats/order-statistic.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';
import { recordedDelays } from '../../../lib/delay-plan.ts';
import { type FanOut, type FanOutEvidence, inferFanOut, meanDelayOf, predictedLatencyMs } from './infer-fan-out.ts';

/** The mean of fewer writes varies too much for a fit. */
export const MIN_WRITES = 20;
/**
 * A mean is far from a curve if its whole interval is further away than this fraction of the curve's value or of the mean delay, whichever
 * is greater. With a curve at 300 ms and a mean delay of 100 ms, that is 60 ms.
 */
const FAR_FRACTION = 0.2;

export interface LabCurve extends FanOutEvidence {
  /** The rows that are reliable enough for the fit. */
  readonly rows: readonly Row[];
  /** How the leader seems to send a write to its followers; null if no curve fits. */
  readonly fanOut: FanOut | null;
}

type LabFindings = Pick<LabResult, 'has_known_delays' | 'single_writes'>;

export function labCurveOf(lab: LabFindings, { results, cluster, workload }: BenchResult): LabCurve {
  const delay = lab.has_known_delays ? recordedDelays(cluster.delay).all : null;
  // No leader can reach a quorum above its number of followers, so such a row belongs to no curve.
  const rows = results.filter((row) => row.quorum <= cluster.followers && isUsableForFit(row));
  const evidence: FanOutEvidence = {
    means: rows.map((row) => ({ quorum: row.quorum, meanMs: row.avg_latency_ms ?? 0, isBusy: hadBusyMachine(row) })),
    delays: delay === null ? [] : Array.from({ length: cluster.followers }, () => delay),
    // Only a closed loop has a known number of writes that could queue at the leader.
    inFlight: workload.rate === null ? workload.concurrency : 1,
    single: lab.single_writes ?? null,
  };
  return { ...evidence, rows, fanOut: inferFanOut(evidence) };
}

/** The fit allows for a busy machine, so the caveats that `judgedByCurve` decides do not exclude a row. */
function isUsableForFit({ successes, caveats }: Row): boolean {
  return successes >= MIN_WRITES && caveats.every(({ code }) => code === 'above_curve' || code === 'machine_busy');
}

/** Returns the rows of a sweep. On a busy machine, a row is reliable only if it waits for followers, and is near a curve that fits. */
export function judgedByCurve(lab: LabFindings, sweep: BenchResult): Row[] {
  const curve = labCurveOf(lab, sweep);
  return sweep.results.map((row) => {
    if (!curve.rows.includes(row)) return row;
    return { ...row, ...reliabilityOf(hadBusyMachine(row) ? caveatsOnBusyMachine(row, curve) : []) };
  });
}

function caveatsOnBusyMachine(row: Row, curve: LabCurve): Caveat[] {
  const curveMs = curve.fanOut && predictedLatencyMs(curve.fanOut, curve, row.quorum);
  if (curveMs === null || row.quorum === 0) return [{ code: 'machine_busy' }];
  return sideOfCurve(row, curveMs, curve) === 'above' ? [{ code: 'above_curve' }] : [];
}

/** Returns the rows that are far above, or far below, the model of a correct leader. */
export function farFromModel(curve: LabCurve, side: 'above' | 'below'): Row[] {
  if (curve.delays.length === 0) return [];
  return curve.rows.filter((row) => sideOfCurve(row, expectedKth(curve.delays, row.quorum), curve) === side);
}

function sideOfCurve(row: Row, curveMs: number, evidence: FanOutEvidence): 'above' | 'below' | 'near' {
  // If slow writes follow each other, as in a growing queue, the row's confidence interval is too narrow, and is not shown in `ci95_ms`.
  // It is used here all the same, because without an interval such a row could never be far from a curve.
  const interval = withBatchInterval(row).ci95_ms;
  if (interval === null) return 'near';
  const farMs = FAR_FRACTION * Math.max(curveMs, meanDelayOf(evidence));
  if (interval[0] > curveMs + farMs) return 'above';
  return interval[1] < curveMs - farMs ? 'below' : 'near';
}
