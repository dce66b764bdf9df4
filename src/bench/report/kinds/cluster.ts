/**
 * The report of `run`, and of `bench` on one or several clusters that kvctl controls. A benchmark is laid out as a scenario with one sweep
 * for each engine. headline/ makes the headline, and loads/ the first table and the first charts.
 *
 * The `answer` of a sweep is the stored list of what each quorum costs and protects.
 */

import { capitalised, list } from '../../../lib/text.ts';
import { driveCacheCaveat, traitsOf } from '../../../traits/traits.ts';
import { describeConditions, sharedConditions } from '../../analysis/conditions.ts';
import type { Run } from '../../analysis/loads.ts';
import { findRowMetric, rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { hasOnlyReads } from '../../analysis/rows/row-values.ts';
import type { BenchResult, RunResult } from '../../analysis/schemas/result-schema.ts';
import { captionParts, sweepCaption, titleWithCluster } from '../captions.ts';
import type { Chart } from '../charts/chart.ts';
import { isScenario } from '../classify.ts';
import {
  type Block,
  chartBlocks,
  listBlocks,
  type ReportPart,
  type ReportSection,
  tableBlock,
  textBlocks,
  titledBlocks,
} from '../document.ts';
import { expectationBlocks } from '../expectations.ts';
import { risesByDelays } from '../explain/latency.ts';
import { explainChance } from '../explain/model.ts';
import { isRecommendationProminent, recommendationLines } from '../explain/recommendation.ts';
import { explainDetails, explainLatency } from '../explain/run.ts';
import { explainLossesAndOutages, loadsHeadline } from '../headline/headline.ts';
import type { RunInput } from '../input.ts';
import type { ColumnGroup } from '../loads/columns.ts';
import { distinctSweeps, isFault, isSteady, labelledLoads } from '../loads/labels.ts';
import { loadCharts } from '../loads/load-charts.ts';
import { loadTable, namedTable, phasesTable } from '../loads/load-table.ts';
import { crossedSteps } from '../loads/matrix.ts';
import { outageTable } from '../loads/outage-table.ts';
import { staleBlocks, staleSections } from '../loads/stale-reads.ts';
import { timeChart } from '../loads/timelines.ts';
import { scenarioVerdict } from '../loads/verdict.ts';
import { clusterMethod, scenarioTerms } from '../method.ts';
import { explainReordering, totalReordering } from '../race.ts';
import { hasCurve, isSwept, PARAMETERS } from '../sweep.ts';
import { analyseSweep } from '../sweep-analysis.ts';
import { hasSettingsTable } from '../tables/advice-tables.ts';
import { explainLag } from '../tables/parity-table.ts';
import { failoverTable, quorumLegend } from '../tables/quorum-tables.ts';
import { distortionNotes } from '../tables/read-notes.ts';
import { eventBlocks, notableResponses, responsesTable, stepsTable } from '../tables/run-tables.ts';
import type { TitledTable } from '../tables/table.ts';
import { loadVerdict } from '../verdict.ts';
import { clusterCircumstances, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { measuredSweeps, outOfOrderSection, readsBlocks, sweepSection } from './loads.ts';
import { firstTableMetrics, parityLayout } from './parity.ts';
import { settingBlocks } from './settings.ts';

export function clusterReport(run: Run): ReportKind {
  return { headline: loadsHeadline(run), body: (input) => (isScenario(run) ? scenarioBody(input) : benchBody(input)) };
}

export function titleOf(run: Run): string {
  const { scenario, why, sweeps, loads } = run;
  if (isScenario(run)) return why === '' ? `Scenario ${scenario}` : `Scenario ${scenario}. ${why}`;
  if (run.compares_engines) return `What a write quorum costs on ${list(sweeps.map(({ name }) => name))}`;
  return titleWithCluster('What a write quorum costs', sharedConditions(loads.map(({ rows }) => rows[0])));
}

function benchBody(input: RunInput): ReportBody {
  const { result } = input;
  const { sweeps, compares_engines: comparesEngines } = result;
  const sweep = findLoneSweep(result);
  const answer = sweep?.answer;
  // A table of a database's settings says what each one protects. It then replaces the columns and the table about protection.
  const comparesSettings = answer !== undefined && hasSettingsTable(answer);
  const failover = answer === undefined || comparesSettings ? [] : [failoverTable(answer)];
  const { parts, summary, sections } = layOut(input, benchTable(input, comparesSettings), sweep);
  const planned = comparesEngines ? [] : sweeps;
  return {
    title: titleOf(result),
    parts,
    summary: [...summary, ...expectationBlocks(result), ...(comparesSettings ? settingBlocks(answer) : [])],
    advice: sweep === undefined ? [] : recommendationLines(sweep),
    isAdviceProminent: isRecommendationProminent(answer),
    verdict: loadVerdict(result),
    circumstances: [...planned.flatMap(captionParts), ...clusterCircumstances(result)],
    sections: [
      { title: 'Setting', level: 'detail', blocks: comparesSettings ? [] : settingBlocks(answer) },
      ...sections,
      ...failover.map(({ title, table }): ReportSection => ({ title, level: 'detail', blocks: [tableBlock(table, title)] })),
      expectationSection(result),
    ],
    method: clusterMethod(result),
  };
}

/** The table of one engine also says what each quorum protects, unless a new leader or a lost write has overtaken that promise. */
export function benchTable(
  { result, environment }: RunInput,
  comparesSettings: boolean,
  groups: readonly ColumnGroup[] = [],
  legend: readonly string[] = [],
): TitledTable | null {
  const sweeps = measuredSweeps(result);
  if (result.compares_engines) {
    const stores = sweeps.map(({ cluster }) => cluster.store);
    const caveat = driveCacheCaveat(stores, environment['system']);
    return loadTable(
      result,
      ['reads', 'increase', ...groups],
      [...legend, ...(caveat === null ? [] : [`${capitalised(caveat)}.`]), ...distortionNotes(result)],
    );
  }
  const writing = sweeps.filter(({ results, cluster }) => !results.every(hasOnlyReads) && traitsOf(cluster.store).hasKnownRules);
  const isOvertaken = (result.runs ?? [result]).flatMap(({ loads }) => loads).some((load) => load.has_new_leader || load.lastRow.lost);
  const showsProtection = writing.length > 0 && !comparesSettings && !isOvertaken;
  return loadTable(result, showsProtection ? ['reads', 'protection', ...groups] : ['reads', ...groups], [
    ...legend,
    ...writing.flatMap(quorumLegend),
    ...distortionNotes(result),
  ]);
}

function scenarioBody(input: RunInput): ReportBody {
  const { result } = input;
  const { verdict } = result;
  const loads = labelledLoads(result);
  const sweep = findLoneSweep(result);
  const legend = [...distortionNotes(result), ...notableResponses(result)];
  const isAboutLatency = findRowMetric(result.metrics?.[0] ?? 'mean') === rowMetric('mean');
  const explained = isAboutLatency && sweep?.sweep.parameter === 'quorum' && hasCurve(sweep) ? sweep : undefined;
  const { parts, summary, sections } = layOut(
    input,
    loadTable(result, ['reads', 'increase'], legend),
    explained,
    namedTable(result, firstTableMetrics(result), legend),
  );
  // The headline normally names the lost writes and the outages. If the run has found lost or wrong data (a `violation`), report.ts
  // replaces the headline with that finding, so the summary names them instead.
  const lossesAndOutages = verdict === 'violation' ? textBlocks(...explainLossesAndOutages(result)) : [];
  const withPhases = loads.filter(({ timeline }) => timeline !== undefined);
  // The table of the loads has the phases, too, but neither those of a sweep, nor their leaders.
  const isCopy = withPhases.every((load) => !hasCurve(load.sweep) && !load.has_new_leader);
  const phases = [...titledBlocks(phasesTable(result)).map((block) => ({ ...block, isCopy })), ...titledBlocks(outageTable(withPhases))];
  const wholeRun = chartBlocks(timeChart(result, input.requests));
  const hasFaults = result.marks.some(isFault);
  const afterFirstChart = summary.findIndex(({ kind }) => kind === 'chart') + 1 || summary.length;
  return {
    title: titleOf(result),
    parts,
    summary: [...summary.toSpliced(afterFirstChart, 0, ...(hasFaults ? wholeRun : [])), ...expectationBlocks(result), ...lossesAndOutages],
    isCondensed: true,
    advice: sweep === undefined || verdict !== 'ok' ? [] : recommendationLines(sweep),
    verdict: scenarioVerdict(result),
    circumstances: [...describeConditions(sharedConditions(loads)), ...clusterCircumstances(result)],
    sections: [
      {
        title: hasFaults ? 'What was done to the cluster' : 'The run over time',
        level: 'reference',
        blocks: [...(hasFaults ? [] : wholeRun), ...eventBlocks(result)],
      },
      { title: 'Phases of each load', level: 'detail', blocks: phases },
      ...sections,
      ...staleSections(result),
      stepsSection(result),
      expectationSection(result),
    ],
    method: { ...clusterMethod(result), ...scenarioTerms(result) },
  };
}

/** Returns the sweep of a benchmark of one engine, or of a scenario that has no other measurement and no action. */
function findLoneSweep(result: RunResult): BenchResult | undefined {
  const isPlain = result.sweeps.length === 1 && (!isScenario(result) || result.marks.length + result.stale_reads.length === 0);
  return isPlain ? measuredSweeps(result)[0] : undefined;
}

/**
 * Arranges what all these reports have: the table, the charts, the parity, and the details of each sweep.
 * @param explained the sweep that gets a part for each question of the lab assignment
 * @param named the table of the scenario's `metrics`. What these leave out goes into the details
 */
function layOut(
  input: RunInput,
  table: TitledTable | null,
  explained: BenchResult | undefined,
  named: TitledTable | null = null,
): Required<Pick<ReportBody, 'parts' | 'summary' | 'sections'>> {
  const { result } = input;
  const { main, others } = loadCharts(input);
  const loads = labelledLoads(result);
  // If nothing happened during a load, its timeline has only what the chart of the whole run has: the requests, and the faults of `after`.
  const isTimelineCopy = loads.every(isSteady) && result.marks.some(isFault);
  const charts = main.map(
    (chart, index): Block => ({ kind: 'chart', chart, isCopy: index > 0 && chart.name === 'timeline' && isTimelineCopy }),
  );
  // The lines of a step that sweeps several parameters get no details of their own.
  const crossed = distinctSweeps(crossedSteps(loads).flat());
  const { first, further } = tableLayout(table, named, others);
  const { first: parity, all: allComparisons } = parityLayout(result);
  const sections: ReportSection[] = [
    further,
    { title: 'Reads', level: 'detail', blocks: readsBlocks(result) },
    { title: 'All comparisons of the replicas', level: 'detail', blocks: allComparisons },
    outOfOrderSection(result, { isExplained: explained !== undefined, withoutTable: crossed }),
    ...measuredSweeps(result).flatMap((sweep) => (crossed.includes(sweep) ? [] : detailsSection(input, sweep, sweep === explained))),
  ];
  if (explained !== undefined)
    return { parts: sweepParts(result, explained, [...charts.slice(0, 1), ...first], parity), summary: charts.slice(1), sections };
  // The table comes first, because a chart can be higher than the screen.
  const kinds = [[...first, ...charts], staleBlocks(result)];
  // The terminal names the first chart, so a metric of `stale-reads` steps puts these steps first.
  if (findRowMetric(result.metrics?.[0] ?? 'mean') === undefined) kinds.reverse();
  return { parts: [], summary: [...kinds.flat(), ...responseBlocks(result), ...parity], sections };
}

/** Returns the first table, and the section with the columns and the charts that the field `metrics` leaves out. */
export function tableLayout(
  table: TitledTable | null,
  named: TitledTable | null,
  otherCharts: readonly Chart[],
): { readonly first: Block[]; readonly further: ReportSection } {
  const blocks = [...titledBlocks(named && table && { ...table, matrices: undefined }), ...chartBlocks(...otherCharts)];
  return {
    // No column that the scenario names is left out, so a narrow terminal splits the table.
    first: named === null ? titledBlocks(table) : titledBlocks(named).map((block) => ({ ...block, isWhole: true })),
    further: { title: 'Further metrics', level: 'detail', blocks },
  };
}

/** Returns a part about the latency, and one about the replicas if there are any. */
function sweepParts(result: Run, sweep: BenchResult, latency: readonly Block[], parity: readonly Block[]): ReportPart[] {
  const isRiseExplained = risesByDelays(analyseSweep(sweep));
  // The counts of replication messages that arrived out of order; null if none did.
  const reordering = totalReordering(sweep.results);
  const request = sweep.results.every(hasOnlyReads) ? 'read' : 'write';
  const parts: ReportPart[] = [
    {
      title: isRiseExplained ? 'Why does the latency rise with the quorum?' : `How long does a ${request} take?`,
      explanation: explainLatency(sweep),
      blocks: latency,
    },
    {
      title: 'Do the replicas match the leader?',
      explanation: [explainLag(result), reordering && explainReordering(reordering)].filter((text) => text !== null),
      blocks: parity,
    },
  ];
  return parts.filter(({ blocks }) => blocks.length > 0);
}

/** @param isExplained true if a part of the report explains the latency of this sweep */
function detailsSection(input: RunInput, sweep: BenchResult, isExplained: boolean): ReportSection {
  const { result } = input;
  const { parameter, values } = sweep.sweep;
  const chance = isSwept(sweep) || !isScenario(result) ? explainChance(analyseSweep(sweep)) : [];
  const sentences = [...chance, ...explainDetails(sweep)];
  if (isExplained) return sweepSection(input, sweep, { title: 'Model, distribution and throughput', sentences });
  const title = values.length > 1 ? `${sweep.name}: by ${PARAMETERS[parameter].noun}` : sweep.name;
  return sweepSection(input, sweep, { title, sentences: [sweepCaption(sweep), ...explainLatency(sweep), ...sentences] });
}

/**
 * Returns the responses of a scenario without loads. If it has not measured stale reads either, the responses are its result, and get a
 * table. Otherwise only the notable ones are listed.
 */
function responseBlocks(result: Run): Block[] {
  if (!isScenario(result) || result.loads.length > 0) return [];
  return result.stale_reads.length === 0 ? titledBlocks(responsesTable(result)) : listBlocks(notableResponses(result));
}

function stepsSection(result: RunResult): ReportSection {
  const blocks = result.steps.length === 0 ? [] : [tableBlock(stepsTable(result), 'Every step, in order')];
  return { title: 'Steps', level: 'detail', blocks, isOpen: result.steps.some(({ status }) => status !== 'done') };
}
