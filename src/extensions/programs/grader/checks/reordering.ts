/**
 * The checks that need replication messages to be reordered. They send bursts: several requests for one key shortly after each other,
 * without waiting for the responses, so that their messages to a follower are in flight at the same time. A copy is one key at one
 * follower.
 *
 * All of them have `part: 'beyond'`: they go beyond the course's task, and do not affect the exit code. The first argument of `failed`,
 * such as 'no lock', is a key of CAUSES (harness/failure-hints.ts), which gives the student the usual cause of that failure.
 */

import type { Ms } from '../../../../lib/units.ts';
import { isRouteMissing, type Reply } from '../../labs/api/client.ts';
import type { ArrivalWindow } from '../../labs/api/watch-arrivals.ts';
import { type Check, failed, pass, unclear, unknown, WRITES_GET_LOST } from '../harness/check.ts';
import { losesSafeWrites, type Timing } from '../harness/measure-timing.ts';
import { mapConcurrently, type SystemUnderTest } from '../harness/system-under-test.ts';
import { middleOf } from '../inference/timed-write.ts';

/**
 * A check passes only if at least this many reorderings were to be expected. A follower that applies messages in the order of their arrival
 * then passes by chance with probability e^-8, which is 0.03 %.
 */
const MIN_REORDERINGS = 8;
/** About how many copies (keys times followers) are written. */
const TARGET_COPIES = 45;
const MIN_KEYS = 6;
const CONCURRENT_BURSTS = 2;
/** How many requests for one key are sent during the longest delay, if the servers are fast enough. */
const REQUESTS_PER_DELAY = 12;

interface Burst {
  readonly key: string;
  readonly replies: readonly Reply[];
}

/** A write also makes the leader send a request to every follower. The gap is long enough for the requests to reach the leader in order. */
function requestGapMs({ pace, followers }: SystemUnderTest): Ms {
  return Math.max(pace.longestMs / REQUESTS_PER_DELAY, CONCURRENT_BURSTS * (followers.length + 1) * pace.readMs, pace.marginMs);
}

/** Sends `length` requests for each of some fresh keys. `send` makes the index-th request for a key. */
function sendBursts(
  subject: SystemUnderTest,
  label: string,
  length: number,
  send: (key: string, index: number) => Promise<Reply>,
): Promise<Burst[]> {
  const keys = subject.newKeys(label, Math.max(MIN_KEYS, Math.ceil(TARGET_COPIES / subject.followers.length)));
  const gapMs = requestGapMs(subject);
  return mapConcurrently(keys, CONCURRENT_BURSTS, async (key) => {
    const replies: Promise<Reply>[] = [];
    for (let index = 0; index < length; index++) {
      if (index > 0) await subject.pause(gapMs);
      replies.push(send(key, index));
    }
    return { key, replies: await Promise.all(replies) };
  });
}

/**
 * Estimates in how many copies of these keys the last message was overtaken by the one before it. The probability of that is the share
 * of the consecutive timed writes in which the first one's delay exceeds the second one's by more than the gap between the requests.
 */
function estimateReorderings({ pace, followers }: SystemUnderTest, { writes }: Timing, bursts: readonly Burst[]): number {
  let count = 0;
  for (const { replies } of bursts) {
    const [before, last] = replies.slice(-2) as [Reply, Reply];
    // A server that handles one request at a time begins the last one only after its response to the previous one.
    const gapMs = Math.max(last.sentMs, pace.isSerial ? before.endMs : 0) - before.sentMs;
    for (const index of followers.keys()) {
      const delaysMs = writes.map(({ arrivals }) => middleOf(arrivals[index] as ArrivalWindow)).filter(Number.isFinite);
      const overtaken = delaysMs.filter((ms, at) => ms > (delaysMs[at + 1] ?? Infinity) + gapMs);
      count += overtaken.length / Math.max(1, delaysMs.length);
    }
  }
  return count;
}

const WRITES_PER_KEY = 6;

