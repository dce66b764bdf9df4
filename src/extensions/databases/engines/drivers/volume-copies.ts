/**
 * Saves the old data of a database's node that runs in a container. A node that gets a new copy of the primary's data may have writes that
 * the primary lacks. So its old data are copied out of its Docker volume into the cluster's directory, where the user can inspect them.
 */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CHANGE_TIMEOUT_MS, listClusterVolumes, observeContainers, projectOf } from '../../../../cluster/drivers/compose/containers.ts';
import { docker } from '../../../../cluster/drivers/compose/docker.ts';
import { composeDriver } from '../../../../cluster/drivers/compose/driver.ts';
import { QUERY_TIMEOUT_MS } from '../../../../cluster/drivers/compose/list-containers.ts';
import type { ClusterState } from '../../../../cluster/state/cluster-state.ts';
import type { ClusterPaths } from '../../../../cluster/state/paths.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { EngineName } from '../../../../store/api/store.ts';
import { DATABASES } from '../../../databases/databases.ts';
import { addCopy, selectCopies } from '../replaced-data.ts';

const COPY_MS = 10 * 60_000;

/** Copies the data of these stopped nodes to the cluster's directory, and then removes their containers and volumes. */
export async function setDataAside(state: ClusterState, { dataRoot }: ClusterPaths, ids: readonly string[]): Promise<void> {
  for (const { node, container } of await observeContainers(state)) {
    if (!ids.includes(node.id) || container === null) continue;
    const format = `{{range .Mounts}}{{if eq .Name "${node.data_dir}"}}{{.Destination}}{{end}}{{end}}`;
    const volume = (await docker(['inspect', '--format', format, container.id], { timeoutMs: QUERY_TIMEOUT_MS })).trim();
    if (volume === '') throw new KvctlError('node_failed', `the container of ${node.id} lacks the volume ${node.data_dir}`);
    await addCopy(join(dataRoot, node.id), async (temporary) => {
      await docker(['cp', `${container.id}:${volume}/.`, temporary], { timeoutMs: COPY_MS });
      // PostgreSQL and MariaDB have a directory within the volume.
      const inner = join(temporary, node.id);
      return existsSync(inner) ? inner : temporary;
    });
    await composeDriver.removeData(state, [node.id]);
  }
}

/**
 * Moves the copies that nodes have made within their volumes to the cluster's directory. It reads the volumes through temporary containers,
 * called readers, because those of the nodes may be stopped or removed.
 */
export async function exportCopies(state: ClusterState, { dataRoot }: ClusterPaths, ids: readonly string[]): Promise<void> {
  if (ids.length === 0) return;
  await removeReaders(state);
  const existing = await listClusterVolumes(state);
  const nodes = state.nodes.filter(({ id, data_dir: volume }) => ids.includes(id) && existing.includes(volume as string));
  if (nodes.length === 0) return;
  const { image } = DATABASES[state.spec.store as EngineName].server;
  const options = ['--rm', '--network=none', '--user=0', ...nodes.map(({ id, data_dir: volume }) => `--volume=${volume}:/volumes/${id}`)];
  const run = (...words: string[]): Promise<string> => docker(['run', ...options, ...words], { timeoutMs: COPY_MS });
  const names = (await run('--entrypoint=ls', image, ...nodes.map(({ id }) => `/volumes/${id}`))).split('\n');
  for (const { id } of nodes) {
    for (const name of selectCopies(id, names)) {
      const created = await docker(['create', ...options, `--label=${readerLabel(state)}`, image, 'true'], {
        timeoutMs: CHANGE_TIMEOUT_MS,
      });
      const reader = created.trim();
      await addCopy(join(dataRoot, id), async (temporary) => {
        await docker(['cp', `${reader}:/volumes/${id}/${name}/.`, temporary], { timeoutMs: COPY_MS });
        return temporary;
      }).finally(() => removeReaders(state));
      // The copy is renamed before it is removed, so that the remains of an interrupted removal are not exported as a copy.
      await run('--entrypoint=sh', `--workdir=/volumes/${id}`, image, '-c', `rm -rf exported && mv ${name} exported && rm -r exported`);
    }
  }
}

/** Removes the containers from which `exportCopies` reads. A killed kvctl leaves one behind, and Docker removes no volume that it mounts. */
export async function removeReaders(state: ClusterState): Promise<void> {
  const ids = await docker(['ps', '--all', '--quiet', `--filter=label=${readerLabel(state)}`], { timeoutMs: QUERY_TIMEOUT_MS });
  if (ids !== '') await docker(['rm', '--volumes', ...ids.split('\n')], { timeoutMs: CHANGE_TIMEOUT_MS });
}

function readerLabel(state: ClusterState): string {
  return `kvctl.copy-reader=${projectOf(state)}`;
}
