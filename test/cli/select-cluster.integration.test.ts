/** Runs every command that uses a cluster in every state of the clusters, and checks which cluster it selects and which ones it names. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, onTestFinished, test } from 'vitest';
import { stringify } from 'yaml';
import { clusterPaths } from '../../src/cluster/state/paths.ts';
import { hasState, removeState } from '../../src/cluster/state/state-file.ts';
import { COMMANDS as ALL_COMMANDS } from '../../src/commands.ts';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { DockerStandIn } from '../support/docker-stand-in.ts';
import { TOKEN } from '../support/real-node.ts';
import { changeClusterState, writeClusterState } from './cluster-state.ts';
import { type RanHere, runHere } from './here.ts';

/** `state file` is for the commands that cannot use containers. `up` always means the named cluster. */
type Kind = 'usual' | 'state file' | 'or temporary' | 'up';

/** In this order, each command undoes what the previous one did to a running cluster. Only the last two start or stop a whole cluster. */
const COMMANDS: readonly (readonly [line: string, kind: Kind])[] = [
  ['put a 1', 'usual'],
  ['get a', 'usual'],
  ['list', 'usual'],
  ['del a', 'usual'],
  ['quorum', 'usual'],
  ['network', 'usual'],
  ['parity --wait 50s', 'usual'],
  ['promote n2 --dry-run', 'usual'],
  ['partition n2', 'usual'],
  ['heal', 'usual'],
  ['logs', 'usual'],
  ['status', 'usual'],
  ['bench --dry-run', 'or temporary'],
  ['dashboard --rate 0', 'or temporary'],
  ['token', 'state file'],
  ['env', 'state file'],
  ['pause n2', 'usual'],
  ['resume n2', 'usual'],
  ['kill n2', 'usual'],
  ['up --dry-run', 'up'],
  ['restart', 'usual'],
  ['down', 'usual'],
];
const SUCCEED_ON_STOPPED = {
  default: ['heal', 'logs', 'status', 'token', 'kill', 'restart', 'down'],
  containers: ['logs', 'status', 'kill', 'restart', 'down'],
};

/** `refusal` is the error of a command that cannot use the containers. */
type Selected = 'default' | 'containers' | 'temporary' | 'refusal' | 'unknown';

interface Situation {
  readonly default: 'running' | 'stopped' | 'unknown';
  readonly containers?: 'on its ports' | 'on other ports';
  /** When the containers were stopped; by default they are running. */
  readonly stopped?: 'before default' | 'last';
  readonly hasSecond?: boolean;
  readonly env?: Readonly<Record<string, string>>;
}

/** `shown` is the cluster that `status` shows. */
const STATES: readonly (Situation & { readonly title: string; readonly shown: 'default' | 'containers' | 'unknown' })[] = [
  { title: 'only the containers', default: 'unknown', containers: 'on its ports', shown: 'containers' },
  { title: 'the containers on the ports of a stopped cluster', default: 'stopped', containers: 'on its ports', shown: 'containers' },
  { title: 'the containers beside a stopped cluster', default: 'stopped', containers: 'on other ports', shown: 'containers' },
  { title: 'the containers beside a running cluster', default: 'running', containers: 'on other ports', shown: 'default' },
  { title: 'only stopped containers', default: 'unknown', containers: 'on its ports', stopped: 'last', shown: 'containers' },
  {
    title: 'containers that stopped after the cluster',
    default: 'stopped',
    containers: 'on its ports',
    stopped: 'last',
    shown: 'containers',
  },
  {
    title: 'containers that stopped before the cluster',
    default: 'stopped',
    containers: 'on its ports',
    stopped: 'before default',
    shown: 'default',
  },
  { title: 'a stopped cluster beside a second one', default: 'stopped', hasSecond: true, shown: 'default' },
  {
    title: 'the containers and KVCTL_NAME',
    default: 'unknown',
    containers: 'on its ports',
    env: { KVCTL_NAME: 'default' },
    shown: 'unknown',
  },
];

const nameOf = (line: string): string => line.split(' ')[0] ?? '';

function selectedBy({ marked }: RanHere): Selected {
  if (marked.startsWith('! using the containers of Compose project "lab"')) return 'containers';
  if (marked.includes('Compose has started cluster "lab"')) return 'refusal';
  if (marked.includes('no cluster "default" is known')) return 'unknown';
  return /temporary, removed|removing the temporary|starting cluster/.test(marked) ? 'temporary' : 'default';
}

