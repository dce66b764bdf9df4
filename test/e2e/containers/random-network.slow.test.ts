/** The simulated network of containers is the one that the user has typed, also after Docker has restarted them. */

import { onTestFinished, test } from 'vitest';
import { down } from '../../../src/cluster/lifecycle/down.ts';
import { NetworkJourney } from '../../cluster/network-journey.ts';
import { engines } from '../../support/engines.ts';
import { requireDocker } from '../../support/require.ts';
import { consecutiveSeeds } from '../../support/seeds.ts';
import { homeOfTest } from '../home-per-test.ts';

test.for(consecutiveSeeds(2))('the network stays as it was typed, with seed %i', { timeout: 900_000 }, async (seed, context) => {
  requireDocker(context);
  const home = homeOfTest();
  onTestFinished(async () => void (await down('default', { engines, home: home.path, purge: true })));
  const journey = await NetworkJourney.begin(home, seed, 'containers');
  await journey.round();
});
