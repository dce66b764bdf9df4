/**
 * A discrete-event simulation of a cluster: messages, disk commits and client writes are scheduled in virtual time. The actions of a user are
 * `PageAction`s, as on the dashboard.
 *
 * `core` has the nodes, each with the real replication protocol (stepped-cluster.ts). This file schedules the completion of their effects.
 * A node's *candidacy* is the result of a dry run of its promotion.
 *
 * Invariant: the settings, and the actions with their times, decide everything. So any moment of the past can be computed again
 * (session.ts).
 */

import { nodesOf, type PageAction } from '../../../cluster/model/action.ts';
import { conditionOf, type NodeCandidacy, refinePlans, stateName } from '../../../cluster/model/diagnosis.ts';
import { EventQueue } from '../../../cluster/simulation/event-queue.ts';
import {
  CoreCluster,
  type CoreClusterOptions,
  type CoreNode,
  processOf,
  type VirtualMessage,
} from '../../../cluster/simulation/stepped-cluster.ts';
import { unreachable } from '../../../lib/assert.ts';
import { type Distribution, quantileOf } from '../../../lib/distribution.ts';
import { formatAdvice } from '../../../lib/next-step-text.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Effect, Input, NodeId, WriteFailure } from '../../../store/core/message.ts';
import type { LinkSetting } from '../../../store/core/network.ts';
import type { KvRecord } from '../../../store/core/record.ts';
import { formatVersion, isNewer, type Version, ZERO } from '../../../store/core/version.ts';
import type { ShownRefusal } from '../model/dashboard-protocol.ts';
import { namedNodes } from '../model/named-nodes.ts';
import type { OwnWriteReport } from '../model/write-endings.ts';

/** What a simulated cluster begins with. */
export interface Simulation extends Required<Omit<CoreClusterOptions, 'limits'>> {
  /** Writes per second that clients send. */
  readonly rate: number;
}

/** What became of an action. With `ok: false` the error has a code of src/lib/errors.ts, and a sentence. */
export type ActionOutcome =
  | { readonly ok: true; readonly version: string | null; readonly written?: Pick<SimulatedWrite, 'key' | 'value'> }
  | { readonly ok: false; readonly error: string; readonly message: string };

/** The value of a key in the store of a node; null if the node does not have the key. */
export interface StoredValue {
  readonly node: NodeId;
  readonly value: string | null;
}

/** The result of a read at one node. */
export interface NodeRead extends StoredValue {
  readonly atMs: Ms;
  readonly key: string;
  /** What the leader had stored at the same moment; null without a leader. */
  readonly leader: StoredValue | null;
  /** The value of the last acknowledged write. */
  readonly acknowledged: string;
  /** True if the node has neither that write nor a newer one. */
  readonly isStale: boolean;
}

/** The one-way latency of a message, and the duration of a commit. Both are typical of processes on one machine. */
const MESSAGE_MS: Ms = 0.25;
const COMMIT_MS: Ms = 0.5;
const CALL_TIMEOUT_MS: Ms = 5_000;
/** How long a client waits for a response, and an operator for a promotion. */
const CLIENT_TIMEOUT_MS: Ms = 10_000;
/** How often the nodes are asked who could lead, while there is no leader. */
export const ASK_MS: Ms = 500;
/** How often an observer polls the nodes, as the dashboard does. */
const POLL_MS: Ms = 250;
const NO_DELAY: Distribution = { kind: 'constant', value: 0 };
const UNKNOWN_OUTCOME = 'the write may still be committed';
const KEYS = ['a', 'b', 'c', 'd', 'e'];
/** Minimum number of recent acknowledged writes that are kept, to detect which of them a new leader lacks. */
const RECENT_WRITES = 2_000;

/** An action on a single node. */
type NodeAction = Exclude<PageAction, { readonly kind: 'write' | 'rate' | 'quorum' | 'network' }>;

/** A write whose client still waits for the response. `at` is the node to which it was sent. */
interface SimulatedWrite {
  readonly atMs: Ms;
  readonly at: CoreNode;
  readonly key: string;
  readonly value: string;
  readonly isSingle: boolean;
  /** Null until its leader begins to store it. */
  version: string | null;
  readonly done: (outcome: ActionOutcome) => void;
}

interface ClientWrite {
  readonly key: string;
  readonly version: Version;
}

