/** How kvctl finds out the API of stores as submissions have them, and what it reads in their answers. golden/resolve-mapping has what it finds. */

import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { Api } from '../../../../../src/extensions/programs/labs/api/client.ts';
import { documentedReads, readsToTry } from '../../../../../src/extensions/programs/labs/api/follower-reads.ts';
import { describeMapping, recogniseApi } from '../../../../../src/extensions/programs/labs/api/recognise-api.ts';
import { givenCalls, learnCalls } from '../../../../../src/extensions/programs/labs/api/resolve-mapping.ts';
import { callText } from '../../../../../src/store/api/labs/call.ts';
import { command, number, text } from '../../../../support/datadriven/command.ts';
import { goldenTests } from '../../../../support/datadriven/golden-tests.ts';
import { directoryWith } from '../directory.ts';
import { type Answer, member, pass, type Request, read, type Store, startStore, stopClock, USUAL, usual, write } from '../small-store.ts';

const SIGNAL = new AbortController().signal;

/** The usual store with other answers to its reads. */
function showing(found: (value: unknown, key: string) => unknown, absent: (key: string) => Answer = () => [404]): Store {
  return (request, data) => {
    const key = request.query.get('key') ?? '';
    if (request.call !== 'GET /read') return usual(request, data);
    return data.has(key) ? [200, found(data.get(key), key)] : absent(key);
  };
}
const readOnlyBy = (isRight: (request: Request) => boolean): Store => {
  return (request, data) => (isRight(request) ? usual({ ...request, call: 'GET /read' }, data) : [404]);
};
const deeper: Store = ({ call, name, body }, data) => {
  if (call === 'POST /api/set') return write(data, member(body, 'k'), member(body, 'v'), [201]);
  if (call.startsWith('DELETE /delete/')) return [data.delete(name) ? 204 : 404];
  if (call.startsWith('DELETE ')) return [200];
  return call.startsWith('GET /api/get/') ? read(data, name, (value) => ({ data: { version: 3, value } })) : [404];
};
const shortNames: Store = ({ call, query, body }, data) => {
  if (call === 'POST /write') return write(data, member(body, 'k'), member(body, 'v'));
  return call === 'GET /read' ? read(data, query.get('k') ?? '', (v) => ({ v })) : [404];
};
const failing: Store = ({ call, name, body }, data) => {
  if (call.startsWith('PUT /kv/')) return write(data, name, typeof body === 'string' ? body : undefined, [500]);
  return call.startsWith('GET /kv/') ? read(data, name, (value) => value) : [404];
};
const anyPath: Store = ({ call, body }, data) => {
  const [method, path = ''] = call.split(' ');
  // Requests without a body come last, because a server may end over them.
  if (method === 'PUT' && body === '') data.clear();
  return method === 'PUT' ? write(data, path, member(body, 'value')) : read(data, path, (value) => ({ value }));
};
const tried = new Set<string>();
const withoutBodies: Store = ({ call, query, body }, data) => {
  tried.add(call.replace(/^\w+ |\/check\w+/g, ''));
  if (call === 'POST /write') return body === '' ? write(data, query.get('key'), query.get('value')) : null;
  if (call === 'DELETE /write' && query.size === 1) return [data.delete(`${query.get('key')}`) ? 200 : 404];
  return call === 'GET /dump' ? [200, Object.fromEntries([...data].map(([key, value]) => [key, { value }]))] : [404];
};
const slashed: Store = (request, data) => {
  const { call, query } = request;
  if (call.endsWith('/')) return usual({ ...request, call: call.slice(0, -1) }, data);
  return [307, '', { location: `http://leader:8000${call.split(' ')[1]}/?${query}` }];
};
const compressed: Store = async (request, data) => {
  const [status = 0, body = {}] = (await usual(request, data)) ?? [];
  return [status, gzipSync(JSON.stringify(body)), { 'content-encoding': 'GZIP' }];
};
/** Answers every request in ten seconds, so that the search ends after a few. */
const slowly = (answer: (request: Request) => Answer): Store => {
  return (request) => {
    pass(10_000);
    return answer(request);
  };
};
const sentence = showing((value, key) => `${key} is ${value}.`);
const copy = readOnlyBy(({ call }) => call === 'GET /copy');
const needsHeader = readOnlyBy(({ headers }) => headers.includes('X-From'));
const needsLength: Store = (request, data) => usual({ ...request, body: request.headers.includes('Content-Length') && request.body }, data);
const lastValue: Store = (request, data) =>
  request.call === 'GET /read' ? [200, { value: [...data.values()].at(-1) }] : usual(request, data);
