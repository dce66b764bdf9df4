import { onTestFinished, test } from 'vitest';
import { requireDocker } from '../../../../support/require.ts';
import { useBrowser } from '../browser/browser.ts';
import { expectLossNeverStored, startCluster } from '../browser/watched-frames.ts';

const { newPage } = useBrowser();

test('on containers, no frame shows a lost write as stored', { timeout: 600_000 }, async (context) => {
  requireDocker(context);
  const cluster = await startCluster(600_000, '--target compose');
  onTestFinished(() => cluster.run('down --purge'));
  const page = await newPage({ reducedMotion: 'no-preference' });
  await cluster.watch(page);
  await expectLossNeverStored(page, cluster);
});
