/**
 * Translates between an engine and kvctl's HTTP API: writes, and what a node reports about itself and its replicas. routes.ts
 * serves it, with one port per node; dump.ts reads whole nodes, network.ts has the simulated network, and promotion.ts makes
 * another node the primary.
 */

import { dirname, join } from 'node:path';
import type { Log } from '../../io/log.ts';
import { sleep } from '../../io/wait.ts';
import { KvctlError } from '../../lib/errors.ts';
import { suggest } from '../../lib/suggested-command.ts';
import { count } from '../../lib/text.ts';
import type { Ms } from '../../lib/units.ts';
import type { NodeStatus, ReplicaStatus } from '../../store/api/api.ts';
import type { EngineName } from '../../store/api/store.ts';
import { CommonMetrics } from '../../store/node/metrics.ts';
import { asKvctlError } from '../../store/node/response.ts';
import type { RequestedWrite } from '../../store/node/routes/write.ts';
import {
  type AcknowledgedWrite,
  type Engine,
  type EngineStatus,
  type EngineWrite,
  EPOCH_SIZE,
  formatSeq,
  hasApplied,
  isRefused,
  tryWithin,
  UNKNOWN_POSITION,
  type WriteOutcome,
  within,
} from '../engine.ts';
import { quorumLimit, traitsOf } from '../traits.ts';
import { Gate } from './gate.ts';
import type { GatewayNetwork } from './network.ts';
import { pidIn } from './owners.ts';
import { DatabaseQuorum } from './quorum.ts';
import { RefillWatch } from './refill-watch.ts';
import type { RolePorts } from './role-port.ts';
import { GatewayTrace, type TracedFollower } from './trace.ts';

export interface GatewayConfig {
  readonly engine: EngineName;
  /** All nodes of the cluster, n1 first. */
  readonly members: readonly { readonly id: string; readonly url: string }[];
  readonly quorum: number;
  /** Identifies the cluster, and stays the same when the gateway is started again. */
  readonly lineage: string;
  /** The cluster's state file, which says by which process each node runs. */
  readonly stateFile: string;
  /**
   * The file with the term, which is an epoch together with its primary. The gateway persists it for its next start, and for the driver,
   * which copies the data of the primary.
   */
  readonly termFile: string;
  /** The epoch of that term when the gateway starts. */
  readonly epoch: number;
  readonly quorumTimeoutMs: Ms;
}

type GatewayWrite = RequestedWrite & Pick<EngineWrite, 'isOwnOnly'>;

/** A write that the engine has acknowledged, with what the gateway adds for the response. */
export interface AcceptedWrite extends AcknowledgedWrite {
  /** The write quorum that applied. */
  readonly required: number;
  /** The smallest latency that the delays allow; null if too few replicas are reached. */
  readonly floorMs: Ms | null;
}

/** The timeout for polling one node among many. A frozen node never responds. */
export const POLL_TIMEOUT_MS = 400;
/** The timeout if a request is about this node alone. It is longer, so that a slow node is not reported as unreachable. */
export const NODE_STATUS_TIMEOUT_MS = 2_000;
/** How long a change of the quorum may take. After that time it may still come into force. */
const QUORUM_CHANGE_MS = 20_000;
const START_POLL_MS = 20;
const OUTDATED_POLL_MS = 1_000;
/** Tells `Engine.whyReplicaIsStuck` that it is not known how far the replica is behind. */
const UNKNOWN_LAG = Number.POSITIVE_INFINITY;

