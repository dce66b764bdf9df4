/**
 * The bar charts of a sweep: one metric of each row, and the state of the replicas at the last acknowledgement.
 *
 * `facts.rows` are all rows of the sweep, and `facts.measured` those in which a write succeeded.
 */

import { capitalised } from '../../../lib/text.ts';
import type { ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import { followersOf, followersWith, hasOnlyFailures } from '../../analysis/rows/row-values.ts';
import { sweepCaption } from '../captions.ts';
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import type { SweepFacts } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';
import { barWidth, fromZeroWithLabelRoom } from './axes.ts';
import { type ChartSpec, COLOR, COLORS, type Panel, TEXT, UPRIGHT_TITLE } from './chart.ts';
import { pointText } from './curves.ts';
import { areApart, centredBox, isRightOfAxis } from './label-room.ts';
import { metricPoint, valueFormatter } from './metric-points.ts';
import { sweptBands } from './swept-axis.ts';

/** The least width of a bar, in px and including its gap, that has room for a text like `3 in sync`. A narrower bar shows only `3`. */
const MIN_BAR_WIDTH_FOR_WORDS = 66;

export function barsPanel(facts: SweepFacts, metric: ReportedMetric): Panel {
  const bars = facts.rows.map((row) => rowBar(row, metric));
  // A point has a `mark` if its value is not reliable.
  const caveat = facts.rows.some((row) => metricPoint(row, metric)?.mark) ? ` · ${CAVEAT_MARK} not reliable` : '';
  return {
    title: `${metric.title} by ${PARAMETERS[facts.result.sweep.parameter].noun}`,
    subtitle: [sweepCaption(facts.result) + caveat],
    alt: altText(capitalised(metric.axis), facts, (row) => rowBar(row, metric).text),
    draw: (width, height) => barChart(facts, { width, height }, bars, metric.axis),
  };
}

function rowBar(row: SweptRow, metric: ReportedMetric): Bar {
  const { x } = row;
  const point = metricPoint(row, metric);
  if (point !== null) return { x, height: point.y, text: pointText(point, valueFormatter(metric)), color: COLORS.measured };
  return hasOnlyFailures(row)
    ? { x, height: 0, text: '× all failed', color: COLORS.bad }
    : { x, height: 0, text: '-', color: COLORS.measured };
}

interface Bar {
  readonly x: number | string;
  readonly height: number;
  readonly text: string;
  readonly color: string;
}

/** Draws one bar per row, with its text above it if all texts have room. */
function barChart(facts: SweepFacts, size: PlotSize, bars: readonly Bar[], title: string): ChartSpec {
  const heights = bars.map(({ height }) => height);
  const { top, encoding: y } = fromZeroWithLabelRoom(heights, title, 'height');
  const showsTexts = doTextsFit(bars, facts, size, top);
  // If the texts have no room, only the cross stays. Without it, a row in which every write failed would look like a measured 0.
  const withoutWords = bars.map((bar) => ({ ...bar, text: bar.text.startsWith('×') ? '×' : '' }));
  return {
    data: { values: showsTexts ? bars : withoutWords },
    encoding: { x: sweptBands(facts, size.width).encoding, y, color: COLOR },
    layer: [
      { mark: { type: 'bar', ...barWidth(facts.rows, 0.55, size.width) } },
      { mark: { type: 'text', baseline: 'bottom', dy: -4, fontWeight: 'bold' }, encoding: TEXT },
    ],
  };
}

/** In px. */
interface PlotSize {
  readonly width: number;
  readonly height: number;
}

/** Returns true if the texts overlap neither each other nor the labels of the vertical axis, which runs from 0 to `top`. */
function doTextsFit(texts: readonly Omit<Bar, 'color'>[], facts: SweepFacts, size: PlotSize, top: number): boolean {
  const { toPx } = sweptBands(facts, size.width);
  const boxes = texts.map(({ x, height, text }) => centredBox(text, toPx(x), size.height * (1 - height / top)));
  return areApart(boxes) && boxes.every(isRightOfAxis);
}

function inSyncText(row: SweptRow): string {
  const match = followersWith('match', row.parity_at_last_ack, row.load.ended_without_leader);
  return match === null ? 'unknown' : `${match} of ${followersOf(row)}`;
}

/** Draws for each row a stacked bar of its followers: in sync, behind, wrong or unknown. */
export function parityAtLastAck(facts: SweepFacts): Panel {
  const kinds = [
    { field: 'match', word: 'in sync', color: COLORS.measured, textColor: 'white' },
    { field: 'lag', word: 'behind', color: COLORS.lag, textColor: COLORS.text },
    { field: 'mismatch', word: 'wrong', color: COLORS.bad, textColor: 'white' },
    { field: 'unreachable', word: 'unknown', color: COLORS.quiet, textColor: 'white' },
  ] as const;
  const segmentsOf = (hasWords: boolean): BarSegment[] => {
    const segments: BarSegment[] = [];
    for (const { x, parity_at_last_ack: parity } of facts.measured) {
      let from = 0;
      for (const { field, word, color, textColor } of kinds) {
        // The chart shows the unreachable followers, and those whose state is unknown, as one segment.
        const followers = field === 'unreachable' ? parity.unreachable + (parity.unknown ?? 0) : parity[field];
        if (followers === 0) continue;
        const text = hasWords ? `${followers} ${word}` : `${followers}`;
        segments.push({ x, from, to: from + followers, text, color, textColor });
        from += followers;
      }
    }
    return segments;
  };
  return {
    title: facts.measured.length === 0 ? 'No write succeeded' : `Followers in sync ${describeWhenCompared(facts)}`,
    subtitle: [sweepCaption(facts.result)],
    alt: altText(`Followers in sync ${describeWhenCompared(facts)}`, facts, (row) =>
      row.successes === 0 ? 'no write succeeded' : inSyncText(row),
    ),
    draw: (width, height) => {
      const hasWords = width / facts.rows.length >= MIN_BAR_WIDTH_FOR_WORDS;
      return stackedBars(facts, { width, height }, segmentsOf(hasWords), {
        scale: { domain: [0, Math.max(1, facts.followers)] },
        axis: {
          title: `followers${hasWords ? '' : ': in sync (below), behind (above)'}`,
          format: 'd',
          tickMinStep: 1,
          tickCount: 5,
          ...UPRIGHT_TITLE,
        },
      });
    },
  };
}

function altText(what: string, { rows, name, result }: SweepFacts, valueText: (row: SweptRow) => string): string {
  return `${what}, by ${PARAMETERS[result.sweep.parameter].noun}. ${rows.map((row) => `${name([row])}: ${valueText(row)}`).join('; ')}.`;
}

interface BarSegment {
  readonly x: number | string;
  readonly from: number;
  readonly to: number;
  readonly text: string;
  readonly color: string;
  readonly textColor: string;
}

/**
 * Draws segments on top of each other, each with a text in its middle. White lines separate them, so that they can be told apart without
 * colours.
 */
function stackedBars(facts: SweepFacts, size: PlotSize, segments: readonly BarSegment[], y: ChartSpec): ChartSpec {
  const { width } = size;
  // For a text, `height` is its position on the vertical axis. If the texts do not all fit, none is shown.
  const texts = segments.map((segment) => ({ ...segment, height: (segment.from + segment.to) / 2 }));
  const shown = doTextsFit(texts, facts, size, Math.max(1, facts.followers)) ? texts : [];
  return {
    encoding: { x: sweptBands(facts, width).encoding },
    layer: [
      {
        data: { values: segments },
        mark: { type: 'bar', stroke: 'white', strokeWidth: 1.5, ...barWidth(facts.rows, 0.82, width) },
        encoding: { y: { field: 'from', type: 'quantitative', ...y }, y2: { field: 'to' }, color: COLOR },
      },
      {
        data: { values: shown.map(({ height, ...segment }) => ({ ...segment, from: height })) },
        mark: { type: 'text', baseline: 'middle', fontWeight: 'bold' },
        encoding: {
          y: { field: 'from', type: 'quantitative', ...y },
          ...TEXT,
          color: { field: 'textColor', type: 'nominal', scale: null },
        },
      },
    ],
  };
}

/**
 * Says when the followers were compared. The leader's trace, which records each acknowledgement of a follower, gives the exact state.
 * Without a trace, the followers were read after the load.
 */
function describeWhenCompared({ rows }: SweepFacts): string {
  const isExact = rows.every(({ successes, parity_method: method }) => successes === 0 || method?.source === 'trace');
  return isExact ? 'when the last write was acknowledged' : 'when they were read after the last write';
}
