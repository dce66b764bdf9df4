/** Sends a benchmark's requests to whichever node leads a running cluster, while other commands may restart or promote its nodes. */
import { KvctlError } from '../../lib/errors.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster, reloadCluster } from '../inspect/cluster-ref.ts';
import { findLeader, type LeaderQuery, noResponseError, requireLeader } from '../inspect/leader.ts';
import { type LeaderSearch, waitForOpenLeader } from '../inspect/leader-rules.ts';
import { isRunning, stoppedError } from '../inspect/liveness.ts';
import { retryUntilLeading } from '../inspect/retry-until-leading.ts';
import type { NodeAddress } from '../state/cluster-state.ts';

/** A cluster, its present leader, and a client for its nodes. */
export interface ClusterWithLeader {
  readonly cluster: Cluster;
  readonly client: KvClient;
  readonly leader: NodeAddress;
}

/** Calls `work` with the present leader, and again if another node takes over meanwhile. */
export type AtLeader = <T>(work: (target: ClusterWithLeader) => Promise<T>) => Promise<T>;

const LEADER_CHANGE_TIMEOUT_MS = 5_000;
const POLL_MS = 50;

/**
 * Returns the function that runs work at the present leader. If no node leads any more, the work goes to the last leader, whose error says
 * what has happened to that node.
 */
export function createAtLeader(opened: Cluster, query?: LeaderQuery): AtLeader {
  let lastLeader: NodeAddress | null = null;
  return (work) =>
    retryUntilLeading(async () => {
      const cluster = reloadCluster(opened);
      const leader = await requireOpenLeader(cluster, query).catch((error: unknown) => {
        if (lastLeader === null || !(error instanceof KvctlError)) throw error;
        return lastLeader;
      });
      lastLeader = leader;
      const client = new KvClient(accessTo(cluster));
      return work({ cluster, client, leader }).finally(() => client.close());
    });
}

/** Returns the leader once it accepts writes, and waits for a node that is about to lead. Throws `not_ready` if there is none. */
export async function requireOpenLeader(cluster: Cluster, query?: LeaderQuery): Promise<NodeAddress> {
  const hasCandidate = ({ leader }: LeaderSearch): boolean => leader !== null;
  const found = await waitForOpenLeader(
    () => findLeader(cluster, query),
    { withinMs: LEADER_CHANGE_TIMEOUT_MS, everyMs: POLL_MS },
    hasCandidate,
  );
  const { leader } = found;
  const node = cluster.nodes.find(({ id }) => id === leader?.node);
  if (leader?.phase === 'open' && node !== undefined) return { id: node.id, url: node.url };
  // No leader accepts writes. The rest chooses the error. For a remote cluster without any leader, `requireLeader` throws it.
  if (cluster.target === 'remote') await requireLeader(cluster, found);
  if (found.timedOut !== undefined) throw noResponseError(cluster, 'not_ready', found.timedOut);
  const what = leader === null ? 'there is no leader' : `${leader.node} does not accept writes yet`;
  if (cluster.target !== 'remote' && !(await isRunning(cluster))) throw stoppedError(cluster, 'not_ready');
  throw new KvctlError('not_ready', { message: `cluster "${cluster.name}" runs, but ${what}`, outline: { lacks: 'leader' } });
}
