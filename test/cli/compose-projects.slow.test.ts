/** Projects of the Compose file that kvctl cannot use, or only in part. A script reports them in place of Docker. */

import { readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { freePorts } from '../cluster/sandbox.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { NodesHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { writeProgram } from '../support/windows.ts';
import { runHere } from './here.ts';
import { Home } from './kvctl.ts';

interface Reported {
  readonly State: object;
  readonly Config: { readonly Env: readonly string[]; readonly Labels: object };
  readonly NetworkSettings: object;
}

/** Copies the Compose file, with a port of the test for n1, and writes a `docker`. Returns the variables with which kvctl finds it. */
function install(home: Home, port: number, script: string): { env: { PATH: string } } {
  const text = readFileSync(join(packageRoot, 'docker-compose.yml'), 'utf8');
  writeFileSync(join(home.path, 'compose.yaml'), text.replaceAll('800}0', `800}${port % 10}`));
  writeFileSync(join(home.path, '.env'), `PORT_PREFIX=${Math.floor(port / 10)}\r\n`);
  writeProgram(join(home.path, 'docker'), script);
  return { env: { PATH: `${home.path}${delimiter}${process.env['PATH']}` } };
}

/** Returns the script of a `docker` that has these containers of the Compose file. */
function reporting(home: Home, containers: readonly Reported[], lastLogLine = ''): string {
  const ofFile = { 'com.docker.compose.project.working_dir': home.path, 'com.docker.compose.project.config_files': 'compose.yaml' };
  const inspected = containers.map(({ Config, ...rest }) => ({
    Id: 'id',
    ...rest,
    Config: { ...Config, Labels: { ...Config.Labels, ...ofFile } },
  }));
  const outputs = { ps: 'id\n'.repeat(containers.length), inspect: JSON.stringify(inspected), logs: `2020-01-01T00:00:00Z ${lastLogLine}` };
  return `console.log(${JSON.stringify(outputs)}[process.argv[2]])`;
}

test.each([
  ['two projects', ['one', 'two'], 'choose one with COMPOSE_PROJECT_NAME=one, or COMPOSE_PROJECT_NAME=two'],
  ['a project on another machine', ['one'], 'if Docker runs on another machine'],
])(
  'with %s, down --purge is refused, and a bench of another cluster gets a temporary one',
  { timeout: 180_000 },
  async (_, names, refusal) => {
    using home = new Home();
    const published = { HostIp: '127.0.0.1', HostPort: `${await freePorts(1)}` };
    const containers = names.map((name) => ({
      State: { Status: 'running', StartedAt: '2020-01-01T00:00:00Z' },
      Config: {
        Env: ['NODE_ID=n1', 'PORT=8000', 'NODES=n1=http://n1:8000,n2=http://n2:8000'],
        Labels: { 'com.docker.compose.project': name, 'com.docker.compose.service': 'n1' },
      },
      NetworkSettings: { Ports: { '8000/tcp': [published] } },
    }));
    const options = install(home, Number(published.HostPort), reporting(home, containers));
    const kvctl = (line: string) => runHere(home, line.split(' '), options);

    expect(await kvctl('down --purge')).toMatchObject({ exitCode: 2 });
    for (const option of ['--followers 2', '--store memory'])
      expect(await kvctl(`bench ${option} --dry-run`)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('temporary') });
    expect((await kvctl('bench --followers 1 --dry-run')).stderr).toContain(refusal);
  },
);

test.each([
  ['warn', 'permission denied while trying to connect to the Docker daemon socket', 1],
  ['do not warn', 'Cannot connect to the Docker daemon at unix:///var/run/docker.sock', 0],
])('commands %s if Docker responds with "%s"', { timeout: 180_000 }, async (_, refusal, warnings) => {
  using home = new Home();
  const options = install(home, await freePorts(1), `console.error('${refusal}'); process.exitCode = 1`);
  for (const line of ['put a 1', 'bench --dry-run', 'down']) {
    const { stderr } = await runHere(home, line.split(' '), options);
    expect(stderr.match(/^warning: .*Docker/gm) ?? [], line).toHaveLength(warnings);
  }
});

