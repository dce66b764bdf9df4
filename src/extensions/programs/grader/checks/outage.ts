/** The checks for which nodes are stopped and started again. */

import { count, list } from '../../../../lib/text.ts';
import type { Reply } from '../../labs/api/client.ts';
import { shows } from '../../labs/api/client.ts';
import { wordsOf } from '../../labs/api/exchange.ts';
import { type Check, type CheckFinding, failed, pass, unknown } from '../harness/check.ts';
import { diagnosedKind } from '../harness/measure-timing.ts';
import { type Attempt, type IndeterminateKey, isSameReading, type Outage } from '../harness/run-outage.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';
import { whyQuorumUntestable } from './quorum.ts';

export const QUORUM_ENFORCED: Check = {
  id: 'quorum-enforced',
  part: 'task',
  title: 'Writes fail if too few followers are running for the quorum, and succeed otherwise',
  about:
    'If the leader reports success before enough followers have the write, the write can be lost. ' +
    'If it needs every follower, the quorum is pointless.',
  needs: ['writes', 'followers', 'all followers', 'control'],
  allowsSplit: true,
  run: async (context) => {
    const { subject } = context;
    const outage = await context.outage();
    const finding = judgeEnforced(outage, subject);
    if (finding.verdict !== 'fail') return finding;
    const isEarly = outage.withoutQuorum?.replies.some(({ outcome }) => outcome === 'success') === true;
    const { guessed = [], otherFollowerCount = 0, whyQuorumUnclear = null } = subject.target;
    const isUnreliable = guessed.length > 0 || otherFollowerCount === null || whyQuorumUnclear !== null;
    if (!isUnreliable && !context.isTimed) return finding;
    const timing = await context.timing();
    const caveat = isUnreliable ? whyQuorumUntestable(subject, timing, isEarly) : null;
    if (caveat !== null) return unknown(`${finding.why} ${caveat}`);
    // A leader that needs too few followers while all are up also needs too few when some are down. The same holds for too many.
    // Any other combination is two mistakes.
    const hasSameCause = ['ignores-switch', isEarly ? 'early' : 'late'].includes(diagnosedKind(timing));
    return hasSameCause ? { ...finding, followsFrom: ['at-quorum'] } : finding;
  },
};

export const FAILED_WRITE: Check = {
  id: 'failed-write',
  part: 'beyond',
  title: 'After a failed write, the leader and its followers have the same data',
  about: 'If too few followers responded, the write may be kept or discarded. But all replicas must agree in the end.',
  needs: ['writes', 'followers', 'copies', 'control'],
  run: async (context) => judgeFailedWrites(await context.outage()),
};

export const CATCH_UP: Check = {
  id: 'catch-up',
  part: 'beyond',
  title: 'A follower that was down catches up automatically',
  about:
    'Messages to a follower that is down are lost. ' +
    'If the leader does not send them again, the follower stays outdated, although it looks healthy.',
  needs: ['writes', 'followers', 'copies', 'control'],
  run: async (context) => judgeCatchUp(await context.outage()),
};

export const DELETES_AWAY: Check = {
  id: 'deletes-away',
  part: 'beyond',
  title: 'A follower that was down applies the deletes that it missed',
  about: 'If the leader resends only existing keys, a follower that missed a delete keeps the key forever.',
  needs: ['writes', 'followers', 'copies', 'remove', 'control'],
  run: async (context) => judgeDeletesAway(await context.outage()),
};

/** Writes must fail while too few followers are up, and succeed while enough of them are. */
function judgeEnforced({ errorMessage, withQuorum, withoutQuorum }: Outage, subject: SystemUnderTest): CheckFinding {
  const followers = subject.followers.length;
  const falseAcks = withoutQuorum === null ? null : findFalseAcks(withoutQuorum, followers);
  if (falseAcks !== null) return falseAcks;
  const refusals = withQuorum === null ? null : findNeedlessRefusals(withQuorum, followers);
  if (refusals !== null) return refusals;
  if (errorMessage !== null) return unknown(`Not tested: ${errorMessage}.`);
  if (withoutQuorum === null) return unknown('Not tested: at a write quorum of 0 every write succeeds.');
  if (withoutQuorum.replies.some(({ outcome }) => outcome === 'unanswered')) {
    return unknown(
      'No write succeeded without its quorum, but some got no response before the timeout. Check again with a longer --timeout.',
    );
  }
  const { replies, quorum, alive } = withoutQuorum;
  if (quorum === null) {
    return pass(
      `${replies.length} writes with all followers down were refused. Nothing else was tried, because the write quorum is unknown. ` +
        subject.quorumAdvice,
    );
  }
  const successes = withQuorum === null ? '' : `, and ${describeSuccesses(withQuorum)}`;
  return pass(`${replies.length} writes at quorum ${quorum} with ${count(alive, 'follower')} up were all refused${successes}.`);
}

