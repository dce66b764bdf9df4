/** `kvctl bench --restore`: restores the quorum and the delays of a cluster after a run was killed. */
import { restoreAfterKilled } from '../../bench/testbeds/cluster/open-cluster.ts';
import { EXIT } from '../../lib/errors.ts';
import type { Context } from '../context.ts';
import { clusterOf } from '../target.ts';
import type { BenchMode } from './mode.ts';

export const RESTORE_MODE: BenchMode<null> = { selectedBy: '--restore', options: ['restore'], prepare: () => null, run: restoreSettings };

async function restoreSettings(context: Context): Promise<number> {
  const { out } = context;
  const failures = await restoreAfterKilled(await clusterOf(context));
  for (const failure of failures ?? []) out.warn(failure);
  const text = failures === null ? 'nothing to restore: no run on this cluster was killed' : 'restored the quorum and the delays';
  if (failures?.length) return EXIT.error;
  out.result({ table: () => text, json: { restored: failures !== null } });
  return EXIT.ok;
}
