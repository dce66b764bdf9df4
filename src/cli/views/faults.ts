/** The results of the commands that cause and undo faults: the old and the new state of each node or link. */

import type { PartitionOutcome } from '../../cluster/faults/partitions.ts';
import type { FaultOutcome } from '../../cluster/faults/process-faults.ts';
import { stateName } from '../../cluster/model/diagnosis.ts';
import type { CutChange, NodePair } from '../../cluster/spec/runtime-settings.ts';
import { compareNodeIds } from '../../lib/node-order.ts';
import type { CommandResult } from '../output/output.ts';

export function hasChangedAny(outcomes: readonly FaultOutcome<string>[]): boolean {
  return outcomes.some(({ before, after }) => before !== after);
}

/** @param more further lines */
export function faultResult(name: string, outcomes: readonly FaultOutcome<string>[], ...more: readonly (string | null)[]): CommandResult {
  const lines = outcomes.map(({ node, before, after }) => {
    const change = before === after ? `already ${stateName(after)}` : `${stateName(before)} → ${stateName(after)}`;
    return `${node}: ${change}`;
  });
  return {
    table: () => [...lines, ...more.filter((line) => line !== null)].join('\n'),
    json: { name, nodes: outcomes },
    rows: outcomes,
    columns: ['node', 'before', 'after'],
  };
}

/** `↛` means that the second node receives nothing from the first. */
const ARROWS = { cut: '⇹', 'one-way': '↛', open: '↔' } as const satisfies Record<CutChange, string>;

export function partitionResult(name: string, outcome: PartitionOutcome, change: Exclude<CutChange, 'open'>): CommandResult {
  return linksResult(name, outcome, change, [`cut: ${formatLinks(outcome.pairs, change) || 'nothing'}`]);
}

/**
 * The text names the links that were cut and those that still are. The other formats have every requested pair.
 * @param cuts the directions that were cut before, like `n1 n2`
 * @param stillCutAt the nodes that keep their cuts
 */
export function healResult(
  name: string,
  outcome: PartitionOutcome,
  cuts: ReadonlySet<string>,
  stillCutAt: readonly string[],
): CommandResult {
  const { pairs, reconnected } = outcome;
  const isRequested = (link: NodePair): boolean => pairs.some((pair) => pair.every((id) => link.includes(id)));
  const links = cutLinksOf(cuts);
  const healed = links.filter(({ pair }) => isRequested(pair)).map(({ pair }) => pair);
  const left = links.filter(({ pair }) => !isRequested(pair)).map(({ pair, change }) => formatLinks([pair], change));
  const except = stillCutAt.length === 0 ? '' : `, except at ${stillCutAt.join(', ')}`;
  const lines: string[] = [];
  if (reconnected.length > 0) lines.push(`back on the network: ${reconnected.join(', ')}`);
  if (healed.length > 0) lines.push(`healed: ${formatLinks(healed, 'open')}${except}`);
  if (lines.length === 0) lines.push(left.length === 0 ? 'no partition was found' : `not cut: ${formatLinks(pairs, 'open')}`);
  if (left.length > 0) lines.push(`still cut: ${left.join(', ')}`);
  return linksResult(name, outcome, 'open', lines);
}

/** Returns true if `heal` has opened a link that was cut, or has put a node back on the network. */
export function hasHealedAny(outcome: PartitionOutcome, cuts: ReadonlySet<string>): boolean {
  return outcome.reconnected.length > 0 || healedPairs(outcome, cuts).length > 0;
}

export function healedPairs({ pairs }: PartitionOutcome, cuts: ReadonlySet<string>): NodePair[] {
  return pairs.filter(([a, b]) => cuts.has(`${a} ${b}`) || cuts.has(`${b} ${a}`));
}

/** Joins the two directions of a link, and sorts the links by their nodes. */
function cutLinksOf(cuts: ReadonlySet<string>): { readonly pair: NodePair; readonly change: CutChange }[] {
  const ids = [...new Set([...cuts].flatMap((direction) => direction.split(' ')))].sort(compareNodeIds);
  const directions = ids.flatMap((from) => ids.map((to): NodePair => [from, to])).filter((pair) => cuts.has(pair.join(' ')));
  return directions
    .map((pair) => ({ pair, change: cuts.has(pair.toReversed().join(' ')) ? ('cut' as const) : ('one-way' as const) }))
    .filter(({ pair, change }) => change === 'one-way' || compareNodeIds(...pair) < 0);
}

function formatLinks(pairs: readonly NodePair[], change: CutChange): string {
  return pairs.map(([a, b]) => `${a} ${ARROWS[change]} ${b}`).join(', ');
}

function linksResult(name: string, outcome: PartitionOutcome, change: CutChange, lines: readonly string[]): CommandResult {
  const { pairs, unreached, reconnected } = outcome;
  const rows = pairs.map(([a, b]) => ({ a, b, is_partitioned: change === 'cut', is_one_way: change === 'one-way' }));
  const columns = ['a', 'b', 'is_partitioned', 'is_one_way'];
  return { table: () => lines.join('\n'), json: { name, pairs: rows, unreached, reconnected }, rows, columns };
}