export class TimedCluster {
  readonly core: CoreCluster;
  rate: number;
  /** By node id: the result of the latest dry run of a promotion, while there is no leader. */
  readonly candidacies = new Map<NodeId, NodeCandidacy>();
  /** The acknowledged writes that were lost in all changes of the leader so far. */
  readonly lost: ClientWrite[] = [];
  /** How many entries `lost` had before the present leader opened. The later entries were lost in the last change of the leader. */
  lostBefore = 0;
  /** Writes that no leader accepted, or that got no response. The code that shows them empties this list. */
  refused: ShownRefusal[] = [];
  /** The result of the last action if that was a read; otherwise null. */
  reading: NodeRead | null = null;
  /** Called when an observer polls: regularly, and after a leader has opened, before it has stored a write. */
  onPoll: () => void = () => undefined;
  /** Called when a client is told that its write is stored. */
  onAcknowledged: (write: ClientWrite) => void = () => undefined;
  /** Called for each write that has a version: when it gets the version, and at the response. */
  onReport: (report: OwnWriteReport) => void = () => undefined;
  readonly #schedule = new EventQueue();
  readonly #delays: Map<NodeId, Distribution>;
  readonly #cut = new Set<NodeId>();
  readonly #writes = new Map<number, SimulatedWrite>();
  /** The same writes by their values, until they have a version. */
  readonly #unversioned = new Map<string | null, SimulatedWrite>();
  readonly #operations = new Map<number, (result: { readonly ok: true } | WriteFailure) => void>();
  /** `isLate`: a later leader had opened before, and has failed. */
  #acknowledged: (ClientWrite & { readonly isLate: boolean })[] = [];
  /** The epoch of the last leader that has opened. */
  #openedEpoch = 0;
  /** The acknowledged write with the highest version. */
  #lastAcknowledged: (ClientWrite & { readonly value: string }) | null = null;
  #lastLeader: CoreNode;
  #lastId = 0;
  #lastValue = 0;
  /** Incremented at each change of `rate`, which cancels the writes that were scheduled at the previous rate. */
  #rateGeneration = 0;

