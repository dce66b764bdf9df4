/**
 * Writes the run folder: created before the run, extended after each step, and completed with the outcome. layout.ts
 * describes its files.
 */

import { viewOf } from '../../cluster/drivers/select-driver.ts';
import { loadState } from '../../cluster/state/state-file.ts';
import { environmentOf } from '../../io/installation.ts';
import { type Distribution, formatDistribution } from '../../lib/distribution.ts';
import type { RunResult } from '../analysis/schemas/result-schema.ts';
import { hasMeasurements } from '../analysis/verdict/run-verdict.ts';
import type { StepData } from '../execute/execute-plan.ts';
import type { ExperimentPlan } from '../plan/plan.ts';
import type { ReportInput } from '../report/input.ts';
import { removeLatest } from './latest.ts';
import { openRun, RUN_FILES, RUN_FORMAT, type RunDirectory } from './layout.ts';
import { requireNoUserFilesReplaced } from './overwrite-guard.ts';
import { RUNS } from './reader.ts';

export interface RunFolder extends Pick<ReportInput, 'startedAt' | 'environment' | 'command'> {
  readonly run: RunDirectory;
  /** Writes the result and the outcome, and lets `runs/latest` point to this folder, unless nothing was measured. */
  finish(
    result: RunResult,
    isInterrupted: boolean,
    more: { readonly exit_code: number; readonly error: object | null; readonly remarks: readonly string[] },
  ): Promise<void>;
  /** Writes why the run ended before it had a result. */
  fail(error: unknown, isInterrupted: boolean): Promise<void>;
}

type RunEnding = 'running' | 'complete' | 'interrupted' | 'failed';

export interface FolderOptions {
  /** The directory for the run; by default a new one below `runs/`. */
  readonly out?: string | undefined;
  /** The planned number of runs, if this run is one of a series. */
  readonly runsOfSeries?: number | undefined;
}

/** Creates the folder. Throws `io` if this is not possible. */
export async function openFolder(plan: ExperimentPlan, { out, runsOfSeries }: FolderOptions, command: string): Promise<RunFolder> {
  const now = new Date();
  const startedAt = now.toISOString();
  if (out !== undefined) requireNoUserFilesReplaced(out);
  // An earlier run of the same command may have set the link.
  else await removeLatest(RUNS);
  const run = await openRun({ root: RUNS, out: out ?? null, name: plan.name, now });
  const environment = environmentOf();
  const writeOutcome = (ending: RunEnding, more: object = {}) =>
    run.writeJson(RUN_FILES.outcome, {
      format: RUN_FORMAT,
      ending,
      command,
      runs: runsOfSeries,
      started_at: startedAt,
      error: null,
      ...more,
    });
  await run.writeJson(RUN_FILES.spec, withPlainMaps(plan));
  await run.writeJson(RUN_FILES.environment, environment);
  // If the process is killed, the outcome stays `running`.
  await writeOutcome('running');
  return {
    run,
    startedAt,
    environment,
    command,
    finish: async (result, isInterrupted, more) => {
      await writeSummary(run, result);
      const ending = more.error === null ? 'complete' : 'failed';
      await writeOutcome(isInterrupted ? 'interrupted' : ending, { ended_at: new Date().toISOString(), ...more });
      if (hasMeasurements(result)) await run.finish();
    },
    fail: async (error, isInterrupted) => {
      const message = error instanceof Error ? error.message : String(error);
      await writeOutcome(isInterrupted ? 'interrupted' : 'failed', { ended_at: new Date().toISOString(), error: { message } });
    },
  };
}

/** Appends the raw data of a step and writes the result so far, so that nothing is lost if the run is killed. */
export async function keepStep(run: RunDirectory, data: StepData, resultSoFar: RunResult): Promise<void> {
  const { row, samples = [], trace = [], lag = [], staleReads = [], trials = [] } = data;
  if (samples.length > 0) await run.appendRows(RUN_FILES.samples, withRow(row, samples));
  if (trace.length > 0) await run.appendRows(RUN_FILES.trace, withRow(row, trace));
  if (lag.length > 0) await run.appendRows(RUN_FILES.lag, withRow(row, lag));
  if (staleReads.length > 0) await run.appendRows(RUN_FILES.staleReads, withRow(row, staleReads));
  if (trials.length > 0) await run.appendRows(RUN_FILES.trials, trials);
  await writeSummary(run, resultSoFar);
}

/** Leaves out the facts, which are derived again when the run is opened. */
export function writeSummary(run: RunDirectory, { facts: _, ...stored }: RunResult): Promise<void> {
  return run.writeJson(RUN_FILES.summary, stored);
}

/** This is a generator, so that a million samples are not copied in memory. */
function* withRow(row: string, items: readonly object[]): Generator<object> {
  for (const item of items) yield { row, ...item };
}

/**
 * How much of each node's log is kept: the last lines, and of these at most this many bytes. A node with a problem may repeat the same
 * message without end.
 */
const LOG = { lines: 20_000, bytes: 2 * 1024 * 1024 };

/** Copies the nodes' logs into the run folder, because they are removed with the cluster. Throws KvctlError. */
export async function keepNodeLogs(name: string, run: RunDirectory): Promise<void> {
  const state = loadState(name);
  const ids = state.nodes.map(({ id }) => id);
  const { tails } = await (await viewOf(state)).logs(state, ids, LOG.lines);
  for (const [index, id] of ids.entries()) {
    const lines = (tails[index] ?? []).map(({ text }) => text);
    await run.write(`logs/${id}.log`, lastLinesWithin(lines, LOG.bytes));
  }
}

/** Returns as many whole lines from the end as fit into `maxBytes`. */
export function lastLinesWithin(lines: readonly string[], maxBytes: number): string {
  let bytes = 0;
  let first = lines.length;
  while (first > 0) {
    bytes += Buffer.byteLength(lines[first - 1] ?? '') + 1;
    if (bytes > maxBytes) break;
    first -= 1;
  }
  return lines
    .slice(first)
    .map((line) => `${line}\n`)
    .join('');
}

/** Converts maps of delays by node into plain objects, because JSON cannot represent maps. */
function withPlainMaps(spec: object): object {
  return JSON.parse(JSON.stringify(spec, (_name, value: unknown) => (value instanceof Map ? formatDelaysByNode(value) : value))) as object;
}

function formatDelaysByNode(delays: ReadonlyMap<string, Distribution>): Readonly<Record<string, string>> {
  return Object.fromEntries([...delays].map(([id, delay]) => [id, formatDistribution(delay)]));
}
