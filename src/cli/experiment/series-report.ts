/** Writes the report of a series, for `--runs` and for `report`. */

import { isRun } from '../../bench/run-folder/contents.ts';
import type { RunDirectory } from '../../bench/run-folder/layout.ts';
import { writeSeriesReport } from '../../bench/run-folder/write-series.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Output } from '../output/output.ts';
import { folderWord } from '../views/paths.ts';
import type { SeriesView } from '../views/series.ts';

/** Warns and returns null if the folder has a run, whose files the report would replace. Throws `io`. */
export async function reportSeries(
  out: Output,
  folder: RunDirectory,
  { input, runFolders }: Pick<SeriesView, 'input' | 'runFolders'>,
): Promise<SeriesView['report']> {
  if (isRun(folder.dir)) {
    const command = suggest(`report ${folderWord(folder.dir)} --out DIR`);
    out.warn(`the report of the series was not written, because it would replace that of a single run: ${command} writes it elsewhere`);
    return null;
  }
  const { plot, failures } = await writeSeriesReport(folder, input, runFolders, out.isWide);
  for (const failure of failures) out.warn(failure);
  return { folder: folder.dir, plot, isDrawn: true };
}
