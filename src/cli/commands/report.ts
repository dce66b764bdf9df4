/**
 * `kvctl report [RUN]`: draws the report of a run or a series again from its folder, and prints the result. Figures and raw data do not change. With
 * `--list` it says which runs and series there are.
 */
import { resolve } from 'node:path';
import type { Command } from 'commander';
import { poolRuns } from '../../bench/analysis/pool-runs.ts';
import { concludeSeries } from '../../bench/analysis/verdict/series.ts';
import { findRun } from '../../bench/run-folder/find-run.ts';
import { openRun, RunDirectory } from '../../bench/run-folder/layout.ts';
import { listResults } from '../../bench/run-folder/listing.ts';
import { requireNoUserFilesReplaced } from '../../bench/run-folder/overwrite-guard.ts';
import { RUNS, type SavedRun } from '../../bench/run-folder/reader.ts';
import { readLastMeasured, type SavedResult } from '../../bench/run-folder/result.ts';
import { reportPath, writeReport } from '../../bench/run-folder/write-report.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { reportSeries } from '../experiment/series-report.ts';
import { openPage } from '../open-page.ts';
import { examples, path, usage } from '../options/parsers.ts';
import { loadRunKinds } from '../services.ts';
import { showRun } from '../views/run.ts';
import { membershipText, showSeries } from '../views/series.ts';

interface ReportOptions {
  readonly out?: string;
  readonly open?: boolean;
  readonly list?: boolean;
}

export function describe(command: Command): void {
  command
    .argument('[run]', 'a directory, or the name of one below runs/ (default: runs/latest)')
    .option('--out <dir>', 'write the report to this directory instead', path)
    .option('--open', 'open the report in the browser')
    .option('--list', 'list the runs with their commands')
    .addHelpText(
      'after',
      `${examples(
        'kvctl report',
        'kvctl report --list',
        'kvctl report latest -o csv > results.csv',
        'kvctl report 20251121T014501Z-bench --open',
        'kvctl report old/run --out redrawn',
      )}\n\nThe formats of -o are those of every command: csv for spreadsheets, also json, ndjson and md.`,
    );
}

export async function run(context: Context, options: ReportOptions, named: string | undefined): Promise<void> {
  const { out } = context;
  if (options.list) return printRuns(context, options, named);
  if (options.out !== undefined) requireNoUserFilesReplaced(options.out);
  const kept = await readLastMeasured(await findRun(named), await loadRunKinds(context.extensions));
  const target =
    options.out === undefined
      ? new RunDirectory(kept.dir, null)
      : await openRun({ root: '', out: options.out, name: '', now: new Date(0) });
  for (const remark of kept.remarks) out.warn(remark);
  const report = await (kept.kind === 'series' ? redrawSeries(context, kept, target) : redrawRun(context, kept.runs[0], target));
  const membership = membershipText(kept);
  if (membership !== null) out.note(membership);
  if (options.open && report !== null) await openPage(context, reportPath(report));
}

/** Prints the result, and returns the folder of the report. */
async function redrawRun({ out }: Context, kept: SavedRun, target: RunDirectory): Promise<string> {
  const { result, plot, failures } = await writeReport(target, kept, kept.samples, out.isWide);
  for (const failure of failures) out.warn(failure);
  out.result(showRun(out, { result, runKind: kept.runKind, folder: target.dir, hasReport: true, plot }));
  return target.dir;
}

/** Prints the result, and returns the folder of the report; null if it was not written. */
async function redrawSeries({ out }: Context, series: SavedResult, target: RunDirectory): Promise<string | null> {
  const { runs, plannedRuns, missingNumber } = series;
  const [{ startedAt, environment, command }] = runs;
  const results = runs.map(({ result }) => result);
  // This command ends with 0 whatever the verdict is.
  const outcomes = results.map((result) => ({ result, exitCode: 0 }));
  const { verdict, reason } = concludeSeries(outcomes, { isInterrupted: runs.length < plannedRuns, missingNumber, error: null });
  const input = { pooled: poolRuns(results), plannedRuns, verdict, reason, startedAt, environment, command };
  const view = { input, runFolders: runs.map(({ dir }) => dir) };
  const report = await reportSeries(out, target, view);
  out.result(showSeries(out, { ...view, report }));
  return report?.folder ?? null;
}

async function printRuns({ out }: Context, options: ReportOptions, named: string | undefined): Promise<void> {
  const others = [
    ...(named === undefined ? [] : [JSON.stringify(named)]),
    ...(options.out === undefined ? [] : ['--out']),
    ...(options.open ? ['--open'] : []),
  ];
  const [other] = others;
  if (other !== undefined) throw usage(`--list: expected nothing beside it, got ${other}`);
  const { runs, results } = await listResults(resolve(RUNS));
  const table = () => {
    if (results.length === 0) return `no run is below ${RUNS}/: ${suggest('bench')} and ${suggest('run')} keep theirs there`;
    const cells = results.map(({ run, ending, exit_code: code, command }) => {
      // The files of a killed run are those of one that still runs.
      const shown = ending === 'running' ? 'unfinished' : ending;
      return [run, code === null ? shown : `${shown}, ${code}`, command];
    });
    return out.table(['run', 'ending, exit code', 'command'], cells);
  };
  out.result({ table, json: { runs }, rows: runs, columns: ['run', 'started_at', 'ending', 'exit_code', 'command'] });
}
