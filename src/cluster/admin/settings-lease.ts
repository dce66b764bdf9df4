/**
 * Lends the quorum and the network of a running cluster to one benchmark at a time, and restores the user's settings afterwards.
 *
 * Meanwhile, a backup (backup-store.ts) has the user's quorum, and the values of the network that the benchmark overrides. The user's table
 * stays as it is. If the benchmark is killed, another process restores the backup: its watchdog, or the next command that gives the
 * cluster a leader.
 *
 * Invariant: the backup stays until a majority has stored the user's quorum, and lists each quorum of the benchmark that a next leader may
 * still have.
 */

import type { ProcessIdentity } from '../../io/host/types.ts';
import { thisProcess } from '../../io/process.ts';
import { until } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse } from '../../store/api/api.ts';
import { traitsOf } from '../../traits/traits.ts';
import { type Cluster, optionOf, storeOf } from '../inspect/cluster-ref.ts';
import { rethrowWithHint } from '../inspect/liveness.ts';
import { linkDifferences, type NetworkTable, tableOf, withNetworkInForce } from '../spec/network-table.ts';
import { decodeLinks, encodeLinks, type LinkChanges, withLinks } from '../spec/runtime-settings.ts';
import { type ClusterState, type NetworkOverrides, NO_OVERRIDES, type SettingsBackup } from '../state/cluster-state.ts';
import { type AtLeader, type ClusterWithLeader, createAtLeader, requireOpenLeader } from './at-leader.ts';
import {
  type Benchmark,
  changeBackup,
  describeSuspended,
  findBenchmark,
  ownStateOf,
  readBackup,
  updateBackup,
  withSettingsLock,
} from './backup-store.ts';
import { changeState } from './change-state.ts';
import { setMeasuredQuorum } from './measured-quorum.ts';
import { readRemoteTable, sendRemoteTable } from './remote-network.ts';
import { backupOfKilledRun, usersQuorum } from './settings-backup.ts';
import { updateNetwork } from './update-network.ts';

const POLL_MS: Ms = 100;

/**
 * Waits until another benchmark of this cluster has ended, and returns false if there was none.
 * There is no timeout, because a benchmark may run for hours.
 * @param onWait called at the beginning, and whenever the other benchmark is found suspended
 */
export async function waitForOtherBenchmark(cluster: Cluster, signal: AbortSignal, onWait: (text: string) => void): Promise<boolean> {
  const pid = otherBenchmark(cluster)?.pid;
  if (pid === undefined) return false;
  onWait(`waiting for another benchmark of this cluster (pid ${pid})`);
  let wasSuspended = false;
  const hasEnded = (): boolean => {
    const other = otherBenchmark(cluster);
    if (other?.pid !== pid) return true;
    if (other.isSuspended && !wasSuspended) onWait(describeSuspended(other));
    wasSuspended = other.isSuspended;
    return false;
  };
  await until(hasEnded, { withinMs: Number.POSITIVE_INFINITY, everyMs: POLL_MS, signal });
  return true;
}

function otherBenchmark(cluster: Cluster): Benchmark | null {
  const benchmark = findBenchmark(cluster);
  return benchmark?.pid === process.pid ? null : benchmark;
}

/**
 * Restores the settings that a killed benchmark has left. Returns null if there was none, and otherwise a warning for each setting that
 * could not be restored. Throws `not_ready` if no leader accepts writes.
 */
export async function restoreAfterKilled(cluster: Cluster): Promise<string[] | null> {
  if (backupOfKilledRun(cluster) === null) return null;
  await requireOpenLeader(cluster);
  return withSettingsLock(cluster, async () => {
    const backup = backupOfKilledRun(cluster);
    return backup === null ? null : restore(cluster, createAtLeader(cluster), backup, (inForce) => usersQuorum(backup, inForce));
  });
}

/** The same for a command that has another purpose. If it fails, `kvctl status` reports what is left. */
export async function tryRestoreAfterKilled(cluster: Cluster): Promise<void> {
  await restoreAfterKilled(cluster).catch((error: unknown) => {
    if (!(error instanceof KvctlError)) throw error;
  });
}

