/**
 * Decides how a follower handles a request, given its promise: the epoch and the node that it has voted for (Raft: currentTerm, votedFor).
 *
 * As long as a node keeps its data, a promised epoch never goes down, and it is promised to one node. There is one exception: if two
 * candidates want the same epoch, only one can get a majority and lead it. A node that promised the epoch to the other one then promises it
 * to the leader, unless it has reached the epoch already. See docs/protocol.md, "Opening an epoch".
 */
import { majorityOf } from '../../lib/majority.ts';
import type { Ms } from '../../lib/units.ts';
import type {
  FenceRequest,
  Host,
  InstallRequest,
  LeaderHeader,
  NodeId,
  NodePosition,
  Rejection,
  ReplicateRequest,
  RowsRequest,
} from './message.ts';
import type { HardState, Identity, Member, Position, Progress, RunningIdentity } from './record.ts';
import type { Version } from './version.ts';

/** Requests that a follower handles one after the other. */
export type SerialRequest = ReplicateRequest | InstallRequest | FenceRequest | RowsRequest;

/** What the node does with a request. */
type Decision =
  /** The request is handled. */
  | 'take'
  /** The node makes no promise, and responds with its position. */
  | 'report position'
  /** The leader does not know that this node has restarted. The node reports its new `start`, and stores nothing. */
  | 'report start'
  /** The node is blank, and must first learn what it had promised. */
  | 'blank'
  /** This promise must be made durable. Then the node decides again. */
  | { readonly t: 'promise'; readonly state: HardState }
  | Rejection;

/** The durable state of a node, apart from its rows. */
export interface DurableState {
  readonly hard: HardState | null;
  readonly position: Position;
}

/** What the node's disk held when it started. */
export interface StoredState extends DurableState {
  /** The newest version of all rows. */
  readonly head: Version;
  /** The `changes` of the last commit, as recorded outside the data file. If the position has fewer, commits were lost. May be unknown. */
  readonly markedChanges?: number;
}

export function decideOnRequest(message: SerialRequest, self: RunningIdentity, durable: DurableState): Decision {
  if (isForOtherIncarnation(message, self)) return refuseIncarnation(durable, self, message.incarnation);
  switch (message.t) {
    case 'fence':
      return decideOnVote(message, self, durable);
    case 'rows':
      return decideOnRows(message, self, durable);
    default:
      return decideOnLeaderRequest(message, self, durable);
  }
}

/** Returns true for records from the leader that this node follows. They can be stored together with others. */
export function isUnderPromise(message: SerialRequest, self: RunningIdentity, hard: HardState): message is ReplicateRequest {
  return (
    message.t === 'replicate' &&
    message.lineage === hard.lineage &&
    message.epoch === hard.promisedEpoch &&
    message.from === hard.promisedTo &&
    message.start === self.start &&
    !isForOtherIncarnation(message, self)
  );
}

/**
 * Returns true unless the request may be a delayed one, or is refused as stale. An outdated node discards its data only for a current
 * request, because they may be the cluster's last copy.
 */
export function isCurrent(message: SerialRequest, self: RunningIdentity, { promisedEpoch, promisedTo }: HardState): boolean {
  if (message.t === 'rows') return false;
  if (message.t === 'fence') return message.epoch > promisedEpoch;
  return message.start === self.start && (message.epoch > promisedEpoch || (message.epoch === promisedEpoch && promisedTo !== self.nodeId));
}

export function refuse({ hard }: DurableState, code: Rejection['code'], message: string): Rejection {
  return { t: 'refused', code, epoch: hard?.promisedEpoch ?? 0, message };
}

function refuseIncarnation(durable: DurableState, { nodeId, incarnation }: RunningIdentity, addressed: string | null): Rejection {
  return refuse(durable, 'wrong_incarnation', `${nodeId} is incarnation ${incarnation}, not ${addressed}`);
}

/** Refuses a request that was meant for another process with the same data directory. The sender handles it like another incarnation. */
function refuseStart(durable: DurableState, { nodeId, start }: RunningIdentity, addressed: number | null): Rejection {
  const text =
    addressed === null
      ? `${nodeId} is start ${start}, and the request names none`
      : `${nodeId} has restarted: its start is ${start}, not ${addressed}`;
  return refuse(durable, 'wrong_incarnation', text);
}

