import { describe, expect, test } from 'vitest';
import { lockWait } from '../../../../../src/extensions/databases/existing/testbed/lock-wait.ts';
import { Prng } from '../../../../../src/lib/prng.ts';

/** Keys as the load generator draws them. */
const drawn = (writes: number, keys: number) => {
  const prng = new Prng(1);
  return Array.from({ length: writes }, () => `key-${prng.int(keys)}`);
};

describe('waiting for the lock of a row', () => {
  test('costs nothing where no two writes meet', () => {
    expect(lockWait({ keys: ['a', 'a', 'a'], inFlight: 1, writeMs: 100 })).toBe(0);
    expect(lockWait({ keys: ['a', 'b', 'c', 'd'], inFlight: 2, writeMs: 100 })).toBe(0);
    expect(lockWait({ keys: [], inFlight: 10, writeMs: 100 })).toBe(0);
  });

  test('on a single key, each write waits for all that came before it', () => {
    // The first three wait for 0, 1 and 2 others. After that each client finds the two others before it.
    expect(lockWait({ keys: ['a', 'a', 'a'], inFlight: 3, writeMs: 100 })).toBe(100);
    expect(lockWait({ keys: new Array(1_000).fill('a'), inFlight: 3, writeMs: 100 })).toBeCloseTo(200, -1);
  });

  test('on the lab’s 10 keys with 10 in flight, it takes more than half of the delay, and hardly anything on 1,000 keys', () => {
    const waitOn = (keys: number) => lockWait({ keys: drawn(10_000, keys), inFlight: 10, writeMs: 1 });
    expect(waitOn(10)).toBeGreaterThan(0.5);
    expect(waitOn(10)).toBeLessThan(1);
    expect(waitOn(1_000)).toBeLessThan(0.02);
  });
});
