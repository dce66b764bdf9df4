/** Finds the events in the lines of a file: JSON objects or EDN maps, one after the other or in a list. */
import { RecordSplitter, type RecordSyntax, type TextRecord } from '../lib/records.ts';
import { fail, ok, type Result } from '../lib/result.ts';

export interface Source {
  readonly syntax: RecordSyntax;
  /** The `line` of each record is greater than that of the one before. */
  readonly records: readonly TextRecord[];
  /** True if events share a line, so that `line` is the number of the event instead. */
  readonly isRenumbered: boolean;
}

/** Formats that are recognised only to say what to do instead, by the beginning of their first line. */
const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/^:?\w+\s+:(?:invoke|ok|fail|info)\s/, "this is Jepsen's history.txt, which lacks the times: use history.edn of the same directory"],
  [/^[\w" -]+(?:[,;\t][\w" -]*){2,}$/, 'expected events in JSON or EDN, got CSV: convert each row to a JSON object'],
];

/** An error message names the line. */
export function findRecords(input: Iterable<string>): Result<Source> {
  const lines = [...input];
  const syntax = syntaxOf(lines);
  const splitter = new RecordSplitter(syntax);
  const records: TextRecord[] = [];
  for (const line of lines) {
    for (const record of splitter.read(line)) {
      if (!record.ok) return fail((records.length === 0 ? otherFormat(line) : undefined) ?? record.message);
      records.push(record.value);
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

function otherFormat(line: string): string | undefined {
  const start = line.slice(0, 200).trim();
  return OTHER_FORMATS.find(([form]) => form.test(start))?.[1];
}

const LINE_FEED = 10;

/** Yields the lines of a file of any size, which as a single string would be limited to 512 MB. Throws a TypeError if it is not UTF-8. */
export function* linesOf(bytes: Uint8Array): Generator<string> {
  const decoder = new TextDecoder('utf-8', { fatal: true });
  for (let start = 0; start < bytes.length; ) {
    const found = bytes.indexOf(LINE_FEED, start);
    const end = found === -1 ? bytes.length : found;
    yield decoder.decode(bytes.subarray(start, end));
    start = end + 1;
  }
}
