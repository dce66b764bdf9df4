/** The same calls over HTTP and HTTPS. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { connect } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import tls from 'node:tls';
import { inspect } from 'node:util';
import { describe, expect, onTestFinished, type TestContext, test } from 'vitest';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { Home } from '../../cli/kvctl.ts';
import { needs } from '../../support/capabilities.ts';
import { makeCertificate } from '../../support/certificate.ts';
import { failureOf } from '../../support/failure-of.ts';
import { answerJson, knowing, type Script, type SeenRequest, scriptedPeer } from './scripted-peer.ts';

const TOKEN = 'secret-of-the-cluster';
const WRITTEN = { key: 'k', value: 1, version: '1.7', follower_acks: 3, required: 3, quorum_met: true, node: 'n1' };
const QUORUM = { write_quorum: 3, previous: 3, status: 'ok', role: 'leader', node_id: 'n1', epoch: 1 };

/** Starts a proxy that terminates TLS, as the manual recommends. Returns its URL and its certificate. */
async function startProxy(ctx: TestContext, target: string): Promise<{ url: string; cert: string }> {
  using home = new Home();
  ctx.skip(!makeCertificate(home.path), 'needs openssl, which makes the certificate');
  const [key = '', cert = ''] = ['server.key', 'server.crt'].map((file) => readFileSync(join(home.path, file), 'utf8'));
  const proxy = tls.createServer({ key, cert }, (client) => {
    pipeline(client, connect(Number(new URL(target).port), '127.0.0.1'), client, () => undefined);
  });
  onTestFinished(() => void proxy.close());
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  return { url: `https://127.0.0.1:${(proxy.address() as AddressInfo).port}`, cert };
}

async function startNode(ctx: TestContext, protocol: string, script: Script): Promise<{ url: string; seen: SeenRequest[] }> {
  const node = await scriptedPeer(script);
  onTestFinished(() => node.close());
  if (protocol === 'http') return node;
  needs(ctx, 'setDefaultCACertificates of Node 24.5');
  const { url, cert } = await startProxy(ctx, node.url);
  const trusted = tls.getCACertificates();
  tls.setDefaultCACertificates([cert]);
  onTestFinished(() => tls.setDefaultCACertificates(trusted));
  return { url, seen: node.seen };
}

function newClient(timeoutMs = 20_000): KvClient {
  const client = new KvClient({ token: TOKEN, timeoutMs });
  onTestFinished(() => client.close());
  return client;
}

describe.each(['http', 'https'])('over %s', (protocol) => {
  test('each method arrives once, with its body and an unchanged path', async (ctx) => {
    const { url, seen } = await startNode(ctx, protocol, ({ method }, response) =>
      answerJson(response, 200, method === 'POST' ? { followers: [] } : WRITTEN),
    );
    const client = newClient();
    const large = JSON.stringify('ü'.repeat(200_000));
    expect(await client.put(url, 'a/../b', large)).toMatchObject({ version: '1.7' });
    await client.del(url, '..');
    await client.catchUp(url, 5, ctx.signal);
    expect(seen.map(({ method, target, body }) => [method, decodeURIComponent(target), body])).toEqual([
      ['PUT', '/kv/a/../b', `{"value":${large}}`],
      ['DELETE', '/kv/..', ''],
      ['POST', '/catch-up?timeout_ms=5', ''],
    ]);
  });

  test('only admin calls are authorized, also on a connection that is used again', async (ctx) => {
    const { script, prover } = knowing(TOKEN, ({ method }, response) => answerJson(response, 200, method === 'PUT' ? WRITTEN : QUORUM));
    const { url, seen } = await startNode(ctx, protocol, script);
    const client = newClient();
    await client.setQuorum(url, 3);
    await client.quorum(url);
    await client.put(url, 'k', '1');
    const authorization = protocol === 'https' ? `Bearer ${TOKEN}` : prover.authorization;
    const calls = seen.filter(({ target }) => !target.startsWith('/proof'));
    expect(calls.map(({ headers }) => headers.authorization)).toEqual([authorization, authorization, undefined]);
  });

  test('a timeout ends a call, with an error that does not contain the token', async (ctx) => {
    const { url } = await startNode(ctx, protocol, knowing(TOKEN, () => undefined).script);
    const error = await failureOf(newClient(200).quorum(url));
    expect(error).toMatchObject({ code: 'unreachable', message: expect.stringContaining('in time') });
    expect(inspect(error, { depth: null })).not.toContain(TOKEN);
  });

  test('a signal ends a call with its reason', async (ctx) => {
    const interrupt = new AbortController();
    const { url } = await startNode(ctx, protocol, knowing(TOKEN, () => interrupt.abort(new Error('interrupted'))).script);
    await expect(newClient().logStatus(url, 60_000, interrupt.signal)).rejects.toThrow('interrupted');
  });
});

test('a server with an unknown certificate gets no request', async (ctx) => {
  const node = await startNode(ctx, 'http', (_request, response) => answerJson(response, 200, QUORUM));
  const { url } = await startProxy(ctx, node.url);
  expect((await failureOf(newClient().quorum(url))).message).toContain('self-signed certificate');
  expect(node.seen).toEqual([]);
});
