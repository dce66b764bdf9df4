/** The responses to a promotion and to its dry run. */
import type { Ms } from '../../lib/units.ts';
import type { Election } from './election.ts';
import type { Leader } from './leader.ts';
import type { PromoteSuccess, WriteFailure } from './message.ts';
import { type Explanation, explainObstacle } from './obstacle-text.ts';
import type { Obstacle } from './responders.ts';

export type PromotionSummary = Omit<PromoteSuccess, 'ok' | 'isDryRun'>;

export function refusalOfElection(election: Election, obstacle: Obstacle): WriteFailure {
  return { ok: false, ...explainObstacle(obstacle, election.candidate), detail: detailOf(election) };
}

/** @param reason why the epoch is not open, if the election has ended */
export function timeoutOfElection(
  election: Election | null,
  timeoutMs: Ms,
  reason = 'a majority has not reached the new epoch yet',
): WriteFailure {
  const continues = election?.phase !== 'looking' || election.hasRequestedVotes;
  const outcome = continues ? 'the promotion goes on, and may still succeed' : 'nothing was changed';
  const wait = election && explainWait(election);
  const sentence = (why = reason): string => `not open after ${Math.round(timeoutMs)} ms: ${why}; ${outcome}`;
  const text = { message: sentence(wait?.message), finding: sentence(wait?.finding), next: wait?.next ?? [] };
  const detail = { ...(election !== null && detailOf(election)), ...(continues && { goes_on: true }) };
  return { ok: false, code: 'not_open', ...text, detail };
}

/** Returns what a promotion of a node that leads already has achieved. */
export function summaryOfLeader(leader: Leader): PromotionSummary {
  const reached = leader.nodesInEpoch();
  const missing = leader.links.filter(({ node, isUp }) => !isUp || !reached.includes(node)).map(({ node }) => node);
  const responders = reached.filter((node) => !missing.includes(node));
  const { epoch, quorum, kMin } = leader;
  return { epoch, responders, missing, losslessForQuorum: 0, kMin, isForced: false, recovered: 0, recoveredFrom: [], quorum };
}

/** The same for a request that has waited for an epoch which an earlier request had won. */
export function summaryOfOpening(leader: Leader): PromotionSummary {
  const opening = leader.history.at(-1);
  return { ...summaryOfLeader(leader), isForced: opening?.isForced ?? false, losslessForQuorum: opening?.certainForQuorum ?? 0 };
}

export function summaryOfElection({ epoch, quorum, isUnsafe, recovered, recoveredFrom, assessment }: Election): PromotionSummary {
  const { responders, missing, losslessForQuorum, kMin } = assessment;
  return { epoch, responders, missing, losslessForQuorum, kMin, isForced: isUnsafe, recovered, recoveredFrom, quorum: quorum.quorum };
}

function detailOf({ assessment }: Election): WriteFailure['detail'] {
  const { responders, missing, leader, losslessForQuorum, kMin } = assessment;
  return { responders, missing, leader, lossless_for_quorum: losslessForQuorum, k_min: kMin };
}

export function explainWait({ obstacle, candidate }: Election): Explanation {
  return explainObstacle(obstacle, candidate);
}
