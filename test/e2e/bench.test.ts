import { spawn, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, test } from 'vitest';
import type { BenchResult, RunResult } from '../../src/bench/measure/result.ts';
import { up } from '../../src/cluster/cluster.ts';
import { kill } from '../../src/cluster/faults.ts';
import { parseSpec } from '../../src/cluster/plan/spec.ts';
import { listNames, loadState } from '../../src/cluster/state.ts';
import type { WriteTrace } from '../../src/cluster/watch/trace.ts';
import { isAnswered } from '../../src/io/listening.ts';
import { KvClient } from '../../src/store/client/kv-client.ts';
import type { Sample } from '../../src/store/client/sample.ts';
import { finished, type Home, KVCTL, MEASURED, NODE, type Ran } from '../cli/kvctl.ts';
import { freePorts, until } from '../cluster/sandbox.ts';
import { homePerTest, sharedHome } from './home-per-test.ts';

/** A program of util-linux that runs a command on its own terminal. */
const PSEUDO_TERMINAL = 'script';

let home: Home;
homePerTest((own) => {
  home = own;
});

const document = (ran: Ran) => JSON.parse(ran.stdout) as BenchResult;
const fileOf = (...path: string[]) => join(home.path, 'runs', 'latest', ...path);
const jsonOf = (file: string) => JSON.parse(readFileSync(file, 'utf8'));
const linesOf = <T>(file: string): T[] =>
  readFileSync(file, 'utf8')
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as T);

/** Waits until some writes of the first quorum were made. Their values say so (`q1.` and their number); those of the warm-up begin with another letter. */
async function untilUnderWay(nodes: readonly { readonly url: string }[]): Promise<void> {
  await until(
    'the first quorum is under way',
    async () => {
      const answer = await fetch(`${nodes[0]?.url}/kv`).catch(() => null);
      const { items = [] } = ((await answer?.json()) ?? {}) as { items?: { value: unknown }[] };
      return items.some(({ value }) => Number.parseInt(/q\d+\.(\w+)$/.exec(`${value}`)?.[1] ?? '0', 36) > 25);
    },
    60_000,
  );
}

function nodesOfOnlyCluster(): BenchResult['cluster']['nodes'] {
  return jsonOf(join(home.path, 'clusters', listNames(home.path)[0] as string, 'state.json')).nodes;
}

async function expectNothingLeft(result: BenchResult): Promise<void> {
  expect(listNames(home.path)).toEqual([]);
  const clusters = join(home.path, 'clusters');
  expect(existsSync(clusters) ? readdirSync(clusters) : []).toEqual([]);
  expect(await Promise.all(result.cluster.nodes.map(({ url }) => isAnswered(Number(new URL(url).port))))).toEqual(
    result.cluster.nodes.map(() => false),
  );
}

