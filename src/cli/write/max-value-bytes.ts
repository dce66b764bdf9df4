import type { Cluster } from '../../cluster/inspect/cluster-ref.ts';
import { NUMBER_SETTINGS } from '../../store/api/settings.ts';

/** Returns the size of the largest value that the cluster may accept. A remote cluster may have the highest setting. */
export function maxValueBytesOf(cluster: Cluster): number {
  const { default: usual, max } = NUMBER_SETTINGS.MAX_VALUE_BYTES;
  return cluster.target === 'remote' ? max : Number(cluster.spec.settings['MAX_VALUE_BYTES'] ?? usual);
}
