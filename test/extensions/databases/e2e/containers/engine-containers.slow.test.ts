/**
 * Real databases in containers. The official images are not to be had everywhere, so where one is missing,
 * Debian's packages stand in for it under its name.
 */

import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import type { DataCopy } from '../../../../../src/cluster/drivers/engines.ts';
import { clusterPaths } from '../../../../../src/cluster/state/paths.ts';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { DATABASES } from '../../../../../src/extensions/databases/databases.ts';
import { findInPath } from '../../../../../src/io/find-in-path.ts';
import { ENGINES } from '../../../../../src/store/api/store.ts';
import { succeed } from '../../../../cli/here.ts';
import { Home } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { belongingsOf, docker, whyNoDocker } from '../../../../support/docker.ts';
import { requireOrSkip } from '../../../../support/require.ts';
import { sendPast } from '../../other-client.ts';
import { CLIENTS, catchUp } from '../databases/application-clients.ts';
import { levelOfLoad } from '../databases/commit-level.ts';

const STAND_IN = 'kvctl-test-engines';
/** It has the users, directories and paths of the official images, as far as kvctl uses them. */
const DOCKERFILE = `FROM node:24-slim
RUN apt-get update && apt-get install -y --no-install-recommends postgresql redis-server etcd-server mariadb-server
RUN install -d -o postgres /var/lib/postgresql/data && install -d -o redis /data && ln -s /usr/bin/etcd /usr/local/bin/etcd
ENV PATH=$PATH:/usr/lib/postgresql/15/bin
COPY docker-entrypoint.sh /usr/local/bin/
ENTRYPOINT ["docker-entrypoint.sh"]
`;
/** That of PostgreSQL's image creates the database. That of Redis appends options, which load its modules. */
const ENTRYPOINT = `#!/bin/bash
set -e
if [ "$1" = postgres ] && [ ! -s "$PGDATA/PG_VERSION" ]; then
  eval "initdb --username=postgres --pwfile=<(printf '%s\\n' \\"\\$POSTGRES_PASSWORD\\") $POSTGRES_INITDB_ARGS"
fi
if [ "$1" = redis-server ]; then
  echo 'Starting Redis Server'
  set -- "$@" --loglevel notice
fi
exec "$@"
`;

const missing = whyNoDocker();
const home = new Home();
const standIns: string[] = [];

/** An interrupted run leaves the official names on the stand-in. */
function isAbsent(image: string): boolean {
  const { exitCode, stdout: names } = docker('image', 'inspect', '--format', '{{.RepoTags}}', image);
  return exitCode !== 0 || names.includes(STAND_IN);
}

beforeEach((ctx) => requireOrSkip(ctx, 'docker', missing === null, missing ?? ''));
beforeAll(() => {
  if (missing !== null) return;
  const absent = Object.values(DATABASES)
    .map(({ server }) => server.image)
    .filter(isAbsent);
  if (absent.length === 0) return;
  const directory = join(home.path, 'image');
  mkdirSync(directory);
  writeFileSync(join(directory, 'Dockerfile'), DOCKERFILE);
  writeFileSync(join(directory, 'docker-entrypoint.sh'), ENTRYPOINT, { mode: 0o755 });
  const { exitCode, stderr } = docker('build', '--quiet', '--network', 'host', '--tag', STAND_IN, directory);
  expect(exitCode, stderr).toBe(0);
  for (const image of absent) docker('tag', STAND_IN, image);
  standIns.push(...absent);
}, 600_000);
afterAll(async () => {
  if (missing === null) for (const engine of ENGINES) await home.kvctl(['down', '--purge', '-n', engine]);
  // They must not look like the official ones.
  if (standIns.length > 0) docker('rmi', ...standIns);
  home[Symbol.dispose]();
});

/** Puts a copy without a number into the volume of n1, as earlier versions did, and kills kvctl when it begins to export that copy. */
async function killDuringExport(): Promise<void> {
  const volume = `--volume=${loadState('postgres', home.path).nodes[0]?.data_dir}:/data`;
  docker('run', '--rm', '--network=none', volume, 'node:24-slim', 'mkdir', '-p', '/data/n1.replaced/earlier');
  const script = `#!/bin/sh\nif [ "$1" = cp ]; then kill -KILL $PPID; else exec '${findInPath('docker')}' "$@"; fi\n`;
  writeFileSync(join(home.path, 'docker'), script, { mode: 0o755 });
  const env = { PATH: `${home.path}:${process.env['PATH']}` };
  expect(await home.kvctl(['restart', '-n', 'postgres', 'n1', '--purge'], { env })).toMatchObject({ signal: 'SIGKILL' });
}

test('postgres in containers has its settings on every node, also in the writes of a load', { timeout: 400_000 }, async () => {
  const run = (verb: string, ...args: string[]) => succeed(home, verb, '-n', 'settings', ...args);
  onTestFinished(async () => void (await run('down', '--purge')));
  const cluster = ['--engine', 'postgres', '--target', 'compose', '--followers', '1', '--delay', '0', '--port', `${await freePorts(8)}`];
  await run(
    'up',
    ...cluster,
    '--wait-timeout',
    '100s',
    '--set',
    'synchronous_commit=remote_write',
    '--set',
    'recovery_min_apply_delay=200ms',
  );
  const expectSettings = async (): Promise<void> => {
    const { nodes, token } = loadState('settings', home.path);
    const delays = nodes.map(({ port }) => sendPast('postgres', port + nodes.length, token, 'show recovery_min_apply_delay'));
    expect([await levelOfLoad('settings', home.path), ...(await Promise.all(delays))]).toEqual(['remote_write', '200ms', '200ms']);
    expect(JSON.parse(await run('status', '-o', 'json'))).not.toHaveProperty('drifts');
  };
  await expectSettings();
  await run('promote', 'n2');
  await run('restart', 'n1', '--wait-timeout', '100s');
  await expectSettings();
});

