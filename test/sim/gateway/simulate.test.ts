import { expect, test } from 'vitest';
import { consecutiveSeeds, fewOrAll } from '../../support/seeds.ts';
import { GATEWAY_MUTANTS } from './mutants.ts';
import { simulateGateway } from './simulate.ts';

const SEEDS = consecutiveSeeds(fewOrAll(20, 200));
/** A change of the gateway can move the seeds that show a mistake. */
const SEARCHED_SEEDS = 2_000;
const timeout = 180_000;

test('the gateway keeps its rules under random faults', { timeout }, async () => {
  const total = { writes: 0, promotions: 0 };
  for (const seed of SEEDS) {
    const { violation, writes, promotions } = await simulateGateway(seed);
    expect(violation, `npm run sim:gateway -- --seeds 1 --seed ${seed}`).toBeNull();
    total.writes += writes;
    total.promotions += promotions;
  }
  expect(total.writes).toBeGreaterThan(10 * SEEDS.length);
  expect(total.promotions).toBeGreaterThan(SEEDS.length);
});

test('a seed repeats exactly, whatever ran before it', async () => {
  const [first, other, again] = [await simulateGateway(7), await simulateGateway(8), await simulateGateway(7)];
  expect(again).toEqual(first);
  expect(other).not.toEqual(first);
});

test.for(GATEWAY_MUTANTS)(
  'the checker detects a gateway in which $name',
  { timeout },
  async ({ seed: first, apply }, { onTestFinished }) => {
    const repair = apply();
    onTestFinished(() => void repair());
    let seed = first;
    while (seed < first + SEARCHED_SEEDS && (await simulateGateway(seed)).violation === null) seed += 1;
    repair();
    expect(seed).toBeLessThan(first + SEARCHED_SEEDS);
    expect((await simulateGateway(seed)).violation, 'without the mistake').toBeNull();
  },
);
