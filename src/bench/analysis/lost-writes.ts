/**
 * Finds the acknowledged writes of a load that are gone. Each of these proves a loss:
 * - At the end, the leader lacks the key, or has an older version of it.
 * - A later epoch counts on from before the write. Sequence numbers continue when another node leads, so that leader never had it.
 * - The version of the write was acknowledged again, as after a restart of all nodes without their data.
 */

import { compareDumpedVersions, versionOf } from '../../cluster/model/key-verdict.ts';
import type { DumpedRow } from '../../store/api/api.ts';
import type { Sample } from '../../store/client/sample.ts';

type Version = DumpedRow['version'];

/** Takes the rows of the leader one after the other, and keeps only those whose keys were written. */
export class LostWrites {
  /** In the order of their acknowledgements. */
  readonly #acknowledged: readonly Sample[];
  readonly #lastByVersion: ReadonlyMap<string | null, Sample>;
  /** The versions of the written keys at the leader; null until their rows arrive. */
  readonly #rows: Map<string, Version | null>;
  /** The lowest known sequence number of each epoch. */
  readonly #firstSeqs = new Map<number, number>();

  /** Of the samples, only successful writes count. A write without a version is lost only if its key is missing. */
  constructor(samples: readonly Sample[]) {
    const writes = samples.filter(({ op, ok }) => op === 'put' && ok);
    // The warm-up has a clock of its own.
    this.#acknowledged = writes.sort((a, b) => Number(a.phase === 'load') - Number(b.phase === 'load') || a.endMs - b.endMs);
    this.#lastByVersion = new Map(writes.map((write) => [write.version, write]));
    this.#rows = new Map(writes.map(({ key }) => [key, null]));
    for (const { version } of writes) if (version !== null) this.#noteVersion(versionOf(version));
  }

  /** Takes a row of the leader, which may be a tombstone. */
  add({ key, version }: { readonly key: string; readonly version: Version }): void {
    this.#noteVersion(version);
    if (this.#rows.has(key)) this.#rows.set(key, version);
  }

  /** Returns the lost writes, once all rows of the leader were added. */
  all(): Sample[] {
    return this.#acknowledged.filter((write) => this.#isMissing(write) || this.#isReused(write));
  }

  /** Returns the losses that the versions alone prove, for a leader that cannot be read. */
  provenByVersions(): Sample[] {
    return this.#acknowledged.filter((write) => this.#isReused(write));
  }

  #noteVersion({ epoch, seq }: Version): void {
    this.#firstSeqs.set(epoch, Math.min(seq, this.#firstSeqs.get(epoch) ?? seq));
  }

  #isMissing({ key, version }: Sample): boolean {
    const stored = this.#rows.get(key) ?? null;
    if (stored === null) return true;
    return version !== null && compareDumpedVersions(stored, versionOf(version)) < 0;
  }

  #isReused(write: Sample): boolean {
    if (write.version === null) return false;
    if (this.#lastByVersion.get(write.version) !== write) return true;
    const { epoch, seq } = versionOf(write.version);
    return [...this.#firstSeqs].some(([later, first]) => later > epoch && first <= seq);
  }
}
