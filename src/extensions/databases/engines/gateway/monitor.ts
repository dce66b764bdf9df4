/**
 * Watches each node in a loop of its own, so that a frozen one delays no other. It records what it observes in the gateway's state, and
 * calls the reconciler. No progress depends on a request for the status.
 *
 * A node has *settled* if nothing is left to do for it, as for a replica that streams from an open primary. It then gets only a few cheap
 * calls a second, because polls would distort measurements. After an event, such as a restart or a new phase, it is polled often, and then
 * less and less.
 */

import type { Ms } from '../../../../lib/units.ts';
import { UNKNOWN_POSITION } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import type { PrimaryPhase } from './leadership.ts';
import type { Opening } from './opening.ts';
import { forgetReplicatedQuorums, recordQuorumInForce } from './quorum-change.ts';
import { readBack } from './read-back.ts';
import { ReplicaLog } from './replica-log.ts';
import { Sampler } from './sampler.ts';
import { NODE_STATUS_TIMEOUT_MS, type Observation } from './servers.ts';

/** How often a restart is looked for. That needs no call while the connection to the server is open. */
const TICK_MS: Ms = 100;
const SETTLED_PAUSE_MS: Ms = 1_000;
const HELD_PAUSE_MS: Ms = 200;
/** A node that has not settled is polled after this fraction of the time since its last event: 1.6 s after the event, after 100 ms. */
const PAUSE_PER_ELAPSED_TIME = 1 / 16;
const SHORTEST_PAUSE_MS: Ms = 5;
/** During this time after the gateway's start, servers that do not respond are tried more often, because `up` and `exec` wait for them. */
const STARTUP_PERIOD_MS: Ms = 10_000;
const STARTUP_RETRY_MS: Ms = 25;
/** The longest pause before a server is tried again that rejects connections, and logs each of them. */
const LONGEST_RETRY_MS: Ms = 10_000;
/** How long etcd's recorded primary may take to get the leadership back: if its process is known to run, and otherwise. */
const TAKE_BACK_MS = { running: 20_000, other: 5_000 };

interface Watch {
  incarnation: string | null;
  /** When something last happened that the node has to follow. */
  eventAt: Ms;
  /** When the node is polled next. */
  dueAt: Ms;
  /** Since when the server has rejected all connections; null if it has not rejected the last one. */
  rejectsSince: Ms | null;
  /** The phase in which the primary has made an empty commit for this incarnation; null if it has made none. */
  emptyCommitPhase: PrimaryPhase | null;
  endPause: () => void;
}

export class Monitor {
  readonly #context: GatewayContext;
  readonly #opening: Opening;
  readonly #onReplicaStart: () => void;
  readonly #replicaLog: ReplicaLog;
  readonly #sampler: Sampler;
  readonly #watches: readonly Watch[];
  readonly #startedAt: Ms;
  /** When another member of etcd was first seen to lead, in a phase in which the primary is not open. */
  #otherLeaderSeen: { readonly phase: PrimaryPhase; readonly at: Ms } | null = null;
  /** The position at which the primary was first seen in this phase. */
  #primarySeen: { readonly phase: PrimaryPhase; readonly position: number } | null = null;
  #isStopped = false;

