import { expect, onTestFinished, test } from 'vitest';
import { durationIn, LoadConnection } from '../../../src/store/client/load-client.ts';
import { answerJson, type Script, scriptedPeer } from './scripted-peer.ts';

async function connect(script: Script, timeoutMs = 2_000) {
  const peer = await scriptedPeer(script);
  const connection = new LoadConnection(peer.url, timeoutMs);
  onTestFinished(() => connection.close().then(peer.close));
  return { peer, connection };
}

const written = { key: 'k', value: 'é', version: '1.7', follower_acks: 3, required: 3, quorum_met: true, node: 'n1' };

test.each([
  [503, { error: 'quorum_not_met', message: 'm', definite: false, detail: {} }, { ok: false, error: 'quorum_not_met' }],
  [404, { error: 'key_not_found', message: 'm', definite: true, detail: {} }, { ok: true, error: null }],
  [404, { error: 'not_found', message: 'm', definite: true, detail: {} }, { ok: false, error: 'not_found' }],
  [502, 'bad gateway', { ok: false, error: 'http_502' }],
  [200, 'no object', { ok: false, error: 'http_200' }],
])('status %i with %j counts as %j', async (status, body, expected) => {
  const { connection } = await connect((_request, response) => answerJson(response, status, body));
  expect(await connection.send('GET', '/kv/k', null)).toMatchObject({ status, ...expected });
});

test('a connection that breaks gives unanswered requests, is opened again for the next, and sends nothing twice', async () => {
  let asked = 0;
  const { peer, connection } = await connect((_request, response) => {
    asked += 1;
    if (asked === 2) response.destroy();
    else answerJson(response, 200, written);
  });
  const answers = [];
  for (let i = 0; i < 3; i++) answers.push(await connection.send('PUT', `/kv/${i}`, '{"value":1}'));
  expect(answers.map((answer) => [answer.ok, answer.status, answer.error])).toEqual([
    [true, 200, null],
    [false, 0, 'unreachable'],
    [true, 200, null],
  ]);
  expect(peer.seen.map((request) => request.target)).toEqual(['/kv/0', '/kv/1', '/kv/2']);
});

test('a closed port and a silent server are unanswered requests', async () => {
  const { peer, connection: late } = await connect(() => undefined, 100);
  expect(await late.send('PUT', '/kv/k', '{"value":1}')).toMatchObject({ ok: false, status: 0, error: 'unreachable' });
  await peer.close();
  expect(await late.send('PUT', '/kv/k', '{"value":1}')).toMatchObject({ ok: false, status: 0, error: 'unreachable' });
});

test('an answer without end is cut off, and the request counts as unanswered (failure 74)', async () => {
  const { connection } = await connect((_request, response) => {
    const more = () => void response.write(Buffer.alloc(1 << 20), (error) => !error && !response.destroyed && more());
    more();
  });
  expect(await connection.send('PUT', '/kv/k', '{"value":1}')).toMatchObject({ ok: false, error: 'unreachable' });
});

test.each([
  ['store;dur=1.5', 'store', 1.5],
  ['datastore;dur=9, store;dur=2', 'store', null],
  ['store;dur=1,floor;dur=0', 'floor', 0],
  ['store;dur=', 'store', null],
  ['', 'store', null],
])('in %j the metric %s lasts %j', (header, metric, expected) => {
  expect(durationIn(header, metric)).toBe(expected);
});
