/**
 * What the grader says of servers with a known mistake. The checks get measurements as they make them themselves: writes of a simulated
 * leader, watched at every follower, and the record of an outage. golden/verdicts has every verdict that differs from those of a correct
 * server, a student's page, and what the terminal shows.
 */

import { expect, test } from 'vitest';
import { Output } from '../../../../src/cli/output/output.ts';
import { LEADER_ONLY } from '../../../../src/extensions/programs/grader/checks/basic-writes.ts';
import { CONCURRENT_REPLICATION, DELAY_RANGE, OWN_DELAY } from '../../../../src/extensions/programs/grader/checks/delays.ts';
import { ANALYSIS, findingOf, INTEGRATION_TEST } from '../../../../src/extensions/programs/grader/checks/deliverables.ts';
import { DELETE_MISSING } from '../../../../src/extensions/programs/grader/checks/missing-key.ts';
import { CATCH_UP, DELETES_AWAY, FAILED_WRITE, QUORUM_ENFORCED } from '../../../../src/extensions/programs/grader/checks/outage.ts';
import { AFTER_QUORUM, AT_QUORUM } from '../../../../src/extensions/programs/grader/checks/quorum.ts';
import { LATE_WRITES } from '../../../../src/extensions/programs/grader/checks/reordering.ts';
import { showReport } from '../../../../src/extensions/programs/grader/command/view.ts';
import type { ProbeResult } from '../../../../src/extensions/programs/grader/harness/calibrate.ts';
import {
  type Check,
  type CheckFinding,
  doesNotApply,
  failed,
  pass,
  unknown,
} from '../../../../src/extensions/programs/grader/harness/check.ts';
import { CAUSES, type Cause } from '../../../../src/extensions/programs/grader/harness/failure-hints.ts';
import type { GradedServers } from '../../../../src/extensions/programs/grader/harness/graded-servers.ts';
import type { Timing } from '../../../../src/extensions/programs/grader/harness/measure-timing.ts';
import type { Outage, Recovery } from '../../../../src/extensions/programs/grader/harness/run-outage.ts';
import { type Mismatch, SystemUnderTest } from '../../../../src/extensions/programs/grader/harness/system-under-test.ts';
import type { WatchedWrite } from '../../../../src/extensions/programs/grader/harness/watch-write.ts';
import { judgeDelays, judgeSending } from '../../../../src/extensions/programs/grader/inference/arrival-order.ts';
import { judgeRange } from '../../../../src/extensions/programs/grader/inference/delay-range.ts';
import { compareCurves } from '../../../../src/extensions/programs/grader/inference/latency-curve.ts';
import { judgeOverlap } from '../../../../src/extensions/programs/grader/inference/overlap.ts';
import { diagnoseTiming } from '../../../../src/extensions/programs/grader/inference/quorum-timing.ts';
import { reportOf } from '../../../../src/extensions/programs/grader/report/document.ts';
import { gradePage } from '../../../../src/extensions/programs/grader/report/markdown.ts';
import type { LabRead, Reply } from '../../../../src/extensions/programs/labs/api/client.ts';
import type { LabExchange } from '../../../../src/extensions/programs/labs/api/exchange.ts';
import type { NodeControl } from '../../../../src/extensions/programs/labs/servers.ts';
import type { Distribution } from '../../../../src/lib/distribution.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import { expectSoundText } from '../../../support/sound-text.ts';
import { USUAL } from '../labs/small-store.ts';
import { findingText } from './finding.ts';
import { type Mistake, measured, QUIET, SLOW_READS, timedWrite } from './simulated-server.ts';

const TIMED = [AT_QUORUM, CONCURRENT_REPLICATION, OWN_DELAY, DELAY_RANGE, AFTER_QUORUM];
const OUTAGE = [QUORUM_ENFORCED, FAILED_WRITE, CATCH_UP, DELETES_AWAY];
const uniform = (max: number): Distribution => ({ kind: 'uniform', min: 0, max });
const leader = { name: 'leader', url: 'http://127.0.0.1:8000' };
const followers = [1, 2, 3, 4, 5].map((number) => ({ name: `f${number}`, url: `http://127.0.0.1:${8000 + number}` }));
const PROBE: ProbeResult = { silent: [], unreadable: [], refused: null, lost: [], safeQuorum: 1, writes: [] };
const VARIABLES = ['WRITE_QUORUM', 'MIN_DELAY', 'MAX_DELAY'];

