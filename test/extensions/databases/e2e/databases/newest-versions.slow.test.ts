/** One life cycle on each database that `.ci/install-newest` has put into the directory KVCTL_TEST_NEWEST. */

import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, type TestContext, test } from 'vitest';
import { loadState } from '../../../../../src/cluster/state/state-file.ts';
import { readAppendOnlyFile } from '../../../../../src/extensions/databases/redis/append-only-file.ts';
import { KVCTL, NODE } from '../../../../cli/kvctl.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';
import { sendPast } from '../../other-client.ts';

homePerTest();

/** The oldest version that counts as new, and shell functions that write and read a value with the client of the same version. */
const ENGINES = {
  postgres: {
    version: /PostgreSQL (1[89]|[2-9]\d)/,
    functions: `write() { psql -Xqc "create table $1 as select '$1' as text"; }
      read_replica() { psql -XAt "$REPLICA_DATABASE_URL" -c "table $1" 2>/dev/null || echo; }`,
  },
  mariadb: {
    version: /MariaDB (11\.[4-9]|1[2-9])/,
    functions: `write() { mariadb -u app app -e "create table $1 as select '$1' as text"; }
      read_replica() { port=\${REPLICA_DATABASE_URL##*:}; mariadb -u app -P "\${port%/*}" app -Ne "select text from $1" 2>/dev/null || echo; }`,
  },
  redis: {
    version: /Valkey (9|\d\d)/,
    functions: `write() { valkey-cli --no-auth-warning -u "$DATABASE_URL" set "$1" "$1" >/dev/null; }
      read_replica() { valkey-cli --no-auth-warning -u "$REPLICA_DATABASE_URL" get "$1"; }`,
  },
} as const;

const LIFE_CYCLE = `
kvctl() { "${NODE}" "${KVCTL}" "$@" >&2; }
catch_up() { "${NODE}" -e 'fetch(process.env.KVCTL_URL + "/catch-up", { method: "POST" }).then(({ ok }) => process.exit(ok ? 0 : 1))'; }
write one; read_replica one; catch_up; read_replica one
kvctl promote n2; kvctl restart n1 --wait-timeout 100s
write two; read_replica two; catch_up; read_replica two
"${NODE}" -e 'fetch(process.env.KVCTL_URL + "/status").then((response) => response.json()).then(({ engine }) => console.error(engine.version))'`;

function pathWithNewest(ctx: TestContext, engine: keyof typeof ENGINES): { readonly PATH: string } {
  const directory = join(process.env['KVCTL_TEST_NEWEST'] ?? '/nonexistent', engine, 'bin');
  requireOrSkip(ctx, 'newest', existsSync(directory), 'KVCTL_TEST_NEWEST names no directory of .ci/install-newest');
  return { PATH: `${directory}${delimiter}${process.env['PATH']}` };
}

test.for(['postgres', 'mariadb', 'redis'] as const)('%s: its own client, a hold, a promotion and a restart', async (engine, ctx) => {
  const { version, functions } = ENGINES[engine];
  const options = ['--engine', engine, '--hold', '--wait-timeout', '100s'];
  // No system has this locale, and servers must start anyway.
  const env = { ...pathWithNewest(ctx, engine), LC_ALL: 'xx_XX.UTF-8' };
  const ran = await home.kvctl(['exec', ...options, '--', 'sh', '-ec', functions + LIFE_CYCLE], { env });
  expect(ran).toMatchObject({ exitCode: 0, stdout: '\none\n\ntwo\n', stderr: expect.stringMatching(version) });
});

test('a cluster of PostgreSQL keeps its version when a newer one comes first in PATH', async (ctx) => {
  requireEngine(ctx, 'postgres');
  const env = pathWithNewest(ctx, 'postgres');
  const patient = ['--wait-timeout', '100s'];
  const started = await home.kvctl(['up', '--engine', 'postgres', '--followers', '1', '--port', `${await freePorts(8)}`, ...patient]);
  expect(started).toMatchObject({ exitCode: 0 });
  expect(await home.kvctl(['restart', 'n2', ...patient], { env })).toMatchObject({ exitCode: 0 });
});

test('Valkey gets a mark in the file that a full resynchronization begins, so an outdated primary can be detected', async (ctx) => {
  const env = pathWithNewest(ctx, 'redis');
  const port = await freePorts(8);
  const run = async (line: string): Promise<void> => expect(await home.kvctl(line.split(' '), { env })).toMatchObject({ exitCode: 0 });
  await run(`up --engine redis --followers 1 --delay 0 --port ${port} --wait-timeout 100s`);
  const { token, nodes } = loadState('default', home.path);
  const readLog = () => readAppendOnlyFile(`${nodes[1]?.data_dir}`, new Set());
  const before = await readLog();
  await run('pause n2');
  const overflow = Array.from({ length: 3 }, () => `set large ${'x'.repeat(100_000)}`);
  for (const command of ['config set repl-backlog-size 16384', 'client kill type replica', ...overflow])
    await sendPast('redis', port + 2, token, command);
  await run('resume n2');
  await expect.poll(async () => (await readLog())?.snapshotAt).toBeGreaterThan(before?.snapshotAt ?? 0);
  await expect.poll(async () => (await readLog())?.sections.length).toBeGreaterThan(0);
});
