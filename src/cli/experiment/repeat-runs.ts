/**
 * Carries out one plan several times, on the running cluster or on a new one each time, and reports the runs together.
 *
 * Each run has its own seed, and with it other delays. With the same delays, the interval would leave out their sampling noise,
 * which is most of the difference between two runs. Run i of two series has the same seed, so that `kvctl compare` can pair them.
 */

import { join, resolve } from 'node:path';
import { hasMeasurements } from '../../bench/analysis/run-verdict.ts';
import { concludeSeries } from '../../bench/analysis/verdict/series.ts';
import { type FinishedRun, runExperiment } from '../../bench/run-experiment.ts';
import { RunDirectory } from '../../bench/run-folder/layout.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import { openSeriesFolder, writeSeriesReport } from '../../bench/run-folder/write-series.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { openPage } from '../open-page.ts';
import { runWarnings } from '../views/run.ts';
import { type SeriesView, showSeries } from '../views/series.ts';
import type { ExperimentOptions } from './run-and-print.ts';
import { createRunContext } from './run-context.ts';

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
  const { verdict, reason, exitCode } = concludeSeries(runs, { isInterrupted: signal.aborted, error: failure });
  const { startedAt = '', environment = {}, command = '' } = runs[0]?.about ?? {};
  const input = { results: runs.map(({ result }) => result), plannedRuns: times, verdict, reason, startedAt, environment, command };
  const series = { input, runFolders: runs.map(({ folder }) => folder) };
  const report = input.results.some(hasMeasurements) ? await tryWriteReport(context, options, series) : null;
  // An empty line separates the result from the list of steps.
  if (out.format === 'table') out.note('');
  out.result(showSeries(out, { ...series, report }));
  const opened = report ?? runs.findLast(({ hasReport }) => hasReport);
  if (options.openReport && opened) await openPage(context, reportPath(opened.folder));
  return exitCode;
}

/** The runs are stored already, so a failure is only a warning. */
async function tryWriteReport(
  { out }: Context,
  { plan, out: given }: ExperimentOptions,
  { input, runFolders }: Omit<SeriesView, 'report'>,
): Promise<SeriesView['report']> {
  try {
    const folder = given === undefined ? await openSeriesFolder(plan.name, runFolders) : new RunDirectory(resolve(given), null);
    const { plot, failures } = await out.step('writing the report of the series', () => writeSeriesReport(folder, input, out.isWide));
    for (const failure of failures) out.warn(failure);
    return { folder: folder.dir, plot };
  } catch (error) {
    out.warn(`the report of the series was not written: ${error instanceof Error ? error.message : String(error)}`);
    return null;
  }
}

/** Runs count from 1. */
export function seedOfRun(first: number, run: number): number {
  return (first + run - 1) % Number.MAX_SAFE_INTEGER;
}
