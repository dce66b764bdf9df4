import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { type KvRecord, sizeOf } from '../../../src/store/core/record.ts';
import { Backlog, SendQueue } from '../../../src/store/core/send-queue.ts';
import { ZERO } from '../../../src/store/core/version.ts';

function recordOf(seq: number): KvRecord {
  return { key: `k${seq}`, value: '1', version: { epoch: 1, seq }, quorum: 1, timestampMs: 0 };
}

/** A simple model of the backlog: a list of all records that are held back. */
interface Held {
  readonly seq: number;
  /** The time until which the record must not be sent. For collapsed records it is the latest time of their group. */
  until: number;
  group: number | null;
}

test('a backlog lets go of a record when it, everything older, and all it was collapsed with are due and durable', async () => {
  const step = fc.oneof(
    { weight: 6, arbitrary: fc.record({ t: fc.constant('push' as const), delay: fc.nat(50) }) },
    { weight: 3, arbitrary: fc.record({ t: fc.constant('release' as const), pass: fc.nat(30), store: fc.nat(10) }) },
    { weight: 1, arbitrary: fc.record({ t: fc.constant('collapse' as const) }) },
    { weight: 1, arbitrary: fc.record({ t: fc.constant('take' as const) }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 80, size: 'max' }), (steps) => {
      const backlog = new Backlog();
      let held: Held[] = [];
      let [now, durable, seq, groups] = [0, 0, 0, 0];
      for (const step of steps) {
        if (step.t === 'push') {
          seq += 1;
          backlog.push({ record: recordOf(seq), dueAt: now + step.delay });
          held.push({ seq, until: now + step.delay, group: null });
        } else if (step.t === 'release') {
          now += step.pass;
          durable = Math.min(seq, durable + step.store);
          backlog.release(now, { epoch: 1, seq: durable });
          const isFree = (each: Held) => each.until <= now && each.seq <= durable;
          const isGroupFree = (each: Held) => held.every((other) => other.group !== each.group || isFree(other));
          while (held[0] !== undefined && isFree(held[0]) && (held[0].group === null || isGroupFree(held[0]))) {
            const { group } = held[0];
            held = group === null ? held.slice(1) : held.filter((each) => each.group !== group);
          }
        } else if (step.t === 'collapse') {
          backlog.collapse();
          const fresh = held.filter((each) => each.group === null);
          const until = Math.max(...fresh.map((each) => each.until));
          groups += 1;
          for (const each of fresh) Object.assign(each, { until, group: groups });
        } else if (backlog.isWhole) {
          expect(backlog.takeAll().map((each) => each.record.version.seq)).toEqual(held.map((each) => each.seq));
          held = [];
        }
        const [first] = held;
        expect(backlog.before(1)).toEqual(first === undefined ? null : { epoch: 1, seq: first.seq - 1 });
        expect(backlog.firstDueAt()).toBe(first?.until ?? Number.POSITIVE_INFINITY);
        expect(backlog.isWhole).toBe(held.every((each) => each.group === null));
        expect(backlog.size).toBe(held.filter((each) => each.group === null).length);
        const whole = held.filter((each) => each.group === null);
        expect(backlog.bytes).toBe(whole.reduce((sum, each) => sum + sizeOf(recordOf(each.seq)), 0));
      }
    }),
    { numRuns: 200 },
  );
});

test('a record that is larger than a batch is sent alone', () => {
  const queue = new SendQueue(ZERO, { batchMax: 9, batchBytes: 1, queueRecords: 9, queueBytes: 10_000 }, () => null);
  queue.startStream(ZERO);
  for (const seq of [1, 2]) queue.admit(recordOf(seq), 0, 0);
  expect([queue.nextBatch(), queue.nextBatch(), queue.nextBatch()]).toEqual([[recordOf(1)], [recordOf(2)], []]);
});
