/** `kvctl compare A B`: shows whether run B was better or worse than run A. With a limit it is a check for scripts. */

import { type Command, Option } from 'commander';
import { latencyDoubtOf } from '../../bench/analysis/compare/bounds.ts';
import { compareConditions, describeDifference } from '../../bench/analysis/compare/conditions.ts';
import { COMPARED_LATENCIES } from '../../bench/analysis/compare/latencies.ts';
import { exitCodeOfLimits, judgeLimit, type Limit, parseLimit } from '../../bench/analysis/compare/limits.ts';
import { compareLossTotals, compareObservations, isDifference } from '../../bench/analysis/compare/observations.ts';
import { compareParity } from '../../bench/analysis/compare/parity.ts';
import {
  type ComparedRowData,
  compareRuns,
  type MetricComparison,
  ROW_FRACTIONS,
  rowsOfSamples,
  rowsOfTrials,
  unmeasuredRows,
} from '../../bench/analysis/compare/runs.ts';
import { withLoads } from '../../bench/analysis/loads.ts';
import { fragmentsToLeaveOut, withoutRows } from '../../bench/analysis/pool-runs.ts';
import { hadBusyMachine } from '../../bench/analysis/rows/row-reliability.ts';
import { hasOnlyFailures, hasOnlyReads, isUntimed } from '../../bench/analysis/rows/row-values.ts';
import type { Row, RunResult } from '../../bench/analysis/schemas/result-schema.ts';
import { missingNumberText } from '../../bench/analysis/verdict/series.ts';
import {
  comparisonSentence,
  comparisonTable,
  limitWarning,
  observationSentences,
  parityComparisonSentence,
  parityComparisonTable,
} from '../../bench/report/comparison.ts';
import { markdownTable } from '../../bench/report/formats/markdown.ts';
import { findRun } from '../../bench/run-folder/find-run.ts';
import { staleMethodWarnings } from '../../bench/run-folder/migration/stale-method.ts';
import type { SavedRun } from '../../bench/run-folder/reader.ts';
import { isComplete, readResult, type SavedResult } from '../../bench/run-folder/result.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count, list, markdownText } from '../../lib/text.ts';
import { driveCacheCaveat } from '../../traits/traits.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { expectOption } from '../options/fail-on.ts';
import { examples, parsedBy, repeatable, usage } from '../options/parsers.ts';
import { loadRunKinds } from '../services.ts';
import { folderWord } from '../views/paths.ts';
import { membershipText } from '../views/series.ts';

export interface CompareOptions {
  readonly minChange: number;
  readonly failOn: readonly Limit[];
}

export function describe(command: Command): void {
  command
    .argument('<a>', 'the run to compare with: a directory, or the name of one below runs/; or a program, see below')
    .argument('<b>', 'the run to judge; `latest` is the last run')
    .addOption(new Option('--min-change <percent>', 'smallest relevant change').argParser(parsedBy(parsePercent)).default(0.01, '1%'))
    .addOption(
      repeatable('--fail-on <limit>', 'exit with 99 if a value grew by more, for example "p(95) > 10%" (repeatable)', parsedBy(parseLimit)),
    )
    .addOption(expectOption('exit with 99 unless a value grew by less, for example "p(95) < 10%" (repeatable)', parseLimit))
    .addHelpText(
      'after',
      `${examples(
        'kvctl compare 20251121T014501Z-bench latest',
        'kvctl compare before after --expect "mean{quorum=3} < 20ms"',
        'kvctl compare my-lab kvctl',
      )}

Two programs are measured first, with the same delays and the same load: directories with a Compose file, or kvctl.
Two folders of \`--runs N\` are compared run by run.

Metrics: ${list(COMPARED_LATENCIES.map(({ figure }) => figure))} of the write latency, and the percentage of \
${list(ROW_FRACTIONS.map(({ noun }) => noun))}; of two runs of \`bench --durability\`, the \
percentages of acknowledged writes that were lost (lost_unsafely, lost_safely). A change is significant if its whole 95 % interval is beyond --min-change.
The followers that were in sync with the leader after each load are compared, too. Differences in lost writes, failed reads, stale reads and replication lag are named without a verdict.
${exitCodes({ 0: 'no limit was given, or none is broken', 5: 'a run under a limit ended early, or a limit of --fail-on is undecided and the measured change exceeds it', 99: 'it is broken, or one of --expect is undecided' })}`,
    );
}

