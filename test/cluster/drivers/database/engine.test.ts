/** What the commands say of a cluster whose data Redis keeps. test/e2e/engines.test.ts has the other databases, and what they do under faults. */
import { test } from 'vitest';
import { sharedHome } from '../../../e2e/home-per-test.ts';
import { expectCliPlay } from '../../../support/cli-play.ts';
import { requireEngine } from '../../../support/require.ts';
import { freePorts } from '../../sandbox.ts';

const home = sharedHome();

test('a cluster of Redis from `up` to `down`, with another primary meanwhile', { timeout: 120_000 }, async (ctx) => {
  requireEngine(ctx, 'redis');
  const port = await freePorts(12);
  const urls = Array.from({ length: 3 }, (_, index) => [`http://n${index + 1}`, `http://127.0.0.1:${port + index}`]);
  await expectCliPlay('test/cluster/drivers/database/engine.txt', home, {
    ...Object.fromEntries(urls),
    PORTS: `${port}-${port + 2}`,
    PORT: `${port}`,
  });
});
