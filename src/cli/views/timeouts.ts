/** Says where a forecast does not hold, because the model lets a write wait for longer than the cluster does. */
import { MIN_TIMEOUT_SHARE } from '../../bench/analysis/quorums/quorum-timeout.ts';
import type { MeasureStep } from '../../bench/plan/plan.ts';
import { list } from '../../lib/text.ts';
import { formatMs, percent } from '../../lib/units.ts';

/** Returns at most one line. */
export function timeoutNotes(rows: readonly MeasureStep[]): string[] {
  const affected = rows.flatMap(({ step, timeout }) =>
    timeout === undefined || timeout.share < MIN_TIMEOUT_SHARE ? [] : [{ step, ...timeout }],
  );
  const [first] = affected;
  if (first === undefined) return [];
  const shares = affected.map(({ step, share }) => `${percent(share, { digits: 2 })} at ${step}`);
  return [`The forecast ignores that writes would fail with a quorum timeout of ${formatMs(first.afterMs)}: ${list(shares)}.`];
}
