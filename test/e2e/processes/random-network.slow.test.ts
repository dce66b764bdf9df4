/** The simulated network of kvctl's store is the one that the user has typed, after any sequence of commands. */
import { test } from 'vitest';
import { NetworkJourney } from '../../cluster/network-journey.ts';

import { consecutiveSeeds } from '../../support/seeds.ts';
import { homeOfTest } from '../home-per-test.ts';

const ROUNDS = 2;

test.for(consecutiveSeeds(3))('the network stays as it was typed, with seed %i', { timeout: 600_000 }, async (seed) => {
  const journey = await NetworkJourney.begin(homeOfTest(), seed, 'processes');
  for (let round = 0; round < ROUNDS; round++) await journey.round();
});
