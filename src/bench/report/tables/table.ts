/**
 * Tables as data: headings, units, and cells as text. The command line, the Markdown and the web page lay out the same tables.
 *
 * All numbers of a column get the same number of decimals, so that their decimal points are aligned.
 */
import { wrapWords } from '../../../lib/text.ts';
import { BOUND_MARKS, type Bound, withBound } from '../../analysis/metrics/bound.ts';
import { decimalsFor } from '../format.ts';

export interface Table {
  readonly columns: readonly TableColumn[];
  /** Each row has as many cells as there are columns; `-` stands for a missing value. */
  readonly rows: readonly (readonly string[])[];
  /** Lines below the table. They explain its marks, and why a row cannot be trusted. */
  readonly notes: readonly string[];
  /** The one of `notes` that is the result of the table. A page shows it before the table. */
  readonly answer?: string | undefined;
  /** Index of the row that a page highlights. */
  readonly chosenRow?: number;
  /** For a matrix, the parameter whose values are the headings of all columns but the first. */
  readonly columnsTitle?: string;
}

export interface TitledTable {
  /** Says what the values are, like `Latency: 100 writes per quorum`. */
  readonly title: string;
  /** The title without the conditions that all loads of the run share, for a condensed page. */
  readonly shortTitle?: string;
  /** Present if a report can have several tables on this topic, whose cells may be equal. */
  readonly topic?: 'parity of the loads';
  /** Lines below the title, with the conditions and the faults of single steps. */
  readonly subtitle?: readonly string[];
  readonly table: Table;
  readonly matrices?: Matrices | undefined;
}

/** A list of rows that has sweeps of two parameters, in the form of matrices (loads/matrix.ts). */
export interface Matrices {
  /** Their notes are left out where the list follows them, because it has the same. */
  readonly tables: readonly TitledTable[];
  /** The rows of the list that are in no matrix. */
  readonly otherRows: TitledTable | null;
  /** The same tables for a terminal, on whose screen only the last ones stay. The named metrics come last, and all notes follow them. */
  readonly inTerminal: readonly TitledTable[];
}

export interface TableColumn {
  readonly heading: string;
  /** The unit, like `ms` or `/s`; may be empty. */
  readonly unit: string;
  /** True if the cells are aligned to the right. */
  readonly isNumber: boolean;
  readonly priority: Priority;
  /** True if a phone shows the column beside the first one, where there is no room for all. */
  readonly isBrief: boolean;
  /** True if it says which row this is. A phone shows it if the rows cannot be told apart otherwise. */
  readonly isLabel?: true;
  /** True if its heading is the name of a node, which a terminal may shorten. */
  readonly isNode?: true;
  /** If the table is too wide, a terminal breaks the heading and its unit into lines of at most this many characters. */
  readonly wrapAt?: number;
  /** True for a last column with long texts. If the table is too wide, a terminal breaks them into lines. */
  readonly isWrapped?: boolean;
  /** The indexes of the rows whose cell a page highlights as a bad result. */
  readonly badRows?: readonly number[];
  /** The indexes of the rows that are a part of a row above. Their cells begin with spaces, which only a terminal keeps. */
  readonly indentedRows?: readonly number[];
  /** The notes of the table that explain this column. A table loses a note together with the last column that has it. */
  readonly notes?: readonly string[];
}

export const THIN_MARK = '*';
export const THIN_MEANING = 'too few requests for this percentile, so it is the slowest one';
export const THIN_NOTE = `${THIN_MARK} ${THIN_MEANING}`;
/** Marks a value that cannot be trusted. */
export const CAVEAT_MARK = '?';
const BOUND_NOTES = {
  lower: `${BOUND_MARKS.lower} marks what the run can prove; the true value may be greater.`,
  upper: `${BOUND_MARKS.upper} marks what the run can prove; the true value may be less.`,
};
const NO_VALUE = '-';

/**
 * A table that is too wide loses columns from the end of this list on. An `essential` one always stays, a `wide` one is on no page, and a
 * `hidden` one is only shown with --wide.
 */
const PRIORITIES = ['essential', 'high', 'medium', 'low', 'lowest', 'wide', 'hidden'] as const;
type Priority = (typeof PRIORITIES)[number];

