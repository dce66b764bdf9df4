/** The result of a series in each format of the command line. */

import { seriesRows, spreadOf } from '../../bench/analysis/run-variance.ts';
import { screenMarkdown } from '../../bench/report/formats/markdown.ts';
import { type SeriesInput, seriesDocument } from '../../bench/report/kinds/series.ts';
import type { CommandResult, Output } from '../output/output.ts';
import { documentText } from './document.ts';
import { reportLines } from './run.ts';

export interface SeriesView {
  readonly input: SeriesInput;
  /** The absolute path of each run. */
  readonly runFolders: readonly string[];
  /** Null if no report was written. */
  readonly report: { readonly folder: string; readonly plot: string | null } | null;
}

export function showSeries(out: Output, { input, runFolders, report }: SeriesView): CommandResult {
  const { results, verdict, reason: why } = input;
  const document = seriesDocument(input);
  const runs = results.map((result, index) => ({ run: runFolders[index], verdict: result.verdict, why: result.reason }));
  const runLines = report === null || out.isWide ? runFolders.map((folder, index) => `run ${index + 1}    ${folder}`) : [];
  const files = report === null ? runLines : [...runLines, ...reportLines(report.folder, report.plot)];
  const answer = { sentence: document.headline.text, reason: document.headline.reason };
  return {
    table: () => documentText(out, document, files),
    json: { verdict, why, spread: spreadOf(results), runs, answer, series: report?.folder ?? null, plot: report?.plot ?? null },
    rows: seriesRows(results),
    md: () => screenMarkdown(document, out.isWide),
  };
}
