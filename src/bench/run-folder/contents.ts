/**
 * Finds out what a folder contains, without reading any measurements. Every command that reads or guards a folder begins here.
 *
 * The folder of a run has an outcome.json. With `--out`, the runs of a series are the subdirectories 1 to N. Otherwise they are folders
 * beside it, which its series.json names. If `--out` was used for both a run and a series, the folder stands for the newer one.
 */

import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { RUN_FILES } from './layout.ts';
import { readDocument } from './reader.ts';

export const SERIES_FILE = 'series.json';
const seriesSchema = z.object({ runs: z.array(z.string().regex(/^[^/\\.][^/\\]*$/, 'expected the name of a directory')).min(1) });

/** The few fields of outcome.json that a list of runs needs. They can also be read from a run whose format this version refuses. */
const outcomeSchema = z.object({
  started_at: z.string(),
  ending: z.string(),
  exit_code: z.number().nullish(),
  command: z.string(),
  runs: z.int().min(1).optional(),
});

export interface FoundRun {
  readonly dir: string;
  /** Null if it cannot be read. */
  readonly outcome: z.infer<typeof outcomeSchema> | null;
}

export interface FoundSeries {
  /** The runs that exist, by their numbers, in ascending order. Those above `lastNumber` are left from a longer series. */
  readonly runs: ReadonlyMap<number, FoundRun>;
  /** The number of the last run that belongs to the series. */
  readonly lastNumber: number;
  /** The value of `--runs`. If no run has recorded it, as when the user has numbered the directories, the number of runs that exist. */
  readonly plannedRuns: number;
  /** For directories that the user has numbered, the first number that is missing, such as 3 for 1, 2 and 4; otherwise null. */
  readonly missingNumber: number | null;
  /** The folders that series.json names; none if the series contains its runs. */
  readonly listed: readonly string[];
}

export interface FolderContents {
  readonly run: FoundRun | null;
  readonly series: FoundSeries | null;
}

/** Throws `io` for a damaged series.json. A directory that cannot be listed contains nothing. */
export async function contentsOf(dir: string): Promise<FolderContents> {
  return { run: await runIn(dir), series: await seriesIn(dir) };
}

/** Returns the series that the folder stands for; null if it has none, or a newer run. */
export function currentSeries({ run, series }: FolderContents): FoundSeries | null {
  if (run === null || series === null) return series;
  const runStartedAt = run.outcome?.started_at;
  // Only the run of a series records `runs`, the value of `--runs`. A numbered directory without it may be a single run that the user has
  // put there.
  const isNewer = ({ outcome }: FoundRun): boolean =>
    outcome?.runs !== undefined && runStartedAt !== undefined && outcome.started_at > runStartedAt;
  return series.runs.values().some(isNewer) ? series : null;
}

/** Returns the folder that stands for the series of this run: the one around it, or one beside it. Null if there is none. */
export async function seriesFolderOf(runDir: string): Promise<string | null> {
  const parent = dirname(runDir);
  const beside = (await namesIn(parent)).map((name) => join(parent, name)).filter((dir) => existsSync(join(dir, SERIES_FILE)));
  for (const dir of [parent, ...beside]) {
    const series = await contentsOf(dir).then(currentSeries, () => null);
    if (series?.runs.values().some((run) => run.dir === runDir)) return dir;
  }
  return null;
}

export function isRun(dir: string): boolean {
  return existsSync(join(dir, RUN_FILES.outcome));
}

export async function runIn(dir: string): Promise<FoundRun | null> {
  if (!isRun(dir)) return null;
  return { dir, outcome: await readDocument(dir, RUN_FILES.outcome, outcomeSchema).catch(() => null) };
}

/** Looks for numbered runs inside the folder first. Only if there are none, it looks for the runs beside it that series.json names. */
async function seriesIn(dir: string): Promise<FoundSeries | null> {
  const numbers = (await namesIn(dir)).filter((name) => /^[1-9]\d{0,5}$/.test(name)).map(Number);
  const folders = numbers.sort((a, b) => a - b).map((number) => [number, join(dir, `${number}`)] as const);
  const inside = await runsAt(folders);
  if (inside.size > 0) return numberedSeries(inside);
  if (!existsSync(join(dir, SERIES_FILE))) return null;
  const { runs: names } = await readDocument(dir, SERIES_FILE, seriesSchema);
  const listed = names.map((name) => join(dir, '..', name));
  const beside = await runsAt(listed.map((folder, index) => [index + 1, folder]));
  return plannedSeries(beside, recordedRunCount(beside) ?? listed.length, listed);
}

function plannedSeries(runs: FoundSeries['runs'], plannedRuns: number, listed: readonly string[]): FoundSeries {
  return { runs, lastNumber: plannedRuns, plannedRuns, missingNumber: null, listed };
}

/** Describes a series whose runs are its subdirectories. If they have not recorded `--runs`, their numbers show its length. */
function numberedSeries(runs: FoundSeries['runs']): FoundSeries {
  const plannedRuns = recordedRunCount(runs);
  if (plannedRuns !== undefined) return plannedSeries(runs, plannedRuns, []);
  const numbers = [...runs.keys()];
  const gap = numbers.findIndex((number, index) => number !== index + 1);
  return { runs, lastNumber: Math.max(...numbers), plannedRuns: runs.size, missingNumber: gap === -1 ? null : gap + 1, listed: [] };
}

async function runsAt(folders: readonly (readonly [number: number, dir: string])[]): Promise<Map<number, FoundRun>> {
  const runs = new Map<number, FoundRun>();
  for (const [number, dir] of folders) {
    const run = await runIn(dir);
    if (run !== null) runs.set(number, run);
  }
  return runs;
}

/** Returns the value of `--runs` as the first readable run has recorded it. */
function recordedRunCount(runs: FoundSeries['runs']): number | undefined {
  return runs.values().find(({ outcome }) => outcome !== null)?.outcome?.runs;
}

function namesIn(dir: string): Promise<string[]> {
  return readdir(dir).catch(() => []);
}
