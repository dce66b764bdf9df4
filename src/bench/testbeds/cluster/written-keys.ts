/** The keys that the steps of a run have written to its present cluster, with their newest acknowledged versions. */
import type { Sample } from '../../../store/client/sample.ts';
import { maxVersion, parseVersion, type Version, ZERO } from '../../../store/core/version.ts';

export class WrittenKeys {
  readonly #versions = new Map<string, Version>();

  has(key: string): boolean {
    return this.#versions.has(key);
  }

  add(samples: readonly Pick<Sample, 'op' | 'ok' | 'key' | 'version'>[]): void {
    for (const { op, ok, key, version } of samples) {
      if (op === 'put' && ok) this.#versions.set(key, maxVersion(this.#versions.get(key) ?? ZERO, parseVersion(version ?? '') ?? ZERO));
    }
  }

  /** After a delete, even one that failed, a read without a version may be the newest. */
  forgetVersion(key: string): void {
    if (this.has(key)) this.#versions.set(key, ZERO);
  }

  /** The writes of earlier epochs may be lost. */
  versionsIn(epoch: number): Map<string, Version> {
    return new Map([...this.#versions].filter(([, version]) => version.epoch === epoch));
  }
}
