/** A benchmark has the settings to itself and then restores them, however it and other commands address the cluster. */

import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { openRunningCluster } from '../../../src/bench/testbeds/cluster/open-cluster.ts';
import { discoverCluster } from '../../../src/cluster/inspect/cluster-ref.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { writeStateOfServers } from '../../cli/cluster-state.ts';
import { runHere } from '../../cli/here.ts';
import { finished, Home, MEASURED } from '../../cli/kvctl.ts';
import { engines } from '../../support/engines.ts';
import { NodesHere } from '../../support/nodes-here.ts';
import { TOKEN } from '../../support/real-node.ts';

describe.each(['a state file', '--leader', 'both'])('with %s', (way) => {
  /** Returns a cluster with quorum 2 and no delay, on which this process has set quorum 1 and a delay of 7 ms as a benchmark. */
  async function duringBenchmark() {
    const home = new Home();
    vi.stubEnv('KVCTL_HOME', home.path);
    onTestFinished(() => {
      vi.unstubAllEnvs();
      home[Symbol.dispose]();
    });
    const nodes = await NodesHere.plan({ followers: 3, quorum: 2 });
    await nodes.startAll();
    const urls = nodes.cluster.nodes.map((node) => node.url);
    const { url } = nodes.cluster.leader;
    if (way !== '--leader') writeStateOfServers(home.path, urls, { quorum: 2 });
    const cluster = way === 'a state file' ? loadState('default') : await discoverCluster({ url, token: TOKEN, nodeUrls: new Map() });
    const benchmark = await openRunningCluster(cluster, { engines, signal: new AbortController().signal }, () => undefined);
    const lease = benchmark.lease!;
    await lease.overrideNetwork({ links: { '*': { delay: '7' } } });
    await lease.setQuorum(1);
    const env = way === '--leader' ? { KVCTL_LEADER: url, KVCTL_TOKEN: TOKEN } : {};
    const type = async (line: string) => {
      const { exitCode, stdout, stderr } = await runHere(home, `${line} -o json`.split(' '), { env });
      expect(exitCode, stderr).toBe(0);
      return JSON.parse(stdout);
    };
    return { home, benchmark, lease, env, type };
  }

  test('typed settings are refused, a partition outlasts the benchmark, and its delays reach no later leader', async () => {
    const { home, benchmark, env, type } = await duringBenchmark();
    for (const line of ['quorum 1', 'network --delay 3', 'network --seed 3', 'promote n2 --quorum 3']) {
      const { exitCode, stderr } = await runHere(home, line.split(' '), { env });
      expect([exitCode, stderr], line).toEqual([1, expect.stringContaining(`while a benchmark (pid ${process.pid}) uses this cluster`)]);
    }
    await type('partition n1 n4');
    expect(await type('network')).toMatchObject({ nodes: { n3: { delay: '7' }, n4: { delay: '7', is_partitioned: true } } });
    expect(await benchmark.close()).toEqual([]);
    expect(await type('quorum')).toMatchObject({ write_quorum: 2 });
    expect(await type('network')).toMatchObject({ nodes: { n3: { delay: '0' }, n4: { delay: '0', is_partitioned: true } } });
    await type('heal');
    await type('promote n2');
    expect(await type('network')).toMatchObject({ nodes: { n1: { delay: '0' }, n3: { delay: '0' }, n4: { delay: '0' } } });
  });

  test('changes over HTTP end with the benchmark', async () => {
    const { benchmark, type } = await duringBenchmark();
    await benchmark.client.setQuorum(benchmark.leader.url, 3);
    await benchmark.client.setNetwork(benchmark.leader.url, { nodes: { n2: { loss: 0.5 } } });
    expect(await benchmark.close()).toEqual([]);
    expect(await type('quorum')).toMatchObject({ write_quorum: 2 });
    expect(await type('network')).toMatchObject({ nodes: { n2: { delay: '0', loss: 0 } } });
  });

  if (way === 'both') return;
  test("a follower has the benchmark's delays meanwhile, and the old ones afterwards", async () => {
    const { benchmark } = await duringBenchmark();
    const { url } = benchmark.followers[0]!;
    expect(Object.values((await benchmark.client.network(url)).nodes).map(({ delay }) => delay)).toEqual(['7', '7', '7']);
    await benchmark.close();
    const { nodes } = await new KvClient({ token: TOKEN }).network(url);
    expect(Object.values(nodes).map(({ delay }) => delay)).toEqual(['0', '0', '0']);
  });

  test("a second benchmark waits, and then begins with the user's settings", async () => {
    const { home, benchmark, env, type } = await duringBenchmark();
    const second = home.start('bench --quorums 3 --writes 5 --initial-warmup 0 -o json'.split(' '), { env });
    const ended = finished(second);
    let said = '';
    second.stderr?.on('data', (text) => {
      said += text;
    });
    await expect.poll(() => said).toContain(`waiting for another benchmark of this cluster (pid ${process.pid})`);
    await benchmark.close();
    const { exitCode, stdout, stderr } = await ended;
    expect(MEASURED, stderr).toContain(exitCode);
    expect(stderr).not.toMatch(/other clients|could not save/);
    expect(JSON.parse(stdout).cluster.delay).toBe('0');
    expect(await type('quorum')).toMatchObject({ write_quorum: 2 });
  });
});

