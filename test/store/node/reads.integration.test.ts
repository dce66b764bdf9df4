/** Reads that wait: for a version, for a majority, and for a client that leaves. plays/reads.txt has the usual ones. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { ReadResponse, WriteResponse } from '../../../src/store/api/api.ts';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { until } from '../../cluster/sandbox.ts';
import { expectError, expectOk } from '../../support/expect-error.ts';
import { startHere } from '../../support/nodes-here.ts';
import { call, JSON_BODY, put, RawConnection, requestText } from '../../support/raw-http.ts';
import type { RealCluster } from '../../support/real-node.ts';

const SLOW_MS = 400;

let cluster: RealCluster;
beforeAll(async () => {
  cluster = await startHere({ followers: 2, quorum: 1, environment: { DELAY: `n2=0,n3=${SLOW_MS}`, QUORUM_TIMEOUT_MS: '1500' } });
});
afterAll(() => cluster[Symbol.asyncDispose]());

const [LEADER, SLOW] = [0, 2] as const;
const read = (node: number, path: string) => call(cluster.nodes[node]?.port ?? 0, { path });
const write = async (key: string, value: unknown, query = '') =>
  expectOk<WriteResponse>(await put(cluster.leader.port, `/kv/${key}${query}`, JSON.stringify({ value }))).version;

/** Cuts these followers off from the leader, or ends that. */
const cut = async (is_partitioned: boolean, ...followers: readonly string[]) => {
  const body = JSON.stringify({ nodes: Object.fromEntries(followers.map((node) => [node, { is_partitioned }])) });
  const headers = { ...JSON_BODY, authorization: `Bearer ${cluster.token}` };
  expectOk(await call(cluster.leader.port, { method: 'POST', path: '/admin/network', body, headers }));
};

test('a write whose client is gone goes on: it is committed, and everywhere (failure 44)', async () => {
  const client = new RawConnection(cluster.leader.port);
  // The write needs a follower that is cut off, so it is still unanswered when the client leaves.
  await cut(true, 'n3');
  client.send(requestText('PUT', '/kv/left?quorum=2&timeout_ms=600000', '{"value":"alone"}'));
  const isThere = (path: string) => async () => (await read(LEADER, path)).status === 200;
  await until('the leader has it', isThere('/kv/left?read=local'));
  expectError(await read(LEADER, '/kv/left'), 'key_not_found');
  client.close();
  await cluster.leader.reaches('has no client that waits', ({ waiting_writes }) => waiting_writes === 0);
  await cut(false, 'n3');
  await until('it is committed', isThere('/kv/left'));
  expect(expectOk<ReadResponse>(await read(SLOW, '/kv/left'))).toMatchObject({ value: 'alone', node: 'n3' });
  expect(client.answers).toEqual([]);
});

test('reads wait no longer than their client, whatever time they asked for (failure 66)', async () => {
  const client = new RawConnection(cluster.leader.port);
  const patient = requestText('GET', '/kv/never?min_version=9.9&timeout_ms=600000');
  client.send(patient.repeat(999));
  const oneMore = () => read(LEADER, '/kv/never?min_version=9.9&timeout_ms=1');
  await until('a thousand wait, and no more may', async () => {
    client.send(patient);
    return (await oneMore()).status === 429;
  });
  client.close();
  await until('no request waits', async () => (await oneMore()).status === 503);
  expectError(await oneMore(), 'not_caught_up');
  expect(client.answers).toEqual([]);
});

test('the command line waits, too', async () => {
  using home = new Home();
  const token = await write('cli', 'hello');
  const env = { KVCTL_LEADER: cluster.leader.url };
  const ran = await runHere(home, ['get', 'cli', '--node', 'n3', '--min-version', token], { env });
  expect(ran).toMatchObject({ exitCode: 0, stdout: 'hello\n' });
  const late = await runHere(home, ['get', 'cli', '--node', 'n3', '--min-version', '1.999999', '--timeout', '1s'], { env });
  expect(late).toMatchObject({ exitCode: 1, stderr: expect.stringMatching(/expected n3 to hold version 1.999999 within \d+ ms/) });
  const wrong = await runHere(home, ['get', 'cli', '--min-version', 'new'], { env });
  expect(wrong).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('expected a version like 1.42') });
});

test('a linearizable read is refused when no majority confirms the leader', async () => {
  await write('sure', 1);
  await cut(true, 'n2', 'n3');
  const error = expectError(await read(LEADER, '/kv/sure?read=linearizable'), 'not_caught_up');
  expect(error.detail).toEqual({ missing: 1 });
  // Only the linearizable read fails. A committed one still works.
  expectOk(await read(LEADER, '/kv/sure'));
  await cut(false, 'n2', 'n3');
  await cluster.isReady();
  expectOk(await read(LEADER, '/kv/sure?read=linearizable'));
});
