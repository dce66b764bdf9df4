/** What the commands say of a cluster of containers, with a stand-in for Docker. test/e2e/compose.test.ts has the real one. */
import { cpSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../src/cluster/home.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { expectStory, placesOf } from '../../cli/story.ts';
import { DockerStandIn } from '../../support/docker-stand-in.ts';
import { freePorts } from '../sandbox.ts';

test('a cluster of containers from `up` to `down`', { timeout: 120_000 }, async () => {
  using home = new Home();
  await using docker = await DockerStandIn.start();
  const places = { ...placesOf(await freePorts(3)), PROJECT: clusterPaths('default', home.path).project, VOLUMES: docker.directory };
  await expectStory('test/cluster/compose/containers.txt', { home, places, env: { PATH: docker.path } });
  expect(docker.left).toEqual([]);
});

test('a copy of a cluster of containers has volumes of its own, and neither it nor a new cluster at the old place gets the old ones', {
  timeout: 120_000,
}, async () => {
  using original = new Home();
  using copy = new Home();
  await using docker = await DockerStandIn.start();
  const run = async (home: Home, line: string, env: Readonly<Record<string, string>> = {}) => {
    const { exitCode, stdout, stderr } = await runHere(home, line.split(' '), { env: { PATH: docker.path, ...env } });
    return `${exitCode} ${stdout}${exitCode === 0 ? '' : stderr}`;
  };
  const up = async () => `up --target compose --followers 0 --port ${await freePorts(1)}`;
  expect(await run(original, await up())).toContain('is ready');
  expect(await run(original, 'put k 1')).toMatch(/^0 k: written/);
  cpSync(original.path, copy.path, { recursive: true });
  expect(await run(copy, 'up --adopt')).toMatch(/^1 .*cannot copy the volumes of kvctl-default-\w+ while n1 of the original cluster run/s);
  expect(await run(original, 'down')).toContain('is stopped (n1)');
  expect(await run(copy, `up --adopt --port ${await freePorts(1)}`)).toContain('is ready');
  expect(await run(copy, 'get k')).toBe('0 1\n');
  expect(docker.left).toHaveLength(3);
  expect(await run(copy, 'down --purge')).toContain('its data is deleted');

  const moved = { KVCTL_HOME: join(original.path, 'moved') };
  cpSync(original.path, copy.path, { recursive: true });
  mkdirSync(moved.KVCTL_HOME);
  renameSync(join(original.path, 'clusters'), join(moved.KVCTL_HOME, 'clusters'));
  expect(await run(copy, 'down --purge')).toContain('its data is deleted');
  expect(await run(original, await up())).toContain('is ready');
  expect(await run(original, 'get k')).toMatch(/^1 /);
  expect(await run(original, 'down --purge')).toContain('its data is deleted');
  expect(await run(original, 'up', moved)).toContain('is ready');
  expect(await run(original, 'get k', moved)).toBe('0 1\n');
  expect(await run(original, 'down --purge', moved)).toContain('its data is deleted');
  expect(docker.left).toEqual([]);
});
