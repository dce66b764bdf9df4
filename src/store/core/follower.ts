/**
 * The part of a node that follows a leader. It owns the durable state: the hard state (epoch and vote, which is called a promise) and the
 * position (how far the data go).
 *
 * Requests of leaders and candidates wait in one queue, so that a promise is never made while records are being stored. promise.ts
 * decides what to do with a request. Records that arrive while a commit is running are stored together in the next one, in one
 * transaction with the position that describes them. A request gets its response when everything in it is durable.
 */
import { assert } from '../../lib/assert.ts';
import { ContactMeter } from './contact-meter.ts';
import { LeaderInfo, type Promised } from './leader-info.ts';
import type {
  Commit,
  Host,
  InstallRequest,
  NodePosition,
  PeerResponse,
  ReplicateRequest,
  ReplicateResponse,
  Rows,
  RowsRequest,
} from './message.ts';
import { decideOnRequest, hasLostWrites, isCurrent, isUnderPromise, refuse, type SerialRequest, type StoredState } from './promise.ts';
import {
  EMPTY_POSITION,
  type HardState,
  hasSameEpochAndQuorums,
  type KvRecord,
  learnProgress,
  type Member,
  type Position,
  type Progress,
  type ProgressTable,
  type RunningIdentity,
} from './record.ts';
import { Recovery } from './recovery.ts';
import { fateOf, MAX_VERSION, Rollback, type SuspectPage } from './rollback.ts';
import { formatVersion, isNewer, maxVersion, type Version } from './version.ts';
import { Watermark } from './watermark.ts';

/** Stands for an earlier start of this node. No process has this number. */
const EARLIER_START = Number.MAX_SAFE_INTEGER;

export class Follower {
  /** The durable hard state; null if the node never had one, or lost it. */
  hard: HardState | null;
  /** The durable position. It moves with every commit that has one, also while this node leads. */
  position: Position;
  /** No row of the store is newer than this, those of the running commit included. */
  newest: Version;
  readonly leaderInfo = new LeaderInfo();
  readonly contact = new ContactMeter();
  /** The progress of all nodes, as the leader last reported it, or as they reported it while this node led. */
  readonly #peers: Map<string, Progress>;
  /** An immutable copy of `#peers`, which is made on demand; null after a change. */
  #peersSnapshot: ProgressTable | null = null;

  readonly #self: RunningIdentity;
  readonly #configuredMembers: readonly Member[];
  /** Caches `members` for one hard state. */
  #members: { readonly of: HardState | null; readonly list: readonly Member[] };
  readonly #host: Host;
  readonly #requests: RequestQueue;
  readonly #rollback: Rollback;
  /** How far the data go with the newest commit, which may still be running. */
  #watermark: Watermark;
  /** The requests whose records are being stored. They get a response when everything that the response reports is durable. */
  #storing: readonly number[] = [];
  #hasStoreFailed = false;
  /** The head of the first leader since this start; null before. This node cannot have acked a newer write before the start. */
  #firstHead: Version | null = null;
  #recovery: Recovery | null = null;
  /** The stored position, from the moment in which this node finds itself blank until the next commit replaces it. */
  #leftover: Position | null = null;
  /** The hard state that this node has discarded because it is outdated. Its file still has it. */
  #discardedHard: HardState | null = null;

  /** @param configured the nodes that this start's environment names */
  constructor(self: RunningIdentity, configured: readonly Member[], stored: StoredState, host: Host) {
    const { hard, head, markedChanges = 0 } = stored;
    // Data without a hard state do not count. The number of changes stays, so that the node does not take part in a first start.
    const position = hard === null ? { ...EMPTY_POSITION, changes: stored.position.changes } : stored.position;
    if (hard === null && stored.position.changes > 0) this.#leftover = stored.position;
    this.#self = self;
    this.#configuredMembers = configured;
    this.#members = { of: null, list: configured };
    this.#host = host;
    this.hard = hard;
    this.position = position;
    this.newest = head;
    this.#peers = new Map(position.peers);
    // The node reports its own loss as another node would, so that one rule detects both.
    if (hard !== null && markedChanges > position.changes)
      this.recordProgress(self.nodeId, { incarnation: self.incarnation, start: EARLIER_START, changes: markedChanges });
    this.#requests = new RequestQueue(host);
    this.#rollback = new Rollback(host);
    this.#watermark = new Watermark(this.position, hard?.promisedEpoch ?? 0);
  }

