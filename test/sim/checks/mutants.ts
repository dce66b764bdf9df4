/**
 * Deliberately broken cores: each mutant replaces a method of the running program by one with a plausible mistake, and restores it.
 * A simulator that does not catch all of them would not catch the next real mistake either.
 */
import { Follower } from '../../../src/store/core/follower.ts';
import { Leader } from '../../../src/store/core/leader.ts';
import { Link } from '../../../src/store/core/link.ts';
import type { Effect, Input, PeerResponse, ReplicateResponse } from '../../../src/store/core/message.ts';
import { Network } from '../../../src/store/core/network.ts';
import { type PendingWrite, PendingWrites } from '../../../src/store/core/pending-writes.ts';
import { AckSet, ClusterQuorum } from '../../../src/store/core/quorum.ts';
import type { HardState, KvRecord } from '../../../src/store/core/record.ts';
import { Recovery } from '../../../src/store/core/recovery.ts';
import { Replica } from '../../../src/store/core/replica.ts';
import { Backlog } from '../../../src/store/core/send-queue.ts';
import { type Version, ZERO } from '../../../src/store/core/version.ts';
import { SeqWindow, Watermark } from '../../../src/store/core/watermark.ts';
import { MemoryStore } from '../../../src/store/node/store/memory.ts';
import { sha256 } from '../../../src/store/node/store/sha256.ts';

export interface Mutant {
  /** What is broken, as one would say it in a review. */
  readonly name: string;
  /** Breaks it; the answer repairs it. */
  readonly apply: () => () => void;
}

// biome-ignore-start lint/suspicious/noExplicitAny: methods of any class are exchanged here
type Method = (...args: any[]) => any;
/** Gets the right method, bound to its object, and then the arguments. */
type Broken = (this: any, right: Method, ...args: any[]) => any;
// biome-ignore-end lint/suspicious/noExplicitAny: methods of any class are exchanged here

/** Replaces a method or getter. Returns what restores it. */
export function patch(prototype: object, name: string, broken: Broken): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(prototype, name);
  if (descriptor === undefined) throw new Error(`expected a member ${name} to break`);
  const kind = descriptor.get === undefined ? 'value' : 'get';
  const right = descriptor[kind] as Method;
  function replaced(this: unknown, ...args: unknown[]): unknown {
    return broken.call(this, (...rest) => right.apply(this, rest), ...args);
  }
  Object.defineProperty(prototype, name, { ...descriptor, [kind]: replaced });
  return () => Object.defineProperty(prototype, name, descriptor);
}

export function mutant(name: string, prototype: object, member: string, broken: Broken): Mutant {
  return { name, apply: () => patch(prototype, member, broken) };
}

/** One mistake in several places. */
export function together(name: string, ...places: readonly Mutant[]): Mutant {
  const apply = () => {
    const repairs = places.map((place) => place.apply());
    return () => {
      for (const repair of repairs.toReversed()) repair();
    };
  };
  return { name, apply };
}

/** Changes what leaves a replica. */
export function effects(name: string, change: (effect: Effect, replica: Replica) => Effect): Mutant {
  return mutant(name, Replica.prototype, 'step', function (right, ...args) {
    return (right(...args) as Effect[]).map((effect) => change(effect, this));
  });
}

/** Changes what a replica answers another. */
function answers(name: string, change: (answer: PeerResponse, replica: Replica) => PeerResponse): Mutant {
  return effects(name, (effect, replica) => (effect.t === 'respond' ? { ...effect, message: change(effect.message, replica) } : effect));
}

/** What the disk was asked for counts as durable at once, where `when` says so. */
function early(name: string, kind: 'persist' | 'saveHard', when: (replica: Replica) => boolean): Mutant {
  const done = new WeakMap<Replica, Set<number>>();
  return mutant(name, Replica.prototype, 'step', function (right, now: number, input: Input): Effect[] {
    const tokens = done.get(this) ?? new Set();
    done.set(this, tokens);
    if ((input.t === 'persisted' || input.t === 'hardSaved') && tokens.delete(input.token)) return [];
    return (right(now, input) as Effect[]).flatMap((effect): Effect[] => {
      if (effect.t !== kind || !when(this)) return [effect];
      tokens.add(effect.token);
      const { token } = effect;
      const heard: Input = effect.t === 'persist' ? { t: 'persisted', token, previous: new Map() } : { t: 'hardSaved', token };
      return [effect, ...(right(now, heard) as Effect[])];
    });
  });
}