export class SettingsLease {
  readonly #cluster: Cluster;
  readonly #atLeader: AtLeader;
  /** Used only if the backup could not be stored. */
  #backupInMemory: SettingsBackup;
  #table: NetworkTable;

  /** Saves the user's settings in the backup, and sends the table. Returns null if another benchmark has the lease. */
  static acquire(cluster: Cluster, atLeader: AtLeader, watchdog: ProcessIdentity | null): Promise<SettingsLease | null> {
    return withSettingsLock(cluster, async () => {
      if (otherBenchmark(cluster) !== null) return null;
      const found = await atLeader(({ client, leader }) => client.quorum(leader.url));
      const killed = readBackup(cluster);
      const backup: SettingsBackup = {
        ...thisProcess(),
        quorum: killed === null ? found.write_quorum : usersQuorum(killed, found.write_quorum),
        benchmark_quorums: [...new Set([found.write_quorum, ...(killed?.benchmark_quorums ?? [])])],
        overrides: NO_OVERRIDES,
        network: ownStateOf(cluster) === null ? (killed?.network ?? (await atLeader(readNetwork))) : undefined,
        watchdog: watchdog ?? undefined,
      };
      await changeBackup(cluster, () => backup);
      return new SettingsLease(cluster, atLeader, backup, await sendOverrides(cluster, atLeader, backup, false));
    });
  }

  private constructor(cluster: Cluster, atLeader: AtLeader, backup: SettingsBackup, table: NetworkTable) {
    this.#cluster = cluster;
    this.#atLeader = atLeader;
    this.#backupInMemory = backup;
    this.#table = table;
  }

