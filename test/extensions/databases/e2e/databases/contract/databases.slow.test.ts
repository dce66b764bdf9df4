/** The safety contract of docs/engines.md, in states that only a database has. The cases of a database share a cluster with two replicas. */

import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { Home } from '../../../../../cli/kvctl.ts';
import { SHELL_GUARDS } from '../../../../../docs/guarded-shell.ts';
import { type Cluster, PATIENT, sharedCluster } from './cluster.ts';
import { OPEN_SESSION, type Session } from './sessions.ts';

type Database = 'postgres' | 'mariadb' | 'redis';

let cluster: Cluster;
let [leader, first, second] = ['', '', ''];

function useCluster(database: Database): void {
  const clusterFor = sharedCluster(database, 2);
  beforeEach(async (context) => {
    cluster = await clusterFor(context);
    await cluster.reset(1);
    [leader, first = '', second = ''] = [cluster.leader, ...cluster.followers];
  });
}

/** Runs statements in a session that stays open until the end of the test. */
async function keepOpen(id: string, ...statements: string[]): Promise<Session> {
  const session = await OPEN_SESSION[cluster.store](cluster.addressOf(id));
  onTestFinished(() => session.close());
  for (const statement of statements) await session.run(statement);
  return session;
}

async function downAndUp(): Promise<void> {
  await cluster.must('down');
  await cluster.must('up', ...PATIENT);
}

/** Runs the command that the manual has for this database. */
async function readCopy(database: Database, directory: string): Promise<string> {
  const manual = readFileSync(join(packageRoot, 'docs', 'engines.md'), 'utf8');
  const [command = ''] = new RegExp(`sh ${database}\\.sh COPY [^\`]+`).exec(manual) ?? [];
  using home = new Home();
  const options = { cwd: join(packageRoot, 'examples', 'read-copy'), env: { COPY: directory, HOME: home.path }, timeout: 120_000 };
  return (await execa('sh', ['-c', `${SHELL_GUARDS}\n${command.replace('COPY', '"$COPY"')}`], options)).stdout;
}

function testReplacedData(database: Database): void {
  test('the writes that a forced promotion gives up can be read from a copy, which outlasts later copies and --purge', async () => {
    await cluster.reset(0);
    const copies: string[] = [];
    for (const order of ['order-17', 'order-18']) {
      await cluster.must('promote', leader);
      await cluster.mend();
      await cluster.must('partition', 'followers');
      const statements = ['create table orders (id text)', `insert into orders values ('${order}')`];
      await cluster.execute(leader, ...(database === 'redis' ? [`sadd orders ${order}`] : statements));
      await cluster.kill(leader);
      await cluster.must('heal');
      await cluster.must('promote', first, '--force');
      expect((await cluster.run('restart', leader, ...PATIENT)).marked).toMatch(/its earlier data are kept in \S+ until you delete them/);
      copies.push(`${(await cluster.rowOf(leader))?.replaced_data}`);
      const remaining = database === 'redis' ? 'keys orders' : `select 1 from information_schema.tables where table_name = 'orders'`;
      expect(await cluster.execute(leader, remaining)).toEqual([]);
    }
    await cluster.must('restart', leader, '--purge', ...PATIENT);
    expect(copies).toEqual([1, 2].map((number) => `${cluster.dataDirOf(leader)}.replaced.${number}`));
    expect((await cluster.run('status')).marked).toMatch(/replaced\.1 \([\d.]+ [kM]B\) \S+replaced\.2 \([\d.]+ [kM]B\)/);
    for (const [index, copy] of copies.entries()) expect(await readCopy(database, copy)).toContain(`order-${17 + index}`);
  });
}

