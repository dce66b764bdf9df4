/**
 * Observes the servers of a cluster, with timeouts and with the errors of kvctl's API. Each observation also updates what the gateway keeps
 * in memory, such as the positions for the lag. This file changes no server and no file.
 */

import { type Time, within } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Advice } from '../../../../lib/next-step.ts';
import { suggest } from '../../../../lib/suggested-command.ts';
import type { Ms } from '../../../../lib/units.ts';
import { asKvctlError } from '../../../../store/node/response.ts';
import { type Engine, type EngineStatus, hasErrantTransaction } from '../engine.ts';
import { byReseeding } from '../stuck-replica.ts';
import { tryWithin } from '../try-within.ts';
import { ConnectWatch } from './connect-watch.ts';
import type { ServerProcesses } from './owners.ts';
import type { GatewayState } from './state.ts';

/** The timeout for polling one node among many. A frozen node never responds. */
export const POLL_TIMEOUT_MS: Ms = 400;
/** The timeout if a request is about this node alone. It is longer, so that a slow node is not reported as unreachable. */
export const NODE_STATUS_TIMEOUT_MS: Ms = 2_000;

/** The status of a server, together with its incarnation. */
export interface Observation extends EngineStatus {
  readonly incarnation: string;
  /** True if the node is known to have all writes that it has ever acknowledged. For the primary: if it is open. */
  readonly isComplete: boolean;
}

interface ServersOptions {
  readonly state: GatewayState;
  readonly engine: Engine;
  readonly time: Time;
  readonly processes: ServerProcesses;
  /** The ids of all nodes, n1 first. */
  readonly ids: readonly string[];
  /** The name of the database. */
  readonly title: string;
}

export class Servers {
  readonly title: string;
  /** The indexes of all nodes. */
  readonly all: readonly number[];
  readonly #lastSeen = new Map<number, Observation>();
  readonly #options: ServersOptions;
  readonly #connects = new ConnectWatch();

  constructor(options: ServersOptions) {
    this.#options = options;
    this.title = options.title;
    this.all = [...options.ids.keys()];
  }

  idOf(node: number): string {
    return this.#options.ids[node] ?? '';
  }

  idsOf(nodes: readonly number[]): string[] {
    return nodes.map((node) => this.idOf(node));
  }

  except(node: number): number[] {
    return this.all.filter((other) => other !== node);
  }

  /** Returns an identifier that changes with each start and each rewind (rewind-watch.ts). It is empty for etcd, which does not need it. */
  async incarnationOf(node: number): Promise<string> {
    const { engine, state } = this.#options;
    const start = (await engine.control?.incarnationOf(node)) ?? '';
    return state.rewinds.incarnationOf(node, start);
  }

  /** Throws `storage_failed` after a timeout or an error of the database. */
  observe(node: number, timeoutMs = POLL_TIMEOUT_MS): Promise<Observation> {
    return this.awaitResponse(node, timeoutMs, this.observeWithoutLimit(node));
  }

