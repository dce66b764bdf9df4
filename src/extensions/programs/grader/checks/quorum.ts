/** The checks of what the write quorum means: when a write succeeds, and what happens after the answer. */

import { list } from '../../../../lib/text.ts';
import type { LabExchange } from '../../labs/api/exchange.ts';
import { askFor } from '../../labs/api/mapping-file.ts';
import { type Check, type CheckFinding, type Figures, failed, pass, unclear, unknown } from '../harness/check.ts';
import type { Cause } from '../harness/failure-hints.ts';
import { diagnosedKind, type Timing } from '../harness/measure-timing.ts';
import { type EarlyWhileOverlapping, OVERLAPPING_WRITES, SINGLE_WRITES } from '../harness/overlapping-writes.ts';
import type { Mismatch, SystemUnderTest } from '../harness/system-under-test.ts';
import type { WatchedWrite } from '../harness/watch-write.ts';
import { judgeDelays, judgeSending } from '../inference/arrival-order.ts';
import { quorumRows, type Rule } from '../inference/quorum-timing.ts';
import { type AnsweredWrite, isAnswered, isComplete, ranksAtResponse } from '../inference/timed-write.ts';

export const AT_QUORUM: Check = {
  id: 'at-quorum',
  part: 'task',
  title: 'A write is acknowledged when the quorum has stored it, not before and not later',
  about:
    'An early acknowledgement promises copies that do not exist. ' +
    'With a late one, a small quorum saves no time: a leader that waits for all followers has the same latency at every quorum.',
  needs: ['writes', 'followers', 'reads', 'all followers'],
  isTimed: true,
  expected: 'The acknowledgement should come right after the follower that makes the quorum full: with a quorum of 1, after the first one.',
  run: async (context) => {
    const { subject } = context;
    const measured = await context.timing();
    const finding = judgeAtQuorum(subject, measured);
    const kind = diagnosedKind(measured);
    const caveat = finding.verdict === 'fail' ? whyQuorumUntestable(subject, measured, kind === 'early') : null;
    return caveat === null ? finding : unknown(`${OBSERVATIONS[kind] ?? ''} ${caveat}`.trim(), finding.figures);
  },
};

/** An answer that takes longer than this after its quorum, in ms, is mentioned. */
const NEGLIGIBLE_MS = 30;

/** Describes what was observed, without assigning blame. */
const OBSERVATIONS: Readonly<Record<string, string>> = {
  early: 'Some writes succeeded before as many of these followers had them as the quorum asks for.',
  late: 'Success came later than the quorum asks for.',
  'same-followers': 'Success always waited for the same followers.',
  'ignores-switch': 'Success came at the same number of followers at every quorum.',
};

/**
 * Returns why the quorum of this leader cannot be judged, and what would help; null if it can. `isEarly`: it seems to need too
 * few followers.
 */
export function whyQuorumUntestable(
  { target, followers, canSetQuorum }: SystemUnderTest,
  { diagnosis }: Timing,
  isEarly: boolean,
): string | null {
  if (target.whyQuorumUnclear != null) return `Not tested: ${target.whyQuorumUnclear}.`;
  const [variable = ''] = target.variables ?? [];
  const obeysQuorum = diagnosis.rule?.kind === 'quorum' || diagnosis.kind === 'same-followers';
  if (canSetQuorum && target.guessed?.includes(variable) && !obeysQuorum) {
    return `Not tested: the writes do not confirm that ${variable} sets the write quorum. ${askFor('quorum')}`;
  }
  if (isEarly && target.otherFollowerCount === null && diagnosis.countsNoOthers !== true) {
    return (
      'That is a mistake only if the leader has no followers besides ' +
      `${followers.length === 1 ? 'this one' : `these ${followers.length}`}: ` +
      (target.hasComposeFile === true
        ? `their number is unknown. ${askFor('followers')}`
        : 'then say --other-followers 0, else name the others with --follower.')
    );
  }
  return null;
}