/** Returns a failure if a write was acknowledged although too few followers were up; otherwise null. */
function findFalseAcks({ replies, quorum, alive }: Attempt, followers: number): CheckFinding | null {
  const acks = replies.filter(({ outcome }) => outcome === 'success');
  const [example] = acks;
  if (example === undefined) return null;
  const hasFirstFailed = example !== replies[0];
  const order = hasFirstFailed
    ? ` The first write was sent alone, and failed. The other ${replies.length - 1} were then sent at the same time.`
    : '';
  return failed(
    hasFirstFailed ? 'shared state' : 'counted errors',
    `${alive} of ${count(followers, 'follower')} ${wasOrWere(alive)} up and the quorum was ${quorum ?? 'at least 1'}, ` +
      `and ${acks.length} of ${count(replies.length, 'write')} ${wasOrWere(acks.length)} acknowledged: ${example.status} ` +
      `(${wordsOf(example)}).${order}`,
    replies,
  );
}

/** Returns a failure if a write was not acknowledged although enough followers were up; otherwise null. */
function findNeedlessRefusals({ replies, quorum, alive }: Attempt, followers: number): CheckFinding | null {
  const refused = replies.filter(({ outcome }) => outcome !== 'success');
  if (refused.length === 0) return null;
  return failed(
    'first error',
    `${alive} of ${followers} followers were up, which is enough for quorum ${quorum}, ` +
      `and ${refused.length} of ${count(replies.length, 'write')} ${wasOrWere(refused.length)} not acknowledged.`,
    refused,
  );
}

function describeSuccesses({ replies, quorum, alive }: Attempt): string {
  const situation = alive === quorum ? 'exactly as many followers were up as the quorum asks for' : `${alive} followers were up`;
  return `all ${replies.length} writes succeeded while ${situation}`;
}

function wasOrWere(number: number): string {
  return number === 1 ? 'was' : 'were';
}

function judgeFailedWrites({ errorMessage, indeterminate, withoutQuorum, stopped }: Outage): CheckFinding {
  const failures = indeterminate.filter(({ reply }) => reply.outcome !== 'success');
  const diverged = failures.filter(({ atLeader, atFollowers }) => atFollowers.some((reading) => !isSameReading(reading, atLeader)));
  if (diverged.length > 0) {
    const [first] = diverged as [IndeterminateKey];
    return failed(
      'kept failure',
      `${diverged.length} of ${failures.length} writes that failed because the quorum was not met are ` +
        `${isKeptByLeader(first) ? 'stored by the leader and missing at' : 'missing at the leader and stored by'} followers ` +
        'that were running all the time.',
      diverged.flatMap(({ reply, atLeader, atFollowers }) => [reply, atLeader, ...atFollowers]),
    );
  }
  const corrupted = failures.filter(({ before, tried, atLeader }) => !shows(atLeader, tried) && !shows(atLeader, before));
  if (corrupted.length > 0) {
    return failed(
      'wrong undo',
      'After a write that failed, its key has neither the new value nor the one from before.',
      corrupted.flatMap(({ reply, atLeader }) => [reply, atLeader]),
    );
  }
  if (errorMessage !== null) return unknown(`Not tested: ${errorMessage}.`);
  if (withoutQuorum === null || failures.length === 0) return unknown('Not tested: no write failed for lack of a quorum.');
  if (failures.every(({ atFollowers }) => atFollowers.length === 0)) {
    return unknown(
      `Not tested: ${stopped.length} followers had to be stopped to make a write fail, so no running follower was left to compare with.`,
    );
  }
  const kept = failures.filter(isKeptByLeader).length;
  return pass(
    `Of ${failures.length} writes that failed because the quorum was not met, ${kept === 0 ? 'none' : kept} ${kept > 1 ? 'were' : 'was'} kept, ` +
      'and leader and followers agree on each.',
  );
}

