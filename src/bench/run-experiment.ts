/** Takes a run from its plan to its report. The caller observes the progress, and prints the result. */

import type { Engines } from '../cluster/drivers/engines.ts';
import { leftOverNames } from '../cluster/state/state-file.ts';
import { nodeEntry } from '../io/installation.ts';
import type { ProgressOutput } from '../io/progress.ts';
import { EXIT, type KvctlError } from '../lib/errors.ts';
import { suggest } from '../lib/suggested-command.ts';
import type { Sample } from '../store/client/sample.ts';
import { addAwayFollowers } from './analysis/followers/away-followers.ts';
import type { LagSample } from './analysis/followers/lag.ts';
import { addTradeoffs } from './analysis/quorums/add-tradeoffs.ts';
import type { RunResult } from './analysis/schemas/result-schema.ts';
import { addTimelines } from './analysis/timeline.ts';
import { hasMeasurements, withLateInterrupt } from './analysis/verdict/run-verdict.ts';
import { type ExecuteOptions, type ExperimentEvent, executePlan, type PlanOutcome, type Testbed } from './execute/execute-plan.ts';
import { requireHostSupport } from './execute/host-support.ts';
import { clusterAfter, type ExperimentPlan, isOnCluster } from './plan/plan.ts';
import { type RunKind, withFacts } from './report/kinds/run-kind.ts';
import { withHeadline } from './report/report.ts';
import { type WrittenReport, writeReport } from './run-folder/write-report.ts';
import { type FolderOptions, keepNodeLogs, keepStep, openFolder, type RunFolder, writeSummary } from './run-folder/writer.ts';
import { type OpenOptions, startTemporaryCluster } from './testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from './testbeds/cluster/testbed.ts';

/** Receives the progress of a run, and has no influence on it. */
export interface RunObserver {
  onStart(plan: ExperimentPlan): void;
  onEvent(event: ExperimentEvent): void;
  /** `failed`: the testbed was not opened, or not left as it was found. Resolves when the observer has shown that. */
  onEnd(status: 'done' | 'failed'): Promise<void>;
  /** Runs `write`, which writes the report and returns null if that fails. The observer can show the progress meanwhile. */
  whileReporting<Report>(write: () => Promise<Report | null>): Promise<Report | null>;
}

/** A run gets these from the command that started it. */
export interface RunContext {
  readonly out: Pick<ProgressOutput, 'note' | 'warn'>;
  readonly observer: RunObserver;
  /** Receives each message about something that could not be restored or removed. By default, it is a warning at once. */
  readonly onRemark?: (text: string) => void;
  /** The command line that repeats the run with the same delays. */
  readonly command: string;
  /** True if the tables in the Markdown are to have all their columns. */
  readonly isWide: boolean;
  readonly engines: Engines;
  readonly signal: AbortSignal;
}

export interface Experiment extends FolderOptions {
  readonly plan: ExperimentPlan;
  /** The plan in words, one line per fact; none in a series, which prints its plan once. */
  readonly description: readonly string[];
  /** Opens what the plan runs on; by default a temporary cluster. */
  readonly openTestbed?: ((plan: ExperimentPlan, options: OpenOptions) => Promise<Testbed>) | undefined;
  /** The kind of the run, if an extension provides the testbed. */
  readonly runKind?: RunKind | undefined;
  /** How long nodes may take to be ready, in ms. */
  readonly waitTimeout?: number | undefined;
  /** False if only the data is to be kept. */
  readonly report?: boolean | undefined;
}

/** A run whose folder is complete. */
export interface FinishedRun {
  readonly about: Pick<RunFolder, 'startedAt' | 'environment' | 'command'>;
  readonly result: RunResult;
  readonly runKind: RunKind | undefined;
  /** Absolute path of the run folder. */
  readonly folder: string;
  readonly hasReport: boolean;
  readonly plot: WrittenReport['plot'];
  readonly exitCode: number;
  /** The error that ended the run early; null if none did, or if the user ended it. */
  readonly error: KvctlError | null;
}

/** The samples by the name of their row, and the polls of the lag by the name of their load. */
interface RawData {
  readonly samples: Map<string, readonly Sample[]>;
  readonly lag: Map<string, readonly LagSample[]>;
}