export function run(context: Context, options: CompareOptions, nameA: string, nameB: string): Promise<number> {
  return compareSides(context, options, { names: [nameA, nameB], runs: [nameA, nameB], explain: () => [] });
}

export interface Sides {
  /** As the user has typed them. */
  readonly names: readonly [string, string];
  /** The runs that the names stand for. */
  readonly runs: readonly [string, string];
  /** Returns further paragraphs about the runs of both sides. */
  readonly explain: (a: readonly RunResult[], b: readonly RunResult[]) => readonly string[];
}

/** Prints the comparison, and returns the exit code. */
export async function compareSides(context: Context, { minChange, failOn }: CompareOptions, sides: Sides): Promise<number> {
  const { out } = context;
  const [nameA, nameB] = sides.names;
  const kinds = await loadRunKinds(context.extensions);
  const seriesA = withoutFragments(await readResult(await findRun(sides.runs[0]), kinds));
  const seriesB = withoutFragments(await readResult(await findRun(sides.runs[1]), kinds));
  requireSameUnit(seriesA, seriesB);
  // The runs of a series share their kind, and the command of the first one begins the series.
  const [a] = seriesA.runs;
  const [b] = seriesB.runs;
  if (a.result.kind !== b.result.kind) throw usage(`expected two runs of the same kind, got ${describeKind(a)} and ${describeKind(b)}`);
  // A row is one measured configuration, such as `quorum=3`. Rows with the same name are compared.
  const runsA = seriesA.runs.map(rowsOf);
  // A row that b could not measure breaks a limit. One that a could not measure is no baseline, and is left out.
  const runsB = seriesB.runs.map((saved) => [...rowsOf(saved), ...unmeasuredRows(saved.loads)]);
  const rowsA = runsA.flat();
  const rowsB = runsB.flat();
  const changes = compareRuns(runsA, runsB, minChange);
  if (changes.length === 0) throw nothingToCompareError([nameA, seriesA, rowsA], [nameB, seriesB, rowsB]);
  const limits = failOn.flatMap((limit) => {
    const results = judgeLimit(limit, changes);
    // A limit that applies to no row must not look like a success.
    if (results.length === 0) throw noRowError(limit, changes);
    return results;
  });

  if (seriesA.dir === seriesB.dir) out.warn(`a and b are the same folder, so no change can be found: ${seriesA.dir}`);
  const remarks = [...comparabilityWarnings('a', seriesA, rowsA, rowsB), ...comparabilityWarnings('b', seriesB, rowsB, rowsA)];
  const ofBoth = [reliabilityWarnings, methodWarnings, environmentWarnings, syncWarnings].flatMap((warningsOf) =>
    warningsOf(seriesA, seriesB),
  );
  for (const warning of [...remarks, ...ofBoth]) out.warn(warning);
  for (const note of membershipNotes(seriesA, seriesB)) out.note(note);
  const settings = compareConditions(resultsOf(seriesA), resultsOf(seriesB), [...new Set(changes.map(({ row }) => row))]);
  const hasPrograms = a.result.lab !== undefined || b.result.lab !== undefined;
  const shown = hasPrograms && !out.isWide ? changes.filter(({ figure }) => figure === 'mean') : changes;
  const parity = compareParity(resultsOf(seriesA), resultsOf(seriesB));
  const tables = [comparisonTable(shown, settings), parityComparisonTable(parity)].filter((table) => table !== null);
  const conclusion = [comparisonSentence(changes), parityComparisonSentence(parity)].filter((text) => text !== null).join(' ');
  const observations = [
    ...compareLossTotals(resultsOf(seriesA), resultsOf(seriesB)),
    ...compareObservations(measuredRows(seriesA), measuredRows(seriesB)),
  ];
  const observed = observationSentences(observations).join(' ');
  const explanations = [observed, ...sides.explain(resultsOf(seriesA), resultsOf(seriesB))].filter((text) => text !== '');
  const runs = `a  ${describeFolder(seriesA)}\n   ${a.command}\nb  ${describeFolder(seriesB)}\n   ${b.command}`;
  out.result({
    table: () => [runs, ...tables.map((table) => out.reportTable(table)), out.paint('bold', conclusion), ...explanations].join('\n\n'),
    json: {
      answer: { sentence: [conclusion, ...explanations].join(' ') },
      a: { run: seriesA.dir, command: a.command, runs: runsA.length },
      b: { run: seriesB.dir, command: b.command, runs: runsB.length },
      min_change: minChange,
      settings,
      changes,
      parity,
      limits: limits.map(({ limit, change, verdict, fails }) => ({ limit, row: change.row, verdict, fails })),
      observations: observations.filter(isDifference),
    },
    rows: changes,
    md: () => [...tables.map((table) => markdownTable(table, out.isWide)), ...[conclusion, ...explanations].map(markdownText)].join('\n\n'),
  });
  for (const result of limits) {
    if (result.fails) out.warn(limitWarning(result));
    else if (result.verdict === 'undecided') out.note(limitWarning(result));
  }
  return exitCodeOfLimits(limits, isComplete(seriesA) && isComplete(seriesB));
}

