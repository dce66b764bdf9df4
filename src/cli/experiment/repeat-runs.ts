/**
 * Carries out one plan several times, on the running cluster or on a new one each time, and reports the runs together.
 *
 * Each run has its own seed, and with it other delays. With the same delays, the interval would leave out their sampling noise,
 * which is most of the difference between two runs. Run i of two series has the same seed, so that `kvctl compare` can pair them.
 */

import { join, resolve } from 'node:path';
import { poolRuns } from '../../bench/analysis/pool-runs.ts';
import { hasMeasurements } from '../../bench/analysis/verdict/run-verdict.ts';
import { concludeSeries } from '../../bench/analysis/verdict/series.ts';
import type { ExperimentPlan } from '../../bench/plan/plan.ts';
import { afterEarlierRun } from '../../bench/plan/warm-up.ts';
import { withVerdict } from '../../bench/report/verdict.ts';
import { type FinishedRun, runExperiment } from '../../bench/run-experiment.ts';
import { RunDirectory } from '../../bench/run-folder/layout.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import { openSeriesFolder } from '../../bench/run-folder/write-series.ts';
import type { ProgressText } from '../../io/progress.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { openPage } from '../open-page.ts';
import { runWarnings } from '../views/run.ts';
import { type SeriesView, showSeries } from '../views/series.ts';
import { SeriesProgress } from '../views/series-progress.ts';
import { noteKeptKeys } from './kept-keys.ts';
import { checkOutFolder } from './out-folder.ts';
import type { ExperimentOptions } from './run-and-print.ts';
import { createRunContext } from './run-context.ts';
import { reportSeries } from './series-report.ts';

/** Returns the exit code of the worst run. `options.description` is that of the whole series. Ctrl-C ends the current run, and no other begins. */
export async function runRepeatedly(context: Context, options: ExperimentOptions, times: number): Promise<number> {
  const { out, signal } = context;
  await checkOutFolder(out, options.out, times);
  if (options.description.length > 0) out.note(options.description.join('\n'));
  const runs: FinishedRun[] = [];
  let failure: KvctlError | null = null;
  for (let run = 1; run <= times && !signal.aborted; run++) {
    try {
      const plan = runs.some(({ result }) => hasMeasurements(result)) ? afterEarlierRun(options.plan) : options.plan;
      const measured = await measureRun(context, { ...options, plan }, run, times);
      runs.push(measured);
      // The result has the same facts, so warnings are only for a result that is redirected or in another format.
      if (out.format !== 'table' || !out.isTty) for (const warning of runWarnings(measured.result)) out.warn(`run ${run}: ${warning}`);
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
  const results = runs.map(({ result }) => result);
  const input = { pooled: poolRuns(results), plannedRuns: times, verdict, reason, startedAt, environment, command };
  const series = { input, runFolders: runs.map(({ folder }) => folder) };
  const report = results.some(hasMeasurements) ? await tryWriteReport(context, options, series) : null;
  // An empty line separates the result from the list of steps.
  if (out.format === 'table') out.note('');
  out.result(showSeries(out, { ...series, report }));
  if (exitCode !== 0) out.verdict(withVerdict(verdict, reason));
  await noteKeptKeys(context, options.plan);
  const opened = report ?? runs.findLast(({ hasReport }) => hasReport);
  if (options.openReport && opened) await openPage(context, reportPath(opened.folder));
  return exitCode;
}

/** Carries out one run of the series, with one line of progress. */
function measureRun(context: Context, options: ExperimentOptions, run: number, times: number): Promise<FinishedRun> {
  const { out } = context;
  const plan = withSeed(options.plan, seedOfRun(options.plan.seed, run));
  const folder = options.out === undefined ? undefined : join(options.out, `${run}`);
  const experiment = { ...options, plan, description: [], out: folder, runsOfSeries: times };
  const title = `run ${run} of ${times}`;
  const withoutRepeats = { note: (text: string) => out.once('note', text), warn: (text: string) => out.once('warn', text) };
  const measure = (line: ProgressText): Promise<FinishedRun> => {
    const observer = new SeriesProgress(title, line, (text) => out.warn(`run ${run}: ${text}`));
    return runExperiment(experiment, { ...createRunContext(context, experiment), out: withoutRepeats, observer });
  };
  return out.step(title, measure, ({ result }) => result.verdict !== 'failed' && result.verdict !== 'interrupted');
}

/** The runs are stored already, so a failure is only a warning. */
async function tryWriteReport(
  { out }: Context,
  { plan, out: given, report: isWanted = true }: ExperimentOptions,
  series: Omit<SeriesView, 'report'>,
): Promise<SeriesView['report']> {
  try {
    const folder = given === undefined ? await openSeriesFolder(plan.name, series.runFolders) : new RunDirectory(resolve(given), null);
    if (!isWanted) return { folder: folder.dir, plot: null, isDrawn: false };
    return await out.step(
      'writing the report of the series',
      () => reportSeries(out, folder, series),
      (report) => report !== null,
    );
  } catch (error) {
    out.warn(`the report of the series was not written: ${error instanceof Error ? error.message : String(error)}`);
    return null;
  }
}

/** A temporary cluster starts with the seed, too, because a step such as `put` draws its delays before any load has set it. */
function withSeed<Plan extends ExperimentPlan>(plan: Plan, seed: number): Plan {
  const { testbed } = plan;
  return { ...plan, seed, testbed: testbed.kind === 'temporary' ? { ...testbed, spec: { ...testbed.spec, seed } } : testbed };
}

/** Runs count from 1. */
function seedOfRun(first: number, run: number): number {
  return (first + run - 1) % Number.MAX_SAFE_INTEGER;
}
