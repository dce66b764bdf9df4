/** Changes the write quorum for an experiment, which must not wait for the nodes that it has stopped. */
import type { KvClient } from '../../store/client/kv-client.ts';

/**
 * Sets the quorum for a measurement, and returns the previous one. A quorum that is not lower is forced, so it takes effect at
 * once even if most nodes are down. That is safe: a next leader that missed the change only assumes a lower quorum.
 * @param isForced true to force a lower quorum, too
 */
export async function setMeasuredQuorum(client: KvClient, leaderUrl: string, quorum: number, isForced = false): Promise<number> {
  const { write_quorum: before } = await client.status(leaderUrl);
  const isLower = before !== null && quorum < before;
  const options = isForced || !isLower ? { force: true } : {};
  const { previous } = await client.setQuorum(leaderUrl, quorum, options);
  return previous;
}
