/**
 * What the checks say of servers with one mistake. These servers replicate a write before they answer it, so that no verdict depends on the speed of the machine.
 * The snapshots have the verdicts. verdicts.integration.test.ts is about times.
 *
 * One server is graded at a time. Graders and servers share this process, so on a busy machine a read would otherwise wait behind the
 * requests of other gradings for longer than its timeout of 5 s.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { CHECKS } from '../../../../src/extensions/programs/grader/checks/all.ts';
import { type ProbeResult, probeServers } from '../../../../src/extensions/programs/grader/harness/calibrate.ts';
import { type CheckFinding, pass } from '../../../../src/extensions/programs/grader/harness/check.ts';
import type { GradedServers } from '../../../../src/extensions/programs/grader/harness/graded-servers.ts';
import { measureTiming, type Timing } from '../../../../src/extensions/programs/grader/harness/measure-timing.ts';
import { SystemUnderTest } from '../../../../src/extensions/programs/grader/harness/system-under-test.ts';
import { Grader } from '../../../../src/extensions/programs/grader/run-checks.ts';
import type { LabRead, Reply } from '../../../../src/extensions/programs/labs/api/client.ts';
import { FIRST_PACE } from '../../../../src/extensions/programs/labs/polling-intervals.ts';
import type { LabNode, NodeControl } from '../../../../src/extensions/programs/labs/servers.ts';
import { KvctlError } from '../../../../src/lib/errors.ts';
import type { Mapping } from '../../../../src/store/api/labs/dialect.ts';
import { expectSoundText } from '../../../support/sound-text.ts';
import { type Answer, pass as passTime, type Request, startStore, stopClock, USUAL } from '../labs/small-store.ts';
import { findingText } from './finding.ts';

interface Call {
  readonly node: number;
  readonly key: string;
  readonly value: unknown;
  /** `vain` if the node does not have the key; a write to a follower is `misdirected`. */
  readonly kind: 'read' | 'vain read' | 'write' | 'delete' | 'vain delete' | 'misdirected';
}
interface Servers {
  /** Those of the leader and its followers. */
  readonly stores: Map<string, unknown>[];
  readonly down: Set<string>;
  quorum: number;
  /** How often nodes were started again. */
  starts: number;
  /** How many requests there were for each key. */
  readonly requests: Map<string, number>;
}
/** Answers a request in its own way, or returns false and leaves that to a right server. */
type Mistake = (call: Call, servers: Servers) => Answer | false | Promise<Answer | false>;

const NAMES = ['leader', 'f1', 'f2', 'f3'];
const MAPPING: Mapping = { ...USUAL, remove: { method: 'DELETE', path: '/write', query: { key: '{key}' }, ok: USUAL.write.ok } };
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
function callOf(node: number, { call, query, body }: Request, { stores }: Servers): Call {
  const { key = query.get('key') as string, value } = (body ?? {}) as Partial<Call>;
  const vain = stores[node]!.has(key) ? '' : 'vain ';
  if (call.startsWith('POST')) return { node, key, value, kind: node > 0 ? 'misdirected' : 'write' };
  return { node, key, value, kind: call.startsWith('GET') ? `${vain}read` : `${vain}delete` };
}
async function when(isSo: () => boolean): Promise<void> {
  while (!isSo()) await delay(1, undefined, { ref: false });
}
interface Options {
  readonly target?: Partial<GradedServers>;
  readonly probe?: (subject: SystemUnderTest) => Partial<ProbeResult>;
  readonly timing?: (subject: SystemUnderTest, probe: ProbeResult) => Promise<Timing>;
  /** True if the quorum cannot be set. */
  readonly isFixed?: boolean;
  /** True if the servers are probed first, as by `kvctl check`. */
  readonly isProbed?: boolean;
  /** True if the result lists the progress. */
  readonly hasSteps?: boolean;
  readonly control?: Partial<NodeControl>;
}