test('the watchdog restores the settings of a cluster without a state file', async () => {
  using home = new Home();
  const nodes = await NodesHere.plan({ followers: 2, quorum: 2 });
  await nodes.startAll();
  const { url } = nodes.cluster.leader;
  const client = new KvClient({ token: TOKEN });
  const settings = async () => [(await client.status(url)).write_quorum, (await client.network(url)).nodes['n2']?.delay];
  const line = `bench --leader ${url} --quorums 1 --delay 7 --rate 1 --duration 10m --initial-warmup 0`;
  const benchmark = home.start(line.split(' '), { env: { KVCTL_TOKEN: TOKEN } });
  await expect.poll(settings, { timeout: 60_000 }).toEqual([1, '7']);
  benchmark.kill('SIGKILL');
  await expect.poll(settings, { timeout: 60_000 }).toEqual([2, '0']);
  await expect.poll(() => readdirSync(join(home.path, 'backups')), { timeout: 60_000 }).toEqual([]);
});

test('a benchmark that cannot save the settings warns, and restores them', async () => {
  using home = new Home();
  const nodes = await NodesHere.plan({ followers: 2, quorum: 2 });
  await nodes.startAll();
  writeFileSync(join(home.path, 'backups'), 'not a directory');
  const env = { KVCTL_LEADER: nodes.cluster.leader.url, KVCTL_TOKEN: TOKEN };
  const { exitCode, stderr } = await runHere(home, 'bench --quorums 1 --writes 5 --initial-warmup 0'.split(' '), { env });
  expect(MEASURED, stderr).toContain(exitCode);
  expect(stderr).toContain("could not save the cluster's settings");
  const { stdout } = await runHere(home, ['quorum', '-o', 'json'], { env });
  expect(JSON.parse(stdout)).toMatchObject({ write_quorum: 2 });
});

test('a benchmark that waits for a suspended one names the remedy, and so does --restore', async () => {
  using home = new Home();
  const nodes = await NodesHere.plan({ followers: 1, quorum: 1 });
  await nodes.startAll();
  const env = { KVCTL_LEADER: nodes.cluster.leader.url, KVCTL_TOKEN: TOKEN };
  const first = home.start('bench --quorums 0 --rate 1 --duration 10m --initial-warmup 0'.split(' '), { env });
  const firstEnded = finished(first);
  const client = new KvClient({ token: TOKEN });
  await expect.poll(() => client.status(nodes.cluster.leader.url), { timeout: 60_000 }).toMatchObject({ write_quorum: 0 });
  const second = home.start('bench --quorums 1 --writes 5 --initial-warmup 0'.split(' '), { env });
  const secondEnded = finished(second);
  let said = '';
  second.stderr?.on('data', (text) => {
    said += text;
  });
  await expect.poll(() => said, { timeout: 60_000 }).toContain('waiting for another benchmark');
  const pid = Number(/pid (\d+)/.exec(said)?.[1]);
  process.kill(pid, 'SIGSTOP');
  try {
    const remedy = `pid ${pid} is suspended: continue it with \`fg\``;
    await expect.poll(() => said).toContain(remedy);
    expect((await runHere(home, ['bench', '--restore'], { env })).stdout).toContain(remedy);
  } finally {
    process.kill(pid, 'SIGKILL');
  }
  const [{ exitCode, stderr }] = await Promise.all([secondEnded, firstEnded]);
  expect(MEASURED, stderr).toContain(exitCode);
});
