/** Dates the events of a run, which are stored as its `marks`, for tables and charts. */
import type { Mark } from '../analysis/schemas/result-schema.ts';
import { beginningOf } from '../analysis/timeline.ts';

/**
 * Returns the marks by the time at which their actions began. A stored mark has the time at which its action had taken effect: a restart
 * that began at 5.0 s may be stored with 5.4 s. Here it is dated 5.0 s, and so is the end of the fault that it undid.
 */
export function marksInOrder(marks: readonly Mark[]): readonly Mark[] {
  const beginnings = new Map<number | null, number>(marks.map((mark) => [mark.at_ms, beginningOf(mark)]));
  const dated = marks.map((mark) => ({ ...mark, at_ms: beginningOf(mark), until_ms: beginnings.get(mark.until_ms) ?? mark.until_ms }));
  return dated.sort((a, b) => a.at_ms - b.at_ms);
}
