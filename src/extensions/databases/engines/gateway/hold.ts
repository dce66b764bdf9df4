/** The state of a hold (`kvctl exec --hold`). */
import type { Stored } from '../record-file.ts';

export interface Release {
  readonly reason: 'catch-up' | 'promotion' | 'end';
  /** True if the simulated delays are skipped meanwhile. That also applies to a cluster without a hold. */
  readonly skipsDelays: boolean;
}

export type EndRequest = (outcome: 'succeeded' | 'failed') => void;

export class Hold {
  readonly #file: Stored<boolean>;
  readonly #releases: Release[] = [];
  #overlaps = 0;
  #hasEnded = false;
  #openRequests = 0;
  /** True while no request for the present hold has succeeded. */
  #isUnconfirmed = false;

  constructor(file: Stored<boolean>) {
    this.#file = file;
  }

  get isOn(): boolean {
    return this.#file.value;
  }

  /** True if a server may be held, so that it must be told whether to apply its log. */
  get wasEverOn(): boolean {
    return this.isOn || this.#hasEnded;
  }

  get isReleased(): boolean {
    return this.#releases.length > 0;
  }

  get skipsDelays(): boolean {
    return this.#releases.some(({ skipsDelays }) => skipsDelays);
  }

  /** How many catch-ups began to release writes while another one did, as those of parallel tests do. */
  get overlaps(): number {
    return this.#overlaps;
  }

  /**
   * Begins a request for the hold, and returns the function that ends the request. Requests may overlap, so a new hold is undone only when
   * all requests for it have failed.
   */
  turnOn(): EndRequest {
    if (!this.isOn) {
      this.#file.save(true);
      this.#isUnconfirmed = true;
    }
    this.#openRequests += 1;
    return (outcome) => {
      this.#openRequests -= 1;
      if (outcome === 'succeeded') this.#isUnconfirmed = false;
      if (this.#isUnconfirmed && this.#openRequests === 0) this.turnOff();
    };
  }

  turnOff(): void {
    this.#hasEnded = true;
    this.#file.save(false);
  }

  /** Returns the function that ends this release. */
  release(release: Release): () => void {
    /** A catch-up without a hold that skips no delay only waits, so it cannot disturb another test. */
    const affectsOtherClients = ({ reason, skipsDelays }: Release): boolean => reason === 'catch-up' && (skipsDelays || this.isOn);
    if (affectsOtherClients(release) && this.#releases.some(affectsOtherClients)) this.#overlaps += 1;
    this.#releases.push(release);
    return () => void this.#releases.splice(this.#releases.indexOf(release), 1);
  }
}
