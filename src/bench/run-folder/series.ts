/** Reads the folder of `--runs N --out FOLDER`, which has the runs in the directories 1 to N. */
import { existsSync, readdirSync } from 'node:fs';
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

/** The folder of a single run is a series of one. */
export async function readSeries(dir: string): Promise<Series> {
  const numbers = isRun(dir) ? [] : runNumbersIn(dir);
  if (numbers.length === 0) {
    const run = await readRun(dir);
    return { dir, runs: [run], plannedRuns: 1, remarks: run.remarks };
  }
  const dirOf = (number: number): string => join(dir, `${number}`);
  // If no run has results, reading the first one says so.
  const [firstNumber = Math.min(...numbers), ...laterNumbers] = numbers.filter((number) => hasResults(dirOf(number)));
  const first = await readRun(dirOf(firstNumber));
  // Older versions did not store the number of runs.
  const plannedRuns = first.runsOfSeries ?? Math.max(...numbers);
  const runs: [SavedRun, ...SavedRun[]] = [first];
  const leftOut: string[] = [];
  for (const number of laterNumbers) {
    if (number > plannedRuns) leftOut.push(`run ${number} is left out, because only ${plannedRuns} runs were planned`);
    else runs.push(await readRun(dirOf(number)));
  }
  const remarks = runs.flatMap((run) => run.remarks.map((remark) => `${run.dir}: ${remark}`));
  return { dir, runs, plannedRuns, remarks: [...remarks, ...leftOut] };
}

export function isComplete({ runs, plannedRuns }: Series): boolean {
  return runs.length === plannedRuns && runs.every(({ ending }) => ending === 'complete');
}

/** Returns the numbers in ascending order; none if the directory cannot be listed. */
function runNumbersIn(dir: string): number[] {
  try {
    const names = readdirSync(dir).filter((name) => /^[1-9]\d{0,5}$/.test(name) && isRun(join(dir, name)));
    return names.map(Number).sort((a, b) => a - b);
  } catch {
    return [];
  }
}

function hasResults(dir: string): boolean {
  return existsSync(join(dir, RUN_FILES.summary));
}

export function isRun(dir: string): boolean {
  return existsSync(join(dir, RUN_FILES.outcome));
}
