/**
 * What the checks say of servers with one mistake. These servers replicate a write before they answer it, so that no verdict depends on the speed of the machine.
 * testdata/checks.txt has the verdicts. verdicts.test.ts is about times.
 */
import { createServer } from 'node:http';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, onTestFinished, test } from 'vitest';
import { CHECKS } from '../../src/grader/all.ts';
import { pass } from '../../src/grader/check.ts';
import { Grader } from '../../src/grader/grade.ts';
import type { GradedServers } from '../../src/grader/graded-servers.ts';
import { causeOutage } from '../../src/grader/outage.ts';
import { type ProbeResult, probeServers } from '../../src/grader/probe.ts';
import { mapConcurrently, Subject } from '../../src/grader/subject.ts';
import { measureTiming, type Timing } from '../../src/grader/timing.ts';
import type { Reading, Reply } from '../../src/labs/api.ts';
import { FIRST_PACE } from '../../src/labs/pace.ts';
import type { LabNode, NodeControl } from '../../src/labs/servers.ts';
import { Prng } from '../../src/lib/prng.ts';
import type { Mapping } from '../../src/store/api/labs/dialect.ts';
import { expectGolden } from '../support/golden.ts';

interface Call {
  readonly node: number;
  readonly key: string;
  readonly value: unknown;
  /** `vain` if the node does not have the key; a write to a follower is `misdirected`. */
  readonly kind: 'read' | 'vain read' | 'write' | 'delete' | 'vain delete' | 'misdirected';
}
/** null: the connection ends without an answer. */
type Answer = readonly [status: number, body?: unknown] | null;
interface Servers {
  /** Those of the leader and its followers. */
  readonly stores: Map<string, unknown>[];
  readonly down: Set<string>;
  quorum: number;
  /** How often nodes were started again. */
  starts: number;
}
/** Answers a request in its own way, or returns false and leaves that to a right server. */
type Mistake = (call: Call, servers: Servers) => Answer | false;

const NAMES = ['leader', 'f1', 'f2', 'f3'];
const MAPPING: Mapping = {
  write: { method: 'POST', path: '/write', body: { key: '{key}', value: '{value}' }, ok: { status: 200, body: null } },
  read: { method: 'GET', path: '/read', query: { key: '{key}' }, ok: { status: 200, body: { value: '{value}' } } },
  remove: { method: 'DELETE', path: '/write', query: { key: '{key}' }, ok: { status: 200, body: null } },
};
const PROBE: ProbeResult = { silent: [], unreadable: [], refused: null, lost: [], safeQuorum: 3, writes: [] };
/** Waits for what these servers never do are short. */
const SHORT_WAITS = { pollMs: 2, watchMs: 20, settleMs: 40, catchUpMs: 40 };
const PACE = { ...FIRST_PACE, ...SHORT_WAITS, concurrency: 8, marginMs: 5, longestMs: 1, readMs: 0.1, visibleMs: 50 };

/** Stores or deletes at these nodes only. */
function changeAt({ kind, key, value }: Call, { stores }: Servers, ...nodes: readonly number[]): Answer {
  for (const store of nodes.map((node) => stores[node]!)) kind.endsWith('delete') ? store.delete(key) : store.set(key, value);
  return [200, 'stored'];
}
function answerOf(call: Call, servers: Servers): Answer {
  const { node, key, value, kind } = call;
  if (kind.endsWith('read')) return kind === 'read' ? [200, { value: servers.stores[node]!.get(key) }] : [404, 'no such key'];
  if (kind === 'misdirected') return [403, 'ask the leader'];
  if (typeof key !== 'string' || (kind === 'write' && value === undefined)) return [400, 'expected a key and a value'];
  const alive = [...NAMES.keys()].filter((index) => !servers.down.has(NAMES[index]!));
  return alive.length > servers.quorum ? changeAt(call, servers, ...alive) : [503, 'no quorum'];
}
function callOf(node: number, method: string, url: string, text: string, { stores }: Servers): Call {
  let [key, value] = [new URL(url, 'http://node').searchParams.get('key') as string, undefined];
  try {
    ({ key = key, value } = JSON.parse(text));
  } catch {}
  const vain = stores[node]!.has(key) ? '' : 'vain ';
  const kind = method === 'GET' ? (`${vain}read` as const) : method === 'DELETE' ? (`${vain}delete` as const) : 'write';
  return { node, key, value, kind: kind === 'write' && node > 0 ? 'misdirected' : kind };
}
interface Options {
  readonly target?: Partial<GradedServers>;
  readonly probe?: (subject: Subject) => Partial<ProbeResult>;
  readonly timing?: (subject: Subject, probe: ProbeResult) => Promise<Timing>;
  /** True if the quorum cannot be set. */
  readonly isFixed?: boolean;
  /** How long a write takes for each follower of the quorum. */
  readonly stepMs?: number;
  /** True if the connection ends after each answer, which does not announce it. */
  readonly hangsUp?: boolean;
}

