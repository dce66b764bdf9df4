import { expect, test } from 'vitest';
import { busyBetween, othersBusyBetween, throttlingBetween } from '../../../../src/bench/testbeds/cluster/machine-load.ts';

const look = (atMs: number, busyMs: number, own: Readonly<Record<string, number>>) => ({
  atMs,
  busyMs,
  ownMs: new Map(Object.entries(own)),
  quota: null,
});

test('what all processors worked, less our own part, was done by other programs', () => {
  const before = look(0, 10_000, { n1: 100, n2: 50 });
  const all = othersBusyBetween(before, look(1_000, 10_600, { n1: 100, n2: 50 })) ?? 0;
  expect(all).toBeGreaterThan(0);
  expect(othersBusyBetween(before, look(1_000, 10_600, { n1: 300, n2: 150 }))).toBeCloseTo(all / 2, 9);
  expect(othersBusyBetween(before, look(1_000, 10_600, { n1: 700, n2: 150 }))).toBe(0);
});

test('after a short look, and if a node died or was started meanwhile, it is not known', () => {
  const before = look(0, 0, { n1: 100, n2: 50 });
  expect(othersBusyBetween(before, look(100, 50, { n1: 110, n2: 60 }))).toBeNull();
  expect(othersBusyBetween(before, look(1_000, 900, { n1: 110 }))).toBeNull();
  expect(othersBusyBetween(before, look(1_000, 900, { n1: 900, n2: 5 }))).toBeNull();
  expect(othersBusyBetween(null, before)).toBeNull();
});

test('the CPU limit of a container is the reason if its processes often waited for it, and no other program is blamed', () => {
  const at = (atMs: number, periods: number, throttled: number) => ({
    ...look(atMs, atMs, { n1: 0 }),
    quota: { processors: 0.2, periods, throttled },
  });
  expect(throttlingBetween(at(0, 100, 50), at(1_000, 110, 52))).toEqual([{ code: 'throttled', processors: 0.2 }]);
  expect(throttlingBetween(at(0, 100, 50), at(1_000, 200, 52))).toEqual([]);
  expect(throttlingBetween(at(0, 100, 50), at(1_000, 100, 50))).toEqual([]);
  expect(othersBusyBetween(at(0, 100, 50), at(1_000, 110, 52))).toBeNull();
});

test('a leader that was never idle was busy for exactly the whole time', () => {
  expect(busyBetween({ active_ms: 0, idle_ms: 1_000.3 }, { active_ms: 10.3, idle_ms: 1_000.3 })).toBe(1);
  expect(busyBetween({ active_ms: 10, idle_ms: 100 }, { active_ms: 20, idle_ms: 130 })).toBe(0.25);
});
