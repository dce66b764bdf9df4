/** Recognising the APIs of different stores, as submissions have them, by requests alone. */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from 'vitest';
import { describeMapping, recogniseApi } from '../../src/labs/recognise-api.ts';
import { member, read, type Store, startStore, write } from './small-store.ts';

test.each<[string, string, unknown, Store]>([
  [
    'by body and query',
    'POST /write and GET /read?key={key}',
    { value: '{value}' },
    ({ call, query, body }, data) => {
      if (call === 'POST /write') return write(data, member(body, 'key'), member(body, 'value'));
      return call === 'GET /read' ? read(data, query.get('key'), (value) => ({ key: query.get('key'), value })) : [404];
    },
  ],
  [
    'with the value one level deeper, and other names in the body',
    'POST /set and GET /get/{key}',
    { data: { value: '{value}' } },
    ({ call, name, body }, data) => {
      if (call === 'POST /set') return write(data, member(body, 'k'), member(body, 'v'), [201]);
      return call.startsWith('GET /get/') ? read(data, name, (value) => ({ data: { version: 3, value } })) : [404];
    },
  ],
  [
    'with a bare text, and 500 for every write',
    'PUT /kv/{key} and GET /kv/{key}',
    '{value}',
    ({ call, name, body }, data) => {
      if (call.startsWith('PUT /kv/')) return write(data, name, member(body, 'value'), [500, 'Internal Server Error']);
      return call.startsWith('GET /kv/') ? read(data, name, (value) => value) : [404];
    },
  ],
  [
    'by the query, and without a read of one key',
    'POST /api/write?key={key}&value={value} and GET /api/data?key={key}',
    { '{key}': { value: '{value}' } },
    ({ call, query }, data) => {
      if (call === 'POST /api/write') return write(data, query.get('key'), query.get('value') ?? undefined);
      return call === 'GET /api/data' ? [200, Object.fromEntries([...data].map(([key, value]) => [key, { value }]))] : [404];
    },
  ],
  [
    'by any path',
    'PUT /write/{key} and GET /write/{key}',
    { value: '{value}' },
    ({ call, body }, data) => {
      const [method, path = ''] = call.split(' ');
      return method === 'PUT' ? write(data, path, member(body, 'value') ?? body) : read(data, path, (value) => ({ value }));
    },
  ],
  [
    'by the second segment of any path, if it ends over a write without a body,',
    'PUT /write/{key} and GET /write/{key}',
    { value: '{value}' },
    ({ call, body }, data) => {
      const [method, path = ''] = call.split(' ');
      const key = path.split('/')[2] ?? 'undefined';
      if (method === 'PUT' && body === '') data.set('it has ended', true);
      if (data.has('it has ended') || !['GET', 'PUT'].includes(method ?? '')) return [404];
      return method === 'PUT' ? write(data, key, member(body, 'value')) : read(data, key, (value) => ({ value }));
    },
  ],
])('a store that is called %s is recognised', async (_what, title, place, store) => {
  const leader = await startStore(store);
  const mapping = await recogniseApi(leader, [leader], new AbortController().signal);
  expect(describeMapping(mapping)).toBe(title);
  expect(mapping.read.ok.body).toEqual(place);
});

test('what comes closest is told where nothing fits', async () => {
  const leader = await startStore(({ call }) => (call === 'POST /set' ? [400, { error: 'expected a colour' }] : [404]));
  await expect(recogniseApi(leader, [], new AbortController().signal)).rejects.toMatchObject({
    code: 'usage',
    message: expect.stringMatching(/the closest was POST \/set, which answered 400: .*expected a colour.*--mapping/),
  });
});

test('a server that answers everything with success is not searched without end', async () => {
  const leader = await startStore(() => [200, 'Welcome']);
  const search = recogniseApi(leader, [], new AbortController().signal, 2_000);
  await expect(search).rejects.toMatchObject({ code: 'usage', message: expect.stringContaining('answered 200: Welcome') });
});

test('a server that resets every request with a body is called without one', async ({ onTestFinished }) => {
  const data = new Map<string, string>();
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://store');
    const key = searchParams.get('key') ?? '';
    if (Number(request.headers['content-length']) > 0) return void request.socket.resetAndDestroy();
    if (request.method === 'POST' && pathname === '/write')
      return void response.end(`stored ${data.set(key, searchParams.get('value') ?? '').size}`);
    response.writeHead(data.has(key) && pathname === '/read' ? 200 : 404).end(data.get(key));
  });
  onTestFinished(() => void server.close().closeAllConnections());
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const leader = { name: 'leader', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const mapping = await recogniseApi(leader, [leader], new AbortController().signal);
  expect(describeMapping(mapping)).toBe('POST /write?key={key}&value={value} and GET /read?key={key}');
});
