/**
 * Lays out a report as one web page.
 *
 * The page has the headline, the parts (each answers one question about a sweep), the summary, and then folded sections. A chart has
 * variants for the page: `large` for a wide screen, and `onPage` for any other place. The `answer` of a
 * table is the note that states its result.
 */
import type { Chart, Picture } from '../charts/chart.ts';
import { type Block, type ChartBlock, chartsIn, type ReportDocument, type ReportPart, type TonedLine, titledBlocks } from '../document.ts';
import { judgementDetails } from '../history/html.ts';
import { judgesTable } from '../history/text.ts';
import { fits, mainColumns } from '../tables/table.ts';
import { condensed } from './condense.ts';
import { escapeHtml, figureElement, foldedList, foldedSection, type Pictures, page, paragraph, table, titledFigure } from './html.ts';

/** A table of at most this many characters fits beside a chart on a screen of 1,200 px. */
const HALF_SCREEN = 72;
const CELL_GAP = 2;

/** `data` is the content of the last section, as HTML. */
export function reportPage(whole: ReportDocument, pictures: Pictures, data: string): string {
  const document = whole.isCondensed ? condensed(whole) : whole;
  const { title, headline, headlineAt, parts, summary, advice, verdict, circumstances, sections } = document;
  const conditions = `<p class="small circumstances">${circumstances.map((part) => `<span>${escapeHtml(part)}</span>`).join(' · ')}</p>`;
  const hasLead = document.isCondensed === true && parts.length === 0;
  const blocks = hasLead
    ? leadAndRest(summary, pictures, conditions)
    : summary.map((block) => summaryHtml(block, pictures, parts.length === 0 && block === summary[0]));
  const adviceHtml = advice.map((text) => paragraph(text));
  // `isAdviceProminent` means that the recommendation belongs to the main results. Otherwise a report with parts folds it away.
  const isAdviceFolded = parts.length > 0 && advice.length > 0 && !document.isAdviceProminent;
  const isVerdictInHeadline = headlineAt === 'verdict';
  const isSplit = hasLead ? chartsIn(summary).some(fitsHalfScreen) : parts.length > 0 || hasChartsBesideTables(summary);
  const layout = `${isSplit ? ' split' : ''}${hasLead ? ' led' : ''}`;
  return page(headline.text, [
    '<header>',
    paragraph(title, 'about'),
    `<h1${headline.isBad ? ' class="bad"' : ''}>${escapeHtml(headline.text)}</h1>`,
    headline.reason === '' ? '' : paragraph(headline.reason, 'finding'),
    verdict === null || isVerdictInHeadline ? '' : paragraph(verdict.onPage ?? verdict.text, verdict.tone),
    '</header>',
    '<main>',
    `<div class="first${layout}">${[...parts.map((part) => partHtml(part, pictures)), ...blocks].join('\n')}</div>`,
    ...(isAdviceFolded ? [] : adviceHtml),
    hasLead ? '' : conditions,
    isAdviceFolded ? foldedSection('Recommended quorum', false, ...adviceHtml) : '',
    ...sections.map(({ title: name, blocks: sectionBlocks, isOpen = false }) =>
      foldedSection(name, isOpen, ...sectionBlocks.map((block) => blockHtml(block, pictures, 'h3'))),
    ),
    foldedSection('Data', false, data),
    '</main>',
  ]);
}

/** @param isBelowHeading true if a chart needs no title of its own */
function summaryHtml(block: Block, pictures: Pictures, isBelowHeading = false): string {
  if (block.kind === 'table' && block.table.answer !== undefined) return tableWithAnswerHeading(block.table.answer, block, pictures);
  if (block.kind !== 'chart') return `<div class="${block.kind}">${blockHtml(block, pictures, 'h2')}</div>`;
  return `<div class="chart${fitsHalfScreen(block.chart) ? ' half' : ''}">${summaryChart(block, pictures, isBelowHeading)}</div>`;
}

/**
 * Begins with the *lead*, which is the first chart and the first table, and then the conditions. The table stands beside the chart if both
 * fit. Otherwise it comes first, because a chart can be higher than the screen.
 */
