/**
 * Quorums and delays of kvctl's own choice, at right leaders that refuse some of them or are slow at first. golden/leader-settings has the
 * starts of each leader, as quorum and delays, and what kvctl knows then.
 */

import { expect, test } from 'vitest';
import { settingsOf } from '../../../src/labs/compose/settings.ts';
import { choosePace } from '../../../src/labs/polling-intervals.ts';
import { leaderSettings, type SubmittedSettings } from '../../../src/labs/submission/leader-settings.ts';
import type { Restartable } from '../../../src/labs/submission/leader-starter.ts';
import { formatDistribution } from '../../../src/lib/distribution.ts';
import { fail, ok } from '../../../src/lib/result.ts';
import { pass, type Store, startStore, stopClock, USUAL, usual } from '../small-store.ts';

interface Leader {
  /** The variables of its file. */
  readonly file?: Readonly<Record<string, string>>;
  /** Returns true if the program ends at once. `start` counts from 1. */
  readonly refuses?: (quorum: number, max: number, start: number) => boolean;
  /** How long the n-th write after a start takes, and how long each read does. */
  readonly writeMs?: (n: number) => number;
  readonly readMs?: number;
  /** How long its followers take to show a write that was acknowledged. */
  readonly lagMs?: number;
  /** Returns the status of its writes, if they fail. */
  readonly status?: (withFollowers: boolean) => number | false;
}
const UNKNOWN_UNIT = { WRITE_QUORUM: '3', MIN_DELAY: '0.5', MAX_DELAY: '10' };
const MILLISECONDS = { WRITE_QUORUM: '3', MIN_DELAY: '5', MAX_DELAY: '50' };
const LEADERS: Readonly<Record<string, Leader>> = {
  'is slow for its first four writes': { file: UNKNOWN_UNIT, writeMs: (n) => (n <= 5 ? 1_100 : 0) },
  'takes seconds': { file: UNKNOWN_UNIT, writeMs: () => 990 },
  'takes seconds, and answers at once': { file: UNKNOWN_UNIT, lagMs: 1_000 },
  'takes whole seconds': { file: { WRITE_QUORUM: '3', MIN_DELAY_S: '0', MAX_DELAY_S: '2' }, refuses: (_, max) => max % 1 > 0 },
  'fails all writes': { file: UNKNOWN_UNIT, status: () => 500 },
  'is slow to read': { readMs: 20 },
  'needs a majority': { refuses: (quorum) => quorum < 2 },
  'takes only quorum 1': { refuses: (quorum) => quorum > 1 },
  'takes only its own delays': { refuses: (_, max) => max !== 50 },
  'takes only its own values': { file: { ...UNKNOWN_UNIT, WRITE_QUORUM: '6' }, refuses: (quorum) => quorum !== 6 },
  'starts only once': { refuses: (_quorum, _max, start) => start > 1 },
  'never starts again': { refuses: () => true },
  'is ready only with new followers': { status: (withFollowers) => !withFollowers && 503, writeMs: () => 1_000 },
  'has no variables for delays': { file: { WRITE_QUORUM: '3' } },
  'has no variable for its quorum': { file: {} },
};

function textOf({ delay, ownDelay, delayInOtherUnit, variables, delayValues }: SubmittedSettings): string {
  const [set, own, other] = [delay, ownDelay, delayInOtherUnit].map((each) => each && formatDistribution(each));
  return `result: delays ${set} (in its file ${own}, in the other unit ${other}), set by [${variables}] = [${Object.values(delayValues ?? {})}]`;
}

async function settingsFor({ file = MILLISECONDS, refuses, writeMs, readMs = 0, lagMs = 0, status }: Leader): Promise<string> {
  const data = new Map<string, unknown>();
  const said: string[] = [];
  const now = { starts: 0, writes: 0, withFollowers: false };
  const serve: Store = (request) => {
    const isRead = request.call.startsWith('GET');
    pass(isRead ? readMs : (writeMs?.(++now.writes) ?? 0));
    const failure = !isRead && status?.(now.withFollowers);
    return failure ? [failure] : usual(request, data);
  };
  const follow: Store = (request) => {
    pass(lagMs);
    return usual(request, data);
  };
  const [leader, follower] = [await startStore(serve, { againMs: 0 }), await startStore(follow, { againMs: 0 })];
  const restartLeader: Restartable['restartLeader'] = async (own, shared, withFollowers) => {
    const [quorum, min, max] = Object.values({ ...file, ...own, ...shared });
    const isRefused = refuses?.(Number(quorum), Number(max), ++now.starts);
    Object.assign(now, { writes: 0, withFollowers });
    said.push(
      `start: quorum ${quorum}${max ? `, delays ${min}-${max}` : ''}${withFollowers ? ', with followers' : ''}${isRefused ? ': it ends' : ''}`,
    );
    return isRefused ? fail('it ended') : ok(null);
  };
  const control = { stop: async () => {}, start: async () => {} };
  const submission = { leader, control, settings: settingsOf({ environment: file }, []), restartLeader };
  try {
    const settings = await leaderSettings(submission, [follower, follower, follower], USUAL, new AbortController().signal);
    said.push(textOf(settings));
    for (const quorum of [1, 3, 3])
      if (settings.control.setQuorum) said.push(`asked for quorum ${quorum}, got ${await settings.control.setQuorum(quorum)}`);
    await settings.withLongerDelays?.();
    return [...said, ...settings.refusals].join('\n');
  } catch (error) {
    return [...said, `error: ${(error as Error).message}`].join('\n');
  }
}

test('a leader gets the nearest quorum and delays that it takes', { timeout: 60_000 }, async () => {
  stopClock();
  const texts: string[] = [];
  for (const [what, leader] of Object.entries(LEADERS))
    texts.push(`A leader that ${what}\n${(await settingsFor(leader)).replace(/^/gm, '  ')}\n`);
  await expect(texts.join('\n')).toMatchFileSnapshot('golden/leader-settings/leaders.snap.txt');
});

test.each([
  [1, 40, false, { pollMs: 5, watchMs: 160, concurrency: 1, marginMs: 8, overheadMs: 16, settleMs: 5_200, visibleMs: 50 }],
  [0.1, 400, false, { pollMs: 10, concurrency: 5, marginMs: 5, overheadMs: 40 }],
  [4, 1_000, false, { pollMs: 80, concurrency: 4, visibleMs: 200 }],
  [1, 1_000, true, { pollMs: 5, concurrency: 1 }],
  [200, 1_000, false, { overheadMs: 3_200, visibleMs: 8_000 }],
])('the pace for reads of %s ms and delays to %s ms (one write at a time: %s)', (ms, longestMs, isSerial, pace) => {
  expect(choosePace({ followers: 5, quickReadMs: ms, readMs: 2 * ms, slowReadMs: 3 * ms, longestMs, isSerial })).toMatchObject(pace);
});
