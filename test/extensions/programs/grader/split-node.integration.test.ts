/** A node whose worker processes each have their own data gets one failure, with that cause. */
import { expect, test } from 'vitest';
import { CAUSES } from '../../../../src/extensions/programs/grader/harness/failure-hints.ts';
import { recogniseApi } from '../../../../src/extensions/programs/labs/api/recognise-api.ts';
import { findSplitNode } from '../../../../src/extensions/programs/labs/api/split-node.ts';
import { type Store, startStore, USUAL, usual } from '../labs/small-store.ts';
import { grade, verdictsText } from './grade.ts';

const SIGNAL = new AbortController().signal;

/** Starts a leader and a follower, each with so many workers, which take the requests in turns. */
async function start(leaderWorkers: number, followerWorkers: number) {
  const inTurns = (workers: number): (() => Map<string, unknown>) => {
    const all = Array.from({ length: workers }, () => new Map<string, unknown>());
    let turn = 0;
    return () => all[turn++ % workers]!;
  };
  const [ofLeader, ofFollower] = [inTurns(leaderWorkers), inTurns(followerWorkers)];
  const lead: Store = (request) => {
    if (request.call === 'POST /write') void usual(request, ofFollower());
    return usual(request, ofLeader());
  };
  const follow: Store = (request) => (request.call === 'POST /write' ? [403] : usual(request, ofFollower()));
  const nodes = { leader: await startStore(lead), followers: [await startStore(follow, { name: 'f1' })] };
  return { ...nodes, mapping: USUAL, quorum: 1, delay: null, isDurable: false, timeoutMs: 20_000 };
}

test.for([
  ['leader', 2, 1],
  ['f1', 1, 3],
] as const)(
  'if %s has several workers, only round-trip fails, and the checks that read are unknown',
  async ([name, ofLeader, ofFollower]) => {
    const results = await grade(await start(ofLeader, ofFollower), null, null);
    const decided = results.filter(({ verdict }) => verdict !== 'unknown');
    expect(decided, verdictsText(results)).toMatchObject([
      { id: 'leader-only', verdict: 'pass' },
      { id: 'round-trip', verdict: 'fail', cause: CAUSES['several processes'], why: expect.stringMatching(`^${name} returned a value`) },
    ]);
    expect(results.find(({ id }) => id === 'parity')?.why).toContain('see round-trip');
  },
);

test('the API of a leader with many workers is recognised', async () => {
  const { leader, followers } = await start(11, 1);
  expect(await recogniseApi(leader, followers, SIGNAL)).toMatchObject(USUAL);
});

test('a follower that gets the write between two reads agrees with itself', async () => {
  const data = new Map<string, unknown>();
  let reads = 0;
  const late = await startStore((request) => (++reads <= 3 ? [404] : usual(request, data)), { name: 'f1' });
  const servers = { leader: await startStore(usual, { data }), followers: [late], mapping: USUAL, timeoutMs: 20_000 };
  expect(await findSplitNode(servers, SIGNAL)).toBeNull();
});
