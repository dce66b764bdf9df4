/**
 * Writes the folder of a series: its report, and the list of its runs unless the folder contains them.
 * contents.ts describes both layouts.
 */
import { existsSync } from 'node:fs';
import { basename, join, relative, sep } from 'node:path';
import { chartsOf } from '../report/document.ts';
import { REPORT_FILE, seriesFiles } from '../report/files.ts';
import { type RunLink, type SeriesInput, seriesDocument } from '../report/kinds/series.ts';
import { SERIES_FILE } from './contents.ts';
import { openRun, type RunDirectory } from './layout.ts';
import { requireNoUserFilesReplaced } from './overwrite-guard.ts';
import { RUNS } from './reader.ts';
import { paintCharts, type WrittenReport } from './write-report.ts';

/** Creates the folder of a series whose runs are below `runs/`. `runs/latest` stays the last of them. Throws `io`. */
export async function openSeriesFolder(name: string, runFolders: readonly string[]): Promise<RunDirectory> {
  const folder = await openRun({ root: RUNS, name: `${name}-series`, now: new Date() });
  await folder.writeJson(SERIES_FILE, { runs: runFolders.map((path) => basename(path)) });
  return folder;
}

/**
 * Throws `io`, also if the report would replace files of the user. The caller must check that the folder is not that of a single run
 * (`isRun`), because the report of the series would replace the report of that run.
 */
export async function writeSeriesReport(
  folder: RunDirectory,
  input: SeriesInput,
  runFolders: readonly string[],
  isWide: boolean,
): Promise<Omit<WrittenReport, 'result'>> {
  requireNoUserFilesReplaced(folder.dir);
  const document = seriesDocument(
    input,
    runFolders.map((runFolder) => linkTo(runFolder, folder.dir)),
  );
  const charts = chartsOf(document);
  const { pictures, extension, failures } = await paintCharts(folder, charts);
  for (const { file, text } of seriesFiles(document, input, pictures, isWide)) await folder.write(file, text);
  const drawn = charts.find(({ name }) => pictures.has(name));
  return { plot: drawn === undefined ? null : join(folder.dir, 'charts', `${drawn.name}.${extension}`), failures };
}

/** The link is relative, so that it still works if the series is copied with its runs. */
function linkTo(runFolder: string, seriesFolder: string): RunLink {
  const folder = relative(seriesFolder, runFolder);
  // A parenthesis would end the link in Markdown.
  const encoded = folder.split(sep).map((name) => encodeURIComponent(name).replaceAll('(', '%28').replaceAll(')', '%29'));
  return { folder, href: existsSync(join(runFolder, REPORT_FILE)) ? [...encoded, REPORT_FILE].join('/') : null };
}