  tryObserve(node: number, timeoutMs = POLL_TIMEOUT_MS): Promise<Observation | null> {
    return tryWithin(timeoutMs, this.observeWithoutLimit(node), this.#options.time);
  }

  async observeWithoutLimit(node: number): Promise<Observation> {
    const { engine, state } = this.#options;
    const incarnation = await this.incarnationOf(node);
    const wasComplete = this.#isComplete(node, incarnation);
    // The log is read before the call. A later response may overtake this one and raise the log's highest position, so that this response
    // would look like a rewind.
    const { log } = state.rewinds;
    const status = await engine.status(node);
    if ((await this.incarnationOf(node)) !== incarnation) throw new Error('it has started again');
    const { phase, roles } = state.leadership;
    if (node === roles.primary && log?.incarnation === incarnation) {
      state.rewinds.sawPrimary(log, status.position);
      // The position has gone backwards, so the primary has a new incarnation, under which it is observed again.
      if (state.rewinds.isUnrecorded) return this.observeWithoutLimit(node);
    }
    // The primary's log has reached at least the position of a replica that follows it, which helps to detect a later rewind.
    const isReplicaOfOpenPrimary = node !== roles.primary && phase.name === 'open';
    const isFollowing = isReplicaOfOpenPrimary && wasComplete && status.isStreaming && state.replicas.mayFollow(node);
    if (isFollowing && log?.incarnation === phase.incarnation) state.rewinds.recordPosition(log, status.position);
    this.#recordProgress(node, incarnation, status);
    // etcd protects the logs of its members itself. Any other node must have been complete before and after the call.
    const hasAllWrites = engine.control === null || (wasComplete && this.#isComplete(node, incarnation) && !status.mayHaveLostWrites);
    const seen = { ...status, incarnation, isComplete: hasAllWrites };
    this.#lastSeen.set(node, seen);
    return seen;
  }

  #isComplete(node: number, incarnation: string): boolean {
    const { leadership, refills } = this.#options.state;
    const { phase, roles } = leadership;
    if (node === roles.primary) return phase.name === 'open' && phase.incarnation === incarnation;
    return refills.isComplete(node, incarnation);
  }

  /** Records the positions of a node, and whether it is connected to the primary. */
  #recordProgress(node: number, incarnation: string, status: EngineStatus): void {
    const { engine, state, time } = this.#options;
    const { phase, roles } = state.leadership;
    const isPrimary = node === roles.primary;
    const isCutOff = state.network.isCut(node, roles.primary);
    state.tracker.recordObservation(node, status, time.now());
    // The history of the primary's positions is usually filled by `samplePrimary`. An engine without `sampleLog` gets them from here.
    if (isPrimary && engine.sampleLog === undefined) state.tracker.history.record(`${node} ${incarnation}`, status, time.now());
    if (!isPrimary && !isCutOff) state.tracker.recordContactWithPrimary(node, roles.primary);
    // `#connects` measures how long a replica waits for its connection. A partition explains that wait, so it does not count.
    if (status.isStreaming || isCutOff) this.#connects.forget(node);
    else this.#connects.recordWaiting(node, { phase, incarnation, position: status.position }, time.now());
  }

  /** Returns the last observation of a node. Use it only for advice, because the node may have changed since. */
  lastSeen(node: number): Observation | null {
    return this.#lastSeen.get(node) ?? null;
  }

  /** Adds the primary's position to its history. Waits for a frozen primary without limit. */
  async samplePrimary(): Promise<void> {
    const { engine, state, time } = this.#options;
    const { phase, roles } = state.leadership;
    const sample = await engine.sampleLog?.(roles.primary);
    // Each restart of the primary and each promotion replaces `phase`. After that, the sample may not belong to `phase.incarnation`.
    if (sample === undefined || phase !== state.leadership.phase) return;
    state.tracker.history.record(`${roles.primary} ${phase.incarnation}`, sample, time.now());
    state.tracker.recordContact(roles.primary, time.now());
  }

  /** Returns how long a replica has been observed without a connection, a partition or progress. */
  connectingMs(node: number): Ms {
    return this.#connects.waitedMs(node, this.#options.time.now());
  }

  /** Looks for a rewind, if the engine can do that at little cost. Waits for a frozen primary without limit. */
  async watchPrimary(): Promise<void> {
    const { engine, state } = this.#options;
    const { log } = state.rewinds;
    const { primary } = state.leadership.roles;
    if (log === null || engine.control?.positionOf === undefined) return;
    const position = await engine.control.positionOf(primary);
    if ((await this.incarnationOf(primary)) === log.incarnation) state.rewinds.sawPrimary(log, position);
  }

