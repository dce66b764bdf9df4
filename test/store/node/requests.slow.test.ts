/**
 * Requests that no play can show (plays.test.ts): bytes, connections, large bodies, and requests that come late or not to their end. Nothing normalises or
 * repairs what is sent. test/e2e/processes/bad-input-fuzz.slow.test.ts has random requests.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { ApiErrorCode } from '../../../src/lib/errors.ts';
import type { ReadResponse, WriteResponse } from '../../../src/store/api/api.ts';
import { encodeRequest, INTERNAL_PATHS } from '../../../src/store/api/internal.ts';
import type { ReplicateRequest, VoteRequest } from '../../../src/store/core/message.ts';
import { until } from '../../cluster/sandbox.ts';
import { expectError, expectOk, expectRefusal } from '../../support/expect-error.ts';
import { startHere, startNodeHere } from '../../support/nodes-here.ts';
import { type Answer, call, JSON_BODY, put, RawConnection, requestText } from '../../support/raw-http.ts';
import { RealCluster, TOKEN } from '../../support/real-node.ts';
import { replicateRequest, voteRequest } from '../api/replicate-request.ts';

const MIB = 1024 * 1024;
const ADMIN = { ...JSON_BODY, authorization: `Bearer ${TOKEN}` };

let cluster: RealCluster;
let port: number;
beforeAll(async () => {
  cluster = await startHere({ followers: 1 });
  port = cluster.leader.port;
});
afterAll(() => cluster[Symbol.asyncDispose]());

const get = (path: string, at = port) => call(at, { path });
const admin = (path: string, body: string) => call(port, { method: 'POST', path, body, headers: ADMIN });
/** Cuts the follower off, so that no write reaches a quorum, or connects it again. */
const partition = async (isPartitioned: boolean) =>
  expectOk(await admin('/admin/network', JSON.stringify({ nodes: { n2: { is_partitioned: isPartitioned } } })));

/** Runs `use` with one connection, which is closed afterwards. */
async function connected<T>(use: (connection: RawConnection) => Promise<T>): Promise<T> {
  const connection = new RawConnection(port);
  try {
    return await use(connection);
  } finally {
    connection.close();
  }
}

/** Sends the bytes, and returns all responses until the node ends the connection. */
const answersTo = (bytes: string | Buffer) =>
  connected(async (connection) => {
    const answers = await connection.send(bytes).toEnd();
    expect(connection.rest).toBe('');
    return answers;
  });

/** Waits until the watermark of every follower has reached the leader's head. */
const settled = () =>
  cluster.leader.reaches('has every follower level', ({ head, replicas }) => replicas.every(({ watermark }) => watermark === head));

/** Returns the lines of a node's dump. */
const dumped = async (at: number) => (await get('/dump', at)).text.split('\n').slice(1, -1);

describe('data', () => {
  test('has a key of its own for each path: __proto__, dots, slashes, escapes, capitals and forms of Unicode (failures 49, 50, 51)', async () => {
    const raw = '__proto__ constructor a%2Fb a%252Fb %2525 . .. a/../b x x/ x// / %00 %20 a+b caf%C3%A9 cafe%CC%81 K k %E2%84%AA'.split(
      ' ',
    );
    for (const [index, path] of raw.entries()) {
      const written = expectOk<WriteResponse>(await put(port, `/kv/${path}`, `{"value":${index}}`));
      expect(written).toMatchObject({ key: decodeURIComponent(path), value: index });
    }
    for (const [index, path] of raw.entries()) expect(expectOk<ReadResponse>(await get(`/kv/${path}`)).value).toBe(index);
    await settled();
    const lines = await dumped(port);
    expect(lines).toHaveLength(raw.length);
    expect(await dumped(cluster.follower().port)).toEqual(lines);
    for (const path of raw) expect(expectOk(await call(port, { method: 'DELETE', path: `/kv/${path}` }))).toMatchObject({ existed: true });
  });

  test('comes back from every node as the text that it was (failure 52)', async () => {
    const text = '[null,false,-1.5e-7,1.7976931348623157e+308,"","\\u0000\\"\\\\","\\ud800","🦑\u2028",[],{"__proto__":{"a":1},"":{}}]';
    expect((await put(port, '/kv/value', `{"value":${text}}`)).text).toContain(`"value":${text},"version"`);
    await settled();
    for (const node of cluster.nodes) {
      expect((await get('/kv/value?read=local', node.port)).text).toContain(`"key":"value","value":${text},"version"`);
      expect(await dumped(node.port)).toEqual([expect.stringContaining(`,"value":${text},`)]);
    }
  });

  test('has up to 1 MiB for each value (failure 53)', async () => {
    const largest = 'x'.repeat(MIB - 2);
    expectOk(await put(port, '/kv/large', JSON.stringify({ value: largest })));
    await settled();
    for (const node of cluster.nodes) expect(expectOk<ReadResponse>(await get('/kv/large?read=local', node.port)).value).toBe(largest);
    const { detail } = expectError(await put(port, '/kv/large', JSON.stringify({ value: `${largest}x` })), 'too_large');
    expect(detail).toEqual({ bytes: MIB + 1, max_bytes: MIB });
  });

  test('is accepted as UTF-16 only with its mark (failures 46, 52)', async () => {
    expectError(await put(port, '/kv/marked', Buffer.from('{"value":1}', 'utf16le')), 'bad_request');
    expect(expectOk<WriteResponse>(await put(port, '/kv/marked', Buffer.from('\uFEFF{"value":"é"}', 'utf16le'))).value).toBe('é');
    expectOk(await admin('/admin/quorum', '\uFEFF{"write_quorum":1}'));
  });
});

