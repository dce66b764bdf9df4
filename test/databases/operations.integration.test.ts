/** Goes through the table of operations: each mistake in a request is obeyed, refused with the state unchanged, or reported. */
import { isDeepStrictEqual } from 'node:util';
import { brotliCompressSync, gzipSync, zstdCompressSync } from 'node:zlib';
import { expect, test } from 'vitest';
import * as api from '../../src/store/api/api.ts';
import { ALL_OPERATIONS, OPERATIONS, type Operation, type SchemaName } from '../../src/store/api/operations.ts';
import { expectDescribed } from '../store/api/conformance.ts';
import { bodyText, type ChangeName, queryText, SAMPLES, type Variation, validRequest, variationsOf } from '../store/api/variations.ts';
import { startHere } from '../support/nodes-here.ts';
import { type Answer, call, JSON_BODY } from '../support/raw-http.ts';
import { TOKEN } from '../support/real-node.ts';
import { requireEngine } from '../support/require.ts';
import { GATEWAY_TOKEN, startBehindGateway } from './gateway-fixture.ts';

const CHANGES = Object.keys(SAMPLES) as ChangeName[];
const ONLY_NODE: readonly ChangeName[] = ['markRollbacksSeen', 'setFaults'];
const ONLY_GATEWAY: readonly ChangeName[] = ['catchUp', 'hold', 'endHold', 'getStamps'];
const PAST_FAST_PATH = { 'If-None-Match': '"9.9"' };

type Send = (method: string, path: string, body?: string | Buffer, headers?: object) => Promise<Answer>;
type Cluster = { readonly nodes: readonly { readonly port: number }[] };

/** A promotion goes to a follower, and all other requests go to the leader. */
function senderFor({ nodes }: Cluster, token: string): Send {
  return async (method, path, body = '', headers = {}) => {
    const port = nodes[path.startsWith('/admin/promote') ? 1 : 0]?.port as number;
    const answer = await call(port, { method, path, body, headers: { ...JSON_BODY, authorization: `Bearer ${token}`, ...headers } });
    expectDescribed(method, path, answer);
    return answer;
  };
}

async function stateOf(send: Send): Promise<object> {
  const answers = await Promise.all(['/kv/a', '/status', '/admin/network', '/admin/faults'].map((path) => send('GET', path)));
  const [{ value }, status, { seed, nodes }, { clock_offset_ms, disk_delay }] = answers.map(({ text }) => JSON.parse(text));
  const { leader, epoch, write_quorum, is_held } = status;
  return { value, leader, epoch, write_quorum, is_held, seed, nodes, clock_offset_ms, disk_delay };
}

/** The requests that make the state which the sample changes. */
const PREPARATIONS: Partial<Record<ChangeName, Parameters<Send>>> = {
  putKey: ['PUT', '/kv/a', '{"value":"old"}'],
  deleteKey: ['PUT', '/kv/a', '{"value":"old"}'],
  setQuorum: ['POST', '/admin/quorum', '{"write_quorum":1}'],
  setNetwork: ['POST', '/admin/network', '{"seed":1,"nodes":{"n2":{"delay":"0"}}}'],
  setFaults: ['POST', '/admin/faults', '{"clock_offset_ms":0,"disk_delay":null}'],
  hold: ['DELETE', '/admin/hold'],
  endHold: ['POST', '/admin/hold'],
};

async function expectNothingDropped(send: Send, name: ChangeName, headers: object = {}): Promise<void> {
  const { method, path } = OPERATIONS[name];
  const preparation = PREPARATIONS[name];
  const prepare = async () => preparation && expect(await send(...preparation)).toMatchObject({ status: 200 });
  const attempt = async (variation: Variation) => {
    const target = `${path.replace('{key}', 'a')}?${queryText(variation)}`;
    const { status, text } = await send(method, target, bodyText(variation), { ...headers, ...variation.headers });
    const state = await stateOf(send);
    if (status === 200) await prepare();
    return { status, state, ignored: JSON.parse(text).ignored };
  };
  await prepare();
  const before = await stateOf(send);
  const obeyed = await attempt(validRequest(SAMPLES[name]));
  expect(obeyed, name).toMatchObject({ status: 200, ignored: undefined });
  expect(isDeepStrictEqual(obeyed.state, before), name).toBe(preparation === undefined);
  for (const variation of variationsOf(SAMPLES[name])) {
    const outcome = await attempt(variation);
    const what = `${name} with ${JSON.stringify(variation)}`;
    if (outcome.status === 200 && variation.mayObey) expect(outcome, what).toEqual(obeyed);
    else if (outcome.status === 200 && variation.mayReport) expect(outcome.ignored, what).toEqual([variation.mayReport]);
    else expect(outcome, what).toEqual({ status: expect.toBeOneOf([400, 412, 415, 422]), state: before });
  }
}