  constructor({ followers, quorum, delays, failoverMs, rate, seed }: Simulation) {
    this.core = new CoreCluster({ followers, quorum, delays, seed, failoverMs });
    this.#delays = new Map(this.core.nodes.map(({ id }) => [id, delays.perNode.get(id) ?? delays.all ?? NO_DELAY]));
    this.#lastLeader = this.core.node('n1');
    this.core.watchers.push((node, effect, message) => this.#onEffect(node, effect, message));
    for (const node of this.core.nodes) this.core.drive(node);
    this.rate = 0;
    this.#setRate(rate);
    this.#pollCandidacies();
    this.#schedulePoll();
  }

  get now(): Ms {
    return this.core.now;
  }

  /** The node that takes writes, as clients know it; null if none does. */
  get leader(): CoreNode | null {
    const open = this.core.nodes.filter((node) => node.isRunning && node.paused === null && node.replica.leader?.isOpen);
    let newest: CoreNode | null = null;
    for (const node of open) {
      if (newest === null || node.replica.epoch >= newest.replica.epoch) newest = node;
    }
    return newest;
  }

  /** The 99.9th percentile counts as the maximum, because a delay may have no upper limit. */
  get longestDelayMs(): Ms {
    return Math.max(...[...this.#delays.values()].map((delay) => quantileOf(delay, 0.999)));
  }

  get lastLeader(): CoreNode {
    return this.#lastLeader;
  }

  advanceTo(until: Ms): void {
    while (this.next(until) !== null);
    this.core.now = Math.max(this.core.now, until);
  }

  /** Runs the next event if it is due by `until`, else returns null. `message` is true if the event delivered a message. */
  next(until: Ms): { readonly message: boolean } | null {
    const at = this.#schedule.nextAt;
    // There are two sources of events: the timers of the nodes (`tick`) and the schedule. At equal times, a timer comes first.
    if (this.core.tick(Math.min(at, until))) return { message: false };
    if (at > until) return null;
    this.core.now = at;
    const before = this.core.pool.length;
    this.#schedule.next();
    // The pool has the messages under way, and a delivery removes one from it.
    return { message: this.core.pool.length < before };
  }

  /** Starts an action. `done` is called when it has ended, which may be only after virtual time has advanced. */
  act(action: PageAction, done: (outcome: ActionOutcome) => void): void {
    this.reading = null;
    this.#execute(action, done);
    if (this.leader !== null || action.kind === 'read') return;
    // There is no leader, and the action may have changed which nodes could lead, so the dry runs are repeated at once.
    this.candidacies.clear();
    this.#dryRunPromotions();
  }

  /** True while there is no leader, and a node has not said yet whether it could lead. */
  get isAsking(): boolean {
    return this.leader === null && this.core.nodes.some((node) => node.isRunning && node.paused === null && !this.candidacies.has(node.id));
  }

  #execute(action: PageAction, done: (outcome: ActionOutcome) => void): void {
    const { nodes } = this.core;
    const refuse = (message: string) => done({ ok: false, error: 'usage', message });
    const succeed = () => done({ ok: true, version: null });
    const ids = nodes.map(({ id }) => id);
    const unknown = namedNodes(action).find((id) => !ids.includes(id));
    if (unknown !== undefined) return refuse(`expected one of ${ids.join(', ')}, got ${JSON.stringify(unknown)}`);
    switch (action.kind) {
      case 'write':
        return this.#write(true, done);
      case 'rate':
        this.#setRate(action.rate);
        return succeed();
      case 'quorum': {
        const { leader } = this;
        if (leader === null) return refuse('the quorum cannot be changed without a leader: promote or restart a node first');
        return this.#startOperation(leader, (id) => ({ t: 'setQuorum', id, quorum: action.quorum, isForced: false }), done);
      }
      case 'network': {
        const { nodes: selected, delay } = action.change;
        const changed = nodes.filter(({ id }) => selected === 'followers' || selected === id);
        for (const { id } of changed) this.#delays.set(id, delay?.perNode.get(id) ?? delay?.all ?? this.#delays.get(id) ?? NO_DELAY);
        for (const node of nodes) this.#sendNetworkSettings(node);
        return succeed();
      }
    }
    this.#executeOnNode(this.core.node(nodesOf(action) ?? ''), action, done);
  }

  #executeOnNode(node: CoreNode, action: NodeAction, done: (outcome: ActionOutcome) => void): void {
    const refuse = (message: string) => done({ ok: false, error: 'usage', message });
    const succeed = () => done({ ok: true, version: null });
    switch (action.kind) {
      case 'read':
        if (processOf(node) !== 'running') return refuse(`${node.id} is ${stateName(processOf(node))}, so it does not respond to a read`);
        this.reading = this.#read(node);
        return this.reading === null ? refuse('There is no key to read, because no write was acknowledged yet. Write once.') : succeed();
      case 'kill':
        this.#kill(node);
        return succeed();
      case 'restart':
        this.#kill(node);
        this.core.start(node);
        this.#sendNetworkSettings(node);
        return succeed();
      case 'pause':
        if (!node.isRunning) return refuse(`expected a node that runs, but ${node.id} is down: restart it first`);
        this.core.pause(node);
        return succeed();
      case 'resume':
        this.core.resume(node);
        return succeed();
      case 'partition':
      case 'heal':
        if (action.kind === 'heal') this.#cut.delete(node.id);
        else this.#cut.add(node.id);
        for (const member of this.core.nodes) this.#sendNetworkSettings(member);
        return succeed();
      case 'promote': {
        if (!node.isRunning || node.paused !== null) return refuse(`expected a node that can answer, but ${node.id} cannot`);
        // With `gathers`, the candidate first collects the writes that only other nodes have.
        const promotion = {
          isDryRun: false,
          isForced: action.isForced ?? false,
          gathers: true,
          quorum: null,
          timeoutMs: CLIENT_TIMEOUT_MS,
        };
        return this.#startOperation(node, (operation) => ({ t: 'promote', id: operation, ...promotion }), done);
      }
      default:
        unreachable(action);
    }
  }

  /** Returns null before the first acknowledged write. */
  #read(node: CoreNode): NodeRead | null {
    if (this.#lastAcknowledged === null) return null;
    const { key, version, value: acknowledged } = this.#lastAcknowledged;
    const storedAt = ({ id, store }: CoreNode): StoredValue => ({ node: id, value: store.get(key)?.value ?? null });
    const isStale = isNewer(version, node.store.get(key)?.version ?? ZERO);
    return { ...storedAt(node), atMs: this.now, key, leader: this.leader && storedAt(this.leader), acknowledged, isStale };
  }

  #kill(node: CoreNode): void {
    if (!node.isRunning) return;
    this.core.crash(node);
    for (const [id, write] of this.#writes)
      if (write.at === node) this.#failWrite(id, 'unreachable', `${node.id} ended before it responded: ${UNKNOWN_OUTCOME}`);
  }

  isCut(id: NodeId): boolean {
    return this.#cut.has(id);
  }

  /** Tells a node what belongs to the whole cluster: delays, and which links are cut. */
  #sendNetworkSettings(node: CoreNode): void {
    const nodes = new Map<NodeId, Partial<LinkSetting>>();
    for (const { id } of this.core.nodes) {
      if (id === node.id) continue;
      const isCut = this.#cut.has(id) || this.#cut.has(node.id);
      nodes.set(id, { delay: this.#delays.get(id) as Distribution, cut: isCut ? 'both' : null });
    }
    this.core.drive(node, { t: 'setNetwork', change: { nodes } });
  }

  #startOperation(node: CoreNode, inputOf: (id: number) => Input, done: (outcome: ActionOutcome) => void): void {
    const id = ++this.#lastId;
    this.#operations.set(id, (result) =>
      done(result.ok ? { ok: true, version: null } : { ok: false, error: result.code, message: this.#describeFailure(result) }),
    );
    this.core.drive(node, inputOf(id));
    this.#after(CLIENT_TIMEOUT_MS, () =>
      this.#finishOperation(id, { ok: false, code: 'not_open', message: `${node.id} has not answered`, detail: {} }),
    );
  }

  /**
   * Returns the message of a failure, with its next steps. A node cannot tell why another node is unreachable, so it always advises a
   * restart. The simulation has the cause, so `refinePlans` replaces that advice with the step that helps, such as resuming a paused node.
   */
  #describeFailure({ message, finding = message, next = [] }: WriteFailure): string {
    if (next.length === 0) return message;
    const nodes = this.core.nodes.map((node) => ({
      id: node.id,
      // With the last two signals fixed, only a stop, a pause or a partition makes a node unavailable.
      condition: conditionOf({ process: processOf(node), isCut: this.isCut(node.id), isAnswering: true, isStreaming: true }),
    }));
    return formatAdvice({ finding, next: refinePlans(next, nodes) }, 'page');
  }

