/** The state file owns the network of a cluster of `kvctl up`, and a benchmark only borrows its settings. */
import { expect, test } from 'vitest';
import { accessTo } from '../../../src/cluster/inspect/cluster-ref.ts';
import type { ClusterState, SettingsBackup } from '../../../src/cluster/state/cluster-state.ts';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { loadState, writeState } from '../../../src/cluster/state/state-file.ts';
import { sameProcess, signalProcess } from '../../../src/io/process.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere } from '../../cli/here.ts';
import { finished } from '../../cli/kvctl.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const state = (): ClusterState => loadState('default', home.path);
const client = (): KvClient => new KvClient(accessTo(state()));
const urlOf = (id: string): string => state().nodes.find((node) => node.id === id)?.url as string;
const run = (line: string) => runHere(home, line.split(' '));

async function json(line: string) {
  const { exitCode, stdout, stderr } = await run(`${line} -o json`);
  expect(exitCode, stderr).toBe(0);
  return JSON.parse(stdout);
}

async function start(followers: number, quorum: number): Promise<void> {
  await json(`up --followers ${followers} --quorum ${quorum} --delay 0 --port ${await freePorts(followers + 1)}`);
}

/** Kills a benchmark that has set quorum 1 and a delay of 7 ms. */
async function killBenchmark({ withWatchdog }: { readonly withWatchdog: boolean }): Promise<void> {
  const ended = finished(home.start('bench --quorums 1 --delay 7 --rate 1 --duration 10m --initial-warmup 0'.split(' ')));
  const isUnderWay = async () => `${state().run?.benchmark_quorums}` === '1' && state().run?.overrides.links['n2']?.delay === '7';
  await until('the benchmark has set its settings', isUnderWay, 60_000);
  const backup = state().run as SettingsBackup;
  if (withWatchdog) signalProcess(backup.watchdog as SettingsBackup, 'SIGKILL');
  signalProcess(backup, 'SIGKILL');
  await ended;
  await until('the benchmark is gone', async () => sameProcess(backup) === null);
}

async function settingsAtLeader(): Promise<readonly unknown[]> {
  const [{ write_quorum: quorum }, { nodes }] = await Promise.all([client().quorum(urlOf('n1')), client().network(urlOf('n1'))]);
  return [quorum, nodes['n2']?.delay];
}

test('a change shows the reason for which nodes refuse the table, and keeps them listed', async () => {
  await start(2, 1);
  writeState(clusterPaths('default', home.path), { ...state(), loss: { n1: 7, n2: 7 } });
  const { exitCode, stderr } = await run('network --delay 6');
  expect(stderr).toMatch(/n1 refused the settings of the network: expected .*"loss":7/s);
  expect([exitCode, state().behind]).toEqual([1, ['n1', 'n2', 'n3']]);
  await json('network --loss 0');
  expect([state().behind, await settingsAtLeader()]).toEqual([undefined, [1, '6']]);
});

test('a change over HTTP is named by status, is never copied, and ends with the next change', async () => {
  await start(2, 1);
  await client().setNetwork(urlOf('n1'), { nodes: { '*': { loss: 1 } } });
  await client().setNetwork(urlOf('n2'), { seed: 4, nodes: { n3: { delay: '9', one_way: 'out' } } });
  const { warnings, settings } = await json('status');
  expect(warnings).toEqual([
    'at n1, the loss to n2 and n3 is 1 instead of 0, until kvctl next changes the network',
    'at n2, the delay to n3 is 9 instead of 0 ms, until kvctl next changes the network',
    'at n2, the link to n3 is cut for outgoing messages instead of open, until kvctl next changes the network',
    'at n2, the seed is 4 instead of 10, until kvctl next changes the network',
  ]);
  expect(settings.cuts).toEqual(['n2>n3']);
  await json('network --delay 6 --node n2');
  expect(await json('status')).not.toHaveProperty('warnings');
  await json('promote n2');
  expect(await json('network')).toMatchObject({ seed: 10, nodes: { n1: { delay: '0', loss: 0 }, n3: { delay: '0', loss: 0 } } });
});

test('the network changes without a leader, and status has the cuts of nodes that cannot be asked', async () => {
  await start(3, 1);
  await json('partition n3 n4');
  await json('pause n3');
  await json('kill n1,n4');
  expect((await json('status')).settings.cuts).toEqual(['n3-n4']);
  expect(await json('network --delay 8')).toMatchObject({ leader: null, writes_since_seed: null, nodes: { n1: { delay: '8' } } });
  await json('resume n3');
  await json('restart');
  for (const id of ['n1', 'n3', 'n4']) expect((await client().network(urlOf(id))).nodes['n2']?.delay, id).toBe('8');
});

test('restart does not wait for nodes that are down, but for those that other commands are starting', async () => {
  await start(4, 1);
  await json('kill all');
  const { exitCode, stderr } = await run('restart n1 --wait-timeout 1h');
  expect([exitCode, stderr]).toEqual([4, expect.stringMatching(/n1 started, but is not ready.*`kvctl restart n2,n3`/s)]);
  await json('kill n1');
  const restarts = await Promise.all(['n1', 'n2', 'n3'].map((id) => home.kvctl(['restart', id])));
  expect(restarts).toMatchObject(Array(3).fill({ exitCode: 0 }));
});

test('the watchdog restores the settings of a killed benchmark', async () => {
  await start(2, 2);
  await killBenchmark({ withWatchdog: false });
  await until('the backup is restored', async () => state().run === undefined, 60_000);
  expect(await settingsAtLeader()).toEqual([2, '0']);
});

test.for([
  { commands: ['down', 'up'], quorum: 2 },
  { commands: ['restart n1'], quorum: 2 },
  { commands: ['up --quorum 2'], quorum: 2 },
  { commands: ['bench --restore'], quorum: 2 },
  { commands: ['quorum 1', 'down', 'up'], quorum: 1 },
  { commands: ['down', 'up --quorum 1'], quorum: 1 },
])('without the watchdog, $commands leads to quorum $quorum', async ({ commands, quorum }) => {
  await start(2, 2);
  await killBenchmark({ withWatchdog: true });
  expect((await json('status')).left_by_run.finding).toContain('left quorum 1 instead of 2 and other delays');
  for (const line of commands) await json(line);
  expect([...(await settingsAtLeader()), state().spec.quorum, state().run]).toEqual([quorum, '0', quorum, undefined]);
});

test('the backup stays while only a leader that is cut off has the quorum again, and a promotion restores it', async () => {
  await start(2, 2);
  await killBenchmark({ withWatchdog: true });
  await json('partition n1');
  const { exitCode, stderr } = await run('bench --restore');
  expect(stderr).toContain('n1 has quorum 2 again, but a majority has not stored it');
  expect([exitCode, await settingsAtLeader(), state().run?.quorum]).toEqual([1, [2, '0'], 2]);
  expect(await json('promote n2')).toMatchObject({ write_quorum: 2 });
  expect([(await client().quorum(urlOf('n2'))).write_quorum, state().run]).toEqual([2, undefined]);
}, 120_000);

test('a quorum that is set over HTTP after the benchmark has died stays', async () => {
  await start(2, 2);
  await killBenchmark({ withWatchdog: true });
  await client().setQuorum(urlOf('n1'), 0);
  await json('bench --restore');
  expect(await settingsAtLeader()).toEqual([0, '0']);
});
