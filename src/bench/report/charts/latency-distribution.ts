/**
 * Histograms of the write latencies, one per row of the sweep, with an outline of what the delays alone predict. The prediction uses the
 * same bins, because a constant delay has no density that could be drawn as a curve.
 *
 * The histograms are stacked below each other in one plot.
 */
import { percentile } from '../../../lib/quantile.ts';
import { count } from '../../../lib/text.ts';
import { sweepCaption } from '../captions.ts';
import { ms, numberText } from '../format.ts';
import type { LatencyDistribution } from '../input.ts';
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import type { SweepFacts } from '../sweep-analysis.ts';
import { roundUp } from './axes.ts';
import { type ChartSpec, COLOR, COLORS, onAxis, type Panel, quorumShade, TEXT, UPRIGHT_TITLE } from './chart.ts';
import { shortLabels } from './short-labels.ts';

/** The largest number of bins, for rows with few and with many writes. With 30 bins, even 100 writes show a shape. */
const BINS = { few: 30, many: 60 } as const;
const MANY_WRITES = 1000;

/** Height in px below each row with its mean, and below the lowest row. */
const MEAN_LABEL_HEIGHT = 16;
/** Distance between rows without their means, in px. */
const GAP = 3;
/** Smallest height of a row, in px, that has room for its mean. */
const MIN_ROW_WITH_MEAN = 36;
/** Height of a row's label, in px. If the rows have less height than this, only every n-th row gets a label. */
const LABEL_HEIGHT = 14;

interface Bin {
  readonly from: number;
  readonly to: number;
  readonly fraction: number;
  /** Predicted fraction; null without a model. */
  readonly expected: number | null;
}

interface RowHistogram {
  readonly label: string;
  readonly name: string;
  readonly mean: number;
  readonly bins: readonly Bin[];
  /** Number of writes that are slower than the end of the axis. */
  readonly beyond: number;
}

/** Longest label, in characters. A delay per node would leave no room for the plot. */
const MAX_LABEL = 16;

/** Returns null if no write succeeded. */
export function latencyDistribution(facts: SweepFacts, distributions: readonly LatencyDistribution[]): Panel | null {
  const nonEmpty = facts.rows.flatMap((row) => {
    const distribution = distributions.find((each) => each.row === row.row);
    return distribution === undefined || distribution.latencies.length === 0 ? [] : [{ ...distribution, swept: row }];
  });
  if (nonEmpty.length === 0) return null;
  // The slowest hundredth does not determine the scale. Otherwise a single stall of a second would press all other writes into one bin.
  const p99s = nonEmpty.map(({ latencies }) => percentile(Float64Array.from(latencies).sort(), 99));
  const axisEndMs = Math.max(...p99s) * 1.02;
  const hasManyWrites = nonEmpty.some(({ latencies }) => latencies.length >= MANY_WRITES);
  const binWidthMs = roundUp(axisEndMs / (hasManyWrites ? BINS.many : BINS.few));
  const binCount = Math.ceil(axisEndMs / binWidthMs);

  const values = nonEmpty.map(({ swept }) => (facts.isQuorumSweep ? `k = ${swept.x}` : `${swept.x}`));
  const labels = shortLabels(values, MAX_LABEL);
  const rows = nonEmpty.map((distribution, index) => ({
    ...buildHistogram(facts, distribution, distribution.swept, binWidthMs, binCount),
    label: labels[index] as string,
  }));
  const model = rows.some((row) => row.bins.some((bin) => bin.expected !== null)) ? '; outline: model' : '';
  return {
    title: 'Distribution of the write latency',
    subtitle: [sweepCaption(facts.result)],
    alt:
      `Histograms of write latency, one per ${PARAMETERS[facts.result.sweep.parameter].noun}. ` +
      `Means: ${rows.map((row) => `${row.name}: ${ms(row.mean)}`).join('; ')}.`,
    draw: (plotWidth, height) =>
      draw(rows, [plotWidth, height], `writes per ${Number(binWidthMs.toPrecision(3))} ms, scaled by row${model}`),
  };
}

function buildHistogram(
  facts: SweepFacts,
  { latencies, modelCdf: cdf }: LatencyDistribution,
  swept: SweptRow,
  width: number,
  bins: number,
): Omit<RowHistogram, 'label'> {
  // At quorum 0 a write waits for no delay, so there is nothing to predict.
  const modelCdf = swept.quorum === 0 ? null : cdf;
  const counts = new Array<number>(bins).fill(0);
  for (const latency of latencies) {
    const bin = Math.floor(latency / width);
    if (bin >= 0 && bin < bins) counts[bin] = (counts[bin] as number) + 1;
  }
  // A bin includes its left end, while the distribution function includes the right one. So the function is read just below each
  // edge, and a constant delay of 50 belongs to the bin that begins at 50.
  const expectedFraction = (bin: number): number | null => {
    if (modelCdf === null) return null;
    const belowEdge = (edge: number): number => modelCdf(edge * width * (1 - 1e-12));
    return belowEdge(bin + 1) - (bin === 0 ? 0 : belowEdge(bin));
  };
  return {
    name: facts.name([swept]),
    mean: latencies.reduce((sum, latency) => sum + latency, 0) / latencies.length,
    beyond: latencies.filter((latency) => latency >= width * bins).length,
    bins: counts.map((writes, bin) => ({
      from: bin * width,
      to: (bin + 1) * width,
      fraction: writes / latencies.length,
      expected: expectedFraction(bin),
    })),
  };
}

