/**
 * Decides when the next request is sent and when the load is over. The caller passes in the time.
 *
 * In a closed loop a request is sent as soon as a connection is free, so the load adapts to the latency. In an open loop request i is due
 * at i / rate, whatever happened to earlier requests. If it is sent late, its latency still counts from the time at which it was due:
 * otherwise a slow server would be measured less often exactly while it is slow (coordinated omission, described by G. Tene in "How NOT
 * to Measure Latency").
 *
 * The rate of an open loop, or the number of requests in flight of a closed one, may ramp like those of k6. Source:
 * https://grafana.com/docs/k6/latest/using-k6/scenarios/executors/ramping-arrival-rate/
 */
import type { Ms } from '../../lib/units.ts';

interface PaceSpec {
  /** Requests per second of an open loop, constant or ramping; null for a closed loop. */
  readonly rate: number | Ramp | null;
  /** The load ends after this number of writes or after `durationMs`, whichever comes first. At least one of the two is set. */
  readonly writes: number | null;
  readonly durationMs: Ms | null;
  readonly isWrite: (index: number) => boolean;
  /**
   * The fraction of an interval, from 0 to below 1, by which a request of an open loop is due before its regular time. Reads get a random
   * advance. At 10 requests per second, a read would otherwise always come at least 100 ms after a write, and never see a lag of 50 ms.
   */
  readonly advanceOf?: (index: number) => number;
}

export type Pace =
  | { readonly kind: 'send'; readonly index: number; readonly intendedMs: Ms }
  /** No request is due for the next `ms` milliseconds, which are more than 0. */
  | { readonly kind: 'wait'; readonly ms: Ms }
  | { readonly kind: 'done' };

export class Pacer {
  readonly #spec: PaceSpec;
  #sent = 0;
  #written = 0;

  constructor(spec: PaceSpec) {
    this.#spec = spec;
  }

  /**
   * The time since the load began at which an open loop would send its next request; the end of the ramp if there is none. Null for a
   * closed loop.
   */
  get offeredMs(): Ms | null {
    const { rate, durationMs } = this.#spec;
    if (rate === null) return null;
    const dueMs = intendedStart(rate, this.#sent);
    return dueMs === Number.POSITIVE_INFINITY ? durationMs : dueMs;
  }

  /**
   * Returns what to do with a free connection at `nowMs`, the time since the load began, which must not decrease. A returned `send`
   * counts as sent, so call this only when a request can be sent.
   */
  next(nowMs: Ms): Pace {
    const { rate, writes, durationMs, isWrite, advanceOf } = this.#spec;
    const turnMs = rate === null ? nowMs : intendedStart(rate, this.#sent);
    // The *turn* of a request is its regular time: i / rate in an open loop. The load ends by the turn and not by the clock, so an open
    // loop sends all requests that belong to its duration, however late.
    const hasAllWrites = this.#written >= (writes ?? Infinity);
    const isPastDuration = turnMs >= (durationMs ?? Infinity);
    if (hasAllWrites || isPastDuration) return { kind: 'done' };
    // A request may be due before its turn: with an advance of 0.25, request 10 is due at the time of position 9.75.
    const position = Math.max(0, this.#sent - (advanceOf?.(this.#sent) ?? 0));
    const intendedMs = rate === null ? nowMs : intendedStart(rate, position);
    if (intendedMs > nowMs) return { kind: 'wait', ms: intendedMs - nowMs };
    const index = this.#sent;
    this.#sent += 1;
    if (isWrite(index)) this.#written += 1;
    return { kind: 'send', index, intendedMs };
  }
}

/** Returns how many writes a load without reads sends at most; null for a closed loop that only its duration ends. */
export function writesOfPace({ rate, writes, durationMs }: Pick<PaceSpec, 'rate' | 'writes' | 'durationMs'>): number | null {
  if (rate === null || durationMs === null) return writes;
  // A binary search for the first request whose turn is beyond the duration, so that the count has the rounding of `Pacer.next`.
  let low = 0;
  let high = writes ?? Number.MAX_SAFE_INTEGER;
  while (low < high) {
    const index = low + Math.floor((high - low) / 2);
    if (intendedStart(rate, index) < durationMs) low = index + 1;
    else high = index;
  }
  return low;
}

/** Returns when the request at this position of an open loop is due; Infinity if a ramp ends before it. */
function intendedStart(rate: number | Ramp, index: number): Ms {
  return typeof rate === 'number' ? (index * 1000) / rate : (rampStartOf(rate, index) ?? Number.POSITIVE_INFINITY);
}

export interface RampStage {
  /** The duration of the stage; with 0 the value jumps. */
  readonly durationMs: Ms;
  /** The value at the end of the stage, at least 0. */
  readonly target: number;
}

export interface Ramp {
  /** The value at the beginning, at least 0. */
  readonly start: number;
  readonly stages: readonly RampStage[];
}

export function rampDuration({ stages }: Ramp): Ms {
  return stages.reduce((sum, { durationMs }) => sum + durationMs, 0);
}

export function rampPeak({ start, stages }: Ramp): number {
  return Math.max(start, ...stages.map(({ target }) => target));
}

/** Returns the value `ms` after the beginning; from the end on, the last target. */
export function rampAt({ start, stages }: Ramp, ms: Ms): number {
  let from = start;
  let beganMs = 0;
  for (const { durationMs, target } of stages) {
    if (ms < beganMs + durationMs) return from + ((target - from) * (ms - beganMs)) / durationMs;
    from = target;
    beganMs += durationMs;
  }
  return from;
}

/**
 * Returns when an open loop with this ramp as its rate per second must start request `index`, counted from 0. This is the time at which
 * the area under the ramp equals `index`. Returns null if the ramp ends before.
 */
export function rampStartOf({ start, stages }: Ramp, index: number): Ms | null {
  let from = start;
  let beganMs = 0;
  let left = index;
  for (const { durationMs, target } of stages) {
    const seconds = durationMs / 1000;
    const area = ((from + target) / 2) * seconds;
    if (left < area) return beganMs + 1000 * secondsUntil(left, from, (target - from) / seconds);
    left -= area;
    from = target;
    beganMs += durationMs;
  }
  return null;
}

/** Returns the t >= 0 with from * t + slope * t² / 2 = area, by a form of the solution that stays exact for small slopes. */
function secondsUntil(area: number, from: number, slope: number): number {
  if (area === 0) return 0;
  // Where the ramp falls to 0, rounding could make the radicand slightly negative.
  return (2 * area) / (from + Math.sqrt(Math.max(0, from * from + 2 * slope * area)));
}
