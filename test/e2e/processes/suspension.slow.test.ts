/** A sleeping machine stops kvctl and its nodes. The requests that time out meanwhile say nothing about the cluster. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { packageRoot } from '#entry';
import { sleep } from '../../../src/io/wait.ts';
import { succeed } from '../../cli/here.ts';
import { freePorts, until } from '../../cluster/sandbox.ts';
import { home, homePerTest } from '../home-per-test.ts';

const QUORUM_TIMEOUT_MS = 4_000;

homePerTest();

const readStatus = async () => JSON.parse(await succeed(home, 'status', '--json'));

test.each([
  ['only through these requests', 'failed==0', 5, /^inconclusive: .*because kvctl was suspended while requests waited/m],
  ['also without them', 'ok>1000', 99, /^not as expected: /m],
])(
  'a threshold that is missed %s',
  async (_, threshold, exitCode, verdict) => {
    const options = ['--followers', '1', '--delay', '1000', '--store', 'memory', '--set', `QUORUM_TIMEOUT_MS=${QUORUM_TIMEOUT_MS}`];
    await succeed(home, 'up', ...options, '--port', `${await freePorts(2)}`);
    const words = ['bench', '--quorums', '1', '--writes', '24', '--concurrency', '4', '--initial-warmup', '0'];
    const bench = spawn(process.execPath, [join(packageRoot, 'bin', 'kvctl'), ...words, '--expect', threshold], {
      cwd: home.path,
      env: home.env(),
    });
    const ended = once(bench, 'close');
    let stdout = '';
    bench.stdout.on('data', (chunk) => {
      stdout += chunk;
    });
    const pids: number[] = [bench.pid, ...(await readStatus()).nodes.map(({ pid }: { pid: number }) => pid)];
    onTestFinished(() => void bench.kill('SIGKILL'));

    await until('writes wait for the follower', async () => (await readStatus()).nodes[1].lag_records > 0, 60_000);
    for (const pid of pids) process.kill(pid, 'SIGSTOP');
    // This is the length of the suspension, and no wait for an event.
    await sleep(QUORUM_TIMEOUT_MS + 500);
    for (const pid of pids) process.kill(pid, 'SIGCONT');

    expect((await ended)[0], stdout).toBe(exitCode);
    expect(stdout).toContain('they timed out while kvctl was suspended');
    expect(stdout).toMatch(verdict);
  },
  120_000,
);
