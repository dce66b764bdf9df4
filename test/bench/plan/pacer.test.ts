import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Pacer, type Ramp, rampAt, rampDuration, rampPeak, rampStartOf } from '../../../src/bench/plan/pacer.ts';

test.each<[string, Partial<ConstructorParameters<typeof Pacer>[0]>, readonly number[], readonly object[]]>([
  [
    'a closed loop sends whenever it is asked, until the requests are used up',
    { writes: 2 },
    [0, 70, 80],
    [{ index: 0, intendedMs: 0 }, { index: 1, intendedMs: 70 }, { kind: 'done' }],
  ],
  ['a closed loop ends with its duration', { writes: 100, durationMs: 50 }, [49.9, 50], [{ kind: 'send' }, { kind: 'done' }]],
  [
    'an open loop waits for the intended start',
    { rate: 100, writes: 3 },
    [0, 4, 10, 10],
    [{ index: 0, intendedMs: 0 }, { ms: 6 }, { index: 1, intendedMs: 10 }, { ms: 10 }],
  ],
])('%s', (_what, load, asks, paces) => {
  const pacer = new Pacer({ rate: null, writes: null, durationMs: null, isWrite: () => true, ...load });
  expect(asks.map((now) => pacer.next(now))).toMatchObject(paces);
});

test('an open loop sends the same requests at the same intended times, however it is asked', async () => {
  const asks = fc.array(fc.double({ min: 0, max: 40, noNaN: true }), { maxLength: 200 });
  await fc.assert(
    fc.property(asks, fc.integer({ min: 1, max: 500 }), (pauses, rate) => {
      const pacer = new Pacer({ rate, writes: 100, durationMs: null, isWrite: () => true });
      let now = 0;
      let expected = 0;
      for (const pause of pauses) {
        now += pause;
        const pace = pacer.next(now);
        if (pace.kind === 'send') {
          expect(pace).toEqual({ kind: 'send', index: expected, intendedMs: (expected * 1000) / rate });
          expect(pace.intendedMs).toBeLessThanOrEqual(now);
          expected += 1;
        } else if (pace.kind === 'wait') expect(pace.ms).toBeGreaterThan(0);
        else expect(expected).toBe(100);
      }
    }),
  );
});

test('an open loop at a ramp sends every request at its time, and ends with the ramp', () => {
  const rate = { start: 0, stages: [{ durationMs: 2000, target: 20 }] };
  const pacer = new Pacer({ rate, writes: null, durationMs: 2000, isWrite: () => true });
  expect(pacer.next(0)).toEqual({ kind: 'send', index: 0, intendedMs: 0 });
  // The area under this ramp until t is 5 t², which is 1 for the second request.
  const wait = pacer.next(100);
  expect(wait).toEqual({ kind: 'wait', ms: expect.closeTo(1000 * Math.sqrt(0.2) - 100, 9) });
  const paces = Array.from({ length: 20 }, () => pacer.next(5_000));
  expect(paces.filter(({ kind }) => kind === 'send')).toHaveLength(19);
  expect(paces.at(-1)).toEqual({ kind: 'done' });
});

test('a ramp goes in lines from target to target, jumps in a stage of no time, and stays at the last', () => {
  const stages = [
    { durationMs: 1000, target: 10 },
    { durationMs: 2000, target: 10 },
    { durationMs: 0, target: 20 },
    { durationMs: 500, target: 0 },
  ];
  const ramp: Ramp = { start: 0, stages };
  expect([rampDuration(ramp), rampPeak(ramp), rampPeak({ ...ramp, start: 30 })]).toEqual([3500, 20, 30]);
  expect([0, 500, 1000, 2999, 3000, 3250, 3500, 9999].map((ms) => rampAt(ramp, ms))).toEqual([0, 5, 10, 10, 20, 10, 0, 0]);
});

describe('an open loop at a ramp', () => {
  const rates = fc.double({ min: 0, max: 500, noNaN: true });
  const ramps = fc.record({
    start: fc.oneof(fc.constant(0), rates),
    stages: fc.array(fc.record({ durationMs: fc.integer({ min: 0, max: 3000 }), target: fc.oneof(fc.constant(0), rates) }), {
      minLength: 1,
      maxLength: 5,
    }),
  });

  /** Returns the area under the ramp until t as a sum of trapezoids, and so by another formula than the tested one. */
  function areaUntil(ramp: Ramp, ms: number): number {
    const ends = ramp.stages.map((_, i) => rampDuration({ ...ramp, stages: ramp.stages.slice(0, i + 1) }));
    const stops = [0, ...ends.filter((end) => end < ms), ms];
    return stops.slice(1).reduce((sum, stop, i) => {
      const began = stops[i] as number;
      // The value is taken within the piece, because the ramp has two values where it jumps.
      const middle = rampAt(ramp, (began + stop) / 2);
      return sum + (middle * (stop - began)) / 1000;
    }, 0);
  }

  test('starts request i at the time at which the area below the ramp is i', async () => {
    await fc.assert(
      fc.property(ramps, fc.nat({ max: 200 }), (ramp, index) => {
        const start = rampStartOf(ramp, index);
        if (start === null) expect(areaUntil(ramp, rampDuration(ramp))).toBeLessThanOrEqual(index + 1e-6);
        else expect(areaUntil(ramp, start)).toBeCloseTo(index, 5);
      }),
      { numRuns: 500 },
    );
  });
});
