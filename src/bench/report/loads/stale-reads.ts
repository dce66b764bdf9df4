/**
 * The stale reads of a scenario: a row for each step and quorum, with the conditions in which the rows differ.
 *
 * A `stale-reads` step writes keys, and reads each write at a follower at given times after its acknowledgement. Its result (`StaleReads`)
 * has one point for each of these times, with the number of `reads`, the number of `stale` ones, their fraction (`share`), and the fraction
 * that the delays predict (`model`).
 */

import { list } from '../../../lib/text.ts';
import { type Conditions, describeConditions, differingConditions } from '../../analysis/conditions.ts';
import { injectedFaults, networkConditions } from '../../analysis/rows/row-conditions.ts';
import type { RunResult, StalePoint, StaleReads } from '../../analysis/schemas/result-schema.ts';
import { clusterNote, conditionColumn } from '../captions.ts';
import type { Chart } from '../charts/chart.ts';
import { staleByQuorumChart, staleCurvesChart, staleReadsChart } from '../charts/stale-reads.ts';
import { type Block, chartBlocks, type ReportSection, tableBlock, titledBlocks } from '../document.ts';
import { numberText } from '../format.ts';
import { staleTable } from '../tables/run-tables.ts';
import { type ColumnDefinition, type Table, tableOf } from '../tables/table.ts';
import { chartNote, loadLabel, whereClause } from './labels.ts';

interface StaleRow {
  /** The stored result of one step at one quorum. */
  readonly measured: StaleReads;
  /** The name of its step; empty if no other step counts stale reads. */
  readonly step: string;
  /** Only the quorum, which tells the rows of one step apart. `conditions` also has the network and the faults. */
  readonly swept: Conditions;
  readonly conditions: Conditions;
}

type StaleColumn = ColumnDefinition<StaleRow>;

const TITLE = 'Stale reads: reads at followers that missed an acknowledged write';

function staleRows({ stale_reads: all, steps, marks }: RunResult): StaleRow[] {
  const hasSeveralSteps = new Set(all.map(({ step }) => step)).size > 1;
  return all.map((measured) => {
    // A step of the scenario file (`measured.step`) is executed as one step for each quorum, and `measured.name` is the name of that one.
    const beganMs = steps.find(({ step }) => step === measured.name)?.began_ms ?? 0;
    const swept = { quorum: `${measured.quorum}` };
    const conditions = { ...injectedFaults(marks, beganMs), ...networkConditions(measured), ...swept };
    return { measured, step: hasSeveralSteps ? measured.step : '', swept, conditions };
  });
}

function failureNotes(result: RunResult): string[] {
  return staleRows(result).flatMap((row) => {
    const { step, writes = 0, failed = 0, points } = row.measured;
    const failedReads = points.reduce((sum, point) => sum + (point.reads_failed ?? 0), 0);
    const reads = points.reduce((sum, point) => sum + point.reads, failedReads);
    // A note always names its step, but `row.step` is empty if there is only one. So `whereClause` supplies only the quorum.
    const place = `${whereClause({ ...row, step: '' })} in "${step}"`;
    const notes: string[] = [];
    if (failed > 0) notes.push(`${failed} of ${writes} writes failed${place}.`);
    if (failedReads > 0) notes.push(`${failedReads} of ${reads} reads failed${place}.`);
    return notes;
  });
}

/** Returns the chart and the table; nothing if no step counts stale reads. */
export function staleBlocks(result: RunResult): Block[] {
  const rows = staleRows(result);
  const [first] = rows;
  if (first === undefined) return [];
  const failures = failureNotes(result);
  return isSingleCurve(result.stale_reads) ? singleCurveBlocks(first, failures) : comparisonBlocks(rows, failures);
}

/** Shows the only row of a run in full, with a line of the table for each time of reading. */
function singleCurveBlocks(row: StaleRow, failures: readonly string[]): Block[] {
  const { measured } = row;
  const place = measured.nodes === undefined ? [] : [`Read at ${readNodesText(measured)}.`];
  const table = { ...staleTable(measured), notes: [...place, `Cluster: ${clusterNote([row])}.`, ...failures] };
  return [...chartBlocks(curveChart(row)), ...titledBlocks({ title: TITLE, table })];
}

