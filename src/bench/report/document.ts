/**
 * The report of a run as a document: a title, findings, and sections of text, tables and charts. files.ts lays out the same document as a
 * web page and as Markdown, so that both say the same.
 */
import { count, list } from '../../lib/text.ts';
import type { BenchResult, ChaosResult, RunResult, StaleReads } from '../measure/result-schema.ts';
import { candidatesTable, linesTable } from './advice-tables.ts';
import { benchTable, enginesTable, readTable } from './bench-tables.ts';
import type { Chart } from './charts/chart.ts';
import { enginesChart } from './charts/engines.ts';
import { situationsChart } from './charts/situations.ts';
import { staleReadsChart } from './charts/stale-reads.ts';
import { chartPrefix, mainChartName, sweepCharts } from './charts/sweep.ts';
import { timeChart } from './charts/time.ts';
import { durabilityChart, durabilityTable } from './durability.ts';
import { equivalentsTable, equivalentsTerms } from './equivalents.ts';
import { databaseTables, databaseTitle, explainDatabase } from './existing-database.ts';
import { databasesOf } from './explain/engine.ts';
import type { Headline } from './explain/recommendation.ts';
import { explainDetails, explainLatency, explainStale, mainSweep } from './explain/run.ts';
import { slug } from './format.ts';
import { headlineOf } from './headline.ts';
import { judgementDetails } from './history/html.ts';
import { judgesTable } from './history/text.ts';
import type { RawRequest, ReportInput } from './input.ts';
import { latencyTables } from './latency-tables.ts';
import { methodOf, type Terms } from './method.ts';
import { mismatchTable, parityStepsTable, parityTable, wasLagTemporary } from './parity-table.ts';
import { checkCommand, explainLab, labTitle } from './program.ts';
import { exampleOfDifference } from './program-differences.ts';
import {
  everyFaultTable,
  expectationsTable,
  localReadsText,
  marksTable,
  operationsTable,
  staleMatrix,
  staleTable,
  stepsTable,
} from './run-tables.ts';
import { comparedSweeps } from './situations.ts';
import { PARAMETERS, workloadText } from './sweep.ts';
import { CAVEAT_MARK, type Table, THIN_MARK, type TitledTable } from './table.ts';
import { settingsTable } from './tradeoff-tables.ts';

export interface ReportDocument {
  /** Says what was run, to a reader who did not run it. */
  readonly title: string;
  /** What a scenario asks; empty for other runs. */
  readonly why: string;
  readonly headline: Headline;
  /** The main chart, the tables of latency and parity, and a short explanation. */
  readonly opening: readonly Block[];
  /** Workload, seed, cluster and time of the run, for small print. */
  readonly circumstances: readonly string[];
  /** Everything else, which a page shows on demand. */
  readonly sections: readonly Section[];
}

export interface Section {
  readonly title: string;
  readonly blocks: readonly Block[];
  /** True if a reader has to see it, like an expectation that is not met. */
  readonly isOpen?: boolean;
}

export type Block =
  | { readonly kind: 'text'; readonly text: string }
  | { readonly kind: 'heading'; readonly text: string }
  | { readonly kind: 'table'; readonly table: Table; readonly caption: string; readonly isCaptionShown?: boolean }
  /** The first chart is shown. The others are files only, because the first one has them as its panels. */
  | { readonly kind: 'charts'; readonly charts: readonly [Chart, ...Chart[]]; readonly isMain?: boolean }
  | { readonly kind: 'terms'; readonly terms: Terms }
  | { readonly kind: 'command'; readonly label: string; readonly command: string }
  /** HTML is shown on the web page only. */
  | { readonly kind: 'html'; readonly html: string };

export function chartsOf({ opening, sections }: ReportDocument): readonly Chart[] {
  const blocks = [...opening, ...sections.flatMap((each) => each.blocks)];
  return blocks.flatMap((block) => {
    if (block.kind !== 'charts') return [];
    // Only the main chart of a page needs its variant for wide screens.
    return block.isMain ? block.charts : block.charts.map(({ large: _, ...chart }) => chart);
  });
}

