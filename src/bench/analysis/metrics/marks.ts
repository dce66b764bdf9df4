/**
 * Decides which marks a value has, from the facts of its metric and from its measurement. No entry of row-metrics.ts sets a mark itself.
 *
 * A *doubt* is a reason not to trust some values of a measurement. A value is unreliable (`?`) if a doubt can have changed it, and thin
 * (`*`) if it is a percentile of so few requests that it is the slowest one.
 */
import { isThinPercentile } from '../rows/row-reliability.ts';
import type { Doubt, Marks, Measurement } from './measurement.ts';
import type { ShownMetric } from './metric.ts';

/** True for each measured latency, rate, outage and lag, and false for a prediction or a count. */
const isTimed = ({ whenSlow }: ShownMetric): boolean => whenSlow !== undefined;
const isRate = ({ unit }: ShownMetric): boolean => unit === 'per second';
const isLatency = (metric: ShownMetric): boolean => isTimed(metric) && metric.isLatency === true;
export const isWriteLatency = (metric: ShownMetric): boolean => isLatency(metric) && metric.omitsFailed === 'writes';
const countsFailures = ({ covers }: ShownMetric): boolean => covers !== undefined && covers !== 'lost_writes';

/** The metrics that each doubt can have changed. */
const AFFECTED: Readonly<Record<Doubt, (metric: ShownMetric) => boolean>> = {
  // Requests time out during a suspension, and those that were due meanwhile can be dropped.
  generator_stalled: (metric) => isTimed(metric) || countsFailures(metric),
  machine_busy: isTimed,
  throttled: isTimed,
  above_curve: isTimed,
  slow_disk: isTimed,
  generator_busy: isTimed,
  leader_busy: isTimed,
  // An overhead of a few ms matters beside a short delay, but not to an outage.
  short_delays: (metric) => isWriteLatency(metric) || isRate(metric),
  no_writes: isWriteLatency,
  failed_writes: isWriteLatency,
  dropped_requests: isLatency,
  interrupted: (metric) => isLatency(metric) || isRate(metric),
  quorum_unconfirmed: isTimed,
  quorum_changed: isTimed,
  network_changed: isTimed,
  followers_returned: isTimed,
  followers_left: isTimed,
  leader_changed: isTimed,
  late_fault: isTimed,
  recorded: isTimed,
  ramp_down: isRate,
  late_crash: ({ covers }) => covers === 'lost_writes',
  late_reads: ({ countsStale }) => countsStale === true,
};

export function canChange(doubt: Doubt, metric: ShownMetric): boolean {
  return AFFECTED[doubt](metric);
}

export function marksOf(metric: ShownMetric, measurement: Measurement): Marks {
  const { percentile } = metric;
  return {
    isUnreliable: measurement.doubts?.some((doubt) => canChange(doubt, metric)) ?? false,
    // p(100) is the slowest request by definition, however many there are.
    isThin: percentile !== undefined && percentile.rank < 100 && isThinPercentile(percentile.rank, sizeOf(percentile.of, measurement)),
  };
}

function sizeOf(population: NonNullable<ShownMetric['percentile']>['of'], measurement: Measurement): number {
  const { writes, failed, reads, reads_failed: failedReads, wholeRow } = measurement;
  if (population === 'confirmations') return wholeRow?.replication_samples ?? 0;
  // The table of loads that only read has the latencies of their reads in the columns of the writes.
  return population === 'writes' && writes > 0 ? writes - failed : reads - failedReads;
}
