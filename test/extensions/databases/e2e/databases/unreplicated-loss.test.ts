/** MariaDB stops waiting for its replicas after a timeout, and then reports success for commits that a failover loses. */
import { expect, test } from 'vitest';
import { runWatched } from '../../../../e2e/processes/random-scenarios/run-watched.ts';
import { requireEngine } from '../../../../support/require.ts';
import { primaryOf, queryMariadb, WRITE_HISTORIES } from './write-history.ts';

const SCENARIO = {
  name: 'stopped-waiting',
  cluster: { followers: 2, quorum: 1, delay: 0, store: 'mariadb' },
  steps: [
    { name: 'begin', wait: '1ms' },
    { name: 'safe', load: { writes: 10, keys: 5 } },
    'parity',
    { name: 'cut', partition: 'leader' },
    { name: 'alone', load: { writes: 20, keys: 5 } },
    { put: { key: 'a', value: 1, expect: { error: 'quorum_not_met' } } },
    { name: 'reads', 'stale-reads': { writes: 3, after: ['0ms'] } },
    { kill: 'leader' },
    { name: 'failover', promote: { node: 'n2', force: true } },
    { name: 'overwriting', load: { writes: 10, keys: 5 } },
  ],
  expect: { safe: ['lost==0'], alone: ['failed==20', 'unreplicated==20', 'lost==20'], reads: ['failed==3'] },
};

test('commits that MariaDB reports without waiting count as lost, as they do for a reader of its rows', async (context) => {
  requireEngine(context, 'mariadb');
  const history = WRITE_HISTORIES.mariadb;
  let committed = new Set<string>();
  let lost: string[] = [];
  const { result } = await runWatched(SCENARIO, 1, async ({ step: { step }, cluster }) => {
    const primary = primaryOf(cluster);
    if (step === 'begin') await history.begin(primary);
    // With this timeout, MariaDB responds to every commit before its client gives up, so each row of the history was a success.
    if (step === 'cut') await queryMariadb(primary, 'set global rpl_semi_sync_master_timeout = 100');
    if (step === 'reads') committed = await history.read(primary);
    if (step === 'failover') lost = [...committed.difference(await history.read(primary))];
  });
  expect([committed.size, lost.length]).toEqual([34, 24]);
  expect(result.lost_writes).toMatchObject({ acknowledged: committed.size + 10, lost: lost.length, unreplicated: 24, is_exact: true });
  expect(result.expectations.filter((each) => !each.is_met)).toEqual([]);
  expect(result.findings?.filter(({ kind }) => kind === 'lost_writes')).toMatchObject([
    { step: 'alone', count: 20, unprotected: 20 },
    { step: '', count: 4, accepted_by: 'unprotected' },
  ]);
  expect(result.answer?.reason).toContain('The database had stopped waiting for its replicas');
}, 120_000);
