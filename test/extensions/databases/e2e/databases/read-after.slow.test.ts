import { expect, test } from 'vitest';
import { expectStaleFractions, expectStepAtDelay } from '../../../../e2e/read-after.ts';
import { requireEngine } from '../../../../support/require.ts';

test('on Redis, reads before the delay are stale, and the later reading of the replicas is not that of the last acknowledgement', async (context) => {
  requireEngine(context, 'redis');
  const [, afterDelay] = await expectStepAtDelay('redis');
  expect(afterDelay?.parity_at_last_ack.match).toBe(0);
  // It counts from the last acknowledgement, and the replicas are read only after the last read.
  expect(afterDelay?.settle_ms).toBeGreaterThanOrEqual(300);
});

test('only `remote_apply` lets a client read its own write at a standby that replays late', async (context) => {
  requireEngine(context, 'postgres');
  const cluster = { store: 'postgres', followers: 1, quorum: 1, delay: 100, settings: { recovery_min_apply_delay: '1s' } };
  const load = { writes: 20, read_after: '0ms', read_from: 'followers' };
  const steps = [{ sweep: { 'settings.synchronous_commit': ['remote_write', 'on', 'remote_apply'] }, load }];
  const rows = await expectStaleFractions({ cluster, steps }, [1, 1, 0]);
  expect(rows.at(-1)?.reads?.stale).toBe(0);
});
