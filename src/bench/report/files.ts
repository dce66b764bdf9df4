/**
 * The files of a report: the web page, the Markdown, tables as CSV, and charts as SVG and vega-lite specifications. The caller renders the
 * charts and writes the files:
 *
 *   const document = documentOf(input);
 *   const files = reportFiles(document, input, await render(chartsOf(document)), false);
 */
import { toCsv } from '../../lib/csv.ts';
import { chartsOf, type ReportDocument } from './document.ts';
import { requestRows, runRows } from './exports/csv.ts';
import { seriesColumns, seriesRows, seriesSpread } from './exports/series-rows.ts';
import { downloadLink, type Pictures } from './formats/html.ts';
import { reportMarkdown } from './formats/markdown.ts';
import { reportPage } from './formats/page.ts';
import type { ReportInput } from './input.ts';
import type { SeriesInput } from './kinds/series.ts';

export const REPORT_FILE = 'report.html';

export interface ReportFile {
  /** Path relative to the run folder. */
  readonly file: string;
  readonly text: string;
}

/** With more requests than this, requests.csv is not written, because Excel reads 1,048,576 rows at most; samples.ndjson still has them. */
const MAX_REQUESTS = 1_000_000;

/** Returns all files of the report but the PNG files. `isWide`: the tables in the Markdown have all their columns. */
export function reportFiles(document: ReportDocument, input: ReportInput, pictures: Pictures, isWide: boolean): readonly ReportFile[] {
  const { result, requests } = input;
  return [
    { file: 'summary.csv', text: toCsv(runRows(result), { isForSpreadsheets: true }) },
    { file: 'summary.md', text: reportMarkdown(document, isWide) },
    ...(hasRequestsFile(input) ? [{ file: 'requests.csv', text: toCsv(requestRows(requests), { isForSpreadsheets: true }) }] : []),
    ...chartFiles(document, pictures),
    { file: REPORT_FILE, text: reportHtml(document, input, pictures) },
  ];
}

export function seriesFiles(
  document: ReportDocument,
  { pooled, environment }: SeriesInput,
  pictures: Pictures,
  isWide: boolean,
): ReportFile[] {
  const data = downloadLink(
    'kvctl-series.json',
    { spread: seriesSpread(pooled), environment },
    'The raw data are in the folders of the runs.',
  );
  return [
    {
      file: 'summary.csv',
      text: toCsv(seriesRows(pooled), { isForSpreadsheets: true, columns: pooled.rows.length === 0 ? seriesColumns() : undefined }),
    },
    { file: 'summary.md', text: reportMarkdown(document, isWide) },
    ...chartFiles(document, pictures),
    { file: REPORT_FILE, text: reportPage(document, pictures, data) },
  ];
}

function chartFiles(document: ReportDocument, pictures: Pictures): ReportFile[] {
  const charts = chartsOf(document);
  const specs = charts.map(({ name, spec }) => ({ file: `charts/${name}.vl.json`, text: `${JSON.stringify(spec, null, 2)}\n` }));
  const svgs = charts.flatMap(({ name }) => {
    const svg = pictures.get(name);
    return svg === undefined ? [] : [{ file: `charts/${name}.svg`, text: svg }];
  });
  return [...specs, ...svgs];
}

function hasRequestsFile({ requests }: ReportInput): boolean {
  return requests.length > 0 && requests.length <= MAX_REQUESTS;
}

export function reportHtml(document: ReportDocument, input: ReportInput, pictures: Pictures): string {
  const { result, environment } = input;
  const requests = hasRequestsFile(input) ? 'Every request is in requests.csv of the run folder. ' : '';
  const note = `${requests}The charts are PNG and SVG files in the directory charts of the run folder.`;
  return reportPage(document, pictures, downloadLink('kvctl-run.json', { result, environment }, note));
}
