/**
 * The report of `run`. It shows what was recorded, as the topics of ../scenario. The topic with the most important finding gives the
 * headline, the first table and the first chart.
 */
import { count, list } from '../../../lib/text.ts';
import type { BenchResult, RunResult, StaleReads } from '../../analysis/result-schema.ts';
import type { Chart } from '../charts/chart.ts';
import { timeChart } from '../charts/time.ts';
import { chartBlocks, type Headline, headlineFrom, listBlocks, type Section, tableBlock, textBlocks, titledBlocks } from '../document.ts';
import { recommendationLines } from '../explain/recommendation.ts';
import { explainDetails, explainLatency, explainStale } from '../explain/run.ts';
import { short } from '../format.ts';
import type { ReportInput } from '../input.ts';
import { loadsTable } from '../latency-tables.ts';
import { clusterMethod, scenarioTerms } from '../method.ts';
import { mismatchTable } from '../parity-table.ts';
import { marksTable, responseOf, responsesTable, staleTable, stepsTable } from '../run-tables.ts';
import { ComparedLoads } from '../scenario/labels.ts';
import { phasesTable, phasesTopic } from '../scenario/phases.ts';
import { situationsChart } from '../scenario/row-charts.ts';
import { rowsTopic } from '../scenario/rows.ts';
import { isSwept } from '../scenario/settings.ts';
import { staleChart, staleTopic } from '../scenario/stale-reads.ts';
import { byImportance, type Topic } from '../scenario/topic.ts';
import { failureSentences, hasShownClaim, lossAdvice, scenarioVerdict, withoutFailureCaveats } from '../scenario/verdict.ts';
import { PARAMETERS, workloadText } from '../sweep.ts';
import { clusterCircumstances, expectationBlocks, expectationSection, type ReportBody, type ReportKind } from './kind.ts';
import { measuredSweeps, parityBlocks, raceSection, readsBlocks, sweepSection } from './loads.ts';
import { sweepParts } from './parts.ts';

/** The phases of sweeps are a detail if their table has more lines. */
const MAX_SHOWN_PHASES = 12;
const MAX_NAMED_READS = 4;
/** Longest response or request in a sentence, in characters. */
const MAX_RESPONSE = 40;

export function scenarioReport(recorded: RunResult): ReportKind {
  const result = withoutFailureCaveats(recorded);
  const topics = topicsOf(result);
  return {
    headline: headlineOf(result, topics),
    body: (input) => ({ ...bodyOf({ ...input, result }, topics), verdict: scenarioVerdict(recorded) }),
  };
}

function topicsOf(result: RunResult): Topic[] {
  const { phased = [], others = [] } = Object.groupBy(measuredSweeps(result), (sweep) =>
    !isSwept(sweep) && hasActions(result, sweep) ? 'phased' : 'others',
  );
  const topics = [
    ...(others.length === 0 ? [] : [rowsTopic(result, others)]),
    ...(phased.length === 0 ? [] : [phasesTopic(new ComparedLoads(result, phased))]),
    ...(result.stale_reads.length === 0 ? [] : [staleTopic(result)]),
  ];
  return topics.sort((a, b) => byImportance(a.findings[0], b.findings[0]));
}

function hasActions({ timelines = [] }: RunResult, { name, results }: BenchResult): boolean {
  return timelines.some(({ load }) => load === name || results.some(({ row }) => row === load));
}

/** The first topic contributes all its sentences, and each further one its first sentence. */
function headlineOf(result: RunResult, [first, ...others]: readonly Topic[]): Headline {
  const { shows, steps, expectations, verdict } = result;
  const found = [
    ...(first?.findings.flatMap(({ sentences }) => sentences) ?? []),
    ...others.flatMap(({ findings }) => findings[0]?.sentences[0] ?? []),
  ];
  const failures = failureSentences(result);
  if (failures.length > 0) return { ...headlineFrom([...failures, ...found]), isBad: verdict !== 'interrupted' };
  const areAllMet = expectations.every((each) => !each.is_inconclusive);
  if (shows !== undefined && hasShownClaim(result)) return headlineFrom([shows, ...found.slice(0, 1)]);
  if (found.length > 0 || steps.length === 0) return headlineFrom(found);
  const met = expectations.length === 0 || !areAllMet ? '' : `, and met ${count(expectations.length, 'expectation')}`;
  return headlineFrom([...readSentences(result), `The scenario ran to its end${met}.`]);
}

