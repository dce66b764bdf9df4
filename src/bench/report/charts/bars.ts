/**
 * The bar charts of a sweep: the values of each row, and the state of the replicas at the last acknowledgement.
 *
 * `facts.rows` are all rows of the sweep, and `facts.measured` those in which a write succeeded.
 */

import { followersOf, followersWith } from '../../analysis/rows/row-values.ts';
import { actionLines, sweepCaption } from '../captions.ts';
import { numberText } from '../format.ts';
import { PARAMETERS, type SweptRow } from '../sweep.ts';
import type { SweepFacts } from '../sweep-analysis.ts';
import { barWidth, fromZeroWithLabelRoom } from './axes.ts';
import { type ChartSpec, COLOR, COLORS, type Panel, TEXT, textColor, UPRIGHT_TITLE } from './chart.ts';
import { errorBars, type Plot, pointText } from './curves.ts';
import { areApart, centredBox, isRightOfAxis, keepLabelsThatFit, LABEL_HEIGHT } from './label-room.ts';
import { type Swept, sweptBands } from './swept-axis.ts';

/** The least width of a bar, in px and including its gap, that has room for a text like `3 in sync`. A narrower bar shows only `3`. */
const MIN_BAR_WIDTH_FOR_WORDS = 66;
/** The part of its band that a group of bars fills, and the width in px of the widest bar. */
const GROUP_FRACTION = 0.8;
const MAX_BAR_WIDTH = 70;
/** The part of its height that a plot keeps above slanted labels. */
const SLANTED_HEIGHT = 0.7;

/** Draws a group of bars for each row, with a bar for each series. The names of the series stand at the right, in the order of the bars. */
export function barPlot(
  facts: Swept<SweptRow>,
  { axis, series, intervals, failures, ceiling, formatValue = numberText }: Plot,
): Panel['draw'] {
  const others = series.filter(({ style, points }) => style !== 'strong' && style !== 'faint' && points.length > 0);
  const drawn = [...series.filter(({ style }) => style === 'strong'), ...others.reverse()];
  const heights = [...drawn.flatMap(({ points }) => points.map((point) => point.y)), ...intervals.flat().map(({ high }) => high)];
  const { top, encoding: y } = fromZeroWithLabelRoom(heights, axis, 'y', ceiling);
  const places = [...new Set(facts.rows.map(({ x }) => x))];
  return (width, fullHeight) => {
    const { encoding, toPx, isSlanted } = sweptBands(facts, width);
    const height = Math.round(isSlanted ? SLANTED_HEIGHT * fullHeight : fullHeight);
    const size = Math.min(MAX_BAR_WIDTH, (GROUP_FRACTION * width) / places.length / drawn.length);
    const offsetOf = (index: number): number => (index - (drawn.length - 1) / 2) * size;
    const bars = drawn.flatMap(({ points, color, style }, index) => {
      const mark = { type: 'bar', color, size: 0.92 * size, opacity: style === 'strong' ? 1 : 0.55 };
      const whiskers = intervals[index]?.length ? errorBars(intervals[index], COLORS.text) : [];
      const layers: ChartSpec[] = [{ data: { values: points }, mark }, ...whiskers];
      return layers.map((layer) => ({ ...layer, mark: { ...(layer['mark'] as ChartSpec), xOffset: offsetOf(index) } }));
    });
    // Without a text, a value that was not measured would look like 0.
    const texts = drawn.flatMap(({ points, color, style }, index) =>
      places.flatMap((x) => {
        const point = points.find((each) => each.x === x);
        const cross = failures[index]?.some((row) => row.x === x) ? '×' : '';
        const text = point === undefined ? cross || '-' : `${pointText(point, formatValue)} ${cross}`.trim();
        const high = intervals[index]?.find((each) => each.x === x)?.high ?? point?.y ?? 0;
        return point === undefined && style !== 'strong' ? [] : { x, y: high, text, color: textColor(color), dx: offsetOf(index) };
      }),
    );
    const boxOf = ({ x, y: high, text, dx }: (typeof texts)[number]) => centredBox(text, toPx(x) + dx, height * (1 - high / top));
    const shown = keepLabelsThatFit(
      texts.filter((text) => isRightOfAxis(boxOf(text))),
      boxOf,
    );
    const names = drawn.map(({ label, color }, index) => ({
      text: `■ ${label || 'mean'}`,
      color: textColor(color),
      dy: index * (LABEL_HEIGHT + 4),
    }));
    const bold = { type: 'text', fontWeight: 'bold' };
    const legend = {
      data: { values: drawn.length > 1 ? names : [] },
      mark: { ...bold, align: 'left', baseline: 'top', dx: 12, dy: { expr: 'datum.dy' } },
      encoding: { ...TEXT, color: COLOR, x: { value: width }, y: { value: 0 } },
    };
    const values = {
      data: { values: shown },
      mark: { ...bold, baseline: 'bottom', dx: { expr: 'datum.dx' }, dy: -4 },
      encoding: { ...TEXT, color: COLOR },
    };
    return { height, encoding: { x: encoding, y }, layer: [...bars, values, legend] };
  };
}

/** In px. */
interface PlotSize {
  readonly width: number;
  readonly height: number;
}

/** Returns true if the texts overlap neither each other nor the labels of the vertical axis, which runs from 0 to `top`. */
function doTextsFit(
  texts: readonly { x: SweptRow['x']; height: number; text: string }[],
  facts: SweepFacts,
  size: PlotSize,
  top: number,
): boolean {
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
    { field: 'match', word: 'in sync', color: COLORS.measured, labelColor: 'white' },
    { field: 'lag', word: 'behind', color: COLORS.lag, labelColor: COLORS.text },
    { field: 'mismatch', word: 'wrong', color: COLORS.bad, labelColor: 'white' },
    { field: 'unreachable', word: 'unknown', color: COLORS.quiet, labelColor: 'white' },
  ] as const;
  const segmentsOf = (hasWords: boolean): BarSegment[] => {
    const segments: BarSegment[] = [];
    for (const { x, parity_at_last_ack: parity } of facts.measured) {
      let from = 0;
      for (const { field, word, color, labelColor } of kinds) {
        // The chart shows the unreachable followers, and those whose state is unknown, as one segment.
        const followers = field === 'unreachable' ? parity.unreachable + (parity.unknown ?? 0) : parity[field];
        if (followers === 0) continue;
        const text = hasWords ? `${followers} ${word}` : `${followers}`;
        segments.push({ x, from, to: from + followers, text, color, labelColor });
        from += followers;
      }
    }
    return segments;
  };
  return {
    title: facts.measured.length === 0 ? 'No write succeeded' : `Followers in sync ${describeWhenCompared(facts)}`,
    subtitle: [sweepCaption(facts.result), ...actionLines(facts.rows)],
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
  readonly labelColor: string;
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
          color: { field: 'labelColor', type: 'nominal', scale: null },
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
