import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type PendingWrite, PendingWrites } from '../../../src/store/core/pending-writes.ts';
import type { KvRecord } from '../../../src/store/core/record.ts';
import { pendingWrite } from './pending-write.ts';

const FOLLOWERS = 3;
const KEYS = ['a', 'b'];

/** A simple model: a list of all writes. */
interface ModelWrite {
  readonly seq: number;
  readonly key: string;
  readonly value: string | null;
  readonly need: number;
  readonly write: PendingWrite;
  readonly ackedBy: Set<number>;
  isStored: boolean;
  isCommitted: boolean;
  /** True if no client waits for the write, and a newer one of its key exists. */
  isForgotten: boolean;
}

/** Makes the same calls on `PendingWrites` and on the model, and compares them. */
class Comparison {
  readonly writes = new PendingWrites();
  readonly all: ModelWrite[] = [];
  readonly #store = new Map<string, KvRecord>();
  #gathering: PendingWrite[] = [];
  #asked: string[] = [];
  readonly readers: { key: string; atLeast: number }[] = [];
  readonly #seen = new Map<string, number>();

  put(key: string, value: string | null, need: number): void {
    const seq = this.all.length + 1;
    const record: KvRecord = { key, value, version: { epoch: 1, seq }, quorum: need, timestampMs: 0 };
    const write = pendingWrite(record);
    if (this.writes.admit(write)) this.#asked.push(key);
    this.#gathering.push(write);
    this.all.push({ seq, key, value, need, write, ackedBy: new Set(), isStored: false, isCommitted: false, isForgotten: false });
    this.#judge();
  }

