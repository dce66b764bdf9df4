/** Random scenarios that lose writes, on kvctl's own stores. test/extensions/databases/e2e/databases has the same for the databases. */
import { test } from 'vitest';
import { selectedSeeds } from '../../../support/seeds.ts';
import { checkLosses } from './check-losses.ts';

const CASES = selectedSeeds([1, 2, 3, 4]).map((seed) => ({ seed, store: seed % 4 === 1 || seed % 4 === 2 ? 'memory' : 'sqlite' }));

test.for(CASES)(
  'random scenario $seed on $store names the writes that it has lost',
  { timeout: 300_000 },
  async ({ seed, store }, { annotate }) => {
    await annotate(await checkLosses(seed, store));
  },
);
