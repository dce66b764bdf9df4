/** Checks a cluster before it is changed: whether its nodes run here or not at all, and who leads. */

import { dirname } from 'node:path';
import { traitsOf } from '../../databases/traits.ts';
import { isThisMachine } from '../../io/process.ts';
import { type PollOptions, pollFor } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { majorityOf } from '../../lib/majority.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { holderOf } from '../state/lock.ts';
import type { ClusterState, NodeState, ObservedNode } from '../state/state-file.ts';
import { failoverMsOf } from './cluster-ref.ts';
import { explainMissingFailover } from './find-leader.ts';
import { lookForLeader } from './resolve-nodes.ts';

/**
 * Returns the state of each node. One that is not found here may still run on
 * another machine, so it counts as stopped only if no process has its data open. Otherwise throws `node_failed`, which
 * says where it runs; `elsewhere` is never returned.
 */
export async function observeForChange(state: ClusterState): Promise<ObservedNode[]> {
  const observed = await observeNodes(state);
  return observed.map((item) => {
    if (item.state !== 'stopped' && item.state !== 'elsewhere') return item;
    // A database does not lock its data as kvctl's own nodes do.
    const isLockable = state.target === 'local' && item.node.data_dir !== null && !traitsOf(state.spec.store).hasGateway;
    const holder = isLockable ? holderOf(item.node.data_dir as string) : null;
    if (holder !== null || (item.state === 'elsewhere' && !isLockable)) throw runsElsewhere(state, item.node, holder);
    return { ...item, state: 'stopped' };
  });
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
export async function openLeader(state: ClusterState): Promise<NodeStatus | null> {
  await observeForChange(state);
  const { leader } = await lookForLeader(state);
  return leader?.phase === 'open' ? leader : null;
}

/** Returns why a node that tries to lead will not without an operator; null if it may, or if other nodes may take over. */
export function whyStuck(candidate: NodeStatus, answers: readonly NodeStatus[]): string | null {
  const { node, phase, members, failover } = candidate;
  if (phase !== 'looking' || candidate.is_blank) return null;
  const lost = answers.filter((answer) => answer.is_blank || answer.is_outdated).map((answer) => answer.node);
  if (members.length - lost.length < majorityOf(members.length)) return `${lost.sort().join(', ')} lost stored writes`;
  return candidate.is_outdated && !failover ? `${node} lost stored writes` : null;
}

/** The same as `openLeader`, but waits for a node that is about to lead. Returns null as soon as there is none, or when the time is over. */
export async function nextOpenLeader(state: ClusterState, pollOptions: PollOptions): Promise<NodeStatus | null> {
  const look = async () => {
    const running = (await observeForChange(state)).flatMap(({ node, state: condition }) => (condition === 'running' ? [node.id] : []));
    const { leader, answers } = await lookForLeader(state);
    // Without a majority, a node that is about to lead waits for the others.
    const areEnough = running.length >= majorityOf(state.nodes.length);
    const isStarting = answers.length < running.length;
    const isOpening = leader !== null && whyStuck(leader, answers) === null;
    const canTakeOver = failoverMsOf(state) > 0 && explainMissingFailover(answers, running) === null;
    return { open: leader?.phase === 'open' ? leader : null, isExpected: isStarting || (areEnough && (isOpening || canTakeOver)) };
  };
  const last = await pollFor(look, ({ open, isExpected }) => open !== null || !isExpected, pollOptions);
  return last.open;
}
