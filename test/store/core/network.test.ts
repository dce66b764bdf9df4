import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { INSTANT_LINK } from '../../../src/cluster/simulation/new-replica.ts';
import { quantileOf } from '../../../src/lib/distribution.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { type LinkSetting, Network } from '../../../src/store/core/network.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'];
const FOLLOWERS = ['n2', 'n3', 'n4'];
const UNIFORM = { kind: 'uniform', min: 0, max: 1000 } as const;

function networkOf(seed: number, nodes: readonly string[] = NODES, loss = 0): Network {
  return new Network(seed, new Map<string, LinkSetting>(nodes.map((node) => [node, { delay: UNIFORM, loss, cut: null }])), INSTANT_LINK);
}

const seeds = fc.nat(2 ** 32);

test('a partition drops messages both ways, a one-way one those of the way it names, and they are counted by node', () => {
  const network = networkOf(1);
  const ways = () => NODES.map((node) => [network.dropIfCut('in', node), network.dropIfCut('out', node)]);
  network.change({
    nodes: new Map([
      ['n2', { cut: 'both' }],
      ['n3', { cut: 'in' }],
      ['n4', { cut: 'out' }],
    ]),
  });
  expect(ways()).toEqual([
    [false, false],
    [true, true],
    [true, false],
    [false, true],
  ]);
  network.change({ nodes: new Map([['n3', { cut: null }]]) });
  expect([network.dropIfCut('in', 'n3'), network.dropIfCut('out', 'n3'), network.dropIfCut('in', 'n9')]).toEqual([false, false, false]);
  expect([...NODES, 'n9'].map((node) => network.dropped(node))).toEqual([0, 2, 1, 1, 0]);
});

test('the same seed gives the same draws, set again or not', async () => {
  await fc.assert(
    fc.property(seeds, fc.integer({ min: 1, max: 30 }), (seed, writes) => {
      const network = networkOf(seed);
      const first = Array.from({ length: writes }, () => network.drawDelays(FOLLOWERS));
      expect(network.writesSinceSeed).toBe(writes);
      network.change({ seed });
      expect(network.writesSinceSeed).toBe(0);
      expect(Array.from({ length: writes }, () => network.drawDelays(FOLLOWERS))).toEqual(first);
      const other = networkOf(seed);
      expect(Array.from({ length: writes }, () => other.drawDelays(FOLLOWERS))).toEqual(first);
    }),
  );
});

test('delay i of a follower is the i-th number of its own stream, whatever happens to it and to the others', async () => {
  const happening = fc.record({ lost: fc.array(fc.constantFrom(...FOLLOWERS), { maxLength: 5 }), isCut: fc.boolean() });
  await fc.assert(
    fc.property(seeds, fc.array(happening, { maxLength: 30, size: 'max' }), (seed, happenings) => {
      const network = networkOf(seed, NODES, 0.5);
      const streams = FOLLOWERS.map((node) => new Prng(seed).fork(`delay:${node}`));
      for (const { lost, isCut } of happenings) {
        for (const node of lost) {
          network.losesNext(node);
          network.drawAgain(node);
        }
        network.change({ nodes: new Map([['n3', { cut: isCut ? 'both' : null }]]) });
        expect([...network.drawDelays(FOLLOWERS)]).toEqual(streams.map((stream) => quantileOf(UNIFORM, stream.next())));
      }
    }),
  );
});

test('another distribution takes the same draws, and leaves the others alone', () => {
  const plain = networkOf(7);
  const changed = networkOf(7);
  changed.change({ nodes: new Map([['n3', { delay: { kind: 'constant', value: 5 } }]]) });
  for (let write = 0; write < 20; write++) {
    const [n2, , n4] = plain.drawDelays(FOLLOWERS);
    expect([...changed.drawDelays(FOLLOWERS)]).toEqual([n2, 5, n4]);
  }
  changed.change({ nodes: new Map([['n3', { delay: UNIFORM }]]) });
  expect(changed.drawDelays(FOLLOWERS)).toEqual(plain.drawDelays(FOLLOWERS));
});

test('loss happens as often as it should, and never without being asked for', () => {
  const network = networkOf(3, NODES, 0.2);
  const losses = Array.from({ length: 10_000 }, () => network.losesNext('n2')).filter(Boolean).length;
  // The tolerance is five standard deviations of the binomial distribution.
  expect(Math.abs(losses - 2000)).toBeLessThan(200);
  const honest = networkOf(3);
  expect(Array.from({ length: 1000 }, () => honest.losesNext('n2'))).not.toContain(true);
});

test('a node that is not in the table is neither delayed nor lost, and a change of it changes nothing', () => {
  const network = networkOf(1);
  network.change({ nodes: new Map([['n9', { loss: 1, cut: 'both' }]]) });
  expect(network.settings.has('n9')).toBe(false);
  expect([network.losesNext('n9'), network.dropIfCut('in', 'n9'), network.drawAgain('n9'), ...network.drawDelays(['n9'])]).toEqual([
    false,
    false,
    0,
    0,
  ]);
});
