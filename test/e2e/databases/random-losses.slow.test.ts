/** Random scenarios that lose writes, on each database. */
import { test } from 'vitest';
import { requireEngine } from '../../support/require.ts';
import { selectedSeeds } from '../../support/seeds.ts';
import { checkLosses } from '../processes/random-scenarios/check-losses.ts';

const ENGINES = ['postgres', 'mariadb', 'redis', 'etcd'] as const;
const CASES = ENGINES.flatMap((engine) => selectedSeeds([2, 1]).map((seed) => ({ engine, seed })));

test.for(CASES)(
  'random scenario $seed on $engine names the writes that it has lost',
  { timeout: 300_000 },
  async ({ engine, seed }, context) => {
    requireEngine(context, engine);
    await context.annotate(await checkLosses(seed, engine));
  },
);
