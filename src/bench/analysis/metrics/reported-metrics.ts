/**
 * The metrics that tables, plots and the observations of `compare` show. Each has one entry here, and row-metrics.ts
 * lists the same entries among the other metrics.
 *
 * An entry has two readers. `value` reads a row, for thresholds and CSV. `read` reads any measurement (a row or a phase), for reports.
 *
 * `ReportedMetric` inherits the fields for thresholds from metric.ts and row-metric.ts.
 *
 * A `share` is a fraction from 0 to 1.
 */
import { greatestLag, lagBound } from '../followers/lag.ts';
import { staleBound } from '../followers/staleness.ts';
import { allLostOf, reportedSuccesses } from '../loads.ts';
import { requestsPerSecond, throughputIn } from '../rows/row-values.ts';
import type { Bound } from './bound.ts';
import { type Measurement, type MetricValue, toMeasurement } from './measurement.ts';
import { isHigherFraction, isHigherLag } from './noise.ts';
import { FAILURES, hasWrites, LATENCY, READ_FAILURES, READ_LATENCY, type RowEvidence, type RowMetric, STALE_READS } from './row-metric.ts';
import { LOST_COUNT_NEEDS, lostBound, lostValue } from './step-metrics.ts';

type ReadValue = Omit<MetricValue, 'measurement'> | null;

export interface ReportedMetric extends RowMetric {
  readonly unit: 'count' | 'share' | 'ms' | 'writes/s' | 'requests/s';
  /** Its name in a list, as in `latency`. */
  readonly noun: string;
  /** Its name in a sentence, as in `the mean latency`. */
  readonly subject: string;
  /** The title of its chart. */
  readonly title: string;
  /** The label of its axis. */
  readonly axis: string;
  /** Its name in the observations of `compare`; absent if it has none there. */
  readonly observedAs?: string;
  /** True if any value above 0 is a failure for the clients, as for lost writes or an outage. */
  readonly isClientFailure?: true;
  /** Returns null if it was not measured. */
  readonly read: (measurement: Measurement) => ReadValue;
  /**
   * Returns true if `high` exceeds `low` by more than noise, for the observations of `compare`. `z` standard errors count as chance, and
   * bounds are ignored. Without it, any difference counts.
   */
  readonly isBeyondNoise?: (high: MetricValue, low: MetricValue, z: number) => boolean;
}

const OUTAGE_LOWER_BOUND: Bound = { side: 'lower', doubt: 'how long the outage lasted after the end of the load' };

const FAILURE_FRACTION = { unit: 'share', isClientFailure: true, isBeyondNoise: isHigherFraction } as const;
const RATE = {
  noun: 'throughput',
  subject: 'the throughput',
  title: 'Throughput',
};