function judgeAtQuorum(subject: SystemUnderTest, { diagnosis, writes, earlyWhileOverlapping }: Timing): CheckFinding {
  const countsItself = diagnosis.kind === 'early' && isOneFewer(diagnosis.rule);
  if (earlyWhileOverlapping && !countsItself) return tooEarlyWhileOverlapping(earlyWhileOverlapping, subject.followers.length);
  const figures = tableOf(writes);
  const all = subject.followers.length;
  const [variable] = subject.target.variables ?? [];
  switch (diagnosis.kind) {
    case 'early':
      return tooEarly(diagnosis, writes);
    case 'late':
      return tooLate(diagnosis, writes, all);
    case 'same-followers':
      return sameFollowers(diagnosis, subject, figures);
    case 'slow-answer':
      return failed(
        'late look',
        `Success comes about ${diagnosis.lateMs.toFixed(0)} ms after the quorum has the write, every time: ` +
          'look for a pause, or something slow, between the last answer that the leader needs and its own.',
        lateRequests(diagnosis.example),
        figures,
      );
    case 'slow-acks':
      return failed(
        'delayed response',
        `All followers show a write at once, and success comes ${diagnosis.lateMs.toFixed(0)} ms later: the delay is between a ` +
          'follower and its answer, or the leader is slow to look at the answers. The write was on its quorum long before.',
        lateRequests(diagnosis.example),
        figures,
      );
    case 'ignores-switch':
      return failed(
        'constant quorum',
        `A write is acknowledged when ${diagnosis.answersAt} of ${all} followers have the write, whatever ` +
          `write quorum the leader's environment says${variable === undefined ? '' : ` (${variable})`}: does the program read it?`,
        [],
        figures,
      );
    case 'no-quorum': {
      const seen = diagnosis.answersAt === null ? '' : ` Success came when ${diagnosis.answersAt} of ${all} followers had the write.`;
      return unknown(`Not tested: the write quorum is unknown. ${subject.quorumAdvice}${seen}`, figures);
    }
    case 'at-quorum':
      if (writes.every(({ quorum }) => quorum === all)) {
        return unknown(
          'Success never came too early. Whether it comes too late cannot be tested, ' +
            `because the quorum includes all ${all} followers: start the servers with a smaller one.`,
          figures,
        );
      }
      return pass(
        `Success came with the follower that makes the quorum full, ${responseTimeText(diagnosis.answerMs)}. ${latencyByQuorumText(figures)}`.trim(),
        figures,
      );
    case 'unclear':
      if (judgeDelays(writes).kind === 'shared')
        return unknown(
          'Not tested: all followers get a write at the same moment, because they share one delay (see own-delay). ' +
            'Success then comes at that moment at every quorum.',
          figures,
        );
      if (judgeSending(writes).kind === 'same-order') {
        const why = 'Not decided: each follower always takes the same time, so the times do not show which of them success waits for.';
        return { ...unknown(`${why} Use random delays to see it.`, figures), isUnclear: true };
      }
      if (subject.hasLongDelays && writes.some((write) => isAnswered(write) && isComplete(write)))
        return unclear('Not tested: the times of the responses do not show which followers the leader waits for.', subject, figures);
      return unclear(
        `Not tested: ${diagnosis.why}, because a follower can be read here only every ${subject.pace.pollMs.toFixed(0)} ms.`,
        subject,
        figures,
      );
  }
}

type DiagnosisOf<Kind> = Extract<Timing['diagnosis'], { readonly kind: Kind }>;

function tooEarly({ proofs, rule }: DiagnosisOf<'early'>, writes: readonly WatchedWrite[]): CheckFinding {
  const [{ quorum }] = proofs as [WatchedWrite];
  const early = proofs.filter((write) => write.quorum === quorum).length;
  const all = writes.filter((write) => write.quorum === quorum).length;
  return failed(
    earlyCauseOf(rule),
    `Success comes too early: ${earlyText(quorum, early, all)}.${tooFewHint(rule)}`,
    proofs.slice(0, 2).flatMap(earlyRequests),
    tableOf(writes),
  );
}

function tooEarlyWhileOverlapping({ quorum, writes, early }: EarlyWhileOverlapping, followers: number): CheckFinding {
  // A shared counter would often be short of several followers. Without long delays, only a load shows that a leader counts itself.
  const isAlwaysOneShort = quorum > 2 && early.every(({ lacking }) => followers - lacking.length === quorum - 1);
  const finding = failed(
    isAlwaysOneShort ? 'too early' : 'shared counter',
    `Success comes too early if ${OVERLAPPING_WRITES} writes are sent at the same time: ${earlyText(quorum, early.length, writes)}. ` +
      `kvctl did not see that with ${SINGLE_WRITES} writes that were sent one at a time.`,
    early.slice(0, 2).flatMap(({ reply, lacking }) => [reply, ...lacking]),
  );
  return { ...finding, overlappingWrites: OVERLAPPING_WRITES };
}