/** Throws the errors of starting a cluster, and `io` if the results cannot be stored. */
export async function runExperiment(experiment: Experiment, context: RunContext): Promise<FinishedRun> {
  const { plan, runKind, openTestbed = openTemporaryTestbed, waitTimeout: waitTimeoutMs } = experiment;
  const { out, observer, signal, onRemark = (text) => out.warn(text) } = context;
  requireHostSupport(plan);
  warnOfLeftOverClusters(out);
  const folder = await openFolder(plan, experiment, context.command);
  if (experiment.description.length > 0) out.note(experiment.description.join('\n'));

  const raw: RawData = { samples: new Map(), lag: new Map() };
  const onEvent = (event: ExperimentEvent): void => observer.onEvent(event);
  const onStep = (text: string): void => onEvent({ kind: 'opening', text });
  let outcome: PlanOutcome;
  observer.onStart(plan);
  try {
    const testbed = await openTestbed(plan, { engines: context.engines, signal, waitTimeoutMs, onStep, entry: nodeEntry() });
    outcome = await executePlan(plan, testbed, { signal, onEvent, ...storageIn(folder, raw) });
  } catch (error) {
    await observer.onEnd('failed');
    await folder.fail(error, signal.aborted);
    throw error;
  }
  const { error, remarks, isInterrupted } = outcome;
  // On a cluster, each remark names something that could not be restored or removed, so the progress ends as failed.
  await observer.onEnd(isOnCluster(plan) && remarks.length > 0 ? 'failed' : 'done');

  for (const remark of remarks) onRemark(remark);
  const storeAndReport = async (concluded: RunResult): Promise<FinishedRun> => {
    const result = withHeadline(concluded, runKind);
    const exitCode = exitCodeOf(result, error);
    // The result is stored before anything is drawn, because drawing may fail.
    await folder.finish(result, isInterrupted, { exit_code: exitCode, error: error?.toBody() ?? null, remarks });
    const wantsReport = experiment.report !== false && hasMeasurements(result);
    const report = wantsReport ? await observer.whileReporting(() => tryWriteReport(context, folder, { result, runKind }, raw)) : null;
    return {
      about: folder,
      runKind,
      result: report?.result ?? result,
      plot: report?.plot ?? null,
      folder: folder.run.dir,
      hasReport: report !== null,
      exitCode,
      error,
    };
  };
  // The analysis notes which followers were down, compares the quorums, and divides each load into phases at its events.
  const withTradeoffs = addTradeoffs(addAwayFollowers(withFacts(outcome.result, runKind)), raw.samples);
  const analysed = addTimelines(withTradeoffs, raw.samples, raw.lag);
  const finished = await storeAndReport(analysed);
  // If the user pressed Ctrl-C after the last step, as while the report was drawn, the exit code must still say so. The result is then
  // stored again, so that the files agree with the exit code. The stored ending is not `interrupted`, because all steps have run.
  const wasInterruptedLate = signal.aborted && !isInterrupted;
  return wasInterruptedLate ? storeAndReport(withLateInterrupt(analysed)) : finished;
}

/** The temporary cluster of a killed run still uses the processors, which disturbs the measurement. */
function warnOfLeftOverClusters(out: RunContext['out']): void {
  for (const name of leftOverNames())
    out.warn(`cluster "${name}" is left over from a run that was killed: ${suggest('down --purge', ` -n ${name}`)} removes it`);
}

/** Stores the raw data of each step in the run folder, and collects the samples for the analysis. */
function storageIn({ run }: RunFolder, { samples, lag }: RawData): Pick<ExecuteOptions, 'folder' | 'keep' | 'keepLogs'> {
  return {
    folder: run.dir,
    keep: async (data, resultSoFar) => {
      await keepStep(run, data, resultSoFar);
      if (data.samples !== undefined) samples.set(data.row, data.samples);
      if (data.lag !== undefined) lag.set(data.row, data.lag);
    },
    keepLogs: (cluster) => keepNodeLogs(cluster, run),
  };
}

/** Writes the report, and stores the result with the names of its charts. After a failure, warns and returns null. */
async function tryWriteReport(
  { out, isWide }: RunContext,
  folder: RunFolder,
  finished: Pick<FinishedRun, 'result' | 'runKind'>,
  { samples, lag }: RawData,
): Promise<WrittenReport | null> {
  try {
    const written = await writeReport(folder.run, { ...folder, ...finished, lag }, samples, isWide);
    await writeSummary(folder.run, written.result);
    for (const failure of written.failures) out.warn(failure);
    return written;
  } catch (error) {
    out.warn(`the report was not written: ${error instanceof Error ? error.message : String(error)}`);
    return null;
  }
}

/** Returns the exit code of a verdict. If an error ended the run, the exit code is that of the error. */
export function exitCodeOf({ verdict }: Pick<RunResult, 'verdict'>, error: Pick<KvctlError, 'exitCode'> | null): number {
  return verdict === 'failed' ? (error?.exitCode ?? EXIT.error) : EXIT[verdict];
}

async function openTemporaryTestbed(plan: ExperimentPlan, options: OpenOptions): Promise<Testbed> {
  const { testbed } = plan;
  if (testbed.kind !== 'temporary') throw new Error(`a plan for a ${testbed.kind} testbed needs the option \`openTestbed\``);
  // `rebuild` is null for the first cluster. Later, it is a step that replaces the cluster, for example with one of another store.
  return ClusterTestbed.open(plan, (rebuild) =>
    startTemporaryCluster(rebuild === null ? testbed.spec : clusterAfter(testbed.spec, rebuild), options),
  );
}