const ENTRIES = {
  lost: {
    names: ['lost'],
    headings: ['lost'],
    meaning: 'number of acknowledged writes of the whole load that [were lost](exit-codes.md#lost-writes), during the load or later',
    column: 'lost',
    covers: 'lost_writes',
    needs: LOST_COUNT_NEEDS,
    value: ({ row }) => lostValue(allLostOf(row)),
    bound: ({ row }) => lostBound(allLostOf(row)),
    whyPartial: ({ rowsOfLoad }) => (reportedSuccesses(rowsOfLoad) === 0 ? 'says nothing, because no write was acknowledged' : null),
    unit: 'count',
    noun: 'lost writes',
    subject: 'lost writes',
    title: 'Lost acknowledged writes',
    axis: 'lost writes',
    observedAs: 'lost',
    isClientFailure: true,
    read: ({ lost }) => (lost === undefined ? null : { value: lost.lost, bound: lostBound(lost) }),
  },
  failed: {
    names: ['failed_share'],
    meaning: 'fraction of the writes that failed',
    needsOnly: 'write counts',
    ...FAILURES,
    ...FAILURE_FRACTION,
    value: (evidence) => failedWrites(toMeasurement(evidence.row))?.value ?? null,
    noun: 'failed writes',
    subject: 'the percentage of failed writes',
    title: 'Failed writes',
    axis: 'writes that failed, %',
    read: failedWrites,
  },
  outage: {
    names: ['gap'],
    headings: ['write outage'],
    meaning: 'longest time of the row in which writes were due and none succeeded, even if the table shows no outage (downtime)',
    needsOnly: 'timed requests',
    column: 'gap_ms',
    whenSlow: 'higher',
    value: ({ row: { gap } }) => (gap?.is_over === false ? { atLeast: gap.ms } : (gap?.ms ?? null)),
    bound: ({ row }) => (row.gap?.is_over === false ? OUTAGE_LOWER_BOUND : null),
    unit: 'ms',
    noun: 'outages',
    subject: 'the longest outage of writes',
    title: 'Longest time without a successful write',
    axis: 'longest time without a successful write, ms',
    isClientFailure: true,
    read: ({ outage }) => (outage == null ? null : { value: outage.ms, bound: outage.is_over ? null : OUTAGE_LOWER_BOUND }),
  },
  failedReads: {
    names: ['reads_failed_share'],
    meaning: 'fraction of the reads that failed',
    needsOnly: 'timed requests',
    ...READ_FAILURES,
    ...FAILURE_FRACTION,
    // A load that only writes has the value 0, so it meets a threshold on failed reads.
    value: (evidence) => failedReads(toMeasurement(evidence.row))?.value ?? 0,
    noun: 'failed reads',
    subject: 'the percentage of failed reads',
    title: 'Failed reads',
    axis: 'reads that failed, %',
    observedAs: 'reads_failed',
    read: failedReads,
  },
  stale: {
    names: ['reads_stale_share'],
    headings: ['stale reads'],
    meaning: 'fraction of the successful reads that were stale',
    ...STALE_READS,
    ...FAILURE_FRACTION,
    value: (evidence) => staleReads(toMeasurement(evidence.row))?.value ?? null,
    bound: (evidence) => staleReads(toMeasurement(evidence.row))?.bound ?? null,
    noun: 'stale reads',
    subject: 'the percentage of stale reads',
    title: 'Stale reads',
    axis: 'reads that missed an acknowledged write, %',
    observedAs: 'reads_stale',
    read: staleReads,
  },
  throughput: {
    names: ['rate'],
    headings: ['writes/s'],
    meaning: 'acknowledged writes per second',
    needsOnly: 'timed requests',
    column: 'writes_per_s',
    better: 'more',
    whenSlow: 'lower',
    isMeasured: hasWrites,
    value: ({ row }) => throughputIn(row),
    ideal: idealRate,
    ...RATE,
    unit: 'writes/s',
    axis: 'acknowledged writes per second',
    // With `is_ramp_down`, the load mostly waited for its last responses, so its rate is too low, and is marked as unreliable.
    read: ({ wholeRow: row }) => (row === undefined ? null : exact(throughputIn(row), row.is_ramp_down)),
  },
  // Only reports show this metric. Thresholds and CSV do not have it.
  requests: {
    names: ['requests_rate'],
    meaning: 'successful writes and reads per second',
    value: ({ row }) => requestsPerSecond(row),
    ...RATE,
    unit: 'requests/s',
    axis: 'successful writes and reads per second',
    read: ({ wholeRow: row }) => (row === undefined ? null : exact(requestsPerSecond(row), row.is_ramp_down)),
  },
  latency: {
    names: ['mean', 'avg'],
    headings: ['mean'],
    meaning: 'mean latency',
    needsOnly: 'timed requests',
    column: 'avg_latency_ms',
    ...LATENCY,
    value: ({ row }) => row.avg_latency_ms,
    ideal: ({ row }) => row.floor_ms,
    // `kvctl compare` lists the mean under the name `mean`, and needs 20 successful writes for its confidence interval.
    comparedLatencies: [{ figure: 'mean', statistic: 'mean', minWrites: 20 }],
    unit: 'ms',
    noun: 'latency',
    subject: 'the mean latency',
    title: 'Mean latency of a write',
    axis: 'mean latency of a write, ms',
    read: (measurement) => exact(measurement.mean_ms, measurement.isMeanUnreliable),
  },
  lag: {
    names: ['lag_max'],
    headings: ['max lag'],
    meaning: 'greatest replication lag of any follower, even of one that was down; it can be a [lower bound](#how-the-lag-is-measured)',
    column: 'lag_max_ms',
    needs: 'followers, and a leader that reports their lag during the whole load',
    whenSlow: 'higher',
    worstNode: ({ rows }) => greatestLag(rows.flatMap(({ lag = [] }) => lag))?.node,
    value: ({ row }) => {
      const greatest = greatestLag(row.lag);
      return greatest?.has_gaps ? { atLeast: greatest.max_ms } : (greatest?.max_ms ?? null);
    },
    bound: ({ row }) => lagBound(greatestLag(row.lag)),
    unit: 'ms',
    noun: 'lag',
    subject: 'the greatest lag',
    title: 'Greatest lag of a follower',
    axis: 'greatest lag, ms',
    observedAs: 'lag_max',
    read: ({ lag }) => (lag?.max_ms == null ? null : { value: lag.max_ms, bound: lagBound(lag) }),
    isBeyondNoise: isHigherLag,
  },
  readLatency: {
    names: ['reads_mean'],
    headings: ['read mean'],
    meaning: 'mean latency of reads',
    needsOnly: 'timed requests',
    column: 'reads_avg_latency_ms',
    ...READ_LATENCY,
    value: ({ row }) => row.reads?.avg_latency_ms ?? null,
    unit: 'ms',
    noun: 'read latency',
    subject: 'the mean latency of a read',
    title: 'Mean latency of a read',
    axis: 'mean latency of a read, ms',
    // A measurement has one flag for an unreliable mean. It applies to the reads only if the measurement has no writes.
    read: ({ wholeRow, writes, isMeanUnreliable }) => exact(wholeRow?.reads?.avg_latency_ms, writes === 0 && isMeanUnreliable),
  },
} satisfies Record<string, ReportedMetric>;

