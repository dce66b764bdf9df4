/**
 * The state file of a cluster: one JSON file, replaced as a whole.
 *
 * Invariant: the cluster's name and all paths are derived from the location of the state file. Those in the file only show whether the
 * cluster's directory was copied. The state of a copy is refused, because its processes, ports and Docker volumes are those of
 * the original.
 *
 * A backup of the file is read if it is damaged. If both are, `kvctl up` restores it from the data of the nodes
 * (lifecycle/rebuild-state-file.ts).
 *
 * It records what was started, not what runs, so every command first compares it with the processes (observe). Writing it
 * requires the cluster's lock. Reading needs none, because the file is replaced by a rename.
 */

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { fileError } from '../../io/file-error.ts';
import type { ProcessIdentity } from '../../io/host/types.ts';
import { ANOTHER_HOME, removePath, replaceFile } from '../../io/private-files.ts';
import { findProcesses, isThisMachine, sameProcess } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import { commandLine, suggest } from '../../lib/suggested-command.ts';
import { parseJson } from '../../lib/text.ts';
import { STORES } from '../../store/api/store.ts';
import { nameOption, TARGETS } from '../spec/names.ts';
import { type ClusterPaths, clusterPaths, requirePrivateHome, stateHome, suggestMoveAside } from './paths.ts';

const SCHEMA_VERSION = 1;

const nodeState = z.object({
  id: z.string(),
  /** The role after the last `kvctl up` or `kvctl promote`. Only the nodes themselves know their present role. */
  role: z.enum(['leader', 'follower']),
  url: z.string(),
  port: z.int(),
  /** The pid of the last start; null after `down`, and for a container. It identifies the process only together with start_time. */
  pid: z.nullable(z.int()),
  start_time: z.nullable(z.string()),
  /** A directory, or for a container the name of its volume. */
  data_dir: z.nullable(z.string()),
  /** For a container, the file to which its log is copied before the container is removed. */
  log: z.string(),
});

/** A node, for callers that only send it requests. */
export interface NodeAddress {
  readonly id: string;
  readonly url: string;
}

export type NodeState = z.infer<typeof nodeState>;

/** The process of a `kvctl bench`, and the settings that it restores at its end; see admin/backup-store.ts. */
export const settingsBackup = z.object({
  pid: z.int(),
  start_time: z.string(),
  leader: z.string(),
  seed: z.number(),
  quorum: z.int(),
  links: z.record(z.string(), z.object({ delay: z.string(), loss: z.number() })),
  /** The arguments of `kvctl quorum` since the benchmark began. */
  typed_quorums: z.optional(z.array(z.int())),
  /** How often `kvctl network` has changed the network since the benchmark began. */
  network_changes: z.optional(z.int()),
});
export type SettingsBackup = z.infer<typeof settingsBackup>;

