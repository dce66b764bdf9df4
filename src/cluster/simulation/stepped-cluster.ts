/**
 * N+1 replicas of the core under full control: time is virtual, and messages and disks move only when told to.
 *
 * It makes no random choices and checks nothing. In the golden tests of the core, the script decides what moves. In
 * the playground, everything moves by itself after a delay.
 */

import { assert } from '../../lib/assert.ts';
import type { DelayPlan } from '../../lib/delay-plan.ts';
import { hash53 } from '../../lib/prng.ts';
import type { Ms } from '../../lib/units.ts';
import { Drive } from '../../store/core/drive.ts';
import type { LeaderLimits } from '../../store/core/leader.ts';
import type { Effect, Input, NodeId, PeerRequest, PeerResponse } from '../../store/core/message.ts';
import type { HardState, Member } from '../../store/core/record.ts';
import type { Replica } from '../../store/core/replica.ts';
import type { Hash } from '../../store/node/store/digest.ts';
import { MemoryStore } from '../../store/node/store/memory.ts';
import { INSTANT_LINK, newReplica, type ReplicaEnvironment } from './new-replica.ts';

export interface CoreClusterOptions {
  readonly followers: number;
  readonly quorum: number;
  readonly delays: DelayPlan;
  readonly seed: number;
  /** How long a leader may be silent before another node takes over by itself; 0 or absent for never. */
  readonly failoverMs?: number;
  readonly limits?: Partial<LeaderLimits>;
}

/** The defaults of a node, but with sizes small enough for scripts to reach. */
export const LIMITS: LeaderLimits = {
  batchMax: 256,
  batchBytes: 4_194_304,
  pageRows: 256,
  window: 2,
  queueRecords: 10_000,
  queueBytes: 16_777_216,
  heartbeatMs: 500,
  backoffMinMs: 50,
  backoffMaxMs: 1000,
  retransmitMs: 200,
  waitingWrites: 10_000,
  unsettledBytes: 67_108_864,
  quorumTimeoutMs: 5000,
  failEarlyMs: 250,
  checkQuorumMs: 2000,
  tracedWrites: 5_000,
};

/**
 * A cheap, non-cryptographic digest, which is enough to tell contents apart in a simulation. Its 14 hexadecimal digits are repeated,
 * because a `Hash` must have at least 32.
 */
export const digestOf: Hash = (text) => hash53(1, text).toString(16).padStart(14, '0').repeat(3);

/** A request to the disk: `persist` stores rows, and `saveHard` stores the hard state (see `CoreNode.hard`). */
export type VirtualCommit = Extract<Effect, { t: 'persist' | 'saveHard' }>;

export interface CoreNode {
  readonly id: NodeId;
  replica: Replica;
  drive: Drive;
  store: MemoryStore;
  /** The hard state: what the node has promised to leaders, which a real node keeps in a file beside its data. Null until one is stored. */
  hard: HardState | null;
  /** The number of commits according to a record outside the data. If the data have fewer, the node knows that it has lost some. */
  markedChanges?: number;
  /** How often the node was started. */
  life: number;
  isRunning: boolean;
  /** The inputs that have queued up while the node is paused (SIGSTOP); null if it is not paused. */
  paused: Input[] | null;
  /** When it needs its next turn; Infinity if it needs none. */
  wakeAt: Ms;
  /** What the disk was asked to store and has not yet stored. */
  committing: VirtualCommit | null;
}

interface VirtualCall {
  readonly from: NodeId;
  readonly fromLife: number;
  readonly to: NodeId;
  readonly request: number;
  /** True once the caller was told how the call ended. */
  isOver: boolean;
}

/** A request on its way to a node, or the response on its way back. */
export interface VirtualMessage {
  readonly id: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly call: VirtualCall;
  readonly body: { readonly t: 'request'; readonly message: PeerRequest } | { readonly t: 'answer'; readonly message: PeerResponse };
}

/** Called with everything that a node does. `message` is the one that a `send` or `respond` put into the pool, or null if there is none. */
export type Watcher = (node: CoreNode, effect: Effect, message: VirtualMessage | null) => void;

export class CoreCluster {
  now: Ms = 0;
  readonly nodes: readonly CoreNode[];
  readonly options: CoreClusterOptions;
  /** The messages under way, oldest first. */
  pool: VirtualMessage[] = [];
  readonly watchers: Watcher[] = [];
  readonly members: readonly Member[];
  readonly limits: LeaderLimits;
  /** Requests that a node has received and not yet responded to, by the id that the node knows. */
  readonly #pendingRequests = new Map<number, { readonly by: CoreNode; readonly call: VirtualCall }>();
  /** Number of messages so far, from which each gets its id. */
  messages = 0;
  #requests = 0;

