/**
 * The leader of one epoch: it accepts writes, stores them in group commits and hands them to a link per follower.
 *
 * A write succeeds only after the leader's own store has it. It is sent to the followers meanwhile. See docs/protocol.md, "Writing".
 */

import { assert } from '../../lib/assert.ts';
import { majorityOf } from '../../lib/majority.ts';
import type { Ms } from '../../lib/units.ts';
import { AckTracker } from './ack-tracker.ts';
import { Confirmations } from './confirmations.ts';
import type { Follower } from './follower.ts';
import { Link, type LinkContext, type LinkLimits, type LinkOwner } from './link.ts';
import type {
  Host,
  InstallResponse,
  LeaderHeader,
  NodeId,
  PageHeader,
  PeerResponse,
  PutInput,
  QuorumOutcome,
  ReplicateResponse,
  Rows,
  WriteFailure,
} from './message.ts';
import type { Network } from './network.ts';
import { type PendingWrite, PendingWrites } from './pending-writes.ts';
import { AckSet, ClusterQuorum, floorOf, refuseQuorum } from './quorum.ts';
import { Reads } from './reads.ts';
import type { KvRecord, Member, OpenedEpochs, QuorumSetting } from './record.ts';
import { refusalOfVersion } from './refusal.ts';
import type { Status } from './status.ts';
import { Trace } from './trace.ts';
import { compareVersions, isNewer, minVersion, type Version, ZERO } from './version.ts';

export interface LeaderLimits extends LinkLimits {
  /** Largest number of writes that may wait for their quorum, and of linearizable reads that may wait for a majority. */
  readonly waitingWrites: number;
  /** Largest approximate size of all pending records, in bytes. */
  readonly unsettledBytes: number;
  /** How long a write waits for its quorum if its client sets no timeout. */
  readonly quorumTimeoutMs: Ms;
  /** After this time without a word from a majority, a leader takes only writes for which the cluster promises something. */
  readonly aloneMs: Ms;
  readonly tracedWrites: number;
  /** How long too few followers may be up before a write without a timeout of its own fails. */
  readonly failEarlyMs: Ms;
}

/** What the parts of a leader work with. */
interface LeaderContext extends LinkContext {
  readonly limits: LeaderLimits;
}

/** The part of both limits that is open to writes whose quorum is larger than the number of followers that are up. */
const SHORT_SHARE = 0.5;

/** What a node begins to lead with. */
export interface LeaderSettings {
  readonly nodeId: NodeId;
  readonly quorum: QuorumSetting;
  /** See `Position.kMin`; of earlier epochs. */
  readonly kMin: number;
}

/** How often the progress of all nodes is sent to a follower whose stream never pauses. */
const SEND_PEERS_MS: Ms = 500;

export class Leader implements LinkOwner {
  readonly links: readonly Link[];
  readonly pendingWrites = new PendingWrites();
  readonly trace: Trace;
  readonly epoch: number;
  isOpen = false;

  readonly #nodeId: NodeId;
  /** Holds what is durable here, and what is known of the other nodes. */
  readonly #node: Follower;
  /** The opening of the epoch: its number, and the seq of the newest record then. */
  readonly #opening: Version;
  readonly #host: Host;
  readonly #limits: LeaderLimits;
  readonly #network: Network;
  readonly #lineage: string;
  readonly #members: readonly Member[];
  readonly #followers: readonly NodeId[];
  /** When the progress of all nodes was last sent to each follower, by its index. */
  readonly #peersSentAt: Ms[] = [];
  readonly #acks: AckTracker;
  readonly #confirmations: Confirmations;
  readonly #quorum: ClusterQuorum;
  #head: Version;
  /** What the others are told when this node shuts down; null until then. */
  #leaving: Pick<LeaderHeader, 'hasLeft' | 'successor'> | null = null;
  /** The writes for the next commit. */
  #batch: PendingWrite[] = [];
  #askPrevious: string[] = [];
  readonly #reads: Reads;
  readonly #openedAt: Ms;
  /** What each follower was last in trouble for. It is forgotten when the follower gets the stream again. */
  readonly #troubles = new Map<NodeId, string>();

