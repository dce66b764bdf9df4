/**
 * Finds the acknowledged writes that are gone. Each of these proves a loss:
 * - The leader lacks the key, or has an older version of it.
 * - A later epoch counts on from before the write. Sequence numbers continue when another node leads, so that leader never had it.
 * - The version of the write was acknowledged again, as after a restart of all nodes without their data.
 */

import { compareDumpedVersions, versionOf } from '../../cluster/model/key-verdict.ts';
import type { DumpedRow } from '../../store/api/api.ts';
import type { Sample } from '../../store/client/sample.ts';

type Version = DumpedRow['version'];

export interface JudgedWrite {
  readonly key: string;
  /** A write without a version is lost only if its key is missing. */
  readonly version: string | null;
  /** True if a missing key does not contradict the write, as after a delete in a store without tombstones. */
  readonly mayLeaveNoValue?: boolean;
}

/** Takes the rows of the leader one after the other, and keeps only those whose keys were written. */
export class LostWrites<Write extends JudgedWrite> {
  readonly #acknowledged: readonly Write[];
  readonly #continuesNumbers: boolean;
  readonly #lastByVersion: ReadonlyMap<string | null, Write>;
  /** The versions of the written keys at the leader; null until their rows arrive. */
  readonly #rows: Map<string, Version | null>;
  /** The lowest known sequence number of each epoch. */
  readonly #firstSeqs = new Map<number, number>();

  /** Of the samples, only successful writes count. */
  static ofLoad(samples: readonly Sample[]): LostWrites<Sample> {
    return new LostWrites(acknowledgedAmong(samples));
  }

  /**
   * @param writes in the order of their acknowledgements
   * @param continuesNumbers false if a new epoch may begin with any sequence number
   */
  constructor(writes: readonly Write[], { continuesNumbers = true } = {}) {
    this.#acknowledged = writes;
    this.#continuesNumbers = continuesNumbers;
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
  all(): Write[] {
    return this.#acknowledged.filter((write) => this.#isMissing(write) || this.#isReused(write));
  }

  /** Returns the losses that the versions alone prove, for a leader that cannot be read. */
  provenByVersions(): Write[] {
    return this.#acknowledged.filter((write) => this.#isReused(write));
  }

  /** Returns the leader's version of the key if it is newer than the write, and otherwise null. */
  newerVersionThan({ key, version }: Write): Version | null {
    const stored = this.#rows.get(key) ?? null;
    if (stored === null || version === null) return null;
    return compareDumpedVersions(stored, versionOf(version)) > 0 ? stored : null;
  }

  #noteVersion({ epoch, seq }: Version): void {
    if (this.#continuesNumbers) this.#firstSeqs.set(epoch, Math.min(seq, this.#firstSeqs.get(epoch) ?? seq));
  }

  #isMissing({ key, version, mayLeaveNoValue = false }: Write): boolean {
    const stored = this.#rows.get(key) ?? null;
    if (stored === null) return !mayLeaveNoValue;
    return version !== null && compareDumpedVersions(stored, versionOf(version)) < 0;
  }

  #isReused(write: Write): boolean {
    if (write.version === null) return false;
    if (this.#lastByVersion.get(write.version) !== write) return true;
    const { epoch, seq } = versionOf(write.version);
    return [...this.#firstSeqs].some(([later, first]) => later > epoch && first <= seq);
  }
}

/** Returns the successful writes of a load in the order of their acknowledgements. */
export function acknowledgedAmong(samples: readonly Sample[]): Sample[] {
  const writes = samples.filter(({ op, ok }) => op === 'put' && ok);
  // The warm-up has a clock of its own.
  return writes.sort((a, b) => Number(a.phase === 'load') - Number(b.phase === 'load') || a.endMs - b.endMs);
}