function exchange(node: string, method: string, key: string, sentMs = 0, tookMs = 2): LabExchange {
  const { url } = [leader, ...followers].find(({ name }) => name === node) ?? leader;
  const body = method === 'POST' ? `{"key":"${key}","value":"new"}` : null;
  const request = { node, method, url: `${url}/${key}`, body, contentType: 'application/json' };
  return { ...request, status: 200, answer: 'ok', sentMs, endMs: sentMs + tookMs };
}
const replyTo = (key: string, outcome: Reply['outcome'] = 'success'): Reply => {
  const [status, answer] = ({ success: [200, 'stored'], refused: [503, 'no quorum'], unanswered: [null, 'time-out'] } as const)[outcome];
  return { ...exchange('leader', 'POST', key), status, answer, outcome };
};
const reading = (node: string, key: string, value?: string): LabRead => ({
  ...exchange(node, 'GET', key),
  outcome: value === undefined ? 'absent' : 'value',
  value,
});
const lacking = (key: string, ...names: readonly string[]): Mismatch[] =>
  names.map((name) => ({ peer: followers.find((peer) => peer.name === name) ?? leader, key, reading: reading(name, key) }));

interface Servers {
  readonly mistake?: Mistake;
  readonly machine?: typeof QUIET;
  readonly max?: number;
  /** The quorum of a leader whose quorum cannot be set. */
  readonly fixedAt?: number;
  /** How many of the followers are watched. */
  readonly watched?: number;
  readonly target?: Partial<GradedServers>;
  readonly outage?: Partial<Outage>;
  readonly lost?: readonly Mismatch[];
}

function writesOf({ mistake = 'none', machine = QUIET, max = 100, fixedAt, watched = 5, target }: Servers): WatchedWrite[] {
  const prng = new Prng(1);
  const server = { mistake, followers: 5, delay: uniform(max), machine };
  const timed = fixedAt === undefined ? measured(server, prng) : Array.from({ length: 60 }, () => timedWrite(server, fixedAt, prng));
  return timed.map((write, index): WatchedWrite => {
    const arrivals = write.arrivals.slice(0, watched);
    const [key, atMs] = [`k${index}`, 1_000 * index];
    const reads = arrivals.map(({ afterMs, byMs }, i) => ({
      last: afterMs === 0 ? null : exchange(`f${i + 1}`, 'GET', key, atMs + afterMs),
      first: byMs === Infinity ? null : exchange(`f${i + 1}`, 'GET', key, atMs + byMs - 2),
    }));
    const reply = { ...replyTo(key), sentMs: atMs, endMs: atMs + (write.answerMs ?? 0) };
    return { ...write, quorum: target?.quorum === null ? null : write.quorum, arrivals, key, value: 'new', reply, reads };
  });
}

const timings = new Map<string, Omit<Timing, 'lost'>>();
/** Many servers differ only in what they tell, so their writes are simulated once. */
function timingOf(servers: Servers): Timing {
  const { mistake, machine, max, fixedAt, watched, target, lost = [] } = servers;
  const key = JSON.stringify([mistake, machine, max, fixedAt, watched, target?.quorum === null]);
  const writes = timings.get(key)?.writes ?? writesOf(servers);
  const timing = timings.get(key) ?? { writes, diagnosis: diagnoseTiming(writes, 2) };
  timings.set(key, timing);
  return { ...timing, lost };
}

