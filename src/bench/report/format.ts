/** Texts for numbers, lists and counts that tables, charts and sentences share. */

import { list } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import { lagBound, type PeakLag } from '../analysis/followers/lag.ts';
import { staleBound } from '../analysis/followers/staleness.ts';
import { withBound } from '../analysis/metrics/bound.ts';
import type { LossCount } from '../analysis/schemas/result-schema.ts';

/** Formats a number with three significant digits and no unit. */
export function numberText(value: number): string {
  return value === 0 ? '0' : value.toFixed(decimalsFor(Math.abs(value)));
}

/** Returns how many decimals show three significant digits of a number. A column uses those of its largest number. */
export function decimalsFor(largest: number): number {
  // The limits are just below 100, 10 and 1, because rounding can add a digit: 99.96 must become `100`, and not `100.0`.
  if (largest >= 99.95) return 0;
  if (largest >= 9.995) return 1;
  return largest >= 0.9995 ? 2 : 3;
}

/** Formats a count. The mean count of a series has a decimal, and below 1 two significant digits, so that it never appears as 0. */
export function countText(value: number): string {
  return `${Number(value < 1 ? value.toPrecision(2) : value.toFixed(1))}`;
}

export { formatMs as ms };

/** Formats a latency for a table. It has the same digits as in a plot and in `latencyText`, whatever else its column contains. */
export function latencyCell(value: number | null | undefined): string | null {
  return value == null ? null : numberText(value);
}

export function latencyText(value: number): string {
  return `${numberText(value)} ms`;
}

/** Formats the greatest lag of a follower. */
export function lagText(peak: PeakLag): string | null {
  return peak.max_ms === null ? null : withBound(formatMs(peak.max_ms), lagBound(peak));
}

/** Formats a number of stale reads. It is a lower bound if there are `unjudged` reads, which missed a write that may have been lost. */
export function staleText(stale: number, unjudged?: number): string {
  return withBound(`${stale}`, staleBound(unjudged));
}

/**
 * Formats the greatest lag with its follower, like `120 ms, n3`, or like `4.1 s (n4, down)` if the follower was `away`: down or cut off.
 * The follower is left out if the lag is 0 or unknown.
 */
export function lagWithNode(peak: PeakLag | undefined): string | null {
  if (peak === undefined) return null;

  const lag = lagText(peak);
  if (!peak.max_ms) return lag;
  return peak.away === undefined ? `${lag}, ${peak.node}` : `${lag} (${peak.node}, ${peak.away})`;
}

/** Formats a difference with its sign and no unit, like `+12` or `−3.4`. Only a difference below 10 has a decimal. */
export function signed(difference: number): string {
  const text = Math.abs(difference).toFixed(Math.abs(difference) < 9.95 ? 1 : 0);
  return Number(text) === 0 ? '0' : `${difference < 0 ? '−' : '+'}${text}`;
}

/** Returns `quorum 3` or `quorums 1 to 3 and 5`. Three or more successive quorums become a range. */
export function quorums(values: readonly number[]): string {
  const sorted = [...new Set(values)].sort((a, b) => a - b);
  const ranges: number[][] = [];
  for (const value of sorted) {
    const range = ranges.at(-1);
    if (range !== undefined && range.at(-1) === value - 1) range.push(value);
    else ranges.push([value]);
  }
  const texts = ranges.flatMap((range) => (range.length < 3 ? range.map(String) : [`${range[0]} to ${range.at(-1)}`]));
  return `${sorted.length === 1 ? 'quorum' : 'quorums'} ${list(texts)}`;
}

/** Formats a count with separators, like `2,500`. */
export function withSeparators(value: number): string {
  return value.toLocaleString('en-US');
}

/** Returns a range like `1.70 to 1.94 ms` or `900 ms to 1.20 s`, or one value if both ends look the same. */
export function msRange(values: readonly number[]): string {
  const [low, high] = [formatMs(Math.min(...values)), formatMs(Math.max(...values))];
  if (low === high) return high;
  const [lowNumber, ...lowUnit] = low.split(' ');
  return `${high.endsWith(` ${lowUnit.join(' ')}`) && lowUnit.length === 1 ? lowNumber : low} to ${high}`;
}

/** Turns a text into a part of a file name, with lower-case letters, digits and hyphens. The result is never empty. */
export function slug(text: string): string {
  return (
    text
      .toLowerCase()
      .replaceAll(/[^a-z0-9]+/g, '-')
      .replaceAll(/^-|-$/g, '') || 'unnamed'
  );
}

/** Formats a time in seconds with one decimal, and without its unit. */
export function secondsText(timeMs: number): string {
  return (timeMs / 1000).toFixed(1);
}

/** Returns what follows "All 30 writes succeeded" in the title of a chart; nothing without a loss. */
export function lostClause(counts: readonly (LossCount | undefined)[]): string {
  const known = counts.filter((each) => each !== undefined);
  const lost = known.reduce((sum, each) => sum + each.lost, 0);
  return lost === 0 ? '' : `; acknowledged but lost: ${lostText({ lost, is_exact: known.every((each) => each.is_exact) })}`;
}

export function lostText({ lost, is_exact: isExact }: LossCount): string {
  return isExact ? `${lost}` : `at least ${lost}`;
}
