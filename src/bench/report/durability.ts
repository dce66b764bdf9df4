/**
 * The results of a durability run, in which leaders are killed after they acknowledged a write: as a table, as a sentence, and as a chart
 * of lost writes against latency. In the results, `alone` stands for the unsafe promotion, and `safe` for the safe one.
 *
 * An unsafe promotion makes a follower the leader with only its own data. A safe one first collects missing writes from the other
 * followers, and is refused if a write could still be lost. `share` is the fraction of the trials that lost their write, and `expected` is
 * the fraction that theory predicts. `held_by` is the mean number of followers that had the write.
 */

import { count } from '../../lib/text.ts';
import { percent } from '../../lib/units.ts';
import { describeStore } from '../../store/api/store.ts';
import type { DurabilityResult, DurabilityRow, LossRow } from '../analysis/schemas/result-schema.ts';
import { roundUp, ticksTo } from './charts/axes.ts';
import { type Chart, type ChartSpec, COLORS, chart, onAxis, type Panel, TEXT, textColor, UPRIGHT_TITLE } from './charts/chart.ts';
import { type ChartCurve, curveLayers, intervalBars, labelsBeside, namesBeside } from './charts/curves.ts';
import { ms } from './format.ts';
import { type ColumnDefinition, type Table, tableOf } from './tables/table.ts';