type ReportedMetricName = keyof typeof ENTRIES;
export const REPORTED_METRICS: Readonly<Record<ReportedMetricName, ReportedMetric>> = ENTRIES;

/** Returns the values of the measurements that have one, in their order. */
export function readMetricValues<Of extends Measurement>({ read }: ReportedMetric, measurements: readonly Of[]): MetricValue<Of>[] {
  return measurements.flatMap((measurement) => {
    const value = read(measurement);
    return value === null ? [] : { ...value, measurement };
  });
}

/** Returns a value without a bound, which may still be unreliable; null if it was not measured. */
function exact(value: number | null | undefined, isUnreliable: boolean | undefined): ReadValue {
  return value == null ? null : { value, bound: null, isUnreliable };
}

function fractionOf(hits: number, trials: number): ReadValue {
  return trials === 0 ? null : { value: hits / trials, bound: null, counts: { hits, trials } };
}

function failedWrites({ failed, writes }: Measurement): ReadValue {
  return fractionOf(failed, writes);
}

function failedReads({ reads_failed: failed, reads }: Measurement): ReadValue {
  return fractionOf(failed, reads);
}

/** Of the successful reads. Each read that could not be judged may be stale, too. */
function staleReads({ reads, reads_failed: failed, reads_stale: stale, reads_unjudged: unjudged = 0 }: Measurement): ReadValue {
  const successes = reads - failed;
  if (stale === undefined) return null;
  const fraction = fractionOf(stale, successes);
  const bound = staleBound(unjudged);
  if (fraction === null || bound === null) return fraction;
  return { ...fraction, bound: { ...bound, within: unjudged / successes } };
}

/** By Little's law, the rate of a closed loop grows as its latency shrinks. */
function idealRate({ row, offeredRate }: RowEvidence): number | null {
  if (offeredRate != null) return offeredRate;
  return row.floor_ms ? (row.writes_per_s * (row.avg_latency_ms ?? 0)) / row.floor_ms : null;
}
