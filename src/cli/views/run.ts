/**
 * Formats the result of a benchmark, a scenario or a chaos run for the command line.
 *
 * A function that returns `string[]` returns paragraphs, and none if its section does not apply. A sweep is the measurement of one
 * cluster at several quorums.
 */

import { join } from 'node:path';
import type { Placement } from '../../bench/measure/advice.ts';
import type { ChaosResult, DurabilityResult, QuorumTradeoffs, RunResult, StaleReads } from '../../bench/measure/result-schema.ts';
import { hasFindings } from '../../bench/measure/run-verdict.ts';
import { candidatesTable, linesText } from '../../bench/report/advice-tables.ts';
import { benchTable, enginesTable, readTable, rowsTable } from '../../bench/report/bench-tables.ts';
import { runRecords, runRows } from '../../bench/report/csv.ts';
import { sweepTitle } from '../../bench/report/document.ts';
import { durabilityTable, durabilityTerminalChart } from '../../bench/report/durability.ts';
import { equivalentsTable } from '../../bench/report/equivalents.ts';
import { databaseTables, explainDatabase } from '../../bench/report/existing-database.ts';
import { explainSteps } from '../../bench/report/explain/run.ts';
import { markdownTable } from '../../bench/report/files.ts';
import { findingsOf } from '../../bench/report/headline.ts';
import { hasQuorumTable, latencyTables } from '../../bench/report/latency-tables.ts';
import { mismatchTable, parityStepsTable, parityTable } from '../../bench/report/parity-table.ts';
import { checkCommand, explainLab } from '../../bench/report/program.ts';
import { exampleOfDifference } from '../../bench/report/program-differences.ts';
import {
  expectationsTable,
  faultsTable,
  localReadsText,
  operationsTable,
  staleMatrix,
  staleTable,
  stepsTable,
} from '../../bench/report/run-tables.ts';
import { comparedSweeps } from '../../bench/report/situations.ts';
import { factsOf } from '../../bench/report/sweep-analysis.ts';
import type { TitledTable } from '../../bench/report/table.ts';
import { terminalChart } from '../../bench/report/terminal-chart.ts';
import { settingsTable } from '../../bench/report/tradeoff-tables.ts';
import { RUN_FILES } from '../../bench/run-folder/layout.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { markdownText } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import type { CommandResult, Output } from '../output/output.ts';
import { showJudgement } from './history-check.ts';
import { parityText } from './parity.ts';
import { expectationsText, verdictText } from './verdict.ts';

export interface RunView {
  readonly result: RunResult;
  /** Absolute path of the run folder. */
  readonly folder: string;
  /** False if there was nothing to draw, or if --no-report was given. */
  readonly hasReport: boolean;
}

export function showRun(out: Output, view: RunView): CommandResult {
  const { result } = view;
  return {
    table: () => renderText(out, view),
    json: jsonDocument(result),
    rows: result.kind === 'run' && out.format === 'ndjson' ? runRecords(result) : runRows(result),
    md: () => renderMarkdown(out, result),
  };
}

/** Returns the part of the result that belongs to the command. `summary.json` in the run folder has everything. */
function jsonDocument(result: RunResult): object {
  // The reason of the verdict is called `why` in the output of commands.
  const { kind, verdict, reason: why, seed, target, sweeps, durability, chaos, parity, database, lab } = result;
  switch (kind) {
    case 'run':
      return result;
    case 'bench':
      return {
        ...sweeps[0],
        // The run contributes the headline (`sentence`, `reason`), and the sweep the table of quorums with the recommendation.
        answer: { ...result.answer, ...sweeps[0]?.answer },
        verdict,
        why,
        comparisons: parity,
        ...(result.initial_warmup_writes !== undefined && { initial_warmup_writes: result.initial_warmup_writes }),
        ...(database !== undefined && { database }),
        ...(lab !== undefined && { lab }),
      };
    case 'durability':
      return { verdict, why, seed, ...durability };
    case 'chaos':
      return { verdict, why, seed, target, ...chaos, parity: parity.at(-1)?.rows ?? null };
  }
}