  constructor(options: CoreClusterOptions) {
    this.options = options;
    this.limits = { ...LIMITS, ...options.limits };
    this.members = Array.from({ length: options.followers + 1 }, (_, i) => ({ id: `n${i + 1}`, url: `http://n${i + 1}` }));
    this.nodes = this.members.map(({ id }) => {
      const store = new MemoryStore(digestOf);
      const replica = this.#newReplica({ id, life: 0, store, hard: null });
      return {
        id,
        replica,
        drive: this.#createDrive(id, replica),
        store,
        hard: null,
        life: 0,
        isRunning: true,
        paused: null,
        wakeAt: Number.POSITIVE_INFINITY,
        committing: null,
      };
    });
  }

  node(id: NodeId): CoreNode {
    const node = this.nodes.find((candidate) => candidate.id === id);
    assert(node !== undefined, `${id} is a node of this cluster`);
    return node;
  }

  /** Passes the inputs to the node together, followed by a `turn`. A node that is down receives nothing. */
  drive(node: CoreNode, ...inputs: readonly Input[]): void {
    if (!node.isRunning) return;
    if (node.paused !== null) return void node.paused.push(...inputs);
    for (const input of inputs) node.drive.take(this.now, input);
    node.drive.turn(this.now);
    node.wakeAt = Math.min(node.replica.nextDelayDeadline(), node.replica.nextTimerDeadline());
    assert(!(node.wakeAt <= this.now), `${node.id} needs a turn at ${node.wakeAt} although it had its turn at ${this.now}: it would spin`);
  }

  /** Lets the disk complete what it was asked to store. */
  completeCommit(node: CoreNode): void {
    const { committing } = node;
    if (committing === null || !node.isRunning) return;
    node.committing = null;
    this.drive(node, this.applyCommit(node, committing));
  }

  /** Runs the turn of the node whose timer is next, if that is due by `until`. Returns false if none is. */
  tick(until: Ms): boolean {
    const next = this.nodes.reduce((first, node) => (node.wakeAt < first.wakeAt ? node : first));
    if (next.wakeAt > until) return false;
    this.now = Math.max(this.now, next.wakeAt);
    this.drive(next);
    return true;
  }

  /** Advances the time to `at`, with every turn that is due before. */
  advanceTo(at: Ms): void {
    while (this.tick(at));
    this.now = Math.max(this.now, at);
  }

  pause(node: CoreNode): void {
    node.paused ??= [];
    node.wakeAt = Number.POSITIVE_INFINITY;
  }

  resume(node: CoreNode): void {
    const { paused } = node;
    node.paused = null;
    if (paused !== null) this.drive(node, ...paused);
  }

  deliver(message: VirtualMessage): void {
    this.removeFromPool(message);
    const { call, body } = message;
    const to = this.node(message.to);
    if (body.t === 'answer') {
      this.#finishCall(call, { t: 'answer', request: call.request, message: body.message });
    } else if (!to.isRunning || to.replica.network.dropIfCut('in', message.from)) {
      this.#finishCall(call, { t: 'failed', request: call.request, reason: to.isRunning ? 'partitioned' : 'refused' });
    } else {
      const id = ++this.#requests;
      this.#pendingRequests.set(id, { by: to, call });
      this.drive(to, { t: 'request', id, message: body.message });
    }
  }

  /** Times out the call at its sender. The message stays in the pool, and may still be delivered. */
  timeOut(message: VirtualMessage): void {
    this.#finishCall(message.call, { t: 'failed', request: message.call.request, reason: 'timed out' });
  }

  /** Stops the node without warning. What its disk was storing is lost. */
  crash(node: CoreNode): void {
    assert(node.isRunning, `${node.id} runs`);
    node.committing = null;
    node.isRunning = false;
    node.paused = null;
    node.wakeAt = Number.POSITIVE_INFINITY;
    const requestsUnderWay = this.pool.filter(({ to, body }) => to === node.id && body.t === 'request');
    const broken: VirtualCall[] = requestsUnderWay.map(({ call }) => call);
    this.pool = this.pool.filter(({ to }) => to !== node.id);
    for (const [id, { by, call }] of this.#pendingRequests) {
      if (by !== node) continue;
      this.#pendingRequests.delete(id);
      broken.push(call);
    }
    for (const call of broken) this.#finishCall(call, { t: 'failed', request: call.request, reason: 'reset' });
  }

