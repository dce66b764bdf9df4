/**
 * Divides a load into phases at its events, such as a kill or a failover, and computes the values of each phase. The result stores the
 * events in `marks`. With a kill at 2 s and a restart at 5 s, a load has three phases.
 *
 * An event has the time at which it began (`began_ms`), and the time at which it had taken effect (`at_ms`). A phase begins when its
 * event begins, and a request belongs to the phase in which it was due. `cutLoad` applies this rule, also to the segments of a split load.
 * A success shows nothing about a fault that was still under way, so it stays in the phase before that fault.
 *
 * A timeline uses only what a run folder has, so a run that was killed gets one too. It records what followed what, and no cause.
 */

import { type EventKind, hasEffect, isFault, TRAITS } from '../../cluster/model/action.ts';
import { listDelays, recordedDelays } from '../../lib/delay-plan.ts';
import { compareNodeIds } from '../../lib/node-order.ts';
import type { Ms } from '../../lib/units.ts';
import { latencyOf, type Sample } from '../../store/client/sample.ts';
import { traitsOf } from '../../traits/traits.ts';
import { expectedKth } from '../stats/order-statistic.ts';
import { observedLockWait } from '../stats/row-locks.ts';
import { mean, meanInterval95, summarise } from '../stats/statistics.ts';
import { partAt } from './boundary.ts';
import { beginningOf } from './event-times.ts';
import { withAwayReason } from './followers/away-followers.ts';
import { greatestLag, type LagSamples, lagInPart, peakLags } from './followers/lag.ts';
import { countStale, countUnjudged } from './followers/staleness.ts';
import { type Load, withLoads } from './loads.ts';
import { longFailures } from './rows/long-failures.ts';
import { judgePhase } from './rows/row-reliability.ts';
import type { Phase, RunEvent, RunResult, Timeline } from './schemas/result-schema.ts';
import { outagesOf } from './write-outage.ts';

type RequestsByRow = ReadonlyMap<string, readonly Sample[]>;

/** The beginning of a phase. Its times count from the beginning of the load. */
interface Boundary {
  readonly events: readonly RunEvent[];
  readonly fromMs: Ms;
  /** When all its events had taken effect. */
  readonly doneMs: Ms;
  /** When its faults had taken effect; absent without any. */
  readonly faultsDoneMs?: Ms;
}

/** Returns a scenario with its timelines. A stored timeline is kept only if the requests of its load are gone. */
export function addTimelines(result: RunResult, samples: RequestsByRow, lag: LagSamples = new Map()): RunResult {
  if (result.kind !== 'run') return result;
  const timelines: Timeline[] = [];
  for (const load of withLoads(result).loads) {
    const timeline = buildTimeline(load, result.marks, samples, lag) ?? load.timeline;
    if (timeline !== undefined) timelines.push(timeline);
  }
  return { ...result, timelines };
}

/**
 * Returns each boundary with the requests that were due from its time until the next boundary. The warm-up belongs to the first one.
 * @param boundaries in the order of their times
 */
export function cutLoad<Cut extends Pick<Boundary, 'fromMs' | 'faultsDoneMs'>>(
  requests: readonly Sample[],
  boundaries: readonly Cut[],
): (Cut & { readonly requests: readonly Sample[] })[] {
  const startsMs = boundaries.map(({ fromMs }) => fromMs);
  const indexOf = ({ phase, ok, intendedMs, startMs }: Sample): number => {
    let index = phase === 'warmup' ? 0 : partAt(startsMs, intendedMs);
    while (ok && startMs < (boundaries[index]?.faultsDoneMs ?? startMs)) index--;
    return index;
  };
  const byIndex = Map.groupBy(requests, indexOf);
  return boundaries.map((boundary, index) => ({ ...boundary, requests: byIndex.get(index) ?? [] }));
}

/** Adds `byMs` to the times of a request. Stored times count from the beginning of a row, which can be later than that of its load. */
export function shiftTimes(sample: Sample, byMs: Ms): Sample {
  if (byMs === 0) return sample;
  return { ...sample, intendedMs: sample.intendedMs + byMs, startMs: sample.startMs + byMs, endMs: sample.endMs + byMs };
}

/** Returns the faults that had taken effect at this time of the run, and were not yet undone. */
export function faultsAt(events: readonly RunEvent[], atMs: Ms): RunEvent[] {
  return events.filter(({ at_ms: fromMs, until_ms: untilMs }) => fromMs <= atMs && untilMs !== null && untilMs > atMs);
}

/** Returns the nodes that these faults have killed or paused, in the order of their numbers. */
export function downNodes(faults: readonly RunEvent[]): string[] {
  // `isSilent` is true for the kinds of faults that keep a node from responding. A run of another version may have unknown kinds.
  const ids = faults.flatMap(({ kind, nodes }) => (TRAITS[kind as EventKind]?.isSilent ? nodes : []));
  return [...new Set(ids)].sort(compareNodeIds);
}

