/** Follows the logs of several nodes in the order of time. Each log is read separately, so a line is held while earlier ones may arrive. */
import type { LogView } from './driver.ts';
import { type LogLine, mergeLogLines } from './log-lines.ts';

/** A line is held for one to two of these intervals. One is longer than two polls of the log files. */
const HOLD_MS = 250;

/** Passes on every new line until aborted. A line that arrives later than the hold is passed on out of order. */
export async function followInOrder(view: LogView, onLines: (lines: LogLine[]) => void, signal: AbortSignal): Promise<void> {
  let held: LogLine[] = [];
  // The lines that were already held at the last release. The next release passes them on, with all lines that sort before them.
  let due = new Set<LogLine>();
  const sorted = (): LogLine[] => {
    const byNode = Map.groupBy(held, ({ node }) => node);
    return mergeLogLines([...byNode.values()]);
  };
  const release = (): void => {
    held = sorted();
    const lastDue = held.findLastIndex((line) => due.has(line));
    onLines(held.splice(0, lastDue + 1));
    due = new Set(held);
  };
  const hold = (lines: LogLine[]): void => {
    for (const line of lines) held.push(line);
  };
  const timer = setInterval(release, HOLD_MS);
  try {
    await view.follow(hold, signal);
  } finally {
    clearInterval(timer);
    onLines(sorted());
  }
}
