/**
 * Stores the user's settings while a benchmark has replaced them. The backup is a field of the state file. A cluster without a
 * state file has it in a file that is named after its lineage, so only commands with the same state directory share it.
 *
 * A cluster without a state file has the target `remote`. In a state file, the field of the backup is named `run`.
 *
 * Invariant: a command changes the quorum of the nodes and the backup in one step, under `withSettingsLock`. If the state directory
 * cannot be used, for example on a full disk, the command continues without lock and backup.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import * as z from 'zod/mini';
import { attempt } from '../../io/file-error.ts';
import { ANOTHER_HOME, makePrivateDirectory, removePath, replaceFile } from '../../io/private-files.ts';
import { sameProcess } from '../../io/process.ts';
import { KvctlError } from '../../lib/errors.ts';
import { parseJson } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import type { Cluster } from '../inspect/cluster-ref.ts';
import { type ClusterState, SCHEMA_VERSION, type SettingsBackup, settingsBackup } from '../state/cluster-state.ts';
import { withLock } from '../state/lock.ts';
import { clusterPaths, requirePrivateHome, stateHome } from '../state/paths.ts';
import { readableStates, readState } from '../state/state-file.ts';
import { backupFromFormat1 } from '../state/state-migration.ts';
import { changeState } from './change-state.ts';

/** Longer than `up` or `restart` holds the lock of the state file. A command that holds a lock even longer is taken to be suspended. */
const LOCK_TIMEOUT_MS: Ms = 120_000;

/** The file of a cluster without a state file. It has the shape of the field `run`, and so shares the format number of the state file. */
const backupFile = z.extend(settingsBackup, { schema_version: z.literal(SCHEMA_VERSION) });

/** Returns null if there is no backup, or if it cannot be read. */
export function readBackup(cluster: Cluster): SettingsBackup | null {
  try {
    const resolved = resolveToLocalState(cluster);
    if (resolved.target === 'remote') return readBackupFile(backupPath(resolved));
    const state = readState(clusterPaths(resolved.name));
    // Another token means that the cluster was purged, and a new one has its name.
    return state?.token === resolved.token ? (state.run ?? null) : null;
  } catch (error) {
    return ignoreIoError(error);
  }
}

/** Returns the state file of the cluster, also if `--leader` has named it; null if it has none. */
export function ownStateOf(cluster: Cluster): ClusterState | null {
  try {
    const resolved = resolveToLocalState(cluster);
    return resolved.target === 'remote' ? null : resolved;
  } catch (error) {
    return ignoreIoError(error);
  }
}

/** Replaces the backup with the result of `change`. Null stands for no backup. */
export async function changeBackup(cluster: Cluster, change: (backup: SettingsBackup | null) => SettingsBackup | null): Promise<void> {
  try {
    const resolved = resolveToLocalState(cluster);
    if (resolved.target === 'remote') return writeBackupFile(backupPath(resolved), change(readBackup(resolved)));
    // As in `readBackup`, a state with another token belongs to a new cluster of the same name, and stays unchanged.
    await changeState(resolved, { timeoutMs: LOCK_TIMEOUT_MS }, (state) =>
      state.token === resolved.token ? { ...state, run: change(state.run ?? null) ?? undefined } : state,
    );
  } catch (error) {
    ignoreIoError(error);
  }
}

/** Changes these fields of the backup, if there is one. */
export async function updateBackup(cluster: Cluster, fields: Partial<SettingsBackup>): Promise<void> {
  if (readBackup(cluster) !== null) await changeBackup(cluster, (backup) => backup && { ...backup, ...fields });
}

export interface Benchmark {
  readonly pid: number;
  /** True after Ctrl-Z. */
  readonly isSuspended: boolean;
}

/** Returns the benchmark that uses the cluster; null if none does. */
export function findBenchmark(cluster: Cluster): Benchmark | null {
  const backup = readBackup(cluster);
  if (backup === null) return null;
  // A backup names the process of its benchmark. `sameProcess` returns null if that process has ended.
  const found = sameProcess(backup);
  return found === null ? null : { pid: found.pid, isSuspended: found.isPaused };
}

