/**
 * Decides how a follower handles a request, given its promise: the epoch and the node that it has voted for (Raft: currentTerm, votedFor).
 *
 * As long as a node keeps its data, a promised epoch never goes down, and it is promised to one node. There is one exception: if two
 * candidates want the same epoch, only one can get a majority and lead it. A node that promised the epoch to the other one then promises it
 * to the leader, unless it has reached the epoch already. See INTERNALS.md, "Opening an epoch".
 *
 * The request `vote` asks for a promise (Raft: RequestVote). A request names its receiver by its `incarnation` and its `start`. Either is
 * null if the sender does not know it.
 *
 * A node is blank in two stages. First it has no hard state (`hard` is null). Then it has learnt from the others what it may have promised
 * (recovery.ts), and `hard.blank` is true until a leader has filled it.
 */
import type { InstallRequest, NodePosition, Rejection, ReplicateRequest, RowsRequest, VoteRequest } from './message.ts';
import type { HardState, Position, Progress, RunningIdentity } from './record.ts';
import type { Version } from './version.ts';

/** Requests that a follower handles one after the other. */
export type SerialRequest = ReplicateRequest | InstallRequest | VoteRequest | RowsRequest;

/** What the node does with a request. */
type Decision =
  /** The request is handled. */
  | 'take'
  /** The node makes no promise, and responds with its position. */
  | 'report position'
  /** The leader does not know that this node has restarted. The node reports the id of its new process, and stores nothing. */
  | 'report start'
  /** The node has no hard state, and must first learn what it had promised. */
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
    case 'vote':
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
 * Returns true if the request comes from a candidate or leader that this node would accept now. A node that has lost commits discards
 * its data only for such a request, not for a delayed or stale one, because they may be the cluster's last copy.
 */
export function isCurrent(message: SerialRequest, self: RunningIdentity, { promisedEpoch, promisedTo }: HardState): boolean {
  if (message.t === 'rows') return false;
  if (message.t === 'vote') return message.epoch > promisedEpoch;
  const isForThisProcess = message.start === self.start;
  if (!isForThisProcess) return false;
  if (message.epoch !== promisedEpoch) return message.epoch > promisedEpoch;
  // If this node has promised the epoch to itself, it may be its leader, so the sender is not known to lead.
  return promisedTo !== self.nodeId;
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

function decideOnVote(message: VoteRequest, self: RunningIdentity, durable: DurableState): Decision {
  const { hard, position } = durable;
  if (hard === null && !mayVoteWhileBlank(message, position)) return 'report position';
  // The node has restarted since the pre-vote, and may hold other data than it reported there. The candidate asks it again.
  if (message.start !== null && message.start !== self.start) return refuseStart(durable, self, message.start);
  if (hard !== null) {
    if (hard.lineage !== message.lineage) return refuseLineage(durable, self, hard.lineage);
    const hasVotedForSender = hard.promisedEpoch === message.epoch && hard.promisedTo === message.from;
    if (hasVotedForSender) return 'report position';
    if (hard.promisedEpoch >= message.epoch) return refuseStale(durable, self, message);
  }
  const state: HardState = {
    lineage: message.lineage,
    nodeId: self.nodeId,
    incarnation: self.incarnation,
    members: message.members,
    promisedEpoch: message.epoch,
    promisedTo: message.from,
    blank: hard === null ? !isBootstrap(message, position) : hard.blank,
  };
  return { t: 'promise', state };
}

/**
 * The vote of a blank node does not count, so it casts none. The exceptions are the bootstrap, and a leader that an operator forces
 * with the remaining data (`refills`), if this node has responded to its pre-vote, so that the request has a `start`.
 */
function mayVoteWhileBlank(message: VoteRequest, position: Position): boolean {
  return isBootstrap(message, position) || (message.refills === true && message.start !== null);
}

/**
 * Returns true if the request makes this node a member of a new cluster (`isBootstrap` on the wire). That needs the node's incarnation and
 * a store that never held anything. A late request could otherwise turn a node that lost its data into a member that counts.
 */
function isBootstrap(message: VoteRequest, position: Position): boolean {
  return message.isBootstrap && message.incarnation !== null && position.changes === 0;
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

/**
 * Returns true if the node is known to have stored more than it holds, so that it is outdated; see `Position.changes`.
 * A number from the same process is ignored, because `held` may simply have been read earlier.
 */
export function hasLostWrites(held: Progress, known: Progress | undefined): known is Progress {
  return known !== undefined && known.incarnation === held.incarnation && known.start !== held.start && known.changes > held.changes;
}

/** Returns true if one of `positions`, the responses of all nodes, shows that this node has lost commits. */
export function isOlderCopy(position: NodePosition, positions: readonly NodePosition[]): boolean {
  return positions.some(({ peers }) => hasLostWrites(position, peers.get(position.node)));
}
