/**
 * Finds the first response after which the operations of a key are not linearizable. Later violations are often its consequences.
 *
 * Linearizability is closed under prefixes, so a binary search finds this response. It begins with short prefixes, which are cheap.
 */
import type { Operation } from './history.ts';
import { demandOf, isObservation, isProducer, isRefusal, isRequired } from './model.ts';
import { type Shrunk, shrink } from './shrink.ts';

export interface EarliestViolation extends Shrunk {
  /** The operation whose response completes the violation. */
  readonly last: Operation;
}

type IsViolation = (part: readonly Operation[]) => boolean;

/**
 * `operations` are all of one key, in the order of their calls, and a violation. `isViolation` returns false if it cannot decide; the
 * result may then be a later violation.
 */
export function earliestViolation(
  operations: readonly Operation[],
  isViolation: IsViolation,
  shouldStop: () => boolean,
): EarliestViolation {
  const { last, violation } = findShortestPrefix(operations, isViolation, shouldStop);
  const shrunk = shrink(violation, isViolation, shouldStop);
  const shown = [...shrunk.operations, ...laterWrites(shrunk.operations, operations)];
  // A prefix has copies of open operations, so the originals are found by their calls.
  const calls = new Set(shown.map(({ call }) => call));
  return { operations: operations.filter(({ call }) => calls.has(call)), isSmallest: shrunk.isSmallest, last };
}

interface ViolatingPrefix {
  readonly last: Operation;
  readonly violation: readonly Operation[];
}

function findShortestPrefix(operations: readonly Operation[], isViolation: IsViolation, shouldStop: () => boolean): ViolatingPrefix {
  const responses = operations.filter(isRequired).sort((a, b) => a.end - b.end);
  // The responses before `low` complete no violation, and the response at `high` completes one.
  let low = 0;
  let high = responses.length - 1;
  let violationAtHigh: readonly Operation[] | null = null;
  while (low < high && !shouldStop()) {
    // The prefix at most doubles, because the cost of a check grows quickly with its length.
    const middle = Math.min(2 * low, Math.floor((low + high) / 2));
    const violation = violationUntil(responses[middle] as Operation, operations, isViolation);
    if (violation === null) {
      low = middle + 1;
    } else {
      high = middle;
      violationAtHigh = violation;
    }
  }
  const last = responses[high] as Operation;
  return { last, violation: violationAtHigh ?? violationUntil(last, operations, isViolation) ?? operations };
}

/** Returns operations up to this response that are a violation; null if none was found. */
function violationUntil(last: Operation, operations: readonly Operation[], isViolation: IsViolation): readonly Operation[] | null {
  const prefix = prefixUntil(last, operations);
  // A refused cas slows the search down, and a violation without it is also one with it.
  const withoutRefusals = prefix.filter((operation) => !isRefusal(operation));
  if (isViolation(withoutRefusals)) return withoutRefusals;
  const hasRefusals = withoutRefusals.length < prefix.length;
  return hasRefusals && isViolation(prefix) ? prefix : null;
}

/** Returns the operations that were called before the response. Those that were still open claim nothing about the value yet. */
function prefixUntil({ end }: Operation, operations: readonly Operation[]): Operation[] {
  const called = operations.filter(({ call }) => call < end);
  return called.flatMap((operation): Operation[] => {
    const isOpen = operation.end > end;
    if (!isOpen) return [operation];
    if (isObservation(operation)) return [];
    const claimsValue = operation.f === 'cas' && operation.outcome === 'ok';
    return claimsValue ? [{ ...operation, outcome: 'info', end: Number.POSITIVE_INFINITY }] : [operation];
  });
}

/** Returns the first write of each value that the part needs and does not write. It shows that the value was seen too early. */
function laterWrites(part: readonly Operation[], all: readonly Operation[]): Operation[] {
  const needed = new Set(part.filter(isRequired).map(demandOf));
  const written = new Set(part.filter(isProducer).map(({ value }) => value));
  const writes = all.filter((operation) => isProducer(operation) && operation.f !== 'delete');
  const missing = [...needed.difference(written)];
  return missing.flatMap((value) => writes.find((write) => write.value === value) ?? []);
}
