/**
 * The timeline of a load. An event has one time, at which it began, and a request has one time, at which it was due. Both count from
 * the beginning of the load. `cutLoad` compares the two, for the phases and for the rows named `from=`.
 *
 * A timeline uses only what a run folder has, so runs of older versions get one too. It records what followed what, and no cause.
 */
import { type MarkKind, TRAITS } from '../../cluster/model/action.ts';
import type { Ms } from '../../lib/units.ts';
import { latencyOf, type Sample } from '../../store/client/sample.ts';
import { summarise } from '../stats/statistics.ts';
import { loadsOf, type MeasuredLoad } from './loads.ts';
import type { Mark, Outage, Phase, RunResult, Timeline } from './result-schema.ts';
import { gapsOf } from './write-outage.ts';

type Samples = ReadonlyMap<string, readonly Sample[]>;

/** A request that is due at the same time as an action belongs to its phase, however the two times were rounded. */
const ROUNDING_MS: Ms = 0.001;
/** A wait without a failed write is an outage only from this length on, and only from twice the usual latency. */
const MIN_STALL_MS: Ms = 500;
/** Older versions recorded only when an action had taken effect, which is up to this long after the last success. */
const RECORDING_DELAY_MS: Ms = 250;

/** The beginning of a phase. Its times count from the beginning of the load. */
interface Boundary {
  readonly marks: readonly Mark[];
  readonly fromMs: Ms;
  /** When all its marks had taken effect. */
  readonly effectMs: Ms;
}

/** Returns a scenario with its timelines. Stored ones are kept, because the requests may be gone. */
export function addTimelines(result: RunResult, samples: Samples): RunResult {
  if (result.kind !== 'run' || result.timelines !== undefined) return result;
  return { ...result, timelines: loadsOf(result).flatMap((load) => timelineOf(load, result.marks, samples) ?? []) };
}

/**
 * Returns each boundary with the requests that were due from its time until the next boundary. The warm-up belongs to the first one.
 * @param boundaries in the order of their times
 */
export function cutLoad<Cut extends { readonly fromMs: Ms }>(
  requests: readonly Sample[],
  boundaries: readonly Cut[],
): (Cut & { readonly requests: readonly Sample[] })[] {
  const byIndex = Map.groupBy(requests, ({ phase, intendedMs }) => (phase === 'warmup' ? 0 : phaseAt(boundaries, intendedMs)));
  return boundaries.map((boundary, index) => ({ ...boundary, requests: byIndex.get(index) ?? [] }));
}

/** A run folder counts the times of a request from the beginning of its row, which can be later than that of its load. */
export function shifted(sample: Sample, byMs: Ms): Sample {
  if (byMs === 0) return sample;
  return { ...sample, intendedMs: sample.intendedMs + byMs, startMs: sample.startMs + byMs, endMs: sample.endMs + byMs };
}

/** Returns the faults that had taken effect at this time of the run, and were not yet undone. */
export function faultsAt(marks: readonly Mark[], atMs: Ms): Mark[] {
  return marks.filter(({ at_ms: fromMs, until_ms: untilMs }) => fromMs <= atMs && untilMs !== null && untilMs > atMs);
}

/** Returns the nodes that these faults have killed or paused, in the order of their numbers. */
export function downNodes(faults: readonly Mark[]): string[] {
  // Runs of other versions may have other kinds.
  const ids = faults.flatMap(({ kind, nodes }) => (TRAITS[kind as MarkKind]?.isSilent ? nodes : []));
  return [...new Set(ids)].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
}

/** Returns null if nothing happened during the load, or if its requests are missing. */
function timelineOf(load: MeasuredLoad, marks: readonly Mark[], samples: Samples): Timeline | null {
  const [first] = load.rows;
  const originMs = first.began_ms;
  const boundaries = boundariesOf(marks, originMs, load.rows.at(-1)?.ended_ms ?? originMs);
  const requests = load.rows.flatMap(({ row, began_ms: beganMs }) => measuredFrom(samples.get(row) ?? [], beganMs - originMs));
  if (boundaries.length === 1 || requests.length === 0) return null;
  const phases = cutLoad(requests, boundaries).map(({ marks: own, fromMs, effectMs: doneMs, requests: due }, index): Phase => {
    const past = boundaries.slice(0, index + 1);
    const events = past.flatMap((each) => each.marks);
    const effectMs = Math.max(originMs, ...events.map(({ at_ms: atMs }) => atMs));
    const elected = events.filter(({ kind }) => kind === 'promote' || kind === 'takeover').toSorted((a, b) => a.at_ms - b.at_ms);
    return {
      from_ms: fromMs,
      events: [...new Map(own.map(eventOf).map((event) => [event.text, event])).values()],
      done_ms: Number(doneMs.toFixed(3)),
      quorum: events.findLast(({ quorum }) => quorum !== undefined)?.quorum ?? load.rows[0].quorum,
      leader: elected.at(-1)?.nodes[0] ?? first.leaders?.[0] ?? load.sweep.cluster.leader,
      down: downNodes(faultsAt(marks, effectMs).filter((mark) => beginningOf(mark) < originMs || events.includes(mark))),
      ...countsOf(due),
    };
  });
  const writes = requests.filter(({ op }) => op === 'put');
  const endedMs = requests.reduce((last, { endMs }) => Math.max(last, endMs), 0);
  return { load: load.name, ended_ms: endedMs, phases, outages: outagesOf(writes, boundaries) };
}

