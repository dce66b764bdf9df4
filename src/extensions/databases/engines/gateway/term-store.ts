/**
 * Saves the term (term.ts) completely or not at all.
 *
 * A failed save may still have changed the file. The earlier term is then written again, and if that fails, too, the gateway ends.
 *
 * Invariant: the gateway never goes on with another term than its next start would read. A primary that only the file names would open
 * without the writes that were acknowledged meanwhile.
 */
import { isDeepStrictEqual } from 'node:util';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Stored } from '../record-file.ts';
import type { Term } from './term.ts';

export class TermStore implements Stored<Term> {
  readonly #file: Stored<Term>;
  readonly #halt: (error: Error) => never;

  /** @param halt ends the gateway's process */
  constructor(file: Stored<Term>, halt: (error: Error) => never) {
    this.#file = file;
    this.#halt = halt;
  }

  get value(): Term {
    return this.#file.value;
  }

  /** If the save fails, restores the earlier term, and throws `storage_failed`. */
  save(term: Term): void {
    const earlier = this.#file.value;
    try {
      this.#file.save(term);
    } catch (cause) {
      this.restore(earlier);
      throw new KvctlError('storage_failed', `the gateway could not store the change: ${(cause as Error).message}`, {}, cause);
    }
  }

  restore(earlier: Term): void {
    try {
      if (!isDeepStrictEqual(this.#file.value, earlier)) this.#file.save(earlier);
    } catch (cause) {
      this.#halt(new Error(`it is unknown which primary is stored: ${(cause as Error).message}`, { cause }));
    }
  }
}
