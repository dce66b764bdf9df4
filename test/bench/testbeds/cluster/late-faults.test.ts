import { expect, test } from 'vitest';
import type { TimedAction } from '../../../../src/bench/plan/plan.ts';
import { lateActions, lateFaults } from '../../../../src/bench/testbeds/cluster/late-actions.ts';
import { whyRefused } from '../../../../src/bench/testbeds/cluster/step-context.ts';

const at = (atMs: number, kind: 'kill' | 'restart' | 'promote', nodes = 'n4'): TimedAction => ({ atMs, action: { kind, nodes } });

test('a fault that begins after the last write makes its row inconclusive', () => {
  expect(lateFaults([at(1_000, 'kill')], 140)).toEqual([{ code: 'late_fault', action: 'kill n4', late_ms: 860 }]);
  expect(lateFaults([at(1_000, 'kill')], 1_001)).toEqual([]);
});

test('the end of a fault, and a promotion that prepares the next row, may come later, and are only reported', () => {
  expect(lateActions({ step: 'l', during: [at(100, 'promote'), at(600, 'kill'), at(900, 'restart')] }, 500)).toMatchObject([
    { kind: 'unchecked', row: 'l', text: 'the load had ended before "restart n4" at 900 ms' },
  ]);
  expect(lateFaults([at(100, 'kill'), at(900, 'restart'), at(950, 'promote')], 500)).toEqual([]);
});

test.each([
  ['sqlite', 3, 2, 'it needs a majority, 3 of 5 nodes, and 2 are up'],
  ['sqlite', 2, 0, 'at quorum 0 only the old leader is guaranteed to have the acknowledged writes'],
  ['redis', 3, 2, 'at quorum 2 it needs responses from 3 of 4 followers, or acknowledged writes could be lost'],
] as const)('a refused promotion of %s with %i of 5 nodes down at quorum %i says why', (store, down, quorum, why) => {
  expect(whyRefused(5, store, down, quorum)).toBe(why);
});
