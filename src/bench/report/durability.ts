/**
 * The results of a durability run, in which leaders are killed after they acknowledged a write: as a table, and as sentences.
 * In the results, `alone` stands for the unsafe promotion, and `safe` for the safe one.
 *
 * An unsafe promotion makes a follower the leader with only its own data. A safe one first collects missing writes from the other
 * followers, and is refused if a write could still be lost. `share` is the fraction of the trials that lost their write, and `expected` is
 * the fraction that theory predicts. `held_by` is the mean number of followers that had the write.
 */

import { count } from '../../lib/text.ts';
import { percent } from '../../lib/units.ts';
import type { DurabilityResult, DurabilityRow, LossRow } from '../analysis/schemas/result-schema.ts';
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
