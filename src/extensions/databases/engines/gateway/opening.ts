/**
 * Takes the primary from `opening` to `open` (leadership.ts), and compares the logs of the replicas with its own.
 *
 * A primary can come back from a start with less data than it had, for example from a backup. If it took writes at once, the replicas that
 * still have the lost writes would diverge from it. So after each start it stays closed until each replica that responds has been compared
 * with it. The same holds after a rewind (rewind-watch.ts).
 *
 * Every call to a server takes time. After each one, `phase === leadership.phase` checks that no restart or promotion came in between.
 *
 * In the phase `opening`, the primary is compared with the replicas. It becomes `outdated` if one of them is ahead. Otherwise it is
 * `installing` while its server is configured, and then `open`. `engine.control` is null for etcd, which compares its logs itself.
 *
 * Invariant: a primary opens after each of its starts, and only if no replica that responds has records that it lacks.
 */
import { within } from '../../../../io/wait.ts';
import { list } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';
import { type LogRelation, UNKNOWN_POSITION } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import type { PrimaryPhase } from './leadership.ts';
import type { WatchedLog } from './rewind-watch.ts';

/** How long a caller waits for a comparison. A comparison that takes longer continues, and a later call gets its result. */
const COMPARE_MS: Ms = 2_000;
/** How long a primary that has started waits for replicas that are starting, too. */
const WAIT_FOR_REPLICAS_MS: Ms = 20_000;

export class Opening {
  readonly #context: GatewayContext;
  readonly #comparisons = new Map<number, { readonly phase: PrimaryPhase; readonly done: Promise<void> }>();
  /** By node: the error of its last comparison. */
  readonly #failures = new Map<number, string>();
  /**
   * The primary's position before its first comparison. If only the gateway has restarted, the server still has its clients, and one of
   * them may reset the log during the comparisons. The position is then lower afterwards.
   */
  #comparedLog: WatchedLog | null = null;
  #obstacle: string | null = null;
  #version = { incarnation: null as string | null, text: '' };

  constructor(context: GatewayContext) {
    this.#context = context;
  }

  /** Why the last attempt to open the primary failed; null if it did not. */
  get obstacle(): string | null {
    return this.#obstacle;
  }

  /** The primary's server version, as of its last opening. */
  get version(): string {
    return this.#version.text;
  }

  whyNotCompared(node: number): string | null {
    return this.#failures.get(node) ?? null;
  }

  /** Takes the primary as far as it can go now. Rejects if its server fails, and waits for a frozen one without limit. */
  async advance(): Promise<void> {
    const { leadership } = this.#context;
    const { primary } = leadership.roles;
    try {
      await this.#context.servers.watchPrimary();
      await this.detectStart();
      const obstacle = await this.#compareAllReplicas(leadership.phase);
      await this.#install(leadership.phase);
      this.#obstacle = obstacle;
    } catch (error) {
      this.recordFailure(primary, error as Error);
      throw error;
    }
  }

  /** Records the error of the primary as the obstacle. If its last response before the error showed a rewind, that is recorded, too. */
  recordFailure(node: number, { message }: Error): void {
    const { phase, roles } = this.#context.leadership;
    if (node !== roles.primary) return;
    this.#obstacle = message;
    try {
      if (phase.name !== 'promoting') this.#recordRewind();
    } catch (error) {
      // The file could not be saved. The next failure tries again.
      this.#obstacle = (error as Error).message;
    }
  }

  /** Closes a primary that has started again, or has begun a new log. */
  async detectStart(): Promise<void> {
    const { leadership, servers, replicas, time } = this.#context;
    const { phase, roles } = leadership;
    if (phase.name === 'promoting') return;
    const incarnation = await servers.incarnationOf(roles.primary);
    if (phase === leadership.phase) this.#recordRewind();
    const hasStarted = leadership.primaryStarted(phase, incarnation, time.now());
    if (!hasStarted) return;
    for (const node of servers.all) replicas.invalidateComparison(node);
  }

