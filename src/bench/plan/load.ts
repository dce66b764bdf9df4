/**
 * Describes the load of one row: how many requests are sent, how fast, and on how many keys.
 *
 * The executors have the names and the behaviour of those of the load generator k6. What k6 calls virtual users are requests in flight
 * here (`concurrency`), and what it calls iterations are writes. Source: https://grafana.com/docs/k6/latest/using-k6/scenarios/executors/
 */

import { fail, ok, type Result } from '../../lib/result.ts';
import { count, list } from '../../lib/text.ts';
import { exactPercent, formatMs, type Ms } from '../../lib/units.ts';
import type { StoreName } from '../../store/api/store.ts';
import { traitsOf } from '../../traits/traits.ts';
import { AT_LEADER } from '../analysis/schemas/sweep-schema.ts';
import { type Ramp, rampDuration, rampPeak } from './pacer.ts';

export const EXECUTORS = [
  'shared-iterations',
  'per-vu-iterations',
  'constant-vus',
  'ramping-vus',
  'constant-arrival-rate',
  'ramping-arrival-rate',
] as const;
/**
 * The rule by which a load sends its requests. In its name, `vus` stands for virtual users, and `arrival-rate` for an open loop. A
 * *ramping* executor moves the concurrency or the rate linearly to the target of each of its `stages`.
 */
type Executor = (typeof EXECUTORS)[number];

/** `start` and `stages` are those of a ramping executor, in requests in flight or requests per second. All others have no stages. */
export interface LoadOptions extends Ramp {
  readonly executor: Executor;
  /**
   * Number of writes, without reads and warm-up; for `per-vu-iterations` that of each connection. Null means that only the duration ends
   * the load.
   */
  readonly writes: number | null;
  readonly durationMs: Ms | null;
  /**
   * The number of requests in flight in a closed loop; in an open loop, the least number of connections that are opened before it begins.
   */
  readonly concurrency: number;
  /** The number of different keys, at least 1. */
  readonly keys: number;
  /** The length of each written string, at least 0. */
  readonly valueBytes: number;
  /** The probability that a request is a read, from 0 to 1. */
  readonly readShare: number;
  /** The time from the acknowledgement of each write to a read of its key; null without such reads. It excludes a `readShare`. */
  readonly readAfterMs: Ms | null;
  /** True if each of these reads names the version of its write, for which the node then waits. */
  readonly hasMinVersion: boolean;
  /** A selector of the nodes that get the reads. Only `leader` follows a change of the leader during the load. */
  readonly readFrom: string;
  /** How many of these nodes each read asks. */
  readonly readQuorum: number;
  /** Requests per second of `constant-arrival-rate`; null for all other executors. */
  readonly rate: number | null;
  /** Number of writes before the row that are not measured. */
  readonly warmup: number;
}

/** The load that the course's lab prescribes. */
export const LAB_LOAD: LoadOptions = {
  executor: 'shared-iterations',
  writes: 100,
  durationMs: null,
  concurrency: 10,
  keys: 10,
  valueBytes: 16,
  readShare: 0,
  readAfterMs: null,
  hasMinVersion: false,
  readFrom: AT_LEADER,
  readQuorum: 1,
  rate: null,
  stages: [],
  start: 0,
  warmup: 0,
};

/** Returns the executor that the options of `bench` imply. */
export function executorOf({ rate, writes }: Pick<LoadOptions, 'rate' | 'writes'>): Executor {
  if (rate !== null) return 'constant-arrival-rate';
  return writes === null ? 'constant-vus' : 'shared-iterations';
}

export function isOpenLoop({ executor }: Pick<LoadOptions, 'executor'>): boolean {
  return executor === 'constant-arrival-rate' || executor === 'ramping-arrival-rate';
}

export function hasReads({ readShare, readAfterMs }: LoadOptions): boolean {
  return readShare > 0 || readAfterMs !== null;
}

/**
 * Warns of a closed loop that reads at other nodes than the leader. The same clients serve all nodes, so sooner or later all of them wait
 * for a paused node. `rate` is the name of the setting that makes the loop open, for the message.
 */
export function sharedClientWarnings(load: LoadOptions, rate: string): string[] {
  if (load.readFrom === AT_LEADER || isOpenLoop(load) || load.readAfterMs !== null) return [];
  return [`without ${rate}, a paused or slow node can capture all clients, and so stop the requests to the other nodes`];
}

/** Returns a warning if a closed loop ends before it has all its clients in use. `name` is that of the setting for their number. */
export function unreachedConcurrencyWarnings(load: LoadOptions, name: string): string[] {
  const writes = totalWrites(load);
  if (isOpenLoop(load) || writes === null) return [];
  // The latency is passed as 0, because it matters only for an open loop.
  const clients = connectionsOf(load, 0);
  const requests = Math.ceil(writes / (1 - load.readShare));
  if (clients <= requests) return [];
  const amount = load.readShare === 0 ? count(writes, 'write') : `about ${count(requests, 'request')}`;
  return [`${name} ${clients} cannot be reached, because the load has only ${amount}: add writes, or lower it`];
}

