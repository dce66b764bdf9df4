/**
 * Words the recommended quorum of a sweep. The analysis has chosen it, and `answer` is its stored list of what each quorum costs and
 * protects. The table beside these sentences has the values of all quorums.
 *
 * In an entry of that list, `ms` is the mean latency, `is_doubted` marks it as unreliable, and `more` is its increase over the quorum
 * before. Only a database has `answer.advice`, which evaluates its replication settings.
 */

import { majorityOf } from '../../../lib/majority.ts';
import { quorumLimit, traitsOf } from '../../../traits/traits.ts';
import {
  isSlower,
  minQuorumOutsideZone,
  type Recommendation,
  recommend,
  toleratedFailures,
} from '../../analysis/quorums/recommendation.ts';
import type { BenchResult, QuorumTradeoffs, Row } from '../../analysis/schemas/result-schema.ts';
import type { Headline } from '../document.ts';
import { latencyText } from '../format.ts';
import { hasSettingsTable } from '../tables/advice-tables.ts';
import { explainChoice, explainObstacle } from './advice.ts';

type ExplainedQuorum = QuorumTradeoffs['quorums'][number];
/** A quorum whose increase in latency over the quorum before is known. */
type QuorumStep = ExplainedQuorum & { readonly more: NonNullable<ExplainedQuorum['more']> };

/** A slow follower is named if the increase to its quorum is this many times as large as every other increase. */
const OUTSTANDING_INCREASE = 1.5;
const IF_PROMOTED = ', if a follower is promoted when the leader fails';

/** Returns true if a terminal shows the recommendation without --wide: for zones, and to explain the choice in a table of settings. */
export function isRecommendationProminent(answer: QuorumTradeoffs | undefined): boolean {
  return answer !== undefined && (answer.leader_zone !== undefined || hasSettingsTable(answer));
}

/** @param rows the rows that were measured, which show whether followers were unreachable */
export function explainRecommendation(answer: QuorumTradeoffs, rows: readonly Row[] = []): Headline {
  const { advice } = answer;
  const basis = answer.source === 'model' ? estimateClause(answer) : '';
  const unreachableAt = (wanted: number): number => rows.find(({ quorum }) => quorum === wanted)?.parity_at_last_ack.unreachable ?? 0;
  if (advice !== undefined) {
    const { chosen, topology } = advice;
    const sentences =
      chosen === null ? explainObstacle(topology) : explainChoice(answer, chosen, basis, unreachableAt(chosen.setting.quorum));
    const [text, ...others] = sentences ?? [];
    // The advice has no sentences if it has neither a chosen setting nor an obstacle.
    return text === undefined ? withoutRecommendation(answer) : { text, reason: others.join(' ') };
  }
  const found = recommend(answer);
  if (found === null) return withoutRecommendation(answer);
  return { text: choiceText(answer, found, rows), reason: zoneText(answer, found.chosen) };
}

function withoutRecommendation({ quorums }: QuorumTradeoffs): Headline {
  const didQuorumZeroSucceed = quorums.some(({ quorum, ms: took }) => quorum === 0 && took != null);
  const text = didQuorumZeroSucceed
    ? 'Writes succeeded only at quorum 0, which waits for no follower.'
    : 'No write succeeded at any quorum.';
  return { text, reason: '' };
}

/**
 * Returns the recommendation of a sweep; none if there is no choice. It has more than one line only for zones, and for a database that
 * should wait for only some of its replicas.
 */
export function recommendationLines({ answer, results }: BenchResult): string[] {
  const found = answer === undefined ? null : recommend(answer);
  if (answer === undefined || found === null) return [];
  const setting = answer.advice?.chosen?.setting;
  // The advice for a database is plain if it has no zones, chooses the same quorum as `recommend`, and lets every follower acknowledge.
  // The quorum then says everything, so the database gets the same line as kvctl's own store.
  const isPlainAdvice =
    answer.leader_zone === undefined && setting?.quorum === found.chosen.quorum && setting.replicas.length === answer.followers;
  const hasDetailedAdvice = answer.advice !== undefined && !isPlainAdvice;
  // If the mean of the chosen quorum is not reliable, only detailed advice is shown. `explainChoice` puts "about" before such a mean.
  if (found.chosen.is_doubted === true && !hasDetailedAdvice) return [];
  if (isPlainAdvice) return [choiceText(answer, found, results)];
  const { text, reason } = explainRecommendation(answer, results);
  return reason === '' ? [text] : [text, reason];
}

/** The delays of an estimate leave out what the disks take. */
function estimateClause({ store }: QuorumTradeoffs): string {
  return traitsOf(store).isDurable ? ' plus disk syncs, estimated from the delays' : ', estimated from the delays alone';
}

