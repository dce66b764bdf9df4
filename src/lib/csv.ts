/**
 * Writes rows as CSV. By default, the columns are the members of the rows, in the order in which they first appear. A member that is an object becomes
 * JSON text; null and undefined become an empty cell.
 */
import { jsonText } from './deep-json.ts';

/** A sign alone, or before a number, computes nothing. */
const FORMULA = /^(?:[=@\t\r]|[+-](?![\d.]*$))/;

export type CsvRow = Readonly<Record<string, unknown>>;

interface CsvOptions {
  readonly isForSpreadsheets?: boolean;
  readonly columns?: readonly string[] | undefined;
}

/**
 * Returns CSV as in RFC 4180, but with line feeds only. The first line names the columns.
 *
 * A spreadsheet computes a text like `=1+1`. With `isForSpreadsheets`, such a text begins with an apostrophe, which other
 * programs would take for a part of it.
 */
export function toCsv(rows: readonly CsvRow[], { isForSpreadsheets = false, columns = columnsOf(rows) }: CsvOptions = {}): string {
  const textOf = (value: unknown) =>
    isForSpreadsheets && typeof value === 'string' && FORMULA.test(value) ? `'${value}` : cellText(value);
  const lines = [columns, ...rows.map((row) => columns.map((column) => textOf(row[column])))];
  return lines.map((cells) => `${cells.map(csvCell).join(',')}\n`).join('');
}

export function columnsOf(rows: readonly CsvRow[]): string[] {
  return [...new Set(rows.flatMap((row) => Object.keys(row)))];
}

export function cellText(value: unknown): string {
  if (value === null || value === undefined) return '';
  return typeof value === 'object' ? jsonText(value) : String(value);
}

function csvCell(text: string): string {
  return /[",\n\r]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
