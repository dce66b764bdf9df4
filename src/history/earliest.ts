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
  const responses = operations.filter(isRequired).sort((a, b) => a.end - b.end);
  // A refused cas slows the search down, and a violation without it is also one with it.
  const violationUntil = (last: Operation): readonly Operation[] | null => {
    const prefix = prefixUntil(last, operations);
    const others = prefix.filter((operation) => !isRefusal(operation));
    if (isViolation(others)) return others;
    return others.length < prefix.length && isViolation(prefix) ? prefix : null;
  };
  let [low, high] = [0, responses.length - 1];
  let violation: readonly Operation[] | null = null;
  while (low < high && !shouldStop()) {
    const middle = Math.min(2 * low, (low + high) >>> 1);
    const found = violationUntil(responses[middle] as Operation);
    if (found === null) low = middle + 1;
    else [high, violation] = [middle, found];
  }
  const last = responses[high] as Operation;
  const shrunk = shrink(violation ?? violationUntil(last) ?? operations, isViolation, shouldStop);
  const calls = new Set(shrunk.operations.map(({ call }) => call));
  for (const write of laterWrites(shrunk.operations, operations)) calls.add(write.call);
  return { operations: operations.filter(({ call }) => calls.has(call)), isSmallest: shrunk.isSmallest, last };
}

/** Returns the operations that were called before the response. Those that were still open claim nothing about the value yet. */
function prefixUntil({ end }: Operation, operations: readonly Operation[]): Operation[] {
  return operations
    .filter((operation) => operation.call < end && (operation.end <= end || !isObservation(operation)))
    .map((operation) =>
      operation.end > end && operation.f === 'cas' && operation.outcome === 'ok'
        ? { ...operation, outcome: 'info', end: Number.POSITIVE_INFINITY }
        : operation,
    );
}

/** Returns the first write of each value that the part needs and does not write. It shows that the value was seen too early. */
function laterWrites(part: readonly Operation[], all: readonly Operation[]): Operation[] {
  const missing = new Set(part.filter(isRequired).map(demandOf));
  for (const { value } of part.filter(isProducer)) missing.delete(value);
  return all.filter((operation) => isProducer(operation) && operation.f !== 'delete' && missing.delete(operation.value));
}
