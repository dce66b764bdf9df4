/**
 * The second part of the check delay-range. All other measurements have a minimum delay of 0, which hides every mistake with it.
 *
 * A follower that returns a write before the minimum is a proof on any machine. A late one is a proof only beyond what the machine
 * may add. Below that, late messages make the result unclear.
 */

import { list } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';
import { assignments, type LabExchange } from '../../labs/api/exchange.ts';
import { type CheckFinding, failed, unclear } from '../harness/check.ts';
import type { SystemUnderTest } from '../harness/system-under-test.ts';
import { type WatchedWrite, watchWrite } from '../harness/watch-write.ts';

const WRITES = 20;
/** After MAX_MS, MIN_WRITES are enough, because a wrong minimum can make each write wait for its timeout. */
const MIN_WRITES = 3;
const MAX_MS = 8_000;
/** Timers may be early by a few ms. */
const TIMER_MS = 5;
/** The check fails if more than this share of the messages are too early, or too late. */
const EARLY_SHARE = 0.1;
const LATE_SHARE = 1 / 3;
/** Lower than LATE_SHARE, because with delays of whole seconds a wrong formula makes only half of a few messages late. */
const UNCLEAR_SHARE = 0.2;
/** A write reaches a follower by two requests. Each may take twice as long as the slowest read meanwhile. */
const READS_PER_ARRIVAL = 4;
/** A wrong formula exceeds the maximum by up to the minimum. This share of the minimum is tolerated, because the overhead varies. */
const TOLERATED_SHARE = 0.1;

/**
 * Returns `passed`, the finding for a minimum of 0, unless the servers are wrong with another minimum. Writes must reach all followers at
 * the quorum that is in force. `measuredOverheadMs` is what the servers added to the delays with a minimum of 0.
 */
export async function checkMinimum(subject: SystemUnderTest, passed: CheckFinding, measuredOverheadMs: Ms): Promise<CheckFinding> {
  const { raisedMinimum } = subject.target;
  if (raisedMinimum === undefined || subject.isDelayGuessed) return passed;
  const { minMs, maxMs, values } = raisedMinimum;
  const settings = list(assignments(values));
  const writes = await subject.withDelays(values, () => watchWrites(subject));
  if (writes === null)
    return { ...passed, why: `${passed.why} The minimum was not tested, because the servers do not start with ${settings}.` };
  const messages = writes.length * subject.followers.length;
  const describe = (wrong: number, what: string): string =>
    `The delays fit with a minimum of 0. But with ${settings}, ${wrong} of ${messages} messages to followers ${what}.`;
  const outside = [
    {
      cause: 'no minimum',
      share: EARLY_SHARE,
      what: `arrived in less than ${minMs} ms`,
      readsOf: (write: WatchedWrite) => earlyReads(write, minMs - TIMER_MS),
    },
    {
      cause: 'added minimum',
      share: LATE_SHARE,
      what: `had not arrived well after ${maxMs} ms`,
      readsOf: (write: WatchedWrite) => lateReads(write, maxMs + subject.pace.overheadMs + READS_PER_ARRIVAL * slowestReadMs(write)),
    },
  ] as const;
  for (const { cause, share, what, readsOf } of outside) {
    const wrong = writes.flatMap(readsOf).length;
    const example = writes.findLast((write) => readsOf(write).length > 0);
    if (example === undefined || wrong <= share * messages) continue;
    return failed(cause, describe(wrong, what), [example.reply, ...readsOf(example)]);
  }
  const late = writes.flatMap((write) => lateReads(write, maxMs + measuredOverheadMs + TOLERATED_SHARE * minMs)).length;
  if (late <= UNCLEAR_SHARE * messages) return passed;
  return unclear(describe(late, `had not arrived after ${maxMs} ms`), subject, passed.figures);
}

/** Sends one write at a time, so that none waits for another. */
async function watchWrites(subject: SystemUnderTest): Promise<WatchedWrite[]> {
  subject.onDetail('watching writes with a minimum delay');
  const endMs = performance.now() + MAX_MS;
  const writes: WatchedWrite[] = [];
  while (writes.length < (performance.now() < endMs ? WRITES : MIN_WRITES)) writes.push(await watchWrite(subject));
  return writes;
}

/** Returns the reads that returned the value within this time after the write was sent. */
function earlyReads({ reply, reads }: WatchedWrite, limitMs: Ms): LabExchange[] {
  return reads.flatMap(({ first }) => first ?? []).filter(({ endMs }) => endMs - reply.sentMs < limitMs);
}

/** Returns the reads that still lacked the value this long after the write was sent. */
function lateReads({ reply, reads }: WatchedWrite, limitMs: Ms): LabExchange[] {
  return reads.flatMap(({ last }) => last ?? []).filter(({ sentMs }) => sentMs - reply.sentMs > limitMs);
}

function slowestReadMs({ reads }: WatchedWrite): Ms {
  return Math.max(...reads.map(({ last }) => (last === null ? 0 : last.endMs - last.sentMs)));
}
