import { expect, test } from 'vitest';
import { reorderingOf } from '../../../src/bench/analysis/followers/reordering.ts';
import type { WriteTrace } from '../../../src/cluster/model/write-trace.ts';
import type { Sample } from '../../../src/store/client/sample.ts';

type Times = readonly [sentMs: number | null, ackedMs: number | null];

/** Write i has the version 1.i, and is admitted at the time 0. */
function loadOf(...writes: readonly (readonly [key: string, n2: Times, n3?: Times])[]): [Sample[], WriteTrace[]] {
  const follower = ([sentMs, ackedMs]: Times) => ({ delayMs: 0, sentMs, ackedMs });
  return [
    writes.map(([key], index) => ({ phase: 'load', op: 'put', ok: true, key, version: `1.${index + 1}` }) as Sample),
    writes.map(([, n2, n3], index) => ({
      version: `1.${index + 1}`,
      admittedAtMs: 0,
      need: 1,
      storedMs: 0,
      followers: { n2: follower(n2), ...(n3 && { n3: follower(n3) }) },
    })),
  ];
}

test('a late message leaves a wrong value only if it is the last one of its key', () => {
  const load = loadOf(['a', [30, 31]], ['a', [10, 11]], ['b', [20, 21]], ['b', [5, 6]], ['b', [40, 41]]);
  expect(reorderingOf(...load)).toEqual({ messages: 5, out_of_order: 2, values: 2, wrong_values: 1 });
});

test('messages of one commit are in the order of sending, and those that were sent together are in order', () => {
  expect(reorderingOf(...loadOf(['a', [20, 50]], ['a', [10, 50]]))).toMatchObject({ out_of_order: 1 });
  expect(reorderingOf(...loadOf(['a', [10 + 1e-9, 50]], ['a', [10, 50]]))).toMatchObject({ out_of_order: 0 });
});

test('a follower that missed a message, or got it by catching up, is left out', () => {
  const figures = { messages: 2, out_of_order: 1, values: 1, wrong_values: 1 };
  expect(reorderingOf(...loadOf(['a', [20, 21], [9, 10]], ['a', [10, 11], [5, null]]))).toEqual(figures);
  expect(reorderingOf(...loadOf(['a', [20, 21], [9, 10]], ['a', [10, 11], [null, 5]]))).toEqual(figures);
});

test('there are no figures if a write failed, or is not in the trace', () => {
  const [samples, trace] = loadOf(['a', [20, 21]], ['a', [10, 11]]);
  expect(reorderingOf(samples, trace.slice(1))).toBeUndefined();
  expect(reorderingOf([...samples, { ...samples[0]!, ok: false, version: null }], trace)).toBeUndefined();
});
