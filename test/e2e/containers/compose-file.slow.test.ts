/** Starts docker-compose.yml in a copy of the sources, and uses the containers. The tests continue each other. */

import { once } from 'node:events';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { isPortFree } from '../../../src/cluster/drivers/ports.ts';
import { USES } from '../../cli/broken-clusters.ts';
import { writeClusterState } from '../../cli/cluster-state.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { copyClone } from '../../support/compose-clone.ts';
import { belongingsOf, composeCommand, docker } from '../../support/docker.ts';
import { requireDocker } from '../../support/require.ts';

/** It is also the directory of the Compose file. */
const home = new Home();
const project = `kvctl-clone-${process.pid}`;
const note = `using the containers of Compose project "${project}"\n`;
let firstPort = 0;

const kvctl = (line: string) => runHere(home, line.split(' '));

async function shell(line: string, env: Readonly<Record<string, string>> = {}): Promise<string> {
  const [file = '', ...words] = line.replace(/^docker compose/, `${composeCommand()?.join(' ')}`).split(' ');
  return (await execa(file, words, { cwd: home.path, all: true, env })).all;
}

/** Runs the first command that a command of kvctl prints. */
async function followAdviceOf(line: string): Promise<void> {
  const { marked } = await kvctl(line);
  const [, ofCompose, ofKvctl] = /`(?:(docker[ -]compose [^`]+)|[^`]*kvctl (restart))`/.exec(marked) ?? expect.fail(marked);
  if (ofCompose !== undefined) await shell(ofCompose);
  else expect(await kvctl(`${ofKvctl}`)).toMatchObject({ exitCode: 0 });
}

beforeEach((context) => requireDocker(context));

afterAll(async () => {
  if (firstPort !== 0) {
    await shell('docker compose down --volumes --timeout 1');
    docker('rmi', '--no-prune', project);
  }
  home[Symbol.dispose]();
});

test('commands use the containers, with the ports, the token and the delays of .env', { timeout: 600_000 }, async () => {
  firstPort = await copyClone(home.path, project, ['CLUSTER_TOKEN=secret-of-this-test', 'MAX_DELAY=20ms']);
  expect(await shell('docker compose up --build -d')).not.toMatch(/\b(Pulling|Error)\b/);
  for (const line of ['put greeting hello', 'quorum 2', 'bench --dry-run'])
    expect(await kvctl(line), line).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(note) });
  expect((await kvctl('status')).stdout).toContain('delay 0-20 ms');
  expect(await (await fetch(`http://127.0.0.1:${firstPort}/status`)).json()).toMatchObject({ write_quorum: 2 });
});

test('no file of the image has the setuid or the setgid bit', () => {
  const find = (image: string) =>
    docker('run', '--rm', '--network=none', '--user=0', image, ...'find / -xdev -type f -perm /6000'.split(' '));
  expect(find('node:24-slim').stdout).toContain('/su');
  expect(find(project)).toMatchObject({ exitCode: 0, stdout: '' });
});

test('a name and options of another cluster do not select the containers', async () => {
  expect((await kvctl('put -n default a 1')).stderr).toContain('no cluster "default" is known');
  expect((await kvctl('bench --followers 2 --dry-run')).stdout).toContain('temporary');
});

test('a copy of the file selects the containers only with the name of their project, and then names their directory', async () => {
  const cwd = join(home.path, 'copy');
  mkdirSync(cwd);
  cpSync(join(home.path, 'docker-compose.yml'), join(cwd, 'docker-compose.yml'));
  writeFileSync(join(cwd, '.env'), `PORT_PREFIX=${firstPort / 10}`);
  expect((await home.kvctl(['put', 'a', '1'], { cwd })).stderr).toMatch(/^kvctl: no cluster "default" is known.*--leader/);
  cpSync(join(home.path, '.env'), join(cwd, '.env'));
  expect(await home.kvctl(['put', 'a', '1'], { cwd })).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining(`started in ${home.path}\n`),
  });
});

