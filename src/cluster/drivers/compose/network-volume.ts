/**
 * Gives containers the table of the network at each of their starts, also at one by `docker restart`.
 *
 * The environment of a container is fixed, so it has only the table of the time when the container was created. Later tables are copied
 * into a volume that all nodes of the cluster share, and a starting node prefers that file. Docker can copy through a stopped container.
 */
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from '../../../io/private-files.ts';
import { networkVariablesOf } from '../../spec/node-plan.ts';
import type { ClusterState } from '../../state/cluster-state.ts';
import type { ObservedNode } from '../../state/observe.ts';
import type { ClusterPaths } from '../../state/paths.ts';
import { NETWORK_MOUNT } from './compose-file.ts';
import { CHANGE_TIMEOUT_MS, projectOf } from './containers.ts';
import { docker } from './docker.ts';

/** @param observed all nodes of the cluster */
export async function storeNetwork(state: ClusterState, paths: ClusterPaths, observed: readonly ObservedNode[]): Promise<void> {
  const container = observed.find((item) => item.container !== null)?.container;
  if (!container) {
    // New containers get the present table in their environment, and must not find an earlier one.
    const volume = `${projectOf(state)}_${NETWORK_MOUNT.volume}`;
    return void (await docker(['volume', 'rm', '--force', volume], { timeoutMs: CHANGE_TIMEOUT_MS }));
  }
  const { spec, loss = {}, cut = [] } = state;
  // An empty variable replaces that of the container.
  const variables = { SIMULATED_LOSS: '', SIMULATED_CUTS: '', ...networkVariablesOf({ ...spec, loss, cut }) };
  const file = join(paths.directory, NETWORK_MOUNT.file);
  const lines = Object.entries(variables).map(([name, value]) => `${name}=${value}\n`);
  replaceFile(file, lines.join(''));
  // The copy keeps the mode, and belongs to another user than that of the node.
  chmodSync(file, 0o644);
  await docker(['cp', file, `${container.id}:${NETWORK_MOUNT.directory}`], { timeoutMs: CHANGE_TIMEOUT_MS });
}