  /** Returns the name by which the other nodes know this one. */
  get nodeId(): string {
    return this.#self.nodeId;
  }

  /** Returns true for a node that lost its hard state and has not recovered. Its votes and acks do not count. */
  get isBlank(): boolean {
    return this.hard === null || this.hard.blank;
  }

  /** Returns the epoch that a blank node had reached with the rows that it still has; 0 if there is none, or the node is not blank. */
  get leftoverEpoch(): number {
    return this.isBlank ? (this.#leftover ?? this.position).watermark.epoch : 0;
  }

  /** Returns the nodes that the data name, but the environment does not. Only the hard state has their addresses. */
  get unknownNodes(): readonly string[] {
    if (this.storedHard !== null || this.#leftover === null) return [];
    const named = new Set([...this.#leftover.peers.keys(), ...this.#leftover.history.map(({ leader }) => leader)]);
    return [...named].filter((node) => !this.members.some(({ id }) => id === node)).sort();
  }

  /** Returns true if this node's own records show that it has lost stored writes. */
  get isOutdated(): boolean {
    return hasLostWrites(this.#progress, this.#peers.get(this.nodeId));
  }

  /** Returns the hard state that the file has, even if it no longer counts. */
  get storedHard(): HardState | null {
    return this.hard ?? this.#discardedHard;
  }

  get #progress(): Progress {
    return { incarnation: this.#self.incarnation, start: this.#self.start, changes: this.position.changes };
  }

  /**
   * Returns every node of the cluster. The first start of the cluster fixes the ids. An address comes from the
   * environment of this start, if that names the node, because a node may have moved since its address was stored.
   */
  get members(): readonly Member[] {
    const hard = this.storedHard;
    if (hard !== null && hard !== this.#members.of)
      this.#members = {
        of: hard,
        list: hard.members.map((stored) => this.#configuredMembers.find(({ id }) => id === stored.id) ?? stored),
      };
    return hard === null ? this.#configuredMembers : this.#members.list;
  }

  get peers(): ProgressTable {
    this.#peersSnapshot ??= new Map(this.#peers);
    return this.#peersSnapshot;
  }

  recordProgress(node: string, progress: Progress): void {
    learnProgress(this.#peers, node, progress);
    this.#peersSnapshot = null;
  }

  get recovery(): Recovery | null {
    return this.#recovery;
  }

  /** Returns the position of this node. Only durable data count, because a candidate will rely on them. */
  nodePosition(): NodePosition {
    const { hard, peers, leftoverEpoch } = this;
    const { watermark, quorum, changes } = this.position;
    const { kMin } = this.#leftover ?? this.position;
    const { nodeId, incarnation, start } = this.#self;
    return {
      t: 'position',
      node: nodeId,
      incarnation,
      start,
      lineage: hard?.lineage ?? null,
      isBlank: this.isBlank,
      ...(leftoverEpoch > 0 && { leftoverEpoch }),
      promisedEpoch: this.storedHard?.promisedEpoch ?? this.newest.epoch,
      promisedTo: hard?.promisedTo ?? null,
      watermark,
      quorum,
      kMin,
      ledEpoch: this.#hasLed ? watermark.epoch : 0,
      hasCaughtUp: this.#firstHead !== null && !isNewer(this.#firstHead, watermark),
      changes,
      peers,
    };
  }

  /** True if this node was the leader of the epoch that it has reached, and still holds everything that it wrote. */
  get #hasLed(): boolean {
    const { watermark, movedInEpoch, history } = this.position;
    const epochStart = history.at(-1);
    const wasLeader = epochStart !== undefined && epochStart.leader === this.#self.nodeId && epochStart.epoch === watermark.epoch;
    // If no later leader has moved the position, the store is as complete as when this node led.
    return wasLeader && epochStart.epoch === movedInEpoch;
  }

  /** Returns true if a failover may have discarded this version, so that it never arrives here. */
  isLeftBehind(version: Version): boolean {
    const { watermark, history } = this.position;
    return !isNewer(version, watermark) && fateOf(version, watermark.epoch, history) !== 'kept';
  }

  request(id: number, message: SerialRequest): void {
    this.#requests.push({ id, message });
  }

  /** Handles the queued requests, until one of them needs the store. */
  turn(): void {
    for (let next = this.#requests.first; next !== undefined; next = this.#requests.first) {
      if (!this.#host.isStoreFree()) return;
      this.#handle(next);
    }
  }

  /**
   * Stores what this node writes as a leader: the start of its epoch, and then its writes. A commit may end after the leadership, and
   * the store then holds writes that the next lineage may not have; see rollback.ts.
   */
  persist(commit: Commit, then: (previous: Rows) => void): void {
    const { position = this.position } = commit;
    this.newest = maxVersion(this.newest, position.watermark);
    this.#host.persist(commit, (previous) => {
      this.#moveTo(position);
      this.#firstHead ??= position.watermark;
      this.recordProgress(this.#self.nodeId, { ...this.#self, changes: position.changes });
      then(previous);
    });
  }

  /** The store has failed. Every waiting request is refused at once, because nothing will be durable here any more. */
  storageFailed(why: string): void {
    const waiting = [...this.#storing, ...this.#requests.waiting];
    this.#storing = [];
    this.#hasStoreFailed = true;
    for (const id of waiting) this.#requests.respond(id, refuse(this, 'storage_failed', why));
  }

  /** The hard state is durable. A node that has one needs no recovery, so the deferred request is handled next. */
  hardStateSaved(state: HardState): void {
    this.hard = state;
    this.#recovery = null;
    if (!state.blank && this.#leftover !== null) {
      // An operator has forced this node to lead with what it has left.
      this.#moveTo(this.#leftover);
      this.#leftover = null;
    }
    this.#requests.requeueDeferred();
  }

  /** A blank node has learned what was promised. It stays blank until it has reached an epoch. */
  recover(state: HardState): void {
    this.#saveHardState(state);
  }

  #handle({ id, message }: QueuedRequest): void {
    this.#detectLostWrites(message);
    const decision = decideOnRequest(message, this.#self, this);
    if (decision === 'report position') return this.#requests.respond(id, this.nodePosition());
    if (decision === 'report start') return this.#requests.respond(id, { ...this.#replicateResponse(), isCounted: false });
    if (decision !== 'take' && decision !== 'blank') {
      if (decision.t === 'promise') this.#saveHardState(decision.state);
      else this.#requests.respond(id, decision);
      return;
    }
    assert(message.t !== 'vote', 'a vote is promised, refused or answered');
    if (message.t === 'rows') this.#sendRows(id, message);
    else if (this.hard === null) this.#handleWhileBlank(id, message);
    else if (message.t === 'install') this.#install(id, message);
    else this.#storeRecords(this.hard);
  }

  /** Detects lost writes: this node or the sender has recorded more changes of this node than it holds. The node then becomes blank. */
  #detectLostWrites(message: SerialRequest): void {
    const { hard, nodeId } = this;
    if (hard?.lineage !== message.lineage || !isCurrent(message, this.#self, hard)) return;
    const held = this.#progress;
    const own = this.#peers.get(nodeId);
    const reported = 'peers' in message ? message.peers?.get(nodeId) : undefined;
    const recordedChanges = Math.max(hasLostWrites(held, own) ? own.changes : 0, hasLostWrites(held, reported) ? reported.changes : 0);
    if (recordedChanges === 0) return;
    const data = { changes: held.changes, expected: recordedChanges, told_by: hasLostWrites(held, reported) ? message.from : nodeId };
    this.#host.emit({ t: 'note', level: 'warn', event: 'stored writes were lost', data });
    this.#discardedHard = hard;
    this.hard = null;
    this.#leftover ??= this.position;
    // The number must be higher than the remembered one, or the same difference would be found again.
    this.#moveTo({ ...EMPTY_POSITION, changes: recordedChanges + 1 });
  }

  /** Reads a page of this node's rows for a candidate. */
  #sendRows(id: number, { since, limit, maxBytes }: RowsRequest): void {
    const { rows, ...page } = this.#host.scan({ since, until: MAX_VERSION, limit, maxBytes });
    this.#requests.respond(id, { t: 'rows', page, rows, start: this.#self.start });
  }

  /** A blank node stores nothing until it has recovered its promise. It only responds to probes and heartbeats. */
  #handleWhileBlank(id: number, message: ReplicateRequest | InstallRequest): void {
    // The first leader that contacts this node may belong to another cluster. Until a node of its lineage responds, the next leader
    // replaces it.
    if (this.#recovery === null || (this.#recovery.lineage !== message.lineage && !this.#recovery.hasResponses))
      this.#recovery = new Recovery(this.#self, message, this.#host);
    if (this.#recovery.lineage === message.lineage) this.#recovery.onLeaderContact(message);
    if (message.t === 'replicate' && message.records.length === 0 && message.page === null)
      return this.#requests.respond(id, this.#replicateResponse());
    // The leader has given up on the previously deferred request, because it sends one page at a time.
    const before = this.#requests.deferFirst();
    const why = `${this.#self.nodeId} is blank and still asks what it had promised`;
    if (before !== null) this.#requests.respond(before, refuse(this, 'not_in_epoch', why));
  }

  /** Stores the records of all requests at the front of the queue that need no new promise. */
  #storeRecords(hard: HardState): void {
    const records: KvRecord[] = [];
    const requests: number[] = [];
    const before = this.position;
    let promised: Promised = { quorum: before.quorum, kMin: before.kMin };
    for (let next = this.#requests.first; next !== undefined; next = this.#requests.first) {
      const { id, message } = next;
      if (!isUnderPromise(message, this.#self, hard)) break;
      this.#requests.shift();
      requests.push(id);
      this.#firstHead ??= message.head;
      this.contact.onRequest(message.head, before.watermark, this.#host.now());
      promised = this.leaderInfo.update(message, promised, before.watermark);
      for (const [node, progress] of message.peers ?? []) this.recordProgress(node, progress);
      if (message.history !== null) this.#watermark.hears(message.history);
      for (const record of message.records) {
        this.newest = maxVersion(this.newest, record.version);
        if (!this.#watermark.covers(record.version)) records.push(record);
      }
      if (message.page !== null) this.#watermark.page(message.page);
      else for (const record of message.records) this.#watermark.stream(record.version);
    }
    const { hasReachedEpoch } = this.#watermark;
    const position = { ...before, ...this.#watermark.position(), ...promised };
    this.#storing = requests;
    // A blank node that has reached the epoch needs a commit even if nothing else has changed.
    if (records.length === 0 && isSamePosition(position, before) && !(hard.blank && hasReachedEpoch)) return this.#respondToStored();
    if (records.length > 0) this.#rollback.forget();
    const isChange = records.length > 0 || !hasSameEpochAndQuorums(position, before);
    this.#commit({ records }, position, isChange, (durable) => {
      this.position = durable;
      // Save `blank: false` before the response reports it.
      if (hard.blank && hasReachedEpoch) this.#saveHardState({ ...hard, blank: false });
      else this.#respondToStored();
    });
  }

  /** Rolls back the rows that the leader has replaced, and responds with the next rows that may differ; see rollback.ts. */
  #install(id: number, message: InstallRequest): void {
    if (this.#watermark.hasReachedEpoch) return this.#respondToInstall(id, { suspects: [], checkedTo: message.after });
    const rollback = this.#rollback.begin(message, this.position);
    if (rollback === null) return this.#respondToInstall(id, this.#rollback.nextSuspects(message));
    const { replacements, position } = rollback;
    this.#commit({ records: [], replacements }, position, true, (durable) => {
      this.#moveTo(durable);
      this.#respondToInstall(id, this.#rollback.nextSuspects(message));
    });
    for (const { key, rolledBack, record, mayLoseAcknowledged } of replacements) {
      const versions = { rolled_back: formatVersion(rolledBack.version), instead: record && formatVersion(record.version) };
      const data = { key, ...versions, ...(mayLoseAcknowledged && { may_lose_acknowledged: true }) };
      this.#host.emit({ t: 'note', level: 'warn', event: 'rolled back', data });
    }
  }

  #respondToInstall(id: number, suspects: SuspectPage): void {
    this.#requests.respond(id, { t: 'installed', answer: this.#replicateResponse(), ...suspects });
  }

  /** @param isChange true if rows, the epoch or a quorum change */
  #commit(rows: Pick<Commit, 'records' | 'replacements'>, moved: Position, isChange: boolean, then: (durable: Position) => void): void {
    const position = { ...moved, changes: moved.changes + (isChange ? 1 : 0), peers: this.peers };
    this.#leftover = null;
    this.#host.persist({ position, ...rows }, () => {
      if (!this.#hasStoreFailed) then(position);
    });
  }

  #saveHardState(state: HardState): void {
    this.#host.saveHard(state, () => {
      // The promise is also new if only the leader is another: this node had promised the epoch to a candidate that lost.
      const isNewEpoch = state.promisedEpoch !== this.hard?.promisedEpoch || state.promisedTo !== this.hard.promisedTo;
      this.hardStateSaved(state);
      if (isNewEpoch) {
        this.#watermark.enterEpoch(state.promisedEpoch);
        this.leaderInfo.enterEpoch();
        this.contact.reset();
      }
      this.#respondToStored();
    });
  }

  /**
   * Sets a position that does not come from a leader's records: after a rollback, a loss of data, or a commit of this node as the leader.
   */
  #moveTo(position: Position): void {
    this.position = position;
    this.leaderInfo.forgetCommitted();
    this.#watermark = new Watermark(position, this.hard?.promisedEpoch ?? 0);
  }

  #respondToStored(): void {
    const requests = this.#storing;
    this.#storing = [];
    if (requests.length === 0) return;
    const response = this.#replicateResponse();
    for (const id of requests) this.#requests.respond(id, response);
  }

