/** The three facts about what a write quorum protects against, as columns. They differ, so no table merges them. */
import type { ColumnDefinition } from './table.ts';

export interface Tolerance {
  /** How many nodes have a write when it is acknowledged, at least; null if no write was acknowledged. */
  readonly copies: number | null;
  /** How many followers can be down while writes still get their quorum. */
  readonly mayBeDown: number;
  /** How many nodes, including the leader, can fail so that a failover is possible and loses no acknowledged write; null like `copies`. */
  readonly safeFailoverAfter: number | null;
}

/** `rank` is that of table.ts. */
export function toleranceColumns<Row>(toleranceOf: (row: Row) => Tolerance, rank = 0): ColumnDefinition<Row>[] {
  const column = (heading: string, wrapAt: number, fact: keyof Tolerance): ColumnDefinition<Row> => ({
    heading,
    wrapAt,
    rank,
    isNumber: true,
    isBrief: rank === 0,
    value: (row) => toleranceOf(row)[fact]?.toString() ?? null,
  });
  return [
    column('copies of a write', 9, 'copies'),
    column('followers that may be down', 14, 'mayBeDown'),
    column('safe failover after … failures', 16, 'safeFailoverAfter'),
  ];
}
