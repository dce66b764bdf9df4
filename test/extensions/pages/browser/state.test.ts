import { expect, test } from 'vitest';
import { shownFeed, step } from '../../../../src/extensions/pages/browser/state.ts';
import type { ActionResponse } from '../../../../src/extensions/pages/model/dashboard-protocol.ts';
import { after, clusterLine, makeWrite, writesLine } from './lines.ts';

const DELAYS = [100, 200, 300, 400, 500];

test('a write that comes again replaces itself and keeps its place', () => {
  const state = after(
    writesLine(1_000, [makeWrite(1, 900, [null, null, null, null, null]), makeWrite(2, 950, DELAYS)]),
    writesLine(1_400, [makeWrite(1, 900, DELAYS), makeWrite(3, 1_300, DELAYS)]),
  );
  expect(state.feed.writes.map(({ version, ended }) => `${version} ${ended}`)).toEqual(['1.1 ok', '1.2 ok', '1.3 ok']);
});

test('the writes of a cluster that was made again are the newest, though their versions begin again', () => {
  const state = after(
    writesLine(1_000, [makeWrite(1, 900, DELAYS), makeWrite(2, 950, DELAYS)]),
    writesLine(5_000, [makeWrite(1, 4_900, DELAYS)]),
  );
  expect(state.feed.writes.map(({ version, atMs }) => `${version} at ${atMs}`)).toEqual(['1.2 at 950', '1.1 at 4900']);
});

test('of what is older than a minute, the newest states stay, and the newest writes of the last two epochs', () => {
  const epoch = (number: number) => {
    const writes = Array.from({ length: 500 }, (_, seq) => ({
      ...makeWrite(seq, 1_000 * number + seq, DELAYS),
      version: `${number}.${seq}`,
    }));
    return writesLine(1_000 * number + 500, writes);
  };
  const states = Array.from({ length: 150 }, (_, quorum) => clusterLine(quorum, { quorum }));
  const { feed } = after(...states, epoch(1), epoch(2), epoch(3), clusterLine(600_000), writesLine(600_000, []));
  expect([feed.clusters.length, feed.clusters[0]?.cluster?.quorum]).toEqual([101, 50]);
  expect([feed.writes.length, ...[0, 399, 400, 799].map((at) => feed.writes[at]?.version)]).toEqual([
    800,
    '2.100',
    '2.499',
    '3.100',
    '3.499',
  ]);
});

test('a restart is no longer in progress once its node is back, and only a leader is missing', () => {
  const sent = after({ kind: 'sent', action: { kind: 'restart', nodes: 'n1' } });
  const pendingAfter = (changes: Parameters<typeof clusterLine>[1]) => step(sent, clusterLine(1_000, changes)).pending?.kind;
  expect(pendingAfter({ leader: null, away: { n1: 'stopped' } })).toBe('restart');
  expect(pendingAfter({ leader: 'n2', away: { n1: 'catching up' } })).toBe('restart');
  expect(pendingAfter({ leader: null, away: { n2: 'stopped' } })).toBeUndefined();
});

test('an error of an outage ends with the outage, and no earlier', () => {
  const failed = after(clusterLine(1_000, { leader: null, away: { n1: 'stopped' } }), { kind: 'set', change: { failure: 'No leader' } });
  const failureAfter = (changes: Parameters<typeof clusterLine>[1]) => step(failed, clusterLine(2_000, changes)).failure;
  expect([failureAfter({ leader: null }), failureAfter({ quorum: 5, away: { n6: 'stopped' } })]).toEqual(['No leader', 'No leader']);
  expect(failureAfter({})).toBeNull();
});

test('a state in which only numbers have changed keeps the time when it began', () => {
  const state = after(
    clusterLine(1_000, { writesPerSecond: 10 }),
    clusterLine(1_250, { writesPerSecond: 12 }),
    clusterLine(1_500, { quorum: 4 }),
  );
  expect(state.feed.clusters.map(({ atMs, cluster }) => [atMs, cluster?.writesPerSecond])).toEqual([
    [1_000, 12],
    [1_500, 10],
  ]);
});

test('a minute that is held stays as it is while the stream goes on', () => {
  const held = after(
    clusterLine(1_000),
    clusterLine(1_500, { quorum: 4 }),
    { kind: 'hold', isStill: true, nowMs: 1_600 },
    clusterLine(2_000, { quorum: 5 }),
  );
  const quorumAt = (state: ReturnType<typeof after>, nowMs: number) => shownFeed(state, nowMs).clusters.at(-1)?.cluster?.quorum;
  expect([1_100, 1_600, 3_000].map((nowMs) => quorumAt(held, nowMs))).toEqual([3, 4, 4]);
  expect(quorumAt(step(held, { kind: 'follow' }), 1_100)).toBe(5);
});

test('a promotion that may lose writes becomes a question, and any other refusal a sentence', () => {
  const refused = (error: string): ActionResponse => ({
    ok: false,
    command: 'kvctl promote n3',
    error,
    message: 'expected 4 nodes, got 3',
  });
  const action = { kind: 'promote', nodes: 'n3' } as const;
  const asked = after({ kind: 'answered', action, answer: refused('not_lossless') });
  expect([asked.question, asked.failure]).toEqual(['n3', null]);
  const failed = after({ kind: 'answered', action, answer: refused('node_failed') });
  expect([failed.question, failed.failure]).toEqual([null, 'expected 4 nodes, got 3']);
});

test('a restart after which only the leader is missing shows its command, and no failure', () => {
  const answer = { ok: false, command: 'kvctl restart n3', error: 'not_ready', message: 'no leader', lacksOnlyLeader: true } as const;
  const { commands, failure } = after({ kind: 'answered', action: { kind: 'restart', nodes: 'n3' }, answer });
  expect([commands, failure]).toEqual([['kvctl restart n3'], null]);
});

test('the last ten commands are kept, the newest first', () => {
  const clicks = Array.from({ length: 12 }, (_, quorum) => {
    const action = { kind: 'quorum', quorum } as const;
    return { kind: 'answered', action, answer: { ok: true, command: `kvctl quorum ${quorum}`, version: null } } as const;
  });
  const { commands } = after(...clicks);
  expect([commands.length, commands[0], commands[9]]).toEqual([10, 'kvctl quorum 11', 'kvctl quorum 2']);
});

test.for([
  ['another node fails', { leader: null, away: { n1: 'stopped', n2: 'stopped', n5: 'stopped' } }, 'n4'],
  ['a follower returns', { leader: null, away: { n1: 'stopped' } }, null],
  ['another node leads', { leader: 'n3', away: { n1: 'stopped', n2: 'stopped' } }, null],
  ['the cluster is gone', null, null],
] as const)('the question before an unsafe promotion, when %s', ([, changes, question]) => {
  const asked = after(clusterLine(1_000, { leader: null, away: { n1: 'stopped', n2: 'stopped' } }), {
    kind: 'set',
    change: { question: 'n4' },
  });
  expect(step(asked, clusterLine(2_000, changes)).question).toBe(question);
});
