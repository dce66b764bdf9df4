/**
 * Reads the keys and values of `put --from`: JSON objects, one after the other or in an array, CSV with a header, and what `kvctl list`,
 * `GET /dump` and `etcdctl get -w json` return. The file is read as a stream. Only a single JSON object, such as the output of `list -o json`, has to fit in memory.
 *
 * Invariant: whatever the file contains besides keys and values is named in `remarks`.
 */

import { isUtf8 } from 'node:buffer';
import { KvctlError } from '../../lib/errors.ts';
import { parseExactly } from '../../lib/exact.ts';
import { RecordSplitter } from '../../lib/records.ts';
import { count, jsonStart, parseJson } from '../../lib/text.ts';
import { storedText } from '../../store/api/value.ts';
import { usage } from '../options/parsers.ts';
import { type CsvHeader, findHeader, MAX_HEADER_LINE, parseHeader } from './csv-header.ts';
import { MAX_CHARACTERS, readLines, tooLongError } from './read-lines.ts';

export interface Entry {
  /** Its number in the file, from 1. */
  readonly number: number;
  readonly key: string;
  readonly valueText: string;
}

type Members = Readonly<Record<string, unknown>>;

const MAX_NAMED_FIELDS = 20;
const MAX_NAMED_LINES = 5;
const BASE64 = /^[\w+/-]*={0,2}$/;
/** Fields that only the exports of other stores have. Their values are base64, but they do not say so. */
const BASE64_EXPORTS: ReadonlyMap<string, string> = new Map([
  ['flags', 'if this is an export of Consul, its values are base64 and were stored undecoded: add "base64": true to each entry'],
  ['mod_revision', 'if this is a part of an export of etcd, its keys are base64: give the whole output of `etcdctl get -w json`'],
]);

export class EntryReader {
  readonly #keepsCellsAsStrings: boolean;
  readonly #ignored = new Set<string>();
  #entryCount = 0;
  #tombstoneCount = 0;
  /** The number of values that the header of a dump announces; null if the file is not a dump. */
  #expectedEntries: number | null = null;
  /** The field that says that the list has a further page; null if it is complete. */
  #pageField: string | null = null;
  /** Number of values that look like text in base64, and were stored as they are. */
  #encodedValues = 0;
  /** Number of CSV cells that were parsed as JSON instead of being stored as strings. */
  #typedCells = 0;
  #emptyCells = 0;
  /** The lines above the header of a CSV file that are not blank. */
  #skippedLines: readonly string[] = [];

  /** @param isString true if the cells of CSV are strings, whatever they look like */
  constructor(isString: boolean) {
    this.#keepsCellsAsStrings = isString;
  }

