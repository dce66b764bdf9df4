/** Runs every command that uses a cluster in every state of the clusters, and checks which cluster it selects and which ones it names. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { COMMAND_LIST, type CommandTraits } from '../../src/cli/command-list.ts';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { removeState } from '../../src/cluster/state/state-file.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { DockerStandIn } from '../support/docker-stand-in.ts';
import { TOKEN } from '../support/real-node.ts';
import { changeClusterState, writeClusterState } from './cluster-state.ts';
import { type RanHere, runHere } from './here.ts';

/** What a command can work on. `up` and `down` always mean the named cluster. */
type Kind = 'requests' | 'status' | 'processes' | 'bench' | 'dashboard' | 'lifecycle';

/** In this order, each command undoes what the previous one did to a running cluster. Only the last two start or stop a whole cluster. */
const COMMANDS: readonly (readonly [line: string, kind: Kind])[] = [
  ['put a 1', 'requests'],
  ['get a', 'requests'],
  ['list', 'requests'],
  ['del a', 'requests'],
  ['quorum', 'requests'],
  ['network', 'requests'],
  ['parity --wait 50s', 'requests'],
  ['promote n2 --dry-run', 'requests'],
  ['partition n2', 'requests'],
  ['heal', 'requests'],
  ['logs', 'requests'],
  ['status', 'status'],
  ['bench --dry-run', 'bench'],
  ['dashboard --rate 0', 'dashboard'],
  ['token', 'processes'],
  ['env', 'processes'],
  ['pause n2', 'processes'],
  ['resume n2', 'processes'],
  ['kill n2', 'processes'],
  ['up --dry-run', 'lifecycle'],
  ['restart', 'processes'],
  ['down', 'lifecycle'],
];
const SUCCEED_ON_STOPPED = ['heal', 'logs', 'status', 'token', 'kill', 'up', 'restart', 'down'];

/** `advice` is the error of a command that needs processes, which names the command of Compose. */
type Selected = 'default' | 'containers' | 'temporary' | 'advice' | 'unknown';

interface State {
  readonly title: string;
  readonly default: 'running' | 'stopped' | 'unknown';
  readonly containers?: 'on its ports' | 'on other ports';
  readonly hasSecond?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  readonly selected: Readonly<Record<Exclude<Kind, 'lifecycle'>, Selected>>;
}

const DEFAULT = { requests: 'default', status: 'default', processes: 'default', bench: 'default', dashboard: 'default' } as const;
const STOPPED = { ...DEFAULT, bench: 'temporary', dashboard: 'temporary' } as const;
const UNKNOWN = { ...STOPPED, requests: 'unknown', status: 'unknown', processes: 'unknown' } as const;
const CONTAINERS = {
  requests: 'containers',
  status: 'containers',
  processes: 'advice',
  bench: 'containers',
  dashboard: 'containers',
} as const;

const STATES: readonly State[] = [
  { title: 'only the containers', default: 'unknown', containers: 'on its ports', selected: CONTAINERS },
  { title: 'the containers on the ports of a stopped cluster', default: 'stopped', containers: 'on its ports', selected: CONTAINERS },
  {
    title: 'the containers beside a stopped cluster',
    default: 'stopped',
    containers: 'on other ports',
    selected: { ...STOPPED, requests: 'containers', bench: 'containers' },
  },
  { title: 'the containers beside a running cluster', default: 'running', containers: 'on other ports', selected: DEFAULT },
  { title: 'a stopped cluster beside a second one', default: 'stopped', hasSecond: true, selected: STOPPED },
  {
    title: 'the containers and KVCTL_NAME',
    default: 'unknown',
    containers: 'on its ports',
    env: { KVCTL_NAME: 'default' },
    selected: UNKNOWN,
  },
];

const nameOf = (line: string): string => line.split(' ')[0] ?? '';

function selectedBy({ marked }: RanHere): Selected {
  if (marked.includes('! using the containers of Compose project "lab"')) return 'containers';
  if (marked.includes('Compose has started cluster "lab"')) return 'advice';
  if (marked.includes('no cluster "default" is known')) return 'unknown';
  return /temporary, removed|removing the temporary|starting cluster/.test(marked) ? 'temporary' : 'default';
}

