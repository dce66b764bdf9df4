/**
 * Reads the keys and values of `put --from`: records in JSON or CSV, one JSON object of keys and values, and what `kvctl list`,
 * `GET /dump` and `etcdctl get -w json` return. The file is read as a stream. Only a single JSON object has to fit in memory.
 *
 * Invariant: whatever the file contains besides keys and values is named in `remarks`.
 */

import { isUtf8 } from 'node:buffer';
import { hash } from 'node:crypto';
import { KvctlError } from '../../lib/errors.ts';
import { Inexact } from '../../lib/exact.ts';
import { count, jsonStart, parseJson } from '../../lib/text.ts';
import { checkedKey } from '../../store/api/key.ts';
import { storedText } from '../../store/api/value.ts';
import { usage } from '../options/parsers.ts';
import {
  type CsvRow,
  checkedRow,
  columnName,
  firstRowsOf,
  headerOf,
  isEmpty,
  MAX_HEADER_CHARACTERS,
  MAX_HEADER_LINE,
  parseHeader,
  refuseEntriesAbove,
} from './csv-header.ts';
import { readRows } from './csv-rows.ts';
import { type EtcdRange, emptyListOf, etcdRange, isCertainExport, type ListName, listNameOf } from './exports.ts';
import {
  adviseFields,
  describeMissingFields,
  type FieldOptions,
  type Fields,
  fieldsOf,
  listFields,
  mayBeRecord,
  requiredNames,
} from './fields.ts';
import { missingHeaderError } from './missing-header.ts';
import { Lines } from './read-lines.ts';
import { isObject, type Members, readObjects, recordListOf } from './read-objects.ts';

export interface Entry {
  /** Its number in the file, from 1. */
  readonly number: number;
  readonly key: string;
  readonly valueText: string;
}

export interface ReadOptions extends FieldOptions {
  /** True if the cells of CSV are strings, whatever they look like. */
  readonly string?: boolean;
  /** The encoding of a file without a byte order mark. */
  readonly encoding?: string;
}

/** Limits the memory for finding a repeated key. Only a hash of each key is kept. */
const MAX_REMEMBERED_KEYS = 100_000;
const MAX_NAMED_LINES = 5;
const MAX_NAMED_KEYS = 5;
/** As in 31,95, 1.031,95 and 1,234,567.50. */
const NUMBER_WITH_COMMA = /^-?\d[\d.]{0,30},(?:\d{3},){0,10}\d[\d.]{0,30}$/;
const BASE64 = /^[\w+/-]*={0,2}$/;
/** Fields that only the exports of other stores have. Their values are base64, but they do not say so. */
const BASE64_EXPORTS: ReadonlyMap<string, string> = new Map([
  ['flags', 'if this is an export of Consul, its values are base64 and were stored undecoded: add "base64": true to each entry'],
  ['mod_revision', 'if this is a part of an export of etcd, its keys are base64: give the whole output of `etcdctl get -w json`'],
]);

export class EntryReader {
  readonly #file: string;
  readonly #options: ReadOptions;
  readonly #fields: Fields;
  readonly #keyHashes = new Set<string>();
  #repeatedKey: string | null = null;
  /** The warning about a list of records that was stored as one value. */
  #listRemark: string | null = null;
  #firstKeys: readonly string[] = [];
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
  /** The first CSV cell that is a number in JSON, and was stored as a string to keep its spelling. */
  #numberAsText: string | null = null;
  #numberWithComma: string | null = null;
  /** The lines above the header of a CSV file that are not blank. */
  #skippedLines: readonly string[] = [];

  /** @param file the argument of --from, for suggested commands */
  constructor(file: string, options: ReadOptions = {}) {
    this.#file = file;
    this.#options = options;
    this.#fields = fieldsOf(options);
  }

