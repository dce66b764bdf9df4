/** Today's kvctl and today's nodes, beside running nodes of the last release that has another protocol. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { portCount } from '../../../src/cluster/spec/spec.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { describeOtherProtocol, PROTOCOL } from '../../../src/store/api/protocol.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { INSTALLING_MS, Release } from '../../released/release.ts';
import { hasCommit } from '../../support/packed.ts';
import { RealNode, TOKEN } from '../../support/real-node.ts';
import { requireEngine, requireOrSkip } from '../../support/require.ts';
import { home, homePerTest } from '../home-per-test.ts';

const COMMIT = 'b76411a';
const IS_OLD = 'cluster "default" runs an older kvctl, which this one cannot administer: ';

let older: Release;
beforeAll(async () => {
  if (hasCommit(COMMIT)) older = await Release.install(COMMIT);
}, INSTALLING_MS);
beforeEach((ctx) => requireOrSkip(ctx, 'history', hasCommit(COMMIT), `this clone lacks the commit ${COMMIT}`));
homePerTest();

async function startOlder(...options: string[]): Promise<void> {
  const port = await freePorts(portCount({ followers: 2, store: 'redis' }));
  for (const words of [
    [...`up --followers 2 --quorum 2 --delay 0 --port ${port}`.split(' '), ...options],
    ['put', 'city', 'Graz'],
  ]) {
    const { exitCode, stderr } = await older.kvctl(home, words);
    expect(exitCode, stderr).toBe(0);
  }
}

/** Returns stdout and stderr, without `npx` before the advised commands. */
async function kvctl(exitCode: number, line: string): Promise<string> {
  const ran = await home.kvctl(line.split(' '));
  expect(ran.exitCode, `${line}\n${ran.stderr}`).toBe(exitCode);
  return (ran.stdout + ran.stderr).replaceAll('npx kvctl', 'kvctl');
}

const pids = (): unknown => loadState('default', home.path).nodes.map(({ pid }) => pid);

test('an older cluster serves its keys, gets no administrative call and no new node, and `restart all` upgrades it', async () => {
  await startOlder();
  const advice = `${IS_OLD}upgrade it, with its data, by \`kvctl restart all\``;
  const before = pids();
  for (const line of ['status', 'up']) expect(await kvctl(0, line)).toContain(`warning: ${advice}`);
  for (const line of ['put river Mur', 'put gone 1', 'del gone', 'logs', 'ls']) expect(await kvctl(0, line)).not.toContain('older');
  expect(await kvctl(0, 'get city')).toContain('Graz');
  for (const line of ['quorum 1', 'network --delay 5', 'promote n2', 'parity', 'bench', 'heal', 'list --rolled-back', 'restart n3'])
    expect(await kvctl(1, line), line).toContain(advice);
  expect(await kvctl(1, `quorum 1 --leader ${loadState('default', home.path).nodes[0]?.url}`)).toContain('restarting all its nodes');
  expect(pids()).toEqual(before);

  // The node is down, and `up` needs it for the quorum.
  await kvctl(0, 'kill n3');
  for (const line of ['restart', 'up']) expect(await kvctl(1, line), line).toContain(advice);

  await kvctl(0, 'restart all');
  expect(loadState('default', home.path).protocol).toBe(PROTOCOL);
  expect(await kvctl(0, 'status')).not.toContain('older');
  expect(await kvctl(0, 'list -o csv')).toMatch(/^key,value,version\ncity,Graz,1\.1\nriver,Mur,1\.2\n$/);
  await kvctl(0, 'parity');
}, 400_000);

test('the advice for a cluster with its keys in memory keeps them', async () => {
  await startOlder('--store', 'memory');
  expect(await kvctl(1, 'restart all')).toContain('follow the steps that `kvctl status` shows');
  const advice = await kvctl(0, 'status');
  expect(advice).toMatch(/stop your clients.*Only if that has succeeded/s);
  const commands = [...advice.matchAll(/`kvctl ([^`]+)`/g)].map(([, line]) => line);
  expect(commands).toEqual(['list -o ndjson > keys.ndjson', 'restart all --force', 'put --from keys.ndjson']);
  writeFileSync(join(home.path, 'keys.ndjson'), await kvctl(0, 'list -o ndjson'));
  await kvctl(0, 'restart all --force');
  await kvctl(0, 'put --from keys.ndjson');
  expect(await kvctl(0, 'get city')).toContain('Graz');
  await kvctl(0, 'quorum 1');
});

test('without a leader, no advice leads to the restart of a cluster with its keys in memory', async () => {
  await startOlder('--store', 'memory');
  expect((await older.kvctl(home, ['kill', 'n1'])).exitCode).toBe(0);
  const { stdout, stderr } = await home.kvctl(['status']);
  expect(stdout + stderr).toContain('first promote a follower with the earlier kvctl');
  expect(stdout + stderr + (await kvctl(1, 'promote n2')) + (await kvctl(1, 'restart all'))).not.toContain('restart all --force');
  expect((await older.kvctl(home, ['promote', 'n2'])).exitCode).toBe(0);
  expect(await kvctl(0, 'list -o ndjson')).toContain('Graz');
});

test('`restart all` is refused for a database, because its older gateway would stay', async (ctx) => {
  requireEngine(ctx, 'redis');
  await startOlder('--engine', 'redis');
  const advice = `${IS_OLD}upgrade it, with its data, by \`kvctl down\` and \`kvctl up\``;
  const before = pids();
  expect(await kvctl(0, 'status')).toContain(advice);
  for (const line of ['put river Mur', 'del river', 'list', 'logs']) await kvctl(0, line);
  for (const line of ['restart all', 'env']) expect(await kvctl(1, line), line).toContain(advice);
  expect(pids()).toEqual(before);
  for (const line of ['down', 'up', 'parity']) expect(await kvctl(0, line)).not.toContain('older');
  expect(await kvctl(0, 'get city')).toContain('Graz');
});

test.each([
  ['n1', 'n2'],
  ['n2', 'n1'],
])("today's node %s refuses the older node %s, and logs that once", async (newId, olderId) => {
  const port = await freePorts(2);
  const shared = { NODES: `n1=http://127.0.0.1:${port},n2=http://127.0.0.1:${port + 1}`, CLUSTER_TOKEN: TOKEN, STORE: 'memory' };
  const asOlder = ['sh', '-c', `exec "$0" ${JSON.stringify(join(older.root, 'src/store/node/main.ts'))}`];
  const nodes = ['n1', 'n2'].map((id, index) => {
    const own = { NODE_ID: id, PORT: `${port + index}`, ROLE: index === 0 ? 'leader' : 'follower', WRITE_QUORUM: '1' };
    return new RealNode({ ...shared, ...own }, id === olderId ? asOlder : []);
  });
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.kill()))));
  for (const node of nodes) node.start();
  const today = nodes.find(({ id }) => id === newId) as RealNode;
  const warnings = (): string[] => today.complaints.filter((line) => line.includes(describeOtherProtocol(olderId)));
  await until('the node has logged the refusal', () => warnings().length > 0);
  expect(await today.status()).toMatchObject({ protocol: PROTOCOL, lineage: null });
  expect(warnings()).toHaveLength(1);
});
