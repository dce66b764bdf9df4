/**
 * Decides whether a promotion or its dry run may go ahead, before anything changes: the assessment of the logs (survey.ts), plus the doubts
 * about settings that can skip writes (doubts.ts). It also explains why a candidate cannot catch up. It only reads.
 */

import { KvctlError } from '../../../../lib/errors.ts';
import { majorityOf } from '../../../../lib/majority.ts';
import type { Plans } from '../../../../lib/next-step.ts';
import { formatAdvice } from '../../../../lib/next-step-text.ts';
import { currentCluster } from '../../../../lib/suggested-command.ts';
import type { Doubt } from '../../../../store/api/api.ts';
import { tryWithin } from '../try-within.ts';
import type { Assessment } from './assessment.ts';
import type { GatewayContext } from './context.ts';
import { findDoubts, findHolderOfSkippedWrite } from './doubts.ts';
import { notOpenError } from './refusals.ts';
import { type Observation, POLL_TIMEOUT_MS } from './servers.ts';
import { type SurveyOrder, survey } from './survey.ts';

export interface PromotionVerdict extends Assessment {
  /** Settings with which a replica may have skipped writes. If there is one, even a promotion that the logs allow may lose writes. */
  readonly doubts: readonly Doubt[];
  /** True if the candidate lacks a write that no log will give it. */
  readonly hasSkippedWrite: boolean;
}

/** Throws if the promotion is refused. Otherwise `isLossless` says whether the logs make it safe. */
export async function judgePromotion(context: GatewayContext, order: SurveyOrder): Promise<PromotionVerdict> {
  const { leadership, servers, engine } = context;
  const { candidate, gather } = order;
  const assessment = await survey(context, order, servers.all);
  // A primary that has lost writes cannot get them back. It leads again only if the operator gives them up with `--gather none`.
  const isIncompletePrimary = candidate === leadership.roles.primary && assessment.incomplete.includes(candidate);
  if (isIncompletePrimary && gather !== 'none') throw notOpenError(context);
  if (engine.control === null) requireElectedLeader(context, candidate, assessment);
  const doubts = await findDoubts(context, candidate, assessment);
  const holder = doubts.length === 0 ? null : await findHolderOfSkippedWrite(context, candidate, assessment);
  if (holder !== null && !order.force) throw skippedWriteError(servers.idOf(candidate), servers.idOf(holder));
  return { ...assessment, doubts, hasSkippedWrite: holder !== null };
}

function skippedWriteError(candidate: string, holder: string): KvctlError {
  const finding = `${candidate} lacks an acknowledged write that ${holder} has, although it has applied the same log`;
  const next: Plans = [[{ kind: 'status' }], [{ kind: 'promote', nodes: [candidate], isForced: true }]];
  return new KvctlError('not_lossless', { finding, next }, { missing: [] });
}

/**
 * The members of etcd elect their leader, so a promotion can only ask the present leader to hand over, even with --force. Throws `not_open`
 * unless the candidate reaches a majority that includes a leader. Only a member that considers itself the leader has `electedIn`.
 */
function requireElectedLeader({ servers }: GatewayContext, candidate: number, { observations, unreachable }: Assessment): void {
  const reached = observations.filter((seen) => seen !== null);
  if (reached.length >= majorityOf(observations.length) && reached.some(({ electedIn }) => electedIn !== undefined)) return;
  const finding = `${servers.idOf(candidate)} does not reach a leader with a majority, and ${servers.title} elects the next leader by itself`;
  throw new KvctlError('not_open', { finding, next: [[{ kind: 'status' }]] }, { missing: servers.idsOf(unreachable) });
}

/**
 * Returns what keeps the candidate from applying the log that it needs; null if no obstacle is known. A promotion waits until its
 * deadline for the obstacle to end, and a dry run reports it at once.
 */