/** A column of a table whose rows are of type `Row`. By default it has no unit, is aligned to the left, and is essential. */
export interface ColumnDefinition<Row> extends Partial<TableColumn> {
  readonly heading: string;
  readonly value: (row: Row) => number | string | null;
  /** Returns true if the value of this row rests on too few requests, so that its cell is marked. */
  readonly isThin?: (row: Row) => boolean;
  /** Returns true if the value of this row cannot be trusted, so that its cell is marked. */
  readonly isUnreliable?: (row: Row) => boolean;
  readonly bound?: (row: Row) => Pick<Bound, 'side'> | null | undefined;
  readonly isBad?: (row: Row) => boolean;
  readonly isIndented?: (row: Row) => boolean;
}

/** Returns a table with one row for each of `rows`. The notes of its columns follow `notes`. */
export function tableOf<Row>(definitions: readonly ColumnDefinition<Row>[], rows: readonly Row[], notes: readonly string[] = []): Table {
  const columns = definitions.map((column) => resolveColumn(column, rows));
  return { columns, rows: formatCells(definitions, rows), notes: [...notes, ...new Set(notesOf(columns))] };
}

/** Moves the notes of all tables below the last one, after `notes`. */
export function withNotesAtEnd(tables: readonly TitledTable[], notes: readonly string[]): TitledTable[] {
  const all = [...new Set([...notes, ...tables.flatMap(({ table }) => table.notes)])];
  return tables.map((each, index) => ({ ...each, table: { ...each.table, notes: index === tables.length - 1 ? all : [] } }));
}

function notesOf(columns: readonly TableColumn[]): string[] {
  return columns.flatMap(({ notes = [] }) => notes);
}

/** Returns the heading with its unit, like `mean ms` or `writes/s`. */
export function headingOf({ heading, unit }: Pick<TableColumn, 'heading' | 'unit'>): string {
  return `${heading}${unit === '' || unit.startsWith('/') ? '' : ' '}${unit}`;
}

/** Returns the heading with its unit as a terminal shows it. A word is never broken. */
export function headingLines(column: TableColumn): readonly string[] {
  return wrapWords(headingOf(column), column.wrapAt ?? Number.POSITIVE_INFINITY);
}

/**
 * Removes the least important columns until the table fits the width. Essential ones stay even if there is no room for them.
 * @param width in characters
 * @param gap characters between two columns
 */
export function fitTable(table: Table, width: number, gap: number): Table {
  if (fits(unwrapped(table), width, gap)) return unwrapped(table);
  const widths = columnWidths(table, gap);
  const kept = table.columns.map((_, i) => i);
  const rankOf = (i: number): number => PRIORITIES.indexOf((table.columns[i] as TableColumn).priority);
  while (totalWidth(widths, kept) > width) {
    // Of columns with the same priority, the rightmost one goes first.
    const leastImportant = kept.reduce((least, i) => (rankOf(i) >= rankOf(least) ? i : least));
    const isEssential = rankOf(leastImportant) === 0;
    if (isEssential) break;
    kept.splice(kept.indexOf(leastImportant), 1);
  }
  const narrowed = selectColumns(table, kept);
  if (totalWidth(widths, kept) <= width || !table.columns.at(-1)?.isWrapped) return narrowed;
  // The table is still too wide, so its last column is wrapped into the room that the other columns leave.
  const otherColumnsWidth = totalWidth(widths, kept) - (widths.at(-1) as number);
  const room = Math.max(MIN_LIST_WIDTH, width - otherColumnsWidth - gap);
  return { ...narrowed, rows: narrowed.rows.flatMap((row) => wrapLastCell(row, room)) };
}

const MIN_LIST_WIDTH = 14;

function wrapLastCell(row: readonly string[], room: number): string[][] {
  const cells = row.slice(0, -1);
  const blanks = cells.map(() => '');
  const [first = '', ...others] = wrapWords(row.at(-1) ?? '', room);
  return [[...cells, first], ...others.map((line) => [...blanks, line])];
}

/** Returns the table for a page, which has room for all columns except those with the priority `wide` or `hidden`. */
export function mainColumns(table: Table): Table {
  return selectColumns(
    table,
    table.columns.flatMap(({ priority }, i) => (priority === 'wide' || priority === 'hidden' ? [] : [i])),
  );
}

export function withoutHiddenColumns(table: Table): Table {
  return selectColumns(
    table,
    table.columns.flatMap(({ priority }, i) => (priority === 'hidden' ? [] : [i])),
  );
}

/**
 * Splits a table into parts that fit the width. Each part has the columns that identify a row, and the last one has the notes.
 * @param width in characters
 * @param gap characters between two columns
 */
export function splitTable(table: Table, width: number, gap: number): readonly Table[] {
  if (fits(unwrapped(table), width, gap)) return [unwrapped(table)];
  const groups = groupColumns(columnWidths(table, gap), identifyingColumns(table.columns, table.rows), width);
  return groups.map((kept, i) => ({ ...selectColumns(table, kept), notes: i === groups.length - 1 ? table.notes : [] }));
}