async function start(mistake: Mistake, { target, isFixed = false, control: own }: Options = {}): Promise<SystemUnderTest> {
  const servers: Servers = { stores: NAMES.map(() => new Map()), down: new Set(), quorum: 2, starts: 0, requests: new Map() };
  const serve = async (node: number, request: Request): Promise<Answer> => {
    const key = request.query.get('key') ?? '';
    // A delete that is sent just after its write must not overtake it on the way to the leader.
    if (request.call.startsWith('DELETE') && /^check.{8}delete\d/.test(key)) await when(() => servers.requests.has(key));
    const call = callOf(node, request, servers);
    servers.requests.set(call.key, (servers.requests.get(call.key) ?? 0) + 1);
    if (servers.down.has(NAMES[node]!)) {
      passTime(2_000);
      return null;
    }
    const answer = await mistake(call, servers);
    return answer === false ? answerOf(call, servers) : answer;
  };
  const peers = NAMES.map((name, node) => startStore((request) => serve(node, request), { name }));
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
    outputOf: async ({ name }, lines) => `lab_${name}_1 | its last ${lines} lines\n`,
    limitsReached: async () => ['f2 reached its memory limit of 512 MB'],
    ...own,
  };
  const [leader, ...followers] = (await Promise.all(peers)) as [LabNode, ...LabNode[]];
  const known = { mapping: MAPPING, leader, followers, quorum: 2, delay: null, isDurable: true, timeoutMs: 20_000 };
  const subject = new SystemUnderTest({ ...known, ...target }, control, new AbortController().signal);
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
  probe: ({ leader, peers }: SystemUnderTest): Partial<ProbeResult> => {
    const reply = { node: 'leader', method: 'POST', url: `${leader.url}/write`, status, answer: 'no', outcome: 'refused' };
    const arrivedAt = peers.filter(({ name }) => names.includes(name));
    return { refused: { replies: Array(3).fill({ ...reply, sentMs: 10, endMs: 50 } as Reply), arrivedAt, reads: [] } };
  },
});
/** The analysis of a submission, with the latencies in its tables. */
const analysis = (
  plots: readonly string[],
  tables: Readonly<Record<string, readonly number[]>> = {},
  runs: readonly string[] = [],
): Partial<GradedServers> => ({
  ownDelay: { kind: 'uniform', min: 0, max: 100 },
  handedIn: {
    tables: Object.entries(tables).map(([name, ms]) => {
      const latencies = new Map(ms.map((each, index) => [index + 1, each]));
      return { name, column: name === 'b.csv' ? 'mean' : null, latencies, isInMs: name === 'b.csv', isAmbiguous: false };
    }),
    plots,
    runs,
    test: { kind: 'none', files: [], why: 'no test' },
    runTest: () => Promise.reject(new Error('there is no test')),
  },
});