const mappingWith = (body: unknown) => ({ ...USUAL, read: { ...USUAL.read, ok: { status: 200, body } } });
const WITH_COPY = { ...mappingWith('{key} is {value}.'), followerRead: { ...USUAL.read, path: '/copy' } };

interface Others {
  readonly follower?: Store;
  /** The store on the second port of the follower. */
  readonly second?: Store;
  readonly readme?: string;
  readonly mapping?: object;
}
const STORES: Readonly<Record<string, readonly [leader: Store, others?: Others]>> = {
  'needs Content-Length in these letters': [needsLength],
  'accepts only letters and digits': [(request, data) => (/\W/.test(`${member(request.body, 'key')}`) ? [400] : usual(request, data))],
  'is not ready at first': [(request, data) => (data.set(`${data.size}`, 0).size < 3 ? [503] : usual(request, data))],
  'has other names, and a DELETE that does nothing': [deeper],
  'calls the key k, also in a query': [shortNames],
  'accepts k and v, and has no read': [(request, data) => (request.call === 'POST /write' ? shortNames(request, data) : [404])],
  'takes a bare value, and answers 500': [failing],
  'takes any path for a key': [anyPath],
  'ends a request with a body, and shows all keys at once': [withoutBodies],
  'redirects to a slash at the end': [slashed],
  'compresses its responses': [compressed],
  'returns a list with key and value': [showing((value, key) => [0, key, value])],
  'returns a list of pairs': [showing((value, key) => Object.entries({ other: 'x', [key]: value }))],
  'returns a list of entries': [showing((value, id) => [{ id: 'other' }, { id, age: 1, value }])],
  'answers 200 for a missing key': [showing(String, (key) => [200, `No such key: ${key}`])],
  'has a follower with a path in its sources': [usual, { follower: copy, readme: 'get("/copy")' }],
  'has a follower with another usual path': [usual, { follower: readOnlyBy(({ call }) => call === 'GET /get') }],
  'has a follower that needs a header': [usual, { follower: needsHeader, readme: "curl -H 'X-From: f' a:1/read?key=a" }],
  'has a follower with a second port': [usual, { follower: () => [404], second: usual }],
  'has a follower that answers in another form': [usual, { follower: showing((data) => ({ data })), mapping: USUAL }],
  'is described, with a read for followers': [sentence, { follower: copy, mapping: WITH_COPY }],
  'is described with a wrong read': [usual, { mapping: mappingWith({ data: '{value}' }) }],
  'is described with a wrong write': [usual, { mapping: { ...USUAL, write: { ...USUAL.write, body: ['{key}', '{value}'] } } }],
  'shows its last value for every key': [lastValue, { mapping: USUAL }],
  'refuses all writes': [slowly(({ call }) => (call === 'POST /kv' ? [400, 'expected a colour'] : [405]))],
  'has no usual path': [slowly(() => [404])],
  'answers everything with success': [slowly(() => [200, 'Welcome'])],
  'does not answer': [() => null],
};

