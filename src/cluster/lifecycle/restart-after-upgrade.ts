/**
 * Restarts nodes of an older kvctl whose files were removed by an upgrade.
 *
 * A current node has loaded its whole program when it is ready (scripts/build.mjs). An older one loads the code for
 * administrative calls with the first of them. If the upgrade came before that, it still reads, writes and replicates, but
 * answers each such call with `internal`.
 */
import { traitsOf } from '../../databases/traits.ts';
import { KvctlError } from '../../lib/errors.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { observeNodes } from '../drivers/select-driver.ts';
import { accessTo } from '../inspect/cluster-ref.ts';
import { findLeaderAmong } from '../inspect/leader-rules.ts';
import type { ClusterState, NodeState } from '../state/cluster-state.ts';
import { loadState } from '../state/state-file.ts';
import { restart } from './restart.ts';

const ANSWER_MS = 5_000;

/**
 * Restarts these nodes with their data, one after the other and the leader last. Returns their ids. Throws the errors of
 * `restart`, for example if the leader has its data in memory.
 */
export async function restartOlderNodes(name: string, signal: AbortSignal): Promise<readonly string[]> {
  const state = loadState(name);
  // The process in front of a database has always loaded all that it needs.
  if (state.target !== 'local' || traitsOf(state.spec.store).hasGateway) return [];
  const older = await olderNodes(state);
  if (older.length === 0) return [];
  const { leader } = await findLeaderAmong(state.nodes, { timeoutMs: ANSWER_MS });
  const ids = [...older.filter((id) => id !== leader?.node), ...older.filter((id) => id === leader?.node)];
  if (leader !== null) for (const id of ids) await restart(name, [id], { signal });
  else await restart(name, ids, { signal }).catch(acceptNoLeader);
  return ids;
}

async function olderNodes(state: ClusterState): Promise<string[]> {
  const client = new KvClient({ ...accessTo(state), timeoutMs: ANSWER_MS });
  const isOlder = async ({ url }: NodeState) => {
    try {
      // This changes nothing.
      await client.setNetwork(url, {});
      return false;
    } catch (error) {
      return error instanceof KvctlError && error.code === 'internal';
    }
  };
  const running = (await observeNodes(state)).filter((item) => item.state === 'running');
  const answers = await Promise.all(running.map(({ node }) => isOlder(node)));
  return running.filter((_, index) => answers[index]).map(({ node }) => node.id);
}

/** Without a leader the nodes run, and cannot be ready. */
function acceptNoLeader(error: unknown): void {
  if (!(error instanceof KvctlError) || error.code !== 'not_ready') throw error;
}
