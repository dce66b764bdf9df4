/**
 * Explains rows during which the leader was away: how soon writes continued, or why the write quorum did not allow them.
 *
 * With quorum k of N followers, an acknowledged write may be on only k of them. So a new leader needs answers from N − k + 1
 * followers, including itself, and from a majority of all nodes if these elect it. Then each write needs k other followers.
 */

import { TRAITS } from '../../../cluster/model/action.ts';
import { traitsOf } from '../../../databases/traits.ts';
import { majorityOf } from '../../../lib/majority.ts';
import { capitalised, count, list } from '../../../lib/text.ts';
import type { Mark } from '../../analysis/result-schema.ts';
import { msRange } from '../format.ts';
import type { SweptRow } from '../sweep.ts';
import type { Facts } from '../sweep-analysis.ts';

/** Marks of these kinds make a node unreachable for all nodes and clients. */
const SILENCING = Object.entries(TRAITS).flatMap(([kind, { isSilent }]) => (isSilent ? kind : []));

/** A row whose leader was away during its longest time without a successful write. */
interface Loss {
  readonly row: SweptRow;
  readonly successor: string | null;
  readonly isOver: boolean;
  /** The leader, and the other nodes that were away. */
  readonly away: readonly string[];
  readonly left: number;
}

/** Returns the finding, and then the reasons why writes did not continue. Null if the leader was never away. */
export function explainFailover(facts: Facts, marks: readonly Mark[]): readonly [string, ...string[]] | null {
  const losses = facts.rows.flatMap((row) => lossOf(row, facts.followers, marks));
  if (losses.length === 0) return null;
  const reasons = losses.flatMap((loss) => {
    const why = whyNoWrites(loss, facts);
    return why === null ? [] : [{ loss, why }];
  });
  const others = reasons.map(({ loss, why }): string => {
    const until = loss.isOver ? 'until missing nodes were back' : 'until the load ended';
    return `${capitalised(facts.name([loss.row]))}: no write succeeded ${until}, because ${why}.`;
  });
  const able = losses.filter((loss) => !reasons.some((reason) => reason.loss === loss));
  return [findingOf(facts, losses, able), ...others];
}

/** Returns what failed in every row, like `leader and n2`; null if the leader was never away. */
export function failedNodes(facts: Facts, marks: readonly Mark[]): string | null {
  const losses = facts.rows.flatMap((row) => lossOf(row, facts.followers, marks));
  return losses.length === 0 ? null : namesOf(losses);
}

function namesOf(losses: readonly Loss[]): string {
  const [{ away } = { away: [] }] = losses;
  const isSame = losses.every((loss) => `${loss.away}` === `${away}`);
  return isSame ? list(['leader', ...away.slice(1)]) : 'leader';
}

/** Says at which quorums writes continued by themselves, and when they did at the others. */
function findingOf(facts: Facts, losses: readonly Loss[], able: readonly Loss[]): string {
  const at = (some: readonly Loss[]) => facts.name(some.map(({ row }) => row));
  const gaps = (some: readonly Loss[]) => msRange(some.map(({ row }) => row.gap?.ms ?? 0));
  const over = able.filter(({ isOver, successor }) => isOver && successor !== null);
  // Without a failover, only the return of the leader ends the gap.
  const returned = able.filter(({ isOver, successor }) => isOver && successor === null);
  const late = losses.filter((loss) => loss.isOver && !able.includes(loss));
  const open = losses.filter(({ isOver }) => !isOver);
  const who = `the ${namesOf(losses)}`;
  const exceptions = losses.filter((loss) => !able.includes(loss));
  // The sentences after this one say why not there.
  const isWhole = facts.isQuorumSweep && losses.length === facts.rows.length;
  if (isWhole && exceptions.length > 0 && over.length > 0 && over.length === able.length)
    return `When ${who} failed, writes continued after ${gaps(over)}, except at ${at(exceptions)}.`;
  const groups = facts.isQuorumSweep ? [over] : over.map((loss) => [loss]);
  const parts = [
    ...(over.length === 0 ? [] : [list(groups.map((some) => `after ${gaps(some)} at ${at(some)}`))]),
    ...(returned.length === 0 ? [] : [`at ${at(returned)} only when it was back after ${gaps(returned)}, because no other node took over`]),
    ...(late.length === 0 ? [] : [`at ${at(late)} only when missing nodes were back`]),
    ...(open.length === 0 || open.length === losses.length ? [] : [`at ${at(open)} not before the load ended`]),
  ];
  const text =
    open.length === losses.length ? `no write succeeded at ${at(open)} until the load ended` : `writes continued ${parts.join('; ')}`;
  return `When ${who} failed, ${text}.`;
}

function lossOf(row: SweptRow, followers: number, marks: readonly Mark[]): Loss[] {
  const { gap, leaders: [leader, successor = null] = [] } = row;
  if (gap == null || leader === undefined) return [];
  const isThen = ({ at_ms, until_ms }: Mark) => at_ms < gap.at_ms + gap.ms && (until_ms ?? 0) > gap.at_ms;
  const away = new Set(marks.filter(isThen).flatMap((mark) => (isAway(mark, leader, row.quorum, followers) ? mark.nodes : [])));
  return away.has(leader)
    ? [
        {
          row,
          successor,
          isOver: gap.is_over,
          away: [leader, ...[...away].filter((id) => id !== leader).sort()],
          left: followers + 1 - away.size,
        },
      ]
    : [];
}

/**
 * Returns true if the nodes of the mark no longer count for the others: those that were cut off are fewer than the rest and, if
 * the leader is among them, too few for its quorum. A partition into several groups is not explained.
 */
function isAway({ kind, groups = [], nodes }: Mark, leader: string, quorum: number, followers: number): boolean {
  if (SILENCING.includes(kind)) return true;
  const isOneGroup = kind === 'partition' && groups.length < 2;
  return isOneGroup && 2 * nodes.length < followers + 1 && (!nodes.includes(leader) || nodes.length <= quorum);
}

/** Returns null if the quorum does not forbid it. */
function whyNoWrites({ row: { quorum }, successor, left }: Loss, { followers, result }: Facts): string | null {
  const needed = followers - quorum + 1;
  if (left < needed) {
    const holders = quorum === 0 ? 'no follower at all' : `${count(quorum, 'follower')} only`;
    return `an acknowledged write may be on ${holders}, so a new leader must hear from ${needed} of ${followers}, and ${left} were left`;
  }
  const { successor: rule, withoutQuorum } = traitsOf(result.cluster.store);
  const majority = majorityOf(followers + 1);
  if (rule !== 'any' && left < majority) return `a failover needs a majority, ${majority} of ${followers + 1} nodes, and ${left} were left`;
  if (left - 1 >= quorum || withoutQuorum === 'is kept') return null;
  const led = successor === null ? 'even a new leader would have' : `${successor}, which had taken over,`;
  return `${led} needed ${count(quorum, 'follower')} for a write and had ${left - 1}`;
}