/** Leaves out the interrupted rows of a series, as its report does. */
function withoutFragments(series: SavedResult): SavedResult {
  const leftOut = fragmentsToLeaveOut(resultsOf(series));
  const trim = (saved: SavedRun, index: number): SavedRun => {
    const names = leftOut[index] ?? [];
    const result = withoutRows(saved.result, names);
    const samples = new Map([...saved.samples].filter(([row]) => !names.includes(row)));
    const parity = result.parity.filter(({ step }) => !names.includes(step));
    return { ...saved, result: { ...result, parity }, loads: withLoads(result).loads, samples };
  };
  const [first, ...later] = series.runs;
  const remarks = leftOut.flatMap((names) => (names.length === 0 ? [] : `the interrupted run is left out at ${list(names)}`));
  return {
    ...series,
    runs: [trim(first, 0), ...later.map((saved, index) => trim(saved, index + 1))],
    remarks: [...series.remarks, ...remarks],
  };
}

type Side = readonly [name: string, series: SavedResult, rows: readonly ComparedRowData[]];

function nothingToCompareError([nameA, seriesA, rowsA]: Side, [nameB, seriesB, rowsB]: Side): Error {
  const common = rowsA.filter(({ row }) => rowsB.some((other) => other.row === row));
  if (common.length === 0)
    return usage(`the runs have no row in common: ${nameA} has ${listRowNames(rowsA)}, but ${nameB} has ${listRowNames(rowsB)}`);
  const measured = [seriesA, seriesB].flatMap(measuredRows).filter(({ row }) => common.some((each) => each.row === row));
  if (measured.length === 0 || !measured.every(hasOnlyReads)) return usage(`the runs have no metric to compare at ${listRowNames(common)}`);
  const advice = `${suggest(`report ${folderWord(seriesA.dir)}`)} shows the reads`;
  return usage(`the runs made only reads at ${listRowNames(common)}, and compare judges only writes: ${advice}`);
}

function noRowError({ option, text, figure }: Limit, changes: readonly MetricComparison[]): Error {
  const measured = changes.filter((change) => change.figure === figure);
  const where = measured.length === 0 ? 'in none of their common rows' : `only at ${listRowNames(measured)}`;
  return usage(`${option}: ${text} applies to no row, because the runs can be compared by this metric ${where}`);
}