  #finishOperation(id: number, result: { readonly ok: true } | WriteFailure): void {
    const done = this.#operations.get(id);
    this.#operations.delete(id);
    done?.(result);
  }

  #setRate(rate: number): void {
    this.rate = rate;
    const generation = ++this.#rateGeneration;
    const next = (): void => {
      if (generation !== this.#rateGeneration) return;
      this.#write(false, () => undefined);
      this.#after(1_000 / rate, next);
    };
    if (rate > 0) this.#after(1_000 / rate, next);
  }

  /** While there is no leader, writes go where the last leader was, as those of any client would. */
  #write(isSingle: boolean, done: (outcome: ActionOutcome) => void): void {
    const at = this.leader ?? this.#lastLeader;
    this.#lastLeader = at;
    const id = ++this.#lastId;
    const value = ++this.#lastValue;
    const key = KEYS[value % KEYS.length] as string;
    const write: SimulatedWrite = { atMs: this.now, at, key, value: `${value}`, isSingle, version: null, done };
    this.#writes.set(id, write);
    this.#unversioned.set(write.value, write);
    if (!at.isRunning) return this.#failWrite(id, 'unreachable', `${at.id} is down, so nothing was written`);
    this.core.drive(at, { t: 'put', id, key, value: `${value}`, quorum: null, timeoutMs: null, timestampMs: 0 });
    this.#after(CLIENT_TIMEOUT_MS, () => this.#failWrite(id, 'unreachable', `${at.id} did not respond in time: ${UNKNOWN_OUTCOME}`));
  }

  #failWrite(id: number, error: string, message: string): void {
    const write = this.#writes.get(id);
    if (write === undefined) return;
    this.#endWrite(id, write, error);
    this.refused.push({ atMs: write.atMs, endedMs: this.now - write.atMs, error });
    write.done({ ok: false, error, message });
  }

  #endWrite(id: number, { value, version, isSingle }: SimulatedWrite, error: string | null): void {
    this.#writes.delete(id);
    this.#unversioned.delete(value);
    if (version !== null) this.onReport({ version, isSingle, response: { atMs: this.now, error } });
  }

  #noteVersions(records: readonly KvRecord[]): void {
    for (const { value, version } of records) {
      const write = this.#unversioned.get(value);
      if (write === undefined) continue;
      this.#unversioned.delete(value);
      write.version = formatVersion(version);
      this.onReport({ version: write.version, isSingle: write.isSingle, response: null });
    }
  }

  #after(ms: Ms, run: () => void): void {
    this.#schedule.push(this.now + ms, run);
  }

  /** Schedules the events that follow from an effect of a node. */
  #onEffect(node: CoreNode, effect: Effect, message: VirtualMessage | null): void {
    const { life } = node;
    if (effect.t === 'persist') this.#noteVersions(effect.records);
    switch (effect.t) {
      case 'persist':
      case 'saveHard':
        this.#after(COMMIT_MS, () => {
          // `life` counts the starts of a node. A commit from before a restart is lost.
          if (node.life === life && node.committing === effect) this.core.completeCommit(node);
        });
        return;
      case 'send':
      case 'respond':
        if (message === null) return;
        this.#after(MESSAGE_MS, () => {
          if (this.core.pool.includes(message)) this.core.deliver(message);
        });
        if (effect.t === 'send') this.#after(CALL_TIMEOUT_MS, () => this.core.timeOut(message));
        return;
      case 'reply':
        return this.#onWriteReply(effect);
      case 'quorumReply':
      case 'promoteReply':
        return this.#finishOperation(effect.id, effect.result);
      case 'note':
        if (effect.event === 'open') this.#onLeaderOpen(node);
        return;
    }
  }

  #onWriteReply({ id, result }: Extract<Effect, { t: 'reply' }>): void {
    const write = this.#writes.get(id);
    if (write === undefined) return;
    // A write that missed its quorum does not count as refused: the leader accepted it, and has it in its trace.
    if (!result.ok && result.code !== 'quorum_not_met') return this.#failWrite(id, result.code, this.#describeFailure(result));
    this.#endWrite(id, write, result.ok ? null : result.code);
    if (!result.ok) return write.done({ ok: false, error: result.code, message: this.#describeFailure(result) });
    const acknowledged = { key: write.key, version: result.version };
    this.onAcknowledged(acknowledged);
    if (isNewer(result.version, this.#lastAcknowledged?.version ?? ZERO)) this.#lastAcknowledged = { ...acknowledged, value: write.value };
    // A replaced leader that has not learned of its successor acknowledges writes that will be rolled back.
    if ((this.leader?.replica.epoch ?? 0) > result.version.epoch) this.lost.push(acknowledged);
    else this.#acknowledged.push({ ...acknowledged, isLate: this.#openedEpoch > result.version.epoch });
    if (this.#acknowledged.length > 2 * RECENT_WRITES) this.#acknowledged = this.#acknowledged.slice(-RECENT_WRITES);
    write.done({ ok: true, version: formatVersion(result.version), written: { key: write.key, value: write.value } });
  }

  /** Records which acknowledged writes a new leader does not have: it will never get them. */
  #onLeaderOpen(node: CoreNode): void {
    this.#lastLeader = node;
    this.candidacies.clear();
    this.#openedEpoch = node.replica.epoch;
    this.lostBefore = this.lost.length;
    for (const { key, version, isLate } of this.#acknowledged) {
      const stored = node.store.get(key)?.version ?? ZERO;
      // The value of a later epoch was written without a late write, so it is not its successor.
      if (isNewer(version, stored) || (isLate && stored.epoch > version.epoch)) this.lost.push({ key, version });
    }
    this.#acknowledged = [];
    // A link can name this moment exactly, and no commit ends before it.
    this.#schedule.push(Math.ceil(this.now / MESSAGE_MS) * MESSAGE_MS, () => this.onPoll());
  }

  #schedulePoll(): void {
    this.#after(POLL_MS, () => {
      this.#schedulePoll();
      this.onPoll();
    });
  }

  #pollCandidacies(): void {
    this.#after(ASK_MS, () => this.#pollCandidacies());
    if (this.leader === null) this.#dryRunPromotions();
  }

  #dryRunPromotions(): void {
    for (const node of this.core.nodes) {
      if (!node.isRunning || node.paused !== null) this.candidacies.delete(node.id);
      else {
        const promotion = { isDryRun: true, isForced: false, gathers: true, quorum: null, timeoutMs: ASK_MS };
        const recordCandidacy = (outcome: ActionOutcome) => void this.candidacies.set(node.id, toCandidacy(outcome));
        this.#startOperation(node, (id) => ({ t: 'promote', id, ...promotion }), recordCandidacy);
      }
    }
  }
}

function toCandidacy(outcome: ActionOutcome): NodeCandidacy {
  if (outcome.ok) return { kind: 'safe' };
  return { kind: outcome.error === 'not_lossless' ? 'unsafe' : 'impossible', why: outcome.message };
}
