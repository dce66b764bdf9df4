/**
 * Real databases behind kvctl's verbs, through the real executable. What is not installed is skipped, and named. The tests of one database go on
 * with the same cluster; engines-alone.slow.test.ts has those that need their own.
 */
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { pause, resume } from '../../../../../src/cluster/faults/process-faults.ts';
import { down } from '../../../../../src/cluster/lifecycle/down.ts';
import { up } from '../../../../../src/cluster/lifecycle/up.ts';
import { lacksGateway } from '../../../../../src/cluster/state/observe.ts';
import { listNames, loadState } from '../../../../../src/cluster/state/state-file.ts';
import { findChildren } from '../../../../../src/extensions/databases/engines/drivers/child-processes.ts';
import { findProcess } from '../../../../../src/io/process.ts';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { runHere } from '../../../../cli/here.ts';
import { until } from '../../../../cluster/sandbox.ts';
import { homePerTest, sharedHome } from '../../../../e2e/home-per-test.ts';
import { requireEngine } from '../../../../support/require.ts';
import {
  client,
  cutOff,
  healAll,
  home,
  killNode,
  options,
  pidOf,
  portsOf,
  processesOf,
  put,
  redisOf,
  restartNodes,
  run,
  sendTo,
  start,
  urlOf,
  useHome,
  valueAt,
} from './engine-cluster.ts';

homePerTest(useHome);

