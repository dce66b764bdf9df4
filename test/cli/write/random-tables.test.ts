/** Writes random tables as spreadsheets and database clients do, and imports them as a user would who follows the advice of each error. */
import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { EntryReader, type ReadOptions } from '../../../src/cli/write/read-entries.ts';
import { KvctlError } from '../../../src/lib/errors.ts';

type Row = readonly string[];

interface Table {
  readonly writer: 'spreadsheet' | 'client';
  readonly delimiter: string;
  readonly lineEnd: string;
  readonly header: Row | null;
  readonly rows: readonly Row[];
}

/** Several of these words could be the name of a column. */
const WORDS = ['lamp', 'desk', 'id', 'code', 'key', 'hey', 'valve', '-', '--', '1,5', '27"', 'x {"a":1,"b":2}', '# note'];
const cell = fc.oneof(fc.constantFrom(...WORDS), fc.string({ unit: fc.constantFrom(...'ab1é ,;|\t\n"-#'), maxLength: 6 }));
const key = cell.filter((text) => /^[^\t\n]+$/.test(text));

const tables: fc.Arbitrary<Table> = fc
  .record({
    writer: fc.constantFrom('spreadsheet', 'client'),
    delimiter: fc.constantFrom(',', ';', '\t', '|'),
    lineEnd: fc.constantFrom('\n', '\r\n'),
    header: fc.constantFrom(null, null, ['key', 'value', 'note'], ['name', 'price', 'note'], ['# key', 'value', 'note']),
    rows: fc.array(fc.tuple(key, cell, cell), { minLength: 1, maxLength: 5 }),
    width: fc.constantFrom(2, 3),
  })
  .map(({ width, header, rows, ...table }) => ({
    ...table,
    header: header?.slice(0, width) ?? null,
    rows: rows.map((row) => row.slice(0, width).map((text) => (isUnquoted(table) ? withoutEscapes(text, table.delimiter) : text))),
  }));

/** A client quotes cells only in CSV with commas or semicolons. */
function isUnquoted({ writer, delimiter }: Pick<Table, 'writer' | 'delimiter'>): boolean {
  return writer === 'client' && '\t|'.includes(delimiter);
}

/** Leaves out what a client would escape, and a quote at the beginning, because kvctl reads these as a spreadsheet means them. */
function withoutEscapes(text: string, delimiter: string): string {
  return text.replaceAll(delimiter, '_').replaceAll('\n', '_').replace(/^"/, '_');
}

function fileOf(table: Table): string {
  const { header, rows, delimiter, lineEnd } = table;
  const needsQuotes = (text: string): boolean => !isUnquoted(table) && (/["\n]/.test(text) || text.includes(delimiter));
  const written = (text: string): string => (needsQuotes(text) ? `"${text.replaceAll('"', '""')}"` : text);
  return [...(header === null ? [] : [header]), ...rows].map((row) => row.map(written).join(delimiter) + lineEnd).join('');
}

/** Returns the keys with their values, or the message of the refusal. */
async function imported(file: string, options: ReadOptions = {}): Promise<Row[] | string> {
  const entries = new EntryReader('in', { ...options, string: true }).read(Readable.from([Buffer.from(file)]));
  try {
    const rows: Row[] = [];
    for await (const { key, valueText } of entries) rows.push([key, JSON.parse(valueText)]);
    return rows;
  } catch (error) {
    if (error instanceof KvctlError && error.code === 'usage') return error.message;
    throw error;
  }
}

/** The user pastes a command without thinking, and otherwise takes the way that is true of the file. */
async function importedWithAdvice(table: Table): Promise<Row[] | string> {
  const file = fileOf(table);
  const result = await imported(file);
  if (typeof result !== 'string') return result;
  const [, keyField, valueField] = /kvctl put .*--key-field (.+?)(?: --value-field (.+))?$/m.exec(result) ?? [];
  const unquoted = (word: string): string => word.replace(/^'(.*)'$/, '$1');
  if (keyField !== undefined)
    return imported(file, { keyField: unquoted(keyField), ...(valueField && { valueField: unquoted(valueField) }) });
  if (!result.includes('if the file has no header')) return result;
  if (table.header !== null) return imported(file, { keyField: `${table.header[0]}`, valueField: `${table.header[1]}` });
  const ownHeader = ['key', 'value', 'note'].slice(0, table.rows[0]?.length).join(table.delimiter);
  return imported(`${/such as:\n {2}(.*)/.exec(result)?.[1] ?? ownHeader}\n${file}`);
}

test('each row of a table is stored as it was written, or the file is refused, also if the user follows the advice', async () => {
  const numRuns = 500;
  let refusals = 0;
  await fc.assert(
    fc.asyncProperty(tables, async (table) => {
      const result = await importedWithAdvice(table);
      if (typeof result === 'string') refusals += 1;
      else expect(result).toEqual(table.rows.map((row) => row.slice(0, 2)));
    }),
    { numRuns },
  );
  // Refusing every file would satisfy the property, too.
  expect(refusals).toBeLessThan(numRuns / 4);
});
