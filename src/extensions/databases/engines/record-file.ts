/** A small JSON file in which the gateway keeps what must outlive it. */
import { join } from 'node:path';
import type * as z from 'zod/mini';
import { replaceFile } from '../../../io/private-files.ts';
import { readText } from '../../../io/read-text.ts';
import { parseJson } from '../../../lib/text.ts';
import { replaceDurably } from './replace-durably.ts';

export interface Stored<T> {
  /** What the file has. After a save has failed, that may be the old value or the new one. */
  readonly value: T;
  /** @param isDurable false if the value means nothing after a crash of the machine */
  save(value: T, isDurable?: boolean): void;
}

export class RecordFile<T> implements Stored<T> {
  readonly #path: string | null;
  #value: T;

  /**
   * @param directory undefined keeps the value in memory
   * @param initial the value if the file is missing or damaged, so it must be the one that promises least
   */
  constructor(directory: string | undefined, name: string, schema: z.ZodMiniType<T>, initial: T) {
    this.#path = directory === undefined ? null : join(directory, name);
    this.#value = (this.#path === null ? undefined : schema.safeParse(parseJson(readText(this.#path))).data) ?? initial;
  }

  get value(): T {
    return this.#value;
  }

  save(value: T, isDurable = true): void {
    const [path, text] = [this.#path, JSON.stringify(value)];
    try {
      if (path !== null) (isDurable ? replaceDurably : replaceFile)(path, text);
    } catch (error) {
      if (path !== null && readText(path) === text) this.#value = value;
      throw error;
    }
    this.#value = value;
  }
}
