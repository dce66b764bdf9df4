/** Reports a benchmark that has replaced the settings, for commands that show them. */

import { describeSuspended, findBenchmark } from '../../cluster/admin/backup-store.ts';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import type { Context } from '../context.ts';

export function noteRunningBenchmark({ out }: Context, cluster: Cluster): void {
  const benchmark = findBenchmark(cluster);
  if (benchmark === null) return;
  out.note(`a benchmark (pid ${benchmark.pid}) sets its own values for now, and restores yours when it ends`);
  if (benchmark.isSuspended) out.note(describeSuspended(benchmark));
}