function testDivergedCandidate(database: Database): void {
  const addOrder = (order: string): Promise<unknown> => {
    const statements = ['create table orders (id text)', `insert into orders values ('${order}')`];
    return cluster.execute(leader, ...(database === 'redis' ? [`sadd orders ${order}`, 'wait 1 0'] : statements));
  };

  test('a forced promotion of a diverged replica leaves a readable copy of the other replica', async () => {
    // The replica is copied first. An idle primary also extends its log, so a later copy of the replica could be ahead of the primary's.
    const restores = [await cluster.snapshot(second), await cluster.snapshot(leader)];
    await cluster.app.write(20);
    await cluster.mend();
    await cluster.kill(leader, first, second);
    for (const restore of restores) await restore();
    await cluster.must('restart', leader, second, ...PATIENT);
    await addOrder('order-21');
    const readOrders = () => cluster.execute(second, database === 'redis' ? 'smembers orders' : 'select id from orders');
    await expect.poll(readOrders).toHaveLength(1);
    await cluster.startUnready(first);
    await expect.poll(async () => (await cluster.rowOf(first))?.stuck?.finding).toBe(`${first} has writes that ${leader} has lost`);
    const earlierCopy = (await cluster.rowOf(second))?.replaced_data;

    // A primary that hangs prolongs the time before the commit.
    await cluster.must('pause', leader);
    await cluster.must('promote', first, '--force', ...PATIENT);
    if (database === 'postgres') {
      const finding = `${second} has writes that the promotion of ${first} gave up`;
      await expect.poll(async () => (await cluster.rowOf(second))?.stuck?.finding).toBe(finding);
      expect((await cluster.statusOf(first)).needs_copy).toEqual([leader, second].sort());
      expect(await cluster.repairStuck()).toEqual([finding]);
    }
    await expect.poll(async () => (await cluster.rowOf(second))?.replaced_data).not.toBe(earlierCopy);
    expect(await readCopy(database, `${(await cluster.rowOf(second))?.replaced_data}`)).toContain('order-21');
    await cluster.kill(leader);
    await cluster.mend();
    await cluster.expectAllWrites();
  });
}