/** Makes a state in a new home, whose directory has a Compose file for a leader and one follower. */
async function prepare(state: Omit<State, 'title' | 'selected'>, variables: Readonly<Record<string, string>> = {}) {
  const home = homeOfTest();
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  const port = await freePorts(12);
  const env = { PATH: docker.path };
  // The reader of the dashboard goes away after its address, which ends it.
  const kvctl = (line: string, more = state.env): Promise<RanHere> =>
    runHere(home, line.split(' '), { env: { ...env, ...more }, lines: line.startsWith('dashboard') ? 1 : undefined });
  const succeed = async (line: string): Promise<void> => expect(await kvctl(line, {})).toMatchObject({ exitCode: 0 });
  if (state.default !== 'unknown') await succeed(`up --followers 1 --quorum 0 --delay 0 --port ${port}`);
  if (state.default === 'stopped') await succeed('down');
  if (state.hasSecond) await succeed(`up -n two --followers 0 --port ${port + 2}`);

  const file = join(home.path, 'compose.yaml');
  const first = state.containers === 'on other ports' ? port + 4 : port;
  const addresses = {
    NODES: 'n1=http://n1:8000,n2=http://n2:8000',
    PUBLIC_URLS: `n1=http://127.0.0.1:${first},n2=http://127.0.0.1:${first + 1}`,
  };
  const serviceOf = (id: string, role: string, published: number): object => ({
    environment: { ...addresses, PORT: '8000', NODE_ID: id, ROLE: role, STORE: 'memory', DELAY: '0', WRITE_QUORUM: '1', ...variables },
    ports: [`127.0.0.1:${published}:8000`],
  });
  writeFileSync(file, stringify({ services: { n1: serviceOf('n1', 'leader', first), n2: serviceOf('n2', 'follower', first + 1) } }));
  if (state.containers !== undefined)
    await execa('docker', ['compose', '--project-name', 'lab', '--file', file, 'up', '--detach'], { env });
  return { home, docker, port, kvctl };
}

test('the table has every command that uses a cluster', () => {
  const withCluster = Object.entries<CommandTraits>(COMMAND_LIST).filter(([, { hasNoCluster }]) => !hasNoCluster);
  expect(COMMANDS.map(([line]) => nameOf(line)).toSorted()).toEqual(withCluster.map(([name]) => name).toSorted());
});

test.each(STATES)('with $title, every command selects its cluster, and names the running ones that it passes over', async (state) => {
  const { kvctl, docker, port } = await prepare(state);
  for (const [typed, kind] of COMMANDS) {
    const name = nameOf(typed);
    // With a port, the dashboard would never select the containers.
    const hasPort = name === 'dashboard' && state.containers === undefined;
    const line = hasPort ? `${typed} --node-port ${port + 6}` : typed;
    const callsBefore = docker.calls.length;
    const ran = await kvctl(line);
    const said = `kvctl ${line}\n${ran.marked}`;
    if (kind === 'lifecycle') {
      expect(ran.marked, said).not.toContain('using the containers');
      continue;
    }
    const selected = state.selected[kind];
    expect(selectedBy(ran), said).toBe(selected);

    const isOnStopped = selected === 'default' && state.default === 'stopped';
    const succeeds = isOnStopped ? SUCCEED_ON_STOPPED.includes(name) : selected !== 'advice' && selected !== 'unknown';
    expect(ran.exitCode, said).toBe(succeeds ? 0 : 1);
    if (isOnStopped && !['logs', 'token', 'restart'].includes(name))
      expect(ran.marked, said).toMatch(/stopped: `[^`]*kvctl up` starts it again|start the cluster again with `[^`]*kvctl up`/);
    if (isOnStopped) expect(ran.marked, said).not.toMatch(/kvctl restart|healed/);

    const isQuick = state.default === 'running' && (name === 'put' || name === 'get');
    if (isQuick) expect(docker.calls.length, said).toBe(callsBefore);
    const passesContainers = state.containers !== undefined && selected !== 'containers' && selected !== 'advice' && !isQuick;
    expect(ran.stderr.split('not using the running containers of Compose project "lab"').length - 1, said).toBe(Number(passesContainers));
    expect(ran.stderr.includes('not using the running cluster "two"'), said).toBe(state.hasSecond === true);
    expect(ran.stderr.includes('KVCTL_NAME selects'), said).toBe(state.env !== undefined);
  }
});

