import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { type StaleRead, stalePoints } from '../../../src/bench/analysis/followers/stale-reads.ts';
import { wilson } from '../../../src/bench/stats/confidence-intervals.ts';
import type { WriteTrace } from '../../../src/cluster/model/write-trace.ts';

/** Returns the trace of a write with these delays of n2, n3 and so on. A follower that acked did so after its delay. */
function write(version: string, need: number, delays: readonly number[], down: readonly string[] = []): WriteTrace {
  const followers = delays.map((delayMs, i) => {
    const id = `n${i + 2}`;
    return [id, { delayMs, sentMs: delayMs, ackedMs: down.includes(id) ? null : delayMs }] as const;
  });
  return { version, need, storedMs: 0, followers: Object.fromEntries(followers) };
}

function read(fields: Partial<StaleRead> = {}): StaleRead {
  return { version: '1.1', follower: 'n2', afterMs: 0, sentMs: 0, isStale: false, ...fields };
}

function pointsOf(reads: readonly StaleRead[], trace: readonly WriteTrace[], hasLoss: boolean): ReturnType<typeof stalePoints> {
  return stalePoints({ step: 's', afterMs: reads.map(({ afterMs }) => afterMs) }, reads, trace, hasLoss);
}

describe('a point', () => {
  test('counts the reads of its time, and those that failed apart', () => {
    const reads = [
      read({ afterMs: 50, sentMs: 51, isStale: true }),
      read({ afterMs: 50, sentMs: 53, isStale: false }),
      read({ afterMs: 50, sentMs: 99, isStale: null }),
      read({ afterMs: 0, sentMs: 1, isStale: true }),
    ];
    expect(pointsOf(reads, [], false)).toEqual([
      {
        row: 's after=0ms',
        after_ms: 0,
        sent_ms: 1,
        reads: 1,
        reads_failed: 0,
        stale: 1,
        share: 1,
        ci95: wilson({ hits: 1, trials: 1 }),
        model: null,
      },
      {
        row: 's after=50ms',
        after_ms: 50,
        sent_ms: 52,
        reads: 2,
        reads_failed: 1,
        stale: 1,
        share: 0.5,
        ci95: wilson({ hits: 1, trials: 2 }),
        model: null,
      },
    ]);
  });

  test('of which every read failed has no share', () => {
    expect(pointsOf([read({ isStale: null })], [write('1.1', 1, [1, 2])], false)).toEqual([
      { row: 's after=0ms', after_ms: 0, sent_ms: 0, reads: 0, reads_failed: 1, stale: 0, share: null, ci95: null, model: null },
    ]);
  });
});

describe('the model of a read', () => {
  const model = (trace: WriteTrace[], ...reads: StaleRead[]) => pointsOf(reads, trace, false)[0]?.model;

  test('is stale if the follower’s own delay is longer than the floor and the time since', () => {
    // With quorum 2 and delays of 10, 30 and 50 ms, the write is acknowledged after 30 ms.
    const trace = [write('1.1', 2, [10, 30, 50])];
    expect(model(trace, read({ follower: 'n2' }))).toBe(0);
    expect(model(trace, read({ follower: 'n3' }))).toBe(0);
    expect(model(trace, read({ follower: 'n4' }))).toBe(1);
    expect(model(trace, read({ follower: 'n4', sentMs: 19.9 }))).toBe(1);
    expect(model(trace, read({ follower: 'n4', sentMs: 20 }))).toBe(0);
  });

  test('leaves out followers that are down, because no write waited for their delays', () => {
    // n2 has a delay of 0 ms but is dead. The first ack is that of n3 after 40 ms, and n4 lacks the write for another 20 ms.
    const trace = [write('1.1', 1, [0, 40, 60], ['n2'])];
    expect(model(trace, read({ follower: 'n4', sentMs: 19 }))).toBe(1);
    expect(model(trace, read({ follower: 'n4', sentMs: 21 }))).toBe(0);
  });

  test('needs the trace of the write, enough acks in it, and a network without loss', () => {
    expect(model([], read())).toBeNull();
    expect(model([write('1.2', 1, [1, 2])], read())).toBeNull();
    expect(model([write('1.1', 1, [1, 2])], read({ follower: 'n9' }))).toBeNull();
    expect(model([write('1.1', 2, [1, 2], ['n3'])], read())).toBeNull();
    expect(pointsOf([read()], [write('1.1', 1, [1, 2])], true)[0]?.model).toBeNull();
  });

  test('right after the answer is (N - k)/N of the followers, whatever the delays', async () => {
    const distinct = fc.uniqueArray(fc.integer({ min: 0, max: 100_000 }), { minLength: 1, maxLength: 7 });
    await fc.assert(
      fc.property(distinct, fc.nat(), (delays, chance) => {
        const need = chance % (delays.length + 1);
        const reads = delays.map((_, i) => read({ follower: `n${i + 2}` }));
        const isInstant = need === 0 && delays.includes(0);
        const expected = (delays.length - need - (isInstant ? 1 : 0)) / delays.length;
        expect(model([write('1.1', need, delays)], ...reads)).toBeCloseTo(expected, 12);
      }),
    );
  });
});
