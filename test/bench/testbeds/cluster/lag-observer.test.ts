import { expect, test } from 'vitest';
import { untilCaughtUp } from '../../../../src/bench/testbeds/cluster/lag-observer.ts';

/** The load ends after the first poll. null is a poll without a response. */
test.for([
  { when: 'it is in sync', polls: [100, 200, 0, 0], kept: 3 },
  { when: 'it stays in sync', polls: [100, 0, 100, 0, 0], kept: 4 },
  { when: 'it is in sync, also after a poll without a response', polls: [100, null, 1_300, 0, 0], kept: 4 },
  { when: 'it is in sync, also if that happened between two responses', polls: [100, null, null, 0, 0], kept: 4 },
  { when: 'the leader stops responding', polls: [100, 200, null, null], kept: 3 },
  { when: 'it has a fault', polls: [100, 'fault', 300], kept: 2 },
] as const)('a follower is observed until $when', ({ polls, kept }) => {
  const own = polls.map((poll, atMs) => ({ node: 'n2', atMs, lagMs: poll === 'fault' ? 200 : poll, isFaulty: poll === 'fault' }));
  expect(untilCaughtUp(own, 0)).toEqual(own.slice(0, kept));
});