export const LATE_WRITES: Check = {
  id: 'late-writes',
  part: 'beyond',
  title: 'A late old write does not overwrite a newer one',
  about:
    'Delays are independent, so messages overtake each other. ' +
    'A follower that applies messages in the order of arrival ends with an old value and keeps it.',
  needs: ['writes', 'followers', 'safe copies'],
  run: async (context) => {
    const { subject } = context;
    const { api, leader, followers, pace } = subject;
    const timing = await context.timing();
    if (losesSafeWrites(timing, context.probe)) return unknown(WRITES_GET_LOST);
    await subject.useQuorum(context.probe.safeQuorum as number);
    const bursts = await sendBursts(subject, 'late', WRITES_PER_KEY, (key) => api.write(leader, key, subject.newValue()));
    const expectedReorderings = estimateReorderings(subject, timing, bursts);
    const keys = bursts.map(({ key }) => key);
    const isRefused = bursts.some(({ replies }) => replies.some(({ outcome }) => outcome !== 'success'));
    if (isRefused) return unknown('Not tested: some of the writes did not succeed.');
    await subject.waitForMessagesInFlight();
    // The leader's final value counts as correct, because concurrent requests may reach it in another order than they were sent.
    const leaderReadings = await subject.readAll(keys.map((key) => ({ peer: leader, key })));
    const mismatches = await subject.pollForMismatches(
      new Map(leaderReadings.map(({ key, reading }) => [key, reading.value])),
      followers,
      pace.settleMs,
    );
    const copies = keys.length * followers.length;
    if (mismatches.length > 0) {
      const hasStaleValue = mismatches.some(({ reading }) => reading.outcome === 'value');
      const finding = failed(
        'no version',
        `${keys.length} keys were each written ${WRITES_PER_KEY} times within a short time; ${mismatches.length} of ` +
          `${copies} copies never showed the leader's value${hasStaleValue ? ', but an older one, which came late and was taken' : ''}.`,
        mismatches
          .slice(0, 3)
          .flatMap(({ key, reading }) => [...(bursts.find((burst) => burst.key === key)?.replies ?? []).slice(-2), reading]),
      );
      return { ...finding, race: { writes: WRITES_PER_KEY, gapMs: requestGapMs(subject), isDeleted: false } };
    }
    if (expectedReorderings < MIN_REORDERINGS)
      return unclear('All copies ended with the last value, but hardly any message can have overtaken another here.', subject);
    return pass(
      `All ${copies} copies of ${keys.length} keys, each written ${WRITES_PER_KEY} times within a short time, ` +
        `ended with the last value; about ${expectedReorderings.toFixed(0)} would not have, if the last message to arrive won.`,
    );
  },
};

export const DELETES: Check = {
  id: 'deletes',
  part: 'beyond',
  title: 'A deleted key stays deleted',
  about: 'A delete is a write too. If a follower keeps no record of it, an older write that arrives late restores the key.',
  needs: ['writes', 'reads', 'remove'],
  run: async (context) => {
    const { subject } = context;
    const { api, leader, followers, pace } = subject;
    await subject.useQuorum(followers.length);
    const key = subject.newKey('delete');
    const written = await api.write(leader, key, subject.newValue());
    const removed = await api.remove(leader, key);
    const after = await api.read(leader, key);
    const requests = [written, removed, after];
    if (isRouteMissing(removed)) return unknown('Not tested: the leader does not have this route.');
    if (removed.outcome !== 'success') return failed('not deleted', 'The leader did not delete a key that it had.', requests);
    if (after.outcome !== 'absent') return failed('not deleted', 'The leader still shows a key that it deleted.', requests);
    if (followers.length === 0) return unknown('The leader deletes. No follower was given.');

    const timing = await context.timing();
    if (losesSafeWrites(timing, context.probe)) return unknown(`The leader deletes. ${WRITES_GET_LOST}`);
    await subject.useQuorum(context.probe.safeQuorum as number);
    const bursts = await sendBursts(subject, 'delete', 2, (key, index) =>
      index === 0 ? api.write(leader, key, subject.newValue()) : api.remove(leader, key),
    );
    const expectedReorderings = estimateReorderings(subject, timing, bursts);
    const keys = bursts.map(({ key }) => key);
    await subject.waitForMessagesInFlight();
    // If the two requests overtook each other and the leader received the delete first, the key rightly exists.
    const leaderReadings = await subject.readAll(keys.map((key) => ({ peer: leader, key })));
    const deletedKeys = leaderReadings.filter(({ reading }) => reading.outcome === 'absent').map(({ key }) => key);
    const judged = bursts.filter(({ key, replies }) => deletedKeys.includes(key) && replies.every(({ outcome }) => outcome === 'success'));
    const resurrected = await subject.pollForMismatches(
      new Map(judged.map(({ key }) => [key, null])),
      [leader, ...followers],
      pace.settleMs,
    );
    const copies = judged.length * followers.length;
    const evidence = resurrected
      .slice(0, 4)
      .flatMap(({ key, reading }) => [...(bursts.find((burst) => burst.key === key)?.replies ?? []), reading]);
    if (copies > 0 && resurrected.filter(({ peer }) => peer !== leader).length === copies) {
      // Reordering would resurrect only some copies. If all are there, deletes are not replicated.
      return failed(
        'local delete',
        `${judged.length} keys were written and deleted, and all ${copies} copies at the followers still show them: ` +
          'no delete took effect at any follower. Is it sent to them?',
        evidence,
      );
    }
    if (resurrected.length > 0) {
      const finding = failed(
        'forgotten delete',
        `${judged.length} keys were written and at once deleted; ` +
          `${resurrected.length} of ${copies} copies still return the key, although the leader does not.`,
        evidence,
      );
      return { ...finding, followsFrom: ['late-writes'], race: { writes: 1, gapMs: requestGapMs(subject), isDeleted: true } };
    }
    if (expectedReorderings < MIN_REORDERINGS)
      return unclear('All copies are gone, but hardly any write can have come after the delete that followed it.', subject);
    return pass(
      `${judged.length} keys were written and at once deleted, ` +
        `and none of ${copies} copies came back, though about ${expectedReorderings.toFixed(0)} writes came after the delete.`,
    );
  },
};

