/** Checks the folder of `--out` before anything is measured. A run guards its own files; this is about what a series adds. */

import { resolve } from 'node:path';
import { contentsOf } from '../../bench/run-folder/contents.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Output } from '../output/output.ts';

/** Warns if the folder would get both a run and a series. Throws `io` if one of the runs would meet an earlier one. */
export async function checkOutFolder(out: Output, folder: string | undefined, plannedRuns: number): Promise<void> {
  if (folder === undefined) return;
  // A damaged series.json is no obstacle to measuring.
  const { run = null, series = null } = (await contentsOf(resolve(folder)).catch(() => null)) ?? {};
  if (plannedRuns === 1) {
    if (run === null && series !== null)
      out.warn(`${folder} has a series: this run replaces its report, and report and compare will read only this run`);
    return;
  }
  const inside = series === null || series.listed.length > 0 ? [] : [...series.runs];
  const [, taken] = inside.find(([number]) => number <= plannedRuns) ?? [];
  if (taken !== undefined)
    throw new KvctlError('io', `${folder} has the runs of an earlier series: choose another directory with --out DIR`, {
      path: taken.dir,
      code: null,
    });
  if (run !== null)
    out.warn(
      `${folder} has a single run: its files stay, but report and compare will read only this series, unless you move its numbered directories away`,
    );
}
