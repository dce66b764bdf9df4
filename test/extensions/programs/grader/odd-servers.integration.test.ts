/** Correct servers whose HTTP API has an oddity get the grades of a correct server. What cannot be observed is not tested. */
import { expect, test } from 'vitest';
import { learnCalls } from '../../../../src/extensions/programs/labs/api/resolve-mapping.ts';
import { type Answer, member, read, type Store, startStore, stopClock, usual, write } from '../labs/small-store.ts';
import { grade } from './grade.ts';

/** Followers that refuse writes, and answer everything else in this way. */
const answering = (answer: Answer): Store => {
  return ({ call }) => (call === 'POST /write' ? [403] : answer);
};
const atOwnPath: Store = (request, data) => {
  if (request.call === 'GET /get') return read(data, request.query.get('key'), String);
  return [request.call === 'POST /write' ? 403 : 404];
};
const referring: Store = ({ call }) => (call === 'GET /read' ? [404, 'ask the leader'] : [405]);
const unread = (why: string) =>
  `unknown: The leader returns the values it stored. Not tested: the followers have no read endpoint that kvctl can use (f1 answers ${why}). What they store cannot be observed.`;

test.for<readonly [what: string, follower: Store, roundTrip: string]>([
  ['have no read', answering([404, 'no such path']), unread('404 to GET /read, as to a path that does not exist')],
  ['refuse reads', answering([403]), unread('403 to GET /read')],
  [
    'refer to the leader',
    referring,
    unread('404 to GET /read with "ask the leader", and the leader answers otherwise for a key without a value'),
  ],
  ['have another read', atOwnPath, 'pass: 5 keys, each written twice, read back from the leader at once and from every follower soon.'],
])('followers that %s fail nothing', async ([, follower, roundTrip]) => {
  stopClock();
  const data = new Map<string, unknown>();
  const nodes = { leader: await startStore(usual, { data }), followers: [await startStore(follower, { name: 'f1', data })] };
  const calls = await learnCalls(nodes, { timeout: 20_000 }, [], new AbortController().signal);
  const target = { ...nodes, ...calls, quorum: null, delay: null, isDurable: false, timeoutMs: 20_000 };
  const [leaderOnly, found] = await grade(target, null, ['leader-only', 'round-trip']);
  expect([leaderOnly?.verdict, `${found?.verdict}: ${found?.why}`]).toEqual(['pass', roundTrip]);
});

test.for<readonly [what: string, verdict: string, stored: (body: unknown) => unknown]>([
  ['the whole body', 'pass', (body) => body],
  ['a default for a missing value', 'fail', (body) => ({ value: member(body, 'value') ?? '' })],
])('a store that keeps %s gets "%s" for odd bodies', async ([, verdict, stored]) => {
  stopClock();
  const leader = await startStore(({ call, name, body }, data) => {
    if (call.startsWith('PUT /kv/')) return typeof body === 'string' ? [400] : write(data, name, stored(body));
    return call.startsWith('GET /kv/') ? read(data, name, (document) => ({ document })) : [404];
  });
  const calls = await learnCalls({ leader, followers: [] }, { timeout: 20_000 }, [], new AbortController().signal);
  const [found] = await grade({ leader, ...calls, quorum: null, delay: null, isDurable: false, timeoutMs: 20_000 }, null, ['odd-bodies']);
  expect(found?.verdict).toBe(verdict);
});