  /** Returns the response to the leader. It reports only durable data, because the leader counts them as acked. */
  #replicateResponse(): ReplicateResponse {
    const { isBlank } = this;
    const { watermark, cursor, movedInEpoch, changes } = this.position;
    const { incarnation, start } = this.#self;
    return {
      t: 'replicated',
      incarnation,
      start,
      watermark,
      cursor,
      movedInEpoch,
      isBlank,
      isCounted: !isBlank && watermark.epoch === this.hard?.promisedEpoch,
      newest: this.newest,
      changes,
    };
  }
}

/** Returns true if `a` has not advanced beyond `b`, so that it needs no commit. */
function isSamePosition(a: Position, b: Position): boolean {
  return (
    hasSameEpochAndQuorums(a, b) &&
    a.movedInEpoch === b.movedInEpoch &&
    !isNewer(a.watermark, b.watermark) &&
    formatVersion(a.cursor) === formatVersion(b.cursor)
  );
}

interface QueuedRequest {
  readonly id: number;
  readonly message: SerialRequest;
}

/** Requests of other nodes that wait to be handled, in the order of their arrival. Each gets one response. */
class RequestQueue {
  readonly #host: Host;
  readonly #queue: QueuedRequest[] = [];
  /** A request that waits for the recovery of a blank node. If it stayed in the queue, the vote of a bootstrap would wait behind it forever. */
  #deferred: QueuedRequest | null = null;

