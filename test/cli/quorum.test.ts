import { expect, test } from 'vitest';
import { promotionOf } from '../../src/lib/majority.ts';

test('a promotion that loses nothing needs a majority of all nodes, and one that has every acknowledged write', () => {
  const needed = (followers: number) =>
    Array.from({ length: followers + 1 }, (_, quorum) => promotionOf(quorum, followers).lossless_promotion_needs);
  expect(needed(5)).toEqual([null, 5, 4, 4, 4, 4]);
  expect(needed(2)).toEqual([null, 2, 2]);
  expect(needed(1)).toEqual([null, null]);
});