/** Returns the measurements of these servers, as the checks ask for them. */
function contextOf(servers: Servers) {
  const { fixedAt, watched = 5, target = {}, outage = {} } = servers;
  const control: NodeControl = {
    stop: async () => {},
    start: async () => {},
    ...(fixedAt === undefined ? { setQuorum: async (quorum) => quorum } : {}),
  };
  const told = {
    quorum: fixedAt ?? null,
    delay: uniform(100),
    isDurable: false,
    timeoutMs: 1_000,
    variables: VARIABLES,
    otherFollowerCount: 0,
  };
  const subject = new SystemUnderTest(
    { mapping: USUAL, leader, followers: followers.slice(0, watched), ...told, ...target },
    control,
    new AbortController().signal,
  );
  subject.pace = { ...subject.pace, pollMs: (servers.machine ?? QUIET).pollMs };
  const timing = async () => timingOf(servers);
  return { subject, probe: PROBE, isTimed: true, timing, outage: async () => ({ ...RIGHT, ...outage }) };
}

/** Two followers are down, and the quorum of three is met. Then a third one is down. */
const refused = ['d1', 'd2', 'd3'].map((key) => replyTo(key, 'refused'));
const doubtful = (atLeader: string | undefined, atFollowers: readonly (string | undefined)[]): Outage['indeterminate'] =>
  refused.map((reply, index) => {
    const key = `d${index + 1}`;
    const others = atFollowers.map((value, i) => reading(`f${i + 4}`, key, value));
    return { key, before: null, tried: 'new', reply, atLeader: reading('leader', key, atLeader), atFollowers: others };
  });
const BACK: Recovery = {
  waitedMs: 1_200,
  missed: [],
  forgotten: [],
  undeleted: [],
  deletes: [{ ...exchange('leader', 'DELETE', 'gone'), outcome: 'success' }],
  writes: ['new', 'old'].map((key) => replyTo(key)),
  counts: { missed: 12, deleted: 3 },
};
const RIGHT: Outage = {
  errorMessage: null,
  stopped: followers.slice(0, 3),
  withQuorum: { quorum: 3, alive: 3, replies: Array.from({ length: 12 }, (_, index) => replyTo(`m${index + 1}`)) },
  withoutQuorum: { quorum: 3, alive: 2, replies: refused },
  indeterminate: doubtful(undefined, [undefined, undefined]),
  recovery: BACK,
};
const unmet = (...outcomes: readonly Reply['outcome'][]) => ({
  quorum: 3,
  alive: 2,
  replies: outcomes.map((outcome, i) => replyTo(`d${i + 1}`, outcome)),
});

