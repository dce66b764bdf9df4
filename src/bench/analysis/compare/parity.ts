/**
 * For `kvctl compare`: counts the followers that were in sync after each row of two runs. Only the last comparison of the replicas in a
 * row counts, because an earlier one depends on how soon the replicas were read.
 */
import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import type { RunResult } from '../schemas/result-schema.ts';

/** The followers of one run after one row. */
export interface FollowerCounts {
  readonly in_sync: number;
  readonly not_in_sync: number;
  /** Nodes that could not be read. If the leader is among them, no follower was compared. */
  readonly unread: number;
}

export interface ParityChange {
  readonly row: string;
  readonly a: FollowerCounts;
  readonly b: FollowerCounts;
}

type Runs = readonly Pick<RunResult, 'parity'>[];

/** Returns the rows after which both sides compared their replicas, in the order of a. The followers of several runs are added up. */
export function compareParity(a: Runs, b: Runs): ParityChange[] {
  const countsOfB = finalCounts(b);
  const changes: ParityChange[] = [];
  for (const [row, ofA] of finalCounts(a)) {
    const ofB = countsOfB.get(row);
    if (ofB !== undefined) changes.push({ row, a: ofA, b: ofB });
  }
  return changes;
}

function finalCounts(runs: Runs): Map<string, FollowerCounts> {
  const byStep = Map.groupBy(runs.flatMap(finalComparisons), ({ step }) => step);
  const counts = new Map<string, FollowerCounts>();
  for (const [step, comparisons] of byStep) {
    const followers = comparisons.flatMap(({ rows }) => rows);
    counts.set(step, countFollowers(followers));
  }
  return counts;
}

function finalComparisons({ parity }: Runs[number]): RunResult['parity'] {
  // The replicas are compared at the last acknowledgement of a load (`last ack`), and again when the followers have had time to catch up.
  // The `rows` of a comparison are not rows of the run: each is the result of one node. A comparison without any has nothing to count.
  const final = parity.filter(({ moment, rows: nodes }) => moment !== 'last ack' && nodes.length > 0);
  const lastByStep = new Map(final.map((comparison) => [comparison.step, comparison]));
  return [...lastByStep.values()];
}

function countFollowers(rows: readonly ParityRow[]): FollowerCounts {
  const counted = (...statuses: readonly ParityRow['status'][]): number => rows.filter(({ status }) => statuses.includes(status)).length;
  return { in_sync: counted('match'), not_in_sync: counted('lag', 'mismatch'), unread: counted('unreachable', 'unknown') };
}
