/** Docker's client reads deploy/swarm.yaml. This needs no Swarm. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { requireOrSkip } from '../../support/require.ts';

const swarmText = readFileSync(new URL('../../../deploy/swarm.yaml', import.meta.url), 'utf8');

test('the file of the Swarm is read by docker as it is meant', (ctx) => {
  const found = spawnSync('docker', ['stack', 'config', '--help'], { encoding: 'utf8' });
  requireOrSkip(ctx, 'docker', found.error === undefined, 'there is no `docker`');
  if (!found.stdout.includes('docker stack config')) ctx.skip('this `docker` has no `stack config` yet');
  const publishedText = swarmText.replace('# ports: ', 'ports: ');
  const env = { ...process.env, CLUSTER_TOKEN: 'of-the-shell' };
  const { status, stdout, stderr } = spawnSync('docker', ['stack', 'config', '-c', '-'], { input: publishedText, encoding: 'utf8', env });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
  expect(stdout).toContain('CLUSTER_TOKEN="$(cat /run/secrets/kvctl-token)"');
  expect(stdout).not.toContain('of-the-shell');
});