const COLUMNS: readonly ColumnDefinition<DurabilityRow>[] = [
  { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` },
  { heading: 'writes', isNumber: true, priority: 'lowest', value: ({ writes }) => `${writes}` },
  { heading: 'mean', unit: 'ms', isNumber: true, priority: 'high', value: ({ avg_latency_ms: mean }) => mean },
  { heading: 'model', unit: 'ms', isNumber: true, priority: 'low', value: ({ model_ms: model }) => model },
  { heading: 'held by', isNumber: true, priority: 'wide', value: ({ held_by: held }) => held?.toFixed(2) ?? null },
  { heading: 'lost unsafely', isNumber: true, isBrief: true, value: ({ alone }) => lossText(alone) },
  { heading: 'expected', isNumber: true, value: ({ alone }) => expectedText(alone) },
  { heading: 'lost safely', isNumber: true, isBrief: true, value: ({ safe }) => safeText(safe) },
  { heading: 'expected', isNumber: true, priority: 'medium', value: ({ safe }) => percent(safe.expected) },
  { heading: 'verdict', priority: 'high', isBrief: true, value: ({ verdict }) => verdict, isBad: ({ verdict }) => verdict !== 'ok' },
];
const OUTSIDE_MARK = '!';

export function durabilityTable({ results }: DurabilityResult): Table {
  // `is_expected` says whether the 95 % interval of the measured fraction contains the expected fraction. It is null without trials.
  const isOutside = results.some(({ alone }) => alone.is_expected === false);
  const refusedRows = results.filter(({ safe }) => safe.refused > 0);
  const refusal = 'refused: the promotion did not take place, as it could have lost an acknowledged write';
  const notes: string[] = [];
  if (isOutside) notes.push(`${OUTSIDE_MARK} outside the 95 % interval, as one row in twenty is by chance`);
  if (refusedRows.length > 0) notes.push(hadLeaderEveryWrite(refusedRows) ? `${refusal}; restarting the leader gave it back` : refusal);
  for (const { quorum, verdict, reasons } of results) {
    for (const reason of reasons) notes.push(`${verdict} at quorum ${quorum}: ${reason}`);
  }
  return tableOf(COLUMNS, results, notes);
}

/**
 * After a refused promotion, the trial restarts the old leader. If that leader lacks the write, the row gets the verdict `violation`.
 * Returns true if none of these rows has that verdict.
 */
function hadLeaderEveryWrite(refusedRows: readonly DurabilityRow[]): boolean {
  return refusedRows.every(({ verdict }) => verdict !== 'violation');
}

function expectedText({ expected, is_expected: isExpected }: DurabilityRow['alone']): string {
  return `${percent(expected)}${isExpected === false ? OUTSIDE_MARK : ''}`;
}

function safeText({ lost, trials, refused }: DurabilityRow['safe']): string | null {
  if (trials === 0 && refused === 0) return null;
  if (trials === 0) return `refused ${refused}/${refused}`;
  return `${lost}/${trials}${refused === 0 ? '' : `, refused ${refused}`}`;
}

/** Returns the rows in which a write was acknowledged, by ascending quorum. */
export function measuredRows({ results }: DurabilityResult): readonly AcknowledgedRow[] {
  return results.filter((row): row is AcknowledgedRow => row.avg_latency_ms !== null).toSorted((a, b) => a.quorum - b.quorum);
}

export type AcknowledgedRow = DurabilityRow & { readonly avg_latency_ms: number };

/** Returns lost writes, trials and the 95 % interval of the fraction in percent, like `16/20 = 80 % (58 to 92)`; `-` without trials. */
export function lossText({ lost, trials, share, ci95 }: LossRow): string {
  if (share === null) return '-';
  const interval = ci95 === null ? '' : ` (${Math.round(ci95[0] * 100)} to ${Math.round(ci95[1] * 100)})`;
  return `${lost}/${trials} = ${percent(share)}${interval}`;
}

const NO_UNSAFE_PROMOTION = 'No unsafe promotion was made';

interface UnsafeLoss {
  readonly quorum: number;
  readonly share: number;
  readonly expected: number;
}

/** Returns the losses at the lowest and the highest quorum with unsafe promotions. An interrupted run may have one such quorum, or none. */
function outerUnsafeLosses(rows: readonly AcknowledgedRow[]): UnsafeLoss[] {
  const losses = rows.flatMap(({ quorum, alone: { share, expected } }) => (share === null ? [] : [{ quorum, share, expected }]));
  return losses.filter((_, index) => index === 0 || index === losses.length - 1);
}

/** Returns the title of the chart, which has room for about 80 characters. */
export function durabilityChartTitle(result: DurabilityResult): string {
  const rows = measuredRows(result);
  if (rows.length === 0) return 'No write was acknowledged';
  const lost = rows.reduce((sum, { safe }) => sum + safe.lost, 0);
  if (lost > 0) return `A safe promotion lost ${count(lost, 'acknowledged write')}`;
  const [lowest, highest] = outerUnsafeLosses(rows);
  if (lowest === undefined) return NO_UNSAFE_PROMOTION;
  const begin = `An unsafe promotion lost ${percent(lowest.share)} of the writes at quorum ${lowest.quorum}`;
  return highest === undefined ? begin : `${begin}, ${percent(highest.share)} at quorum ${highest.quorum}`;
}

/** Returns the conclusion of the run: what is lost, what it costs to lose less, and what a safe promotion changes. */
export function durabilitySentence(result: DurabilityResult): string {
  const rows = measuredRows(result);
  const first = rows[0];
  const last = rows.at(-1);
  if (first === undefined || last === undefined) return 'No write was acknowledged, so nothing could be lost.';
  const safeTrials = rows.reduce((sum, { safe }) => sum + safe.trials, 0);
  const safeLost = rows.reduce((sum, { safe }) => sum + safe.lost, 0);
  const refusedRows = rows.filter(({ safe }) => safe.refused > 0);
  const sentences = [unsafeLossSentence(outerUnsafeLosses(rows))];
  if (first !== last) sentences.push(latencyCostSentence(first, last));
  if (safeTrials > 0) sentences.push(`Safe promotions lost ${safeLost === 0 ? 'none' : safeLost} of ${safeTrials}.`);
  if (refusedRows.length > 0) sentences.push(refusalSentence(refusedRows));
  return sentences.join(' ');
}

function unsafeLossSentence(losses: readonly UnsafeLoss[]): string {
  if (losses.length === 0) return `${NO_UNSAFE_PROMOTION}.`;
  const measured = losses.map(
    ({ share, quorum }, index) => `${percent(share)}${index === 0 ? ' of the acknowledged writes' : ''} at quorum ${quorum}`,
  );
  const expected = losses.map((loss) => percent(loss.expected));
  return `Unsafe promotions lost ${measured.join(', and ')} (expected ${expected.join(' and ')}).`;
}

function refusalSentence(refusedRows: readonly DurabilityRow[]): string {
  const refusal = refusedRows.every(({ quorum }) => quorum === 0)
    ? 'With quorum 0 a write may be only on the leader, so the safe promotion was refused'
    : `A safe promotion was refused at ${refusedRows.map(({ quorum }) => `quorum ${quorum}`).join(' and at ')}`;
  return hadLeaderEveryWrite(refusedRows) ? `${refusal}, and the leader had the write when it was back.` : `${refusal}.`;
}

/** With few trials on a busy machine, the higher quorum may have been the faster one. */
function latencyCostSentence(first: AcknowledgedRow, last: AcknowledgedRow): string {
  const increaseMs = last.avg_latency_ms - first.avg_latency_ms;
  if (increaseMs > 0) return `A write took ${ms(increaseMs)} more at quorum ${last.quorum} than at quorum ${first.quorum}.`;
  return `The higher quorum was not slower in this run: a write took ${ms(first.avg_latency_ms)} and ${ms(last.avg_latency_ms)} on average.`;
}

export const DURABILITY_CHART = 'loss-vs-latency';
/** A label above a point that is higher than this would touch the title of the y axis. */
const NEAR_TOP_FRACTION = 0.95;
/** A label below a point that is lower than this would touch the labels of the x axis. */
const NEAR_BOTTOM_FRACTION = 0.07;
/** With more quorums than this, their labels would overlap. */
const MAX_LABELLED_QUORUMS = 12;
/** Where the label of a point can be, in pixels from the point. */
const LABEL_OFFSETS = {
  aboveRight: { dx: 9, dy: -12 },
  right: { dx: 16, dy: 0 },
  belowRight: { dx: 9, dy: 12 },
  belowLeft: { dx: -46, dy: 12 },
} as const;

/** Returns the chart of lost writes against latency, with one point per quorum; null if no write was acknowledged. */
export function durabilityChart(result: DurabilityResult): Chart | null {
  const rows = measuredRows(result);
  return rows.length === 0 ? null : chart(DURABILITY_CHART, lossPanel(result, rows));
}

function lossPanel(result: DurabilityResult, rows: readonly AcknowledgedRow[]): Panel {
  const { cluster, trials } = result;
  return {
    title: durabilityChartTitle(result),
    subtitle: [
      `the leader dies at the ack · ${count(trials, 'trial')} per quorum ` +
        `and kind of promotion · ${count(cluster.followers, 'follower')} · delay ${cluster.delay} ms · ${describeStore(cluster)}`,
      'shaded: 95 % interval (Wilson) · expected: (N − k)/N of the writes, at the latency of the model',
    ],
    alt: altText(rows),
    draw: (_width, height) => drawLosses(rows, height),
  };
}

function drawLosses(rows: readonly AcknowledgedRow[], height: number): ChartSpec {
  const right = roundUp(Math.max(...rows.flatMap(({ avg_latency_ms, model_ms }) => [avg_latency_ms, model_ms])) * 1.05);
  const intervals = rows.flatMap(({ avg_latency_ms: x, alone: { ci95 } }) => (ci95 === null ? [] : [{ x, y: ci95[0], high: ci95[1] }]));
  const promoted = rows.filter(({ safe }) => safe.trials > 0);
  const alone: ChartCurve = {
    label: 'unsafe promotion',
    color: COLORS.measured,
    style: 'strong',
    points: rows.flatMap(({ avg_latency_ms: x, alone: { share } }) => (share === null ? [] : [{ x, y: share }])),
  };
  const expected: ChartCurve = {
    label: 'expected',
    color: COLORS.model,
    style: 'dashed',
    points: rows.map((row) => ({ x: row.model_ms, y: row.alone.expected })),
  };
  const safe: ChartCurve = {
    label: 'safe promotion',
    color: COLORS.kept,
    style: 'thin',
    points: promoted.map((row) => ({ x: row.avg_latency_ms, y: row.safe.lost / row.safe.trials })),
  };
  // The name of each line stands at the right edge of the plot, near the height of the line's last point.
  const namePositions = [alone, safe, expected].flatMap(({ points, ...line }) => {
    const end = points.at(-1);
    return end === undefined ? [] : [{ ...line, y: end.y, x: right }];
  });
  return {
    encoding: {
      // The rings of points without a loss reach below the axis.
      x: onAxis('x', [0, right], { values: ticksTo(right), title: 'latency of a write, ms', labelPadding: 12 }),
      y: onAxis('y', [0, 1], { title: 'acknowledged writes that were lost', format: '~%', tickCount: 5, ...UPRIGHT_TITLE }),
    },
    layer: [
      intervalBars(intervals),
      ...curveLayers([safe, expected, alone]),
      pointMarks(expected, { filled: true, size: 24 }),
      // A ring stays visible around a point of another line.
      pointMarks(safe, { filled: false, size: 170, strokeWidth: 2 }),
      quorumLabels(rows),
      refusalMarks(rows),
      ...namesBeside(namePositions, { top: 1, height }, 8),
    ],
  };
}

function pointMarks({ points, color }: ChartCurve, mark: ChartSpec): ChartSpec {
  return { data: { values: points }, mark: { type: 'point', opacity: 1, color, ...mark } };
}

/** Labels each point with its quorum, on the side of the line where the expected fraction is not. */
function quorumLabels(rows: readonly AcknowledgedRow[]): ChartSpec {
  const named = rows.length > MAX_LABELLED_QUORUMS ? [] : rows;
  const values = named.flatMap(({ quorum, avg_latency_ms: x, alone: { share: lostFraction, expected } }, index) => {
    if (lostFraction === null) return [];

    const nextLostFraction = named[index + 1]?.alone.share ?? 0;
    return [{ x, y: lostFraction, text: `k = ${quorum}`, ...labelOffset(lostFraction, expected, nextLostFraction) }];
  });
  return labelsBeside(values, COLORS.measured, 'middle');
}

/** Chooses the side of a point for its label. `next` is the fraction that was lost at the next quorum, to which the line leads. */
function labelOffset(lost: number, expected: number, next: number): { readonly dx: number; readonly dy: number } {
  if (lost > NEAR_TOP_FRACTION) {
    // There is no room above the point. If the next point is near the top too, a label to the right would lie on the line.
    return next > NEAR_TOP_FRACTION ? LABEL_OFFSETS.belowRight : LABEL_OFFSETS.right;
  }
  const isExpectedLineAbove = lost < expected;
  const hasRoomBelow = lost > NEAR_BOTTOM_FRACTION;
  return isExpectedLineAbove && hasRoomBelow ? LABEL_OFFSETS.belowLeft : LABEL_OFFSETS.aboveRight;
}

/** Marks the quorums at which every safe promotion was refused, so that they have no point. */
function refusalMarks(rows: readonly AcknowledgedRow[]): ChartSpec {
  // The mark stands on the x axis.
  const values = rows.flatMap(({ avg_latency_ms: x, safe }) =>
    safe.trials === 0 && safe.refused > 0 ? [{ x, y: 0, text: '× refused' }] : [],
  );
  return {
    data: { values },
    mark: { type: 'text', align: 'left', baseline: 'bottom', dx: 2, dy: -5, color: textColor(COLORS.kept) },
    encoding: TEXT,
  };
}

function altText(rows: readonly AcknowledgedRow[]): string {
  const points = rows.map(({ quorum, avg_latency_ms: mean, alone, safe }) => {
    const withoutPromotion = safe.refused > 0 ? 'the safe promotion was refused' : 'no safe promotion was tried';
    const safely = safe.trials === 0 ? withoutPromotion : `${safe.lost} of ${safe.trials} lost safely`;
    const share = alone.share === null ? 'nothing is known' : `${percent(alone.share)} lost unsafely (expected ${percent(alone.expected)})`;
    return `quorum ${quorum}: ${ms(mean)}, ${share}, ${safely}`;
  });
  return `Acknowledged writes lost against the latency of a write, a point per quorum. ${points.join('; ')}.`;
}