  /** Returns true if the replica is in the primary's log, so that their positions are comparable. The primary was observed first. */
  async sharesLog(node: number, seen: EngineStatus, primary: EngineStatus): Promise<boolean> {
    const { state, time } = this.#options;
    if (seen.log !== primary.log || hasErrantTransaction(seen.origins, primary.origins)) return false;
    // The replica is beyond the primary if the primary has taken more writes since its observation, or after a rewind. Check for a rewind.
    if (seen.position > primary.position) await tryWithin(POLL_TIMEOUT_MS, this.watchPrimary(), time);
    return state.replicas.mayFollow(node) && !state.rewinds.isUnrecorded;
  }

  /**
   * Returns why a replica will never catch up by itself, and what repairs it. Returns null if it will catch up, or does not respond.
   * @param behind how far its position is behind that of the primary, if that is known
   */
  whyReplicaIsStuck(node: number, behind = Number.POSITIVE_INFINITY): Promise<Advice | null> {
    return tryWithin(POLL_TIMEOUT_MS, this.#askWhyStuck(node, behind), this.#options.time);
  }

  async #askWhyStuck(node: number, behind: number): Promise<Advice | null> {
    const { engine, state } = this.#options;
    const { primary } = state.leadership.roles;
    const excluded = this.whyNeverOpens(node) ?? state.replicas.whyExcluded(node, await this.incarnationOf(node), primary);
    if (excluded === null) return engine.whyReplicaIsStuck(node, behind, primary);
    // `next` lists alternative repairs, and may be empty. The first is to reseed the replica.
    // A database for which a restart is not always enough has `withRemedy`, whose steps replace that first repair.
    const [reseeding, ...otherPlans] = excluded.next;
    if (reseeding === undefined || engine.control?.withRemedy === undefined) return excluded;
    const { finding, next } = await engine.control.withRemedy(excluded.finding, node, primary);
    return { finding, next: [...next, ...otherPlans] };
  }

  /** Returns why a replica that runs will never accept queries; null if no reason is known. */
  whyNeverOpens(node: number): Advice | null {
    const { state, processes } = this.#options;
    // A *stranded* replica never finishes its start, because it waits for a part of the log that the primary lacks. That was found for one
    // process, so it no longer holds when that process has ended.
    const pid = state.replicas.strandedProcessOf(node);
    if (pid === null || pid !== processes.pidOf(node) || !processes.isRunning(node)) return null;
    const finding = `${this.idOf(node)} cannot start without the rest of a log that ${this.idOf(state.leadership.roles.primary)} has lost`;
    return { finding, next: byReseeding(node) };
  }

  /** Returns which sessions keep a replica from applying the log; null if none does. */
  async whyReplayIsBlocked(node: number): Promise<string | null> {
    const { engine, time } = this.#options;
    const asked = engine.control?.whyReplayIsBlocked?.(node);
    return asked === undefined ? null : tryWithin(POLL_TIMEOUT_MS, asked, time);
  }

  /** Awaits a call to a node's database. Throws `storage_failed` if it fails or times out. */
  async awaitResponse<T>(node: number, timeoutMs: Ms, work: Promise<T>): Promise<T> {
    // Wrapped, so that a result of null differs from a timeout.
    const wrapped = work.then((value) => ({ value }));
    const response = await within(timeoutMs, wrapped, this.#options.time).catch((error) => {
      throw this.translateError(node, error);
    });
    if (response === null) throw this.translateError(node, new Error(`nothing came within ${Math.max(0, Math.round(timeoutMs))} ms`));
    return response.value;
  }

  /** Translates an error of the engine: the database did not respond, it returned an error, or this is a bug of kvctl. */
  translateError(node: number, cause: unknown): KvctlError {
    if (cause instanceof KvctlError || cause instanceof TypeError || cause instanceof RangeError) return asKvctlError(cause);
    const id = this.idOf(node);
    const why = (cause as Error).message;
    const message = this.#options.engine.isServerError(cause)
      ? `expected ${this.title} of ${id} to do this, but it answered: ${why}`
      : `expected ${this.title} of ${id} to answer, but it does not (${why}): ${suggest('status')} shows whether it runs`;
    return new KvctlError('storage_failed', message, { node: id }, cause);
  }
}