async function start(mistake: Mistake, { target, isFixed = false, stepMs = 0, hangsUp = false }: Options = {}): Promise<Subject> {
  const servers: Servers = { stores: NAMES.map(() => new Map()), down: new Set(), quorum: 2, starts: 0 };
  const peers = NAMES.map(async (name, node): Promise<LabNode> => {
    const server = createServer(async (incoming, outgoing) => {
      const text = Buffer.concat(await incoming.toArray()).toString();
      const call = callOf(node, incoming.method ?? '', incoming.url ?? '', text, servers);
      const own = !servers.down.has(name) && mistake(call, servers);
      const answer = servers.down.has(name) ? null : own === false ? answerOf(call, servers) : own;
      if (stepMs > 0 && call.kind === 'write') await delay(stepMs * servers.quorum);
      if (answer === null) incoming.socket.destroy();
      else outgoing.writeHead(answer[0]).end(JSON.stringify(answer[1] ?? ''), () => void (hangsUp && incoming.socket.end()));
    });
    onTestFinished(() => void server.close().closeAllConnections());
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return { name, url: `http://127.0.0.1:${(server.address() as { port: number }).port}` };
  });
  const control: NodeControl = {
    stop: async (nodes) => {
      for (const { name } of nodes) servers.down.add(name);
    },
    start: async (nodes) => {
      servers.starts += 1;
      for (const { name } of nodes) {
        servers.down.delete(name);
        servers.stores[NAMES.indexOf(name)] = new Map(servers.stores[0]);
      }
    },
    ...(isFixed ? {} : { setQuorum: async (quorum) => (servers.quorum = quorum) }),
  };
  const [leader, ...followers] = (await Promise.all(peers)) as [LabNode, ...LabNode[]];
  const known = { mapping: MAPPING, leader, followers, quorum: 2, delay: null, isDurable: true, timeoutMs: 5_000 };
  const subject = new Subject({ ...known, ...target }, control, new AbortController().signal);
  subject.pace = PACE;
  return subject;
}

/** Of two messages to a follower the second one comes first in 3 of 8 cases, by more minutes than any test takes; with a step of 0 in none. */
const timingOf = (step: number): Timing => {
  const writes = Array.from({ length: 40 }, (_, i) => ({ afterMs: 1e4 * ((i * step) % 1000), byMs: 1e4 * ((i * step) % 1000) }));
  return { writes: writes.map((arrival) => ({ arrivals: [arrival, arrival, arrival] })), diagnosis: {}, lost: [] } as unknown as Timing;
};
/** The plain writes got this answer, and came to these nodes. */
const refused = (names: string, status = 500) => ({
  probe: ({ leader, peers }: Subject): Partial<ProbeResult> => {
    const reply = { node: 'leader', method: 'POST', url: `${leader.url}/write`, status, answer: 'no', outcome: 'refused' };
    const arrivedAt = peers.filter(({ name }) => names.includes(name));
    return { refused: { replies: Array(3).fill({ ...reply, sentMs: 10, endMs: 50 } as Reply), arrivedAt, reads: [] } };
  },
});
/** The analysis of a submission, with the latencies in its tables. */
const analysis = (plots: readonly string[], tables: Readonly<Record<string, readonly number[]>> = {}): Partial<GradedServers> => ({
  ownDelay: { kind: 'uniform', min: 0, max: 100 },
  handedIn: {
    tables: Object.entries(tables).map(([name, ms]) => ({
      ...{
        name,
        column: null,
        latencies: new Map(ms.map((each, index) => [index + 1, each])),
        isInMs: name === 'b.csv',
        isAmbiguous: false,
      },
    })),
    ...{ plots, test: { kind: 'none', files: [], why: 'no test' }, runTest: () => Promise.reject(new Error('there is no test')) },
  },
});