test('a stopped cluster whose ports the containers have keeps its name, its row of ls, and its meaning for -n and up', async () => {
  const { kvctl, home, port } = await prepare({ default: 'stopped', containers: 'on its ports' });
  const stateFile = join(home.path, 'clusters', 'default', 'state.json');
  const { token } = JSON.parse(readFileSync(stateFile, 'utf8'));
  expect((await kvctl('token -n default')).stdout).toBe(`${token}\n`);
  expect(JSON.parse((await kvctl('ls --json')).stdout)).toMatchObject({
    clusters: [{ name: 'default', state: 'stopped' }],
    containers: [{ project: 'lab', nodes: 2, running: 2, url: `http://127.0.0.1:${port}` }],
  });
  expect((await kvctl('ls')).stdout).toContain('Compose project "lab": 2 of 2 containers are running');
  expect((await kvctl('env')).stderr).toMatch(/kvctl up --name NAME`/);
});

test('a command that only names the containers says if Docker does not respond, and is silent if it may not use Docker', async () => {
  const { kvctl, docker } = await prepare({ default: 'running' });
  const denied = { fails: true, output: 'permission denied while trying to connect to the Docker daemon socket' };
  for (const line of ['ls', 'status', 'down']) {
    docker.intercept = () => denied;
    expect(await kvctl(line), line).toMatchObject({ exitCode: 0, stderr: expect.not.stringContaining('closed to this user') });
    docker.intercept = () => 'hangs';
    expect(await kvctl(line), line).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('cannot look for the containers') });
  }
});

test('token needs no Docker, even for a cluster in containers', async () => {
  const { kvctl, home, docker } = await prepare({ default: 'unknown' });
  writeClusterState(home.path, 'default', ['n1'], { target: 'compose' });
  changeClusterState(home.path, () => ({ project: 'kvctl-default' }));
  docker.intercept = () => ({ fails: true, output: 'Cannot connect to the Docker daemon at unix:///var/run/docker.sock' });
  expect(await kvctl('token')).toMatchObject({ exitCode: 0, stdout: `${TOKEN}\n` });
  removeState(clusterPaths('default', home.path));
});

test('the containers say which of their settings are in force', async () => {
  const { kvctl } = await prepare({ default: 'unknown', containers: 'on its ports' });
  expect((await kvctl('status')).marked).not.toContain('WRITE_QUORUM');
  expect(await kvctl('put a 1')).toMatchObject({ exitCode: 0 });
  expect((await kvctl('quorum 0')).marked).not.toContain('WRITE_QUORUM');
  for (const line of ['quorum', 'status'])
    expect((await kvctl(line)).marked, line).toContain('WRITE_QUORUM is 1, but quorum 0 is in force');
  expect((await kvctl('quorum 1')).marked).not.toContain('WRITE_QUORUM');
  expect((await kvctl('network --delay 5')).stderr).toContain('this setting ends when the leader, n1, restarts');
  expect((await kvctl('bench --restore')).stdout).toMatch(/^no settings were restored, because kvctl keeps/);
});

test('beside a stopped cluster, put names the setting that the containers have refused', async () => {
  // Unlike the Node of the image, an older one would end the log with its warning about SQLite.
  const variables = { WRITE_QUORUM: '6', NODE_NO_WARNINGS: '1' };
  const { kvctl, docker } = await prepare({ default: 'stopped', containers: 'on its ports' }, variables);
  await expect.poll(() => [...docker.engine.containers.values()].map(({ state }) => state)).toEqual(['exited', 'exited']);
  expect(await kvctl('put a 1')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/is stopped; .*has failed: .*WRITE_QUORUM.*up -d`.\n$/s),
  });
});

test('the advice for options that a running cluster cannot have names that cluster, and works', async () => {
  const { kvctl, port } = await prepare({ default: 'running' });
  for (const line of ['quorum 2', 'put a 1 --quorum 2', 'up --quorum 2', 'bench --quorums 1-2'])
    expect((await kvctl(line)).stderr, line).toContain('because cluster "default" has 1 follower, got 2');
  const [, option] = /add (--followers \d)/.exec((await kvctl('bench --quorums 1-2')).stderr) ?? [];
  expect(await kvctl(`bench --quorums 1-2 --dry-run ${option}`)).toMatchObject({ exitCode: 0 });

  const change = `up --followers 0 --port ${port}`;
  const [, advised = ''] = /kvctl (down[^`]*)`/.exec((await kvctl(change)).stderr) ?? [];
  expect(await kvctl(advised)).toMatchObject({ exitCode: 0 });
  expect(await kvctl(change)).toMatchObject({ exitCode: 0 });
});
