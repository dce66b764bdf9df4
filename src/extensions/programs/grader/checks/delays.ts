/** The checks of when the followers receive a write: at the same time, after a delay of their own, in the stated range. */

import { type Distribution, formatDistribution, quantileOf } from '../../../../lib/distribution.ts';
import type { LabExchange } from '../../labs/api/exchange.ts';
import { askFor } from '../../labs/api/mapping-file.ts';
import type { LabNode } from '../../labs/servers.ts';
import { type Check, type CheckContext, type Figures, failed, pass, unclear, unknown } from '../harness/check.ts';
import { safeWrites, watchSingleWrites } from '../harness/measure-timing.ts';
import type { WatchedWrite } from '../harness/watch-write.ts';
import { judgeDelays, judgeSending } from '../inference/arrival-order.ts';
import { judgeRange, mayBeRange } from '../inference/delay-range.ts';
import { isComplete, middleOf } from '../inference/timed-write.ts';
import { checkMinimum } from './minimum-delay.ts';

export const CONCURRENT_REPLICATION: Check = {
  id: 'concurrent-replication',
  part: 'task',
  title: 'The leader sends a write to all followers at the same time',
  about: 'Otherwise, each follower waits for the delays of all before it, and five followers cost the sum of five delays.',
  needs: ['writes', 'two followers', 'safe copies'],
  isTimed: true,
  expected: 'The followers should get the write in another order each time.',
  run: async (context) => {
    const writes = safeWrites(await context.timing(), context.probe);
    const { subject } = context;
    const sending = judgeSending(writes);
    const figures = arrivalFigures(writes, subject.followers);
    switch (sending.kind) {
      case 'together':
        return pass(`At the same time: ${sending.why}.`, figures);
      case 'one-by-one':
        return failed(
          'one by one',
          'One after the other, always in the order ' +
            `${sending.order.map((index) => subject.followers[index]?.name).join(', ')}: ` +
            `in ${sending.of} writes none overtook another, and each follower is delayed by the ones before it.`,
          arrivalRequests(writes),
          figures,
        );
      case 'same-order': {
        const order = sending.order.map((index) => subject.followers[index]?.name).join(', ');
        const why =
          `Not decided: the followers always get a write in the order ${order}, and at nearly the same times. ` +
          'With constant delays, a leader that sends one by one looks like one that sends at the same time. Use random delays to see it.';
        return { ...unknown(why, figures), isUnclear: true };
      }
      case 'unclear':
        return unclear(`Not tested: ${sending.why}.`, subject, figures);
    }
  },
};

/** How much more the stated delays must vary than those that were seen, for these not to be drawn from them. */
const MIN_DRAWN = 3;
const GUESSED = `Not tested: the variables for the delays appear only in the source code. ${askFor('delay')}`;
const ACKS_ARE_DELAYED =
  'Not tested: the followers get a write at once, and a delay of their responses cannot be observed from outside (see at-quorum).';

export const OWN_DELAY: Check = {
  id: 'own-delay',
  part: 'task',
  title: 'Each write has a separate delay for each follower',
  about:
    'A quorum saves time because each follower has its own random delay. ' +
    'If all followers share one delay, they all respond at the same time and the quorum makes no difference.',
  needs: ['writes', 'two followers', 'safe copies'],
  isTimed: true,
  expected: 'The followers should get the write at different moments, and in another order each time.',
  run: async (context) => {
    const timing = await context.timing();
    const { diagnosis } = timing;
    const writes = safeWrites(timing, context.probe);
    const figures = arrivalFigures(writes, context.subject.followers);
    if (diagnosis.kind === 'slow-acks') return unknown(ACKS_ARE_DELAYED, figures);
    const delays = judgeDelays(writes);
    switch (delays.kind) {
      case 'own':
        return pass('A follower that was quick with one write was slow with another, whatever the others were.', figures);
      case 'fixed': {
        const { delay } = context.subject.target;
        const each = context.subject.followers
          .map(({ name }, index) => `${name} about ${delays.delaysMs[index]?.toFixed(0)} ms`)
          .join(', ');
        if (context.subject.isDelayGuessed) return unknown(`Each follower always takes the same (${each}). ${GUESSED}`, figures);
        if (delay === null)
          return unknown(
            `Not tested: each follower always takes the same (${each}), and the delays are unknown: see delay-range.`,
            figures,
          );
        // Short random delays would be hidden by constant differences between the machines of the followers.
        if (quantileOf(delay, 0.75) - quantileOf(delay, 0.25) < MIN_DRAWN * delays.acrossWritesMs)
          return unclear(`Not tested: each follower always takes the same (${each}).`, context.subject, figures);
        return failed(
          'fixed delay',
          `Each follower always waits the same: ${each}. The assignment requires a random delay for each message.`,
          arrivalRequests(writes),
          figures,
        );
      }
      case 'shared':
        return failed(
          'shared delay',
          'All followers get a write at one moment (half of the differences are within ' +
            `${delays.acrossFollowersMs.toFixed(1)} ms), while from write to write ` +
            `that moment moves by ${delays.acrossWritesMs.toFixed(1)} ms: one delay is drawn and used for all.`,
          arrivalRequests(writes),
          figures,
        );
      case 'unclear':
        return unclear(`Not tested: ${delays.why}.`, context.subject, figures);
    }
  },
};

