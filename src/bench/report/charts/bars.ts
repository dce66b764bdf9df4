/** The bar charts of a sweep: one figure of each row, and the state of the replicas at the last acknowledgement. */

import { capitalised } from '../../../lib/text.ts';
import type { ReportedMetric } from '../../analysis/metrics/reported-metrics.ts';
import { followersOf, hasOnlyFailures } from '../../analysis/rows/row-values.ts';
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

/** Narrower bars have no room for words, in px with the gap beside them. */
const MIN_WORDED_BAR = 66;

export function barsPanel(facts: SweepFacts, figure: ReportedMetric): Panel {
  const bars = facts.rows.map((row) => rowBar(row, figure));
  const caveat = facts.rows.some((row) => metricPoint(row, figure)?.mark) ? ` · ${CAVEAT_MARK} not reliable` : '';
  return {
    title: `${figure.title} by ${PARAMETERS[facts.result.sweep.parameter].noun}`,
    subtitle: [sweepCaption(facts.result) + caveat],
    alt: altText(capitalised(figure.axis), facts, (row) => rowBar(row, figure).text),
    draw: (width, height) => barChart(facts, { width, height }, bars, figure.axis),
  };
}

function rowBar(row: SweptRow, figure: ReportedMetric): Bar {
  const { x } = row;
  const point = metricPoint(row, figure);
  if (point !== null) return { x, height: point.ms, text: pointText(point, valueFormatter(figure)), color: COLORS.measured };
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
export function barChart(facts: SweepFacts, size: PlotSize, bars: readonly Bar[], title: string): ChartSpec {
  const heights = bars.map(({ height }) => height);
  const { top, encoding: y } = fromZeroWithLabelRoom(heights, title, 'height');
  const isWorded = haveRoom(bars, facts, size, top);
  // Without its sign, a row in which every write failed would look like a measured 0.
  const signs = bars.map((bar) => ({ ...bar, text: bar.text.startsWith('×') ? '×' : '' }));
  return {
    data: { values: isWorded ? bars : signs },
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

/** Returns false if texts at these heights of an axis from 0 to `top` would overlap. The axis then shows their values. */
function haveRoom(texts: readonly Omit<Bar, 'color'>[], facts: SweepFacts, size: PlotSize, top: number): boolean {
  const { toPx: placeOf } = sweptBands(facts, size.width);
  const boxes = texts.map(({ x, height, text }) => centredBox(text, placeOf(x), size.height * (1 - height / top)));
  return areApart(boxes) && boxes.every(isRightOfAxis);
}

export function parityAtLastAck(facts: SweepFacts): Panel {
  const kinds = [
    { field: 'match', word: 'in sync', color: COLORS.measured, textColor: 'white' },
    { field: 'lag', word: 'behind', color: COLORS.lag, textColor: COLORS.text },
    { field: 'mismatch', word: 'wrong', color: COLORS.bad, textColor: 'white' },
    { field: 'unreachable', word: 'unknown', color: COLORS.quiet, textColor: 'white' },
  ] as const;
  const segmentsOf = (hasWords: boolean): BarSegment[] =>
    facts.measured.flatMap(({ x, parity_at_last_ack }) => {
      let from = 0;
      return kinds.flatMap(({ field, word, color, textColor }) => {
        const n = parity_at_last_ack[field] + (field === 'unreachable' ? (parity_at_last_ack.unknown ?? 0) : 0);
        const segment = { x, from, to: from + n, text: hasWords ? `${n} ${word}` : `${n}`, color, textColor };
        from += n;
        return n === 0 ? [] : [segment];
      });
    });
  return {
    title: facts.measured.length === 0 ? 'No write succeeded' : `Followers in sync ${parityMoment(facts)}`,
    subtitle: [sweepCaption(facts.result)],
    alt: altText(`Followers in sync ${parityMoment(facts)}`, facts, (row) =>
      row.successes === 0 ? 'no write succeeded' : `${row.parity_at_last_ack.match} of ${followersOf(row)}`,
    ),
    draw: (width, height) => {
      const hasWords = width / facts.rows.length >= MIN_WORDED_BAR;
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

function altText(what: string, { rows, name, result }: SweepFacts, figureOf: (row: SweptRow) => string): string {
  return `${what}, by ${PARAMETERS[result.sweep.parameter].noun}. ${rows.map((row) => `${name([row])}: ${figureOf(row)}`).join('; ')}.`;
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
  const texts = segments.map((segment) => ({ ...segment, height: (segment.from + segment.to) / 2 }));
  const shown = haveRoom(texts, facts, size, Math.max(1, facts.followers)) ? texts : [];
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

/** Says when the followers were compared. Without a trace, they were read after the load. */
function parityMoment({ rows }: SweepFacts): string {
  const isExact = rows.every(({ successes, parity_method: method }) => successes === 0 || method?.source === 'trace');
  return isExact ? 'when the last write was acknowledged' : 'when they were read after the last write';
}
