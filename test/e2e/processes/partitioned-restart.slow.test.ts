/** What a restart does during a partition, as a command and as a step of a scenario. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withLock } from '../../../src/cluster/state/lock.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

test('a leader that is cut off does not open an epoch when all nodes restart, and does after a heal', async () => {
  const home = homeOfTest();
  await succeed(home, ...`up --followers 2 --quorum 1 --delay 0 --port ${await freePorts(3)}`.split(' '));
  await succeed(home, 'partition', 'n1');
  const { exitCode, stdout, stderr } = await runHere(home, ['restart', 'all', '-o', 'json']);
  expect([exitCode, stdout + stderr]).toEqual([4, expect.stringMatching(/"is_partitioned": ?true/)]);
  await succeed(home, 'heal');
  await succeed(home, 'put', 'a', '1', '--timeout', '60s');
});

test('the steps of a scenario go on, and its partitions hold', async () => {
  const home = homeOfTest();
  const file = join(home.path, 'restarts.yaml');
  writeFileSync(
    file,
    `name: restarts
cluster: { followers: 2, quorum: 1, network: { delay: 0 } }
steps:
  - partition: n3
  - put: { key: a, value: 1 }
  - restart: [n1, n3]
  - get: { key: a, node: n3, expect: { error: key_not_found } }
  - heal: all
  - partition: n1
  - restart: all
  - heal: all
  - put: { key: b, value: 1 }
`,
  );
  const { exitCode, stdout, stderr } = await home.kvctl(['run', file, '--out', join(home.path, 'run')]);
  expect(exitCode, stdout + stderr).toBe(0);
  expect(stdout).toContain('started without a leader');
});

test('a start that has failed behind a partition does not make a later start accept another partition', async () => {
  const home = homeOfTest();
  await succeed(home, ...`up --followers 2 --quorum 1 --delay 0 --port ${await freePorts(3)}`.split(' '));
  await succeed(home, 'partition', 'n1');
  expect((await runHere(home, ['restart', 'all'])).exitCode).toBe(4);
  await succeed(home, 'heal');
  await succeed(home, 'put', 'a', '1', '--timeout', '60s');
  await succeed(home, 'partition', 'n3');
  expect((await runHere(home, ['restart', 'n3', '--wait-timeout', '5s'])).exitCode).toBe(4);
});

test('a heal does not wait for the lock that a change of the quorum holds until a majority responds', async () => {
  const home = homeOfTest();
  await succeed(home, ...`up --followers 2 --quorum 1 --delay 0 --port ${await freePorts(3)}`.split(' '));
  await succeed(home, 'partition', 'n1');
  await withLock(join(home.path, 'locks', 'default.settings.lock'), { doing: 'kvctl' }, () => succeed(home, 'heal'));
  await succeed(home, 'put', 'a', '1', '--timeout', '60s');
});

test('heal says that a paused node keeps its cuts until it is resumed', async () => {
  const home = homeOfTest();
  await succeed(home, ...`up --followers 2 --quorum 2 --delay 0 --port ${await freePorts(3)}`.split(' '));
  await succeed(home, 'partition', 'n3');
  await succeed(home, 'pause', 'n3');
  const { stderr } = await runHere(home, ['heal']);
  expect(stderr).toContain('n3 is paused, and keeps its cuts until kvctl resumes it');
  expect(stderr.match(/`kvctl resume[^`]*`/g)).toEqual(['`kvctl resume n3`']);
  await succeed(home, 'resume', 'n3');
  await succeed(home, 'put', 'a', '1', '--timeout', '60s');
  await succeed(home, 'partition', 'n1', 'n2');
  await succeed(home, 'pause', 'n3');
  expect((await runHere(home, ['heal'])).stderr, 'n3 has no cut').not.toContain('keeps its cuts');
});