/** Returns the indexes of the first column, and of each label that tells apart rows which the columns before it do not. */
export function identifyingColumns(columns: Table['columns'], rows: Table['rows']): number[] {
  const distinct = (indexes: readonly number[]): number => new Set(rows.map((row) => JSON.stringify(indexes.map((i) => row[i])))).size;
  const found = [0];
  for (const [i, { isLabel }] of columns.entries()) if (isLabel && distinct([...found, i]) > distinct(found)) found.push(i);
  return found;
}

/** Returns the indexes of the columns of each part. A part has the `labels` and, if there is one, another column, even if they do not fit. */
function groupColumns(widths: readonly number[], labels: readonly number[], width: number): number[][] {
  const groups: number[][] = [];
  for (const i of widths.keys()) {
    if (labels.includes(i)) continue;
    const last = groups.at(-1);
    if (last !== undefined && totalWidth(widths, [...last, i]) <= width) last.push(i);
    else groups.push([...labels, i]);
  }
  return groups.length === 0 ? [[...labels]] : groups.map((group) => group.sort((a, b) => a - b));
}

function totalWidth(widths: readonly number[], indexes: readonly number[]): number {
  return indexes.reduce((sum, i) => sum + (widths[i] as number), 0);
}

export function fits(table: Table, width: number, gap: number): boolean {
  return columnWidths(table, gap).reduce((sum, each) => sum + each, 0) <= width;
}

/** Returns the table with each heading on one line. */
function unwrapped(table: Table): Table {
  return { ...table, columns: table.columns.map(({ wrapAt: _, ...column }) => column) };
}

export function columnWidths({ columns, rows }: Table, gap: number): number[] {
  return columns.map((column, i) => {
    const texts = [...headingLines(column), ...rows.map((row) => row[i] as string)];
    return Math.max(...texts.map(({ length }) => length)) + gap;
  });
}

/** Returns the table with only the `kept` columns, and without the notes of the others. */
function selectColumns(table: Table, kept: readonly number[]): Table {
  const columns = kept.map((i) => table.columns[i] as TableColumn);
  const rows = table.rows.map((row) => kept.map((i) => row[i] as string));
  const dropped = new Set(notesOf(table.columns)).difference(new Set(notesOf(columns)));
  return { ...table, columns, rows, notes: table.notes.filter((note) => !dropped.has(note)) };
}

function resolveColumn<Row>(column: ColumnDefinition<Row>, rows: readonly Row[]): TableColumn {
  const { heading, unit = '', isNumber = false, priority = 'essential', isBrief = false, wrapAt, isWrapped, isBad, isIndented } = column;
  const indexesOf = (test: (row: Row) => boolean): number[] => rows.flatMap((row, index) => (test(row) ? [index] : []));
  const bounds = rows.flatMap((row) => column.bound?.(row) ?? []).map(({ side }) => BOUND_NOTES[side]);
  const notes = [...(column.isThin && rows.some(column.isThin) ? [THIN_NOTE] : []), ...new Set(bounds), ...(column.notes ?? [])];
  return {
    ...{ heading, unit, isNumber, priority, isBrief },
    ...(column.isLabel && { isLabel: true }),
    ...(column.isNode && { isNode: true }),
    ...(wrapAt && { wrapAt }),
    ...(isWrapped && { isWrapped }),
    ...(isBad && { badRows: indexesOf(isBad) }),
    ...(isIndented && { indentedRows: indexesOf(isIndented) }),
    ...(notes.length > 0 && { notes }),
  };
}

function formatCells<Row>(columns: readonly ColumnDefinition<Row>[], rows: readonly Row[]): string[][] {
  const decimals = columns.map(({ value }) => {
    const numbers = rows.map(value).filter((cell) => typeof cell === 'number');
    return decimalsFor(Math.max(0, ...numbers.map(Math.abs)));
  });
  return rows.map((row) =>
    columns.map(({ value, isThin, isUnreliable, bound, isIndented }, i) => {
      const cell = value(row);
      if (cell === null || cell === '') return cell ?? NO_VALUE;
      const text = typeof cell === 'string' ? cell : cell.toFixed(decimals[i]);
      return `${isIndented?.(row) ? '  ' : ''}${withBound(text, bound?.(row) ?? null)}${isThin?.(row) ? THIN_MARK : ''}${isUnreliable?.(row) ? CAVEAT_MARK : ''}`;
    }),
  );
}
