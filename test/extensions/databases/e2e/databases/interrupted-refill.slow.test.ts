/** A former primary of MariaDB with writes that a promotion gave up is emptied while it runs, so a shutdown can interrupt that. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { cutOff, healAll, home, pidOf, put, restartNodes, run, sendTo, start, useHome, valueAt } from './engine-cluster.ts';

homePerTest(useHome);

/** Enough that the shutdown usually comes before the last one is dropped. The result must be the same if it comes later. */
const TABLES = 50;

test.for([
  { objects: 'triggers', extension: '.TRN' },
  { objects: 'tables', extension: '.ibd' },
])('mariadb: a replica that is stopped while its $objects are dropped is filled after its restart', async ({ extension }, context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--quorum', '0');
  await cutOff('n1');
  const statements = Array.from({ length: TABLES }, (_, index) => [
    `create table app.t${index} (id int primary key)`,
    `create trigger app.\`before t${index}\` before insert on app.t${index} for each row set new.id = 1`,
  ]);
  await sendTo('mariadb', 'n1', statements.flat().join(';'));
  const directory = join(clusterPaths('default', home.path).dataRoot, 'n1', 'app');
  const countFiles = (): number => (existsSync(directory) ? readdirSync(directory).filter((name) => name.endsWith(extension)).length : 0);
  expect(countFiles()).toBe(TABLES);
  await run('promote', 'n2', '--force');
  await put('after', '"kept"');

  const pid = pidOf('n1');
  await healAll();
  await expect.poll(countFiles, { interval: 1 }).toBeLessThan(TABLES);
  process.kill(pid, 'SIGTERM');
  await restartNodes('n1');

  await run('parity', '--wait', '60s');
  expect([await valueAt('n1', 'after'), countFiles()]).toEqual(['kept', 0]);
});
