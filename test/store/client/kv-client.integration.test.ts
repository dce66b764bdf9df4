import { createHash } from 'node:crypto';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { KvctlError } from '../../../src/lib/errors.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { isRefusedConnection } from '../../../src/store/client/response.ts';
import { until } from '../../cluster/sandbox.ts';
import { allOf } from '../../support/all-of.ts';
import { type Command, command, flag, number } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { failureOf } from '../../support/failure-of.ts';
import { answerJson, knowing, type Script, type ScriptedPeer, scriptedPeer } from './scripted-peer.ts';

async function peer(script: Script): Promise<ScriptedPeer> {
  const started = await scriptedPeer(script);
  onTestFinished(() => started.close());
  return started;
}

function client(options: ConstructorParameters<typeof KvClient>[0] = {}): KvClient {
  const made = new KvClient({ timeoutMs: 20_000, ...options });
  onTestFinished(() => made.close());
  return made;
}

const header = { node: 'n1', lineage: 'l', epoch: 1, head: '1.3', watermark: '1.3', count: 2, digest: '0'.repeat(32) };

/** Makes a call to a peer that responds with the body of the step. */
const respondedTo = (call: (kv: KvClient, url: string) => Promise<unknown>, isNodeKnown = true): Command =>
  command({
    options: { status: number.optional(), token: flag },
    body: 'optional',
    run: async ({ status, token, body }) => {
      const bytes = body
        .replaceAll('\n', '')
        .replaceAll('\\r\\n', '\r\n')
        .replace(/(?<=\})\\n/g, '\n');
      const { url, seen } = await peer((_request, response) => {
        if (status === undefined) response.socket?.end(bytes);
        else response.writeHead(status, { 'content-length': Buffer.byteLength(bytes), 'retry-after': '0' }).end(bytes);
      });
      const kv = client(token ? { token: 'secret', ...(isNodeKnown ? { nodes: [{ id: 'n1', url }] } : {}) } : {});
      const output = await call(kv, url).then(
        (value) => ({ status: null, text: JSON.stringify(value) }),
        (error: KvctlError) => ({ status: `error ${error.code}${isRefusedConnection(error) ? ', not sent' : ''}`, text: error.message }),
      );
      if (token) expect(JSON.stringify(seen)).not.toMatch(/secret|precious|quorum/);
      expect(new Set(seen.map(({ target }) => target)).size, 'nothing is sent twice').toBe(seen.length);
      return { ...output, text: output.text.replaceAll(url, 'http://peer') };
    },
  });

goldenTests(import.meta, () => ({
  names: { $HEADER: JSON.stringify(header) },
  commands: {
    put: respondedTo((kv, url) => kv.put(url, 'k', '"precious"')),
    dump: respondedTo(async (kv, url) => [...(await kv.dump(url)).rows]),
    'rolled-back': respondedTo((kv, url) => allOf(kv.rolledBack(url))),
    'set-quorum': respondedTo((kv, url) => kv.setQuorum(url, 1), false),
  },
}));

const written = { key: 'k', value: 1, version: '1.7', follower_acks: 3, required: 3, quorum_met: true, node: 'n1' };
const quorum = { write_quorum: 3, previous: 3, status: 'ok', role: 'leader', node_id: 'n1', epoch: 1 };

test('only admin calls show that the client knows the token, and none has the token itself', async () => {
  const { script, prover } = knowing('secret', (request, response) =>
    answerJson(response, 200, request.target === '/kv/k' ? written : quorum),
  );
  const node = await peer(script);
  const kv = client({ token: 'secret' });
  await kv.quorum(node.url);
  await kv.put(node.url, 'k', '1');
  await kv.health(node.url);
  const [proof, ...calls] = node.seen;
  expect(proof?.target).toMatch(/^\/proof\?/);
  expect(calls.map((request) => request.headers.authorization)).toEqual([prover.authorization, undefined, undefined]);
  expect(JSON.stringify(node.seen)).not.toContain('secret');
});

test.each([
  ['a node with another token', knowing('another', () => undefined).script],
  ['another node of the cluster', knowing('secret', () => undefined, 'n2').script],
])('%s gets neither the token nor a value', async (_, script) => {
  const { url, seen } = await peer(script);
  const { message } = await failureOf(client({ token: 'secret', nodes: [{ id: 'n1', url }] }).put(url, 'k', '1'));
  expect([message, seen.length]).toEqual([expect.stringContaining("got a program that does not know the cluster's token"), 1]);
});