/** These tests show only what containers can break; engines.test.ts tests the verbs with databases that run as processes. */
test.each(ENGINES)('%s in containers goes on with its data', { timeout: 400_000 }, async (engine) => {
  const run = (verb: string, ...args: string[]) => succeed(home, verb, '-n', engine, ...args);
  const up = ['up', '--wait-timeout', '100s'] as const;
  // Its ports are its own, so that no other cluster takes them while it is down.
  const port = `${await freePorts(12)}`;
  const cluster = ['--target', 'compose', '--followers', engine === 'etcd' ? '2' : '1', '--delay', '0', '--port', port];
  expect(await run(...up, '--engine', engine, ...cluster)).toContain('in the volumes');
  await run('put', 'a', '1', '--timeout', '20s');
  if (engine === 'redis') expect(await run('logs', 'n1', '--lines', '1000'), 'the entrypoint has run').toContain('Starting Redis Server');
  if (engine === 'postgres' || engine === 'mariadb') {
    // In a container of PostgreSQL a script decides whether an old primary needs a copy of the new one's data: this one does, for a write that only it has.
    await run('partition', 'n2');
    expect((await home.kvctl(['put', '-n', engine, 'a', '0', '--timeout', '500ms'])).exitCode).not.toBe(0);
    await run('kill', 'n1');
    await run('heal');
    await run('promote', 'n2');
    await run('restart', 'n1', '--wait-timeout', '100s');
    await run('put', 'a', '2', '--timeout', '20s');
  }
  if (engine === 'postgres') {
    const copies = async (): Promise<string[][]> =>
      JSON.parse(await run('status', '-o', 'json')).copies.map(({ directory }: DataCopy) => readdirSync(directory));
    const rejoined = expect.arrayContaining(['PG_VERSION']);
    expect(await copies()).toEqual([rejoined]);
    await killDuringExport();
    await run('restart', 'n1', '--purge', '--wait-timeout', '100s');
    expect(await copies()).toEqual([rejoined, ['.reported', 'earlier']]);
  }
  // It gets its data from the others, which etcd's members first have to take in again (failure 98).
  if (engine === 'etcd') await run('restart', 'n3', '--purge', '--wait-timeout', '100s');
  await run('down');
  await run(...up);
  await run('parity', '--wait', '30s');
  expect(await run('get', 'a', '--node', 'n1')).toBe(['postgres', 'mariadb'].includes(engine) ? '2\n' : '1\n');
  if (engine !== 'etcd') {
    const { DATABASE_URL, REPLICA_DATABASE_URL, KVCTL_URL } = JSON.parse(await run('env', '-o', 'json')).variables;
    const [primary, replica] = [await CLIENTS[engine](DATABASE_URL), await CLIENTS[engine](REPLICA_DATABASE_URL)];
    await primary.migrate();
    await primary.add('Ä');
    expect([(await catchUp(KVCTL_URL)).status, await replica.has('Ä'), (await replica.lower?.('Ä')) ?? 'ä']).toEqual([200, true, 'ä']);
  }
  if (engine === 'redis') expect((await home.kvctl(['promote', '-n', engine, 'n2'])).stderr).toContain('kvctl makes no copy');
  const onNode = (node: number, statement: string) =>
    sendPast(engine, Number(port) + 2 + node, loadState(engine, home.path).token, statement);
  if (engine === 'postgres') {
    await onNode(1, 'alter system set max_prepared_transactions = 5');
    await run('restart', 'n2', '--wait-timeout', '100s');
  }
  if (engine === 'mariadb') for (const node of [0, 1]) await onNode(node, 'create table app.twice (id int)');
  if (engine === 'postgres' || engine === 'mariadb') {
    await expect.poll(() => run('status')).toMatch(/n1 +follower +stuck/);
    await run('restart', 'n1', '--wait-timeout', '100s');
    await run('parity', '--wait', '30s');
  }
  if (engine === 'mariadb')
    expect(readdirSync(JSON.parse(await run('status', '-o', 'json')).copies[0].directory)).toContain('binlog.index');
  if (engine === 'postgres') await killDuringExport();
  await run('down', '--purge');
  expect(belongingsOf(clusterPaths(engine, home.path).project)).toEqual([]);
});

test('the error on a Docker Desktop without host networking names that setting', async () => {
  await using stack = new AsyncDisposableStack();
  const desktop = stack.use(new Home());
  stack.defer(async () => void (await desktop.kvctl(['down', '--purge'])));
  // It has the name of Docker Desktop, and its containers have a loopback of their own.
  for (const program of ['docker', 'docker-compose']) {
    const script = `#!/bin/sh
case "$*" in
  *OperatingSystem*) echo 'Docker Desktop' ;;
  *'--file - '*) sed '/network_mode/s/host/none/' | '${findInPath(program)}' "$@" ;;
  *) exec '${findInPath(program)}' "$@" ;;
esac`;
    writeFileSync(join(desktop.path, program), script, { mode: 0o755 });
  }
  const up = `up --engine redis --target compose --followers 1 --wait-timeout 1s --port ${await freePorts(8)}`;
  const ran = await desktop.kvctl(up.split(' '), { env: { PATH: `${desktop.path}:${process.env['PATH']}` } });
  expect(ran).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('select "Enable host networking"') });
});
