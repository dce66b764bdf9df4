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
import type { Engines } from './engines.ts';

/** Throws `usage` if this system cannot run such a cluster. */
export function requireDriver({ target, store }: Pick<ClusterSpec, 'target' | 'store'>): void {
  const { engine, title } = traitsOf(store);
  if (engine !== null) requireFeature('databases', `a cluster of ${title}`);
  if (target === 'compose') requireFeature('compose', '--target compose', 'start the containers with `docker compose up`');
}

export function driverOf(cluster: ClusterSpec | ClusterState, engines: Engines): Promise<Driver> {
  const { target, store } = 'spec' in cluster ? cluster.spec : cluster;
  const { engine } = traitsOf(store);
  return engine === null ? ownDriverOf(target) : engines.driver(engine, target);
}

/** Returns the part of a cluster's driver that is the same for every store. */
export function viewOf({ target }: ClusterState): Promise<Pick<Driver, 'observe' | 'logs' | 'storeNetwork'>> {
  return ownDriverOf(target);
}

async function ownDriverOf(target: ClusterSpec['target']): Promise<Driver> {
  return target === 'compose' ? (await import('./compose/driver.ts')).composeDriver : (await import('./process/driver.ts')).localDriver;
}

export async function observeNodes(state: ClusterState): Promise<ObservedNode[]> {
  return state.target === 'local' ? observe(state) : (await viewOf(state)).observe(state);
}
