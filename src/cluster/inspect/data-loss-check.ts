/**
 * Decides whether `kvctl restart` may delete the data of some nodes, with --purge or because they are in memory. That is safe if a leader
 * can send the nodes its data afterwards, and a majority of all nodes keeps its data meanwhile.
 *
 * The nodes and their files are inspected now, because the leader's knowledge of a node is outdated once that node is down or was
 * restarted.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { majorityOf } from '../../lib/majority.ts';
import { formatPlans } from '../../lib/next-step-text.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import type { NodeStatus } from '../../store/api/api.ts';
import { HardStateFile } from '../../store/node/store/hard-state.ts';
import { DATA_FILE } from '../../store/node/store/sqlite-format.ts';
import { traitsOf } from '../../traits/traits.ts';
import { plansForLeader } from './advice.ts';
import { type Cluster, commandsFor, optionOf, responseTimeoutOf, storeOf } from './cluster-ref.ts';
import { findLeader } from './leader.ts';
import { askNodes } from './leader-rules.ts';
import { type InspectedNode, inspectNodes } from './node-reports.ts';

interface OtherNodes {
  /** The nodes that keep their data. */
  readonly keepingData: readonly string[];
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
export async function dataLossRisk(cluster: Cluster, ids: readonly string[], timeoutMs = responseTimeoutOf(cluster)): Promise<Risk | null> {
  const risk = (expected: string, loss = `loses writes that only ${ids.join(', ')} had`): Risk => ({ expected, loss });
  const { leader } = await findLeader(cluster, { timeoutMs });
  if (leader?.phase !== 'open') {
    const advice = formatPlans(await plansForLeader(cluster), commandsFor(cluster));
    return risk(`a leader that fills ${ids.join(', ')} again, but there is no leader: ${advice}`);
  }
  if (ids.includes(leader.node)) {
    return risk(`followers, but ${leader.node} leads: make another node lead first, with ${suggest('promote NODE', optionOf(cluster))}`);
  }
  const { keepingData, silent } = await inspectOtherNodes(cluster, ids, leader, timeoutMs);
  const majority = majorityOf(cluster.nodes.length);
  // Of two nodes, the leader alone is no majority. Its only follower may be emptied all the same, because nothing else could refill it.
  const hasOnlyOneFollower = cluster.nodes.length <= 2;
  if (keepingData.length < majority && !hasOnlyOneFollower) {
    return risk(
      `${majority} of ${cluster.nodes.length} nodes to keep their data, but only ${keepingData.join(', ')} would: ` +
        'name fewer, or let the others be filled first',
    );
  }
  // An emptied node is filled again only after a majority of the other nodes has responded to it.
  const answering = keepingData.filter((id) => !silent.includes(id));
  if (silent.length === 0 || answering.length >= majorityOf(cluster.nodes.length - 1)) return null;
  const restart = (nodes: readonly string[]) => commandLine(`restart ${nodes.join(',')}`, optionOf(cluster));
  const names = silent.join(', ');
  const all = cluster.nodes.map(({ id }) => id).filter((id) => ids.includes(id) || silent.includes(id));
  const damaged = `if the data of ${names} are damaged, too, fill all of them again with \`${restart(all)} --purge --force\``;
  return risk(
    `${names} to run, because ${ids.join(', ')} could not be filled again before: use \`${restart(silent)}\`; ${damaged}`,
    `writes may fail without ${names}`,
  );
}

async function inspectOtherNodes(cluster: Cluster, ids: readonly string[], leader: NodeStatus, timeoutMs: number): Promise<OtherNodes> {
  // One process answers for all nodes of a database, and knows which of them have data.
  if (traitsOf(storeOf(cluster)).hasGateway) {
    // A blank node has lost its data, and no leader has filled it again.
    const replicas = leader.replicas.filter((replica) => !replica.is_blank).map(({ node }) => node);
    return { keepingData: [leader.node, ...replicas].filter((id) => !ids.includes(id)), silent: [] };
  }
  const others = (await inspectNodes(cluster)).filter(({ id }) => !ids.includes(id));
  const running = others.filter(({ process, isDisconnected }) => process === 'running' && !isDisconnected);
  const answers = await askNodes(running, { timeoutMs });
  const hasFiles = await Promise.all(others.map(isStoppedWithData));
  const stoppedWithData = others.filter((_, index) => hasFiles[index]).map(({ id }) => id);
  const runningWithData = answers.filter(({ is_blank: isBlank }) => !isBlank).map(({ node }) => node);
  return {
    keepingData: cluster.nodes.map(({ id }) => id).filter((id) => runningWithData.includes(id) || stoppedWithData.includes(id)),
    silent: others.map(({ id }) => id).filter((id) => !answers.some(({ node }) => node === id)),
  };
}

/**
 * Returns true for a stopped node that has its data file, and is not still waiting to be refilled by a leader. It is false for a container,
 * whose files cannot be seen from here.
 */
async function isStoppedWithData({ process, data_dir: directory }: InspectedNode): Promise<boolean> {
  if (process !== 'stopped' || directory === null || !existsSync(join(directory, DATA_FILE))) return false;
  const hard = await new HardStateFile(directory).load().catch(() => null);
  return hard !== null && !hard.blank;
}