test('a node with another token gets no DELETE', async () => {
  const { url, seen } = await peer(knowing('another', (_, response) => answerJson(response, 200, written)).script);
  const { message } = await failureOf(client({ token: 'secret', nodes: [{ id: 'n1', url }] }).del(url, 'k'));
  expect([message, seen.length]).toEqual([expect.stringContaining("got a program that does not know the cluster's token"), 1]);
});

test('a node that never answers, and one that stops in the middle of its answer, end the call in time', async () => {
  const silent = await peer(() => undefined);
  const halting = await peer((_request, response) => void response.writeHead(200, { 'content-length': '100' }).write('{"key"'));
  const kv = client({ timeoutMs: 150 });
  for (const url of [silent.url, halting.url]) {
    expect((await failureOf(kv.put(url, 'k', '1'))).message).toContain('got no answer in time');
    expect((await failureOf(kv.status(url))).message).toContain('got no answer in time');
    expect((await failureOf(kv.dump(url))).message).toContain('got no answer in time');
  }
});

test('a promotion may take as long as the node was told that it may', async () => {
  const refusal = { error: 'not_open', message: 'waits for n2', definite: true, detail: {} };
  const node = await peer((_request, response) => setTimeout(() => response.writeHead(503).end(JSON.stringify(refusal)), 300));
  const kv = client({ timeoutMs: 100 });
  expect((await failureOf(kv.promote(node.url, { dry_run: true, timeout_ms: 10_000 }))).code).toBe('not_open');
});

test('redirects are not followed and proxy variables are not read', async () => {
  const elsewhere = await peer((_request, response) => answerJson(response, 200, written));
  const node = await peer((_request, response) => response.writeHead(302, { location: `${elsewhere.url}/kv/k` }).end());
  vi.stubEnv('http_proxy', elsewhere.url).stubEnv('HTTP_PROXY', elsewhere.url);
  onTestFinished(() => void vi.unstubAllEnvs());
  const kv = client();
  await failureOf(kv.status(node.url));
  await failureOf(kv.put(node.url, 'k', '1'));
  expect(node.seen).toHaveLength(2);
  expect(elsewhere.seen).toHaveLength(0);
});

test('a dump header is asked for without rows, and of a dump the digest must fit its rows', async () => {
  const digest = createHash('sha256').update('a\0{"x":1.0}\x001.1').digest('hex').slice(0, 32);
  const lines = (value: string, claimed: string) =>
    `${JSON.stringify({ ...header, count: 1, digest: claimed })}\n{"key":"a","value":${value},"version":"1.1"}\n{"key":"b","version":"1.2"}\n`;
  let text = '';
  const node = await peer((_request, response) => response.end(text));
  const isIntact = async (value: string, claimed: string) => {
    text = lines(value, claimed);
    return (await client().dump(node.url)).isIntact;
  };
  expect(await isIntact('{"x":1.0}', digest)).toBe(true);
  expect(await isIntact('{"x":1}', digest)).toBe(false);
  text = `${JSON.stringify({ ...header, digest })}\n`;
  expect(await client().dumpHeader(node.url)).toEqual({ ...header, digest });
  expect(node.seen.at(-1)?.target).toBe('/dump?rows=0');
  text = '<html>';
  expect((await failureOf(client().dumpHeader(node.url))).code).toBe('unreachable');
});

const gone = (seq: number) => ({ key: 'k', value: seq, version: `1.${seq}`, timestamp_ms: 5, instead: null, may_lose_acknowledged: null });
const ndjson = (...lines: readonly object[]) => lines.map((line) => `${JSON.stringify(line)}\n`).join('');

test('what was rolled back comes line by line, with the token, and who has enough of it leaves', async () => {
  let isLeft = false;
  const { script, prover } = knowing('secret', (_request, response) => {
    response.on('close', () => {
      isLeft = true;
    });
    // The server sends two rows and never ends the response. A client that waited for the end would hang.
    response.write(ndjson({ node: 'n1' }, gone(1), gone(2)));
  });
  const node = await peer(script);
  const rows = client({ token: 'secret' }).rolledBack(node.url);
  expect((await rows.next()).value).toEqual(gone(1));
  expect((await rows.next()).value).toEqual(gone(2));
  await rows.return(undefined);
  await until('the node detects the closed port', () => isLeft);
  expect(node.seen.at(-1)).toMatchObject({ target: '/admin/rolled-back', headers: { authorization: prover.authorization } });
});
