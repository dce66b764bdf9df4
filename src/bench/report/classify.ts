/** Tells from a stored result which command made it. */

import type { RunResult } from '../analysis/schemas/result-schema.ts';

/** A comparison of engines is stored with the kind of a scenario, `run`, too. */
export function isScenario({ kind, compares_engines: comparesEngines }: RunResult): boolean {
  return kind === 'run' && !comparesEngines;
}