/** Draws the histograms below each other. On the hidden vertical axis, each is 1 high: of three histograms, the first is from 2 to 3. */
function draw(rows: readonly RowHistogram[], [width, height]: readonly [width: number, height: number], caption: string): ChartSpec {
  const axisEndMs = Math.max(...rows.map((row) => row.bins.at(-1)?.to ?? 0));
  const hasMeans = height / rows.length >= MIN_ROW_WITH_MEAN;
  // The rows share the height that the margin below the lowest row leaves. The bars of a row leave room for the mean of the row above.
  const toAxisUnits = (px: number) => (px * rows.length) / (height - MEAN_LABEL_HEIGHT);
  const bottomMargin = toAxisUnits(MEAN_LABEL_HEIGHT);
  const tallestBar = 1 - toAxisUnits(hasMeans ? MEAN_LABEL_HEIGHT : GAP);
  const baseOf = (i: number) => rows.length - 1 - i;
  // Each row has a scale of its own. At quorum 0 all writes are in one bin, and a common scale would flatten the other rows.
  const highest = rows.map((row) => Math.max(...row.bins.flatMap((bin) => [bin.fraction, bin.expected ?? 0])));
  const heightOf = (i: number, fraction: number) => (fraction / (highest[i] as number)) * tallestBar;
  const bars = rows.flatMap((row, i) =>
    row.bins
      .filter((bin) => bin.fraction > 0)
      .map((bin) => ({
        ms: bin.from,
        to: bin.to,
        base: baseOf(i),
        high: baseOf(i) + heightOf(i, bin.fraction),
        color: quorumShade(i, rows.length),
      })),
  );
  const outline = rows.flatMap((row, i) =>
    modelOutline(row).map(({ at, fraction }) => ({ ms: at, base: baseOf(i) + heightOf(i, fraction), row: i })),
  );
  // If a row has half the height of a label, every second row gets a label.
  const labelEvery = Math.ceil((LABEL_HEIGHT * rows.length) / height);
  const labels = rows.flatMap((row, i) => (i % labelEvery === 0 ? [{ ms: 0, base: baseOf(i), text: row.label }] : []));
  const means = rows.map((row, i) => ({ ms: Math.min(row.mean, axisEndMs), base: baseOf(i), text: hasMeans ? numberText(row.mean) : '' }));
  // Rows that share a label also share the count of their slowest writes.
  const groups = Map.groupBy(rows, (_, i) => i - (i % labelEvery));
  const beyond = [...groups].flatMap(([i, group]) => {
    const writes = group.reduce((sum, row) => sum + row.beyond, 0);
    return writes === 0 ? [] : [{ ms: axisEndMs, base: baseOf(i), text: `${count(writes, 'write')} beyond` }];
  });
  return {
    encoding: {
      x: onAxis('ms', [0, axisEndMs], { title: 'latency of a write, ms', grid: true, tickCount: Math.min(6, Math.floor(width / 66)) }),
      y: onAxis('base', [-bottomMargin, rows.length], { title: caption, labels: false, grid: false, ...UPRIGHT_TITLE }),
    },
    layer: [
      {
        data: { values: bars },
        mark: { type: 'rect', stroke: 'white', strokeWidth: 0.5 },
        encoding: { x2: { field: 'to' }, y2: { field: 'high' }, color: COLOR },
      },
      {
        data: { values: outline },
        mark: { type: 'line', interpolate: 'step-after', color: COLORS.model, strokeWidth: 1.25 },
        encoding: { detail: { field: 'row', type: 'nominal' } },
      },
      { data: { values: labels }, mark: { type: 'text', align: 'right', baseline: 'bottom', dx: -10, fontWeight: 'bold' }, encoding: TEXT },
      { data: { values: means }, mark: { type: 'tick', orient: 'vertical', color: COLORS.text, thickness: 2, size: 7, yOffset: 4 } },
      {
        data: { values: means },
        mark: { type: 'text', align: 'left', baseline: 'top', dx: 5, dy: 1, color: COLORS.text },
        encoding: TEXT,
      },
      {
        data: { values: beyond },
        mark: { type: 'text', align: 'left', baseline: 'bottom', dx: 6, color: COLORS.quiet },
        encoding: TEXT,
      },
    ],
  };
}

/** Returns the upper edge of the predicted bars, without the nearly empty bins at both ends. */
function modelOutline({ bins }: RowHistogram): { at: number; fraction: number }[] {
  const corners = bins.flatMap((bin) => (bin.expected === null ? [] : [{ at: bin.from, fraction: bin.expected }]));
  const end = bins.at(-1);
  if (end === undefined || corners.length === 0) return [];
  const isVisible = corners.map((corner) => corner.fraction > 1e-4);
  // Each corner is the left edge of a bin, so the last bin needs one more corner for its right edge.
  const closed = [...corners, { at: end.to, fraction: corners.at(-1)?.fraction ?? 0 }];
  // One more corner on each side draws the rise to the first visible bin, and the fall after the last.
  const firstCorner = Math.max(0, isVisible.indexOf(true) - 1);
  const lastCorner = isVisible.lastIndexOf(true) + 1;
  return closed.slice(firstCorner, lastCorner + 1);
}
