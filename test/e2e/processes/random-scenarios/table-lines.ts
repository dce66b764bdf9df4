/** The lines of a scenario's first table. It shares no code with kvctl. */

import { hasPhases } from './check-tables.ts';
import type { RawLoad, RawRun } from './raw-run.ts';

/** The first table has no lines for the phases of a sweep. */
export function showsPhases(load: RawLoad, run: RawRun): boolean {
  return hasPhases(load) && run.loads.filter(({ sweep }) => sweep === load.sweep).length === 1;
}
