/**
 * Lays out a report as GitHub's Markdown. With `isWide`, tables have all their columns, and not only the main ones.
 *
 * In this file, a *part* is one paragraph of Markdown, such as a heading or a table, and the parameter `hashes` is the `##` of a heading.
 */
import { codeSpan, markdownRows } from '../../../lib/markdown.ts';
import { markdownText } from '../../../lib/text.ts';
import { type Block, mainBlocks, type ReportDocument, withMatrices } from '../document.ts';
import { judgesTable } from '../history/text.ts';
import { headingOf, mainColumns, type Table } from '../tables/table.ts';

/** Returns summary.md, which is stored beside the directory `charts/`. */
export function reportMarkdown(document: ReportDocument, isWide: boolean): string {
  const { title, circumstances, sections } = document;
  const parts = [
    ...openingParts(document),
    markdownText(title),
    markdownText(circumstances.join(' · ')),
    ...withMatrices(mainBlocks(document)).flatMap((block) => blockParts(block, '##', isWide)),
    ...closingParts(document),
  ];
  for (const section of sections) {
    parts.push(`## ${markdownText(section.title)}`);
    for (const block of section.blocks) parts.push(...blockParts(block, '###', isWide));
  }
  return `${parts.join('\n\n')}\n`;
}

/** Returns what a terminal shows, for `-o md`: the summary and, with `isWide`, the details. Charts are files, so they are left out. */
export function screenMarkdown(document: ReportDocument, isWide: boolean): string {
  const partsOf = (blocks: readonly Block[], hashes: string): string[] =>
    blocks.flatMap((block) => (block.kind === 'chart' ? [] : blockParts(block, hashes, isWide)));
  // A section is either a `detail` or a `reference`, which a terminal never shows.
  const details = document.sections.filter(({ level }) => isWide && level === 'detail');
  return [
    ...openingParts(document),
    ...partsOf(mainBlocks(document, isWide), '##'),
    ...closingParts(isWide || document.isAdviceProminent ? document : { ...document, advice: [] }),
    ...details.flatMap(({ title, blocks }) => [`## ${markdownText(title)}`, ...partsOf(blocks, '###')]),
  ].join('\n\n');
}

function openingParts({ headline: { text, reason } }: ReportDocument): string[] {
  return [`# ${markdownText(text)}`, ...(reason === '' ? [] : [markdownText(reason)])];
}

/** Returns the verdict and the advice. The verdict is left out if the headline says the same (`headlineAt` is `verdict`). */
function closingParts({ advice, verdict, headlineAt }: ReportDocument): string[] {
  const ofVerdict = verdict !== null && headlineAt !== 'verdict' ? [markdownText(verdict.text)] : [];
  return [...ofVerdict, ...(advice.length === 0 ? [] : ['## Recommended quorum', ...advice.map(markdownText)])];
}

function blockParts(block: Block, hashes: string, isWide: boolean): string[] {
  const heading = (title: string | undefined): string[] => (title === undefined ? [] : [`${hashes} ${markdownText(title)}`]);
  switch (block.kind) {
    case 'text':
      return [markdownText(block.text)];
    case 'list':
      return [
        ...heading(block.title),
        block.lines
          .map(({ text, href }) => (href === undefined ? `- ${markdownText(text)}` : `- [${markdownText(text)}](${href})`))
          .join('\n'),
      ];
    case 'table': {
      const subtitle = block.subtitle?.map(markdownText) ?? [];
      return [...heading(block.isTitleShown ? block.title : undefined), ...subtitle, markdownTable(block.table, isWide)];
    }
    case 'configuration':
      return [...heading(block.title), markdownTable(block.table, isWide)];
    case 'chart':
      return [`![${markdownText(block.chart.alt)}](charts/${block.chart.name}.svg)`];
    case 'terms':
      return [
        Object.entries(block.terms)
          .map(([term, text]) => `- **${markdownText(term)}**: ${markdownText(text)}`)
          .join('\n'),
      ];
    case 'command':
      return [`${markdownText(block.label)}: ${codeSpan(block.command)}`];
    case 'judgement':
      return [...heading(block.title), markdownTable(judgesTable(block.judgement), isWide)];
  }
}

/** Returns the table with its notes below it. */
export function markdownTable(table: Table, isWide: boolean): string {
  const { columns, rows, notes, columnsTitle } = isWide ? table : mainColumns(table);
  // Markdown has no heading that spans several columns.
  const headings = columns.map((column, i) =>
    markdownText(columnsTitle && i > 0 ? `${columnsTitle} ${column.heading}` : headingOf(column)),
  );
  const cells = rows.map((row, index) =>
    row.map((cell, i) => (columns[i]?.indentedRows?.includes(index) ? `&emsp;${markdownText(cell.trimStart())}` : markdownText(cell))),
  );
  return [markdownRows(headings, cells, (column) => columns[column]?.isNumber === true), ...notes.map(markdownText)].join('\n\n');
}
