/** Prepares a running cluster, so that the keys of benchmarks do not accumulate, and no read finds the value of an earlier run. */
import { createAtLeader } from '../../../cluster/admin/at-leader.ts';
import type { Cluster } from '../../../cluster/inspect/cluster-ref.ts';
import { removeOwnKeys } from './benchmark-keys.ts';
import { letFollowersCatchUp } from './prepare-row.ts';
import { readRowSettings } from './row-settings.ts';
import type { StepContext } from './step-context.ts';

/** Returns when the followers that the leader reaches have the deletes. */
export async function removeEarlierKeys(context: StepContext, found: Cluster): Promise<void> {
  const { cluster, otherClients, progress, signal, warn } = context;
  const onKeys = (): void => progress({ phase: 'acting', text: 'removing the keys of the previous benchmark' });
  const { warnings } = await removeOwnKeys(found, createAtLeader(found), signal, onKeys);
  if (signal.aborted) return;
  for (const warning of warnings) warn(warning);
  await otherClients?.restartCount();
  await letFollowersCatchUp(context, await readRowSettings(cluster));
}
