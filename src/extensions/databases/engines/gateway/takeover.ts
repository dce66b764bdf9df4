/**
 * Takes the steps of a promotion (leadership.ts) up to its commit. Each step changes only the leadership, and waits for the reconciler.
 *
 * It stops the writes of the old primary, lets the candidate catch up from the source, waits until the candidate has applied that log, and
 * commits. A *planned* promotion has an old primary that still works, and is itself the source. `engine.control` is null for etcd, which
 * hands the leadership over by itself.
 *
 * Invariant: no write is acknowledged after the positions were read that the candidate has to reach.
 */

import { type PollOptions, retryUntilSuccess, until } from '../../../../io/wait.ts';
import { KvctlError } from '../../../../lib/errors.ts';
import type { Ms } from '../../../../lib/units.ts';
import { tryWithin } from '../try-within.ts';
import { type Assessment, nodeWithLongestLog, type Observations } from './assessment.ts';
import type { GatewayContext } from './context.ts';
import type { Transfer } from './leadership.ts';
import { renewGoal } from './log-status.ts';
import { type Observation, POLL_TIMEOUT_MS } from './servers.ts';
import { type SurveyOrder, survey } from './survey.ts';
import { isReplayed, whyCannotFollow, whyNotReplaying } from './verdict.ts';

/** How long a promotion waits at most for writes that are under way, and for a primary to stop. */
const DRAIN_MS: Ms = 1_000;
/** How long the candidate may take to receive the last records of a primary that has stopped. */
const END_OF_LOG_MS: Ms = 3_000;
const POLL_MS: Ms = 5;

export interface TakeoverOrder extends SurveyOrder {
  readonly quorum: number;
  readonly deadline: Ms;
}

export interface TakeoverResult {
  readonly assessment: Assessment;
  /** The observation of the candidate just before the commit. */
  readonly candidate: Observation;
}

export class Takeover {
  readonly #context: GatewayContext;
  readonly #order: TakeoverOrder;
  readonly #oldPrimary: number;

  constructor(context: GatewayContext, order: TakeoverOrder) {
    this.#context = context;
    this.#order = order;
    this.#oldPrimary = context.leadership.roles.primary;
  }

