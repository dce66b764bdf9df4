/**
 * Lists the runs and the series of a directory, without reading their results.
 *
 * If a folder holds both a run and a series, contents.ts decides which of them counts.
 */

import { readdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { fileError } from '../../io/file-error.ts';
import { contentsOf, currentSeries, type FoundRun, type FoundSeries, runIn } from './contents.ts';

/** A run or a series. */
export interface ListedResult {
  /** The name of its directory, which `report` and `compare` take. */
  readonly run: string;
  /** In ISO 8601; of a series, when its last run began. Null if the files cannot be read. */
  readonly started_at: string | null;
  /** `complete`, `interrupted` or `failed`; `running` also of a run that was killed; `unreadable`; `incomplete` if a series lacks runs. */
  readonly ending: string;
  /** Null until the run has ended, and for a series. */
  readonly exit_code: number | null;
  /** The command line that repeats it. */
  readonly command: string | null;
}

/** Both lists begin with the newest. */
export interface RunListing {
  /** The directories that have a run. */
  readonly runs: readonly ListedResult[];
  /** What each directory stands for: its run, or its series. */
  readonly results: readonly ListedResult[];
}

/** Lists nothing if there is no such directory. Directories without a result are left out. */
export async function listResults(root: string): Promise<RunListing> {
  const entries = await readdir(root, { withFileTypes: true }).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return [];
    throw fileError(`expected to list the runs in ${root}`, error);
  });
  const folders = await Promise.all(entries.filter((entry) => entry.isDirectory()).map(({ name }) => listFolder(join(root, name))));
  const series = folders.flatMap((folder) => folder.series ?? []);
  const singleRuns = folders.flatMap((folder) => (folder.series === null ? (folder.run ?? []) : []));
  // The sort is stable, so a series precedes its last run.
  return { runs: newestFirst(folders.flatMap(({ run }) => run ?? [])), results: newestFirst([...series, ...singleRuns]) };
}

async function listFolder(dir: string): Promise<{ readonly run: ListedResult | null; readonly series: ListedResult | null }> {
  // `contentsOf` throws if series.json is damaged. The series is then listed as unreadable, and a run in the same folder is still listed.
  const contents = await contentsOf(dir).catch(() => null);
  const run = contents === null ? await runIn(dir) : contents.run;
  const listedRun = run === null ? null : describeRun(run);
  if (contents === null) return { run: listedRun, series: unreadable(dir) };
  const series = currentSeries(contents);
  return { run: listedRun, series: series === null ? null : describeSeries(dir, series) };
}

function describeRun({ dir, outcome }: FoundRun): ListedResult {
  if (outcome === null) return unreadable(dir);
  const { started_at, ending, exit_code = null, command } = outcome;
  return { run: basename(dir), started_at, ending, exit_code, command };
}

function describeSeries(dir: string, { runs: found, lastNumber, plannedRuns }: FoundSeries): ListedResult {
  // Runs above `lastNumber` are left over from an earlier, longer series in the same folder.
  const runs = [...found].filter(([number]) => number <= lastNumber).map(([, run]) => describeRun(run));
  const abnormalEnding = runs.find(({ ending }) => ending !== 'complete')?.ending;
  const command = runs[0]?.command ?? null;
  return {
    run: basename(dir),
    started_at: runs.at(-1)?.started_at ?? null,
    ending: abnormalEnding ?? (runs.length < lastNumber ? 'incomplete' : 'complete'),
    exit_code: null,
    command: command === null ? null : `${command} --runs ${plannedRuns}`,
  };
}

function unreadable(dir: string): ListedResult {
  return { run: basename(dir), started_at: null, ending: 'unreadable', exit_code: null, command: null };
}

function newestFirst(results: readonly ListedResult[]): ListedResult[] {
  return results.toSorted((a, b) => (b.started_at ?? '').localeCompare(a.started_at ?? ''));
}