async function callsOf(store: Store, { follower = store, second = () => [404], readme = '', mapping }: Others = {}): Promise<string> {
  const data = new Map<string, unknown>();
  const start = (each: Store, name: string) => startStore(each, { name, data });
  const [leader, first, other] = await Promise.all([start(store, 'leader'), start(follower, 'f1'), start(second, 'f1')]);
  const file = mapping && { mapping: join(directoryWith({ 'api.json': JSON.stringify(mapping) }), 'api.json') };
  const nodes = { leader, followers: [{ ...first, otherUrls: [other.url] }] };
  const given = await givenCalls({ timeout: 20_000, ...file }, SIGNAL);
  const found = await learnCalls(nodes, given, [{ name: 'README.md', text: readme }], SIGNAL);
  const { write, read, remove } = found.mapping;
  const [{ url, read: own } = { url: '' }] = found.followers;
  const parts = [
    describeMapping(found.mapping),
    `write: ${write.body === undefined ? 'no body' : JSON.stringify(write.body)} gets ${write.ok.status}`,
    `read: ${JSON.stringify(read.ok)}`,
    remove && `delete: ${callText(remove)} gets ${JSON.stringify(remove.ok)}`,
    own && `f1 is read on its ${url === first.url ? 'first' : 'second'} port: ${JSON.stringify({ ...own.headers, ...own.ok })}`,
    found.absent.size > 0 && `without a value: ${[...found.absent]}`,
  ];
  return parts.filter(Boolean).join('\n  ');
}

test('the API of a store is found by requests alone, or the error shows what it answered', { timeout: 120_000 }, async () => {
  stopClock();
  const lines: string[] = [];
  for (const [what, [store, others]] of Object.entries(STORES))
    lines.push(`A store that ${what}\n  ${await callsOf(store, others).catch((error) => `[${error.code}] ${error.message}`)}`);
  const reads = readsToTry({ ...USUAL, write: { ...USUAL.write, path: '/api/save/{key}' } }, []).map(callText);
  lines.push(['Paths of writes', ...[...tried].filter((path) => /^(\/\w*|.*\/write)$/.test(path))].join('\n  '));
  lines.push(['Reads after a write to /api/save/{key}', ...reads].join('\n  '));
  const shown = `${lines.join('\n\n')}\n`
    .replace(/(?<=check(key|value|never))[\da-f]{12}/g, '<id>')
    .replace(/(?<=127\.0\.0\.1:)\d+/g, '<number>');
  await expect(shown).toMatchFileSnapshot('golden/resolve-mapping/calls.snap.txt');
});

goldenTests(import.meta, async () => {
  let answer: Answer = null;
  const leader = await startStore(() => answer);
  const response = { status: z.union([z.literal('nothing'), number]), content: text.default('') };
  /** Returns a client of a store that gives this response. */
  const apiOf = (template: unknown, status: number | 'nothing', content: string): Api => {
    answer = status === 'nothing' ? null : [status, content];
    return new Api({ mapping: mappingWith(template), absent: new Set(['no {key}']), timeoutMs: 20_000 } as never, SIGNAL);
  };
  const writeCommand = command({
    args: response,
    run: async ({ status, content }) => (await apiOf(null, status, content).write(leader, 'a', 1)).outcome,
  });
  /** The template is YAML, and says where the value is in a response. */
  const readCommand = command({
    args: { template: text, ...response },
    run: async ({ template, status, content }) => {
      const { outcome, value } = await apiOf(parse(template), status, content).read(leader, 'a');
      return outcome === 'value' ? JSON.stringify(value) : outcome;
    },
  });
  const documented = command({
    body: 'required',
    run: ({ body }) => {
      const reads = documentedReads([{ name: 'README.md', text: body }]);
      return reads.map((call) => `${callText(call)} ${call.headers ? JSON.stringify(call.headers) : ''}`).join('\n') || 'none';
    },
  });
  // A README may contain $PORT, which stands for itself.
  return { names: { $PORT: '$PORT' }, commands: { write: writeCommand, read: readCommand, 'documented-reads': documented } };
});

