/**
 * Limits the requests of *timed* loads, which end after a duration. A run keeps each request in memory until its report is written, and
 * `kvctl report` reads all of them again. The timed loads of a run share one limit in equal parts, so that the rows of a sweep stay
 * comparable: of 3,000,000 requests, each of five loads gets 600,000.
 */
import { durationOf, expectedRequests } from './load.ts';
import { type ExperimentPlan, type MeasureStep, rowsOf } from './plan.ts';

/** This many requests fit into a heap of 2 GB, and their file stays below the size that run-folder/reader.ts accepts. */
const MAX_TIMED_REQUESTS = 3_000_000;

type Steps = Pick<ExperimentPlan, 'steps'>;

export interface RequestLimit {
  /** The load ends when it has sent this many requests. */
  readonly requests: number;
  /** Called if the limit has ended the load before its time. */
  readonly onReached: () => void;
}

/** Returns null if only its number of writes ends the load. */
export function requestLimitOf(
  run: { readonly plan: Steps; warn(text: string): void },
  { label, load }: Pick<MeasureStep, 'label' | 'load'>,
): RequestLimit | null {
  if (durationOf(load) === null) return null;
  const requests = requestsPerTimedLoad(run.plan);
  return { requests, onReached: () => run.warn(`${label}: the load ended early, after ${requests} requests, because ${REASON}`) };
}

/** Returns a warning if a load is expected to reach its limit, and otherwise none. */
export function requestLimitWarnings(plan: Steps): string[] {
  const limit = requestsPerTimedLoad(plan);
  const [first, ...others] = timedRowsOf(plan).filter(({ load, modelMs }) => expectedRequests(load, modelMs ?? 0) > limit);
  if (first === undefined) return [];
  const subject = others.length === 0 ? `the load of ${first.label}` : `each of ${others.length + 1} loads`;
  return [`${subject} ends after ${limit} requests, even if its time is not over, because ${REASON}`];
}

const REASON = `a run keeps all requests in memory, and all its timed loads together are limited to ${MAX_TIMED_REQUESTS}`;

function requestsPerTimedLoad(plan: Steps): number {
  return Math.floor(MAX_TIMED_REQUESTS / timedRowsOf(plan).length);
}

function timedRowsOf(plan: Steps): readonly MeasureStep[] {
  return rowsOf(plan).filter(({ load }) => durationOf(load) !== null);
}
