import { expect, test } from 'vitest';
import type { TimedAction } from '../../../../src/bench/plan/plan.ts';
import { lateActionFindings, lateFaultCaveats } from '../../../../src/bench/testbeds/cluster/late-actions.ts';

const at = (atMs: number, kind: 'kill' | 'restart' | 'promote', nodes = 'n4'): TimedAction => ({ atMs, action: { kind, nodes } });

test('a fault that begins after the last write makes its row inconclusive', () => {
  expect(lateFaultCaveats([at(1_000, 'kill')], 140)).toEqual([{ code: 'late_fault', action: 'kill n4', late_ms: 860 }]);
  expect(lateFaultCaveats([at(1_000, 'kill')], 1_001)).toEqual([]);
});

test('the end of a fault, and a promotion that prepares the next row, may come later, and are only reported', () => {
  expect(lateActionFindings({ step: 'l', during: [at(100, 'promote'), at(600, 'kill'), at(900, 'restart')] }, 500)).toMatchObject([
    { kind: 'unchecked', row: 'l', text: 'the load had ended before "restart n4" at 900 ms' },
  ]);
  expect(lateFaultCaveats([at(100, 'kill'), at(900, 'restart'), at(950, 'promote')], 500)).toEqual([]);
});