export function documentOf(input: ReportInput): ReportDocument {
  const { result, environment, startedAt, command } = input;
  const main = mainSweep(result);
  const opening = openingBlocks(input);
  const hasUnmetExpectation = result.expectations.some(({ is_met: isMet }) => !isMet);
  const isDone = result.steps.every(({ status }) => status === 'done');
  const overTime = timeSections(result, input.requests);
  const sections = [
    // The page of chaos begins with the chart, whose numbers need this list.
    ...(result.chaos === null ? [] : overTime.map((each) => ({ ...each, title: 'What was done to the cluster', isOpen: true }))),
    ...(result.expectations.length === 0
      ? []
      : [{ ...section('Expectations', table(expectationsTable(result), 'One row per expectation')), isOpen: hasUnmetExpectation }]),
    ...chaosSections(result.chaos),
    ...(result.chaos === null ? overTime : []),
    ...result.sweeps.filter(({ results }) => results.length > 0).map((sweep) => sweepSection(input, sweep)),
    ...databaseSections(result),
    ...labSections(result),
    ...result.stale_reads.map(staleSection),
    ...(result.kind === 'bench' || result.steps.length === 0
      ? []
      : [{ ...section('Steps', table(stepsTable(result), 'Every step, in order')), isOpen: !isDone }]),
    ...(main === undefined || result.lab !== undefined ? [] : equivalentsSection(main)),
    section('How it was measured', { kind: 'terms', terms: methodOf(result) }),
    section(
      'Environment',
      { kind: 'terms', terms: environment },
      { kind: 'command', label: 'Repeat this run with the same delays', command },
    ),
  ];
  return {
    title: titleOf(result),
    why: result.why,
    headline: headlineOf(result),
    opening,
    circumstances: circumstancesOf(result, startedAt),
    sections: withoutRepeats(sections, opening),
  };
}

/**
 * Sections are built independently of the opening, so they may contain its charts, tables and footnotes again. Removes these, so that the
 * report shows each only once.
 */
function withoutRepeats(sections: readonly Section[], opening: readonly Block[]): Section[] {
  const shownCharts = new Set(opening.flatMap((block) => (block.kind === 'charts' ? block.charts.map(({ name }) => name) : [])));
  const openingTables = opening.flatMap((block) => (block.kind === 'table' ? [block.table] : []));
  const shownNotes = new Set(openingTables.flatMap(({ notes }) => notes.map(withoutMark)));
  // Tables are compared by the text of their cells.
  const shownTables = new Set(openingTables.map(({ rows }) => rows.join()));
  const reduce = (block: Block): Block[] => {
    if (block.kind !== 'table') return withoutShownCharts(block, shownCharts);
    if (shownTables.has(block.table.rows.join())) return [];
    // The footnote about too few samples stays, because it explains a mark in the cells of this table.
    const notes = block.table.notes.filter((note) => note.startsWith(THIN_MARK) || !shownNotes.has(withoutMark(note)));
    return [{ ...block, table: { ...block.table, notes } }];
  };
  return sections.map((each) => ({ ...each, blocks: each.blocks.flatMap(reduce) }));
}

function withoutMark(note: string): string {
  return note.startsWith(`${CAVEAT_MARK} `) ? note.slice(CAVEAT_MARK.length + 1) : note;
}

const TARGETS: Readonly<Record<string, string>> = {
  local: 'temporary cluster',
  compose: 'temporary cluster in Compose',
  running: 'running cluster',
};

function circumstancesOf({ kind, sweeps: [sweep], seed, target, lab, database }: RunResult, startedAt: string): string[] {
  return [
    ...(kind === 'bench' && sweep !== undefined ? workloadText(sweep).split(' · ') : []),
    `seed ${seed}`,
    ...(lab === undefined && database === undefined ? [TARGETS[target] ?? target] : []),
    startedAt.replace(/T(\d\d:\d\d):[\d.]+Z$/, ' $1 UTC'),
  ];
}

/** Leaves out the charts that the report begins with. A chart with several panels keeps those that are not shown yet. */
function withoutShownCharts(block: Block, shownCharts: ReadonlySet<string>): Block[] {
  if (block.kind !== 'charts') return [block];
  const rest = block.charts.filter(({ name }) => !shownCharts.has(name));
  // `onPage` has the small pictures that a web page shows in place of a chart. That of chart `x` is named `x-small`.
  const isShown = (pictureName: string) => shownCharts.has(pictureName.replace(/-small$/, ''));
  const [first, ...others] = rest.map(({ onPage, ...chart }) =>
    onPage === undefined ? chart : { ...chart, onPage: onPage.filter(({ name }) => !isShown(name)) },
  );
  return first === undefined ? [] : [{ ...block, charts: [first, ...others] }];
}