/** Also checks each response against the description. */
async function expectReadsToReport(send: Send): Promise<void> {
  for (const [name, { method, path, only }] of ALL_OPERATIONS) {
    if (method !== 'GET') continue;
    const query = name === 'getProof' ? `?challenge=${'0'.repeat(32)}` : '';
    const { status, headers, text } = await send(method, path.replace('{key}', 'a') + query, '{"unknown":1}');
    if (status !== 404 || only === undefined) expect(headers['kvctl-ignored'] ?? JSON.parse(text).ignored?.join(), name).toBe('unknown');
  }
}

test.each(CHANGES)('the sample of %s has every parameter of the table', (name) => {
  const { query = {}, body }: Operation = OPERATIONS[name];
  expect(Object.keys(SAMPLES[name].query)).toEqual(Object.keys(query));
  const schemas = api as Record<SchemaName, object> as Record<SchemaName, { shape: object }>;
  if (typeof body === 'object') expect(Object.keys(SAMPLES[name].body)).toEqual(Object.keys(schemas[body.schema].shape));
});

test('a node drops no part of a request, on its fast path or in Koa', async () => {
  await using cluster = await startHere({ followers: 2, quorum: 1, environment: { FAULT_INJECTION: 'on', STORE: 'sqlite' } });
  const send = senderFor(cluster, TOKEN);
  for (const name of CHANGES.filter((each) => !ONLY_GATEWAY.includes(each))) await expectNothingDropped(send, name);
  await expectNothingDropped(send, 'putKey', PAST_FAST_PATH);
  await expectReadsToReport(send);
});

test('a gateway drops no part of a request', async (context) => {
  requireEngine(context, 'redis');
  const send = senderFor(await startBehindGateway('redis'), GATEWAY_TOKEN);
  for (const name of CHANGES.filter((each) => !ONLY_NODE.includes(each))) await expectNothingDropped(send, name);
  await expectReadsToReport(send);
});

test('an unused body is refused for a condition, and never for its size or encoding', async () => {
  await using cluster = await startHere({ followers: 1, quorum: 1, environment: { MAX_VALUE_BYTES: '1', REQUEST_TIMEOUT: '60' } });
  const send = senderFor(cluster, TOKEN);
  const outcomeOf = async (body: string | Buffer, headers: object): Promise<string> => {
    const { ignored, message } = JSON.parse((await send('DELETE', '/kv/a', body, headers)).text);
    return message ?? `ignored ${ignored}`;
  };
  const condition = '{"if_version":"9.9"}';
  for (const [coding, compress] of Object.entries({ gzip: gzipSync, br: brotliCompressSync, zstd: zstdCompressSync, identity: String })) {
    expect(await outcomeOf(compress(condition), { 'content-encoding': coding })).toMatch(/^the condition if_version/);
    expect(await outcomeOf(compress('{"reason":"old"}'), { 'content-encoding': coding })).toBe('ignored reason');
  }
  const padding = ' '.repeat(2 ** 22);
  expect(await outcomeOf(Buffer.from([0x1f, 0x9d]), { 'content-encoding': 'compress' })).toBe('ignored body');
  expect(await outcomeOf(gzipSync(padding), { 'content-encoding': 'gzip' })).toBe('ignored body');
  for (const headers of [{}, { 'transfer-encoding': 'chunked' }]) {
    expect(await outcomeOf(padding, headers)).toBe('ignored body');
    expect(await outcomeOf(condition + padding, headers)).toMatch(/^the condition if_version/);
    expect(await outcomeOf(padding + condition, headers)).toMatch(/^the condition if_version/);
  }
  expect(JSON.parse((await send('GET', '/health', padding + condition)).text).ignored).toEqual(['body']);
});

