/**
 * The simulated network between this node and the others: delays, loss and partitions.
 *
 * Delay i of a follower is the i-th number of that follower's own random sequence since the seed was set, whatever happens to the
 * others. A benchmark that sets the seed again therefore gives every quorum the same delays. Loss, and the delays of records that
 * are sent again, have sequences of their own. See docs/protocol.md, "Simulated network".
 *
 * Every message between nodes is dropped at this end of a way that is cut: before it is sent, or when it arrives. Requests and responses are
 * both messages. If only the way from B to A is cut, requests of A still reach B and are carried out there, but A does not get the responses.
 */
import { type Distribution, quantileOf } from '../../lib/distribution.ts';
import { Prng } from '../../lib/prng.ts';
import type { Ms } from '../../lib/units.ts';

/** The way from another node to this one, or from this one to it. */
export type Direction = 'in' | 'out';

export interface LinkSetting {
  readonly delay: Distribution;
  /** Probability, from 0 to 1, that one attempt to send a record is lost. */
  readonly loss: number;
  /** The way on which no message passes; null if both are open. */
  readonly cut: Direction | 'both' | null;
}

export interface LinkChange {
  readonly seed?: number;
  /** The new settings, by the ids of the other nodes. */
  readonly nodes?: ReadonlyMap<string, Partial<LinkSetting>>;
}

interface Streams {
  readonly delay: Prng;
  readonly loss: Prng;
  readonly again: Prng;
}

export class Network {
  readonly #settings = new Map<string, LinkSetting>();
  readonly #usual: LinkSetting;
  readonly #streams = new Map<string, Streams>();
  readonly #dropped = new Map<string, number>();
  #seed: number;
  #drawn = 0;

  /** @param usual for nodes that `settings` does not name */
  constructor(seed: number, settings: ReadonlyMap<string, LinkSetting>, usual: LinkSetting) {
    this.#seed = seed;
    this.#usual = usual;
    for (const [node, setting] of settings) this.#settings.set(node, setting);
    this.#restart();
  }

  get seed(): number {
    return this.#seed;
  }

  /** Number of writes accepted since the seed was set. */
  get writesSinceSeed(): number {
    return this.#drawn;
  }

  get settings(): ReadonlyMap<string, LinkSetting> {
    return this.#settings;
  }

  /** Gives each peer that was not known yet the default setting. Known peers are kept, also if `nodes` lacks them. */
  addPeers(nodes: readonly string[]): void {
    for (const node of nodes) {
      if (this.#settings.has(node)) continue;
      this.#settings.set(node, this.#usual);
      this.#begin(node);
    }
  }

  /** Every node that the change names must have a setting; the HTTP API checks that. */
  change(change: LinkChange): void {
    for (const [node, part] of change.nodes ?? []) {
      const setting = this.#settings.get(node);
      if (setting !== undefined) this.#settings.set(node, { ...setting, ...part });
    }
    if (change.seed !== undefined) {
      this.#seed = change.seed;
      this.#restart();
    }
  }

  /** Drops a message from the node, or to it, if that way is cut. Returns false if the message passes. */
  dropIfCut(direction: Direction, node: string): boolean {
    const cut = this.#settings.get(node)?.cut ?? null;
    if (cut !== direction && cut !== 'both') return false;
    this.#dropped.set(node, this.dropped(node) + 1);
    return true;
  }

  /** Returns how many messages from the node and to it were dropped since the start. */
  dropped(node: string): number {
    return this.#dropped.get(node) ?? 0;
  }

  /** Draws one delay per follower for the next write, in the followers' order. Followers that are down get one, too. */
  drawDelays(followers: readonly string[]): Float64Array {
    this.#drawn += 1;
    const delays = new Float64Array(followers.length);
    for (const [index, node] of followers.entries()) {
      const setting = this.#settings.get(node);
      const streams = this.#streams.get(node);
      if (setting !== undefined && streams !== undefined) delays[index] = quantileOf(setting.delay, streams.delay.next());
    }
    return delays;
  }

  /** Draws whether this attempt to send a record is lost. */
  losesNext(node: string): boolean {
    const loss = this.#settings.get(node)?.loss ?? 0;
    return loss > 0 && (this.#streams.get(node)?.loss.next() ?? 1) < loss;
  }

  /** Draws the delay of a record that was lost and is sent again. */
  drawAgain(node: string): Ms {
    const setting = this.#settings.get(node);
    const streams = this.#streams.get(node);
    return setting === undefined || streams === undefined ? 0 : quantileOf(setting.delay, streams.again.next());
  }

  #restart(): void {
    this.#drawn = 0;
    for (const node of this.#settings.keys()) this.#begin(node);
  }

  #begin(node: string): void {
    const root = new Prng(this.#seed);
    this.#streams.set(node, { delay: root.fork(`delay:${node}`), loss: root.fork(`loss:${node}`), again: root.fork(`again:${node}`) });
  }
}
