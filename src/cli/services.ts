/** What an extension provides to the commands of the core while they run. A command finds it in `context.extensions`. */

import type { RunKind } from '../bench/report/kinds/run-kind.ts';
import type { AddedChecks } from '../cluster/doctor.ts';
import { type Engines, NO_ENGINES } from '../cluster/drivers/engines.ts';

export interface Services {
  /** Runs further checks for `kvctl doctor`. */
  readonly doctorChecks?: AddedChecks;
  /** Loads the kind of the runs that the extension makes. */
  readonly runKind?: () => Promise<RunKind>;
  /** Runs the clusters whose store is a database. */
  readonly engines?: Engines;
}

export function enginesOf(extensions: readonly Services[]): Engines {
  return extensions.find(({ engines }) => engines !== undefined)?.engines ?? NO_ENGINES;
}

export function loadRunKinds(extensions: readonly Services[]): Promise<RunKind[]> {
  return Promise.all(extensions.flatMap(({ runKind }) => runKind?.() ?? []));
}
