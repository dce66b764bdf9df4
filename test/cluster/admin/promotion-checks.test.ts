import { expect, test } from 'vitest';
import { stateAfterQuorumChange } from '../../../src/cluster/admin/change-settings.ts';
import { correctVerdictOfOlderNode } from '../../../src/cluster/admin/promotion-checks.ts';
import type { PromoteResponse } from '../../../src/store/api/api.ts';
import { stateOf } from '../sandbox.ts';

test.for([
  { gather: 'all', covered: 1, isUnsafe: false },
  { gather: 'all', covered: 2, isUnsafe: true },
  { gather: 'none', covered: 0, isUnsafe: true },
] as const)('a dry run of an older node at quorum 1 gathers $gather and covers quorum $covered', ({ gather, covered, isUnsafe }) => {
  const response = { forced: false, k_min: 1, lossless_for_quorum: covered } as PromoteResponse;
  expect(correctVerdictOfOlderNode(response, { dry_run: true, force: true, gather }).forced).toBe(isUnsafe);
});

test('only a forced lowering is recorded, until the next unforced change', () => {
  const state = stateAfterQuorumChange(stateOf('default', '/unused'), 'n1', { previous: 3, quorum: 1, isForced: false });
  expect(stateAfterQuorumChange(state, 'n1', { previous: 1, quorum: 2, isForced: true }).forced).toBeUndefined();
  // The quorum was raised over HTTP.
  expect(stateAfterQuorumChange(state, 'n1', { previous: 2, quorum: 1, isForced: true }).forced).toEqual({ leader: 'n1', quorum: 1 });
  const lowered = stateAfterQuorumChange(state, 'n1', { previous: 1, quorum: 0, isForced: true });
  const raised = stateAfterQuorumChange(lowered, 'n1', { previous: 0, quorum: 2, isForced: true });
  expect(raised.forced).toEqual({ leader: 'n1', quorum: 0 });
  expect(stateAfterQuorumChange(raised, 'n1', { previous: 2, quorum: 2, isForced: false }).forced).toBeUndefined();
});