export const WHY_NO_CONCURRENCY = 'because an open loop sends its requests without waiting for responses';

/** The largest number of requests in flight in a closed loop. Each needs a connection of this process. */
export const MAX_CLOSED_LOOP_REQUESTS = 5_000;
/** The largest number of requests per second. */
export const MAX_RATE = 1_000_000;
/** The largest value that a node takes, without the quotes of a JSON string. */
export const MAX_VALUE_BYTES = 2 ** 20 - 2;

/**
 * Checks that the load has all fields that its executor needs, and no others. Fails with a message for the user, in which `nameOf` gives
 * the fields their names.
 */
export function checkLoad(
  load: LoadOptions,
  nameOf: (field: 'writes' | 'duration' | 'rate' | 'stages' | 'start' | 'read_share') => string,
): Result<LoadOptions> {
  const { executor, writes, durationMs, rate, stages, readShare } = load;
  const isRamping = executor === 'ramping-vus' || executor === 'ramping-arrival-rate';
  const needs = (field: Parameters<typeof nameOf>[0]) => fail(`${executor}: expected ${nameOf(field)}, got none`);
  const hasNoUse = (field: Parameters<typeof nameOf>[0]) => fail(`${executor}: expected no ${nameOf(field)}, which it has no use for`);
  if (isRamping && stages.length === 0) return needs('stages');
  if (!isRamping && stages.length > 0) return hasNoUse('stages');
  if (isRamping && rampDuration(load) <= 0) return fail(`${executor}: expected ${nameOf('stages')} that last longer than 0 ms`);
  if (!isRamping && load.start !== 0) return hasNoUse('start');
  const peak = rampPeak(load);
  if (executor === 'ramping-arrival-rate' && peak <= 0) return fail(`${executor}: expected ${nameOf('stages')} with a target above 0`);
  if (executor === 'ramping-vus' && (peak < 1 || peak > MAX_CLOSED_LOOP_REQUESTS)) {
    return fail(`${executor}: expected ${nameOf('stages')} that reach 1 to ${MAX_CLOSED_LOOP_REQUESTS} requests in flight, got ${peak}`);
  }
  if (isRamping && durationMs !== null) return hasNoUse('duration');
  if (executor === 'constant-arrival-rate' && rate === null) return needs('rate');
  if (executor !== 'constant-arrival-rate' && rate !== null) return hasNoUse('rate');
  if (executor.endsWith('-iterations') && writes === null) return needs('writes');
  if (executor === 'constant-vus' && durationMs === null) return needs('duration');
  if (writes === null && durationMs === null && !isRamping) {
    return fail(`expected ${nameOf('writes')} or ${nameOf('duration')}, got neither`);
  }
  if (durationMs !== null && durationMs <= 0) return fail(`${nameOf('duration')}: expected a time in which something can be sent, got 0`);
  if (readShare >= 1 && durationMs === null && !isRamping) {
    return fail(
      `${nameOf('read_share')}: expected less than 1, ` +
        `or a ${nameOf('duration')}, because a load without writes never makes its ${nameOf('writes')}`,
    );
  }
  return ok(load);
}

/** Fails if a read would have to ask more nodes than it may. `setting` is the name of the setting that selects them. */
export function checkReadQuorum(readQuorum: number, nodes: readonly string[], setting: string): Result<null> {
  if (readQuorum <= nodes.length) return ok(null);
  return fail(`a read cannot ask ${readQuorum} different nodes, because ${setting} selects only ${list(nodes)}`);
}

/** Fails for a database, whose reads cannot name a version. */
export function checkMinVersion(store: StoreName): Result<null> {
  const { hasGateway, title, databaseSettings } = traitsOf(store);
  if (!hasGateway) return ok(null);
  const instead = databaseSettings.includes('synchronous_commit')
    ? 'set `synchronous_commit: remote_apply` in `settings`, or read'
    : 'read';
  return fail(`a read at ${title} cannot wait for a version: ${instead} at the leader`);
}

/** Returns the number of writes of the whole row, or null if only the duration limits it. */
export function totalWrites({ executor, writes, concurrency }: LoadOptions): number | null {
  return writes !== null && executor === 'per-vu-iterations' ? writes * concurrency : writes;
}

/** Returns the time after which no more requests are started, or null if there is no limit. */
export function durationOf(load: LoadOptions): Ms | null {
  return load.stages.length > 0 ? rampDuration(load) : load.durationMs;
}

