/**
 * Checks that this kvctl may change a cluster, before a command starts, stops or kills its nodes.
 *
 * The state directory may be shared between machines, and one machine may have several container engines. A node that this kvctl does not
 * find may therefore still run. To treat it as stopped could start a second process on its data, or delete data that are in use.
 */

import { dirname } from 'node:path';
import { isThisMachine } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import { traitsOf } from '../../traits/traits.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import type { ClusterState, NodeState } from '../state/cluster-state.ts';
import { findDataHolder } from '../state/lock.ts';
import { type ObservedNode, ON_OTHER_ENGINE } from '../state/observe.ts';

/** Returns each node as running, paused or stopped. Throws `node_failed` if a node may run where this kvctl cannot control it. */
export async function observeForChange(state: ClusterState): Promise<ObservedNode[]> {
  const observed = await observeNodes(state);
  return observed.map((item) => {
    if (item.state === 'running' || item.state === 'paused') return item;
    requireStopped(state, item);
    return { ...item, state: 'stopped' };
  });
}

/** Throws `node_failed` unless a node that was not found is certainly stopped. */
function requireStopped(cluster: ClusterState, { node, state }: ObservedNode): void {
  // `elsewhere` means that another machine or another container engine has started the node.
  const wasStartedElsewhere = state === 'elsewhere';
  if (wasStartedElsewhere && isThisMachine(cluster.machine)) throw otherEngineError(cluster);

  // A process of kvctl's own store locks its data directory, and every machine can test that lock. Containers and databases take none.
  const takesLock = cluster.target === 'local' && !traitsOf(cluster.spec.store).hasGateway;
  if (takesLock && node.data_dir !== null) {
    const holder = findDataHolder(node.data_dir);
    if (holder !== null) throw mayStillRunError(cluster, node, holder);
  } else if (wasStartedElsewhere) {
    throw mayStillRunError(cluster, node, null);
  }
}

function otherEngineError({ name }: ClusterState): KvctlError {
  return new KvctlError('node_failed', `cluster "${name}" ${ON_OTHER_ENGINE}`, { name });
}

/** @param holder the pid of the process that has locked the node's data; null if there is no lock to test */
function mayStillRunError({ name, machine }: ClusterState, { id, log }: NodeState, holder: number | null): KvctlError {
  const { host } = machine;
  let found: string;
  if (isThisMachine(machine)) {
    found = `process ${holder} has its data, and the state file does not know it: end that process`;
  } else if (holder !== null) {
    found = `process ${holder} on ${host} has its data: run this command on ${host}`;
  } else {
    const clusterDirectory = dirname(dirname(log));
    found =
      `it was started on ${host}, and nothing here tells whether it has ended: ` +
      `run this command on ${host}; if that machine is gone, remove ${clusterDirectory}`;
  }
  return new KvctlError('node_failed', `expected ${id} of cluster "${name}" to run here or not at all, but ${found}`, { node: id, host });
}
