/**
 * The measurement that most checks of replication share: writes at several quorums, each observed at every follower.
 */
import { judgeDelays, judgeSending } from '../inference/arrival-order.ts';
import { diagnoseTiming, type TimingDiagnosis } from '../inference/quorum-timing.ts';
import { medianOf } from '../inference/robust-stats.ts';
import { isComplete } from '../inference/timed-write.ts';
import { findLost, type ProbeResult } from './calibrate.ts';
import { type EarlyWhileOverlapping, findEarlyWhileOverlapping } from './overlapping-writes.ts';
import { type Mismatch, mapConcurrently, type SystemUnderTest } from './system-under-test.ts';
import { type WatchedWrite, watchWrite } from './watch-write.ts';

export interface Timing {
  readonly writes: readonly WatchedWrite[];
  readonly diagnosis: TimingDiagnosis<WatchedWrite>;
  /** What followers still lacked, some time later, of writes that were answered with success. */
  readonly lost: readonly Mismatch[];
  /** If this is found, it replaces `diagnosis`, whose rules assume that writes do not affect each other. */
  readonly earlyWhileOverlapping?: EarlyWhileOverlapping | null;
}

/** Enough writes for the statistics in judge/, whose files say how reliable they are. */
const WRITES_AT_EACH = 40;
const WRITES_AT_FIXED = 60;
/**
 * More writes always make it clearer when success comes. They hardly help if the arrivals are
 * too close together, so then fewer rounds are made.
 */
const MAX_ROUNDS = 4;
const MAX_ROUNDS_FOR_ARRIVALS = 2;
/** After writes were watched for this time, in ms, no further round is begun. */
const MAX_MS = 20_000;

export async function measureTiming(subject: SystemUnderTest, probe: ProbeResult): Promise<Timing> {
  const { pace, followers, canSetQuorum } = subject;
  // If writes get lost, each missing one would be waited for, so the time for it is cut short.
  if (probe.lost.length > 0) subject.pace = { ...pace, watchMs: pace.pollMs + 2 * pace.marginMs };
  const all = followers.length;
  // Without a way to set the quorum, `useQuorum` leaves it as it is.
  const quorums = canSetQuorum ? new Set([1, Math.ceil(all / 2), all]) : [all];
  const writes: WatchedWrite[] = [];
  const lost = [...probe.lost];
  let watchedMs = 0;
  for (let round = 1; ; round++) {
    const measured = new Set<number | null>();
    for (const quorum of quorums) {
      await subject.useQuorum(quorum);
      // A leader that refuses some quorums has another one of these.
      if (measured.has(subject.quorum)) continue;
      measured.add(subject.quorum);
      subject.onDetail(`watching when writes arrive${round === 1 ? '' : ', again because it was unclear'}`);
      const wanted = Array.from({ length: canSetQuorum ? WRITES_AT_EACH : WRITES_AT_FIXED });
      const startMs = performance.now();
      const watched = await mapConcurrently(wanted, pace.concurrency, () => watchWrite(subject));
      watchedMs += performance.now() - startMs;
      writes.push(...watched);
      // This cannot wait until the end, because the next quorum starts the followers without their data.
      subject.onDetail('waiting for what is still under way');
      lost.push(...(await findLost(subject, watched, lost.length > 0 ? pace.watchMs : pace.settleMs)));
    }
    const diagnosis = diagnoseTiming(writes, usualReadMs(writes));
    const rounds = diagnosis.kind === 'unclear' ? MAX_ROUNDS : MAX_ROUNDS_FOR_ARRIVALS;
    if (round >= rounds || watchedMs > MAX_MS || !isWorthMore(subject, writes, diagnosis)) {
      subject.pace = pace;
      return { writes, diagnosis, lost, earlyWhileOverlapping: await findEarlyWhileOverlapping(subject) };
    }
  }
}

/** Watches writes one at a time, so that none waits for an earlier one, as it does at followers that apply a log in order. */
export async function watchSingleWrites(subject: SystemUnderTest, { safeQuorum }: ProbeResult): Promise<WatchedWrite[]> {
  await subject.useQuorum(safeQuorum ?? 1);
  subject.onDetail('watching one write at a time');
  return mapConcurrently(Array.from({ length: WRITES_AT_FIXED }), 1, () => watchWrite(subject));
}

/** Returns the writes of which every follower should have got each, so that what arrived first is not all that arrived. */
export function safeWrites({ writes }: Timing, { safeQuorum }: ProbeResult): readonly WatchedWrite[] {
  return safeQuorum === 1 ? writes : writes.filter(({ quorum }) => quorum === safeQuorum);
}

/** Returns true if writes got lost also at the quorum that seemed safe. */
export function losesSafeWrites(timing: Timing, probe: ProbeResult): boolean {
  const keys = new Set(safeWrites(timing, probe).map(({ key }) => key));
  return probe.safeQuorum === null || timing.lost.some(({ key }) => keys.has(key));
}

/**
 * Returns true if something is unclear that more writes could clear up: the delays must be long
 * enough to be seen, and not the same for all followers.
 */
function isWorthMore({ pace, followers }: SystemUnderTest, writes: readonly WatchedWrite[], diagnosis: TimingDiagnosis): boolean {
  if (4 * pace.longestMs < pace.visibleMs || followers.length < 2) return false;
  if (diagnosis.kind === 'unclear') return true;
  const delays = judgeDelays(writes).kind;
  return writes.filter(isComplete).length > 0 && delays !== 'shared' && (delays === 'unclear' || judgeSending(writes).kind === 'unclear');
}

function usualReadMs(writes: readonly WatchedWrite[]): number {
  const reads = writes.flatMap((write) => write.reads.flatMap(({ first }) => first ?? []));
  return reads.length === 0 ? 0 : medianOf(reads.map(({ sentMs, endMs }) => endMs - sentMs));
}

export function diagnosedKind({ diagnosis, earlyWhileOverlapping }: Timing): TimingDiagnosis['kind'] {
  return earlyWhileOverlapping ? 'early' : diagnosis.kind;
}
