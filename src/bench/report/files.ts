/**
 * The files of a report: the web page, the Markdown, tables as CSV, and charts as SVG and vega-lite specifications. The caller renders the
 * charts and writes the files:
 *
 *   const document = documentOf(input);
 *   const files = reportFiles(document, input, await render(chartsOf(document)), false);
 */
import { toCsv } from '../../lib/csv.ts';
import { codeSpan, markdownRows } from '../../lib/markdown.ts';
import { markdownText } from '../../lib/text.ts';
import { requestRows, runRows } from './csv.ts';
import { type Block, chartsOf, type ReportDocument } from './document.ts';
import { downloadLink, escapeHtml, figureElement, foldedSection, type Pictures, page, paragraph, table, titledFigure } from './html.ts';
import type { ReportInput } from './input.ts';
import { headingOf, mainColumns, type Table } from './table.ts';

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
    ...chartsOf(document).map(({ name, spec }) => ({ file: `charts/${name}.vl.json`, text: `${JSON.stringify(spec, null, 2)}\n` })),
    ...chartsOf(document).flatMap(({ name }) => {
      const svg = pictures.get(name);
      return svg === undefined ? [] : [{ file: `charts/${name}.svg`, text: svg }];
    }),
    { file: REPORT_FILE, text: reportHtml(document, input, pictures) },
  ];
}

function hasRequestsFile({ requests }: ReportInput): boolean {
  return requests.length > 0 && requests.length <= MAX_REQUESTS;
}

export function reportHtml(document: ReportDocument, input: ReportInput, pictures: Pictures): string {
  const { title, why, headline, opening, circumstances, sections } = document;
  const requests = hasRequestsFile(input) ? 'Every request is in requests.csv of the run folder. ' : '';
  return page(headline.text, [
    '<header>',
    paragraph(why === '' ? title : `${title}. ${why}`, 'about'),
    `<h1>${escapeHtml(headline.text)}</h1>`,
    headline.reason === '' ? '' : paragraph(headline.reason, 'finding'),
    '</header>',
    openingHtml(opening, pictures),
    `<p class="small circumstances">${circumstances.map((part) => `<span>${escapeHtml(part)}</span>`).join(' · ')}</p>`,
    ...sections.map(({ title: name, blocks, isOpen = false }) =>
      foldedSection(name, isOpen, ...blocks.map((block) => blockHtml(block, pictures))),
    ),
    foldedSection(
      'Data',
      false,
      downloadLink(
        'kvctl-run.json',
        { result: input.result, environment: input.environment },
        `${requests}The pictures are in the directory charts of the run folder.`,
      ),
    ),
  ]);
}

/** On a wide screen, the chart and the text are beside the titled tables, so that all are visible without scrolling. */
function openingHtml(blocks: readonly Block[], pictures: Pictures): string {
  const part = (kind: Block['kind']): string => {
    const html = blocks.filter((block) => block.kind === kind).map((block) => blockHtml(block, pictures));
    return html.length === 0 ? '' : `<div class="${kind}">${html.join('\n')}</div>\n`;
  };
  const hasChart = blocks.some(({ kind }) => kind === 'charts');
  const isSplit = hasChart && blocks.every((block) => block.kind !== 'table' || block.isCaptionShown === true);
  return `<main class="first${isSplit ? ' split' : ''}">${part('charts')}${part('table')}${part('text')}</main>`;
}

function blockHtml(block: Block, pictures: Pictures): string {
  switch (block.kind) {
    case 'text':
      return paragraph(block.text);
    case 'heading':
      return `<h3>${escapeHtml(block.text)}</h3>`;
    case 'table':
      return (block.isCaptionShown ? `<h2>${escapeHtml(block.caption)}</h2>` : '') + table(mainColumns(block.table), block.caption);
    case 'charts': {
      const [{ name, alt, onPage, large }] = block.charts;
      const svgOf = (picture: string) => pictures.get(picture) ?? null;
      const wide = block.isMain && large !== undefined ? svgOf(large.name) : null;
      const isForPhones = wide !== null && large !== undefined;
      const small = (onPage ?? []).flatMap((picture) => {
        const svg = svgOf(picture.name);
        if (svg === null) return [];
        return [isForPhones ? figureElement(svg, picture.name, alt) : titledFigure(svg, picture)];
      });
      if (small.length > 0) {
        const figures = `<div class="figures${isForPhones ? ' phone' : ''}">${small.join('\n')}</div>`;
        return isForPhones ? `<div class="large">${figureElement(wide, large.name, alt)}</div>${figures}` : figures;
      }
      const svg = svgOf(name);
      return svg === null ? '' : figureElement(svg, name, alt);
    }
    case 'terms':
      return `<dl>${Object.entries(block.terms)
        .map(([term, text]) => `<div><dt>${escapeHtml(term)}</dt><dd>${escapeHtml(text)}</dd></div>`)
        .join('')}</dl>`;
    case 'command':
      return `<p>${escapeHtml(block.label)}: <code>${escapeHtml(block.command)}</code></p>`;
    case 'html':
      return block.html;
  }
}

/** Returns the report as GitHub's Markdown, to be stored beside the directory `charts/`. */
export function reportMarkdown(document: ReportDocument, isWide: boolean): string {
  const { title, why, headline, opening, circumstances, sections } = document;
  const partsOf = (blocks: readonly Block[]) => blocks.flatMap((block) => blockParts(block, isWide));
  return `${[
    `# ${markdownText(headline.text)}`,
    ...(headline.reason === '' ? [] : [markdownText(headline.reason)]),
    markdownText(`${title}${why === '' ? '' : `. ${why}`}`),
    markdownText(circumstances.join(' · ')),
    ...partsOf(opening),
    ...sections.flatMap(({ title: name, blocks }) => {
      const parts = partsOf(blocks);
      return parts.length === 0 ? [] : [`## ${markdownText(name)}`, ...parts];
    }),
  ].join('\n\n')}\n`;
}

function blockParts(block: Block, isWide: boolean): string[] {
  switch (block.kind) {
    case 'text':
      return [markdownText(block.text)];
    case 'heading':
      return [`### ${markdownText(block.text)}`];
    case 'table':
      return [...(block.isCaptionShown ? [`## ${markdownText(block.caption)}`] : []), markdownTable(block.table, isWide)];
    case 'charts':
      return [`![${markdownText(block.charts[0].alt)}](charts/${block.charts[0].name}.svg)`];
    case 'terms':
      return [
        Object.entries(block.terms)
          .map(([term, text]) => `- **${markdownText(term)}**: ${markdownText(text)}`)
          .join('\n'),
      ];
    case 'command':
      return [`${markdownText(block.label)}: ${codeSpan(block.command)}`];
    case 'html':
      return [];
  }
}

/** Returns the table with its notes below it. `isWide`: it has all its columns, not only the most important ones. */
export function markdownTable(table: Table, isWide: boolean): string {
  const { columns, rows, notes } = isWide ? table : mainColumns(table);
  const headings = columns.map((column) => markdownText(headingOf(column)));
  const cells = rows.map((row) => row.map(markdownText));
  return [markdownRows(headings, cells, (column) => columns[column]?.isNumber === true), ...notes.map(markdownText)].join('\n\n');
}
