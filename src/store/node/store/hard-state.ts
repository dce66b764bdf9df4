/**
 * Stores a node's hard state, which includes its promises, in a file of its own beside the data.
 *
 * Invariant: the file always contains one complete state, even after a crash. A save writes a second file, syncs it, renames it to the
 * first one and syncs the directory. A damaged file is an error: if it were ignored, the node could promise an epoch to a second candidate.
 * A checksum reveals a changed byte.
 *
 * Each start of the node is an "opening" of the data file, and gets a random name. The data file has the name of the last opening, and this
 * file has the last two. If they do not match, one of the files is a copy from another time.
 */
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describeNewerFormat } from '../../../lib/stored-format.ts';
import type { HardState } from '../../core/record.ts';
import { checksumOfHardState } from './checksum.ts';
import { replaceFile, untilFilesOpen } from './directory.ts';
import { damaged, nodeOf, storageError } from './file-errors.ts';
import { fromFormat2 } from './migration/hard-state.ts';
import { reasonOf, StoreError } from './store-error.ts';

const HARD_STATE_FILE = 'hard-state.json';

/** A change of the fields needs the next number, and a step in migration/. */
const FORMAT = 3;

/** Checks of the fields. A schema library would take 10 MB in each node for this one file. */
const FIELDS: Readonly<Record<keyof HardState, (value: unknown) => boolean>> = {
  lineage: isName,
  nodeId: isName,
  incarnation: isName,
  members: (value) => Array.isArray(value) && value.length > 0 && value.every((each) => isName(each?.id) && isName(each?.url)),
  promisedEpoch: isEpoch,
  promisedTo: (value) => typeof value === 'string',
  blank: (value) => typeof value === 'boolean',
};

export class HardStateFile {
  readonly #directory: string;
  readonly #file: string;
  #lastSave: Promise<void> = Promise.resolve();
  #loaded: HardState | null = null;
  /** Names of the last two openings of the data file. After a crash between the two files, the data file still has the older one. */
  #openings: readonly string[] = [];

  /** The directory must exist and be locked by this process, which `openSqliteStore` does. */
  constructor(dataDir: string) {
    this.#directory = dataDir;
    this.#file = join(dataDir, HARD_STATE_FILE);
  }

  /** Returns the last saved state, or null if there is none. Throws a StoreError if the file is damaged. */
  async load(): Promise<HardState | null> {
    let text: string;
    try {
      text = await readFile(this.#file, 'utf8');
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return null;
      throw storageError('read', this.#file, error);
    }
    this.#loaded = this.#parse(text);
    return this.#loaded;
  }

  /**
   * Checks that the hard state and the data file belong together, and gives
   * this opening a new name in both. Throws a StoreError if they do not.
   * @param recordOpener stores the name in the data file unless it is null, and returns the name that was there before
   */
  async bind(recordOpener: (name: string | null) => string): Promise<void> {
    const before = recordOpener(null);
    if (this.#loaded !== null && !this.#openings.includes(before)) {
      const finding =
        `expected the files in ${this.#directory} to belong together, but one of them was replaced by a copy: ` +
        'put the whole copy into an empty directory';
      throw new StoreError(`${finding}. ${nodeOf(this.#directory).refill}`, undefined, { finding, is_acceptable: false });
    }
    const name = randomUUID();
    this.#openings = [name, before];
    if (this.#loaded !== null) await this.save(this.#loaded);
    recordOpener(name);
  }

  /**
   * Resolves when the state is durable. Saves are made in the order of the
   * calls. After a rejection, the file has either the old or the new state.
   */
  save(state: HardState): Promise<void> {
    const saved = this.#lastSave.then(() => {
      const content = { format: FORMAT, checksum: checksumOfHardState(this.#openings, state), openings: this.#openings, ...state };
      return this.#write(`${JSON.stringify(content, null, 2)}\n`);
    });
    this.#lastSave = saved.catch(() => {});
    return saved;
  }

  async #write(text: string): Promise<void> {
    try {
      await untilFilesOpen(() => replaceFile(this.#file, text));
    } catch (error) {
      throw storageError('write', this.#file, error);
    }
  }

  #parse(text: string): HardState {
    let data: unknown;
    try {
      data = JSON.parse(text);
    } catch (error) {
      throw this.#broken(reasonOf(error), error);
    }
    if (typeof data !== 'object' || data === null) throw this.#broken('no JSON object', data);
    const stored = data as Readonly<Record<string, unknown>>;
    const { format, checksum, openings, ...state } = stored.format === 2 ? fromFormat2(stored) : stored;
    if (typeof format === 'number' && format > FORMAT) throw new StoreError(describeNewerFormat(this.#file, format, FORMAT));
    if (format !== FORMAT) throw this.#broken(`format ${JSON.stringify(format)}`, data);
    if (!Array.isArray(openings)) throw this.#broken(`openings ${JSON.stringify(openings)}`, data);
    this.#openings = openings.map(String);
    const wrong = Object.entries(FIELDS).find(([field, isRight]) => !isRight(state[field]));
    if (wrong !== undefined) throw this.#broken(`${wrong[0]} ${JSON.stringify(state[wrong[0]])}`, data);
    const unknown = Object.keys(state).find((field) => !Object.hasOwn(FIELDS, field));
    if (unknown !== undefined) throw this.#broken(`the unknown field ${unknown}`, data);
    if (checksum !== checksumOfHardState(this.#openings, state)) throw this.#broken('another content than its checksum says', data);
    return state as unknown as HardState;
  }

  #broken(reason: string, cause: unknown): StoreError {
    return damaged(this.#file, `expected a hard state of format ${FORMAT}, got ${reason}`, cause);
  }
}

function isName(value: unknown): boolean {
  return typeof value === 'string' && value.length > 0;
}

function isEpoch(value: unknown): boolean {
  return Number.isSafeInteger(value) && (value as number) >= 0;
}
