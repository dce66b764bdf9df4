/**
 * The first sentence of every report of several quorums recommends one of them (recommendation.ts). The following sentences
 * compare its cost and protection with those of the lower and the higher ones.
 */
import { traitsOf } from '../../../databases/traits.ts';
import { majorityOf } from '../../../lib/majority.ts';
import { isSlower, type Recommendation, recommend } from '../../measure/recommendation.ts';
import type { Answer } from '../../measure/result.ts';
import { ms, msRange, quorums } from '../wording.ts';

export interface Headline {
  /** One sentence: the answer. */
  readonly text: string;
  /** Further sentences with the reason; may be empty. */
  readonly reason: string;
}

type ExplainedQuorum = Answer['quorums'][number];
/** A quorum with what it costs more than the one before. */
type QuorumStep = ExplainedQuorum & { readonly more: NonNullable<ExplainedQuorum['more']> };

/** The next higher quorum is offered as well if it tolerates as many failures and takes at most this fraction longer. */
const CLOSE = 0.15;
/** One follower is named if it makes a step this many times as expensive as all others. */
const EXPENSIVE = 1.5;

/** What happens to writes when too few followers are there. */
const WITHOUT = {
  waits: 'commits hang',
  'waits for a time': 'commits first hang and then succeed unprotected',
  'is kept': 'writes are kept on fewer nodes',
} as const;

export function explainAnswer(answer: Answer): Headline {
  const found = recommend(answer);
  if (found === null) {
    const isAsynchronous = answer.quorums.some(({ quorum, ms: took }) => quorum === 0 && took != null);
    const text = isAsynchronous ? 'Writes succeeded only at quorum 0, which waits for no follower.' : 'No write succeeded at any quorum.';
    return { text, reason: '' };
  }
  const { chosen } = found;
  const slow = slowStep(answer);
  const reasons = [
    lowerText(answer, found),
    higherText(answer, chosen, slow),
    slow === null ? '' : `Quorum ${slow.quorum} waits for ${slow.waits_for}, which adds ${ms(slow.more.ms)}.`,
    zoneText(answer, chosen),
    afterFailover(answer, chosen),
    failedText(answer),
    chosen.is_doubted === true ? 'These latencies are not reliable; the reason is below the table.' : '',
  ];
  const about = answer.source === 'model' || chosen.is_doubted === true ? 'about ' : '';
  const basis = answer.source === 'model' ? basisOf(answer) : '';
  return {
    text: `Wait for ${whom(chosen.quorum, answer.followers)}: ${about}${ms(chosen.ms)} per write${alternative(answer, chosen)}${basis}.`,
    reason: reasons.filter((text) => text !== '').join(' '),
  };
}

/** The delays of an estimate leave out what the disks take. */
function basisOf({ store = 'sqlite' }: Answer): string {
  return traitsOf(store).isDurable ? ' plus disk syncs, estimated from the delays' : ', estimated from the delays alone';
}

function whom(quorum: number, followers: number): string {
  return followers === 1 ? 'the follower' : `${quorum} of ${followers} followers`;
}

function alternative({ quorums: all }: Answer, chosen: Recommendation['chosen']): string {
  const next = all.find(({ quorum }) => quorum > chosen.quorum);
  const isClose = next?.ms != null && next.survives === chosen.survives && next.may_be_away > 0 && next.ms <= (1 + CLOSE) * chosen.ms;
  return isClose && isSlower(next) ? `, or for ${next.quorum}: ${ms(next.ms)}` : '';
}

function lowerText({ quorums: all, source }: Answer, { chosen, alike }: Recommendation): string {
  const { more } = chosen;
  const before = all.find(({ quorum }) => quorum === more?.than);
  if (more === null || before === undefined) return '';
  if (alike.length > 0) {
    const same = source === 'model' ? 'takes as long as' : 'is not measurably slower than';
    return `Quorum ${chosen.quorum} ${same} ${quorums(alike.map(({ quorum }) => quorum))}, and an unsafe promotion loses fewer writes.`;
  }
  const cost = isSlower(chosen)
    ? `Waiting for ${chosen.quorum} takes ${ms(more.ms)} more than waiting for ${before.quorum}`
    : `Waiting for ${chosen.quorum} is not measurably slower than waiting for ${before.quorum}`;
  if (before.quorum === 0) return `${cost.replace(/\d+$/, 'none')}, where the failure of the leader loses acknowledged writes.`;
  const [now, then] = [chosen.survives ?? 0, before.survives ?? 0];
  return now > then ? `${cost}, and acknowledged writes survive the failure of ${now} nodes instead of ${then}.` : `${cost}.`;
}

