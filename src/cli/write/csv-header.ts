/** Finds the header of a CSV file for `put --from`, below a title, comments, Excel's `sep=` or PowerShell's `#TYPE`. */
import { usage } from '../options/parsers.ts';

export interface CsvHeader {
  readonly text: string;
  readonly delimiter: string;
  /** The lines above the header. */
  readonly preamble: readonly string[];
}

/** The header must be within this many lines of the first text. */
export const MAX_HEADER_LINE = 100;
const KNOWN_COLUMNS = ['key', 'value', 'version', 'base64'];
const DELIMITERS = [',', ';', '\t', '|'];

/** Returns the first line with the columns `key` and `value`; null if there is none. A carriage return alone ends a line, too. */
export function findHeader(lines: readonly string[]): CsvHeader | null {
  const rows = lines.flatMap((line) => line.replace(/\r$/, '').split('\r', MAX_HEADER_LINE));
  const declared = /^"?sep=(.)/i.exec(rows[0] ?? '')?.slice(1) ?? [];
  for (const [index, text] of rows.entries()) {
    // A comment may list the columns, too.
    if (/^#[^,;\t|]*:/.test(text)) continue;
    const hasColumns = (delimiter: string): boolean =>
      ['key', 'value'].every((name) => text.split(delimiter).map(columnName).includes(name));
    const delimiter = [...declared, ...DELIMITERS].find(hasColumns);
    if (delimiter !== undefined) return { text, delimiter, preamble: rows.slice(0, index) };
  }
  return null;
}

function columnName(cell: string): string {
  return cell.replaceAll('"', '').trim().toLowerCase();
}

export function parseHeader(header: readonly string[]): string[] {
  const columns = header.map((cell) => (KNOWN_COLUMNS.includes(columnName(cell)) ? columnName(cell) : cell));
  const duplicate = KNOWN_COLUMNS.find((name) => columns.indexOf(name) !== columns.lastIndexOf(name));
  if (duplicate !== undefined) throw usage(`the header has the column ${duplicate} twice`);
  return columns;
}
