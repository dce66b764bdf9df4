/**
 * Logs the steps of each write at the level `debug`. It wraps the core, and reads its inputs, its effects and the leader's trace. At other
 * levels the runtime drives the core directly, so writes do not pay for this log.
 *
 * Invariants: no line has a value. A step is logged before its effects are applied, and so before another node can log the next step.
 */
import type { Log } from '../../io/log.ts';
import type { Ms } from '../../lib/units.ts';
import type { WriteStep } from '../api/write-steps.ts';
import type { Leader } from '../core/leader.ts';
import type { Effect, Input, NodeId, PutInput, StoredRows } from '../core/message.ts';
import type { KvRecord } from '../core/record.ts';
import type { Replica } from '../core/replica.ts';
import type { TraceRow } from '../core/trace.ts';
import { formatVersion, isNewer, maxVersion, type Version, ZERO } from '../core/version.ts';
import { BURST_WRITES, WriteBudget } from './log-limits.ts';
import { newestPerKey } from './store/store.ts';
import { StoreError } from './store/store-error.ts';

type EffectOf<Tag> = Extract<Effect, { t: Tag }>;
type Write = Pick<KvRecord, 'key' | 'version'>;

interface AcceptedWrite extends Write {
  readonly acceptedAt: Ms;
}

interface FollowerWrites {
  /** The follower's place in a row of the trace. */
  readonly index: number;
  /** The logged writes that it has not confirmed, by their seq. */
  readonly unconfirmed: Map<number, AcceptedWrite>;
}

export class WriteLog {
  readonly #replica: Replica;
  readonly #store: StoredRows;
  readonly #log: Log;
  readonly #budget: WriteBudget;
  /** The logged writes whose clients wait, by the id of the request. */
  readonly #waiting = new Map<number, AcceptedWrite>();
  /** The receiver of each request to a follower that has no response yet. */
  readonly #receivers = new Map<number, FollowerWrites>();
  #leader: Leader | null = null;
  #followers = new Map<NodeId, FollowerWrites>();
  /** The logged writes for the leader's next commit. */
  #unstored: Write[] = [];
  /** The logged writes of the running commit. `newer` is the version that is kept instead. */
  #storing: readonly (Write & { readonly newer?: Version })[] = [];

  constructor(replica: Replica, store: StoredRows, log: Log) {
    this.#replica = replica;
    this.#store = store;
    this.#log = log;
    this.#budget = new WriteBudget(log);
  }

  step(now: Ms, input: Input): readonly Effect[] {
    const headBefore = this.#leader?.head ?? ZERO;
    const effects = this.#replica.step(now, input);
    if (this.#replica.leader !== this.#leader) this.#changeLeader(this.#replica.leader);
    if (input.t === 'put' && this.#budget.take(now)) this.#onPut(input, headBefore, effects);
    if (input.t === 'left') this.#endWait(input.id, 'client left', {}, now);
    if (input.t === 'persisted') this.#onPersisted();
    if (input.t === 'answer') this.#onResponse(input.request);
    if (input.t === 'answer' || input.t === 'failed') this.#receivers.delete(input.request);
    for (const effect of effects) {
      if (effect.t === 'send') this.#onSend(effect);
      if (effect.t === 'persist') this.#onPersist(effect, now);
      if (effect.t === 'reply') this.#onReply(effect, now);
    }
    return effects;
  }

  #changeLeader(leader: Leader | null): void {
    this.#leader = leader;
    this.#followers = new Map(leader?.links.map(({ node, index }) => [node, { index, unconfirmed: new Map() }]));
    this.#receivers.clear();
    this.#unstored = [];
  }

  #onPut({ id, key }: PutInput, headBefore: Version, effects: readonly Effect[]): void {
    const [row] = this.#replica.trace(headBefore, 1);
    if (row === undefined) {
      const result = effects.find((effect) => effect.t === 'reply')?.result;
      if (result?.ok === false) this.#log.debug({ key, error: result.code }, 'refused' satisfies WriteStep);
      return;
    }
    const write = { key, version: row.version, acceptedAt: row.admittedAt };
    this.#print('accepted', write, { quorum: row.quorum });
    this.#waiting.set(id, write);
    this.#unstored.push(write);
    // A follower that is down must not fill the memory.
    for (const { unconfirmed } of this.#followers.values()) if (unconfirmed.size < BURST_WRITES) unconfirmed.set(row.version.seq, write);
  }

  #onSend({ to, request, message }: EffectOf<'send'>): void {
    const follower = this.#followers.get(to);
    if (follower === undefined || message.t !== 'replicate') return;
    this.#receivers.set(request, follower);
    for (const record of message.records) {
      if (!follower.unconfirmed.has(record.version.seq)) continue;
      const times = this.#timesOf(record, follower);
      const cause = message.page === null ? { delay_ms: times && Math.round(times.delayMs) } : { catch_up: true };
      this.#print('sent', record, { to, ...cause });
    }
  }