function earlyText(quorum: number | null, early: number, writes: number): string {
  const followers = quorum === 1 ? 'no follower' : `fewer than ${quorum} followers`;
  return `at quorum ${quorum}, ${followers} had the value yet when ${early} of ${writes} writes were acknowledged`;
}

function tooLate(diagnosis: DiagnosisOf<'late'>, writes: readonly WatchedWrite[], followers: number): CheckFinding {
  const { example, lateMs, quorum, waitsFor } = diagnosis;
  const figures = tableOf(writes);
  if (waitsFor === 'unknown') {
    const seen = `Success comes too late: at quorum ${quorum}, the leader responds about ${lateMs.toFixed(0)} ms after the quorum has the write.`;
    return failed('chosen followers', `${seen} ${latencyByQuorumText(figures)}`.trim(), lateRequests(example), figures);
  }
  const waitsForAll = waitsFor === 'all';
  const whom = waitsForAll ? `all ${followers} followers` : 'more followers than the quorum asks for';
  const when = `at quorum ${quorum} it responds about ${lateMs.toFixed(0)} ms after the quorum is reached`;
  const finding = failed(
    waitsForAll ? 'waits for all' : 'waits for more',
    `The leader waits for ${whom}: ${when}. ${latencyByQuorumText(figures)}`.trim(),
    lateRequests(example),
    figures,
  );
  // A leader that sends to one follower after the other answers after the last one.
  return waitsForAll && judgeSending(writes).kind === 'one-by-one' ? { ...finding, followsFrom: ['concurrent-replication'] } : finding;
}

function sameFollowers(
  { awaited, quorum, example }: DiagnosisOf<'same-followers'>,
  { followers }: SystemUnderTest,
  figures: readonly Figures[],
): CheckFinding {
  const names = list(followers.filter((_, index) => awaited.includes(index)).map(({ name }) => name));
  const finding = `At quorum ${quorum}, the leader always waits for ${names}, and not for the fastest ${quorum === 1 ? 'follower' : quorum}.`;
  return failed('list order', `${finding} ${latencyByQuorumText(figures)}`.trim(), lateRequests(example), figures);
}

/** On a slow machine a short pause of the leader cannot be distinguished from its work, so it is not reported as a fault. */
function responseTimeText(answerMs: number): string {
  return answerMs < NEGLIGIBLE_MS
    ? 'neither before nor after it'
    : `and not before it. The answer took about ${answerMs.toFixed(0)} ms more, ` +
        'which is usual for servers that are as slow to read as these';
}

/** Returns for each quorum how long a write took, and how many followers had it when it was answered. */
function tableOf(writes: readonly WatchedWrite[]): Figures[] {
  return quorumRows(writes).map(({ quorum, writes: count, meanAnswerMs, meanRank, early }) => ({
    quorum,
    writes: count,
    mean_latency_ms: round(meanAnswerMs),
    followers_at_answer: round(meanRank),
    too_early: early,
  }));
}

/** The reads prove an early success even if the times fit no rule, as on a busy machine. */
function earlyCauseOf(rule: Rule | null): Cause {
  return rule?.kind === 'fixed' && rule.rank === 0 ? 'no wait' : 'too early';
}

function isOneFewer(rule: Rule | null): boolean {
  return rule?.kind === 'quorum' && rule.offset === -1;
}

function tooFewHint(rule: Rule | null): string {
  if (isOneFewer(rule)) return ' It is always one follower fewer: does the leader count itself?';
  return rule?.kind === 'fixed' && rule.rank === 0 ? ' It waits for no follower at all.' : '';
}

function latencyByQuorumText(figures: readonly Figures[]): string {
  const known = figures.filter(({ quorum }) => quorum !== null);
  if (known.length < 2) return '';
  return `Mean latency by quorum: ${known.map(({ quorum, mean_latency_ms: ms }) => `${quorum}: ${ms} ms`).join(', ')}.`;
}

/** Returns the write, and for each follower that lacked it a read that was sent after the success. */
function earlyRequests({ reply, reads }: WatchedWrite): LabExchange[] {
  return [reply, ...reads.flatMap(({ last }) => (last !== null && last.sentMs >= reply.endMs ? [last] : []))];
}

/** Returns the write, and for each follower that had it before the success the read that shows this. */
function lateRequests({ reply, reads }: WatchedWrite): LabExchange[] {
  return [reply, ...reads.flatMap(({ first }) => (first !== null && first.endMs <= reply.endMs ? [first] : []))];
}

