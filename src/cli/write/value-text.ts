/** Writes a value of `put --from` as JSON. It checks the size first, because the text of a huge value might not fit into memory. */
import { isContainer } from '../../lib/deep-json.ts';
import { KvctlError } from '../../lib/errors.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';
import { storedText } from '../../store/api/value.ts';

const MAX_BYTES = NUMBER_SETTINGS.MAX_VALUE_BYTES.max;

/** Throws `bad_request` as a node does, and `too_large` for a value that no cluster accepts. */
export function valueTextOf(value: unknown): string {
  if (minBytesOf(value) <= MAX_BYTES) return storedText(value, Number.POSITIVE_INFINITY);
  throw new KvctlError('too_large', `the value has more than ${MAX_BYTES / 2 ** 20} MiB, which no cluster accepts`);
}

function minBytesOf(value: unknown): number {
  let bytes = 0;
  const containers: object[] = [[value]];
  for (let next = containers.pop(); next !== undefined; next = containers.pop()) {
    for (const member of Array.isArray(next) ? next : Object.values(next)) {
      bytes += typeof member === 'string' ? member.length : 1;
      if (isContainer(member)) containers.push(member);
    }
  }
  return bytes;
}
