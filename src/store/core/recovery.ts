/**
 * How a blank node learns what it may have promised before it lost its data: it asks the others.
 *
 * Every promise that matters was made by a majority. Any majority of the other nodes overlaps with it, so the highest
 * promise found there is high enough. Blank nodes are not counted.
 *
 * If too few nodes are left that are not blank, the responses of all other nodes are enough, as long as the node that
 * contacted this one leads the newest epoch among them. A candidate promises its epoch to itself, so a newer leader would have
 * reported it, or has lost its data and leads no more. See docs/protocol.md, "Nodes that lost their data".
 */
import { majorityOf } from '../../lib/majority.ts';
import type { Ms } from '../../lib/units.ts';
import type { Host, LeaderHeader, NodeId, NodePosition } from './message.ts';
import { isOlderCopy } from './promise.ts';
import type { HardState, Identity, Member } from './record.ts';

const RETRY_MS = 200;

/** The leader that has contacted a blank node. */
interface ContactingLeader {
  readonly node: NodeId;
  readonly epoch: number;
}

export class Recovery {
  readonly #self: Identity;
  readonly #lineage: string;
  readonly #members: readonly Member[];
  readonly #host: Host;
  /** The newest responses of the nodes that are not blank. */
  readonly #positions = new Map<NodeId, NodePosition>();
  /** The nodes whose newest response was that they are blank. */
  readonly #blank = new Set<NodeId>();
  readonly #inFlight = new Map<number, NodeId>();
  #leader: ContactingLeader;
  #retryAt: Ms = Number.NEGATIVE_INFINITY;

  constructor(self: Identity, { lineage, members, from, epoch }: LeaderHeader, host: Host) {
    this.#self = self;
    this.#lineage = lineage;
    this.#members = members;
    this.#host = host;
    this.#leader = { node: from, epoch };
  }

  get lineage(): string {
    return this.#lineage;
  }

  /** Returns true if a node of this lineage has responded, so that the lineage exists. */
  get hasResponses(): boolean {
    return this.#positions.size > 0;
  }

  /** Returns the nodes that have not responded yet, or were blank. */
  get missing(): NodeId[] {
    return this.#others.filter((id) => !this.#positions.has(id));
  }

  /** Returns the nodes that have not responded at all. */
  get silent(): NodeId[] {
    return this.missing.filter((id) => !this.#blank.has(id));
  }

  /** Returns which nodes have to respond, for people; null if all have. */
  get waitingFor(): string | null {
    const { silent } = this;
    return silent.length === 0 ? null : `this node lost its data, and asks ${silent.join(', ')} what it had promised`;
  }

  /** Records the leader of the newest epoch that has contacted this node. */
  onLeaderContact({ from, epoch }: LeaderHeader): void {
    if (epoch >= this.#leader.epoch) this.#leader = { node: from, epoch };
  }

  /** Asks the missing nodes for their positions, with the request of a pre-vote. */
  turn(now: Ms): void {
    if (now < this.#retryAt || this.#inFlight.size > 0) return;
    this.#retryAt = now + RETRY_MS;
    for (const node of this.missing)
      this.#inFlight.set(this.#host.send(node, { t: 'preVote', from: this.#self.nodeId, isHandover: false }), node);
  }

  /** Returns the hard state to continue with, or null if too few nodes have responded. */
  onResponse(request: number, response: NodePosition): HardState | null {
    const node = this.#inFlight.get(request);
    this.#inFlight.delete(request);
    if (node === undefined) return null;
    if (response.isBlank) this.#blank.add(node);
    if (!response.isBlank && response.lineage !== this.#lineage) return null;
    if (!response.isBlank) {
      this.#blank.delete(node);
      this.#positions.set(node, response);
    }
    const positions = [...this.#positions.values()];
    // A node with an older copy of its data has lost its newest promises, too. It is asked again, because it will be filled.
    const counted = positions.filter((each) => !isOlderCopy(each, positions));
    for (const each of positions) if (!counted.includes(each)) this.#positions.delete(each.node);
    if (counted.length < majorityOf(this.#others.length) && !this.#isLeaderNewest(counted)) return null;
    const highest = counted.reduce((a, b) => (b.promisedEpoch > a.promisedEpoch ? b : a));
    return {
      lineage: this.#lineage,
      nodeId: this.#self.nodeId,
      incarnation: this.#self.incarnation,
      members: this.#members,
      promisedEpoch: highest.promisedEpoch,
      // `promisedTo` is null only for a node without a hard state, which is blank and so not counted. The fallback satisfies the type.
      promisedTo: highest.promisedTo ?? node,
      blank: true,
    };
  }

  onFailure(request: number): void {
    const node = this.#inFlight.get(request);
    this.#inFlight.delete(request);
    // It may come back with another position.
    if (node !== undefined) this.#blank.delete(node);
  }

  nextTimerDeadline(): Ms {
    return this.#inFlight.size > 0 ? Number.POSITIVE_INFINITY : this.#retryAt;
  }

  get #others(): NodeId[] {
    return this.#members.map(({ id }) => id).filter((id) => id !== this.#self.nodeId);
  }

  /** Returns true if every other node has responded, and none that has data knows a newer epoch than that of the calling leader. */
  #isLeaderNewest(counted: readonly NodePosition[]): boolean {
    const { node, epoch } = this.#leader;
    const leads = counted.some((each) => each.node === node && each.promisedTo === node && each.promisedEpoch === epoch);
    return leads && this.silent.length === 0 && counted.every(({ promisedEpoch }) => promisedEpoch <= epoch);
  }
}
