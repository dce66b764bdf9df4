/**
 * Counts the writes that were acknowledged and are gone, by the data that the cluster has once all is over.
 *
 * A write is gone if its key has no version as new as its own. If the key was written again since, that shows nothing; but the numbers of
 * writes go on when another node leads, so a later epoch that counts on from before a write never had it.
 */

import { compareDumpedVersions, versionOf } from '../../cluster/model/key-verdict.ts';
import type { DumpedRow } from '../../store/api/api.ts';
import type { Sample } from '../../store/client/sample.ts';

type Version = DumpedRow['version'];

/** Takes the rows of the leader one after the other, and keeps only those whose keys were written. */
export class LostWrites {
  readonly #acknowledged: readonly { readonly key: string; readonly version: Version }[];
  /** The versions of these keys at the leader; null until their rows arrive. */
  readonly #rows: Map<string, Version | null>;
  /** The lowest number in each epoch that is known of. */
  readonly #firstSeqs = new Map<number, number>();

  /** Of the samples, only successful writes count. */
  constructor(samples: readonly Sample[]) {
    this.#acknowledged = samples.flatMap(({ op, ok, key, version }) =>
      op === 'put' && ok && version !== null ? [{ key, version: versionOf(version) }] : [],
    );
    this.#rows = new Map(this.#acknowledged.map(({ key }) => [key, null]));
    for (const { version } of this.#acknowledged) this.#sees(version);
  }

  /** Takes a row of the leader, which may be a tombstone. */
  add({ key, version }: { readonly key: string; readonly version: Version }): void {
    this.#sees(version);
    if (this.#rows.has(key)) this.#rows.set(key, version);
  }

  /** Returns the number of lost writes, once all rows of the leader were added. */
  count(): number {
    return this.#acknowledged.filter(({ key, version }) => {
      const now = this.#rows.get(key) ?? null;
      return now === null || compareDumpedVersions(now, version) < 0 || this.#isPassedOver(version);
    }).length;
  }

  #sees({ epoch, seq }: Version): void {
    this.#firstSeqs.set(epoch, Math.min(seq, this.#firstSeqs.get(epoch) ?? seq));
  }

  #isPassedOver({ epoch, seq }: Version): boolean {
    return [...this.#firstSeqs].some(([later, first]) => later > epoch && first <= seq);
  }
}
