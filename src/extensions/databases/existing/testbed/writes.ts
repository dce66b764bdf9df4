/**
 * Sends the writes of a step to an existing database: one at a time, so that the caller can time each replica, or as a concurrent load.
 */

import type { PlanRun } from '../../../../bench/execute/execute-plan.ts';
import { connectionsOf, durationOf, isOpenLoop, totalWrites } from '../../../../bench/plan/load.ts';
import { RequestMix } from '../../../../bench/plan/mix.ts';
import { requestLimitOf } from '../../../../bench/plan/request-limit.ts';
import { summarise } from '../../../../bench/stats/statistics.ts';
import { type LoadOutcome, runLoad } from '../../../../bench/workload/load-generator.ts';
import { Prng } from '../../../../lib/prng.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { LoadClient } from '../../../../store/client/load-client.ts';
import { latencyOf, type Sample } from '../../../../store/client/sample.ts';
import type { ExternalDatabase } from '../existing.ts';
import { withHealthChecks } from './health-checks.ts';
import type { DatabasePlan, DatabaseStep } from './plan.ts';

/**
 * After this many failed writes in a row, kvctl stops measuring the current value of `synchronous_commit`, because each failure may take
 * seconds. If the server was unreachable for all of them, the whole run ends with an error.
 */
export const MAX_CONSECUTIVE_FAILURES = 3;
/** The least latency that is assumed when choosing how many connections an open loop opens in advance. */
const ASSUMED_LATENCY_MS: Ms = 20;

export interface DatabaseStepContext {
  readonly plan: DatabasePlan;
  readonly step: DatabaseStep;
  readonly run: PlanRun;
  readonly database: ExternalDatabase;
  /** Aborts when the user interrupts the run, or when the server rejects a request. */
  readonly signal: AbortSignal;
}

/** Returns the context of the same step with a fixed number of writes. */
export function withWrites(context: DatabaseStepContext, writes: number): DatabaseStepContext {
  const { step } = context;
  return { ...context, step: { ...step, load: { ...step.load, writes, durationMs: null } } };
}

/** Yields each write, those of the warm-up first, and sends the next one only when the caller continues. Closes the writer. */
export async function* writeOneByOne({ plan, step, run, signal }: DatabaseStepContext, writer: LoadClient): AsyncGenerator<Sample> {
  const { load } = step;
  // The limit ends a load whose samples would not fit into memory.
  const limit = requestLimitOf(run, step);
  // The mix chooses the key and the value of each request. Its label becomes a part of each value; `q0` means quorum 0.
  const mix = new RequestMix({ label: 'q0', keys: load.keys, valueBytes: load.valueBytes, readShare: 0 }, new Prng(plan.seed).fork('load'));
  const stop = () => void writer.close();
  signal.addEventListener('abort', stop);
  try {
    await writer.open();
    const originMs = performance.now();
    const endMs = load.durationMs ?? Number.POSITIVE_INFINITY;
    const warmUp = plan.initialWarmUp + load.warmup;
    let consecutiveUnreachable = 0;
    // Negative indexes are the warm-up: first that of the run, then that of this load.
    for (let i = -warmUp; i < (load.writes ?? Number.POSITIVE_INFINITY) && performance.now() - originMs < endMs; i++) {
      if (i === limit?.requests) return limit.onReached();
      const request = mix.at(Math.max(0, i));
      if (request.op !== 'put') throw new Error('expected a load of writes');
      const response = await writer.put(request.key, request.valueText, null);
      if (signal.aborted) return;
      consecutiveUnreachable = response.error === 'unreachable' ? consecutiveUnreachable + 1 : 0;
      if (consecutiveUnreachable === MAX_CONSECUTIVE_FAILURES)
        throw new Error(`no response to ${MAX_CONSECUTIVE_FAILURES} writes in a row`);
      const startMs = response.startMs - originMs;
      const respondedMs = response.endMs - originMs;
      const phase = i < 0 ? 'warmup' : 'load';
      if (i < -load.warmup) run.recorder.recordWarmUp(1);
      const about = { quorum: 0, index: Math.max(0, i), phase, op: 'put', key: request.key, intendedMs: startMs } as const;
      yield { ...about, ...response, startMs, endMs: respondedMs };
      run.progress({ phase, done: i < 0 ? i + warmUp + 1 : i + 1 });
    }
  } finally {
    signal.removeEventListener('abort', stop);
    await writer.close();
  }
}

export function sendLoad(
  { plan, step, run, database, signal: runSignal }: DatabaseStepContext,
  connect: () => LoadClient,
): Promise<LoadOutcome> {
  const { load, quorum } = step;
  const spec = { quorum, requestQuorum: quorum, keys: load.keys, valueBytes: load.valueBytes, seed: plan.seed };
  const warmUp = { ...spec, phase: 'warmup', writes: plan.initialWarmUp + load.warmup, connections: load.concurrency } as const;
  const measured = {
    ...spec,
    phase: 'load',
    writes: totalWrites(load),
    durationMs: durationOf(load),
    limit: requestLimitOf(run, step),
    rate: isOpenLoop(load) ? load.rate : null,
    readShare: load.readShare,
  } as const;
  const onSample = (done: number, dropped: number, writes: number) => run.progress({ phase: 'load', done, dropped, writes });
  return withHealthChecks(database, quorum, runSignal, async (signal) => {
    const { samples } = await runLoad(warmUp, connect, { signal });
    run.recorder.recordWarmUp(Math.min(samples.length, plan.initialWarmUp));
    // A write that has to open its connection would include the login. Doubling the latency opens twice as many connections in advance.
    const medianMs = summarise(samples.filter(({ ok }) => ok).map(latencyOf))?.median ?? 0;
    const latencyMs = Math.max(ASSUMED_LATENCY_MS, 2 * medianMs);
    return runLoad({ ...measured, connections: connectionsOf(load, latencyMs) }, connect, { signal, onSample });
  });
}

/** Returns the same connection with another way to write. */
export function withPut(writer: LoadClient, put: LoadClient['put']): LoadClient {
  return { open: () => writer.open(), put, get: (key) => writer.get(key), close: () => writer.close() };
}