function round(value: number): number {
  return Math.round(value * 100) / 100;
}

/** The least number of writes that must have been answered while a follower still lacked them. */
const MIN_PARTLY_REPLICATED = 10;

/** Returns the usual cause of lost writes, and a sentence for the student. `neverReached` are the followers that got no write. */
function causeOfLosses(
  acknowledged: readonly WatchedWrite[],
  lost: readonly Mismatch[],
  neverReached: readonly string[],
  followers: number,
): readonly [Cause | null, string] {
  const reached = ({ key }: WatchedWrite): number => followers - lost.filter((item) => item.key === key).length;
  if (neverReached.length === 0) {
    return acknowledged.every((write) => [0, followers].includes(reached(write)))
      ? [null, 'They came to no follower at all: does the leader send them?']
      : ['cancelled requests', 'Look at what becomes of the requests that are still under way when the leader answers.'];
  }
  // With a wrong address, all other followers get every write, whatever the quorum is.
  const endsAtQuorum =
    acknowledged.every((write) => write.quorum !== null && reached(write) <= write.quorum) &&
    neverReached.length < followers &&
    acknowledged.some((write) => reached(write) < followers - 1);
  return endsAtQuorum
    ? ['ends at quorum', 'No write reached more followers than the quorum asks for.']
    : ['no address', `${neverReached.join(', ')} got none of them: does the leader know the address?`];
}

export const AFTER_QUORUM: Check = {
  id: 'after-quorum',
  part: 'task',
  title: 'Replication continues to the remaining followers after the acknowledgement',
  about: 'The quorum determines when the client gets its response. The followers beyond it must get every write, too.',
  needs: ['writes', 'followers', 'reads'],
  run: async (context) => {
    const { writes, lost, diagnosis } = await context.timing();
    const { followers, pace } = context.subject;
    const acknowledged = [...context.probe.writes, ...writes].filter((write): write is WatchedWrite & AnsweredWrite => isAnswered(write));
    const partlyReplicated = acknowledged.filter((write) => ranksAtResponse(write).most < followers.length);
    const figures = followers.map(({ name }) => ({ follower: name, lost_writes: lost.filter(({ peer }) => peer.name === name).length }));
    if (lost.length > 0) {
      const quorumsOf = (isLost: boolean) =>
        new Set(acknowledged.filter(({ key }) => lost.some((item) => item.key === key) === isLost).map(({ quorum }) => quorum));
      const losslessQuorums = [...quorumsOf(false).difference(quorumsOf(true))];
      const keys = new Set(lost.map(({ key }) => key));
      const examples = acknowledged.filter(({ key }) => keys.has(key)).slice(0, 4);
      const neverReached = figures.filter((row) => row.lost_writes === acknowledged.length).map(({ follower }) => follower);
      const [cause, advice] = causeOfLosses(acknowledged, lost, neverReached, followers.length);
      return failed(
        cause,
        `${keys.size} of ${acknowledged.length} acknowledged writes ${keys.size === 1 ? 'was' : 'were'} still missing on a follower ` +
          `after ${(pace.settleMs / 1000).toFixed(0)} s. ` +
          `${losslessQuorums.length === 0 ? '' : `None was lost at quorum ${list(losslessQuorums.map(String))}. `}` +
          advice,
        examples.flatMap(({ reply, key }) => [reply, ...lost.filter((item) => item.key === key)]),
        figures,
      );
    }
    if (partlyReplicated.length < MIN_PARTLY_REPLICATED) {
      const why =
        acknowledged.length === 0 ? 'no write was answered with success' : 'when success came, all followers had the write already';
      const notTested = `Not tested: ${why}.`;
      // A read that ended before the answer is certain, however busy the machine is.
      const belowFullQuorum = acknowledged.filter(({ quorum }) => quorum !== null && quorum < followers.length);
      const fullyReplicated = belowFullQuorum.filter((write) => ranksAtResponse(write).least === followers.length);
      if (diagnosis.kind === 'late' || fullyReplicated.length > belowFullQuorum.length / 2)
        return unknown(`${notTested} See at-quorum.`, figures);
      if (belowFullQuorum.length > 0) return unclear(notTested, context.subject, figures);
      const advice = followers.length === 1 ? 'It takes two followers' : `A quorum below ${followers.length} would show it`;
      return unknown(`${notTested} ${advice}.`, figures);
    }
    return pass(
      `${partlyReplicated.length} writes were answered while some followers still lacked them, and all followers got all of them.`,
      figures,
    );
  },
};
