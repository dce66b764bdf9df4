/** The safety contract of docs/recovery.md, case by case. The cases of a store share a cluster with two followers. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { beforeEach, describe, expect, onTestFinished, type TestContext, test } from 'vitest';
import { HELD } from '../../../../../support/gate.ts';
import type { Load } from './application.ts';
import { type Cluster, PATIENT, sharedCluster } from './cluster.ts';
import { type Exception, has, reasonFor, STORES } from './exceptions.ts';

describe.each(STORES)('%s', (store) => {
  const clusterFor = sharedCluster(store, 2);
  let cluster: Cluster;
  let [leader, first, second] = ['', '', ''];

  beforeEach(async (context) => {
    cluster = await clusterFor(context);
    await cluster.reset(1);
    [leader, first = '', second = ''] = [cluster.leader, ...cluster.followers];
  });

  function skipFor(context: TestContext, exception: Exception): void {
    context.skip(has(store, exception), reasonFor(store, exception));
  }

  async function startLoad(): Promise<Load> {
    const load = cluster.app.startLoad();
    onTestFinished(async () => void (await load.stop()));
    await load.advance(20);
    return load;
  }

  /** Afterwards the last writes are only on the leader and the first follower. */
  async function writeWithoutSecond(): Promise<void> {
    await cluster.must('partition', second);
    await cluster.app.write(20);
  }

  /** Starts a leader that has lost writes. It must stay closed, unless it has got them back. */
  async function opensAfter(...words: string[]): Promise<boolean> {
    const { exitCode, marked } = await cluster.run(...words, ...PATIENT);
    const isOpen = exitCode === 0 && has(store, 'gathers when it starts');
    if (isOpen) await cluster.expectAllWrites();
    else expect(marked).toContain(`${leader} lost stored writes`);
    return isOpen;
  }

  test('the successor of a dead leader gets the writes that only another follower has', async () => {
    await writeWithoutSecond();
    await cluster.kill(leader);
    await cluster.must('heal');
    const said = await cluster.must('promote', second);
    await cluster.expectAllWrites();
    expect(/sends\s+WAIT\s+1/.test(said)).toBe(has(store, 'waits only on request'));
    expect(/after\s+it\s+has\s+waited\s+10\s+s/.test(said)).toBe(has(store, 'stops waiting'));
  });

  test('a follower that has missed the deletion of all data does not count as the most advanced', async (context) => {
    skipFor(context, 'cannot be emptied');
    // A promotion leaves the records of a later epoch in the database, which the deletion may remove, too.
    await cluster.must('promote', first);
    await cluster.app.write(20);
    await cluster.mend();
    await cluster.must('partition', second);
    await cluster.app.clear();
    await cluster.app.write(5);
    await cluster.kill(first);
    await cluster.must('heal');
    await cluster.must('promote', leader);
    await cluster.expectAllWrites();
  });

  test('a follower that restarts without a leader still gives its writes to the successor', async () => {
    await writeWithoutSecond();
    await expect.poll(() => cluster.app.damage(cluster.replicaUrl)).toMatchObject({ lost: [] });
    await cluster.kill(leader);
    await cluster.startUnready(first);
    await cluster.must('heal');
    const isTrusted = has(store, 'trusts a follower that restarts');
    if (!isTrusted) expect((await cluster.run('promote', second)).marked).toContain(`${first} may have lost data and not caught up`);
    await cluster.must('promote', second, ...(isTrusted ? [] : ['--force']));
    await cluster.expectAllWrites();
  });

  test('a follower with an older copy of its data does not make a promotion safe', async (context) => {
    skipFor(context, 'trusts a follower that restarts');
    const restore = await cluster.snapshot(first);
    await writeWithoutSecond();
    await cluster.kill(leader, first);
    await restore();
    await cluster.startUnready(first);
    await cluster.must('heal');
    expect((await cluster.run('promote', second)).marked).toContain(`${first} may have lost data and not caught up`);
    await cluster.must('restart', leader, ...PATIENT);
    await cluster.expectAllWrites();
  });

  test('a leader with an older copy of its data does not open, and the advised promotion keeps every write', async () => {
    const restore = await cluster.snapshot(leader);
    await cluster.app.write(3);
    await cluster.kill(leader);
    await restore();
    if (await opensAfter('restart', leader)) return;
    await expect(cluster.app.write(1)).rejects.toThrow();
    expect(await cluster.readCommitted('a')).toMatchObject({ error: 'not_open' });
    expect((await cluster.run('parity')).exitCode).not.toBe(0);
    const { trouble } = JSON.parse((await cluster.run('status', '-o', 'json')).stdout);
    const [, successor = ''] = /^make another node lead with `kvctl promote (n\d)`$/.exec(trouble.advice) ?? expect.fail(trouble.advice);
    await cluster.must('promote', successor);
    await cluster.expectAllWrites();
  });

  test('a leader with an older copy does not open when all nodes start together', async () => {
    const restore = await cluster.snapshot(leader);
    await cluster.app.write(20);
    await cluster.must('parity', '--wait', '60s');
    await cluster.must('down');
    await restore();
    if (await opensAfter('up')) return;
    await cluster.must('promote', first, ...(has(store, 'trusts a follower that restarts') ? [] : ['--force']));
    await cluster.expectAllWrites();
  });

  /** Afterwards the leader and the first follower each have writes that the other lacks. */
  async function diverge(context: TestContext): Promise<void> {
    skipFor(context, 'rolls back with a record');
    await cluster.must('partition', second);
    const restore = await cluster.snapshot(leader);
    await cluster.app.write(5);
    await expect.poll(() => cluster.app.damage(cluster.replicaUrl)).toMatchObject({ lost: [] });
    await cluster.kill(leader, first);
    await restore();
    await cluster.must('restart', leader, ...PATIENT);
    await cluster.must('heal');
    // The leader's log becomes the longer one.
    await cluster.app.use(async (session) => {
      for (let write = 0; write < 20; write += 1) await session.add(`later${cluster.app.total}_${write}`, 1);
    });
    await cluster.startUnready(first);
    await expect.poll(async () => (await cluster.run('parity')).marked).toContain(`${first} has writes that ${leader} has lost`);
  }

  test('a follower that returns with writes which the leader has lost keeps them, and is not in sync', async (context) => {
    await diverge(context);
    expect((await cluster.run('parity')).exitCode).toBe(3);
    await cluster.must('down');
    await cluster.run('up', '--wait-timeout', '10s');
    await expect.poll(async () => (await cluster.run('parity')).marked).toContain(`promote ${first} --force --gather none`);
    expect((await cluster.run('promote', second)).marked).toContain('have diverged');
    await cluster.must('promote', first, '--force', '--gather', 'none');
    await cluster.expectAllWrites();
    await cluster.must('restart', second, '--purge', '--force', ...PATIENT);
  });

  test('a follower that has diverged is in sync after the advised repair', async (context) => {
    await diverge(context);
    expect(await cluster.repairStuck()).toEqual([`${first} has writes that ${leader} has lost`]);
    await cluster.must('parity', '--wait', '60s');
    await cluster.app.acceptLosses();
  });

  test('a partition that is healed while both of its nodes are down stays healed', async () => {
    await writeWithoutSecond();
    await cluster.kill(leader, second);
    await cluster.must('heal');
    await cluster.must('restart', ...PATIENT);
    await cluster.must('parity', '--wait', '60s');
  });

  test('a planned promotion under load loses no write at quorum 0', async () => {
    await cluster.reset(0);
    await cluster.must('network', '--delay', '100');
    const load = await startLoad();
    await cluster.must('promote', first);
    await load.advance(20);
    await load.stop();
    await cluster.expectAllWrites();
  });

  test('the leader takes writes again after a planned promotion has failed', async (context) => {
    skipFor(context, 'promotes without the old leader');
    await cluster.must('network', '--node', second, '--delay', HELD);
    const load = await startLoad();
    expect((await cluster.run('promote', second, '--wait-timeout', '1s')).exitCode).not.toBe(0);
    await load.advance(20);
    await load.stop();
    expect(cluster.leader).toBe(leader);
    // The held writes end with the connection.
    await cluster.must('network', '--delay', '0');
    await cluster.kill(second);
    await cluster.expectAllWrites();
  });

  test('a leader that is cut off acknowledges none of its waiting writes when it is replaced', async () => {
    const load = await startLoad();
    await cluster.must('partition', leader);
    await cluster.must('promote', first);
    await cluster.must('heal');
    await cluster.mend();
    await load.advance(5);
    await load.stop();
    await cluster.expectAllWrites();
  });

  test('a new leader acknowledges no write before its quorum is in force', async (context) => {
    skipFor(context, 'has no connections to a role');
    await cluster.kill(leader, second);
    const before = cluster.app.total;
    await cluster.app.use(async (session) => {
      let isPromoted = false;
      const keepTrying = async (): Promise<void> => {
        while (!isPromoted) await cluster.app.add(session).catch(() => nextTurn());
      };
      void keepTrying();
      await cluster.must('promote', first, '--force').finally(() => {
        isPromoted = true;
      });
    }, cluster.replicaUrl);
    expect(cluster.app.total - before).toBe(0);
  });

  test('a follower accepts no write at any moment of its start', async () => {
    await cluster.reset(0);
    const load = cluster.app.startLoad(() => cluster.replicaUrl, 0);
    onTestFinished(async () => void (await load.stop()));
    for (let start = 0; start < 2; start += 1) await cluster.must('restart', first, ...PATIENT);
    expect(await load.stop()).toBe(0);
  });
});
