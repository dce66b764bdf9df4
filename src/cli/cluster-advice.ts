import { type Cluster, commandsFor } from '../cluster/inspect/cluster-ref.ts';
import { KvctlError } from '../lib/errors.ts';

/**
 * Replaces the advice of a leader that refuses requests, and returns other errors as they are. Only the diagnosis of the whole cluster shows
 * how the missing nodes can be started, and whether a promotion needs --force.
 * @param ownQuorum the option `--quorum` of a write
 */
export async function withAdviceOfCluster(error: unknown, cluster: Cluster, ownQuorum?: number): Promise<unknown> {
  if (!(error instanceof KvctlError) || error.code !== 'not_open') return error;
  const trouble = await (await import('../cluster/inspect/advice.ts')).diagnoseWrite(cluster, ownQuorum);
  return trouble?.advice ? error.shownAt(commandsFor(cluster), trouble.next) : error;
}