describe('without a running cluster', () => {
  /** On ports that no other program uses as soon as the cluster is gone. */
  const bench = async (followers: number, ...more: string[]) => {
    const port = await freePorts(followers + 1);
    return ['bench', '--followers', `${followers}`, '--port', `${port}`, ...more];
  };

  test('no write could wait for a follower that was dead, so its delays are in no comparison of writes', async () => {
    const file = join(home.path, 'away.yaml');
    const cluster = '{ followers: 3, store: memory, network: { delay: "20,n3=0,n4=60" } }';
    const steps = '[{ kill: n3 }, { sweep: { quorum: 1-2 }, load: { writes: 40 } }]';
    writeFileSync(file, `{ name: away, why: x, accept_inconclusive: true, cluster: ${cluster}, steps: ${steps} }`);
    const out = join(home.path, 'away');
    expect(await home.kvctl(['run', file, '--port', `${await freePorts(4)}`, '--no-report', '--out', out])).toMatchObject({ exitCode: 0 });
    const floors = linesOf<Sample>(join(out, 'samples.ndjson')).map(({ quorum, floorMs }) => `${quorum}: ${floorMs}`);
    expect([...new Set(floors)]).toEqual(['1: 20', '2: 60']);
  });

  test('bench brings one up, measures every quorum of the list, compares the replicas, and leaves only the run folder', async () => {
    const ran = await home.kvctl(await bench(3, '--quorums', '1-3', '--delay', '0-20', '--writes', '30', '-o', 'json'));
    const result = document(ran);
    expect(result).toMatchObject({
      schema_version: 1,
      seed: 1,
      workload: { writes: 30, concurrency: 10, keys: 10, value_bytes: 16, read_share: 0, rate: null, duration_ms: null, loop: 'closed' },
      cluster: { followers: 3, store: 'sqlite', delay: '0-20', loss: 0, leader: 'n1' },
    });
    expect(result.leader_url).toBe(result.cluster.nodes[0]?.url);
    expect(result.results.map(({ quorum, requests, successes, fails }) => [quorum, requests, successes, fails])).toEqual([
      [1, 30, 30, 0],
      [2, 30, 30, 0],
      [3, 30, 30, 0],
    ]);
    expect(result.results.map((row) => row.model_ms)).toEqual([5, 10, 15]);
    for (const row of result.results) {
      expect(row.replication_samples).toBe(90);
      expect(row.floor_ms).toBeGreaterThan(0);
      expect(row.max_latency_ms).toBeGreaterThanOrEqual(row.median_latency_ms as number);
      expect(row.settle_ms).toBeGreaterThanOrEqual(0);
      expect(row.generator_busy).toBeGreaterThan(0);
      expect(row.leader_busy).toBeGreaterThan(0);
      expect(
        Object.values(row.parity_at_last_ack)
          .slice(0, 4)
          .reduce<number>((sum, n = 0) => sum + n, 0),
      ).toBe(3);
    }
    // Every quorum sees the same delays, so the k-th smallest of them grow with k.
    const floors = result.results.map((row) => row.floor_ms as number);
    expect(floors).toEqual([...floors].sort((a, b) => a - b));
    expect(result.parity.map(({ node, status }) => [node, status])).toEqual([
      ['n2', 'match'],
      ['n3', 'match'],
      ['n4', 'match'],
    ]);
    expect(result.counterfactual.map(({ measured_quorum, accuracy }) => [measured_quorum, accuracy])).toEqual([
      [1, 'approximate'],
      [2, 'approximate'],
      [3, 'approximate'],
    ]);
    // On a slow machine such short delays may be inconclusive; the exit code must agree with the rows.
    expect(ran.exitCode).toBe(result.results.some((row) => row.verdict === 'inconclusive') ? 5 : 0);
    await expectNothingLeft(result);

    expect(ran.stderr).toContain('expected  about');
    expect(ran.stderr).toContain('quorum 2: 30 writes');
    const samples = linesOf<Sample>(fileOf('samples.ndjson'));
    expect(samples).toHaveLength(90);
    expect(samples.filter(({ quorum, phase, ok }) => quorum === 2 && phase === 'load' && ok)).toHaveLength(30);
    const trace = linesOf<{ row: string } & WriteTrace>(fileOf('trace.ndjson'));
    expect(trace).toHaveLength(90);
    const drawn = (quorum: number) =>
      trace.filter(({ row }) => row === `quorum=${quorum}`).map(({ followers }) => Object.values(followers).map(({ delayMs }) => delayMs));
    expect(drawn(2)).toEqual(drawn(1));
    expect(drawn(3)).toEqual(drawn(1));
    expect(new Set(drawn(1).flat()).size).toBe(90);
    const { sweeps, verdict } = jsonOf(fileOf('summary.json')) as RunResult;
    expect(result).toMatchObject({ ...sweeps[0], verdict });
    expect(result.plot).toBe(realpathSync(fileOf('charts', 'latency-vs-quorum.png')));
    expect(readFileSync(fileOf('report.html'), 'utf8')).toContain('--seed 1</code>');
    expect(jsonOf(fileOf('outcome.json'))).toMatchObject({ ending: 'complete', exit_code: ran.exitCode });
    expect(jsonOf(fileOf('environment.json'))).toMatchObject({ node: expect.stringMatching(/^v/) });
  });

  test('Ctrl-C in the middle ends with 105, keeps and prints what was measured, and leaves no process', async () => {
    const child = home.start(await bench(1, '--delay', '0-10', '--writes', '100000', '-o', 'json'));
    const ended = finished(child);
    await until('the nodes are known', () => listNames(home.path).length > 0, 60_000);
    await untilUnderWay(nodesOfOnlyCluster());
    child.kill('SIGINT');
    const ran = await ended;
    expect(ran.exitCode).toBe(105);
    const result = document(ran);
    expect(result.results).toEqual([expect.objectContaining({ row: 'quorum=1', fails: 0, avg_latency_ms: expect.any(Number) })]);
    expect(result.results[0]?.successes).toBeGreaterThan(0);
    await expectNothingLeft(result);
    const runs = readdirSync(fileOf('..')).sort();
    expect(runs).toEqual([expect.stringMatching(/-bench$/), 'latest']);
    const fileOfRun = (name: string) => fileOf('..', runs[0] as string, name);
    expect(jsonOf(fileOfRun('outcome.json'))).toMatchObject({ ending: 'interrupted', exit_code: 105 });
    const samples = linesOf<Sample>(fileOfRun('samples.ndjson'));
    expect(samples.length).toBeGreaterThan(0);
    expect(samples.every(({ ok }) => ok)).toBe(true);
  });

  test('a closed terminal ends it like Ctrl-C, and what a kill leaves over is named by doctor and by the next run (failure 81)', async () => {
    const isKnown = () => until('a cluster is known', () => listNames(home.path).length > 0, 60_000);
    const words = ['bench', '--followers', '1'];
    if (spawnSync(PSEUDO_TERMINAL, ['--version']).status === 0) {
      const terminal = spawn(PSEUDO_TERMINAL, ['-qec', [NODE, KVCTL, ...words].join(' '), '/dev/null'], {
        cwd: home.path,
        env: home.env(),
      });
      await isKnown();
      terminal.kill('SIGKILL');
      await until('the cluster is removed', () => listNames(home.path).length === 0, 30_000);
    }
    const child = home.start(words);
    const ended = finished(child);
    await isKnown();
    child.kill('SIGKILL');
    await ended;
    const remedy = ['down', '--purge', '-n', `bench-${child.pid}`];
    const told = expect.stringContaining(`\`kvctl ${remedy.join(' ')}\` removes it`);
    expect((await home.kvctl(['doctor'])).stdout).toEqual(told);
    expect((await home.kvctl(['bench', '--out', '/dev/null/none'])).stderr).toEqual(told);
    expect((await home.kvctl(remedy)).exitCode).toBe(0);
    expect(listNames(home.path)).toEqual([]);
  });

  test('`nohup kvctl bench` goes on when the terminal is closed', async (ctx) => {
    if (process.platform !== 'linux') return ctx.skip('only nohup of Linux leaves a trace');
    // nohup gives a program that has a terminal as stdin a file that can only be written.
    const prefix = ['sh', '-c', 'exec "$@" 0>/dev/null', 'sh'];
    const child = home.start(['bench', '--followers', '1', '--delay', '0', '--writes', '20'], { prefix });
    const ended = finished(child);
    await until('a cluster is known', () => listNames(home.path).length > 0, 60_000);
    child.kill('SIGHUP');
    const { exitCode, stderr } = await ended;
    expect(MEASURED, stderr).toContain(exitCode);
  });

  test('--runs repeats the measurement, keeps each run, and shows how far they are apart', async () => {
    const options = ['--quorums', '0-1', '--followers', '1', '--delay', '0', '--writes', '20', '--store', 'memory'];
    const ran = await home.kvctl(['bench', ...options, '--runs', '2', '--out', 'twice', '-o', 'json']);
    const { spread, runs } = JSON.parse(ran.stdout) as { spread: { row: string; means_ms: number[] }[]; runs: { run: string }[] };
    expect(spread).toMatchObject([{ row: 'quorum=0' }, { row: 'quorum=1' }]);
    for (const { means_ms } of spread) expect(means_ms).toHaveLength(2);
    expect(ran.stderr.match(/seed \d+/g)).toEqual(['seed 1', 'seed 2']);
    expect(runs.map(({ run }) => existsSync(join(run, 'report.html')))).toEqual([true, true]);
  });
});