  #recordRewind(): void {
    const { leadership, rewinds, replicas, servers, log } = this.#context;
    // A rewind is unrecorded from its detection until this method has withdrawn the comparisons with the old log.
    if (!rewinds.isUnrecorded) return;
    const { primary } = leadership.roles;
    replicas.recordRewind(primary);
    rewinds.markRecorded();
    leadership.disconnectReplicas();
    log.warn({ from: rewinds.rewoundFrom }, `the position of ${servers.idOf(primary)} went backwards, so it has a new log`);
  }

  /**
   * Call it as soon as a replica connects to its link, which shows that it has read its own log. If it still accepts no queries then, as
   * a new copy of a running PostgreSQL does, only its files can be compared.
   */
  async compareIfStillStarting(node: number): Promise<void> {
    const { engine, leadership, replicas, processes, time } = this.#context;
    if (replicas.mayFollow(node)) return;
    const startupCheck = engine.control?.isStarting?.(node);
    if (startupCheck === undefined) return;
    const isStarting = await within(COMPARE_MS, startupCheck, time);
    if (!isStarting) return;

    const relation = engine.control?.compareFiles?.(node, leadership.roles.primary) ?? 'unknown';
    // If the files are inconclusive, a divergence that is on record still counts.
    const isAhead = relation === 'ahead' || (relation === 'unknown' && replicas.mayHaveDiverged(node));
    // A stranded replica never finishes its start, because it waits for a part of the log that the primary lacks.
    if (isAhead) return replicas.recordStranded(node, processes.pidOf(node));
    // The incarnation is unknown, because the replica accepts no queries. The last argument matters only for a replica that is ahead.
    replicas.recordComparison(node, null, relation, false);
  }

  /** Ends the divergence of a replica that was emptied. Unlike a comparison, this needs no primary. */
  async detectPurge(node: number): Promise<void> {
    const { replicas, servers } = this.#context;
    if (!replicas.mayHaveDiverged(node)) return;
    const seen = await servers.tryObserve(node, COMPARE_MS);
    if (seen?.isEmpty && replicas.mayHaveDiverged(node)) replicas.recordEmptied(node);
  }

  /** Compares a replica's log with the primary's, unless the replica may follow already. An excluded replica may have new data by now. */
  async compare(node: number): Promise<void> {
    const { leadership, replicas, time } = this.#context;
    const { phase, roles } = leadership;
    if (replicas.mayFollow(node) || node === roles.primary || phase.incarnation === null) return;
    // A promoted node has no record of its epoch before it is installed, so the logs that it replaces would seem to be ahead.
    if (phase.name === 'installing' || phase.name === 'promoting') return;
    let comparison = this.#comparisons.get(node);
    if (comparison?.phase !== phase) {
      comparison = { phase, done: this.#runComparison(node, phase) };
      this.#comparisons.set(node, comparison);
    }
    await within(COMPARE_MS, comparison.done, time);
  }

  async #runComparison(node: number, phase: PrimaryPhase): Promise<void> {
    const { engine, leadership, replicas, servers } = this.#context;
    const { primary } = leadership.roles;
    const replicaIncarnation = await servers.incarnationOf(node).catch(() => null);
    // etcd compares the logs of its members itself.
    const relation = await (engine.control?.compareLog(node, primary).catch((error: Error) => error) ?? 'contained');
    const primaryIncarnation = await servers.incarnationOf(primary).catch(() => null);
    if (phase !== leadership.phase) return;
    this.#comparisons.delete(node);
    this.#failures.delete(node);
    if (relation instanceof Error) {
      this.#failures.set(node, relation.message);
      return;
    }
    // If the primary has restarted meanwhile, the result is about a log that may no longer exist.
    if (primaryIncarnation !== phase.incarnation) return;
    // A replica that is ahead of an open primary has diverged, because that primary may have taken new writes.
    const hasPrimaryOpened = phase.name === 'open';
    replicas.recordComparison(node, replicaIncarnation, this.#allowForDirectWrites(node, relation), hasPrimaryOpened);
  }

  /** If clients have written directly to a replica, its log is longer although the primary has lost nothing. */
  #allowForDirectWrites(node: number, relation: LogRelation): LogRelation {
    return relation === 'ahead' && this.#context.readings.mayHaveOwnWrites(node) ? 'unknown' : relation;
  }

  /** Compares the replicas, and moves the primary on to `outdated` or `installing`. Returns what it waits for; null if nothing. */
  async #compareAllReplicas(phase: PrimaryPhase): Promise<string | null> {
    if (phase.name !== 'opening' && phase.name !== 'outdated') return null;
    const { leadership, replicas, servers, processes, time } = this.#context;
    // An interrupted promotion has already chosen this log. It is completed without a comparison, in which the logs that it replaces would
    // seem to be ahead.
    if (await this.#hasPromotedLog(phase)) {
      replicas.recordPromotion(leadership.roles.primary, null);
      leadership.foundCurrent(phase);
      return null;
    }
    await this.#noteComparedLog(phase);
    const others = servers.except(leadership.roles.primary);
    await Promise.all(others.map((node) => this.compare(node)));
    if (replicas.isPrimaryOutdated) {
      leadership.foundOutdated(phase);
      return whyOutdated(this.#context);
    }
    // A replica whose process runs may still be starting, and may turn out to be ahead. The primary waits for it for a limited time.
    const uncompared = others.filter((node) => !replicas.isCompared(node) && processes.isRunning(node));
    const mayStillWait = phase.name === 'opening' && time.now() - phase.since < WAIT_FOR_REPLICAS_MS;
    if (uncompared.length > 0 && mayStillWait) return `its log is compared with that of ${list(servers.idsOf(uncompared))} first`;
    if (await this.#detectEarlyRewind(phase)) return 'it has a new log';
    // A slow comparison may have ended meanwhile.
    if (replicas.isPrimaryOutdated) return whyOutdated(this.#context);
    leadership.foundCurrent(phase);
    return null;
  }

  /**
   * Sets `#comparedLog`, once for each epoch and incarnation. An engine has `positionOf` only if the log of a running server can be reset,
   * so the others need no such record.
   */
  async #noteComparedLog(phase: PrimaryPhase): Promise<void> {
    const { engine, leadership } = this.#context;
    const { epoch, primary } = leadership.roles;
    const { incarnation } = phase;
    if (incarnation === null || engine.control?.positionOf === undefined || this.#comparedLogOf(phase) !== null) return;
    const highest = await engine.control.positionOf(primary);
    // A concurrent call may have recorded a position during the wait. The first record stays.
    if (phase === leadership.phase) this.#comparedLog = this.#comparedLogOf(phase) ?? { epoch, incarnation, highest };
  }

  #comparedLogOf({ incarnation }: PrimaryPhase): WatchedLog | null {
    const log = this.#comparedLog;
    return log?.epoch === this.#context.leadership.roles.epoch && log.incarnation === incarnation ? log : null;
  }

  /** Returns true if the primary has gone backwards since its comparisons began. */
  async #detectEarlyRewind(phase: PrimaryPhase): Promise<boolean> {
    const { leadership, rewinds, servers } = this.#context;
    const log = this.#comparedLogOf(phase);
    if (log === null || phase !== leadership.phase) return false;
    rewinds.watch(log);
    await servers.watchPrimary();
    return rewinds.isUnrecorded;
  }

  /** Returns true if a crash has interrupted the promotion of the primary, and the primary still has what it was promoted with. */
  async #hasPromotedLog(phase: PrimaryPhase): Promise<boolean> {
    const { leadership, servers } = this.#context;
    const { promotedAtPosition, roles } = leadership;
    if (promotedAtPosition === null) return false;
    const { received, incarnation } = await servers.observe(roles.primary, COMPARE_MS);
    return phase === leadership.phase && incarnation === phase.incarnation && received >= promotedAtPosition;
  }

  /** Makes the server take writes with the quorum, and opens it. */
  async #install(phase: PrimaryPhase): Promise<void> {
    if (phase.name !== 'installing') return;
    const { leadership, reconciler, refills, rewinds, snapshots, engine } = this.#context;
    const { primary, epoch } = leadership.roles;
    const { incarnation } = phase;
    if (incarnation !== this.#version.incarnation) this.#version = { incarnation, text: await engine.version(primary) };
    await reconciler.reconcile(primary);
    // In another phase, the reconciler may not have made the node the primary.
    if (phase === leadership.phase) await snapshots.begin(epoch);
    const position = await engine.control?.positionOf?.(primary);
    if (phase === leadership.phase && engine.control !== null) {
      // `refills` records which nodes certainly have all writes that they have acknowledged. An open primary has.
      refills.primaryOpened(primary, incarnation);
      // Rewinds of a promoted primary are detected only from here on. Its log may have been reset since the promotion, so the position
      // of the promotion counts as reached.
      const reached = position === undefined ? UNKNOWN_POSITION : Math.max(position, leadership.promotedAtPosition ?? 0);
      rewinds.primaryOpened(incarnation, reached);
    }
    leadership.installed(phase);
  }
}

export function whyOutdated({ servers, replicas }: GatewayContext): string {
  return `it lacks writes that are on ${list(servers.idsOf(replicas.ahead))}`;
}
