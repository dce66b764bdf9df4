/**
 * Up to format 6, the count of a load's own lost writes began as an exact 0. It stayed so in a run that ended before kvctl had read the
 * leader that a later step promotes, and becomes a lower bound here. A load of format 6 can have `last_write_ms`, which it keeps.
 */

import { z } from 'zod';
import { hasEffect } from '../../../cluster/model/action.ts';
import type { Conditions } from '../../analysis/conditions.ts';
import { type Row, type RunResult, runSchema } from '../../analysis/schemas/result-schema.ts';
import { traitsOfStep } from '../../analysis/step-kinds.ts';

export const FORMAT_6 = 6;

/** No load could read its own writes. */
const IMPLIED: Conditions = { used_keys: null, read_after: null, min_version: 'false' };

const rowsSchema = z.array(z.object({ load: z.object({ last_write_ms: z.number().optional() }) }));
export const format6Schema = z.intersection(runSchema, z.object({ sweeps: z.array(z.object({ results: rowsSchema })) }));

export function migrateFormat6(result: RunResult): RunResult {
  const migrated = (stored: Row): Row => {
    const row = { ...stored, conditions: { ...stored.conditions, ...IMPLIED } };
    const { lost_writes: losses } = row;
    if (losses === undefined || result.lost_writes !== undefined || !awaitsPromotion(row, result)) return row;
    return { ...row, lost_writes: { ...losses, own: { ...losses.own, is_exact: false } } };
  };
  return { ...result, sweeps: result.sweeps.map((sweep) => ({ ...sweep, results: sweep.results.map(migrated) })) };
}

/** Returns true if a promotion follows the load, and the run has ended before the next step that writes. */
function awaitsPromotion({ load }: Row, { steps }: RunResult): boolean {
  const later = steps.slice(steps.findIndex(({ step }) => step === load.name) + 1);
  const next = later.find((step) => traitsOfStep(step).writes !== 'none');
  const between = next === undefined ? later : later.slice(0, later.indexOf(next));
  return (next?.status ?? 'skipped') === 'skipped' && between.some((step) => hasEffect(step, 'promotes'));
}
