import { expect, test } from 'vitest';
import { combineResponses, ReadChoice } from '../../../src/bench/workload/quorum-read.ts';
import { Prng } from '../../../src/lib/prng.ts';
import type { LoadResponse } from '../../../src/store/client/load-client.ts';

const NODES = ['n2', 'n3', 'n4', 'n5', 'n6'];

const drawn = (readQuorum: number, seed: number, reads: number): string[] => {
  const choice = new ReadChoice(NODES, readQuorum, new Prng(seed));
  return Array.from({ length: reads }, (_, index) => choice.at(index).sort().join());
};

test('single nodes take turns', () => {
  expect(drawn(1, 10, 6)).toEqual([...NODES, 'n2']);
});

test('each of the ten sets of three nodes is equally likely, and the seed decides the draw', () => {
  const counts = [...Map.groupBy(drawn(3, 10, 10_000), (set) => set).values()].map(({ length }) => length);
  expect(counts).toHaveLength(10);
  // The standard error of each count is 30.
  for (const count of counts) expect(Math.abs(count - 1_000)).toBeLessThan(120);
  expect(drawn(3, 10, 20)).toEqual(drawn(3, 10, 20));
  expect(drawn(3, 11, 20)).not.toEqual(drawn(3, 10, 20));
});

test('a read returns the newest version or a failure, and lasts until its slowest response', () => {
  const from = (node: string, version: string | null, endMs: number, ok = true) =>
    ({ node, version, ok, startMs: endMs / 10, endMs }) as LoadResponse;
  const responses = [from('n2', null, 40), from('n3', '1.9', 10), from('n4', '1.10', 20), from('n5', null, 30)];
  expect(combineResponses(responses)).toEqual({
    asked: ['n2', 'n3', 'n4', 'n5'],
    node: 'n4',
    version: '1.10',
    ok: true,
    startMs: 1,
    endMs: 40,
  });
  expect(combineResponses([...responses, from('n6', null, 20, false)])).toMatchObject({ node: 'n6', ok: false, endMs: 40 });
});
