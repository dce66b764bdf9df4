/** Reads the folder of `--runs N --out FOLDER`, which has the runs in the directories 1 to N. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { RUN_FILES } from './layout.ts';
import { readRun, type SavedRun } from './reader.ts';

export interface Series {
  readonly dir: string;
  readonly runs: readonly [SavedRun, ...SavedRun[]];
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
    return { dir, runs: [run], remarks: run.remarks };
  }
  const first = await readRun(join(dir, '1'));
  const runs: [SavedRun, ...SavedRun[]] = [first];
  const leftOut: string[] = [];
  for (let number = 2; existsSync(join(dir, `${number}`)); number++) {
    const run = await readRun(join(dir, `${number}`));
    // A series that replaces a longer one leaves the last runs of that one in the folder.
    if (run.startedAt < first.startedAt) leftOut.push(`run ${number} is left out, because it is older than run 1`);
    else runs.push(run);
  }
  const remarks = runs.flatMap((run) => run.remarks.map((remark) => `${run.dir}: ${remark}`));
  return { dir, runs, remarks: [...remarks, ...leftOut] };
}

function isRun(dir: string): boolean {
  return existsSync(join(dir, RUN_FILES.outcome));
}
