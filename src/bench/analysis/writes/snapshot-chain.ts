/**
 * What a promoted node of a database had before its first write (databases/gateway/promotion-snapshots.ts).
 *
 * A load goes on after a promotion, and overwrites its keys. If the leader has version 3.90 of a key in the end, that does not show
 * whether write 1.17 of this key has survived. The snapshots lead back to the answer: the leader of epoch 3 began with version 2.55, which
 * the leader of epoch 2 wrote. That leader began with version 1.12, so write 1.17 is lost.
 */
import { versionOf } from '../../../cluster/model/key-verdict.ts';
import type { PromotionSnapshot } from '../../../store/api/api.ts';
import type { Version } from './entry.ts';

export class SnapshotChain {
  /** By epoch. Each returns the version up to which the promoted node had the writes of a key; null if it had none of them. */
  readonly #byEpoch = new Map<number, (key: string) => Version | null>();

  /** The epoch of the newest snapshot; null if there is none. */
  get newestEpoch(): number | null {
    return this.#byEpoch.size === 0 ? null : Math.max(...this.#byEpoch.keys());
  }

  add({ epoch, head, rows }: PromotionSnapshot): void {
    // Redis reports only the newest write that the node had (`head`). Other snapshots list the version of each key (`rows`).
    if (head !== undefined) {
      const headVersion = versionOf(head);
      this.#byEpoch.set(epoch, () => headVersion);
    } else if (rows !== undefined) {
      const versions = new Map(rows.map(({ key, version }) => [key, versionOf(version)]));
      this.#byEpoch.set(epoch, (key) => versions.get(key) ?? null);
    }
  }

  /**
   * Follows a version of a key back through the promotions, until it is from `toEpoch` or an earlier epoch. It stops sooner at an epoch
   * without a snapshot. Returns null if a promoted node lacked the key.
   */
  traceBack(key: string, from: Version, toEpoch: number): Version | null {
    if (from.epoch <= toEpoch) return from;
    const versionInSnapshot = this.#byEpoch.get(from.epoch);
    if (versionInSnapshot === undefined) return from;
    const inherited = versionInSnapshot(key);
    if (inherited === null) return null;
    // A client that was still connected to the node can write before the snapshot begins. The snapshot then says nothing about this key.
    if (inherited.epoch >= from.epoch) return from;
    return this.traceBack(key, inherited, toEpoch);
  }
}
