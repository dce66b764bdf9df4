/**
 * The stale reads of a scenario: a row for each step, quorum and read quorum, with the conditions in which the rows differ.
 *
 * A `stale-reads` step writes keys, and reads each write at a follower at given times after its acknowledgement. Its result (`StaleReads`)
 * has one point for each of these times, with the number of `reads`, the number of `stale` ones, their fraction (`share`), and the fraction
 * that the delays predict (`model`).
 */

import { list } from '../../../lib/text.ts';
import {
  CONDITIONS,
  type ConditionName,
  type Conditions,
  describeConditions,
  differingConditions,
  pickConditions,
  sharedConditions,
  shownConditions,
} from '../../analysis/conditions.ts';
import { readQuorumOf } from '../../analysis/followers/stale-reads.ts';
import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import { plainValue } from '../../analysis/metrics/row-metric.ts';
import { findRowMetric, isAmong } from '../../analysis/metrics/row-metrics.ts';
import { STALE_METRICS, STALE_SHARE, type StaleMetric } from '../../analysis/metrics/step-metrics.ts';
import { termNamed } from '../../analysis/metrics/threshold.ts';
import { injectedFaults, networkConditions } from '../../analysis/rows/row-conditions.ts';
import type { RunResult, StalePoint, StaleReads } from '../../analysis/schemas/result-schema.ts';
import { clusterNote, conditionColumn } from '../captions.ts';
import type { Chart } from '../charts/chart.ts';
import { suitsGrid } from '../charts/metric-plot.ts';
import { staleByQuorumChart, staleCurvesChart } from '../charts/stale-charts.ts';
import { titles } from '../condensed-title.ts';
import { type Block, chartBlocks, type ReportSection, tableBlock, titledBlocks } from '../document.ts';
import { slug } from '../format.ts';
import { explainMetric, explainRange, explainTotal, type Place, placeOf } from '../headline/by-row.ts';
import { shownColumn } from '../metric-text.ts';
import { staleTable } from '../tables/run-tables.ts';
import { type ColumnDefinition, type Matrices, type Table, type TitledTable, tableOf, withNotesAtEnd } from '../tables/table.ts';
import { chartNote, inStep, loadLabel, whereClause } from './labels.ts';
import { crossedSteps, matrixOf, matrixSteps, withoutCrossedSteps } from './matrix.ts';

interface StaleRow {
  readonly measured: StaleReads;
  /** The name of its step; empty if no other step counts stale reads. */
  readonly step: string;
  /** The quorums, which tell the rows of one step apart. `conditions` also has the network and the faults. */
  readonly swept: Conditions;
  readonly conditions: Conditions;
}

type StaleColumn = ColumnDefinition<StaleRow>;

const TITLE = 'Stale reads: reads at followers that missed an acknowledged write';

function staleRows({ stale_reads: all, steps, marks }: RunResult): StaleRow[] {
  const hasSeveralSteps = new Set(all.map(({ step }) => step)).size > 1;
  const hasReadQuorums = new Set(all.map(readQuorumOf)).size > 1;
  return all.map((measured) => {
    // A step of the scenario file (`measured.step`) is executed as one step for each row, and `measured.name` is the name of that one.
    const beganMs = steps.find(({ step }) => step === measured.name)?.began_ms ?? 0;
    const quorums = { read_quorum: `${readQuorumOf(measured)}`, quorum: `${measured.quorum}` };
    const swept = hasReadQuorums ? quorums : { quorum: quorums.quorum };
    const conditions = { ...injectedFaults(marks, beganMs), ...networkConditions(measured), ...measured.conditions, ...quorums };
    return { measured, step: hasSeveralSteps ? measured.step : '', swept, conditions };
  });
}

function staleMetrics(names: readonly string[] = []): StaleMetric[] {
  return [...new Set(names.flatMap((name) => termNamed(STALE_METRICS, name) ?? []))];
}

function readPoint({ value }: StaleMetric, { measured }: StaleRow, point: StalePoint | undefined): MetricValue | null {
  const found = point === undefined ? null : plainValue(value({ ...measured, ...point }, 0));
  return found === null ? null : { value: found };
}

