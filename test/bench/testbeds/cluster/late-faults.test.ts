import { expect, test } from 'vitest';
import type { TimedAction } from '../../../../src/bench/plan/plan.ts';
import { lateActionFindings, lateFaultCaveats } from '../../../../src/bench/testbeds/cluster/late-actions.ts';
import type { Sample } from '../../../../src/store/client/sample.ts';

const at = (atMs: number, kind: 'kill' | 'restart' | 'promote', nodes = 'n4'): TimedAction => ({ atMs, action: { kind, nodes } });

/** A load whose last response came at 800 ms. */
const loadWith = (action: TimedAction, doneMs: number, failuresMs: readonly number[] = []) => ({
  done: [{ ...action, doneMs }],
  samples: failuresMs.map((endMs) => ({ ok: false, endMs }) as Sample),
  elapsedMs: 800,
});

test('a fault that is done after the last response is missed, whenever it began', () => {
  expect(lateFaultCaveats(loadWith(at(200, 'kill'), 3_200))).toEqual([{ code: 'late_fault', action: 'kill n4', late_ms: 2_400 }]);
  expect(lateFaultCaveats(loadWith(at(1_000, 'kill'), 1_010))).toEqual([{ code: 'late_fault', action: 'kill n4', late_ms: 210 }]);
  expect(lateFaultCaveats(loadWith(at(200, 'kill'), 799))).toEqual([]);
});

test('only a request that failed after the fault began shows that the load has met it', () => {
  expect(lateFaultCaveats(loadWith(at(200, 'kill'), 3_200, [250]))).toEqual([]);
  expect(lateFaultCaveats(loadWith(at(200, 'kill'), 3_200, [150]))).toHaveLength(1);
});

test('the end of a fault, and a promotion that prepares the next row, may come later, and are only reported', () => {
  expect(lateActionFindings({ step: 'l', during: [at(100, 'promote'), at(600, 'kill'), at(900, 'restart')] }, 500)).toMatchObject([
    { kind: 'unchecked', row: 'l', text: 'the load had ended before "restart n4" at 900 ms' },
  ]);
  for (const kind of ['restart', 'promote'] as const) expect(lateFaultCaveats(loadWith(at(900, kind), 950))).toEqual([]);
});
