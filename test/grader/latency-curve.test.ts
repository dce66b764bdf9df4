import { expect, test } from 'vitest';
import { compareCurves } from '../../src/grader/inference/latency-curve.ts';
import { slopeOf } from '../../src/grader/inference/robust-stats.ts';
import { expectPlay } from '../support/play.ts';

const curve = (text: string) => new Map(text.split(' ').flatMap((ms, index) => (ms === '-' ? [] : [[index + 1, Number(ms)] as const])));

test('curves.txt', async () => {
  await expectPlay('test/grader/plays/curves.txt', async (input) => {
    const [theirs = '', measured = '', spread = '100'] = input.split(', ');
    return Object.values(compareCurves(curve(theirs), curve(measured), JSON.parse(spread))).join(': ');
  });
});

test('the slope of a line is found although one point is far off', () => {
  expect(slopeOf([1, 1, 3, 5, 7, 9].map((x) => [x, x === 5 ? 1_000 : 20 * x + 3]))).toBe(20);
});