/** All tests share one cluster, and each breaks more of it. */
describe('on a running cluster', () => {
  const shared = sharedHome();
  beforeAll(async () => {
    const spec = { name: 'default', followers: 2, quorum: 2, delay: '1-3,n3=4', seed: 9, port: await freePorts(3) };
    await up(parseSpec(spec), { home: shared.path });
  });
  beforeEach(() => {
    home = shared;
  });

  test('an open loop with reads and a warm-up counts what it should, and quorum, delays and seed are put back', async () => {
    const { nodes, token } = loadState('default', home.path);
    const client = new KvClient({ token });
    const url = nodes[0]?.url ?? '';
    const settings = async () => ({ quorum: (await client.quorum(url)).write_quorum, network: await client.network(url) });
    // A benchmark has keys of its own, and removes them.
    await client.put(url, 'key0', '"mine"');
    await client.put(url, 'kvctl_bench_1_key0', '"of another run"');
    await client.setNetwork(url, { seed: 9 });
    const data = async () => (await client.list(url, { prefix: '' })).items.map(({ key, value }) => `${key} ${value}`);
    const before = await settings();
    expect(before).toMatchObject({ quorum: 2, network: { seed: 9, nodes: { n2: { delay: '1-3' }, n3: { delay: '4' } } } });
    const load = ['--rate', '100', '--writes', '20', '--read-share', '0.3', '--warmup', '5', '--out', 'kept'];
    const ran = await home.kvctl(['bench', '--quorums', '0,2', '--delay', '7', '--seed', '11', ...load, '-o', 'json', '-q']);
    expect(ran.stderr).toBe('');
    const result = document(ran);
    expect(result).toMatchObject({
      seed: 11,
      cluster: { name: 'default', followers: 2, delay: '7' },
      workload: { rate: 100, loop: 'open', warmup: 5, read_share: 0.3 },
    });
    expect(result.counterfactual.every((entry) => entry.accuracy === 'exact')).toBe(true);
    expect(result.results.map((row) => row.floor_ms)).toEqual([0, 7]);
    for (const row of result.results) {
      expect([row.requests, row.successes, row.replication_samples]).toEqual([20, 20, 40]);
      expect(row.reads?.fails).toBe(0);
    }
    const samples = linesOf<Sample>(join(home.path, 'kept', 'samples.ndjson'));
    expect(samples.filter(({ phase }) => phase === 'warmup')).toHaveLength(10);
    const sent = samples.filter(({ quorum, phase }) => quorum === 2 && phase === 'load').sort((a, b) => a.index - b.index);
    for (const { index, intendedMs } of sent) expect(intendedMs).toBeCloseTo(index * 10, 6);
    expect(existsSync(join(home.path, 'runs'))).toBe(false);
    expect(await settings()).toEqual(before);
    expect(await data()).toEqual(['key0 mine', 'kvctl_bench_1_key0 of another run']);
    await client.close();
  });

  test('a quorum that could not be put back is not changed, and the reason is told with what to type (failure 108)', async () => {
    await kill('default', ['n2', 'n3'], 'SIGKILL', { home: home.path });
    const refused = await home.kvctl(['bench', '--quorums', '1-2', '--writes', '5']);
    expect(refused).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('expected 2 of 3 nodes to answer, but only 1 do') });
    expect(refused.stderr).toMatch(/with `kvctl restart n2,n3`$/m);
    expect(JSON.parse((await home.kvctl(['quorum', '-o', 'json'])).stdout)).toMatchObject({ write_quorum: 2 });
    expect(await home.kvctl(['restart', 'n2,n3'])).toMatchObject({ exitCode: 0 });
    expect(await home.kvctl(['bench', '--quorums', '1-2', '--writes', '5', '--delay', '0'])).toMatchObject({
      stderr: expect.not.stringContaining('could not restore'),
    });
    expect(JSON.parse((await home.kvctl(['quorum', '-o', 'json'])).stdout)).toMatchObject({ write_quorum: 2 });
  });

  test('failed writes are counted and exit with 1, and what another client changed is in the document and stays', async () => {
    const { nodes, token } = loadState('default', home.path);
    process.kill(nodes[2]?.pid as number, 'SIGKILL');
    const ended = home.kvctl(['bench', '--quorums', '1,2', '--writes', '10', '-o', 'json']);
    const client = new KvClient({ token });
    const url = nodes[0]?.url ?? '';
    const isQuorum = async (k: number) => (await client.quorum(url)).write_quorum === k;
    await until('quorum 1 is measured', () => isQuorum(1), 60_000);
    const isWaiting = async () => (await isQuorum(2)) && (await client.status(url)).waiting_writes === 10;
    await until('the writes of quorum 2 wait for n3', isWaiting, 60_000);
    await client.setQuorum(url, 1);
    await client.setNetwork(url, { nodes: { n2: { delay: '5' } } });
    const ran = await ended;
    expect(ran.exitCode).toBe(1);
    expect(ran.stderr).toContain('another client set quorum 1 during the run, so it stays');
    expect(await isQuorum(1)).toBe(true);
    expect(await client.network(url)).toMatchObject({ seed: 9, nodes: { n2: { delay: '5' }, n3: { delay: '4' } } });
    await client.setQuorum(url, 2);
    await client.close();
    const result = document(ran);
    expect(result.results.map(({ quorum, successes, fails }) => [quorum, successes, fails])).toEqual([
      [1, 10, 0],
      [2, 0, 10],
    ]);
    expect(result.results[1]?.avg_latency_ms).toBeNull();
    expect(result.results.map(({ reasons }) => reasons.filter((reason) => reason.includes('meanwhile')))).toEqual([
      [],
      ['the write quorum was changed meanwhile, from 2 to 1', 'the simulated network was changed meanwhile'],
    ]);
    expect(result.parity.map(({ node, status }) => [node, status])).toEqual([
      ['n2', 'match'],
      ['n3', 'unreachable'],
    ]);
    const errors = linesOf<Sample>(fileOf('samples.ndjson')).filter(({ ok }) => !ok);
    expect(new Set(errors.map(({ error }) => error))).toEqual(new Set(['quorum_not_met']));
  });

  test('a leader that is killed in the middle ends the run with what was measured and says why', async () => {
    const child = home.start(['bench', '--quorums', '1,2', '--rate', '50', '--duration', '4s', '-o', 'json']);
    const ended = finished(child);
    const { nodes } = loadState('default', home.path);
    await untilUnderWay(nodes);
    // A signal is faster than a command, which a busy machine might start only when the load is over.
    process.kill(nodes[0]?.pid as number, 'SIGKILL');
    const ran = await ended;
    expect(ran.exitCode).toBe(1);
    const result = document(ran);
    expect(result.results.map(({ quorum }) => quorum)).toEqual([1]);
    expect(result.results[0]?.successes).toBeGreaterThan(0);
    expect(result.results[0]?.fails).toBeGreaterThan(0);
    expect(ran.stderr).toContain('connection refused');
    expect(result.parity.map(({ node, status }) => [node, status])).toEqual([['n1', 'unreachable']]);
    expect(result.results[0]?.parity_at_last_ack).toMatchObject({ match: 0, unreachable: 2 });
    expect(ran.stderr).toMatch(/could not restore quorum 2 .*; once a node leads, type `kvctl quorum 2`\n/);
    expect(jsonOf(fileOf('outcome.json'))).toMatchObject({ ending: 'failed', error: { error: 'unreachable' } });
  });
});