  constructor(context: GatewayContext, opening: Opening, onReplicaStart: () => void) {
    this.#context = context;
    this.#opening = opening;
    this.#onReplicaStart = onReplicaStart;
    this.#replicaLog = new ReplicaLog(context, opening);
    this.#sampler = new Sampler(context);
    this.#startedAt = context.time.now();
    this.#watches = context.servers.all.map(() => ({
      incarnation: null,
      eventAt: context.time.now(),
      dueAt: 0,
      rejectsSince: null,
      emptyCommitPhase: null,
      endPause: () => undefined,
    }));
  }

  start(): void {
    for (const [node, watch] of this.#watches.entries()) void this.#run(node, watch);
    this.#replicaLog.start();
  }

  stop(): void {
    this.#isStopped = true;
    this.#replicaLog.stop();
    this.wake();
  }

  /** Reports an event: the nodes are polled at once, and often for a while afterwards. */
  wake(nodes = this.#context.servers.all): void {
    for (const node of nodes) {
      const watch = this.#watches[node] as Watch;
      watch.eventAt = this.#context.time.now();
      watch.dueAt = 0;
      watch.endPause();
    }
  }

  async #run(node: number, watch: Watch): Promise<void> {
    const { time } = this.#context;
    while (!this.#isStopped) {
      const isConnected = await this.#checkConnection(node, watch);
      if (isConnected) {
        this.#sampler.tick(node);
        if (watch.dueAt <= time.now()) {
          // If `wake` is called during the poll, it lowers this time, and the next poll follows at once.
          watch.dueAt = Number.POSITIVE_INFINITY;
          // A request that needs this server reports its error.
          const isSettled = await this.#poll(node).catch(() => false);
          watch.dueAt = Math.min(watch.dueAt, time.now() + this.#pauseMs(node, watch, isSettled));
        }
      } else {
        watch.dueAt = time.now() + this.#retryMs(watch);
      }
      this.#replicaLog.update(node);
      // Between two polls, the loop still looks for a restart at each tick. A server that rejects connections is exempt, because it logs
      // each attempt.
      const longestSleepMs = watch.rejectsSince === null ? TICK_MS : LONGEST_RETRY_MS;
      await new Promise<void>((resolve) => {
        watch.endPause = resolve;
        time.after(Math.min(longestSleepMs, watch.dueAt - time.now()), resolve);
      });
    }
  }

  /** Returns the pause before the next attempt to connect to a server. */
  #retryMs({ incarnation, rejectsSince }: Watch): Ms {
    const now = this.#context.time.now();
    const isStartingUp = incarnation === null && now < this.#startedAt + STARTUP_PERIOD_MS;
    const shortestMs = isStartingUp ? STARTUP_RETRY_MS : TICK_MS;
    const rejectingMs = rejectsSince === null ? 0 : now - rejectsSince;
    const backoffMs = Math.min(LONGEST_RETRY_MS, PAUSE_PER_ELAPSED_TIME * rejectingMs);
    return Math.max(shortestMs, backoffMs);
  }

  /** Returns the pause before the next poll of a server that is connected. */
  #pauseMs(node: number, { eventAt }: Watch, isSettled: boolean): Ms {
    const { time, hold, engine, leadership } = this.#context;
    // etcd can elect another leader at any time, so its primary is always polled often.
    if (node === leadership.roles.primary && engine.control === null) return TICK_MS;
    const longestMs = hold.isOn ? HELD_PAUSE_MS : SETTLED_PAUSE_MS;
    if (isSettled) return longestMs;
    const backoffMs = PAUSE_PER_ELAPSED_TIME * (time.now() - eventAt);
    return Math.min(longestMs, Math.max(SHORTEST_PAUSE_MS, backoffMs));
  }

  /** Detects a restart. Returns false if the server does not accept a connection. */
  async #checkConnection(node: number, watch: Watch): Promise<boolean> {
    const { servers, replicas, leadership, engine, time } = this.#context;
    const incarnation = await servers.incarnationOf(node).catch((error: Error) => error);
    this.#replicaLog.recordContact(node, incarnation);
    watch.rejectsSince = engine.isServerError(incarnation) ? (watch.rejectsSince ?? time.now()) : null;
    if (typeof incarnation !== 'string') {
      this.#opening.recordFailure(node, incarnation);
      return false;
    }
    if (incarnation === watch.incarnation) return true;
    if (watch.incarnation !== null) {
      replicas.invalidateComparison(node);
      replicas.recordConnecting(node);
    }
    watch.incarnation = incarnation;
    watch.emptyCommitPhase = null;
    if (node !== leadership.roles.primary) this.#onReplicaStart();
    this.wake([node, leadership.roles.primary]);
    return true;
  }

  /** Returns true if the node has settled. */
  async #poll(node: number): Promise<boolean> {
    const { leadership, reconciler, engine } = this.#context;
    // The primary tries to open. A replica that may have diverged can follow again once the user has deleted its data, as with
    // `kvctl restart --purge`, so each poll checks for that.
    if (node === leadership.roles.primary) await this.#opening.advance();
    else await this.#opening.detectPurge(node);
    await reconciler.maintain(node);
    if (leadership.phase.name === 'open') await this.#opening.compare(node);
    const { phase, roles } = leadership;
    if (engine.control === null && phase.name !== 'open' && node !== roles.primary) await this.#followEarlyElection(node);
    // While the primary is closed, a replica has nothing to do, and the next phase wakes it. A promotion is the exception, because the
    // replica may have to connect to the source.
    if (phase.name === 'promoting') return false;
    if (phase.name !== 'open') return node !== roles.primary;
    if (engine.control === null) return this.#pollEtcdMember(node);
    if (node !== roles.primary) {
      const isSettled = await this.#pollReplica(node);
      // Reads the replica's settings, to detect those that were changed outside kvctl.
      await readBack(this.#context, node);
      return isSettled;
    }
    await recordQuorumInForce(this.#context);
    // After the quorum was raised, as from 1 to 3, the earlier writes may be on only one replica. The primary has settled once all nodes
    // have these writes, and the earlier quorum is forgotten.
    return forgetReplicatedQuorums(this.#context);
  }

  /** Accepts another leader of etcd if the recorded primary does not open, for example because it was not started. */
  async #followEarlyElection(node: number): Promise<void> {
    const { leadership, servers, processes, time } = this.#context;
    const { phase, roles } = leadership;
    // A member has `electedIn`, the Raft term of its election, only if it considers itself the leader.
    const raftTerm = (await servers.tryObserve(node))?.electedIn;
    if (raftTerm === undefined) return;
    if (this.#otherLeaderSeen?.phase !== phase) this.#otherLeaderSeen = { phase, at: time.now() };
    const graceMs = TAKE_BACK_MS[processes.isRunning(roles.primary) ? 'running' : 'other'];
    if (time.now() - this.#otherLeaderSeen.at >= graceMs) leadership.elected(phase, node, raftTerm);
  }

  /** Follows the elections of etcd. */
  async #pollEtcdMember(node: number): Promise<boolean> {
    const { leadership, servers, replicas, reconciler } = this.#context;
    const { phase, roles, linkGeneration } = leadership;
    const seen = await servers.tryObserve(node);
    if (seen?.electedIn !== undefined) leadership.elected(phase, node, seen.electedIn);
    // The recorded primary does not respond as the leader, so the other members are polled at once to find the new one.
    else if (node === roles.primary) this.wake(servers.except(node));
    if (!seen?.isStreaming) return replicas.hasStreamed(node, linkGeneration);
    replicas.recordStreaming(node, linkGeneration);
    reconciler.reconcileLinks();
    return true;
  }

  async #pollReplica(node: number): Promise<boolean> {
    const { leadership, servers, replicas, refills, reconciler, hold, network } = this.#context;
    const { phase, roles, linkGeneration } = leadership;
    const hadAllData = refills.isComplete(node, await servers.incarnationOf(node));
    const wasFollowing = hadAllData && replicas.mayFollow(node) && replicas.isStreaming(node, linkGeneration);
    if (wasFollowing && !hold.isOn) return true;

    const seen = await servers.observe(node, NODE_STATUS_TIMEOUT_MS);
    const hasAllData = await this.#recordRefill(node, seen);
    // A replica *receives* if it has all its data, and the primary's log arrives there.
    // It *follows* if it also shows these writes, and is on the present timeline.
    const isReceiving = hasAllData && seen.isStreaming;
    const isFollowing = isReceiving && !seen.mayHideCommits && (await this.#hasPassedPromotion(node, seen, phase));

    // If the primary is down or has changed, the replica could not connect anyway, so nothing is recorded. Recording the replica as
    // connecting would do harm during `exec --hold`, because a connecting replica is exempt from the hold, and would apply further writes.
    const primaryIncarnation = await servers.awaitResponse(roles.primary, NODE_STATUS_TIMEOUT_MS, servers.incarnationOf(roles.primary));
    const isSamePrimary = phase === leadership.phase && primaryIncarnation === phase.incarnation;
    if (!isSamePrimary) return false;

    if (isFollowing) replicas.recordStreaming(node, linkGeneration);
    else if (!network.isCut(node, roles.primary)) replicas.recordConnecting(node);
    reconciler.reconcileLinks();
    await reconciler.reconcile(node);
    if (isReceiving && seen.mayHideCommits) await this.#revealCommits(node, phase);
    return isFollowing;
  }

  /**
   * Returns true if the replica has followed the last promotion. That it streams does not show this: a standby of PostgreSQL first streams
   * the rest of the old timeline, and may then fail to change to the new one. So it must reach a position that the new primary has had.
   */
  async #hasPassedPromotion(node: number, { position }: Observation, phase: PrimaryPhase): Promise<boolean> {
    const { leadership, servers, replicas } = this.#context;
    if (!replicas.missedPromotion.includes(node)) return true;
    if (this.#primarySeen?.phase !== phase) {
      const primary = await servers.observe(leadership.roles.primary, NODE_STATUS_TIMEOUT_MS);
      this.#primarySeen = { phase, position: primary.position };
    }
    return position >= this.#primarySeen.position;
  }

  /**
   * A replica can have received commits that it shows only after the next one (`mayHideCommits`), so the primary commits an empty
   * transaction. One is enough, so a replica that is slow to apply it causes no more. Until the replica has applied that commit, it
   * counts as behind.
   */
  async #revealCommits(node: number, phase: PrimaryPhase): Promise<void> {
    const { leadership, servers, engine } = this.#context;
    const watch = this.#watches[node] as Watch;
    if (engine.commitNothing === undefined || phase !== leadership.phase || watch.emptyCommitPhase === phase) return;
    const { primary } = leadership.roles;
    await servers.awaitResponse(primary, NODE_STATUS_TIMEOUT_MS, engine.commitNothing(primary));
    watch.emptyCommitPhase = phase;
  }

  /**
   * Returns true if the replica is complete. After a restart, a replica may lack writes that it has acknowledged. It is complete again when
   * it has received what the primary had at that time (refill-watch.ts).
   */
  async #recordRefill(node: number, { incarnation, received, mayHaveLostWrites }: Observation): Promise<boolean> {
    const { leadership, servers, replicas, refills } = this.#context;
    const { phase, roles } = leadership;
    if (mayHaveLostWrites) {
      refills.forget(node);
      return false;
    }
    if (!replicas.mayFollow(node)) return false;
    // After a restart that `#checkConnection` has not handled yet, `mayFollow` still describes the earlier incarnation.
    if (incarnation !== this.#watches[node]?.incarnation) return false;
    if (refills.isComplete(node, incarnation)) return true;
    let goal = refills.goalOf(node, incarnation);
    if (goal === null) {
      const primary = await servers.observe(roles.primary, NODE_STATUS_TIMEOUT_MS);
      if (phase !== leadership.phase || !primary.isComplete || primary.received === UNKNOWN_POSITION) return false;
      goal = primary.received;
    }
    refills.record({ node, incarnation, goal, isComplete: received >= goal });
    return received >= goal;
  }
}
