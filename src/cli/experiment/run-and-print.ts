/** Runs a plan for `bench`, `run` and `chaos`, shows its progress, and prints the result. */

import { stepOfError, withoutCause } from '../../bench/analysis/verdict/failed-step.ts';
import { withVerdict } from '../../bench/report/verdict.ts';
import { type Experiment, type RunObserver, runExperiment } from '../../bench/run-experiment.ts';
import { reportPath } from '../../bench/run-folder/write-report.ts';
import type { Context } from '../context.ts';
import { noteFailingWrites } from '../failing-writes.ts';
import { openPage } from '../open-page.ts';
import { runWarnings, showRun } from '../views/run.ts';
import { noteKeptKeys } from './kept-keys.ts';
import { checkOutFolder } from './out-folder.ts';
import { createRunContext, type RecordedCommand } from './run-context.ts';

export interface ExperimentOptions extends Experiment, RecordedCommand {
  readonly openReport?: boolean | undefined;
  /** True if the cluster is known to refuse the plan, so that its steps and its empty result are not worth showing. */
  readonly isRefused?: boolean;
}

const SILENT: RunObserver = { onStart: () => {}, onEvent: () => {}, onEnd: async () => {}, whileReporting: (write) => write() };

/** Returns the exit code. Throws the errors of starting a cluster, and `io` if the results cannot be stored. */
export async function runAndPrint(context: Context, options: ExperimentOptions): Promise<number> {
  // The user may have to act on a remark, so the result must not scroll it away.
  const remarks: string[] = [];
  try {
    return await runAndPrintResult(context, options, remarks);
  } finally {
    for (const remark of remarks) context.out.warn(remark);
  }
}

async function runAndPrintResult(context: Context, options: ExperimentOptions, remarks: string[]): Promise<number> {
  const { out } = context;
  await checkOutFolder(out, options.out, 1);
  const runContext = { ...createRunContext(context, options), onRemark: (text: string) => remarks.push(text) };
  const { error, exitCode, ...view } = await runExperiment(options, options.isRefused ? { ...runContext, observer: SILENT } : runContext);
  if (options.isRefused && error !== null && out.format === 'table') {
    out.failure(error);
    return exitCode;
  }
  // An empty line separates the result from the list of steps.
  if (out.format === 'table') out.note('');
  // The error comes last, with its next step, so the tables name only the step that has failed.
  const isOfStep = out.format === 'table' && stepOfError(view.result) !== undefined;
  out.result(showRun(out, isOfStep ? { ...view, result: withoutCause(view.result) } : view));
  await noteKeptKeys(context, options.plan);
  // The result lists the expectations, and an error that belongs to no step, so warnings are only for a result that is redirected or in another format.
  const isListed = out.format === 'table' && out.isTty;
  if (!isListed) for (const warning of runWarnings(view.result, out.format === 'table' || out.format === 'md')) out.warn(warning);
  if (exitCode !== 0) out.verdict(withVerdict(view.result.verdict, view.result.reason));
  // The result has the cause of a diagnosis, but not its next step.
  if (error !== null && (isOfStep || error.isDiagnosed || !(isListed && view.result.verdict === 'failed'))) out.failure(error);
  // Writes may have failed, or the leader may have ended during the last load, without an error that has ended the run.
  const mayBeBroken = error === null && (view.result.verdict === 'failed' || remarks.length > 0);
  if (mayBeBroken && context.usedCluster !== null && !context.signal.aborted) await noteFailingWrites(context, context.usedCluster);
  if (options.openReport && view.hasReport) await openPage(context, reportPath(view.folder));
  return exitCode;
}
