/** The cleanup of a benchmark's keys, at a leader whose deletes fail or hang. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { removeKeysOfEarlierRuns, removeKeysOfRun } from '../../../../src/bench/testbeds/cluster/benchmark-keys.ts';
import { openRunningCluster } from '../../../../src/bench/testbeds/cluster/open-cluster.ts';
import type { AtLeader } from '../../../../src/cluster/admin/at-leader.ts';
import { loadState } from '../../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { noteRunning, writeStateOfServers } from '../../../cli/cluster-state.ts';
import { runHere } from '../../../cli/here.ts';
import { Home } from '../../../cli/kvctl.ts';
import { NodesHere } from '../../../support/nodes-here.ts';
import { TOKEN } from '../../../support/real-node.ts';

const PREFIX = 'kvctl_bench_abcdef_';
const KEYS = Array.from({ length: 600 }, (_, index) => `${PREFIX}${`${index}`.padStart(3, '0')}`);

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
  await Promise.all([...KEYS, 'mine'].map((key) => client.put(url, key, '1')));
  const keys = async () => (await client.list(url, { limit: 1_000 })).items.map(({ key }) => key);
  return { home, nodes, client, url, keys, cluster: loadState('default') };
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

test('deletes that fail or hang leave only their own keys, and --restore removes those', async () => {
  const { home, url, keys, cluster } = await clusterWithKeys();
  const [broken, hanging] = [KEYS[0], KEYS[1]];
  const atLeader = await throughProxy(url, (key, response) => {
    if (key === broken) response.destroy();
    return key === broken || key === hanging;
  });
  const warnings = [expect.stringMatching(/may remain: .*\n.*remove them with `kvctl bench --restore`/)];
  expect(await removeKeysOfRun(cluster, atLeader, PREFIX)).toEqual({ removed: 598, hasFailed: true, warnings });
  expect(await keys()).toEqual([broken, hanging, 'mine']);
  const { exitCode, stdout } = await runHere(home, ['bench', '--restore']);
  expect([exitCode, stdout]).toEqual([0, expect.stringContaining('removed 2 keys of earlier benchmarks')]);
  expect(await keys()).toEqual(['mine']);
});

test('the cleanup gives up if every delete hangs', async () => {
  const { url, cluster } = await clusterWithKeys();
  const sent: string[] = [];
  const { warnings } = await removeKeysOfRun(cluster, await throughProxy(url, (key) => sent.push(key) > 0), PREFIX);
  expect(warnings).toEqual([expect.stringContaining('may remain: no delete succeeded for 15 s')]);
  expect(sent.length).toBeLessThan(KEYS.length);
});

test('a write that waits for its quorum causes a warning, although no list shows its key', async () => {
  const { nodes, client, url, keys, cluster } = await clusterWithKeys();
  await nodes.stop('n3');
  await expect(client.put(url, `${PREFIX}pending`, '1', { quorum: 2, timeoutMs: 50 })).rejects.toMatchObject({ code: 'quorum_not_met' });
  const warnings = [expect.stringContaining('may remain: writes still wait for their quorum')];
  expect(await removeKeysOfEarlierRuns(cluster)).toMatchObject({ hasFailed: false, warnings });
  expect(await keys()).not.toContain(`${PREFIX}pending`);
});

test('no key is removed while a benchmark runs, even if it has begun after the command', async () => {
  const { home, keys, cluster } = await clusterWithKeys();
  const benchmark = await openRunningCluster(cluster, new AbortController().signal, () => undefined);
  expect(await runHere(home, ['bench', '--restore'])).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('still uses') });
  expect(await removeKeysOfEarlierRuns(cluster)).toMatchObject({ removed: 0 });
  expect(await keys()).toHaveLength(KEYS.length + 1);
  await benchmark.close();
});

test('without a killed run, --restore only warns if no node leads', async () => {
  const { home, nodes } = await clusterWithKeys();
  await nodes.stop('n1');
  noteRunning(home.path, 'n1', false);
  expect(await runHere(home, ['bench', '--restore'])).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('may remain') });
});
