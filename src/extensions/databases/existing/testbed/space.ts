/** Estimates whether the writes of `bench --database` fit into the free space of the server. */

import type { LoadOptions } from '../../../../bench/plan/load.ts';
import type { FoundDatabase } from '../existing.ts';
import type { DatabasePlan } from './plan.ts';

/** The largest fraction of the free space that a run may use. */
export const MAX_SPACE = 0.1;
/** What a key and its metadata take at most, in bytes, and how much more than its own size the server needs for a value. */
const KEY_BYTES = 200;
const VALUE_FACTOR = 2;

/** Returns why the writes of the plan would take too much of the server's free space; null if they would not. */
export function spaceProblem({ space }: Pick<FoundDatabase, 'space'>, { steps, initialWarmUp }: DatabasePlan): string | null {
  if (space === null) return null;
  let bytes = 0;
  for (const { load } of steps) {
    bytes += storedValuesOf(load, initialWarmUp, space.keepsHistory) * (VALUE_FACTOR * load.valueBytes + KEY_BYTES);
  }
  if (bytes <= MAX_SPACE * space.freeBytes) return null;
  const [needed, free] = [bytes, space.freeBytes].map((size) => `${(size / 2 ** 20).toFixed(1)} MiB`);
  return (
    `the writes of this run take up to ${needed}, which is more than a tenth of the free space of the server (${free}): ` +
    'write less with --writes or --value-bytes'
  );
}

/** Returns how many values a load leaves on the server. With a history, that is one per write, and otherwise one per key. */
function storedValuesOf(load: LoadOptions, initialWarmUp: number, keepsHistory: boolean): number {
  const measuredWrites = load.writes ?? ((load.rate ?? 0) * (load.durationMs ?? 0)) / 1_000;
  // A closed loop that ends by time has neither `writes` nor `rate`. It may write every key, but its history cannot be estimated.
  const isCountUnknown = measuredWrites === 0;
  if (isCountUnknown) return keepsHistory ? 0 : load.keys;
  const allWrites = measuredWrites + initialWarmUp + load.warmup;
  return keepsHistory ? allWrites : Math.min(load.keys, allWrites);
}
