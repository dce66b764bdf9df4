/**
 * The report of `run`: one headline, and then charts and tables. The loads during which something happened come first, then stale reads,
 * and then the other loads.
 */
import type { BenchResult, RunResult } from '../../analysis/result-schema.ts';
import { staleReadsChart } from '../charts/stale-reads.ts';
import { timeChart } from '../charts/time.ts';
import { type Block, chartBlocks, type Headline, headlineFrom, listBlocks, type Section, tableBlock, titledBlocks } from '../document.ts';
import { recommendationLines } from '../explain/recommendation.ts';
import { explainDetails, explainLatency } from '../explain/run.ts';
import type { ReportInput } from '../input.ts';
import { loadsTable } from '../latency-tables.ts';
import { clusterMethod, scenarioTerms } from '../method.ts';
import { mismatchTable } from '../parity-table.ts';
import { marksTable, responsesTable, stepsTable } from '../run-tables.ts';
import { measuredHeadline } from '../scenario/headline.ts';
import { type LabelledLoad, labelledLoads, sweepsOf } from '../scenario/labels.ts';
import { fileCharts, latencyCharts } from '../scenario/row-charts.ts';
import { staleBlocks, staleSections, staleShares } from '../scenario/stale-reads.ts';
import { outageTable, phasesTable, steadyTable, withLoadNotes } from '../scenario/tables.ts';
import { timelineChart } from '../scenario/timeline-chart.ts';
import { failureSentences, hasShownClaim, lossAdvice, scenarioVerdict, withoutFailureCaveats } from '../scenario/verdict.ts';
import { PARAMETERS, workloadText } from '../sweep.ts';
import { clusterCircumstances, expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { measuredSweeps, parityBlocks, raceSection, readsBlocks, sweepSection } from './loads.ts';
import { sweepParts } from './parts.ts';

/** Below a table of outages, the phases are a detail if their table has more lines. */
const MAX_SHOWN_PHASES = 12;

export function scenarioReport(recorded: RunResult): ReportKind {
  const result = withoutFailureCaveats(recorded);
  const loads = labelledLoads(result);
  return {
    headline: headlineOf(result, loads),
    body: (input) => ({ ...bodyOf({ ...input, result }, loads), verdict: scenarioVerdict(recorded) }),
  };
}

function headlineOf(result: RunResult, loads: readonly LabelledLoad[]): Headline {
  const { shows, steps, verdict } = result;
  const failures = failureSentences(result);
  if (failures.length > 0) return { ...headlineFrom(failures), isBad: verdict !== 'interrupted' };
  if (shows !== undefined && hasShownClaim(result)) return headlineFrom([shows]);
  const measured = measuredHeadline(loads, staleShares(result));
  if (measured !== null) return headlineFrom([measured]);
  if (steps.length === 0) return headlineFrom([]);
  return headlineFrom(['The scenario ran to its end.']);
}

/** Returns the tables of the loads with events: those that the report begins with, and those that are details. */
function eventTables(loads: readonly LabelledLoad[]): { shown: Block[]; details: Block[] } {
  const phased = loads.filter(({ timeline }) => timeline !== undefined);
  const phases = phasesTable(phased);
  if (phases === null) return { shown: [], details: [] };
  const outages = outageTable(phased);
  if (outages === null) return { shown: titledBlocks(withLoadNotes(phases, phased)), details: [] };
  const first = withLoadNotes(outages, phased);
  if (phases.table.rows.length > MAX_SHOWN_PHASES) return { shown: titledBlocks(first), details: titledBlocks(phases) };
  return { shown: titledBlocks(first, phases), details: [] };
}

/** Returns the loads that are drawn over time. */
function timedLoads(result: RunResult, loads: readonly LabelledLoad[]): readonly LabelledLoad[] {
  // A lone load has nothing to be compared with.
  if (loads.length === 1 && result.stale_reads.length === 0) return loads;
  // A sweep is drawn as a whole, even if its actions came too late for some rows.
  const withEvents = sweepsOf(loads.filter(({ timeline }) => timeline !== undefined));
  return loads.filter(({ sweep }) => withEvents.includes(sweep));
}

/** Returns the charts and tables with which the report begins, and the table of phases if it is too long for that. */
function measurementsOf({ result, requests }: ReportInput, loads: readonly LabelledLoad[]): { shown: Block[]; details: Block[] } {
  const timed = timedLoads(result, loads);
  const compared = loads.filter((load) => !timed.includes(load));
  const steady = loads.filter(({ timeline }) => timeline === undefined);
  const tables = eventTables(loads);
  const shown = [
    ...chartBlocks([timelineChart(timed, requests)]),
    ...tables.shown,
    ...staleBlocks(result),
    ...latencyCharts(result, compared).flatMap((chart) => chartBlocks([chart])),
    ...titledBlocks(steadyTable(steady)),
  ];
  return { shown, details: tables.details };
}

/** Returns the sweep of a scenario that has no other measurement, and no action. */
function plainSweep(result: RunResult): BenchResult | undefined {
  const sweeps = measuredSweeps(result);
  const isPlain = sweeps.length === 1 && result.marks.length === 0 && result.stale_reads.length === 0;
  return isPlain ? sweeps[0] : undefined;
}

function bodyOf(input: ReportInput, loads: readonly LabelledLoad[]): ReportBody {
  const { result } = input;
  const { scenario, why, stale_reads: stale, steps, marks, verdict } = result;
  const measured = measuredSweeps(result);
  const { shown, details } = measurementsOf(input, loads);
  const charts = shown.flatMap((block) => (block.kind === 'charts' ? block.charts : []));
  const measurements = [...shown, ...listBlocks([...inheritedQuorumNotes(result), ...lossAdvice(result)]), ...readsBlocks(result)];
  const plain = plainSweep(result);
  // The report of `bench` has parts, which hold the measurements, the parity and their explanations in place of the summary.
  const isLikeBench = plain?.sweep.parameter === 'quorum' && plain.results.length > 1;
  const parts = isLikeBench ? sweepParts(result, plain, measurements) : [];
  const hasParts = parts.length > 0;
  const sentencesOf = (sweep: BenchResult): string[] => [
    workloadText(sweep),
    ...(hasParts ? [] : explainLatency(sweep)),
    ...explainDetails(sweep),
  ];
  return {
    title: `Scenario ${scenario}${why === '' ? '' : `. ${why}`}`,
    parts,
    summary: [
      ...(hasParts ? [] : measurements),
      ...titledBlocks(responsesTable(result, { isComplete: shown.length === 0 })),
      ...(hasParts ? [] : [...parityBlocks(result), ...titledBlocks(mismatchTable(result))]),
      ...expectationBlocks(result),
    ],
    advice: plain === undefined || verdict !== 'ok' ? [] : recommendationLines(plain),
    circumstances: clusterCircumstances(result),
    sections: [
      timeSection(input),
      { title: 'Phases of each load', level: 'detail', blocks: details },
      {
        title: 'Percentiles and throughput',
        level: 'detail',
        blocks: result.timelines?.length ? titledBlocks(loadsTable(measured, { marks, showsProtection: false })) : [],
      },
      raceSection(result, { isExplained: hasParts }),
      ...measured.map((sweep) => sweepSection(input, sweep, { title: sweepTitle(sweep), sentences: sentencesOf(sweep), shown: charts })),
      ...staleSections(result),
      {
        title: 'Steps',
        level: 'detail',
        blocks: steps.length === 0 ? [] : [tableBlock(stepsTable(result), 'Every step, in order')],
        isOpen: steps.some(({ status }) => status !== 'done'),
      },
      expectationSection(result),
    ],
    fileCharts: [...fileCharts(result, loads), ...stale.map(staleReadsChart)].filter((each) => each !== null),
    method: { ...clusterMethod(result), ...scenarioTerms(result) },
  };
}

/** Says where the quorum of a failed load came from. */
function inheritedQuorumNotes({ sweeps }: RunResult): string[] {
  const rows = sweeps.flatMap(({ results }) => results);
  const inherited = rows.filter(({ quorum_from: from, errors }) => from !== undefined && errors?.['quorum_not_met']);
  return inherited.map(
    ({ row, quorum, quorum_from: from }) => `Load "${row}" ran at quorum ${quorum}, which step "${from}" left in force.`,
  );
}

function timeSection({ result, requests }: ReportInput): Section {
  const hasMarks = result.marks.length > 0;
  const actions = hasMarks ? [tableBlock(marksTable(result), 'What was done to the cluster, numbered as on the chart')] : [];
  const blocks = [...chartBlocks([timeChart(result, requests)]), ...actions];
  return { title: 'The run over time', level: 'reference', blocks };
}

/** Returns a heading like `one-down: by write quorum`, or only the name if the sweep has a single value. */
function sweepTitle({ name, sweep }: BenchResult): string {
  return sweep.values.length > 1 ? `${name}: by ${PARAMETERS[sweep.parameter].noun}` : name;
}
