/** The checks for which nodes are stopped and started again. */

import type { Reply } from '../../labs/api/client.ts';
import { shows } from '../../labs/api/client.ts';
import { wordsOf } from '../../labs/api/exchange.ts';
import { count, list } from '../../lib/text.ts';
import { type Check, type CheckFinding, failed, pass, unknown } from '../harness/check.ts';
import { type IndeterminateKey, isSame, type Outage } from '../harness/run-outage.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';
import { caveatOf } from './quorum.ts';

export const QUORUM_ENFORCED: Check = {
  id: 'quorum-enforced',
  part: 'task',
  title: 'Writes fail if too few followers are running for the quorum, and succeed otherwise',
  about:
    'If the leader reports success before enough followers have the write, the write can be lost. ' +
    'If it needs every follower, the quorum is pointless.',
  needs: ['writes', 'followers', 'all followers', 'control'],
  run: async (context) => {
    const { subject } = context;
    const outage = await context.outage();
    const finding = judgeEnforced(outage, subject);
    if (finding.verdict !== 'fail') return finding;
    const isEarly = outage.unmet?.replies.some(({ outcome }) => outcome === 'success') === true;
    const { guessed = [], unwatched = 0, doubt: whoCounts = null } = subject.target;
    const isUnreliable = guessed.length > 0 || unwatched === null || whoCounts !== null;
    if (!isUnreliable && !context.isTimed) return finding;
    const timing = await context.timing();
    const caveat = isUnreliable ? caveatOf(subject, timing, isEarly) : null;
    if (caveat !== null) return unknown(`${finding.why} ${caveat}`);
    // A leader that needs too few followers while all are up also needs too few when some are down. The same holds for too many.
    // Any other combination is two mistakes.
    const isSame = ['ignores-switch', isEarly ? 'early' : 'late'].includes(timing.diagnosis.kind);
    return isSame ? { ...finding, followsFrom: ['at-quorum'] } : finding;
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

function judgeEnforced({ trouble, met, unmet }: Outage, subject: SystemUnderTest): CheckFinding {
  const followers = subject.followers.length;
  const lies = (unmet?.replies ?? []).filter(({ outcome }) => outcome === 'success');
  if (unmet !== null && lies.length > 0) {
    return failed(
      'counted errors',
      `${unmet.alive} of ${count(followers, 'follower')} ${unmet.alive === 1 ? 'was' : 'were'} up and the quorum was ${unmet.quorum ?? 'at least 1'}, ` +
        `and ${lies.length} of ${count(unmet.replies.length, 'write')} ${lies.length === 1 ? 'was' : 'were'} acknowledged: ${lies[0]?.status} ` +
        `(${wordsOf(lies[0] as Reply)})${lies.length < unmet.replies.length ? '. It gives up on the quorum after a while' : ''}.`,
      lies,
    );
  }
  const refused = (met?.replies ?? []).filter(({ outcome }) => outcome !== 'success');
  if (met !== null && refused.length > 0) {
    return failed(
      'first error',
      `${met.alive} of ${followers} followers were up, which is enough for quorum ${met.quorum}, ` +
        `and ${refused.length} of ${count(met.replies.length, 'write')} ${refused.length === 1 ? 'was' : 'were'} not acknowledged.`,
      refused,
    );
  }
  if (trouble !== null) return unknown(`Not tested: ${trouble}.`);
  if (unmet === null) return unknown('Not tested: at a write quorum of 0 every write succeeds.');
  const silent = unmet.replies.filter(({ outcome }) => outcome === 'unanswered');
  if (silent.length > 0) {
    return unknown(
      'No write succeeded without its quorum, but some got no response before the timeout. Check again with a longer --timeout.',
    );
  }
  const whileMet =
    met === null
      ? ''
      : `, and all ${met.replies.length} writes succeeded while ` +
        (met.alive === met.quorum ? 'exactly as many followers were up as the quorum asks for' : `${met.alive} followers were up`);
  const atQuorum = unmet.quorum === null ? '' : ` at quorum ${unmet.quorum}`;
  return pass(
    `${unmet.replies.length} writes${atQuorum} with ` +
      `${unmet.alive} ${unmet.alive === 1 ? 'follower' : 'followers'} up were all refused${whileMet}.`,
  );
}

function judgeFailedWrites({ trouble, doubtful: unreliable, unmet, stopped }: Outage): CheckFinding {
  const failures = unreliable.filter(({ reply }) => reply.outcome !== 'success');
  const split = failures.filter(({ atLeader, atFollowers }) => atFollowers.some((reading) => !isSame(reading, atLeader)));
  if (split.length > 0) {
    const [first] = split as [IndeterminateKey];
    return failed(
      'kept failure',
      `${split.length} of ${failures.length} writes that failed because the quorum was not met are ` +
        `${isShown(first) ? 'stored by the leader and missing at' : 'missing at the leader and stored by'} followers ` +
        'that were running all the time.',
      split.flatMap(({ reply, atLeader, atFollowers }) => [reply, atLeader, ...atFollowers]),
    );
  }
  const odd = failures.filter(({ before, tried, atLeader }) => !shows(atLeader, tried) && !shows(atLeader, before));
  if (odd.length > 0) {
    return failed(
      'wrong undo',
      'After a write that failed, its key has neither the new value nor the one from before.',
      odd.flatMap(({ reply, atLeader }) => [reply, atLeader]),
    );
  }
  if (trouble !== null) return unknown(`Not tested: ${trouble}.`);
  if (unmet === null || failures.length === 0) return unknown('Not tested: no write failed because the quorum was not met.');
  if (failures.every(({ atFollowers }) => atFollowers.length === 0)) {
    return unknown(
      `Not tested: ${stopped.length} followers had to be stopped to make a write fail, so no running follower was left to compare with.`,
    );
  }
  const kept = failures.filter(isShown).length;
  return pass(
    `Of ${failures.length} writes that failed because the quorum was not met, ${kept === 0 ? 'none' : kept} ${kept > 1 ? 'were' : 'was'} kept, ` +
      'and leader and followers agree on each.',
  );
}

function judgeCatchUp({ trouble, met, unmet, return: back, stopped }: Outage): CheckFinding {
  const names = stopped.map(({ name }) => name).join(', ');
  if (back === null) {
    if (trouble !== null) return unknown(`Not tested: ${trouble}.`);
    const why =
      met === null ? 'with this quorum no write succeeds while a follower is away' : 'no write succeeded while followers were away';
    return unknown(`Not tested: ${why}, so they missed nothing.`);
  }
  const { missed, forgotten, counts, waitedMs } = back;
  // The write and the reads of one key repeat it: the other keys were not written by these commands.
  const lacking = missed.length > 0 ? missed : forgotten;
  const write = back.writes.find((reply) => containsKey(reply, lacking[0]?.key ?? ''));
  const upThen = met === null || unmet === null ? 0 : met.alive - unmet.alive;
  const wereDown = stopped.slice(0, stopped.length - upThen);
  const own = lacking.filter(({ key, peer }) => key === lacking[0]?.key && wereDown.includes(peer));
  const requests = [...(write === undefined ? [] : [write]), ...own];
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
  if (trouble !== null) return unknown(`Not tested: ${trouble}.`);
  return pass(
    `${names} had the earlier data and all ${counts.missed} missed writes ` +
      `${(waitedMs / 1000).toFixed(1)} s after the restart, without a new write.`,
  );
}

function judgeDeletesAway({ trouble, return: back, stopped }: Outage): CheckFinding {
  if (back === null) return unknown(`Not tested: ${trouble ?? 'nothing could be deleted while a follower was down'}.`);
  if (back.counts.deleted === 0) return unknown('Not tested: no delete succeeded while a follower was down.');
  if (back.missed.length > 0) return unknown('Not tested: the restarted followers did not catch up, see catch-up.');
  if (back.undeleted.length > 0) {
    return failed(
      'deletes not sent',
      `${back.undeleted.length} of ${back.counts.deleted * stopped.length} copies of keys ` +
        'that were deleted while their follower was away are still there, though it caught up with what was written.',
      [...back.deletes.slice(0, 1), ...back.undeleted],
    );
  }
  if (trouble !== null) return unknown(`Not tested: ${trouble}.`);
  return pass(
    `${back.counts.deleted} keys were deleted while ${stopped.map(({ name }) => name).join(', ')} were away, and are gone there too.`,
  );
}

/** Returns whether this is a request for the key, which stands in its path, query or body. */
function containsKey({ url, body }: Reply, key: string): boolean {
  return key !== '' && `${url} ${body}`.includes(key);
}

function isShown({ atLeader, tried }: IndeterminateKey): boolean {
  return shows(atLeader, tried);
}
