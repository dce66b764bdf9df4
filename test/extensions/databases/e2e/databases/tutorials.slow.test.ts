/** test/extensions/databases/prerelease/tutorials.test.ts has the other databases. */
import { expect, test } from 'vitest';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { killNode, run, start, useHome } from './engine-cluster.ts';
import { followTutorial, TUTORIALS } from './tutorials.ts';

homePerTest(useHome);

test.for(TUTORIALS)('mariadb: the status and its advice are true after each step of %s', { timeout: 400_000 }, (page, context) => {
  requireEngine(context, 'mariadb');
  return followTutorial('mariadb', page);
});

test('mariadb: up starts a killed primary, and waits until its only replica has connected', async (context) => {
  requireEngine(context, 'mariadb');
  await start('mariadb', '--followers', '1', '--delay', '0-1000');
  await killNode('n1');
  expect(await run('up')).toContain('started n1 again');
  expect(await run('status')).not.toMatch(/connecting|cut off/);
});
