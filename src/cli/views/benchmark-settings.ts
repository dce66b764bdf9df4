/** Reports a benchmark that has replaced the settings, for commands that show or change them. */

import { describeSuspended, findBenchmark } from '../../cluster/admin/backup-store.ts';
import { killedRunLeftovers } from '../../cluster/admin/settings-backup.ts';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import type { Context } from '../context.ts';

export async function warnOfKilledRun({ out }: Context, cluster: Cluster): Promise<void> {
  const left = await killedRunLeftovers(cluster);
  if (left !== null) out.warn(`${left.finding}: ${left.advice}`);
}

export function noteRunningBenchmark({ out }: Context, cluster: Cluster): void {
  const benchmark = findBenchmark(cluster);
  if (benchmark === null) return;
  out.note(`a benchmark (pid ${benchmark.pid}) sets its own values for now; your last ones apply when it ends`);
  if (benchmark.isSuspended) out.note(describeSuspended(benchmark));
}