const clusterState = z.object({
  schema_version: z.literal(SCHEMA_VERSION),
  name: z.string(),
  target: z.enum(TARGETS),
  /** The name of the Compose project; only with target compose. */
  project: z.optional(z.string()),
  /** Bearer token of administrative and internal calls. */
  token: z.string(),
  spec: z.object({
    /** Names the cluster's directory in the state directory; selected by `-n`. */
    name: z.string(),
    /** N, from 0 to MAX_FOLLOWERS. There are N+1 nodes, and n1 is the first leader. */
    followers: z.int(),
    /** The write quorum k, from 0 to N: how many followers must acknowledge a write. */
    quorum: z.int(),
    /** The simulated replication delay, in the canonical text of lib/delay-plan. */
    delay: z.string(),
    /** The data are kept by kvctl's own nodes, on disk or in memory, or by a real database. */
    store: z.enum(STORES),
    /** Present if the nodes do not sync their files; see `parseTemporarySpec`. */
    fsync: z.optional(z.literal(false)),
    /** Port of n1; the other nodes have the next ones. null: 8000, or the next free block. */
    port: z.nullable(z.int()),
    /** Seed of the simulated network's random numbers. */
    seed: z.int(),
    /** Where the nodes run: as processes of this machine, or as containers of Docker Compose. */
    target: z.enum(TARGETS),
    /** Settings of the nodes that have no option of their own, by environment variable (docs/http.md, "Settings of a node"). */
    settings: z.record(z.string(), z.string()),
  }),
  /** The delay and the seed of `kvctl up`, if `kvctl network` has changed them since: repeating that `up` asks for the same cluster. */
  asked: z.optional(z.object({ delay: z.string(), seed: z.int() })),
  /** The share of messages to a node that get lost, by its id, as `kvctl network` has set it; absent if none do. */
  loss: z.optional(z.record(z.string(), z.number())),
  /** The directed links that `kvctl partition` has cut: `n1 n2` if messages from n1 to n2 are lost; absent if none are. */
  cut: z.optional(z.array(z.string())),
  /**
   * The process that will remove this temporary cluster; absent for a cluster that the user started. `down` and `up` end the
   * ownership, unless it is exclusive and the owner still runs.
   */
  owner: z.optional(z.object({ pid: z.int(), start_time: z.string(), is_exclusive: z.optional(z.boolean()) })),
  /** Absent unless a benchmark uses this cluster, or was killed while it did. */
  run: z.optional(settingsBackup),
  /** The machine that last started nodes. On others that share the state directory, the pids mean nothing. */
  machine: z.object({ host: z.string(), id: z.string() }),
  /**
   * The inode of the cluster's directory. It stays the same when the directory is moved within its file system, and a copy has
   * another one.
   */
  inode: z.optional(z.number()),
  /** The directory of the nodes' data; with target compose, the prefix of their volumes' names. */
  data_root: z.string(),
  nodes: z.array(nodeState),
  /** The process that speaks kvctl's API in front of an engine; absent for kvctl's own nodes, and while it does not run. */
  gateway: z.optional(z.object({ pid: z.int(), start_time: z.string() })),
  created_at: z.string(),
  /** When the cluster was first ready; null if its first start was cut short, and then its data is worthless. */
  born_at: z.nullable(z.string()),
});
export type ClusterState = z.infer<typeof clusterState>;

/** elsewhere: not found here, but started by another machine, where it may still run. */
export type ProcessState = 'running' | 'paused' | 'stopped' | 'elsewhere';

/** A node of the state file, with the state of its process or container. */
export interface ObservedNode {
  readonly node: NodeState;
  readonly state: ProcessState;
  /** The process; null if it does not run on this machine, and for a container. */
  readonly identity: ProcessIdentity | null;
  /** The container; null for a process, and if there is none. */
  readonly container: {
    readonly id: string;
    /** False if the container was taken off its network, where no client can reach it. */
    readonly isConnected: boolean;
  } | null;
}

