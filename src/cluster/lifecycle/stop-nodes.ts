/** Stops nodes with a clean shutdown, for `down` and `restart`. */
import { traitsOf } from '../../traits/traits.ts';
import { requireFreePorts } from '../drivers/ports.ts';
import { driverOf } from '../drivers/select-driver.ts';
import { observeForChange } from '../inspect/preconditions.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import type { LifecycleOptions } from './options.ts';

/** How long nodes that are told to end may take to answer the requests they have accepted, in ms. */
const DOWN_GRACE_MS = 10_000;
/** How long the ports of an ended process may stay in use, in ms. Linux frees them at once; other systems do not promise that. */
const PORT_RELEASE_TIMEOUT_MS = 2_000;

/**
 * Stops the nodes and waits until their ports are free. Returns the ids of those that were running.
 * Throws `node_failed` if they run on another machine.
 */
export async function stopNodes(
  state: ClusterState,
  ids: readonly string[],
  options: LifecycleOptions & { purge?: boolean },
): Promise<string[]> {
  const alive = (await observeForChange(state)).filter((item) => item.state !== 'stopped' && ids.includes(item.node.id));
  const ended = alive.map(({ node }) => node.id);
  if (ended.length > 0) options.onStep?.(`stopping ${ended.join(', ')}`);
  const driver = await driverOf(state, options.engines);
  await driver.stop(alive, DOWN_GRACE_MS, options.purge);
  // The ports of a database's nodes belong to its gateway, which keeps running.
  if (!traitsOf(state.spec.store).hasGateway) {
    const ports = alive.map(({ node }) => node.port);
    await requireFreePorts(ports, PORT_RELEASE_TIMEOUT_MS);
  }
  return ended;
}
