/**
 * Chooses a write quorum for kvctl's own store. docs/choose-a-quorum.md documents the rule.
 *
 * A high quorum stops writes when a few followers are down. A low quorum loses acknowledged writes when a few followers fail together
 * with the leader. kvctl prefers the quorums that tolerate the most failures of both kinds, and takes the lowest of them, which is the
 * fastest. It takes a higher one only if that is equally fast, because an unsafe promotion then loses fewer writes. If the zones are
 * known, a write must also be stored outside of the leader's zone.
 */
import { majorityOf, survivedFailures, toleratedOutages } from '../../../lib/majority.ts';
import type { QuorumTradeoffs } from '../schemas/result-schema.ts';

/** `ms` is its mean latency. `more` is the increase of that latency over the next lower quorum that was measured, `more.than`. */
type Quorum = QuorumTradeoffs['quorums'][number];
type MeasuredQuorum = Quorum & { readonly ms: number };

export interface Recommendation {
  readonly chosen: MeasuredQuorum;
  /** Lower quorums that tolerate as many failures and are hardly faster than the chosen one. */
  readonly alike: readonly Quorum[];
}

/** A higher quorum counts as equally fast if a write takes at most this fraction longer, even if the difference is significant. */
const NEGLIGIBLE_INCREASE = 0.05;

/** Returns the lowest quorum at which every write is stored outside of the leader's zone; 0 if no quorum ensures that. */
export function minQuorumOutsideZone({ leader_zone: zone, followers, elects_by_majority: elects }: QuorumTradeoffs): number {
  if (zone === undefined) return 0;
  // `zone.followers` counts the followers in the leader's zone. If that zone fails, the other followers must be able to elect a leader.
  const canFailOver = !elects || followers - zone.followers >= majorityOf(followers + 1);
  return canFailOver ? zone.followers + 1 : 0;
}

/** Returns how many nodes of a complete cluster can fail, whichever they are, so that writes go on and no acknowledged write is lost. */
export function toleratedFailures({ followers, elects_by_majority: elects }: QuorumTradeoffs, quorum: number): number {
  return Math.min(toleratedOutages(quorum, followers), survivedFailures(quorum, followers, elects));
}

/** Returns null if no write succeeded at any quorum above 0. */
export function recommend(answer: QuorumTradeoffs): Recommendation | null {
  const [lowest, ...higher] = mostTolerant(answer);
  if (lowest === undefined) return null;
  const alike: Quorum[] = [];
  let chosen = lowest;
  for (const next of higher) {
    if (!isAsFastAs(next, chosen.quorum)) break;
    alike.push(chosen);
    chosen = next;
  }
  return { chosen, alike };
}

/** Returns the measured quorums that tolerate the most failures, in ascending order. Those that reach another zone take precedence. */
function mostTolerant(answer: QuorumTradeoffs): MeasuredQuorum[] {
  const measured = answer.quorums.filter((each): each is MeasuredQuorum => each.quorum > 0 && each.ms != null);
  const reachingOtherZone = measured.filter(({ quorum }) => quorum >= minQuorumOutsideZone(answer));
  const candidates = reachingOtherZone.length > 0 ? reachingOtherZone : measured;
  const most = Math.max(...candidates.map(({ quorum }) => toleratedFailures(answer, quorum)));
  return candidates.filter(({ quorum }) => toleratedFailures(answer, quorum) === most);
}

/**
 * Returns true if a write certainly takes as long as at `lowerQuorum`. The whole interval of the increase has to be small, so that noise
 * raises no recommendation. A higher quorum that seems much faster is noise, too.
 */
export function isAsFastAs({ more: increase, ms }: Quorum, lowerQuorum: number): boolean {
  if (ms == null || increase?.than !== lowerQuorum) return false;
  const lowerMs = ms - increase.ms;
  const isNegligible = (increaseMs: number): boolean => Math.abs(increaseMs) <= NEGLIGIBLE_INCREASE * lowerMs;
  // A forecast has no interval.
  if (increase.basis === 'forecast') return isNegligible(increase.ms);
  return increase.ci95_ms?.every(isNegligible) ?? false;
}

/** Returns true if writes measurably take longer than with the quorum before. Without an interval (too few writes), the mean decides. */
export function isSlower(quorum: Quorum): boolean {
  const increase = quorum.more;
  if (increase === null || increase.ms <= 0 || isAsFastAs(quorum, increase.than)) return false;
  const isSignificant = increase.verdict === 'more';
  return isSignificant || increase.ci95_ms === null;
}
