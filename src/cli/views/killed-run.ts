/** Reports a run that was killed and has left its settings, for commands that show them. */
import { killedRunLeftovers } from '../../cluster/admin/settings-backup.ts';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import type { Context } from '../context.ts';

export async function warnOfKilledRun({ out }: Context, cluster: Cluster): Promise<void> {
  const left = await killedRunLeftovers(cluster);
  if (left !== null) out.warn(`${left.finding}: ${left.advice}`);
}
