/**
 * Lends the quorum and the network of a running cluster to one benchmark at a time, and restores the user's settings afterwards.
 *
 * Meanwhile, the user's settings are in a backup (backup-store.ts). A change that the user makes during the benchmark must outlast it. For
 * example, the user has quorum 3, the benchmark sets 1, and the user then sets 2: at the end the quorum is 2, and not 3. `kvctl quorum` and
 * `kvctl network` write such a change into the backup. A change over HTTP is detected because the leader reports another value than the
 * benchmark has set.
 */
import { thisProcess } from '../../io/process.ts';
import { until } from '../../io/wait.ts';
import { suggest } from '../../lib/suggested-command.ts';
import type { Ms } from '../../lib/units.ts';
import type { NetworkRequest, NetworkResponse, NodeStatus } from '../../store/api/api.ts';
import { KvClient } from '../../store/client/kv-client.ts';
import { accessTo, type Cluster, optionOf } from '../inspect/cluster-ref.ts';
import { rethrowWithHint } from '../inspect/liveness.ts';
import { type EncodedLink, encodeLinks } from '../spec/runtime-settings.ts';
import type { SettingsBackup } from '../state/cluster-state.ts';
import type { AtLeader, ClusterWithLeader } from './at-leader.ts';
import { type Benchmark, describeSuspended, findBenchmark, readBackup, withSettingsLock, writeBackup } from './backup-store.ts';
import { sendToFollowers, setMeasuredQuorum, settingsInForce } from './change-settings.ts';
import { backupOfKilledRun } from './settings-backup.ts';

const POLL_MS: Ms = 100;
/** Limits the reading of the user's settings, which would otherwise hang if all followers are paused. */
const RESPONSE_TIMEOUT_MS: Ms = 5_000;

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
  /** The network as the benchmark has set it; null if that is unknown, and all of it is to be restored. */
  #benchmarkNetwork: NetworkResponse | null = null;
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
      const found = await atLeader(readSettings);
      // An existing backup was not restored, so the settings that were just found may be those of a killed benchmark.
      const userSettings = { ...found, ...readBackup(cluster) };
      // The process, the leader and `network_changes` (how often `kvctl network` has run since) describe this benchmark, so they are new.
      const backup = { ...userSettings, ...thisProcess(), leader: found.leader, network_changes: undefined };
      await writeBackup(cluster, backup);
      return new SettingsLease(cluster, atLeader, backup, new Set([found.quorum]));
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

  /** Records the network that the benchmark has set, so that a change by another client can be detected. */
  recordNetwork(network: NetworkResponse): void {
    this.#benchmarkNetwork = network;
  }

  /** Returns true if another client has changed delays or losses since `recordNetwork`. */
  isNetworkChanged(current: NetworkResponse): boolean {
    return this.backup.network_changes !== undefined || !haveSameLinks(this.#benchmarkNetwork ?? current, current);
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

  async #restoreNetwork({ cluster, client, leader }: ClusterWithLeader): Promise<string[]> {
    const { backup } = this;
    const current = await client.network(leader.url);
    // A difference between the benchmark's network and the current one is a change by another client, and stays. That comparison needs
    // a record from the same leader, because a new leader may have other links anyway. Without such a record, the whole current network
    // counts as the benchmark's, and so all of it is restored.
    const isSameLeader = leader.id === backup.leader;
    const ofBenchmark = isSameLeader && this.#benchmarkNetwork !== null ? this.#benchmarkNetwork : current;
    const links = Object.entries(backup.links).map(([id, saved]) => {
      return [id, linkToRestore(saved, ofBenchmark.nodes[id], current.nodes[id])] as const;
    });
    const seed = current.seed === ofBenchmark.seed ? backup.seed : current.seed;
    const requestFor = (node: string): NetworkRequest => ({ seed, nodes: Object.fromEntries(links.filter(([id]) => id !== node)) });
    await client.setNetwork(leader.url, requestFor(leader.id));
    // A follower has the links of the benchmark if it has led meanwhile, or if `kvctl network` has passed them on.
    await sendToFollowers(cluster, leader, requestFor);
    const isChanged = backup.network_changes !== undefined || !haveSameLinks(ofBenchmark, current);
    return isChanged && this.#benchmarkNetwork !== null ? ['another client changed delays during the run, so they stay'] : [];
  }
}

/** Returns the saved link, except that a delay or loss stays as it is if another client has changed it during the benchmark. */
function linkToRestore(saved: EncodedLink, ofBenchmark: EncodedLink | undefined, current: EncodedLink | undefined): EncodedLink {
  if (ofBenchmark === undefined || current === undefined) return saved;
  const delay = current.delay === ofBenchmark.delay ? saved.delay : current.delay;
  const loss = current.loss === ofBenchmark.loss ? saved.loss : current.loss;
  return { delay, loss };
}

/** Compares the delays and losses of the followers that both responses have. */
function haveSameLinks(a: NetworkResponse, b: NetworkResponse): boolean {
  return Object.entries(a.nodes).every(([id, link]) => {
    const other = b.nodes[id] ?? link;
    return other.delay === link.delay && other.loss === link.loss;
  });
}

async function readSettings({ cluster, leader }: ClusterWithLeader): Promise<Omit<SettingsBackup, 'pid' | 'start_time'>> {
  const client = new KvClient({ ...accessTo(cluster), timeoutMs: RESPONSE_TIMEOUT_MS });
  const { seed } = await client.network(leader.url);
  const { quorum, links } = await settingsInForce({ leader, nodes: cluster.nodes }, client);
  return { leader: leader.id, seed, quorum, links: encodeLinks(links) };
}