const right: Mistake = () => false;
/** `kind` is that of the requests with the mistake; '' for all. */
type Case = readonly [what: string, ids: string, kind?: string, mistake?: Mistake, options?: Options];
const SERVERS: readonly Case[] = [
  ['sends no writes again', 'catch-up', 'read', ({ node }, { starts }) => starts > 0 && node > 0 && [404]],
  ['sends no deletes again', 'deletes-away', 'vain read', ({ node }, { starts }) => starts > 0 && node > 0 && [200, { value: 'old' }]],
  ['is right', 'leader-only round-trip late-writes parity deletes delete-missing odd-keys odd-bodies restart analysis'],
  ['is right, while followers are down', 'quorum-enforced failed-write catch-up deletes-away'],
  ['has an unknown quorum', 'quorum-enforced failed-write catch-up deletes-away', '', right, { isFixed: true, target: { quorum: null } }],
  ['answers when all have a write', 'after-quorum', '', right, { timing: measureTiming }],
  ['has no delays', 'deletes late-writes', '', right, { timing: async () => timingOf(0) }],
  ['has no followers', 'round-trip deletes', '', right, { target: { followers: [] } }],
  ['keeps no data', 'restart', '', right, { target: { isDurable: false } }],
  ['has followers that take writes', 'leader-only', 'misdirected', (call, all) => changeAt(call, all, call.node)],
  ['has followers that store what they refuse', 'leader-only', 'misdirected', (call, all) => changeAt(call, all, call.node) && [403]],
  ['has followers that forward writes', 'leader-only', 'misdirected', (call, all) => changeAt(call, all, 0, 1, 2, 3)],
  ['has followers that do not answer writes', 'leader-only', 'misdirected', () => null],
  ['fails over a missing key', 'round-trip', 'vain read', () => [500]],
  ['shows the value of another key', 'round-trip', 'vain read', () => [200, { value: 'value7' }]],
  ['shows the time for a missing key', 'round-trip', 'vain read', () => [200, { value: '10:30' }]],
  ['refuses writes', 'round-trip parity delete-missing restart', 'write', () => [400, 'not now']],
  ['loses values', 'parity delete-missing', 'write', () => [200]],
  ['sends nothing to f3', 'round-trip parity odd-keys restart', 'write', (call, all) => changeAt(call, all, 0, 1, 2)],
  [
    'keeps old values at f3',
    'late-writes round-trip',
    'write',
    (call, all) => all.stores[3]!.has(call.key) && changeAt(call, all, 0, 1, 2),
  ],
  ['sends no deletes to f3', 'deletes', 'delete', (call, all) => changeAt(call, all, 0, 1, 2)],
  ['sends no deletes', 'deletes', 'delete', (call, all) => changeAt(call, all, 0)],
  ['deletes nothing', 'deletes', 'delete', () => [200]],
  ['refuses deletes', 'deletes delete-missing', 'delete', () => [400]],
  ['has no route for deletes', 'deletes delete-missing', 'delete', () => [405]],
  ['fails over the delete of a missing key', 'delete-missing', 'vain delete', () => [500]],
  ['has no quorum for the delete of a missing key', 'delete-missing', 'vain delete', () => [503, 'no quorum']],
  ['deletes all for a missing key', 'delete-missing', 'vain delete', (_, { stores }) => stores[1]!.clear() ?? [404]],
  ['fails over some odd keys', 'odd-keys', '', ({ key }) => /[%\\]$/.test(key) && [500]],
  ['takes odd keys for others', 'odd-keys', 'read', ({ key }) => (/[+]x$/.test(key) ? [200, { value: 'x' }] : /#x$/.test(key) && [404])],
  ['stores keys in an object', 'odd-keys', 'vain read', ({ key }) => key in {} && [200, { value: {} }]],
  [
    'refuses odd values',
    'odd-keys',
    'write',
    ({ value }) => /^$|^v{65536}$|^"'\n\r\t\\$|^значение 🙂$|^{"a":\[1,null]}$|^0012.50$/.test(`${value}`) && [400],
  ],
  ['refuses odd keys', 'odd-keys', '', ({ key }) => !/^\w+$/.test(key) && [400]],
  ['fails over malformed requests', 'odd-bodies', 'write', ({ value }) => value === undefined && [500]],
  ['ends over malformed requests', 'odd-bodies', 'write', ({ value }) => value === undefined && null],
  ['fails over half a character', 'odd-bodies', 'write', ({ value }) => `${value}`.endsWith('\ud800') && [500]],
  ['takes a write without a value', 'odd-bodies', 'write', () => [200]],
  ['refuses writes after a restart', 'restart', 'write', (_, { starts }) => starts > 0 && [500]],
  ['loses its data in a restart', 'restart', 'read', (_, { starts }) => starts > 0 && [404]],
  ['counts from one again after a restart', 'restart', 'write', (call, all) => all.starts > 0 && changeAt(call, all, 0)],
  ['needs no quorum', 'quorum-enforced failed-write', 'write', (call, all) => all.down.size > 0 && changeAt(call, all, 0)],
  [
    'stores failed writes at its followers',
    'failed-write',
    'write',
    (call, all) => all.down.size + all.quorum > 3 && changeAt(call, all, 1, 2, 3) && [503, 'no quorum'],
  ],
  ['closes each connection without a word', 'round-trip parity concurrent-requests', '', right, { hangsUp: true }],
  ['fails during concurrent requests', 'concurrent-requests', '', ({ key }) => /mixed/.test(key) && [500]],
  ['does not answer concurrent requests', 'concurrent-requests', '', ({ key }) => /mixed/.test(key) && null],
  ['answers with 500 what all have', 'round-trip', '', right, refused('leader f1 f2 f3')],
  ['gives up too early', 'round-trip', '', right, { ...refused('leader f1 f2 f3'), target: { delay: { kind: 'constant', value: 100 } } }],
  ['answers with 500 what f1 and f2 have', 'round-trip', '', right, refused('f1 f2')],
  ['answers with 500 what only it has', 'round-trip', '', right, refused('leader')],
  ['has no route for writes', 'round-trip', '', right, refused('', 404)],
  ['has an analysis without values', 'analysis', '', right, { target: analysis([]) }],
  ['has a plot', 'analysis', '', right, { target: analysis(['plot.png']), isFixed: true }],
  ['has a table, and one quorum', 'analysis', '', right, { target: analysis([], { 'a.csv': [10, 20, 30] }), isFixed: true }],
];
/** Their latencies are measured, so nothing else may happen at that time. */
const ANALYSED: readonly Case[] = [
  ['has a right table', 'analysis', '', right, { target: analysis([], { 'a.csv': [9, 9, 9], 'b.csv': [10, 20, 30.04] }), stepMs: 150 }],
  ['has a wrong table', 'analysis', '', right, { target: analysis([], { 'b.csv': [10, 10, 10] }), stepMs: 150 }],
];

/** Returns the requests as ` (POST leader, 3 GET f1)`. */
function evidenceOf(requests: readonly { readonly method: string; readonly node: string }[]): string {
  const texts = [...Map.groupBy(requests, ({ method, node }) => `${method} ${node}`)].map(([what, { length }]) => `${length} ${what}`);
  return texts.length === 0 ? '' : ` (${texts.join(', ')})`;
}

async function verdictsOn([what, ids, kind = '', mistake = right, options = {}]: Case): Promise<string> {
  const subject = await start((call, servers) => call.kind.endsWith(kind) && mistake(call, servers), options);
  const probe = { ...PROBE, ...options.probe?.(subject) };
  const timing = options.timing?.(subject, probe) ?? Promise.resolve(timingOf(377));
  let outage: ReturnType<typeof causeOutage> | null = null;
  const context = { subject, probe, isTimed: false, timing: () => timing, outage: () => (outage ??= causeOutage(subject, probe)) };
  const lines: string[] = [];
  for (const id of ids.split(' ')) {
    const { verdict, why, requests, followsFrom = [] } = await CHECKS.find((check) => check.id === id)!.run(context);
    const timeless = why.replace(
      /[\d.]+(?= s (?:after|without))|(?<=Of |^)\d+(?= reads)|\d+(?= (failed|were never))|(?<=kvctl: .*: )[\d.]+(?= ms)/g,
      '…',
    );
    const text = timeless.replace(/(?<=check|value)[\da-f]{8}\w+/g, '…');
    const evidence = id === 'concurrent-requests' ? '' : evidenceOf(requests);
    lines.push(`${id}: ${verdict}. ${text}${followsFrom.length === 0 ? '' : ` [follows from ${followsFrom}]`}${evidence}`);
  }
  return `A leader that ${what}${lines.length === 1 ? `: ${lines[0]}` : ['', ...lines].join('\n  ')}`;
}

const NEEDS = ['writes', 'followers', 'two followers', 'all followers', 'reads', 'copies', 'safe copies', 'remove', 'control'] as const;

/** Returns the needs that are not met, by the reason. */
async function unmetOf(what: string, target: Partial<GradedServers>, probe: (subject: Subject) => Partial<ProbeResult> = () => ({})) {
  const subject = await start(right, { target });
  const control = what === 'cannot be stopped' ? null : subject.control;
  const grader = new Grader(new Subject(subject.target, control, subject.signal), { ...PROBE, ...probe(subject) });
  const check = { id: 'x', part: 'task', title: '', about: '', run: async () => pass('') } as const;
  const results = await Promise.all(NEEDS.map((need) => grader.run({ ...check, needs: [need] })));
  const unmet = Map.groupBy(
    results.filter(({ verdict }) => verdict !== 'pass'),
    ({ why }) => why.replace(/:\d+/g, ''),
  );
  return `Servers that ${what}: ${[...unmet].map(([why, checks]) => `${checks.flatMap(({ needs }) => needs).join(', ')}: ${why}`).join(' ')}`;
}

test('what the checks say of servers with one mistake, and what they need', { timeout: 120_000 }, async () => {
  const analysed = await Promise.all(ANALYSED.map(verdictsOn));
  const texts = await mapConcurrently(SERVERS, 8, verdictsOn);
  const lost = ({ followers }: Subject) => [{ peer: followers[0]!, key: 'a', reading: {} as Reading }];
  const needs = await Promise.all([
    unmetOf('lack nothing', {}),
    unmetOf('have no followers', { followers: [] }),
    unmetOf('have other followers, too', { unwatched: 2 }),
    unmetOf('do not all answer', {}, ({ followers }) => ({ silent: followers.slice(1) })),
    unmetOf('cannot all be read', {}, ({ followers }) => ({
      unreadable: followers.slice(1).map((peer) => ({ peer, why: 'answers 404' })),
    })),
    unmetOf('lose writes', {}, (subject) => ({ lost: lost(subject), safeQuorum: null })),
    unmetOf('lose writes at quorum 1', {}, (subject) => ({ lost: lost(subject) })),
    unmetOf('refuse writes', {}, refused('').probe),
    unmetOf('cannot delete', { mapping: { write: MAPPING.write, read: MAPPING.read } }),
    unmetOf('cannot be stopped', {}),
  ]);
  expectGolden('test/grader/testdata/checks.txt', `${[...analysed, ...texts, ...needs].join('\n')}\n`);
});

test('a leader that sends a write only to its quorum is examined further at the highest quorum', { timeout: 120_000 }, async () => {
  const subject = await start(
    (call, servers) => call.kind === 'write' && changeAt(call, servers, ...[0, 1, 2, 3].slice(0, servers.quorum + 1)),
  );
  const { lost, safeQuorum } = await probeServers(subject);
  expect([new Set(lost.map(({ peer }) => peer.name)), safeQuorum]).toEqual([new Set(['f2', 'f3']), 3]);
});

test('a server that fails is shown with the end of its log', async () => {
  const subject = await start(({ key, kind }) => kind === 'vain read' && /never/.test(key) && [500]);
  const control = {
    ...(subject.control as NodeControl),
    outputOf: async ({ name }: LabNode, lines: number) => `lab_${name}_1 | ${lines} lines`,
  };
  const grader = new Grader(new Subject(subject.target, control, subject.signal), PROBE);
  const result = await grader.run(CHECKS.find(({ id }) => id === 'round-trip')!);
  expect(result).toMatchObject({ verdict: 'fail', output: '10 lines', outputOf: 'leader' });
});

test('followers that keep what comes last fail each check that changes a key again', async () => {
  const prng = new Prng(1);
  const keepsLast: Mistake = ({ key, value, kind }, { stores }) => {
    if (!/write|delete/.test(kind)) return false;
    for (const [node, store] of stores.entries()) {
      const apply = () => (kind.endsWith('delete') ? store.delete(key) : store.set(key, value));
      node === 0 ? apply() : setTimeout(apply, 20 * prng.next());
    }
    return [200];
  };
  const text = await verdictsOn(['keeps what comes last', 'late-writes parity deletes', '', keepsLast]);
  expect(text.match(/^ {2}[\w-]+: \w+/gm)).toEqual(['  late-writes: fail', '  parity: fail', '  deletes: fail']);
});