/** Returns the chart and the tables that support the headline, and a few sentences that explain them. */
function openingBlocks(input: ReportInput): readonly Block[] {
  const { result } = input;
  const { durability, chaos, stale_reads: stale } = result;
  if (chaos !== null) {
    const operations = table(operationsTable(chaos), 'One row per kind of request');
    return [...mainChart(timeChart(result, input.requests)), operations, ...titledTables(parityStepsTable(result), mismatchTable(result))];
  }
  if (durability !== null) {
    return [...mainChart(durabilityChart(durability)), table(durabilityTable(durability), 'One row per write quorum')];
  }
  const latencies = titledTables(...latencyTables(result, true));
  const main = chartedSweep(result);
  const hasStaleChart = stale.length > 0 && main === undefined && comparedSweeps(result).length === 0;
  const isOnlySteps = latencies.length === 0 && stale.length === 0 && result.steps.length > 0;
  const explanation = [
    ...(main === undefined ? [] : explainLatency(result, main)),
    ...(wasLagTemporary(result) && result.lab === undefined ? [TEMPORARY_LAG] : []),
  ];
  return [
    ...mainChart(openingChart(input)),
    ...(hasStaleChart ? [table(staleMatrix(stale), 'Stale reads by the time after the acknowledgement')] : []),
    ...(isOnlySteps ? [table(stepsTable(result), 'Every step, in order')] : []),
    ...latencies,
    ...titledTables(parityTable(result), parityStepsTable(result), result.lab === undefined ? mismatchTable(result) : null),
    ...(explanation.length === 0 ? [] : [text(explanation.join(' '))]),
  ];
}

const TEMPORARY_LAG = 'The client waits only for the quorum, so other followers can lack a write for a moment.';

/** Returns the sweep whose chart the report begins with; undefined if the run compares several, or has only single loads. */
function chartedSweep(result: RunResult): BenchResult | undefined {
  if (enginesTable(result) !== null || comparedSweeps(result).length > 0) return undefined;
  const measured = result.sweeps.filter(({ results }) => results.length > 0);
  return mainSweep(result) ?? measured.find(({ results }) => results.length > 1) ?? (measured.length === 1 ? measured[0] : undefined);
}

function openingChart({ result, distributions, requests }: ReportInput): Chart | null {
  const main = chartedSweep(result);
  if (main !== undefined) {
    const prefix = chartPrefix(result, main);
    const all = sweepCharts(main, distributions.get(main.name) ?? [], prefix);
    return all.find(({ name }) => name === prefix + mainChartName(main)) ?? all[0] ?? null;
  }
  const compared = enginesChart(result) ?? situationsChart(result);
  if (compared !== null) return compared;
  const [reads] = result.stale_reads;
  if (reads !== undefined) return staleReadsChart(`${slug(reads.name)}-stale-reads`, reads);
  return result.sweeps.some(({ results }) => results.length > 0) ? timeChart(result, requests) : null;
}

function titledTables(...tables: readonly (TitledTable | null)[]): Block[] {
  return tables.flatMap((each): Block[] =>
    each === null ? [] : [{ kind: 'table', table: each.table, caption: each.title, isCaptionShown: true }],
  );
}

function mainChart(chart: Chart | null): Block[] {
  return chart === null ? [] : [{ kind: 'charts', charts: [chart], isMain: true }];
}

export function titleOf(result: RunResult): string {
  const { kind, scenario, sweeps, durability, chaos, database, lab } = result;
  if (database !== undefined) return databaseTitle(database);
  const describeCluster = ({ followers, delay }: { readonly followers: number; readonly delay: string }) =>
    `${count(followers, 'follower')}, delay ${delay} ms`;
  if (durability !== null) return `Lost writes by quorum: ${describeCluster(durability.cluster)}`;
  if (chaos !== null) return `Chaos: ${count(chaos.faults.length, 'fault')} in ${chaos.for_ms / 1000} s, ${describeCluster(chaos)}`;
  const [firstSweep] = sweeps;
  if (lab !== undefined && firstSweep !== undefined) return labTitle(lab, firstSweep);
  const databases = databasesOf(result);
  if (databases.length > 0) return `What a write quorum costs on ${list(databases)}`;
  return kind === 'bench' && firstSweep !== undefined
    ? `What a write quorum costs: ${describeCluster(firstSweep.cluster)}`
    : `Scenario ${scenario}`;
}

/** Returns a heading like `one-down: by write quorum`, or only the name if the sweep has a single value. */
export function sweepTitle({ name, sweep }: BenchResult): string {
  return sweep.values.length > 1 ? `${name}: by ${PARAMETERS[sweep.parameter].noun}` : name;
}

