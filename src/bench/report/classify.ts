/** Tells from a stored result which command made it, so that report.ts can choose the kind of report. */

import type { ChaosResult, DatabaseResult, DurabilityResult, LabResult, RunResult } from '../analysis/schemas/result-schema.ts';

export type ClassifiedRun =
  | { readonly kind: 'bench' | 'scenario' }
  /** `bench` with several engines. `names` includes those that the run did not reach. */
  | { readonly kind: 'engines'; readonly names: readonly string[] }
  | { readonly kind: 'chaos'; readonly chaos: ChaosResult }
  | { readonly kind: 'durability'; readonly durability: DurabilityResult }
  | { readonly kind: 'database'; readonly database: DatabaseResult }
  | { readonly kind: 'program'; readonly lab: LabResult };

export function classify({ kind, compares_engines, sweeps, chaos, durability, database, lab }: RunResult): ClassifiedRun {
  if (chaos !== null) return { kind: 'chaos', chaos };
  if (durability !== null) return { kind: 'durability', durability };
  if (database !== undefined) return { kind: 'database', database };
  // `lab` is the stored name for the data about a user's own program.
  if (lab !== undefined) return { kind: 'program', lab };
  if (kind === 'bench') return { kind: 'bench' };
  // The remaining runs have the stored kind `run`. A comparison of engines has one sweep for each engine, with that engine's name.
  return compares_engines ? { kind: 'engines', names: sweeps.map(({ name }) => name) } : { kind: 'scenario' };
}
