/** Chooses the mode of `kvctl bench`, and rejects the options that it does not take. */

import { unreachedConcurrencyWarnings, WHY_NO_CONCURRENCY } from '../../bench/plan/load.ts';
import type { Context } from '../context.ts';
import { flagOf, usage } from '../options/parsers.ts';
import { CLUSTER_MODE } from './cluster.ts';
import { DURABILITY_MODE } from './durability.ts';
import type { AddedMode, BenchMode } from './mode.ts';
import { type BenchOptions, givenOptions, loadOf } from './options.ts';
import { RESTORE_MODE } from './restore.ts';

/** Of the `added` modes that the command line selects, the first one is chosen. Throws `usage`. */
export function chooseMode(context: Context, options: BenchOptions, directory: string | undefined, added: readonly AddedMode[]): BenchMode {
  const mode: BenchMode = added.find((each) => each.isSelected(context, options, directory)) ?? modeOfCore(options);
  const rejected = givenOptions(options).find((name) => !mode.options.includes(name));
  if (rejected === undefined) {
    // The parser fills in the other defaults, so only this one is known to be typed.
    if (options.concurrency !== undefined && !mode.options.includes('concurrency'))
      context.out.warn(`--concurrency is ignored with ${mode.selectedBy}`);
    else if (options.concurrency !== undefined && options.rate !== undefined)
      context.out.warn(`--concurrency does not limit a load with --rate, ${WHY_NO_CONCURRENCY}`);
    else if (options.concurrency !== undefined)
      for (const warning of unreachedConcurrencyWarnings(loadOf(options), '--concurrency')) context.out.warn(warning);
    return mode;
  }
  // `failOn` also has the limits of --expect.
  const flag = (rejected === 'failOn' ? options.failOn[0]?.option : undefined) ?? flagOf(rejected);
  const needsVersions = rejected === 'readFrom' || rejected === 'readQuorum';
  const reason = needsVersions ? ', because only the reads of a load on a cluster of kvctl have versions to compare' : '';
  if (mode !== CLUSTER_MODE) throw usage(`${flag} cannot be used with ${mode.selectedBy}${reason}`);
  const modes = [CLUSTER_MODE, DURABILITY_MODE, ...added, RESTORE_MODE];
  const selectors = modes.filter((other) => other.options.includes(rejected)).map((other) => other.selectedBy);
  throw usage(`${flag} requires ${selectors.join(' or ')}`);
}

function modeOfCore(options: BenchOptions): BenchMode {
  if (options.restore) return RESTORE_MODE;
  return options.durability ? DURABILITY_MODE : CLUSTER_MODE;
}
