/** The checks of plain reads and writes: a value can be read back, and only the leader accepts writes. */

import { quantileOf } from '../../../../lib/distribution.ts';
import { isRouteMissing, type Reply, shows } from '../../labs/api/client.ts';
import { wordsOf } from '../../labs/api/exchange.ts';
import { describeSplit } from '../../labs/api/split-node.ts';
import type { LabNode } from '../../labs/servers.ts';
import { type ProbeResult, writesMissing } from '../harness/calibrate.ts';
import { type Check, type CheckFinding, failed, pass, unknown, WRITES_GET_LOST } from '../harness/check.ts';
import type { Mismatch, SystemUnderTest } from '../harness/system-under-test.ts';
import { readsMissing } from '../harness/unreadable-followers.ts';

const KEYS = 5;
const NOT_REPLACED = 'Some followers got the first value of a key, and kept it when the second one was written.';

export const ROUND_TRIP: Check = {
  id: 'round-trip',
  part: 'task',
  title: 'Reads return the written values',
  about: 'A value is returned as it was written, a second value replaces it, and a key that was never written has no value.',
  needs: [],
  allowsSplit: true,
  run: async ({ subject, probe }) => {
    if (probe.refused !== null) return judgeRefused(subject, probe, probe.refused);
    if (probe.split !== undefined)
      return failed('several processes', describeSplit(probe.split), [probe.split.reply, ...probe.split.reads]);
    const { api, leader, followers, pace } = subject;
    const never = await api.read(leader, subject.newKey('never'));
    if (never.outcome === 'failed')
      return failed('missing key', 'Reading a key that was never written causes a server error at the leader.', [never]);
    if (String(never.value).startsWith('value'))
      return failed('other key', "The leader shows another key's value for a key that was never written.", [never]);
    if (never.outcome === 'value')
      return unknown(
        `Not tested: the leader responded differently for two keys that were never written, the second time "${wordsOf(never)}".`,
      );
    const unseen = readsMissing(probe.unreadable, followers) ?? (probe.safeQuorum === null ? WRITES_GET_LOST : null);
    await subject.useQuorum(probe.safeQuorum ?? 1);
    const keys = subject.newKeys('round', KEYS);
    let wrong: readonly Mismatch[] = [];
    for (const round of [1, 2]) {
      const expected = new Map<string, string>();
      for (const key of keys) {
        const value = subject.newValue();
        const reply = await api.write(leader, key, value);
        if (reply.outcome !== 'success')
          return failed(
            'refused write',
            `The leader did not take a plain write: it answered ${reply.status ?? 'nothing'} (${wordsOf(reply)}).`,
            [reply],
          );
        const reading = await api.read(leader, key);
        if (reading.outcome === 'absent')
          return failed('late store', `The leader took ${JSON.stringify(value)} and then had no value for the key.`, [reply, reading]);
        if (!shows(reading, value))
          return failed('changed value', `The leader took ${JSON.stringify(value)} and then showed something else.`, [reply, reading]);
        expected.set(key, value);
      }
      // The second values are written after the first have arrived. late-writes tests whether a late one replaces a newer one.
      if (followers.length > 0 && unseen === null) wrong = await subject.pollForMismatches(expected, followers, pace.settleMs);
      if (wrong.length > 0) return unknown(`The leader shows what it took. ${round === 1 ? WRITES_GET_LOST : NOT_REPLACED}`);
    }
    if (followers.length === 0)
      return unknown(`The leader returns the values it stored. Followers were not checked (no --follower given).`);
    if (unseen !== null) return unknown(`The leader returns the values it stored. ${unseen}`);
    return pass(`${KEYS} keys, each written twice, read back from the leader at once and from every follower soon.`);
  },
};

/** What became of the first plain writes, none of which was answered with success. */
function judgeRefused(
  { leader, followers, target }: SystemUnderTest,
  probe: ProbeResult,
  { replies, arrivedAt, reads }: NonNullable<ProbeResult['refused']>,
): CheckFinding {
  if (replies.every(isRouteMissing)) return unknown(writesMissing(probe) as string);
  const answers = new Set(
    replies.map((reply) => (reply.status === null ? `not answered (${reply.answer})` : `answered ${reply.status} (${wordsOf(reply)})`)),
  );
  const said = `${replies.length} plain writes were ${[...answers].join(' and ')}`;
  const names = arrivedAt.filter((peer) => peer !== leader).map(({ name }) => name);
  const requests = [...replies.slice(0, 1), ...reads, ...replies.slice(1)];
  if (names.length === followers.length && followers.length > 0) {
    const longestMs = Math.max(...replies.map(({ sentMs, endMs }) => endMs - sentMs));
    const delayMs = target.delay === null ? 0 : quantileOf(target.delay, 0.999);
    // A leader that has waited for the longest delay has heard from all followers.
    const hint =
      longestMs < delayMs
        ? `the responses came after at most ${longestMs.toFixed(0)} ms, ` +
          `and the delays are up to ${delayMs.toFixed(0)} ms: does the leader give up too early?`
        : 'look at how the leader counts their responses.';
    return failed('wrong count', `${said}, though all ${followers.length} followers have them: ${hint}`, requests);
  }
  const silent = probe.silent.map(({ name, url }) => ` ${name} does not answer at ${url}.`).join('');
  if (probe.unreadable.length > 0) return failed('wrong count', `${said}.${silent} ${readsMissing(probe.unreadable, followers)}`, requests);
  if (names.length === 0) {
    const noFollower = followers.length === 0 ? '' : ', and no follower has them';
    return failed('no address', `${said}${noFollower}${arrivedAt.length > 0 ? ', though the leader has them' : ''}.${silent}`, requests);
  }
  return failed(
    'no address',
    `${said}. Of ${followers.length} followers, ${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} them.${silent}`,
    requests,
  );
}

