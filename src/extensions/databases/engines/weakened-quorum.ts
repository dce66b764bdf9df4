/**
 * While a database's quorum is weakened, its success does not show that a write has its copies. Only the gateway can tell that, so for
 * that time the writes of a load go through the gateway.
 */

import type { ConnectedCluster } from '../../../cluster/drivers/engines.ts';
import type { NodeAddress } from '../../../cluster/state/cluster-state.ts';
import type { Ms } from '../../../lib/units.ts';
import { KvClient } from '../../../store/client/kv-client.ts';
import type { LoadClient } from '../../../store/client/load-client.ts';

/** How often a load asks the gateway whether the quorum is weakened. The gateway responds without a request to the database. */
const POLL_MS: Ms = 1_000;

export async function viaGatewayIfWeakened(
  { access }: ConnectedCluster,
  leader: NodeAddress,
  toDatabase: () => LoadClient,
  toGateway: () => LoadClient,
): Promise<() => LoadClient> {
  const client = new KvClient({ ...access, timeoutMs: POLL_MS });
  let isWeakened = false;
  let nextPollMs = 0;
  const poll = async (): Promise<void> => {
    nextPollMs = performance.now() + POLL_MS;
    const response = await client.quorum(leader.url).catch(() => null);
    // The gateway, which is kvctl's process in front of the database, reports an `effective_quorum` only while the quorum is weakened.
    if (response !== null) isWeakened = response.effective_quorum !== undefined;
  };
  await poll();
  return () => {
    const database = toDatabase();
    const gateway = toGateway();
    return {
      open: async () => {
        const opened = [database.open()];
        if (isWeakened) opened.push(gateway.open());
        await Promise.all(opened);
      },
      get: (key) => database.get(key),
      put: (...write) => {
        if (performance.now() >= nextPollMs) void poll();
        return (isWeakened ? gateway : database).put(...write);
      },
      close: async () => {
        await Promise.all([database.close(), gateway.close()]);
      },
    };
  };
}
