/** Projects of the Compose file that kvctl cannot use, or only in part. A script reports them in place of Docker. */

import { cpSync } from 'node:fs';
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

test.each([
  ['two projects', ['one', 'two'], 'choose one with --leader'],
  ['a project on another machine', ['one'], 'if Docker runs on another machine'],
])(
  'with %s, down names the command of Compose, and a bench of another cluster gets a temporary one',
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
    const outputs = { ps: `id\t${home.path}\tcompose.yaml`, inspect: JSON.stringify(containers) };
    writeProgram(join(home.path, 'docker'), `console.log(${JSON.stringify(outputs)}[process.argv[2]])`);
    cpSync(join(packageRoot, 'docker-compose.yml'), join(home.path, 'compose.yaml'));
    const kvctl = (line: string) => runHere(home, line.split(' '), { env: { PATH: `${home.path}${delimiter}${process.env['PATH']}` } });

    const { exitCode, stdout } = await kvctl('down');
    expect([exitCode, stdout.match(/(?<=compose -p )\w+(?= down)/g)]).toEqual([0, names]);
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
  writeProgram(join(home.path, 'docker'), `console.error('${refusal}'); process.exitCode = 1`);
  cpSync(join(packageRoot, 'docker-compose.yml'), join(home.path, 'compose.yaml'));
  for (const line of ['put a 1', 'bench --dry-run', 'down']) {
    const { stderr } = await runHere(home, line.split(' '), { env: { PATH: `${home.path}${delimiter}${process.env['PATH']}` } });
    expect(stderr.match(/^warning: .*Docker/gm) ?? [], line).toHaveLength(warnings);
  }
});

test('a new container that is silent delays no command that does not need it, and up says that it takes precedence', async () => {
  const home = homeOfTest();
  const nodes = await NodesHere.plan({ followers: 2, quorum: 1 });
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
  const outputs = { ps: `id\t${home.path}\tcompose.yaml`, inspect: JSON.stringify(containers) };
  writeProgram(join(home.path, 'docker'), `console.log(${JSON.stringify(outputs)}[process.argv[2]])`);
  cpSync(join(packageRoot, 'docker-compose.yml'), join(home.path, 'compose.yaml'));
  const kvctl = (line: string) => home.kvctl(line.split(' '), { env: { PATH: `${home.path}${delimiter}${process.env['PATH']}` } });
  for (const line of ['put a 1', 'get a --node n2', 'quorum 2', 'get a', 'status']) {
    const { exitCode, stderr } = await kvctl(line);
    expect(stderr, line).not.toContain('waiting');
    if (line !== 'status') expect(exitCode, stderr).toBe(0);
  }
  const { stderr } = await kvctl(`up --followers 0 --port ${await freePorts(1)}`);
  expect(stderr).toContain('commands now use cluster "default", and not the running containers');
}, 110_000);
