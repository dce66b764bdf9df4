/** The figures by which charts compare whole loads. */

import { greatestLag } from '../../analysis/lag.ts';
import { lostIn } from '../../analysis/loads.ts';
import { readMetric } from '../../analysis/metrics/row-metrics.ts';
import { isUntimed, requestsPerSecond } from '../../analysis/row-figures.ts';
import { figure, latencyText, ms } from '../format.ts';
import type { SweptRow } from '../sweep.ts';
import { CAVEAT_MARK } from '../table.ts';
import type { Point } from './series.ts';

interface Measurement {
  /** In the unit of the figure's axis. */
  readonly value: number;
  /** True if the value is a lower bound. */
  readonly isOpen?: boolean;
  readonly isUnreliable?: boolean;
  /** What a reader needs besides the value, like `n4, down`. */
  readonly note?: string;
}

export interface Figure {
  readonly title: string;
  /** Its name in a list of figures. */
  readonly noun: string;
  readonly axis: string;
  readonly format: (value: number) => string;
  /** Returns null if the row lacks the figure. */
  readonly measure: (row: SweptRow) => Measurement | null;
}

export type FigureName =
  'lost' | 'outage' | 'failed' | 'failedReads' | 'throughput' | 'requests' | 'latency' | 'readLatency' | 'stale' | 'lag';

export const FIGURES: Readonly<Record<FigureName, Figure>> = {
  lost: {
    title: 'Lost acknowledged writes',
    noun: 'lost writes',
    axis: 'lost writes',
    format: String,
    measure: (row) => {
      const losses = lostIn(row);
      return losses === undefined ? null : { value: losses.lost, isOpen: !losses.is_exact };
    },
  },
  outage: {
    title: 'Longest time without a successful write',
    noun: 'outages',
    axis: 'longest time without a successful write, ms',
    format: ms,
    measure: ({ gap }) => (gap == null ? null : { value: gap.ms, isOpen: !gap.is_over }),
  },
  failed: {
    title: 'Failed writes',
    noun: 'failed writes',
    axis: 'writes that failed, %',
    format: percentage,
    measure: failedShare,
  },
  failedReads: {
    title: 'Failed reads',
    noun: 'failed reads',
    axis: 'reads that failed, %',
    format: percentage,
    measure: ({ reads }) => (reads === null ? null : failedShare(reads)),
  },
  throughput: {
    title: 'Throughput',
    noun: 'throughput',
    axis: 'acknowledged writes per second',
    format: figure,
    measure: (row) => (isUntimed(row) ? null : { value: row.writes_per_s, isUnreliable: row.is_ramp_down === true }),
  },
  requests: {
    title: 'Throughput',
    noun: 'throughput',
    axis: 'successful writes and reads per second',
    format: figure,
    measure: (row) => {
      const value = requestsPerSecond(row);
      return value === null ? null : { value, isUnreliable: row.is_ramp_down === true };
    },
  },
  latency: {
    title: 'Mean latency of a write',
    noun: 'latency',
    axis: 'mean latency of a write, ms',
    format: latencyText,
    measure: ({ avg_latency_ms: mean, verdict }) => (mean === null ? null : { value: mean, isUnreliable: verdict !== 'ok' }),
  },
  readLatency: {
    title: 'Mean latency of a read',
    noun: 'read latency',
    axis: 'mean latency of a read, ms',
    format: latencyText,
    measure: ({ reads }) => (reads?.avg_latency_ms == null ? null : { value: reads.avg_latency_ms }),
  },
  stale: {
    title: 'Stale reads',
    noun: 'stale reads',
    axis: 'reads that missed an acknowledged write, %',
    format: percentage,
    measure: (row) => scaledMetric('reads_stale', row, 100 / (row.reads?.successes || 1)),
  },
  lag: {
    title: 'Greatest lag of a follower',
    noun: 'lag',
    axis: 'greatest lag, ms',
    format: ms,
    measure: greatestLagIn,
  },
};

function percentage(value: number): string {
  return `${figure(value)} %`;
}

function failedShare({ fails, requests }: Pick<SweptRow, 'fails' | 'requests'>): Measurement | null {
  return requests === 0 ? null : { value: (100 * fails) / requests };
}

function greatestLagIn(row: SweptRow): Measurement | null {
  const measured = scaledMetric('lag_max', row, 1);
  const peak = greatestLag(row.lag);
  return measured === null || peak?.away === undefined ? measured : { ...measured, note: `${peak.node}, ${peak.away}` };
}

/** Returns the legend for the notes of these rows, like `Greatest lag of a follower: n4, down`. */
export function noteLegend(rows: readonly SweptRow[], { title, measure }: Figure): string[] {
  const notes = new Set(rows.flatMap((row) => measure(row)?.note ?? []));
  return notes.size === 0 ? [] : [`${title}: ${[...notes].join('; ')}`];
}

function scaledMetric(name: string, row: SweptRow, factor: number): Measurement | null {
  const reading = readMetric(name, row);
  return reading === null ? null : { value: reading.value * factor, isOpen: reading.bound !== null };
}

/** The layers of all line charts read the vertical position from `ms`, whatever its unit is. */
export function pointOf(row: SweptRow, { measure }: Figure): Point | null {
  const measured = measure(row);
  if (measured === null) return null;
  return { x: row.x, ms: measured.value, isOpen: measured.isOpen === true, mark: measured.isUnreliable ? CAVEAT_MARK : '' };
}
