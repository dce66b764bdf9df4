/** The results of the commands that cause and undo faults: the old and the new state of each node, and how to undo it. */

import type { PartitionOutcome } from '../../cluster/faults/partitions.ts';
import type { FaultOutcome } from '../../cluster/faults/process-faults.ts';
import type { CutChange } from '../../cluster/spec/runtime-settings.ts';
import type { CommandResult } from '../output/output.ts';

export function hasChangedAny(outcomes: readonly FaultOutcome<string>[]): boolean {
  return outcomes.some(({ before, after }) => before !== after);
}

/** @param more what follows from it, and how to undo it */
export function faultResult(name: string, outcomes: readonly FaultOutcome<string>[], ...more: readonly (string | null)[]): CommandResult {
  const lines = outcomes.map(({ node, before, after }) => `${node}: ${before === after ? `already ${after}` : `${before} → ${after}`}`);
  return {
    table: () => [...lines, ...more.filter((line) => line !== null)].join('\n'),
    json: { name, nodes: outcomes },
    rows: outcomes,
    columns: ['node', 'before', 'after'],
  };
}

/** `↛` means that the second node receives nothing from the first. */
const ARROWS = { cut: '⇹', 'one-way': '↛', open: '↔' } as const satisfies Record<CutChange, string>;

/** @param undo the command that heals the links again */
export function partitionResult(name: string, outcome: PartitionOutcome, change: Exclude<CutChange, 'open'>, undo: string): CommandResult {
  return linksResult(name, outcome, change, (links) => [`cut: ${links}`, undo]);
}

/** @param isAll true if no links were selected */
export function healResult(name: string, outcome: PartitionOutcome, isAll: boolean): CommandResult {
  const back = outcome.reconnected.length === 0 ? [] : [`back on the network: ${outcome.reconnected.join(', ')}`];
  const except = outcome.unreached.length === 0 ? '' : `, except at ${outcome.unreached.join(', ')}`;
  return linksResult(name, outcome, 'open', (links) => [...back, `healed: ${isAll ? 'all connections' : links}${except}`]);
}

/** Like `healResult`, for links that were not cut. */
export function nothingToHealResult(name: string, outcome: PartitionOutcome, isAll: boolean): CommandResult {
  return linksResult(name, outcome, 'open', (links) => [isAll ? 'there was no partition' : `not cut: ${links}`]);
}

function linksResult(
  name: string,
  { pairs, unreached, reconnected }: PartitionOutcome,
  change: CutChange,
  textOf: (links: string) => readonly string[],
): CommandResult {
  const rows = pairs.map(([a, b]) => ({ a, b, is_partitioned: change === 'cut', is_one_way: change === 'one-way' }));
  const lines = rows.map(({ a, b }) => `${a} ${ARROWS[change]} ${b}`);
  const table = () => textOf(lines.join(', ') || 'nothing').join('\n');
  return { table, json: { name, pairs: rows, unreached, reconnected }, rows, columns: ['a', 'b', 'is_partitioned', 'is_one_way'] };
}
