/** Replicas outside the cluster that count for its quorum. They are reported like a setting of the primary. */
import type { SettingDrift } from './setting-drift.ts';

const EXTERNAL_REPLICAS = 'external_replicas';

/** @param restore the statement that detaches such a replica, on that replica */
export function externalReplicas(count: number, restore: string): SettingDrift[] {
  return count <= 0 ? [] : [{ name: EXTERNAL_REPLICAS, value: `${count}`, expected: '0', missingCopies: count, restore }];
}

export function isExternalReplica({ name }: Pick<SettingDrift, 'name'>): boolean {
  return name === EXTERNAL_REPLICAS;
}