export class Gateway {
  readonly config: GatewayConfig;
  readonly engine: Engine;
  readonly network: GatewayNetwork;
  readonly quorum: DatabaseQuorum;
  /** Null if applications do not connect to the database itself. */
  readonly rolePorts: RolePorts | null;
  readonly trace = new GatewayTrace();
  /** 1 for the first primary, one more for each that was promoted. */
  epoch: number;
  readonly gate: Gate;
  /** Writes that are under way. */
  pendingWrites = 0;
  /** The metrics of each node. A write counts for the primary. */
  readonly #metrics: readonly CommonMetrics[];
  /** When each node last responded; null: never. */
  readonly #heardAt: (Ms | null)[];
  /** When each node was last seen caught up with the primary. */
  readonly #caughtUpAt: Ms[];
  readonly #refills: RefillWatch;
  #version = '';
  /** Why the primary could not be asked whether it has started; null if it could. */
  #contactError: string | null = null;

  constructor(config: GatewayConfig, engine: Engine, network: GatewayNetwork, rolePorts: RolePorts | null = null) {
    this.rolePorts = rolePorts;
    this.config = config;
    this.engine = engine;
    this.network = network;
    this.quorum = new DatabaseQuorum(engine, config.quorum, join(dirname(config.termFile), 'quorums.json'));
    this.#refills = new RefillWatch(dirname(config.termFile));
    const ids = config.members.map(({ id }) => id);
    const lead = (): Promise<void> => this.lead(engine.primary, this.quorum.inForce);
    this.gate = new Gate({ engine, ids, stateFile: config.stateFile, dataRoot: dirname(config.termFile), lead });
    network.guard((node) => this.gate.admitsReplica(node));
    this.epoch = config.epoch;
    this.#metrics = config.members.map(() => new CommonMetrics());
    this.#heardAt = config.members.map(() => null);
    this.#caughtUpAt = config.members.map(() => performance.now());
  }

  /**
   * Returns when the primary takes writes with the quorum of the cluster. It may have to become the primary first (promotion.ts).
   * Until then it tries again, because the database may still be starting, and logs each new reason for a failure. Meanwhile
   * another node may replace a primary that is gone for good.
   */
  async open(log: Log): Promise<void> {
    for (
      let logged: string | null = null;
      !(await this.#checkPrimary());
      await sleep(this.gate.isOutdated ? OUTDATED_POLL_MS : START_POLL_MS)
    ) {
      const reason = this.#whyClosed;
      if (reason !== logged) log.warn({ reason, node: this.idOf(this.engine.primary) }, 'the primary takes no writes yet');
      logged = reason;
    }
  }

  /** Returns false instead of an error of `Gate.check`. */
  async #checkPrimary(): Promise<boolean> {
    try {
      const isOpen = await this.gate.check();
      this.#contactError = null;
      return isOpen;
    } catch (error) {
      this.#contactError = (error as Error).message;
      return false;
    }
  }

