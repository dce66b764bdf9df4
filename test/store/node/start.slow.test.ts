/** How a node process starts and ends: its messages, its exit code, and that it opens no port if its settings are wrong. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { NODE_EXIT_PORT_TAKEN } from '../../../src/lib/errors.ts';
import { freePorts, occupy } from '../../cluster/sandbox.ts';
import { expectOk } from '../../support/expect-error.ts';
import { put } from '../../support/raw-http.ts';
import { RealCluster, RealNode } from '../../support/real-node.ts';
import { makeTempDirectory } from './store/model.ts';

/** Runs a node that ends by itself. */
async function endOf(environment: Readonly<Record<string, string>>): Promise<RealNode> {
  const node = new RealNode(environment);
  node.start();
  onTestFinished(async () => void (await node.kill()));
  await node.ended;
  return node;
}

test('a node with mistakes in its environment ends with 2 and a line for each, before it opens a port or makes a directory', async () => {
  const port = await freePorts(1);
  // The port is in use, so the exit code would be another one if the node opened it first.
  await occupy(port);
  const directory = await makeTempDirectory();
  const wrong = { ROLE: 'boss', WRITE_QUORUM: 'all', DELAY: 'fast', SEED: '-1' };
  const node = await endOf({ ...wrong, PORT: `${port}`, STORE: 'sqlite', DATA_DIR: join(directory, 'data') });
  expect(await node.ended).toEqual({ exitCode: 2, signal: null });
  expect(node.output.split('\n')).toEqual([
    'kvctl node: ROLE: expected one of leader, follower, got "boss"',
    expect.stringMatching(/^kvctl node: WRITE_QUORUM: expected an integer from 0 .*got "all"$/),
    expect.stringMatching(/^kvctl node: SEED: expected an integer from 0 .*got "-1"$/),
    expect.stringMatching(/^kvctl node: DELAY: .*"fast"/),
    '',
  ]);
  expect(readdirSync(directory)).toEqual([]);
});

test('a node whose port is taken ends with a code of its own and says so', async () => {
  const port = await freePorts(1);
  await occupy(port);
  const node = await endOf({ ROLE: 'leader', PORT: `${port}`, STORE: 'memory' });
  expect((await node.ended).exitCode).toBe(NODE_EXIT_PORT_TAKEN);
  expect(node.output).toContain(`expected port ${port} of 127.0.0.1 to be free`);
});

test('a node whose data directory cannot be one ends with 1 and says so', async () => {
  const directory = await makeTempDirectory();
  writeFileSync(join(directory, 'file'), '');
  const node = await endOf({ ROLE: 'leader', PORT: `${await freePorts(1)}`, STORE: 'sqlite', DATA_DIR: join(directory, 'file', 'data') });
  expect((await node.ended).exitCode).toBe(1);
  expect(node.output).toMatch(/expected a data directory that this process may write, got ".*" at .*file.data/);
});

test('a node whose core breaks off half-way ends with 1 and says why (failure 64)', async () => {
  const entry = join(packageRoot, 'test', 'support', 'broken', 'breaks-off.ts');
  await using cluster = await RealCluster.start({ followers: 0, prefix: { n1: [process.execPath, entry] } });
  await expect(put(cluster.leader.port, '/kv/impossible', '{"value":1}')).rejects.toThrow();
  expect(await cluster.leader.ended).toEqual({ exitCode: 1, signal: null });
  expect(cluster.leader.complaints.map((line) => JSON.parse(line))).toEqual([
    expect.objectContaining({ msg: 'the node ends', err: expect.objectContaining({ message: 'this cannot be' }) }),
  ]);
});

test('a node whose log cannot be written serves anyway, and still ends when its core breaks off (failure 64)', async (context) => {
  const full = '/dev/full';
  if (!existsSync(full)) context.skip(`needs ${full}`);
  const entry = join(packageRoot, 'test', 'support', 'broken', 'breaks-off.ts');
  const prefix = ['sh', '-c', `exec "$@" >${full} 2>&1`, 'sh', process.execPath, entry];
  await using cluster = await RealCluster.start({ followers: 0, prefix: { n1: prefix } });
  expectOk(await put(cluster.leader.port, '/kv/possible', '{"value":1}'));
  await expect(put(cluster.leader.port, '/kv/impossible', '{"value":1}')).rejects.toThrow();
  expect(await cluster.leader.ended).toEqual({ exitCode: 1, signal: null });
});

test.each(['SIGTERM', 'SIGINT'] as const)('a node ends with 0 on %s', async (signal) => {
  await using cluster = await RealCluster.start({ followers: 0 });
  expect(await cluster.leader.kill(signal)).toEqual({ exitCode: 0, signal: null });
  expect(cluster.leader.complaints).toEqual([]);
});
