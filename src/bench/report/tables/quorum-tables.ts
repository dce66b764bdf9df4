/** The tables and the legend that follow from the rules of a store, with one row per quorum. They need no measurement. */
import { traitsOf } from '../../../databases/traits.ts';
import type { BenchResult, QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { chooseColumns, type QuorumEntry, type TableId } from './columns.ts';
import { type ColumnDefinition, type Table, type TitledTable, tableOf } from './table.ts';

export const QUORUM_COLUMN: ColumnDefinition<QuorumEntry> = {
  heading: 'quorum',
  isNumber: true,
  value: ({ row, tradeoff }) => `${(row ?? tradeoff)?.quorum}`,
};

/** Says what a quorum waits for, and what happens to a write without it. Nothing for a program, whose rules are unknown. */
export function quorumLegend({ cluster: { store } }: BenchResult): string[] {
  const { hasKnownRules, withoutQuorum } = traitsOf(store);
  return hasKnownRules ? [QUORUM_LEGENDS[withoutQuorum]] : [];
}

const QUORUM_LEGENDS = {
  fails: 'At quorum k, a write waits for k followers, and fails if fewer are up.',
  waits: 'Quorum k waits for the k fastest followers. With fewer up, new commits hang.',
  'waits for a time': 'Quorum k waits for the k fastest followers. With fewer up, commits go on unprotected after a timeout.',
  'is kept':
    'Quorum k waits for the k fastest followers, if the client sends WAIT k. With fewer up, WAIT returns less, and the write is kept.',
} as const;

/** Returns what a failover needs at each quorum. It follows from the rules of the store, for a cluster whose followers are all up. */
export function failoverTable(answer: QuorumTradeoffs): TitledTable {
  return { title: 'What a failover needs to keep acknowledged writes', table: tradeoffTable('failover', answer, []) };
}

export function forecastTable(answer: QuorumTradeoffs): Table {
  return tradeoffTable('forecast', answer, [QUORUM_LEGENDS[traitsOf(answer.store ?? 'sqlite').withoutQuorum]]);
}

function tradeoffTable(id: TableId, { quorums }: QuorumTradeoffs, notes: readonly string[]): Table {
  const lines = quorums.map((tradeoff) => ({ tradeoff }));
  const columns = chooseColumns(id, { entries: lines, hasKnownRules: true, showsProtection: true, isDisturbed: false });
  return tableOf([QUORUM_COLUMN, ...columns], lines, notes);
}
