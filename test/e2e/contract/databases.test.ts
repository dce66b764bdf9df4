/** The safety contract of docs/engines.md, in states that only a database has. The cases of a database share a cluster with two replicas. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { traitsOf } from '../../../src/databases/traits.ts';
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

/** Runs the commands that the manual has for this database. */
async function readCopy(database: Database, directory: string): Promise<string> {
  const [, section = ''] = readFileSync(join(packageRoot, 'docs', 'repair.md'), 'utf8').split(`**${traitsOf(database).title}.**`);
  const [, script] = section.split(/```(?:sh)?\n/);
  return (await execa('sh', ['-c', `${script}`], { env: { COPY: directory } })).stdout;
}

function testReplacedData(database: Database): void {
  test('the writes that a forced promotion gives up can be read from a copy, until --purge', async () => {
    await cluster.reset(0);
    await cluster.must('partition', 'followers');
    const statements = ['create table orders (id text)', `insert into orders values ('order-17')`];
    await cluster.execute(leader, ...(database === 'redis' ? ['sadd orders order-17'] : statements));
    await cluster.kill(leader);
    await cluster.must('heal');
    await cluster.must('promote', first, '--force');
    const copy = `${cluster.dataDirOf(leader)}.replaced`;
    expect((await cluster.run('restart', leader, ...PATIENT)).marked).toMatch(
      /its earlier data are kept in \S+ until its next copy replaces them/,
    );
    expect(await cluster.rowOf(leader)).toMatchObject({ replaced_data: copy });
    const remaining = database === 'redis' ? 'keys orders' : `select 1 from information_schema.tables where table_name = 'orders'`;
    expect(await cluster.execute(leader, remaining)).toEqual([]);

    await cluster.must('promote', leader);
    await cluster.mend();
    const { marked } = await cluster.run('promote', first);
    expect(marked).toContain(`${first} leads now`);
    // PostgreSQL may log a record of its own before it stops, and is then set aside although no write was lost.
    if (database === 'postgres') expect(marked).toMatch(/that restart may replace the earlier data in \S+\.replaced/);
    else await cluster.mend();
    expect(await readCopy(database, copy)).toContain('order-17');
    await cluster.must('restart', leader, '--purge', ...PATIENT);
    expect(existsSync(copy)).toBe(false);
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
  testBlockedReplay('select pg_backend_pid() as id');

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
  testBlockedReplay('select connection_id() as id');

  test('a replica that acknowledges writes which it cannot apply does not make a promotion safe', async () => {
    await cluster.breakReplay(first);
    await cluster.must('partition', second);
    await cluster.app.write(5);
    await cluster.kill(leader);
    await cluster.must('heal');
    for (const id of [second, first]) expect((await cluster.run('promote', id)).marked).toContain(`${first} cannot apply the received log`);
    await cluster.must('restart', leader, ...PATIENT);
    await cluster.must('restart', first, '--purge', ...PATIENT);
    await cluster.expectAllWrites();
  });

  test('a replica whose binary log has lost its end does not go on with a hole in it', async () => {
    await cluster.app.write(10);
    await cluster.mend();
    await cluster.kill(first);
    cluster.truncateLog(first, 0.5);
    await cluster.startUnready(first);
    expect((await cluster.run('status')).marked).toContain(`its own binary log has lost its end): \`kvctl restart ${first} --purge\``);
    await cluster.must('restart', first, '--purge', ...PATIENT);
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
});

describe('redis', () => {
  useCluster('redis');
  testReplacedData('redis');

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