/** Returns a sentence with the responses of the `get` steps; none if only the table has room for them. */
function readSentences({ steps }: RunResult): string[] {
  const reads = steps.filter(({ kind, status }) => kind === 'get' && status === 'done');
  const responses = reads.map((step) => `${short(responseOf(step), MAX_RESPONSE)} (${short(step.title, MAX_RESPONSE)})`);
  if (reads.length === 0 || reads.length > MAX_NAMED_READS) return [];
  return [`${reads.length === 1 ? 'The response to the read was' : 'The responses to the reads were'} ${list(responses)}.`];
}

function bodyOf(input: ReportInput, topics: readonly Topic[]): ReportBody {
  const { result } = input;
  const { scenario, why, stale_reads: stale, steps, marks, verdict } = result;
  const measured = measuredSweeps(result);
  // Two topics can have the same chart.
  const charts = [
    ...new Map(topics.flatMap((topic) => topic.charts(input)).flatMap((each) => (each ? [[each.name, each] as const] : []))).values(),
  ];
  const [main = null, ...furtherCharts] = charts;
  const disturbed = measured.filter((sweep) => isSwept(sweep) && hasActions(result, sweep));
  const phases = disturbed.length === 0 ? null : phasesTable(new ComparedLoads(result, disturbed));
  const arePhasesShown = (phases?.table.rows.length ?? 0) <= MAX_SHOWN_PHASES;
  const measurements = [
    ...chartBlocks([main]),
    ...topics.flatMap(({ tables }) => tables),
    ...titledBlocks(arePhasesShown ? phases : null),
    ...listBlocks([...inheritedQuorumNotes(result), ...lossAdvice(result)]),
    ...readsBlocks(result),
    ...furtherCharts.flatMap((each) => chartBlocks([each])),
  ];
  const [plain] = measured.length === 1 && marks.length === 0 && stale.length === 0 ? measured : [];
  const parts = plain?.sweep.parameter === 'quorum' && plain.results.length > 1 ? sweepParts(result, plain, measurements) : [];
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
      ...titledBlocks(responsesTable(result, { isComplete: topics.length === 0 })),
      ...(hasParts ? [] : [...parityBlocks(result), ...titledBlocks(mismatchTable(result))]),
      ...expectationBlocks(result),
    ],
    advice: plain === undefined || verdict !== 'ok' ? [] : recommendationLines(plain),
    circumstances: clusterCircumstances(result),
    sections: [
      timeSection(input, charts),
      { title: 'Phases of each load', level: 'detail', blocks: titledBlocks(arePhasesShown ? null : phases) },
      {
        title: 'Percentiles and throughput',
        level: 'detail',
        blocks: result.timelines?.length ? titledBlocks(loadsTable(measured, { marks, showsProtection: false })) : [],
      },
      raceSection(result, { isExplained: hasParts }),
      ...measured.map((sweep) => sweepSection(input, sweep, { title: sweepTitle(sweep), sentences: sentencesOf(sweep), shown: charts })),
      ...stale.map((reads) => staleSection(reads, charts)),
      {
        title: 'Steps',
        level: 'detail',
        blocks: steps.length === 0 ? [] : [tableBlock(stepsTable(result), 'Every step, in order')],
        isOpen: steps.some(({ status }) => status !== 'done'),
      },
      expectationSection(result),
    ],
    fileCharts: [situationsChart(result), ...stale.map(staleChart)].filter((each) => each !== null),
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

function unlessShown(chart: Chart | null, shown: readonly Chart[]): (Chart | null)[] {
  return shown.some(({ name }) => name === chart?.name) ? [] : [chart];
}

function timeSection({ result, requests }: ReportInput, shown: readonly Chart[]): Section {
  const hasMarks = result.marks.length > 0;
  const actions = hasMarks ? [tableBlock(marksTable(result), 'What was done to the cluster, numbered as on the chart')] : [];
  const blocks = [...chartBlocks(unlessShown(timeChart(result, requests), shown)), ...actions];
  return { title: 'The run over time', level: 'reference', blocks, isOpen: hasMarks && requests.length > 0 };
}

/** Returns a heading like `one-down: by write quorum`, or only the name if the sweep has a single value. */
function sweepTitle({ name, sweep }: BenchResult): string {
  return sweep.values.length > 1 ? `${name}: by ${PARAMETERS[sweep.parameter].noun}` : name;
}

function staleSection(reads: StaleReads, shown: readonly Chart[]): Section {
  const blocks = [
    ...chartBlocks(reads.points.length > 1 ? unlessShown(staleChart(reads), shown) : []),
    ...textBlocks(...explainStale(reads)),
    tableBlock(staleTable(reads), `Stale reads of ${reads.name}, one row per time after the acknowledgement`),
  ];
  return { title: `${reads.name}: reads after the acknowledgement`, level: 'detail', blocks };
}
