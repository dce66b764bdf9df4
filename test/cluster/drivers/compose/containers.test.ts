/** What the commands say of a cluster of containers, with a stand-in for Docker. test/e2e/compose.test.ts has the real one. */
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../../src/cluster/state/paths.ts';
import { Home } from '../../../cli/kvctl.ts';
import { expectStory, placesOf } from '../../../cli/story.ts';
import { DockerStandIn } from '../../../support/docker-stand-in.ts';
import { freePorts } from '../../sandbox.ts';

test('a cluster of containers from `up` to `down`', { timeout: 120_000 }, async () => {
  using home = new Home();
  await using docker = await DockerStandIn.start();
  const port = await freePorts(3);
  const places = {
    ...placesOf(port),
    PORTS: `${port}-${port + 1}`,
    PROJECT: clusterPaths('default', home.path).project,
    VOLUMES: docker.directory,
  };
  await expectStory('test/cluster/drivers/compose/containers.txt', { home, places, env: { PATH: docker.path } });
  expect(docker.left).toEqual([]);
});
