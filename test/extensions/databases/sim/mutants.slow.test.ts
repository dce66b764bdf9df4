/** The simulation of the gateway detects each planted mistake. */
import { expect, test } from 'vitest';
import { GATEWAY_MUTANTS } from './mutants.ts';
import { simulateGateway } from './simulate.ts';

/** A change of the gateway can move the seeds that show a mistake. */
const SEARCHED_SEEDS = 2_000;

test.for(GATEWAY_MUTANTS)('the checker detects a gateway in which $name', async ({ name, seed: first, apply }, { onTestFinished }) => {
  const repair = apply();
  onTestFinished(() => void repair());
  let seed = first;
  while (seed < first + SEARCHED_SEEDS && (await simulateGateway(seed)).violation === null) seed += 1;
  repair();
  expect(seed).toBeLessThan(first + SEARCHED_SEEDS);
  if (seed !== first) console.log(`To save this search, give "${name}" the seed ${seed} in mutants.ts.`);
  expect((await simulateGateway(seed)).violation, 'without the mistake').toBeNull();
});
