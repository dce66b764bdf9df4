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
    // A comment may list the columns, too. A first column may be named `#` or `# id`.
    if (/^#[^,;\t|]{0,200}(?::|\w \w)/.test(text)) continue;
    const hasColumns = (delimiter: string): boolean =>
      ['key', 'value'].every((name) => text.split(delimiter).map(columnName).includes(name));
    const delimiter = [...declared, ...DELIMITERS].find(hasColumns);
    if (delimiter === undefined) continue;
    const preamble = rows.slice(0, index);
    const isLikeEntry = (row: string): boolean => {
      const cells = row.split(delimiter);
      return cells.length === text.split(delimiter).length && cells.every((cell) => /^[^\s#]/.test(cell));
    };
    if (index > 0 && preamble.every(isLikeEntry))
      throw usage(`line ${index + 1} is the header, but the lines above it look like entries: move the header to the top, or delete them`);
    return { text, delimiter, preamble };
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