/** Returns null if nothing happened during the load, or if its requests are missing. */
function buildTimeline(load: Load, events: readonly RunEvent[], samples: RequestsByRow, lag: LagSamples): Timeline | null {
  const [first] = load.rows;
  const originMs = first.began_ms;
  const boundaries = phaseBoundaries(events, originMs, load.lastRow.ended_ms);
  const requests = load.rows.flatMap(({ row, began_ms: beganMs }) => shiftedLoadRequests(samples.get(row) ?? [], beganMs - originMs));
  // The first boundary is the beginning of the load, and not an event.
  const hasEvents = boundaries.length > 1;
  if (!hasEvents || requests.length === 0) return null;
  const writes = requests.filter(({ op }) => op === 'put');
  const startsMs = boundaries.map(({ fromMs }) => fromMs);
  const writesBeforeFirstEvent = writes.filter(({ ok, endMs }) => ok && partAt(startsMs, endMs) === 0);
  // Under a fault, a write may wait for a slower follower than its floor assumes, so the overhead of such a load is unknown.
  const overheadMs = faultsAt(events, originMs).length === 0 ? meanOverhead(writesBeforeFirstEvent, load) : null;
  const cuts = cutLoad(requests, boundaries);
  const phases = cuts.map((cut, index) => {
    const pastEvents = boundaries.slice(0, index + 1).flatMap((boundary) => boundary.events);
    const phase = { from_ms: cut.fromMs, events: eventsOf(cut.events), done_ms: cut.doneMs };
    const state = {
      quorum: quorumAfter(pastEvents, load),
      leader: leaderAfter(pastEvents, load),
      down: downAfter(pastEvents, events, originMs),
    };
    const lagSamples = lagInPart(lag.get(load.name) ?? [], startsMs, index);
    const greatest = greatestLag(peakLags(lagSamples));
    const untilMs = startsMs[index + 1] ?? Number.POSITIVE_INFINITY;
    // Events are on the clock of the run, so the period of the phase is converted to it.
    const phaseEndMs = Math.min(originMs + untilMs, load.lastRow.ended_ms);
    const period = { fromMs: originMs + cut.fromMs, toMs: phaseEndMs, leader: state.leader };
    const values = { ...phase, ...state, ...summarizePhase(cut.requests, untilMs) };
    const withLag = greatest === undefined ? values : { ...values, lag: withAwayReason(greatest, events, period) };
    return overheadMs === null ? withLag : judgePhase(withLag, overheadMs);
  });
  const endedMs = requests.reduce((last, { endMs }) => Math.max(last, endMs), 0);
  const outages = outagesOf(writes, phases);
  return { load: load.name, ended_ms: endedMs, ...(overheadMs !== null && { overhead_ms: overheadMs }), phases, outages };
}

/** Returns when the events of a load began, also those after its end. The load began at `originMs`. */
export function eventTimes(events: readonly RunEvent[], originMs: Ms): Ms[] {
  return phaseBoundaries(events, originMs, Number.POSITIVE_INFINITY).map(({ fromMs }) => fromMs);
}

function changesLeader(event: RunEvent): boolean {
  return hasEffect(event, 'promotes');
}

function quorumAfter(pastEvents: readonly RunEvent[], { rows: [first] }: Load): number {
  const lastChange = pastEvents.findLast(({ quorum }) => quorum !== undefined);
  return lastChange?.quorum ?? first.quorum;
}

function leaderAfter(pastEvents: readonly RunEvent[], { firstLeader }: Load): string {
  const changes = pastEvents.filter(changesLeader);
  const lastChange = changes.sort((a, b) => a.at_ms - b.at_ms).at(-1);
  return lastChange?.nodes[0] ?? firstLeader;
}

/** Returns the nodes that were down once the events `pastEvents` of a load had taken effect. The load began at `originMs`. */
function downAfter(pastEvents: readonly RunEvent[], events: readonly RunEvent[], originMs: Ms): string[] {
  const beforeLoad = events.filter((event) => beginningOf(event) < originMs);
  // A fault does not name the event that has undone it. But its `until_ms` is the `at_ms` of that event, which identifies it.
  const endsOfPastEventsMs = new Set(pastEvents.map((event) => event.at_ms));
  const isInForce = ({ until_ms: untilMs }: RunEvent): boolean => {
    // An event without a duration is not a fault.
    if (untilMs === null) return false;
    const lastedIntoLoad = untilMs > originMs;
    // The order of the times cannot decide this: a later phase may undo the fault before a slow event of this phase has taken effect.
    const wasUndone = endsOfPastEventsMs.has(untilMs);
    return lastedIntoLoad && !wasUndone;
  };
  return downNodes([...beforeLoad, ...pastEvents].filter(isInForce));
}

