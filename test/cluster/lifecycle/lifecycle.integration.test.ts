/** Clusters of processes, and programs that do not start as a node does. test/cli/cluster.integration.test.ts has the commands. */

import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { compileCache } from '#entry';
import { heal, partition } from '../../../src/cluster/faults/partitions.ts';
import { kill, pause } from '../../../src/cluster/faults/process-faults.ts';
import { listClusters } from '../../../src/cluster/inspect/status.ts';
import { down } from '../../../src/cluster/lifecycle/down.ts';
import { planUp } from '../../../src/cluster/lifecycle/prepare.ts';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import type { ClusterState } from '../../../src/cluster/state/cluster-state.ts';
import { withLock } from '../../../src/cluster/state/lock.ts';
import { observe } from '../../../src/cluster/state/observe.ts';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { findProcess } from '../../../src/io/process.ts';
import { sharedHome } from '../../e2e/home-per-test.ts';
import { has } from '../../support/capabilities.ts';
import { engines } from '../../support/engines.ts';
import { isWindows } from '../../support/windows.ts';
import { freePorts, makeHome, until } from '../sandbox.ts';

/** Writes a program that runs instead of a node. */
function program(home: string, source: string): string {
  const path = join(home, 'program.mjs');
  writeFileSync(path, source);
  return path;
}

const livingPids = (state: ClusterState) => state.nodes.flatMap(({ pid }) => (pid !== null && findProcess(pid) !== null ? [pid] : []));
const statesOf = (home: string) => observe(loadState('lab', home)).map(({ state }) => state);

describe('up', () => {
  test('over data without a state file is refused', async () => {
    const home = makeHome();
    mkdirSync(join(clusterPaths('lab', home).dataRoot, 'n1'), { recursive: true });
    await expect(up(parseSpec({ name: 'lab' }), { engines, home })).rejects.toThrow('no state file');
    await down('lab', { engines, home, purge: true });
    await expect(planUp(parseSpec({ name: 'lab' }), { engines, home })).resolves.toMatchObject({ name: 'lab' });
  });

  test('tells at once of a node that ends, with its last words, and leaves neither process nor data', async () => {
    const home = makeHome();
    const ends = program(home, "console.error('PORT: expected a port'); process.exit(process.env.NODE_ID === 'n2' ? 2 : 0);");
    const spec = parseSpec({ name: 'lab', followers: 1, port: await freePorts(2) });
    // If `up` waited for the whole time, this test would time out.
    const attempt = up(spec, { engines, home, entry: ends, waitTimeoutMs: 120_000 });
    await expect(attempt).rejects.toMatchObject({ code: 'not_ready', exitCode: 4 });
    await expect(attempt).rejects.toThrow(
      /node n[12] ended with exit code [02] before it was ready.*n[12]\.log:\n.*PORT: expected a port/s,
    );
    expect(await listClusters(home)).toEqual([]);
    expect(existsSync(clusterPaths('lab', home).dataRoot)).toBe(false);
  });

  test('gives up on silent nodes after the timeout and stops them, also those that ignore SIGTERM', async () => {
    const home = makeHome();
    const silent = program(home, "process.on('SIGTERM', () => {}); setInterval(() => {}, 1000);");
    const spec = parseSpec({ name: 'lab', followers: 1, port: await freePorts(2) });
    // The pids come from the state file, because on a busy machine the program may not have begun when it is stopped.
    let started: number[] = [];
    const onStep = (step: string) => {
      if (step === 'stopping what was started') started = livingPids(loadState('lab', home));
    };
    const attempt = up(spec, { engines, home, entry: silent, waitTimeoutMs: 700, onStep });
    await expect(attempt).rejects.toThrow('expected n1, n2 to be ready within 0.7 s (--wait-timeout), but n1 is not: it does not answer');
    expect(started).toHaveLength(2);
    expect(started.map(findProcess)).toEqual([null, null]);
  });

  test('that is interrupted leaves no process and no data, with exit code 105', async () => {
    const home = makeHome();
    const silent = program(home, 'setInterval(() => {}, 1000);');
    const interrupt = new AbortController();
    const started: ClusterState[] = [];
    let watching: Promise<void> | null = null;
    const onStep = () => {
      watching ??= until('a node is started', () => loadState('lab', home).nodes.some(({ pid }) => pid !== null)).then(() => {
        started.push(loadState('lab', home));
        interrupt.abort();
      });
    };
    const attempt = up(parseSpec({ name: 'lab', followers: 1, port: await freePorts(2) }), {
      engines,
      home,
      entry: silent,
      signal: interrupt.signal,
      onStep,
    });
    await expect(attempt).rejects.toMatchObject({ code: 'interrupted', exitCode: 105 });
    await watching;
    expect(livingPids(started[0]!)).toEqual([]);
    expect(await listClusters(home)).toEqual([]);
  });
});

