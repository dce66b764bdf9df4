/** Format 4 is the shape of format 5, without the fields for features that it lacked. Its rows ran as if these had their defaults. */
import type { Conditions } from '../../analysis/conditions.ts';
import type { RunResult } from '../../analysis/schemas/result-schema.ts';

export const FORMAT_4 = 4;

const IMPLIED: Conditions = { after: null, read_quorum: '1' };

export function migrateFormat4(result: RunResult): RunResult {
  const sweeps = result.sweeps.map((sweep) => ({
    ...sweep,
    results: sweep.results.map((row) => ({ ...row, conditions: { ...row.conditions, ...IMPLIED } })),
  }));
  return { ...result, sweeps };
}