/** By default the tables come first and the conclusion last, where it stays visible. */
function renderText(out: Output, view: RunView): string {
  const { result } = view;
  const { durability, chaos, database } = result;
  const conclusion = conclusionText(out, result);
  const settings = settingsOfRun(out, result);
  const tables: string[] = [];
  if (chaos !== null) tables.push(...chaosText(out, result, chaos));
  if (durability !== null) tables.push(...durabilityText(out, durability));
  if (chaos === null && durability === null) tables.push(...measurementText(out, result));
  tables.push(...databaseText(out, result));
  const program = externalProgramText(out, result);
  // An outage of an existing database matters more than any table, and its settings refer to the recommendation. The conclusion of a
  // durability run introduces its chart.
  const isConclusionFirst = database !== undefined || durability !== null;
  const body = isConclusionFirst ? [conclusion, settings, tables, program] : [tables, conclusion, program, settings];
  return [...body.flat(), ...verdictText(out, result), filesText(view)].join('\n\n');
}

function conclusionText(out: Output, result: RunResult): string[] {
  const findings = findingsOf(result);
  const lines = [
    ...(findings === null ? [] : [out.paint('bold', findings.text), findings.reason]),
    ...(result.kind === 'run' ? explainSteps(result) : []),
  ].filter((line) => line !== '');
  return lines.length === 0 ? [] : [lines.join('\n')];
}

function filesText({ result, folder, hasReport }: RunView): string {
  const history = result.chaos === null ? [] : [`history   ${join(folder, RUN_FILES.history)}`];
  if (hasReport) return [...history, `report    ${reportPath(folder)}`, `pictures  ${join(folder, 'charts')}`].join('\n');
  const advice = hasFindings(result) ? `: ${suggest(`report ${folder}`)} draws its report` : '';
  return [...history, `run       ${folder}${advice}`].join('\n');
}

function measurementText(out: Output, result: RunResult): string[] {
  const renderTitled = ({ title, table }: TitledTable): string => `${out.paint('bold', title)}\n${out.reportTable(table)}`;
  const latencies = latencyTables(result, out.isWide);
  const hasValues = latencies.length > 0 || result.stale_reads.length > 0;
  const isDone = result.steps.every((step) => step.status === 'done');
  const showsSteps = result.kind === 'run' && !(isDone && hasValues);
  const mismatch = result.lab === undefined ? mismatchTable(result) : null;
  return [
    ...(showsSteps ? [renderTitled({ title: 'Steps', table: stepsTable(result) })] : []),
    ...latencies.map(renderTitled),
    ...(out.isWide ? detailText(out, result) : []),
    ...readTables(result).map(renderTitled),
    ...staleTables(result.stale_reads).map(renderTitled),
    ...[parityTable(result), parityStepsTable(result)].flatMap((each) => (each === null ? [] : [parityText(out, each)])),
    ...(mismatch === null ? [] : [renderTitled(mismatch)]),
    ...expectationsText(out, result),
  ];
}

/** Returns the chart, and all values of the sweeps that the latency tables only summarise. */
function detailText(out: Output, result: RunResult): string[] {
  const measured = result.sweeps.filter(({ results }) => results.length > 0);
  const isCompared = enginesTable(result) !== null || comparedSweeps(result).length > 0;
  if (isCompared) return [out.reportTable(rowsTable(measured, result.marks))];
  return measured.flatMap((sweep) => [
    ...(result.kind === 'bench' ? [terminalChart(factsOf(sweep), out.width)] : []),
    ...(hasQuorumTable(result, sweep) ? [out.reportTable(benchTable(sweep, result.marks))] : []),
  ]);
}

function readTables({ sweeps }: RunResult): TitledTable[] {
  return sweeps.flatMap((sweep) => {
    const table = readTable(sweep);
    return table === null ? [] : [{ title: sweeps.length === 1 ? 'Reads' : `Reads of ${sweep.name}`, table }];
  });
}

function staleTables(all: readonly StaleReads[]): TitledTable[] {
  return all.length === 0 ? [] : [{ title: 'Stale reads: reads at followers that missed an acknowledged write', table: staleMatrix(all) }];
}

function databaseText(out: Output, result: RunResult): string[] {
  if (result.database === undefined) return [];
  const sentences = explainDatabase(result);
  return [...databaseTables(result).map(([, table]) => out.reportTable(table)), ...(sentences.length === 0 ? [] : [sentences.join('\n')])];
}

/** Returns the findings about an external program, such as the solution of a lab assignment. */
function externalProgramText(out: Output, result: RunResult): string[] {
  if (result.lab === undefined) return [];
  const example = exampleOfDifference(result.lab);
  const command = checkCommand(result.lab);
  return [
    ...(example === null ? [] : [example.sentence, out.reportTable(example.table)]),
    ...explainLab(result),
    ...(command === null ? [] : [`\`${command}\` tests whether the program is correct.`]),
  ];
}