/** Throws `cluster_busy` while a benchmark uses the cluster. */
export function refuseDuringBenchmark(cluster: Cluster, setting: 'quorum' | 'network'): void {
  const benchmark = findBenchmark(cluster);
  if (benchmark === null) return;
  const { pid, isSuspended } = benchmark;
  const advice = isSuspended ? describeSuspended(benchmark) : `wait until it ends, or interrupt it with Ctrl-C or \`kill ${pid}\``;
  throw new KvctlError('cluster_busy', `cannot change the ${setting} while a benchmark (pid ${pid}) uses this cluster: ${advice}`, { pid });
}

/** Returns what the user can do about a suspended benchmark. A suspended process handles no other signal than SIGKILL. */
export function describeSuspended({ pid }: Benchmark): string {
  return `pid ${pid} is suspended: continue it with \`fg\` in its terminal, or end it with \`kill -9 ${pid}\``;
}

/** Runs `work` once, under the lock of the cluster's settings. If the state directory is unusable, `work` runs without the lock. */
export async function withSettingsLock<T>(cluster: Cluster, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  let hasBegun = false;
  try {
    const path = join(stateHome(), 'locks', `${fileNameFor(resolveToLocalState(cluster))}.settings.lock`);
    return await withLock(path, { doing: 'kvctl', timeoutMs: LOCK_TIMEOUT_MS, signal }, () => {
      hasBegun = true;
      return work();
    });
  } catch (error) {
    if (hasBegun) throw error;
    // The error is from taking the lock, and not from `work`.
    ignoreIoError(error);
    return work();
  }
}

/** Like `withSettingsLock`, for a change by the user. A remote cluster is not locked unless a benchmark uses it, so no file is created. */
export function withLockForChange<T>(cluster: Cluster, work: () => Promise<T>, signal?: AbortSignal): Promise<T> {
  if (cluster.target === 'remote' && readBackup(cluster) === null) return work();
  return withSettingsLock(cluster, work, signal);
}

/**
 * Returns the cluster under which the backup is stored. The URL of `--leader` may lead to a cluster that has a state file on this machine.
 * That state is then returned, so that `-n` and `--leader` find the same backup.
 */
function resolveToLocalState(cluster: Cluster): Cluster {
  if (cluster.target !== 'remote') return cluster;
  requirePrivateHome(stateHome());
  // The copy of a database has the token of its original, but other ports.
  const ports = cluster.nodes.map(({ url }) => Number(URL.parse(url)?.port));
  const isSameCluster = ({ token, nodes }: ClusterState): boolean =>
    token === cluster.token && nodes.some(({ port }) => ports.includes(port));
  return readableStates().find(isSameCluster) ?? cluster;
}

/** A lineage comes from the network, so only its hash is safe as the name of a file. */
function fileNameFor(cluster: Cluster): string {
  if (cluster.target !== 'remote') return cluster.name;
  return createHash('sha256')
    .update(cluster.lineage ?? cluster.name)
    .digest('hex')
    .slice(0, 16);
}

function backupPath(cluster: Cluster): string {
  return join(stateHome(), 'backups', `${fileNameFor(cluster)}.json`);
}

/** The backup of a killed benchmark counts only until its watchdog ends, because other administrators may change the cluster later. */
function readBackupFile(path: string): SettingsBackup | null {
  const text = attempt(`expected to read ${path}`, () => readFileSync(path, 'utf8'), ANOTHER_HOME);
  const document = parseJson(text);
  const backup = backupFile.safeParse(document).data ?? backupFromFormat1(document);
  if (backup === undefined) return null;
  return [backup, backup.watchdog].some((identity) => identity !== undefined && sameProcess(identity) !== null) ? backup : null;
}

function writeBackupFile(path: string, backup: SettingsBackup | null): void {
  if (backup === null) return removePath(path);
  makePrivateDirectory(dirname(path));
  replaceFile(path, `${JSON.stringify({ schema_version: SCHEMA_VERSION, ...backup })}\n`);
}

function ignoreIoError(error: unknown): null {
  if (error instanceof KvctlError && error.code === 'io') return null;
  throw error;
}
