/** Chooses the mode of `kvctl bench`, and rejects the options that it does not take. */

import { unreachedConcurrencyWarnings, WHY_NO_CONCURRENCY } from '../../bench/plan/load.ts';
import type { Context } from '../context.ts';
import { flagOf, usage } from '../options/parsers.ts';
import { programOf } from '../options/program.ts';
import { CLUSTER_MODE } from './cluster.ts';
import { DATABASE_MODE } from './database.ts';
import { DURABILITY_MODE } from './durability.ts';
import type { BenchMode } from './mode.ts';
import { type BenchOptions, givenOptions, loadOf } from './options.ts';
import { PROGRAM_MODE } from './program.ts';
import { RESTORE_MODE } from './restore.ts';

const MODES: readonly BenchMode[] = [CLUSTER_MODE, DURABILITY_MODE, DATABASE_MODE, PROGRAM_MODE, RESTORE_MODE];

/** Throws `usage`. */
export function chooseMode(context: Context, options: BenchOptions, directory: string | undefined): BenchMode {
  const mode = selectedMode(context, options, directory);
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
  const selectors = MODES.filter((other) => other.options.includes(rejected)).map((other) => other.selectedBy);
  throw usage(`${flag} requires ${selectors.join(' or ')}`);
}

function selectedMode(context: Context, options: BenchOptions, directory: string | undefined): BenchMode {
  if (programOf(context, options, directory) !== null) return PROGRAM_MODE;
  if (options.database !== undefined) return DATABASE_MODE;
  if (options.restore) return RESTORE_MODE;
  return options.durability ? DURABILITY_MODE : CLUSTER_MODE;
}
