/**
 * Sends a write of kvctl's HTTP API to the primary, and acknowledges it only if it certainly has its quorum.
 *
 * Usually the server's success shows that. It does not if a promotion came in between, or if the quorum is weakened.
 *
 * The *copies* of a write are the replicas that have received it.
 */

import { FROZEN_NETWORK } from '../../../../lib/delay-clock.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import { count } from '../../../../lib/text.ts';
import type { Ms } from '../../../../lib/units.ts';
import type { Version } from '../../../../store/core/version.ts';
import type { AcceptedWrite, RequestedWrite } from '../../../../store/node/routes/write.ts';
import { isExternalReplica } from '../../../../traits/external-replicas.ts';
import type { SettingDrift } from '../../../../traits/setting-drift.ts';
import { type EngineWrite, formatSeq, seqOf, versionOf, type WriteOutcome } from '../engine.ts';
import type { GatewayContext } from './context.ts';
import { CopyCounter } from './copies.ts';
import type { Opening } from './opening.ts';
import type { WriteInFlight } from './quorum.ts';
import { notOpenError, requireLeader, requireQuorumInRange } from './refusals.ts';
import { GatewayTrace, type TracedFollower } from './trace.ts';

/** With `isOwnOnly`, the write may replace only a value that kvctl has written, and not one of an application. */
export type GatewayWrite = RequestedWrite & Pick<EngineWrite, 'key' | 'value' | 'isOwnOnly'>;

export interface GatewayAcceptedWrite extends AcceptedWrite {
  /** The smallest latency that the delays allow; null if too few replicas are reached. */
  readonly floorMs: Ms | null;
}

/** A write that has timed out, and that the server hides from readers while it waits. */
interface HiddenWrite {
  readonly node: number;
  readonly key: string;
}

export class Writer {
  readonly trace: GatewayTrace;
  readonly #context: GatewayContext;
  readonly #opening: Opening;
  readonly #copies: CopyCounter;
  readonly #hidden = new Set<HiddenWrite>();

  constructor(context: GatewayContext, opening: Opening) {
    this.#context = context;
    this.#opening = opening;
    this.#copies = new CopyCounter(context);
    this.trace = new GatewayTrace(context.time);
  }

