/** Starting, stopping and restarting clusters through the real executable, with real nodes. */

import { type ChildProcess, spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { resolveEntry } from '#entry';
import { kill } from '../../../src/cluster/faults/process-faults.ts';
import { clusterStatus, type NodeRow } from '../../../src/cluster/inspect/status.ts';
import { down } from '../../../src/cluster/lifecycle/down.ts';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import type { ClusterState, NodeState } from '../../../src/cluster/state/cluster-state.ts';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { loadState, readState } from '../../../src/cluster/state/state-file.ts';
import { isListening } from '../../../src/io/listening.ts';
import { findProcess } from '../../../src/io/process.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere } from '../../cli/here.ts';
import { finished, type Home, KVCTL, NODE } from '../../cli/kvctl.ts';
import { freePorts, makeHome, until } from '../../cluster/sandbox.ts';
import { needs } from '../../support/capabilities.ts';
import { engines } from '../../support/engines.ts';
import { ELSEWHERE, onDisk, requireNamespaces } from '../../support/other-machine.ts';
import { homeOfTest, sharedHome } from '../home-per-test.ts';

/** A program of util-linux that runs a command on its own terminal. */
const PSEUDO_TERMINAL = 'script';

const upArguments = async (followers: number, ...more: string[]) =>
  `up --followers ${followers} --delay 0 --port ${await freePorts(followers + 1)}`.split(' ').concat(more);

const pidsOf = ({ nodes }: Pick<ClusterState, 'nodes'>) => nodes.flatMap(({ pid }) => pid ?? []);
const living = (pids: readonly number[]) => pids.filter((pid) => findProcess(pid) !== null);

/** Returns what `kvctl status` shows of a node, without starting another process. */
async function rowOf(home: Home, id: string): Promise<NodeRow | undefined> {
  return (await clusterStatus(loadState('default', home.path))).nodes.find(({ node }) => node === id);
}

/** A program that ends as n2, and starts any other node a second later, when `up` has long reported the end of n2. */
const WITHOUT_N2 = `if (process.env.NODE_ID === 'n2') process.exit(2);
await new Promise((done) => setTimeout(done, 1000));
await import(${JSON.stringify(resolveEntry('node/main'))});`;

describe('a running cluster', () => {
  const home = sharedHome();
  let args: string[];

  beforeAll(async () => {
    args = await upArguments(2, '--delay', '0,n3=2');
    expect(await home.kvctl(args)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('cluster "default" is ready') });
  });

  test('is neither stopped nor removed by another machine that shares the state directory (failure 58)', async (context) => {
    requireNamespaces(context);
    const there = (...words: string[]) => home.kvctl(words, { prefix: ELSEWHERE });
    expect((await there('status')).stdout).toContain(`elsewhere: n1,n2,n3 started on ${hostname()}`);
    const before = loadState('default', home.path);
    for (const words of [args, ['down', '--purge'], ['restart', 'n2'], ['kill', 'n2']])
      expect(await there(...words)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`run this command on ${hostname()}`) });
    expect(loadState('default', home.path)).toEqual(before);
    expect(living(pidsOf(before))).toHaveLength(3);
  });

  test('accepts writes when `restart` and `up` end after the failure of one node', async () => {
    const options = { engines, home: home.path, entry: join(home.path, 'program.mjs') };
    writeFileSync(options.entry, WITHOUT_N2);
    await expect(restart('default', ['n1', 'n2'], options)).rejects.toThrow('node n2 ended with exit code 2');
    expect(await rowOf(home, 'n1')).toMatchObject({ phase: 'open' });
    await down('default', options);
    await expect(up(loadState('default', home.path).spec, options)).rejects.toThrow('node n2 ended with exit code 2');
    expect(await rowOf(home, 'n1')).toMatchObject({ phase: 'open' });
  });
});