/** Returns how many connections to open before the first request, if a request takes `latencyMs`. */
export function connectionsOf(load: LoadOptions, latencyMs: Ms): number {
  if (load.executor === 'ramping-vus') return Math.ceil(rampPeak(load));
  if (!isOpenLoop(load)) return load.concurrency;
  // By Little's law, rate times latency is the number of requests in flight. The runner opens more connections when it needs them.
  const rate = load.rate ?? rampPeak(load);
  const inFlight = Math.ceil((rate * latencyMs) / 1000);
  const wanted = Math.max(load.concurrency, inFlight);
  return Math.min(MAX_OPENED_AHEAD, wanted);
}

const MAX_OPENED_AHEAD = 500;
/** Processor time of a write on six nodes and two cores, which limits a load with many requests in flight (`npm run bench write`). */
export const WRITE_COST_MS = 0.2;
/** Time that a request takes in addition to the simulated delays. */
export const REQUEST_OVERHEAD_MS = 2;

/** Returns the expected duration of the load, if a write takes `writeMs` on average. */
export function expectedLoadMs(load: LoadOptions, writeMs: Ms): Ms {
  const latencyMs = writeMs + (load.readAfterMs ?? 0);
  // The duration only limits when requests are started, so the last response may come one latency later.
  const longestMs = (durationOf(load) ?? Number.POSITIVE_INFINITY) + latencyMs;
  const writes = totalWrites(load);
  const isRamping = load.stages.length > 0;
  if (writes === null || isRamping) return longestMs;
  if (load.rate === null) {
    // In a closed loop, the clients write in parallel, but cannot be faster than the processor allows.
    const msPerWrite = Math.max(latencyMs / load.concurrency, WRITE_COST_MS);
    return Math.min(writes * msPerWrite, longestMs);
  }
  const writesPerSecond = load.rate * (1 - load.readShare);
  const sendingMs = (writes * 1000) / writesPerSecond;
  return Math.min(sendingMs + latencyMs, longestMs);
}

/** Returns the expected fraction of writes among the requests. */
export function writeFractionOf({ readShare, readAfterMs }: LoadOptions): number {
  return readAfterMs === null ? 1 - readShare : 0.5;
}

/** Returns about how many requests the load sends, if one takes `latencyMs`. A ramp counts with its peak. */
export function expectedRequests(load: LoadOptions, latencyMs: Ms): number {
  const byWrites = (totalWrites(load) ?? Number.POSITIVE_INFINITY) / (1 - load.readShare);
  const byDuration = requestsPerMs(load, latencyMs + (load.readAfterMs ?? 0)) * (durationOf(load) ?? Number.POSITIVE_INFINITY);
  return Math.min(byWrites, byDuration) * (load.readAfterMs === null ? 1 : 2);
}

function requestsPerMs(load: LoadOptions, latencyMs: Ms): number {
  if (isOpenLoop(load)) return (load.rate ?? rampPeak(load)) / 1000;
  const msPerRequest = Math.max(latencyMs / connectionsOf(load, latencyMs), WRITE_COST_MS);
  return 1 / msPerRequest;
}

/** Returns a description for people, without a full stop. */
export function describeLoad(load: LoadOptions): string {
  const { concurrency, rate, executor, durationMs, writes, readAfterMs } = load;
  const paced = readAfterMs === null ? 'requests' : 'writes';
  const loop = {
    'shared-iterations': `${concurrency} at a time`,
    'per-vu-iterations': `${concurrency} at a time`,
    'constant-vus': `${concurrency} at a time`,
    'ramping-vus': `concurrency ${describeStages(load)}`,
    'constant-arrival-rate': `open loop, ${rate} ${paced}/s, timed from the intended start`,
    'ramping-arrival-rate': `open loop, ${paced}/s ${describeStages(load)}, timed from the intended start`,
  }[executor];
  const parts: string[] = [];
  if (writes !== null) parts.push(executor === 'per-vu-iterations' ? `${writes} writes of each client` : `${writes} writes`);
  if (durationMs !== null) parts.push(writes === null ? formatMs(durationMs) : `at most ${formatMs(durationMs)}`);
  parts.push(readAfterMs === null ? `${load.keys} keys` : 'keys in turn', `values of ${load.valueBytes} bytes`, loop);
  const place = load.readFrom === AT_LEADER ? '' : ` at ${load.readFrom}`;
  if (load.readShare !== 0) parts.push(`reads ${exactPercent(load.readShare)}${place}`);
  if (readAfterMs !== null) parts.push(`each write read${place} after ${formatMs(readAfterMs)}`);
  if (load.hasMinVersion) parts.push('with min_version');
  if (load.readQuorum !== 1) parts.push(`read quorum ${load.readQuorum}`);
  if (load.warmup !== 0) parts.push(`after ${count(load.warmup, 'unmeasured write')}`);
  return parts.join(', ');
}

/** Returns the course of a ramping load, like `from 0 to 10 within 2.00 s`; null for other loads. */
export function describeStages({ start, stages }: Ramp): string | null {
  const targets = stages.map(({ durationMs, target }) => `${target} within ${formatMs(durationMs)}`);
  return targets.length === 0 ? null : `from ${start} to ${targets.join(', ')}`;
}