function decideOnVote(message: FenceRequest, self: RunningIdentity, durable: DurableState): Decision {
  const { hard, position } = durable;
  // The bootstrap needs the node's incarnation and a store that never held anything. A late
  // request could otherwise turn a node that lost its data into a member that counts.
  const isBootstrap = hard === null && position.changes === 0 && message.isBirth && message.incarnation !== null;
  // The vote of a blank node does not count, so it casts none, unless an operator forces a leader with the remaining data. If it has
  // restarted since the pre-vote, it refuses below, and is asked again.
  const isRefilled = message.refills === true && message.start !== null;
  if (hard === null && !isBootstrap && !isRefilled) return 'report position';
  if (message.start !== null && message.start !== self.start) return refuseStart(durable, self, message.start);
  if (hard !== null && hard.lineage !== message.lineage) return refuseLineage(durable, self, hard.lineage);
  if (hard !== null && hard.promisedEpoch === message.epoch && hard.promisedTo === message.from) return 'report position';
  if (hard !== null && hard.promisedEpoch >= message.epoch) return refuseStale(durable, self, message);
  const state: HardState = {
    lineage: message.lineage,
    nodeId: self.nodeId,
    incarnation: self.incarnation,
    members: message.members,
    promisedEpoch: message.epoch,
    promisedTo: message.from,
    blank: hard?.blank ?? !isBootstrap,
  };
  return { t: 'promise', state };
}

/** Only the candidate that this node promised the epoch to may read its rows. No leader can change them then between two pages. */
function decideOnRows(message: RowsRequest, self: RunningIdentity, durable: DurableState): Decision {
  const { hard } = durable;
  const hasVotedForSender = hard !== null && hard.promisedEpoch === message.epoch && hard.promisedTo === message.from;
  return hasVotedForSender ? 'take' : refuseStale(durable, self, message);
}

function decideOnLeaderRequest(message: ReplicateRequest | InstallRequest, self: RunningIdentity, durable: DurableState): Decision {
  const { hard, position } = durable;
  if (hard === null) return 'blank';
  if (hard.lineage !== message.lineage) return refuseLineage(durable, self, hard.lineage);
  if (message.epoch < hard.promisedEpoch) return refuseStale(durable, self, message);
  const isOtherLeader = message.from !== hard.promisedTo;
  // A node that has reached an epoch knows its only leader.
  if (isOtherLeader && message.epoch === position.watermark.epoch) return refuseStale(durable, self, message);
  // After a restart, a leader has to learn first whether the data are still those that it knows: this node may be an older copy.
  if (message.start !== self.start) {
    const isEmpty = message.t === 'replicate' && message.records.length === 0 && message.page === null;
    return isEmpty ? 'report start' : refuseStart(durable, self, message.start);
  }
  if (message.epoch === hard.promisedEpoch && !isOtherLeader) return 'take';
  // This node was away when the leader was promoted, or had promised the epoch to a candidate
  // that lost. A leader has the promises of a majority, so no other node can lead the epoch.
  return { t: 'promise', state: { ...hard, members: message.members, promisedEpoch: message.epoch, promisedTo: message.from } };
}

function isForOtherIncarnation({ incarnation }: SerialRequest, self: RunningIdentity): boolean {
  return incarnation !== null && incarnation !== self.incarnation;
}

function refuseLineage(durable: DurableState, { nodeId }: RunningIdentity, lineage: string): Rejection {
  return refuse(durable, 'wrong_lineage', `${nodeId} belongs to lineage ${lineage}`);
}

function refuseStale(durable: DurableState, { nodeId }: RunningIdentity, { from, epoch }: SerialRequest): Rejection {
  const { hard } = durable;
  const text = `${nodeId} promised epoch ${hard?.promisedEpoch} to ${hard?.promisedTo}, and ${from} asks for epoch ${epoch}`;
  return refuse(durable, 'stale_epoch', text);
}

const RETRY_MS = 200;

/** The leader that has contacted a blank node. */
interface ContactingLeader {
  readonly node: NodeId;
  readonly epoch: number;
}

/**
 * How a blank node learns what it may have promised before it lost its data: it asks the others.
 *
 * Every promise that matters was made by a majority. Any majority of the other nodes overlaps with it, so the highest
 * promise found there is high enough. Blank nodes are not counted.
 *
 * If too few nodes are left that are not blank, the responses of all other nodes are enough, as long as the node that
 * contacted this one leads the newest epoch among them. A candidate promises its epoch to itself, so a newer leader would have
 * reported it, or has lost its data and leads no more. See docs/protocol.md, "Followers that were down".
 */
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

  turn(now: Ms): void {
    if (now < this.#retryAt || this.#inFlight.size > 0) return;
    this.#retryAt = now + RETRY_MS;
    for (const node of this.missing)
      this.#inFlight.set(this.#host.send(node, { t: 'look', from: this.#self.nodeId, isHandover: false }), node);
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

  wakeAt(): Ms {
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

/**
 * Returns true if the node is known to have stored more than it holds, so that it is outdated; see `Position.changes`.
 * A number from the same process is ignored, because `held` may simply have been read earlier.
 */
export function hasLostWrites(held: Progress, known: Progress | undefined): known is Progress {
  return known !== undefined && known.incarnation === held.incarnation && known.start !== held.start && known.changes > held.changes;
}

/** @param positions the responses of all nodes */
export function isOlderCopy(position: NodePosition, positions: readonly NodePosition[]): boolean {
  return positions.some(({ peers }) => hasLostWrites(position, peers.get(position.node)));
}
