/** The report of `run`. scenario-headline.ts chooses its headline. */
import type { BenchResult, RunResult, StaleReads } from '../../analysis/result-schema.ts';
import { hasUnexpectedFailure } from '../../analysis/run-verdict.ts';
import type { Chart } from '../charts/chart.ts';
import { situationsChart } from '../charts/situations.ts';
import { staleReadsChart } from '../charts/stale-reads.ts';
import { timeChart } from '../charts/time.ts';
import { chartBlocks, listBlocks, type Section, tableBlock, textBlocks, titledBlocks } from '../document.ts';
import { recommendationLines } from '../explain/recommendation.ts';
import { explainDetails, explainLatency, explainStale, mainSweep } from '../explain/run.ts';
import { slug } from '../format.ts';
import type { ReportInput } from '../input.ts';
import { latencyTable, loadsTable } from '../latency-tables.ts';
import { clusterMethod, scenarioTerms } from '../method.ts';
import { mismatchTable } from '../parity-table.ts';
import { quorumLegend } from '../quorum-tables.ts';
import { marksTable, staleMatrix, staleTable, stepsTable } from '../run-tables.ts';
import { comparedSweeps, isAboutGaps, situationsTable } from '../situations.ts';
import { PARAMETERS, workloadText } from '../sweep.ts';
import type { TitledTable } from '../table.ts';
import { clusterCircumstances, expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { loadVerdict, mainChart, measuredSweeps, parityBlocks, raceSection, readsBlocks, sweepSection } from './loads.ts';
import { sweepParts } from './parts.ts';
import { scenarioHeadline } from './scenario-headline.ts';

export function scenarioReport(result: RunResult): ReportKind {
  return { headline: scenarioHeadline(result), body: bodyOf };
}

function bodyOf(input: ReportInput): ReportBody {
  const { result } = input;
  const { scenario, why, stale_reads: stale, steps, marks, verdict } = result;
  const [measured, compared] = [measuredSweeps(result), comparedSweeps(result)];
  const shown = openingChart(input);
  const staleTitle = 'Stale reads: reads at followers that missed an acknowledged write';
  const [onlySweep] = measured.length === 1 && marks.length === 0 && stale.length === 0 ? measured : [];
  const hasValues = measured.length + stale.length > 0;
  const latency = [
    ...chartBlocks([shown]),
    ...titledBlocks(...latencyTables(result)),
    ...listBlocks(failureNotes(result)),
    ...readsBlocks(result),
  ];
  const replicas = [
    ...titledBlocks(stale.length === 0 ? null : { title: staleTitle, table: staleMatrix(stale) }),
    ...parityBlocks(result),
    ...titledBlocks(mismatchTable(result)),
  ];
  const hasParts = onlySweep !== undefined && onlySweep === mainSweep(result);
  const sentencesOf = (sweep: BenchResult): string[] => [
    workloadText(sweep),
    ...(hasParts ? [] : explainLatency(sweep)),
    ...explainDetails(sweep),
  ];
  return {
    title: `Scenario ${scenario}${why === '' ? '' : `. ${why}`}`,
    parts: hasParts ? sweepParts(result, onlySweep, latency) : [],
    summary: [...(hasParts ? [] : [...latency, ...replicas]), ...expectationBlocks(result)],
    advice: onlySweep === undefined || verdict !== 'ok' ? [] : recommendationLines(onlySweep),
    // The headline has the error that ended a step.
    verdict: verdict === 'failed' && steps.some(({ status }) => status === 'failed') ? null : loadVerdict(result, !isAboutGaps(compared)),
    circumstances: clusterCircumstances(result),
    sections: [
      timeSection(input, shown),
      {
        title: 'Percentiles and throughput',
        level: 'detail',
        blocks: compared.length > 0 ? titledBlocks(loadsTable(compared, { marks })) : [],
      },
      raceSection(result, { isExplained: hasParts }),
      ...measured.map((sweep) => sweepSection(input, sweep, { title: sweepTitle(sweep), sentences: sentencesOf(sweep), shown })),
      ...stale.map((reads) => staleSection(reads, shown)),
      {
        title: 'Steps',
        level: 'detail',
        blocks: steps.length === 0 ? [] : [tableBlock(stepsTable(result), 'Every step, in order')],
        isOpen: !hasValues || steps.some(({ status }) => status !== 'done'),
      },
      expectationSection(result),
    ],
    method: { ...clusterMethod(result), ...scenarioTerms(result) },
  };
}

/** Says where the quorum of a failed load came from, and how a scenario expects a load to fail. */
function failureNotes(result: RunResult): string[] {
  const rows = result.sweeps.flatMap(({ results }) => results);
  const inherited = rows.filter(({ quorum_from: from, errors }) => from !== undefined && errors?.['quorum_not_met']);
  const unexpected = result.verdict === 'inconclusive' ? rows.find((row) => hasUnexpectedFailure(row, result)) : undefined;
  return [
    ...inherited.map(({ row, quorum, quorum_from: from }) => `Load "${row}" ran at quorum ${quorum}, which step "${from}" left in force.`),
    ...(unexpected === undefined ? [] : [`To expect failed writes, add \`expect: { ${unexpected.row}: [failed>0] }\`.`]),
  ];
}

/** Sweeps of the quorum that a reader compares share a table of their means, and so do single loads. */
function latencyTables(result: RunResult): TitledTable[] {
  const { marks, sweeps } = result;
  const compared = comparedSweeps(result);
  const others = measuredSweeps(result).filter((sweep) => !compared.includes(sweep));
  const single = others.filter(({ results }) => results.length === 1);
  const groups = [...others.filter((sweep) => !single.includes(sweep)).map((sweep) => [sweep]), ...(single.length === 0 ? [] : [single])];
  const title = isAboutGaps(compared) ? 'Failover: longest time without a successful write' : 'Latency: mean of each load';
  return [
    ...(compared.length === 0 ? [] : [{ title, table: situationsTable(result, compared) }]),
    ...groups.map((group, index) => {
      const [first] = group as [BenchResult];
      const options = { marks, isNamed: sweeps.length > 1, legend: index === 0 ? quorumLegend(first) : null };
      return group.length > 1 ? loadsTable(group, options) : latencyTable(first, options);
    }),
  ];
}

/** Returns the chart of what the scenario varies; for single loads, that of their requests over time. */
function openingChart(input: ReportInput): Chart | null {
  const { result, requests } = input;
  const swept = mainSweep(result) ?? measuredSweeps(result).find(({ results }) => results.length > 1);
  const [reads] = result.stale_reads;
  const compared = situationsChart(result);
  if (compared !== null) return compared;
  if (swept !== undefined) return mainChart(input, swept);
  return reads === undefined ? timeChart(result, requests) : staleChart(reads);
}

function timeSection({ result, requests }: ReportInput, shown: Chart | null): Section {
  const chart = timeChart(result, requests);
  const hasActions = result.marks.length > 0;
  const actions = hasActions ? [tableBlock(marksTable(result), 'What was done to the cluster, numbered as on the chart')] : [];
  const blocks = [...chartBlocks(chart?.name === shown?.name ? [] : [chart]), ...actions];
  return { title: 'The run over time', level: 'reference', blocks, isOpen: hasActions };
}

/** Returns a heading like `one-down: by write quorum`, or only the name if the sweep has a single value. */
function sweepTitle({ name, sweep }: BenchResult): string {
  return sweep.values.length > 1 ? `${name}: by ${PARAMETERS[sweep.parameter].noun}` : name;
}

function staleChart(reads: StaleReads): Chart | null {
  return staleReadsChart(`${slug(reads.name)}-stale-reads`, reads);
}

function staleSection(reads: StaleReads, shown: Chart | null): Section {
  const chart = staleChart(reads);
  const blocks = [
    ...chartBlocks(chart?.name === shown?.name ? [] : [chart]),
    ...textBlocks(...explainStale(reads)),
    tableBlock(staleTable(reads), `Stale reads of ${reads.name}, one row per time after the acknowledgement`),
  ];
  return { title: `${reads.name}: reads after the acknowledgement`, level: 'detail', blocks };
}
