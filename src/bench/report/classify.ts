/** Tells from a stored result which command made it, so that report.ts can choose the kind of report. */

import type { ChaosResult, DatabaseResult, DurabilityResult, LabResult, RunResult } from '../analysis/schemas/result-schema.ts';

export type ClassifiedRun =
  /** `run`, or `bench` on one or several clusters that kvctl controls. */
  | { readonly kind: 'cluster' }
  | { readonly kind: 'chaos'; readonly chaos: ChaosResult }
  | { readonly kind: 'durability'; readonly durability: DurabilityResult }
  | { readonly kind: 'database'; readonly database: DatabaseResult }
  | { readonly kind: 'program'; readonly lab: LabResult };

export function classify({ chaos, durability, database, lab }: RunResult): ClassifiedRun {
  if (chaos !== null) return { kind: 'chaos', chaos };
  if (durability !== null) return { kind: 'durability', durability };
  if (database !== undefined) return { kind: 'database', database };
  // `lab` is the stored name for the data about a user's own program.
  if (lab !== undefined) return { kind: 'program', lab };
  return { kind: 'cluster' };
}

/** A comparison of engines is stored with the kind of a scenario, `run`, too. */
export function isScenario({ kind, compares_engines: comparesEngines }: RunResult): boolean {
  return kind === 'run' && !comparesEngines;
}
