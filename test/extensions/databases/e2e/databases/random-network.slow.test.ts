/** The simulated network of a database is the one that the user has typed, after any sequence of commands. */
import { test } from 'vitest';
import { NetworkJourney } from '../../../../cluster/network-journey.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { consecutiveSeeds } from '../../../../support/seeds.ts';

const ROUNDS = 2;

test.for(consecutiveSeeds(3))('the network stays as it was typed, with seed %i', { timeout: 600_000 }, async (seed, context) => {
  requireEngine(context, 'redis');
  const journey = await NetworkJourney.begin(homeOfTest(), seed, 'redis');
  for (let round = 0; round < ROUNDS; round++) await journey.round();
});
