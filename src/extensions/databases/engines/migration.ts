/**
 * Migrates the directory in which the gateway keeps its records, from format 1 to format 2. Format 1 had no file with its number.
 *
 * Invariant: each step can be repeated, and the number is written last. So the process may be killed at any point, and a lost or damaged
 * number does no harm.
 */
import { dirname, join } from 'node:path';
import { attempt } from '../../../io/file-error.ts';
import { makePrivateDirectory } from '../../../io/private-files.ts';
import { readText } from '../../../io/read-text.ts';
import { newerFormatError } from '../../../lib/stored-format.ts';
import { parseJson } from '../../../lib/text.ts';
import { markTerm, type Term } from './gateway/term.ts';
import { replaceDurably } from './replace-durably.ts';

/** A change of a file in the directory needs the next number, and a step in `migrateDirectory`. */
const FORMAT = 2;
const FORMAT_FILE = 'format.json';

/** Throws `io` if a newer kvctl has written the directory. */
export function requireKnownFormat(directory: string): void {
  const format = formatOf(directory);
  if (format > FORMAT) throw newerFormatError(directory, format, FORMAT);
}

/** Creates the directory if necessary. No gateway may run. Throws `io`. */
export function migrateDirectory(termFile: string, term: Term): void {
  const directory = dirname(termFile);
  if (formatOf(directory) >= FORMAT) return;
  makePrivateDirectory(directory);
  attempt(`expected to write the gateway's records in ${directory}`, () => {
    // Before 108c129, a promotion left no marker.
    markTerm(termFile, term);
    removeUnknownGoals(join(directory, 'refills.json'));
    replaceDurably(join(directory, FORMAT_FILE), JSON.stringify({ format: FORMAT }));
  });
}

/**
 * Returns the name by which a copy of a node's data is ordered. 7dde95c made a single copy, without a number. It is not renamed, because
 * the user was told where it is, and it may be in a Docker volume.
 */
export function withCopyNumber(name: string): string {
  return name.endsWith('.replaced') ? `${name}.0` : name;
}

function formatOf(directory: string): number {
  const { format } = (parseJson(readText(join(directory, FORMAT_FILE))) ?? {}) as { readonly format?: unknown };
  return typeof format === 'number' ? format : 1;
}

/** 108c129 listed only the numbers of incomplete replicas, and de57c11 gave some a goal of null. A replica without an entry is incomplete. */
function removeUnknownGoals(file: string): void {
  const entries = parseJson(readText(file));
  if (Array.isArray(entries)) replaceDurably(file, JSON.stringify(entries.filter((entry) => typeof entry?.goal === 'number')));
}
