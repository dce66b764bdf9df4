/** Runs deploy/swarm.yaml on a Swarm of this machine alone. The test creates the Swarm and leaves it; it does not use an existing one. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { ensureImage } from '../../src/cluster/drivers/compose/image.ts';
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

/** Returns the JSON response of a node, or the error of `docker exec`. */
async function request(id: string, ...args: string[]): Promise<Record<string, unknown>> {
  const options = { inputFile: join(packageRoot, 'test', 'deploy', 'request.cjs'), reject: false };
  const { failed, stdout, stderr } = await execa('docker', ['exec', '-i', await containerOf(id), 'node', '-', ...args], options);
  return failed ? { error: stderr } : JSON.parse(stdout);
}

test('an acknowledged write survives a kill of the leader, and Swarm starts the node again with its data', async (ctx) => {
  requireDocker(ctx);
  const [state] = await docker('info', '--format={{.Swarm.LocalNodeState}}');
  requireOrSkip(ctx, 'swarm', state === 'inactive', 'this Docker engine already belongs to a Swarm');
  // Swarm would look for an image with a name in a registry.
  const [image] = await docker('image', 'inspect', '--format={{.Id}}', await ensureImage({ signal: ctx.signal }));
  const file = readFileSync(join(packageRoot, 'deploy', 'swarm.yaml'), 'utf8').replace(/image: kvctl-node:\S+/, `image: ${image}`);

  const machine = await createSwarm();
  await execa('docker', ['secret', 'create', 'kvctl-token', '-'], { input: randomUUID() });
  await docker('node', 'update', ...IDS.map((id) => `--label-add=kvctl-${id}=true`), machine);
  await execa('docker', ['stack', 'deploy', '--resolve-image=never', '--compose-file=-', STACK], { input: file });
  const tasks = () => docker('stack', 'ps', '--no-trunc', '--format={{.Name}} {{.CurrentState}} {{.Error}}', STACK);
  await expect.poll(tasks, POLL).toEqual(IDS.map((id) => expect.stringContaining(`${id}.1 Running`)));
  for (const id of IDS) await expect.poll(() => request(id, 'GET', '/ready'), POLL).toMatchObject({ status: 'ready' });

  /** A new leader is possible at any time on a busy machine. */
  const findLeader = async (): Promise<{ id: string; epoch: number } | undefined> => {
    for (const id of IDS) {
      const { role, epoch } = await request(id, 'GET', '/status');
      if (role === 'leader') return { id, epoch: Number(epoch) };
    }
    return undefined;
  };
  const { id: oldLeader = '', epoch = 0 } = (await findLeader()) ?? {};
  expect(await request(oldLeader, 'PUT', '/kv/greeting', '{"value":"hello"}')).toMatchObject({ quorum_met: true, required: 3 });

  const killed = await containerOf(oldLeader);
  await docker('kill', killed);
  await expect.poll(async () => (await findLeader())?.epoch ?? 0, POLL).toBeGreaterThan(epoch);
  const read = async () => request((await findLeader())?.id ?? '', 'GET', '/kv/greeting?read=linearizable');
  await expect.poll(read, POLL).toMatchObject({ value: 'hello' });
  await expect.poll(() => request(oldLeader, 'GET', '/ready'), POLL).toMatchObject({ status: 'ready' });
  expect(await containerOf(oldLeader)).not.toBe(killed);
  expect(await request(oldLeader, 'GET', '/kv/greeting?read=local')).toMatchObject({ value: 'hello' });
});
