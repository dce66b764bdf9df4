/** Koa middleware in front of a node's own, and the order of writes that take different ways through the application. */
import type { Middleware } from 'koa';
import { expect, onTestFinished, test } from 'vitest';
import { DIALECT_HEADER, NATIVE } from '../../../src/store/api/dialect-header.ts';
import { startHere } from '../../support/nodes-here.ts';
import { call, JSON_BODY, put, RawConnection, requestText } from '../../support/raw-http.ts';

const OWN_API = { [DIALECT_HEADER]: NATIVE };

test('a middleware in front sees every request of a client, and the status of its response', async () => {
  const seen: string[] = [];
  const record: Middleware = async (context, next) => {
    context.set('x-seen', 'yes');
    await next();
    if (context.url.includes('city') || context.method === 'POST') seen.push(`${context.method} ${context.url} ${context.status}`);
  };
  await using cluster = await startHere({ followers: 0, environment: { DIALECT: 'lab-1' } }, [record]);
  const { port } = cluster.leader;
  const responses = [
    await put(port, '/kv/city', '{"value":"Orhei"}'),
    await put(port, '/kv/city', '{"value":"Cahul"}', { 'if-match': '"1.1"' }),
    await put(port, '/kv/city', '{"value":"Soroca"}', { 'if-match': '"1.1"' }),
    await call(port, { path: '/kv/city' }),
    await call(port, { method: 'POST', path: '/write', headers: JSON_BODY, body: '{"key":"city","value":"Ungheni"}' }),
    await call(port, { path: '/read?key=city' }),
    await call(port, { method: 'DELETE', path: '/kv/city' }),
    await call(port, { path: '/kv/city' }),
  ];
  expect(seen).toEqual([
    'PUT /kv/city 200',
    'PUT /kv/city 200',
    'PUT /kv/city 412',
    'GET /kv/city 200',
    'POST /write 200',
    'GET /read?key=city 200',
    'DELETE /kv/city 200',
    'GET /kv/city 404',
  ]);
  expect(responses.map(({ headers }) => headers['x-seen'])).toEqual(responses.map(() => 'yes'));
});

test('a middleware in front can refuse a write', async () => {
  const readOnly: Middleware = (context, next) => (context.method === 'PUT' ? context.throw(403) : next());
  await using cluster = await startHere({ followers: 0 }, [readOnly]);
  expect(await put(cluster.leader.port, '/kv/a', '{"value":1}')).toMatchObject({ status: 403 });
  expect(await call(cluster.leader.port, { path: '/kv/a' })).toMatchObject({ status: 404 });
});

test("pipelined writes keep their order if a middleware delays some, and if they alternate between a lab's API and kvctl's", async () => {
  const delayOwnApi: Middleware = async (context, next) => {
    if (context.query['quorum'] !== undefined) await new Promise(setImmediate);
    await next();
  };
  await using cluster = await startHere({ followers: 0, environment: { DIALECT: 'lab-2' } }, [delayOwnApi]);
  const ways = [
    ['/kv/a?quorum=0', OWN_API],
    ['/kv/a', {}],
    ['/kv/a', OWN_API],
    ['/kv/a', {}],
    ['/kv/a', {}],
    ['/kv/a', OWN_API],
  ] as const;
  const connection = new RawConnection(cluster.leader.port);
  onTestFinished(() => connection.close());
  connection.send(ways.map(([path, headers], index) => requestText('PUT', path, `{"value":"${index}"}`, headers)).join(''));
  const responses = await connection.first(ways.length);
  // The responses of lab 2 have no version.
  expect(responses.map(({ text }) => JSON.parse(text).version ?? null)).toEqual(['1.1', null, '1.3', null, null, '1.6']);
});
