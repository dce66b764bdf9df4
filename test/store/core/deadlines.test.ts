import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Deadlines } from '../../../src/store/core/ack-tracker.ts';
import type { PendingWrite } from '../../../src/store/core/pending-writes.ts';
import { pendingWrite } from './pending-write.ts';

const FAIL_EARLY_MS = 250;
const TIMEOUT_MS = 5000;

function writeOf(seq: number, now: number, timeoutMs: number | null): PendingWrite {
  const record = { key: 'a', value: '1', version: { epoch: 1, seq }, quorum: 1, timestampMs: 0 };
  return pendingWrite(record, { admittedAt: now, timeoutMs: timeoutMs ?? TIMEOUT_MS, mayFailEarly: timeoutMs === null });
}

/** Returns when the model gives up a write. */
function endOf({ admittedAt, timeoutMs, unmeetableSince }: PendingWrite): number {
  return Math.min(admittedAt + timeoutMs, unmeetableSince === null ? Number.POSITIVE_INFINITY : unmeetableSince + FAIL_EARLY_MS);
}

test('a write is given up at its deadline, or 250 ms after it became impossible, and no other write is', async () => {
  const step = fc.oneof(
    { weight: 5, arbitrary: fc.record({ t: fc.constant('add' as const), timeoutMs: fc.option(fc.nat(8000)), isShort: fc.boolean() }) },
    { weight: 3, arbitrary: fc.record({ t: fc.constant('answer' as const), which: fc.nat() }) },
    { weight: 2, arbitrary: fc.record({ t: fc.constant('short' as const), which: fc.nat() }) },
    { weight: 2, arbitrary: fc.record({ t: fc.constant('enough' as const), which: fc.nat() }) },
    { weight: 4, arbitrary: fc.record({ t: fc.constant('pass' as const), ms: fc.oneof(fc.nat(300), fc.nat(6000)) }) },
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100, size: 'max' }), (steps) => {
      const deadlines = new Deadlines(FAIL_EARLY_MS);
      let waiting: PendingWrite[] = [];
      let [now, seq] = [0, 0];
      const answer = (write: PendingWrite) => {
        deadlines.remove(write);
        write.isWaiting = false;
        waiting = waiting.filter((each) => each !== write);
      };
      for (const step of steps) {
        const write = 'which' in step ? waiting[step.which % waiting.length] : undefined;
        if (step.t === 'add') {
          const added = writeOf(++seq, now, step.timeoutMs);
          waiting.push(added);
          deadlines.add(added);
          if (step.isShort) deadlines.markUnmeetable(added, now);
          // A write with a timeout of its own is not given up earlier.
          if (step.timeoutMs !== null) expect(added.unmeetableSince).toBe(null);
        } else if (step.t === 'answer' && write !== undefined) answer(write);
        else if (step.t === 'short' && write?.unmeetableSince === null) deadlines.markUnmeetable(write, now);
        else if (step.t === 'enough' && write !== undefined) deadlines.clearUnmeetable(write);
        else if (step.t === 'pass') {
          now += step.ms;
          const expected = waiting.filter((each) => endOf(each) <= now).map((each) => each.id);
          const expired: number[] = [];
          for (let next = deadlines.next(); next !== null && next.at <= now; next = deadlines.next()) {
            expired.push(next.write.id);
            answer(next.write);
          }
          expect(expired.sort((a, b) => a - b)).toEqual(expected);
        }
        expect(deadlines.next()?.at ?? Number.POSITIVE_INFINITY).toBe(Math.min(...waiting.map(endOf)));
      }
    }),
    { numRuns: 150 },
  );
});