const PARITY_KEYS = 5;
const PARITY_WRITES = 150;
const PARITY_WRITES_AT_ONCE = 10;
const SIMULTANEOUS_PAIRS = 20;

export const PARITY: Check = {
  id: 'parity',
  part: 'beyond',
  title: 'Replicas agree after concurrent writes to the same keys',
  about:
    'The order in which the leader accepted the writes is the correct one. ' +
    'A follower that orders them by arrival or by a clock ends with other values.',
  needs: ['writes', 'followers', 'safe copies'],
  run: async ({ subject }) => {
    const { api, leader, followers, pace } = subject;
    // Every write waits for all followers, because whether replication goes on after the quorum is the matter of another check.
    await subject.useQuorum(followers.length);
    const keys = subject.newKeys('parity', PARITY_KEYS);
    const work = Array.from({ length: PARITY_WRITES }, (_, index) => ({
      key: keys[index % PARITY_KEYS] as string,
      value: subject.newValue(),
    }));
    const replies = await mapConcurrently(work, PARITY_WRITES_AT_ONCE, ({ key, value }) => api.write(leader, key, value));
    const refused = replies.filter(({ outcome }) => outcome !== 'success');
    if (refused.length > PARITY_WRITES / 2)
      return unknown(`Not tested: ${refused.length} of ${PARITY_WRITES} writes, ${PARITY_WRITES_AT_ONCE} at a time, did not succeed.`);
    // Two writes of one key at the same moment reveal servers that order writes by a clock of milliseconds.
    const pairKeys = subject.newKeys('twin', SIMULTANEOUS_PAIRS);
    await mapConcurrently(pairKeys, PARITY_WRITES_AT_ONCE / 2, (key) =>
      Promise.all([subject.newValue(), subject.newValue()].map((value) => api.write(leader, key, value))),
    );
    keys.push(...pairKeys);
    await subject.waitForMessagesInFlight();
    const leaderReadings = await subject.readAll(keys.map((key) => ({ peer: leader, key })));
    const unreadable = leaderReadings.filter(({ reading }) => reading.outcome !== 'value');
    if (unreadable.length > 0) return failed('no lock', 'The leader does not show keys that it took many writes of.', unreadable);
    const mismatches = await subject.pollForMismatches(
      new Map(leaderReadings.map(({ key, reading }) => [key, reading.value])),
      followers,
      pace.settleMs,
    );
    if (mismatches.length === 0)
      return pass(
        `${PARITY_WRITES + 2 * SIMULTANEOUS_PAIRS} writes, ${PARITY_WRITES_AT_ONCE} at a time to few keys, ` +
          'and every follower ended with what the leader has.',
      );
    const finding = failed(
      'late number',
      `After ${PARITY_WRITES + 2 * SIMULTANEOUS_PAIRS} writes, ` +
        `${PARITY_WRITES_AT_ONCE} at a time to few keys, and ${(pace.settleMs / 1000).toFixed(0)} s of rest, ` +
        `${mismatches.length} of ${keys.length * followers.length} copies differ from the leader's.`,
      mismatches.flatMap(({ key, reading }) => [...leaderReadings.filter((item) => item.key === key), reading]),
    );
    return { ...finding, followsFrom: ['late-writes'], race: { writes: PARITY_WRITES_AT_ONCE, gapMs: 0, isDeleted: false } };
  },
};