  get backup(): SettingsBackup {
    return readBackup(this.#cluster) ?? this.#backupInMemory;
  }

  /** False if only this process has the backup, for example on a full disk. */
  get isStored(): boolean {
    return findBenchmark(this.#cluster)?.pid === process.pid;
  }

  /** The user's table of the network, with the overrides of the benchmark. */
  get table(): NetworkTable {
    return this.#table;
  }

  /** Sets these delays, losses and seed until the lease is released. `links` is by node, or for `*`. */
  async overrideNetwork({ links = {}, seed }: { readonly links?: LinkChanges; readonly seed?: number }): Promise<void> {
    const { overrides: earlier } = this.backup;
    const byNode = this.#cluster.nodes.map(({ id }) => [id, { ...earlier.links[id], ...links['*'], ...links[id] }] as const);
    const overridden = byNode.filter(([, link]) => Object.keys(link).length > 0);
    const overrides: NetworkOverrides = { seed: seed ?? earlier.seed, links: Object.fromEntries(overridden) };
    this.#backupInMemory = { ...this.backup, overrides };
    this.#table = await sendOverrides(this.#cluster, this.#atLeader, this.#backupInMemory, false);
  }

  /** Returns true if the leader reports other delays or losses than the benchmark has sent. */
  isNetworkChanged(reported: NetworkResponse): boolean {
    return linkDifferences(encodeLinks(this.#table.links), reported).some(({ setting }) => setting !== 'cut');
  }

  /** Sets the benchmark's quorum, and returns the previous one. */
  setQuorum(quorum: number): Promise<number> {
    return withSettingsLock(this.#cluster, async () => {
      await updateBackup(this.#cluster, { benchmark_quorums: [...this.backup.benchmark_quorums, quorum] });
      const previous = await this.#atLeader(({ client, leader }) => setMeasuredQuorum(client, leader.url, quorum));
      // Only a lower quorum has waited for a majority. After any other change, a next leader may still have an earlier quorum.
      if (quorum < previous) await updateBackup(this.#cluster, { benchmark_quorums: [quorum] });
      return previous;
    });
  }

  /** Restores the user's settings. Returns a warning for each that could not be restored. */
  release(): Promise<string[]> {
    return withSettingsLock(this.#cluster, () => {
      const { backup } = this;
      return restore(this.#cluster, this.#atLeader, backup, () => backup.quorum);
    });
  }
}

/** @param wantedQuorum is called with the quorum in force */
async function restore(
  cluster: Cluster,
  atLeader: AtLeader,
  backup: SettingsBackup,
  wantedQuorum: (inForce: number) => number,
): Promise<string[]> {
  const restoreQuorum = async (target: ClusterWithLeader): Promise<string[]> => {
    const { client, leader } = target;
    const { write_quorum: inForce } = await client.quorum(leader.url);
    const quorum = wantedQuorum(inForce);
    if (quorum !== inForce) {
      await setMeasuredQuorum(client, leader.url, quorum).catch((error: unknown) => rethrowWithHint(error, target.cluster, quorum));
      // A `kvctl up` during or after the benchmark has recorded the benchmark's quorum.
      await changeState(cluster, {}, (state) => ({ ...state, spec: { ...state.spec, quorum } }));
    }
    return backup.benchmark_quorums.some((each) => each < quorum) ? confirmQuorum(target, quorum) : [];
  };
  const failures = await atLeader(restoreQuorum).catch(({ message }: Error) => {
    const setting = `quorum ${backup.quorum}`;
    return [`could not restore ${setting} (${message}); once a node leads, type ${suggest(setting, optionOf(cluster))}`];
  });
  await sendOverrides(cluster, atLeader, { ...backup, overrides: NO_OVERRIDES }, true).catch(({ message }: Error) => {
    failures.push(`could not restore the network (${message})`);
  });
  // After a failure the backup stays, so that a later command can restore the rest.
  if (failures.length === 0) await changeBackup(cluster, () => null);
  return failures;
}

/**
 * A raised quorum takes effect at once, even at a leader that is cut off. This sets it again without force, which waits until a majority
 * has stored it. Returns a warning if none has.
 */
async function confirmQuorum({ cluster, client, leader }: ClusterWithLeader, quorum: number): Promise<string[]> {
  // A database has its quorum in the gateway, which outlasts every leader.
  if (traitsOf(storeOf(cluster)).hasGateway) return [];
  try {
    await client.setQuorum(leader.url, quorum);
    return [];
  } catch (error) {
    if (!(error instanceof KvctlError) || error.code !== 'quorum_not_met') throw error;
    const finding = `${leader.id} has quorum ${quorum} again, but a majority has not stored it, so the next leader may have a lower one`;
    const next = suggest(ownStateOf(cluster) === null ? `quorum ${quorum}` : 'bench --restore', optionOf(cluster));
    return [`${finding}: once a leader reaches most nodes, type ${next}`];
  }
}

/** Records the overrides of the backup, and sends the table with them. Returns that table. */
async function sendOverrides(cluster: Cluster, atLeader: AtLeader, backup: SettingsBackup, isRestarted: boolean): Promise<NetworkTable> {
  const { overrides, network } = backup;
  const own = ownStateOf(cluster);
  if (own !== null) {
    const change = (state: ClusterState): ClusterState => ({ ...state, run: { ...(state.run ?? backup), overrides } });
    const { state } = await updateNetwork(own, change, { restartsSequence: isRestarted });
    return tableOf(withNetworkInForce(state));
  }
  // The benchmark began with a state file.
  if (network === undefined) throw new KvctlError('no_cluster', `the cluster at ${cluster.name} was removed`);
  await updateBackup(cluster, { overrides });
  const table = withLinks({ links: decodeLinks(network.links), cut: new Map() }, overrides.links);
  await atLeader((target) =>
    sendRemoteTable(target.cluster, target.leader.id, table, { seed: overrides.seed ?? network.seed, isRestarted }),
  );
  return table;
}

async function readNetwork({ cluster, leader }: ClusterWithLeader): Promise<SettingsBackup['network']> {
  const { seed, links } = await readRemoteTable(cluster, leader.id);
  return { seed, links: encodeLinks(links) };
}
