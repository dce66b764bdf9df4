/**
 * Reads the rows of a CSV file for `put --from` as a stream, from its header on.
 *
 * Spreadsheets quote cells, but database clients write tabs and bars without quoting. So a quote at the beginning of a cell may be text.
 * Invariant: in a file with these separators, a quoted cell that could be several rows is an error.
 */
import { pipeline } from 'node:stream';
import { CsvError, type Options, parse } from 'csv-parse';
import type { KvctlError } from '../../lib/errors.ts';
import { usage } from '../options/parsers.ts';
import { type CsvRow, DELIMITER_NAMES, type Delimiter, LINE_ENDS, lineCountOf, type NumberedRow } from './csv-header.ts';
import { MAX_CHARACTERS, tooLongError } from './read-lines.ts';

const UNQUOTED_DELIMITERS: readonly Delimiter[] = ['\t', '|'];

/** A cell of a row with tabs: its part in quotes, if it begins with one, and the rest. */
const TYPED_CELL = /\t("[^"]*(?:""[^"]*)*")?([^\t\r\n]*)/gy;
/** The same in a file whose header shows that spaces follow the tabs. */
const PADDED_CELL = /\t *("[^"]*(?:""[^"]*)*")?([^\t\r\n]*)/gy;

interface RawRow {
  readonly record: string[];
  readonly raw: string;
}

/** Leaves out empty rows. Throws `usage` for a quote that is misplaced or ambiguous. */
export async function* readRows(lines: AsyncIterable<readonly string[]>, header: CsvRow): AsyncGenerator<NumberedRow> {
  const { delimiter } = header;
  // Spaces belong to a cell, unless the header shows that they pad the delimiters.
  const unquoted = header.text.replace(/"[^"]*"/g, '');
  let nextLine = header.line;
  const options: Options<NumberedRow, string[] | RawRow> = {
    delimiter,
    ltrim: unquoted.includes(`${delimiter} `),
    rtrim: unquoted.includes(` ${delimiter}`),
    record_delimiter: LINE_ENDS,
    max_record_size: MAX_CHARACTERS,
    relax_column_count: true,
    relax_quotes: delimiter === '\t',
    raw: delimiter === '\t',
    // The lines are counted here, because an error discards the rows that the loop below has not taken yet.
    on_record: (row) => {
      const cells = Array.isArray(row) ? row : cellsAsTyped(row, options.ltrim ? PADDED_CELL : TYPED_CELL);
      const line = nextLine;
      nextLine += lineCountOf(cells.join());
      return { cells, line };
    },
  };
  // An error of the input reaches the loop, too, because it destroys the parser.
  const rows: AsyncIterable<NumberedRow> = pipeline(textsOf(lines), parse(options as unknown as Options), () => {});
  try {
    for await (const row of rows) {
      if (UNQUOTED_DELIMITERS.includes(delimiter)) refuseRowsInCell(row, delimiter);
      if (!isBlank(row)) yield row;
    }
  } catch (error) {
    throw error instanceof CsvError ? quoteError(error, nextLine) : error;
  }
}

/** A cell that goes on after its closing quote is no quoted cell. The parser keeps its outer quotes, but halves those between them. */
function cellsAsTyped({ record, raw }: RawRow, pattern: RegExp): string[] {
  if (!record.some((cell) => cell.startsWith('"'))) return record;
  const typed = Array.from(`\t${raw}`.matchAll(pattern));
  return record.map((cell, index) => {
    const [, quoted, rest = ''] = typed[index] ?? [];
    return quoted !== undefined && rest !== '' && cell.endsWith(`"${rest}`) ? `${quoted}${rest}` : cell;
  });
}

async function* textsOf(batches: AsyncIterable<readonly string[]>): AsyncGenerator<string> {
  for await (const lines of batches) if (lines.length > 0) yield `${lines.join('\n')}\n`;
}

/** Spreadsheets save empty rows as `,,`. */
function isBlank({ cells }: NumberedRow): boolean {
  return cells.every((cell) => cell === '') || (cells.length === 1 && cells[0]?.trim() === '');
}

function refuseRowsInCell({ cells, line }: NumberedRow, delimiter: Delimiter): void {
  const index = cells.findIndex((cell) => cell.includes(delimiter) && lineCountOf(cell) > 1);
  if (index === -1) return;
  const [first, last] = [index, index + 1].map((end) => line + lineCountOf(cells.slice(0, end).join()) - 1);
  throw usage(
    `the quotes in lines ${first} and ${last} enclose line breaks and ${DELIMITER_NAMES[delimiter]}, so these lines could be one cell or several rows\n` +
      'export the data as CSV with commas or as NDJSON, which are unambiguous',
  );
}

/** With the options above, every error of the parser is about a quote or the size of a row. */
function quoteError(error: CsvError, line: number): KvctlError {
  if (error.code === 'CSV_MAX_RECORD_SIZE') return tooLongError(`the row in line ${line} has a quote that is not closed, or`);
  const finding = error.code === 'CSV_QUOTE_NOT_CLOSED' ? 'begins with a quote that is not closed' : 'has a quote within its text';
  return usage(
    `line ${line}, column ${Number(error['index']) + 1}: the cell ${finding}\n` +
      'put the cell in quotes, and double each quote within it, as in "27"" screen"',
  );
}
