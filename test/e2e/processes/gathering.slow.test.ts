import { test } from 'vitest';
import { expectLossOnlyWithoutGathering } from '../gathering.ts';

test('the promotion of a follower that lags loses writes only without gathering', { timeout: 400_000 }, () =>
  expectLossOnlyWithoutGathering('sqlite'),
);
