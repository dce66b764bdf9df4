/**
 * Restores a damaged or missing state file from what the nodes have stored. `kvctl up` then continues with their data.
 *
 * Each node stores the ids and addresses of all nodes, and the write quorum. The delays and other options return to the defaults.
 * The token is lost, too, so running nodes are stopped, and the start gives them a new one. The damaged file is kept under
 * another name.
 *
 * Each node keeps these facts in its hard state, together with the newest epoch that it has promised. The *spare* is a second copy of the
 * state file. The *holder* of a data directory is the process that has locked it.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { whenReleased } from '../../io/busy-files.ts';
import { attempt } from '../../io/file-error.ts';
import { findProcess, thisMachine } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { PROTOCOL } from '../../store/api/protocol.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { HardStateFile } from '../../store/node/store/hard-state.ts';
import type { DriverOptions } from '../drivers/driver.ts';
import { endProcesses } from '../drivers/process/spawn.ts';
import { planCluster } from '../spec/node-plan.ts';
import { parseSpec } from '../spec/spec.ts';
import { type NodeAddress, SCHEMA_VERSION } from '../state/cluster-state.ts';
import { inodeOf } from '../state/location.ts';
import { findDataHolder, withLock } from '../state/lock.ts';
import { type ClusterPaths, clusterPaths, suggestMoveAside } from '../state/paths.ts';
import { isStateLost, readState, writeState } from '../state/state-file.ts';
import { stoppedNodes } from './prepare.ts';

/** How long a running node may take to answer the requests that it has accepted, in ms. */
const GRACE_MS = 10_000;

export interface RestoreOptions extends DriverOptions {
  readonly home?: string | undefined;
}

/**
 * Returns false and changes nothing if the state file or its spare copy describes the cluster. Throws `io` if no node has stored the
 * addresses, and `node_failed` if a node cannot be stopped.
 */
export async function restoreState(name: string, options: RestoreOptions = {}): Promise<boolean> {
  const paths = clusterPaths(name, options.home);
  return withLock(paths.lock, { ...options, doing: 'kvctl up' }, async () => {
    if (!isStateLost(paths) && !isSpareOutdated(paths)) return false;
    const members = await storedMembers(paths);
    const first = members.find(({ id }) => id === 'n1');
    // The spec gets the default quorum. The quorum that the nodes have stored takes precedence when they start, and `up` then records it.
    const spec = parseSpec({ name, followers: members.length - 1 });
    const token = randomBytes(24).toString('hex');
    // Without n1, the port is 0, and the check below fails.
    const basePort = first === undefined ? 0 : Number(new URL(first.url).port);
    const plan = planCluster(spec, basePort, paths, token);
    const matchesStoredMembers = plan.nodes.every(({ id, url }) => members.some((member) => member.id === id && member.url === url));
    if (!matchesStoredMembers) throw unknownNodesError(paths);
    options.onStep?.('stopping the nodes that run');
    for (const member of members) await stopHolder(join(paths.dataRoot, member.id), member);
    if (existsSync(paths.stateFile))
      attempt(`expected to rename ${paths.stateFile}`, () => whenReleased(() => renameSync(paths.stateFile, `${paths.stateFile}.damaged`)));
    const now = new Date().toISOString();
    writeState(paths, {
      schema_version: SCHEMA_VERSION,
      name,
      target: spec.target,
      token,
      protocol: PROTOCOL,
      machine: thisMachine(),
      spec,
      inode: inodeOf(paths.directory),
      data_root: plan.data_root,
      nodes: stoppedNodes(plan),
      created_at: now,
      // The true time at which the cluster was first ready is lost. Null would make the next start count as a first start.
      born_at: now,
    });
    return true;
  });
}

/** Returns true if only the spare copy is left, and a node runs that it does not name. The spare is written second, so it can be stale. */
function isSpareOutdated(paths: ClusterPaths): boolean {
  if (existsSync(paths.stateFile)) return false;
  const nodes = readState(paths)?.nodes ?? [];
  return nodes.some(({ id, pid }) => {
    const holder = findDataHolder(join(paths.dataRoot, id));
    return holder !== null && holder !== pid;
  });
}

/** Returns the members that are stored by the node with the newest epoch. */
async function storedMembers(paths: ClusterPaths): Promise<readonly NodeAddress[]> {
  let newest: Awaited<ReturnType<HardStateFile['load']>> = null;
  for (const id of readdirSync(paths.dataRoot)) {
    // A node whose own file is damaged is reported when it starts.
    const state = await new HardStateFile(join(paths.dataRoot, id)).load().catch(() => null);
    if (state !== null && state.promisedEpoch >= (newest?.promisedEpoch ?? 0)) newest = state;
  }
  if (newest === null) throw unknownNodesError(paths);
  return newest.members;
}

/** Stops the process that has the data open, if it answers at the node's address on this machine. */
async function stopHolder(dataDir: string, { id, url }: NodeAddress): Promise<void> {
  const holder = findDataHolder(dataDir);
  if (holder === null) return;
  const answer = await new KvClient({}).status(url).catch(() => null);
  const found = answer?.node === id && answer.pid === holder ? findProcess(holder) : null;
  if (found === null)
    throw new KvctlError('node_failed', `process ${holder} uses the data of ${id} and does not answer at ${url}: end that process first`);
  await endProcesses([found], GRACE_MS);
}

function unknownNodesError({ directory, stateFile }: ClusterPaths): KvctlError {
  return new KvctlError(
    'io',
    `expected the addresses of the nodes in their data, because ${stateFile} cannot be read: ` +
      `${suggestMoveAside(directory)} keeps the data, and ${suggest('up')} then starts a new cluster`,
  );
}