/** A single run does not show the spread between runs, by which a series is judged. */
function requireSameUnit(a: SavedResult, b: SavedResult): void {
  const [series, other] = [a, b].filter(({ plannedRuns, missingNumber }) => plannedRuns > 1 || missingNumber !== null);
  if (series === undefined || other !== undefined) return;
  const command = seriesCommand(a, b);
  const advice =
    command === null ? `measure both with --runs, or name one run, such as ${series.runs[0].dir}` : `${command} compares both series`;
  throw usage(`a single run cannot be compared with a series: ${advice}`);
}

/** Returns the command that compares the series of both sides; null unless they are, or belong to, two series. */
function seriesCommand(...sides: readonly [SavedResult, SavedResult]): string | null {
  const dirs = new Set(sides.flatMap(({ kind, dir, partOf }) => (kind === 'series' ? dir : (partOf?.dir ?? []))));
  return dirs.size === sides.length ? suggest(`compare ${[...dirs].map(folderWord).join(' ')}`) : null;
}

function membershipNotes(a: SavedResult, b: SavedResult): string[] {
  const notes = Object.entries({ a, b }).flatMap(([name, side]) => {
    const text = membershipText(side);
    return text === null ? [] : `${name}: ${text}`;
  });
  const command = seriesCommand(a, b);
  return notes.length === 0 || command === null ? notes : [`a and b are single runs of two series: ${command} compares the series`];
}

function resultsOf({ runs }: SavedResult): SavedRun['result'][] {
  return runs.map(({ result }) => result);
}

function measuredRows({ runs }: SavedResult): Row[] {
  return runs.flatMap(({ loads }) => loads).flatMap((load) => load.rows);
}

function describeFolder({ dir, runs, plannedRuns }: SavedResult): string {
  if (runs.length < plannedRuns) return `${dir} (only ${runs.length} of ${plannedRuns} runs)`;
  return runs.length === 1 ? dir : `${dir} (average of ${count(runs.length, 'run')})`;
}

const KIND_DESCRIPTIONS = {
  bench: 'a benchmark',
  run: 'a scenario',
  durability: 'a run of `bench --durability`',
  chaos: 'a run of chaos',
} as const;

function describeKind({ result }: SavedRun): string {
  return result.compares_engines ? 'a comparison of databases' : KIND_DESCRIPTIONS[result.kind];
}

function rowsOf(saved: SavedRun): ComparedRowData[] {
  if (saved.result.kind === 'durability') return rowsOfTrials(saved.trials);
  return rowsOfSamples(saved.samples, saved.loads);
}

function listRowNames(rows: readonly { readonly row: string }[]): string {
  return [...new Set(rows.map(({ row }) => row))].join(', ') || 'none';
}

const ROW_REMARKS: readonly (readonly [remark: string, applies: (row: Row) => boolean])[] = [
  ['not compared, because not timed', isUntimed],
  ['no latency to compare, because no write succeeded', hasOnlyFailures],
  ['no latency to compare, because the quorum could not be set', ({ not_set: why }) => why !== undefined],
  ['slow writes followed each other, so intervals between single runs are too narrow', (row) => row.batch_ci95_ms !== undefined],
  ['writes that were never sent count as failed', ({ dropped }) => dropped > 0],
  [
    'the machine was busy, so the intervals allow for any latency between the simulated delay and the measured value',
    (row) => hadBusyMachine(row) && latencyDoubtOf(row).overheadFraction > 0,
  ],
  ['the machine was busy, which the intervals do not cover', (row) => hadBusyMachine(row) && latencyDoubtOf(row).overheadFraction === 0],
];

