/** Chooses the rows of `bench --database` to which a threshold applies. */

import { ROW_METRICS } from '../../../../bench/analysis/metrics/row-metrics.ts';
import { type Threshold, termsIn } from '../../../../bench/analysis/metrics/threshold.ts';
import { measuredLevelOf } from '../../../../traits/advice/evaluate.ts';
import type { FoundDatabase } from '../existing.ts';
import { type DatabasePlan, type DatabaseStep, latencyBasisOf } from './plan.ts';

/**
 * Returns the steps to which a threshold applies if the user has named no row: those that measure its metrics.
 * @param named the quorums that the user asked for. They are always included, and so fail a threshold whose metrics they lack.
 */
export function subjectsOf(
  found: FoundDatabase,
  { steps }: DatabasePlan,
  threshold: Threshold,
  named: readonly number[],
): readonly string[] {
  const metrics = termsIn(threshold.text, ROW_METRICS);
  // Some rows have only what the clients saw: the number of their writes, or also the time of each request. A metric has `needsOnly` if
  // one of these is enough for it.
  const needsOnlyCounts = metrics.every(({ needsOnly }) => needsOnly === 'write counts');
  const needsOnlyRequests = metrics.every(({ needsOnly }) => needsOnly !== undefined);
  const present = found.topology?.present;
  const presentLevel = present === undefined ? undefined : measuredLevelOf(present);
  const isSubject = ({ method, value, quorum }: DatabaseStep): boolean => {
    // Of the levels, only the one that stands for the server's present setting is checked. Its row has only what the clients saw.
    if (method === 'level') return value === presentLevel && needsOnlyRequests;
    const hasLatencies = latencyBasisOf(found, quorum) !== 'none';
    return named.includes(quorum) || hasLatencies || needsOnlyCounts;
  };
  const subjects = steps.filter(isSubject);
  if (subjects.length > 0) return subjects.map(({ step }) => step);
  // A threshold that applies to no row would look like a success, so it then applies to the rows of all quorums.
  return steps.filter(({ method }) => method !== 'level').map(({ step }) => step);
}