/** Shows all rows in one chart, and in one table with a line for each row. */
function comparisonBlocks(rows: readonly StaleRow[], failures: readonly string[]): Block[] {
  const points = rows.flatMap(({ measured }) => measured.points);
  const times = [...new Set(points.map(({ after_ms: afterMs }) => afterMs))].sort((a, b) => a - b);
  const chart = comparisonChart(rows, times);
  const byTime = tableByTime(labelColumns(rows), rows, times, clusterNote(rows));
  const table = { ...byTime, notes: [...byTime.notes, ...failures] };
  // With `isWhole`, a narrow terminal splits the table instead of leaving out columns.
  return [...chartBlocks(chart), { kind: 'table', title: TITLE, table, isTitleShown: true, isWhole: true }];
}

/** With several times of reading, each row is a curve over these times. With one time, each step is a curve over its quorums. */
function comparisonChart(rows: readonly StaleRow[], times: readonly number[]): Chart | null {
  if (times.length > 1) {
    const curvePerRow = rows.map((row) => ({ ...row, reads: row.measured, label: loadLabel(row) }));
    return staleCurvesChart(curvePerRow, chartNote(rows));
  }
  const curvePerStep = rows.map((row) => ({ ...row, reads: row.measured, label: row.step }));
  return staleByQuorumChart(curvePerStep, chartNote(rows));
}

/** Returns the columns that identify a row. The quorum is always shown, and comes last. */
function labelColumns(rows: readonly StaleRow[]): StaleColumn[] {
  const columns: StaleColumn[] = [];
  if (rows.some(({ step }) => step !== '')) columns.push({ heading: 'step', value: ({ step }) => step });
  if (rows.some(({ measured }) => measured.nodes))
    columns.push({ heading: 'read at', isLabel: true, value: ({ measured }) => readNodesText(measured) });
  const others = differingConditions(rows).filter((name) => name !== 'quorum');
  for (const name of [...others, 'quorum' as const]) columns.push(conditionColumn(name, (row) => row.conditions[name]));
  return columns;
}

/** Returns the chart and all values of each row, unless the report begins with them. */
export function staleSections(result: RunResult): ReportSection[] {
  if (isSingleCurve(result.stale_reads)) return [];
  return staleRows(result).map((row) => {
    const { measured } = row;
    const chart = measured.points.length > 1 ? curveChart(row) : null;
    const table = tableBlock(staleTable(measured), `Stale reads of ${measured.name}, one row per time after the acknowledgement`);
    return { title: `${measured.name}: reads after the acknowledgement`, level: 'detail', blocks: [...chartBlocks(chart), table] };
  });
}

function curveChart({ measured, conditions }: StaleRow): Chart | null {
  return staleReadsChart(measured, describeConditions(conditions).join(' · '));
}

function isSingleCurve(all: readonly StaleReads[]): boolean {
  return all.length === 1 && all.every(({ points }) => points.length > 1);
}

function readNodesText({ nodes }: StaleReads): string {
  return nodes === undefined ? 'followers' : list(nodes);
}

/** With one time of reading, the table has the counts and the model. With several times, it has a column of percentages for each time. */
function tableByTime(labels: readonly StaleColumn[], rows: readonly StaleRow[], times: readonly number[], cluster: string): Table {
  const percentage = (share: number | null): string | null => (share === null ? null : numberText(share * 100));
  if (times.length > 1) {
    const percentages = times.map((afterMs) => pointColumn(`${afterMs}`, 'ms', afterMs, ({ share }) => percentage(share)));
    return tableOf([...labels, ...percentages], rows, ['Stale reads in %, by the time after the acknowledgement.', `Cluster: ${cluster}.`]);
  }
  const [afterMs = 0] = times;
  const valueColumns = [
    pointColumn('reads', '', afterMs, ({ reads }) => `${reads}`),
    pointColumn('stale', '', afterMs, ({ stale }) => `${stale}`),
    pointColumn('share', '%', afterMs, ({ share }) => percentage(share)),
    pointColumn('model', '%', afterMs, ({ model }) => percentage(model)),
  ];
  return tableOf([...labels, ...valueColumns], rows, [
    `Each read was due ${afterMs} ms after the acknowledgement.`,
    `Cluster: ${cluster}.`,
  ]);
}

function pointColumn(heading: string, unit: string, afterMs: number, textOf: (point: StalePoint) => string | null): StaleColumn {
  const value = ({ measured }: StaleRow): string | null => {
    const point = measured.points.find((each) => each.after_ms === afterMs);
    return point === undefined ? null : textOf(point);
  };
  return { heading, unit, isNumber: true, value };
}
