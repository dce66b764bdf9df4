/**
 * Lends the quorum and the network of a running cluster to one benchmark at a time, and restores the user's settings afterwards.
 *
 * Meanwhile, the user's quorum is in a backup (backup-store.ts). A change that the user makes during the benchmark must outlast it. For
 * example, the user has quorum 3, the benchmark sets 1, and the user then sets 2: at the end the quorum is 2, and not 3. `kvctl quorum`
 * writes such a change into the backup. A change over HTTP is detected because the leader reports another value than the benchmark has set.
 *
 * The user's table of the network stays where it is. The backup records which of its values the benchmark overrides (update-network.ts).
 */
import { thisProcess } from '../../io/process.ts';
import { until } from '../../io/wait.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkResponse, NodeStatus } from '../../store/api/api.ts';
import { type Cluster, optionOf } from '../inspect/cluster-ref.ts';
import { rethrowWithHint } from '../inspect/liveness.ts';
import type { NetworkTable } from '../spec/network-table.ts';
import { type NetworkRecord, peersWithOtherConditions, rowInForce, type TableChange } from '../spec/network-update.ts';
import { withLinks } from '../spec/runtime-settings.ts';
import type { SettingsBackup } from '../state/cluster-state.ts';
import type { AtLeader, ClusterWithLeader } from './at-leader.ts';
import { type Benchmark, describeSuspended, findBenchmark, readBackup, withSettingsLock, writeBackup } from './backup-store.ts';
import { setMeasuredQuorum } from './change-settings.ts';
import { backupFieldsOf } from './network-store.ts';
import { backupOfKilledRun } from './settings-backup.ts';
import { shapeOf, updateNetwork } from './update-network.ts';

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

export class SettingsLease {
  /** The network after this lease's last change; null before the first. */
  #network: NetworkRecord | null = null;
  readonly #cluster: Cluster;
  readonly #atLeader: AtLeader;
  /** Used only if the backup could not be stored. */
  #backupInMemory: SettingsBackup;
  readonly #initialQuorum: number;
  /** Every quorum that the benchmark has found or sent. Null if this lease only restores the settings of a benchmark that was killed. */
  readonly #benchmarkQuorums: Set<number> | null;
  /** The quorum that the benchmark has set last, with the epoch of the leader that confirmed it. Null while that is uncertain. */
  #lastConfirmedQuorum: { readonly quorum: number; readonly epoch: number } | null = null;
  /** The length of the backup's `typed_quorums` at the last `setQuorum`. */
  #typedQuorumCount = 0;

  /** Saves the user's settings in the backup, and returns the lease. Returns null if another benchmark has the lease. */
  static acquire(cluster: Cluster, atLeader: AtLeader): Promise<SettingsLease | null> {
    return withSettingsLock(cluster, async () => {
      if (otherBenchmark(cluster) !== null) return null;
      const { leader, quorum, network } = await atLeader(readSettings);
      // An existing backup was not restored, so the quorum that was just found may be that of a killed benchmark.
      const userSettings = { quorum, ...readBackup(cluster) };
      // The process, the leader and `network_changes` describe this benchmark, so they are new.
      const backup = { ...userSettings, ...backupFieldsOf(network), ...thisProcess(), leader, network_changes: undefined };
      await writeBackup(cluster, backup);
      const lease = new SettingsLease(cluster, atLeader, backup, new Set([quorum]));
      lease.#network = network;
      return lease;
    });
  }

  /** Returns null if no benchmark was killed, and otherwise a warning for each setting that could not be restored. */
  static restoreAfterKilled(cluster: Cluster, atLeader: AtLeader): Promise<string[] | null> {
    return withSettingsLock(cluster, async () => {
      const backup = backupOfKilledRun(cluster);
      return backup === null ? null : new SettingsLease(cluster, atLeader, backup, null).#restore();
    });
  }

  private constructor(cluster: Cluster, atLeader: AtLeader, backup: SettingsBackup, benchmarkQuorums: Set<number> | null) {
    this.#cluster = cluster;
    this.#atLeader = atLeader;
    this.#backupInMemory = backup;
    this.#initialQuorum = backup.quorum;
    this.#benchmarkQuorums = benchmarkQuorums;
  }

