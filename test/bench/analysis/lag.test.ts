import { expect, test } from 'vitest';
import { greatestLag, type LagSample, lagInPart, peakLags, thinLag } from '../../../src/bench/analysis/followers/lag.ts';

test('a gap of any follower makes the greatest lag a lower bound, and only gaps give none', () => {
  const unknown = { node: 'n2', atMs: 100, lagMs: null };
  const known = [
    { node: 'n3', atMs: 100, lagMs: 900 },
    { node: 'n3', atMs: 200, lagMs: 1000 },
    { node: 'n4', atMs: 200, lagMs: 0 },
  ];
  expect(greatestLag(peakLags(known))).toEqual({ node: 'n3', max_ms: 1000, has_gaps: false });
  expect(greatestLag(peakLags([unknown, ...known]))).toEqual({ node: 'n3', max_ms: 1000, has_gaps: true });
  expect(greatestLag(peakLags([unknown]))).toBeUndefined();
});

test('the peaks are in the order of the nodes, whichever follower has the first sample', () => {
  const samples = ['n10', 'n3', 'n2'].map((node, index) => ({ node, atMs: index, lagMs: 5 }));
  expect(peakLags(samples).map(({ node }) => node)).toEqual(['n2', 'n3', 'n10']);
});

test('an hour of samples is thinned to a few hundred, and each phase keeps its peak and its gap', () => {
  const special = new Map([
    [1_000_000, 7_000],
    [1_000_100, 5_000],
    [1_000_500, null],
  ]);
  const samples = Array.from({ length: 36_000 }, (_, index): LagSample => {
    const atMs = 100 * index;
    return { node: 'n2', atMs, lagMs: special.has(atMs) ? (special.get(atMs) as number | null) : index % 50 };
  });
  const thinned = thinLag(samples, [1_000_050]);
  expect(thinned.length).toBeLessThan(410);
  expect([0, 1].flatMap((part) => peakLags(lagInPart(thinned, [0, 1_000_050], part)))).toEqual([
    { node: 'n2', max_ms: 7_000, has_gaps: false },
    { node: 'n2', max_ms: 5_000, has_gaps: true },
  ]);
});
