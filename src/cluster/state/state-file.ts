/**
 * Reads and writes the state file of a cluster: one JSON file, replaced as a whole. Writing it requires the cluster's lock. Reading
 * needs none, because the file is replaced by a rename.
 *
 * A spare file with the same content is read if the state file is damaged or missing. If both are, `kvctl up` restores them from the
 * data of the nodes (lifecycle/rebuild-state-file.ts).
 *
 * The state of a copied cluster (location.ts) is refused, because its processes, ports and Docker volumes are those of the original.
 */

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileError } from '../../io/file-error.ts';
import { ANOTHER_HOME, removePath, replaceFile } from '../../io/private-files.ts';
import { isThisMachine, sameProcess } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import { newerFormatError } from '../../lib/stored-format.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { parseJson } from '../../lib/text.ts';
import { nameOption } from '../spec/names.ts';
import { type ClusterState, clusterState, SCHEMA_VERSION } from './cluster-state.ts';
import { findOriginal, withActualPaths } from './location.ts';
import { type ClusterPaths, clusterPaths, requirePrivateHome, stateHome, suggestMoveAside } from './paths.ts';
import { fromFormat1 } from './state-migration.ts';

/** Returns the cluster of that name. Throws `no_cluster`, which says how to start one. */
export function loadState(name: string, home = stateHome()): ClusterState {
  const state = readState(clusterPaths(name, home));
  if (state === null) throw noClusterError(name, home);
  return state;
}

export function noClusterError(name: string, home = stateHome()): KvctlError {
  const others = listNames(home).filter((other) => other !== name);
  const known = others.length === 0 ? '' : ` (known: ${others.join(', ')}; choose one by -n)`;
  return new KvctlError('no_cluster', `no cluster "${name}" is known${known}: start one with ${suggest('up', nameOption(name))}`, {
    name,
    known: others,
  });
}

/**
 * Returns null if there is no state file. Throws `io` for a file that cannot be read or parsed, or that other users could have written, and
 * `cluster_differs` for a copy.
 */
export function readState(paths: ClusterPaths): ClusterState | null {
  const found = readWithOriginal(paths);
  if (found === null) return null;
  if (found.original === null) return found.state;
  const { name } = found.state;
  const option = nameOption(name);
  throw new KvctlError(
    'cluster_differs',
    `cluster "${name}" in ${paths.home} is a copy of ${found.original}: ` +
      `start it as a separate cluster with ${suggest('up --adopt', option)}, or delete the copy with ${suggest('down --purge', option)}`,
    { name, original: found.original },
  );
}

/** `original` is the directory of the original cluster for a copy, else null. */
function readWithOriginal(paths: ClusterPaths): { readonly state: ClusterState; readonly original: string | null } | null {
  requirePrivateHome(paths.home);
  const recorded = parseState(paths);
  return recorded === null ? null : { state: withActualPaths(recorded, paths), original: findOriginal(recorded, paths) };
}

/** Returns the state of a copy, and the directory of the original cluster; null for any other cluster, and if the file cannot be read. */
export function readCopy(paths: ClusterPaths): { readonly state: ClusterState; readonly original: string } | null {
  try {
    const found = readWithOriginal(paths);
    return found === null || found.original === null ? null : { state: found.state, original: found.original };
  } catch {
    return null;
  }
}

function parseState(paths: ClusterPaths): ClusterState | null {
  const text = readStateFile(paths.stateFile);
  if (text === null) return stateOfMissingFile(paths);
  return decodeState(text, paths.stateFile) ?? readSpare(paths) ?? throwDamaged(paths);
}

/** Returns null for a damaged file. Throws `io` for a higher format, so that neither the spare nor `kvctl up` replaces that file. */
function decodeState(text: string, path: string): ClusterState | null {
  const document = parseJson(text);
  const format = (document as { readonly schema_version?: unknown } | null | undefined)?.schema_version;
  if (typeof format === 'number' && format > SCHEMA_VERSION) throw newerFormatError(path, format, SCHEMA_VERSION);
  try {
    return format === 1 ? fromFormat1(document) : clusterState.parse(document);
  } catch {
    return null;
  }
}

/**
 * Returns the state in the spare, unless the data of the cluster were removed together with the state file.
 * A missing `dataRoot` shows such a removal only if the cluster keeps its data there, and not in Docker volumes or in memory.
 */
