/** The figures by which charts compare whole loads. */
import { isUntimed } from '../../analysis/row-figures.ts';
import { figure, latencyText, ms } from '../format.ts';
import type { SweptRow } from '../sweep.ts';

interface Measurement {
  /** In the unit of the figure's axis. */
  readonly value: number;
  /** True if the true value is higher, because the load ended too early. */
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

export type FigureName = 'lost' | 'outage' | 'throughput' | 'latency';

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
};
