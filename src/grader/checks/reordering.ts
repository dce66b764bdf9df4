/**
 * The checks for which messages must overtake each other. They send several requests for one key shortly after each other without waiting
 * for the answers, so that their messages to a follower are under way at the same time.
 */
import { isRouteMissing, type Reply } from '../../labs/api/client.ts';
import type { Ms } from '../../lib/units.ts';
import { type Check, failed, pass, unclear, unknown, WRITES_GET_LOST } from '../harness/check.ts';
import { losesSafeWrites, type Timing } from '../harness/measure-timing.ts';
import { mapConcurrently, type SystemUnderTest } from '../harness/system-under-test.ts';
import { type ArrivalWindow, middleOf } from '../inference/timed-write.ts';

/**
 * How many copies would have to go wrong, on average, in a server that takes the last message to arrive. By
 * chance none does with probability e^-8, which is 0.03 %.
 */
const MIN_OVERTAKINGS = 8;
/** About how many copies (keys times followers) are written. */
const COPIES = 45;
const MIN_KEYS = 6;
const ROWS_AT_ONCE = 2;
/** How many requests for one key are sent during the longest delay, if the servers are fast enough. */
const PER_DELAY = 12;

interface OvertakingRow {
  readonly key: string;
  readonly replies: readonly Reply[];
}

/** A write also makes the leader send a request to every follower. The gap is long enough for the requests to reach the leader in order. */
function gapOf({ pace, followers }: SystemUnderTest): Ms {
  return Math.max(pace.longestMs / PER_DELAY, ROWS_AT_ONCE * (followers.length + 1) * pace.readMs, pace.marginMs);
}

/** Sends `length` requests for each of some fresh keys. `send` makes the index-th request for a key. */
function sendRows(
  subject: SystemUnderTest,
  label: string,
  length: number,
  send: (key: string, index: number) => Promise<Reply>,
): Promise<OvertakingRow[]> {
  const keys = subject.keys(label, Math.max(MIN_KEYS, Math.ceil(COPIES / subject.followers.length)));
  const gapMs = gapOf(subject);
  return mapConcurrently(keys, ROWS_AT_ONCE, async (key) => {
    const replies: Promise<Reply>[] = [];
    for (let index = 0; index < length; index++) {
      if (index > 0) await subject.pause(gapMs);
      replies.push(send(key, index));
    }
    return { key, replies: await Promise.all(replies) };
  });
}

/**
 * Estimates in how many copies of these keys the last message was overtaken by the one before it. How differently long two messages to a
 * follower take is known from any two writes that were timed one after the other.
 */
