/** Measures a PostgreSQL that a real Patroni manages. Patroni promotes the standby that it has made synchronous, so its setting must stay. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { chownSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Client } from 'pg';
import { expect, onTestFinished, test } from 'vitest';
import { findProgram } from '../../../../src/extensions/databases/engines/programs.ts';
import { runHere } from '../../../cli/here.ts';
import { MEASURED } from '../../../cli/kvctl.ts';
import { freePorts, until } from '../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../e2e/home-per-test.ts';
import { killAtExit } from '../../../support/kill-at-exit.ts';
import { requireEngine, requireOrSkip } from '../../../support/require.ts';
import { adminOf, postgresUser } from '../existing-postgres.ts';
import { end } from '../existing-redis.ts';

homePerTest();

const NODES = 3;
const START_MS = 240_000;

async function query(port: number, text: string): Promise<readonly Record<string, unknown>[]> {
  const client = new Client(adminOf(port));
  client.on('error', () => undefined);
  try {
    await client.connect();
    return (await client.query(text)).rows;
  } finally {
    await client.end().catch(() => undefined);
  }
}

/** Starts etcd and three nodes in synchronous mode. Returns the port of the primary. */
async function startPatroni(): Promise<number> {
  const port = await freePorts(2 * NODES + 2);
  const root = mkdtempSync(join(tmpdir(), 'patroni-'));
  const user = postgresUser();
  if (user !== null) chownSync(root, user.uid, user.gid);
  const children: ChildProcess[] = [];
  const start = (program: string, words: readonly string[]): void => {
    const env = { PATH: process.env.PATH, HOME: root };
    children.unshift(killAtExit(spawn(program, words, { cwd: root, stdio: 'ignore', env, ...user })));
  };
  onTestFinished(async () => {
    // Patroni stops its PostgreSQL only after SIGTERM.
    for (const child of children) await end(child, 'SIGTERM');
    rmSync(root, { recursive: true, force: true });
  });
  const [clients, peers] = [0, 1].map((offset) => `127.0.0.1:${port + 2 * NODES + offset}`);
  start(findProgram('etcd'), [
    ...['--data-dir=etcd', '--enable-v2', `--initial-cluster=default=http://${peers}`],
    ...['listen-client', 'advertise-client'].map((name) => `--${name}-urls=http://${clients}`),
    ...['listen-peer', 'initial-advertise-peer'].map((name) => `--${name}-urls=http://${peers}`),
  ]);
  for (let node = 0; node < NODES; node += 1) {
    const addressAt = (at: number) => ({ listen: `127.0.0.1:${at}`, connect_address: `127.0.0.1:${at}` });
    const configuration = {
      scope: 'test',
      name: `pg${node}`,
      restapi: addressAt(port + NODES + node),
      etcd: { host: clients },
      watchdog: { mode: 'off' },
      bootstrap: {
        dcs: { ttl: 60, loop_wait: 1, synchronous_mode: true, synchronous_mode_strict: true },
        initdb: ['no-sync', { auth: 'trust' }],
      },
      postgresql: {
        ...addressAt(port + node),
        data_dir: join(root, `${node}`),
        bin_dir: dirname(realpathSync(findProgram('postgres'))),
        pgpass: join(root, `${node}.pgpass`),
        basebackup: [{ checkpoint: 'fast' }, 'no-sync'],
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'postgres' } },
        parameters: { unix_socket_directories: root, shared_buffers: '16MB' },
      },
    };
    writeFileSync(join(root, `${node}.yml`), JSON.stringify(configuration));
    start('patroni', [`${node}.yml`]);
    const senders = (): Promise<number | null> =>
      query(port, `select from pg_stat_replication where state = 'streaming'`).then(
        ({ length }) => length,
        () => null,
      );
    await until(`pg${node} runs`, async () => (await senders()) === node, START_MS);
  }
  const chosen = `select from pg_stat_replication where sync_state = 'sync' and current_setting('synchronous_standby_names') <> '*'`;
  await until('Patroni has chosen a synchronous standby', async () => (await query(port, chosen)).length === 1, START_MS);
  return port;
}

test('a run under Patroni names it, begins with its setting, and prints no statement', async (context) => {
  requireEngine(context, 'postgres');
  requireEngine(context, 'etcd');
  requireOrSkip(context, 'patroni', spawnSync('patroni', ['--version']).status === 0, 'no patroni in PATH');
  const port = await startPatroni();
  await query(port, 'create role bench login in role pg_monitor');
  const [{ name } = {}] = await query(port, `select application_name as name from pg_stat_replication where sync_state = 'sync'`);

  const words = [
    'bench',
    '--database',
    `postgres://bench@127.0.0.1:${port}/postgres`,
    '--wide',
    '--writes',
    '10',
    '--out',
    join(home.path, 'run'),
  ];
  const { exitCode, stdout, marked } = await runHere(home, words);
  expect(MEASURED, marked).toContain(exitCode);
  const text = stdout.replaceAll(/\s+/g, ' ');
  expect(text).toMatch(new RegExp(`waits until ${name} \\(n\\d\\) has stored it`));
  expect(text).toContain('Patroni seems to manage this server');
  expect(text).not.toMatch(/ALTER SYSTEM|Recommended:|loses no/);
});
