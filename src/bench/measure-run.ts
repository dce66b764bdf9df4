/**
 * Carries out a plan: opens the run folder, runs the steps (execute/execute-plan.ts), stores their results, and draws the report. The caller shows
 * the progress and prints the result.
 */

import { leftOverNames } from '../cluster/state/state-file.ts';
import { nodeEntry } from '../io/installation.ts';
import type { ProgressOutput } from '../io/progress.ts';
import { EXIT, type KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { Sample } from '../store/client/sample.ts';
import { type ExecuteOptions, executePlan, type PlanOutcome, type StepData, type Testbed } from './execute/execute-plan.ts';
import { addTradeoffs } from './measure/add-tradeoffs.ts';
import type { RunResult } from './measure/result-schema.ts';
import { hasFindings } from './measure/run-verdict.ts';
import { clusterAfter, type ExperimentPlan } from './plan/plan.ts';
import { withHeadline } from './report/report.ts';
import { RUN_FILES } from './run-folder/layout.ts';
import { writeReport } from './run-folder/write-report.ts';
import { keepNodeLogs, keepStep, openFolder, type RunFolder } from './run-folder/writer.ts';
import { type OpenOptions, startTemporaryCluster } from './testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from './testbeds/cluster/testbed.ts';

/** Where a run reports what it does. */
export interface ExperimentHooks {
  readonly onEvent: NonNullable<ExecuteOptions['onEvent']>;
  /** Reports what happens while the cluster starts. */
  readonly onClusterStep: (text: string) => void;
}

/** A run gets these from the command that started it. */
export interface RunContext {
  readonly out: Pick<ProgressOutput, 'note' | 'warn'>;
  /** Starts the run, and shows its progress until it has ended. */
  readonly show: (plan: ExperimentPlan, start: (hooks: ExperimentHooks) => Promise<PlanOutcome>) => Promise<PlanOutcome>;
  /** The command line that repeats the run with the same delays. */
  readonly command: string;
  /** True if the tables in the Markdown are to have all their columns. */
  readonly isWide: boolean;
  readonly signal: AbortSignal;
}

export interface MeasureOptions {
  readonly plan: ExperimentPlan;
  /** The plan in words, one line per fact. */
  readonly description: readonly string[];
  /** Opens what the plan runs on; by default a temporary cluster. */
  readonly open?: (plan: ExperimentPlan, options: OpenOptions) => Promise<Testbed>;
  /** How long nodes may take to be ready, in ms. */
  readonly waitTimeout?: number | undefined;
  /** The directory for the run; by default a new one below `runs/`. */
  readonly out?: string | undefined;
  /** False if only the data is to be kept. */
  readonly report?: boolean | undefined;
}

/** A run whose folder is complete. */
export interface MeasuredRun {
  readonly result: RunResult;
  /** Absolute path of the run folder. */
  readonly folder: string;
  readonly hasReport: boolean;
  readonly exitCode: number;
  /** The error that ended the run early; null if none did, or if the user ended it. */
  readonly error: KvctlError | null;
}

/** Throws the errors of starting a cluster, and `io` if the results cannot be stored. */
export async function measureRun(options: MeasureOptions, context: RunContext): Promise<MeasuredRun> {
  const { out } = context;
  const { plan } = options;
  for (const name of leftOverNames()) {
    // Such a cluster still uses the processors, which disturbs the measurement.
    out.warn(`cluster "${name}" is left over from a run that was killed: ${suggest('down --purge', ` -n ${name}`)} removes it`);
  }
  const folder = await openFolder(plan, options.out, context.command);
  out.note(options.description.join('\n'));
  const { outcome, samples } = await executeInFolder(context, options, folder);
  const { error, remarks } = outcome;
  const exitCode = outcome.isInterrupted ? EXIT.interrupted : exitCodeOf(outcome.result, error);
  // The result is stored before anything is drawn, because drawing may fail.
  await folder.finish(outcome.result, outcome.isInterrupted, { exit_code: exitCode, error: error?.toBody() ?? null, remarks });
  const isWanted = options.report !== false && hasFindings(outcome.result);
  const { result, failures, hasReport } = isWanted
    ? await drawReport(context, folder, { result: outcome.result, samples })
    : { result: outcome.result, failures: [], hasReport: false };
  for (const remark of [...remarks, ...failures]) out.warn(remark);
  return { result, folder: folder.run.dir, hasReport, exitCode, error };
}

/** Writes the report, and the result once more with the names of its charts. If this fails, the run still has its result. */
async function drawReport(
  { isWide }: RunContext,
  folder: RunFolder,
  { result, samples }: Pick<PlanOutcome, 'result'> & Pick<ExecutedPlan, 'samples'>,
) {
  try {
    const written = await writeReport(folder.run, { ...folder, result }, samples, isWide);
    await folder.run.writeJson(RUN_FILES.summary, written.result);
    return { ...written, hasReport: true };
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { result, failures: [`the report was not written: ${why}`], hasReport: false };
  }
}

/** Returns the exit code of a verdict. If an error ended the run, the exit code is that of the error. */
export function exitCodeOf({ verdict }: Pick<RunResult, 'verdict'>, error: Pick<KvctlError, 'exitCode'> | null): number {
  return verdict === 'failed' ? (error?.exitCode ?? EXIT.error) : EXIT[verdict];
}

interface ExecutedPlan {
  readonly outcome: PlanOutcome;
  readonly samples: ReadonlyMap<string, readonly Sample[]>;
}

/** Executes the plan. If it throws, nothing was measured, and the run folder says why. */
async function executeInFolder({ show, signal }: RunContext, options: MeasureOptions, folder: RunFolder): Promise<ExecutedPlan> {
  const { plan, waitTimeout, open = openTemporaryCluster } = options;
  const samples = new Map<string, readonly Sample[]>();
  const keep = async (data: StepData, soFar: RunResult) => {
    await keepStep(folder.run, data, soFar);
    if (data.samples !== undefined) samples.set(data.row, data.samples);
  };
  const keepLogs = (name: string) => keepNodeLogs(name, folder.run);
  try {
    const outcome = await show(plan, async ({ onEvent, onClusterStep }) => {
      const testbed = await open(plan, { signal, waitTimeoutMs: waitTimeout, onStep: onClusterStep, entry: nodeEntry() });
      return executePlan(plan, testbed, { signal, folder: folder.run.dir, onEvent, keep, keepLogs });
    });
    return { outcome: { ...outcome, result: withHeadline(addTradeoffs(outcome.result, samples)) }, samples };
  } catch (error) {
    await folder.fail(error, signal.aborted);
    throw error;
  }
}

async function openTemporaryCluster(plan: ExperimentPlan, options: OpenOptions): Promise<Testbed> {
  const { testbed } = plan;
  if (testbed.kind !== 'temporary') throw new Error(`a plan for a ${testbed.kind} testbed needs the option \`open\``);
  return ClusterTestbed.open(plan, (rebuild) =>
    startTemporaryCluster(rebuild === null ? testbed.spec : clusterAfter(testbed.spec, rebuild), options),
  );
}