function timeSections(result: RunResult, requests: readonly RawRequest[]): Section[] {
  if (result.kind === 'bench') return [];
  const marks = result.marks.length === 0 ? [] : [table(marksTable(result), 'What was done to the cluster, numbered as on the picture')];
  const blocks = [...charts(timeChart(result, requests)), ...marks];
  return blocks.length === 0 ? [] : [section('The run over time', ...blocks)];
}

function sweepSection({ result, distributions }: ReportInput, sweep: BenchResult): Section {
  const isBench = result.kind === 'bench';
  const reads = readTable(sweep);
  return section(
    isBench ? 'Distribution and throughput' : sweepTitle(sweep),
    ...(isBench ? [] : [text(workloadText(sweep))]),
    table(benchTable(sweep, result.marks), `Results of ${sweep.name}, one row each`),
    ...charts(...sweepCharts(sweep, distributions.get(sweep.name) ?? [], chartPrefix(result, sweep))),
    ...explainDetails(result, sweep).map(text),
    ...(reads === null ? [] : [heading('Reads'), table(reads, `Reads of ${sweep.name}, one row each`)]),
  );
}

function databaseSections(result: RunResult): Section[] {
  const { database } = result;
  if (database === undefined) return [];
  const tables = databaseTables(result).flatMap(([title, content]) => [heading(title), table(content, `${title}, one row each`)]);
  return [section('The database', ...explainDatabase(result).map(text), ...tables)];
}

function labSections(result: RunResult): Section[] {
  const { lab } = result;
  if (lab === undefined) return [];
  const example = exampleOfDifference(lab);
  const remarks = explainLab(result).map(text);
  const command = checkCommand(lab);
  const check: Block[] = command === null ? [] : [{ kind: 'command', label: 'Test whether it is correct', command }];
  return [
    ...(example === null
      ? []
      : [{ ...section('A key that differs', text(example.sentence), table(example.table, 'Its last writes')), isOpen: true }]),
    ...(remarks.length + check.length === 0 ? [] : [section('The program', ...remarks, ...check)]),
  ];
}

function staleSection(reads: StaleReads): Section {
  return section(
    `${reads.name}: reads after the acknowledgement`,
    ...charts(staleReadsChart(`${slug(reads.name)}-stale-reads`, reads)),
    ...explainStale(reads).map(text),
    table(staleTable(reads), `Stale reads of ${reads.name}, one row per time after the acknowledgement`),
  );
}

/** Returns the equivalent settings of real databases or, for a run on a database, the recommended setting of that one. */
function equivalentsSection({ answer: tradeoffs, cluster }: BenchResult): Section[] {
  if (tradeoffs === undefined) return [];
  const equivalents = equivalentsTable(tradeoffs, cluster);
  if (equivalents === null) {
    const candidates = candidatesTable(tradeoffs);
    const lines = linesTable(tradeoffs);
    const blocks = [
      ...(candidates === null ? [] : [table(candidates, 'What each setting costs and protects')]),
      ...(lines === null ? [] : [table(lines, 'How to apply the recommended setting')]),
    ];
    return blocks.length === 0 ? [] : [{ ...section('Setting', ...blocks), isOpen: candidates !== null }];
  }
  return [
    section(
      'The same replicas in other databases',
      table(equivalents, 'The recommended quorum of each database'),
      { kind: 'terms', terms: equivalentsTerms() },
      heading('Every quorum'),
      table(settingsTable(tradeoffs, false), 'How to set each quorum'),
    ),
  ];
}

function chaosSections(chaos: ChaosResult | null): Section[] {
  if (chaos === null) return [];
  const { judgement, local_reads: local } = chaos;
  return [
    ...(local === null ? [] : [section('Reads at followers', text(localReadsText(local)))]),
    section('Faults', table(everyFaultTable(chaos), 'Every fault, in the order of its time')),
    ...(judgement === null
      ? []
      : [section('Judges', table(judgesTable(judgement), 'One row per judge'), { kind: 'html', html: judgementDetails(judgement) })]),
  ];
}

function section(title: string, ...blocks: readonly Block[]): Section {
  return { title, blocks };
}

function text(content: string): Block {
  return { kind: 'text', text: content };
}

function heading(content: string): Block {
  return { kind: 'heading', text: content };
}

function table(content: Table, caption: string): Block {
  return { kind: 'table', table: content, caption };
}

function charts(...all: readonly (Chart | null)[]): Block[] {
  const [first, ...others] = all.filter((chart) => chart !== null);
  return first === undefined ? [] : [{ kind: 'charts', charts: [first, ...others] }];
}
