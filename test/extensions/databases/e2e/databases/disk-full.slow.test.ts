/**
 * A disk whose sync fails, and a data file that cannot be read, under one node of a real cluster. The first is injected (see
 * src/store/node/store/disk-fault.ts). At the end a disk that is really full, with all that a cluster writes on it, its logs too.
 */
import { spawn } from 'node:child_process';
import { closeSync, openSync, rmSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { KvClient } from '../../../../../src/store/client/kv-client.ts';
import { finished, Home, KVCTL, NODE } from '../../../../cli/kvctl.ts';
import { freePorts, until } from '../../../../cluster/sandbox.ts';
import { allShow } from '../../../../e2e/shown.ts';
import { expectError, expectOk } from '../../../../support/expect-error.ts';
import { onDisk, requireNamespaces } from '../../../../support/other-machine.ts';
import { type Answer, call, put } from '../../../../support/raw-http.ts';
import { RealCluster, type RealNode, TOKEN } from '../../../../support/real-node.ts';
import { requireEngine } from '../../../../support/require.ts';

const client = new KvClient({ token: TOKEN });
let cluster: RealCluster;
beforeAll(async () => {
  cluster = await RealCluster.start({ followers: 2, quorum: 2, store: 'sqlite', environment: { FAULT_INJECTION: 'on' } });
});
afterAll(() => cluster[Symbol.asyncDispose]());

const write = (node: RealNode, key: string, query = ''): Promise<Answer> =>
  put(node.port, `/kv/${key}${query}`, JSON.stringify({ value: key }));

/** Checks that health, readiness and status report the failure with its reason. */
async function expectUnhealthy(node: RealNode, why: string): Promise<void> {
  for (const path of ['/health', '/ready']) expect(expectError(await call(node.port, { path }), 'storage_failed').message).toContain(why);
  expect((await node.status())?.waiting_for).toContain(why);
}

async function restart(node: RealNode): Promise<void> {
  expect((await node.kill('SIGTERM')).exitCode).toBe(0);
  node.start();
  await cluster.isReady();
  for (const path of ['/health', '/ready']) expectOk(await call(node.port, { path }));
}

test('a failed sync on the leader: its write is in doubt, and it leads no more until it is started again (failure 38)', async () => {
  const { leader } = cluster;
  await client.setFaults(leader.url, { disk: 'fail-fsync' });
  expect(expectError(await write(leader, 'doubtful'), 'deposed').message).toContain('disk I/O error');
  await expectUnhealthy(leader, 'disk I/O error');
  expect((await leader.status())?.role).toBe('follower');
  // The refusal is definite and stays so: a failed sync is not repeated as if nothing had happened.
  expectError(await write(leader, 'denied'), 'storage_failed');
  expectError(await call(leader.port, { path: '/kv/doubtful?read=committed' }), 'storage_failed');
  await restart(leader);
  await allShow(cluster, 'doubtful', 'doubtful');
  await allShow(cluster, 'denied', null);
});

/** The beginning of the data file, which every node reads when it starts. */
const ROOTS_BYTES = 16 * 4096;

/** Overwrites the rows in the data file of a running node. */
function spoil(node: RealNode): void {
  const path = join(cluster.directory, node.id, 'data.sqlite');
  const file = openSync(path, 'r+');
  writeSync(file, Buffer.alloc(statSync(path).size - ROOTS_BYTES, 0xff), 0, undefined, ROOTS_BYTES);
  closeSync(file);
}

test('a node that cannot read its data answers everybody, says so, and neither serves nor leads (failure 63)', async () => {
  const [leader, second, third] = cluster.nodes as [RealNode, RealNode, RealNode];
  const value = 'x'.repeat(100_000);
  const keys = Array.from({ length: 60 }, (_, i) => `k${i}`);
  for (const key of keys) expectOk(await put(leader.port, `/kv/${key}`, JSON.stringify({ value })));
  const why = 'database disk image is malformed';
  const readAll = (node: RealNode, query: string) => Promise.all(keys.map((key) => call(node.port, { path: `/kv/${key}${query}` })));

  spoil(third);
  for (const answer of await readAll(third, '?read=local')) if (answer.status !== 200) expectError(answer, 'storage_failed');
  await expectUnhealthy(third, why);
  // The remedy is to remove the node's data; then the others fill it again.
  await third.kill();
  rmSync(join(cluster.directory, third.id), { recursive: true });
  third.start();
  await third.reaches('is filled', (status) => !status.is_blank && status.keys >= keys.length);

  const waiting = call(leader.port, { path: '/kv/k0?min_version=1.999&timeout_ms=60000' });
  spoil(leader);
  for (const answer of await readAll(leader, '')) if (answer.status !== 200) expectError(answer, 'storage_failed');
  expectError(await waiting, 'storage_failed');
  await expectUnhealthy(leader, why);
  expectError(await write(leader, 'denied'), 'storage_failed');
  expectError(await call(leader.port, { path: '/kv' }), 'storage_failed');
  const dumped = call(leader.port, { path: '/dump' }).then(
    ({ status }) => status,
    (error: Error) => error.message,
  );
  expect([503, 'aborted']).toContain(await dumped);
  await client.promote(second.url, {});
  for (const answer of await readAll(second, '')) expect(expectOk<{ value: string }>(answer).value).toBe(value);
  expectOk(await write(second, 'after', '?quorum=1'));
});

/** Starts a shell whose state directory is on a small disk of its own. Returns what runs a command there, and tells what it printed. */
function shellOnDisk(home: Home, bytes: number): (command: string) => Promise<{ readonly exitCode: number; readonly output: string }> {
  const [command = '', ...words] = [...onDisk(home.path, bytes), 'sh'];
  const shell = spawn(command, words, { env: home.env(), stdio: 'pipe' });
  let output = '';
  for (const stream of [shell.stdout, shell.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  onTestFinished(async () => {
    shell.kill('SIGKILL');
    await finished(shell);
  });
  return async (line) => {
    output = '';
    shell.stdin.write(`${line} 2>&1; echo "ended with $?"\n`);
    const end = /ended with (\d+)\n$/;
    await until(`${line} ends`, () => end.test(output), 90_000);
    return { exitCode: Number(end.exec(output)?.[1]), output: output.replace(end, '') };
  };
}

test('a disk that is really full, with the logs on it: every write is answered, and `kvctl restart` is all it takes (failure 82)', async (context) => {
  requireNamespaces(context);
  const home = new Home();
  onTestFinished(() => home[Symbol.dispose]());
  // The ballast is more than twice the rest, so that its room is enough for two followers that stored nothing before the disk was full.
  const run = shellOnDisk(home, 80 * 2 ** 20);
  const kvctl = async (words: string) => {
    const { exitCode, output } = await run(`"${NODE}" "${KVCTL}" ${words}`);
    expect(exitCode, output).toBe(0);
    return output;
  };
  await run('head -c 56M /dev/zero > "$KVCTL_HOME/ballast"');
  const port = await freePorts(3);
  await kvctl(`up --followers 2 --quorum 1 --delay 0 --port ${port}`);

  const value = 'x'.repeat(200_000);
  const acknowledged: string[] = [];
  /** Writes until the answer is one of these errors. `put` throws if there is no answer in time. */
  const writeUntil = async (errors: RegExp, query: string) => {
    for (;;) {
      const key = `k${acknowledged.length}`;
      const { status, text } = await put(port, `/kv/${key}${query}`, JSON.stringify({ value }));
      if (status === 200) acknowledged.push(key);
      else if (errors.test(text)) return;
    }
  };
  await writeUntil(/quorum_not_met|deposed|storage_failed/, '');
  expect(await kvctl('status')).toMatch(/ failed .*`kvctl restart n/s);
  // Without the followers, the leader goes on until it has no room itself, which may have come first.
  await run(`"${NODE}" "${KVCTL}" quorum 0 --force`);
  await writeUntil(/storage_failed/, '');
  expect(await kvctl('status')).toMatch(/\nn1 [^\n]* failed .*`kvctl restart n1/s);

  await run('rm "$KVCTL_HOME/ballast"');
  await kvctl('restart');
  expect(await kvctl('status')).not.toMatch(/failed|down/);
  for (const key of acknowledged) expect(expectOk<{ value: string }>(await call(port, { path: `/kv/${key}` })).value).toBe(value);
  expectOk(await put(port, '/kv/after', JSON.stringify({ value: 1 })));
});

test('a node of a database keeps its data while there is no room to set them aside', async (context) => {
  requireNamespaces(context);
  requireEngine(context, 'redis');
  const home = new Home();
  onTestFinished(() => home[Symbol.dispose]());
  const run = shellOnDisk(home, 20 * 2 ** 20);
  const kvctl = `"${NODE}" "${KVCTL}"`;
  const must = async (line: string): Promise<string> => {
    const { exitCode, output } = await run(line);
    expect(exitCode, output).toBe(0);
    return output;
  };
  const onN1 = 'redis-cli --no-auth-warning -u "$N1_DATABASE_URL"';
  await must('head -c 12M /dev/zero > "$KVCTL_HOME/ballast"');
  await must(`${kvctl} up --engine redis --followers 1 --quorum 0 --delay 0 --port ${await freePorts(12)}`);
  await must(`eval "$(${kvctl} env)" && ${kvctl} partition n2 && head -c 5000000 /dev/zero | ${onN1} -x set large`);
  await must(`${kvctl} promote n2 --force && ${kvctl} heal`);
  await expect.poll(() => must(`${kvctl} status`)).toMatch(/the disk is too full.*make room/);
  expect(await must(`${onN1} strlen large`)).toBe('5000000\n');

  await must('rm "$KVCTL_HOME/ballast"');
  await expect.poll(() => must(`${kvctl} status`)).toContain('n1.replaced.1 (5.0 MB)');
  await must(`${kvctl} parity --wait 30s`);
});
