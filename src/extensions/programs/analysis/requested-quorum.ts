/**
 * kvctl sets the quorum of a user's program with the user's `--quorum-cmd`, or with an environment variable whose name it has guessed.
 * Neither proves that the quorum is in force. The measurement confirms it if writes take clearly longer at the highest quorum than at the
 * lowest. Otherwise each row gets a caveat.
 */

import { reliabilityOf } from '../../../bench/analysis/rows/caveats.ts';
import { withBatchInterval } from '../../../bench/analysis/rows/method-limits.ts';
import type { Row } from '../../../bench/analysis/schemas/result-schema.ts';
import type { LabResult } from '../../../extensions/programs/schema.ts';

/** The intervals of the two means must be this factor apart, because the speed of a machine also changes between rows. */
const MIN_RISE = 1.05;

type QuorumSource = Pick<LabResult, 'set_with' | 'is_quorum_assumed'>;

export function isQuorumRequested(lab: QuorumSource): boolean {
  return lab.is_quorum_assumed === true || lab.set_with?.quorum === '--quorum-cmd';
}

/** Returns true if several quorums were requested and measured, and their latencies do not confirm them. */
export function showsNoEffect(lab: QuorumSource, rows: readonly Row[]): boolean {
  const measured = rows
    .filter(({ successes }) => successes > 0)
    .map(withBatchInterval)
    .toSorted((a, b) => a.quorum - b.quorum);
  const lowest = measured[0];
  const highest = measured.at(-1);
  if (!isQuorumRequested(lab) || lowest === undefined || highest === undefined || lowest.quorum === highest.quorum) return false;
  if (lowest.ci95_ms === null || highest.ci95_ms === null) return true;
  const [highestAtLeastMs] = highest.ci95_ms;
  const [, lowestAtMostMs] = lowest.ci95_ms;
  return highestAtLeastMs <= MIN_RISE * lowestAtMostMs;
}

/** Returns the rows, with a caveat if their quorums show no effect. A later row can remove the caveat from earlier ones. */
export function judgedByEffect(lab: QuorumSource, rows: readonly Row[]): Row[] {
  const unconfirmed = showsNoEffect(lab, rows) ? [{ code: 'quorum_unconfirmed' } as const] : [];
  return rows.map((row) => {
    if (row.successes === 0) return row;
    const others = row.caveats.filter(({ code }) => code !== 'quorum_unconfirmed');
    return { ...row, ...reliabilityOf([...unconfirmed, ...others]) };
  });
}
