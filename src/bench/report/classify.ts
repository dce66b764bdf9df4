/** Determines the kind of a run. All kinds are stored in one record with optional parts, and only this file tells them apart. */
import { traitsOf } from '../../databases/traits.ts';
import { STORES } from '../../store/api/store.ts';
import type { ChaosResult, DatabaseResult, DurabilityResult, LabResult, RunResult } from '../measure/result-schema.ts';

export type ClassifiedRun =
  | { readonly kind: 'bench' | 'scenario' }
  /** `bench` with several engines. `names` includes those that the run did not reach. */
  | { readonly kind: 'engines'; readonly names: readonly string[] }
  | { readonly kind: 'chaos'; readonly chaos: ChaosResult }
  | { readonly kind: 'durability'; readonly durability: DurabilityResult }
  | { readonly kind: 'database'; readonly database: DatabaseResult }
  | { readonly kind: 'program'; readonly lab: LabResult };

/** The names of the sweeps of `bench` with several engines, which is stored as a scenario. */
const ENGINE_NAMES: ReadonlySet<string> = new Set(STORES.map((store) => traitsOf(store).title));

export function classify({ kind, sweeps, chaos, durability, database, lab }: RunResult): ClassifiedRun {
  if (chaos !== null) return { kind: 'chaos', chaos };
  if (durability !== null) return { kind: 'durability', durability };
  if (database !== undefined) return { kind: 'database', database };
  if (lab !== undefined) return { kind: 'program', lab };
  if (kind === 'bench') return { kind: 'bench' };
  const names = sweeps.map(({ name }) => name);
  return names.length > 1 && names.every((name) => ENGINE_NAMES.has(name)) ? { kind: 'engines', names } : { kind: 'scenario' };
}
