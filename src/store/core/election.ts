/**
 * One attempt of this node to become the leader of a new epoch. `turn` takes these steps, and each is durable before the next begins:
 *
 * 1. Pre-vote (phase `looking`): ask the other nodes for their positions. This changes nothing, so an attempt that
 *    cannot succeed is rejected here.
 * 2. Vote (phase `fencing`): promise the epoch to this node itself, and then ask the others to promise it. A node
 *    that has promised an epoch rejects all older leaders.
 * 3. Gather (request `rows`): copy the rows that this node lacks from the nodes that voted. Raft elects a node with an up-to-date log
 *    instead. That is impossible here, because followers receive writes in any order, so that each may have writes that the others lack.
 * 4. Store the start of the epoch (phase `storing`). The node then leads, and the epoch is open once a majority has reached it.
 *
 * The safety rules are in responders.ts. They are checked twice: with the pre-vote, to give up early, and with the votes, which decide.
 *
 * Nodes respond to both a pre-vote and a vote with their position. `start` in a message is that of the sender or
 * the receiver. See also INTERNALS.md, "Opening an epoch".
 *
 * The names of the phases are those of the HTTP API, and so cannot change.
 */
import { compareNodeIds } from '../../lib/node-order.ts';
import type { Ms } from '../../lib/units.ts';
import { ElectionRequests } from './election-requests.ts';
import type { Follower } from './follower.ts';
import { Gathering } from './gathering.ts';
import type { LeaderLimits, LeaderSettings } from './leader.ts';
import type {
  ElectionOptions,
  Host,
  NodeId,
  NodePosition,
  PeerResponse,
  PositionRequest,
  Rejection,
  RowsRequest,
  RowsResponse,
  VoteRequest,
} from './message.ts';
import { DEFAULT_WRITE_QUORUM } from './quorum.ts';
import type { OpenedEpoch, Position, QuorumSetting, RunningIdentity } from './record.ts';
import {
  type Assessment,
  assess,
  type CandidateInfo,
  dataAtBootstrap,
  isAhead,
  judge,
  missingAtBootstrap,
  type Obstacle,
  obstacleOfBlank,
  obstacleOfForeignNode,
  obstacleOfLeader,
  obstacleOfRival,
} from './responders.ts';
import { extendHistory } from './rollback.ts';
import { maxVersion, type Version } from './version.ts';

/**
 * If a majority has lost its data, the remaining nodes may not know the newest epoch. A forced leader then skips about this many epochs,
 * because two leaders of the same epoch could not depose each other. The exact number is random, because the nodes may also have
 * forgotten another forced leader.
 */
const SKIPPED_EPOCHS = 1_000;

/** These rejections restart the pre-vote: the node has promised a newer epoch, or has restarted. */
const RESTARTING_REJECTIONS: ReadonlySet<Rejection['code']> = new Set(['stale_epoch', 'wrong_incarnation'] as const);

export interface CandidateConfig extends RunningIdentity {
  /** The lineage (the id of the cluster) if this election bootstraps the cluster. */
  readonly newLineage: string;
  /** The cluster's quorum at its first start; null for the default. */
  readonly quorum: number | null;
  readonly limits: LeaderLimits;
}

export interface ElectionParts {
  readonly config: CandidateConfig;
  /** `timeoutMs` is that of the request for which the election runs. */
  readonly options: ElectionOptions & { readonly timeoutMs?: Ms };
  /** True to stay in the pre-vote, and to ask no other node to lead. */
  readonly isDryRun?: boolean;
  /** Holds the hard state and the position of this node. */
  readonly follower: Follower;
  readonly host: Host;
  /** Called when the start of the epoch is durable here. The leader then replicates it to a majority. */
  readonly onWon: (settings: LeaderSettings) => void;
}

/** The outcome of a successful election. */
export interface WonEpoch {
  /** See `Position.kMin`. */
  readonly kMin: number | null;
  /** Nothing up to this version is missing; see `OpenedEpoch`. */
  readonly completeTo: Version;
  readonly isForced: boolean;
  readonly assessment: Assessment;
}

