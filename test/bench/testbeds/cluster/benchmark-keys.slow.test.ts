/** The keys of benchmarks, and their cleanup at a leader whose deletes fail or hang. */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ownPrefix, removeKeysOfEarlierRuns, removeOwnKeys } from '../../../../src/bench/testbeds/cluster/benchmark-keys.ts';
import { openRunningCluster } from '../../../../src/bench/testbeds/cluster/open-cluster.ts';
import type { AtLeader } from '../../../../src/cluster/admin/at-leader.ts';
import { loadState } from '../../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { noteRunning, writeStateOfServers } from '../../../cli/cluster-state.ts';
import { runHere } from '../../../cli/here.ts';
import { Home, MEASURED } from '../../../cli/kvctl.ts';
import { engines } from '../../../support/engines.ts';
import { NodesHere } from '../../../support/nodes-here.ts';
import { TOKEN } from '../../../support/real-node.ts';

const KEY_COUNT = 600;
const { signal } = new AbortController();

async function clusterWithKeys() {
  const home = new Home();
  vi.stubEnv('KVCTL_HOME', home.path);
  const client = new KvClient({ token: TOKEN });
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await client.close();
    home[Symbol.dispose]();
  });
  const nodes = await NodesHere.plan({ followers: 2, quorum: 1 });
  await nodes.startAll();
  const urls = nodes.cluster.nodes.map((node) => node.url);
  writeStateOfServers(home.path, urls, { quorum: 1 });
  const { url } = nodes.cluster.leader;
  const written = Array.from({ length: KEY_COUNT }, (_, index) => `${ownPrefix()}${`${index}`.padStart(3, '0')}`);
  await Promise.all([...written, 'mine'].map((key) => client.put(url, key, '1')));
  const keys = async () => (await client.list(url, { limit: 1_000 })).items.map(({ key }) => key);
  return { home, nodes, client, url, keys, written, cluster: loadState('default') };
}

/** Reaches the leader through a proxy. If `intercepts` returns true for the key of a delete, the leader does not get that request. */
async function throughProxy(url: string, intercepts: (key: string, response: ServerResponse) => boolean): Promise<AtLeader> {
  const proxy = createServer(async ({ method = '', url: path = '' }, response) => {
    if (method === 'DELETE' && intercepts(path.slice('/kv/'.length).split('?')[0] as string, response)) return;
    const passed = await fetch(url + path, { method });
    response.writeHead(passed.status, { 'content-type': 'application/json' }).end(await passed.text());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => proxy.close().closeAllConnections());
  const leader = { id: 'n1', url: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}` };
  return (work) => work({ cluster: loadState('default'), client: new KvClient(), leader });
}

test('a benchmark replaces the keys of the last one of its home, and its reads find none of their values', async () => {
  const { home, client, url, keys } = await clusterWithKeys();
  await client.put(url, 'kvctl_bench_000000_key0', '1');
  const bench = async (options: string) => {
    const ran = await runHere(home, `bench --quorums 1 --delay 0,n3=300 --initial-warmup 0 -o json ${options}`.split(' '));
    expect(MEASURED, ran.stderr).toContain(ran.exitCode);
    return ran;
  };
  const { stderr } = await bench('--keys 2 --writes 20');
  const kept = [`${ownPrefix()}key0`, `${ownPrefix()}key1`];
  expect(await keys()).toEqual(['kvctl_bench_000000_key0', ...kept, 'mine']);
  expect(stderr).toContain(`keys like ${kept[0]} stay until \`kvctl bench --restore\``);
  expect(stderr).not.toContain('other clients');
  expect((await runHere(home, ['parity'])).stdout).toContain('2 of 2 followers are in sync with the leader (4 keys compared)');

  await bench(`--keys 2 --read-share 1 --read-from n3 --rate 100 --duration 100ms --out ${join(home.path, 'reads')}`);
  const reads = readFileSync(join(home.path, 'reads', 'samples.ndjson'), 'utf8').trim();
  expect(reads.split('\n').map((line) => JSON.parse(line))).toMatchObject(Array(10).fill({ node: 'n3', ok: true, version: null }));
});

test('each state directory has its own prefix', () => {
  const prefixIn = (directory: string): string => {
    vi.stubEnv('KVCTL_HOME', directory);
    return ownPrefix();
  };
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(prefixIn('/a')).toMatch(/^kvctl_bench_[0-9a-f]{6}_$/);
  expect(new Set(['/a', '/b', '/a'].map(prefixIn)).size).toBe(2);
});

test('deletes that fail or hang leave only their own keys, and --restore removes those', async () => {
  const { home, url, keys, written, cluster } = await clusterWithKeys();
  const [broken, hanging] = written;
  const atLeader = await throughProxy(url, (key, response) => {
    if (key === broken) response.destroy();
    return key === broken || key === hanging;
  });
  const warnings = [expect.stringMatching(/may remain: .*\n.*remove them with `kvctl bench --restore`/)];
  expect(await removeOwnKeys(cluster, atLeader, signal)).toEqual({ removed: 598, hasFailed: true, warnings });
  expect(await keys()).toEqual([broken, hanging, 'mine']);
  const { exitCode, stdout } = await runHere(home, ['bench', '--restore']);
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining('removed 2 keys of earlier benchmarks')]);
  expect(await keys()).toEqual(['mine']);
});

test('the cleanup gives up if every delete hangs', async () => {
  const { url, cluster } = await clusterWithKeys();
  const sent: string[] = [];
  const { warnings } = await removeOwnKeys(cluster, await throughProxy(url, (key) => sent.push(key) > 0), signal);
  expect(warnings).toEqual([expect.stringContaining('may remain: no delete succeeded for 15 s')]);
  expect(sent.length).toBeLessThan(KEY_COUNT);
});

test('a write that waits for its quorum causes a warning, although no list shows its key', async () => {
  const { nodes, client, url, keys, cluster } = await clusterWithKeys();
  await nodes.stop('n3');
  await expect(client.put(url, `${ownPrefix()}pending`, '1', { quorum: 2, timeoutMs: 50 })).rejects.toMatchObject({
    code: 'quorum_not_met',
  });
  const warnings = [expect.stringContaining('may remain: writes still wait for their quorum')];
  expect(await removeKeysOfEarlierRuns(cluster)).toMatchObject({ hasFailed: false, warnings });
  expect(await keys()).not.toContain(`${ownPrefix()}pending`);
});

test('no key is removed while a benchmark runs, even if it has begun after the command', async () => {
  const { home, keys, cluster } = await clusterWithKeys();
  const benchmark = await openRunningCluster(cluster, { engines, signal }, () => undefined);
  expect(await runHere(home, ['bench', '--restore'])).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('still uses') });
  expect(await removeKeysOfEarlierRuns(cluster)).toMatchObject({ removed: 0 });
  expect(await keys()).toHaveLength(KEY_COUNT + 1);
  await benchmark.close();
});

test('without a killed run, --restore only warns if no node leads', async () => {
  const { home, nodes } = await clusterWithKeys();
  await nodes.stop('n1');
  noteRunning(home.path, 'n1', false);
  expect(await runHere(home, ['bench', '--restore'])).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('may remain') });
});