  constructor(host: Host) {
    this.#host = host;
  }

  get first(): QueuedRequest | undefined {
    return this.#queue[0];
  }

  /** Returns the ids of the requests that have no response yet. */
  get waiting(): readonly number[] {
    const ids = this.#queue.map(({ id }) => id);
    return this.#deferred === null ? ids : [...ids, this.#deferred.id];
  }

  push(request: QueuedRequest): void {
    this.#queue.push(request);
  }

  /** Takes the first request out of the queue. The caller must respond to it later. */
  shift(): void {
    this.#queue.shift();
  }

  /** Defers the first request. Returns the id of the previously deferred one, to which the caller must respond. */
  deferFirst(): number | null {
    const before = this.#deferred;
    this.#deferred = this.#queue.shift() ?? null;
    return before?.id ?? null;
  }

  /** Moves the deferred request to the front of the queue. */
  requeueDeferred(): void {
    if (this.#deferred !== null) this.#queue.unshift(this.#deferred);
    this.#deferred = null;
  }

  respond(id: number, message: PeerResponse): void {
    const at = this.#queue.findIndex((queued) => queued.id === id);
    if (at !== -1) this.#queue.splice(at, 1);
    if (this.#deferred?.id === id) this.#deferred = null;
    this.#host.emit({ t: 'respond', id, message });
  }
}
