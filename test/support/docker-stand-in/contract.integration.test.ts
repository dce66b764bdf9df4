/** The stand-in for Docker gives the results that test/e2e/containers/stand-in-contract.slow.test.ts gets from the real one. */
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { goldenTests } from '../datadriven/golden-tests.ts';
import { DockerStandIn } from '../docker-stand-in.ts';
import { contractFixture } from './contract-fixture.ts';

goldenTests(import.meta, async () => {
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  return contractFixture(docker.path, ['docker', 'compose']);
});

test.each([
  'top x',
  'ps --size',
  'ps --all --filter status=exited',
  'ps --all --format {{.Image}}',
  'info --format {{.OSType}}',
  'compose pull',
  'volume prune',
])('`docker %s` is unknown: the call fails, and so does the test', async (line) => {
  const docker = await DockerStandIn.start();
  const run = (words: string) => execa(`${docker.directory}/docker`, words.split(' '), { reject: false });
  await run('create image');
  expect((await run(line)).exitCode).toBe(1);
  await expect(docker[Symbol.asyncDispose]()).rejects.toThrow(`does not know:\ndocker ${line}`);
});
