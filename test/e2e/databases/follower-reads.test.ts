import { expect, test } from 'vitest';
import { ENGINES } from '../../../src/store/api/store.ts';
import { requireEngine } from '../../support/require.ts';
import { atNode, expectLag, READING, runSteps } from '../follower-reads.ts';

test.for(ENGINES)('on %s, a replica that is cut off returns stale reads, and its lag grows', async (store, context) => {
  requireEngine(context, store);
  const during = [
    { at: '0ms', partition: 'n3' },
    { at: '2500ms', kill: 'n1' },
  ];
  const load = { ...READING, duration: '3s' };
  const { rows, result } = await runSteps({ store, followers: 2, quorum: 1, delay: '5' }, [{ load, during }]);
  const { requests = 0, stale = 0 } = atNode(rows[0], 'n3');
  expect(rows[0]?.reads?.fails).toBe(0);
  expect(stale).toBeGreaterThan(requests / 2);
  expect(atNode(rows[0], 'n2').stale).toBeLessThan(stale);
  expectLag(rows[0], 'n3', 2_500 - (result.timelines?.[0]?.phases[1]?.done_ms ?? 0));
});
