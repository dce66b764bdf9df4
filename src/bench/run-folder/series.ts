/** Reads the folder of `--runs N --out FOLDER`, which has the runs in the directories 1 to N. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RUN_FILES } from './layout.ts';
import { readRun, type SavedRun } from './reader.ts';

export interface Series {
  readonly dir: string;
  readonly runs: readonly [SavedRun, ...SavedRun[]];
  /** More than `runs` has if the series ended early. */
  readonly plannedRuns: number;
  /** Messages for people about incomplete data. */
  readonly remarks: readonly string[];
}

/** Returns true for the folder of a run, or of a series. */
export function hasRuns(dir: string): boolean {
  return isRun(dir) || isRun(join(dir, '1'));
}

/** The folder of a single run is a series of one. */
export async function readSeries(dir: string): Promise<Series> {
  if (isRun(dir) || !hasRuns(dir)) {
    const run = await readRun(dir);
    return { dir, runs: [run], plannedRuns: 1, remarks: run.remarks };
  }
  const first = await readRun(join(dir, '1'));
  const runs: [SavedRun, ...SavedRun[]] = [first];
  // Older versions did not store the number of runs.
  const plannedRuns = first.runsOfSeries ?? countBegunRuns(dir);
  const hasResults = (number: number): boolean => existsSync(join(dir, `${number}`, RUN_FILES.summary));
  for (let number = 2; number <= plannedRuns && hasResults(number); number++) runs.push(await readRun(join(dir, `${number}`)));
  const remarks = runs.flatMap((run) => run.remarks.map((remark) => `${run.dir}: ${remark}`));
  return { dir, runs, plannedRuns, remarks };
}

export function isComplete({ runs, plannedRuns }: Series): boolean {
  return runs.length === plannedRuns && runs.every(({ ending }) => ending === 'complete');
}

function countBegunRuns(dir: string): number {
  let count = 0;
  while (existsSync(join(dir, `${count + 1}`))) count++;
  return count;
}

function isRun(dir: string): boolean {
  return existsSync(join(dir, RUN_FILES.outcome));
}
