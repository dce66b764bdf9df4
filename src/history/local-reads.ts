/**
 * Judges reads at followers. They may be stale and may show uncommitted writes, but a value that they show must have been written: by a
 * write that began before the read ended, and that did not certainly fail.
 */

import { ok, type Result } from '../lib/result.ts';
import { visible } from '../lib/text.ts';
import { ABSENT, type History, type Operation } from './history.ts';
import { parseHistory } from './read.ts';

interface LocalReads {
  /** Number of reads that succeeded. */
  readonly reads: number;
  readonly violations: readonly string[];
}

/** Takes the lines of both histories. Fails if one of them is not a history. */
export function judgeLocalReads(history: Iterable<string>, localHistory: Iterable<string>): Result<LocalReads> {
  const [all, local] = [parseHistory(history), parseHistory(localHistory)];
  if (!all.ok) return all;
  if (!local.ok) return local;
  const writes = all.value.operations.filter(({ f }) => f === 'write');
  const written = new Map(writes.map((write) => [nameOf(write, all.value), write]));
  const reads = local.value.operations.filter(({ outcome }) => outcome === 'ok');
  const violations = reads.flatMap((read) => {
    const mistake = read.value === ABSENT ? null : mistakeOf(read, written.get(nameOf(read, local.value)));
    const { key, value, node, version } = read;
    return mistake === null
      ? []
      : [`${node} showed ${visible(key)} = ${local.value.values.textOf(value)} at version ${version}, ${mistake}`];
  });
  return ok({ reads: reads.length, violations });
}

/** Each history has its own numbers for values, so their texts are compared. */
function nameOf({ key, value }: Operation, { values }: History): string {
  return JSON.stringify([key, values.textOf(value)]);
}

function mistakeOf({ endedAt }: Operation, write: Operation | undefined): string | null {
  if (write === undefined) return 'which was never written';
  if (write.outcome === 'fail') return 'which had failed for certain';
  return write.calledAt > (endedAt ?? 0) ? 'before it was written' : null;
}