  /** Warnings about the parts of the file that were ignored or converted so far. */
  get remarks(): string[] {
    const fields = [...this.#ignored].filter((name) => name !== 'version');
    const named = fields.slice(0, MAX_NAMED_FIELDS).map((name) => jsonStart(name, 40));
    const more = fields.length > named.length ? ` and ${fields.length - named.length} more` : '';
    const skipped = this.#skippedLines.map((line) => jsonStart(line, 60));
    const isAllEncoded = this.#encodedValues > 0 && this.#encodedValues === this.#entryCount && !this.#ignored.has('flags');
    const candidates: readonly (readonly [boolean, string])[] = [
      [
        skipped.length > 0,
        `skipped ${count(skipped.length, 'line')} above the header: ${skipped.slice(0, MAX_NAMED_LINES).join(', ')}${skipped.length > MAX_NAMED_LINES ? ', …' : ''}`,
      ],
      [fields.length > 0, `ignored ${fields.length === 1 ? 'field' : 'fields'}: ${named.join(', ')}${more}`],
      ...[...BASE64_EXPORTS].map(([name, text]) => [this.#ignored.has(name), text] as const),
      [this.#tombstoneCount > 0, `ignored ${count(this.#tombstoneCount, 'deleted key')} of the dump`],
      [this.#pageField !== null, `the list is not complete: its field "${this.#pageField}" announces a further page`],
      [isAllEncoded, 'all values look like base64, and were stored undecoded: to decode them, add "base64": true to each entry'],
      [
        this.#typedCells > 0,
        `CSV has no types: ${count(this.#typedCells, 'value')} looked like JSON (12, true, {…}) and got that type; --string stores strings`,
      ],
      [this.#emptyCells > 0, `CSV has no null: ${count(this.#emptyCells, 'empty value')} became ""`],
    ];
    return candidates.filter(([holds]) => holds).map(([, text]) => text);
  }

  /** True if entries had versions, which a write replaces. */
  get hadVersions(): boolean {
    return this.#ignored.has('version');
  }

  /** Throws `usage` with a message that names the line or the entry. */
  async *read(input: AsyncIterable<Uint8Array>): AsyncGenerator<Entry> {
    const lines = readLines(input);
    // The first line that is not blank shows the format. The lines up to it are read ahead, and then put back.
    const readAhead: string[] = [];
    while (!/\S/.test(readAhead.at(-1) ?? '')) {
      const next = await lines.next();
      if (next.done) return;
      readAhead.push(next.value);
    }
    const first = (readAhead.at(-1) as string).trimStart();
    // A title may begin with a bracket, too.
    if (/^[{[]/.test(first) && !/^\[[^\]{"]{1,100}\] *\p{L}/u.test(first)) return yield* this.#readJson(concat(readAhead, lines));
    let header = findHeader(readAhead);
    for (let searched = 1; header === null; searched++) {
      const next = await lines.next();
      if (next.done || searched === MAX_HEADER_LINE)
        throw usage(
          `expected JSON like {"key": "a", "value": 1}, or CSV with the columns key and value, got ${jsonStart(first.split('\r', 1)[0], 60)}`,
        );
      readAhead.push(next.value);
      header = findHeader(readAhead);
    }
    this.#skippedLines = header.preamble.filter((line) => /[^\s,;]/.test(line));
    // The preamble becomes blank lines, because it need not be valid CSV, and errors name their line.
    const rows = (readAhead.at(-1) as string).split('\r');
    const fromHeader = rows.slice(rows.indexOf(header.text)).join('\r');
    yield* this.#readCsv(concat([...header.preamble.map(() => ''), fromHeader], lines), header);
  }

  async *#readJson(lines: AsyncIterable<string>): AsyncGenerator<Entry> {
    if (this.#keepsCellsAsStrings) throw usage('--string is only for CSV, because JSON has its own types');
    const splitter = new RecordSplitter('json');
    let characters = 0;
    for await (const line of lines) {
      characters += line.length + 1;
      if (characters > MAX_CHARACTERS) throw tooLongError();
      for (const record of splitter.read(line)) {
        if (!record.ok) throw usage(record.message);
        characters = 0;
        yield* this.#parseEntries(parseObject(record.value.text, record.value.line));
      }
    }
    const endError = splitter.end();
    if (endError !== null) throw usage(endError);
    if (this.#expectedEntries !== null && this.#expectedEntries !== this.#entryCount)
      throw usage(`the dump has ${count(this.#entryCount, 'value')}, but its first line announces ${this.#expectedEntries}`);
  }

  /** Handles one JSON object: a page of `kvctl list` or of etcd, the header of a dump, a tombstone of a dump, or a single entry. */
  *#parseEntries(members: Members): Generator<Entry> {
    const { key, items, next = null, schema_version: _, ...others } = members;
    if (key === undefined && Array.isArray(items)) {
      if (next !== null) this.#pageField = 'next';
      this.#ignore(others);
      for (const item of items) yield this.#parseEntry(typeof item === 'object' && item !== null ? item : { item });
    } else if (key === undefined && typeof members['header'] === 'object' && 'revision' in (members['header'] ?? {})) {
      yield* this.#parseEtcdRange(members);
    } else if (key === undefined && 'digest' in members && typeof members['count'] === 'number') {
      this.#expectedEntries = (this.#expectedEntries ?? this.#entryCount) + members['count'];
    } else if (this.#expectedEntries !== null && key !== undefined && !('value' in members)) this.#tombstoneCount += 1;
    else yield this.#parseEntry(members);
  }

  /** Keys and values are base64. etcd omits whatever is empty: the list, a value, and `more`. */
  *#parseEtcdRange({ header: _header, count: _count, kvs = [], more, ...others }: Members): Generator<Entry> {
    if (!Array.isArray(kvs)) throw usage(`"kvs": expected a list, got ${jsonStart(kvs, 60)}`);
    if (more === true) this.#pageField = 'more';
    if (kvs.length > 0 && kvs.every((pair) => pair?.value === undefined))
      throw usage('no key has a value: export them without `--keys-only`');
    this.#ignore(others);
    for (const pair of kvs) {
      const { create_revision: _created, mod_revision: _changed, ...members } = { value: '', ...pair } as Members;
      yield this.#parseEntry({ ...members, base64: true }, true);
    }
  }

  async *#readCsv(lines: AsyncIterable<string>, { text: header, delimiter }: CsvHeader): AsyncGenerator<Entry> {
    const [{ CsvError, parse }, { pipeline }] = await Promise.all([import('csv-parse'), import('node:stream')]);
    // Spaces belong to a cell, unless the header shows that they follow each delimiter.
    const ltrim = header.replace(/"[^"]*"/g, '').includes(`${delimiter} `);
    const options = { delimiter, ltrim, record_delimiter: ['\r\n', '\n', '\r'], max_record_size: MAX_CHARACTERS };
    const parser = parse({ ...options, skip_empty_lines: true, relax_column_count: true });
    // An error of the input reaches the loop below, because it destroys the parser.
    const rows: AsyncIterable<string[]> = pipeline(withLineFeeds(lines), parser, () => {});
    let columns: readonly string[] | null = null;
    try {
      for await (const cells of rows) {
        // Spreadsheets save empty rows as `,,`.
        if (cells.every((cell) => cell === '') || (cells.length === 1 && cells[0]?.trim() === '')) continue;
        // The end of a code block whose beginning was skipped above the header.
        if (cells.join() === '```' && this.#skippedLines.some((line) => line.startsWith('```'))) continue;
        if (columns === null) columns = parseHeader(cells);
        else yield this.#parseRow(columns, cells);
      }
    } catch (error) {
      throw error instanceof CsvError ? usage(`invalid CSV: ${error.message.slice(0, 200)}`) : error;
    }
  }

  #parseRow(columns: readonly string[], cells: readonly string[]): Entry {
    if (cells.length !== columns.length)
      throw usage(`entry ${this.#entryCount + 1}: the row has ${count(cells.length, 'cell')}, but the header has ${columns.length}`);
    const named = columns
      .map((name, index) => [name, cells[index] as string] as const)
      .filter(([name, cell]) => name !== '' || cell !== '');
    const { value = '', base64, ...others } = Object.fromEntries(named);
    const isBase64 = base64?.toLowerCase() === 'true';
    // An invalid cell is passed on as text, so that `#parseEntry` reports it.
    const isFlagValid = isBase64 || base64 === undefined || /^(?:false)?$/i.test(base64);
    return this.#parseEntry({ ...others, base64: isFlagValid ? isBase64 : base64, value: isBase64 ? value : this.#parseCell(value) });
  }

  /** A cell is JSON only if `list -o csv` would print that JSON in this way, so 007 and 1.10 stay strings. */
  #parseCell(cell: string): unknown {
    if (cell === '' && !this.#keepsCellsAsStrings) this.#emptyCells += 1;
    const value = this.#keepsCellsAsStrings ? undefined : parseJson(cell);
    if (value === undefined || value === null || typeof value === 'string' || jsonStart(value, cell.length) !== cell) return cell;
    this.#typedCells += 1;
    return value;
  }

  #parseEntry(members: Members, isKeyEncoded = false): Entry {
    const number = this.#entryCount + 1;
    const { key, value, base64 = false, ...others } = members;
    try {
      if (key === undefined || value === undefined) throw usage(`expected the fields "key" and "value", got ${jsonStart(members, 60)}`);
      if (typeof key !== 'string') throw usage(`"key": expected a string, got ${jsonStart(key, 60)}`);
      if (typeof base64 !== 'boolean') throw usage(`"base64": expected true or false, got ${jsonStart(base64, 60)}`);
      const valueText = storedText(base64 ? decodeBase64('value', value) : value, Number.POSITIVE_INFINITY);
      this.#ignore(others);
      if (!base64 && looksEncoded(value)) this.#encodedValues += 1;
      this.#entryCount = number;
      return { number, key: isKeyEncoded ? decodeBase64('key', key) : key, valueText };
    } catch (error) {
      throw new KvctlError('usage', `entry ${number}: ${(error as Error).message}`, {}, error);
    }
  }

  #ignore(members: Members): void {
    for (const name of Object.keys(members)) this.#ignored.add(name);
  }
}

async function* concat(first: readonly string[], rest: AsyncIterable<string>): AsyncGenerator<string> {
  yield* first;
  yield* rest;
}

async function* withLineFeeds(lines: AsyncIterable<string>): AsyncGenerator<string> {
  for await (const line of lines) yield `${line}\n`;
}

function parseObject(text: string, line: number): Members {
  try {
    return parseExactly(text) as Members;
  } catch (error) {
    throw usage(`line ${line}: invalid JSON: ${(error as Error).message}`);
  }
}

/** Keys are text and values are JSON, so only text can be stored. */
function decodeBase64(field: 'key' | 'value', encoded: unknown): string {
  if (typeof encoded !== 'string' || !BASE64.test(encoded) || encoded.length % 4 === 1)
    throw usage(`"${field}": expected base64, got ${jsonStart(encoded, 60)}`);
  const bytes = Buffer.from(encoded, 'base64');
  if (!isUtf8(bytes)) throw usage(`the decoded ${field} is not text in UTF-8, so it can only be stored encoded`);
  return bytes.toString();
}

/** Short words can be base64 by chance, so a value needs padding or 12 characters, and must decode to printable text. */
function looksEncoded(value: unknown): boolean {
  if (typeof value !== 'string' || value.length % 4 !== 0 || (value.length < 12 && !value.endsWith('=')) || !BASE64.test(value))
    return false;
  return /^[^\p{Cc}\ufffd]+$/u.test(Buffer.from(value, 'base64').toString().replace(/\s/g, ' '));
}
