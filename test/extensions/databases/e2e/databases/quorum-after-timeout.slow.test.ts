import { expect, test } from 'vitest';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { runHere } from '../../../../cli/here.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { client, cutOff, home, put, sendTo, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

test('`quorum` says that MariaDB has stopped waiting after its timeout, also if it is reached with --leader', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '1');
  await sendTo('mariadb', 'n1', 'set global rpl_semi_sync_master_timeout = 100');
  await cutOff('n2');
  await expect(put('a', '1')).rejects.toMatchObject({ code: 'quorum_not_met', detail: { unreplicated: true } });
  await expect.poll(async () => (await client.status(urlOf('n1'))).is_unreplicated).toBe(true);
  await sendTo('mariadb', 'n1', 'set global rpl_semi_sync_master_timeout = 10000');

  const env = { KVCTL_TOKEN: loadState('default', home.path).token };
  for (const options of [[], ['--leader', urlOf('n1')]]) {
    const { exitCode, stdout, stderr } = await runHere(home, ['quorum', '1', ...options], options.length === 0 ? {} : { env });
    expect([exitCode, ...stdout.trimEnd().split('\n')]).toEqual([
      0,
      'quorum 1, as before: a write is acknowledged when the leader and 1 of 1 followers have stored it',
      "MariaDB acknowledges an application's commits without a follower after it has waited 10 s",
    ]);
    expect(stderr).toContain('writes are unreplicated (MariaDB commits them without their copies, so kvctl counts them as failed)');
  }
});