test('a new container that is silent delays no command that does not need it, and up says that it takes precedence', async () => {
  const home = homeOfTest();
  const nodes = await NodesHere.plan({ followers: 2, quorum: 1, environment: { HOSTNAME: hostname() } });
  await nodes.startAll();
  await nodes.stop('n3');
  const containers = nodes.cluster.nodes.map(({ id, port }) => ({
    // kvctl waits two minutes for a new container, which is longer than this test may take.
    State: { Status: 'running', StartedAt: new Date().toISOString() },
    Config: {
      Hostname: hostname(),
      Env: [`NODE_ID=${id}`, 'PORT=8000', `CLUSTER_TOKEN=${TOKEN}`, `NODES=${nodes.cluster.nodes.map((node) => `${node.id}=${node.url}`)}`],
      Labels: { 'com.docker.compose.project': 'one', 'com.docker.compose.service': id },
    },
    NetworkSettings: { Ports: { '8000/tcp': [{ HostIp: '127.0.0.1', HostPort: `${port}` }] } },
  }));
  const options = install(home, nodes.cluster.leader.port, reporting(home, containers));
  const kvctl = (line: string) => home.kvctl(line.split(' '), options);
  for (const line of ['put a 1', 'get a --node n2', 'quorum 2', 'get a', 'status']) {
    const { exitCode, stderr } = await kvctl(line);
    expect(stderr, line).not.toContain('waiting');
    if (line !== 'status') expect(exitCode, stderr).toBe(0);
  }
  const { stderr } = await kvctl(`up --followers 0 --port ${await freePorts(1)}`);
  expect(stderr).toContain('commands now use cluster "default", and not the running containers');
}, 110_000);

test.each([
  [2, {}, /n1 .* has failed: WRITE_QUORUM: too high\s+Correct the setting, and run `docker compose -p one up -d`/],
  [2, { 'io.podman.compose.version': '1.3.0' }, /podman-compose 1.3.0 is too old/],
  [137, {}, /are stopped: `[^`]*kvctl restart` starts them again/],
])('the advice for a container that has ended with %i and the labels %j helps', async (exitCode, labels, advice) => {
  const home = homeOfTest();
  const container = {
    State: { Status: 'exited', ExitCode: exitCode },
    Config: { Env: ['NODE_ID=n1'], Labels: { 'com.docker.compose.project': 'one', 'com.docker.compose.service': 'n1', ...labels } },
    NetworkSettings: {},
  };
  const options = install(home, await freePorts(1), reporting(home, [container], 'kvctl node: WRITE_QUORUM: too high'));
  expect(await runHere(home, ['put', 'a', '1'], options)).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(advice) });
});

test('a node that has reached its memory limit is reported so', async () => {
  const home = homeOfTest();
  const container = {
    State: { Status: 'exited', ExitCode: 137, OOMKilled: true },
    HostConfig: { Memory: 2 ** 30 },
    Config: { Env: ['NODE_ID=n1'], Labels: { 'com.docker.compose.project': 'one', 'com.docker.compose.service': 'n1' } },
    NetworkSettings: {},
  };
  const { stdout } = await runHere(home, ['status'], install(home, await freePorts(1), reporting(home, [container])));
  expect(stdout).toMatch(/n1 .* has failed: its container reached the memory limit of 1024 MiB\s+Increase NODE_MEMORY/);
});

test('a container of another project that Docker lists, but cannot inspect, does not hide the others', async () => {
  const home = homeOfTest();
  const container = {
    State: { Status: 'running' },
    Config: { Env: ['NODE_ID=n1', 'PORT=8000'], Labels: { 'com.docker.compose.project': 'one', 'com.docker.compose.service': 'n1' } },
    NetworkSettings: { Ports: { '8000/tcp': [{ HostIp: '127.0.0.1', HostPort: '1' }] } },
  };
  const failing = "if (process.argv[2] === 'inspect') { console.error('Error: No such object: broken'); process.exitCode = 1 }";
  const options = install(home, await freePorts(1), `${reporting(home, [container])}; ${failing}`);
  expect((await runHere(home, ['ls'], options)).stdout).toContain('Compose project "one": 1 of 1');
});

test('bench warns of a node that the engine does not list, and still plans a temporary cluster', async () => {
  const home = homeOfTest();
  const nodes = await NodesHere.plan({ followers: 0 });
  const { port, url } = nodes.cluster.leader;
  const options = install(home, port, reporting(home, []));
  expect((await runHere(home, ['bench', '--dry-run'], options)).stderr).not.toContain('warning');
  await nodes.startAll();
  const { stdout, stderr } = await runHere(home, ['bench', '--dry-run'], options);
  expect(stdout).toContain('temporary');
  expect(stderr).toContain(`add \`--leader ${url}\``);
});
