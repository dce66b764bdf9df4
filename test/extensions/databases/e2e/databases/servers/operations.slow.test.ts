/** The operations of a database's gateway. */
import { expect, test } from 'vitest';
import type { ChangeName } from '../../../../../store/api/variations.ts';
import { call } from '../../../../../support/raw-http.ts';
import { requireEngine } from '../../../../../support/require.ts';
import { GATEWAY_TOKEN, startBehindGateway } from '../../../gateway-fixture.ts';
import {
  CHANGES,
  expectLimitsOnValues,
  expectNothingDropped,
  expectOneWinner,
  expectReadsToReport,
  senderFor,
} from '../../../operation-checks.ts';

const ONLY_NODE: readonly ChangeName[] = ['freezeNetwork', 'markRollbacksSeen', 'setCompiler', 'setFaults'];

test('a gateway drops no part of a request', async (context) => {
  requireEngine(context, 'redis');
  const send = senderFor(await startBehindGateway('redis'), GATEWAY_TOKEN);
  for (const name of CHANGES.filter((each) => !ONLY_NODE.includes(each))) await expectNothingDropped(send, name);
  await expectReadsToReport(send);
});

test('a gateway has the same limits', async (context) => {
  requireEngine(context, 'redis');
  await expectLimitsOnValues(senderFor(await startBehindGateway('redis'), GATEWAY_TOKEN));
});

test('a foreign web page cannot release held writes', async (context) => {
  requireEngine(context, 'redis');
  const cluster = await startBehindGateway('redis');
  const send = senderFor(cluster, GATEWAY_TOKEN);
  const catchUp = async (headers: object): Promise<number> => (await send('POST', '/catch-up', '{}', headers)).status;
  expect(await send('POST', '/admin/hold', '{}')).toMatchObject({ status: 200 });
  expect(await send('PUT', '/kv/held?quorum=0', '{"value":1}')).toMatchObject({ status: 200 });
  for (const origin of ['http://other.example', 'http://localhost.other.example', 'null'])
    expect(await catchUp({ authorization: '', origin })).toBe(401);
  expect(await call(cluster.nodes[1]?.port as number, { path: '/kv/held' })).toMatchObject({ status: 404 });
  expect(await catchUp({ authorization: '' })).toBe(200);
  expect(await catchUp({ authorization: '', origin: cluster.nodes[0]?.url })).toBe(200);
  expect(await catchUp({ origin: 'http://other.example' })).toBe(200);
});

test('a hold that fails does not end an overlapping hold', async (context) => {
  requireEngine(context, 'redis');
  const cluster = await startBehindGateway('redis');
  const send = senderFor(cluster, GATEWAY_TOKEN);
  const isHeld = async () => JSON.parse((await send('GET', '/status')).text).is_held === true;
  const [first, second] = [cluster.gateway.turnHoldOn(), cluster.gateway.turnHoldOn()];
  first('failed');
  expect(await isHeld()).toBe(true);
  second('failed');
  expect(await isHeld()).toBe(false);
  const slow = cluster.gateway.turnHoldOn();
  expect(await send('POST', '/admin/hold?timeout_ms=60000', '{}')).toMatchObject({ status: 200 });
  slow('failed');
  expect(await isHeld()).toBe(true);
});

test('the catch-ups of many parallel tests all succeed', async (context) => {
  requireEngine(context, 'redis');
  const send = senderFor(await startBehindGateway('redis'), GATEWAY_TOKEN);
  const responses = await Promise.all(Array.from({ length: 60 }, () => send('POST', '/catch-up?timeout_ms=60000')));
  expect(responses.filter(({ status }) => status !== 200).map(({ text }) => text)).toEqual([]);
});

test('of concurrent writes that expect the same version, one succeeds on etcd', async (context) => {
  requireEngine(context, 'etcd');
  await expectOneWinner(senderFor(await startBehindGateway('etcd'), GATEWAY_TOKEN));
});

test('a value that an application wrote to Redis has no entity tag, even if kvctl wrote the key before', async (context) => {
  requireEngine(context, 'redis');
  const cluster = await startBehindGateway('redis');
  const send = senderFor(cluster, GATEWAY_TOKEN);
  const { version } = JSON.parse((await send('PUT', '/kv/old', '{"value":1}')).text);
  expect((await send('GET', '/kv/old')).headers.etag).toBe(`"${version}"`);
  for (const key of ['old', 'new']) {
    await cluster.send('n1', `SET ${key} 2`);
    const { status, headers } = await send('GET', `/kv/${key}`);
    expect([status, headers.etag]).toEqual([200, undefined]);
  }
});
