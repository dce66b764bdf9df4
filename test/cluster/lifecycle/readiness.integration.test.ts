/** When a restarted follower counts as ready, with a fake leader whose answers are scripted. */

import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { type ReadinessOptions, waitUntilReady } from '../../../src/cluster/lifecycle/readiness.ts';
import type { KvctlError } from '../../../src/lib/errors.ts';
import type { NodeStatus, ReplicaStatus } from '../../../src/store/api/api.ts';
import { answerJson, knowing, type Script, scriptedPeer } from '../../store/client/scripted-peer.ts';
import { engines } from '../../support/engines.ts';
import { failureOf } from '../../support/failure-of.ts';
import { FOLLOWS, STREAMS } from '../answers.ts';
import { makeHome, stateOf } from '../sandbox.ts';

/** Waits for n2 at a leader that gives these answers one after the other, and then repeats the last one. Returns how often it was asked, and what was reported. */
async function waitFor(answers: readonly Partial<NodeStatus>[], more: Partial<ReadinessOptions> = {}, { link = {}, log = '' } = {}) {
  let asked = 0;
  const steps: string[] = [];
  const script: Script = ({ target }, response) => {
    const n2 = { delay: '0', loss: 0, is_partitioned: false, one_way: null, blocked: 0, ...link };
    if (target !== '/status') return answerJson(response, 200, { seed: 1, writes_since_seed: 0, nodes: { n2 } });
    const own = answers[Math.min(asked++, answers.length - 1)];
    answerJson(response, 200, { ...FOLLOWS, role: 'leader', phase: 'open', replicas: [STREAMS], ...own });
  };
  const leader = await scriptedPeer(knowing('secret', script).script);
  onTestFinished(() => leader.close());
  const planned = stateOf('lab', makeHome());
  const portOf = (id: string) => (id === 'n1' ? Number(new URL(leader.url).port) : 1);
  const nodes = planned.nodes.map((node) => ({ ...node, port: portOf(node.id), url: `http://127.0.0.1:${portOf(node.id)}` }));
  mkdirSync(dirname(nodes[1]!.log), { recursive: true });
  writeFileSync(nodes[1]!.log, log);
  const onStep = (step: string) => steps.push(step);
  await waitUntilReady({
    state: { ...planned, nodes },
    wanted: ['n2'],
    started: [],
    stoppedAt: null,
    timeoutMs: 20_000,
    engines,
    onStep,
    ...more,
  });
  return { asked, steps };
}

const knows = (own: Partial<ReplicaStatus>) => ({ replicas: [{ ...STREAMS, ...own }] });

test('what a follower answered before it was stopped says nothing of the one that was started', async () => {
  const answers = [knows({ silent_ms: 60_000 }), knows({ silent_ms: null }), knows({ link: 'probe' }), knows({ is_up: false }), {}];
  expect(await waitFor(answers, { stoppedAt: performance.now() })).toMatchObject({ asked: 5 });
  expect(await waitFor([knows({ silent_ms: 60_000 })]), 'it has been running all the time').toEqual({ asked: 1, steps: [] });
});

test('what a new leader does is reported until its followers have caught up', async () => {
  const looking = { phase: 'looking' } as const;
  const replicas = [STREAMS, { ...STREAMS, is_up: false }, { ...STREAMS, link: 'probe' as const }].toReversed();
  const { steps } = await waitFor([
    looking,
    looking,
    { phase: 'fencing', waiting_for: 'start n3' },
    { phase: 'installing' },
    { replicas },
    {},
  ]);
  expect(steps).toEqual([
    'n1 is contacting the other nodes',
    'n1 is collecting votes and missing writes: start n3',
    'n1 is taking over as leader',
    'leader n1 accepts writes, 1 of 3 followers have caught up',
  ]);
});

const lacking = (lag: number) => knows({ link: 'catch-up', lag_records: lag });

test('a catch-up is shown, and only a timeout that was not typed waits for it', async () => {
  // The polls are 25 ms apart, so these take longer than the timeout.
  const answers = [...Array.from({ length: 100 }, (_, poll) => lacking(1_000 - poll)), {}];
  const [{ steps }, typed, stalled] = await Promise.all([
    waitFor(answers, { timeoutMs: 2_000, extendsOnProgress: true }),
    failureOf(waitFor(answers, { timeoutMs: 2_000 })),
    failureOf(waitFor([lacking(9), lacking(7), lacking(8)], { timeoutMs: 2_000, extendsOnProgress: true })),
  ]);
  expect(steps.at(-1)).toBe('leader n1 accepts writes, 0 of 1 followers have caught up; n2 is 901 of 1000 writes behind');
  expect(typed.message).toMatch(
    /n2 is not: it is \d+ of 1000 writes behind\nthe catch-up continues: `kvctl parity -n lab --wait 10m` waits for it$/,
  );
  expect(stalled.message).toContain('n2 is not: it is 8 of 9 writes behind, and the leader has reported no progress in that time; its log');
});

