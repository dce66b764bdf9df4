import { expect, test } from 'vitest';
import { runHere } from '../../../cli/here.ts';
import { homeOfTest } from '../../../e2e/home-per-test.ts';
import { DockerStandIn } from '../../../support/docker-stand-in.ts';

test('`up` shows why the image of a database could not be pulled, and leaves no cluster', async () => {
  await using docker = await DockerStandIn.start();
  docker.intercept = ({ command }) => (command.startsWith('pull') ? { fails: true, output: 'Pulling\nmanifest unknown' } : undefined);
  const home = homeOfTest();
  const options = { env: { PATH: docker.path } };
  expect(await runHere(home, ['up', '--target', 'compose', '--engine', 'redis', '-q'], options)).toMatchObject({
    exitCode: 1,
    stderr: 'kvctl: expected `docker pull` to work, got:\n  Pulling\n  manifest unknown\n',
  });
  expect((await runHere(home, ['ls'], options)).stdout).toBe('no cluster is known: start one with `kvctl up`\n');
});