/**
 * Returns the settings for the recommended quorum. For kvctl's store, the equivalent settings of databases are shown only with `--wide`.
 */
function settingsOfRun(out: Output, { kind, sweeps: [sweep] }: RunResult): string[] {
  return kind === 'bench' && sweep?.answer !== undefined ? settingsText(out, sweep.answer, sweep.cluster, out.isWide) : [];
}

/** Returns how to configure the recommended quorum. `showsEquivalents` adds other databases to a result of kvctl's own store. */
export function settingsText(out: Output, tradeoffs: QuorumTradeoffs, placement: Placement, showsEquivalents: boolean): string[] {
  const equivalents = equivalentsTable(tradeoffs, placement);
  // There are no equivalents if the result is that of a database, or of a cluster without followers.
  if (equivalents === null) {
    const candidates = candidatesTable(tradeoffs);
    return [candidates === null ? null : out.reportTable(candidates), linesText(tradeoffs)].filter((text) => text !== null);
  }
  const includesUntested = true;
  return [
    ...(showsEquivalents ? [out.wholeReportTable(equivalents)] : []),
    ...(out.isWide ? [out.reportTable(settingsTable(tradeoffs, includesUntested))] : []),
  ];
}

function durabilityText(out: Output, durability: DurabilityResult): string[] {
  if (durability.results.length === 0) return ['no trial was made'];
  return [durabilityTerminalChart(durability, out.width), out.reportTable(durabilityTable(durability))];
}

function chaosText(out: Output, { parity, marks }: RunResult, chaos: ChaosResult): string[] {
  const successors = marks.filter(({ kind }) => kind === 'takeover').flatMap(({ nodes }) => nodes);
  const { faults, judgement, local_reads: local, settle_ms: settleMs } = chaos;
  const ineffective = faults.filter((fault) => !fault.took_effect);
  const replicas = parity.at(-1)?.rows.map(({ node, status }) => `${node} ${status}`) ?? [];
  const parts = [out.reportTable(operationsTable(chaos)), out.reportTable(faultsTable(chaos))];
  if (ineffective.length > 0)
    parts.push(ineffective.map(({ text, planned_ms: at, effect }) => `${formatMs(at)}: ${text}: ${effect}`).join('\n'));
  if (successors.length > 0) parts.push(`took over by themselves: ${successors.join(', ')}`);
  if (replicas.length > 0) {
    const settled = settleMs === null ? '' : ` (equal ${formatMs(settleMs)} after healing)`;
    parts.push(`replicas: ${replicas.join(', ')}${settled}`);
  }
  if (local !== null) parts.push(localReadsText(local));
  if (judgement !== null) parts.push(showJudgement(out, judgement).table());
  return parts;
}

function renderMarkdown({ isWide }: Output, result: RunResult): string {
  const { kind, sweeps, durability, chaos, marks } = result;
  const [firstSweep] = sweeps;
  const parity = [parityTable(result), parityStepsTable(result)].flatMap((each) =>
    each === null ? [] : [`### ${markdownText(each.title)}`, markdownTable(each.table, isWide)],
  );
  if (kind === 'bench' && firstSweep !== undefined) return [markdownTable(benchTable(firstSweep, marks), isWide), ...parity].join('\n\n');
  if (durability !== null) return markdownTable(durabilityTable(durability), isWide);
  if (chaos !== null) return [operationsTable(chaos), faultsTable(chaos)].map((table) => markdownTable(table, isWide)).join('\n\n');
  const means = enginesTable(result);
  return [
    ...(means === null ? [] : [markdownTable(means, isWide)]),
    ...sweeps
      .filter((sweep) => sweep.results.length > 0)
      .flatMap((sweep) => [`### ${markdownText(sweepTitle(sweep))}`, markdownTable(benchTable(sweep, marks), isWide)]),
    ...result.stale_reads.flatMap((reads) => [`### ${markdownText(reads.name)}`, markdownTable(staleTable(reads), isWide)]),
    ...parity,
    ...(result.expectations.length === 0 ? [] : ['### Expectations', markdownTable(expectationsTable(result), isWide)]),
    ...(result.steps.length === 0 ? [] : ['### Steps', markdownTable(stepsTable(result), isWide)]),
  ].join('\n\n');
}