const SERVERS: Readonly<Record<string, Servers>> = {
  // When followers get a write, and when the leader acknowledges it.
  'waits for all': { mistake: 'waits for all' },
  'waits for one more': { mistake: 'waits for one more' },
  'waits in the order of its list': { mistake: 'waits in list order' },
  'waits in the order of its list, at a quorum of 2 that cannot be set': { mistake: 'waits in list order', fixedAt: 2 },
  'waits for followers that it draws at random': {
    mistake: 'waits for random followers',
    max: 600,
    fixedAt: 1,
    target: { delay: uniform(600) },
  },
  'counts itself': { mistake: 'counts itself' },
  'sends to one follower after the other': { mistake: 'one by one' },
  'sends to one after the other, and answers at the quorum': { mistake: 'one by one, early return' },
  'draws one delay for all followers': { mistake: 'shared delay' },
  'has a fixed delay for each follower': { mistake: 'fixed delays' },
  'delays the acknowledgements': { mistake: 'delays the ack' },
  'acknowledges before the delay': { mistake: 'acks before the delay' },
  'ignores the variable of the quorum': { mistake: 'ignores the switch' },
  'answers 100 ms late': { mistake: 'answers late' },
  'stops sending at the quorum': { mistake: 'cancelled at the quorum', lost: lacking('k0', 'f4', 'f5') },
  'never sends to more followers than its quorum of 2': {
    fixedAt: 2,
    lost: Array.from({ length: 60 }, (_, index) => lacking(`k${index}`, 'f3', 'f4', 'f5')).flat(),
  },
  'never sends to f5': { lost: Array.from({ length: 136 }, (_, index) => lacking(`k${index}`, 'f5')).flat() },
  'has delays to 50 ms instead of 100': { max: 50 },
  'has delays to 120 ms instead of 100': { max: 120 },
  'has delays to 200 ms instead of 100': { max: 200 },
  'has delays of its own file instead of those that were set': { max: 50, target: { ownDelay: uniform(50) } },
  'has no delays': { max: 1 },
  'is right, and slow to read': { machine: SLOW_READS },
  'is right, with delays no longer than the time between two reads': { machine: SLOW_READS, max: 40, target: { delay: uniform(40) } },
  'has a fixed delay for each follower, no longer than that': {
    mistake: 'fixed delays',
    machine: SLOW_READS,
    max: 40,
    target: { delay: uniform(40) },
  },
  'is right, with a quorum of 3 that cannot be set': { fixedAt: 3 },
  'is right, with a quorum of all followers that cannot be set': { fixedAt: 5 },
  'is right, with an unknown quorum': { fixedAt: 3, target: { quorum: null } },
  'has no delays, and an unknown quorum': { max: 1, fixedAt: 3, target: { quorum: null } },
  'is right, and has more followers than were given': { fixedAt: 3, watched: 3, target: { otherFollowerCount: null } },
  'is right, and has more followers than the one that was given': { fixedAt: 1, watched: 1, target: { otherFollowerCount: null } },
  'waits for all, with variables that were guessed': { mistake: 'waits for all', target: { guessed: VARIABLES, hasComposeFile: true } },
  'has a fixed delay for each follower, with variables that were guessed': { mistake: 'fixed delays', target: { guessed: VARIABLES } },
  'counts itself, with variables that were guessed': { mistake: 'counts itself', target: { guessed: VARIABLES } },
  'counts itself, and may have other followers': { mistake: 'counts itself', fixedAt: 3, target: { otherFollowerCount: null } },
  'waits for all, and may have other followers': { mistake: 'waits for all', fixedAt: 3, target: { otherFollowerCount: null } },
  'waits for one more than a quorum of 1': { mistake: 'waits for one more', fixedAt: 1 },
  'does not tell its delays': { target: { delay: null } },
  'has variables for its delays, but none for its quorum': { target: { delay: null, hasComposeFile: true, variables: [] } },
  'has a fixed delay for each follower, and does not tell them': { mistake: 'fixed delays', target: { delay: null } },
  'has delays that are seconds or milliseconds': { max: 20, target: { delayInOtherUnit: uniform(20) } },
  // What happens while followers are down, and after it.
  'acknowledges writes without their quorum': { outage: { withoutQuorum: unmet('success', 'success', 'success') } },
  'counts itself, and so needs one follower too few': { mistake: 'counts itself', outage: { withoutQuorum: unmet('success') } },
  'waits for all, and so needs all': {
    mistake: 'waits for all',
    outage: { withQuorum: { quorum: 3, alive: 3, replies: [replyTo('m1', 'refused')] } },
  },
  'waits for all, and acknowledges writes without them': { mistake: 'waits for all', outage: { withoutQuorum: unmet('success') } },
  'gives up on the quorum after a while': { outage: { withoutQuorum: unmet('refused', 'success', 'success') } },
  'does not answer without a quorum': { outage: { withoutQuorum: unmet('unanswered', 'refused', 'refused') } },
  'needs all followers': { outage: { withQuorum: { quorum: 3, alive: 3, replies: [replyTo('m1', 'refused'), replyTo('m2')] } } },
  'keeps a failed write at the leader only': { outage: { indeterminate: doubtful('new', [undefined, undefined]) } },
  'keeps a failed write at a follower only': { outage: { indeterminate: doubtful(undefined, [undefined, 'new']) } },
  'keeps failed writes everywhere': { outage: { indeterminate: doubtful('new', ['new', 'new']) } },
  'makes another value of a failed write': { outage: { indeterminate: doubtful('other', ['other', 'other']) } },
  'stops with all its followers': { outage: { indeterminate: doubtful(undefined, []) } },
  'does not send what a follower missed': {
    outage: { recovery: { ...BACK, missed: [...lacking('new', 'f1', 'f3'), ...lacking('old', 'f1')] } },
  },
  'starts a follower empty': { outage: { recovery: { ...BACK, forgotten: lacking('old', 'f1') } } },
  'does not send the deletes that a follower missed': { outage: { recovery: { ...BACK, undeleted: lacking('gone', 'f1') } } },
  'deletes nothing while a follower is down': { outage: { recovery: { ...BACK, counts: { missed: 12, deleted: 0 } } } },
  'needs every follower for its quorum': { outage: { withQuorum: null, recovery: null } },
  'has an unknown quorum, and refuses writes without followers': {
    outage: { withQuorum: null, recovery: null, withoutQuorum: { quorum: null, alive: 0, replies: refused } },
  },
  'has a quorum of 0': { outage: { withoutQuorum: null, indeterminate: [] } },
  'does not start again': { outage: { errorMessage: 'f1 did not start', recovery: null } },
  'does not start again after all was seen': { outage: { errorMessage: 'f1 did not start' } },
};

