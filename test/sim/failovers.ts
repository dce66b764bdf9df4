/**
 * Who heard a leader, and when: a node may take over by itself only if a majority missed theirs. Part of the oracle (oracle.ts).
 *
 * It goes by the messages that arrived, not by what a node thinks that it heard.
 */

import { majorityOf } from '../../src/lib/majority.ts';
import type { Ms } from '../../src/lib/units.ts';
import type { LeaderHeader, NodeId, PeerRequest, PeerResponse } from '../../src/store/core/message.ts';
import type { Goals } from './goals.ts';
import { ROUNDING_MS } from './ledger.ts';
import type { ClusterView, SimNode } from './sim-node.ts';
import { must } from './violation.ts';

interface Contacts {
  /** When a leader last spoke to it, or a candidate that it had not known. */
  heardAt: Ms;
  /** The requests that it sent as a leader, by number. */
  readonly sent: Map<number, NodeId>;
  /** When each follower last answered it. */
  readonly answeredAt: Map<NodeId, Ms>;
  /** The newest epoch that it led, and since when. */
  leads: { readonly epoch: number; readonly since: Ms };
  /** The nodes that missed their leader when this one asked them, since it last heard one itself. */
  readonly missedBy: Set<NodeId>;
  /** When it last asked another node in order to take over. */
  lookedAt: Ms;
  /** When it was told to shut down while it led an open epoch; null if it was not, or has told the others since. */
  drainsSince: Ms | null;
}

/** Number of pauses of a node that is enough to test whether they are random. */
const ENOUGH_PAUSES = 8;

export class Failovers {
  readonly #cluster: ClusterView;
  readonly #goals: Goals;
  readonly #contacts: readonly Contacts[];
  /** How long each node waited before it looked around. */
  readonly #pauses: Ms[] = [];

