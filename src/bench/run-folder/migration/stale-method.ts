/**
 * Early runs of format 3 chose the keys and the times of their reads differently. No migration can convert their counts of stale reads, so
 * `compare` warns of them. Such a run lacks `span_ms`.
 */
import type { Row } from '../../analysis/schemas/result-schema.ts';

/** `sides` has the rows of both sides of a comparison, by their names. Two runs of the older method can be compared with each other. */
export function staleMethodWarnings(sides: Readonly<Record<string, readonly Row[]>>): string[] {
  const judged = Object.entries(sides).filter(([, rows]) => rows.some(({ reads }) => reads?.stale !== undefined));
  const older = judged.filter(([, rows]) => rows.some(({ reads }) => reads?.stale !== undefined && reads.span_ms === undefined));
  if (judged.length < 2 || older.length !== 1) return [];
  const method = 'an older kvctl measured its stale reads with other keys and times of the reads';
  return older.map(([name]) => `${name}: ${method}, so the stale reads are not comparable: repeat this run`);
}
