/**
 * The tables and the legend that say what each quorum waits for and protects. They follow from the rules of a store, and need no
 * measurement.
 *
 * `QuorumTradeoffs` has one entry, a *tradeoff*, for each quorum: its latency, and the failures that it survives.
 */
import { traitsOf } from '../../../databases/traits.ts';
import type { BenchResult, QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { chooseColumns, type QuorumEntry, type TableId } from './columns.ts';
import { type ColumnDefinition, type Table, type TitledTable, tableOf } from './table.ts';

export const QUORUM_COLUMN: ColumnDefinition<QuorumEntry> = {
  heading: 'quorum',
  isNumber: true,
  // A measured table has the quorum in its rows. A table that is only computed has it in the tradeoffs.
  value: ({ row, tradeoff }) => `${row?.quorum ?? tradeoff?.quorum}`,
};

/** Says what a quorum waits for, and what happens to a write without it. Nothing for a program, whose rules are unknown. */
export function quorumLegend({ cluster: { store } }: BenchResult): string[] {
  const { hasKnownRules, withoutQuorum } = traitsOf(store);
  return hasKnownRules ? [QUORUM_LEGENDS[withoutQuorum]] : [];
}

/** By what the store does with a write when too few followers are up. */
const QUORUM_LEGENDS = {
  fails: 'At quorum k, a write waits for k followers, and fails if fewer are up.',
  waits: 'Quorum k waits for the k fastest followers. With fewer up, new commits hang.',
  'waits for a time': 'Quorum k waits for the k fastest followers. With fewer up, commits go on unprotected after a timeout.',
  'is kept':
    'Quorum k waits for the k fastest followers, if the client sends WAIT k. With fewer up, WAIT returns less, and the write is kept.',
} as const;

/** Returns what a failover needs at each quorum. It follows from the rules of the store, for a cluster whose followers are all up. */
export function failoverTable(tradeoffs: QuorumTradeoffs): TitledTable {
  return { title: 'What a failover needs to keep acknowledged writes', table: tradeoffTable('failover', tradeoffs, []) };
}

/** Returns the table of --dry-run: the latency that the delays predict for each quorum, and what the quorum protects. */
export function forecastTable(tradeoffs: QuorumTradeoffs): Table {
  const { withoutQuorum } = traitsOf(tradeoffs.store);
  return tradeoffTable('forecast', tradeoffs, [QUORUM_LEGENDS[withoutQuorum]]);
}

function tradeoffTable(id: TableId, { quorums }: QuorumTradeoffs, notes: readonly string[]): Table {
  const entries = quorums.map((tradeoff) => ({ tradeoff }));
  const columns = chooseColumns(id, { entries, hasKnownRules: true, showsProtection: true, isDisturbed: false });
  return tableOf([QUORUM_COLUMN, ...columns], entries, notes);
}
