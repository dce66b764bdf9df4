/** The recommendation of a quorum (recommendation.ts) in words. The table beside it has the values of all quorums. */
import { traitsOf } from '../../../databases/traits.ts';
import { majorityOf } from '../../../lib/majority.ts';
import { count } from '../../../lib/text.ts';
import { isSlower, type Recommendation, recommend } from '../../measure/recommendation.ts';
import type { QuorumResult, QuorumTradeoffs } from '../../measure/result-schema.ts';
import { ms, quorums } from '../format.ts';
import { explainChoice, explainObstacle } from './advice.ts';

export interface Headline {
  /** One sentence: the answer. */
  readonly text: string;
  /** Further sentences with the reason; may be empty. */
  readonly reason: string;
}

type ExplainedQuorum = QuorumTradeoffs['quorums'][number];
/** A quorum with what it costs more than the one before. */
type QuorumStep = ExplainedQuorum & { readonly more: NonNullable<ExplainedQuorum['more']> };

/** One follower is named if it makes a step this many times as expensive as all others. */
const EXPENSIVE = 1.5;

/** @param rows the rows that were measured, which show whether followers were unreachable */
export function explainRecommendation(answer: QuorumTradeoffs, rows: readonly QuorumResult[] = []): Headline {
  const { advice } = answer;
  const basis = answer.source === 'model' ? basisOf(answer) : '';
  const unreachableAt = (wanted: number): number => rows.find(({ quorum }) => quorum === wanted)?.parity_at_last_ack.unreachable ?? 0;
  if (advice !== undefined) {
    const { chosen, topology } = advice;
    const [text, ...others] =
      (chosen === null ? explainObstacle(topology) : explainChoice(answer, chosen, basis, unreachableAt(chosen.setting.quorum))) ?? [];
    if (text !== undefined) return { text, reason: others.join(' ') };
  }
  const found = advice === undefined ? recommend(answer) : null;
  if (found === null) {
    const isAsynchronous = answer.quorums.some(({ quorum, ms: took }) => quorum === 0 && took != null);
    const text = isAsynchronous ? 'Writes succeeded only at quorum 0, which waits for no follower.' : 'No write succeeded at any quorum.';
    return { text, reason: '' };
  }
  const { chosen } = found;
  const reasons = [
    toleranceText(answer, chosen, unreachableAt(chosen.quorum)),
    alikeText(answer, found),
    higherText(answer, chosen),
    slowFollowerText(answer),
    zoneText(answer, chosen),
  ];
  const about = answer.source === 'model' || chosen.is_doubted === true ? 'about ' : '';
  return {
    text: `Recommended: quorum ${chosen.quorum}, at ${about}${ms(chosen.ms)} per write${basis}.`,
    reason: reasons.filter((text) => text !== '').join(' '),
  };
}

/** The delays of an estimate leave out what the disks take. */
function basisOf({ store = 'sqlite' }: QuorumTradeoffs): string {
  return traitsOf(store).isDurable ? ' plus disk syncs, estimated from the delays' : ', estimated from the delays alone';
}

/** Returns the number of nodes that can fail, whichever they are, so that writes go on and no acknowledged write is lost. */
function toleratedFailures({ may_be_away: mayBeDown, survives = 0 }: ExplainedQuorum): number {
  return Math.min(mayBeDown, survives);
}

function toleranceText({ quorums: all }: QuorumTradeoffs, chosen: ExplainedQuorum, unreachable: number): string {
  const tolerated = toleratedFailures(chosen);
  if (tolerated === 0) {
    return chosen.survives === 0 ? 'It allows no safe failover.' : 'It does not tolerate the failure of a follower.';
  }
  if (unreachable > 0) {
    const down = `${count(unreachable, 'follower')} ${unreachable === 1 ? 'was' : 'were'} unreachable`;
    const left = tolerated - unreachable;
    const rest = left > 0 ? `only ${count(left, 'more node')} may fail` : 'one more failure can stop writes or prevent a safe failover';
    return `It tolerates ${count(tolerated, 'failure')} in a complete cluster. In this run ${down}, so ${rest}.`;
  }
  const isLowest = !all.some((other) => other.quorum < chosen.quorum && toleratedFailures(other) >= tolerated);
  const isWholeRange = all.filter(({ quorum }) => quorum > 0 && quorum < chosen.quorum).length === chosen.quorum - 1;
  const lowest = `It is the lowest ${isWholeRange ? 'quorum' : 'of these quorums'} that tolerates`;
  const failures = tolerated === 1 ? 'the failure of any one node' : `the failure of any ${tolerated} nodes`;
  return `${isLowest ? lowest : 'It tolerates'} ${failures}: writes can go on, and a failover loses no acknowledged write.`;
}

function alikeText({ source }: QuorumTradeoffs, { alike }: Recommendation): string {
  if (alike.length === 0) return '';
  const same = source === 'model' ? 'takes about as long as' : 'took about as long as';
  return `It ${same} ${quorums(alike.map(({ quorum }) => quorum))}, and keeps more copies.`;
}

/** Explains why the last column of the table stops growing. */
function higherText(
  { quorums: all, followers, elects_by_majority: elects = true }: QuorumTradeoffs,
  { quorum, survives = 0 }: ExplainedQuorum,
): string {
  const isAtLimit = elects && survives === followers + 1 - majorityOf(followers + 1);
  if (!isAtLimit || !all.some((other) => other.quorum > quorum && other.ms != null)) return '';
  return `Higher quorums keep more copies, but after ${count(survives + 1, 'failure')} no majority is left to choose a leader.`;
}

/** Names the follower that makes one step far more expensive than all others. */
function slowFollowerText({ quorums: all, followers }: QuorumTradeoffs): string {
  if (followers === 1) return '';
  const steps = all.filter((quorum): quorum is QuorumStep => quorum.more !== null);
  const [first, second] = steps.toSorted((a, b) => b.more.ms - a.more.ms);
  if (first === undefined || first.waits_for == null || !isSlower(first)) return '';
  const isOutstanding = second === undefined || first.more.ms > EXPENSIVE * second.more.ms;
  return isOutstanding ? `At quorum ${first.quorum}, a write usually waits for ${first.waits_for}.` : '';
}

/** A leader and all followers in its zone fail together. */
function zoneText(answer: QuorumTradeoffs, { quorum }: ExplainedQuorum): string {
  const { leader_zone: zone, followers, elects_by_majority: elects = true } = answer;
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
  return `That does not protect against ${failure}, which needs quorum ${zone.followers + 1}.`;
}
