/** `kvctl exec --hold`: the replicas apply nothing, except during `POST /catch-up` and during a promotion. */
import type { Stored } from '../record-file.ts';

export type ReleaseReason = 'catch-up' | 'promotion';

export class Hold {
  readonly #file: Stored<boolean>;
  readonly #releases = { 'catch-up': 0, promotion: 0 };

  constructor(file: Stored<boolean>) {
    this.#file = file;
  }

  get isOn(): boolean {
    return this.#file.value;
  }

  get isReleased(): boolean {
    return this.skipsDelays || this.#releases.promotion > 0;
  }

  /** A catch-up skips the delays, also in a cluster without a hold. */
  get skipsDelays(): boolean {
    return this.#releases['catch-up'] > 0;
  }

  turnOn(): void {
    if (!this.isOn) this.#file.save(true);
  }

  /** Returns the function that ends this release. */
  release(reason: ReleaseReason): () => void {
    this.#releases[reason] += 1;
    return () => {
      this.#releases[reason] -= 1;
    };
  }
}