/** Returns a sentence for each step that sweeps both quorums; nothing if the steps do not have this metric. */
export function explainCrossedStaleSteps(result: RunResult, name = 'share'): string[] {
  return staleMetrics([name]).flatMap((metric) =>
    crossedSteps(inOrderOfSweep(staleRows(result))).map((rows) => {
      const values = rows.flatMap((row) => row.measured.points.map((point) => readPoint(metric, row, point)));
      return explainRange(metric, inStep(rows), values);
    }),
  );
}

/** A step sweeps its quorum first, and then its read quorum. Charts have the quorum last, because it is their axis. */
function inOrderOfSweep(rows: readonly StaleRow[]): StaleRow[] {
  return rows.map((row) => ({ ...row, swept: { quorum: row.swept.quorum, ...row.swept } }));
}

/** Returns the sentence about one metric in the other steps; nothing if they do not have it. */
export function explainStaleSteps(result: RunResult, name = 'share'): string[] {
  const rows = withoutCrossedSteps(staleRows(result));
  const hasOneTime = timesOf(rows).length === 1;
  const byTime = (row: StaleRow, { after_ms: afterMs }: StalePoint): Place => ({
    line: whereClause(result.stale_reads.length > 1 ? row : { step: '', swept: {} }),
    value: `${afterMs}`,
    name: (times) => ` after ${list(times)} ms`,
  });
  return staleMetrics([name]).flatMap((metric) => {
    const values = rows.flatMap((row) =>
      row.measured.points.map((point) => ({ place: hasOneTime ? placeOf(row) : byTime(row, point), found: readPoint(metric, row, point) })),
    );
    return explainMetric(metric, values);
  });
}

function timesOf(rows: readonly StaleRow[]): number[] {
  return [...new Set(rows.flatMap(({ measured }) => measured.points.map(({ after_ms: afterMs }) => afterMs)))].sort((a, b) => a - b);
}

export function staleFailures(result: RunResult): string[] {
  const failedReadsIn = ({ measured }: StaleRow): number => measured.points.reduce((sum, point) => sum + (point.reads_failed ?? 0), 0);
  const totals = crossedSteps(staleRows(result)).flatMap((rows) => {
    const steps = rows.map(({ measured }) => measured);
    const writes = steps.map(({ failed = 0 }) => ({ value: failed }));
    const reads = rows.map((row) => ({ value: failedReadsIn(row) }));
    return [...explainTotal('write', steps, writes), ...explainTotal('read', steps, reads)];
  });
  const ofRows = withoutCrossedSteps(staleRows(result)).flatMap((row) => {
    const { step, writes = 0, failed = 0, points } = row.measured;
    const failedReads = failedReadsIn(row);
    const reads = points.reduce((sum, point) => sum + point.reads, failedReads);
    // A note always names its step, but `row.step` is empty if there is only one. So `whereClause` supplies only the quorums.
    const place = `${whereClause({ ...row, step: '' })} in "${step}"`;
    const notes: string[] = [];
    if (failed > 0) notes.push(`${failed} of ${writes} writes failed${place}.`);
    if (failedReads > 0) notes.push(`${failedReads} of ${reads} reads failed${place}.`);
    return notes;
  });
  return [...ofRows, ...totals];
}

/** Returns the table, and a chart for each metric that the scenario names; nothing if no step counts stale reads. */
export function staleBlocks(result: RunResult): Block[] {
  const rows = staleRows(result);
  const [first] = rows;
  if (first === undefined) return [];
  const named = staleMetrics(result.metrics);
  const charts = staleMetrics([...named.map(({ names }) => names[0]), 'share']).map((metric) => {
    // The loads of the run may have a chart of a metric with the same name.
    const prefix = result.sweeps.length > 0 && findRowMetric(metric.names[0]) ? 'stale-reads-' : '';
    const [step, ...others] = new Set(rows.map(({ measured }) => measured.step));
    const place = result.sweeps.length > 0 && others.length === 0 ? ` in "${step}"` : '';
    return comparisonChart(rows, metric, prefix + metric.names[0], place);
  });
  const table = isShownInFull(result) ? fullTable(first) : comparisonTable(rows, named);
  const title = named[0] === undefined ? TITLE : `${named[0].title}: each write is followed by reads at followers`;
  // With `isWhole`, a narrow terminal splits the table instead of leaving out columns.
  const blocks = titledBlocks({
    title,
    matrices: staleMatrices(result, rows, named, title),
    table: { ...table, notes: [...table.notes, `Cluster: ${clusterNote(rows)}.`, ...(isShownInFull(result) ? staleFailures(result) : [])] },
  });
  return [...chartBlocks(...charts), ...blocks.map((block) => ({ ...block, isWhole: !isShownInFull(result) }))];
}

