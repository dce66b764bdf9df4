/**
 * Finds the replicas that have lost writes and have not received them again, for example after `restart --purge`. Such a replica
 * responds, but does not prove that the writes which it acknowledged are there. They are kept in a file, because they can stay behind
 * for longer than the gateway runs.
 */
import { existsSync } from 'node:fs';
import * as z from 'zod/mini';
import { replaceDurably } from '../../io/draft.ts';
import { readText } from '../../io/process.ts';
import { parseJson } from '../../lib/text.ts';

export interface Observation {
  /** The position up to which the node has received the log. */
  readonly received: number;
  readonly isPrimary: boolean;
  /** True if the node itself reports that it may have discarded a part of the log. */
  readonly hasDiscarded: boolean;
}

export class RefillWatch {
  readonly #last = new Map<number, number>();
  /** By node: the position that it must reach. Null until the primary has been observed after the loss. */
  readonly #goals: Map<number, number | null>;
  readonly #file: string;

  /** @param all the nodes of the cluster. If the file is damaged, any of them may have been in it */
  constructor(file: string, all: readonly number[]) {
    const nodes = existsSync(file) ? (z.array(z.int()).safeParse(parseJson(readText(file))).data ?? all) : [];
    this.#goals = new Map(nodes.map((node) => [node, null]));
    this.#file = file;
  }

  /** Returns true if the node may lack writes that it has acknowledged. */
  observe(node: number, { received, isPrimary, hasDiscarded }: Observation): boolean {
    const before = this.#goals.size;
    const hasLost = hasDiscarded || received < (this.#last.get(node) ?? 0);
    this.#last.set(node, received);
    if (isPrimary) {
      this.#goals.delete(node);
      for (const [replica, goal] of this.#goals) this.#goals.set(replica, Math.min(goal ?? received, received));
    } else if (hasLost) this.#goals.set(node, null);
    else if (received >= (this.#goals.get(node) ?? Number.POSITIVE_INFINITY)) this.#goals.delete(node);
    if (this.#goals.size !== before) replaceDurably(this.#file, JSON.stringify([...this.#goals.keys()]));
    return this.#goals.has(node);
  }
}