export const LEADER_ONLY: Check = {
  id: 'leader-only',
  part: 'task',
  title: 'Only the leader accepts writes',
  about: 'If two nodes accept writes, their data differ, and nothing makes them equal again.',
  needs: ['writes', 'followers'],
  allowsSplit: true,
  run: async ({ subject, probe }) => {
    const { api, leader, followers } = subject;
    const attempts = await Promise.all(
      followers.map(async (peer) => {
        const [key, value] = [subject.newKey('follower'), subject.newValue()];
        return { peer, key, value, reply: await api.write(peer, key, value) };
      }),
    );
    const took = attempts.filter(({ reply }) => reply.outcome === 'success');
    if (took.length > 0) return judgeAccepted(subject, probe, took);
    const silent = attempts.filter(({ reply }) => reply.outcome === 'unanswered');
    if (silent.length > 0)
      return failed('no response', `${namesOf(silent)} did not answer a client's write at all, where a refusal was expected.`, silent);
    // A follower may refuse a write and store it anyway. If the leader has it too, the follower forwarded it without waiting for
    // the response.
    const refused = await Promise.all(
      attempts.map(async (attempt) => ({
        ...attempt,
        reading: await api.read(attempt.peer, attempt.key),
        atLeader: await api.read(leader, attempt.key),
      })),
    );
    const kept = refused.filter(({ reading, atLeader, value }) => shows(reading, value) && !shows(atLeader, value));
    if (kept.length > 0) {
      return failed(
        'role too late',
        `${namesOf(kept)} rejected the write but stored it anyway.`,
        kept.flatMap(({ reply, reading }) => [reply, reading]),
      );
    }
    const statuses = [...new Set(attempts.map(({ reply }) => reply.status))];
    return pass(`Every follower refused a client's write, with ${statuses.join(', ')}.`);
  },
};

interface FollowerWrite {
  readonly peer: LabNode;
  readonly key: string;
  readonly value: string;
  readonly reply: Reply;
}

function namesOf(writes: readonly FollowerWrite[]): string {
  return writes.map(({ peer }) => peer.name).join(', ');
}

/** Judges writes whose responses look like a success. Some programs also refuse with status 200, so only reads show what happened. */
async function judgeAccepted(
  subject: SystemUnderTest,
  { unreadable }: ProbeResult,
  writes: readonly FollowerWrite[],
): Promise<CheckFinding> {
  const { api, leader, followers, pace } = subject;
  // A follower may respond before it has stored the write, or before the leader has the write that it forwards.
  const readBack = (node: LabNode, { key, value }: FollowerWrite) =>
    api.readUntil(node, key, (each) => shows(each, value), subject.pollOptions(pace.settleMs));
  const seen = await Promise.all(
    writes.map(async (write) => {
      const [atFollower, atLeader] = await Promise.all([readBack(write.peer, write), readBack(leader, write)]);
      return { ...write, atFollower, atLeader };
    }),
  );
  const notForwarded = seen.filter(({ atLeader, value }) => !shows(atLeader, value));
  const [first] = notForwarded;
  if (first === undefined) return pass(`${namesOf(writes)} forwarded the write to the leader, which has it.`);
  const stored = notForwarded.filter(({ atFollower, value }) => shows(atFollower, value));
  if (stored.length > 0) {
    return failed(
      'no role',
      `${namesOf(stored)} stored a client's write, and the leader does not have the value ${(pace.settleMs / 1000).toFixed(0)} s later.`,
      stored.flatMap(({ reply, atFollower, atLeader }) => [reply, atFollower, atLeader]),
    );
  }
  const response = `${namesOf(notForwarded)} responded to a client's write with ${first.reply.status} (${wordsOf(first.reply)})`;
  const noReads = readsMissing(unreadable, followers);
  if (noReads !== null) return unknown(`${response}. ${noReads}`);
  return pass(`${response}, and did not store it. Clients may take that for a success, so prefer a status such as 403.`);
}
