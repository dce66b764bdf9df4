/** The texts with which a follower refuses a request. testdata has the decisions. */
import { expect, test } from 'vitest';
import type { VoteRequest } from '../../../src/store/core/message.ts';
import { decideOnRequest } from '../../../src/store/core/promise.ts';
import { EMPTY_POSITION } from '../../../src/store/core/record.ts';

test.each([
  [{ incarnation: 'b' }, 'n2 is incarnation a, not b'],
  [{ start: 6 }, 'n2 has restarted: its start is 7, not 6'],
])('a request for %j is refused with the value that differs', (addressed, message) => {
  const sender = { from: 'n1', lineage: 'l', epoch: 1, members: [], peers: new Map() };
  const vote: VoteRequest = { t: 'vote', ...sender, isBootstrap: true, incarnation: 'a', start: 7, ...addressed };
  const decision = decideOnRequest(vote, { nodeId: 'n2', incarnation: 'a', start: 7 }, { hard: null, position: EMPTY_POSITION });
  expect(decision).toMatchObject({ code: 'wrong_incarnation', message });
});
