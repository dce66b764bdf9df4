/**
 * Restarts nodes of an older kvctl whose files were removed by an upgrade.
 *
 * A current node has loaded its whole program when it is ready (scripts/build.mjs). An older one loads the code for
 * administrative calls with the first of them. If the upgrade came before that, it still reads, writes and replicates, but
 * answers each such call with `internal`.
 */
import { traitsOf } from '../../databases/traits.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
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
  if (!mayLoseFiles(state)) return [];
  const older = await findNodesWithLostFiles(state);
  if (older.length === 0) return [];
  const { leader } = await findLeaderAmong(state.nodes, { timeoutMs: ANSWER_MS });
  const ids = [...older.filter((id) => id !== leader?.node), ...older.filter((id) => id === leader?.node)];
  if (leader !== null) for (const id of ids) await restart(name, [id], { signal });
  else await restart(name, ids, { signal }).catch(acceptNoLeader);
  return ids;
}

/** Throws `internal` if the node has lost its files. It is for a command that cannot be repeated once it has begun. */
export async function requireProgramFiles(state: ClusterState, id: string): Promise<void> {
  const node = state.nodes.find((candidate) => candidate.id === id);
  if (node === undefined || !mayLoseFiles(state) || !(await hasLostFiles(state, node))) return;
  throw new KvctlError('internal', `${id} cannot load its program, which was moved or upgraded: run ${suggest('restart all')}`);
}

/** Returns true for kvctl's own nodes as processes. A container has its own files, and a gateway loads all its code at its start. */
function mayLoseFiles({ target, spec }: ClusterState): boolean {
  return target === 'local' && !traitsOf(spec.store).hasGateway;
}

async function hasLostFiles(state: ClusterState, { url }: NodeState): Promise<boolean> {
  try {
    // An empty change of the network is an administrative call without any effect.
    await new KvClient({ ...accessTo(state), timeoutMs: ANSWER_MS }).setNetwork(url, {});
    return false;
  } catch (error) {
    return error instanceof KvctlError && error.code === 'internal';
  }
}

async function findNodesWithLostFiles(state: ClusterState): Promise<string[]> {
  const running = (await observeNodes(state)).filter((item) => item.state === 'running');
  const answers = await Promise.all(running.map(({ node }) => hasLostFiles(state, node)));
  return running.filter((_, index) => answers[index]).map(({ node }) => node.id);
}

/** Ignores `not_ready`. In a cluster without a leader, the restarted nodes run, but cannot become ready. */
function acceptNoLeader(error: unknown): void {
  if (!(error instanceof KvctlError) || error.code !== 'not_ready') throw error;
}
