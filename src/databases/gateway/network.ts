/**
 * The simulated network between the nodes of an engine, in the terms of kvctl's HTTP API. The links (link.ts) carry it out.
 *
 * `0-200` for all followers becomes the constant i/(N+1) quantile for follower i of N: 33, 67, 100, 133 and 167 ms for five. The
 * k-th smallest of them is the mean of the k-th smallest of independent draws. So writes wait as long on average as in kvctl's
 * own store, and only the spread is missing.
 */

import { parseDelays } from '../../lib/delay-plan.ts';
import { type Distribution, formatDistribution, parseDistribution, quantileOf } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkRequest, NetworkResponse } from '../../store/api/api.ts';
import type { Engine } from '../engine.ts';
import type { ProxyLink } from './link.ts';

interface NetworkOptions {
  /** The ids of all nodes, n1 first. */
  readonly ids: readonly string[];
  /** The delays of the followers, written as for the option `--delay`. */
  readonly delay: string;
  readonly seed: number;
}

export class GatewayNetwork {
  /** Writes since the seed was set. */
  writes = 0;
  readonly #engine: Engine;
  /** Each node has a link, by its index. That of the primary is not in use. */
  readonly #links: readonly ProxyLink[];
  readonly #ids: readonly string[];
  readonly #delays: Distribution[];
  /** Pairs of nodes that are cut off from each other, as `0 3`. Replicas do not talk to each other, but one may become the primary. */
  readonly #cuts = new Set<string>();
  /** Followers that have caught up once. Before that their links have no delay, because an engine's handshakes would take seconds. */
  readonly #begun = new Set<number>();
  #seed: number;
  /** How many calls of `withoutDelays` are under way. */
  #undelayedCalls = 0;

  constructor(engine: Engine, links: readonly ProxyLink[], { ids, delay, seed }: NetworkOptions) {
    this.#engine = engine;
    this.#links = links;
    this.#ids = ids;
    this.#seed = seed;
    const parsed = parseDelays(delay);
    if (!parsed.ok) throw new Error(parsed.message);
    const { all, perNode } = parsed.value;
    this.#delays = ids.map((id) => perNode.get(id) ?? all ?? { kind: 'constant', value: 0 });
  }

  /** How long the event loop has turned without work to wait for the end of a delay (clock.ts). */
  get busyWaitMs(): Ms {
    return this.#links.reduce((sum, link) => sum + link.busyWaitMs, 0);
  }

  /** Lets a node connect to the source only if `admits` agrees. */
  guard(admits: (node: number) => Promise<boolean>): void {
    for (const [node, link] of this.#links.entries()) link.admits = () => admits(node);
  }

  isCut(a: number, b: number): boolean {
    return this.#cuts.has(pairOf(a, b));
  }

  /** Returns the delay of a node as its link has it. */
  delayOf(node: number): Ms {
    // The first leader has a delay, too, for when it follows another one: that of the follower that would lead then.
    const rank = node === 0 ? this.#engine.primary || 1 : node;
    const exact = quantileOf(this.#delays[node] as Distribution, rank / this.#ids.length);
    return Math.round(exact * 1000) / 1000;
  }

  /** Returns the smallest latency that the delays allow; null if too few replicas are reached. */
  floorMs(quorum: number): Ms | null {
    const reached = [...this.#begun].filter((node) => !this.isCut(node, this.#engine.primary));
    const delays = reached.map((node) => this.delayOf(node)).sort((a, b) => a - b);
    return quorum === 0 ? 0 : (delays[quorum - 1] ?? null);
  }

  /** The network as this node has it: its links to all others. */
  answer(node: number): NetworkResponse {
    const { primary } = this.#engine;
    const settingOf = (other: number) => {
      // The link between the primary and a follower is that follower's.
      const link = this.#links[node === primary ? other : node];
      return {
        delay: formatDistribution({ kind: 'constant', value: this.delayOf(other) }),
        loss: this.#links[other]?.loss ?? 0,
        is_partitioned: this.isCut(node, other),
        one_way: null,
        blocked: node === primary || other === primary ? (link?.blocked ?? 0) : 0,
      };
    };
    const nodes = Object.fromEntries(this.#others(node).map((other) => [this.#ids[other], settingOf(other)]));
    return { seed: this.#seed, writes_since_seed: this.writes, nodes };
  }

  /** Throws `bad_request` for nodes that there are not, and for what a stream cannot do. */
  change(node: number, { seed, nodes = {} }: NetworkRequest): void {
    const others = this.#others(node);
    for (const [name, change] of Object.entries(nodes)) {
      const meant = name === '*' ? others : others.filter((other) => this.#ids[other] === name);
      if (meant.length === 0) {
        const known = others.map((other) => this.#ids[other]).join(', ');
        throw new KvctlError('bad_request', `expected nodes among ${known}, or *, got ${JSON.stringify(name)}`);
      }
      if (change.one_way != null) {
        const why = 'because a database replicates by one TCP connection, which ends without answers';
        throw new KvctlError('bad_request', `expected a partition of both directions, ${why}`);
      }
      const distribution = change.delay === undefined ? null : parseDistribution(change.delay);
      if (distribution !== null && !distribution.ok) throw new KvctlError('bad_request', distribution.message);
      for (const other of meant) {
        const link = this.#links[other];
        if (distribution !== null) this.#delays[other] = distribution.value;
        if (change.loss !== undefined && link !== undefined) link.loss = change.loss;
        if (change.is_partitioned) this.#cuts.add(pairOf(node, other));
        if (change.is_partitioned === false || change.one_way === null) this.#cuts.delete(pairOf(node, other));
      }
    }
    if (seed !== undefined) {
      this.#seed = seed;
      this.writes = 0;
      for (const [other, link] of this.#links.entries()) link.seed(seed + other);
    }
    this.#setDelays();
    this.#setCuts();
  }

  /** Gives a node its delay, which it has from when it first receives the log of the primary. */
  enableDelay(node: number): void {
    if (this.#begun.has(node)) return;
    this.#begun.add(node);
    this.#setDelays();
  }

  /** Delivers what the links delay, and delays nothing until the work has ended. Cuts stay. */
  async withoutDelays<T>(work: () => Promise<T>): Promise<T> {
    this.#undelayedCalls += 1;
    for (const link of this.#links) link.isDelaySkipped = true;
    try {
      return await work();
    } finally {
      this.#undelayedCalls -= 1;
      if (this.#undelayedCalls === 0) for (const link of this.#links) link.isDelaySkipped = false;
    }
  }

  /** See `ProxyLink.setHeld`. */
  setHeld(node: number, isHeld: boolean): void {
    this.#links[node]?.setHeld(isHeld);
  }

  /** Lets all nodes connect to the present source. */
  reconnect(): void {
    this.#begun.clear();
    for (const link of this.#links) {
      link.delayMs = 0;
      link.reset();
    }
    // This must follow the reset. Otherwise a healed link would deliver its buffered data from the old primary.
    this.#setCuts();
  }

  #others(node: number): number[] {
    return this.#ids.map((_, other) => other).filter((other) => other !== node);
  }

  #setCuts(): void {
    for (const [node, link] of this.#links.entries()) {
      const isCut = this.isCut(node, this.#engine.source);
      if (link.isCut !== isCut) link.isCut = isCut;
    }
  }

  #setDelays(): void {
    for (const node of this.#begun) (this.#links[node] as ProxyLink).delayMs = this.delayOf(node);
  }
}

function pairOf(a: number, b: number): string {
  return `${Math.min(a, b)} ${Math.max(a, b)}`;
}
