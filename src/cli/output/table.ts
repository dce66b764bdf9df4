/**
 * Lays out tables with cli-table3. No text is cut, because no column has a fixed width. A column may be slightly off for scripts that
 * the library measures wrongly, such as Thai.
 */
import CliTable from 'cli-table3';
import { type Paint, visibleCell } from './terminal.ts';

/** A heading. If it begins with `>`, the column is aligned to the right. */
export type PrintedColumn = string;
export type Cell = string | number | boolean | null | undefined;

/** Spaces between two columns. */
export const GAP = 2;

const BORDERS = ['top', 'bottom', 'mid', 'left', 'right'].flatMap((side) => [side, `${side}-left`, `${side}-mid`, `${side}-right`]);
const OPTIONS = {
  chars: { ...Object.fromEntries(BORDERS.map((border) => [border, ''])), middle: ' '.repeat(GAP) },
  style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
  // Never shown. For its log, cli-table3 shortens every cell to 10 columns, in quadratic time, unless this mark alone fills them.
  truncate: ' '.repeat(10),
};

/** Rows that are laid out at a time, because the time that cli-table3 takes grows with their square. */
const PAGE_ROWS = 1_000;

/** cli-table3 adds these to coloured cells, because it does not recognise the signed codes with which `paint` ends a colour. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: it is what colours are made of
const ADDED_RESET = /\u001b\[[34]9m/g;

export interface TableLayout {
  /** The heading, and one line for each row. */
  readonly lines: readonly string[];
  readonly widths: readonly number[];
}

/** Cells may contain colours of `paint`; null is shown as `-`. The columns are at least as wide as `minWidths`. */
export function layOutTable(
  columns: readonly PrintedColumn[],
  rows: readonly (readonly Cell[])[],
  paint: Paint,
  minWidths: readonly number[] = [],
): TableLayout {
  const heading = columns.map((column) => paint('bold', visibleCell(column.replace(/^>/, ''))));
  const cells = [heading, ...rows.map((row) => row.map((cell) => visibleCell(String(cell ?? '-'))))];
  const pages = Array.from({ length: Math.ceil(cells.length / PAGE_ROWS) }, (_, page) =>
    cells.slice(page * PAGE_ROWS, (page + 1) * PAGE_ROWS),
  );
  if (pages.length === 1) return layOutPage(columns, cells, minWidths);
  const widths = pages.reduce((widths, page) => layOutPage(columns, page, widths).widths, minWidths);
  return { lines: pages.flatMap((page) => layOutPage(columns, page, widths).lines), widths };
}

function layOutPage(columns: readonly PrintedColumn[], rows: readonly string[][], minWidths: readonly number[]): TableLayout {
  // cli-table3 has no minimum widths, so a row of spaces keeps the columns open.
  const spacer = columns.map((_, column) => ' '.repeat(minWidths[column] ?? 0));
  const colAligns = columns.map((column) => (column.startsWith('>') ? 'right' : 'left'));
  const table = new CliTable({ ...OPTIONS, colAligns });
  table.push(spacer, ...rows);
  const [, ...lines] = table.toString().replaceAll(ADDED_RESET, '').split('\n');
  return { lines: lines.map((line) => line.trimEnd()), widths: table.options.colWidths as number[] };
}
