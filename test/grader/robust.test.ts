import { expect, test } from 'vitest';
import { slopeOf } from '../../src/grader/judge/robust.ts';

test('the slope of a line is found although one point is far off', () => {
  expect(slopeOf([1, 1, 3, 5, 7, 9].map((x) => [x, x === 5 ? 1_000 : 20 * x + 3]))).toBe(20);
});