test('a response of a hand-written server is read as curl reads it', async ({ onTestFinished }) => {
  // Its lines end without a carriage return, and the end of the connection ends the body.
  const server = createServer((socket) => socket.once('data', () => socket.end('HTTP/1.1 200 OK\nServer: mine\n\n{"value":"ключ"}')));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const leader = { name: 'leader', url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
  expect((await new Api({ mapping: USUAL, timeoutMs: 20_000 }, SIGNAL).read(leader, 'a')).value).toBe('ключ');
});

test.each<[string, Answer, boolean]>([
  ['fails', [503], false],
  ['gets no response', null, false],
  ['finds no value', [404], true],
])('whether a DELETE is recognised if the read after it %s', async (_what, afterDelete, isRecognised) => {
  stopClock();
  const deleted = new Set<string | null>();
  const leader = await startStore((request, data) => {
    const key = request.query.get('key');
    if (request.call === 'DELETE /read') return deleted.add(key) && [200];
    return deleted.has(key) && key !== null ? afterDelete : usual(request, data);
  });
  expect('remove' in (await recogniseApi(leader, [], SIGNAL))).toBe(isRecognised);
});

test('a DELETE is recognised at a store that responds with 500 for every missing key', async () => {
  stopClock();
  const reading = showing(String, () => [500]);
  const leader = await startStore((request, data) =>
    request.call === 'DELETE /read' ? [data.delete(`${request.query.get('key')}`) ? 200 : 404] : reading(request, data),
  );
  expect((await recogniseApi(leader, [], SIGNAL)).remove).toMatchObject({ method: 'DELETE', path: '/read' });
});

test('a DELETE is not recognised by a key that was never stored', async () => {
  stopClock();
  const leader = await startStore((request, data) => {
    const isFull = data.size === 2 && request.call === 'POST /write';
    return isFull || request.call.startsWith('DELETE ') ? [200] : usual(request, data);
  });
  expect((await recogniseApi(leader, [], SIGNAL)).remove).toBeUndefined();
});

test('a write is found at a path of the sources, unless it stays on the leader, and a mapping may give the write alone', async () => {
  stopClock();
  const copies = new Map<string, unknown>();
  const store: Store = ({ call, name, body }, data) => {
    if (call === 'POST /entries') write(copies, member(body, 'key'), member(body, 'value'));
    if (call === 'POST /entries' || call === 'POST /apply') return write(data, member(body, 'key'), member(body, 'value'));
    return call.startsWith('GET /entries/') ? read(data, name, String) : [404];
  };
  const nodes = { leader: await startStore(store, { againMs: 0 }), followers: [await startStore(store, { data: copies })] };
  const source = { name: 'app.js', text: "app.post('/apply'); app.post('/entries')" };
  const { mapping } = await learnCalls(nodes, { timeout: 20_000 }, [source], SIGNAL);
  expect(describeMapping(mapping)).toBe('POST /entries and GET /entries/{key}');
  const completed = await learnCalls(nodes, { timeout: 20_000, calls: { write: mapping.write } }, [], SIGNAL);
  expect(completed.mapping).toEqual(mapping);
});

test('a write with the key in its path may have another member for the value', async () => {
  const leader = await startStore(({ call, name, body }, data) =>
    call.startsWith('POST /kv/') ? write(data, name, member(body, 'data')) : read(data, name, String),
  );
  expect((await recogniseApi(leader, [], SIGNAL)).write).toMatchObject({ path: '/kv/{key}', body: { data: '{value}' } });
});

test('a read at a path of the sources may have the key in its body, and comes before one of all keys', async () => {
  const leader = await startStore((request, data) => {
    if (request.call.endsWith(' /everything')) return [200, Object.fromEntries(data)];
    if (request.call === 'POST /lookup') return read(data, String(member(request.body, 'key')), String);
    return request.call === 'POST /write' ? usual(request, data) : [404];
  });
  const found = await recogniseApi(leader, [], SIGNAL, { paths: ['/write', '/everything', '/lookup'] });
  expect(found.read).toMatchObject({ method: 'POST', path: '/lookup', body: { key: '{key}' } });
});
