/** Parses the JSON objects in the input of `put --from`, one at a time. */
import { Inexact, parseExactly } from '../../lib/exact.ts';
import { RecordSplitter, type TextRecord } from '../../lib/records.ts';
import { withErrorLine } from '../../lib/syntax-error.ts';
import { usage } from '../options/parsers.ts';
import { MAX_CHARACTERS, tooLongError } from './read-lines.ts';

export type Members = Readonly<Record<string, unknown>>;

/** Far more than a value may have, so that only the limit of values decides, whatever surrounds them. */
const MAX_DEPTH = 100_000;

/** Throws `usage` with a message that names the line. */
export async function* readObjects(batches: AsyncIterable<readonly string[]>): AsyncGenerator<{ members: Members; isInList: boolean }> {
  const splitter = new RecordSplitter('json', MAX_DEPTH);
  let characters = 0;
  for await (const lines of batches) {
    for (const line of lines) {
      characters += line.length + 1;
      if (characters > MAX_CHARACTERS) throw tooLongError();
      for (const record of splitter.read(line)) {
        if (!record.ok) throw usage(record.message);
        characters = 0;
        yield { members: parseObject(record.value), isInList: splitter.isInList };
      }
    }
  }
  const endError = splitter.end();
  if (endError !== null) throw usage(endError);
}

function parseObject(record: TextRecord): Members {
  try {
    return parseExactly(record.text) as Members;
  } catch (error) {
    throw usage(withErrorLine(record, `invalid JSON: ${(error as Error).message}`));
  }
}

export function isObject(value: unknown): value is Members {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Inexact);
}

/** Returns the name of the member that is a list of objects; null unless there is exactly one. */
export function recordListOf(members: Members): string | null {
  const [only, other] = Object.entries(members).filter(([, value]) => Array.isArray(value) && isObject(value[0]));
  return only === undefined || other !== undefined ? null : only[0];
}