function leadAndRest(summary: readonly Block[], pictures: Pictures, conditions: string): string[] {
  const chart = summary.find((block) => block.kind === 'chart');
  const first = summary.find((block) => block.kind === 'table');
  const rest = summary.filter((block) => block !== chart && block !== first).map((block) => summaryHtml(block, pictures));
  if (chart === undefined || first === undefined) return [...summary.map((block) => summaryHtml(block, pictures)), conditions];
  const [chartHtml, tableHtml] = [`<div>${summaryChart(chart, pictures, false)}</div>`, `<div>${blockHtml(first, pictures, 'h2')}</div>`];
  const isBeside = fitsHalfScreen(chart.chart) && isNarrow(first);
  return [
    isBeside ? `<div class="lead halves">${chartHtml}${tableHtml}</div>` : `<div class="lead">${tableHtml}${chartHtml}</div>`,
    conditions,
    ...rest,
  ];
}

/** Returns true if the block has no table that is wider than half of the screen. The folded list below matrices does not count. */
function isNarrow(block: Block): boolean {
  if (!('table' in block)) return true;
  const matrices = block.kind === 'table' ? block.matrices : undefined;
  const shown = matrices === undefined ? [block] : [...matrices.tables, ...(matrices.otherRows === null ? [] : [matrices.otherRows])];
  return shown.every((each) => fits(mainColumns(each.table), HALF_SCREEN, CELL_GAP));
}

/**
 * Lays out a part in two halves. The plot is on the left and the explanation on the right; without a plot, the explanation is on the left.
 * Narrow tables go into the right half, and wide tables below both halves. Any other chart takes the whole width.
 */
function partHtml({ title, explanation, blocks }: ReportPart, pictures: Pictures): string {
  const answers = blocks.flatMap((block) => (block.kind === 'table' ? (block.table.answer ?? []) : []));
  const text = [...answers.map((answer) => paragraph(answer, 'result')), ...explanation.map((each) => paragraph(each))].join('');
  const plot = blocks.map((block) => (block.kind === 'chart' ? summaryChart(block, pictures, true) : '')).join('');
  const tables = blocks.map((block) => (block.kind === 'chart' ? '' : blockHtml(withoutAnswer(block), pictures, 'h3'))).join('');
  const heading = `<h2>${escapeHtml(title)}</h2>`;
  if (!chartsIn(blocks).every(fitsHalfScreen)) return `<section class="part">${heading}\n${plot}${tables}${text}</section>`;
  const areNarrow = blocks.every(isNarrow);
  const [left, right] = plot === '' ? [text, ''] : [plot, text];
  const contents = areNarrow ? [left, right + tables] : [left, right];
  const halves = contents.filter((half) => half !== '').map((half) => `<div>${half}</div>`);
  return `<section class="part">${heading}\n<div class="halves">${halves.join('\n')}</div>${areNarrow ? '' : tables}</section>`;
}

/** The `answer` of a table is the note that states its result. The page shows it above the table, so it is removed from the notes. */
function withoutAnswer(block: Block): Block {
  if (block.kind !== 'table') return block;
  const { answer, notes } = block.table;
  return { ...block, table: { ...block.table, notes: notes.filter((note) => note !== answer) } };
}

function tableWithAnswerHeading(answer: string, block: Block, pictures: Pictures): string {
  const html = blockHtml(withoutAnswer(block), pictures, 'h2');
  return `<div class="answer"><h2>${escapeHtml(answer)}</h2></div>\n<div class="table">${html}</div>`;
}

/** On a wide screen, the charts are beside the tables if all tables are narrow, and if there is at most one table more than charts. */
function hasChartsBesideTables(summary: readonly Block[]): boolean {
  const charts = chartsIn(summary);
  if (!charts.every(fitsHalfScreen)) return false;
  const tables = summary.filter((block) => 'table' in block);
  return charts.length > 0 && tables.length <= charts.length + 1 && tables.every(isNarrow);
}