const right: Mistake = () => false;
/** The first message for a key reaches f3 last. */
const keepsLast: Mistake = (call, all) => call.node === 0 && all.stores[3]!.has(call.key) && changeAt(call, all, 0, 1, 2);
/** f3 gets a watched write only after it was asked for it several times. */
const waitsForF3: Mistake = async (call, all) => {
  if (!/timed/.test(call.key)) return false;
  changeAt(call, all, 0, 1, 2);
  await when(() => all.requests.get(call.key)! > 8);
  return changeAt(call, all, 3);
};
/** Answers the four writes that a check sends together after 150 ms for each follower of the quorum. */
function slowAtQuorum(): Mistake {
  let count = 0;
  return async (_, { quorum }) => {
    const last = 4 * Math.ceil(++count / 4);
    if (count === last) passTime(150 * quorum);
    await when(() => count >= last);
    return false as const;
  };
}
/** The leader gets a forwarded write only after it was asked for it in vain. */
function forwardsLate(): Mistake {
  const forwarded = new Map<string, Call>();
  return (call, all) => {
    if (call.kind === 'misdirected') return forwarded.set(call.key, call) && [202];
    return call.kind === 'vain read' && forwarded.has(call.key) && changeAt(forwarded.get(call.key)!, all, 0) && [404];
  };
}
/** The first two writes after a restart come before the leader has reached its followers. */
function readyLate(): Mistake {
  let count = 0;
  return (_, { starts }) => starts > 0 && ++count <= 2 && [503, 'not ready'];
}
/** As `readyLate`, and the followers ignore a write until the leader has counted as many writes as before the restart. */
function countsAgainAndReadyLate(): Mistake {
  const writes = { before: 0, after: 0 };
  return (call, all) => {
    writes[all.starts > 0 ? 'after' : 'before'] += 1;
    if (all.starts === 0 || writes.after > writes.before) return false;
    return writes.after <= 2 ? [503, 'not ready'] : changeAt(call, all, 0);
  };
}
/** The first write of a key that is written twice at the beginning of the load waits for the second one, and fails. */
function failsOvertaken(): Mistake {
  let writes = 0;
  return async ({ key }) => {
    if (!key.endsWith('mixed1') || ++writes > 1) return false;
    await when(() => writes > 1);
    return [500, 'no quorum'];
  };
}
const KEY_IN_PATH: Options = { target: { mapping: { ...MAPPING, read: { ...MAPPING.read, path: '/read/{key}' } } } };
const endsF2: Mistake = ({ key }, { down, starts }) => /never/.test(key) && starts === 0 && down.add('f2') && false;
const failing = (message: string) => () => Promise.reject(new KvctlError('node_failed', message));
/** `kind` is that of the requests with the mistake; '' for all. */
type Case = readonly [what: string, ids: string, kind?: string, mistake?: Mistake, options?: Options];
const SERVERS: readonly Case[] = [
  ['sends no writes again', 'catch-up', 'read', ({ node }, { starts }) => starts > 0 && node > 0 && [404]],
  ['sends no deletes again', 'deletes-away', 'vain read', ({ node }, { starts }) => starts > 0 && node > 0 && [200, { value: 'old' }]],
  ['is right', 'leader-only round-trip late-writes parity deletes delete-missing odd-keys odd-bodies restart analysis'],
  ['is right, while followers are down', 'quorum-enforced failed-write catch-up deletes-away', '', right, { hasSteps: true }],
  ['has an unknown quorum', 'quorum-enforced failed-write catch-up deletes-away', '', right, { isFixed: true, target: { quorum: null } }],
  ['answers when all have a write', 'after-quorum', '', right, { timing: measureTiming, hasSteps: true }],
  ['has no delays', 'deletes', '', right, { timing: async () => timingOf(0) }],
  ['has no followers', 'round-trip deletes', '', right, { target: { followers: [] } }],
  ['keeps no data', 'restart', '', right, { target: { isDurable: false } }],
  ['has followers that take writes', 'leader-only', 'misdirected', (call, all) => changeAt(call, all, call.node)],
  ['has followers that store what they refuse', 'leader-only', 'misdirected', (call, all) => changeAt(call, all, call.node) && [403]],
  ['is right, with followers that refuse with status 200', 'leader-only', 'misdirected', () => [200, 'false']],
  [
    'is right, and refuses malformed requests with status 200',
    'odd-bodies',
    'write',
    ({ value }) => value === undefined && [200, { ok: false }],
  ],
  ['has followers that forward writes', 'leader-only', 'misdirected', (call, all) => changeAt(call, all, 0, 1, 2, 3)],
  ['has followers that do not answer writes', 'leader-only', 'misdirected', () => null],
  ['answers 500 for a missing key', 'round-trip', 'vain read', () => [500]],
  ['shows the value of another key', 'round-trip', 'vain read', () => [200, { value: 'value7' }]],
  ['shows the time for a missing key', 'round-trip', 'vain read', () => [200, { value: '10:30' }]],
  ['refuses writes', 'round-trip delete-missing restart', 'write', () => [400, 'not now']],
  ['loses values', 'delete-missing', 'write', () => [200]],
  ['sends nothing to f3', 'round-trip restart', 'write', (call, all) => changeAt(call, all, 0, 1, 2)],
  ['keeps old values at f3', 'round-trip', 'write', keepsLast],
  ['keeps what comes last', 'late-writes parity', 'write', keepsLast],
  ['sends no deletes to f3', 'deletes', 'delete', (call, all) => changeAt(call, all, 0, 1, 2)],
  ['sends no deletes', 'deletes', 'delete', (call, all) => changeAt(call, all, 0)],
  ['deletes nothing', 'deletes', 'delete', () => [200]],
  ['refuses deletes', 'deletes delete-missing', 'delete', () => [400]],
  ['has no route for deletes', 'deletes delete-missing', 'delete', () => [405]],
  ['answers 500 to the delete of a missing key', 'delete-missing', 'vain delete', () => [500]],
  ['has no quorum for the delete of a missing key', 'delete-missing', 'vain delete', () => [503, 'no quorum']],
  ['deletes all for a missing key', 'delete-missing', 'vain delete', (_, { stores }) => stores[1]!.clear() ?? [404]],
  ['answers 500 for some odd keys', 'odd-keys', '', ({ key }) => /[%\\]$/.test(key) && [500]],
  ['takes odd keys for others', 'odd-keys', 'read', ({ key }) => (/[+]x$/.test(key) ? [200, { value: 'x' }] : /#x$/.test(key) && [404])],
  ['has a route that matches no slash', 'odd-keys', 'read', ({ key }) => key.includes('/') && [404], KEY_IN_PATH],
  ['does not decode its path', 'odd-keys', 'read', ({ key }) => /[ /]/.test(key) && [404], KEY_IN_PATH],
  ['stores keys in an object', 'odd-keys', 'vain read', ({ key }) => key in {} && [200, { value: {} }]],
  [
    'refuses odd values',
    'odd-keys',
    'write',
    ({ value }) => /^$|^v{65536}$|^"'\n\r\t\\$|^значение 🙂$|^{"a":\[1,null]}$|^0012.50$/.test(`${value}`) && [400],
  ],
  ['refuses odd keys', 'odd-keys', '', ({ key }) => !/^\w+$/.test(key) && [400]],
  ['answers 500 to malformed requests', 'odd-bodies', 'write', ({ value }) => value === undefined && [500]],
  ['crashes on malformed requests', 'odd-bodies', 'write', ({ value }) => value === undefined && null],
  ['answers 500 to half a character', 'odd-bodies', 'write', ({ value }) => `${value}`.endsWith('\ud800') && [500]],
  ['takes a write without a value', 'odd-bodies', 'write', () => [200]],
  ['refuses writes after a restart', 'restart', 'write', (_, { starts }) => starts > 0 && [500]],
  ['is never ready after a restart', 'restart', 'write', (_, { starts }) => starts > 0 && [503]],
  ['loses its data in a restart', 'restart', 'read', (_, { starts }) => starts > 0 && [404]],
  ['counts from one again after a restart', 'restart', 'write', (call, all) => all.starts > 0 && changeAt(call, all, 0)],
  ['counts from one again, and is not ready at once', 'restart', 'write', countsAgainAndReadyLate()],
  ['needs no quorum', 'quorum-enforced failed-write', 'write', (call, all) => all.down.size > 0 && changeAt(call, all, 0)],
  [
    'stores failed writes at its followers',
    'failed-write',
    'write',
    (call, all) => all.down.size + all.quorum > 3 && changeAt(call, all, 1, 2, 3) && [503, 'no quorum'],
  ],
  ['changes values', 'round-trip', 'read', ({ key }) => /round/.test(key) && [200, { value: 'other' }]],
  ['fails during concurrent requests', 'concurrent-requests', '', ({ key }) => /mixed/.test(key) && [500]],
  ['fails a write that another one of its key has overtaken', 'concurrent-requests', 'write', failsOvertaken()],
  ['does not answer concurrent requests', 'concurrent-requests', '', ({ key }) => /mixed/.test(key) && null],
  ['answers with 500 what all have', 'round-trip', '', right, refused('leader f1 f2 f3')],
  ['gives up too early', 'round-trip', '', right, { ...refused('leader f1 f2 f3'), target: { delay: { kind: 'constant', value: 100 } } }],
  ['answers with 500 what f1 and f2 have', 'round-trip', '', right, refused('f1 f2')],
  ['answers with 500 what only it has', 'round-trip', '', right, refused('leader')],
  ['has no route for writes', 'round-trip', '', right, refused('', 404)],
  ['has an analysis without values', 'analysis', '', right, { target: analysis([]) }],
  ['has only a run of kvctl', 'analysis', '', right, { target: analysis([], {}, ['runs/a']) }],
  ['has a plot', 'analysis', '', right, { target: analysis(['plot.png']), isFixed: true }],
  ['has a table, and one quorum', 'analysis', '', right, { target: analysis([], { 'a.csv': [10, 20, 30] }), isFixed: true }],
];
/** These run with a clock that stands still. */
const TIMED: readonly Case[] = [
  ['has a right table', 'analysis', 'write', slowAtQuorum(), { target: analysis([], { 'a.csv': [9, 9, 9], 'b.csv': [10, 20, 30.04] }) }],
  ['has a wrong table', 'analysis', 'write', slowAtQuorum(), { target: analysis([], { 'b.csv': [10, 10, 10] }), hasSteps: true }],
  ['waits for f3', 'concurrent-requests', 'write', waitsForF3, { hasSteps: true }],
  ['sends only to its quorum', 'round-trip', 'write', (call, all) => all.quorum === 1 && changeAt(call, all, 0, 1), { isProbed: true }],
  ['sends only to f1', 'round-trip late-writes', 'write', (call, all) => changeAt(call, all, 0, 1), { isProbed: true }],
  ['fails after it has sent to f1', 'round-trip', 'write', (call, all) => changeAt(call, all, 0, 1) && [500, 'no'], { isProbed: true }],
  ['takes no writes at all', 'round-trip leader-only', 'write', () => [405], { isProbed: true }],
  ['has followers that forward after they answer', 'leader-only', '', forwardsLate()],
  ['is right, and not ready at once after a restart', 'restart', 'write', readyLate()],
  ['hangs during concurrent requests', 'concurrent-requests', 'write', () => passTime(20_000) ?? null],
  ['has a log', 'round-trip', 'vain read', ({ key }) => /never/.test(key) && [500]],
  ['has a follower that ends', 'round-trip leader-only', '', endsF2, { hasSteps: true }],
  ['has one that does not start again', 'round-trip leader-only', '', endsF2, { control: { start: failing('f2 does not start') } }],
  ['cannot be started with another quorum', 'parity', '', right, { control: { setQuorum: failing('the leader ended') } }],
];

/** Returns the requests as `requests: 1 POST leader, 3 GET f1`. */
function evidenceOf(requests: readonly { readonly method: string; readonly node: string }[]): string {
  const texts = [...Map.groupBy(requests, ({ method, node }) => `${method} ${node}`)].map(([what, { length }]) => `${length} ${what}`);
  return texts.length === 0 ? '' : `requests: ${texts.join(', ')}`;
}

function textOf(id: string, finding: CheckFinding): string {
  const why = finding.why
    .replace(/[\d.]+ m?s(?= after| without| later)/g, '<time>')
    .replace(/(?<=Of |^)\d+(?= concurrent| reads)|\d+(?= (failed|were never))/g, '<number>')
    .replace(/(?<=check|value)[\da-f]{8}\w+/g, '<id>');
  const evidence = id === 'concurrent-requests' ? '' : evidenceOf(finding.requests);
  const figures = id === 'analysis' ? finding.figures.map((row) => JSON.stringify(row)) : [];
  return findingText(id, { ...finding, why }, [evidence, ...figures]);
}

async function verdictsOn(servers: Case): Promise<string> {
  const [what, ids, kind = '', mistake = right, options = {}] = servers;
  const subject = await start((call, servers) => call.kind.endsWith(kind) && mistake(call, servers), options);
  const steps: string[] = [];
  subject.onDetail = (text) => steps.push(text);
  const probe = options.isProbed ? await probeServers(subject) : { ...PROBE, ...options.probe?.(subject) };
  const timing = options.timing?.(subject, probe) ?? Promise.resolve(timingOf(377));
  const grader = new Grader(subject, probe);
  const context = { subject, probe, isTimed: false, timing: () => timing, outage: () => grader.outage() };
  const lost = new Set(probe.lost.map(({ peer }) => peer.name));
  const lines = lost.size > 0 ? [`  writes are lost at ${[...lost].join(', ')}; safe quorum: ${probe.safeQuorum}`] : [];
  for (const id of ids.split(' ')) {
    const check = CHECKS.find((each) => each.id === id)!;
    const finding = await (TIMED.includes(servers) ? grader.run(check) : check.run(context));
    if (what.startsWith('is right')) expect(finding.verdict, `${id} of a correct leader: ${finding.why}`).not.toBe('fail');
    lines.push(textOf(id, finding));
  }
  if (options.hasSteps) lines.push(['  steps:', ...steps].join('\n    '));
  return lines.join('\n');
}

test.for([...SERVERS, ...TIMED])('a leader that %s', { timeout: 180_000 }, async (servers) => {
  if (TIMED.includes(servers)) stopClock();
  const text = await verdictsOn(servers);
  expectSoundText({ text });
  expect(text).toMatchSnapshot();
});

test('a write that arrives late does not count as lost because the next quorum starts its follower without data', async () => {
  const late = new Map<string, Call>();
  let stores: Servers['stores'] = [];
  const holdsBack: Mistake = (call, all) => {
    stores = all.stores;
    return call.kind === 'write' && late.set(call.key, call) && changeAt(call, all, 0, 1, 2);
  };
  const setQuorum = async (quorum: number): Promise<number> => {
    for (const data of [late, ...stores]) data.clear();
    return quorum;
  };
  const subject = await start(holdsBack, { control: { setQuorum } });
  subject.onDetail = (step) => {
    if (step.startsWith('waiting')) for (const { key, value } of late.values()) stores[3]!.set(key, value);
  };
  expect((await measureTiming(subject, PROBE)).lost).toEqual([]);
});

test('the delays are not blamed for the time that concurrent writes wait for each other', async () => {
  stopClock();
  const subject = await start(right, { target: { delay: { kind: 'uniform', min: 0, max: 0.5 } } });
  const context = {
    subject,
    probe: { ...PROBE, safeQuorum: 1 },
    isTimed: true,
    timing: async () => timingOf(377),
    outage: failing('no outage'),
  };
  expect(await CHECKS.find(({ id }) => id === 'delay-range')!.run(context)).toMatchObject({ verdict: 'pass' });
});

const NEEDS = ['writes', 'followers', 'two followers', 'all followers', 'reads', 'copies', 'safe copies', 'remove', 'control'] as const;

/** Returns the needs that are not met, by the reason. */
async function unmetOf(
  what: string,
  target: Partial<GradedServers>,
  probe: (subject: SystemUnderTest) => Partial<ProbeResult> = () => ({}),
) {
  const subject = await start(right, { target });
  const control = what === 'cannot be stopped' ? null : subject.control;
  const grader = new Grader(new SystemUnderTest(subject.target, control, subject.signal), { ...PROBE, ...probe(subject) });
  const check = { id: 'x', part: 'task', title: '', about: '', run: async () => pass('') } as const;
  const results = await Promise.all(NEEDS.map((need) => grader.run({ ...check, needs: [need] })));
  const unmet = Map.groupBy(
    results.filter(({ verdict }) => verdict !== 'pass'),
    ({ why }) => why.replace(/:\d+/g, ''),
  );
  const lines = [...unmet].map(([why, checks]) => `  needs ${checks.flatMap(({ needs }) => needs).join(', ')}\n    ${why}`);
  return [`Servers that ${what}`, ...lines].join('\n');
}

test('a check that cannot run says what it needs', async () => {
  const lost = ({ followers }: SystemUnderTest) => [{ peer: followers[0]!, key: 'a', reading: {} as LabRead }];
  const needs = await Promise.all([
    unmetOf('lack nothing', {}),
    unmetOf('have no followers', { followers: [] }),
    unmetOf('have other followers, too', { otherFollowerCount: 2 }),
    unmetOf('do not all answer', {}, ({ followers }) => ({ silent: followers.slice(1) })),
    unmetOf('cannot all be read', {}, ({ followers }) => ({
      unreadable: followers.slice(1).map((peer) => ({ peer, why: 'answers 404' })),
    })),
    unmetOf('lose writes', {}, (subject) => ({ lost: lost(subject), safeQuorum: null })),
    unmetOf('lose writes at quorum 1', {}, (subject) => ({ lost: lost(subject) })),
    unmetOf('refuse writes', {}, refused('').probe),
    unmetOf('cannot delete', { mapping: USUAL }),
    unmetOf('cannot be stopped', {}),
  ]);
  const text = needs.join('\n\n');
  expectSoundText({ text });
  expect(text).toMatchSnapshot();
});