/** Gives the reason for the choice in one line. A quorum survives failures if writes can go on and no acknowledged write is lost. */
function choiceText(answer: QuorumTradeoffs, { chosen, alike }: Recommendation, rows: readonly Row[]): string {
  const { followers, leader_zone: zone } = answer;
  const survivableFailures = (quorum: number): number => toleratedFailures(answer, quorum);
  const possibleQuorums = Array.from({ length: quorumLimit(answer.store, followers).most }, (_, index) => index + 1);
  // The lowest quorum that survives the most failures: with 4 followers, quorum 2, which survives any 2 failed nodes.
  const safest = possibleQuorums.reduce((lowest, quorum) => (survivableFailures(quorum) > survivableFailures(lowest) ? quorum : lowest), 1);
  if (survivableFailures(safest) === 0)
    return 'Recommended: quorum 1, which keeps every write on both nodes; writes stop while either node is down.';

  const failures = survivableFailures(safest) === 1 ? 'any one failed node' : `any ${survivableFailures(safest)} failed nodes`;
  const wasFollowerUnreachable = rows.some((row) => row.parity_at_last_ack.unreachable > 0);
  if (wasFollowerUnreachable) return `With all followers up, quorum ${safest} is the lowest that survives ${failures}${IF_PROMOTED}.`;

  // `alike` are the lower quorums that survive as many failures as the chosen quorum, and are hardly faster. So the first of them is the
  // lowest quorum that gives the chosen protection.
  const lowestSufficient = (alike[0] ?? chosen).quorum;
  // The zone is the reason for the choice if a copy outside the leader's zone needs a higher quorum than the failures of nodes do.
  const zoneQuorum = minQuorumOutsideZone(answer);
  const isChosenForZone = zone !== undefined && zoneQuorum > safest && lowestSufficient >= zoneQuorum;
  if (isChosenForZone) return `Recommended: quorum ${chosen.quorum}, which stores a write outside of zone ${zone.name}.`;

  const didAllWritesFail = answer.quorums.some(({ quorum, ms: mean }) => quorum === safest && mean == null);
  if (didAllWritesFail) return `No quorum is recommended: no write succeeded at quorum ${safest}.`;
  if (lowestSufficient !== safest) return `Also measure quorum ${safest}, the lowest that survives ${failures}${IF_PROMOTED}.`;
  if (alike.length > 0) return `Recommended: quorum ${chosen.quorum}, as fast as quorum ${safest}; both survive ${failures}${IF_PROMOTED}.`;

  const equallySafe = answer.quorums.filter(({ quorum }) => survivableFailures(quorum) >= survivableFailures(safest));
  const isFastest = equallySafe.every(({ ms: mean }) => mean == null || mean >= chosen.ms);
  return `Recommended: quorum ${safest}, the ${isFastest ? 'fastest' : 'lowest'} that survives ${failures}${IF_PROMOTED}.`;
}

/** Names the follower that makes one quorum far slower than the one before, as with means of 10, 12 and 400 ms at quorums 1 to 3. */
export function explainSlowFollower(answer: QuorumTradeoffs | undefined): string[] {
  const step = outstandingStep(answer);
  if (step === undefined) return [];
  return [
    `At quorum ${step.quorum}, ${step.quorum === answer?.followers ? 'every write' : 'a write usually'} waits for ${step.waits_for}.`,
  ];
}

/** Explains the jump that a slow follower causes; null without one. */
export function explainJump(answer: QuorumTradeoffs | undefined): string | null {
  const step = outstandingStep(answer);
  if (step === undefined) return null;
  const { quorum, waits_for: follower, more } = step;
  return `Up to quorum ${more.than}, faster followers than ${follower} are enough. Quorum ${quorum} also needs ${follower}, so the mean jumps by ${latencyText(more.ms)}.`;
}

function outstandingStep(answer: QuorumTradeoffs | undefined): QuorumStep | undefined {
  // With a single follower, it is obvious which one a write waits for.
  if (answer === undefined || answer.followers === 1) return undefined;
  const steps = answer.quorums.filter((quorum): quorum is QuorumStep => quorum.more !== null);
  const [largest, secondLargest] = steps.toSorted((a, b) => b.more.ms - a.more.ms);
  // `waits_for` is the one slow follower that this quorum waits for. It is null if that is another follower for each write.
  if (largest === undefined || largest.waits_for == null || !isSlower(largest)) return undefined;
  const isOutstanding = secondLargest === undefined || largest.more.ms > OUTSTANDING_INCREASE * secondLargest.more.ms;
  return isOutstanding ? largest : undefined;
}

/** Says whether the quorum protects against the failure of the leader's zone. Returns an empty text for a cluster without zones. */
function zoneText(answer: QuorumTradeoffs, { quorum }: ExplainedQuorum): string {
  const { leader_zone: zone, followers, elects_by_majority: needsMajority } = answer;
  if (zone === undefined) return '';
  const failure = `the failure of zone ${zone.name}`;
  // `zone.followers` counts the followers in the leader's zone. Only the other followers are left when that zone fails.
  const [left, majority] = [followers - zone.followers, majorityOf(followers + 1)];
  if (left === 0) return `All nodes are in zone ${zone.name}, so no quorum protects against its failure.`;
  if (needsMajority && left < majority)
    return (
      `After ${failure}, no failover is possible at any quorum: ` +
      `it needs ${majority} of ${followers + 1} nodes, and ${left} would be left.`
    );
  if (quorum > zone.followers) return `Acknowledged writes also survive ${failure}.`;
  return `That does not protect against ${failure}, which needs quorum ${zone.followers + 1}.`;
}