  get backup(): SettingsBackup {
    return readBackup(this.#cluster) ?? this.#backupInMemory;
  }

  /** False if only this process has the backup, for example on a full disk. */
  get isStored(): boolean {
    return findBenchmark(this.#cluster)?.pid === process.pid;
  }

  /** Returns the quorums that the user has set with `kvctl quorum` since the benchmark last called `setQuorum`. */
  get quorumsTypedSince(): readonly number[] {
    return this.backup.typed_quorums?.slice(this.#typedQuorumCount) ?? [];
  }

  /** The user's table of the network, with the overrides of the benchmark. */
  get table(): NetworkTable {
    const { table, overrides } = this.#network as NetworkRecord;
    return withLinks(table, overrides.links);
  }

  /** Sets these delays, losses and seed until the lease is released, or until the user sets the same values. */
  async overrideNetwork(benchmark: Pick<TableChange, 'links' | 'seed'>): Promise<void> {
    await withSettingsLock(this.#cluster, () => this.#atLeader((target) => this.#updateNetwork(target, { benchmark })));
  }

  /** Returns true if another client has changed delays or losses since the benchmark began. `current` is what the leader reports. */
  isNetworkChanged(leader: string, current: NetworkResponse): boolean {
    if (this.backup.network_changes !== undefined) return true;
    const shape = shapeOf(this.#cluster);
    return peersWithOtherConditions(rowInForce(this.#network as NetworkRecord, leader, shape.ids), current).length > 0;
  }

  /**
   * Sets the benchmark's quorum, and returns the previous one. If another client had set the previous quorum, it is restored at the end.
   */
  setQuorum(quorum: number): Promise<number> {
    const set = async (target: ClusterWithLeader): Promise<number> => {
      const { epoch } = await this.#backUpQuorumOfOtherClient(target);
      this.#benchmarkQuorums?.add(quorum);
      this.#lastConfirmedQuorum = null;
      const previous = await setMeasuredQuorum(target.client, target.leader.url, quorum);
      this.#lastConfirmedQuorum = { quorum, epoch };
      this.#typedQuorumCount = this.backup.typed_quorums?.length ?? 0;
      return previous;
    };
    return withSettingsLock(this.#cluster, () => this.#atLeader(set));
  }

  /** Restores the user's settings. Returns a warning for each that could not be restored, or that has changed during the run. */
  release(): Promise<string[]> {
    return withSettingsLock(this.#cluster, () => this.#restore());
  }

  async #restore(): Promise<string[]> {
    const failures: string[] = [];
    const quorumWarnings = await this.#atLeader((target) => this.#restoreQuorum(target)).catch(({ message }: Error) => {
      const setting = `quorum ${this.backup.quorum}`;
      failures.push(`could not restore ${setting} (${message}); once a node leads, type ${suggest(setting, optionOf(this.#cluster))}`);
      return [];
    });
    const networkWarnings = await this.#atLeader((target) => this.#restoreNetwork(target)).catch(({ message }: Error) => {
      failures.push(`could not restore the network of seed ${this.backup.seed} (${message})`);
      return [];
    });
    // After a failure the backup stays, so that later commands can report the settings that were not restored.
    if (failures.length === 0) await writeBackup(this.#cluster, null);
    return [...failures, ...quorumWarnings, ...networkWarnings];
  }

  async #restoreQuorum(target: ClusterWithLeader): Promise<string[]> {
    const { cluster, client, leader } = target;
    const { write_quorum: current } = await this.#backUpQuorumOfOtherClient(target);
    const { quorum } = this.backup;
    if (current !== quorum)
      await setMeasuredQuorum(client, leader.url, quorum).catch((error: unknown) => rethrowWithHint(error, cluster, quorum));
    return quorum === this.#initialQuorum ? [] : [`another client set quorum ${quorum} during the run, so it stays`];
  }

  /** If another client has set the quorum that is in force, writes it into the backup. Returns the leader's status. */
  async #backUpQuorumOfOtherClient({ client, leader }: ClusterWithLeader): Promise<NodeStatus> {
    const status = await client.status(leader.url);
    if (status.phase === 'open' && !this.#hasBenchmarkQuorum(status)) {
      this.#backupInMemory = { ...this.backup, quorum: status.write_quorum };
      await writeBackup(this.#cluster, this.#backupInMemory);
    }
    return status;
  }

  /**
   * Returns true if the quorum in force comes from the benchmark, and not from another client. Usually only the quorum that the benchmark
   * has set last counts. After a failed request or a change of the leader, any of its earlier quorums may be in force, too.
   */
  #hasBenchmarkQuorum({ epoch, write_quorum: quorum }: NodeStatus): boolean {
    if (this.#lastConfirmedQuorum?.epoch === epoch) return this.#lastConfirmedQuorum.quorum === quorum;
    // The quorums of a killed benchmark are unknown, so any quorum counts as one of them.
    return this.#benchmarkQuorums?.has(quorum) ?? true;
  }

  async #restoreNetwork(target: ClusterWithLeader): Promise<string[]> {
    await this.#updateNetwork(target, { benchmark: 'end' });
    const isOwnBenchmark = this.#benchmarkQuorums !== null;
    return isOwnBenchmark && this.backup.network_changes !== undefined
      ? ['another client changed delays during the run, so they stay']
      : [];
  }

  async #updateNetwork({ cluster, leader }: ClusterWithLeader, change: TableChange): Promise<void> {
    const { record, backup } = await updateNetwork(cluster, change, {
      leader: leader.id,
      required: [leader.id],
      backup: this.#backupInMemory,
    });
    this.#network = record;
    this.#backupInMemory = backup ?? this.#backupInMemory;
  }
}

/** The update of the network changes nothing, but moves the user's changes over HTTP into the table, so that they are restored. */
async function readSettings({
  cluster,
  client,
  leader,
}: ClusterWithLeader): Promise<{ leader: string; quorum: number; network: NetworkRecord }> {
  const { write_quorum: quorum } = await client.quorum(leader.url);
  const { record } = await updateNetwork(cluster, {}, { leader: leader.id, required: [leader.id] });
  return { leader: leader.id, quorum, network: record };
}
