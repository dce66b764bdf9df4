/** The figures by which charts compare whole loads. */

import { readMetric } from '../../analysis/metrics/row-metrics.ts';
import { isUntimed } from '../../analysis/row-figures.ts';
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
}

export interface Figure {
  readonly title: string;
  readonly axis: string;
  readonly format: (value: number) => string;
  /** Returns null if the row lacks the figure. */
  readonly measure: (row: SweptRow) => Measurement | null;
}

export type FigureName = 'lost' | 'outage' | 'throughput' | 'latency' | 'readLatency' | 'stale' | 'lag';

export const FIGURES: Readonly<Record<FigureName, Figure>> = {
  lost: {
    title: 'Lost acknowledged writes',
    axis: 'lost writes, at least',
    format: String,
    measure: ({ lost }) => (lost === undefined ? null : { value: lost }),
  },
  outage: {
    title: 'Longest time without a successful write',
    axis: 'longest time without a successful write, ms',
    format: ms,
    measure: ({ gap }) => (gap == null ? null : { value: gap.ms, isOpen: !gap.is_over }),
  },
  throughput: {
    title: 'Throughput',
    axis: 'acknowledged writes per second',
    format: figure,
    measure: (row) => (isUntimed(row) ? null : { value: row.writes_per_s }),
  },
  latency: {
    title: 'Mean latency of a write',
    axis: 'mean latency of a write, ms',
    format: latencyText,
    measure: ({ avg_latency_ms: mean, verdict }) => (mean === null ? null : { value: mean, isUnreliable: verdict !== 'ok' }),
  },
  readLatency: {
    title: 'Mean latency of a read',
    axis: 'mean latency of a read, ms',
    format: latencyText,
    measure: ({ reads }) => (reads?.avg_latency_ms == null ? null : { value: reads.avg_latency_ms }),
  },
  stale: {
    title: 'Stale reads',
    axis: 'reads that missed an acknowledged write, %',
    format: (value) => `${figure(value)} %`,
    measure: (row) => scaledMetric('reads_stale', row, 100 / (row.reads?.successes || 1)),
  },
  lag: {
    title: 'Greatest lag of a follower',
    axis: 'greatest lag, ms',
    format: ms,
    measure: (row) => scaledMetric('lag_max', row, 1),
  },
};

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
