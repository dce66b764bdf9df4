/**
 * Carries out one plan several times, on the running cluster or on a new one each time, and shows the spread between the runs.
 *
 * Each run has its own seed, and with it other delays. With the same delays, the interval would leave out their sampling noise,
 * which is most of the difference between two runs. Run i of two series has the same seed, so that `kvctl compare` can pair them.
 */

import { join } from 'node:path';
import { halfInterval } from '../../bench/analysis/row-figures.ts';
import { type Spread, spreadOf } from '../../bench/analysis/run-variance.ts';
import { concludeSeries } from '../../bench/analysis/verdict/series.ts';
import { estimatedQuorums } from '../../bench/report/existing-database.ts';
import { markdownTable } from '../../bench/report/formats/markdown.ts';
import { repeatedParityTable } from '../../bench/report/parity-table.ts';
import { type ColumnDefinition, type Table, tableOf } from '../../bench/report/table.ts';
import { type FinishedRun, runExperiment } from '../../bench/run-experiment.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { openPage } from '../open-page.ts';
import { runWarnings } from '../views/run.ts';
import type { ExperimentOptions } from './run-and-print.ts';
import { createRunContext } from './run-context.ts';

const COLUMNS: readonly ColumnDefinition<Spread>[] = [
  { heading: 'row', value: ({ row }) => row },
  { heading: 'runs', isNumber: true, value: ({ means_ms }) => `${means_ms.length}` },
  { heading: 'mean', unit: 'ms', isNumber: true, value: ({ mean_ms }) => mean_ms },
  { heading: '±95 %', unit: 'ms', isNumber: true, value: ({ ci95_ms, mean_ms }) => halfInterval({ ci95_ms, avg_latency_ms: mean_ms }) },
  { heading: 'lowest', unit: 'ms', isNumber: true, value: ({ lowest_ms }) => lowest_ms },
  { heading: 'highest', unit: 'ms', isNumber: true, value: ({ highest_ms }) => highest_ms },
  { heading: 'inconclusive', isNumber: true, value: ({ inconclusive }) => `${inconclusive}` },
];

/**
 * Returns the exit code of the worst run. Ctrl-C ends the current run, and no other begins. `describe` returns what is printed
 * before a run, if that depends on its seed.
 */
export async function runRepeatedly(
  context: Context,
  options: ExperimentOptions,
  times: number,
  describe: (seed: number) => readonly string[] = () => options.description,
): Promise<number> {
  const { out, signal } = context;
  const runs: FinishedRun[] = [];
  let failure: KvctlError | null = null;
  for (let run = 1; run <= times && !signal.aborted; run++) {
    out.note(`run ${run} of ${times}`);
    const folder = options.out === undefined ? undefined : join(options.out, `${run}`);
    try {
      const plan = { ...options.plan, seed: seedOfRun(options.plan.seed, run) };
      const experiment = { ...options, plan, description: describe(plan.seed), out: folder, runsOfSeries: times };
      const measured = await runExperiment(experiment, createRunContext(context, plan, options.args));
      runs.push(measured);
      for (const warning of runWarnings(measured.result)) out.warn(`run ${run}: ${warning}`);
      if (measured.error !== null) out.warn(`run ${run}: ${measured.error.message}`);
    } catch (error) {
      // What was measured before is shown anyway.
      if (!(error instanceof KvctlError) || runs.length === 0) throw error;
      out.warn(`run ${run}: ${error.message}`);
      failure = error;
      break;
    }
  }
  const spread = spreadOf(runs.map(({ result }) => result));
  const table = spreadTable(spread, [...new Set(runs.flatMap(({ result }) => estimatedQuorums(result)))]);
  const parity = repeatedParityTable(runs.map(({ result }) => result));
  const tables = [{ title: 'Latency: spread between the runs', table }, ...(parity === null ? [] : [parity])];
  const text = (): string[] => tables.map((each) => `${out.paint('bold', each.title)}\n${out.reportTable(each.table)}`);
  const { verdict, reason: why, exitCode } = concludeSeries(runs, { isInterrupted: signal.aborted, error: failure });
  const verdictLines = verdict === 'ok' ? [] : [`${verdict}: ${why}`];
  const folderLines = runs.map(({ folder }, index) => `run ${index + 1}     ${folder}`);
  out.result({
    table: () => [...text(), [...verdictLines, ...folderLines].join('\n')].join('\n\n'),
    json: { verdict, why, spread, runs: runs.map(({ folder, result }) => ({ run: folder, verdict: result.verdict, why: result.reason })) },
    rows: spread.map(({ means_ms: _, ...row }) => row),
    md: () => tables.map((each) => markdownTable(each.table, out.isWide)).join('\n\n'),
  });
  const last = runs.at(-1);
  if (options.openReport && last?.hasReport) await openPage(context, reportPath(last.folder));
  return exitCode;
}

/** Runs count from 1. */
export function seedOfRun(first: number, run: number): number {
  return (first + run - 1) % Number.MAX_SAFE_INTEGER;
}

function spreadTable(spread: readonly Spread[], estimated: readonly number[]): Table {
  const notes = [
    ...(estimated.length === 0 ? [] : [`The latencies are estimates for quorum ${estimated.join(', ')}.`]),
    'mean: average of the mean latencies of the runs. ±95 %: how far it may be from the average of very many runs.',
    'Two single runs may be as far apart as lowest and highest, and further, although nothing was changed.',
  ];
  return tableOf(COLUMNS, spread, spread.length === 0 ? [] : notes);
}
