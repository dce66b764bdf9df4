/**
 * Finds the header of a CSV file for `put --from`, below a title, comments, Excel's `sep=` or PowerShell's `#TYPE`.
 *
 * Invariant: a row above the header that has a key, a value and as many cells as the header is an error, unless it is a
 * comment, or an empty row separates it from the header. Sorting leaves no empty row between entries.
 */
import { type Info, parse } from 'csv-parse/sync';
import { count, jsonStart } from '../../lib/text.ts';
import { usage } from '../options/parsers.ts';
import { type Fields, requiredNames } from './fields.ts';

export interface CsvRow {
  readonly cells: readonly string[];
  readonly delimiter: string;
  /** The row as the file has it, with its line end. */
  readonly text: string;
  readonly line: number;
  readonly above: readonly CsvRow[];
}

/** The header must be within this many lines and characters of the beginning. */
export const MAX_HEADER_LINE = 100;
export const MAX_HEADER_CHARACTERS = 2 ** 20;
/** Python on Windows can end each row with the first of these. */
export const LINE_ENDS = ['\r\r\n', '\r\n', '\n', '\r'];
const LINE_END = new RegExp(LINE_ENDS.join('|'));
const DELIMITERS = [',', ';', '\t', '|'];
const TABLE_RULE = /^(?::?-{3,1000}:?)?$/;
const COMMENT = /^#(?:TYPE)? /;

/** Returns the rows of the beginning of a file as each delimiter gives them, in the order of their lines. */
export function firstRowsOf(beginning: string): CsvRow[] {
  const bytes = Buffer.from(beginning.slice(0, MAX_HEADER_CHARACTERS));
  // A title need not be valid CSV, and the beginning may end within a cell.
  const lenient = { relax_quotes: true, relax_column_count: true, skip_records_with_error: true };
  const all = DELIMITERS.flatMap((delimiter) => {
    const options = { ...lenient, delimiter, ltrim: delimiter !== '\t', record_delimiter: LINE_ENDS, to: MAX_HEADER_LINE, info: true };
    const rows: CsvRow[] = [];
    let [start, line] = [0, 1];
    for (const { record, info } of parse(bytes, options) as unknown as { record: string[]; info: Info }[]) {
      const text = bytes.toString('utf8', start, info.bytes);
      rows.push({ cells: record, delimiter, text, line, above: [...rows] });
      [start, line] = [info.bytes, line + lineCountOf(text) - 1];
    }
    return rows;
  });
  return all.sort((a, b) => a.line - b.line);
}

export function lineCountOf(text: string): number {
  return text.split(LINE_END).length;
}

/** Returns the first row that names the columns. A title or a comment may name them, too, so it is the header only if no other row does. */
export function headerOf(rows: readonly CsvRow[], fields: Fields): CsvRow | undefined {
  const candidates = rows.filter(({ cells }) => requiredNames(fields).every((name) => cells.map(columnName).includes(columnName(name))));
  return candidates.find((row) => !isTitle(row)) ?? candidates[0];
}

/** Returns the first row that is as wide as the row below it, for the message about a missing header. Names have no quotes, as JSON has. */
export function likelyHeaderOf(rows: readonly CsvRow[]): CsvRow | undefined {
  return rows.find((row) => {
    const below = rows.find(({ above }) => above.at(-1) === row) ?? row;
    return !isTitle(row) && below.cells.length === row.cells.length && !row.cells.join().includes('"');
  });
}

/** Throws `usage` if skipping the rows above the header could lose an entry, as in a sorted export. */
export function refuseEntriesAbove(header: CsvRow, fields: Fields): void {
  const keyIndex = header.cells.map(columnName).indexOf(columnName(fields.key));
  const adjacent = header.above.slice(header.above.findLastIndex(isEmpty) + 1);
  const entry = adjacent.find(
    (row) =>
      row.cells.length === header.cells.length &&
      row.cells[keyIndex] !== '' &&
      (row.cells.length === 1 ? !COMMENT.test(row.text) : !isTitle(row)),
  );
  if (entry === undefined) return;
  throw usage(
    `line ${header.line} is the header, but ${jsonStart(entry.text.trim(), 60)} in line ${entry.line} could be an entry: move the header to the top, or delete that line`,
  );
}

export function isEmpty({ cells }: CsvRow): boolean {
  return cells.join('').trim() === '';
}

/** A title is one text, which a spreadsheet pads with empty cells. */
function isTitle({ cells, text }: CsvRow): boolean {
  return COMMENT.test(text) || cells.filter((cell) => cell !== '').length < 2;
}

/** Returns the names of the columns. Those that kvctl reads are spelt as in `fields`, whatever their case is. */
export function parseHeader(header: readonly string[], fields: Fields): string[] {
  const known = fields.value === null ? [] : [fields.key, fields.value, 'version', 'base64'];
  const columns = header.map((cell) => known.find((name) => columnName(name) === columnName(cell)) ?? cell);
  const used = fields.value === null ? columns.filter((name) => name !== '') : known;
  const duplicate = used.find((name) => columns.indexOf(name) !== columns.lastIndexOf(name));
  if (duplicate !== undefined) throw usage(`the header has the column ${duplicate} twice`);
  return columns;
}

/** Throws `usage` for a row below the header that is not an entry. */
export function checkedRow(cells: readonly string[], columns: readonly string[], line: number): readonly string[] {
  if (cells.length !== columns.length) throw usage(`line ${line} has ${count(cells.length, 'cell')}, but the header has ${columns.length}`);
  if (cells.every((cell, index) => columnName(cell) === columnName(columns[index] ?? '')))
    throw usage(`line ${line} repeats the header, as in files that were joined: delete that line`);
  if (cells.every((cell) => TABLE_RULE.test(cell))) throw usage(`line ${line} is the rule of a table, as in Markdown: delete that line`);
  return cells;
}

export function columnName(cell: string): string {
  return cell.replaceAll('"', '').trim().toLowerCase();
}
