/**
 * The data from which a report is made: the stored result of a run, its single requests, and its environment. Reports do not compute the
 * model, so the caller supplies its distribution as a function.
 */

import type { Sample } from '../../store/client/sample.ts';
import type { LagSamples } from '../analysis/followers/lag.ts';
import type { Run } from '../analysis/loads.ts';
import type { RunResult } from '../analysis/schemas/result-schema.ts';

export interface ReportInput {
  readonly result: RunResult;
  /** Every request of every load, in any order. Without requests there is no chart of the run over time. */
  readonly requests: readonly RawRequest[];
  /** Without it, the timeline has no lines of lag. */
  readonly lag?: LagSamples;
  /** The latencies of each sweep, by its name. Without them there is no chart of their distribution. */
  readonly distributions: ReadonlyMap<string, readonly LatencyDistribution[]>;
  /** What the run depended on, as name and value: Node, operating system, processors, versions. */
  readonly environment: Readonly<Record<string, string>>;
  /** When the run started, as ISO 8601. */
  readonly startedAt: string;
  /** The command line that repeats the run with the same delays. */
  readonly command: string;
}

/** The input of a report, with the rows of the result grouped into loads. Each kind of report gets this. */
export type RunInput = ReportInput & { readonly result: Run };

export interface RawRequest
  extends Pick<
    Sample,
    'quorum' | 'op' | 'key' | 'ok' | 'status' | 'error' | 'isUnreplicated' | 'isStale' | 'isUnjudged' | 'version' | 'node'
  > {
  /** Name of the row or step to which the request belongs. */
  readonly row: string;
  /** When the request was to start, in ms since the run began. */
  readonly at_ms: number;
  /** Time from then until its answer arrived or the client gave up. */
  readonly latency_ms: number;
}

/** The latencies of the writes of one row, and the distribution that the delays alone would have. */
export interface LatencyDistribution {
  readonly row: string;
  /** Latencies of the successful writes in ms, in any order. */
  readonly latencies: readonly number[];
  /** Returns a percentile of the k-th smallest delay in ms. Null where the model does not apply, as with simulated loss. */
  readonly modelPercentile: ((rank: number) => number) | null;
}
