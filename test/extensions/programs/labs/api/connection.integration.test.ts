// Tests what becomes of the responses of hand-written servers.
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { send } from '../../../../../src/extensions/programs/labs/api/connection.ts';

test.each([
  ['a line end after the body', 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}\r\n', 200, '{}'],
  ['a length that counts characters', 'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n["é"]', 200, '["é"'],
  ['a body with the status 204', 'HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\n{}', 204, ''],
  ['a body that ends early', 'HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n{}', null, expect.any(String)],
])('a response keeps its status if it is complete: %s', async (_name, response, status, answer) => {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () => socket.end(response))).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const node = { name: 'leader', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const exchange = await send(node, { method: 'DELETE', target: '/a', body: null }, 60_000, new AbortController().signal);
  expect(exchange).toMatchObject({ status, answer });
});

test('a redirect does not extend the time limit of a request', async () => {
  const limitMs = 500;
  const server = createServer((socket) =>
    socket
      .on('error', () => {})
      .once('data', (request) => {
        const head = request.includes('GET /a ') ? '308 Permanent Redirect\r\nLocation: /a/' : '200 OK';
        setTimeout(() => socket.end(`HTTP/1.1 ${head}\r\nContent-Length: 0\r\n\r\n`), 0.7 * limitMs);
      }),
  ).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const node = { name: 'leader', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  const exchange = await send(node, { method: 'GET', target: '/a', body: null }, limitMs, new AbortController().signal);
  expect(exchange).toMatchObject({ status: null, answer: expect.stringMatching(/time/i) });
});