function judgeCatchUp({ errorMessage, withQuorum, withoutQuorum, recovery, stopped }: Outage): CheckFinding {
  const names = stopped.map(({ name }) => name).join(', ');
  if (recovery === null) {
    if (errorMessage !== null) return unknown(`Not tested: ${errorMessage}.`);
    if (withQuorum !== null) return unknown('Not tested: no write succeeded while followers were away, so they missed nothing.');
    return unknown(
      withoutQuorum?.quorum === null
        ? 'Not tested: the write quorum is unknown, so kvctl cannot stop a follower and be sure that the quorum is still met.'
        : 'Not tested: with this quorum, no follower can be stopped while the quorum is still met.',
    );
  }
  const { missed, forgotten, counts, waitedMs } = recovery;
  // The evidence is the write and the reads of a single key, so that the student can reproduce the failure with these requests alone.
  const lacking = missed.length > 0 ? missed : forgotten;
  const write = recovery.writes.find((reply) => containsKey(reply, lacking[0]?.key ?? ''));
  const stoppedLater = withQuorum === null || withoutQuorum === null ? 0 : withQuorum.alive - withoutQuorum.alive;
  const wereDown = stopped.slice(0, stopped.length - stoppedLater);
  const lackingCopies = lacking.filter(({ key, peer }) => key === lacking[0]?.key && wereDown.includes(peer));
  const requests = [...(write === undefined ? [] : [write]), ...lackingCopies];
  if (missed.length > 0) {
    const behind = [...Map.groupBy(missed, ({ peer }) => peer.name)].map(([name, { length }]) => `${name} lacked ${length}`);
    return failed(
      'sent once',
      `Of ${count(counts.missed, 'missed write')}, ${list(behind)} after a restart and ${(waitedMs / 1000).toFixed(0)} s without new writes.`,
      requests,
    );
  }
  if (forgotten.length > 0) {
    const empty = [...new Set(forgotten.map(({ peer }) => peer.name))].join(', ');
    return failed('empty follower', `After a restart, ${empty} had the missed writes, but not the data from before.`, requests);
  }
  if (errorMessage !== null) return unknown(`Not tested: ${errorMessage}.`);
  return pass(
    `${names} had the earlier data and all ${counts.missed} missed writes ` +
      `${(waitedMs / 1000).toFixed(1)} s after the restart, without a new write.`,
  );
}

function judgeDeletesAway({ errorMessage, recovery, stopped }: Outage): CheckFinding {
  if (recovery === null) return unknown(`Not tested: ${errorMessage ?? 'nothing could be deleted while a follower was down'}.`);
  if (recovery.counts.deleted === 0) return unknown('Not tested: no delete succeeded while a follower was down.');
  if (recovery.missed.length > 0) return unknown('Not tested: the restarted followers did not catch up, see catch-up.');
  if (recovery.undeleted.length > 0) {
    return failed(
      'deletes not sent',
      `${recovery.undeleted.length} of ${recovery.counts.deleted * stopped.length} copies of keys ` +
        'that were deleted while their follower was away are still there, though it caught up with what was written.',
      [...recovery.deletes.slice(0, 1), ...recovery.undeleted],
    );
  }
  if (errorMessage !== null) return unknown(`Not tested: ${errorMessage}.`);
  return pass(
    `${recovery.counts.deleted} keys were deleted while ${stopped.map(({ name }) => name).join(', ')} were away, and are gone there too.`,
  );
}

/** Returns whether this is a request for the key, which stands in its path, query or body. */
function containsKey({ url, body }: Reply, key: string): boolean {
  return key !== '' && `${url} ${body}`.includes(key);
}

function isKeptByLeader({ atLeader, tried }: IndeterminateKey): boolean {
  return shows(atLeader, tried);
}
