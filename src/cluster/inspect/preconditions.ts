/** Checks a cluster before it is changed: whether its nodes run here or not at all, and who leads. */

import { dirname } from 'node:path';
import { traitsOf } from '../../databases/traits.ts';
import { isThisMachine } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import type { ClusterState, NodeState } from '../state/cluster-state.ts';
import { holderOf } from '../state/lock.ts';
import { type ObservedNode, ON_OTHER_ENGINE } from '../state/observe.ts';
import { findLeader } from './leader.ts';

/**
 * Returns the state of each node. One that is not found here may still run on
 * another machine, so it counts as stopped only if no process has its data open. Otherwise throws `node_failed`, which
 * says where it runs; `elsewhere` is never returned.
 */
export async function observeForChange(state: ClusterState): Promise<ObservedNode[]> {
  const observed = await observeNodes(state);
  return observed.map((item) => {
    if (item.state !== 'stopped' && item.state !== 'elsewhere') return item;
    if (item.state === 'elsewhere' && isThisMachine(state.machine)) throw runsOnOtherEngine(state);
    // A database does not lock its data as kvctl's own nodes do.
    const isLockable = state.target === 'local' && item.node.data_dir !== null && !traitsOf(state.spec.store).hasGateway;
    const holder = isLockable ? holderOf(item.node.data_dir as string) : null;
    if (holder !== null || (item.state === 'elsewhere' && !isLockable)) throw runsElsewhere(state, item.node, holder);
    return { ...item, state: 'stopped' };
  });
}

function runsOnOtherEngine({ name }: ClusterState): KvctlError {
  return new KvctlError('node_failed', `cluster "${name}" ${ON_OTHER_ENGINE}`, { name });
}

function runsElsewhere({ name, machine }: ClusterState, { id, log }: NodeState, holder: number | null): KvctlError {
  const { host } = machine;
  const there =
    holder !== null
      ? `process ${holder} on ${host} has its data: run this command on ${host}`
      : `it was started on ${host}, and nothing here tells whether it has ended: ` +
        `run this command on ${host}; if that machine is gone, remove ${dirname(dirname(log))}`;
  const here = `process ${holder} has its data, and the state file does not know it: end that process`;
  const found = isThisMachine(machine) ? here : there;
  return new KvctlError('node_failed', `expected ${id} of cluster "${name}" to run here or not at all, but ${found}`, { node: id, host });
}

/**
 * Returns the status of the leader that now accepts writes, or null if there is none. Throws
 * `node_failed` if the nodes run on another machine.
 */
export async function openLeader(state: ClusterState, timeoutMs?: number): Promise<NodeStatus | null> {
  await observeForChange(state);
  const { leader } = await findLeader(state, { timeoutMs });
  return leader?.phase === 'open' ? leader : null;
}