function overtakings({ pace, followers }: SystemUnderTest, { writes }: Timing, rows: readonly OvertakingRow[]): number {
  let count = 0;
  for (const { replies } of rows) {
    const [before, last] = replies.slice(-2) as [Reply, Reply];
    const gapMs = Math.max(last.sentMs, pace.isSerial ? before.endMs : 0) - before.sentMs;
    for (const index of followers.keys()) {
      const delaysMs = writes.map(({ arrivals }) => middleOf(arrivals[index] as ArrivalWindow)).filter(Number.isFinite);
      count += delaysMs.filter((ms, at) => ms > (delaysMs[at + 1] ?? Infinity) + gapMs).length / Math.max(1, delaysMs.length);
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
    const made = await sendRows(subject, 'late', WRITES_PER_KEY, (key) => api.write(leader, key, subject.value()));
    const possible = overtakings(subject, timing, made);
    const keys = made.map(({ key }) => key);
    const isRefused = made.some(({ replies }) => replies.some(({ outcome }) => outcome !== 'success'));
    if (isRefused) return unknown('Not tested: some of the writes did not succeed.');
    await subject.letArrive();
    // The leader's final value counts as correct, because concurrent requests may reach it in another order than they were sent.
    const truth = await subject.readAll(keys.map((key) => ({ peer: leader, key })));
    const wrong = await subject.mismatches(new Map(truth.map(({ key, reading }) => [key, reading.value])), followers, pace.settleMs);
    const copies = keys.length * followers.length;
    if (wrong.length > 0) {
      const isOld = wrong.some(({ reading }) => reading.outcome === 'value');
      const finding = failed(
        'no version',
        `${keys.length} keys were each written ${WRITES_PER_KEY} times within a short time; ${wrong.length} of ` +
          `${copies} copies never showed the leader's value${isOld ? ', but an older one, which came late and was taken' : ''}.`,
        wrong.slice(0, 3).flatMap(({ key, reading }) => [...(made.find((row) => row.key === key)?.replies ?? []).slice(-2), reading]),
      );
      return { ...finding, race: { writes: WRITES_PER_KEY, gapMs: gapOf(subject), isDeleted: false } };
    }
    if (possible < MIN_OVERTAKINGS)
      return unclear('All copies ended with the last value, but hardly any message can have overtaken another here.', subject);
    return pass(
      `All ${copies} copies of ${keys.length} keys, each written ${WRITES_PER_KEY} times within a short time, ` +
        `ended with the last value; about ${possible.toFixed(0)} would not have, if the last message to arrive won.`,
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
    const key = subject.key('delete');
    const written = await api.write(leader, key, subject.value());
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
    const made = await sendRows(subject, 'delete', 2, (key, index) =>
      index === 0 ? api.write(leader, key, subject.value()) : api.remove(leader, key),
    );
    const possible = overtakings(subject, timing, made);
    const keys = made.map(({ key }) => key);
    await subject.letArrive();
    // If the two requests overtook each other and the leader received the delete first, the key rightly exists.
    const truth = await subject.readAll(keys.map((key) => ({ peer: leader, key })));
    const gone = truth.filter(({ reading }) => reading.outcome === 'absent').map(({ key }) => key);
    const judged = made.filter(({ key, replies }) => gone.includes(key) && replies.every(({ outcome }) => outcome === 'success'));
    const back = await subject.mismatches(new Map(judged.map(({ key }) => [key, null])), [leader, ...followers], pace.settleMs);
    const copies = judged.length * followers.length;
    const shown = back.slice(0, 4).flatMap(({ key, reading }) => [...(made.find((row) => row.key === key)?.replies ?? []), reading]);
    if (copies > 0 && back.filter(({ peer }) => peer !== leader).length === copies) {
      // A late write brings back some copies, and never all.
      return failed(
        'local delete',
        `${judged.length} keys were written and deleted, and all ${copies} copies at the followers still show them: ` +
          'no delete took effect at any follower. Is it sent to them?',
        shown,
      );
    }
    if (back.length > 0) {
      const finding = failed(
        'forgotten delete',
        `${judged.length} keys were written and at once deleted; ` +
          `${back.length} of ${copies} copies still return the key, although the leader does not.`,
        shown,
      );
      return { ...finding, followsFrom: ['late-writes'], race: { writes: 1, gapMs: gapOf(subject), isDeleted: true } };
    }
    if (possible < MIN_OVERTAKINGS)
      return unclear('All copies are gone, but hardly any write can have come after the delete that followed it.', subject);
    return pass(
      `${judged.length} keys were written and at once deleted, ` +
        `and none of ${copies} copies came back, though about ${possible.toFixed(0)} writes came after the delete.`,
    );
  },
};

const PARITY_KEYS = 5;
const PARITY_WRITES = 150;
const PARITY_WRITES_AT_ONCE = 10;
const TWINS = 20;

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
    const keys = subject.keys('parity', PARITY_KEYS);
    const work = Array.from({ length: PARITY_WRITES }, (_, index) => ({
      key: keys[index % PARITY_KEYS] as string,
      value: subject.value(),
    }));
    const replies = await mapConcurrently(work, PARITY_WRITES_AT_ONCE, ({ key, value }) => api.write(leader, key, value));
    const refused = replies.filter(({ outcome }) => outcome !== 'success');
    if (refused.length > PARITY_WRITES / 2)
      return unknown(`Not tested: ${refused.length} of ${PARITY_WRITES} writes, ${PARITY_WRITES_AT_ONCE} at a time, did not succeed.`);
    // Two writes of one key at the same moment reveal servers that order writes by a clock of milliseconds.
    const twins = subject.keys('twin', TWINS);
    await mapConcurrently(twins, PARITY_WRITES_AT_ONCE / 2, (key) =>
      Promise.all([subject.value(), subject.value()].map((value) => api.write(leader, key, value))),
    );
    keys.push(...twins);
    await subject.letArrive();
    const truth = await subject.readAll(keys.map((key) => ({ peer: leader, key })));
    const unreadable = truth.filter(({ reading }) => reading.outcome !== 'value');
    if (unreadable.length > 0) return failed('no lock', 'The leader does not show keys that it took many writes of.', unreadable);
    const wrong = await subject.mismatches(new Map(truth.map(({ key, reading }) => [key, reading.value])), followers, pace.settleMs);
    if (wrong.length === 0)
      return pass(
        `${PARITY_WRITES + 2 * TWINS} writes, ${PARITY_WRITES_AT_ONCE} at a time to few keys, ` +
          'and every follower ended with what the leader has.',
      );
    const finding = failed(
      'late number',
      `After ${PARITY_WRITES + 2 * TWINS} writes, ` +
        `${PARITY_WRITES_AT_ONCE} at a time to few keys, and ${(pace.settleMs / 1000).toFixed(0)} s of rest, ` +
        `${wrong.length} of ${keys.length * followers.length} copies differ from the leader's.`,
      wrong.flatMap(({ key, reading }) => [...truth.filter((item) => item.key === key), reading]),
    );
    return { ...finding, followsFrom: ['late-writes'], race: { writes: PARITY_WRITES_AT_ONCE, gapMs: 0, isDeleted: false } };
  },
};
