/** Tells the writes whose loss breaks no promise: those at quorum 0, and those of a leader that a forced promotion replaced. */
import { versionOf } from '../../cluster/model/key-verdict.ts';
import type { Ms } from '../../lib/units.ts';
import type { Sample } from '../../store/client/sample.ts';
import type { Mark } from './result-schema.ts';
import { beginningOf } from './timeline.ts';

export interface LoadHistory {
  /** When the load began, on the clock of the marks, and the write quorum at that time. */
  readonly beganMs: Ms;
  readonly quorum: number;
  readonly samples: readonly Sample[];
  /** The marks of the run until the end of the load's step. */
  readonly marks: readonly Mark[];
}

/** A write or an action took effect at some moment between these two. */
interface Span {
  readonly fromMs: Ms;
  readonly toMs: Ms;
}

export function countUnprotected(writes: readonly Sample[], load: LoadHistory): number {
  const marks = load.marks.filter((mark) => endOf(mark) >= load.beganMs);
  const changes = marks.filter((mark) => mark.quorum !== undefined).sort((a, b) => endOf(a) - endOf(b));
  const promotions = marks.filter((mark) => mark.is_forced).map((mark) => ({ doneMs: endOf(mark), epoch: epochBefore(mark, load) }));
  const unprotected = writes.filter((write) => {
    const span = spanOf(write, load);
    // A forced promotion may lose every earlier write, and those that the replaced leader acknowledges before it learns of it.
    const isReplaced = promotions.some(({ doneMs, epoch }) => span.fromMs <= doneMs || epochOf(write) === epoch);
    return isReplaced || quorumsDuring(span, load.quorum, changes).includes(0);
  });
  return unprotected.length;
}

function spanOf({ phase, startMs, endMs }: Sample, { beganMs }: LoadHistory): Span {
  // The warm-up has a clock of its own, and precedes every action of the load.
  if (phase === 'warmup') return { fromMs: Number.NEGATIVE_INFINITY, toMs: Number.NEGATIVE_INFINITY };
  return { fromMs: beganMs + startMs, toMs: beganMs + endMs };
}

function endOf(mark: Mark): Ms {
  return mark.at_ms;
}

/** Returns each quorum that may have been in force within the span. */
function quorumsDuring({ fromMs, toMs }: Span, initial: number, changes: readonly Mark[]): (number | undefined)[] {
  const before = changes.findLast((mark) => endOf(mark) < fromMs)?.quorum ?? initial;
  const concurrent = changes.filter((mark) => endOf(mark) >= fromMs && beginningOf(mark) <= toMs);
  return [before, ...concurrent.map(({ quorum }) => quorum)];
}

function epochBefore(mark: Mark, load: LoadHistory): number {
  const earlier = load.samples.filter((sample) => sample.ok && spanOf(sample, load).toMs < beginningOf(mark));
  return earlier.reduce((newest, sample) => Math.max(newest, epochOf(sample)), 0);
}

function epochOf({ version }: Sample): number {
  return version === null ? 0 : versionOf(version).epoch;
}
