/** The result of a series in each format of the command line. */

import { seriesColumns, seriesRows, seriesSpread } from '../../bench/report/exports/series-rows.ts';
import { screenMarkdown } from '../../bench/report/formats/markdown.ts';
import { type SeriesInput, seriesDocument } from '../../bench/report/kinds/series.ts';
import type { SavedResult } from '../../bench/run-folder/result.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { CommandResult, Output } from '../output/output.ts';
import { documentText } from './document.ts';
import { folderWord, shortPath } from './paths.ts';
import { reportLines } from './run.ts';

export interface SeriesView {
  readonly input: SeriesInput;
  /** The absolute path of each run. */
  readonly runFolders: readonly string[];
  /** Null if the series has no folder. `isDrawn` is false with --no-report. */
  readonly report: { readonly folder: string; readonly plot: string | null; readonly isDrawn: boolean } | null;
}

export function showSeries(out: Output, { input, runFolders, report }: SeriesView): CommandResult {
  const { pooled, plannedRuns, verdict, reason: why } = input;
  const document = seriesDocument(input);
  const runs = pooled.results.map((result, index) => ({ run: runFolders[index], verdict: result.verdict, why: result.reason }));
  // Without a load, the results are only in the reports of the runs.
  const listsRuns = report === null || out.isWide || pooled.rows.length === 0;
  const runLines = listsRuns ? runFolders.map((folder, index) => `${`run ${index + 1}`.padEnd(8)} ${shortPath(folder)}`) : [];
  const files = report === null ? runLines : [...runLines, ...folderLines(report)];
  const answer = { sentence: document.headline.text, reason: document.headline.reason };
  const paths = { series: report?.folder ?? null, plot: report?.plot ?? null };
  return {
    table: () => documentText(out, document, files),
    json: { verdict, why, spread: seriesSpread(pooled), runs, answer, ...paths, planned_runs: plannedRuns },
    rows: seriesRows(pooled),
    columns: seriesColumns(),
    md: () => screenMarkdown(document, out.isWide),
  };
}

function folderLines({ folder, plot, isDrawn }: NonNullable<SeriesView['report']>): string[] {
  return isDrawn
    ? reportLines(folder, plot)
    : [`series   ${shortPath(folder)}: ${suggest(`report ${folderWord(folder)}`)} draws its report`];
}

/** Says that a single run belongs to a series; null if it does not. */
export function membershipText({ partOf }: SavedResult): string | null {
  if (partOf === null) return null;
  const text = `this is one run of a series of ${partOf.plannedRuns}`;
  if (partOf.dir === null) return `${text}, whose folder was not found`;
  return `${text}: ${suggest(`report ${folderWord(partOf.dir)}`)} shows the series`;
}