describe('up', () => {
  test('of several state directories at the same time ends with ports of their own, too', async () => {
    const homes = Array.from({ length: 4 }, makeHome);
    const outcomes = await Promise.all(homes.map((home) => up(parseSpec({ name: 'lab', followers: 0 }), { engines, home })));
    const ports = outcomes.flatMap(({ state }) => state.nodes.map(({ port }) => port));
    expect(new Set(ports).size).toBe(4);
    // Each cluster runs its own nodes, and none uses those of another.
    for (const { state } of outcomes) expect(living(pidsOf(state))).toHaveLength(1);
  });

  test('on a terminal ends, and the nodes outlive the terminal', async (context) => {
    needs(context, 'a terminal of `script -c`');
    const home = homeOfTest();
    const args = await upArguments(0);
    const terminal = spawn(PSEUDO_TERMINAL, ['-qec', `"${NODE}" "${KVCTL}" ${args.join(' ')}`, '/dev/null'], {
      env: { ...home.env(), TERM: 'xterm' },
      stdio: 'pipe',
    });
    expect(await finished(terminal)).toMatchObject({ exitCode: 0 });
    expect(await rowOf(home, 'n1')).toMatchObject({ state: 'running', phase: 'open' });
  });

  test('of memory nodes survives the loss of its leader, by what kvctl says to type (failure 80)', async () => {
    const home = homeOfTest();
    const options = { engines, home: home.path };
    const { state } = await up(parseSpec({ followers: 2, delay: '0', store: 'memory', port: await freePorts(3) }), options);
    const client = new KvClient();
    onTestFinished(() => client.close());
    await client.put(state.nodes[0]!.url, 'kept', '1', { quorum: 2 });
    await expect(restart('default', ['n1'], options)).rejects.toThrow(/the data is in memory: .*--force/);
    await kill('default', ['n1'], 'SIGKILL', options);
    const advice = { stderr: expect.stringContaining('make another node lead with `kvctl promote n2`') };
    expect(await runHere(home, ['get', 'kept'])).toMatchObject(advice);
    // An empty leader must not lead nodes that have data.
    const back = await runHere(home, ['restart', '--wait-timeout', '1s']);
    expect(back).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('n1') });
    expect(pidsOf(loadState('default', home.path)).slice(1)).toEqual(pidsOf(state).slice(1));
    const says = async () => (await rowOf(home, 'n1'))?.waiting_for?.includes('`kvctl promote n2`') === true;
    await until('it says what to type', says);
    expect(await runHere(home, ['promote', 'n2'])).toMatchObject({ exitCode: 0 });
    expect(await client.get(state.nodes[1]!.url, 'kept', { read: 'committed' })).toMatchObject({ value: 1 });
  });
});

describe('an `up` that does not come to its end', () => {
  /** Runs `up` for two nodes, and returns the state file as soon as one of them has a process. */
  async function halfWay(home: Home): Promise<{ child: ChildProcess; state: ClusterState }> {
    const child = home.start(await upArguments(1));
    let state: ClusterState | null = null;
    await until('a node is started', () => {
      state = readState(clusterPaths('default', home.path));
      return state !== null && pidsOf(state).length > 0;
    });
    return { child, state: state as unknown as ClusterState };
  }

  test('because it was killed leaves nodes that the next `up` takes over, and it starts those that are missing', async () => {
    const home = homeOfTest();
    const { child, state } = await halfWay(home);
    const end = finished(child);
    child.kill('SIGKILL');
    await end;
    // A node that `up` had noted, but not yet told to begin, ends by itself.
    const hasSettled = async (node: NodeState) => living(pidsOf({ nodes: [node] })).length === 0 || (await isListening(node.port));
    await until('each node listens or has ended', async () => (await Promise.all(state.nodes.map(hasSettled))).every(Boolean));
    const left = living(pidsOf(state));
    const next = await home.kvctl(['up', '--followers', '1', '--delay', '0', '--port', `${state.nodes[0]?.port}`]);
    expect(next).toMatchObject({ exitCode: 0 });
    const pids = pidsOf(loadState('default', home.path));
    expect(living(pids)).toHaveLength(2);
    expect(pids).toEqual(expect.arrayContaining(left));
  });
});

test('on a disk that is really full `doctor` says so, and `down` ends and removes the cluster (failure 60)', async (context) => {
  requireNamespaces(context);
  const home = homeOfTest();
  const kvctl = `"${NODE}" "${KVCTL}"`;
  const script = [
    `${kvctl} ${(await upArguments(0)).join(' ')}`,
    'cat /dev/zero > "$KVCTL_HOME/zeros"',
    `${kvctl} doctor -o json`,
    `${kvctl} down && ${kvctl} down --purge && ls -A "$KVCTL_HOME/clusters"`,
  ].join('\n');
  const [command = '', ...words] = [...onDisk(home.path, 2 ** 24), 'sh', '-c', script];
  const { stdout, stderr, exitCode } = await finished(spawn(command, words, { env: home.env(), stdio: 'pipe' }));
  expect(stderr).toContain('No space left on device');
  expect(stdout).toMatch(/"id": "disk",\s+"verdict": "fail",\s+"found": ".* \(ENOSPC\)"/);
  expect(stdout).toMatch(/\ncluster "default" is stopped \(n1\).*\n.*its data is deleted\n$/);
  expect(exitCode).toBe(0);
});

test('a node that has no space for the shared memory of SQLite says that the disk is full, and starts after space was freed', async (context) => {
  requireNamespaces(context);
  const home = homeOfTest();
  const kvctl = `"${NODE}" "${KVCTL}"`;
  const script = [
    `${kvctl} ${(await upArguments(0)).join(' ')} && ${kvctl} put a kept && ${kvctl} down`,
    'cat /dev/zero > "$KVCTL_HOME/zeros"',
    'truncate -s -28K "$KVCTL_HOME/zeros"',
    `${kvctl} up`,
    'rm "$KVCTL_HOME/zeros"',
    `${kvctl} up && ${kvctl} get --quiet a`,
  ].join('\n');
  const [command = '', ...words] = [...onDisk(home.path, 2 ** 24), 'sh', '-c', script];
  const { stdout, stderr } = await finished(spawn(command, words, { env: home.env(), stdio: 'pipe' }));
  expect(stderr).toContain('got "disk I/O error" because the disk is full: free some space on it');
  expect(stdout).toMatch(/\nkept\n$/);
});
