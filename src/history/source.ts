/** Finds the events in the lines of a file: JSON objects or EDN maps, one after the other or in a list, or the rows of `history.txt`. */
import { decoderFor } from '../lib/decode.ts';
import { RecordSplitter, type RecordSyntax, type TextRecord } from '../lib/records.ts';
import { fail, ok, type Result } from '../lib/result.ts';
import { jsonStart } from '../lib/text.ts';

export interface Source {
  readonly syntax: RecordSyntax;
  /** The `line` of each record is greater than that of the one before. */
  readonly records: readonly TextRecord[];
  /** True if events share a line, so that `line` is the number of the event instead. */
  readonly isRenumbered: boolean;
}

const CSV_HEADER = /^[\w" -]+(?:[,;\t][\w" -]*){2,}$/;
/** A row of Jepsen's `history.txt` begins with the process, the type and the operation. Tabs separate the value and the error. */
const ROW_START = /^\s*(:?\w+)\s+(:(?:invoke|ok|fail|info))\s+(:[\w/-]+)\s+/;

/** An error message names the line. */
export function findRecords(input: Iterable<string>): Result<Source> {
  const lines = [...input];
  if (ROW_START.test(lines.find((line) => /\S/.test(line)) ?? '')) return findRows(lines);
  const syntax = syntaxOf(lines);
  const splitter = new RecordSplitter(syntax);
  const records: TextRecord[] = [];
  for (const line of lines) {
    for (const record of splitter.read(line)) {
      if (record.ok) records.push(record.value);
      else if (records.length > 0 || !CSV_HEADER.test(line.slice(0, 200).trim())) return record;
      else return fail('expected events in JSON or EDN, got CSV: convert each row to a JSON object');
    }
  }
  const mistake = splitter.end();
  if (mistake !== null) return fail(mistake);
  const isRenumbered = records.some(({ line }, index) => line === records[index - 1]?.line);
  return ok({ syntax, isRenumbered, records: isRenumbered ? records.map(({ text }, index) => ({ text, line: index + 1 })) : records });
}

/** After the opening brackets, EDN continues with a keyword, a tag or a comment. */
function syntaxOf(lines: readonly string[]): RecordSyntax {
  for (const line of lines) {
    const first = /[^\s[{]/.exec(line)?.[0];
    if (first !== undefined) return ':#;('.includes(first) ? 'edn' : 'json';
  }
  return 'json';
}

function findRows(lines: readonly string[]): Result<Source> {
  const records: TextRecord[] = [];
  for (const [index, line] of lines.entries()) {
    if (!/\S/.test(line)) continue;
    const text = mapOfRow(line.trimEnd());
    if (text === null) return fail(`line ${index + 1}: expected process, type, operation and value, got ${jsonStart(line, 60)}`);
    records.push({ text, line: index + 1 });
  }
  return ok({ syntax: 'edn', records, isRenumbered: false });
}

/** Returns a row of `history.txt` as an EDN map, or null if it is not a row. Its value is EDN, and its error is any text. */
function mapOfRow(row: string): string | null {
  const [start, process, type, f] = ROW_START.exec(row) ?? [];
  if (start === undefined) return null;
  const [value, ...rest] = row.slice(start.length).split('\t');
  const error = rest.length === 0 ? '' : ` :error ${JSON.stringify(rest.join(' ').replace(/^:/, ''))}`;
  const text = `{:process ${process} :type ${type} :f ${f} :value ${value}${error}}`;
  const [record] = new RecordSplitter('edn').read(text);
  return record?.ok && record.value.text === text ? text : null;
}

const LINE_FEED = 10;

/** Yields the lines of a file of any size, which as a single string would be limited to 512 MB. Throws a TypeError if it is not UTF-8. */
export function* linesOf(bytes: Uint8Array): Generator<string> {
  const decoder = decoderFor(bytes, { isStrict: true });
  for (let start = 0; start < bytes.length; ) {
    const found = bytes.indexOf(LINE_FEED, start);
    const end = found === -1 ? bytes.length : found;
    yield decoder.decode(bytes.subarray(start, end));
    start = end + 1;
  }
}
