/**
 * Reads the result of a folder: one run, or the runs of a series. contents.ts decides which of the two it is.
 *
 * The runs of a series are numbered from 1.
 */

import { existsSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { list } from '../../lib/text.ts';
import { differencesWithin } from '../analysis/compare/conditions.ts';
import type { RunKind } from '../report/kinds/run-kind.ts';
import { contentsOf, currentSeries, type FoundRun, type FoundSeries, seriesFolderOf } from './contents.ts';
import { RUN_FILES } from './layout.ts';
import { hasSeriesReport } from './overwrite-guard.ts';
import { readRun, type SavedRun, unreadableRunError } from './reader.ts';

export interface SavedResult {
  readonly dir: string;
  readonly kind: 'run' | 'series';
  readonly runs: readonly [SavedRun, ...SavedRun[]];
  /** The value of `--runs`. It is higher than the length of `runs` if a series ended early. */
  readonly plannedRuns: number;
  /** For directories that the user has numbered, the first number that is missing, such as 3 for 1, 2 and 4; otherwise null. */
  readonly missingNumber: number | null;
  /** The series to which a single run belongs. Its `dir` is null if no folder stands for it. */
  readonly partOf: { readonly dir: string | null; readonly plannedRuns: number } | null;
  /** Messages for people about incomplete data. */
  readonly remarks: readonly string[];
}

/** Throws `io`. */
export async function readResult(dir: string, kinds: readonly RunKind[]): Promise<SavedResult> {
  const contents = await contentsOf(dir);
  const series = currentSeries(contents);
  if (contents.run === null && series === null && hasSeriesReport(dir))
    throw unreadableRunError(dir, `${dir} has the report of a series, but not its runs: copy the folder with its numbered directories`);
  const result = series === null ? await readSingleRun(dir, kinds) : await readSeries(dir, series, kinds);
  if (contents.run === null || contents.series === null) return result;
  const ignored = series === null ? 'numbered runs, which are' : 'an earlier single run, which is';
  return withRemark(result, `${dir} also has ${ignored} left out`);
}

/**
 * Like `readResult`, but if the folder has both a run and a series, and the newer one has measured nothing, it reads the earlier one. Use it
 * only to show a result: a comparison with the earlier one would pass although the last measurement has failed.
 */
export async function readLastMeasured(dir: string, kinds: readonly RunKind[]): Promise<SavedResult> {
  const contents = await contentsOf(dir);
  const { run, series } = contents;
  if (run === null || series === null) return readResult(dir, kinds);
  if (currentSeries(contents) === null) {
    if (hasResults(run)) return readResult(dir, kinds);
    return withRemark(await readSeries(dir, series, kinds), `the last run in ${dir} has no results, so this is the earlier series`);
  }
  if (series.runs.values().some(hasRequests)) return readResult(dir, kinds);
  return withRemark(await readSingleRun(dir, kinds), `the series in ${dir} has no results, so this is the earlier run`);
}

function withRemark(result: SavedResult, remark: string): SavedResult {
  return { ...result, remarks: [remark, ...result.remarks] };
}

export function isComplete({ runs, plannedRuns, missingNumber }: SavedResult): boolean {
  return runs.length === plannedRuns && missingNumber === null && runs.every(({ ending }) => ending === 'complete');
}

async function readSingleRun(dir: string, kinds: readonly RunKind[]): Promise<SavedResult> {
  const run = await readRun(dir, kinds);
  const { runsOfSeries } = run;
  const partOf = runsOfSeries === undefined ? null : { dir: await seriesFolderOf(dir), plannedRuns: runsOfSeries };
  return { dir, kind: 'run', runs: [run], plannedRuns: 1, missingNumber: null, partOf, remarks: run.remarks };
}

async function readSeries(dir: string, series: FoundSeries, kinds: readonly RunKind[]): Promise<SavedResult> {
  const { runs: found, lastNumber, plannedRuns, missingNumber, listed } = series;
  const [anyRun] = found.values();
  if (anyRun === undefined) throw missingRunsError(dir, listed);
  const measured = [...found].filter(([, run]) => hasResults(run));
  const plannedDirs = measured.filter(([number]) => number <= lastNumber).map(([, run]) => run.dir);
  // If no planned run has results, another run is read. Unless that has results, `readRun` throws the error that says so.
  const [firstDir = anyRun.dir, ...laterDirs] = plannedDirs;
  const runs: [SavedRun, ...SavedRun[]] = [await readRun(firstDir, kinds)];
  for (const laterDir of laterDirs) runs.push(await readRun(laterDir, kinds));
  const remarksOfRuns = runs.flatMap((run) => run.remarks.map((remark) => `${run.dir}: ${remark}`));
  // Runs above `lastNumber` are left over from an earlier, longer series in the same folder.
  const surplus = measured.filter(([number, run]) => number > lastNumber && run.dir !== firstDir);
  const leftOut = surplus.map(([number]) => `run ${number} is left out, because only ${plannedRuns} runs were planned`);
  const remarks = [...remarksOfRuns, ...leftOut, ...conditionRemarks(runs)];
  return { dir, kind: 'series', runs, plannedRuns, missingNumber, partOf: null, remarks };
}

function hasResults({ dir }: FoundRun): boolean {
  return existsSync(join(dir, RUN_FILES.summary));
}

function hasRequests({ dir }: FoundRun): boolean {
  return (statSync(join(dir, RUN_FILES.samples), { throwIfNoEntry: false })?.size ?? 0) > 0;
}

function conditionRemarks(runs: readonly SavedRun[]): string[] {
  const differences = differencesWithin(runs.map(({ result }) => result));
  return differences.length === 0 ? [] : [`the runs are pooled, although they differ in ${list(differences)}`];
}

function missingRunsError(dir: string, listed: readonly string[]): Error {
  const names = list(listed.map((folder) => basename(folder)));
  const advice = `copy ${names} beside it, or measure with --out DIR, which keeps the runs in the folder`;
  return unreadableRunError(dir, `${dir} is the folder of a series, but its runs are missing: ${advice}`);
}
