/** `kvctl bench --restore`: restores the quorum and the delays after a run was killed, and removes the keys that any run has left. */
import { removeKeysOfEarlierRuns } from '../../bench/testbeds/cluster/benchmark-keys.ts';
import { type Benchmark, describeSuspended, findBenchmark, ownStateOf } from '../../cluster/admin/backup-store.ts';
import { restoreAfterKilled } from '../../cluster/admin/settings-lease.ts';
import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import { watchedOwner } from '../../cluster/lifecycle/watchdog.ts';
import { EXIT } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import type { Context } from '../context.ts';
import { clusterOf } from '../target.ts';
import type { BenchMode } from './mode.ts';

export const RESTORE_MODE: BenchMode<null> = { selectedBy: '--restore', options: ['restore'], prepare: () => null, run: restore };

async function restore(context: Context): Promise<number> {
  const { out } = context;
  const cluster = await clusterOf(context);
  const benchmark = findBenchmark(cluster);
  const owner = watchedOwner();
  if (owner !== null) {
    // The watchdog repeats this command after an error. It removes no keys, because a benchmark of another machine may be using them.
    const isPending = benchmark?.pid === owner.pid || ((await restoreAfterKilled(cluster)) ?? []).length > 0;
    return isPending ? EXIT.error : EXIT.ok;
  }
  if (benchmark !== null) {
    out.result({ table: () => describeRunning(benchmark), json: { restored: false } });
    return EXIT.ok;
  }
  const failures = await restoreAfterKilled(cluster);
  const { removed, hasFailed, warnings } = await removeKeysOfEarlierRuns(cluster);
  for (const warning of [...(failures ?? []), ...warnings]) out.warn(warning);
  // Scripts call this command as a precaution, also on a cluster that is down. So it fails only if a run was killed.
  if (failures !== null && (failures.length > 0 || hasFailed)) return EXIT.error;
  const lines = [failures === null ? whyNoSettingsAreRestored(cluster) : 'restored the quorum and the delays'];
  if (removed > 0) lines.push(`removed ${count(removed, 'key')} of earlier benchmarks`);
  out.result({ table: () => lines.join('\n'), json: { restored: failures !== null } });
  return EXIT.ok;
}

function whyNoSettingsAreRestored(cluster: Cluster): string {
  if (ownStateOf(cluster) !== null) return 'no settings to restore: no killed run has left any';
  const finding = `no settings were restored, because kvctl keeps those of a killed run only for clusters of ${suggest('up', '')}`;
  return `${finding}: check and correct them with ${suggest('quorum')} and ${suggest('network')}`;
}

function describeRunning(benchmark: Benchmark): string {
  const finding = `nothing was changed, because a benchmark (pid ${benchmark.pid}) still uses this cluster`;
  if (!benchmark.isSuspended) return `${finding}: repeat this command when it has ended`;
  return `${finding}\n${describeSuspended(benchmark)} and repeat this command`;
}
