/**
 * Decides whether nodes may lose their data: a majority must keep its data, and the nodes must be able to get theirs again.
 *
 * Only what is true now counts. What the leader last heard of a node says nothing once that node is down or was started again.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { traitsOf } from '../../databases/traits.ts';
import { majorityOf } from '../../lib/majority.ts';
import { formatPlans } from '../../lib/next-step-text.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { HardStateFile } from '../../store/node/store/hard-state.ts';
import { DATA_FILE } from '../../store/node/store/sqlite-format.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import type { ObservedNode } from '../state/observe.ts';
import { plansForLeader } from './advice.ts';
import { commandsFor, responseTimeoutOf } from './cluster-ref.ts';
import { askNodes } from './leader-rules.ts';
import { openLeader } from './preconditions.ts';

interface Others {
  /** The nodes that keep their data. */
  readonly holders: readonly string[];
  /** The nodes that do not answer. */
  readonly silent: readonly string[];
}

export interface Risk {
  /** What is missing, and how to get it. It follows the word "expected". */
  readonly expected: string;
  /** What happens without it. It follows the words "--force continues, and". */
  readonly loss: string;
}

/** Returns null if a leader can fill the nodes again, and a majority keeps its data meanwhile. */
export async function dataLossRisk(
  state: ClusterState,
  ids: readonly string[],
  timeoutMs = responseTimeoutOf(state),
): Promise<Risk | null> {
  const risk = (expected: string, loss = `loses writes that only ${ids.join(', ')} had`): Risk => ({ expected, loss });
  const leader = await openLeader(state, timeoutMs);
  if (leader === null) {
    const advice = formatPlans(await plansForLeader(state), commandsFor(state));
    return risk(`a leader that fills ${ids.join(', ')} again, but there is no leader: ${advice}`);
  }
  if (ids.includes(leader.node)) {
    return risk(
      `followers, but ${leader.node} leads: make another node lead first, with ${suggest('promote NODE', nameOption(state.name))}`,
    );
  }
  const { holders, silent } = await lookAtOthers(state, ids, leader, timeoutMs);
  const majority = majorityOf(state.nodes.length);
  // With a single follower there is never a majority, and no other way to fill it.
  if (holders.length < majority && state.nodes.length > 2) {
    return risk(
      `${majority} of ${state.nodes.length} nodes to keep their data, but only ${holders.join(', ')} would: ` +
        'name fewer, or let the others be filled first',
    );
  }
  const answering = holders.filter((id) => !silent.includes(id));
  if (silent.length === 0 || answering.length >= majorityOf(state.nodes.length - 1)) return null;
  const restart = (nodes: readonly string[]) => commandLine(`restart ${nodes.join(',')}`, nameOption(state.name));
  const [names, all] = [silent.join(', '), state.nodes.map(({ id }) => id).filter((id) => ids.includes(id) || silent.includes(id))];
  const damaged = `if the data of ${names} are damaged, too, fill all of them again with \`${restart(all)} --purge --force\``;
  return risk(
    `${names} to run, because ${ids.join(', ')} could not be filled again before: use \`${restart(silent)}\`; ${damaged}`,
    `writes may fail without ${names}`,
  );
}

async function lookAtOthers(state: ClusterState, ids: readonly string[], leader: NodeStatus, timeoutMs: number): Promise<Others> {
  // One process answers for all nodes of a database, and knows which of them have data.
  if (traitsOf(state.spec.store).hasGateway) {
    const replicas = leader.replicas.filter((replica) => !replica.is_blank).map(({ node }) => node);
    return { holders: [leader.node, ...replicas].filter((id) => !ids.includes(id)), silent: [] };
  }
  const others = (await observeNodes(state)).filter(({ node }) => !ids.includes(node.id));
  const running = others.filter((each) => each.state === 'running' && each.container?.isConnected !== false).map(({ node }) => node);
  const answers = await askNodes(running, { timeoutMs });
  const kept = await Promise.all(others.map(async (each) => ((await keepsData(each)) ? each.node.id : [])));
  const answering = answers.filter(({ is_blank: isBlank }) => !isBlank).map(({ node }) => node);
  return {
    holders: state.nodes.map(({ id }) => id).filter((id) => answering.includes(id) || kept.flat().includes(id)),
    silent: others.map(({ node }) => node.id).filter((id) => !answers.some(({ node }) => node === id)),
  };
}

/** Returns true for a stopped node whose files are there and count. The files of containers are not seen from here. */
async function keepsData({ node, state }: ObservedNode): Promise<boolean> {
  const { data_dir: directory } = node;
  if (state !== 'stopped' || directory === null || !existsSync(join(directory, DATA_FILE))) return false;
  const hard = await new HardStateFile(directory).load().catch(() => null);
  return hard !== null && !hard.blank;
}
