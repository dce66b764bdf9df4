/** Koa middleware in front of a node's own, and the order of writes that take different ways through the application. */
import { once } from 'node:events';
import type { Middleware } from 'koa';
import { expect, onTestFinished, test } from 'vitest';
import { DIALECT_HEADER, NATIVE } from '../../../src/store/api/dialect-header.ts';
import { INTERNAL_PATHS } from '../../../src/store/api/internal.ts';
import { startHere } from '../../support/nodes-here.ts';
import { call, JSON_BODY, put, RawConnection, requestText } from '../../support/raw-http.ts';
import { TOKEN } from '../../support/real-node.ts';

const OWN_API = { [DIALECT_HEADER]: NATIVE };
const AS_NODE = { authorization: `Bearer ${TOKEN}` };
const WATCHED = 'x-watched';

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

const WRITE = requestText('PUT', '/kv/a', '{"value":1}');

test.for([
  { what: 'before the body of a write', text: WRITE.slice(0, WRITE.indexOf('{')) },
  { what: 'within the body of a write', text: WRITE.slice(0, -1) },
  { what: 'before the middleware passes a write on', text: WRITE, isDelayed: true },
  { what: "within the body of a lab's write", text: requestText('POST', '/write', '{"key":"a","value":"1"}').slice(0, -1) },
  { what: 'within an unused body', text: requestText('DELETE', '/kv/a', '{}').slice(0, -1) },
  { what: 'within the body of a replication request', text: requestText('POST', INTERNAL_PATHS.replicate, '{}', AS_NODE).slice(0, -1) },
  { what: "within the body of an administrator's request", text: requestText('POST', '/admin/quorum', '{}', AS_NODE).slice(0, -1) },
  { what: 'while a read waits for a version', text: requestText('GET', '/kv/a?min_version=1.9&timeout_ms=60000') },
])('a middleware ends if the client disconnects $what, and nothing is written', async ({ text, isDelayed = false }) => {
  const watched = watchedRequest(isDelayed);
  await using cluster = await startHere({ followers: 0, environment: { DIALECT: 'lab-1' } }, [watched.middleware]);
  const connection = new RawConnection(cluster.leader.port).send(text.replace('\r\n', `\r\n${WATCHED}: yes\r\n`));
  await watched.began;
  connection.socket.resetAndDestroy();
  expect(await watched.ended).toEqual({ wasAnswered: false });
  expect(await call(cluster.leader.port, { path: '/kv/a' })).toMatchObject({ status: 404 });
});

test('a middleware ends if the client disconnects while a write waits for its quorum, and the write is no failure', async () => {
  const watched = watchedRequest(false);
  await using nodes = await startHere({ followers: 1, quorum: 1, environment: { DELAY: '60000' } }, [watched.middleware]);
  const { port } = nodes.leader;
  const connection = new RawConnection(port).send(requestText('PUT', '/kv/a?timeout_ms=60000', '{"value":1}', { [WATCHED]: 'yes' }));
  const readStored = () => call(port, { path: '/kv/a?read=local&min_version=1.1' });
  expect(await readStored()).toMatchObject({ status: 200 });
  connection.close();
  expect(await watched.ended).toEqual({ wasAnswered: false });
  expect(await readStored()).toMatchObject({ status: 200 });
  expect((await call(port, { path: '/metrics' })).text).not.toMatch(/^kvctl_writes_total.* [1-9]/m);
});

/** Watches the request with the header WATCHED. With `isDelayed`, the middleware passes it on only after its client has gone. */
function watchedRequest(isDelayed: boolean): { middleware: Middleware; began: Promise<void>; ended: Promise<{ wasAnswered: boolean }> } {
  const [began, ended] = [Promise.withResolvers<void>(), Promise.withResolvers<{ wasAnswered: boolean }>()];
  const middleware: Middleware = async (context, next) => {
    if (context.get(WATCHED) === '') return next();
    began.resolve();
    if (isDelayed) await once(context.res, 'close');
    await next();
    ended.resolve({ wasAnswered: context.res.writableFinished });
  };
  return { middleware, began: began.promise, ended: ended.promise };
}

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
