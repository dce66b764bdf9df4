/** The clients of a run wait for a write as long as the leader does. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

test('a stale-reads step waits more than 10 s for a write if the quorum timeout allows that', async () => {
  const home = homeOfTest();
  const file = join(home.path, 'slow.yaml');
  const cluster = '{ followers: 1, quorum: 1, delay: 11s, settings: { QUORUM_TIMEOUT_MS: 60000 } }';
  writeFileSync(file, `name: slow\ncluster: ${cluster}\nsteps: [{ stale-reads: { writes: 2 } }]\n`);
  const { stdout } = await home.kvctl(['run', file, ...'--initial-warmup 0 --no-report -o json'.split(' ')]);
  expect(JSON.parse(stdout).stale_reads).toMatchObject([{ writes: 2, failed: 0 }]);
});

test('a load on a running cluster waits more than 30 s for a write if the quorum timeout allows that', { timeout: 180_000 }, async () => {
  const home = homeOfTest();
  await home.kvctl(`up --followers 1 --quorum 1 --delay 0 --set QUORUM_TIMEOUT_MS=60000 --port ${await freePorts(2)}`.split(' '));
  const { stdout } = await home.kvctl('bench --quorums 1 --delay 31s --writes 1 --initial-warmup 0 -o json'.split(' '));
  expect(JSON.parse(stdout).results).toMatchObject([{ successes: 1, fails: 0 }]);
});