describe('a body', () => {
  const chunk = Buffer.concat([Buffer.from('10000\r\n'), Buffer.alloc(65_536, 'x'), Buffer.from('\r\n')]);
  const chunkedHead = (path: string) =>
    requestText('PUT', path, undefined, { 'Content-Type': 'application/json', 'Transfer-Encoding': 'chunked' });
  const headOf = (length: number, path = '/kv/large', method = 'PUT') =>
    requestText(method, path, undefined, { 'Content-Type': 'application/json', 'Content-Length': `${length}` });

  test('that is too large is refused, whether its length was told or not (failure 47)', async () => {
    expectError(await put(port, '/kv/large', Buffer.alloc(20 * MIB, ' ')), 'too_large');
    const chunked = await connected((connection) => {
      connection.send(chunkedHead('/kv/large'));
      for (let sent = 0; sent < 20 * MIB; sent += 65_536) connection.send(chunk);
      return connection.send('0\r\n\r\n').one();
    });
    expectError(chunked, 'too_large');
  });

  test.each([
    ['a write', 'PUT', '/kv/large', 'too_large'],
    ['an internal call without the token', 'POST', '/replicate', 'unauthorized'],
  ] as const)(
    'of %s that is refused is read on, so that a client that sends it all first sees the answer',
    async (_, method, path, code) => {
      const answer = await connected(async (connection) => {
        connection.socket.pause();
        connection.send(headOf(20 * MIB, path, method));
        await new Promise((resolve) => connection.socket.write(Buffer.alloc(20 * MIB, ' '), resolve));
        connection.socket.resume();
        return connection.one();
      });
      expectError(answer, code);
      expect(answer.headers.connection).toBe('close');
    },
  );

  test('of 4 MiB is refused while many such arrive; a small one is accepted (failure 71)', async () => {
    const held = Array.from({ length: 24 }, () => new RawConnection(port).send(headOf(4 * MIB)).send(Buffer.alloc(4 * MIB - 1, ' ')));
    try {
      await until('one of them is answered', () => held.some(({ answers }) => answers.length > 0));
      expectError(held.flatMap(({ answers }) => answers)[0] as Answer, 'overloaded');
      expectOk(await put(port, '/kv/small', '{"value":1}'));
    } finally {
      for (const connection of held) connection.close();
    }
    await until('there is room again', async () => (await put(port, '/kv/small', `{"value":1}${' '.repeat(4 * MIB)}`)).status === 200);
  });

  test('without end is cut off after what is worth reading (failure 47)', async () => {
    await connected(async (connection) => {
      connection.send(chunkedHead('/kv/endless'));
      await until('the node closes the connection', () => {
        if (!connection.isEnded && connection.socket.writableLength < MIB) for (let i = 0; i < 16; i += 1) connection.send(chunk);
        return connection.isEnded;
      });
      expect(connection.socket.bytesWritten).toBeLessThan(64 * MIB);
    });
  });
});

describe('the protocol', () => {
  test('100-continue is answered before the body comes', async () => {
    const whole = requestText('PUT', '/kv/expect', '{"value":1}', { Expect: '100-continue' });
    const answers = await connected(async (connection) => {
      expect((await connection.send(whole.slice(0, -11)).one()).status).toBe(100);
      return connection.send('{"value":1}').first(2);
    });
    expectOk(answers[1] as Answer);
  });

  test('HEAD answers as GET does, without the body', async () => {
    for (const path of ['/kv/expect', '/kv/none', '/health', '/nowhere', '/kv/100%']) {
      const [head, whole] = [await call(port, { method: 'HEAD', path }), await get(path)];
      expect([head.status, head.text]).toEqual([whole.status, '']);
      expect(head.headers['content-length']).toBe(`${Buffer.byteLength(whole.text)}`);
    }
  });
});