/** Returns undefined unless a step sweeps both quorums, and reads at one time. Several times are a third parameter. */
function staleMatrices(run: RunResult, rows: readonly StaleRow[], named: readonly StaleMetric[], title: string): Matrices | undefined {
  const steps = matrixSteps(inOrderOfSweep(rows)).filter((ofStep) => timesOf(ofStep).length === 1);
  if (steps.length === 0) return undefined;
  const shown = named.length > 0 ? named : [STALE_SHARE];
  const matricesOf = (ofStep: readonly StaleRow[], metrics: readonly StaleMetric[]): TitledTable[] => {
    const ofCluster = pickConditions(sharedConditions(ofStep), (name) => CONDITIONS[name].of === 'cluster');
    const matrices = metrics.map((metric, index) => {
      const subject = `${metric.title} ${timesOf(ofStep)[0]} ms after the acknowledgement${inStep(ofStep)}`;
      const column = shownColumn(metric, (row: StaleRow) => readPoint(metric, row, row.measured.points[0]));
      const titled = index === 0 ? titles(run, subject, ofCluster) : { title: metric.title + inStep(ofStep) };
      return { ...titled, table: matrixOf(ofStep, column) };
    });
    return withNotesAtEnd(matrices, []);
  };
  const tables = steps.flatMap((ofStep) => matricesOf(ofStep, [...shown, ...failureMetrics(ofStep, shown)]));
  const namedLast =
    named.length === 0 ? tables : steps.flatMap((ofStep) => matricesOf(ofStep, [...failureMetrics(ofStep, named), ...named]));
  const others = rows.filter(({ step }) => !steps.some(([first]) => first?.step === step));
  if (others.length === 0) return { tables, otherRows: null, inTerminal: namedLast };
  const table = comparisonTable(others, named);
  const otherRows = { title, table: { ...table, notes: [...table.notes, `Cluster: ${clusterNote(others)}.`] } };
  return { tables, otherRows, inTerminal: named.length === 0 ? [...tables, otherRows] : [otherRows, ...namedLast] };
}

/** Has a line for each time of reading. */
function fullTable({ measured }: StaleRow): Table {
  const readQuorum = readQuorumOf(measured);
  const isUsual = measured.nodes === undefined && readQuorum === 1;
  const place = readQuorum === 1 ? readNodesText(measured) : `${readNodesText(measured)}, with read quorum ${readQuorum}`;
  return { ...staleTable(measured), notes: isUsual ? [] : [`Read at ${place}.`] };
}

/**
 * With several times of reading, each row is a curve over these times. With one time, each step and read quorum is a curve over its quorums,
 * unless only the read quorum varies.
 */
function comparisonChart(rows: readonly StaleRow[], metric: StaleMetric, name: string, place: string): Chart | null {
  const hasFailures = rows.some(({ measured }) => measured.failed || measured.points.some((point) => point.reads_failed));
  const frame = { metric, place, cluster: chartNote(rows) + (hasFailures ? '; some writes or reads failed, as the table says' : '') };
  if (timesOf(rows).length > 1) {
    const curvePerRow = rows.map((row) => ({ reads: row.measured, label: rows.length > 1 ? loadLabel(row) : '' }));
    return staleCurvesChart(`${name}-vs-after`, curvePerRow, frame);
  }
  const differing = differingConditions(rows);
  const parameter = differing.includes('read_quorum') && !differing.includes('quorum') ? 'read_quorum' : 'quorum';
  const curves = rows.map(({ measured, step, swept }) => ({
    reads: measured,
    label: loadLabel({ step, swept: pickConditions(swept, (each) => each !== parameter && differing.includes(each)) }),
  }));
  const form = suitsGrid(metric) && crossedSteps(rows).length > 0 ? 'grid' : undefined;
  return staleByQuorumChart(`${name}-vs-${parameter}`, curves, parameter, { ...frame, form });
}

