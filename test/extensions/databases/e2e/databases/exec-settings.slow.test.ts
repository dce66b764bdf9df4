/** What a command of `kvctl exec` may do, and that the user's settings lead neither it nor kvctl astray. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { EngineName } from '../../../../../src/store/api/store.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';

homePerTest();

/** Runs a shell script, which ends at the first error. */
function exec(engine: EngineName, options: readonly string[], script: string, env: Readonly<Record<string, string>> = {}) {
  return home.kvctl(['exec', '--engine', engine, '--wait-timeout', '100s', ...options, '--', 'sh', '-ec', script], { env });
}

test('PostgreSQL: the settings of another server break neither kvctl nor psql, and --admin is a superuser', async (ctx) => {
  requireEngine(ctx, 'postgres');
  const psqlrc = join(home.path, 'psqlrc');
  writeFileSync(psqlrc, '\\connect production\n');
  const env = {
    PGSSLMODE: 'require',
    PGSSLNEGOTIATION: 'direct',
    PGCHANNELBINDING: 'require',
    PGTARGETSESSIONATTRS: 'primary',
    PGOPTIONS: '-c default_transaction_read_only=on',
    PSQLRC: psqlrc,
  };
  const script = `
psql -At "$REPLICA_DATABASE_URL" -c 'select current_user, current_database(), pg_is_in_recovery()'
unset PGOPTIONS
psql -XAtq -c 'set session_replication_role = replica' -c 'set role app' -c 'select state from pg_stat_replication' -c 'create database fresh template template0'
psql -XAt fresh -c "select lower('Ä')"`;
  expect(await exec('postgres', ['--admin'], script, env)).toMatchObject({
    exitCode: 0,
    stdout: 'postgres|app|t\nstreaming\nä\n',
    stderr: expect.not.stringContaining('warning'),
  });
});

test('MariaDB: its clients skip an option file that names another server, and the administrator can grant', async (ctx) => {
  requireEngine(ctx, 'mariadb');
  const userHome = join(home.path, 'user');
  mkdirSync(userHome);
  writeFileSync(join(userHome, '.my.cnf'), `[client]\nhost=127.0.0.1\nport=${await freePorts(1)}\npassword=other\n`);
  const script = `
mariadb -u root -Ne "create database shop; grant all on shop.* to app@'127.0.0.1'; select 'granted'"
mariadb-dump -u root shop >/dev/null`;
  expect(await exec('mariadb', ['--admin'], script, { HOME: userHome })).toMatchObject({
    exitCode: 0,
    stdout: 'granted\n',
    stderr: expect.stringMatching(/\.my\.cnf sets host, port and password.*can write on a replica/s),
  });
});

test('Redis: --admin needs only the password, and the warning about a quorum names WAIT', async (ctx) => {
  requireEngine(ctx, 'redis');
  const script = `
account=\${DATABASE_URL%@*}
REDISCLI_AUTH=\${account##*:} redis-cli -p "\${DATABASE_URL##*:}" config set notify-keyspace-events Ex`;
  expect(await exec('redis', ['--admin', '--quorum', '1'], script)).toMatchObject({
    exitCode: 0,
    stdout: 'OK\n',
    stderr: expect.stringContaining('only if it sends WAIT'),
  });
});
