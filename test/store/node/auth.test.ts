/** What a node concludes from the headers and the socket of a request. plays/paths.txt has the messages. */
import type { IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import { withAddress } from '../../../src/store/node/addressed.ts';
import { authorizer, refuseForeignPost } from '../../../src/store/node/auth.ts';
import { voteRequest } from '../api/replicate-request.ts';

test('only the token itself opens, and none is asked for where there is none', () => {
  const ask = (token: string | null, authorization?: string) => () => authorizer(token)({ headers: { authorization } } as IncomingMessage);
  const others = ['', 'hors', 'horsex', 'xhorse', 'HORSE', ' horse', 'horse ', 'horse, Bearer horse', 'x'.repeat(100_000), 'ÿÿÿ'];
  for (const wrong of [undefined, '', 'Bearer', 'horse', 'Basic horse', ...others.map((other) => `Bearer ${other}`)])
    expect(ask('horse', wrong), wrong).toThrow(expect.objectContaining({ code: 'unauthorized' }));
  expect(ask('horse', 'Bearer horse')).not.toThrow();
  expect(ask(null)).not.toThrow();
});

test('a page may POST without the token only from loopback, or from the address of the node', () => {
  const postFrom = (origin: string) => () =>
    refuseForeignPost({ method: 'POST', headers: { origin, host: 'n1:8000' } } as IncomingMessage, authorizer('horse'));
  for (const origin of ['http://localhost:3000', 'https://localhost', 'http://127.0.0.1:5173', 'http://[::1]:3000', 'http://n1:8000'])
    expect(postFrom(origin), origin).not.toThrow();
  for (const origin of ['http://other.example', 'http://localhost.other.example', 'http://127.0.0.1.other.example', 'http://n1', 'null'])
    expect(postFrom(origin), origin).toThrow(expect.objectContaining({ code: 'unauthorized' }));
});

test('the command in the error does not repeat a host name that a shell would interpret', () => {
  const request = { url: '/admin/quorum', method: 'GET', headers: { host: 'a;b' }, socket: { localPort: 9000 } } as IncomingMessage;
  expect(() => authorizer('horse')(request)).toThrow(/curl -H @- http:\/\/127.0.0.1:9000\/admin\/quorum$/);
});

test.each([
  ['http://0.0.0.0:5000', '172.18.0.2', 'http://172.18.0.2:5000'],
  ['http://0.0.0.0:5000', '::ffff:172.18.0.2', 'http://172.18.0.2:5000'],
  ['http://0.0.0.0', '172.18.0.2', 'http://172.18.0.2'],
  ['http://[::]:5000', 'fd00::2', 'http://[fd00::2]:5000'],
  ['http://0.0.0.0:5000', 'fe80::1%eth0', 'http://[fe80::1]:5000'],
  ['http://leader:5000', '172.18.0.2', 'http://leader:5000'],
  ['http://0.0.0.0.example:5000', '172.18.0.2', 'http://0.0.0.0.example:5000'],
  ['http://0.0.0.0:5000', undefined, 'http://0.0.0.0:5000'],
])('a leader that listens on every interface and says %s from %s is at %s', (url, address, found) => {
  const other = { id: 'n2', url: 'http://0.0.0.0:5001' };
  const request = { socket: { remoteAddress: address } } as IncomingMessage;
  expect(withAddress(voteRequest({ members: [other, { id: 'n1', url }] }), request).members).toEqual([other, { id: 'n1', url: found }]);
});