export async function whyCannotCatchUp(
  context: GatewayContext,
  candidate: number,
  { source, observations }: Assessment,
): Promise<string | null> {
  const { leadership, network, servers, engine, time } = context;
  const ofCandidate = observations[candidate] as Observation;
  const goal = observations[source] as Observation;
  const hasReceivedAll = source === candidate || ofCandidate.received >= goal.received;
  if (hasReceivedAll) {
    // A node whose replay has failed will never apply the rest, so it is promoted with what it has applied.
    const isReady = ofCandidate.hasReplayFailed || (await isReplayed(context, candidate, ofCandidate));
    return isReady ? null : whyNotReplaying(context, candidate);
  }
  // The candidate must still receive a part of the source's log.
  if (network.lossOf(candidate) === 1) return `the simulated network loses every message to ${servers.idOf(candidate)}`;
  const otherLog = await whyCannotFollow(context, candidate, source);
  if (otherLog !== null) return otherLog;
  const stuck = await tryWithin(POLL_TIMEOUT_MS, engine.whyReplicaIsStuck(candidate, goal.received - ofCandidate.position, source), time);
  if (stuck !== null) return stuck.finding;
  // The candidate also waits for the source if that is a replica which has not applied all that it has received.
  const hasSourceApplied = source === leadership.roles.primary || goal.position >= goal.received;
  return (await whyNotReplaying(context, candidate)) ?? (hasSourceApplied ? null : whyNotReplaying(context, source));
}

/**
 * Returns null unless the node has writes that the source lacks, and so cannot follow it. Two kinds of databases follow anyway. One with
 * `keepData` sets the node's data aside and replaces them. One that `rollsBack` discards the writes that a promotion has given up
 * (`replaced`).
 */
export async function whyCannotFollow({ engine, servers, time }: GatewayContext, node: number, source: number): Promise<string | null> {
  const { control, rollsBack } = engine;
  if (control === null || control.keepData !== undefined) return null;
  const relation = await tryWithin(POLL_TIMEOUT_MS, control.compareLog(node, source), time);
  const hasOtherLog = relation === 'ahead' || (relation === 'replaced' && !rollsBack);
  return hasOtherLog ? `it has writes that ${servers.idOf(source)} lacks, and cannot follow that node` : null;
}

/** Returns true if the node has applied what it has received, or will when it is promoted. */
export async function isReplayed(
  { engine, servers, time }: GatewayContext,
  node: number,
  { position, received }: Observation,
): Promise<boolean> {
  if (position >= received) return true;
  if (!engine.appliesLogOnPromotion) return false;
  // The node only has to apply its own log, so it is also passed as the primary whose log it needs.
  const stuck = await tryWithin(POLL_TIMEOUT_MS, engine.whyReplicaIsStuck(node, received - position, node), time);
  return stuck === null && (await servers.whyReplayIsBlocked(node)) === null;
}

/** Returns what keeps the node from applying the log that it has received; null if no obstacle is known. */
export async function whyNotReplaying({ servers, replicas, engine }: GatewayContext, node: number): Promise<string | null> {
  const blocked = await servers.whyReplayIsBlocked(node);
  if (blocked !== null) return blocked;
  // A diverged replica is stuck only as a follower: it still applies what it has received, at the latest when its hold ends.
  const appliesOwnLog = replicas.diverged.includes(node) && !engine.appliesLogOnPromotion;
  // A replica that is ahead of an outdated primary counts as stuck because it must not follow the primary, but a promotion is the way
  // to recover its writes.
  if (replicas.isPrimaryOutdated || appliesOwnLog) return null;
  const stuck = await servers.whyReplicaIsStuck(node);
  if (stuck === null) return null;
  // Reseeding needs a primary that runs, so the advice leaves such plans out.
  const next = stuck.next.filter((steps) => steps.every(({ kind }) => kind !== 'reseed'));
  return formatAdvice({ ...stuck, next: next.length > 0 ? next : [[{ kind: 'status' }]] }, currentCluster());
}