/** Makes a state in a new home, whose directory has a Compose file for a leader and one follower. */
async function prepare(state: Situation, variables: Readonly<Record<string, string>> = {}) {
  const home = homeOfTest();
  const docker = await DockerStandIn.start();
  onTestFinished(() => docker[Symbol.asyncDispose]());
  const port = await freePorts(12);
  const env = { PATH: docker.path };
  // The reader of the dashboard goes away after its address, which ends it.
  const kvctl = (line: string, more = state.env): Promise<RanHere> =>
    runHere(home, line.split(' '), { env: { ...env, ...more }, lines: line.startsWith('dashboard') ? 1 : undefined });
  const succeed = async (line: string): Promise<void> => expect(await kvctl(line, {})).toMatchObject({ exitCode: 0 });
  const prepareDefault = async (): Promise<void> => {
    if (state.default !== 'unknown') await succeed(`up --followers 1 --quorum 0 --delay 0 --port ${port}`);
    if (state.default === 'stopped') await succeed('down');
  };
  if (state.stopped !== 'before default') await prepareDefault();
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
  if (state.stopped !== undefined) {
    await succeed('put ready 1');
    await execa('docker', ['stop', ...docker.engine.containers.keys()], { env });
  }
  if (state.stopped === 'before default') await prepareDefault();
  return { home, docker, port, kvctl };
}

test('the table has every command that uses a cluster', () => {
  const withCluster = Object.entries(ALL_COMMANDS).filter(([, { hasNoCluster }]) => !hasNoCluster);
  expect(COMMANDS.map(([line]) => nameOf(line)).toSorted()).toEqual(withCluster.map(([name]) => name).toSorted());
});

test.each(STATES)('with $title, every command uses the cluster that status shows, or says which other one it uses', async (state) => {
  const { kvctl, docker, port } = await prepare(state);
  const containerStates = (): string[] => [...docker.engine.containers.values()].map((container) => `${container.id} ${container.state}`);
  const ids = [...docker.engine.containers.keys()];
  const isStopped = state.shown === 'containers' ? state.stopped !== undefined : state.default === 'stopped';
  const expectedFor = (kind: Kind): Selected => {
    if (kind === 'or temporary') return isStopped || state.shown === 'unknown' ? 'temporary' : state.shown;
    return kind === 'state file' && state.shown === 'containers' ? 'refusal' : state.shown;
  };
  for (const [typed, kind] of COMMANDS) {
    const name = nameOf(typed);
    const selected = expectedFor(kind);
    // With a port, the dashboard would never select the containers.
    const line = name === 'dashboard' && selected === 'temporary' ? `${typed} --node-port ${port + 6}` : typed;
    const callsBefore = docker.calls.length;
    const before = containerStates();
    const ran = await kvctl(line);
    const said = `kvctl ${line}\n${ran.marked}`;
    if (selected !== 'containers' || kind === 'up') expect(containerStates(), said).toEqual(before);
    if (kind === 'up') {
      expect(ran.marked, said).not.toContain('using the containers');
      continue;
    }
    expect(selectedBy(ran), said).toBe(selected);
    expect(ran.marked, said).not.toMatch(/compose[^`]* (?:start|stop|restart|kill|pause|unpause)\b/);

    if (isStopped && (selected === 'default' || selected === 'containers')) {
      expect(ran.exitCode, said).toBe(SUCCEED_ON_STOPPED[selected].includes(name) ? 0 : 1);
      const [advised, other] = selected === 'default' ? ['up', 'restart'] : ['restart', 'up'];
      if (!['logs', 'token', 'restart'].includes(name)) expect(ran.marked, said).toMatch(new RegExp(`kvctl ${advised}( n2)?\``));
      expect(ran.marked, said).not.toMatch(new RegExp(`kvctl ${other}|healed`));
    } else expect(ran.exitCode, said).toBe(selected === 'refusal' || (selected === 'unknown' && name !== 'down') ? 1 : 0);
    if (name === 'down') break;

    const isQuick = state.default === 'running' && (name === 'put' || name === 'get');
    if (isQuick) expect(docker.calls.length, said).toBe(callsBefore);
    const passesContainers = state.containers !== undefined && state.stopped === undefined && state.shown !== 'containers' && !isQuick;
    expect(ran.stderr.split('not using the running containers of Compose project "lab"').length - 1, said).toBe(Number(passesContainers));
    expect(ran.stderr.includes('not using the running cluster "two"'), said).toBe(state.hasSecond === true);
    expect(ran.stderr.includes('KVCTL_NAME selects'), said).toBe(state.env !== undefined);
  }
  expect([...docker.engine.containers.keys()]).toEqual(ids);
  if (state.shown === 'containers') expect(containerStates()).toEqual(ids.map((id) => `${id} exited`));
});