/** Returns a paragraph for each check that the grader would run: its verdict and reason, and the requests that show it. */
async function verdictsOf(servers: Servers, checks: readonly Check[], hasFigures: boolean): Promise<Map<string, CheckFinding>> {
  const context = contextOf(servers);
  const findings = new Map<string, CheckFinding>();
  for (const { id, run, needs } of checks) {
    if (needs.includes('two followers') && context.subject.followers.length < 2) continue;
    const finding = await run(context);
    const requests = finding.requests.map(({ node, method, url }) => `${method} ${node} ${url.split('/').at(-1)}`).join(', ');
    const figures = hasFigures ? finding.figures.map((row) => JSON.stringify(row)) : [];
    findings.set(findingText(id, finding, [requests && `requests: ${requests}`, ...figures]), finding);
  }
  return findings;
}

test('the verdicts on servers with a known mistake, and on correct ones just beside them', async () => {
  const checksOf = (servers: Servers): Check[] => (servers.outage === undefined ? TIMED : OUTAGE);
  const correct = await verdictsOf({}, [...TIMED, ...OUTAGE], false);
  expect(new Set([...correct.values()].map(({ verdict }) => verdict))).toEqual(new Set(['pass']));
  const texts = [['A correct leader', ...(await verdictsOf({}, [...TIMED, ...OUTAGE], true)).keys()].join('\n')];
  for (const [what, servers] of Object.entries(SERVERS)) {
    const findings = await verdictsOf(servers, checksOf(servers), what === 'stops sending at the quorum');
    const failures = [...findings.values()].filter(({ verdict }) => verdict === 'fail');
    if (what.startsWith('is right')) expect(failures, `a leader that ${what} fails no check`).toEqual([]);
    const others = [...findings.keys()].filter((each) => !correct.has(each));
    texts.push([`A leader that ${what}`, ...(others.length === 0 ? ['  as the correct one'] : others)].join('\n'));
  }
  expectSoundText({ text: texts.join('\n') });
  await expect(`${texts.join('\n\n')}\n`).toMatchFileSnapshot('golden/verdicts/verdicts.snap.txt');
});

test('longer delays are asked for only while they are short', () => {
  const { subject } = contextOf({ fixedAt: 3, target: { delay: null } });
  const adviceAt = (longestMs: number): string =>
    Object.assign(subject, { pace: { ...subject.pace, visibleMs: 200, longestMs } }).delayAdvice;
  expect(adviceAt(10)).toContain('delays of 0 to 200 ms');
  expect(adviceAt(1_300)).toContain('long enough');
});

/** Returns which verdict there is from which number on, like `0 unclear, 21 late`. */
function changesOf(numbers: readonly number[], verdictAt: (n: number) => { readonly kind: string }): string {
  const known: string[] = [];
  const kindAt = (index: number) => (known[index] ??= verdictAt(numbers[index] as number).kind);
  // A verdict that holds at both ends of a short range counts for all of it.
  const between = (from: number, to: number): string[] => {
    if (to - from <= numbers.length / 6 && kindAt(from) === kindAt(to)) return [];
    if (to - from === 1) return [`${numbers[to]} ${kindAt(to)}`];
    const middle = Math.floor((from + to) / 2);
    return [...between(from, middle), ...between(middle, to)];
  };
  return [`0 ${kindAt(0)}`, ...between(0, numbers.length - 1)].join(', ');
}

