/** Counts the messages that links have dropped while they were cut, which shows that a partition had an effect. */
import type { KvClient } from '../../store/client/kv-client.ts';
import type { CutChange, NodePair } from '../spec/runtime-settings.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

export class DroppedMessages {
  readonly #client: KvClient;
  /** How many messages both ends of a link had dropped when it was cut. The key names the two nodes, such as `n2 n3`. */
  readonly #countsAtCut = new Map<string, number>();

  constructor(client: KvClient) {
    this.#client = client;
  }

  /**
   * Call it before the links between the pairs are changed. For a cut, it saves the counters of the links, and returns 0. For a heal
   * (`open`), it returns how many messages these links have dropped since their cut.
   * @param responsiveNodes the nodes that can be asked
   */
  async count(change: CutChange, pairs: readonly NodePair[], responsiveNodes: readonly NodeAddress[]): Promise<number> {
    const answers = await Promise.all(
      responsiveNodes.map(async ({ id, url }) => [id, await this.#client.network(url).catch(() => null)] as const),
    );
    const networks = new Map(answers);
    // `blocked` is the number of messages on the link to `other` that this node has dropped since its start.
    const countAt = (id: string, other: string): number => networks.get(id)?.nodes[other]?.blocked ?? 0;
    let dropped = 0;
    for (const [a, b] of pairs) {
      const link = [a, b].sort().join(' ');
      const count = countAt(a, b) + countAt(b, a);
      const before = this.#countsAtCut.get(link);
      if (change !== 'open') this.#countsAtCut.set(link, before ?? count);
      else if (before !== undefined) {
        // A node that was started again meanwhile counts from 0.
        dropped += count < before ? count : count - before;
        this.#countsAtCut.delete(link);
      }
    }
    return dropped;
  }
}
