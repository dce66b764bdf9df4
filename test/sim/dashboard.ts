/** Sends dry runs to nodes that campaign, as an open dashboard does, and checks that no dry run changes the state of its node. */
import type { Prng } from '../../src/lib/prng.ts';
import type { Effect, Input } from '../../src/store/core/message.ts';
import type { Clients } from './clients.ts';
import type { SimCluster } from './cluster.ts';
import type { Observer } from './observer.ts';
import type { SimNode } from './sim-node.ts';
import { must } from './violation.ts';

/** A dry run causes further requests, so their number needs a limit. */
const MAX_DRY_RUNS = 12;
const WATCHED_SHARE = 0.25;

export class Dashboard implements Observer {
  readonly #prng: Prng;
  readonly #clients: Clients;
  /** Null while no dry runs are sent. */
  #cluster: SimCluster | null = null;
  #sent = 0;
  #stateBefore = '';

  constructor(prng: Prng, clients: Clients) {
    this.#prng = prng;
    this.#clients = clients;
  }

  start(cluster: SimCluster): void {
    if (this.#prng.next() < WATCHED_SHARE) this.#cluster = cluster;
  }

  stop(): void {
    this.#cluster = null;
  }

  effect(node: SimNode, effect: Effect): void {
    const isCampaigning = effect.t === 'send' && ['preVote', 'vote', 'rows'].includes(effect.message.t);
    if (this.#cluster === null || !isCampaigning || this.#sent === MAX_DRY_RUNS || this.#prng.next() > 0.1) return;
    this.#sent += 1;
    const request = { isDryRun: true, isForced: this.#prng.next() < 0.3, gathers: true, quorum: null, timeoutMs: 700 };
    this.#cluster.at(this.#cluster.now, () => {
      if (node.isRunning) this.#clients.promote(node, request);
    });
  }

  input(node: SimNode, input: Input): void {
    if (input.t === 'promote' && input.isDryRun) this.#stateBefore = stateOf(node);
  }

  stepped(node: SimNode, input: Input, effects: readonly Effect[]): void {
    if (input.t !== 'promote' || !input.isDryRun) return;
    must(stateOf(node) === this.#stateBefore, 'I26', () => `a dry run changed ${node.id} from ${this.#stateBefore} to ${stateOf(node)}`);
    const other = effects.find((effect) => effect.t !== 'promoteReply' || effect.id !== input.id);
    must(other === undefined, 'I26', () => `a dry run at ${node.id} caused a ${other?.t} besides its own response`);
  }
}

function stateOf({ replica }: SimNode): string {
  return `${replica.role} (${replica.phase}) in epoch ${replica.epoch}`;
}
