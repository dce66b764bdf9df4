/** The search for containers whose state directory was deleted. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { findOrphans } from '../../../src/cluster/lifecycle/orphans.ts';
import { homeOfTest } from '../../e2e/home-per-test.ts';
import { needs } from '../../support/capabilities.ts';
import { DockerStandIn } from '../../support/docker-stand-in.ts';

test.for([
  ['Cannot connect to the Docker daemon', 0],
  ['permission denied while trying to connect to the Docker daemon', 1],
  ['request returned 500 Internal Server Error', 1],
] as const)('only a stopped Docker certainly runs no container: %s', async ([output, doubts], context) => {
  needs(context, '/proc');
  await using docker = await DockerStandIn.start();
  docker.intercept = () => ({ fails: true, output });
  vi.stubEnv('PATH', docker.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await findOrphans(homeOfTest().path)).doubts).toHaveLength(doubts);
});
