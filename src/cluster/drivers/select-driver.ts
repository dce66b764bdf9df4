/**
 * Chooses the driver for a cluster, and inspects its nodes. Drivers are loaded on demand, because each command inspects nodes and
 * should start quickly: for processes, the state file and the system are enough.
 */

import { requireFeature } from '../../io/host/features.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { ClusterSpec } from '../spec/spec.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import { type ObservedNode, observe } from '../state/observe.ts';
import type { Driver } from './driver.ts';

/** Throws `usage` if this system cannot run such a cluster. */
export function requireDriver({ target, store }: Pick<ClusterSpec, 'target' | 'store'>): void {
  const { engine, title } = traitsOf(store);
  if (engine !== null) requireFeature('databases', `a cluster of ${title}`);
  if (target === 'compose') requireFeature('compose', '--target compose', 'start the containers with `docker compose up`');
}

export async function driverOf(cluster: ClusterSpec | ClusterState): Promise<Driver> {
  const { target, store } = 'spec' in cluster ? cluster.spec : cluster;
  const { engine } = traitsOf(store);
  if (engine !== null && target === 'compose') {
    const { containerDriver } = await import('./database/container-driver.ts');
    return containerDriver(engine);
  }
  if (engine !== null) {
    const { engineDriver } = await import('./database/process-driver.ts');
    return engineDriver(engine);
  }
  if (target === 'compose') {
    const { composeDriver } = await import('./compose/driver.ts');
    return composeDriver;
  }
  const { localDriver } = await import('./process/driver.ts');
  return localDriver;
}

export async function observeNodes(state: ClusterState): Promise<ObservedNode[]> {
  return state.target === 'local' ? observe(state) : (await driverOf(state)).observe(state);
}