/** Says what waiting for more followers would change. */
function higherText(
  { quorums: all, followers, elects_by_majority: elects = true, without_quorum: without }: Answer,
  chosen: ExplainedQuorum,
  slow: QuorumStep | null,
): string {
  const higher = all.filter(({ quorum, ms: took }) => quorum > chosen.quorum && took != null);
  const [next] = higher;
  if (next === undefined) return '';
  if ((next.survives ?? 0) > (chosen.survives ?? 0)) {
    const limit = next.may_be_away === 0 ? 'as soon as a follower is down' : `when ${next.may_be_away + 1} followers are down`;
    const end = without === undefined ? 'writes stop' : WITHOUT[without];
    const cost = hasCost(next) ? `adds ${ms(next.more.ms)}, and ` : '';
    return `Waiting for ${next.quorum} protects writes against ${next.survives} failures, but ${cost}${end} ${limit}.`;
  }
  const costs = higher.flatMap((step) => (hasCost(step) && step.quorum !== slow?.quorum ? [step.more.ms] : []));
  const begin = costs.length === 0 ? 'Higher quorums do' : `Each higher quorum adds ${msRange(costs)} but does`;
  const nodes = followers + 1;
  const why = elects ? `, because a failover to a new leader needs ${majorityOf(nodes)} of all ${nodes} nodes` : '';
  return `${begin} not survive more failures${why}.`;
}

/** A leader and all followers in its zone fail together. */
function zoneText(answer: Answer, { quorum }: ExplainedQuorum): string {
  const { leader_zone: zone, followers, elects_by_majority: elects = true, store = 'sqlite' } = answer;
  if (zone === undefined) return '';
  const failure = `the failure of zone ${zone.name}`;
  const [left, majority] = [followers - zone.followers, majorityOf(followers + 1)];
  if (left === 0) return `All nodes are in zone ${zone.name}, so no quorum protects against its failure.`;
  if (elects && left < majority)
    return (
      `After ${failure}, no failover is possible at any quorum: ` +
      `it needs ${majority} of ${followers + 1} nodes, and ${left} would be left.`
    );
  if (quorum > zone.followers) return `Acknowledged writes also survive ${failure}.`;
  if (traitsOf(store).namesReplicas) return `Acknowledged writes survive ${failure} only if commits wait for a replica in another zone.`;
  if (zone.followers >= (traitsOf(store).mostQuorum ?? followers))
    return `Acknowledged writes survive ${failure} only if no replica in that zone acknowledges commits.`;
  return `That does not protect against ${failure}, which needs quorum ${zone.followers + 1}.`;
}

/** Where a follower takes over without a majority, it has one follower fewer than the leader had. */
function afterFailover(
  { followers, elects_by_majority: elects = true, without_quorum: without }: Answer,
  { quorum }: ExplainedQuorum,
): string {
  return elects || without !== 'waits' || quorum < followers ? '' : 'After a failover, commits hang until another follower is added.';
}

function hasCost(quorum: ExplainedQuorum): quorum is QuorumStep {
  return isSlower(quorum);
}

/** Returns the step that one slow follower makes far more expensive than all others. */
function slowStep({ quorums: all }: Answer): QuorumStep | null {
  const steps = all.filter((quorum): quorum is QuorumStep => quorum.more !== null);
  const [first, second] = steps.toSorted((a, b) => b.more.ms - a.more.ms);
  if (first === undefined || first.waits_for == null || !hasCost(first)) return null;
  return second === undefined || first.more.ms > EXPENSIVE * second.more.ms ? first : null;
}

function failedText({ quorums: all }: Answer): string {
  const failed = all.filter(({ ms: took }) => took === null).map(({ quorum }) => quorum);
  return failed.length === 0 ? '' : `No write succeeded at ${quorums(failed)}.`;
}

/** Returns the quorum whose settings serve as an example: the recommended one. */
export function exampleQuorum({ quorums: all, recommended }: Answer): ExplainedQuorum | undefined {
  return all.find(({ quorum }) => quorum === recommended) ?? all.findLast(({ quorum, may_be_away }) => quorum > 0 && may_be_away > 0);
}