/** The outcome of the pre-vote so far. */
type PreVoteResult =
  /** The vote can begin. */
  | { readonly t: 'go' }
  | {
      /** `stuck`: this node cannot lead unless something changes. `wait`: too few nodes have responded to decide that. */
      readonly t: 'stuck' | 'wait';
      readonly obstacle: Obstacle;
      /** These nodes are polled again, because their positions may change. */
      readonly askAgain: readonly NodePosition[];
    };

/** The outcome of the vote so far. */
export type VoteResult = { readonly t: 'won'; readonly won: WonEpoch } | { readonly t: 'wait'; readonly obstacle: Obstacle };

type ElectionRequest = PositionRequest | VoteRequest | RowsRequest;

export class Election {
  readonly candidate: CandidateInfo;
  /**
   * `looking` → `fencing` → `storing`. The vote returns to `looking` if a voter has restarted, or has promised or reached a newer epoch.
   * Invariant: `storing` is final.
   */
  phase: 'looking' | 'fencing' | 'storing' = 'looking';
  /** The last obstacle that a turn has found. It is only reported, and decides nothing. */
  obstacle: Obstacle = { t: 'awaits-pre-votes' };
  /** True if this node gives up: the pre-vote is stuck, and `#isSuperseded`. */
  isOvertaken = false;
  /**
   * The newest epoch that this node has promised to itself; 0 before its first vote. Invariants: it only grows, and it is durable before
   * another node is asked for its vote, so this node never campaigns for an epoch twice.
   */
  promisedEpoch = 0;
  /** Invariant: set exactly in the phase `storing`, and then all gathered rows are durable here. */
  won: WonEpoch | null = null;

  readonly #parts: ElectionParts;
  readonly #host: Host;
  readonly #others: readonly NodeId[];
  /** Null until the vote if this node has no hard state. Invariant: it never changes once it is set. */
  #ownLineage: string | null;
  readonly #isBootstrap: boolean;
  /** True if this node is blank, and campaigns with the rows that it has left. */
  readonly #hasOnlyLeftover: boolean;
  /** The responses to the pre-vote. Their senders may still accept writes of the old leader, so their data may be newer than these positions. */
  readonly #positions = new Map<NodeId, NodePosition>();
  /** The votes and their rows. Invariant: all are for `promisedEpoch`, so no older leader can add a write to these positions. */
  readonly #gathering: Gathering;
  readonly #requests = new ElectionRequests<ElectionRequest['t']>();
  /**
   * The node that is asked to lead instead; null if this node may still lead. This node may learn only after the vote that another one has
   * reached a newer epoch. Its voters then reject their old leader, and it cannot win, so the node that is ahead must campaign.
   */
  #handoverTarget: NodeId | null = null;
  /** The newest epoch that any node has reported as promised. Invariant: it only grows, and each vote is for a newer one. */
  #highestEpoch: number;
  /** See `SKIPPED_EPOCHS`; 0 without force. */
  readonly #skippedEpochs: number;
  #preVoteBeganAt: Ms;
  #isAbandoned = false;

  constructor(parts: ElectionParts) {
    const { options, follower, host } = parts;
    const { hard, position } = follower;
    this.#parts = parts;
    this.#host = host;
    this.#preVoteBeganAt = host.now();
    this.#gathering = new Gathering(follower, host);
    this.candidate = { nodeId: follower.nodeId, members: follower.members, options };
    this.#others = this.candidate.members.map((member) => member.id).filter((id) => id !== follower.nodeId);
    this.#isBootstrap = position.watermark.epoch === 0 && options.reason === 'start';
    this.#hasOnlyLeftover = follower.leftoverEpoch > 0;
    this.#ownLineage = follower.storedHard?.lineage ?? null;
    this.#highestEpoch = hard?.promisedEpoch ?? 0;
    this.#skippedEpochs = options.isForced ? Math.round(SKIPPED_EPOCHS * host.jitter()) : 0;
  }

  /** Takes the next step. A step that writes to the store waits until the store is free. */
  turn(now: Ms): void {
    if (this.phase === 'looking') this.#turnPreVote(now);
    else if (this.phase === 'fencing') this.#turnVote(now);
  }

  #turnPreVote(now: Ms): void {
    const preVote = this.preVoteResult();
    if (preVote.t === 'go' && !this.#parts.isDryRun && this.#host.isStoreFree()) return this.#voteForSelf();
    if (preVote.t !== 'go') {
      this.obstacle = preVote.obstacle;
      this.isOvertaken = preVote.t === 'stuck' && this.#isSuperseded;
      this.#requests.askAgain(preVote.askAgain, now);
    }
    this.#sendRequests(now);
  }