  /** Returns when the promotion has committed. After an error it has not, and the caller aborts it. */
  async run(before: Assessment): Promise<TakeoverResult> {
    const { leadership, replicas, quorums, snapshots, engine } = this.#context;
    const { candidate, quorum } = this.#order;
    const assessment = await this.#stopWrites(before);
    // The transfer names the source, and the replicas that may receive its log.
    const transfer = this.#transferOf(assessment);
    if (engine.control !== null) leadership.advancePromotion({ name: 'catching up', ...transfer });
    if (transfer.source !== candidate) await this.#catchUp(assessment);
    await this.#awaitReplay(assessment);
    if (engine.control === null) await this.#handOver();
    // Only an engine whose old primary cannot become a replica has `retire`.
    if (engine.control?.retire !== undefined && candidate !== this.#oldPrimary) await this.#retire(transfer);
    const seen = await this.#observeUnchanged(candidate, assessment);
    quorums.willUse(quorum);
    // If the candidate's replay has failed, the promotion discards what the candidate has received but not applied.
    const position = seen.hasReplayFailed ? seen.position : seen.received;
    leadership.commitPromotion(candidate, { incarnation: seen.incarnation, position }, quorum);
    // A primary that is promoted again still has its clients, which could write before the snapshot begins.
    if (candidate !== this.#oldPrimary) snapshots.prepare(candidate, leadership.roles.epoch);
    replicas.recordPromotion(candidate, { oldPrimary: this.#oldPrimary, source: transfer.source, position });
    return { assessment, candidate: seen };
  }

  /** Returns when the old primary can acknowledge no more writes, with an assessment that still holds then. */
  async #stopWrites(before: Assessment): Promise<Assessment> {
    const { leadership, quorums, engine, reconciler, servers, time } = this.#context;
    const { candidate, gather, deadline } = this.#order;
    const primary = this.#oldPrimary;
    const isPlanned = before.source === primary && candidate !== primary;
    if (isPlanned) {
      leadership.advancePromotion({ name: 'draining' });
      await until(() => quorums.writesInFlight.size === 0, this.#pollOptions(Math.min(deadline, time.now() + DRAIN_MS)));
    }
    if (engine.control === null) return before;
    // `fencing` makes the old primary refuse writes. `detaching` disconnects its replicas, so that no write gets its quorum.
    leadership.advancePromotion({ name: isPlanned ? 'fencing' : 'detaching' });
    if (isPlanned) {
      await this.#reconcile(primary);
      return before;
    }
    // The old primary may not respond, and may have replicated further writes since the assessment. So the nodes are asked again,
    // unless the candidate is to lead with its own data (`gather` is `none`).
    await tryWithin(POLL_TIMEOUT_MS, reconciler.reconcile(primary), time);
    const responders = servers.all.filter((node) => !before.unreachable.includes(node));
    return gather === 'none' ? before : survey(this.#context, this.#order, responders);
  }

  /**
   * Chooses the nodes that may receive the source's log. A source can overwrite the data of a replica that connects to it, and an abort
   * must leave the replica able to follow the old primary. So apart from the candidate, a replica connects only if its log and that of the
   * source are both known to be a part of the old primary's. The source is then the longer one, unless `gather` is `none`.
   */
  #transferOf({ source, observations }: Assessment): Transfer {
    const { servers, replicas } = this.#context;
    const { candidate, gather } = this.#order;
    const isSharedLog = gather === 'all' && (source === this.#oldPrimary || replicas.mayFollow(source));
    const mayReceive = (node: number): boolean => isSharedLog && observations[node]?.isComplete === true && replicas.mayFollow(node);
    const receivers = servers.except(source).filter((node) => node === candidate || mayReceive(node));
    return { source, receivers, incarnation: (observations[source] as Observation).incarnation };
  }

  /** Returns once the candidate has applied all that the source has. */
  async #catchUp(assessment: Assessment): Promise<void> {
    const { servers, engine } = this.#context;
    const { candidate } = this.#order;
    const { source, observations } = assessment;
    if (engine.control !== null) await this.#reconcile(source);
    let goal = await this.#observeUnchanged(source, assessment);
    // A source whose replay has failed can pass on only what it has applied.
    if (observations[source]?.hasReplayFailed) goal = { ...goal, received: goal.position };
    const isCaughtUp = async (): Promise<boolean> => {
      // The goal is void if the source has begun another log, as Redis does when its first replica connects. It is then read again.
      goal = await renewGoal(servers, source, goal).catch(() => goal);
      const seen = await servers.tryObserve(candidate);
      // `received` is how much of the log a node has stored, and `position` how much it has applied. After a crash of the primary, the log
      // of PostgreSQL can end within a record. That end is never applied, so waiting for `received` would not end. PostgreSQL applies all
      // complete records when it is promoted (`appliesLogOnPromotion`), so it is enough that the candidate has stored them.
      const toApply = engine.appliesLogOnPromotion ? goal.position : goal.received;
      return seen !== null && seen.log === goal.log && seen.received >= goal.received && seen.position >= toApply;
    };
    if (await until(isCaughtUp, this.#pollOptions())) return;
    // The candidate has not caught up in time. The rest only chooses the error.
    const isPlanned = source === this.#oldPrimary;
    let why = await whyNotReplaying(this.#context, candidate);
    if (why === null && !isPlanned) why = await whyNotReplaying(this.#context, source);
    why ??= await whyCannotFollow(this.#context, candidate, source);
    if (why !== null) throw this.#notPromotedError(why);
    const other = servers.idOf(source);
    const finding = `expected ${servers.idOf(candidate)} to receive in time what only ${other} has`;
    if (isPlanned) throw new KvctlError('not_open', `${finding}: ask again`);
    const next = [[{ kind: 'promote', nodes: [other], isForced: !assessment.isLossless }]] as const;
    throw new KvctlError('not_open', { finding, next });
  }

  /** Returns once the candidate has applied what it has received, because the commit cannot be undone. */
  async #awaitReplay(assessment: Assessment): Promise<void> {
    const { engine } = this.#context;
    const { candidate } = this.#order;
    // A candidate whose replay has failed will not apply the rest of its log. The promotion discards that rest, so the engine sets the log
    // aside first.
    if (assessment.observations[candidate]?.hasReplayFailed)
      return engine.control?.keepUnapplied?.(candidate).catch(({ message }: Error) => Promise.reject(this.#notPromotedError(message)));
    const isReady = async (): Promise<boolean> => isReplayed(this.#context, candidate, await this.#observeUnchanged(candidate, assessment));
    if (await until(isReady, this.#pollOptions())) return;
    throw this.#notPromotedError((await whyNotReplaying(this.#context, candidate)) ?? 'it has not applied its log in time: ask again');
  }

  async #handOver(): Promise<void> {
    const { candidate } = this.#order;
    this.#context.leadership.advancePromotion({ name: 'handing over', candidate });
    await this.#reconcile(candidate);
  }

  /**
   * Stops the old primary. While it shuts down, it writes some last records without user data, and another replica may get more of them
   * than the candidate. That replica would be ahead of the new primary, and could never follow it. So the candidate fetches these records
   * from the replica with the longest log. If that takes too long, the promotion continues without them.
   */
  async #retire(transfer: Transfer): Promise<void> {
    const { leadership, reconciler, servers, time } = this.#context;
    const { candidate } = this.#order;
    leadership.advancePromotion({ name: 'retiring', ...transfer });
    await tryWithin(DRAIN_MS, reconciler.reconcile(this.#oldPrimary), time);
    // The candidate is one of the receivers. Another replica can get the last records only if it follows the old primary, too.
    const mayOthersGetLastRecords = transfer.source === this.#oldPrimary && transfer.receivers.length !== 1;
    if (!mayOthersGetLastRecords) return;
    const limit = time.now() + END_OF_LOG_MS;
    let seen: Observations = [];
    const haveStoppedReceiving = async (): Promise<boolean> => {
      seen = await Promise.all(servers.all.map((node) => (transfer.receivers.includes(node) ? servers.tryObserve(node) : null)));
      return seen.every((each) => each?.isStreaming !== true);
    };
    await until(haveStoppedReceiving, this.#pollOptions(limit));
    const source = nodeWithLongestLog(seen, candidate);
    const goal = seen[source];
    if (source === candidate || goal == null) return;
    leadership.advancePromotion({ name: 'retiring', source, incarnation: goal.incarnation, receivers: [candidate] });
    const hasReachedGoal = async (): Promise<boolean> => {
      const ofCandidate = await servers.tryObserve(candidate);
      return (ofCandidate?.received ?? 0) >= goal.received;
    };
    await until(hasReachedGoal, this.#pollOptions(limit));
  }

  /**
   * Retries until the deadline, because a server that was just reconfigured may be slow. Throws `not_open` if the node may no longer have
   * the log for which it was chosen.
   */
  async #observeUnchanged(node: number, { observations, source }: Assessment): Promise<Observation> {
    const { servers } = this.#context;
    const seen = await retryUntilSuccess(() => servers.observe(node), this.#pollOptions());
    const { incarnation, received } = observations[node] as Observation;
    const hasRestarted = seen.incarnation !== incarnation;
    const isShortenedSource = node === source && seen.received < received;
    if (!hasRestarted && !isShortenedSource) return seen;
    throw this.#notPromotedError(`${servers.idOf(node)} restarted or discarded a part of its log meanwhile: ask again`);
  }

  #reconcile(node: number): Promise<void> {
    const { servers, reconciler, time } = this.#context;
    return servers.awaitResponse(node, Math.max(POLL_TIMEOUT_MS, this.#order.deadline - time.now()), reconciler.reconcile(node));
  }

  #notPromotedError(why: string): KvctlError {
    return new KvctlError('not_open', `${this.#context.servers.idOf(this.#order.candidate)} was not promoted, because ${why}`);
  }

  #pollOptions(deadline = this.#order.deadline): PollOptions {
    const { time } = this.#context;
    return { withinMs: deadline - time.now(), everyMs: POLL_MS, slowingToMs: 4 * POLL_MS, time };
  }
}
