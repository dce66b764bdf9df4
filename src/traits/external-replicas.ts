/** Replicas outside the cluster that count for its quorum. They are reported like a setting of the primary. */
import type { SettingDrift } from './setting-drift.ts';

export const EXTERNAL_REPLICAS = 'external_replicas';

export function isExternalReplica({ name }: Pick<SettingDrift, 'name'>): boolean {
  return name === EXTERNAL_REPLICAS;
}
