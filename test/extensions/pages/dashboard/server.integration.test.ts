/** Who may see a cluster by the dashboard, and who may break it: a request for each way in that a stranger could try. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { DashboardServer } from '../../../../src/extensions/pages/dashboard/server.ts';
import type { DashboardLine } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { freePorts } from '../../../cluster/sandbox.ts';
import { type Call, call, JSON_BODY } from '../../../support/raw-http.ts';

const TOKEN = 'a'.repeat(48);
const BEARER = { authorization: `Bearer ${TOKEN}` };
const KILL = '{"command":"kill n6"}';
const LINE: DashboardLine = { kind: 'time', atMs: 1 };

describe('the dashboard', () => {
  let port = 0;
  let acted: unknown[] = [];
  const server = new DashboardServer({
    advanceLesson: async () => [],
    token: TOKEN,
    history: () => [LINE],
    act: async (body) => {
      acted.push(body);
      return { ok: true, command: 'kvctl kill n6', version: null };
    },
  });
  const host = () => ({ host: `127.0.0.1:${port}` });
  const post = (headers: Readonly<Record<string, string>>, more: Partial<Call> = {}) =>
    call(port, { method: 'POST', path: '/actions', body: KILL, headers: { ...host(), ...JSON_BODY, ...headers }, ...more });

  beforeAll(async () => {
    port = await freePorts(1);
    expect(await server.listen(port)).toBe(true);
  });
  beforeEach(() => {
    acted = [];
  });
  afterAll(() => server.close());

  test('does what its own page asks for', async () => {
    const { status, text } = await post({ ...BEARER, origin: `http://127.0.0.1:${port}` });
    expect([status, JSON.parse(text)]).toEqual([200, { ok: true, command: 'kvctl kill n6', version: null }]);
    expect(acted).toEqual([JSON.parse(KILL)]);
  });

  test.each([
    ['without the token', {}, 401],
    ['with another token', { authorization: `Bearer ${'b'.repeat(48)}` }, 401],
    ['with the token as a cookie', { cookie: `token=${TOKEN}` }, 401],
    ['from a page of another site', { ...BEARER, origin: 'https://example.com' }, 421],
    ['from a page of another port of this machine', { ...BEARER, origin: 'http://127.0.0.1:8000' }, 421],
    ['from a frame without an origin', { ...BEARER, origin: 'null' }, 421],
    ['by a name that a stranger lets point to this machine', { ...BEARER, host: 'evil.example' }, 421],
    ['by such a name, which is then of the same origin', { ...BEARER, host: 'evil.example', origin: 'http://evil.example' }, 421],
    ['as a form, which any page may post', { ...BEARER, 'content-type': 'application/x-www-form-urlencoded' }, 415],
    ['as plain text, which any page may post', { ...BEARER, 'content-type': 'text/plain' }, 415],
  ])('kills nothing %s', async (_, headers, expected) => {
    const { status, text } = await post(headers);
    expect([status, JSON.parse(text)]).toEqual([
      expected,
      expect.objectContaining({ ok: false, message: expect.stringContaining('expected') }),
    ]);
    expect(acted).toEqual([]);
  });

  test('refuses a condition in the query, and names other parameters', async () => {
    expect((await post({ ...BEARER, 'content-encoding': 'gzip' })).status).toBe(400);
    expect((await post(BEARER, { path: '/actions?dry_run=true' })).status).toBe(400);
    expect(acted).toEqual([]);
    const { text } = await post({ authorization: `bearer ${TOKEN}` }, { path: '/actions?node=n2' });
    expect(JSON.parse(text)).toMatchObject({ ok: true, ignored: ['node'] });
  });

  test.each(['/actions/', '/ACTIONS', '/actions//', '/%61ctions'])('kills nothing without the token by the path %s', async (path) => {
    expect((await post({}, { path })).status).not.toBe(200);
    expect(acted).toEqual([]);
  });

  test.each(['/stream/', '/STREAM'])('streams nothing without the token by the path %s', async (path) => {
    expect((await call(port, { path, headers: host() })).status).toBe(401);
  });

  test.each([
    ['/stream?since=-1', 'bad_request', 'expected since to be the time of a line, its atMs'],
    ['/open/0', 'unauthorized', 'this address was good once, for a minute: open the one that `kvctl dashboard` printed'],
    ['/a', 'not_found', 'expected a part of the page, got "/a"'],
  ])('says why it refuses %s', async (path, error, message) => {
    const { text } = await call(port, { path, headers: { ...BEARER, host: `localhost:${port}` } });
    expect(JSON.parse(text)).toEqual({ ok: false, command: null, error, message });
  });

  test('takes no token out of an address, where it would be in histories and logs', async () => {
    expect((await post({}, { path: `/actions?token=${TOKEN}` })).status).toBe(401);
    expect((await call(port, { path: `/stream?token=${TOKEN}`, headers: host() })).status).toBe(401);
  });

  test('gives the token to who opens its address with the code, once', async () => {
    const [before, { pathname }] = [new URL(server.addressToOpen()).pathname, new URL(server.addressToOpen())];
    const open = (path: string) => call(port, { path, headers: host() });
    expect((await open('/open/0')).status).toBe(401);
    expect((await open(before)).status).toBe(401);
    expect(await open(pathname)).toMatchObject({ status: 302, headers: { location: `/#${TOKEN}` } });
    const { status, text } = await open(pathname);
    expect([status, text]).toEqual([401, expect.not.stringContaining(TOKEN)]);
  });

  test.each(['/', '/stream', '/nothing'])('refuses %s under another host name', async (path) => {
    expect((await call(port, { path, headers: { ...BEARER, host: `evil.example:${port}` } })).status).toBe(421);
  });

  test('lets no page of another site ask whether it may call', async () => {
    const asked = {
      origin: 'https://example.com',
      'access-control-request-method': 'POST',
      'access-control-request-headers': 'authorization',
    };
    const { status, headers } = await call(port, { method: 'OPTIONS', path: '/actions', headers: { ...host(), ...asked } });
    expect([status, Object.keys(headers).filter((name) => name.startsWith('access-control'))]).toEqual([421, []]);
  });

  test('serves a page that runs no script of others, and stands in no frame', async () => {
    const { status, headers, text } = await call(port, { path: '/', headers: host() });
    const policy = headers['content-security-policy'];
    const origin = { 'cross-origin-opener-policy': 'same-origin', 'cross-origin-resource-policy': 'same-origin' };
    const content = { 'cache-control': 'no-store', 'content-type': 'text/html; charset=utf-8', 'x-content-type-options': 'nosniff' };
    expect({ status, headers }).toMatchObject({ status: 200, headers: { ...origin, ...content, 'referrer-policy': 'no-referrer' } });
    expect(text).toMatch(/<html data-source="dashboard" .*<title>kvctl dashboard<\/title>/s);
    expect(text).not.toContain('content-security-policy');
    for (const rule of ["default-src 'none'", "connect-src 'self'", "frame-ancestors 'none'"]) expect(policy).toContain(rule);
    expect(policy).not.toContain('unsafe');
    expect(text).not.toContain(TOKEN);
  });

  test('serves no file', async () => {
    for (const path of ['/page.ts', '/../package.json', '/%2e%2e/package.json', '//etc/passwd', '/package.json'])
      expect({ path, status: (await call(port, { path, headers: host() })).status }).toEqual({ path, status: 404 });
  });

  test('streams what was, and then what happens', async () => {
    const response = await fetch(`http://127.0.0.1:${port}/stream`, { headers: BEARER });
    const reader = (response.body as ReadableStream<Uint8Array>).getReader();
    // Several lines may come at once, and one in parts.
    let text = '';
    const lineWith = async (part: string) => {
      const find = () =>
        text
          .split('\n')
          .slice(0, -1)
          .find((line) => line.includes(part));
      while (find() === undefined) text += new TextDecoder().decode((await reader.read()).value);
      return find();
    };
    expect(await lineWith('')).toBe(JSON.stringify(LINE));
    server.send([{ kind: 'mark', atMs: 2, text: 'n6 stopped', nodes: ['n6'] }]);
    expect(JSON.parse((await lineWith('"mark"')) ?? '')).toMatchObject({ text: 'n6 stopped' });
    await reader.cancel();
  });

  test('refuses a body that is not JSON, or far too long', async () => {
    expect((await post(BEARER, { body: '{' })).status).toBe(400);
    expect((await post(BEARER, { body: `"${'x'.repeat(20_000)}"` })).status).toBe(413);
    expect(acted).toEqual([]);
  });
});