  /** @param environment what this start is configured with, if it differs from the options */
  start(node: CoreNode, environment?: ReplicaEnvironment): void {
    assert(!node.isRunning, `${node.id} is down`);
    node.life += 1;
    node.isRunning = true;
    node.replica = this.#newReplica(node, environment);
    node.drive = this.#createDrive(node.id, node.replica);
    this.drive(node);
  }

  /** Removes a message from the pool without delivering it. */
  removeFromPool(message: VirtualMessage): void {
    const at = this.pool.indexOf(message);
    assert(at !== -1, `message #${message.id} is in the pool`);
    this.pool.splice(at, 1);
  }

  /** Tells the caller how its call ended, once, if the caller still runs. */
  #finishCall(call: VirtualCall, input: Input): void {
    const from = this.node(call.from);
    if (call.isOver || !from.isRunning || from.life !== call.fromLife) return;
    call.isOver = true;
    const isCut = input.t === 'answer' && from.replica.network.dropIfCut('in', call.to);
    this.drive(from, isCut ? { t: 'failed', request: call.request, reason: 'partitioned' } : input);
  }

  #createDrive(id: NodeId, replica: Replica): Drive {
    return new Drive(replica, (effect) => {
      const node = this.node(id);
      const { message = null, failure = null } = this.#execute(node, effect);
      for (const watcher of this.watchers) watcher(node, effect, message);
      return failure;
    });
  }

  /** Returns the `message` that the effect put into the pool, or the `failure` of a call that ended at once, or neither. */
  #execute(node: CoreNode, effect: Effect): { readonly message?: VirtualMessage; readonly failure?: Input } {
    switch (effect.t) {
      case 'persist':
      case 'saveHard':
        assert(node.committing === null, `${node.id} asks its disk for one thing at a time`);
        node.committing = effect;
        return {};
      case 'send': {
        const call = { from: node.id, fromLife: node.life, to: effect.to, request: effect.request, isOver: false };
        const body = { t: 'request', message: effect.message } as const;
        const message = { id: ++this.messages, from: node.id, to: effect.to, call, body };
        const isCut = node.replica.network.dropIfCut('out', effect.to);
        if (!isCut && this.node(effect.to).isRunning) {
          this.pool.push(message);
          return { message };
        }
        call.isOver = true;
        return { failure: { t: 'failed', request: effect.request, reason: isCut ? 'partitioned' : 'refused' } };
      }
      case 'respond': {
        const pending = this.#pendingRequests.get(effect.id);
        assert(pending !== undefined && pending.by === node, `${node.id} answers request ${effect.id} once`);
        this.#pendingRequests.delete(effect.id);
        const { call } = pending;
        const message = {
          id: ++this.messages,
          from: node.id,
          to: call.from,
          call,
          body: { t: 'answer', message: effect.message } as const,
        };
        this.pool.push(message);
        return { message };
      }
      default:
        return {};
    }
  }

  /** Stores the commit, and returns the input that tells the node so. */
  applyCommit(node: CoreNode, committing: VirtualCommit): Input {
    if (committing.t === 'saveHard') {
      node.hard = committing.state;
      return { t: 'hardSaved', token: committing.token };
    }
    const { t, token, ...batch } = committing;
    return { t: 'persisted', token, ...node.store.apply(batch) };
  }

  #newReplica(node: Pick<CoreNode, 'id' | 'life' | 'store' | 'hard' | 'markedChanges'>, environment?: ReplicaEnvironment): Replica {
    const { id, life, store, hard, markedChanges = 0 } = node;
    const { delays, quorum, seed, failoverMs = 0 } = this.options;
    const nodeDelays = this.members.map(({ id }) => delays.perNode.get(id) ?? delays.all ?? INSTANT_LINK.delay);
    // The incarnation identifies the node's data directory. Without a hard state, each start has a new one.
    const disk = { incarnation: hard?.incarnation ?? `${id}-life${life}`, hard, store, markedChanges };
    const settings = { quorum, seed, delays: nodeDelays, limits: this.limits, failoverMs };
    return newReplica(settings, this.members, disk, { id, life, rows: store, environment });
  }
}

export function processOf({ paused, isRunning }: CoreNode): 'paused' | 'running' | 'stopped' {
  if (paused !== null) return 'paused';
  return isRunning ? 'running' : 'stopped';
}
