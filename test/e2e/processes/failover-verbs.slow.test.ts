/** `kvctl up --failover`: what the verbs say and do while a leader is missing, and that `put` waits for the next one. */

import { expect, test } from 'vitest';
import type { ClusterStatus } from '../../../src/cluster/inspect/status.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { engines } from '../../support/engines.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const run = (...words: string[]) => succeed(home, ...words);

test('a leader that is cut off or killed is replaced, and put finds its successor; without enough nodes, status says why there is no leader (failure 155)', async () => {
  const options = ['--followers', '3', '--quorum', '2', '--delay', '0', '--failover', '2s', '--port', `${await freePorts(4)}`];
  expect(await run('up', ...options)).toContain(', failover after 2 s');
  await run('partition', 'leader');
  const status = async () => JSON.parse(await run('status', '-o', 'json')) as ClusterStatus;
  await expect.poll(async () => (await status()).leader).toMatch(/n[234]/);
  // n1 has not heard of its successor, and still says that it leads.
  expect(await run('status')).toMatch(/^n1 +leader +replaced /m);
  expect((await status()).nodes.filter(({ is_replaced }) => is_replaced)).toMatchObject([{ node: 'n1', role: 'leader', phase: 'open' }]);
  expect(await run('up')).toMatch(/^ {2}n1 +follower [\s\S]*^ {2}n[234] +leader /m);
  expect(await run('put', 'greeting', 'cut off')).toMatch(/on n[234] and 2 followers/);
  await run('heal');

  expect(await run('kill', 'leader')).toContain('another node takes over by itself within about 4 s\n');
  expect(await run('put', 'greeting', 'hello', '--timeout', '30s')).toMatch(/^greeting: written in .* on n\d and 2 followers/);
  const led = await status();
  expect(led).toMatchObject({ last_leader: led.leader, failover: { timeout_ms: 2000, missing_ms: null, waiting_for: null } });

  const cause = 'every write fails: there is no leader, and a failover needs a majority of the nodes\n';
  expect((await runHere(home, ['kill', 'leader'])).stderr).toContain(cause);
  const failed = await runHere(home, ['put', 'greeting', 'again', '--timeout', '20s']);
  expect(failed).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`start ${led.leader} again`) });
  // Two of four nodes cannot replace a leader, so there is nothing to wait for.
  expect(failed.stderr).not.toContain('waiting until');
  expect(await run('status')).toContain(cause);
  await expect
    .poll(async () => (await status()).failover?.waiting_for)
    .toMatch(/^only 2 of \d nodes responded, but a majority of 3 is needed/);
  await run('restart', led.leader as string);
  expect(await run('get', 'greeting')).toBe('hello\n');
});

test('put --if-version whose answer is lost with the leader is told as unknown, and not made again at the next one, which would refuse it (failure 175)', async () => {
  const settings = { FAILOVER_MS: '1000' };
  const spec = parseSpec({ name: 'default', followers: 2, quorum: 1, delay: '0', settings, port: await freePorts(3) });
  // On a busy machine, another node than n1 may lead by the time of the write.
  const crash = { FAILPOINT: 'before-reply' };
  await up(spec, { engines, home: home.path, environment: { n1: crash, n2: crash, n3: crash } });
  const lost = await runHere(home, ['put', 'greeting', 'hello', '--if-version', 'none', '--timeout', '30s']);
  expect(lost).toMatchObject({ exitCode: 1, stderr: expect.stringContaining('the write may or may not happen, so read the key') });
  expect(await run('get', 'greeting', '--timeout', '30s')).toBe('hello\n');
  const { nodes } = JSON.parse(await run('status', '-o', 'json')) as ClusterStatus;
  expect(nodes.filter(({ state }) => state === 'stopped')).toHaveLength(1);
});
