/**
 * Chooses a write quorum for kvctl's own store. docs/choose-a-quorum.md documents the rule.
 *
 * Two failures matter. Followers that are down stop writes at a high quorum. Nodes that are lost with the leader take
 * acknowledged writes with them at a low one. The best quorum tolerates the most failures of both kinds; of several, the lowest
 * is the fastest. A higher one is chosen only if it costs nothing, because an unsafe promotion then loses less. If the zones are
 * known, a write must also be stored outside of the leader's zone.
 */
import { majorityOf, survivedFailures, toleratedOutages } from '../../lib/majority.ts';
import type { QuorumTradeoffs } from './result-schema.ts';

type Quorum = QuorumTradeoffs['quorums'][number];

export interface Recommendation {
  readonly chosen: Quorum & { readonly ms: number };
  /** Lower quorums that tolerate as many failures and are hardly faster than the chosen one. */
  readonly alike: readonly Quorum[];
}

/** A higher quorum counts as equally fast if a write takes at most this fraction longer, even if the difference is significant. */
const ALIKE = 0.05;

/** Returns the lowest quorum at which every write is stored outside of the leader's zone; 0 if no quorum ensures that. */
export function quorumAgainstZone({ leader_zone: zone, followers, elects_by_majority: elects = true }: QuorumTradeoffs): number {
  if (zone === undefined) return 0;
  const canFailOver = !elects || followers - zone.followers >= majorityOf(followers + 1);
  return canFailOver ? zone.followers + 1 : 0;
}

/** Returns how many nodes of a complete cluster can fail, whichever they are, so that writes go on and no acknowledged write is lost. */
export function toleratedFailures({ followers, elects_by_majority: elects = true }: QuorumTradeoffs, quorum: number): number {
  return Math.min(toleratedOutages(quorum, followers), survivedFailures(quorum, followers, elects));
}

/** Returns null if no write succeeded at any quorum above 0. */
export function recommend(answer: QuorumTradeoffs): Recommendation | null {
  const measured = answer.quorums.flatMap((each) => (each.quorum === 0 || each.ms == null ? [] : [{ ...each, ms: each.ms }]));
  const outside = measured.filter(({ quorum }) => quorum >= quorumAgainstZone(answer));
  const usable = outside.length === 0 ? measured : outside;
  const toleratedBy = ({ quorum }: Quorum): number => toleratedFailures(answer, quorum);
  const most = Math.max(...usable.map(toleratedBy));
  const best = usable.filter((each) => toleratedBy(each) === most);
  const [lowest, ...others] = best;
  if (lowest === undefined) return null;
  const dearer = others.findIndex((each, i) => !isAlike(each, best[i]?.quorum));
  const alike = dearer === -1 ? best : best.slice(0, dearer + 1);
  return { chosen: alike.at(-1) ?? lowest, alike: alike.slice(0, -1) };
}

/**
 * Returns true if a write certainly takes as long as with the quorum before. The whole interval has to be small, so that noise
 * raises no recommendation. A higher quorum that seems much faster is noise, too.
 */
export function isAlike({ more, ms }: Quorum, than?: number): boolean {
  if (more === null || ms == null || (than !== undefined && more.than !== than)) return false;
  const ends = more.basis === 'forecast' ? [more.ms] : more.ci95_ms;
  return ends?.every((end) => Math.abs(end) <= ALIKE * (ms - more.ms)) ?? false;
}

/** Returns true if writes measurably take longer than with the quorum before. Without an interval (too few writes), the mean decides. */
export function isSlower(quorum: Quorum): boolean {
  const { more } = quorum;
  if (more === null || more.ms <= 0 || isAlike(quorum)) return false;
  return more.verdict === 'more' || more.ci95_ms === null;
}
