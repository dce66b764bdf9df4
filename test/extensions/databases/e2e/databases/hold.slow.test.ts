/** With `kvctl exec --hold`, a replica applies nothing until `POST /catch-up`. The test takes the place of the command. */
import { expect, onTestFinished, test } from 'vitest';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { BROKEN } from './application-clients.ts';
import { OPEN_SESSION } from './contract/sessions.ts';
import { startExec } from './running-exec.ts';

homePerTest();

const ROUNDS = 200;

test.for(['postgres', 'mariadb', 'redis'] as const)(
  '%s: a hold lasts through a blocked replay, an outage of the replica, and a promotion, until heal --hold',
  async (engine, ctx) => {
    requireEngine(ctx, engine);
    const { variable, connect, kvctl, release, end } = await startExec(engine, '--hold');
    const expectHeld = async (text: string): Promise<void> => {
      const [primary, replica] = [await connect('DATABASE_URL'), await connect('REPLICA_DATABASE_URL')];
      await primary.add(text);
      await expect.poll(async () => (await replica.isLagging?.()) ?? true).toBe(true);
      // This command polls all nodes, and takes much longer than replication would.
      await kvctl('status');
      expect(await replica.has(text), text).toBe(false);
      await release();
      expect(await replica.has(text), text).toBe(true);
    };

    const [primary, replica] = [await connect('DATABASE_URL'), await connect('N2_DATABASE_URL')];
    await primary.migrate();
    await release();
    const found = { before: 0, after: 0 };
    for (let round = 0; round < ROUNDS; round++) {
      await primary.add(`${round}`);
      found.before += Number(await replica.has(`${round}`));
      await release();
      found.after += Number(await replica.has(`${round}`));
    }
    expect(found).toEqual({ before: 0, after: ROUNDS });
    await expectHeld('at first');

    if (engine !== 'redis') {
      const [writer, reader] = [
        await OPEN_SESSION[engine](variable('DATABASE_URL')),
        await OPEN_SESSION[engine](variable('N2_DATABASE_URL')),
      ];
      onTestFinished(() => writer.close());
      await writer.prepare();
      await release();
      // With the default, the replay would cancel this reader at once in a suite that has run for 30 s.
      if (engine === 'postgres') expect(await replica.setting?.('max_standby_streaming_delay')).toBe('-1');
      await reader.run('begin');
      await reader.all();
      await writer.clear(0);
      const response = await fetch(`${variable('KVCTL_URL')}/catch-up?timeout_ms=1500`, { method: 'POST' });
      expect(await response.json()).toMatchObject({ error: 'not_caught_up', message: expect.stringContaining('n2 is blocked by session') });
      expect(await kvctl('status')).toMatch(/n2 +follower +blocked/);
      reader.close();
      await release();
      await expectHeld('after a blocked replay');
    }

    expect(await kvctl('kill', 'n2')).toContain('REPLICA_DATABASE_URL now leads to the primary, too; N2_DATABASE_URL');
    await expect(connect('N2_DATABASE_URL')).rejects.toThrow('ECONNREFUSED');
    await release();
    const fallenBack = await connect('REPLICA_DATABASE_URL');
    expect(await fallenBack.has('at first')).toBe(true);
    await kvctl('restart', 'n2');
    await expect(fallenBack.has('at first')).rejects.toThrow(BROKEN);
    await expectHeld('after a restart');

    await primary.add('held at the promotion');
    await kvctl('promote', 'n2');
    await kvctl('restart', 'n1');
    expect(await (await connect('N2_DATABASE_URL')).has('held at the promotion')).toBe(true);
    await expectHeld('after a promotion');

    await (await connect('DATABASE_URL')).add('held until the end');
    await kvctl('heal');
    expect(await kvctl('status')).toMatch(/^held: .*--hold/m);
    expect(await kvctl('heal', '--hold')).toContain('ended the hold');
    const released = await connect('REPLICA_DATABASE_URL');
    await expect.poll(() => released.has('held until the end')).toBe(true);
    expect(await kvctl('status')).not.toContain('held');
    expect(await end()).not.toContain('overlapped');
  },
);
