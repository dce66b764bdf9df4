/** Counts the messages that links have dropped while they were cut, which shows that a partition had an effect. */
import type { KvClient } from '../../store/client/kv-client.ts';
import type { CutChange, Pair } from '../spec/runtime-settings.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

export class DroppedMessages {
  readonly #client: KvClient;
  /** How many messages both ends of a link had dropped when it was cut, by `n2 n3`. */
  readonly #before = new Map<string, number>();

  constructor(client: KvClient) {
    this.#client = client;
  }

  /**
   * Call it before the links are changed. Returns how many messages were dropped by the links that are opened now. `present` are
   * the nodes that can be asked.
   */
  async count(change: CutChange, pairs: readonly Pair[], present: readonly NodeAddress[]): Promise<number> {
    const answers = await Promise.all(present.map(async ({ id, url }) => [id, await this.#client.network(url).catch(() => null)] as const));
    const countAt = (id: string, other: string) => new Map(answers).get(id)?.nodes[other]?.blocked ?? 0;
    let dropped = 0;
    for (const [a, b] of pairs) {
      const link = [a, b].sort().join(' ');
      const count = countAt(a, b) + countAt(b, a);
      const before = this.#before.get(link);
      if (change !== 'open') this.#before.set(link, before ?? count);
      else if (before !== undefined) {
        // A node that was started again meanwhile counts from 0.
        dropped += count < before ? count : count - before;
        this.#before.delete(link);
      }
    }
    return dropped;
  }
}
