/**
 * Infers the conditions of a row for a run of format 3 that lacks them. Such a run has a workload and a cluster only for the first row
 * of a sweep. A condition that does not follow from the files is `undefined`, which means unknown. `null` means none, as for a row without
 * packet loss.
 */

import { exactPercent } from '../../../lib/units.ts';
import type { Conditions } from '../../analysis/conditions.ts';
import {
  clusterConditions,
  delayCondition,
  foundConditions,
  injectedFaults,
  workloadConditions,
} from '../../analysis/rows/row-conditions.ts';
import type { BenchResult, Row, RunEvent, RunResult } from '../../analysis/schemas/result-schema.ts';

type OlderRow = Pick<Row, 'quorum' | 'delay' | 'value' | 'began_ms'>;
type OlderSweep = Pick<BenchResult, 'sweep' | 'workload' | 'cluster' | 'seed'> & {
  readonly results: readonly { readonly delay: string }[];
};
type OlderRun = Pick<RunResult, 'target' | 'marks' | 'cluster_settings' | 'lab' | 'database'>;

export function inferConditions(row: OlderRow, sweep: OlderSweep, run: OlderRun): Conditions {
  const { parameter } = sweep.sweep;
  // The recorded workload is that of the first row. If the sweep varies one of its fields, `row.value` is the value for this row.
  const workload = parameter in sweep.workload ? { ...sweep.workload, [parameter]: Number(row.value) } : sweep.workload;
  const state = inferState(row, sweep, run);
  const conditions = {
    ...workloadConditions(workload),
    ...clusterConditions(sweep.cluster),
    ...state,
    quorum: `${row.quorum}`,
    seed: `${sweep.seed}`,
  };
  if (parameter === 'followers') conditions.followers = row.value;
  // The condition `store` has details that only the first row recorded, such as the version of a database.
  if (parameter === 'store' && row.value !== sweep.cluster.store) conditions.store = undefined;
  // A row recorded only the delays of the followers that the leader reached. So if a node was down, its delay is unknown.
  const wereAllReached = state.down === null && state.faults === null;
  // The sweep has the delay of its first row, so a row with another delay needs its own. On a cluster that was already running, a run
  // varies only the quorum, so all rows have the delay of the sweep, even if a row has recorded it for fewer followers.
  const hasOtherDelay = run.target !== 'running' && row.delay !== sweep.results[0]?.delay;
  if (hasOtherDelay) conditions.delay = wereAllReached ? delayCondition(row.delay) : undefined;
  // kvctl sets no delays for an existing database, and those of a user's program (`lab`) may be unknown.
  if (run.database !== undefined || run.lab?.has_known_delays === false) conditions.delay = undefined;
  return conditions;
}

/**
 * Returns the conditions that can change during a run: the nodes that were down, other faults, and the packet loss. `lab` is present for a
 * user's own program, and `cluster_settings` are those that the run found on a running cluster. For a running cluster without them, all is
 * unknown.
 */
function inferState(row: OlderRow, sweep: OlderSweep, { target, marks: events, cluster_settings: found, lab }: OlderRun): Conditions {
  if (lab !== undefined) return { program: lab.name };
  if (found !== undefined) return foundConditions(found);
  if (target === 'running') return {};
  return { ...injectedFaults(events, row.began_ms), loss: inferLoss(row, sweep, events) };
}

/**
 * Returns the packet loss. A sweep recorded only the greatest loss of any follower in its first row. So the loss is unknown if it changed
 * during a split load, whose parameter is `from`, or if a step set it for single nodes, as in "loss of n2".
 */
function inferLoss({ value }: OlderRow, { sweep: { parameter }, cluster }: OlderSweep, events: readonly RunEvent[]): Conditions['loss'] {
  const changes = events.filter(({ kind, text }) => kind === 'network' && text.includes('loss'));
  if (parameter === 'from' && changes.length > 0) return undefined;
  const loss = parameter === 'loss' ? Number(value) : cluster.loss;
  if (loss === 0) return null;
  const mayDifferByNode = changes.some(({ text }) => text.includes(' of '));
  return mayDifferByNode || Number.isNaN(loss) ? undefined : exactPercent(loss);
}
