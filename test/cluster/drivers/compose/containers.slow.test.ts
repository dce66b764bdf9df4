/** What the commands say of a cluster of containers, with the stand-in for Docker. test/e2e/containers/commands.slow.test.ts expects the same of the real one. */
import { onTestFinished } from 'vitest';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';
import { DockerStandIn } from '../../../support/docker-stand-in.ts';
import { containersFixture } from './containers-fixture.ts';

goldenTests(import.meta, async () => {
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  return containersFixture(docker.path, () => docker.left);
});