test('a node whose kvctl was killed before it could write it down ends by itself (failure 59)', async () => {
  const home = makeHome();
  const script = program(
    home,
    `import { writeSync } from 'node:fs';
    import { localDriver } from ${JSON.stringify(import.meta.resolve('../../../src/cluster/drivers/process/driver.ts'))};
    const node = { id: 'n1', environment: { HOST: '127.0.0.1', PORT: '0' }, log: ${JSON.stringify(join(home, 'n1.log'))}, data_dir: null };
    const onStarted = (id, { pid }) => {
      writeSync(1, String(pid));
      process.kill(process.pid, 'SIGKILL');
    };
    await localDriver.start({ nodes: [node], paths: { directory: ${JSON.stringify(home)} }, onStarted });`,
  );
  const { stdout, signal } = spawnSync(process.execPath, [script], { encoding: 'utf8' });
  expect([signal, Number(stdout) > 0]).toEqual([isWindows ? null : 'SIGKILL', true]);
  onTestFinished(() => void (findProcess(Number(stdout)) && process.kill(Number(stdout), 'SIGKILL')));
  await until('the node is gone', () => findProcess(Number(stdout)) === null);
  expect(readFileSync(join(home, 'n1.log'), 'utf8')).toBe('');
});

/** The tests share a cluster, and each breaks more of it. */
describe('a cluster', () => {
  const { path: home } = sharedHome();
  let state: ClusterState;
  beforeAll(async () => {
    ({ state } = await up(parseSpec({ name: 'lab', followers: 2, port: await freePorts(3) }), { engines, home }));
  });

  test('has nodes with the plan as their environment, apart from this process', () => {
    expect(livingPids(state)).toHaveLength(3);
    expect(state.born_at).not.toBeNull();
    expect(loadState('lab', home)).toEqual(state);
    for (const { pid, log, data_dir } of isWindows ? [] : state.nodes) {
      expect(statSync(log).mode & 0o777).toBe(0o600);
      expect(statSync(data_dir!).mode & 0o777).toBe(0o700);
      if (!has('/proc')) continue;
      const environment = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
      expect(environment).toContain(`CLUSTER_TOKEN=${state.token}`);
      expect(environment).toContain(`NODE_COMPILE_CACHE=${compileCache(process.env)}`);
      expect(environment.filter((line) => /^(VITEST|NODE_OPTIONS|KVCTL)/.test(line))).toEqual([]);
      // The node leads its own session and process group (fields 5 and 6 of proc(5)).
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
      expect(fields.slice(2, 4)).toEqual([`${pid}`, `${pid}`]);
    }
  });

  test('gets and loses connections only while no other command changes it', async () => {
    const waits: string[] = [];
    const other = Promise.withResolvers<void>();
    const restarting = withLock(clusterPaths('lab', home).lock, { doing: 'kvctl restart' }, () => other.promise);
    const onStep = (step: string) => {
      waits.push(step);
      other.resolve();
    };
    await partition(state, [['n3']], { engines, home, onStep });
    other.resolve();
    await restarting;
    expect(waits).toEqual([expect.stringContaining('waiting for `kvctl restart`')]);
    await heal(state, [], { engines, home });
  });

  test('without a leader restarts no follower: `restart` fails soon', async () => {
    await kill('lab', ['n1', 'n2'], 'SIGKILL', { engines, home });
    const attempt = restart('lab', ['n2'], { engines, home });
    await expect(attempt).rejects.toMatchObject({ code: 'not_ready', exitCode: 4 });
    await expect(attempt).rejects.toThrow('n2 started, but is not ready: there is no leader');
    expect(statesOf(home)).toEqual(['stopped', 'running', 'running']);
  });

  test('can be changed while `restart` waits, which may wait for that', async () => {
    // This program takes the leader's place and never answers.
    const silent = program(home, 'setInterval(() => {}, 1000);');
    const waiting = restart('lab', ['n1', 'n2'], { engines, home, entry: silent });
    waiting.catch(() => undefined);
    await until('both are started', () => statesOf(home).join() === 'running,running,running');
    await kill('lab', ['n1'], 'SIGKILL', { engines, home });
    await expect(waiting).rejects.toThrow(`node n1 ended ${isWindows ? 'with exit code 1' : 'by SIGKILL'} before it was ready`);
  });

  test('lets a paused node finish at `down`, which never signals a process that only has the pid of a node', async () => {
    if (!isWindows) await pause('lab', ['n3'], { engines, home });
    const { nodes, ...others } = loadState('lab', home);
    const forged = nodes.map((node) => (node.id === 'n2' ? { ...node, start_time: 'before' } : node));
    writeFileSync(clusterPaths('lab', home).stateFile, JSON.stringify({ ...others, nodes: forged }));
    onTestFinished(() => void process.kill(nodes[1]!.pid!, 'SIGKILL'));
    truncateSync(nodes[2]!.log);
    expect((await down('lab', { engines, home })).ended).toEqual(['n3']);
    // SIGTERM comes before SIGKILL.
    expect(readFileSync(nodes[2]!.log, 'utf8')).toContain('draining');
    expect(findProcess(nodes[1]!.pid!)).not.toBeNull();
  });
});