  #turnVote(now: Ms): void {
    if (!this.#host.isStoreFree() || this.#gathering.storePages()) return;
    const own = this.#ownPosition;
    const isVoterAhead = this.#gathers && this.#gathering.positions().some((position) => isAhead(position, own));
    if (isVoterAhead) {
      this.#restartPreVote();
    } else {
      const vote = this.voteResult();
      if (vote.t === 'won') return this.#storeEpochStart(vote.won);
      this.obstacle = vote.obstacle;
    }
    this.#sendRequests(now);
  }

  /** Gives up. A write to the store that is under way still becomes durable, but this node does not become the leader. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  onResponse(request: number, response: PeerResponse, now: Ms): void {
    const sent = this.#requests.take(request);
    // Once the epoch is won, no response changes that.
    if (sent === undefined || this.phase === 'storing') return;
    const { node, kind } = sent;
    if (response.t === 'position') {
      this.#highestEpoch = Math.max(this.#highestEpoch, response.promisedEpoch);
      this.#requests.onResponse(node);
      if (kind === 'preVote') this.#onPreVote(node, response, now);
      else this.#onVote(node, response, now);
    } else if (response.t === 'rows') {
      this.#requests.onResponse(node);
      this.#onRows(node, response);
    } else {
      this.#requests.onFailure(node, now);
      if (response.t !== 'refused') return;
      this.#highestEpoch = Math.max(this.#highestEpoch, response.epoch);
      if (kind !== 'preVote' && RESTARTING_REJECTIONS.has(response.code)) this.#restartPreVote();
    }
  }

  #onPreVote(node: NodeId, position: NodePosition, now: Ms): void {
    this.#positions.set(node, position);
    this.#chooseHandoverTarget(now);
  }

  #onVote(node: NodeId, position: NodePosition, now: Ms): void {
    // The node may have promised an earlier attempt instead, or it is blank and has promised nothing.
    const isGranted = position.promisedEpoch === this.promisedEpoch && position.promisedTo === this.candidate.nodeId;
    if (isGranted) this.#gathering.addPromise(node, position, this.#isSource(position) ? this.#ownPosition.watermark : null);
    else this.#requests.onFailure(node, now);
  }

  #onRows(node: NodeId, response: RowsResponse): void {
    // A node that has restarted since its vote may hold less than it reported then.
    const startAtVote = this.#gathering.promisedBy(node)?.position.start;
    const hasRestarted = startAtVote !== undefined && response.start !== startAtVote;
    if (hasRestarted) this.#restartPreVote();
    else this.#gathering.addPage(node, response);
  }

  onFailure(request: number, now: Ms): void {
    const sent = this.#requests.take(request);
    // Once the epoch is won, no response changes that.
    if (sent === undefined || this.phase === 'storing') return;
    this.#requests.onFailure(sent.node, now);
    if (sent.kind !== 'preVote') return;
    this.#positions.delete(sent.node);
    this.#chooseHandoverTarget(now);
  }

  nextTimerDeadline(now: Ms): Ms {
    let at = Number.POSITIVE_INFINITY;
    if (this.phase === 'storing') return at;
    if (this.phase === 'looking' && now < this.#optionalResponsesUntil) at = this.#optionalResponsesUntil;
    for (const node of this.#others) {
      const isWaitedFor = this.phase === 'looking' ? this.#needsPosition(node) : this.#gathering.promisedBy(node)?.cursor !== null;
      if (isWaitedFor) at = Math.min(at, this.#requests.nextAt(node, now));
    }
    return at;
  }

  /** Returns the epoch for which this node campaigns. */
  get epoch(): number {
    if (this.phase !== 'looking') return this.promisedEpoch;
    const hasMajorityLostData = this.assessment.needsRefill || this.#hasOnlyLeftover;
    const skipped = hasMajorityLostData ? this.#skippedEpochs : 0;
    return Math.max(this.#highestEpoch, this.#ownPosition.promisedEpoch) + 1 + skipped;
  }

  /** Returns the cluster's quorum for the epoch: the one that is in force, unless an operator asked for another one. */
  get quorum(): QuorumSetting {
    const { config, options } = this.#parts;
    const { quorum: known, kMin } = this.assessment;
    if (options.quorum === null && known !== null) return known;
    // If no node has stored a quorum, the configured one is in force.
    const quorum = options.quorum ?? config.quorum ?? kMin ?? DEFAULT_WRITE_QUORUM;
    return { quorum: Math.min(quorum, this.#others.length), setAt: { epoch: this.epoch, seq: 0 } };
  }

  /** Returns the number of rows that this node has copied from the voters. */
  get recovered(): number {
    return this.#gathering.recovered;
  }

  get recoveredFrom(): readonly NodeId[] {
    return [...this.#gathering.sources].sort(compareNodeIds);
  }

  /** Returns true if other nodes may have promised an epoch to this one. */
  get hasRequestedVotes(): boolean {
    return this.promisedEpoch > 0;
  }

  /** Sums up this node and those that responded to the pre-vote or, once the epoch is won, those that promised it. */
  get assessment(): Assessment {
    return this.won?.assessment ?? this.#assess(this.#positions);
  }

  /** Returns true if acknowledged writes may be lost, according to `assessment`. */
  get isUnsafe(): boolean {
    return this.won?.isForced ?? this.#isUnsafe(this.assessment);
  }

  /**
   * Returns what this node can do next, according to the pre-vote.
   * @param hasTimedOut true if the promotion request has timed out, so that nodes without a response count as missing
   */
  preVoteResult(hasTimedOut = false): PreVoteResult {
    if (this.#isBootstrap) return this.#bootstrapResult();
    if (this.#handoverTarget !== null) return { t: 'wait', obstacle: { t: 'handover', node: this.#handoverTarget }, askAgain: [] };
    const positions = [...this.#positions.values()];
    const obstacle = this.#findObstacle(positions);
    const haveAllResponded = hasTimedOut || this.#haveRespondedOrFailed(this.#others, this.#positions);
    if (obstacle !== null) return this.#resultOfObstacle(obstacle, positions, haveAllResponded);
    // This node could win with the responses so far, but further ones can make the change of leader safer.
    const waitsForMore = !haveAllResponded && this.#host.now() < this.#optionalResponsesUntil;
    return waitsForMore ? { t: 'wait', obstacle: { t: 'awaits-pre-votes' }, askAgain: [] } : { t: 'go' };
  }

  /** The first start of a cluster needs every node, and none of them may have other data. */
  #bootstrapResult(): PreVoteResult {
    const positions = [...this.#positions.values()];
    const existingData = dataAtBootstrap(this.#lineage, positions);
    if (existingData !== null) return { t: 'wait', obstacle: existingData, askAgain: positions };
    const missingNodes = missingAtBootstrap(this.#others, this.#positions);
    return missingNodes === null ? { t: 'go' } : { t: 'wait', obstacle: missingNodes, askAgain: [] };
  }

  /** Decides whether an obstacle may still disappear during this election. */
  #resultOfObstacle(obstacle: Obstacle, positions: readonly NodePosition[], haveAllResponded: boolean): PreVoteResult {
    // A response that is still missing may remove it.
    if (!haveAllResponded && !this.#isSuperseded) return { t: 'wait', obstacle, askAgain: [] };
    // The outcome depends on the rival's election, so poll all nodes again.
    if (this.#isContested && this.candidate.options.reason !== 'start') return { t: 'wait', obstacle, askAgain: positions };
    // Keep polling the nodes that may change: a blank node may still be filled by its last leader, and one of another cluster be
    // replaced.
    return { t: 'stuck', obstacle, askAgain: positions.filter(({ isBlank, lineage }) => isBlank || lineage !== this.#lineage) };
  }

  /** Decides whether the votes and the gathered rows are enough to win. */
  voteResult(): VoteResult {
    // A node counts only when all its rows are here.
    const complete = this.#gathering.completePositions();
    const assessment = this.#assess(complete);
    const obstacle = this.#isBootstrap ? missingAtBootstrap(this.#others, complete) : this.#checkRules(assessment, this.promisedEpoch);
    if (obstacle !== null) return { t: 'wait', obstacle };
    const isWaitOver = this.#haveRespondedOrFailed(this.#awaitedNodes(assessment), complete);
    if (!isWaitOver) return { t: 'wait', obstacle: { t: 'awaits-votes', nodes: assessment.missing } };
    const sources = this.#gathers ? assessment.sources.flatMap((node) => complete.get(node) ?? []) : [];
    const completeTo = sources.reduce((newest, { watermark }) => maxVersion(newest, watermark), this.#ownPosition.watermark);
    const isForced = this.#isUnsafe(assessment);
    // The rows that blank nodes had left may need a smaller quorum than the others know of.
    const blankSources = [...complete.values()].filter((position) => position.isBlank && this.#isSource(position));
    const kMins = [assessment, ...blankSources].flatMap(({ kMin }) => kMin ?? []);
    return { t: 'won', won: { kMin: kMins.length === 0 ? null : Math.min(...kMins), completeTo, isForced, assessment } };
  }

  #checkRules(assessment: Assessment, votedEpoch: number | null): Obstacle | null {
    const own = this.#ownPosition;
    const verdict = judge(this.candidate.options, own, assessment);
    return verdict.t === 'refused' ? { t: verdict.rule, own, assessment, votedEpoch } : null;
  }

  #isUnsafe(assessment: Assessment): boolean {
    const { options } = this.candidate;
    return options.isForced && (this.#hasOnlyLeftover || judge(options, this.#ownPosition, assessment).t !== 'safe');
  }

  /** Promises the next epoch to this node itself. Only then are the others asked for their promises. */
  #voteForSelf(): void {
    const { config, follower } = this.#parts;
    const { nodeId, members } = this.candidate;
    if (this.candidate.options.reason === 'failover' && !this.hasRequestedVotes) {
      const data = { epoch: this.epoch, missing: this.assessment.missing };
      this.#host.emit({ t: 'note', level: 'warn', event: 'takes over by itself', data });
    }
    this.promisedEpoch = this.epoch;
    this.#ownLineage = this.#lineage;
    this.phase = 'fencing';
    // Promises for another epoch do not count for this one.
    this.#gathering.clear();
    this.#requests.resetForVote();
    const promise = { promisedEpoch: this.promisedEpoch, promisedTo: nodeId, blank: false };
    const state = { lineage: this.#lineage, nodeId, incarnation: config.incarnation, members, ...promise };
    this.#host.saveHard(state, () => follower.hardStateSaved(state));
  }

  /** Stores the start of the epoch. The leader sends nothing before that is durable. */
  #storeEpochStart(won: WonEpoch): void {
    this.won = won;
    this.phase = 'storing';
    this.obstacle = { t: 'awaits-store' };
    const { follower, onWon } = this.#parts;
    const { nodeId } = follower;
    const { position, newest, peers } = follower;
    const { quorum } = this;
    const kMin = won.kMin ?? quorum.quorum;
    const head: Version = { epoch: this.promisedEpoch, seq: maxVersion(newest, position.watermark).seq };
    const { completeTo, isForced, assessment } = won;
    // Without gathering, no write is certain to survive, so the limit is one that no quorum reaches.
    const certainForQuorum = this.candidate.options.gathers ? assessment.certainForQuorum : this.candidate.members.length;
    const epochStart: OpenedEpoch = { epoch: head.epoch, leader: nodeId, seq: head.seq, completeTo, isForced, certainForQuorum };
    const newPosition: Position = {
      watermark: head,
      // No catch-up is under way.
      cursor: head,
      movedInEpoch: head.epoch,
      quorum,
      kMin: Math.min(quorum.quorum, kMin),
      history: extendHistory(position.history, epochStart),
      changes: this.#highestKnownChanges + 1,
      peers,
    };
    follower.persist({ records: [], position: newPosition }, () => {
      if (!this.#isAbandoned) onWon({ nodeId, quorum, kMin });
    });
  }

  /** Sends a request to each node that may be asked now. */
  #sendRequests(now: Ms): void {
    for (const node of this.#others) {
      if (!this.#requests.mayAsk(node, now)) continue;
      const promised = this.#gathering.promisedBy(node);
      if (this.phase === 'looking') {
        if (!this.#needsPosition(node)) continue;
        this.#send(node, {
          t: 'preVote',
          from: this.candidate.nodeId,
          isHandover: node === this.#handoverTarget,
          ...(this.candidate.options.reason === 'failover' && { isSuccessor: true }),
        });
      } else if (promised === undefined) this.#send(node, this.#voteRequestFor(node));
      else if (promised.cursor !== null) this.#send(node, this.#rowsRequestSince(promised.cursor, promised.position));
    }
  }

  #send(node: NodeId, message: ElectionRequest): void {
    this.#requests.onSent(this.#host.send(node, message), node, message.t);
  }

  #voteRequestFor(node: NodeId): VoteRequest {
    const { nodeId, members } = this.candidate;
    const known = this.#positions.get(node);
    return {
      t: 'vote',
      from: nodeId,
      lineage: this.#lineage,
      epoch: this.promisedEpoch,
      incarnation: this.#isBootstrap ? (known?.incarnation ?? null) : null,
      start: known?.start ?? null,
      members,
      peers: this.#parts.follower.peers,
      isBootstrap: this.#isBootstrap,
      ...(this.#refillsBlankNodes && { refills: true }),
    };
  }

  #rowsRequestSince(since: Version, { incarnation }: NodePosition): RowsRequest {
    const { pageRows: limit, batchBytes: maxBytes } = this.#parts.config.limits;
    return {
      t: 'rows',
      from: this.candidate.nodeId,
      lineage: this.#lineage,
      epoch: this.promisedEpoch,
      incarnation,
      since,
      limit,
      maxBytes,
    };
  }

  /** Discards all responses, because some nodes may have another position now. */
  #restartPreVote(): void {
    this.phase = 'looking';
    this.#preVoteBeganAt = this.#host.now();
    this.#gathering.clear();
    this.#positions.clear();
    this.#requests.resetForPreVote();
  }

  /** Prefers the leader of the newest epoch, which has every write. The handover request is repeated until another candidate takes over. */
  #chooseHandoverTarget(now: Ms): void {
    if (this.#parts.isDryRun) return;
    const own = this.#ownPosition;
    const ahead = [...this.#positions.values()].filter((each) => isAhead(each, own) && each.watermark.epoch < own.promisedEpoch);
    // The voters of this node reject their old leader, so a handover is needed if this node cannot lead.
    const needsHandover = own.promisedTo === this.candidate.nodeId && ahead.length > 0;
    const [best] = ahead.sort((a, b) => b.watermark.epoch - a.watermark.epoch || b.ledEpoch - a.ledEpoch);
    const target = needsHandover && best !== undefined ? best : null;
    // A new target is asked at once.
    if (target !== null) this.#requests.askAgain([target], now, target.node === this.#handoverTarget ? undefined : 0);
    this.#handoverTarget = target?.node ?? null;
  }

  /** True if the pre-vote waits for a response or a failure from every node, because each response makes the change of leader safer. */
  get #waitsForAllNodes(): boolean {
    const { reason } = this.candidate.options;
    return reason === 'start' || reason === 'operator';
  }

  /** A pre-vote that could succeed waits until then for the other nodes. A request keeps half of its time for the vote. */
  get #optionalResponsesUntil(): Ms {
    if (!this.#waitsForAllNodes || this.#needsOnlyMajority) return Number.NEGATIVE_INFINITY;
    return this.#preVoteBeganAt + (this.#parts.options.timeoutMs ?? Number.POSITIVE_INFINITY) / 2;
  }

  /** A node that has lost its hard state continues the lineage that the others remember, if they do. */
  get #lineage(): string {
    if (this.#ownLineage !== null) return this.#ownLineage;
    const remembered = this.#isBootstrap ? null : [...this.#positions.values()].find(({ lineage }) => lineage !== null)?.lineage;
    return remembered ?? this.#parts.config.newLineage;
  }

  get #ownPosition(): NodePosition {
    return this.#parts.follower.nodePosition();
  }

  #assess(positions: ReadonlyMap<NodeId, NodePosition>): Assessment {
    return assess(this.#ownPosition, [...positions.values()], this.candidate.members);
  }

  /** Returns the nodes to wait for even if the votes of the others are enough. The wait for a node ends when a request to it fails. */
  #awaitedNodes({ certainForQuorum, losslessForQuorum }: Assessment): NodeId[] {
    const promised = this.#gathering.positions().map(({ node }) => node);
    // The old leader is fenced, so the cluster accepts no writes now. Therefore, do not wait again for a node that missed the pre-vote.
    if (this.#waitsForAllNodes && !this.#needsOnlyMajority) return [...this.#positions.keys(), ...promised];
    // If the two differ, the result depends on a voter that has not caught up since its start. It may have lost the end of its log
    // without detecting it, so the rows of all other voters are needed, too.
    // A node whose disk hangs cannot vote, and so cannot delay the election here.
    return certainForQuorum > losslessForQuorum ? promised : [];
  }

  /**
   * `Position.changes` counts the commits of a node, and a node with fewer than another one remembers is outdated. Returns the highest
   * count that any node remembers of this one. The new epoch starts above it, so that this node no longer counts as outdated.
   */
  get #highestKnownChanges(): number {
    const own = this.#ownPosition;
    const known = [own, ...this.#positions.values(), ...this.#gathering.positions()].flatMap(({ peers }) => peers.get(own.node) ?? []);
    return Math.max(own.changes, ...known.map(({ incarnation, changes }) => (incarnation === own.incarnation ? changes : 0)));
  }

  /** Returns true if the node's rows are gathered. Those that a blank node has left are gathered only by force. */
  #isSource(promised: NodePosition): boolean {
    const reached = this.#ownPosition.watermark.epoch;
    if (this.candidate.options.isForced && promised.leftoverEpoch === reached) return this.#gathers;
    return this.#gathers && !promised.isBlank && promised.watermark.epoch === reached;
  }

  /** True if this node bootstraps the cluster, or was the leader when it stopped. It has every write, so it waits for no optional node. */
  get #needsOnlyMajority(): boolean {
    const { ledEpoch, watermark } = this.#ownPosition;
    return this.#isBootstrap || (this.candidate.options.reason === 'start' && ledEpoch === watermark.epoch);
  }

  /** Returns true if an operator forces this node to lead, although a majority has lost its data. */
  get #refillsBlankNodes(): boolean {
    return this.candidate.options.isForced && this.#assess(this.#positions).needsRefill;
  }

  /** Returns true if other nodes may have rows that this one lacks. */
  get #gathers(): boolean {
    return !this.#isBootstrap && this.candidate.options.gathers;
  }

  /** Returns why this node cannot win, according to the pre-vote; null if it can. */
  #findObstacle(positions: readonly NodePosition[]): Obstacle | null {
    const own = this.#ownPosition;
    const foreignNode = obstacleOfForeignNode(this.#lineage, positions);
    if (foreignNode !== null) return foreignNode;
    if (own.isBlank) return obstacleOfBlank(this.candidate, own, positions);
    const obstacle = this.#checkRules(this.assessment, null);
    if (obstacle !== null || this.candidate.options.reason !== 'failover') return obstacle;
    // After the vote has begun, the voters reject their old leader, so only a rival candidate can stop this one.
    return this.hasRequestedVotes
      ? obstacleOfRival(this.candidate, positions, this.promisedEpoch)
      : obstacleOfLeader(this.candidate, positions);
  }

  /** Returns true if no operator waits for this node to lead, and another one has reached a newer epoch or wins the tie-break. */
  get #isSuperseded(): boolean {
    const { reason } = this.candidate.options;
    const positions = [...this.#positions.values()];
    const own = this.#ownPosition;
    if (reason === 'failover') return this.hasRequestedVotes && obstacleOfRival(this.candidate, positions, this.promisedEpoch) !== null;
    return reason === 'start' && positions.some((each) => isAhead(each, own));
  }

  /** Returns true if another candidate is about to lead nodes that are ahead of this one, so that it is not known yet who leads. */
  get #isContested(): boolean {
    const { newestEpoch } = this.assessment;
    const isRival = ({ promisedEpoch, promisedTo }: NodePosition) =>
      promisedEpoch > newestEpoch && promisedTo !== null && promisedTo !== this.candidate.nodeId;
    return newestEpoch > this.#ownPosition.watermark.epoch && [...this.#positions.values()].some(isRival);
  }

  /** Returns true if each of the nodes has responded, or its last request has failed. */
  #haveRespondedOrFailed(nodes: readonly NodeId[], responded: ReadonlyMap<NodeId, NodePosition>): boolean {
    return nodes.every((node) => responded.has(node) || this.#requests.hasFailed(node));
  }

  #needsPosition(node: NodeId): boolean {
    return !this.#positions.has(node) || this.#requests.mustAskAgain(node);
  }
}
