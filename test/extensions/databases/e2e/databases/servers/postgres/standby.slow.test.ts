import { expect, test } from 'vitest';
import { findProcess } from '../../../../../../../src/io/process.ts';
import { whileFrozen } from '../../../../../../support/gate.ts';
import { requireEngine } from '../../../../../../support/require.ts';
import { startBehindGateway } from '../../../../gateway-fixture.ts';

test('a standby that shuts down is not taken for one that starts, although the SQLSTATE is the same', async (context) => {
  requireEngine(context, 'postgres');
  const { engine, send } = await startBehindGateway('postgres');
  expect(await engine.control?.isStarting?.(2)).toBe(false);
  const postmaster = Number.parseInt(`${await send('n3', `select pg_read_file('postmaster.pid')`)}`, 10);
  const checkpointer = Number(await send('n3', `select pid from pg_stat_activity where backend_type = 'checkpointer'`));
  await whileFrozen({ pid: checkpointer }, async () => {
    process.kill(postmaster, 'SIGINT');
    await expect.poll(() => engine.status(2).catch(({ code }) => code)).toBe('57P03');
    expect(await engine.control?.isStarting?.(2)).toBe(false);
  });
  await expect.poll(() => findProcess(postmaster)).toBeNull();
});
