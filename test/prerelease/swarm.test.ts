/** Runs deploy/swarm.yaml on a Swarm of this machine alone. The test creates the Swarm and leaves it; it does not use an existing one. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { freePorts, until } from '../cluster/sandbox.ts';
import { requireDocker, requireOrSkip } from '../support/require.ts';

const IDS = ['n1', 'n2', 'n3', 'n4', 'n5', 'n6'];
const STACK = `kvctl-test-${randomUUID().slice(0, 8)}`;
const OF_STACK = `--filter=label=com.docker.stack.namespace=${STACK}`;
const POLL = { timeout: 240_000, interval: 1_000 };

async function docker(...args: string[]): Promise<string[]> {
  return (await execa('docker', args, { lines: true })).stdout;
}

/** Returns the id of this machine in the new Swarm. At the end of the test, the engine is as it was before. */
async function createSwarm(): Promise<string> {
  const hadBridge = (await docker('network', 'ls', '--format={{.Name}}')).includes('docker_gwbridge');
  const address = `127.0.0.1:${await freePorts(1)}`;
  await docker('swarm', 'init', '--listen-addr', address, '--advertise-addr', address);
  onTestFinished(async () => {
    await docker('swarm', 'leave', '--force');
    await until('the containers are removed', async () => (await docker('ps', '--all', '--quiet', OF_STACK)).length === 0, 120_000, 500);
    for (const volume of await docker('volume', 'ls', '--quiet', OF_STACK)) await docker('volume', 'rm', volume);
    if (!hadBridge) await docker('network', 'rm', 'docker_gwbridge');
  });
  const [machine = ''] = await docker('info', '--format={{.Swarm.NodeID}}');
  return machine;
}

/** Returns an empty text if the node has no running container. */
async function containerOf(id: string): Promise<string> {
  const [container = ''] = await docker('ps', '--quiet', `--filter=label=com.docker.swarm.service.name=${STACK}_${id}`);
  return container;
}

/** Runs the command line in the container of a node. Returns its output, or the error. */
async function kvctl(id: string, words: string): Promise<string> {
  return (await execa('docker', ['exec', await containerOf(id), 'kvctl', ...words.split(' ')], { reject: false, all: true })).all;
}

test('an acknowledged write survives a kill of the leader, and Swarm starts the node again with its data', async (ctx) => {
  requireDocker(ctx);
  const [state] = await docker('info', '--format={{.Swarm.LocalNodeState}}');
  requireOrSkip(ctx, 'swarm', state === 'inactive', 'this Docker engine already belongs to a Swarm');
  const { stdout: registry } = await execa('npm', ['config', 'get', 'registry']);
  // The id, because Swarm would look for an image with a name in a registry.
  const [image] = await docker('build', '--quiet', `--build-arg=NPM_CONFIG_REGISTRY=${registry}`, packageRoot);
  const file = readFileSync(join(packageRoot, 'deploy', 'swarm.yaml'), 'utf8').replace(/image: kvctl-node:\S+/, `image: ${image}`);

  const machine = await createSwarm();
  await execa('docker', ['secret', 'create', 'kvctl-token', '-'], { input: randomUUID() });
  await docker('node', 'update', ...IDS.map((id) => `--label-add=kvctl-${id}=true`), machine);
  await execa('docker', ['stack', 'deploy', '--resolve-image=never', '--compose-file=-', STACK], { input: file });
  const tasks = () => docker('stack', 'ps', '--no-trunc', '--format={{.Name}} {{.CurrentState}} {{.Error}}', STACK);
  await expect.poll(tasks, POLL).toEqual(IDS.map((id) => expect.stringContaining(`${id}.1 Running`)));
  const inSync = '5 of 5 followers are in sync';
  await expect.poll(() => kvctl('n2', 'status'), POLL).toMatch(/: leader n\d/);
  expect(await kvctl('n2', 'put greeting hello')).toContain('(3 needed)');
  expect(await kvctl('n2', 'parity --wait 60s')).toContain(inSync);
  // It needs the token.
  expect(await kvctl('n2', 'quorum 2')).not.toContain('kvctl:');

  // A new leader is possible at any time on a busy machine.
  const [, oldLeader = ''] = /: leader (n\d)/.exec(await kvctl('n2', 'status')) ?? [];
  const other = oldLeader === 'n2' ? 'n3' : 'n2';
  const killed = await containerOf(oldLeader);
  await docker('kill', killed);
  await expect.poll(() => kvctl(other, 'get greeting --read linearizable'), POLL).toContain('hello');
  await expect.poll(() => kvctl(oldLeader, 'parity'), POLL).toContain(inSync);
  expect(await containerOf(oldLeader)).not.toBe(killed);
  expect(await kvctl(oldLeader, `get greeting --node ${oldLeader}`)).toContain('hello');
});
