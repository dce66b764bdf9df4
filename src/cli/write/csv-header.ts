/**
 * Finds the header of a CSV file for `put --from`, below a title, comments, Excel's `sep=` or PowerShell's `#TYPE`.
 *
 * Invariant: a row above the header that has a key and as many cells as the header is an error, unless it is a title or a
 * comment, or an empty row separates it from the header. Sorting leaves no empty row between entries.
 */
import { CsvError, parse } from 'csv-parse/sync';
import { jsonStart } from '../../lib/text.ts';
import { usage } from '../options/parsers.ts';
import { type Fields, requiredNames } from './fields.ts';

export interface CsvHeader {
  readonly delimiter: string;
  readonly text: string;
  /** The lines above the header. */
  readonly preamble: readonly string[];
  /** True if the line may be a comment or a title that names the columns, so that a later header wins. */
  readonly mayBeComment: boolean;
}

/** The header must be within this many lines of the first text. */
export const MAX_HEADER_LINE = 100;
export const LINE_ENDS = ['\r\n', '\n', '\r'];
const DELIMITERS = [',', ';', '\t', '|'];
const DECLARED_DELIMITER = /^"?sep=(.)/i;
/** A first column may be named `#` or `# id`. */
const COMMENT = /^#[^,;\t|]{0,200}(?::|\w \w)/;
/** A key like `#fff` or `#general` does not begin a comment. */
const HASH_KEY = /^#[\p{L}\d][^\s=]*(?<!:)$/u;
/** A longer line is data, and parsing it with each delimiter would be slow. */
const MAX_HEADER_LENGTH = 2 ** 20;

/** Returns the header if the row that ends with the last of the lines has the columns of the key and the value. */
export function headerAtEnd(lines: readonly string[], fields: Fields): CsvHeader | null {
  const start = startOfLastRow(lines);
  const text = lines.slice(start).join('\n');
  const delimiter = delimitersOf(lines).find((each) => {
    const columns = cellsOf(text, each).map(columnName);
    return requiredNames(fields).every((name) => columns.includes(columnName(name)));
  });
  if (delimiter === undefined) return null;
  return { text, delimiter, preamble: lines.slice(0, start), mayBeComment: COMMENT.test(text) || !text.includes(delimiter) };
}

/** A quoted cell may contain line breaks. The first and the last line of such a row have an odd number of quotes. */
function startOfLastRow(lines: readonly string[]): number {
  const last = lines.length - 1;
  const hasOddQuotes = (line = ''): boolean => line.length <= MAX_HEADER_LENGTH && line.split('"').length % 2 === 0;
  const start = hasOddQuotes(lines[last]) ? lines.slice(0, last).findLastIndex(hasOddQuotes) : -1;
  if (start === -1) return last;
  const text = lines.slice(start).join('\n');
  return delimitersOf(lines).some((delimiter) => cellsOf(text, delimiter).length > 0) ? start : last;
}

function rowTextsOf(lines: readonly string[]): string[] {
  if (lines.length === 0) return [];
  const start = startOfLastRow(lines);
  return [...rowTextsOf(lines.slice(0, start)), lines.slice(start).join('\n')];
}

/** Returns the cells of the first row that is as wide as the row below it, for the message about a missing header. */
export function guessColumns(lines: readonly string[]): string[] | null {
  const filled = rowTextsOf(lines).filter((line) => line.trim() !== '' && !COMMENT.test(line));
  for (const [index, line] of filled.entries()) {
    for (const delimiter of delimitersOf(lines)) {
      const cells = cellsOf(line, delimiter);
      const names = cells.filter((cell) => cell !== '');
      const below = cellsOf(filled[index + 1] ?? line, delimiter);
      if (names.length > 1 && (below.length === cells.length || below.length === 0)) return names;
    }
  }
  return null;
}

/** Throws `usage` if skipping the lines above the header could lose an entry, as in a sorted export. */
export function refuseEntriesAbove(
  { text, delimiter, preamble }: CsvHeader,
  fields: Fields,
  { isDoubleSpaced }: { readonly isDoubleSpaced: boolean },
): void {
  const columns = cellsOf(text, delimiter).map(columnName);
  const keyIndex = columns.indexOf(columnName(fields.key));
  const lines = preamble.filter((line, index) => index > 0 || !/^"?sep=.["\s,;]*$/i.test(line));
  const rows = rowsOf(`${lines.join('\n')}\n`, { delimiter }) ?? lines.map((line) => line.split(delimiter));
  const written = isDoubleSpaced ? rows.filter((_, index) => index % 2 === 0) : rows;
  const adjacent = written.slice(written.findLastIndex((cells) => cells.join('').trim() === '') + 1);
  const entry = adjacent.find((cells) => cells.length === columns.length && cells[keyIndex] !== '' && !isTitleOrComment(cells, text));
  if (entry === undefined) return;
  throw usage(
    `line ${preamble.length + 1} is the header, but ${jsonStart(entry.join(delimiter), 60)} above it could be an entry: move the header to the top, or delete that line`,
  );
}

/** A title is one text: a spreadsheet pads it with empty cells, and prose has a space after each comma where the header has none. */
function isTitleOrComment(cells: readonly string[], header: string): boolean {
  const [first = '', ...others] = cells.filter((cell) => cell !== '');
  if (first.startsWith('#') && !HASH_KEY.test(first)) return true;
  return cells.length > 1 && others.every((cell) => cell.startsWith(' ') && !/[,;|] /.test(header));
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

export function columnName(cell: string): string {
  return cell.replaceAll('"', '').trim().toLowerCase();
}

function delimitersOf([first = '']: readonly string[]): string[] {
  return [...(DECLARED_DELIMITER.exec(first)?.slice(1) ?? []), ...DELIMITERS];
}

/** Returns no cells unless the text is exactly one row. */
function cellsOf(text: string, delimiter: string): string[] {
  const rows = text.length > MAX_HEADER_LENGTH ? null : rowsOf(text, { delimiter, ltrim: delimiter.trim() !== '' });
  return rows?.length === 1 ? rows.flat() : [];
}

/** Returns null if a quote is never closed. A quote within a cell is text, because a title need not be valid CSV. */
function rowsOf(text: string, options: { readonly delimiter: string; readonly ltrim?: boolean }): string[][] | null {
  try {
    return parse(text, { ...options, record_delimiter: LINE_ENDS, relax_quotes: true, relax_column_count: true });
  } catch (error) {
    if (error instanceof CsvError) return null;
    throw error;
  }
}
