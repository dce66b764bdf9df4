/** The file in which the gateway records which node is the primary. It exists after the first promotion. */
import { existsSync, readFileSync } from 'node:fs';
import { replaceWhole } from '../../io/draft.ts';
import { attempt } from '../../io/file-error.ts';
import { KvctlError } from '../../lib/errors.ts';

export interface Term {
  /** The index of the node that takes the writes. */
  readonly primary: number;
  /** 1 for the first primary, and one more after each promotion. */
  readonly epoch: number;
}

export function persistTerm(file: string, term: Term): void {
  replaceWhole(file, JSON.stringify(term));
}

/** Throws `io` for a damaged file. Falling back to n1 would make the other nodes discard the writes of later epochs. */
export function readTerm(file: string): Term {
  if (!existsSync(file)) return { primary: 0, epoch: 1 };
  const term = parseTerm(attempt(`expected to read ${file}`, () => readFileSync(file, 'utf8')));
  if (term !== null) return term;
  throw new KvctlError(
    'io',
    `expected the primary and its epoch in ${file}, but the file is damaged. Write them again: {"primary":1,"epoch":2} means n2 after one promotion`,
  );
}

function parseTerm(text: string): Term | null {
  try {
    const { primary, epoch } = JSON.parse(text) as Term;
    return Number.isInteger(primary) && primary >= 0 && Number.isInteger(epoch) && epoch >= 1 ? { primary, epoch } : null;
  } catch {
    return null;
  }
}
