/** Guards the data of a cluster whose state file is missing. Its nodes may still run, and nothing else records their processes. */

import { existsSync, readdirSync } from 'node:fs';
import { basename } from 'node:path';
import { hasFeature } from '../../io/host/features.ts';
import { host } from '../../io/host/host.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { nameOption } from '../spec/names.ts';
import type { ClusterPaths } from '../state/paths.ts';
import { hasNodeData } from '../state/state-file.ts';

/**
 * Throws `node_failed` if a process has files of the cluster open. Where that is unknown, it refuses to purge a database, whose
 * servers do not take the lock that kvctl's own nodes take.
 */
export function requireNoOrphans(paths: ClusterPaths, { purge, isRecorded }: { purge: boolean; isRecorded: boolean }): void {
  const { directory, dataRoot, stateFile } = paths;
  if (!existsSync(dataRoot) || readdirSync(dataRoot).length === 0) return;
  const pids = host.processesUsing(directory);
  const missing = `the state file ${stateFile} is missing`;
  if (pids === null) {
    if (!purge || isRecorded || hasNodeData(paths) || !hasFeature('databases')) return;
    const advice = `stop the database servers of this cluster, then run \`rm -r ${host.quoteForShell(directory)}\``;
    throw new KvctlError('node_failed', `${missing}, so it is unknown whether the data are in use: ${advice}`);
  }
  if (pids.length === 0) return;
  const restore = hasNodeData(paths) ? `${suggest('up', nameOption(basename(directory)))} writes it again, or ` : '';
  const message = `${missing}, and processes still use the cluster's files: ${restore}\`kill ${pids.join(' ')}\` ends them`;
  throw new KvctlError('node_failed', message, { pids });
}