test('how many writes a judge needs, and how much it forgives', async () => {
  const upTo = (last: number, step = 1) => Array.from({ length: last / step + 1 }, (_, index) => index * step);
  const mistakes = ['none', 'waits for all', 'counts itself', 'one by one', 'shared delay'] as const;
  const [right = [], late = [], early = [], serial = [], shared = []] = mistakes.map((mistake) => writesOf({ mistake, fixedAt: 3 }));
  const slower = (ms: number) => right.map((write) => ({ ...write, answerMs: (write.answerMs ?? 0) + ms }));
  // Of two writes at the same moment a follower has the second one 20 ms before the first is answered, or 20 ms after it.
  const pairOf = (isTogether: boolean) => {
    const seen = (byMs: number) => [{ afterMs: 0, byMs }];
    const [first, second] = isTogether ? [seen(10), seen(30)] : [seen(10), seen(70)];
    return [
      { quorum: 1, answerMs: 50, arrivals: first },
      { quorum: 1, answerMs: 90, arrivals: second },
    ];
  };
  const curve = (...values: readonly number[]) => new Map(values.map((ms, index) => [index + 1, ms]));
  const readEvery = (pollMs: number, mistake: Mistake = 'none') => writesOf({ mistake, fixedAt: 3, machine: { ...QUIET, pollMs } });
  const slowAcks = (max: number, fixedAt?: number) => writesOf({ mistake: 'delays the ack', max, ...(fixedAt && { fixedAt }) });
  const pairsOf = (together: number) => upTo(15).map((index) => pairOf(index < together));
  const texts = {
    'writes of a right leader': changesOf(upTo(60), (n) => diagnoseTiming(right.slice(0, n), 2)),
    'writes of one that waits for all': changesOf(upTo(60), (n) => diagnoseTiming(late.slice(0, n), 2)),
    'writes of one that counts itself': changesOf(upTo(60), (n) => diagnoseTiming(early.slice(0, n), 2)),
    'early writes among 60': changesOf(upTo(60), (n) => diagnoseTiming([...early.slice(0, n), ...right.slice(n)], 2)),
    'ms until the answer, for reads of 2 ms': changesOf(upTo(100), (ms) => diagnoseTiming(slower(ms), 2)),
    'ms until the answer, for reads of 10 ms': changesOf(upTo(100), (ms) => diagnoseTiming(slower(ms), 10)),
    'greatest delay of responses, at a quorum of 3': changesOf(upTo(200, 10), (max) => diagnoseTiming(slowAcks(max, 3), 2)),
    'the same, at every quorum': changesOf(upTo(200, 10), (max) => diagnoseTiming(slowAcks(max), 2)),
    'writes sent to all at once': changesOf(upTo(60), (n) => judgeSending(right.slice(0, n))),
    'writes sent to one after the other': changesOf(upTo(60), (n) => judgeSending(serial.slice(0, n))),
    'writes with a delay for each follower': changesOf(upTo(60), (n) => judgeDelays(right.slice(0, n))),
    'writes with one delay for all': changesOf(upTo(60), (n) => judgeDelays(shared.slice(0, n))),
    'greatest delay stated, for delays to 100 ms': changesOf(upTo(300, 5), (ms) => judgeRange(right, uniform(ms), 12)),
    'pairs of 16 that were handled together': changesOf(upTo(16), (n) => ({ kind: judgeOverlap(pairsOf(n), 5) })),
    'ms that events may be apart, for pairs handled one after the other': changesOf(upTo(60), (ms) => ({
      kind: judgeOverlap(pairsOf(0), ms),
    })),
    'ms between two reads, for delays to 100 ms': changesOf(upTo(60, 4), (ms) => judgeRange(readEvery(ms + 1), uniform(100), 12)),
    'the same, stated to 180 ms': changesOf(upTo(120, 8), (ms) => judgeRange(readEvery(ms + 1), uniform(180), 12)),
    'the same, for own delays': changesOf(upTo(120, 8), (ms) => judgeDelays(readEvery(ms + 1))),
    'the same, for one delay for all': changesOf(upTo(60, 4), (ms) => judgeDelays(readEvery(ms + 1, 'shared delay'))),
    'the same, for a delay for each': changesOf(upTo(60, 4), (ms) => judgeDelays(readEvery(ms + 1, 'fixed delays'))),
    '% by which the latencies of an analysis grow': changesOf(upTo(60), (n) =>
      compareCurves(curve(100 - n, 100 - n / 2, 100), curve(5, 8, 10), 20),
    ),
    'the same, of the measured ones': changesOf(upTo(60), (n) => compareCurves(curve(5, 8, 10), curve(100 - n, 100 - n / 2, 100), 20)),
    'the same, for an analysis in which they fall': changesOf(upTo(60), (n) =>
      compareCurves(curve(9, 8, 5), curve(100 - n, 100 - n / 2, 100), 20),
    ),
    'ms by which the delays of a wrong analysis differ': changesOf(upTo(60), (ms) => compareCurves(curve(9, 8, 5), curve(5, 8, 10), ms)),
  };
  const lines = Object.entries(texts).map(([what, changes]) => `${what}: ${changes}\n`);
  await expect(lines.join('')).toMatchFileSnapshot('golden/verdicts/limits.snap.txt');
});