function stateOfMissingFile(paths: ClusterPaths): ClusterState | null {
  const spare = readSpare(paths);
  if (spare === null) return null;
  const isOutsideDataRoot = spare.target === 'compose' || spare.spec.store === 'memory';
  return isOutsideDataRoot || existsSync(paths.dataRoot) ? spare : null;
}

/** Returns null if there is no such file. */
function readStateFile(path: string): string | null {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code;
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    throw fileError(`expected to read the state file ${path}`, error, ANOTHER_HOME);
  }
}

/** Returns the state in the spare, or null if that is missing or damaged, too. */
function readSpare({ stateFile }: ClusterPaths): ClusterState | null {
  const path = sparePath(stateFile);
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch {
    return null;
  }
  return decodeState(text, path);
}

function throwDamaged(paths: ClusterPaths): never {
  const { stateFile, directory } = paths;
  const command = commandLine('up', nameOption(basename(directory)));
  const advice = hasNodeData(paths)
    ? `\`${command}\` writes it again from the data of the nodes, and restarts them`
    : `${suggestMoveAside(directory)} keeps what is there, and \`${command}\` then starts a new cluster`;
  throw new KvctlError('io', `the state file ${stateFile} is damaged: ${advice}`, { damaged: stateFile });
}

/**
 * Returns true if the state file is damaged or missing, although nodes of kvctl have stored data. lifecycle/rebuild-state-file.ts then
 * writes it again.
 */
export function isStateLost(paths: ClusterPaths): boolean {
  requirePrivateHome(paths.home);
  if (!hasNodeData(paths)) return false;
  try {
    return parseState(paths) === null;
  } catch (error) {
    if (error instanceof KvctlError && error.detail['damaged'] !== undefined) return true;
    throw error;
  }
}

/** Returns true if nodes of kvctl's own store have stored data. */
export function hasNodeData({ dataRoot }: ClusterPaths): boolean {
  // The file name is repeated from node/store/hard-state.ts, so that most commands need not load that module.
  return existsSync(dataRoot) && readdirSync(dataRoot).some((id) => existsSync(join(dataRoot, id, 'hard-state.json')));
}

/** Returns all states that can be read, by name. Broken files are left out, so that they do not block work on the other clusters. */
export function readableStates(home = stateHome()): ClusterState[] {
  const states: ClusterState[] = [];
  for (const name of listNames(home)) {
    try {
      const state = readState(clusterPaths(name, home));
      if (state !== null) states.push(state);
    } catch {
      // Commands for that cluster report the error.
    }
  }
  return states;
}

/** Returns the names of clusters that were made for a run whose process was killed before it could remove them. */
export function leftOverNames(home = stateHome()): string[] {
  return readableStates(home)
    .filter(isLeftOver)
    .map(({ name }) => name);
}

function isLeftOver({ owner, machine }: ClusterState): boolean {
  // Only a temporary cluster has an owner, which is the process that will remove it.
  if (owner === undefined) return false;
  // The owner's pid means nothing on another machine that shares the state directory.
  if (!isThisMachine(machine)) return false;
  const hasOwnerEnded = sameProcess(owner) === null;
  return hasOwnerEnded;
}

/** Replaces the state file and its spare. The caller holds the cluster's lock. Throws `io`. */
export function writeState(paths: ClusterPaths, state: ClusterState): void {
  const text = `${JSON.stringify(state, null, 2)}\n`;
  replaceFile(paths.stateFile, text);
  try {
    replaceFile(sparePath(paths.stateFile), text);
  } catch {
    // A stale spare would be worse than none.
    removePath(sparePath(paths.stateFile));
  }
}

/** Removes the state file and its spare. */
export function removeState({ stateFile }: ClusterPaths): void {
  removePath(sparePath(stateFile));
  removePath(stateFile);
}

function sparePath(stateFile: string): string {
  return `${stateFile}.copy`;
}

/** Returns true if the state file or its spare describes a cluster. */
export function hasState(paths: ClusterPaths): boolean {
  try {
    return existsSync(paths.stateFile) || stateOfMissingFile(paths) !== null;
  } catch {
    // The spare has a higher format, which commands for that cluster report.
    return true;
  }
}

/** Returns the names of all clusters that have a state file, sorted. */
export function listNames(home = stateHome()): string[] {
  const root = join(home, 'clusters');
  try {
    return readdirSync(root)
      .filter((name) => hasState(clusterPaths(name, home)))
      .sort();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw fileError(`expected to list ${root}`, error, ANOTHER_HOME);
  }
}
