/**
 * The tables and the legend that say what each quorum waits for and protects. They follow from the rules of a store, and need no
 * measurement.
 *
 * `QuorumTradeoffs` has one entry, a *tradeoff*, for each quorum: its latency, and the failures that it survives.
 */

import { percent } from '../../../lib/units.ts';
import { traitsOf } from '../../../traits/traits.ts';
import type { BenchResult, QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import { signed } from '../format.ts';
import { type ColumnDefinition, type Table, type TitledTable, tableOf } from './table.ts';

type TradeoffColumn = ColumnDefinition<QuorumTradeoffs['quorums'][number]>;

const QUORUM: TradeoffColumn = { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` };

const FAILOVER_COLUMNS: readonly TradeoffColumn[] = [
  { heading: 'nodes that may fail, with the leader', isNumber: true, wrapAt: 21, value: ({ survives }) => survives?.toString() ?? null },
  { heading: 'followers that must respond', isNumber: true, wrapAt: 14, value: (tradeoff) => `${tradeoff.takeover_needs ?? 'not safe'}` },
  { heading: 'lost by an unsafe promotion', isNumber: true, wrapAt: 16, value: (tradeoff) => percent(tradeoff.lost_alone) },
];

const LOSS_NOTE = 'The percentage is calculated: it is the most that a random follower lacks of the writes that were just acknowledged.';

const MEAN: TradeoffColumn = { heading: 'mean', unit: 'ms', isNumber: true, isBrief: true, value: ({ ms }) => ms };
/** `more` is the increase of the mean over the quorum before. */
const INCREASE: TradeoffColumn = {
  heading: 'increase',
  unit: 'ms',
  isNumber: true,
  priority: 'high',
  value: ({ more }) => more && signed(more.ms),
};
const PROTECTION_COLUMNS: readonly TradeoffColumn[] = [
  { heading: 'copies', isNumber: true, priority: 'low', value: ({ quorum }) => `${quorum + 1}` },
  {
    heading: 'followers that may be down',
    isNumber: true,
    wrapAt: 14,
    priority: 'low',
    value: (tradeoff) => tradeoff.may_be_away?.toString() ?? null,
  },
];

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
export function failoverTable({ quorums }: QuorumTradeoffs): TitledTable {
  return {
    title: 'What a failover needs to keep acknowledged writes',
    table: tableOf([QUORUM, ...FAILOVER_COLUMNS], quorums, [LOSS_NOTE]),
  };
}

/** Returns the table of --dry-run: the latency that the delays predict for each quorum, and what the quorum protects. */
export function forecastTable({ store, quorums }: QuorumTradeoffs): Table {
  const increase = quorums.some(({ more }) => more !== null) ? [INCREASE] : [];
  return tableOf([QUORUM, MEAN, ...increase, ...PROTECTION_COLUMNS], quorums, [QUORUM_LEGENDS[traitsOf(store).withoutQuorum]]);
}