function testBlockedReplay(sessionIdQuery: string): void {
  test('status and promote name the session that blocks a replay, and their statement ends it', async () => {
    await cluster.execute(leader, 'create table blocked (id int)');
    await cluster.mend();
    const bystander = await keepOpen(first, 'begin', 'select * from ids');
    const reader = await keepOpen(first, 'begin', 'select * from blocked');
    const [{ id }] = (await reader.run(sessionIdQuery)) as [{ id: number }];
    const finding = `the replay on ${first} is blocked by session ${id} of user "app":`;
    const promote = async (node: string): Promise<string> => (await cluster.run('promote', node, '--wait-timeout', '2s')).marked;
    await cluster.must('partition', second);
    await cluster.execute(leader, 'drop table blocked');
    await cluster.app.write(3);
    await expect.poll(() => cluster.rowOf(first)).toMatchObject({ state: 'running', is_blocked: true });
    expect((await cluster.run('status')).marked).toContain(`${first} follower blocked`);
    expect(await promote(first)).toContain(finding);

    await cluster.kill(leader);
    await cluster.must('heal');
    const refusal = await promote(first);
    expect(refusal).toContain(finding);
    await cluster.execute(first, /run `([^`]+)`/.exec(refusal)?.[1] as string);
    await cluster.must('promote', first);
    await cluster.expectAllWrites();
    await bystander.run('commit');
  });
}

describe('postgres', () => {
  useCluster('postgres');
  testReplacedData('postgres');
  testDivergedCandidate('postgres');
  testBlockedReplay('select pg_backend_pid() as id');

  test('a replica with writes that were given up is stuck, and its repair keeps them', async () => {
    await cluster.must('partition', second);
    await cluster.execute(leader, `create table orders as select 'order-19' as id`);
    await expect.poll(() => cluster.execute(first, 'select from orders')).toHaveLength(1);
    await cluster.kill(leader);
    await cluster.must('promote', second, '--force', '--gather', 'none');
    await cluster.must('heal');
    await expect.poll(async () => (await cluster.run('status')).marked).toContain(`${first} follower stuck`);
    expect(JSON.parse(await cluster.must('up', '-o', 'json', ...PATIENT)).restarted).toEqual([leader]);
    expect(await cluster.repairStuck()).toEqual([`${first} has writes that the promotion of ${second} gave up`]);
    expect(await readCopy('postgres', `${(await cluster.rowOf(first))?.replaced_data}`)).toContain('order-19');
  });

  test('replicas name a limit that only the primary has raised, and get it when they start', async () => {
    await cluster.administer(leader, 'alter system set max_locks_per_transaction = 256');
    await cluster.must('restart', leader, ...PATIENT);
    const error = 'max_locks_per_transaction = 64 is a lower setting than on the primary server, where its value was 256';
    await expect.poll(async () => (await cluster.rowOf(first))?.stuck?.finding).toContain(error);
    await expect.poll(() => cluster.must('logs', first)).toContain(error);
    expect((await cluster.run('status')).marked).toContain(`kvctl restart ${first}`);
    await cluster.must('restart', first, ...PATIENT);
    await cluster.administer(leader, 'alter system reset max_locks_per_transaction');
    await downAndUp();
    await cluster.must('parity', '--wait', '60s');
  });

  test('unlogged tables outlast down, and a restart while a replica is cut off', async () => {
    await cluster.execute(leader, 'create unlogged table drafts as select 7 as id');
    await downAndUp();
    await cluster.must('partition', second);
    await cluster.must('restart', leader, ...PATIENT);
    expect(await cluster.execute(leader, 'select id from drafts')).toEqual([{ id: 7 }]);
  });

  test('a primary with an older copy accepts no write at its own address, at any moment of its start', async () => {
    await cluster.reset(0);
    const restore = await cluster.snapshot(leader);
    await cluster.app.write(20);
    await cluster.mend();
    await cluster.kill(leader);
    await restore();
    const load = cluster.app.startLoad(() => cluster.addressOf(leader), 5);
    onTestFinished(async () => void (await load.stop()));
    expect((await cluster.run('restart', leader, ...PATIENT)).marked).toContain(`${leader} lost stored writes`);
    await expect(cluster.execute(leader, `insert into ids values ('late')`)).rejects.toThrow('read-only');
    expect(await load.stop()).toBe(0);
    await cluster.must('promote', first, '--force');
    await cluster.expectAllWrites();
  });
});

describe('mariadb', () => {
  useCluster('mariadb');
  testReplacedData('mariadb');
  testDivergedCandidate('mariadb');
  testBlockedReplay('select connection_id() as id');

  test('a replica that acknowledges writes which it cannot apply does not make a promotion safe', async () => {
    await cluster.breakReplay(first);
    await cluster.must('partition', second);
    await cluster.app.write(5);
    await cluster.kill(leader);
    await cluster.must('heal');
    for (const id of [second, first]) expect((await cluster.run('promote', id)).marked).toContain(`${first} cannot apply the received log`);
    await cluster.must('restart', leader, ...PATIENT);
    expect(await cluster.repairStuck()).toHaveLength(1);
    await cluster.expectAllWrites();
  });

  test('a stuck replica keeps a copy of its relay log when it starts again, and does not prevent a new quorum', async () => {
    await cluster.breakReplay(first);
    await cluster.must('partition', second);
    await cluster.execute(leader, `insert into ids values ('only-relayed')`, `delete from ids where id = 'only-relayed'`);
    await cluster.must('heal');
    await cluster.must('down');
    await cluster.run('up', '--quorum', '0', ...PATIENT);
    expect(await cluster.statusOf(leader)).toMatchObject({ write_quorum: 0 });
    await expect.poll(() => cluster.rowOf(first)).toHaveProperty('stuck');
    const relayLogs = globSync(`${(await cluster.rowOf(first))?.replaced_data}/relay.*`);
    expect(relayLogs.some((file) => readFileSync(file).includes('only-relayed'))).toBe(true);
    expect(await cluster.repairStuck()).toHaveLength(1);
  });

  test('a replica whose binary log has lost its end does not go on with a hole in it', async () => {
    await cluster.app.write(10);
    await cluster.mend();
    await cluster.kill(first);
    cluster.truncateLog(first, 0.5);
    const { exitCode, marked } = await cluster.run('restart', first, '--wait-timeout', '1000s');
    expect([exitCode, marked]).toEqual([4, expect.stringContaining('its own binary log has lost its end')]);
    expect(await cluster.repairStuck()).toHaveLength(1);
  });

  test('a planned promotion ends the transactions on the old primary, and keeps its idle connections', async () => {
    await cluster.execute(leader, 'create table stock (id int primary key, amount int)', 'insert into stock values (1, 1)');
    const writer = await keepOpen(leader, 'begin', 'update stock set amount = 2');
    const reader = await keepOpen(leader, 'begin', 'select * from stock');
    const idle = await keepOpen(leader, 'select * from stock');
    await cluster.must('promote', first);
    for (const session of [writer, reader]) await expect(session.run('select 1')).rejects.toThrow();
    await cluster.execute(first, 'update stock set amount = 3', 'alter table stock drop id');
    await cluster.mend();
    expect(await idle.run('select * from stock')).toEqual([{ amount: 3 }]);
  });

  test('reads on a replica do not stop its replay, even of a MEMORY table after a start', async () => {
    await cluster.execute(leader, 'create table cache (id int) engine = memory');
    await cluster.mend();
    await downAndUp();
    await cluster.execute(
      first,
      'select * from cache',

      'create temporary table own select * from ids',
      'drop table own',
    );
    await cluster.app.write(3);
    await cluster.must('parity', '--wait', '20s');
  });

  test('no node is emptied while a file of the binary log ends within an event', async () => {
    await cluster.administer(leader, 'flush binary logs');
    const file = join(cluster.dataDirOf(leader), 'binlog.000001');
    const whole = readFileSync(file);
    onTestFinished(() => writeFileSync(file, whole));
    for (const lostBytes of [1, 12, 35]) {
      writeFileSync(file, whole.subarray(0, -lostBytes));
      expect((await cluster.run('restart', first, '--purge')).marked).toContain('nothing was deleted');
    }
  });

  test('no node is emptied while the binary log cannot be checked', async () => {
    const { variables } = JSON.parse(await cluster.must('env', '--admin', '-o', 'json'));
    const session = await OPEN_SESSION.mariadb(cluster.addressOf(leader, variables));
    onTestFinished(() => session.close());
    // The gateway keeps its connection, and `restart` gets none.
    for (const statement of ['set sql_log_bin = 0', 'alter user current_user() account lock']) await session.run(statement);
    const { marked } = await cluster.run('restart', first, '--purge', '--wait-timeout', '7s');
    await session.run('alter user current_user() account unlock');
    expect(marked).toContain(`nothing was deleted, because the log of ${leader} could not be checked`);
    expect(marked).toContain('--wait-timeout above 7s');
  });

  test('after PURGE BINARY LOGS no node is emptied, and a stuck one gets the files of the primary', async () => {
    await cluster.app.write(3);
    await cluster.reset(0);
    await cluster.must('partition', 'followers');
    await cluster.execute(leader, `create table orders as select 'order-19' as id`);
    await cluster.kill(leader);
    await cluster.must('heal');
    await cluster.must('promote', first, '--force');
    // The server keeps a file until a checkpoint in a later one has replaced it.
    const [{ File: newest }] = (await cluster.administer(first, 'flush binary logs', 'show master status')) as [{ File: string }];
    await expect
      .poll(() => cluster.administer(first, `show binlog events in '${newest}'`))
      .toContainEqual(expect.objectContaining({ Event_type: 'Binlog_checkpoint', Info: newest }));
    await cluster.must('restart', second, ...PATIENT);
    await cluster.administer(first, `purge binary logs to '${newest}'`);

    expect((await cluster.run('restart', second, '--purge')).marked).toContain('nothing was deleted');
    expect((await cluster.run('restart', leader, ...PATIENT)).marked).toContain(`${leader} cannot receive the log (Got fatal error 1236`);
    expect(await cluster.execute(leader, 'select id from orders')).toEqual([{ id: 'order-19' }]);
    expect(await cluster.repairStuck()).toHaveLength(1);
    expect(await readCopy('mariadb', `${(await cluster.rowOf(leader))?.replaced_data}`)).toContain('order-19');
    await cluster.must('promote', leader);
    await cluster.expectAllWrites();
  });
});

describe('redis', () => {
  useCluster('redis');
  testReplacedData('redis');
  testDivergedCandidate('redis');

  test('a cluster opens after reads that a replica logs, and after a rewrite of the append-only file', async () => {
    await cluster.execute(leader, 'pfadd visitors ada', 'wait 2 0');
    await cluster.execute(first, 'PfCount visitors', 'publish news hello');
    await downAndUp();
    await cluster.app.write(3);
    await cluster.administer(leader, 'bgrewriteaof');
    await expect.poll(() => cluster.administer(leader, 'info persistence')).toContain('aof_rewrite_in_progress:0');
    await downAndUp();
    await cluster.expectAllWrites();
  });

  test('a primary with an emptied log does not open, and the replicas keep their data', async () => {
    await cluster.app.write(3);
    await cluster.mend();
    await cluster.must('down');
    cluster.truncateLog(leader, 0);
    expect((await cluster.run('up', ...PATIENT)).marked).toContain(`${leader} lost stored writes`);
    await expect(cluster.execute(leader, 'set a 1')).rejects.toThrow('READONLY');
    await cluster.must('promote', first, '--force');
    await cluster.expectAllWrites();
  });
});
