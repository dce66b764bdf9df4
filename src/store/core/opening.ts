/**
 * One attempt of this node to lead a new epoch: it looks at the other nodes, makes them promise the epoch (`fence`), gathers the rows
 * that it lacks, and stores the opening of the epoch. `turn` takes one step after the other, and each is durable before the next begins.
 *
 * Looking changes nothing, so what cannot succeed is refused at that point. See docs/protocol.md, "Opening an epoch".
 */
import type { Ms } from '../../lib/units.ts';
import type { Follower } from './follower.ts';
import { Gathering } from './gathering.ts';
import { Inquiry } from './inquiry.ts';
import type { LeaderLimits, LeaderSettings } from './leader.ts';
import type { FenceRequest, Host, LookRequest, NodeId, NodePosition, PeerResponse, Purpose, Rejection, RowsRequest } from './message.ts';
import { DEFAULT_WRITE_QUORUM } from './quorum.ts';
import type { OpenedEpoch, Position, QuorumSetting, RunningIdentity } from './record.ts';
import {
  type Assessment,
  assess,
  type CandidateInfo,
  dataAtBirth,
  findStranger,
  isAhead,
  missingAtBirth,
  notOpen,
  type Obstacle,
  obstacleOfLeader,
  obstacleOfRival,
  obstacleTo,
  strangerObstacle,
} from './responders.ts';
import { extendHistory } from './rollback.ts';
import { maxVersion, type Version } from './version.ts';

/**
 * About how many epochs a leader skips that is forced although a majority has lost its data. The nodes
 * that answer may not know the newest epoch then, and two leaders of one epoch could not depose each
 * other. The number is random, because another forced leader may be forgotten, too.
 */
const SKIPPED_EPOCHS = 1_000;

/** After these refusals the candidate looks again: the node has promised a newer epoch, or has restarted. */
const LOOK_AGAIN: ReadonlySet<Rejection['code']> = new Set(['stale_epoch', 'wrong_incarnation'] as const);

export interface CandidateConfig extends RunningIdentity {
  /** The id for the lineage if this is a birth. */
  readonly newLineage: string;
  /** The cluster's quorum at its first start; null for the usual one. */
  readonly quorum: number | null;
  readonly limits: LeaderLimits;
}

export interface OpeningParts {
  readonly config: CandidateConfig;
  readonly purpose: Purpose;
  /** Holds the hard state and the position of this node. */
  readonly follower: Follower;
  readonly host: Host;
  /** Called when the opening is durable here. The leader then has to bring it to a majority. */
  readonly whenWon: (settings: LeaderSettings) => void;
}

/** What the promises and the gathered rows are enough for. */
export interface WonEpoch {
  readonly kMin: number | null;
  /** Nothing up to this version is missing; see `OpenedEpoch`. */
  readonly completeTo: Version;
  readonly isForced: boolean;
  readonly assessment: Assessment;
}

/** What the answers to `look` allow. */
type Outlook =
  /** Promises can be asked for. */
  | { readonly t: 'go' }
  | {
      /** As things are, this node cannot lead (`stuck`), or it is too early to say (`wait`). */
      readonly t: 'stuck' | 'wait';
      readonly obstacle: Obstacle;
      /** These nodes may answer otherwise after a while. */
      readonly askAgain: readonly NodePosition[];
    };

/** What a candidate asks another node. */
type Question = LookRequest | FenceRequest | RowsRequest;

export class Opening {
  /** In the phase `fencing` the candidate asks for promises, and gathers rows. In `storing` its own disk takes the opening. */
  phase: 'looking' | 'fencing' | 'storing' = 'looking';
  /** Why the opening does not go on, for people. */
  waitingFor = 'not every node has answered yet';
  /** True if this node gives up, because another one has reached a newer epoch or goes first. */
  isOvertaken = false;
  /** The newest epoch that this node has promised to itself, or is about to; 0 if there is none. */
  promisedEpoch = 0;
  /** Null until the epoch is won. */
  won: WonEpoch | null = null;

  readonly #parts: OpeningParts;
  readonly #host: Host;
  readonly #self: CandidateInfo;
  readonly #others: readonly NodeId[];
  readonly #lineage: string;
  readonly #isBirth: boolean;
  /** The answers to `look`. */
  readonly #positions = new Map<NodeId, NodePosition>();
  readonly #gathering: Gathering;
  readonly #inquiry = new Inquiry<Question['t']>();
  /**
   * The node that is asked to lead instead. The others promised an epoch to this node and will follow no other node, but it has not
   * reached the newest epoch itself. null if it may still lead.
   */
  #substitute: NodeId | null = null;
  #highestEpoch: number;
  readonly #skipped: number;
  #isAbandoned = false;