test('while put would use the containers, running or stopped, down --purge deletes nothing', async () => {
  const { kvctl, home, docker } = await prepare({ default: 'stopped', containers: 'on other ports' });
  const advice = /`docker compose -p lab down --volumes`.*kvctl down -n default --purge`/s;
  for (const state of ['running', 'exited']) {
    expect(await kvctl('down --purge')).toMatchObject({ exitCode: 2, stderr: expect.stringMatching(advice) });
    expect(await kvctl('restart n2 --purge --force')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('down --volumes') });
    expect([...docker.engine.containers.values()].map((container) => container.state)).toEqual([state, state]);
    await kvctl('down');
  }
  docker.intercept = () => ({ fails: true, output: 'permission denied while trying to connect to the Docker daemon socket' });
  expect(await kvctl('down --purge')).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('kvctl down -n default --purge') });
  expect(hasState(clusterPaths('default', home.path))).toBe(true);
  expect(await kvctl('down -n default --purge')).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('its data is deleted') });
});

test('down --all leaves the containers running, and restart does not empty a leader that has its data in memory', async () => {
  const { kvctl } = await prepare({ default: 'unknown', containers: 'on its ports' });
  expect(await kvctl('put a kept')).toMatchObject({ exitCode: 0 });
  expect((await kvctl('down --all --purge')).stderr).toMatch(
    /the running containers of Compose project "lab": `[^`]*kvctl down` stops them/,
  );
  expect(await kvctl('restart n1')).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('the data is in memory') });
  expect((await kvctl('get a')).stdout).toBe('kept\n');
});

test('restart creates no container, and names the command of Compose for one that was removed', async () => {
  const { kvctl, docker } = await prepare({ default: 'unknown', containers: 'on its ports' });
  expect(await kvctl('put a 1')).toMatchObject({ exitCode: 0 });
  const [, n2] = docker.engine.containers.values();
  await docker.engine.remove(n2 ?? expect.fail());
  for (const line of ['restart', 'restart n2', 'status'])
    expect((await kvctl(line)).marked, line).toContain('`docker compose -p lab up -d n2`');
  expect(docker.engine.containers.size).toBe(1);
});

test("the project is the one that Compose would use here, with all its containers, and another clone's directory is named", async () => {
  const { kvctl, home, docker } = await prepare({ default: 'unknown', containers: 'on its ports' });
  const [n1, n2] = docker.engine.containers.values();
  const createdIn = (container: typeof n1, directory: string): void =>
    void Object.assign(container?.labels ?? {}, { 'com.docker.compose.project.working_dir': directory });
  createdIn(n2, join(home.path, 'moved'));
  expect((await kvctl('put a 1')).marked).toMatch(/^! using the containers of Compose project "lab"\n.*on n1 and 1 follower/s);
  expect((await kvctl('get a', { COMPOSE_PROJECT_NAME: 'other' })).stderr).toContain('no cluster "default" is known');
  createdIn(n1, join(home.path, 'moved'));
  expect((await kvctl('get a')).stderr).toContain('no cluster "default" is known');
  writeFileSync(join(home.path, '.env'), 'COMPOSE_PROJECT_NAME=lab\n');
  expect((await kvctl('get a')).stdout).toBe('1\n');
  mkdirSync(join(home.path, 'moved'));
  expect((await kvctl('kill n2')).marked.split('\n')[0]).toContain(`"lab", which was started in ${join(home.path, 'moved')}`);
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
  expect(await kvctl('restart')).toMatchObject({ exitCode: 4, stderr: expect.stringMatching(/has failed: .*WRITE_QUORUM.*up -d`/s) });
  await expect.poll(() => [...docker.engine.containers.values()].map(({ state }) => state)).toEqual(['exited', 'exited']);
  expect(await kvctl('put a 1')).toMatchObject({
    exitCode: 1,
    stderr: expect.stringMatching(/has failed: .*WRITE_QUORUM.*up -d`.\n$/s),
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
