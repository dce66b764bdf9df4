/** `kvctl bench --database` on real servers that have no copy to count: a Redis Sentinel, and a learner of etcd. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findProgram } from '../../../../../src/extensions/databases/engines/programs.ts';
import { isListening } from '../../../../../src/io/listening.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { home, homePerTest } from '../../../../e2e/home-per-test.ts';
import { killAtExit } from '../../../../support/kill-at-exit.ts';
import { requireEngine } from '../../../../support/require.ts';
import { startEtcd } from '../../existing-etcd.ts';
import { end } from '../../existing-redis.ts';

homePerTest();

test('a Redis Sentinel is rejected, with the address of the primary that it monitors', async (ctx) => {
  requireEngine(ctx, 'redis');
  const port = await freePorts(2);
  const config = join(home.path, 'sentinel.conf');
  writeFileSync(config, `bind 127.0.0.1\nport ${port}\ndir ${home.path}\nsentinel monitor main 127.0.0.1 ${port + 1} 1\n`);
  const sentinel = killAtExit(spawn(findProgram('redis'), [config, '--sentinel'], { stdio: 'ignore' }));
  onTestFinished(() => end(sentinel));
  await until('the Sentinel listens', () => isListening(port));

  const { exitCode, stderr } = await home.kvctl(['bench', '--database', `redis://127.0.0.1:${port}`]);
  expect(stderr).toMatch(new RegExp(`Sentinel.* main at 127.0.0.1:${port + 1}`));
  expect(exitCode).toBe(4);
});

test('a learner of etcd does not count for the majority', async (ctx) => {
  requireEngine(ctx, 'etcd');
  // With its check, etcd accepts a new member only after the others have been connected for five seconds.
  const etcd = await startEtcd(['--strict-reconfig-check=false']);
  onTestFinished(() => etcd.stop());
  const learner = { peerURLs: [`http://127.0.0.1:${await freePorts(1)}`], isLearner: true };
  const { members } = await etcd.ask<{ members: readonly object[] }>('cluster/member/add', learner);
  expect(members).toHaveLength(4);

  const { stdout, stderr } = await home.kvctl(['bench', '--database', `http://127.0.0.1:${etcd.ports[0]}`, '--writes', '5', '-o', 'json']);
  // With four voters, a write would wait for two followers.
  expect(JSON.parse(stdout).results, stderr).toMatchObject([{ quorum: 1, successes: 5, may_be_away: 1 }]);
  expect(JSON.parse(stdout).database.replicas).toHaveLength(2);
});