  get #whyClosed(): string | null {
    return this.#contactError ?? this.gate.whyClosed;
  }

  /** Makes a node take writes in the present epoch. */
  async lead(node: number, quorum: number): Promise<void> {
    await this.quorum.set(quorum, () => this.engine.lead(node, this.epoch, quorum));
    this.#version = await this.engine.version().catch(() => this.#version);
  }

  idOf(node: number): string {
    return this.config.members[node]?.id ?? '';
  }

  get title(): string {
    return traitsOf(this.config.engine).title;
  }

  roleOf(node: number): 'leader' | 'follower' {
    return node === this.engine.primary ? 'leader' : 'follower';
  }

  /** Throws `not_leader`, naming the leader. */
  requireLeader(node: number): void {
    if (node === this.engine.primary) return;
    const { id, url } = this.config.members[this.engine.primary] as GatewayConfig['members'][number];
    throw new KvctlError('not_leader', `expected a call to the leader ${id}, got one to ${this.idOf(node)}`, {
      leader: id,
      leader_url: url,
    });
  }

  /** Calls `Engine.status`, with its side effects. Throws `storage_failed` after a timeout or an error of the database. */
  async engineStatus(node: number, timeoutMs = POLL_TIMEOUT_MS): Promise<EngineStatus> {
    const status = await this.awaitResponse(node, timeoutMs, this.#observe(node));
    this.#heardAt[node] = performance.now();
    // A replica gets its simulated delay only once it has caught up.
    if (status.isStreaming && !status.mayHaveLostWrites && node !== this.engine.primary) this.network.enableDelay(node);
    return status;
  }

  /** Returns the status of the engine, in which `mayHaveLostWrites` also covers earlier starts and losses. */
  async #observe(node: number): Promise<EngineStatus> {
    const { engine, gate } = this;
    if (engine.control === null) return engine.status(node);
    if (node === engine.primary) await within(POLL_TIMEOUT_MS / 2, this.#checkPrimary());
    const wasOpen = gate.isOpen;
    const status = await engine.status(node);
    const seen = { incarnation: await engine.control.incarnationOf(node), received: status.received, hasDiscarded: false };
    if (node === engine.primary) {
      // A primary that was still starting at the first check has not been noticed yet.
      if (gate.isOpen) await within(POLL_TIMEOUT_MS / 2, this.#checkPrimary());
      const isOpen = wasOpen && gate.isOpen;
      if (isOpen) this.#refills.observePrimary(node, seen);
      return { ...status, mayHaveLostWrites: !isOpen };
    }
    // A replica that was excluded may have got a new copy.
    if (gate.isOpen && gate.whyExcluded(node) !== null) await within(POLL_TIMEOUT_MS / 2, gate.standingOf(node));
    const received = gate.whyExcluded(node) === null ? status.received : UNKNOWN_POSITION;
    const isComplete = this.#refills.isComplete(node, { ...seen, received, hasDiscarded: status.mayHaveLostWrites ?? false });
    return { ...status, mayHaveLostWrites: !isComplete };
  }

  /** Awaits a call to a node's database. Throws `storage_failed` if it fails or times out. */
  async awaitResponse<T>(node: number, timeoutMs: Ms, work: Promise<T>): Promise<T> {
    // Wrapped, so that a result of null differs from a timeout.
    const wrapped = work.then((value) => ({ value }));
    const response = await within(timeoutMs, wrapped).catch((error) => {
      throw this.translateError(node, error);
    });
    if (response === null) throw this.translateError(node, new Error(`nothing came within ${timeoutMs} ms`));
    return response.value;
  }

  /** Translates an error of the engine: the database did not respond, it returned an error, or this is a bug of kvctl. */
  translateError(node: number, cause: unknown): KvctlError {
    if (cause instanceof KvctlError || cause instanceof TypeError || cause instanceof RangeError) return asKvctlError(cause);
    const id = this.idOf(node);
    const why = (cause as Error).message;
    const message = this.engine.isServerError(cause)
      ? `expected ${this.title} of ${id} to do this, but it answered: ${why}`
      : `expected ${this.title} of ${id} to answer, but it does not (${why}): ${suggest('status')} shows whether it runs`;
    return new KvctlError('storage_failed', message, { node: id }, cause);
  }

  async status(node: number): Promise<NodeStatus> {
    // A primary that is still starting gets a status that says what it waits for. If its port is closed, it is down: the error
    // is passed on, so that another node can be promoted.
    const status = await this.engineStatus(node, NODE_STATUS_TIMEOUT_MS).catch((error) => {
      if (node === this.engine.primary && !this.gate.isOpen && this.#whyClosed !== null && !isRefused(error.cause)) return null;
      throw error;
    });
    // A promotion may have ended meanwhile.
    const isPrimary = node === this.engine.primary;
    const isOpening = isPrimary && !this.gate.isOpen;
    const isOutdated = isPrimary && this.gate.isOutdated;
    const { active, idle } = performance.eventLoopUtilization();
    const { busyWaitMs } = this.network;
    const { user, system } = process.cpuUsage();
    const version = status === null ? '0.0' : formatSeq(status.head);
    const detail = this.#whyClosed === null ? '' : ` (${this.#whyClosed})`;
    const closedPhase = isOutdated ? 'looking' : 'installing';
    const phase = isOpening ? closedPhase : 'open';
    const opening = isOutdated ? this.gate.whyClosed : `${this.title} to take writes${detail}`;
    const blocked = status !== null && status.received > status.position ? await this.whyReplayIsBlocked(node) : null;
    const waitingFor = blocked ?? (isPrimary || this.gate.isOutdated ? null : await this.whyReplicaIsStuck(node, UNKNOWN_LAG));
    return {
      node: this.idOf(node),
      role: this.roleOf(node),
      phase: isPrimary ? phase : 'following',
      waiting_for: isOpening ? opening : waitingFor,
      epoch: this.epoch,
      lineage: this.config.lineage,
      incarnation: this.idOf(node),
      is_blank: false,
      ...(isOutdated && { is_outdated: true }),
      ...(blocked !== null && { is_blocked: true }),
      is_draining: false,
      members: [...this.config.members],
      leader: this.idOf(this.engine.primary),
      head: version,
      watermark: version,
      committed_through: version,
      write_quorum: this.quorum.inForce,
      k_min: this.quorum.kMin,
      forced_epoch: null,
      waiting_writes: this.pendingWrites,
      keys: 0,
      store: this.config.engine,
      engine: { version: this.#version, settings: this.engine.settings(this.quorum.inForce) },
      dialect: 'native',
      data_dir: null,
      pid: pidIn(this.config.stateFile, node) ?? 0,
      uptime_ms: performance.now(),
      loop: {
        active_ms: Math.max(0, active - busyWaitMs),
        idle_ms: idle + busyWaitMs,
        cpu_user_ms: user / 1000,
        cpu_system_ms: system / 1000,
        rss_bytes: process.memoryUsage.rss(),
      },
      notices: [],
      replicas: isPrimary && status !== null && !isOutdated ? await this.replicas(status) : [],
    };
  }

  /**
   * Polls each follower, and compares it with a status of the primary that was read just before. In a status, `position` and `received`
   * are positions in the engine's log (applied, and received), while `head` is the number of the newest write of kvctl.
   */
  async replicas(primary: EngineStatus): Promise<ReplicaStatus[]> {
    const followers = this.config.members.map((_, node) => node).filter((node) => node !== this.engine.primary);
    const statuses = await Promise.all(followers.map((node) => this.engineStatus(node).catch(() => null)));
    const received = statuses.map((status) => (status === null || status.mayHaveLostWrites ? UNKNOWN_POSITION : status.received));
    if (this.gate.isOpen) this.quorum.replicatedThrough(Math.min(primary.position, ...received));
    return Promise.all(followers.map((node, index) => this.#replicaStatus(node, statuses[index] ?? null, primary)));
  }

  async #replicaStatus(node: number, status: EngineStatus | null, primary: EngineStatus): Promise<ReplicaStatus> {
    const { id, url } = this.config.members[node] as GatewayConfig['members'][number];
    const now = performance.now();
    const isCaughtUp = status !== null && hasApplied(status, primary) && this.gate.whyExcluded(node) === null;
    if (isCaughtUp) this.#caughtUpAt[node] = now;
    const heardAt = this.#heardAt[node] ?? null;
    // A stuck replica keeps reconnecting, so `isStreaming` alternates. It is reported steadily as up and catching up.
    const isStuck = status !== null && (await this.whyReplicaIsStuck(node, primary.position - status.position)) !== null;
    const lag = status && (isCaughtUp ? 0 : lagOf(status, primary));
    return {
      node: id,
      url,
      link: status?.isStreaming === false || status?.mayHaveLostWrites || isStuck ? 'catch-up' : 'stream',
      is_up: (status?.isStreaming === true || isStuck) && !this.network.isCut(node, this.engine.primary),
      silent_ms: heardAt === null ? null : now - heardAt,
      is_blank: false,
      watermark: formatSeq(status?.head ?? 0),
      lag_records: lag,
      ...(status !== null && lag === null && { is_behind: true }),
      lag_ms: isCaughtUp ? 0 : now - (this.#caughtUpAt[node] ?? now),
      in_flight: 0,
      queued: 0,
    };
  }

  /** See `Engine.whyReplicaIsStuck`. */
  async whyReplicaIsStuck(node: number, behind: number): Promise<string | null> {
    return this.gate.whyExcluded(node) ?? tryWithin(POLL_TIMEOUT_MS, this.engine.whyReplicaIsStuck(node, behind));
  }

  /** See `PrimaryControl.whyReplayIsBlocked`. */
  async whyReplayIsBlocked(node: number): Promise<string | null> {
    return tryWithin(POLL_TIMEOUT_MS, this.engine.control?.whyReplayIsBlocked?.(node) ?? Promise.resolve(null));
  }

  async setQuorum(quorum: number): Promise<void> {
    this.checkQuorum(quorum);
    // The setting would undo the fence of a promotion.
    if (this.gate.promotion !== null) throw this.notOpenError();
    await this.awaitResponse(this.engine.primary, QUORUM_CHANGE_MS, this.quorum.set(quorum));
  }

  notOpenError(): KvctlError {
    const why = this.gate.isOutdated
      ? `${this.gate.whyClosed}: ${suggest('status')} shows which promotion keeps them`
      : `${this.title} is changing it: ask again`;
    return new KvctlError('not_open', `expected a primary that takes writes, but ${why}`, this.gate.isOutdated ? { missing: [] } : {});
  }

  /** Throws `invalid_quorum`. */
  checkQuorum(quorum: number): void {
    const { most, why } = quorumLimit(this.config.engine, this.config.members.length - 1);
    if (quorum >= 0 && quorum <= most) return;
    const message = `expected a quorum from 0 to ${most} ${why}, got ${quorum}`;
    throw new KvctlError('invalid_quorum', message, { got: quorum });
  }

  /** Returns the text for Prometheus. The replica metrics are omitted if the database does not respond. */
  async metricsOf(node: number): Promise<string> {
    const isPrimary = node === this.engine.primary;
    const replicas = isPrimary
      ? await this.engineStatus(node)
          .then((status) => this.replicas(status))
          .catch(() => [])
      : [];
    return (this.#metrics[node] as CommonMetrics).textOf({ epoch: this.epoch, quorum: isPrimary ? this.quorum.inForce : null, replicas });
  }

  /**
   * Throws `not_leader` or `not_open` unless the node is an open primary. A closed one may lack acknowledged writes, or show
   * writes that a promotion is giving up.
   */
  async requireOpenLeader(node: number, timeoutMs: Ms): Promise<void> {
    await this.#noticeRestart(timeoutMs);
    this.requireLeader(node);
    if (!this.gate.isOpen) throw this.notOpenError();
  }

  /** Closes a primary that has started again, until its log was compared. */
  async #noticeRestart(timeoutMs: Ms): Promise<void> {
    if (this.gate.isOpen) await this.awaitResponse(this.engine.primary, timeoutMs, this.gate.check());
  }

  /** Throws `quorum_not_met`, which says what the engine answered, and `storage_failed` if nothing was written. */
  async write(key: string, value: string | null, options: GatewayWrite): Promise<AcceptedWrite> {
    const node = this.engine.primary;
    const metrics = this.#metrics[node] as CommonMetrics;
    const beganMs = performance.now();
    try {
      const accepted = await this.#write(key, value, options);
      metrics.acknowledged(performance.now() - beganMs, accepted.floorMs);
      return accepted;
    } catch (error) {
      metrics.failed(this.translateError(node, error).code);
      throw error;
    }
  }

  async #write(
    key: string,
    value: string | null,
    { quorum, timeoutMs: clientMs, ifVersion, isOwnOnly = false, ...unhandledOptions }: GatewayWrite,
  ): Promise<AcceptedWrite> {
    // Fails to compile when `RequestedWrite` gains an option, which must be implemented or rejected here instead of being ignored.
    unhandledOptions satisfies Record<string, never>;
    const required = quorum ?? this.quorum.inForce;
    this.checkQuorum(required);
    const refusal = this.engine.whyQuorumUnsupported(required, this.quorum.inForce);
    if (refusal !== null) throw new KvctlError('invalid_quorum', refusal, { got: required });
    if (ifVersion !== null && !this.engine.comparesVersions) {
      const message =
        'expected a write without if_version (--if-version), ' +
        `which kvctl cannot ask of ${this.title}: its own nodes and etcd compare versions`;
      throw new KvctlError('bad_request', message);
    }
    // The inverse of `formatSeq`: an engine has one number for each write, and those of epoch e begin at (e - 1) * EPOCH_SIZE.
    const ifSeq = ifVersion && Math.max(0, (ifVersion.epoch - 1) * EPOCH_SIZE + ifVersion.seq);
    if (ifVersion !== null && !Number.isSafeInteger(ifSeq)) {
      const message =
        `expected if_version to be a version that ${this.title} gave to a write, ` +
        `got ${ifVersion.epoch}.${ifVersion.seq}: nothing was written`;
      throw new KvctlError('bad_request', message);
    }
    const timeoutMs = clientMs ?? this.config.quorumTimeoutMs;
    await this.#noticeRestart(timeoutMs);
    if (!this.gate.isOpen) throw this.notOpenError();
    const epoch = this.epoch;
    this.pendingWrites += 1;
    const traceEnd = this.trace.begin(required, () => this.#tracedFollowers());
    let outcome: WriteOutcome | undefined;
    try {
      outcome = await this.quorum.track(
        this.engine.write({ key, value, quorum: required, timeoutMs, isOwnOnly, ...(ifSeq !== null && { ifSeq }) }),
      );
    } finally {
      this.pendingWrites -= 1;
      traceEnd(outcome?.seq ?? null, outcome?.failureReason === null && epoch === this.epoch);
    }
    this.network.writes += 1;
    // If the epoch changed meanwhile, the write is not acknowledged: the new primary may not be among the replicas that confirmed it.
    if (outcome.failureReason === null && epoch === this.epoch) return { ...outcome, required, floorMs: this.network.floorMs(required) };
    const { acks, seq } = outcome;
    const isKept = seq !== null && epoch === this.epoch;
    const why = epoch === this.epoch ? outcome.failureReason : 'another node became the primary meanwhile';
    const fate = isKept ? 'it is kept, and may still reach them' : 'it may still be committed';
    const message = `expected ${count(required, 'follower')} to have the write, but ${why}; ${fate}`;
    throw new KvctlError('quorum_not_met', message, {
      message,
      follower_acks: acks,
      required,
      version: seq === null ? null : formatSeq(seq),
    });
  }

  #tracedFollowers(): readonly TracedFollower[] {
    const followers = this.config.members.map(({ id }, node) => ({ id, node })).filter(({ node }) => node !== this.engine.primary);
    return followers.map(({ id, node }) => ({
      id,
      delayMs: this.network.delayOf(node),
      head: async () => (await this.engineStatus(node)).head,
    }));
  }

  /** Whether a read at this node shows nothing that was not acknowledged; null if that is unknown. */
  isCommitted(node: number): true | null {
    return this.engine.hidesPending && node === this.engine.primary ? true : null;
  }
}

/**
 * Returns how many of kvctl's writes a follower that is behind lacks. Null if that is unknown: it lacks only writes of other clients,
 * or it is in another epoch, whose numbers begin after a gap.
 */
function lagOf(follower: EngineStatus, primary: EngineStatus): number | null {
  const isSameEpoch = Math.floor(follower.head / EPOCH_SIZE) === Math.floor(primary.head / EPOCH_SIZE);
  return isSameEpoch && primary.head > follower.head ? primary.head - follower.head : null;
}
