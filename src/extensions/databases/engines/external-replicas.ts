/** Reports the replicas outside the cluster that count for its quorum, like a setting of the primary. */

import { EXTERNAL_REPLICAS } from '../../../traits/external-replicas.ts';
import type { SettingDrift } from '../../../traits/setting-drift.ts';

/** @param restore the statement that detaches such a replica, on that replica */
export function externalReplicas(count: number, restore: string): SettingDrift[] {
  return count <= 0 ? [] : [{ name: EXTERNAL_REPLICAS, value: `${count}`, expected: '0', missingCopies: count, restore }];
}