/** Returns why one of the runs is not fully comparable: what is wrong with its folder, and the rows that the other run lacks. */
function comparabilityWarnings(
  name: string,
  series: SavedResult,
  own: readonly ComparedRowData[],
  others: readonly ComparedRowData[],
): string[] {
  const unmatched = own.filter(({ row }) => !others.some((other) => other.row === row));
  const missing = unmatched.length === 0 ? [] : [`not compared, because the other run lacks ${listRowNames(unmatched)}`];
  const { missingNumber } = series;
  const why = missingNumber === null ? 'a run is missing, was interrupted or ended with an error' : missingNumberText(missingNumber);
  const early = isComplete(series) ? [] : [`${why}, so no limit counts as met`];
  const rows = measuredRows(series);
  const ofRows = ROW_REMARKS.flatMap(([remark, applies]) =>
    rows.some(applies) ? [`${remark}: ${listRowNames(rows.filter(applies))}`] : [],
  );
  const violations = resultsOf(series).flatMap(({ verdict, reason }) =>
    verdict === 'violation' ? `its verdict is violation, which limits do not cover: ${reason}` : [],
  );
  return [...series.remarks, ...new Set(violations), ...early, ...missing, ...ofRows].map((remark) => `${name}: ${remark}`);
}

/** Returns the reasons for which rows of the runs are unreliable. One that both runs have in the same rows is given once. */
function reliabilityWarnings(a: SavedResult, b: SavedResult): string[] {
  const ofA = a.runs.flatMap(caveatsOf);
  const ofB = b.runs.flatMap(caveatsOf);
  return [...new Set([...ofA, ...ofB])].map((caveat) => {
    if (!ofA.includes(caveat)) return `run b is unreliable${caveat}`;
    return ofB.includes(caveat) ? `both runs are unreliable${caveat}` : `run a is unreliable${caveat}`;
  });
}

/** Returns the end of a warning for each reason why rows are unreliable: ` at ROWS: REASON`. */
function caveatsOf({ result: { durability }, loads }: SavedRun): string[] {
  const trials = durability?.results.map(({ quorum, reasons }) => ({ row: `quorum=${quorum}`, reasons }));
  const rows = trials ?? loads.flatMap((load) => load.rows);
  const reasons = new Set(rows.flatMap((row) => row.reasons));
  return [...reasons].map((reason) => ` at ${listRowNames(rows.filter((row) => row.reasons.includes(reason)))}: ${reason}`);
}

function methodWarnings(a: SavedResult, b: SavedResult): string[] {
  return staleMethodWarnings({ a: measuredRows(a), b: measuredRows(b) });
}

/** Returns in which respects the machines and versions of the runs differ, because this may explain a change. */
function environmentWarnings(a: SavedResult, b: SavedResult): string[] {
  const names = new Set([...a.runs, ...b.runs].flatMap(({ environment }) => Object.keys(environment)));
  return [...names].flatMap((name) => {
    const valuesIn = ({ runs }: SavedResult): string[] => runs.map(({ environment }) => environment[name] ?? 'unknown');
    const difference = describeDifference(valuesIn(a), valuesIn(b));
    return difference === null ? [] : `the runs differ in ${name}: ${difference}`;
  });
}

function syncWarnings(a: SavedResult, b: SavedResult): string[] {
  const runs = [...a.runs, ...b.runs];
  const stores = [a, b].flatMap(resultsOf).flatMap(({ sweeps }) => sweeps.map(({ cluster }) => cluster.store));
  const caveat = driveCacheCaveat(stores, runs[0]?.environment['system']);
  return caveat === null ? [] : [caveat];
}

/** Parses `5`, `5%` or `0.5%` as a share. */
function parsePercent(text: string): Result<number> {
  const value = /^\d+(\.\d+)?%?$/.test(text) ? Number.parseFloat(text) : Number.NaN;
  return value <= 100 ? ok(value / 100) : fail(`expected a percentage from 0 to 100, like 1%, got ${JSON.stringify(text)}`);
}