export const DELAY_RANGE: Check = {
  id: 'delay-range',
  part: 'task',
  title: 'The delays are in the stated range',
  about: 'You compare measured latencies with the configured delays. If the server uses different delays, the comparison is meaningless.',
  needs: ['writes', 'followers', 'safe copies'],
  isTimed: true,
  expected: 'The time of each follower should be one of the delays, and a little more.',
  run: async (context) => {
    const { subject } = context;
    const { delay } = subject.target;
    if (delay === null) {
      const { unconfirmed } = subject.target;
      const open = unconfirmed?.delay ?? unconfirmed?.quorum ?? null;
      if (open !== null) return unknown(`Not tested: kvctl did not set the delays. ${open}`);
      if (subject.target.hasComposeFile === true && subject.target.variables?.length === 0)
        return unknown('Not tested: kvctl sets the delays together with the write quorum, which it could not set.');
      if (subject.target.hasComposeFile === true) return unknown(`Not tested: kvctl could not set the delays. ${askFor('delay')}`);
      return unknown('Not tested: name the delays that your servers simulate, for example --delay 0-100.');
    }
    const { diagnosis } = await context.timing();
    const writes = await writesForRange(context, delay);
    const figures = arrivalFigures(writes, subject.followers);
    if (diagnosis.kind === 'slow-acks') return unknown(ACKS_ARE_DELAYED, figures);
    const range = judgeRange(writes, delay, subject.pace.overheadMs);
    const stated = `${formatDistribution(delay)} ms`;
    const { ownDelay = null, delayInOtherUnit = null, variables = [] } = subject.target;
    // A setting that was made is not yet in force: the program may take its delays from elsewhere.
    if (range.kind !== 'in-range' && ownDelay !== null && judgeRange(writes, ownDelay, subject.pace.overheadMs).kind === 'in-range') {
      return pass(
        `What the followers needed fits the delays of the Compose file, ${formatDistribution(ownDelay)} ms. ` +
          `That ${variables.slice(1).join(' and ')} asked for ${stated} in this run changed nothing: does the program read them?`,
        figures,
      );
    }
    if (range.kind === 'other' && delayInOtherUnit !== null && mayBeRange(writes, delayInOtherUnit, subject.pace.overheadMs)) {
      return unknown(
        `Not tested: whether ${variables.slice(1).join(' and ')} are seconds or milliseconds is not specified, ` +
          `and the measured times fit the unit that this run did not take them for. ${askFor('delay.unit')}`,
        figures,
      );
    }
    switch (range.kind) {
      case 'in-range': {
        const why = `What the followers needed fits delays of ${stated}, with about ${range.overheadMs.toFixed(0)} ms on top for everything else.`;
        return checkMinimum(subject, pass(why, figures), range.overheadMs);
      }
      case 'other':
        if (subject.isDelayGuessed) return unknown(`The delays are not the ${stated} that this run asked for. ${GUESSED}`, figures);
        return {
          ...failed(
            'other unit',
            `Delays of ${stated} were stated; nine tenths of what was seen are between ${range.middle[0].toFixed(0)} ` +
              `and ${range.middle[1].toFixed(0)} ms, which is another distribution (distance ${range.distance.toFixed(2)}, ` +
              `at most ${range.limit.toFixed(2)} by chance).`,
            arrivalRequests(writes),
            figures,
          ),
          // Sums of delays, and a constant one, are other distributions.
          followsFrom: [
            ...(judgeSending(writes).kind === 'one-by-one' ? ['concurrent-replication'] : []),
            ...(judgeDelays(writes).kind === 'fixed' ? ['own-delay'] : []),
          ],
        };
      case 'unclear':
        return unclear(`Not tested: ${range.why}.`, subject, figures);
    }
  },
};

/** Returns the shared measurement, or single writes if its concurrent ones may have left the range by delaying each other. */
async function writesForRange(context: CheckContext, stated: Distribution): Promise<readonly WatchedWrite[]> {
  const { subject, probe } = context;
  const writes = safeWrites(await context.timing(), probe);
  if (subject.pace.concurrency === 1 || judgeRange(writes, stated, subject.pace.overheadMs).kind === 'in-range') return writes;
  return judgeSending(writes).kind === 'one-by-one' ? writes : watchSingleWrites(subject, probe);
}

const SHOWN_WRITES = 8;

/**
 * Returns the last few writes that were seen at every follower, as a table: when each was
 * answered, and when each follower first showed it.
 */
function arrivalFigures(writes: readonly WatchedWrite[], followers: readonly LabNode[]): Figures[] {
  return writes
    .filter(isComplete)
    .slice(-SHOWN_WRITES)
    .map(({ quorum, answerMs, arrivals }) => ({
      quorum,
      answered_ms: answerMs === null ? null : Math.round(answerMs * 10) / 10,
      ...Object.fromEntries(
        arrivals.map((arrival, index) => [`${followers[index]?.name ?? index}_ms`, Math.round(middleOf(arrival) * 10) / 10]),
      ),
    }));
}

/** Returns the last write that was seen at every follower, with the first read of each follower that showed it. */
function arrivalRequests(writes: readonly WatchedWrite[]): LabExchange[] {
  const example = writes.findLast(isComplete) as WatchedWrite | undefined;
  return example === undefined ? [] : [example.reply, ...example.reads.flatMap(({ first }) => (first === null ? [] : [first]))];
}
