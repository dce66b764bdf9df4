/**
 * Applies a WRITE_QUORUM that differs from the one of this node's last start, by the same steps as `POST /admin/quorum`.
 *
 * Invariant: the later decision wins. A changed value replaces only the setting that the node had stored when it was started with that
 * value. It stays pending, also across restarts, until the node leads, and is dropped as soon as the cluster has a newer setting. So neither
 * a restart nor a failover undoes `kvctl quorum`.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Log } from '../../io/log.ts';
import type { QuorumSetting } from '../core/record.ts';
import { compareVersions, type Version } from '../core/version.ts';
import type { NodeConfig } from './config.ts';
import { loadRememberedQuorum, type RememberedQuorum, saveRememberedQuorum } from './remembered-quorum.ts';
import type { Runtime } from './runtime.ts';

/** Pause after an attempt that did not reach a majority. */
const RETRY_MS = 200;
/** `setAt` of a quorum that the first leader took from its environment. */
const FIRST_START: Version = { epoch: 1, seq: 0 };

export class ConfiguredQuorum {
  readonly #runtime: Runtime;
  readonly #log: Log;
  readonly #dataDir: string;
  readonly #quorum: number;
  /** See `RememberedQuorum.replaces`. */
  #replaces: Version | null = null;
  #isApplying = false;
  #hasWarned = false;
  #lastSave: Promise<unknown> = Promise.resolve();

  private constructor(runtime: Runtime, log: Log, dataDir: string, quorum: number) {
    this.#runtime = runtime;
    this.#log = log;
    this.#dataDir = dataDir;
    this.#quorum = quorum;
  }

  /**
   * Compares the environment with that of the last start. Returns null if there is nothing to compare: for a node without a disk or without
   * WRITE_QUORUM, and for a node of `kvctl up`, which sets the quorum itself.
   * @param stored the cluster's setting in this node's data
   */
  static async open(config: NodeConfig, stored: QuorumSetting | null, runtime: Runtime, log: Log): Promise<ConfiguredQuorum | null> {
    const { dataDir, quorum, isQuorumGiven, managedCluster, isInitialLeader } = config;
    if (dataDir === null || quorum === null || !isQuorumGiven || managedCluster !== null) return null;
    const configured = new ConfiguredQuorum(runtime, log, dataDir, quorum);
    await configured.#compare(stored, isInitialLeader);
    return configured;
  }

  /** True until a changed value is in force or dropped. */
  get isPending(): boolean {
    return this.#replaces !== null;
  }

  /** Takes the next step, if there is one. Call it after each turn of the core. */
  turn(): void {
    if (this.#replaces === null || this.#isApplying) return;
    const { replica, store } = this.#runtime;
    const setting = replica.leader === null ? store.position().quorum : replica.leader.settledQuorum;
    if (setting === null) return;
    if (compareVersions(setting.setAt, this.#replaces) !== 0) this.#drop(setting);
    else if (replica.refusal() === null) void this.#apply();
  }

  /** Resolves when nothing is being written any more. */
  async close(): Promise<void> {
    await this.#lastSave;
  }

  async #compare(stored: QuorumSetting | null, isInitialLeader: boolean): Promise<void> {
    const remembered = await loadRememberedQuorum(this.#dataDir).catch((error: Error) => {
      this.#log.warn(`the WRITE_QUORUM of the last start cannot be read: ${error.message}`);
      return null;
    });
    const before = remembered ?? (isInitialLeader ? firstStartIn(stored) : null);
    const differs = stored !== null && stored.quorum !== this.#quorum;
    const facts = { write_quorum: stored?.quorum, configured: this.#quorum };
    if (before?.quorum === this.#quorum) this.#replaces = before.replaces;
    else if (before !== null && differs) this.#replaces = stored.setAt;
    // A change that is not recorded would be repeated at the next start, and could then undo a later one.
    if (remembered?.quorum !== this.#quorum && !(await this.#remember(this.#replaces))) this.#replaces = null;
    else if (this.isPending) this.#log.info(facts, 'WRITE_QUORUM has changed: it takes effect when a node with this value leads');
    else if (differs && before === null)
      this.#log.warn(facts, 'WRITE_QUORUM is not applied, because its value at the last start is unknown: use `kvctl quorum`');
    else if (differs) this.#log.info(facts, 'WRITE_QUORUM is not applied, because it is the same as at the last start');
  }

  async #apply(): Promise<void> {
    const runtime = this.#runtime;
    this.#isApplying = true;
    const outcome = await runtime.setQuorum(this.#quorum, false);
    if (outcome.ok) void this.#remember(null);
    else if (outcome.code === 'invalid_quorum') {
      this.#log.warn({ configured: this.#quorum }, `WRITE_QUORUM is not applied: ${outcome.message}`);
      void this.#remember(null);
    } else if ('majority' in outcome.detail) {
      if (!this.#hasWarned) this.#log.warn({ configured: this.#quorum }, 'WRITE_QUORUM is not in force yet: waiting for a majority');
      this.#hasWarned = true;
      // The leader withdraws a change that it has sent already by a new setting of the old quorum, which is not a later decision.
      const withdrawal = outcome.detail.may_apply_later === true ? runtime.replica.leader?.settledQuorum : null;
      if (withdrawal) await this.#remember(withdrawal.setAt);
      await sleep(RETRY_MS, undefined, { ref: false });
    }
    this.#isApplying = false;
    if (!runtime.stopped.aborted) runtime.wake();
  }

  #drop({ quorum }: QuorumSetting): void {
    void this.#remember(null);
    if (quorum === this.#quorum) return;
    this.#log.warn(
      { write_quorum: quorum, configured: this.#quorum },
      'this node does not apply WRITE_QUORUM: the cluster has a newer setting',
    );
  }

  /** Returns false, after a warning, if the file cannot be written. */
  #remember(replaces: Version | null): Promise<boolean> {
    this.#replaces = replaces;
    const saved = this.#lastSave
      .then(() => saveRememberedQuorum(this.#dataDir, { quorum: this.#quorum, replaces }))
      .then(
        () => true,
        (error: Error) => {
          this.#log.warn(`WRITE_QUORUM cannot be recorded, so a new value may not be applied: ${error.message}`);
          return false;
        },
      );
    this.#lastSave = saved;
    return saved;
  }
}

/** A start without WRITE_QUORUM writes no file. If the quorum is still that of the first start, the first leader was started with it. */
function firstStartIn(stored: QuorumSetting | null): RememberedQuorum | null {
  return stored !== null && compareVersions(stored.setAt, FIRST_START) === 0 ? { quorum: stored.quorum, replaces: null } : null;
}
