/**
 * Lays out tables: with cli-table3, or by padding if they are long, because the library takes several times as long as reading the keys
 * of `kvctl list`. No text is cut, because no column has a fixed width. A column may be slightly off for scripts that the library measures wrongly, such as Thai.
 */
import CliTable from 'cli-table3';
import { displayWidth } from '../../io/display-width.ts';
import { type Paint, visibleCell } from './terminal.ts';

/** A heading. If it begins with `>`, the column is aligned to the right. */
export type PrintedColumn = string;
export type Cell = string | number | boolean | null | undefined;

/** Spaces between two columns. */
export const GAP = 2;
const SEPARATOR = ' '.repeat(GAP);

const BORDERS = ['top', 'bottom', 'mid', 'left', 'right'].flatMap((side) => [side, `${side}-left`, `${side}-mid`, `${side}-right`]);
const OPTIONS = {
  chars: { ...Object.fromEntries(BORDERS.map((border) => [border, ''])), middle: SEPARATOR },
  style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
  // Never shown. For its log, cli-table3 shortens every cell to 10 columns, in quadratic time, unless this mark alone fills them.
  truncate: ' '.repeat(10),
};

/** cli-table3 takes many times as long for a row as padding does, and its time grows with the square of the rows. */
const MAX_LIBRARY_ROWS = 200;
/** A wider cell does not widen its column, because a single large value would otherwise add its size to each row. */
const MAX_PADDED_WIDTH = 500;

/** cli-table3 adds these to coloured cells, because it does not recognise the signed codes with which `paint` ends a colour. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: it is what colours are made of
const ADDED_RESET = /\u001b\[[34]9m/g;

type Rows = readonly (readonly Cell[])[];

/** Returns the heading, and one line for each row. Cells may contain colours of `paint`; null is shown as `-`. */
export function layOutTable(columns: readonly PrintedColumn[], rows: Rows, paint: Paint): readonly string[] {
  if (rows.length > MAX_LIBRARY_ROWS) return padTable(columns, rows, paint).lines;
  const table = new CliTable({ ...OPTIONS, colAligns: columns.map((column) => (column.startsWith('>') ? 'right' : 'left')) });
  table.push(...textsOf(columns, rows, paint));
  const lines = table.toString().replaceAll(ADDED_RESET, '').split('\n');
  return lines.map((line) => line.trimEnd());
}

/** Does the same for any number of rows. The columns are at least as wide as `minWidths`, so that a page can continue the one before. */
export function padTable(
  columns: readonly PrintedColumn[],
  rows: Rows,
  paint: Paint,
  minWidths: readonly number[] = [],
): { readonly lines: readonly string[]; readonly widths: readonly number[] } {
  const cells = textsOf(columns, rows, paint).map((row) => row.map((text) => ({ text, width: displayWidth(text) })));
  const widths = columns.map((_, column) =>
    cells.reduce((widest, row) => {
      const width = row[column]?.width ?? 0;
      return width > MAX_PADDED_WIDTH ? widest : Math.max(widest, width);
    }, minWidths[column] ?? 0),
  );
  const pad = ({ text, width }: { text: string; width: number }, column: number): string => {
    const spaces = ' '.repeat(Math.max(0, (widths[column] ?? 0) - width));
    return columns[column]?.startsWith('>') ? spaces + text : text + spaces;
  };
  return { lines: cells.map((row) => row.map(pad).join(SEPARATOR).trimEnd()), widths };
}

function textsOf(columns: readonly PrintedColumn[], rows: Rows, paint: Paint): string[][] {
  const heading = columns.map((column) => paint('bold', visibleCell(column.replace(/^>/, ''))));
  return [heading, ...rows.map((row) => row.map((cell) => visibleCell(String(cell ?? '-'))))];
}
