/**
 * Sends 4,000 random requests to real processes. There must be no 5xx answer outside of the contract, no crash, no hang and no growing
 * memory, and every request must get exactly one answer, in JSON.
 *
 * Every run sends the same requests. KVCTL_TEST_SEED draws others.
 */

import { existsSync, readdirSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { API_ERRORS } from '../../../src/lib/errors.ts';
import { errorBody } from '../../../src/store/api/api.ts';
import { encodeRequest, INTERNAL_PATHS } from '../../../src/store/api/internal.ts';
import { until } from '../../cluster/sandbox.ts';
import { replicateRequest } from '../../store/api/replicate-request.ts';
import { type Answer, call, RawConnection } from '../../support/raw-http.ts';
import { RealCluster } from '../../support/real-node.ts';
import { FIRST_SEED } from '../../support/seeds.ts';

const REQUESTS = 4_000;
/** How many requests are sent at the same time, each on its own connection, which is reused. */
const SIDE_BY_SIDE = 20;
const ROUNDS = 5;
const ANSWER_MS = 10_000;
const MIB = 1024 * 1024;

let cluster: RealCluster;
beforeAll(async () => {
  // The heap is small, so that growing memory means a leak and not garbage that has not been collected yet.
  cluster = await RealCluster.start({
    followers: 1,
    environment: { REQUEST_TIMEOUT: '2', NODE_OPTIONS: '--max-old-space-size=48 --max-semi-space-size=1' },
  });
});
afterAll(() => cluster[Symbol.asyncDispose]());

interface FuzzRequest {
  readonly method: string;
  readonly target: string;
  readonly headers: readonly (readonly [name: string, value: string])[];
  readonly body: Buffer | null;
  readonly isChunked: boolean;
  /** Bytes of the whole request that are replaced. The client then ends the connection. */
  readonly damage: readonly (readonly [at: number, bytes: Uint8Array])[];
}

const weighted = <T>(...choices: (readonly [weight: number, arbitrary: fc.Arbitrary<T>])[]) =>
  fc.oneof(...choices.map(([weight, arbitrary]) => ({ weight, arbitrary })));
/** One of the words of a text. `_` stands for an empty one. */
const wordOf = (text: string) => fc.constantFrom(...text.split(' ').map((word) => (word === '_' ? '' : word)));

const odd = fc.oneof(
  wordOf('_ . .. % %2F %25 %00 %C3%A9 %FF __proto__ constructor 🦑 / // \\ ? # & = + ; * ~ é'),
  fc.constantFrom('\t', ' ', '\u0000'),
);
const knownPath = wordOf(
  `/health /ready /status /metrics /dump /kv?limit=2 /admin/quorum /admin/network /admin/trace /admin/replica-status ${Object.values(INTERNAL_PATHS).join(' ')}`,
);
const path = weighted(
  [6, fc.tuple(wordOf('/kv/ /kv /KV/ /kv//'), fc.array(odd, { maxLength: 4 })).map(([start, parts]) => start + parts.join(''))],
  [4, knownPath],
  [1, fc.string({ unit: 'binary-ascii', maxLength: 40 }).map((text) => `/${text}`)],
  [1, fc.string({ unit: 'binary', maxLength: 20 })],
  [1, wordOf(`* / _ http://x/kv/a http://[::1/kv/a /kv/${'k'.repeat(1_025)} ftp://x //x/kv/a x:1`)],
);
const parameter = fc.tuple(
  wordOf('quorum timeout_ms read limit prefix after since tombstones __proto__ x'),
  wordOf('_ 0 1 2 -1 1e9 NaN local committed linearizable % %00 é 1.1 100'),
);
const query = fc
  .array(parameter, { maxLength: 2 })
  .map((all) => (all.length === 0 ? '' : `?${all.map((each) => each.join('=')).join('&')}`));
const weird = fc.oneof(
  fc.constantFrom<unknown>(null, true, -1, 0.5, '', '0', '1.1', '__proto__', [], {}, [null]),
  fc.jsonValue({ maxDepth: 2 }),
);
/** A body that is nearly right: one of its members is wrong. With a wrong lineage, every request would be refused for that reason alone. */
const nearly = fc
  .tuple(
    fc.constantFrom<Readonly<Record<string, unknown>>>(
      { value: 1 },
      { write_quorum: 1, force: false },
      { seed: 1 },
      JSON.parse(encodeRequest(replicateRequest({ lineage: 'not ours' }))),
    ),
    fc.nat(),
    weird,
  )
  .map(([whole, index, wrong]) => {
    const names = Object.keys(whole).filter((name) => name !== 'lineage');
    return JSON.stringify({ ...whole, [names[index % names.length] as string]: wrong });
  });
const broken = fc.constantFrom(
  '{"value":1e400}',
  `{"value":${'['.repeat(5_000)}`,
  '\uFEFF{"value":1}',
  '{"value":1}{}',
  '{"value":"\\ud800"}',
);
const body = weighted<Buffer>(
  [3, weird.map((value) => Buffer.from(JSON.stringify({ value })))],
  [3, nearly.map((text) => Buffer.from(text))],
  [1, fc.string({ unit: 'binary', maxLength: 60 }).map((text) => Buffer.from(text))],
  [1, fc.uint8Array({ maxLength: 60 }).map((bytes) => Buffer.from(bytes))],
  [1, broken.map((text) => Buffer.from(text))],
);
const named = (name: string, values: fc.Arbitrary<string>) => values.map((value) => [name, value] as const);
const header = weighted<readonly [string, string]>(
  [6, named('Content-Type', fc.constantFrom('application/json', 'application/json; charset=utf-16', 'text/plain', ''))],
  [3, named('Authorization', fc.constantFrom('right', 'Bearer x', 'Basic eDp4', ''))],
  [1, named('Connection', fc.constantFrom('close', 'keep-alive', 'Upgrade', 'TE, close', ''))],
  [1, named('Expect', wordOf('100-continue x _'))],
  [1, named('Content-Encoding', wordOf('gzip br identity _'))],
  [1, named('Upgrade', wordOf('websocket h2c'))],
  [1, named('kvctl-from', wordOf('n1 n2 __proto__ _'))],
  [1, fc.tuple(fc.stringMatching(/^[A-Za-z][A-Za-z0-9!#$%&'*+.^_`|~-]{0,20}$/), fc.string({ unit: 'binary-ascii', maxLength: 40 }))],
);
const method = weighted(
  [5, fc.constant('PUT')],
  [4, wordOf('GET POST DELETE')],
  [1, wordOf('HEAD OPTIONS PATCH TRACE PROPFIND QUERY CONNECT get BREW M-SEARCH')],
);
const damage = fc.array(fc.tuple(fc.nat({ max: 400 }), fc.uint8Array({ maxLength: 4 })), { minLength: 1, maxLength: 3 });
const fuzzRequest: fc.Arbitrary<FuzzRequest> = fc.record({
  method,
  target: fc.tuple(path, query).map((parts) => parts.join('')),
  headers: fc.array(header, { maxLength: 3 }),
  body: fc.option(body, { freq: 4, nil: null }),
  isChunked: fc.boolean(),
  damage: weighted<FuzzRequest['damage']>([3, fc.constant([])], [1, damage]),
});

function bytesOf({ method, target, headers, body, isChunked, damage }: FuzzRequest, token: string): Buffer {
  const sent = headers.map(([name, value]) => [name, value === 'right' && name === 'Authorization' ? `Bearer ${token}` : value]);
  const framing = body === null ? [] : [isChunked ? ['Transfer-Encoding', 'chunked'] : ['Content-Length', `${body.length}`]];
  // Line breaks in a target or value would make another request here; damaged requests cover them.
  const lines = [`${method} ${target} HTTP/1.1`, 'Host: node', ...[...sent, ...framing].map((each) => each.join(': '))].map((line) =>
    line.replace(/[\r\n]/g, ''),
  );
  const chunks =
    body === null
      ? []
      : isChunked
        ? [Buffer.from(`${body.length.toString(16)}\r\n`), body, Buffer.from(body.length === 0 ? '\r\n' : '\r\n0\r\n\r\n')]
        : [body];
  let bytes = Buffer.concat([Buffer.from(`${lines.join('\r\n')}\r\n\r\n`), ...chunks]);
  for (const [at, replacement] of damage)
    bytes = Buffer.concat([bytes.subarray(0, at), Buffer.from(replacement), bytes.subarray(at + replacement.length)]);
  return bytes;
}

/** Checks that the contract allows the answer. */
function check(answer: Answer): void {
  const type = answer.headers['content-type'] ?? '';
  if (answer.status === 200) {
    expect(type).toMatch(/^(application\/json; charset=utf-8|application\/x-ndjson|text\/plain; version=.*)$/);
    if (type.startsWith('application/json')) JSON.parse(answer.text);
    return;
  }
  expect(type, answer.text).toBe('application/json; charset=utf-8');
  const error = errorBody.parse(JSON.parse(answer.text));
  expect(Object.keys(error).filter((name) => name !== 'finding' && name !== 'next')).toEqual(['error', 'message', 'definite', 'detail']);
  // A request may ask for a timeout of one millisecond, within which its quorum is not met. No other 5xx is allowed here.
  if (answer.status >= 500) expect(answer.text).toContain('"error":"quorum_not_met"');
  const known = Object.hasOwn(API_ERRORS, error.error)
    ? API_ERRORS[error.error as keyof typeof API_ERRORS]
    : { status: 409, definite: false };
  expect(known).toMatchObject({ status: answer.status, definite: error.definite });
}

/** One reused connection. It is replaced when it ends. */
class Lane {
  #connection: RawConnection | null = null;
  #answered = 0;

  async send(request: FuzzRequest): Promise<void> {
    const { port } = cluster.leader;
    if (request.method === 'HEAD') {
      // If the parser gives up on a target, the answer has a body even for HEAD, because the method is not known.
      const { status, text } = await call(port, {
        method: 'HEAD',
        path: `/${encodeURI(request.target.toWellFormed())}`,
        timeoutMs: ANSWER_MS,
      });
      expect(text).toBe('');
      expect(status).toBeLessThan(500);
      return;
    }
    const bytes = bytesOf(request, cluster.token);
    if (request.damage.length > 0) return this.#sendDamaged(bytes);
    if (this.#connection === null || this.#connection.isEnded || this.#connection.answers.at(-1)?.headers.connection === 'close') {
      this.close();
      this.#connection = new RawConnection(port);
      this.#answered = 0;
    }
    const connection = this.#connection.send(bytes);
    const finals = () => connection.answers.filter(({ status }) => status >= 200);
    // A request after which the node ends the connection is answered, too.
    for (let wanted = connection.answers.length + 1; finals().length === this.#answered; wanted += 1)
      await connection.first(wanted, ANSWER_MS);
    const answers = finals().slice(this.#answered);
    expect(answers).toHaveLength(1);
    for (const answer of answers) check(answer);
    this.#answered += 1;
  }

  /** The damaged bytes may contain any number of requests. But the connection must end, and every response must be valid. */
  async #sendDamaged(bytes: Buffer): Promise<void> {
    const connection = new RawConnection(cluster.leader.port);
    connection.send(bytes).socket.end();
    const answers = await connection.toEnd(ANSWER_MS);
    connection.close();
    // The damage may have turned the method into HEAD.
    if (!bytes.includes('HEAD')) for (const answer of answers.filter(({ status }) => status >= 200)) check(answer);
  }

  /** Checks that nothing came that was not asked for. */
  close(): void {
    if (this.#connection === null) return;
    expect(this.#connection.answers.filter(({ status }) => status >= 200)).toHaveLength(this.#answered);
    this.#connection.close();
  }
}

const openFiles = (pid: number): number => (existsSync(`/proc/${pid}/fd`) ? readdirSync(`/proc/${pid}/fd`).length : 0);

test(`${REQUESTS} random requests are answered one by one, and leave nothing behind`, async () => {
  const { leader } = cluster;
  const { pid } = leader;
  const lanes = Array.from({ length: SIDE_BY_SIDE }, () => new Lane());
  const filesBefore = openFiles(pid);
  const rss: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    const property = fc.property(fc.array(fuzzRequest, { minLength: SIDE_BY_SIDE, maxLength: SIDE_BY_SIDE }), async (requests) => {
      await Promise.all(requests.map((request, index) => (lanes[index] as Lane).send(request)));
    });
    // Shrinking is off, because it would send thousands of requests more, and the first failure says enough.
    await fc.assert(property, { numRuns: REQUESTS / ROUNDS / SIDE_BY_SIDE, seed: FIRST_SEED + round, endOnFailure: true });
    rss.push((await leader.status())?.loop.rss_bytes ?? Number.NaN);
  }
  for (const lane of lanes) lane.close();

  const status = await leader.status();
  expect([status?.pid, status?.phase, status?.waiting_writes]).toEqual([pid, 'open', 0]);
  // A request with a node's name and token, but another path, looks like that of a node with another protocol.
  const complaints = cluster.nodes.flatMap((node) => node.complaints);
  expect(complaints.filter((line) => !line.includes('does not use protocol'))).toEqual([]);
  console.log(`fuzz: resident after each fifth: ${rss.map((bytes) => `${Math.round(bytes / MIB)} MiB`).join(', ')}`);
  // The first fifth is for warming up. A leak per request would show four times as much in the rest.
  expect(rss.at(-1)).toBeLessThan((rss[0] as number) + 32 * MIB);
  // Connections of the test client's own agent stay open for a while.
  await until('the connections are closed', () => openFiles(pid) <= filesBefore + 64);

  await leader.reaches('has its follower level', ({ head, replicas }) => replicas.every(({ watermark }) => watermark === head));
  const [first, second] = await Promise.all(
    // The first line is left out, because each node removes its tombstones at its own time.
    cluster.nodes.map(async ({ port }) => (await call(port, { path: '/dump' })).text.split('\n').slice(1)),
  );
  // Some of the requests were valid writes.
  expect(Number(status?.head.split('.')[1])).toBeGreaterThan(0);
  expect(second).toEqual(first);
});
