/**
 * Decides which failures the planned list of metrics has. Each gets a column, and a chart for each swept parameter.
 *
 * A failure is shown if the plan can cause it, because 0 is then a result, and otherwise only if it occurred. This is the only way in which
 * measured values change the layout.
 */
import { hasLost } from '../../analysis/loads.ts';
import { mayHaveStaleReads } from '../../analysis/rows/row-values.ts';
import type { Row } from '../../analysis/schemas/result-schema.ts';
import { traitsOfStep } from '../../analysis/step-kinds.ts';
import type { LabelledLoad } from './labels.ts';

export interface Exposure {
  readonly failed: boolean;
  readonly lost: boolean;
  readonly outage: boolean;
  readonly failedReads: boolean;
  readonly stale: boolean;
  readonly lag: boolean;
}

export function exposureOf(shown: readonly LabelledLoad[]): Exposure {
  const loads = shown.flatMap((load) => load.runs ?? load);
  const rows = loads.flatMap((load) => load.rows);
  const writing = loads.filter(hasWrites);
  const stale = rows.some(mayHaveStaleReads);
  return {
    failed: writing.some(runsUnderFault) || rows.some(({ fails }) => fails > 0),
    lost: writing.some((load) => mayChangeLeader(load) || load.after.some((step) => traitsOfStep(step).mayLoseWrites) || hasLost(load)),
    outage: writing.some(({ hasFault, timeline }) => hasFault || Boolean(timeline?.outages.length)),
    failedReads: loads.filter(hasReads).some(runsUnderFault) || rows.some(({ reads }) => Boolean(reads?.fails)),
    stale,
    lag: stale || writing.some(({ hasFault, conditions }) => hasFault || conditions.faults != null),
  };
}

export function hasWrites({ rows }: LabelledLoad): boolean {
  return rows.some((row) => readShareOf(row) < 1);
}

export function hasReads({ rows }: LabelledLoad): boolean {
  return rows.some((row) => readShareOf(row) > 0 || row.conditions.read_after != null);
}

function readShareOf({ conditions }: Row): number {
  return Number(conditions.read_share ?? 0);
}

function runsUnderFault({ hasFault, conditions: { down, faults, loss } }: LabelledLoad): boolean {
  return hasFault || (down ?? faults ?? loss) != null;
}

function mayChangeLeader({ has_new_leader: hasNewLeader, hasFault, conditions }: LabelledLoad): boolean {
  return hasNewLeader || (hasFault && conditions.failover != null);
}
