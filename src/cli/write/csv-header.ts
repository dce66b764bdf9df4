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

export const DELIMITER_NAMES = { ',': 'commas', ';': 'semicolons', '\t': 'tabs', '|': 'bars' } as const;
export type Delimiter = keyof typeof DELIMITER_NAMES;

export interface CsvRow {
  readonly cells: readonly string[];
  readonly delimiter: Delimiter;
  /** The row as the file has it, with its line end. */
  readonly text: string;
  /** The index of `text` in the file. */
  readonly start: number;
  readonly line: number;
  readonly above: readonly CsvRow[];
}

export type NumberedRow = Pick<CsvRow, 'cells' | 'line'>;

/** The header must be within this many lines and characters of the beginning. */
export const MAX_HEADER_LINE = 100;
export const MAX_HEADER_CHARACTERS = 2 ** 20;
/** Python on Windows can end each row with the first of these. */
export const LINE_ENDS = ['\r\r\n', '\r\n', '\n', '\r'];
const LINE_END = new RegExp(LINE_ENDS.join('|'));
const DELIMITERS = Object.keys(DELIMITER_NAMES) as Delimiter[];
const LONG_RULE = /^(?::?-{3,}:?)?$/;
const MARKDOWN_RULE = /^:?-+:?$/;
const COMMENT = /^#(?:TYPE)? /;
const NUMPY_PREFIX = '# ';

/** Returns the rows of the beginning of a file as each delimiter gives them, in the order of their lines. */
export function firstRowsOf(beginning: string): CsvRow[] {
  const bytes = Buffer.from(beginning.slice(0, MAX_HEADER_CHARACTERS));
  // A title need not be valid CSV, and the beginning may end within a cell.
  const lenient = { relax_quotes: true, relax_column_count: true, skip_records_with_error: true };
  const all = DELIMITERS.flatMap((delimiter) => {
    const options = { ...lenient, delimiter, ltrim: delimiter !== '\t', record_delimiter: LINE_ENDS, to: MAX_HEADER_LINE, info: true };
    const rows: CsvRow[] = [];
    let [offset, start, line] = [0, 0, 1];
    for (const { record, info } of parse(bytes, options) as unknown as { record: string[]; info: Info }[]) {
      const text = bytes.toString('utf8', offset, info.bytes);
      rows.push({ cells: record, delimiter, text, start, line, above: [...rows] });
      [offset, start, line] = [info.bytes, start + text.length, line + lineCountOf(text) - 1];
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
  const hasNames = ({ cells }: CsvRow): boolean => requiredNames(fields).every((name) => cells.map(columnName).includes(columnName(name)));
  const candidates = rows.filter(hasNames);
  return candidates.find((row) => !isTitle(row)) ?? candidates[0] ?? rows.flatMap(uncommented).find(hasNames);
}

/** NumPy writes the header as a comment. */
function uncommented(row: CsvRow): CsvRow[] {
  if (!row.text.startsWith(NUMPY_PREFIX)) return [];
  const { length } = NUMPY_PREFIX;
  const [first = '', ...others] = row.cells;
  return [{ ...row, cells: [first.slice(length), ...others], text: row.text.slice(length), start: row.start + length }];
}

/** Throws `usage` if skipping the rows above the header could lose an entry, as in a sorted export. */
export function refuseEntriesAbove(header: CsvRow, fields: Fields): void {
  const keyIndex = header.cells.map(columnName).indexOf(columnName(fields.key));
  const adjacent = header.above.slice(header.above.findLastIndex(isEmpty) + 1);
  const entry = adjacent.find(
    (row) =>
      row.cells.length === header.cells.length && row.cells[keyIndex] !== '' && (row.cells.length === 1 ? !isComment(row) : !isTitle(row)),
  );
  if (entry === undefined) return;
  throw usage(
    `line ${header.line} is the header, but ${jsonStart(entry.text.trim(), 60)} in line ${entry.line} could be an entry: move the header to the top, or delete that line`,
  );
}

export function isEmpty({ cells }: CsvRow): boolean {
  return cells.join('').trim() === '';
}

export function isComment({ text }: CsvRow): boolean {
  return COMMENT.test(text);
}

/** A title is one text, which a spreadsheet pads with empty cells. */
export function isTitle(row: CsvRow): boolean {
  return isComment(row) || row.cells.filter((cell) => cell !== '').length < 2;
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

/**
 * Throws `usage` for a row below the header that is not an entry.
 * @param isFirst true if only empty lines are between the header and this row
 */
export function checkedRow({ cells, line }: NumberedRow, columns: readonly string[], header: CsvRow, isFirst: boolean): readonly string[] {
  if (cells.length !== columns.length) throw usage(`line ${line} has ${count(cells.length, 'cell')}, but the header has ${columns.length}`);
  if (cells.every((cell, index) => columnName(cell) === columnName(columns[index] ?? '')))
    throw usage(`line ${line} repeats the header, as in files that were joined: delete that line`);
  // Markdown's rule needs only one hyphen, but is the first row below the header. In any other place, `-|-` is an entry.
  const isMarkdownRule =
    header.delimiter === '|' &&
    isFirst &&
    cells.every((cell, index) => MARKDOWN_RULE.test(cell.trim()) || `${columns[index]}${cell}`.trim() === '');
  if (isMarkdownRule || cells.every((cell) => LONG_RULE.test(cell)))
    throw usage(`line ${line} is the rule of a table, as in Markdown: delete that line`);
  return cells;
}

export function columnName(cell: string): string {
  return cell.replaceAll('"', '').trim().toLowerCase();
}