test('at most 5,000 writes wait for a quorum, they block no write with a lower one, and none waits longer than its client (failure 65)', async () => {
  await using cluster = await startHere({ followers: 2 });
  const { leader } = cluster;
  const network = (body: object) =>
    call(leader.port, { method: 'POST', path: '/admin/network', body: JSON.stringify(body), headers: ADMIN });
  expectOk(await network({ nodes: { n2: { is_partitioned: true } } }));
  await leader.reaches('knows that one follower cannot ack', ({ replicas }) => replicas.some(({ is_up }) => !is_up));
  const [leaving, staying] = [new RawConnection(leader.port), new RawConnection(leader.port)];
  try {
    for (const [index, connection] of [leaving, staying].entries()) {
      const paths = Array.from({ length: 2_500 }, (_, i) => `/kv/wait${index}.${i}?timeout_ms=100000`);
      connection.send(paths.map((path) => requestText('PUT', path, '{"value":1}')).join(''));
    }
    await leader.reaches('has 5,000 writes waiting', ({ waiting_writes }) => waiting_writes === 5_000);
    expect(expectError(await put(leader.port, '/kv/more', '{"value":1}'), 'overloaded').detail).toMatchObject({ waiting_writes: 5_000 });
    expectOk(await put(leader.port, '/kv/more?quorum=0', '{"value":1}'));
    leaving.close();
    await leader.reaches('waits for the client that stayed', ({ waiting_writes }) => waiting_writes === 2_500);
    expectOk(await network({ nodes: { n2: { is_partitioned: false } } }));
    expect((await staying.first(2_500)).filter(({ status }) => status !== 200)).toEqual([]);
    // Replication goes on even if the client has left.
    await until(
      'the last write of the client that left is committed',
      async () => (await get('/kv/wait0.2499', leader.port)).status === 200,
    );
  } finally {
    for (const connection of [leaving, staying]) connection.close();
  }
});

describe('a message between nodes', () => {
  const send = (at: number, message: ReplicateRequest | VoteRequest) =>
    call(at, { method: 'POST', path: INTERNAL_PATHS[message.t], body: encodeRequest(message), headers: ADMIN });

  test('is refused for another lineage, incarnation, leader or epoch, and stores nothing (failure 26)', async () => {
    const { lineage, epoch, members } = (await cluster.leader.status()) ?? expect.unreachable();
    const from = { lineage: lineage ?? '', epoch, members, incarnation: null, start: null };
    const records = [{ key: 'poison', value: '1', version: { epoch: 9, seq: 9 }, quorum: 0, timestampMs: 1 }];
    const follower = cluster.follower().port;
    const replicate = (more: Partial<ReplicateRequest>) => send(follower, replicateRequest({ ...from, order: 0, records, ...more }));
    expectRefusal(await replicate({ lineage: 'another' }), 'wrong_lineage');
    expectRefusal(await replicate({ incarnation: 'another' }), 'wrong_incarnation');
    expectRefusal(await replicate({ epoch: 0 }), 'stale_epoch');
    expectRefusal(await replicate({ from: 'n3' }), 'stale_epoch');
    const vote = voteRequest({ ...from, from: 'n2' });
    expectRefusal(await send(port, vote), 'stale_epoch');
    expectRefusal(await send(port, { ...vote, epoch: 99, lineage: 'another' }), 'wrong_lineage');
    expectError(await get('/kv/poison', follower), 'key_not_found');
    expect(expectOk(await put(port, '/kv/still', '{"value":"well"}'))).toMatchObject({ follower_acks: 1 });
  });

  test('of a higher epoch deposes the leader: waiting writes get an unknown result, later ones the name of the new leader', async () => {
    await using cluster = await startHere({ followers: 1 });
    const { leader } = cluster;
    const { lineage, members } = (await leader.status()) ?? expect.unreachable();
    const body = JSON.stringify({ nodes: { n2: { is_partitioned: true } } });
    expectOk(await call(leader.port, { method: 'POST', path: '/admin/network', body, headers: ADMIN }));
    const waiting = put(leader.port, '/kv/waiting?timeout_ms=60000', '{"value":1}');
    await leader.reaches('has a write waiting', ({ waiting_writes }) => waiting_writes === 1);
    const promise = await send(leader.port, voteRequest({ from: 'n2', lineage: lineage ?? '', epoch: 99, members }));
    expect(expectOk(promise)).toMatchObject({ t: 'position', promisedEpoch: 99, promisedTo: 'n2' });
    expect(expectError(await waiting, 'deposed').detail).toMatchObject({ follower_acks: 0, required: 1 });
    const { detail } = expectError(await put(leader.port, '/kv/x', '{"value":1}'), 'not_leader');
    expect(detail).toEqual({ leader: 'n2', leader_url: cluster.follower().url });
  });
});