/** A replica of MariaDB counts as not up until it has caught up, and the number of writes that it lacks may be unknown. */
const applying = (replica: number, leader = 10_000) =>
  knows({ link: 'catch-up', is_up: false, lag_records: null, is_behind: true, connecting_ms: 0, log_positions: { replica, leader } });

test("a database's replica makes progress while it applies a new part of the log that it lacked at first", async () => {
  const options = { timeoutMs: 2_000, extendsOnProgress: true };
  // The polls are 25 ms apart, so these take longer than the timeout.
  const polls = Array.from({ length: 100 }, (_, poll) => poll);
  const [refilled, repeating, idle] = await Promise.all([
    // A former primary is emptied first.
    waitFor([applying(5_000), ...polls.map((poll) => applying(poll)), {}], options),
    failureOf(waitFor([...[...polls, ...polls].map((poll) => applying(poll % 3)), {}], options)),
    // The log of Redis grows with each ping, also while a replica cannot become ready.
    failureOf(waitFor([...[...polls, ...polls].map((_, poll) => applying(poll, poll + 1)), {}], options)),
  ]);
  expect(refilled.asked).toBe(102);
  for (const { message } of [repeating, idle]) expect(message).toContain('n2 is not: it has not caught up yet; its log');
});

const CUT = 'n2 is not: it runs, but is cut off from the leader; `kvctl heal -n lab` connects them';

test.each<[string, Partial<NodeStatus>, string[]?, object?]>([
  ['n1 is not: it was replaced as leader', { phase: 'deposed' }, ['n1', 'n2']],
  ['n1 is not: too few answer', { phase: 'looking', waiting_for: 'too few answer' }, ['n1']],
  ['n1 is not: no leader answers', { role: 'follower', phase: 'following' }, ['n1']],
  ['n2 is not: it does not answer', { role: 'follower', phase: 'following' }],
  ['n2 is not: leader n1 is a follower', { phase: 'following' }],
  ['n2 is not: leader n1 does not know it', { replicas: [] }],
  ['n2 is not: it has not answered leader n1 yet', knows({ silent_ms: null })],
  ['n2 is not: it has not caught up yet', knows({ link: 'catch-up' })],
  ['n2 is not: the leader does not reach it', knows({ is_up: false })],
  [CUT, knows({ is_up: false }), ['n2'], { is_partitioned: true }],
  [CUT, knows({ is_up: false }), ['n2'], { one_way: 'in' }],
])('when the time is over, the error says that %s', async (why, answer, wanted = ['n2'], link = {}) => {
  let error: KvctlError | undefined;
  // On a busy machine the leader may answer too late.
  const attempt = async () => {
    error = await failureOf(waitFor([answer], { wanted, timeoutMs: 1 }, { link }));
    return error.message;
  };
  await expect.poll(attempt).toContain(why);
  const { code, message, detail } = error!;
  // A partition is a whole explanation, so it needs no log.
  const log = why === CUT ? '' : `; its log ${detail['log']} has no line of this start`;
  expect(message).toBe(`expected ${wanted.join(', ')} to be ready within 0.001 s (--wait-timeout), but ${why}${log}`);
  expect([code, detail]).toEqual(['not_ready', { node: why.slice(0, 2), exit_code: null, log: expect.stringMatching(/n\d\.log$/) }]);
});

test('a scenario is advised a step for a node that is cut off, and no command', async () => {
  const inScenario = async () => {
    const error = await failureOf(waitFor([knows({ is_up: false })], { wanted: ['n2'], timeoutMs: 1 }, { link: { is_partitioned: true } }));
    return error.shownAt('scenario').message;
  };
  await expect.poll(inScenario).toMatch(/is cut off from the leader; connect all nodes again with the step `heal: all`$/);
});

test.each([
  [98, 'gone', 'port_taken'],
  [1, 'bind: Address already in use', 'port_taken'],
  [1, 'gone', 'not_ready'],
  [null, 'bind: Address already in use', 'not_ready'],
])('a node that ends with exit code %s and the words "%s" is %s', async (exitCode, words, code) => {
  const started = [{ id: 'n2', exit: async () => ({ exitCode, signal: exitCode === null ? 'SIGKILL' : null }) }];
  const error = await failureOf(waitFor([{}], { started }, { log: `first\n${words}\n` }));
  const how = exitCode === null ? 'by SIGKILL' : `with exit code ${exitCode}`;
  const log = ['first', words].map((line) => `\n${' '.repeat(15)}n2 ${line}`).join('');
  expect([error.code, error.message]).toEqual([
    code,
    `node n2 ended ${how} before it was ready; the end of its log, ${error.detail['log']}:${log}`,
  ]);
});
