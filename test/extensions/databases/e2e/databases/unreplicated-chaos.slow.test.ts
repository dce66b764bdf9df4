/** A chaos test counts the commits that MariaDB has reported as successful after it stopped waiting for its replicas. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { databasePortOf } from '../../../../../src/cluster/spec/node-plan.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { finished } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { queryMariadb } from './write-history.ts';

const NODES = 3;

test('chaos exits with 3 if a promotion loses unreplicated writes', { timeout: 300_000 }, async (context) => {
  requireEngine(context, 'mariadb');
  const home = homeOfTest();
  const port = await freePorts(3 * NODES);
  const cluster = `--engine mariadb --followers ${NODES - 1} --quorum 1 --delay 2000 --port ${port} --wait-timeout 100s`;
  const chaos = home.start(`chaos ${cluster} --faults promote --for 15s -o json`.split(' '));
  const ended = finished(chaos);
  await new Promise<void>((resolve) => chaos.stderr?.on('data', (text) => `${text}`.includes('chaos for') && resolve()));
  // Whichever node is the primary stops waiting long before a replica has a write.
  const [name = ''] = readdirSync(join(home.path, 'clusters'));
  const password = loadState(name, home.path).token ?? '';
  for (let index = 0; index < NODES; index++)
    await queryMariadb(
      { port: databasePortOf(port + index, NODES), password, directory: '' },
      'set global rpl_semi_sync_master_timeout = 10',
    );

  const { exitCode, stdout, stderr } = await ended;
  expect(exitCode, stderr).toBe(3);
  const { lost_writes: losses } = JSON.parse(stdout);
  expect(losses.unreplicated).toBeGreaterThan(0);
  expect(stdout + stderr).toContain('the database had stopped waiting for its replicas');
});
