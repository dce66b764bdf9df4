/**
 * The report of `--runs`. It has the tables, the charts and the headline of one run of its plan, with pooled values (loads/series-run.ts).
 * The runs keep their own reports, which have the phases, the timelines and the other steps.
 */

import { count, list } from '../../../lib/text.ts';
import { describeConditions, sharedConditions } from '../../analysis/conditions.ts';
import type { Run } from '../../analysis/loads.ts';
import type { MetricValue } from '../../analysis/metrics/measurement.ts';
import { poolValues } from '../../analysis/metrics/pool-values.ts';
import { namedRowMetrics, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import type { PooledRow, PooledRuns } from '../../analysis/pool-runs.ts';
import type { RunResult } from '../../analysis/schemas/result-schema.ts';
import { decidingFindings } from '../../analysis/verdict/decide.ts';
import { groupByDifferingConditions, sweepsCaptionParts } from '../captions.ts';
import { isScenario } from '../classify.ts';
import {
  type Block,
  chartBlocks,
  type Headline,
  headlineFrom,
  type ReportDocument,
  type ReportSection,
  type Terms,
  type TonedLine,
  titledBlocks,
} from '../document.ts';
import { expectationBlocks } from '../expectations.ts';
import { quorums } from '../format.ts';
import { loadsHeadline } from '../headline/headline.ts';
import { lossesOfRuns, someRuns } from '../headline/series.ts';
import type { ReportInput, RunInput } from '../input.ts';
import type { ColumnGroup } from '../loads/columns.ts';
import { loadCharts } from '../loads/load-charts.ts';
import { loadTable, namedTable } from '../loads/load-table.ts';
import { asOneRun } from '../loads/series-run.ts';
import { shownColumn } from '../metric-text.ts';
import { referenceSections, startText } from '../reference.ts';
import { prepareRun } from '../report.ts';
import { ESTIMATE_MARK } from '../tables/advice-tables.ts';
import { parityOfRuns, repeatedParityTable } from '../tables/parity-table.ts';
import { distortionNotes } from '../tables/read-notes.ts';
import { extremeColumns, intervalColumns } from '../tables/spread.ts';
import { type TitledTable, tableOf } from '../tables/table.ts';
import { lossClause, uncheckedBlocks, VERDICT_TONES, verdictLine, withVerdict } from '../verdict.ts';
import { benchTable, tableLayout, titleOf } from './cluster.ts';
import { measuredSweeps } from './loads.ts';
import { parityLayout } from './parity.ts';

export interface SeriesInput extends Pick<ReportInput, 'environment' | 'startedAt' | 'command'>, Pick<RunResult, 'verdict' | 'reason'> {
  readonly pooled: PooledRuns;
  readonly plannedRuns: number;
}

/** Where a run is, as seen from the report of its series. */
export interface RunLink {
  readonly folder: string;
  /** The URL of its report; null if it has none. */
  readonly href: string | null;
}

const METHOD: Terms = {
  Series: 'the same plan, run several times with successive seeds, so that each run draws other delays. Each run has its own report.',
  Value:
    'the mean of the values of the runs. So a percentile is the mean of their percentiles, and not that of all requests. A percentage is that ' +
    'of the requests of all runs. An extreme, such as the greatest lag, is that of all runs. A value has the marks of every run.',
  '95 % interval': 'how far a value may be from that of very many runs. It is calculated from the runs with Student’s t.',
  Model: 'the latency that the delays predict: the mean of the k-th smallest of N delays, one per follower.',
};

const SPLIT_NOTE = 'If a load has several rows, the last one has its lost writes, its dropped requests and its parity.';

/** A series that ended before its first run has only its verdict. */
const EMPTY = { title: 'Series', headline: headlineFrom([]), summary: [], circumstances: [], sections: [] } as const;

/** @param links one for each run */
export function seriesDocument(input: SeriesInput, links: readonly RunLink[] = []): ReportDocument {
  const { pooled, verdict, reason } = input;
  const [first, ...others] = pooled.results;
  const run = first && asOneRun([first, ...others], { verdict, reason }, seriesCaption(input));
  const runs = pooled.results.map(prepareRun);
  const body = run === undefined ? EMPTY : seriesBody(input, run, runs);
  const references = referenceSections(METHOD, { ...input, command: `${input.command} --runs ${input.plannedRuns}` }, first);
  return {
    ...body,
    headlineAt: 'end',
    parts: [],
    advice: [],
    verdict: seriesVerdict(input, run, runs),
    circumstances: [...body.circumstances, startText(input.startedAt)],
    sections: [...[...body.sections, runsSection(runs, links)].filter(({ blocks }) => blocks.length > 0), ...references],
  };
}

type SeriesBody = Pick<ReportDocument, 'title' | 'headline' | 'summary' | 'circumstances' | 'sections' | 'isCondensed'>;

/** `run` stands for the whole series, and `runs` are the single ones. */
function seriesBody(series: SeriesInput, run: Run, runs: readonly Run[]): SeriesBody {
  const input: RunInput = { ...series, result: run, requests: [], distributions: new Map() };
  const parity = parityBlocks(run, runs);
  const { table, named } = tablesOf(input, legendOf(series.pooled, run), parity.length > 0);
  const { main, others } = loadCharts(input);
  const { first, further } = tableLayout(table, named, others);
  const isParityFirst = run.metrics?.includes('parity') ?? true;
  const shared = [...describeConditions(sharedConditions(run.loads.map(({ rows }) => rows[0]))), ...seriesCaption(series)];
  return {
    title: titleOf(run),
    headline: series.verdict === 'violation' ? violationOf(runs) : loadsHeadline(run),
    summary: [
      ...(isScenario(run) ? [...first, ...chartBlocks(...main)] : [...chartBlocks(...main), ...first]),
      ...titledBlocks(otherRowsTable(series.pooled)),
      ...(isParityFirst ? parity : []),
      ...expectationBlocks(...runs),
      ...uncheckedBlocks(...runs),
    ],
    isCondensed: isScenario(run),
    circumstances: isScenario(run) || run.sweeps.length === 0 ? shared : sweepsCaptionParts(run.sweeps),
    sections: [further, { title: 'All comparisons of the replicas', level: 'detail', blocks: isParityFirst ? [] : parity }],
  };
}

/** A benchmark also gets the model, which a single run has in its details. */
function tablesOf(input: RunInput, legend: readonly string[], hasParityTable: boolean): Record<'table' | 'named', TitledTable | null> {
  const { result } = input;
  const notes = [...legend, ...distortionNotes(result)];
  if (isScenario(result)) {
    const metrics = namedRowMetrics(result).filter((metric) => metric !== rowMetric('parity') || !hasParityTable);
    return { table: loadTable(result, ['reads', 'increase'], notes), named: namedTable(result, metrics, notes) };
  }
  const model: ColumnGroup[] = result.loads.some(({ lastRow }) => lastRow.model_ms !== null) ? ['model'] : [];
  // kvctl does not know what a quorum protects in an existing database or a user's program.
  const isOfCluster = result.database === undefined && result.lab === undefined;
  return { table: isOfCluster ? benchTable(input, false, model, legend) : loadTable(result, ['reads', ...model], notes), named: null };
}

function legendOf({ rows, results }: PooledRuns, { facts }: Run): string[] {
  const leftOut = rows.filter(({ leftOutRuns }) => leftOutRuns > 0).map(({ name }) => name);
  return [
    ...(leftOut.length === 0 ? [] : [`The interrupted run is left out at ${list(leftOut)}, because it lacks its slowest requests.`]),
    ...(results.some(({ sweeps }) => sweeps.some((sweep) => sweep.is_split)) ? [SPLIT_NOTE] : []),
    ...(facts?.estimatedQuorums.length ? [`${ESTIMATE_MARK} The latencies at ${quorums(facts.estimatedQuorums)} are estimates.`] : []),
  ];
}

/** Names the number of runs, and what changed between them. */
function seriesCaption({ pooled: { results, sweeps }, plannedRuns }: SeriesInput): string[] {
  const measured = results.filter((result) => sweeps.length === 0 || measuredSweeps(result).length > 0);
  const runs = measured.length < plannedRuns ? someRuns(measured.length, plannedRuns) : count(plannedRuns, 'run');
  const rows = measured.flatMap((result) => result.sweeps.flatMap((sweep) => sweep.results));
  // Each row, such as quorum 3, is compared with itself in the other runs. A condition that differs gives a text like `n4 down`. The seed
  // is left out, because it differs in every run, and the caption names the first one.
  const runsOfEachRow = [...Map.groupBy(rows, ({ row }) => row).values()];
  const changes = new Set(runsOfEachRow.flatMap((ofRow) => [...groupByDifferingConditions(ofRow, () => ['seed']).keys()]));
  const estimated = results.flatMap(({ facts }) => facts?.estimatedQuorums ?? []);
  return [
    `${runs} from seed ${Math.min(...results.map(({ seed }) => seed))}`,
    ...[...changes].sort().map((text) => `${text} in some runs`),
    ...(estimated.length === 0 ? [] : [`estimated at ${quorums(estimated)}`]),
  ];
}

/** The levels of `synchronous_commit` of an existing database belong to no sweep, and have only their mean latency. */
function otherRowsTable({ rows }: PooledRuns): TitledTable | null {
  const others = rows.filter(({ row }) => row === undefined);
  const mean = rowMetric('mean');
  const read = ({ meansMs }: PooledRow): MetricValue | null =>
    poolValues(
      mean,
      meansMs.map((value) => ({ value })),
    );
  const columns = [
    { heading: 'row', value: ({ name }: PooledRow) => name },
    { heading: 'runs', isNumber: true, value: ({ meansMs }: PooledRow) => `${meansMs.length}` },
    { ...shownColumn(mean, read), unit: '' },
    ...intervalColumns(mean, read, others),
    ...extremeColumns(mean, read, others),
  ];
  return others.length === 0 ? null : { title: 'Latency in ms of the other loads', table: tableOf(columns, others) };
}

/** A terminal gets one line in place of the table if it does so for each run, and if all runs ended in sync. */
function parityBlocks(run: Run, runs: readonly Run[]): Block[] {
  const blocks = titledBlocks(repeatedParityTable(runs));
  const hasLine = (each: Run): boolean => parityLayout(each).first.some((block) => block.kind === 'table' && block.line !== undefined);
  const compared = [...parityOfRuns(runs.flatMap(({ loads }) => loads)).values()].filter(({ comparedRuns }) => comparedRuns > 0);
  const areInSync = compared.length > 0 && compared.every(({ comparedRuns, runsEndedInSync }) => runsEndedInSync === comparedRuns);
  const line = 'Parity: whenever kvctl waited for the reachable followers, they came into sync.';
  return isScenario(run) && areInSync && runs.every(hasLine) ? blocks.map((block) => ({ ...block, line })) : blocks;
}

/** The verdict says what was lost or wrong. */
function violationOf(runs: readonly Run[]): Headline {
  const violating = runs.filter(({ verdict }) => verdict === 'violation').length;
  return { ...headlineFrom([`Violation in ${someRuns(violating, runs.length)}.`, ...lossesOfRuns(runs)]), isBad: true };
}

/** Returns null for a benchmark that has passed without limits. Missed expectations are only counted, because the list has them. */
function seriesVerdict({ verdict, reason }: SeriesInput, run: Run | undefined, runs: readonly Run[]): TonedLine | null {
  const line = { text: withVerdict(verdict, reason), tone: VERDICT_TONES[verdict] };
  if (run === undefined) return line;
  if (verdict === 'ok') {
    const losses = runs.map(lossClause).sort()[0];
    return isScenario(run) || run.expectations.length > 0 ? { ...line, text: line.text + losses } : null;
  }
  const kind = decidingFindings(run.findings ?? [])[0]?.kind;
  const isOfExpectations = verdict === 'threshold' || (verdict === 'inconclusive' && kind === 'slow_machine');
  return isOfExpectations && kind !== undefined ? verdictLine({ ...run, steps: runs.flatMap(({ steps }) => steps) }) : line;
}

function runsSection(runs: readonly Run[], links: readonly RunLink[]): ReportSection {
  const lines = runs.flatMap(({ seed, verdict }, index): TonedLine[] => {
    const link = links[index];
    const text = `Run ${index + 1}, seed ${seed}: ${verdict === 'threshold' ? 'not as expected' : verdict}`;
    if (link === undefined) return [];
    return [link.href === null ? { text: `${text}. Its folder ${link.folder} has no report.` } : { text, href: link.href }];
  });
  return { title: 'Reports of the runs', level: 'reference', isOpen: true, blocks: lines.length === 0 ? [] : [{ kind: 'list', lines }] };
}