test('a node says for whom it waits before it opens, rejects new writes when it is told to stop, answers those that wait, and ends with 0', async () => {
  await using cluster = await RealCluster.plan({ followers: 1 });
  const [leader, follower] = [cluster.leader, cluster.follower()];
  const first = await startNodeHere(leader);
  await leader.reaches('waits for n2', ({ waiting_for }) => waiting_for?.includes('missing: n2') === true);
  for (const path of ['/kv/x', '/kv', '/ready'])
    expect(expectError(await get(path, leader.port), 'not_open').detail).toEqual({ waiting_for: expect.stringContaining('n2') });
  expectError(await get('/kv/x?read=local', leader.port), 'key_not_found');
  const second = await startNodeHere(follower);
  await cluster.isReady();
  expectOk(await get('/ready', follower.port));

  expect(await second.stop()).toBe(0);
  const waiting = put(leader.port, '/kv/waiting?timeout_ms=1500', '{"value":1}');
  await leader.reaches('has a write waiting', ({ waiting_writes }) => waiting_writes === 1);
  const ended = first.stop();
  await leader.reaches('drains', ({ is_draining }) => is_draining);
  expectError(await put(leader.port, '/kv/x', '{"value":1}'), 'draining');
  expectError(await get('/ready', leader.port), 'draining');
  expectError(await waiting, 'quorum_not_met');
  expect(await ended).toBe(0);
});

describe('a request that takes too long', () => {
  // A busy machine can need longer for the large requests above.
  beforeAll(async () => {
    await cluster[Symbol.asyncDispose]();
    cluster = await startHere({ followers: 1, environment: { REQUEST_TIMEOUT: '1' } });
    port = cluster.leader.port;
  });

  const half = requestText('PUT', '/kv/slow', '{"value":1}').slice(0, -3);
  const unfinished = requestText('PUT', '/kv/100%', undefined, { 'Content-Type': 'application/json', 'Content-Length': '50' });

  test.concurrent.each<[string, string, ApiErrorCode]>([
    ['half a request line', 'PUT /kv/sl', 'request_timeout'],
    ['half of the headers', 'PUT /kv/slow HTTP/1.1\r\nHost: node\r\nContent-', 'request_timeout'],
    ['half of a body', half, 'request_timeout'],
    [
      'half of an admin call',
      half.replace('PUT /kv/slow', 'POST /admin/quorum').replace('\r\n', `\r\nAuthorization: Bearer ${TOKEN}\r\n`),
      'request_timeout',
    ],
    ['half of a body that was refused already', `${unfinished}{`, 'bad_request'],
    ['no body after a refusal', unfinished.replace('PUT /kv/100%', 'POST /internal/4/replicate'), 'unauthorized'],
  ])('with %s gets one answer, and writes nothing (failure 48)', async (_what, bytes, code) => {
    const answers = await answersTo(bytes);
    expect(answers).toHaveLength(1);
    expectError(answers[0] as Answer, code);
    expectError(await get('/kv/slow'), 'key_not_found');
  });

  test('or is broken waits for the answers to those before it: an error is never mistaken for the answer to a write', async () => {
    await partition(true);
    const write = requestText('PUT', '/kv/first?timeout_ms=1500', '{"value":1}');
    const cases = [
      ['nonsense\r\n\r\n', 'bad_request'],
      [half, 'request_timeout'],
      ['CONNECT a:1 HTTP/1.1\r\n\r\n', 'bad_request'],
    ] as const;
    const answers = await Promise.all(cases.map(([rest]) => answersTo(write + rest)));
    for (const [index, [, code]] of cases.entries()) {
      expect(answers[index]).toHaveLength(2);
      expectError(answers[index]?.[0] as Answer, 'quorum_not_met');
      expectError(answers[index]?.[1] as Answer, code);
    }
    await partition(false);
    await settled();
  });
});
