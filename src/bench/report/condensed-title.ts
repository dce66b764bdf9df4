/** Words the title of a table for a page whose line of conditions already names what all loads of the run share. */
import { type Conditions, pickConditions, sharedConditions } from '../analysis/conditions.ts';
import { withLoads } from '../analysis/loads.ts';
import type { BenchResult, RunResult } from '../analysis/schemas/result-schema.ts';
import { AMOUNTS, titleWithConditions } from './captions.ts';
import { hasCurve } from './sweep.ts';
import type { TitledTable } from './tables/table.ts';

/** `sweeps` are those of the table. Its amount stays if it is that of each of several loads, as in `100 writes per quorum`. */
export function titles(
  run: RunResult,
  subject: string,
  conditions: Conditions,
  sweeps: readonly BenchResult[] = [],
): Pick<TitledTable, 'title' | 'shortTitle'> {
  const shared = sharedConditions(withLoads(run).loads.map(({ rows }) => rows[0]));
  const hasSeveralLoads = sweeps.length > 1 || sweeps.some(hasCurve);
  const own = pickConditions(conditions, (name) => conditions[name] !== shared[name] || (hasSeveralLoads && AMOUNTS.includes(name)));
  return { title: titleWithConditions(subject, conditions, sweeps), shortTitle: titleWithConditions(subject, own, sweeps) };
}