  /**
   * Runs the work in a moment in which the node is an open primary, and otherwise throws `not_leader` or `not_open`. A closed primary may
   * lack acknowledged writes, or show writes that a promotion is giving up.
   */
  async ifOpen<T>(node: number, timeoutMs: Ms, work: () => T): Promise<Awaited<T>> {
    const { leadership, servers } = this.#context;
    // A primary that has just restarted may have lost data. `detectStart` notices the restart, and closes it.
    if (leadership.phase.name === 'open') await servers.awaitResponse(node, timeoutMs, this.#opening.detectStart());
    requireLeader(this.#context, node);
    if (leadership.phase.name !== 'open') throw notOpenError(this.#context);
    return await work();
  }

  /** Throws `quorum_not_met`, which says what the engine answered, and another error if nothing was written. */
  async write(node: number, write: GatewayWrite): Promise<GatewayAcceptedWrite> {
    const { key, value, quorum, timeoutMs: requestedTimeoutMs, ifVersion, isOwnOnly = false, ...unhandledOptions } = write;
    // Fails to compile when `RequestedWrite` gains an option, which must be implemented or rejected here instead of being ignored.
    unhandledOptions satisfies Record<string, never>;
    const { leadership, engine, config } = this.#context;
    if (quorum !== null) {
      requireQuorumInRange(this.#context, quorum);
      const refusal = engine.whyQuorumUnsupported(quorum, leadership.quorum);
      if (refusal !== null) throw new KvctlError('invalid_quorum', refusal, { got: quorum });
    }
    const timeoutMs = requestedTimeoutMs ?? config.quorumTimeoutMs;
    const checked = { key, value, timeoutMs, isOwnOnly, ...(ifVersion !== null && { ifSeq: this.#expectedSeq(ifVersion) }) };
    return this.ifOpen(node, timeoutMs, () => this.#send(node, { ...checked, quorum: quorum ?? leadership.quorum }));
  }

  /** Returns the keys of writes that have timed out, and that reads at this node do not show yet. */
  hiddenKeys(node: number): string[] {
    return [...this.#hidden].filter((hidden) => hidden.node === node).map(({ key }) => key);
  }

  async #send(node: number, write: EngineWrite): Promise<GatewayAcceptedWrite> {
    const { leadership, engine, quorums, network } = this.#context;
    const { roles, quorum: clusterQuorum } = leadership;
    const isSameEpoch = (): boolean => roles.epoch === leadership.roles.epoch;
    // If the cluster's quorum is lowered while this write waits, `quorums` lowers `pending.lowest`, too.
    const pending = { lowest: this.#lowestQuorumInForce(node) };
    const traceEnd = this.trace.begin(write.quorum, () => this.#tracedFollowers(node));
    let outcome: WriteOutcome | undefined;
    quorums.writesInFlight.add(pending);
    try {
      outcome = await this.#writeAndVerify(node, write);
    } finally {
      quorums.writesInFlight.delete(pending);
      traceEnd(outcome?.seq ?? null, outcome?.failureReason === null && isSameEpoch());
    }
    network.countWrite();
    if ('hiddenUntil' in outcome) this.#recordHidden({ node, key: write.key }, outcome.hiddenUntil);
    // If the epoch changed meanwhile, the write is not acknowledged: the new primary may not be among the replicas that confirmed it.
    if (outcome.failureReason !== null || !isSameEpoch())
      throw quorumNotMetError(write.quorum, outcome, isSameEpoch(), network.clock.isFrozen);
    const { quorum, acks } = this.#metQuorum(write, outcome, pending);
    return {
      version: versionOf(outcome.seq),
      existed: outcome.existed,
      acks,
      quorum,
      // A response warns if `quorum` is below this. etcd stores every write on a majority, so it needs no warning.
      clusterQuorum: engine.control === null ? quorum : clusterQuorum,
      floorMs: this.#smallestLatencyMs(quorum),
    };
  }

  /** While the quorum is weakened, a success of the server does not show that the write has its copies. */
  async #writeAndVerify(node: number, write: EngineWrite): Promise<WriteOutcome> {
    const { engine, leadership, readings, servers, time } = this.#context;
    const { incarnation } = leadership.phase;
    const deadline = time.now() + write.timeoutMs;
    // Throws `overloaded` if too many writes already wait for their copies to be counted.
    this.#copies.requireRoom();
    // A drift that is known before or after the write may have affected it.
    const driftsBefore = readings.weakeningDrifts;
    const outcome = await engine.write(node, write);
    const drifts = [...driftsBefore, ...readings.weakeningDrifts];
    if (drifts.length === 0 || write.quorum === 0) return outcome;
    const weakSetting = drifts.find((drift) => !isExternalReplica(drift));
    if (weakSetting !== undefined) return this.#asUnreplicated(outcome, weakSetting);
    if (outcome.failureReason !== null) return { ...outcome, acks: this.#certainCopies(outcome) };
    // Only an external replica weakens the quorum, so the gateway counts the copies on its own replicas.
    const acks = await this.#copies.count(incarnation, write.quorum, deadline);
    if (acks >= write.quorum) return { ...outcome, acks };
    const failureReason = `${acks} had it after ${write.timeoutMs} ms, and ${servers.title} has counted a replica outside the cluster`;
    return { seq: outcome.seq, acks, isUnreplicated: true, failureReason };
  }

  /** Turns a write that the server has reported as a success into a failure that names the setting. */
  #asUnreplicated(outcome: WriteOutcome, { name, value }: SettingDrift): WriteOutcome {
    // The engine sets `isUnreplicated` if it has itself turned a success of the server into a failure, because copies were missing.
    const hasServerReportedSuccess = outcome.failureReason === null || outcome.isUnreplicated;
    if (!hasServerReportedSuccess) return outcome;
    const { servers } = this.#context;
    const failureReason = `${servers.title} has committed it with ${name} = ${value}, which weakens the quorum`;
    return { seq: outcome.seq, acks: this.#certainCopies(outcome), isUnreplicated: true, failureReason };
  }

  /**
   * Returns how many replicas of the cluster certainly have the write. If the server has counted two acknowledgements, and one external
   * replica is attached, the result is 1.
   */
  #certainCopies({ acks }: WriteOutcome): number {
    return this.#context.readings.effectiveQuorum(acks);
  }

  /** Returns the cluster's quorum, or a lower one that the server's setting may have during and after a change. */
  #lowestQuorumInForce(node: number): number {
    const { leadership, engine, quorums, reconciler } = this.#context;
    // Only an engine whose quorum is a setting of the server has `setQuorum`. The others have no setting that could lag behind.
    if (engine.setQuorum === undefined) return leadership.quorum;
    const role = reconciler.roleOf(node);
    const isSettingKnown = role?.name === 'primary' && leadership.change?.kind !== 'quorum';
    if (isSettingKnown) return Math.min(leadership.quorum, role.quorum);
    // The server may still have an earlier setting. `quorums.recent` is the lowest quorum with which it may still accept a write.
    return Math.min(leadership.quorum, quorums.recent);
  }

  /**
   * Returns the quorum that an acknowledged write has certainly met. If the server's quorum is lowered from 3 to 1 while a write waits, the
   * server acknowledges that write with one copy, so the result is 1.
   */
  #metQuorum(write: EngineWrite, { acks }: WriteOutcome, { lowest }: WriteInFlight): Pick<AcceptedWrite, 'quorum' | 'acks'> {
    // Unless the quorum is a setting of the server, a change of the cluster's quorum does not affect a write that already waits.
    if (this.#context.engine.setQuorum === undefined) return { quorum: write.quorum, acks };
    const quorum = Math.min(write.quorum, lowest);
    return { quorum, acks: quorum };
  }

  #recordHidden(write: HiddenWrite, ended: Promise<unknown>): void {
    this.#hidden.add(write);
    void Promise.allSettled([ended]).then(() => this.#hidden.delete(write));
  }

  /** Converts the version of a compare-and-set to the engine's number of a write. Throws `bad_request` if that is not possible. */
  #expectedSeq(version: Version): number {
    const { title } = this.#context.servers;
    if (!this.#context.engine.comparesVersions) {
      const why = `which kvctl cannot ask of ${title}: its own nodes and etcd compare versions`;
      throw new KvctlError('bad_request', `expected a write without if_version (--if-version), ${why}`);
    }
    // The version 0.0 requires that the key has no value. `seqOf` is negative for epoch 0, but the engine expects 0 in that case.
    const seq = Math.max(0, seqOf(version));
    if (Number.isSafeInteger(seq)) return seq;
    const got = `got ${version.epoch}.${version.seq}: nothing was written`;
    throw new KvctlError('bad_request', `expected if_version to be a version that ${title} gave to a write, ${got}`);
  }

  /**
   * Returns the delay of the slowest replica that the quorum needs: at quorum 2 with delays of 10, 30 and 50 ms, it is 30 ms. A replica
   * counts only if it is not cut off, and has streamed since all replicas last had to connect again (`linkGeneration`).
   */
  #smallestLatencyMs(quorum: number): Ms | null {
    const { leadership, servers, replicas, network } = this.#context;
    const { primary } = leadership.roles;
    const reached = servers
      .except(primary)
      .filter((node) => replicas.hasStreamed(node, leadership.linkGeneration) && !network.isCut(node, primary));
    const delays = reached.map((node) => network.delayOf(node, primary)).sort((a, b) => a - b);
    return quorum === 0 ? 0 : (delays[quorum - 1] ?? null);
  }

  #tracedFollowers(primary: number): readonly TracedFollower[] {
    const { servers, network } = this.#context;
    return servers.except(primary).map((node) => ({
      id: servers.idOf(node),
      delayMs: network.delayOf(node, primary),
      head: async () => (await servers.observe(node)).head,
    }));
  }
}

function quorumNotMetError(required: number, outcome: WriteOutcome, isSameEpoch: boolean, isFrozen: boolean): KvctlError {
  const { acks, seq, failureReason } = outcome;
  const why = isSameEpoch ? failureReason : 'another node became the primary meanwhile';
  const fate = seq !== null && isSameEpoch ? 'it is kept, and may still reach them' : 'it may still be committed';
  const message = `expected ${count(required, 'follower')} to have the write, but ${why}; ${isFrozen ? `${FROZEN_NETWORK}; ` : ''}${fate}`;
  return new KvctlError('quorum_not_met', message, {
    message,
    follower_acks: acks,
    required,
    version: seq === null ? null : formatSeq(seq),
    ...('isUnreplicated' in outcome && { unreplicated: true }),
    ...('isUnverified' in outcome && { unverified: true }),
  });
}