describe.each(['postgres', 'redis', 'mariadb'] as const)('%s', (engine) => {
  /** MariaDB waits for one replica at most. The count that Redis reports is certain only if no replica responds. */
  const most = engine === 'postgres' ? 2 : 1;
  beforeEach((ctx) => requireEngine(ctx, engine));

  const shared = sharedHome();
  /** Goes on with the cluster of the test before, or starts it. */
  async function goOn(quorum: number): Promise<void> {
    useHome(shared);
    if (listNames(home.path).length === 0) await start(engine, '--quorum', `${quorum}`);
    else await new KvClient({ token: loadState('default', home.path).token }).setQuorum(urlOf('leader'), quorum);
  }

  test('takes the verbs of a cluster as they are', async () => {
    await goOn(1);
    const key = 'two  spaces/é%🙂';
    await run('put', '--', key, '{"a":[1,null]}');
    expect(JSON.parse(await run('list', '-o', 'json'))).toMatchObject({ items: [{ key, value: { a: [1, null] } }] });
    await run('parity', '--wait', '30s');
    expect(await run('del', key)).toContain(key);
    await expect(valueAt('n1', key)).rejects.toMatchObject({ code: 'key_not_found' });
    const status = JSON.parse(await run('status', '-o', 'json'));
    expect(status).toMatchObject({ leader: 'n1', write_quorum: 1 });
    expect(status.nodes.map((node: { state: string }) => node.state)).toEqual(['running', 'running', 'running']);
    expect(await run('quorum', '0')).toContain('1 → 0');
  });

  test('a write that a frozen, cut off or dead replica leaves without its quorum is told as unknown, and there when the replica is back', async () => {
    await goOn(most);
    await put('a', '0');
    if (most === 1) await killNode('n2');
    // Redis must get the command in this time, or it cannot report the result of WAIT.
    const timeoutMs = engine === 'redis' ? 1_500 : 500;
    const faults = [
      [() => pause('default', ['n3'], options()), () => resume('default', ['n3'], options())],
      [() => cutOff('n3'), healAll],
      [() => killNode('n3'), () => restartNodes('n3')],
    ] as const;
    for (const [index, [hurt, mend]] of faults.entries()) {
      const value = index + 1;
      await hurt();
      const message = expect.stringMatching(
        engine === 'redis' ? /WAIT 1 returned 0/ : /waits for (its standbys|a replica)|without waiting/,
      );
      await expect(put('a', `${value}`, timeoutMs)).rejects.toMatchObject({ code: 'quorum_not_met', message });
      // PostgreSQL hides the write on the primary and shows it on the standbys; the others show it everywhere.
      if (engine === 'postgres') expect(await valueAt('n1', 'a')).toBe(index);
      else await until('the primary shows it early', async () => (await valueAt('n1', 'a')) === value);
      expect((await runHere(home, ['get', 'a'])).stderr.includes('a newer write waits')).toBe(engine === 'postgres');
      if (most === 2) await until('the other replica shows the write', async () => (await valueAt('n2', 'a')) === value);
      await mend();
      await until('the primary shows the write', async () => (await valueAt('n1', 'a')) === value);
    }
    if (most === 1) await restartNodes('n2');
  });

  if (engine === 'postgres') {
    test.each([
      // Like cp when a file is gone, it fails after it has copied a part.
      ['vanished', 'mkdir "$3"; exit 1'],
      ['was half-written', 'cp "$@"; printf torn | dd of="$3/global/pg_control" bs=1 seek=64 conv=notrunc; exit 0'],
    ])('a replica gets its copy of the running primary, although a file %s during the first attempt (failure 103)', async (_, fault) => {
      await goOn(1);
      const programs = mkdtempSync(join(home.path, 'programs-'));
      const tried = join(programs, 'tried');
      const script = `#!/bin/sh\nPATH=/usr/bin:/bin\n[ -e ${tried} ] || { touch ${tried}; ${fault}; }\nexec cp "$@"\n`;
      writeFileSync(join(programs, 'cp'), script, { mode: 0o755 });
      const env = { PATH: `${programs}:${process.env['PATH']}` };
      const ran = await home.kvctl(['restart', 'n3', '--purge', '--wait-timeout', '100s'], { env });
      expect(ran.exitCode, ran.stderr).toBe(0);
      expect(existsSync(tried)).toBe(true);
      await run('parity', '--wait', '30s');
    });

    test('a quorum that is raised from 0 holds for the next write, although the checkpointer reads the setting late', async () => {
      await goOn(0);
      const pidWhere = (condition: string) => sendTo(engine, 'n1', `select pid from pg_stat_activity where ${condition}`);
      const checkpointer = Number(await pidWhere(`backend_type = 'checkpointer'`));
      process.kill(checkpointer, 'SIGSTOP');
      onTestFinished(() => void process.kill(checkpointer, 'SIGCONT'));
      let isRaised = false;
      const raising = goOn(2).finally(() => {
        isRaised = true;
      });
      const isWaiting = async () => (await pidWhere(`query = 'checkpoint' and state = 'active'`)) !== undefined;
      await until('the quorum is raised, or waits for the checkpointer', async () => isRaised || (await isWaiting()));
      if (!isRaised) process.kill(checkpointer, 'SIGCONT');
      await raising;
      await cutOff('n3');
      await expect(put('a', '4', 300)).rejects.toMatchObject({ code: 'quorum_not_met' });
      await healAll();
      await run('parity', '--wait', '30s');
    });
  }

  test('a replica takes over from a dead primary with what only another replica had, and the old primary follows it', async () => {
    await goOn(1);
    await cutOff('n3');
    await put('a', '5');
    // Only the old primary has this write, and gives it up.
    await cutOff('n2');
    await expect(put('a', '"lost"', 300)).rejects.toMatchObject({ code: 'quorum_not_met' });
    await killNode('n1');
    await healAll();
    expect(await run('promote', 'n3')).toContain('n3 leads now');
    expect(await valueAt('n3', 'a')).toBe(5);
    await restartNodes('n1');
    await put('b', '1');
    await run('parity', '--wait', '30s');
    const ports = portsOf();
    await run('network', '--node', 'n2', '--delay', '5');
    await down('default', options());
    expect(processesOf(ports)).toEqual([]);
    // While the cluster is stopped, others may take the ports of its gateway.
    const { spec, nodes } = loadState('default', home.path);
    const other = createServer().listen(nodes[1]?.port, '127.0.0.1');
    await expect(up(spec, options())).rejects.toMatchObject({ code: 'port_taken', detail: { port: nodes[1]?.port } });
    await new Promise((resolve) => other.close(resolve));
    expect(await run('up', '--wait-timeout', '100s')).toMatch(/n2=5.*n3 +leader/s);
    expect(await client.status(urlOf('n3'))).toMatchObject({ role: 'leader', epoch: 2 });
    expect(await valueAt('n1', 'b')).toBe(1);
  });

  test('a gateway that dies while it promotes a replica finishes that when it is started again', async () => {
    await goOn(1);
    await put('a', '6');
    const { epoch, node: old } = await client.status(urlOf('leader'));
    const promotion = home.kvctl(['promote', 'n2']);
    const note = join(home.path, 'clusters', 'default', 'data', 'term.json');
    await until('the promotion is noted', () => existsSync(note) && readFileSync(note, 'utf8').includes(`"epoch":${epoch + 1}`));
    const killGateway = () => {
      const state = loadState('default', home.path);
      process.kill(state.gateway?.pid as number, 'SIGKILL');
      return until('the gateway has ended', () => lacksGateway(state));
    };
    await killGateway();
    await promotion;
    // PostgreSQL's old primary had to end before the promotion was noted. That of Redis goes on as a replica.
    if (engine === 'postgres') await until('the old primary has ended', () => findProcess(pidOf(old)) === null);
    expect((await home.kvctl(['put', 'a', '7'])).stderr).toContain('has ended\nstart it again with `kvctl restart`');
    expect(await run('restart', '--wait-timeout', '100s')).toContain('runs again');
    expect(await client.status(urlOf('n2'))).toMatchObject({ role: 'leader', epoch: epoch + 1 });
    await killGateway();
    expect(await up(loadState('default', home.path).spec, options())).toMatchObject({ isAlreadyRunning: true });
    expect(urlOf('leader')).toBe(urlOf('n2'));
    expect(await valueAt('n2', 'a')).toBe(6);
  });

  test('a primary that lost its data is not started empty, another node leads, and it gets a copy (failure 99)', async () => {
    await goOn(1);
    await put('a', '8');
    const [lost, next] = [await client.status(urlOf('leader')), 'n3'];
    await killNode(lost.node);
    rmSync(join(home.path, 'clusters', 'default', 'data', lost.node), { recursive: true });
    const advice = { code: 'node_failed', message: expect.stringContaining(`kvctl promote`) };
    await expect(restartNodes(lost.node)).rejects.toMatchObject(advice);
    // The gateway has never seen that primary then.
    await down('default', options());
    await expect(restartNodes(...['n1', 'n2', 'n3'].filter((id) => id !== lost.node))).rejects.toMatchObject({ code: 'not_ready' });
    expect((await home.kvctl(['promote', next])).stderr).toContain('may have lost data and not caught up');
    await run('promote', next, '--force');
    await restartNodes(lost.node);
    expect(await valueAt(lost.node, 'a')).toBe(8);
    await run('parity', '--wait', '30s');
  });

  if (engine === 'postgres') {
    test('a primary that takes no writes says why while `kvctl up` waits for it (failure 93)', async () => {
      await start(engine);
      await down('default', options());
      const file = join(home.path, 'clusters', 'default', 'state.json');
      const { token } = loadState('default', home.path);
      writeFileSync(file, readFileSync(file, 'utf8').replace(token, 'not the password'));
      const waiting = home.start(['up', '--wait-timeout', '100s']);
      const obstacle = async () => (await client.status(urlOf('leader')).catch(() => null))?.waiting_for;
      await until('the reason is told', async () => (await obstacle())?.includes('password authentication failed') === true);
      waiting.kill('SIGINT');
      await once(waiting, 'exit');
    });
  }

  if (engine === 'redis') {
    // Redis gives all rows at once, which takes longest. The plays of test/extensions/databases read those of the others page by page.
    test('parity waits for a node with many rows as long as it reads them (failure 95)', async () => {
      await goOn(most);
      const database = await redisOf((await client.status(urlOf('leader'))).node);
      const write = `redis.call('SET', 'many' .. i, i) redis.call('HSET', 'kvctl:versions', 'many' .. i, redis.call('INCR', 'kvctl:seq'))`;
      await database.sendCommand(['EVAL', `for i = 1, 60000 do ${write} end`, '0']);
      await database.sendCommand(['WAIT', '2', '0']);
      database.destroy();
      expect(await runHere(home, ['parity', '--full'])).toMatchObject({
        stdout: expect.stringContaining('2 of 2 followers are in sync'),
        stderr: expect.stringContaining('reading the rows of the replicas'),
      });
      expect(await run('parity')).toContain('2 of 2 followers are in sync');
      const { items, next } = await client.list(urlOf('n2'), { prefix: 'many', after: 'many5999', limit: 3 });
      expect([items.map(({ key }) => key), next]).toEqual([['many59990', 'many59991', 'many59992'], 'many59992']);
    });

    test('a server that writes its log again is told to end as Redis wants it (failure 104)', async () => {
      await goOn(1);
      await put('a', '1');
      const { node } = await client.status(urlOf('leader'));
      const primary = await redisOf(node);
      // Its child takes this many microseconds for each key.
      await primary.sendCommand(['CONFIG', 'SET', 'rdb-key-save-delay', '60000000']);
      await primary.sendCommand(['BGREWRITEAOF']);
      await until('it has a child', () => findChildren(pidOf(node)).length > 0);
      const [child] = findChildren(pidOf(node));
      await down('default', options());
      primary.destroy();
      expect(readFileSync(join(home.path, 'clusters', 'default', 'logs', `${node}.log`), 'utf8')).toMatch(
        /User requested shutdown.*bye bye/s,
      );
      expect(findProcess(child?.pid as number)).toBeNull();
      await run('up', '--wait-timeout', '100s');
      expect(await valueAt(node, 'a')).toBe(1);
    });
  }
});
