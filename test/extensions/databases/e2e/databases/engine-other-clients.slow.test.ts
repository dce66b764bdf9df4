/** What `parity` and `status` report of a database to which other clients write, too. */
import { once } from 'node:events';
import { beforeEach, describe, expect, test } from 'vitest';
import { runHere } from '../../../../cli/here.ts';
import { finished } from '../../../../cli/kvctl.ts';
import { homePerTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import { cutOff, healAll, home, killNode, put, restartNodes, run, sendTo, start, useHome } from './engine-cluster.ts';

homePerTest(useHome);

const STATEMENTS = {
  postgres: { create: 'create table orders (id int)', write: 'set synchronous_commit = off; insert into orders values (1)' },
  mariadb: { create: 'create table orders (id int)', write: 'insert into orders values (1)' },
  redis: { create: 'SET orders 0', write: 'INCR orders' },
};

async function parity(...words: string[]): Promise<{ exitCode: number | null; statuses: string[]; stderr: string }> {
  const { exitCode, stdout, stderr } = await runHere(home, ['parity', '-o', 'json', ...words]);
  return { exitCode, stderr, statuses: JSON.parse(stdout).parity.map(({ status }: { status: string }) => status) };
}

describe.each(['postgres', 'redis', 'mariadb'] as const)('%s', (engine) => {
  beforeEach((ctx) => requireEngine(ctx, engine));

  test("a follower that lacks another client's write is not in sync, and a constant lag does not keep parity waiting", async () => {
    const { create, write } = STATEMENTS[engine];
    await start(engine, '--quorum', '0');
    await put('a', '1');
    await sendTo(engine, 'n1', create);
    await run('parity', '--wait', '30s');

    await cutOff('n3');
    await sendTo(engine, 'n1', write);
    expect(await parity('--wait', '2s')).toMatchObject({ exitCode: 3, statuses: [expect.any(String), 'lag'] });
    expect(await parity()).toMatchObject({ exitCode: 3, statuses: [expect.any(String), 'lag'] });
    await expect.poll(() => run('status')).toMatch(/^n3 .* behind /m);
    await healAll();

    await run('network', '--delay', '300');
    let isWriting = true;
    const writer = (async () => {
      while (isWriting) await sendTo(engine, 'n1', write);
    })();
    const found = await run('parity', '--wait', '60s').finally(() => {
      isWriting = false;
    });
    await writer;
    expect(found).toMatch(/2 of 2 followers are in sync with the leader \(1 key compared; other data by\s+position in the log\)/);
  });
});

test('Ctrl-C ends a parity that waits for the log', async (ctx) => {
  requireEngine(ctx, 'redis');
  await start('redis', '--quorum', '0');
  await cutOff('n3');
  await put('a', '1');
  const child = home.start(['parity', '--wait', '10m']);
  const ended = finished(child);
  await once(child.stderr as NodeJS.ReadableStream, 'data');
  // This takes longer than the other command needs to send its request.
  await parity('--wait', '1s');
  child.kill('SIGINT');
  expect((await ended).exitCode).toBe(105);
});

test("MariaDB's old leader rejoins with other clients' data, and a follower that cannot apply the log is an error", async (ctx) => {
  requireEngine(ctx, 'mariadb');
  await start('mariadb', '--quorum', '0');
  const shop = 'create database shop; create table shop.orders (id int primary key); insert into shop.orders values (1)';
  await sendTo('mariadb', 'n1', `${shop}; create table notes (id int); create user clerk; create role staff`);
  await run('parity', '--wait', '30s');
  await cutOff('n1');
  await sendTo('mariadb', 'n1', 'insert into shop.orders values (2)');
  await killNode('n1');
  await healAll();
  await run('promote', 'n2', '--force');
  await sendTo('mariadb', 'n2', 'insert into shop.orders values (2), (3)');
  await restartNodes('n1');
  expect(await parity('--wait', '30s')).toMatchObject({ exitCode: 0, statuses: ['match', 'match'] });

  await sendTo('mariadb', 'n3', 'set sql_log_bin = 0; insert into shop.orders values (4)');
  await sendTo('mariadb', 'n2', 'insert into shop.orders values (4)');
  const broken = await parity('--wait', '60s');
  expect(broken).toMatchObject({ exitCode: 3, statuses: ['match', 'mismatch'] });
  expect(broken.stderr).toMatch(/n3 cannot apply the log .*Duplicate\s+entry/s);
});