/** Returns the columns that identify a row. The quorum is always shown, and only the read quorum follows it. */
function labelColumns(rows: readonly StaleRow[]): StaleColumn[] {
  const columns: StaleColumn[] = [];
  if (rows.some(({ step }) => step !== '')) columns.push({ heading: 'step', value: ({ step }) => step });
  if (rows.some(({ measured }) => measured.nodes))
    columns.push({ heading: 'read at', isLabel: true, value: ({ measured }) => readNodesText(measured) });
  const quorums: ConditionName[] = rows.some(({ measured }) => readQuorumOf(measured) > 1) ? ['quorum', 'read_quorum'] : ['quorum'];
  const others = differingConditions(rows).filter((name) => !quorums.includes(name));
  for (const name of [...others, ...quorums])
    columns.push(conditionColumn(name, (row) => (name in row.swept ? row.conditions : shownConditions(row))[name]));
  return columns;
}

/** Returns the chart and all values of each row, unless the report begins with them, or its step sweeps both quorums. */
export function staleSections(result: RunResult): ReportSection[] {
  if (isShownInFull(result)) return [];
  return withoutCrossedSteps(staleRows(result)).map((row) => {
    const { measured } = row;
    const chart = measured.points.length > 1 ? curveChart(row) : null;
    const table = tableBlock(staleTable(measured), `Stale reads of ${measured.name}, one row per time after the acknowledgement`);
    return { title: `${measured.name}: reads after the acknowledgement`, level: 'detail', blocks: [...chartBlocks(chart), table] };
  });
}

function curveChart(row: StaleRow): Chart | null {
  const { measured } = row;
  const frame = { metric: STALE_SHARE, cluster: describeConditions(shownConditions(row)).join(' · ') };
  return staleCurvesChart(`${slug(measured.name)}-stale-reads`, [{ reads: measured, label: '' }], frame);
}

/** True for the only row of a run, if it has several times, and the scenario names none of its metrics. */
function isShownInFull({ stale_reads: all, metrics }: RunResult): boolean {
  return staleMetrics(metrics).length === 0 && all.length === 1 && all.every(({ points }) => points.length > 1);
}

function readNodesText({ nodes }: StaleReads): string {
  return nodes === undefined ? 'followers' : list(nodes);
}

/** Returns the counts of the failed requests that occurred, and that the `shown` metrics lack. */
function failureMetrics(rows: readonly StaleRow[], shown: readonly StaleMetric[]): StaleMetric[] {
  const hasOccurred = (metric: StaleMetric): boolean => rows.some((row) => readPoint(metric, row, totalOf(row))?.value);
  return staleMetrics(['failed', 'reads_failed']).filter((metric) => hasOccurred(metric) && !isAmong(metric, shown));
}

/** Returns the first point of a row, with the failed reads of all its points. */
function totalOf({ measured: { points } }: StaleRow): StalePoint | undefined {
  return points[0] && { ...points[0], reads_failed: points.reduce((sum, point) => sum + (point.reads_failed ?? 0), 0) };
}

/** Has a line for each row, and a column for each metric and time of reading. */
function comparisonTable(rows: readonly StaleRow[], named: readonly StaleMetric[]): Table {
  const times = timesOf(rows);
  const metrics = named.length > 0 ? named : staleMetrics(times.length > 1 ? ['share'] : ['reads', 'stale', 'share', 'model']);
  const values = metrics.flatMap((metric) =>
    times.map((afterMs): StaleColumn => {
      const column = shownColumn(metric, (row: StaleRow) =>
        readPoint(
          metric,
          row,
          row.measured.points.find((each) => each.after_ms === afterMs),
        ),
      );
      return times.length === 1 ? column : { ...column, heading: `${metrics.length > 1 ? `${metric.heading} ` : ''}${afterMs} ms` };
    }),
  );
  const failures = failureMetrics(rows, metrics).map((metric) =>
    shownColumn(metric, (row: StaleRow) => readPoint(metric, row, totalOf(row))),
  );
  const note =
    times.length > 1 ? 'The times count from the acknowledgement.' : `Each read was due ${times[0] ?? 0} ms after the acknowledgement.`;
  return tableOf([...labelColumns(rows), ...values, ...failures], rows, [note]);
}
