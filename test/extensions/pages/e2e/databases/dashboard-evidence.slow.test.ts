import { expect, test } from 'vitest';
import { requireEngine } from '../../../../support/require.ts';
import { followAgain, useBrowser } from '../browser/browser.ts';
import { expectLossNeverStored, holdersOf, lastFrame, startCluster } from '../browser/watched-frames.ts';

const { newPage } = useBrowser();

test('on a database, no frame shows a lost write as stored, and a replica that catches up gets its square', async (context) => {
  requireEngine(context, 'postgres');
  const [cluster, page] = await Promise.all([startCluster(600_000, '--engine postgres'), newPage({ reducedMotion: 'no-preference' })]);
  await cluster.watch(page);
  await expectLossNeverStored(page, cluster);

  const { home, run } = cluster;
  await followAgain(page);
  await run('network --delay 0');
  // The connections still hold data with the old delay.
  await run('kill n4,n5');
  await run('restart n4');
  await run('put later 1');
  await expect.poll(() => lastFrame(page)).toMatchObject({ mark: '✓', filled: ['n3', 'n4'] });
  await run('restart n5');
  await expect.poll(() => lastFrame(page)).toMatchObject({ filled: ['n3', 'n4', 'n5'] });
  expect(await holdersOf(home, 'later')).toEqual(['n3', 'n4', 'n5']);
});
