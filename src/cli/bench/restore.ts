/** `kvctl bench --restore`: restores the quorum and the delays of a cluster after a run was killed. */
import { restoreAfterKilled } from '../../bench/testbeds/cluster/open-cluster.ts';
import { describeSuspended, findBenchmark, keepsBackupOfKilledRun } from '../../cluster/admin/backup-store.ts';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import { EXIT } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Context } from '../context.ts';
import { clusterOf } from '../target.ts';
import type { BenchMode } from './mode.ts';

export const RESTORE_MODE: BenchMode<null> = { selectedBy: '--restore', options: ['restore'], prepare: () => null, run: restoreSettings };

async function restoreSettings(context: Context): Promise<number> {
  const { out } = context;
  const cluster = await clusterOf(context);
  const failures = await restoreAfterKilled(cluster);
  for (const failure of failures ?? []) out.warn(failure);
  const text = failures === null ? whyNothingIsRestored(cluster) : 'restored the quorum and the delays';
  if (failures?.length) return EXIT.error;
  out.result({ table: () => text, json: { restored: failures !== null } });
  return EXIT.ok;
}

function whyNothingIsRestored(cluster: Cluster): string {
  const benchmark = findBenchmark(cluster);
  if (benchmark === null && !keepsBackupOfKilledRun(cluster)) {
    const finding = `nothing was restored, because kvctl keeps the settings of a killed run only for clusters of ${suggest('up', '')}`;
    return `${finding}: check and correct them with ${suggest('quorum')} and ${suggest('network')}`;
  }
  if (benchmark === null) return 'nothing to restore: no run on this cluster was killed';
  const finding = `nothing was restored, because a benchmark (pid ${benchmark.pid}) still uses this cluster`;
  if (!benchmark.isSuspended) return `${finding}: it restores the settings when it ends`;
  return `${finding}\n${describeSuspended(benchmark)} and repeat this command`;
}