  constructor(parts: OpeningParts) {
    const { config, purpose, follower, host } = parts;
    const { hard, position } = follower;
    this.#parts = parts;
    this.#host = host;
    this.#gathering = new Gathering(follower, host);
    this.#self = { nodeId: follower.nodeId, members: follower.members, purpose };
    this.#others = this.#self.members.map((member) => member.id).filter((id) => id !== follower.nodeId);
    this.#isBirth = position.watermark.epoch === 0 && purpose.reason === 'start';
    this.#lineage = hard?.lineage ?? config.newLineage;
    this.#highestEpoch = hard?.promisedEpoch ?? 0;
    this.#skipped = purpose.isForced ? Math.round(SKIPPED_EPOCHS * host.jitter()) : 0;
  }

  /** Takes the next step. What changes anything waits until the store is free. */
  turn(now: Ms): void {
    if (this.phase === 'storing') return;
    const isFree = this.#host.isStoreFree();
    if (this.phase === 'looking') {
      const outlook = this.outlook();
      if (outlook.t === 'go') {
        if (isFree) return this.#promise();
      } else {
        this.waitingFor = outlook.obstacle.message;
        this.isOvertaken = outlook.t === 'stuck' && this.#isOver;
        this.#inquiry.askAgain(outlook.askAgain, now);
      }
    } else {
      if (!isFree || this.#gathering.storePages()) return;
      const own = this.#own;
      if (this.#gathers && this.#gathering.positions().some((position) => isAhead(position, own))) this.#lookAgain();
      else {
        const won = this.result();
        if (typeof won !== 'string') return this.#open(won);
        this.waitingFor = won;
      }
    }
    this.#ask(now);
  }

  /** Gives up. What the store is still doing for this opening will be remembered, but nothing follows from it. */
  abandon(): void {
    this.#isAbandoned = true;
  }

  answered(request: number, answer: PeerResponse, now: Ms): void {
    const asked = this.#inquiry.take(request);
    // Once the epoch is won, no answer changes that.
    if (asked === undefined || this.phase === 'storing') return;
    const { node, question } = asked;
    if (answer.t === 'standing') {
      this.#highestEpoch = Math.max(this.#highestEpoch, answer.promisedEpoch);
      this.#inquiry.answered(node);
      if (question === 'look') {
        this.#positions.set(node, answer);
        this.#chooseSubstitute(now);
      }
      // The node promised an epoch that was given up since, or it is blank and promised nothing.
      else if (answer.promisedEpoch !== this.promisedEpoch || answer.promisedTo !== this.#self.nodeId) this.#inquiry.failed(node, now);
      else this.#gathering.addPromise(node, answer, this.#isSource(answer) ? this.#own.watermark : null);
    } else if (answer.t === 'rows') {
      this.#inquiry.answered(node);
      const promisedIn = this.#gathering.promisedBy(node)?.position.start;
      if (promisedIn !== undefined && (answer.start ?? promisedIn) !== promisedIn) this.#lookAgain();
      else this.#gathering.addPage(node, answer);
    } else {
      this.#inquiry.failed(node, now);
      if (answer.t !== 'refused') return;
      this.#highestEpoch = Math.max(this.#highestEpoch, answer.epoch);
      if (question !== 'look' && LOOK_AGAIN.has(answer.code)) this.#lookAgain();
    }
  }

  failed(request: number, now: Ms): void {
    const asked = this.#inquiry.take(request);
    // Once the epoch is won, no answer changes that.
    if (asked === undefined || this.phase === 'storing') return;
    this.#inquiry.failed(asked.node, now);
    if (asked.question !== 'look') return;
    this.#positions.delete(asked.node);
    this.#chooseSubstitute(now);
  }

  wakeAt(now: Ms): Ms {
    let at = Number.POSITIVE_INFINITY;
    if (this.phase === 'storing') return at;
    for (const node of this.#others) {
      const isWaitedFor = this.phase === 'looking' ? this.#mustLook(node) : this.#gathering.promisedBy(node)?.cursor !== null;
      if (isWaitedFor) at = Math.min(at, this.#inquiry.nextAt(node, now));
    }
    return at;
  }

  /** Returns the epoch that this node wants to open. */
  get epoch(): number {
    if (this.phase !== 'looking') return this.promisedEpoch;
    const skipped = this.assessment.needsRefill ? this.#skipped : 0;
    return Math.max(this.#highestEpoch, this.#own.promisedEpoch) + 1 + skipped;
  }

  /** Returns the cluster's quorum for the epoch: the one that is in force, unless an operator asked for another one. */
  get quorum(): QuorumSetting {
    const { config, purpose } = this.#parts;
    const { quorum: known, kMin } = this.assessment;
    if (purpose.quorum === null && known !== null) return known;
    // Data of an older kvctl have no quorum yet. The environment then still has the one in force.
    const quorum = purpose.quorum ?? config.quorum ?? kMin ?? DEFAULT_WRITE_QUORUM;
    return { quorum: Math.min(quorum, this.#others.length), setAt: { epoch: this.epoch, seq: 0 } };
  }

  /** Returns the number of rows that this node took over from others. */
  get recovered(): number {
    return this.#gathering.recovered;
  }

  /** Returns true if other nodes may have promised an epoch to this one. */
  get hasFenced(): boolean {
    return this.promisedEpoch > 0;
  }

  /** Returns what is known of the other nodes or, once the epoch is won, of those that promised it. */
  get assessment(): Assessment {
    return this.won?.assessment ?? this.#assess(this.#positions);
  }

  /**
   * Returns what this node can do next, as far as the answers to `look` tell.
   * @param isLate the requester waits no longer, so that nodes which have not answered count as missing
   */
  outlook(isLate = false): Outlook {
    const positions = [...this.#positions.values()];
    if (this.#isBirth) {
      const held = dataAtBirth(this.#lineage, positions);
      const obstacle = held ?? missingAtBirth(this.#others, this.#positions);
      return obstacle === null ? { t: 'go' } : { t: 'wait', obstacle, askAgain: held === null ? [] : positions };
    }
    if (this.#substitute !== null) {
      const why = `${this.#substitute} reached an epoch that this node did not, and is asked to lead`;
      return { t: 'wait', obstacle: notOpen(why), askAgain: [] };
    }
    const obstacle = this.#obstacle(positions);
    const hasLooked = isLate || this.#hasTried(this.#others, this.#positions);
    if (obstacle === null)
      return hasLooked || this.#resumes || !this.#isPatient ? { t: 'go' } : { t: 'wait', obstacle: notOpen(this.waitingFor), askAgain: [] };
    if (!hasLooked && !this.#isOver) return { t: 'wait', obstacle, askAgain: [] };
    if (this.#isContested && this.#self.purpose.reason !== 'start') return { t: 'wait', obstacle, askAgain: positions };
    // A blank node may still be filled by its last leader, and a node of another cluster be replaced.
    return { t: 'stuck', obstacle, askAgain: positions.filter(({ isBlank, lineage }) => isBlank || lineage !== this.#lineage) };
  }

  /** Returns what the promises and the gathered rows are enough for or, if they are not enough yet, what is missing. */
  result(): WonEpoch | string {
    const { purpose } = this.#self;
    // A node counts only when all its rows are here.
    const complete = this.#gathering.completePositions();
    const assessment = this.#assess(complete);
    const obstacle = this.#isBirth
      ? missingAtBirth(this.#others, complete)
      : obstacleTo(this.#self, this.#own, assessment, `promised epoch ${this.promisedEpoch} and handed over what they hold`);
    if (obstacle !== null) return obstacle.message;
    const isEnough = this.#hasTried(this.#awaited(assessment), complete);
    if (!isEnough) return `missing: ${assessment.missing.join(', ')}`;
    const givers = this.#gathers ? assessment.sources.flatMap((node) => complete.get(node) ?? []) : [];
    const completeTo = givers.reduce((newest, { watermark }) => maxVersion(newest, watermark), this.#own.watermark);
    const isForced = purpose.isForced && (!assessment.isLossless || !purpose.gathers || assessment.needsRefill);
    return { kMin: assessment.kMin, completeTo, isForced, assessment };
  }

  /** Promises the next epoch to this node itself. Only then are the others asked for their promises. */
  #promise(): void {
    const { config, follower } = this.#parts;
    const { nodeId, members } = this.#self;
    if (this.#self.purpose.reason === 'failover' && !this.hasFenced) {
      const data = { epoch: this.epoch, missing: this.assessment.missing };
      this.#host.emit({ t: 'note', level: 'warn', event: 'takes over by itself', data });
    }
    this.promisedEpoch = this.epoch;
    this.phase = 'fencing';
    // Promises for another epoch do not count for this one.
    this.#gathering.clear();
    this.#inquiry.fence();
    const promise = { promisedEpoch: this.promisedEpoch, promisedTo: nodeId, blank: false };
    const state = { lineage: this.#lineage, nodeId, incarnation: config.incarnation, members, ...promise };
    this.#host.saveHard(state, () => follower.hardStateSaved(state));
  }

  /** Stores the opening. Only then does the leader send anything. */
  #open(won: WonEpoch): void {
    this.won = won;
    this.phase = 'storing';
    this.waitingFor = 'the local store takes the opening of the epoch';
    const { follower, whenWon } = this.#parts;
    const { nodeId } = follower;
    const { position, newest, peers } = follower;
    const { quorum } = this;
    const kMin = won.kMin ?? quorum.quorum;
    const head: Version = { epoch: this.promisedEpoch, seq: maxVersion(newest, position.watermark).seq };
    const { completeTo, isForced, assessment } = won;
    const certainForQuorum = this.#self.purpose.gathers ? assessment.certainForQuorum : this.#self.members.length;
    const opening: OpenedEpoch = { epoch: head.epoch, leader: nodeId, seq: head.seq, completeTo, isForced, certainForQuorum };
    const opened: Position = {
      watermark: head,
      cursor: head,
      movedInEpoch: head.epoch,
      quorum,
      kMin: Math.min(quorum.quorum, kMin),
      history: extendHistory(position.history, opening),
      changes: this.#mostChanges + 1,
      peers,
    };
    follower.persist({ records: [], position: opened }, () => {
      if (!this.#isAbandoned) whenWon({ nodeId, quorum, kMin });
    });
  }

  /** Sends a request to each node that may be asked now. */
  #ask(now: Ms): void {
    for (const node of this.#others) {
      if (!this.#inquiry.mayAsk(node, now)) continue;
      const promised = this.#gathering.promisedBy(node);
      if (this.phase === 'looking') {
        if (!this.#mustLook(node)) continue;
        this.#send(node, {
          t: 'look',
          from: this.#self.nodeId,
          isHandover: node === this.#substitute,
          ...(this.#self.purpose.reason === 'failover' && { isSuccessor: true }),
        });
      } else if (promised === undefined) this.#send(node, this.#fenceFor(node));
      else if (promised.cursor !== null) this.#send(node, this.#rowsSince(promised.cursor, promised.position));
    }
  }

  #send(node: NodeId, message: Question): void {
    this.#inquiry.asks(this.#host.send(node, message), node, message.t);
  }

  #fenceFor(node: NodeId): FenceRequest {
    const { nodeId, members } = this.#self;
    const known = this.#positions.get(node);
    return {
      t: 'fence',
      from: nodeId,
      lineage: this.#lineage,
      epoch: this.promisedEpoch,
      incarnation: this.#isBirth ? (known?.incarnation ?? null) : null,
      start: known?.start ?? null,
      members,
      peers: this.#parts.follower.peers,
      isBirth: this.#isBirth,
      ...(this.#refills && { refills: true }),
    };
  }

  #rowsSince(since: Version, { incarnation }: NodePosition): RowsRequest {
    const { pageRows: limit, batchBytes: maxBytes } = this.#parts.config.limits;
    return { t: 'rows', from: this.#self.nodeId, lineage: this.#lineage, epoch: this.promisedEpoch, incarnation, since, limit, maxBytes };
  }

  /** Starts again with `look`. It changes nothing at the others, and some may answer differently now. */
  #lookAgain(): void {
    this.phase = 'looking';
    this.#gathering.clear();
    this.#positions.clear();
    this.#inquiry.lookAgain();
  }

  /** Prefers the leader of the newest epoch, which has every write. It is asked again until another candidate takes over. */
  #chooseSubstitute(now: Ms): void {
    const own = this.#own;
    const ahead = [...this.#positions.values()].filter((each) => isAhead(each, own) && each.watermark.epoch < own.promisedEpoch);
    const isInTheWay = own.promisedTo === this.#self.nodeId && ahead.length > 0;
    const [best] = ahead.sort((a, b) => b.watermark.epoch - a.watermark.epoch || b.ledEpoch - a.ledEpoch);
    const substitute = isInTheWay && best !== undefined ? best : null;
    // A new one is asked at once.
    if (substitute !== null) this.#inquiry.askAgain([substitute], now, substitute.node === this.#substitute ? undefined : 0);
    this.#substitute = substitute?.node ?? null;
  }

  /** True if this node waits for every answer that it can get, because each makes the change of leader safer. */
  get #isPatient(): boolean {
    const { reason } = this.#self.purpose;
    return reason === 'start' || reason === 'operator';
  }

  get #own(): NodePosition {
    return this.#parts.follower.nodePosition();
  }

  #assess(positions: ReadonlyMap<NodeId, NodePosition>): Assessment {
    return assess(this.#own, [...positions.values()], this.#self.members);
  }

  /** Returns the nodes whose rows are waited for although the others are enough, until a request to them fails. */
  #awaited({ certainForQuorum, losslessForQuorum }: Assessment): NodeId[] {
    const promised = this.#gathering.positions().map(({ node }) => node);
    // A node that did not say where it stands is not waited for again, because the old leader takes no writes any more.
    if (this.#isPatient && !this.#resumes) return [...this.#positions.keys(), ...promised];
    // A responder that has restarted may have lost writes undetected. A node with a hanging disk makes no promise, and delays nothing.
    return certainForQuorum > losslessForQuorum ? promised : [];
  }

  /** Returns the most changes that this node is known to have stored. If it was outdated, it is not after a higher number. */
  get #mostChanges(): number {
    const own = this.#own;
    const known = [own, ...this.#positions.values(), ...this.#gathering.positions()].flatMap(({ peers }) => peers.get(own.node) ?? []);
    return Math.max(own.changes, ...known.map(({ incarnation, changes }) => (incarnation === own.incarnation ? changes : 0)));
  }

  /** Returns true if the node's rows are gathered. An outdated node is blank once it promises, but still has the rows of its epoch. */
  #isSource(promised: NodePosition): boolean {
    const held = promised.isBlank ? this.#positions.get(promised.node) : promised;
    return this.#gathers && held?.isBlank === false && held.watermark.epoch === this.#own.watermark.epoch;
  }

  /** Returns true if this node founds the cluster, or led when it stopped. Any majority is enough for it. */
  get #resumes(): boolean {
    const { ledEpoch, watermark } = this.#own;
    return this.#isBirth || (this.#self.purpose.reason === 'start' && ledEpoch === watermark.epoch);
  }

  /** Returns true if an operator forces this node to lead, although a majority has lost its data. */
  get #refills(): boolean {
    return this.#self.purpose.isForced && this.#assess(this.#positions).needsRefill;
  }

  /** Returns true if other nodes may have rows that this one lacks. */
  get #gathers(): boolean {
    return !this.#isBirth && this.#self.purpose.gathers;
  }

  /** Returns why the epoch cannot be opened, as far as the answers to `look` tell. */
  #obstacle(positions: readonly NodePosition[]): Obstacle | null {
    const own = this.#own;
    if (own.isBlank) return notOpen(`${own.node} is blank: it holds nothing that counts, so promote another node`);
    const stranger = findStranger(this.#lineage, positions);
    if (stranger !== undefined) return strangerObstacle(stranger, this.#lineage);
    const obstacle = obstacleTo(this.#self, own, this.assessment, 'answer');
    if (obstacle !== null || this.#self.purpose.reason !== 'failover') return obstacle;
    // Once others have promised something to this node, they follow their old leader no more.
    return this.hasFenced ? obstacleOfRival(this.#self, positions, this.promisedEpoch) : obstacleOfLeader(this.#self, positions);
  }

  /** Returns true if no operator waits for this node to lead, and another one has reached a newer epoch or goes first. */
  get #isOver(): boolean {
    const { reason } = this.#self.purpose;
    const [positions, own] = [[...this.#positions.values()], this.#own];
    if (reason === 'failover') return this.hasFenced && obstacleOfRival(this.#self, positions, this.promisedEpoch) !== null;
    return reason === 'start' && positions.some((each) => isAhead(each, own));
  }

  /** Returns true if another candidate is about to lead nodes that are ahead of this one, so that it is not known yet who leads. */
  get #isContested(): boolean {
    const { reached } = this.assessment;
    const isRival = ({ promisedEpoch, promisedTo }: NodePosition) => promisedEpoch > reached && promisedTo !== this.#self.nodeId;
    return reached > this.#own.watermark.epoch && [...this.#positions.values()].some(isRival);
  }

  /** Returns true if each of the nodes is in `there` or failed once. */
  #hasTried(nodes: readonly NodeId[], there: ReadonlyMap<NodeId, NodePosition>): boolean {
    return nodes.every((node) => there.has(node) || this.#inquiry.isSilent(node));
  }

  #mustLook(node: NodeId): boolean {
    return !this.#positions.has(node) || this.#inquiry.mustAskAgain(node);
  }
}
