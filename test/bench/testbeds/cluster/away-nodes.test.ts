import { expect, test } from 'vitest';
import { unreachableFollowers } from '../../../../src/bench/testbeds/cluster/away-nodes.ts';

test.for(['stopped', 'paused'] as const)('a follower is unreachable if the leader says so, or as soon as its process is %s', (state) => {
  const replicas = [
    { node: 'n2', is_up: true },
    { node: 'n3', is_up: true },
    { node: 'n4', is_up: false },
  ];
  const nodes = [
    { node: 'n2', state: 'running' },
    { node: 'n3', state },
    { node: 'n4', state: 'running' },
  ] as const;
  expect(unreachableFollowers(replicas, nodes)).toEqual(['n3', 'n4']);
});
