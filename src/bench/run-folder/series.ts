/**
 * Reads the folder of `--runs N`. With `--out`, it has the runs in the directories 1 to N. Otherwise the runs are beside it, and its
 * series.json names them.
 */

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { RUN_FILES } from './layout.ts';
import { readDocument, readRun, type SavedRun } from './reader.ts';

export interface Series {
  readonly dir: string;
  readonly runs: readonly [SavedRun, ...SavedRun[]];
  /** More than `runs` has if the series ended early. */
  readonly plannedRuns: number;
  /** Messages for people about incomplete data. */
  readonly remarks: readonly string[];
}

export const SERIES_FILE = 'series.json';
const seriesSchema = z.object({ runs: z.array(z.string().regex(/^[^/\\.][^/\\]*$/, 'expected the name of a directory')).min(1) });

export function isSeries(dir: string): boolean {
  return !isRun(dir) && (runNumbersIn(dir).length > 0 || existsSync(join(dir, SERIES_FILE)));
}

/** The folder of a single run is a series of one. */
export async function readSeries(dir: string): Promise<Series> {
  if (!isSeries(dir)) {
    const run = await readRun(dir);
    return { dir, runs: [run], plannedRuns: 1, remarks: run.remarks };
  }
  const folders = await runFoldersOf(dir);
  const numbers = [...folders.keys()];
  const dirOf = (number: number): string => folders.get(number) as string;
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

/** Returns the folders by the numbers of their runs. */
async function runFoldersOf(dir: string): Promise<ReadonlyMap<number, string>> {
  const numbers = runNumbersIn(dir);
  if (numbers.length > 0) return new Map(numbers.map((number) => [number, join(dir, `${number}`)]));
  const { runs } = await readDocument(dir, SERIES_FILE, seriesSchema);
  return new Map(runs.map((name, index) => [index + 1, join(dir, '..', name)]));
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
