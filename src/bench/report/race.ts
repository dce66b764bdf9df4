/**
 * Shows how often a replication message overtook an older one for the same key, and how many values would be wrong if followers did not
 * compare versions. analysis/followers/reordering.ts has counted both.
 *
 * The counts come from the leader's trace. A *value* is one key on one follower at the end of a load.
 */
import type { BenchResult, Row } from '../analysis/schemas/result-schema.ts';
import { withSeparators } from './format.ts';
import { rowsInRunOrder, type SweptRow, sweptColumn } from './sweep.ts';
import { type ColumnDefinition, type Table, tableOf } from './tables/table.ts';

type Reordering = NonNullable<Row['reordering']>;
type RowWithReordering = SweptRow & { readonly reordering: Reordering };

/** Returns the sum of the loads that have a complete trace; null if none of their messages arrived out of order. */
export function totalReordering(rows: readonly Row[]): Reordering | null {
  const sum = (field: keyof Reordering): number => rows.reduce((count, { reordering }) => count + (reordering?.[field] ?? 0), 0);
  const total = { messages: sum('messages'), out_of_order: sum('out_of_order'), values: sum('values'), wrong_values: sum('wrong_values') };
  return total.out_of_order === 0 ? null : total;
}

/** Introduces the table. */
export function explainWrongValues({ values, wrong_values: wrong }: Reordering): string {
  const outcome =
    wrong === 0
      ? 'values would have been set back for a time'
      : `${withSeparators(wrong)} of ${withSeparators(values)} values would have ended wrong`;
  return (
    `Without versions, a follower would keep the message that arrived last, and ${outcome}. ` +
    'The table counts one value per key and follower.'
  );
}

export function explainReordering({ messages, out_of_order: late }: Reordering): string {
  return (
    `Each message has its own delay, so ${withSeparators(late)} of ${withSeparators(messages)} messages reached a follower ` +
    'after a newer one for their key. A follower keeps the higher version, so a late message does not overwrite a newer value.'
  );
}

export function reorderingTable(sweep: BenchResult): Table {
  const column = (heading: string, field: keyof Reordering): ColumnDefinition<RowWithReordering> => ({
    heading,
    isNumber: true,
    value: ({ reordering }) => withSeparators(reordering[field]),
  });
  const columns = [
    sweptColumn(sweep, (row: RowWithReordering) => row),
    column('messages', 'messages'),
    column('out of order', 'out_of_order'),
    column('values', 'values'),
    column('wrong without versions', 'wrong_values'),
  ];
  return tableOf(columns, rowsInRunOrder(sweep).filter(hasReordering));
}

function hasReordering(row: SweptRow): row is RowWithReordering {
  return row.reordering !== undefined;
}
