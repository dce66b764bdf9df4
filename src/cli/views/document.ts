/** Lays out the document of a report for a terminal. */
import {
  type Block,
  type Headline,
  mainBlocks,
  type ReportDocument,
  type TonedLine,
  titledBlocks,
  withMatrices,
} from '../../bench/report/document.ts';
import { columnWidths, fits, type Table } from '../../bench/report/tables/table.ts';
import type { Output } from '../output/output.ts';
import { judgementText } from './history-check.ts';
import { wholeTableText } from './parity.ts';

/** Characters between two columns. */
const GAP = 2;
const STYLES = { good: 'green', bad: 'red', doubtful: 'yellow' } as const;

/** `files` are the last lines, which say where the results are. */
export function documentText(out: Output, document: ReportDocument, files: readonly string[]): string {
  const { headlineAt, sections, advice, verdict } = document;
  const headline = document.headline.inTerminal ?? document.headline;
  const main = mainBlocks(document, out.isWide).flatMap((block) => asShown(out, block));
  const closingLists: Block[] = main.filter((block) => block.kind === 'list' && block.isClosing);
  const textsOf = (blocks: readonly Block[]): string[] => blocks.flatMap((block) => blockText(out, block) ?? []);
  const details = sections
    .filter(({ level }) => out.isWide && level === 'detail')
    .map(({ title, blocks }) => ({ title, texts: textsOf(blocks) }))
    .flatMap(({ title, texts }) => (texts.length === 0 ? [] : `${out.paint('bold', title)}\n${texts.join('\n\n')}`));
  const closing = [
    ...(headlineAt === 'end' ? headlineLines(out, headline) : []),
    ...(out.isWide || document.isAdviceProminent ? advice : []),
    ...(verdict === null ? [] : [lineText(out, verdict)]),
    ...files,
  ];
  const opening = headlineAt === 'top' ? [headlineLines(out, headline).join('\n')] : [];
  const parts = [
    ...opening,
    ...textsOf(main.filter((block) => !closingLists.includes(block))),
    ...details,
    ...textsOf(closingLists),
    closing.join('\n'),
  ];
  return parts.join('\n\n');
}

/** Returns the matrices of a table in its place, or with --wide before it. If one does not fit the terminal, the table stays. */
function asShown(out: Output, block: Block): Block[] {
  if (block.kind !== 'table' || block.matrices === undefined) return [block];
  const { tables, inTerminal } = block.matrices;
  if (!tables.every(({ table }) => fits(table, out.width + GAP, GAP))) return [block];
  if (out.isWide) return withMatrices([block]);
  return titledBlocks(...inTerminal).map((each) => ({ ...each, isWhole: block.isWhole ?? false }));
}

/** Returns the line that names the parameter of a matrix above its columns; nothing for another table. */
function columnsTitleLines(table: Table): string[] {
  return table.columnsTitle === undefined ? [] : [' '.repeat(columnWidths(table, GAP)[0] ?? 0) + table.columnsTitle];
}

function headlineLines(out: Output, { text, reason, isBad }: Headline): string[] {
  const bold = out.paint('bold', text);
  return [isBad ? out.paint('red', bold) : bold, ...(reason === '' ? [] : [reason])];
}

function lineText(out: Output, { text, tone }: TonedLine): string {
  return tone === undefined ? text : out.paint(STYLES[tone], text);
}

/** Returns null for a block that a terminal cannot show. */
export function blockText(out: Output, block: Block): string | null {
  const titled = (title: string | undefined, text: string): string => (title === undefined ? text : `${out.paint('bold', title)}\n${text}`);
  switch (block.kind) {
    case 'text':
    case 'configuration':
      return block.text;
    case 'list':
      return titled(block.title, block.lines.map((line) => lineText(out, line)).join('\n'));
    case 'table':
      if (block.line !== undefined && !out.isWide) return block.line;
      if (block.wide !== undefined && out.isWide) return block.wide && blockText(out, { ...block, ...block.wide, wide: undefined });
      return titled(
        block.isTitleShown ? block.title : undefined,
        [
          ...(block.subtitle ?? []),
          ...columnsTitleLines(block.table),
          block.isWhole ? wholeTableText(out, block.table) : out.reportTable(block.table),
        ].join('\n'),
      );
    case 'chart':
    case 'terms':
      return null;
    case 'command':
      return `${block.label}: \`${block.command}\``;
    case 'judgement':
      return titled(block.title, judgementText(out, block.judgement));
  }
}