test.for<readonly [mistake: Mistake, cause: Cause]>([
  ['counts itself', 'too early'],
  ['waits for one more', 'waits for more'],
])('a leader that %s gets a usual cause, even if its times fit no rule', async ([mistake, cause]) => {
  const context = contextOf({ mistake });
  const timing = await context.timing();
  const finding = await AT_QUORUM.run({ ...context, timing: async () => ({ ...timing, diagnosis: { ...timing.diagnosis, rule: null } }) });
  expect(finding).toMatchObject({ verdict: 'fail', cause: CAUSES[cause] });
});

test('the page of a student, and the terminal of the teacher', async () => {
  const context = contextOf({ mistake: 'one by one', outage: { recovery: { ...BACK, undeleted: lacking('gone', 'f1') } } });
  const lost = failed('no version', '2 of 45 copies never showed the newest value.', []);
  const others: readonly (readonly [Check, CheckFinding])[] = [
    [LEADER_ONLY, unknown('Not tested: f2 does not answer.')],
    // Only one of them has failed.
    [LATE_WRITES, { ...lost, followsFrom: ['catch-up', 'deletes-away'] }],
    [DELETE_MISSING, doesNotApply('These servers have no call that deletes a key.')],
    [ANALYSIS, unknown('Not compared: no table was found.')],
    [INTEGRATION_TEST, findingOf('test_store.py', { exitCode: 1, output: 'AssertionError: expected 3, got 2', seconds: 4 })],
  ];
  const findings = await Promise.all(
    [CONCURRENT_REPLICATION, OWN_DELAY, AFTER_QUORUM, ...OUTAGE].map(async (check) => [check, await check.run(context)] as const),
  );
  const results = [...findings, ...others].map(([check, finding]) => {
    const requests = finding.requests.map((request) => {
      const isStopped = OUTAGE.includes(check) && request.method !== 'GET';
      return { ...request, settings: { environment: { WRITE_QUORUM: '3' }, stopped: isStopped ? ['f1'] : [] } };
    });
    return { ...check, ...finding, requests, tookMs: 1_000 };
  });
  const report = reportOf(results, context.subject, {
    name: 'anna',
    addresses: new Map([[leader.url, 'http://127.0.0.1:5000']]),
    environment: { kvctl: '0.1.0' },
    lacks: ['5 followers (there are 4)'],
    settings: ['For the checks the leader was started with WRITE_QUORUM 1, 3 and 5.'],
    notGraded: ['The report explains the latencies.'],
    compose: { directory: 'lab', files: ['docker-compose.yml'], profiles: [], leader: 'leader', ports: { f1: ['8001:5000'] } },
  });
  const right = reportOf([{ ...AT_QUORUM, ...pass('As it should.'), tookMs: 1 }], context.subject, {
    name: 'boris',
    addresses: new Map(),
    environment: {},
  });
  expect(gradePage(right)).toContain('# boris\n\n**Required by the assignment: 1 of 1 passed.** Additional checks: none.\n\n## Required');
  expect(gradePage(right)).not.toMatch(/repeat|teacher/);
  const changes = { since: '2026-01-01T10:00', fixed: ['own-delay', 'catch-up'], broken: ['late-writes'] };
  const later = { ...report, changes, started_at: '2026-01-02', seconds: 90 };
  const page = gradePage(later);
  await expect(page).toMatchFileSnapshot('golden/verdicts/page.md');
  const out = new Output({ format: 'table', color: 'always', isQuiet: false }, process);
  const { table, rows } = showReport(out, later);
  // Colours are shown by their numbers: 1 is bold, 2 dim, and 31 to 33 are red, green and yellow.
  const shown = table().replace(/\p{Cc}\[(\d+)[\d;]*m/gu, (_, code) => (['22', '39'].includes(code) ? '›' : `‹${code} `));
  await expect(`${shown}\n`).toMatchFileSnapshot('golden/verdicts/terminal.snap.txt');
  // The times of requests count from the real start of the grading.
  const json = JSON.stringify({ report: later, rows }, (name, value) => (name === 'at_ms' ? '<time>' : value), 2);
  await expect(`${json}\n`).toMatchFileSnapshot('golden/verdicts/report.json');
  for (const part of ['task', 'beyond'] as const) {
    const counted = Object.values(later[part]).reduce((sum, number) => sum + number, 0);
    expect(counted, 'the counts add up').toBe(later.checks.filter((check) => check.part === part).length);
  }
});

test('the commands for a mistake that needs overlapping writes send them at the same time', async () => {
  const replies = [
    replyTo('alone', 'refused'),
    ...[replyTo('a'), replyTo('b', 'refused')].map((reply) => ({ ...reply, sentMs: 5, endMs: 9 })),
  ];
  const context = contextOf({ outage: { withoutQuorum: { quorum: 3, alive: 2, replies } } });
  const earlyWhileOverlapping = { quorum: 5, writes: 40, early: [{ reply: replyTo('a'), lacking: [reading('f1', 'a')] }] };
  const timing = async () => ({ ...timingOf({}), earlyWhileOverlapping });
  const reportFor = async (check: Check) => {
    const result = { ...check, ...(await check.run({ ...context, timing })), tookMs: 1 };
    return reportOf([result], context.subject, { name: 'lab', addresses: new Map(), environment: {} });
  };
  expect(gradePage(await reportFor(AT_QUORUM))).toMatch(/^for other in \$\(seq 4\); do .*POST.* & done$/m);
  const enforced = await reportFor(QUORUM_ENFORCED);
  const out = new Output({ format: 'table', color: 'never', isQuiet: false }, process);
  for (const text of [gradePage(enforced), showReport(out, enforced).table()])
    expect(text).toMatch(/"alone".*'\n[^&]*"a".* &\n.*"b".* &\n *wait\n/);
});

test.for<readonly [lacks: readonly string[], cause: Cause]>([
  [['f5'], 'too early'],
  [['f3', 'f4', 'f5'], 'shared counter'],
])('overlapping writes that are acknowledged without %j have the cause "%s"', async ([lacks, cause]) => {
  const early = [{ reply: replyTo('a'), lacking: lacks.map((name) => reading(name, 'a')) }];
  const timing = async () => ({ ...timingOf({}), earlyWhileOverlapping: { quorum: 5, writes: 40, early } });
  expect(await AT_QUORUM.run({ ...contextOf({}), timing })).toMatchObject({ verdict: 'fail', cause: CAUSES[cause] });
});