/** Returns the cluster of that name. Throws `no_cluster`, which says how to start one. */
export function loadState(name: string, home = stateHome()): ClusterState {
  const state = readState(clusterPaths(name, home));
  if (state !== null) return state;
  const others = listNames(home);
  const known = others.length === 0 ? '' : ` (known: ${others.join(', ')}; choose one by -n)`;
  throw new KvctlError('no_cluster', `no cluster "${name}" is known${known}: start one with ${suggest('up', nameOption(name))}`, {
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
  if (found === null || found.original === null) return found?.state ?? null;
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

/** Returns the state with the name and the paths that follow from the location of its file. */
function withActualPaths(state: ClusterState, { directory, dataRoot, logRoot }: ClusterPaths): ClusterState {
  const { project, spec, nodes } = state;
  const name = basename(directory);
  const dataDirOf = (id: string) => (project === undefined ? join(dataRoot, id) : `${project}_${id}`);
  return {
    ...state,
    name,
    spec: { ...spec, name },
    data_root: project ?? dataRoot,
    nodes: nodes.map((node) => ({
      ...node,
      data_dir: node.data_dir === null ? null : dataDirOf(node.id),
      log: join(logRoot, `${node.id}.log`),
    })),
  };
}

/**
 * Returns the directory of the cluster from which this one was copied, or null if this is the original. If the paths in the file
 * point to another directory, this one was either moved or copied. It is a copy if
 * - it refers to processes or Docker volumes and its inode has changed, which also holds after the original was moved away, or
 * - the same cluster still exists in the other directory.
 */
function findOriginal({ nodes, token, project, inode, machine }: ClusterState, { directory }: ClusterPaths): string | null {
  // A node's log is DIRECTORY/logs/ID.log.
  const recorded = dirname(dirname(nodes[0]?.log ?? join(directory, 'logs', 'n1.log')));
  if (recorded === directory) return null;
  try {
    if (isSameFile(recorded, directory)) return null;
    const hasExternalResources = project !== undefined || nodes.some(({ pid }) => pid !== null);
    if (hasExternalResources && inode !== undefined && inode !== inodeOf(directory) && isThisMachine(machine)) return recorded;
    const otherState = JSON.parse(readFileSync(join(recorded, 'state.json'), 'utf8')) as Partial<ClusterState>;
    return otherState.token === token || (project !== undefined && otherState.project === project) ? recorded : null;
  } catch {
    return null;
  }
}

export function inodeOf(directory: string): number {
  return statSync(directory).ino;
}

/** Symbolic links and mounts give a directory several paths. */
function isSameFile(one: string, other: string): boolean {
  const [a, b] = [one, other].map((path) => statSync(path, { bigint: true, throwIfNoEntry: false }));
  return a !== undefined && a.ino === b?.ino && a.dev === b.dev;
}

function parseState(paths: ClusterPaths): ClusterState | null {
  const text = readStateFile(paths.stateFile);
  if (text === null) return stateOfMissingFile(paths);
  try {
    return clusterState.parse(JSON.parse(text));
  } catch (error) {
    return readBackup(paths) ?? throwUnreadable(paths, text, error);
  }
}

/** Earlier versions left the backup behind when they removed the data of a cluster. Such a backup is ignored. */
function stateOfMissingFile(paths: ClusterPaths): ClusterState | null {
  const backup = readBackup(paths);
  if (backup === null) return null;
  const isOutsideDataRoot = backup.target === 'compose' || backup.spec.store === 'memory';
  return isOutsideDataRoot || existsSync(paths.dataRoot) ? backup : null;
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

/** Returns the state in the backup, or null if that is missing or damaged, too. */
function readBackup({ stateFile }: ClusterPaths): ClusterState | null {
  try {
    return clusterState.parse(JSON.parse(readFileSync(backupPath(stateFile), 'utf8')));
  } catch {
    return null;
  }
}

function throwUnreadable(paths: ClusterPaths, text: string, cause: unknown): never {
  const { stateFile, directory } = paths;
  const format = (parseJson(text) as { readonly schema_version?: unknown } | null | undefined)?.schema_version;
  if (typeof format === 'number' && format > SCHEMA_VERSION)
    throw new KvctlError(
      'io',
      `the state file ${stateFile} has format ${format}, and this kvctl knows ${SCHEMA_VERSION}: use the kvctl that wrote it`,
    );
  const command = commandLine('up', nameOption(basename(directory)));
  const advice = hasNodeData(paths)
    ? `\`${command}\` writes it again from the data of the nodes, and restarts them`
    : `${suggestMoveAside(directory)} keeps what is there, and \`${command}\` then starts a new cluster`;
  throw new KvctlError('io', `the state file ${stateFile} is damaged: ${advice}`, { damaged: stateFile }, cause);
}

/** Returns true if the state file is damaged or missing, although nodes of kvctl have stored data. lifecycle/rebuild-state-file.ts writes it again. */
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
  return listNames(home).flatMap((name) => {
    try {
      return readState(clusterPaths(name, home)) ?? [];
    } catch {
      return [];
    }
  });
}

/** Returns true for a temporary cluster whose command still runs. */
export function isOwnerAlive({ owner }: ClusterState): boolean {
  return owner !== undefined && sameProcess(owner) !== null;
}

/** Returns the names of clusters that were made for a run whose process was killed before it could remove them. */
export function leftOverNames(home = stateHome()): string[] {
  const isLeftOver = ({ owner, machine }: ClusterState) => owner !== undefined && isThisMachine(machine) && sameProcess(owner) === null;
  return readableStates(home)
    .filter(isLeftOver)
    .map(({ name }) => name);
}

/** Replaces the state file and its backup. The caller holds the cluster's lock. Throws `io`. */
export function writeState(paths: ClusterPaths, state: ClusterState): void {
  const text = `${JSON.stringify(state, null, 2)}\n`;
  replaceFile(paths.stateFile, text);
  try {
    replaceFile(backupPath(paths.stateFile), text);
  } catch {
    // A stale backup would be worse than none.
    removePath(backupPath(paths.stateFile));
  }
}

/** Removes the state file and its backup. */
export function removeState({ stateFile }: ClusterPaths): void {
  removePath(backupPath(stateFile));
  removePath(stateFile);
}

/** The backup is read if the state file is damaged or missing. Despite its suffix, it has nothing to do with a copied cluster. */
function backupPath(stateFile: string): string {
  return `${stateFile}.copy`;
}

/** Returns true if the state file or its backup describes a cluster. */
export function hasState(paths: ClusterPaths): boolean {
  return existsSync(paths.stateFile) || stateOfMissingFile(paths) !== null;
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

/**
 * Compares the state file with the processes of this machine. It looks once and neither
 * signals nor asks them. For containers, see drivers/driver.ts.
 */
export function observe({ nodes, machine }: ClusterState): ObservedNode[] {
  const found = findProcesses(nodes.flatMap((node) => node.pid ?? []));
  const processes = nodes.map(({ pid, start_time }) => {
    const process = pid === null ? undefined : found.get(pid);
    return process?.start_time === start_time ? process : undefined;
  });
  // A laptop's host name may change with the network. If one of the processes is found here, all nodes belong here.
  const isHere = isThisMachine(machine) || processes.some((process) => process !== undefined);
  return nodes.map((node, index) => {
    const process = processes[index];
    if (process === undefined) {
      return { node, state: isHere || node.pid === null ? 'stopped' : 'elsewhere', identity: null, container: null };
    }
    const identity = { pid: process.pid, start_time: process.start_time };
    return { node, state: process.isPaused ? 'paused' : 'running', identity, container: null };
  });
}

/** The name of the gateway's process where nodes are named by their ids. */
export const GATEWAY = 'gateway';

/** Returns true if the gateway of a database has ended by itself, or was killed: then none of the nodes is reached, although they run. */
export function lacksGateway({ gateway }: ClusterState): boolean {
  return gateway !== undefined && sameProcess(gateway) === null;
}

export function withLeader(state: ClusterState, id: string): ClusterState {
  return { ...state, nodes: state.nodes.map((node) => ({ ...node, role: node.id === id ? 'leader' : 'follower' })) };
}

/** Returns the state with another process (or none) recorded for one node, or for the gateway. */
export function withProcess(state: ClusterState, id: string, identity: ProcessIdentity | null): ClusterState {
  if (id === GATEWAY) {
    const { gateway: _, ...others } = state;
    return identity === null ? others : { ...others, gateway: identity };
  }
  const process = { pid: identity?.pid ?? null, start_time: identity?.start_time ?? null };
  return { ...state, nodes: state.nodes.map((node) => (node.id === id ? { ...node, ...process } : node)) };
}

export function withoutProcesses(state: ClusterState): ClusterState {
  return [...nodeIdsOf(state), GATEWAY].reduce((next, id) => withProcess(next, id, null), state);
}

export function nodeIdsOf(state: ClusterState): string[] {
  return state.nodes.map(({ id }) => id);
}

export function idsIn(observed: readonly ObservedNode[], wanted: ProcessState): string[] {
  return observed.filter(({ state }) => state === wanted).map(({ node }) => node.id);
}
