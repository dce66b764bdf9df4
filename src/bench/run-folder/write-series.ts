/** Writes the folder of a series: its report, and the list of its runs unless the folder contains them. */
import { basename, join } from 'node:path';
import { KvctlError } from '../../lib/errors.ts';
import { chartsOf } from '../report/document.ts';
import { seriesFiles } from '../report/files.ts';
import { type SeriesInput, seriesDocument } from '../report/kinds/series.ts';
import { openRun, type RunDirectory } from './layout.ts';
import { mustTakeReport } from './overwrite-guard.ts';
import { RUNS } from './reader.ts';
import { isRun, SERIES_FILE } from './series.ts';
import { paintCharts, type WrittenReport } from './write-report.ts';

/** Creates the folder of a series whose runs are below `runs/`. `runs/latest` stays the last of them. Throws `io`. */
export async function openSeriesFolder(name: string, runFolders: readonly string[]): Promise<RunDirectory> {
  const folder = await openRun({ root: RUNS, name: `${name}-series`, now: new Date() });
  await folder.writeJson(SERIES_FILE, { runs: runFolders.map((path) => basename(path)) });
  return folder;
}

/** Throws `io`, also if the report would replace files of the user, or the report of a single run. */
export async function writeSeriesReport(folder: RunDirectory, input: SeriesInput, isWide: boolean): Promise<Omit<WrittenReport, 'result'>> {
  if (isRun(folder.dir))
    throw new KvctlError('io', `${folder.dir} has the report of a single run: choose another directory with --out DIR`);
  mustTakeReport(folder.dir);
  const document = seriesDocument(input);
  const charts = chartsOf(document);
  const { pictures, extension, failures } = await paintCharts(folder, charts);
  for (const { file, text } of seriesFiles(document, input, pictures, isWide)) await folder.write(file, text);
  const drawn = charts.find(({ name }) => pictures.has(name));
  return { plot: drawn === undefined ? null : join(folder.dir, 'charts', `${drawn.name}.${extension}`), failures };
}