/** The text of a quorum's mark also has the previous quorum, which differs between the rows of a sweep. */
function eventOf({ kind, text, quorum }: Mark): Phase['events'][number] {
  return { kind, text: quorum === undefined ? text : `quorum ${quorum}` };
}

function measuredFrom(samples: readonly Sample[], offsetMs: Ms): Sample[] {
  return samples.filter(({ phase }) => phase === 'load').map((sample) => shifted(sample, offsetMs));
}

/** A failover has only the time at which kvctl detected it. */
export function beginningOf({ began_ms: beganMs, at_ms: atMs }: Mark): Ms {
  return beganMs ?? atMs;
}

/** The first boundary is the beginning of the load. */
function boundariesOf(marks: readonly Mark[], originMs: Ms, endMs: Ms): Boundary[] {
  const during = marks.filter((mark) => beginningOf(mark) >= originMs && beginningOf(mark) <= endMs);
  const inOrder = during.toSorted((a, b) => beginningOf(a) - beginningOf(b));
  const later = [...Map.groupBy(inOrder, beginningOf)].map(([beganMs, group]) => ({
    marks: group,
    fromMs: Number((beganMs - originMs).toFixed(3)),
    effectMs: Math.max(...group.map(({ at_ms: atMs }) => atMs)) - originMs,
  }));
  return [{ marks: [], fromMs: 0, effectMs: 0 }, ...later];
}

function phaseAt(boundaries: readonly { readonly fromMs: Ms }[], atMs: Ms): number {
  return boundaries.findLastIndex(({ fromMs }, index) => index === 0 || fromMs <= atMs + ROUNDING_MS);
}

function countsOf(requests: readonly Sample[]): Pick<Phase, 'writes' | 'failed' | 'mean_ms' | 'p95_ms' | 'reads' | 'reads_failed'> {
  const { put: writes = [], get: reads = [] } = Object.groupBy(requests, ({ op }) => op);
  const latency = summarise(writes.filter(({ ok }) => ok).map(latencyOf));
  return {
    writes: writes.length,
    failed: writes.length - (latency?.n ?? 0),
    mean_ms: latency?.mean ?? null,
    p95_ms: latency?.p95 ?? null,
    reads: reads.length,
    reads_failed: reads.filter(({ ok }) => !ok).length,
  };
}

/**
 * Every two successes have a gap between them. A gap is an outage if a write was due and failed within it, or if it is long and an
 * event falls into it, as when writes wait for a paused node.
 */
function outagesOf(writes: readonly Sample[], boundaries: readonly Boundary[]): Outage[] {
  const undisturbed = writes.filter(({ ok, endMs }) => ok && phaseAt(boundaries, endMs) === 0);
  const usualMs = undisturbed.reduce((most, write) => Math.max(most, latencyOf(write)), 0);
  const failures = writes.filter(({ ok }) => !ok).sort((a, b) => a.endMs - b.endMs);
  const longest = new Map<number, Outage>();
  let next = 0;
  for (const { at_ms: fromMs, ms, is_over: isOver } of gapsOf(writes)) {
    const toMs = isOver ? fromMs + ms : Number.POSITIVE_INFINITY;
    let hasFailure = false;
    for (; next < failures.length && (failures[next] as Sample).endMs <= toMs; next++)
      hasFailure ||= !isOver || (failures[next] as Sample).intendedMs >= fromMs;
    const isStall = ms >= Math.max(MIN_STALL_MS, 2 * usualMs) && phaseAt(boundaries, fromMs) < phaseAt(boundaries, toMs);
    if (ms <= usualMs || !(hasFailure || isStall)) continue;
    // The last success can precede an action by up to one latency.
    const latestMs = Math.min(toMs, fromMs + usualMs + RECORDING_DELAY_MS);
    const following = boundaries.findIndex((each, index) => index > 0 && each.effectMs >= fromMs && each.fromMs <= latestMs);
    const beganIn = following === -1 ? phaseAt(boundaries, fromMs) : following;
    const outage = { from_ms: fromMs, ms, began_in: beganIn, ended_in: isOver ? phaseAt(boundaries, toMs) : null };
    if (ms > (longest.get(beganIn)?.ms ?? 0)) longest.set(beganIn, outage);
  }
  return [...longest.values()].sort((a, b) => a.from_ms - b.from_ms);
}