/** The text of a timeline, or of a chart with several panels, would be too small in half of the screen. */
function fitsHalfScreen({ large }: Chart): boolean {
  return large !== undefined;
}

function blockHtml(block: Block, pictures: Pictures, level: 'h2' | 'h3'): string {
  const heading = (title: string | undefined): string => (title === undefined ? '' : `<${level}>${escapeHtml(title)}</${level}>`);
  switch (block.kind) {
    case 'text':
      return paragraph(block.text);
    case 'list':
      return `${heading(block.title)}<ul class="lines">${block.lines.map(listItem).join('')}</ul>`;
    case 'table': {
      if (block.matrices !== undefined) {
        const { matrices, ...list } = block;
        const shown = titledBlocks(...matrices.tables, matrices.otherRows).map((each) => blockHtml(each, pictures, level));
        return shown.join('') + foldedList('All rows', blockHtml({ ...list, isTitleShown: false }, pictures, level));
      }
      const subtitle = (block.subtitle ?? []).map((line) => paragraph(line, 'small')).join('');
      return heading(block.isTitleShown ? block.title : undefined) + subtitle + table(mainColumns(block.table), block.title);
    }
    case 'configuration':
      return heading(block.title) + table(block.table, block.title);
    case 'chart':
      return sectionChart(block, pictures);
    case 'terms':
      return `<dl>${Object.entries(block.terms)
        .map(([term, text]) => `<div><dt>${escapeHtml(term)}</dt><dd>${escapeHtml(text)}</dd></div>`)
        .join('')}</dl>`;
    case 'command':
      return `<p>${escapeHtml(block.label)}: <code>${escapeHtml(block.command)}</code></p>`;
    case 'judgement':
      return heading(block.title) + table(judgesTable(block.judgement), block.title) + judgementDetails(block.judgement);
  }
}

function listItem({ text, tone, href }: TonedLine): string {
  const content = href === undefined ? escapeHtml(text) : `<a href="${escapeHtml(href)}">${escapeHtml(text)}</a>`;
  return `<li${tone === undefined ? '' : ` class="${tone}"`}>${content}</li>`;
}

/**
 * Returns the chart in one size for wide screens and one for phones. If either picture is missing, it is laid out as in a section.
 * @param isBelowHeading true if the chart begins the page or a part. The heading above it then serves as its title
 */
function summaryChart(block: ChartBlock, pictures: Pictures, isBelowHeading: boolean): string {
  const mainChart = block.chart;
  const { large } = mainChart;
  const figureHtml = (picture: Picture | undefined): string | null => {
    if (picture === undefined) return null;

    const svg = pictures.get(picture.name);
    if (svg === undefined) return null;
    return isBelowHeading ? figureElement(svg, picture.name, picture.alt) : titledFigure(svg, { ...picture, subtitle: [], legend: [] });
  };

  const wide = figureHtml(large);
  const narrow = figureHtml(mainChart.onPage);
  if (!wide || !narrow) return sectionChart(block, pictures);
  // The first line of a subtitle is the workload, which is text of the page already.
  const lines = [...(large?.subtitle ?? []).slice(1), large?.legend.join(' · ') ?? ''].filter((line) => line !== '');
  const legend = lines.map((line) => paragraph(line, 'small legend'));
  return `<div class="large">${wide}</div><div class="figures phone">${narrow}</div>${legend.join('')}`;
}

/** Returns the small pictures of a chart or of its panels. A chart over time is shown in a frame that a phone can scroll. */
function sectionChart({ chart }: ChartBlock, pictures: Pictures): string {
  // The first line of a panel's subtitle is the workload, which is text of the page already.
  const figures = (chart.panels ?? [chart]).flatMap(({ onPage }) => {
    const svg = onPage && pictures.get(onPage.name);
    return onPage === undefined || svg === undefined
      ? []
      : [titledFigure(svg, chart.panels ? { ...onPage, subtitle: onPage.subtitle.slice(1) } : onPage)];
  });
  return figures.length === 0 ? '' : `<div class="${chart.onPage?.isWide ? 'scrolls' : 'figures'}">${figures.join('\n')}</div>`;
}
