/** The warnings of `exec` and `env` that an application may not reach the server that its developer expects. None contains a URL. */

import type { ClusterState } from '../../../cluster/state/cluster-state.ts';
import { traitsOf } from '../../../traits/traits.ts';
import { accessOf } from '../engines/access.ts';

export interface ApplicationRun {
  /** The program of `exec` with its arguments; empty for `env`. */
  readonly command: readonly string[];
  readonly isAdmin: boolean;
  /** True if the user has asked for this store in the same command, and so knows that it is no database. */
  readonly isStoreChosen: boolean;
}

export async function connectionWarnings(state: ClusterState, run: ApplicationRun): Promise<string[]> {
  const { store, followers } = state.spec;
  const { engine } = traitsOf(store);
  const access = accessOf(store);
  const warnings: string[] = [];

  if (engine === null && !run.isStoreChosen)
    warnings.push(
      "without --engine, the cluster runs kvctl's own store: DATABASE_URL is an http:// address, which no database client can use",
    );
  if (followers === 0) warnings.push('without followers, REPLICA_DATABASE_URL leads to the leader');
  if (access === null) return warnings;

  warnings.push(...(await access.warnings(run.command)));
  if (run.isAdmin && access.administratorRisk !== undefined)
    warnings.push(`the user is ${access.administrator}. ${access.administratorRisk}`);
  return warnings;
}