  /** The trace shows which writes the core has counted as confirmed. A response may confirm more than its request had, or nothing. */
  #onResponse(request: number): void {
    const follower = this.#receivers.get(request);
    if (follower === undefined) return;
    const by = this.#leader?.links[follower.index]?.node;
    for (const [seq, write] of follower.unconfirmed) {
      const ackedMs = this.#timesOf(write, follower)?.ackedMs;
      if (ackedMs === null) continue;
      follower.unconfirmed.delete(seq);
      if (ackedMs !== undefined) this.#print('confirmed', write, { by, after_ms: Math.round(ackedMs) });
    }
  }

  /** Returns undefined if the write is too old for the trace. */
  #timesOf({ version: { epoch, seq } }: Write, { index }: FollowerWrites): TraceRow['followers'][number] | undefined {
    const [row] = this.#replica.trace({ epoch, seq: seq - 1 }, 1);
    return row?.version.seq === seq ? row.followers[index] : undefined;
  }

  #onPersist({ records }: EffectOf<'persist'>, now: Ms): void {
    if (this.#leader !== null) {
      this.#storing = this.#unstored.splice(0);
      return;
    }
    const newestOfCommit = new Map(newestPerKey(records).map(({ key, version }) => [key, version]));
    const logged = records.filter(() => this.#budget.take(now));
    this.#storing = logged.map(({ key, version }) => {
      const newest = maxVersion(newestOfCommit.get(key) ?? ZERO, this.#storedVersionOf(key));
      return isNewer(newest, version) ? { key, version, newer: newest } : { key, version };
    });
  }

  #storedVersionOf(key: string): Version {
    try {
      return this.#store.get(key)?.version ?? ZERO;
    } catch (error) {
      // The store itself reports this error to the core.
      if (error instanceof StoreError) return ZERO;
      throw error;
    }
  }

  #onPersisted(): void {
    for (const write of this.#storing) {
      if (write.newer === undefined) this.#print('stored', write, {});
      else this.#print('ignored as older', write, { has: formatVersion(write.newer) });
    }
    this.#storing = [];
  }

  #onReply({ id, result }: EffectOf<'reply'>, now: Ms): void {
    if (result.ok) this.#endWait(id, 'acknowledged', { acks: result.acks }, now);
    else this.#endWait(id, 'failed', { error: result.code }, now);
  }

  #endWait(id: number, step: WriteStep, fields: object, now: Ms): void {
    const write = this.#waiting.get(id);
    this.#waiting.delete(id);
    if (write !== undefined) this.#print(step, write, { ...fields, after_ms: Math.round(now - write.acceptedAt) });
  }

  #print(step: WriteStep, { key, version }: Write, fields: object): void {
    this.#log.debug({ key, version: formatVersion(version), ...fields }, step);
  }
}