  /** @param node has stored the opening of the epoch */
  constructor({ nodeId, quorum, kMin }: LeaderSettings, node: Follower, context: LeaderContext) {
    const { limits, network, host } = context;
    const { hard, position } = node;
    assert(hard !== null, 'a leader has promised itself its epoch');
    const head = position.watermark;
    this.#nodeId = nodeId;
    this.#node = node;
    this.#opening = head;
    this.#limits = limits;
    this.#network = network;
    this.#host = host;
    this.#openedAt = host.now();
    this.epoch = head.epoch;
    this.#head = head;
    this.#lineage = hard.lineage;
    this.#members = node.members;
    this.#followers = node.members.map((member) => member.id).filter((id) => id !== nodeId);
    this.trace = new Trace(head, this.#followers.length, limits.tracedWrites);
    this.#confirmations = new Confirmations(this.#followers.length, limits.quorumTimeoutMs, host);
    this.#reads = new Reads(nodeId, this.#confirmations, this.pendingWrites, context);
    this.#quorum = new ClusterQuorum(quorum, () => this.#head, this.#confirmations, context);
    this.#quorum.ended(kMin, head);
    this.links = this.#followers.map((follower, index) => new Link(follower, index, this, context));
    this.#acks = new AckTracker(this.pendingWrites, this.trace, this.links, context);
  }

  get head(): Version {
    return this.#head;
  }

  /** Before the epoch is open, the records that the leader took over may be missing on a majority, so nothing is reported as committed. */
  get committedThrough(): Version {
    return this.isOpen ? this.pendingWrites.committedThrough(this.#head) : ZERO;
  }

  get quorum(): number {
    return this.#quorum.inForce;
  }

  get settledQuorum(): QuorumSetting | null {
    return this.#quorum.settled;
  }

  /** See `Position.kMin`. */
  get kMin(): number {
    return this.#quorum.kMin;
  }

  status(now: Ms): NonNullable<Status['leading']> {
    const followers = this.links.map((link) => {
      const { node, state, isUp, isBlank, watermark, inFlight, queued, answeredAt } = link;
      const silentMs = answeredAt === null ? null : now - answeredAt;
      const [lagRecords, lagMs] = [this.lagRecords(link), this.lagMs(link, now)];
      return { node, state, isUp, isBlank, watermark, inFlight, queued, silentMs, lagRecords, lagMs };
    });
    return { quorum: this.quorum, waitingWrites: this.pendingWrites.waiting, followers };
  }

  /**
   * Returns how many writes the follower lacks, or null until it has said what it holds. It is at least 1 until the follower has reached
   * the epoch, because seqs of different epochs cannot be compared.
   */
  lagRecords({ incarnation, watermark }: Link): number | null {
    if (incarnation === null) return null;
    const records = Math.max(0, this.#head.seq - watermark.seq);
    return watermark.epoch === this.epoch ? records : Math.max(1, records);
  }

  /**
   * Returns the age of the oldest write that the follower lacks. If the trace does not go back that far, it is the age of the oldest
   * write in it; before the follower has reached the epoch, it is the age of the epoch.
   */
  lagMs(link: Link, now: Ms): Ms {
    if (link.watermark.epoch !== this.epoch) return now - this.#openedAt;
    if (link.watermark.seq >= this.#head.seq) return 0;
    const admittedAt = this.trace.admittedAt(Math.max(link.watermark.seq, this.#opening.seq) + 1);
    return admittedAt === null ? now - this.#openedAt : now - admittedAt;
  }

  put(input: PutInput, now: Ms): void {
    const refusal = this.#refusal(input) ?? this.#conflict(input);
    if (refusal !== null) {
      this.#host.emit({ t: 'reply', id: input.id, result: refusal });
      return;
    }
    const quorum = input.quorum ?? this.quorum;
    const version = { epoch: this.epoch, seq: this.#head.seq + 1 };
    this.#head = version;
    const record: KvRecord = { key: input.key, value: input.value, version, need: quorum, timestampMs: input.timestampMs };
    const delays = this.#network.drawDelays(this.#followers);
    this.trace.admit(version.seq, quorum, now, delays);
    const write: PendingWrite = {
      id: input.id,
      record,
      clusterQuorum: this.#quorum.promised,
      admittedAt: now,
      floorMs: floorOf(delays, quorum),
      timeoutMs: input.timeoutMs ?? this.#limits.quorumTimeoutMs,
      mayFailEarly: input.timeoutMs === null,
      acks: new AckSet(),
      storedAt: null,
      isWaiting: true,
      existed: false,
      shortSince: null,
      settles: version.seq,
    };
    if (this.pendingWrites.admit(write)) this.#askPrevious.push(input.key);
    this.#batch.push(write);
    const isShort = this.#acks.admit(write, now);
    for (const link of this.links) {
      link.admit(record, now + (delays[link.index] as number), now);
      if (!this.#acks.areAllUp) link.probeSoon(now, isShort);
    }
  }

  /** The client of this `put` has disconnected. Its write goes on. */
  left(id: number, now: Ms): void {
    this.#acks.left(id, now);
  }

  /** Answers with the newest committed record of the key; see reads.ts. */
  read(id: number, key: string, isLinearizable: boolean): void {
    if (this.#reads.read(id, key, isLinearizable)) this.#askSoon();
  }

  get history(): OpenedEpochs {
    return this.#node.position.history;
  }

  replicate(to: Link, records: readonly KvRecord[], page: PageHeader | null): number {
    const now = this.#host.now();
    if (page === null) for (const { version } of records) this.trace.sent(version.seq, to.index, now);
    const hasPeers =
      records.length === 0 || page !== null || now >= (this.#peersSentAt[to.index] ?? Number.NEGATIVE_INFINITY) + SEND_PEERS_MS;
    if (hasPeers) this.#peersSentAt[to.index] = now;
    return this.#host.send(to.node, {
      t: 'replicate',
      ...this.#headerFor(to),
      order: this.#host.number(),
      head: this.#head,
      committedThrough: this.committedThrough,
      quorum: this.#quorum.setting,
      kMin: this.kMin,
      peers: hasPeers ? this.#node.peers : null,
      records,
      page,
      history: page !== null && to.watermark.epoch !== this.epoch ? this.history : null,
    });
  }

  install(to: Link, after: Version, rows: Rows): number {
    return this.#host.send(to.node, { t: 'install', ...this.#headerFor(to), history: this.history, after, rows });
  }

  /** Stores the writes that arrived together, and sends what may leave. */
  turn(now: Ms): void {
    this.#acks.expire(now);
    this.#confirmations.expire(now);
    const { watermark: durable } = this.#node.position;
    this.#quorum.forget(this.links.reduce((low, link) => minVersion(low, link.watermark), durable));
    if (this.#quorum.turn(now, this.#node.position.quorum)) this.#askSoon();
    this.#commit();
    for (const link of this.links) link.pump(now, this.#node.position.watermark);
  }

  /**
   * Handles the answer of a follower.
   * @returns the newer epoch that the follower has promised to another node, or null
   */
  receive(node: NodeId, request: number, message: PeerResponse, now: Ms): number | null {
    const link = this.#linkTo(node);
    if (message.t === 'replicated') this.answered(link, request, message, now);
    else if (message.t === 'installed') this.#installed(link, request, message, now);
    else if (message.t === 'refused' && message.code === 'wrong_incarnation') {
      link.reset(request, now);
      this.#acks.countLinks(now);
    } else if (message.t === 'refused' && message.code === 'stale_epoch' && message.epoch > this.epoch) {
      return message.epoch;
    } else {
      this.#failed(link, request, now);
      if (message.t === 'refused') this.#complain(node, message.code, 'follower refuses', { code: message.code, message: message.message });
    }
    return null;
  }

  /** No answer to the request will come. */
  failed(node: NodeId, request: number, reason: string, now: Ms): void {
    const link = this.#linkTo(node);
    if (link.isUp) this.#complain(node, 'down', 'link down', { reason });
    this.#failed(link, request, now);
  }

  answered(link: Link, request: number, answer: ReplicateResponse, now: Ms): void {
    const wasUp = link.isUp;
    // If it reports fewer changes than before, it learns from the next message that its data are an older copy.
    this.#node.learn(link.node, answer);
    if (link.start !== answer.start) this.#peersSentAt[link.index] = Number.NEGATIVE_INFINITY;
    const sent = link.answered(request, answer, now);
    if (!wasUp) this.#acks.countLinks(now);
    if (link.state === 'stream' && this.#troubles.delete(link.node)) this.#note('info', 'link up', { follower: link.node });
    if (answer.isCounted) this.#confirmations.confirmedBy(link.index, request);
    if (sent !== null && answer.isCounted) {
      for (const record of sent.records) this.#acks.acked(link, record, sent.page !== null, now);
      // This matters for the stream, too: a request may fail after the follower stored its records, and they are not sent again.
      if (isNewer(answer.watermark, link.ackedThrough)) this.#acks.ackedThrough(link, answer.watermark, now);
    }
  }

  /** @param answer is called once */
  setQuorum(quorum: number, isForced: boolean, answer: (result: QuorumOutcome) => void): void {
    const refusal = refuseQuorum(quorum, this.#followers.length);
    if (refusal !== null) return answer(refusal);
    this.#quorum.set(quorum, isForced, answer);
    this.#askSoon();
  }

  /** Returns the nodes that have reached this epoch, the leader included. */
  installedOn(): NodeId[] {
    const reached = this.links.filter((link) => link.isCounted && link.watermark.epoch === this.epoch);
    return [this.#nodeId, ...reached.map((link) => link.node)];
  }

  /** Says why the epoch is not open, for people. */
  get waitingFor(): string {
    const reached = new Set(this.installedOn());
    const missing = this.#members.filter(({ id }) => !reached.has(id)).map(({ id }) => id);
    return `${reached.size} of ${this.#members.length} nodes reached epoch ${this.epoch}, a majority must; missing: ${missing.join(', ')}`;
  }

  /** Returns true if this node shuts down and has told the others to look for another leader. */
  get hasLeft(): boolean {
    return this.#leaving !== null;
  }

  /** Returns the node that was named to lead next; null if none was. */
  get successor(): NodeId | null {
    return this.#leaving?.successor ?? null;
  }

  /** Returns true if others may look for another leader. */
  get isMissed(): boolean {
    return this.hasLeft || this.#isAlone;
  }

  /**
   * Returns true if a majority, this node included, has not been in touch for a
   * while. Another node may lead then. Blank nodes do not count.
   */
  get #isAlone(): boolean {
    const since = this.#host.now() - this.#limits.aloneMs;
    // At first it has the promises of a majority.
    if (this.#openedAt > since) return false;
    const heard = this.links.filter(({ heardAt }) => heardAt !== null && heardAt >= since).length;
    return 1 + heard < majorityOf(this.links.length + 1);
  }

  /**
   * This node shuts down. When its clients are answered, it names the follower that is to lead next, and returns true once.
   * What that one lacks it gets from the others and from this node, so that no slow follower has to be waited for.
   * @param isLate true if the clients have had enough time
   */
  leaves(isLate: boolean): boolean {
    if (this.hasLeft || !this.isOpen || (this.pendingWrites.waiting > 0 && !isLate)) return false;
    const able = this.links.filter(({ isUp, isCounted }) => isUp && isCounted);
    const [next] = able.sort((a, b) => compareVersions(b.watermark, a.watermark) || (b.answeredAt ?? 0) - (a.answeredAt ?? 0));
    this.#leaving = { hasLeft: true, ...(next !== undefined && { successor: next.node }) };
    this.#note('info', 'hands over', { epoch: this.epoch, to: next?.node ?? null });
    this.#askSoon();
    return true;
  }

  /** Returns true if enough nodes are there to find another leader. */
  get canBeReplaced(): boolean {
    return !this.#acks.isShort(majorityOf(this.links.length + 1) - 1);
  }

  /**
   * Returns true if a majority responds, this node included, but too few of them
   * have data. Without a majority, a new epoch could not be opened.
   */
  get lacksHolders(): boolean {
    const there = this.links.filter(({ isUp }) => isUp);
    const holders = there.filter(({ isBlank }) => !isBlank);
    const majority = majorityOf(this.links.length + 1);
    return 1 + there.length >= majority && 1 + holders.length < majority;
  }

  /** The node does not lead any more. Waiting clients are told that the outcome of their writes is unknown. */
  stop(message: string): void {
    this.#acks.stop(message);
    this.#reads.stop(message);
    this.#quorum.stop(message);
  }

  /** Returns when the next record of a stream has to be sent. */
  dueAt(): Ms {
    let at = Number.POSITIVE_INFINITY;
    for (const link of this.links) at = Math.min(at, link.dueAt());
    return at;
  }

  /** Returns when `turn` has something else to do. */
  wakeAt(now: Ms): Ms {
    let at = Math.min(this.#acks.nextAt, this.#confirmations.deadlineAt, this.#quorum.deadlineAt);
    for (const link of this.links) at = Math.min(at, link.wakeAt(now));
    return at;
  }

  /** Sends a request to every follower soon, because an answer is needed. */
  #askSoon(): void {
    for (const link of this.links) link.askSoon();
  }

  #headerFor({ incarnation, start }: Link): LeaderHeader {
    const { epoch } = this;
    const state = { ...this.#leaving, ...(this.#isAlone && { isAlone: true }) };
    return { from: this.#nodeId, lineage: this.#lineage, epoch, incarnation, start, members: this.#members, ...state };
  }

  #refusal(input: PutInput): WriteFailure | null {
    const refusal = input.quorum === null ? null : refuseQuorum(input.quorum, this.#followers.length);
    if (refusal !== null) return refusal;
    // With two nodes, the other one is not a majority and cannot lead.
    if (input.quorum !== null && input.quorum < this.quorum && this.links.length > 1 && this.#isAlone) {
      const silentMs = Math.round(this.#limits.aloneMs);
      const danger = `a majority has not answered ${this.#nodeId} for ${silentMs} ms, so that another node may lead`;
      const message = `${danger}: a write needs the cluster's quorum of ${this.quorum} now, not ${input.quorum}`;
      return { ok: false, code: 'not_open', message, detail: { waiting_for: 'a majority' } };
    }
    // Writes that cannot reach their quorum must not shut out those with a smaller one.
    const share = this.#acks.isShort(input.quorum ?? this.quorum) ? SHORT_SHARE : 1;
    const { waiting, bytes } = this.pendingWrites;
    if (waiting < this.#limits.waitingWrites * share && bytes < this.#limits.unsettledBytes * share) return null;
    const message = `${waiting} writes (${bytes} bytes) wait for their quorum already; try again later, or lower the quorum`;
    return { ok: false, code: 'overloaded', message, detail: { waiting_writes: waiting, bytes } };
  }

  /** A write that waits for its quorum counts, too: else two clients that expect the same version could both succeed. */
  #conflict({ key, ifVersion }: PutInput): WriteFailure | null {
    if (!ifVersion) return null;
    const newest = this.pendingWrites.newest(key) ?? this.#host.get(key);
    const version = newest === null || newest.value === null ? ZERO : newest.version;
    if (compareVersions(version, ifVersion) === 0) return null;
    const isPending = newest !== null && this.pendingWrites.get(newest.version.seq) !== undefined;
    return refusalOfVersion({ key, ifVersion }, version, isPending);
  }

  #commit(): void {
    if (!this.#host.isStoreFree()) return;
    const { position, peers } = this.#node;
    const { kMin, setting: quorum } = this.#quorum;
    if (this.#batch.length === 0 && position.kMin === kMin && position.quorum === quorum) return;
    const writes = this.#batch;
    const records = writes.map((write) => write.record);
    const changes = position.changes + 1;
    // The batch has every write up to the head that the store lacks.
    const moved = { ...position, watermark: this.#head, cursor: this.#head, quorum, kMin, changes, peers };
    this.#host.persist({ records, position: moved, previousOf: this.#askPrevious }, (previous) => this.#persisted(writes, previous));
    this.#batch = [];
    this.#askPrevious = [];
  }

  #persisted(writes: readonly PendingWrite[], previous: Rows): void {
    const now = this.#host.now();
    for (const write of writes) {
      this.trace.stored(write.record.version.seq, now);
      this.pendingWrites.stored(write, previous.get(write.record.key), now);
    }
    for (const write of writes) if (this.pendingWrites.get(write.record.version.seq) === write) this.#acks.settleIfCommitted(write, now);
  }

  #linkTo(node: NodeId): Link {
    const link = this.links.find((each) => each.node === node);
    assert(link !== undefined, `${node} is a follower of this lineage`);
    return link;
  }

  #installed(link: Link, request: number, answer: InstallResponse, now: Ms): void {
    const wasUp = link.isUp;
    link.installed(request, answer, now);
    if (!wasUp) this.#acks.countLinks(now);
  }

  #failed(link: Link, request: number, now: Ms): void {
    link.failed(request, now);
    this.#acks.countLinks(now);
  }

  /**
   * Notes a trouble with a follower when it begins, or becomes another. Requests to a follower in trouble are repeated many times a second.
   */
  #complain(follower: NodeId, trouble: string, event: string, data: Readonly<Record<string, unknown>>): void {
    if (this.#troubles.get(follower) === trouble) return;
    this.#troubles.set(follower, trouble);
    this.#note('warn', event, { follower, ...data });
  }

  #note(level: 'info' | 'warn', event: string, data: Readonly<Record<string, unknown>>): void {
    this.#host.emit({ t: 'note', level, event, data });
  }
}