  constructor(cluster: ClusterView, goals: Goals) {
    this.#cluster = cluster;
    this.#goals = goals;
    this.#contacts = cluster.nodes.map(() => ({
      heardAt: 0,
      sent: new Map(),
      answeredAt: new Map(),
      leads: { epoch: 0, since: 0 },
      missedBy: new Set(),
      lookedAt: 0,
      drainsSince: null,
    }));
  }

  started(node: SimNode): void {
    const contacts = this.#of(node);
    contacts.heardAt = this.#cluster.now;
    contacts.sent.clear();
    contacts.answeredAt.clear();
    contacts.missedBy.clear();
    contacts.drainsSince = null;
  }

  /** The node is told to shut down, perhaps once more. */
  drains(node: SimNode): void {
    const { leader } = node.replica;
    if (this.#cluster.world.failoverMs > 0 && leader?.isOpen && !leader.hasSteppedDown) this.#of(node).drainsSince ??= this.#cluster.now;
  }

  /** The node tells the others to look for another leader. */
  handsOver(node: SimNode): void {
    this.#of(node).drainsSince = null;
  }

  /** The node ends. A leader must have told the others by then, however slow some of them are. */
  stops(node: SimNode): void {
    const { drainsSince } = this.#of(node);
    const { now, world } = this.#cluster;
    const isLeading = node.replica.leader?.isOpen === true && node.frozenUntil === 0;
    must(
      drainsSince === null || !isLeading || now - drainsSince <= world.failoverMs + world.turnMs + ROUNDING_MS,
      'I23',
      () => `${node.id} was told to shut down ${now - (drainsSince ?? now)} ms ago, and has not told the others to look for another leader`,
    );
  }

  /** The node is about to take this request. */
  takes(node: SimNode, message: PeerRequest): void {
    const { hard } = node.disk;
    const isLeaders = message.t === 'replicate' || message.t === 'install';
    // A node whose store has failed follows no leader.
    if ((!isLeaders && message.t !== 'vote') || node.replica.storageFailure !== null) return;
    const promised = hard?.lineage === message.lineage ? hard.promisedEpoch : Number.POSITIVE_INFINITY;
    const isHeard = isLeaders ? message.epoch >= promised || hard === null : message.epoch > promised;
    const contacts = this.#of(node);
    // A leader that shuts down counts as missing from then on. So does one that gets no responses.
    if (isHeard && message.t !== 'vote' && message.hasLeft)
      contacts.heardAt = Math.min(contacts.heardAt, this.#cluster.now - this.#cluster.world.failoverMs);
    else if (isHeard && (message.t === 'vote' || !message.isAlone)) this.#hears(node);
  }

  sends(node: SimNode, to: NodeId, request: number, message: PeerRequest): void {
    if (message.t === 'replicate' || message.t === 'install') {
      this.#of(node).sent.set(request, to);
      if (message.successor !== undefined) this.#goals.reach('a leader that was to stop named its successor');
      this.#checkAlone(node, message);
    }
    if (message.t === 'preVote' && message.isSuccessor) this.#looks(this.#of(node));
  }

  /** All nodes would stand in each other's way if they looked around after the same time. */
  finish(): void {
    const shortest = Math.min(...this.#pauses);
    const same = this.#pauses.filter((ms) => ms < shortest * 1.01).length;
    const isDrawn = this.#pauses.length < ENOUGH_PAUSES || same <= this.#pauses.length / 2;
    must(isDrawn, 'I18', () => `${same} of ${this.#pauses.length} times a node looked around after ${shortest} ms`);
  }

  #looks(contacts: Contacts): void {
    const { now } = this.#cluster;
    const since = Math.max(contacts.heardAt, contacts.lookedAt);
    // The same question goes to all other nodes, and again to those that did not answer.
    contacts.lookedAt = now;
    if (now - since < this.#cluster.world.failoverMs - ROUNDING_MS) return;
    this.#pauses.push(now - since);
  }

  answered(node: SimNode, request: number, answer: PeerResponse): void {
    const { sent, answeredAt } = this.#of(node);
    const from = sent.get(request);
    sent.delete(request);
    const replicated = answer.t === 'installed' ? answer.answer : answer;
    const isInTouch = replicated.t === 'replicated' && !replicated.isBlank;
    if (from !== undefined && isInTouch) answeredAt.set(from, this.#cluster.now);
  }

  /** The node tells one that looks around where it stands. */
  lookedAt(node: SimNode, by: SimNode): void {
    if (this.#misses(node)) this.#of(by).missedBy.add(node.id);
  }

  /** The node begins to make others promise it an epoch, and no operator asked for that. */
  takesOver(node: SimNode): void {
    const missing = new Set([node.id, ...this.#of(node).missedBy]);
    const needed = majorityOf(this.#cluster.nodes.length);
    must(
      missing.size >= needed,
      'I16',
      () => `${node.id} takes over by itself, and only ${[...missing].join(', ')} missed the leader: a majority is ${needed}`,
    );
    this.#goals.reach('a node took over by itself');
  }

  /** A leader without responses would prevent its followers from a failover. It may have stopped leading since it sent the message. */
  #checkAlone(node: SimNode, { epoch, isAlone }: LeaderHeader): void {
    const contacts = this.#of(node);
    const { now, world } = this.#cluster;
    if (contacts.leads.epoch !== epoch) contacts.leads = { epoch, since: now };
    const isNew = now - contacts.leads.since < world.failoverMs + ROUNDING_MS;
    must(
      isAlone || node.replica.isDraining || isNew || world.failoverMs === 0 || this.#isInTouch(node, ROUNDING_MS),
      'I20',
      () => `${node.id} speaks as the leader of epoch ${epoch}, and no majority has answered it for ${world.failoverMs} ms`,
    );
    if (isAlone) this.#goals.reach('a leader said that a majority does not answer it');
  }

  #hears(node: SimNode): void {
    const contacts = this.#of(node);
    contacts.heardAt = this.#cluster.now;
    contacts.missedBy.clear();
  }

  #misses(node: SimNode): boolean {
    const { now, world } = this.#cluster;
    const { leader, isDraining } = node.replica;
    if (isDraining) return true;
    if (leader === null) return now - this.#of(node).heardAt >= world.failoverMs / 2 - ROUNDING_MS;
    return !this.#isInTouch(node, -ROUNDING_MS);
  }

  /** Returns true if a majority has answered the node within the timeout and `byMs` more. */
  #isInTouch(node: SimNode, byMs: Ms): boolean {
    const { now, world, nodes } = this.#cluster;
    const inTouch = [...this.#of(node).answeredAt.values()].filter((at) => at >= now - world.failoverMs - byMs).length;
    return 1 + inTouch >= majorityOf(nodes.length);
  }

  #of(node: SimNode): Contacts {
    return this.#contacts[node.index] as Contacts;
  }
}
