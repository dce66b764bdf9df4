/** Computes the `answer` of each sweep of the quorum from its requests: what each quorum costs and protects (quorum-tradeoffs.ts). */

import { latencyOf, measured, type Sample, sequenceOf } from '../../../store/client/sample.ts';
import { isDisturbed } from '../loads.ts';
import type { BenchResult, ObservedServer, QuorumTradeoffs, Row, RunResult } from '../schemas/result-schema.ts';
import { existingAdvice, type Placement } from './advice.ts';
import { computeTradeoffs, type MeasuredCost } from './quorum-tradeoffs.ts';
import { followerIds, observedSlowFollower } from './slow-follower.ts';

type SamplesByRow = ReadonlyMap<string, readonly Sample[]>;

/** Returns the result with an answer in each sweep of the quorum. A stored answer is kept, because its requests may be gone. */
export function addTradeoffs(result: RunResult, samples: SamplesByRow): RunResult {
  // The rules of the user's own program are not known, so there is no advice for it.
  if (result.lab !== undefined) return result;
  return { ...result, sweeps: result.sweeps.map((sweep) => addSweepTradeoffs(sweep, samples, result.database)) };
}

export function addSweepTradeoffs(sweep: BenchResult, samples: SamplesByRow, database?: ObservedServer): BenchResult {
  if (sweep.answer !== undefined || sweep.sweep.parameter !== 'quorum') return sweep;
  const ids = followerIds(sweep.cluster);
  const costs = sweep.results.map((row) => ({
    ...measuredCost(row, samples.get(row.row) ?? []),
    waitsFor: observedSlowFollower(row, ids),
  }));
  const { store, followers } = sweep.cluster;
  const source = database !== undefined && database.forecast.length > 0 ? 'forecast' : 'measured';
  const answer = computeTradeoffs({ source, store, followers, placement: placementOf(sweep, database), costs });
  if (answer === null) return sweep;
  // If the topology of an existing database is known, the advice on its settings already gives the number of replicas that may be down.
  return { ...sweep, answer: database?.topology === undefined ? withObservedOutages(answer, sweep) : answer };
}

export function placementOf(sweep: BenchResult, database: ObservedServer | undefined): Placement {
  return database === undefined ? sweep.cluster : { ...sweep.cluster, existing: existingAdvice(database, sweep) };
}

/** Lowers the number of followers that may be down (`may_be_away`) if some followers were already unreachable during a row. */
function withObservedOutages(answer: QuorumTradeoffs, { results }: BenchResult): QuorumTradeoffs {
  const quorums = answer.quorums.map((each) => {
    const row = results.find(({ quorum }) => quorum === each.quorum);
    return row === undefined ? each : { ...each, may_be_away: Math.min(each.may_be_away, row.may_be_away) };
  });
  return { ...answer, quorums };
}

function measuredCost({ quorum, verdict, load, row_locks_ms: locksMs = 0 }: Row, samples: readonly Sample[]): MeasuredCost {
  const writes = inOrderOfDraws(measured(samples, 'put'));
  return {
    quorum,
    latencies: Array.from(writes, (write) => (write?.ok ? latencyOf(write) : null)),
    // Waiting for a row lock does not count as a cost of the machine: it grows with the delays (stats/row-locks.ts).
    waits: Array.from(writes, (write) => (write?.ok && write.floorMs !== null ? write.floorMs + locksMs : null)),
    isUnreliable: verdict !== 'ok',
    isDisturbed: isDisturbed(load),
  };
}

/**
 * Returns the writes in the order in which the leader drew their random delays, so that write i has the same delays at every quorum. That
 * is the order of the versions. A failed write has no version, so if any failed, the order in which they were due is used instead.
 */
function inOrderOfDraws(writes: readonly Sample[]): readonly (Sample | undefined)[] {
  if (writes.every(({ version }) => version !== null)) return writes.toSorted((a, b) => sequenceOf(a) - sequenceOf(b));
  // The array has a hole wherever a request was not a measured write, which is why the callers use `Array.from`.
  const byIndex: Sample[] = [];
  for (const write of writes) byIndex[write.index] = write;
  return byIndex;
}
