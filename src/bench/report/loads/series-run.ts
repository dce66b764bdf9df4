/**
 * Turns a series into one run, which the code for a single run then lays out. Each of its loads has the same load of each run, from which
 * `readMetric` pools the values. It lacks what only a single run has: its events, its phases, and the results of its other steps.
 */

import { pickConditions } from '../../analysis/conditions.ts';
import { type Load, type Run, reportedSuccesses, withLoads } from '../../analysis/loads.ts';
import { poolRuns } from '../../analysis/pool-runs.ts';
import type { BenchResult, Row, RunResult } from '../../analysis/schemas/result-schema.ts';
import { AMOUNTS } from '../captions.ts';
import { isScenario } from '../classify.ts';
import type { PooledSweep } from '../sweep.ts';
import { mayShowClaim, withoutFailureCaveats } from './verdict.ts';

/** @param caption what each caption says about the series */
export function asOneRun(
  results: readonly [RunResult, ...RunResult[]],
  ending: Pick<RunResult, 'verdict' | 'reason'>,
  caption: readonly string[] = [],
): Run {
  const runs = results.map((result, index) => {
    const run = withLoads(numbered(isScenario(result) ? withoutFailureCaveats(result) : result, index + 1));
    return { ...run, loads: [...Map.groupBy(run.loads, ({ name }) => name).values()].flatMap(withEndInLastPart) };
  });
  const ofRuns = Map.groupBy(
    runs.flatMap(({ sweeps }) => sweeps),
    ({ name }) => name,
  );
  const size = runs.filter(({ loads }) => loads.length > 0).length;
  const sweeps = poolRuns(runs).sweeps.map(
    (sweep): PooledSweep => ({
      ...sweep,
      results: sweep.results.map(perRun),
      series: { runs: ofRuns.get(sweep.name) ?? [], size, caption },
    }),
  );
  const { lost_writes: _, shows, facts, ...first } = results[0];
  const estimatedQuorums = results.flatMap((result) => result.facts?.estimatedQuorums ?? []);
  const pooled = withLoads({
    ...first,
    ...ending,
    ...(shows !== undefined && ending.verdict === 'ok' && results.every(mayShowClaim) && { shows }),
    ...(facts && { facts: { ...facts, estimatedQuorums } }),
    ...{ steps: [], marks: [], timelines: [], stale_reads: [], parity: [] },
    sweeps,
    findings: results.flatMap(({ findings = [] }) => findings),
    expectations: results.flatMap(({ expectations }) => expectations),
  });
  return { ...pooled, runs };
}

/** Gives each row the number of its run, so that a chart can connect the rows of one run. */
function numbered(result: RunResult, run: number): RunResult {
  const sweeps = result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map((row) => ({ ...row, run })) }));
  return { ...result, sweeps: sweeps.flatMap((sweep) => (sweep.is_split ? sweep.results.map((row) => asOwnLoad(row, sweep)) : sweep)) };
}

/** Without its phases, a split load would have no latencies. So each of its rows counts as a load, whose amount is not that of the whole. */
function asOwnLoad(row: Row, sweep: BenchResult): BenchResult {
  const value = `${row.quorum}`;
  const results = [{ ...row, value, conditions: pickConditions(row.conditions, (name) => !AMOUNTS.includes(name)) }];
  return { ...sweep, name: row.row, step: row.row, is_split: false, sweep: { parameter: 'quorum', values: [value] }, results };
}

/** Takes the loads that `asOwnLoad` has made of one load. Only the last one has what kvctl observed at the end. */
function withEndInLastPart(parts: readonly Load[]): Load[] {
  const earlier = parts.slice(0, -1).map((part) => ({ ...part, atLastAck: [], settled: [] }));
  const earlierWrites = reportedSuccesses(earlier.map(({ lastRow }) => lastRow));
  return [...earlier, ...parts.slice(-1).map((part) => ({ ...part, earlierWrites }))];
}

/** A pooled row counts the requests of all runs, as the CSV file does. A report shows those of one run. */
function perRun(row: Row & { readonly runs?: readonly Row[] }): Row {
  const runs = row.runs?.length ?? 1;
  const divided = <Counts extends Pick<Row, 'requests' | 'successes' | 'fails'>>(counts: Counts): Counts => {
    return { ...counts, requests: counts.requests / runs, successes: counts.successes / runs, fails: counts.fails / runs };
  };
  return {
    ...divided(row),
    dropped: row.dropped / runs,
    unreplicated: (row.unreplicated ?? 0) / runs,
    reads: row.reads && divided(row.reads),
  };
}
