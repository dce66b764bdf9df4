import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { longestGap } from '../../../src/bench/analysis/write-outage.ts';
import type { Sample } from '../../../src/store/client/sample.ts';

function write(dueMs: number, endMs: number, ok = true): Sample {
  const unknown = { version: null, acks: null, storeMs: null, quorumMs: null, floorMs: null };
  const answer = ok ? { ok, status: 200, error: null } : { ok, status: 0, error: 'unreachable' };
  return { quorum: 1, index: 0, phase: 'load', op: 'put', key: 'a', intendedMs: dueMs, startMs: dueMs, endMs, ...answer, ...unknown };
}

/** Tries every time from one whole millisecond to another: a write must wait at its beginning, and none may succeed within it. */
function byDefinition(writes: readonly Sample[]): number | null {
  if (!writes.some(({ ok }) => ok)) return null;
  const lastDue = Math.max(...writes.map(({ intendedMs }) => intendedMs));
  const endsWell = writes.every(({ ok, intendedMs }) => ok || intendedMs < lastDue);
  const end = Math.max(...writes.filter(({ ok }) => ok || !endsWell).map(({ endMs }) => endMs));
  let longest = 0;
  for (let from = 0; from < end; from++) {
    if (!writes.some(({ intendedMs, endMs }) => intendedMs <= from && from < endMs)) continue;
    for (let to = from + 1; to <= end; to++) {
      if (!writes.some(({ ok, endMs }) => ok && from < endMs && endMs < to)) longest = Math.max(longest, to - from);
    }
  }
  return longest;
}

test('the gap is the longest time without a success in which a write was wanted, whatever the load was', async () => {
  const writes = fc.array(
    fc.record({ due: fc.nat(30), took: fc.integer({ min: 1, max: 12 }), ok: fc.boolean() }).map((w) => write(w.due, w.due + w.took, w.ok)),
    { maxLength: 12 },
  );
  await fc.assert(
    fc.property(writes, (made) => {
      const gap = longestGap(made);
      expect(gap?.ms ?? null).toBe(byDefinition(made));
      if (gap === null) return;
      const [from, to] = [gap.at_ms, gap.at_ms + gap.ms];
      expect(made.filter(({ ok, endMs }) => ok && from < endMs && endMs < to)).toEqual([]);
      expect(gap.is_over).toBe(gap.ms === 0 || made.some(({ ok, endMs }) => ok && endMs === to));
    }),
    { numRuns: 2_000 },
  );
});

test('a write that times out after all later ones have succeeded is no gap, unless an action came after those', () => {
  const writes = [write(0, 5000, false), write(100, 150), write(200, 250)];
  expect(longestGap(writes, [50, 9000])).toEqual({ ms: 150, at_ms: 0, is_over: true });
  expect(longestGap(writes, [260])).toEqual({ ms: 4750, at_ms: 250, is_over: false });
});