  /** Warnings about the parts of the file that were ignored or converted so far. */
  get remarks(): string[] {
    const fields = [...this.#ignored].filter((name) => name !== 'version' || !this.hadVersions);
    const skipped = this.#skippedLines.map((line) => jsonStart(line, 60));
    const isAllEncoded = this.#encodedValues > 0 && this.#encodedValues === this.#entryCount && !this.#ignored.has('flags');
    const candidates: readonly (readonly [boolean, string])[] = [
      [
        skipped.length > 0,
        `skipped ${count(skipped.length, 'line')} above the header: ${skipped.slice(0, MAX_NAMED_LINES).join(', ')}${skipped.length > MAX_NAMED_LINES ? ', …' : ''}`,
      ],
      [fields.length > 0, `ignored ${fields.length === 1 ? 'field' : 'fields'}: ${listFields(fields)}`],
      [
        this.#repeatedKey !== null,
        `keys such as ${jsonStart(this.#repeatedKey, 40)} occur in several records, and keep the value of the last one`,
      ],
      [this.#listRemark !== null, `${this.#listRemark}`],
      ...[...BASE64_EXPORTS].map(([name, text]) => [this.#ignored.has(name), text] as const),
      [this.#tombstoneCount > 0, `ignored ${count(this.#tombstoneCount, 'deleted key')} of the dump`],
      [this.#pageField !== null, `the list is not complete: its field "${this.#pageField}" announces a further page`],
      [isAllEncoded, 'all values look like base64, and were stored undecoded: to decode them, add "base64": true to each entry'],
      [
        this.#typedCells > 0,
        `CSV has no types: ${count(this.#typedCells, 'value')} looked like JSON (12, true, {…}) and got that type; --string stores strings`,
      ],
      [
        this.#numberAsText !== null,
        `numbers such as ${jsonStart(this.#numberAsText, 40)} were kept as text, because their spelling would change`,
      ],
      [
        this.#numberWithComma !== null,
        `numbers such as ${jsonStart(this.#numberWithComma, 40)} were kept as text, because they have a comma: write numbers like 1480.5`,
      ],
      [this.#emptyCells > 0, `CSV has no null: ${count(this.#emptyCells, 'empty value')} became ""`],
    ];
    return candidates.filter(([holds]) => holds).map(([, text]) => text);
  }

  /** The first keys if the file is one object of keys and values, as the error of a failed download also is. Otherwise none. */
  get firstKeys(): readonly string[] {
    return this.#firstKeys;
  }

  /** True if entries had versions, which a write replaces. */
  get hadVersions(): boolean {
    return !this.#fields.areNamed && this.#ignored.has('version');
  }

  /** Throws `usage` with a message that names the line or the entry. */
  async *read(input: AsyncIterable<Uint8Array>): AsyncGenerator<Entry> {
    const lines = new Lines(input, this.#options.encoding);
    // The first line that is not blank shows the format. The lines up to it are read ahead, and then put back.
    const readAhead: string[] = [];
    while (!/\S/.test(readAhead.at(-1) ?? '')) {
      const next = await lines.next();
      if (next.done) return;
      readAhead.push(next.value);
    }
    const first = (readAhead.at(-1) as string).trimStart();
    // A title may begin with a bracket, too.
    if (/^[{[]/.test(first) && !/^\[[^\]{"]{1,100}\] *\p{L}/u.test(first)) return yield* this.#readJson(lines.after(readAhead));
    for (let length = 0; readAhead.length < MAX_HEADER_LINE && length < MAX_HEADER_CHARACTERS; ) {
      const next = await lines.next();
      if (next.done) break;
      readAhead.push(next.value);
      length += next.value.length;
    }
    const beginning = readAhead.join('\n');
    const rows = firstRowsOf(beginning);
    const header = headerOf(rows, this.#fields);
    if (header === undefined) throw missingHeaderError(this.#file, this.#options, beginning, rows);
    refuseEntriesAbove(header, this.#fields);
    this.#skippedLines = header.above.filter((row) => !isEmpty(row)).map(({ text }) => text.trim());
    yield* this.#readCsv(lines.after([beginning.slice(header.start)]), header);
  }

  async *#readJson(lines: AsyncIterable<readonly string[]>): AsyncGenerator<Entry> {
    if (this.#options.string) throw usage('--string is only for CSV, because JSON has its own types');
    // An object contains the entries only if it is the whole file, so it waits for the end.
    let only: Members | null = null;
    let isFirst = true;
    for await (const { members, isInList } of readObjects(lines)) {
      if (only !== null) yield* this.#parseObject(only);
      only = isFirst && !isInList && this.#isContainer(members) ? members : null;
      if (only === null) yield* this.#parseObject(members);
      isFirst = false;
    }
    if (only !== null) yield* this.#fields.areNamed ? this.#parseWrapper(only) : this.#parseMap(only);
    if (this.#expectedEntries !== null && this.#expectedEntries !== this.#entryCount)
      throw usage(`the dump has ${count(this.#entryCount, 'value')}, but its first line announces ${this.#expectedEntries}`);
  }

  #parseObject(members: Members): Iterable<Entry> {
    const entries = this.#fields.areNamed ? null : this.#parseExport(members);
    return entries ?? [this.#parseEntry(members)];
  }

  /** Handles a page of records or of etcd, and the header or a tombstone of a dump. Returns null for any other object. */
  #parseExport(members: Members): Iterable<Entry> | null {
    if (members['key'] !== undefined) {
      if (this.#expectedEntries === null || 'value' in members) return null;
      this.#tombstoneCount += 1;
      return [];
    }
    // A record that lacks its key must not pass for an empty page.
    if ('value' in members && !isCertainExport(members)) return null;
    const listName = listNameOf(members);
    const { data: range } = etcdRange.safeParse(members);
    if (range !== undefined && listName !== 'items') return this.#parseEtcdRange(range);
    if (listName !== undefined) return this.#parsePage(members, listName);
    if (!('digest' in members) || typeof members['count'] !== 'number') return null;
    this.#expectedEntries = (this.#expectedEntries ?? this.#entryCount) + members['count'];
    return [];
  }

  #parsePage(members: Members, listName: ListName): Iterable<Entry> {
    const { [listName]: records, next = null, schema_version: _, ...others } = members;
    if (next !== null) this.#pageField = 'next';
    this.#ignore(others);
    return this.#parseRecords(records as unknown[]);
  }

  /** True for an object of keys and values or, with named fields, for one around the records, like `{"data": […]}`. */
  #isContainer(members: Members): boolean {
    if (!this.#fields.areNamed) return !mayBeRecord(Object.keys(members)) && ('key' in members || !isCertainExport(members));
    return !Object.hasOwn(members, this.#fields.key) && recordListOf(members) !== null;
  }

  #parseWrapper(members: Members): Iterable<Entry> {
    const { [recordListOf(members) as string]: records, ...others } = members;
    this.#ignore(others);
    return this.#parseRecords(records as unknown[]);
  }

  *#parseRecords(records: readonly unknown[]): Generator<Entry> {
    for (const record of records) yield this.#parseEntry(isObject(record) ? record : {});
  }

  *#parseMap(members: Members): Generator<Entry> {
    if ('error' in members && ('message' in members || 'schema_version' in members))
      throw usage(`the input is the error of a failed export: ${jsonStart(members, 200)}`);
    const emptyList = emptyListOf(members);
    if (emptyList !== undefined) this.#listRemark = `the empty list "${emptyList}" is stored as a value, like the fields beside it`;
    const name = recordListOf(members);
    if (name !== null) {
      const [record] = members[name] as [Members];
      const advice = adviseFields(this.#file, this.#fields, Object.keys(record));
      this.#listRemark = `the list ${jsonStart(name, 40)} is stored as one value, and not record by record${advice}`;
    }
    this.#firstKeys = Object.keys(members).slice(0, MAX_NAMED_KEYS);
    for (const [key, value] of Object.entries(members)) yield this.#parseEntry({ key, value });
  }

  /** Keys and values are base64. */
  *#parseEtcdRange({ header: _header, count: _count, kvs = [], more, ...others }: EtcdRange): Generator<Entry> {
    this.#ignore(others);
    if (more === true) this.#pageField = 'more';
    if (kvs.length > 0 && kvs.every((pair) => pair['value'] === undefined))
      throw usage('no key has a value: export them without `--keys-only`');
    for (const pair of kvs) {
      const { create_revision: _created, mod_revision: _changed, ...members } = { value: '', ...pair } as Members;
      yield this.#parseEntry({ ...members, base64: true }, true);
    }
  }

  async *#readCsv(lines: AsyncIterable<readonly string[]>, header: CsvRow): AsyncGenerator<Entry> {
    let columns: readonly string[] | null = null;
    let rowsBelowHeader = 0;
    for await (const row of readRows(lines, header)) {
      if (columns === null) columns = parseHeader(row.cells, this.#fields);
      else yield this.#parseRow(columns, checkedRow(row, columns, header, ++rowsBelowHeader === 1));
    }
  }

  #parseRow(columns: readonly string[], cells: readonly string[]): Entry {
    const named = columns
      .map((name, index) => [name, cells[index] as string] as const)
      .filter(([name, cell]) => name !== '' || cell !== '');
    const { key: keyField, value: valueField } = this.#fields;
    if (valueField === null) return this.#parseWholeRow(named);
    const row = Object.fromEntries(named);
    const { [valueField]: value = '', base64 } = row;
    const isBase64 = base64?.toLowerCase() === 'true';
    // An invalid cell is passed on as text, so that `#parseEntry` reports it.
    const isFlagValid = isBase64 || base64 === undefined || /^(?:false)?$/i.test(base64);
    const parsed = isBase64 || valueField === keyField ? value : this.#parseCell(value);
    return this.#parseEntry({ ...row, base64: isFlagValid ? isBase64 : base64, [valueField]: parsed });
  }

  #parseWholeRow(cells: readonly (readonly [name: string, cell: string])[]): Entry {
    return this.#nextEntry(() => {
      const value = Object.fromEntries(cells.map(([name, cell]) => [name, this.#parseCell(cell)]));
      if (Object.keys(value).length < cells.length) throw usage('several cells are in columns without a name: name them in the header');
      const [, key = ''] = cells.find(([name]) => columnName(name) === columnName(this.#fields.key)) ?? [];
      return { key, value };
    });
  }

  /** A cell is JSON only if `list -o csv` would print that JSON in this way, so 007 and 1.10 stay strings. */
  #parseCell(cell: string): unknown {
    if (this.#options.string) return cell;
    if (cell === '') this.#emptyCells += 1;
    if (NUMBER_WITH_COMMA.test(cell)) this.#numberWithComma ??= cell;
    const value = parseJson(cell);
    if (value === undefined || value === null || typeof value === 'string') return cell;
    if (jsonStart(value, cell.length) !== cell) {
      if (typeof value === 'number') this.#numberAsText ??= cell;
      return cell;
    }
    this.#typedCells += 1;
    return value;
  }

  #parseEntry(members: Members, isKeyEncoded = false): Entry {
    return this.#nextEntry(() => {
      const { key: keyField, value: valueField } = this.#fields;
      if (!requiredNames(this.#fields).every((name) => Object.hasOwn(members, name)))
        throw usage(this.#missingFields(Object.keys(members)));
      const key = this.#parseKey(members[keyField]);
      if (valueField === null) return { key, value: members };
      const { [keyField]: _, [valueField]: value, ...rest } = members;
      const { base64 = false, ...others } = rest;
      if (typeof base64 !== 'boolean') throw usage(`"base64": expected true or false, got ${jsonStart(base64, 60)}`);
      this.#ignore(others);
      if (!base64 && looksEncoded(value)) this.#encodedValues += 1;
      return { key: isKeyEncoded ? decodeBase64('key', key) : key, value: base64 ? decodeBase64('value', value) : value };
    });
  }

  /** Published records often have a number as their id. */
  #parseKey(key: unknown): string {
    if (typeof key === 'string') return key;
    if (this.#fields.areNamed && key instanceof Inexact) return key.source;
    if (this.#fields.areNamed && Number.isInteger(key)) return `${key}`;
    throw usage(`${JSON.stringify(this.#fields.key)}: expected a string, got ${jsonStart(key, 60)}`);
  }

  /** Other options do not help after the first entry, because the earlier records have the fields. */
  #missingFields(found: readonly string[]): string {
    return describeMissingFields(this.#fields, found) + (this.#entryCount === 0 ? adviseFields(this.#file, this.#fields, found) : '');
  }

  /** Counts the entry, and adds its number to the errors of `parseRecord`. */
  #nextEntry(parseRecord: () => { readonly key: string; readonly value: unknown }): Entry {
    const number = this.#entryCount + 1;
    try {
      const { key, value } = parseRecord();
      const valueText = storedText(value, Number.POSITIVE_INFINITY);
      this.#rememberKey(checkedKey(key));
      this.#entryCount = number;
      return { number, key, valueText };
    } catch (error) {
      throw new KvctlError('usage', `entry ${number}: ${(error as Error).message}`, {}, error);
    }
  }

  #rememberKey(key: string): void {
    if (this.#repeatedKey !== null) return;
    const keyHash = hash('sha256', key, 'binary');
    if (this.#keyHashes.has(keyHash)) this.#repeatedKey = key;
    else if (this.#keyHashes.size < MAX_REMEMBERED_KEYS) this.#keyHashes.add(keyHash);
  }

  #ignore(members: Members): void {
    for (const name of Object.keys(members)) this.#ignored.add(name);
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
