import { expect, test } from 'vitest';
import { consecutiveSeeds, fewOrAll } from '../../../support/seeds.ts';
import { simulateGateway } from './simulate.ts';

const SEEDS = consecutiveSeeds(fewOrAll(20, 200));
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

test('a held replica that has diverged passes the dry run of a forced promotion', async () => {
  const { violation, history } = await simulateGateway(634_782_003);
  expect(violation).toBeNull();
  expect(history.join('\n')).toMatch(/> hold \(n3\).*> reset log \(n1\).*> rehearse \(n3\)/s);
});

test('a replica whose admission waits for a frozen primary catches up from the next source', async () => {
  const { violation, history } = await simulateGateway(700_000_041, [23, 27, 34, 36, 37, 39, 40, 41, 42, 48]);
  expect(violation).toBeNull();
  expect(history.join('\n')).toMatch(/^.*redis.*> promote \(n4\).*> pause \(n4\).*> rehearse \(n1\)/s);
});

test('a diverged candidate sends its log to no other replica while the old primary is paused', async () => {
  const { violation, history } = await simulateGateway(226);
  expect(violation).toBeNull();
  expect(history.join('\n')).toMatch(/> restore \(n1\).*> pause \(n1\).*> promote \(n2\) \{"request":\{"force":true/s);
});

test('a seed repeats exactly, whatever ran before it', async () => {
  const [first, other, again] = [await simulateGateway(7), await simulateGateway(8), await simulateGateway(7)];
  expect(again).toEqual(first);
  expect(other).not.toEqual(first);
});