/** Returns null if no write has a known floor. Waiting for a row lock grows with the delays, and so is no overhead. */
function meanOverhead(writes: readonly Sample[], load: Load): Ms | null {
  const { hasGateway, locksRows } = traitsOf(load.sweep.cluster.store);
  // A database reports no floor of a single write, so the mean wait for its quorum stands for it.
  const usualFloorMs = hasGateway ? initialWaitMs(load) : null;
  const overheads = writes.flatMap((write) => {
    const floorMs = write.floorMs ?? usualFloorMs;
    return floorMs === null ? [] : latencyOf(write) - floorMs;
  });
  return overheads.length === 0 ? null : mean(overheads) - (locksRows ? observedLockWait(writes) : 0);
}

/** Returns the mean wait for the quorum by the delays with which the load began; null if the delays do not predict it. */
function initialWaitMs({ rows: [{ delay, quorum, conditions }], sweep }: Load): Ms | null {
  const delays = listDelays(recordedDelays(delay), sweep.cluster.followers);
  return conditions.loss != null || quorum > delays.length ? null : expectedKth(delays, quorum);
}

/** The text `quorum 3 → 5` becomes `quorum 5`, because the previous quorum differs between the rows of a sweep. */
function eventsOf(stored: readonly RunEvent[]): Phase['events'] {
  const events = stored.map(({ kind, text, quorum }) => ({ kind, text: quorum === undefined ? text : `quorum ${quorum}` }));
  // One action has several events if its nodes recovered at different times.
  return [...new Map(events.map((event) => [event.text, event])).values()];
}

function shiftedLoadRequests(samples: readonly Sample[], offsetMs: Ms): Sample[] {
  return samples.filter(({ phase }) => phase === 'load').map((sample) => shiftTimes(sample, offsetMs));
}

/** The first boundary is the beginning of the load. */
function phaseBoundaries(events: readonly RunEvent[], originMs: Ms, endMs: Ms): Boundary[] {
  const during = events.filter((event) => beginningOf(event) >= originMs && beginningOf(event) <= endMs);
  const inOrder = during.toSorted((a, b) => beginningOf(a) - beginningOf(b));
  const sinceOrigin = (atMs: Ms): Ms => Number((atMs - originMs).toFixed(3));
  const doneMsOf = (group: readonly RunEvent[]): Ms => sinceOrigin(Math.max(...group.map((event) => event.at_ms)));
  const later = [...Map.groupBy(inOrder, beginningOf)].map(([beganMs, group]) => ({
    events: group,
    fromMs: sinceOrigin(beganMs),
    doneMs: doneMsOf(group),
    ...(group.some(isFault) && { faultsDoneMs: doneMsOf(group.filter(isFault)) }),
  }));
  return [{ events: [], fromMs: 0, doneMs: 0 }, ...later];
}

/** `untilMs` is the end of the phase. */
function summarizePhase(
  requests: readonly Sample[],
  untilMs: Ms,
): Omit<Phase, 'from_ms' | 'events' | 'done_ms' | 'quorum' | 'leader' | 'down'> {
  const { put: writes = [], get: reads = [] } = Object.groupBy(requests, ({ op }) => op);
  const latencies = writes.filter(({ ok }) => ok).map(latencyOf);
  const latency = summarise(latencies);
  // The mean leaves out failed writes. If a write fails after a longer time than the mean, as at a timeout, the mean is too low. A write
  // that fails only after the phase has ended does not count, because the next event, such as a kill, may have caused its failure.
  const timedOut = latency === null ? 0 : longFailures(writes).filter(({ endMs }) => endMs < untilMs).length;
  const failedLater = requests.filter(({ ok, endMs }) => !ok && endMs >= untilMs).length;
  const stale = countStale(reads);
  const unjudged = countUnjudged(reads);
  const unreplicated = writes.filter(({ isUnreplicated }) => isUnreplicated).length;
  return {
    writes: writes.length,
    failed: writes.length - (latency?.n ?? 0),
    ...(unreplicated > 0 && { unreplicated }),
    ...(timedOut > 0 && { timed_out: timedOut }),
    ...(failedLater > 0 && { failed_later: failedLater }),
    mean_ms: latency?.mean ?? null,
    ci95_ms: meanInterval95(latencies),
    median_ms: latency?.median ?? null,
    p95_ms: latency?.p95 ?? null,
    p99_ms: latency?.p99 ?? null,
    reads: reads.length,
    reads_failed: reads.filter(({ ok }) => !ok).length,
    ...(stale !== undefined && { reads_stale: stale }),
    ...(unjudged > 0 && { reads_unjudged: unjudged }),
  };
}