async function expectLimitsOnValues(send: Send): Promise<void> {
  const statusOf = async (value: string, key = 'a'): Promise<number> => (await send('PUT', `/kv/${key}`, `{"value":${value}}`)).status;
  const nested = (levels: number, value: string): string => '['.repeat(levels) + value + ']'.repeat(levels);
  for (const character of ['<', '\\u003c', '1']) {
    expect(await statusOf(`"${character.repeat(2 ** 20 - 2)}"`)).toBe(200);
    expect(await statusOf(`"${character.repeat(2 ** 20 - 1)}"`)).toBe(413);
  }
  for (const value of ['"id 12345678901234567890"', '"\\",12345678901234567890"', '12345678901234567890.5']) {
    expect(await statusOf(`${nested(4_400, value)},"other":12345678901234567890`)).toBe(200);
    // Between these depths, the size of the stack decides.
    expect(await statusOf(nested(100_000, value))).toBe(400);
  }
  expect(await statusOf(nested(4_400, '9007199254740992'))).toBe(200);
  expect(await statusOf(nested(4_400, '9007199254740993'))).toBe(400);
  expect(await statusOf('1', '%6B'.repeat(1_024))).toBe(200);
  expect(await statusOf('1', '%6B'.repeat(1_025))).toBe(400);
  const longestSpelling = '1'.padEnd(8 * 2 ** 20 + 65_536 - '{"value":}'.length);
  expect(await statusOf(longestSpelling)).toBe(200);
  expect(await statusOf(`${longestSpelling} `)).toBe(413);
}

test('the limits of a node apply to a value, and not to its spelling', async () => {
  await using cluster = await startHere({ followers: 0, environment: { REQUEST_TIMEOUT: '60' } });
  await expectLimitsOnValues(senderFor(cluster, TOKEN));
});

test('a gateway has the same limits', async (context) => {
  requireEngine(context, 'redis');
  await expectLimitsOnValues(senderFor(await startBehindGateway('redis'), GATEWAY_TOKEN));
});

test('a response lists a dry run that is turned off, and up to 100 ignored names of 100 characters', async () => {
  await using cluster = await startHere({ followers: 0 });
  const send = senderFor(cluster, TOKEN);
  const ignoredOf = async (names: readonly string[], headers: object): Promise<unknown> => {
    const body = JSON.stringify({ value: 1, ...Object.fromEntries(names.map((name) => [name, false])) });
    return JSON.parse((await send('PUT', '/kv/a', body, headers)).text).ignored;
  };
  expect(await ignoredOf(['dry_run'], { 'x-dry-run': 'false' })).toEqual(['x-dry-run', 'dry_run']);
  expect(await send('DELETE', '/kv/a', '', { 'x-dry-run': ['false', 'true'] })).toMatchObject({ status: 400 });
  const names = Array.from({ length: 100 }, (_, index) => `${index}`.padEnd(100, 'x'));
  for (const headers of [{}, PAST_FAST_PATH]) {
    expect(await ignoredOf(names, headers)).toEqual(names);
    expect(await ignoredOf([...names, 'a'], headers)).toEqual([...names, '…']);
    expect(await ignoredOf([`${names[0]}x`], headers)).toEqual([`${names[0]}…`]);
  }
});

test('a foreign web page cannot release held writes', async (context) => {
  requireEngine(context, 'redis');
  const cluster = await startBehindGateway('redis');
  const send = senderFor(cluster, GATEWAY_TOKEN);
  const catchUp = async (headers: object): Promise<number> => (await send('POST', '/catch-up', 'a=b', headers)).status;
  expect(await send('POST', '/admin/hold', '{}')).toMatchObject({ status: 200 });
  expect(await send('PUT', '/kv/held?quorum=0', '{"value":1}')).toMatchObject({ status: 200 });
  for (const origin of ['http://other.example', 'http://127.0.0.1:1', 'null'])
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

async function expectOneWinner(send: Send): Promise<void> {
  const race = async (headers: object): Promise<number[]> => {
    const answers = await Promise.all([1, 2, 3, 4].map((value) => send('PUT', '/kv/lock', JSON.stringify({ value }), headers)));
    return answers.map(({ status }) => status).sort();
  };
  expect(await race({ 'if-none-match': '*' })).toEqual([200, 412, 412, 412]);
  const { headers } = await send('GET', '/kv/lock');
  expect(await race({ 'if-match': headers.etag })).toEqual([200, 412, 412, 412]);
  expect(await race({ 'if-match': '*' })).toEqual([200, 200, 200, 200]);
}

test('of concurrent writes that expect the same version, one succeeds on a node', async () => {
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  await expectOneWinner(senderFor(cluster, TOKEN));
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

test('the description has an absolute address, and nothing that importers and generators misread', async () => {
  await using cluster = await startHere({ followers: 0 });
  const { text } = await call(cluster.leader.port, { path: '/openapi.json' });
  const { servers, paths, components } = JSON.parse(text);
  expect(servers).toEqual([{ url: cluster.leader.url }]);
  expect(JSON.stringify(components.schemas)).not.toMatch(/"default":|"const":(true|false)/);
  expect(text).not.toContain('"example":');
  for (const [, { method, path }] of ALL_OPERATIONS) expect(paths[path][method.toLowerCase()]).toHaveProperty('security');
});