test('in a subdirectory, the containers come before a stopped cluster', async () => {
  writeClusterState(home.path, 'default', ['n1']);
  for (const line of ['put a 1', 'bench --dry-run', 'status', 'pause n6', 'resume n6'])
    expect(await home.kvctl(line.split(' '), { cwd: join(home.path, 'docs') }), line).toMatchObject({
      exitCode: 0,
      stderr: expect.stringContaining(note),
    });
});

test('while n1 is down, the other containers are used, and a program on its port gets no write and no token', async () => {
  expect((await kvctl('kill leader')).stdout).toContain('n1: running → down');
  const requests: string[] = [];
  const stranger = createServer(({ method, url, headers }, response) => {
    requests.push(`${method} ${url} ${headers.authorization ?? 'without a token'}`);
    response.end();
  });
  await expect.poll(() => isPortFree(firstPort)).toBe(true);
  await once(stranger.listen(firstPort, '127.0.0.1'), 'listening');
  onTestFinished(() => void stranger.close());
  expect((await kvctl('put a 1')).stderr).toMatch(/kvctl restart n1`/);
  for (const line of ['status', 'promote n2', 'put a 1', 'del a', 'list', 'network --delay 5', 'quorum 3'])
    expect(await kvctl(line), line).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(note) });
  expect((await kvctl('parity')).stdout).toMatch(/^n1 +down/m);
  expect(requests.filter((request) => request !== 'GET /health without a token')).toEqual([]);
});

test.for([
  { state: 'stopped', cause: 'docker compose stop --timeout 1' },
  { state: 'failed', cause: 'docker compose up -d --force-recreate --timeout 1' },
])(
  'beside a stopped cluster, each command that fails names the $state containers, and its advice works',
  { timeout: 600_000 },
  async ({ state, cause }) => {
    writeClusterState(home.path, 'default', ['n1', 'n2']);
    writeFileSync(join(home.path, 'keys.csv'), 'key,value\nd,4\n');
    await shell(cause, state === 'failed' ? { WRITE_QUORUM: 'many' } : {});
    await expect
      .poll(() => docker('ps', '--quiet', '--filter', `label=com.docker.compose.project=${project}`).stdout, { timeout: 120_000 })
      .toBe('');
    const advice = state === 'failed' ? /`docker[ -]compose -p \S+ up -d`\.$/ : /kvctl restart[^`]*`/;
    // These start a cluster.
    const lines = Object.values(USES)
      .flat()
      .filter((line) => !/^(up|restart|bench)/.test(line));
    for (const line of lines) {
      const { exitCode, stdout, stderr } = await kvctl(line.replace('keys.csv', join(home.path, 'keys.csv')));
      if (exitCode !== 0 && !/^(env|token|pause|resume)|--disconnect/.test(line)) expect(stderr.trimEnd(), line).toMatch(advice);
      if (line === 'status') expect(stdout.trimEnd()).toMatch(advice);
    }
    if (state === 'failed') expect((await kvctl('bench --dry-run')).stderr).toMatch(/warning: [\s\S]*WRITE_QUORUM/);
    await followAdviceOf('get a');
    expect(await kvctl('status')).toMatchObject({ exitCode: 0 });
    await expect.poll(async () => (await kvctl('get greeting --node n2')).stdout, { timeout: 120_000 }).toContain('hello');
  },
);

test('after the network of stopped containers was removed, the advice of restart and status keeps the data', async () => {
  for (const line of ['put kept 1', 'down']) expect(await kvctl(line), line).toMatchObject({ exitCode: 0 });
  await shell(`docker network rm ${project}_default`);
  for (const line of ['restart', 'status'])
    expect((await kvctl(line)).marked, line).toMatch(
      /n1 of Compose project "\S+" has failed: .*network \w+ not found\n.*up -d --force-recreate`/,
    );
  await followAdviceOf('restart');
  expect((await kvctl('get kept')).stdout).toBe('1\n');
});

test('down --purge prints the command that removes the containers', async () => {
  await followAdviceOf('down --purge');
  expect(belongingsOf(project)).toEqual([]);
  expect((await kvctl('get kept')).stderr).toContain('start the containers of the Compose file with `docker compose up -d`');
});