  store(): void {
    const previous = new Map(this.#asked.map((key) => [key, this.#store.get(key) ?? null]));
    const stored = this.#gathering;
    this.#gathering = [];
    this.#asked = [];
    for (const write of stored) {
      this.#store.set(write.record.key, write.record);
      this.#modelOf(write).isStored = true;
    }
    this.#judge();
    for (const write of stored) this.writes.stored(write, previous, 1);
    for (const write of stored) if (this.writes.get(write.record.version.seq) === write) this.#settle(write);
    // `existed` must be correct as soon as the write is stored.
    for (const write of stored) {
      const { key, seq } = this.#modelOf(write);
      const before = this.all.filter((each) => each.key === key && each.seq < seq).at(-1);
      expect(write.existed).toBe(before !== undefined && before.value !== null);
    }
  }

  /** The follower reports that it has this version of the key. */
  ack(seq: number, follower: number): void {
    const row = this.all[seq - 1];
    if (row === undefined || !row.isStored) return;
    for (const each of this.all) if (each.key === row.key && each.seq <= seq) each.ackedBy.add(follower);
    this.#judge();
    for (const write of this.writes.heldWith(row.key, row.write.record.version)) {
      if (write.acks.add(follower)) this.#settle(write);
    }
  }

  giveUp(seq: number): void {
    const write = this.all[seq - 1]?.write;
    if (!write?.isWaiting) return;
    this.writes.giveUp(write);
    this.#judge();
  }

  read(key: string): void {
    const reader = { key, atLeast: this.#committed(key)?.seq ?? 0 };
    this.readers.push(reader);
    let isAtOnce = true;
    this.writes.committed(key, (record) => {
      this.readers.splice(this.readers.indexOf(reader), 1);
      const found = record === 'in-store' ? (this.#store.get(key) ?? null) : record;
      const seq = found?.version.seq ?? 0;
      // A read that did not have to wait returns exactly what was committed
      // when it began. One that waited for the store may return a newer write.
      if (isAtOnce) expect(seq).toBe(reader.atLeast);
      expect(seq === 0 || this.all[seq - 1]?.isCommitted).toBe(true);
      expect(seq).toBeGreaterThanOrEqual(Math.max(reader.atLeast, this.#seen.get(key) ?? 0));
      this.#seen.set(key, seq);
    });
    isAtOnce = false;
  }

  check(): void {
    const head = { epoch: 1, seq: this.all.length };
    const { seq: through } = this.writes.committedThrough(head);
    const isSuperseded = ({ key, seq }: ModelWrite) => this.all.some((newer) => newer.key === key && newer.seq > seq && newer.isCommitted);
    for (const each of this.all.slice(0, through))
      expect(each.isCommitted || isSuperseded(each), `${each.seq} is not settled, and committed through is ${through}`).toBe(true);
    const waiting = this.all.filter((each) => each.write.isWaiting);
    expect(this.writes.waiting).toBe(waiting.length);
    const kept = [...this.writes.all()].map((write) => write.record.version.seq);
    expect(kept).toEqual([...kept].sort((a, b) => a - b));
    const pending = this.all.filter((each) => !each.isCommitted && !each.isForgotten).map((each) => each.seq);
    expect(kept).toEqual(pending);
    if (pending.length > 0) return;
    // When all writes are committed, nothing may be left in memory.
    expect(through).toBe(head.seq);
    expect([this.writes.bytes, [...this.writes.pendingKeys()].length, this.readers.length]).toEqual([0, 0, 0]);
  }

  #settle(write: PendingWrite): void {
    if (this.writes.isCommitted(write)) this.writes.settle(write);
  }

  #modelOf(write: PendingWrite): ModelWrite {
    return this.all[write.record.version.seq - 1] as ModelWrite;
  }

  #committed(key: string): ModelWrite | undefined {
    return this.all.filter((each) => each.key === key && each.isCommitted).at(-1);
  }

  #judge(): void {
    for (const each of this.all) {
      if (!each.isForgotten && each.isStored && each.ackedBy.size >= each.need) each.isCommitted = true;
    }
    for (const each of this.all) {
      const isWaiting = each.write.isWaiting && !each.isCommitted;
      if (!isWaiting && !each.isCommitted && this.all.some((newer) => newer.key === each.key && newer.seq > each.seq))
        each.isForgotten = true;
    }
  }
}

const key = fc.constantFrom(...KEYS);
const step = fc.oneof(
  {
    weight: 5,
    arbitrary: fc.record({
      t: fc.constant('put' as const),
      key,
      value: fc.option(fc.constant('1'), { freq: 3 }),
      quorum: fc.nat(FOLLOWERS),
    }),
  },
  { weight: 3, arbitrary: fc.record({ t: fc.constant('store' as const) }) },
  { weight: 8, arbitrary: fc.record({ t: fc.constant('ack' as const), back: fc.nat(8), follower: fc.nat(FOLLOWERS - 1) }) },
  { weight: 3, arbitrary: fc.record({ t: fc.constant('give up' as const), back: fc.nat(8) }) },
  { weight: 3, arbitrary: fc.record({ t: fc.constant('read' as const), key }) },
);

test('the table of writes shows the newest committed record, and calls nothing committed that is pending', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), fc.boolean(), (steps, isSettledAtTheEnd) => {
      const both = new Comparison();
      for (const step of steps) {
        if (step.t === 'put') both.put(step.key, step.value, step.quorum);
        else if (step.t === 'store') both.store();
        else if (step.t === 'ack') both.ack(both.all.length - step.back, step.follower);
        else if (step.t === 'give up') both.giveUp(both.all.length - step.back);
        else both.read(step.key);
        both.check();
      }
      if (!isSettledAtTheEnd) return;
      both.store();
      for (let follower = 0; follower < FOLLOWERS; follower++) for (const { seq } of both.all) both.ack(seq, follower);
      both.check();
      expect(both.writes.waiting + both.writes.bytes).toBe(0);
    }),
    { numRuns: 300 },
  );
});

test('a write with all the acks it needs is not committed before the leader holds it itself', () => {
  const both = new Comparison();
  both.put('a', '1', 1);
  const [write] = both.writes.all();
  write?.acks.add(0);
  expect(write !== undefined && both.writes.isCommitted(write)).toBe(false);
  both.store();
  expect(both.writes.waiting).toBe(0);
});
