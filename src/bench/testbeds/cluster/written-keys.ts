/** The keys that the steps of a run have written to its present cluster, each with its newest acknowledged write. */
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';
import { isNewer } from '../../../store/core/version.ts';
import { type AcknowledgedWrite, acknowledgedWrite } from '../../analysis/staleness.ts';
import { type LeaderRows, stateAtLeader } from '../../analysis/write-survival.ts';

type Write = Pick<AcknowledgedWrite, 'key' | 'version' | 'quorum'>;

const POSSIBLE_LOSS = { fromMs: Number.NEGATIVE_INFINITY, isCertain: false };

export class WrittenKeys {
  /** The time of a write is the `performance.now()` at which it was added, so its age is a lower bound. */
  readonly #newest = new Map<string, AcknowledgedWrite>();
  readonly #putKeys = new Set<string>();
  /** The keys whose newest write may be lost, because the last dump of the leader has failed. */
  readonly #uncheckedKeys = new Set<string>();

  /** Returns true if the key has had a value. */
  has(key: string): boolean {
    return this.#putKeys.has(key);
  }

  /** @param samples in the order in which they ended */
  add(samples: readonly Sample[]): void {
    const newest = new Map<string, AcknowledgedWrite>();
    for (const sample of samples) {
      const write = acknowledgedWrite(sample);
      if (write === null) continue;
      const previous = newest.get(write.key);
      // Versions order only concurrent writes, because they begin again if all nodes lose their data.
      const isLater = previous === undefined || sample.startMs > previous.acknowledgedMs;
      if (isLater || isNewer(write.version, previous.version)) newest.set(write.key, write);
    }
    for (const write of newest.values()) this.addPut(write);
  }

  addPut({ key, version, quorum }: Write): void {
    this.#putKeys.add(key);
    this.#uncheckedKeys.delete(key);
    this.#newest.set(key, { key, version, quorum, acknowledgedMs: performance.now() });
  }

  addDelete(write: Write): void {
    this.#uncheckedKeys.delete(write.key);
    this.#newest.set(write.key, { ...write, acknowledgedMs: performance.now(), mayLeaveNoValue: true });
  }

  /** A delete that failed may still have happened. */
  addFailedDelete(key: string): void {
    const write = this.#newest.get(key);
    if (write !== undefined) this.#newest.set(key, { ...write, mayLeaveNoValue: true });
  }

  /** Removes the writes that a change of the leader has lost. */
  keepSurvivors(rows: LeaderRows): void {
    this.#uncheckedKeys.clear();
    for (const [key, write] of this.#newest) {
      const state = stateAtLeader(write, rows);
      if (state === 'unknown') this.#uncheckedKeys.add(key);
      if (state !== 'missing') continue;
      const older = rows?.get(key);
      // Whether the leader's older version was ever acknowledged is not recorded, so a read that misses it stays unjudged.
      if (older === undefined) this.#newest.delete(key);
      else this.#newest.set(key, { ...write, version: older.version, mayLeaveNoValue: older.isDeleted, loss: POSSIBLE_LOSS });
    }
  }

  /** Returns the writes with their times on a clock that now shows `nowMs`. */
  list(nowMs: Ms = 0): AcknowledgedWrite[] {
    const offsetMs = nowMs - performance.now();
    return [...this.#newest.values()].map((write) => ({
      ...write,
      acknowledgedMs: write.acknowledgedMs + offsetMs,
      ...(this.#uncheckedKeys.has(write.key) && { loss: POSSIBLE_LOSS }),
    }));
  }
}
