/**
 * The mistakes that single writes with a minimum delay of 0 do not show.
 * test/extensions/programs/e2e/containers/grading/check-mistakes.slow.test.ts has them in containers.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { checkMinimum } from '../../../../src/extensions/programs/grader/checks/minimum-delay.ts';
import { pass } from '../../../../src/extensions/programs/grader/harness/check.ts';
import { CAUSES } from '../../../../src/extensions/programs/grader/harness/failure-hints.ts';
import type { GradedServers } from '../../../../src/extensions/programs/grader/harness/graded-servers.ts';
import { findEarlyWhileOverlapping } from '../../../../src/extensions/programs/grader/harness/overlapping-writes.ts';
import { SystemUnderTest } from '../../../../src/extensions/programs/grader/harness/system-under-test.ts';
import type { NodeControl } from '../../../../src/extensions/programs/labs/servers.ts';
import { fail, ok } from '../../../../src/lib/result.ts';
import { pass as passTime, type Store, startStore, stopClock, USUAL, usual } from '../labs/small-store.ts';

/** Gets a function that stores the write at follower 0 or 1. The write is acknowledged when it returns. */
type Replicate = (storeAt: (follower: 0 | 1) => void) => Promise<void>;

async function start(
  replicate: Replicate,
  more: Partial<GradedServers> = {},
  control: NodeControl | null = null,
): Promise<SystemUnderTest> {
  const copies = [new Map<string, unknown>(), new Map<string, unknown>()] as const;
  const lead: Store = async (request) => {
    await replicate((follower) => void usual(request, copies[follower]));
    return [200];
  };
  const followers = await Promise.all(copies.map((data, index) => startStore(usual, { name: `f${index}`, data })));
  const target = { mapping: USUAL, leader: await startStore(lead), followers, quorum: 2, delay: null, isDurable: false, timeoutMs: 60_000 };
  const subject = new SystemUnderTest({ ...target, ...more }, control, new AbortController().signal);
  subject.pace = { ...subject.pace, pollMs: 2, watchMs: 20, overheadMs: 0 };
  return subject;
}

/** Nothing is sent after the acknowledgement, so that even the slowest read sees an early one. */
function counting(counterOf: () => { acks: number }): Replicate {
  return async (storeAt) => {
    const counter = counterOf();
    for (const follower of [0, 1] as const) {
      await delay(10);
      storeAt(follower);
      if (++counter.acks >= 2) return;
    }
  };
}

test('a leader with one counter for all writes is early while they overlap', async () => {
  const shared = { acks: 0 };
  const found = await findEarlyWhileOverlapping(await start(counting(() => Object.assign(shared, { acks: 0 }))));
  expect(found?.early[0]).toMatchObject({ reply: { status: 200 }, lacking: [{ node: 'f1', status: 404 }] });
});

test.each([
  ['is correct', 0],
  ['counts itself', 1],
])('the overlap is not blamed if the leader %s', async (_, acks) => {
  expect(await findEarlyWhileOverlapping(await start(counting(() => ({ acks }))))).toBeNull();
});

const after = (ms: number): Replicate => {
  return async (storeAt) => {
    await delay(ms);
    storeAt(0);
    storeAt(1);
  };
};

async function minimumOf(
  replicate: Replicate,
  minMs: number,
  maxMs: number,
  { refusesMinimum = false, possibleOverheadMs = 0, measuredOverheadMs = 0 } = {},
) {
  const starts: unknown[] = [];
  const setDelays: NodeControl['setDelays'] = async ({ MIN }) => {
    starts.push(MIN);
    return refusesMinimum && MIN !== '0' ? fail('it ended') : ok(null);
  };
  const delays = { delayValues: { MIN: '0' }, raisedMinimum: { minMs, maxMs, values: { MIN: `${minMs}` } } };
  const subject = await start(replicate, delays, { stop: async () => {}, start: async () => {}, setDelays });
  subject.pace = { ...subject.pace, overheadMs: possibleOverheadMs };
  const finding = await checkMinimum(subject, pass('It fits.'), measuredOverheadMs);
  expect(starts, 'later checks get the usual delays').toEqual([`${minMs}`, '0']);
  return finding;
}

test('delays of exactly the minimum pass', async () => {
  expect(await minimumOf(after(20), 20, 60_000)).toEqual(pass('It fits.'));
});

test('delays below the minimum fail', async () => {
  expect(await minimumOf(after(0), 60_000, 70_000)).toMatchObject({ verdict: 'fail', cause: CAUSES['no minimum'] });
});

test('delays far above the maximum fail', async () => {
  stopClock();
  expect(await minimumOf(async () => passTime(50_000), 1, 2)).toMatchObject({ verdict: 'fail', cause: CAUSES['added minimum'] });
});

test('late messages that a busy machine may explain are unclear', async () => {
  stopClock();
  const finding = await minimumOf(async () => passTime(50_000), 1, 2, { possibleOverheadMs: 1e6 });
  expect(finding).toMatchObject({ verdict: 'unknown', isUnclear: true, why: expect.stringContaining('6 of 6 messages') });
});

test.each([
  [1.05, 'pass'],
  [1.15, 'unknown'],
])('messages that take %f times the delay on a busy machine give the verdict %s', async (factor, verdict) => {
  stopClock();
  expect(await minimumOf(async () => passTime(factor * 1e8), 1e8, 1e8, { possibleOverheadMs: 1e8 })).toMatchObject({ verdict });
});

test('late messages that the measured overhead explains pass', async () => {
  stopClock();
  const finding = await minimumOf(async () => passTime(50_000), 1, 2, { possibleOverheadMs: 1e6, measuredOverheadMs: 1e6 });
  expect(finding).toEqual(pass('It fits.'));
});

test('servers that refuse the minimum pass, and the reason says that it was not tested', async () => {
  expect(await minimumOf(after(0), 20, 30, { refusesMinimum: true })).toMatchObject({
    verdict: 'pass',
    why: expect.stringContaining('not start with MIN=20'),
  });
});