const MEMORY_STORE = Object.getPrototypeOf(new MemoryStore(sha256)) as object;

/** The acks of each write that came again. */
const repeated = new WeakMap<AckSet, number>();
const firstPages = new WeakMap<Watermark, { head: Version; from: Version }>();
const isLost = (link: Link) => !link.isUp && link.respondedAt !== null;

export const MUTANTS: readonly Mutant[] = [
  mutant('success at one ack less than needed', PendingWrites.prototype, 'isCommitted', (_right, write: PendingWrite) => {
    return write.storedAt !== null && write.acks.count >= write.record.quorum - 1;
  }),
  together(
    'an ack that comes twice counts twice',
    mutant('', AckSet.prototype, 'add', function (right, follower: number) {
      if (!right(follower)) repeated.set(this, (repeated.get(this) ?? 0) + 1);
      return true;
    }),
    mutant('', AckSet.prototype, 'count', function (right) {
      return right() + (repeated.get(this) ?? 0);
    }),
  ),
  early('the leader answers before its own store is durable', 'persist', (replica) => replica.leader !== null),
  early('a follower acks before its store is durable', 'persist', (replica) => replica.leader === null),
  early('a promise is answered before it is durable', 'saveHard', () => true),
  mutant("the watermark moves to the head of a scan's first page", Watermark.prototype, 'page', function (right, page) {
    const first = firstPages.get(this);
    const isSame = first !== undefined && first.from === this.watermark;
    if (!isSame) firstPages.set(this, { head: page.head, from: this.watermark });
    right({ ...page, head: isSame ? first.head : page.head });
  }),
  mutant('the watermark is the cursor', Watermark.prototype, 'page', (right, page) => right({ ...page, head: page.coversTo })),
  mutant('the watermark skips a hole of one', SeqWindow.prototype, 'contiguousFrom', (right, end: number) => {
    const reached = right(end);
    const beyond = right(reached + 1);
    return beyond > reached + 1 ? beyond : reached;
  }),
  mutant('a follower drops what is just above its watermark', Watermark.prototype, 'covers', (right, version: Version) => {
    return right({ ...version, seq: version.seq - 1 });
  }),
  mutant(
    'the leader takes the cursor for the watermark',
    Leader.prototype,
    'onReplicated',
    (right, link, request, answer: ReplicateResponse, now) => right(link, request, { ...answer, watermark: answer.cursor }, now),
  ),
  mutant('the ack of a stream record is lent to older versions', Link.prototype, 'onResponse', (right, ...args) => {
    const sent = right(...args);
    return sent === null ? null : { ...sent, page: { since: ZERO, coversTo: ZERO, head: ZERO } };
  }),
  mutant('a page does not wait for what is not due', Backlog.prototype, 'release', (right, _now, durable) => {
    right(Number.POSITIVE_INFINITY, durable);
  }),
  mutant('one delay is drawn for all followers', Network.prototype, 'drawDelays', (right, followers) => {
    const delays = right(followers) as Float64Array;
    return delays.fill(delays[0] ?? 0);
  }),
  mutant('the delay is sampled again after each partition', Network.prototype, 'drawDelays', (right, followers) => {
    right(followers);
    return right(followers);
  }),
  mutant('a lost record is not sent again', Network.prototype, 'drawAgain', () => 1e12),
  together(
    'a follower that failed is never tried again',
    mutant('', Link.prototype, 'pump', function (right, ...args) {
      if (!isLost(this)) right(...args);
    }),
    mutant('', Link.prototype, 'nextTimerDeadline', function (right, now) {
      return isLost(this) ? Number.POSITIVE_INFINITY : right(now);
    }),
  ),
  mutant('another incarnation is not forgotten', Link.prototype, 'reset', function (_right, request: number, now: number) {
    this.onFailure(request, now);
  }),
  mutant('a read sees what is pending', PendingWrites.prototype, 'committed', (_right, _key, then) => then('in-store')),
  mutant('a write that expects a version forgets what is pending', PendingWrites.prototype, 'newest', () => null),
  mutant('everything accepted is told as committed', Leader.prototype, 'committedThrough', function () {
    return this.head;
  }),
  mutant('an epoch opens without being installed', Leader.prototype, 'nodesInEpoch', function () {
    return ['n1', ...this.links.map((link: Link) => link.node)];
  }),
  effects('a restarted leader goes on in its old epoch', (effect, { nodeId }) => {
    const isOwn = effect.t === 'saveHard' && effect.state.promisedTo === nodeId && effect.state.promisedEpoch > 1;
    return isOwn ? { ...effect, state: { ...effect.state, promisedEpoch: effect.state.promisedEpoch - 1 } } : effect;
  }),
  answers('acks count before the epoch is reached', (answer) =>
    answer.t === 'replicated' && !answer.isBlank ? { ...answer, isCounted: true } : answer,
  ),
  answers('a quorum is counted with blank nodes', (answer) =>
    answer.t === 'replicated' ? { ...answer, isBlank: false, isCounted: true } : answer,
  ),
  mutant('a blank node does not stay blank', Follower.prototype, 'recover', (right, state) => right({ ...state, blank: false })),
  mutant('a blank node takes over the lowest promise', Recovery.prototype, 'onResponse', (right, ...args) => {
    const state = right(...args) as HardState | null;
    return state === null ? null : { ...state, promisedEpoch: 1, promisedTo: 'n1' };
  }),
  mutant('seq is compared without epoch: old epochs are followed', Replica.prototype, 'step', function (right, now, input: Input) {
    const { hard } = (this as Replica).follower;
    if (input.t !== 'request' || input.message.t !== 'replicate' || hard === null) return right(now, input);
    const message = { ...input.message, epoch: Math.max(input.message.epoch, hard.promisedEpoch) };
    return right(now, { ...input, message });
  }),
  mutant('k_min is forgotten', Leader.prototype, 'kMin', function () {
    return this.quorum;
  }),
  mutant('a lower quorum takes effect before a majority recorded it', ClusterQuorum.prototype, 'set', (right, quorum, _isForced, answer) =>
    right(quorum, true, answer),
  ),
  mutant('an older version overwrites a newer', MEMORY_STORE, 'apply', function (right, { records, ...rest }) {
    const older = (records as KvRecord[]).filter(({ key, version }) => (this.get(key)?.version.seq ?? 0) > version.seq);
    const done = right({ records, ...rest });
    const get = this.get.bind(this);
    if (older.length > 0) this.get = (key: string) => older.find((record) => record.key === key) ?? get(key);
    return done;
  }),
  effects('a missed quorum is told as success', (effect) =>
    effect.t === 'reply' && !effect.result.ok && effect.result.code === 'quorum_not_met'
      ? { ...effect, result: succeed(effect.result.detail) }
      : effect,
  ),
  effects('a missed quorum is told as definite', (effect) =>
    effect.t === 'reply' && !effect.result.ok && effect.result.code === 'quorum_not_met'
      ? { ...effect, result: { ...effect.result, code: 'overloaded' } }
      : effect,
  ),
  mutant('a client is answered twice', Replica.prototype, 'step', (right, ...args) =>
    (right(...args) as Effect[]).flatMap((effect): Effect[] => (effect.t === 'reply' ? [effect, effect] : [effect])),
  ),
  mutant('a linearizable read asks no follower', Leader.prototype, 'read', (right, id, key, _isLinearizable, now) => {
    right(id, key, false, now);
  }),
  // What the simulator found in the core, once more.
  mutant('a stranger keeps a blank node from being filled', Recovery.prototype, 'hasResponses', () => true),
  mutant("a birth's fence counts all nodes that respond", Replica.prototype, 'step', function (right, now, input: Input) {
    if (input.t !== 'request' || input.message.t !== 'vote' || !input.message.isBootstrap) return right(now, input);
    const { incarnation, start } = this.nodePosition();
    return right(now, { ...input, message: { ...input.message, incarnation, start } });
  }),
];

function succeed(detail: Readonly<Record<string, unknown>>) {
  const [epoch = 0, seq = 0] = String(detail['version']).split('.').map(Number);
  const acks = Number(detail['follower_acks']);
  const quorum = Number(detail['required']);
  return {
    ok: true,
    version: { epoch, seq },
    acks,
    quorum,
    clusterQuorum: quorum,
    existed: false,
    storeMs: 0,
    quorumMs: 1e9,
    floorMs: 0,
  } as const;
}
