/**
 * Detects violations that a mistake of the recording program may explain, and returns advice.
 *
 * `witness` is the small set of operations that has no linearization, and `all` has every operation of the same key.
 */
import { EXPLAIN_STEPS } from './explain.ts';
import { ABSENT, type Operation, type Value, type Values } from './history.ts';
import { judgeLinearizability } from './linearizability.ts';
import { demandOf, isProducer, isRefusal } from './model.ts';
import { operationText, valueText } from './show-operations.ts';

export function findRecordingMistake(witness: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  return findTypeMismatch(witness, all, values) ?? findTimeoutAsFailure(witness, all, values) ?? findInitialValue(witness, all, values);
}

/** Finds a text that was read where a number of the same digits was written, or the other way round: a store may answer in text. */
function findTypeMismatch(witness: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  const bareText = (value: Value) => values.textOf(value).replace(/^"(.*)"$/s, '$1');
  const writes = all.filter(isProducer);
  for (const read of witness.filter(({ f, outcome }) => f === 'read' && outcome === 'ok')) {
    if (writes.some(({ value }) => value === read.value)) continue;
    const alike = writes.find(({ value }) => bareText(value) === bareText(read.value));
    if (alike !== undefined)
      return (
        `${valueText(alike.value, values)} was written (line ${alike.line}) and ${valueText(read.value, values)} was read: ` +
        'a string and a number differ, so record both in the type that was written'
      );
  }
  return null;
}

/** Finds a failed update with which the witness would be linearizable if its outcome were unknown. */
function findTimeoutAsFailure(witness: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  const judge = (operations: readonly Operation[]) => judgeLinearizability(operations, { maxSteps: EXPLAIN_STEPS }).verdict;
  if (judge(witness) !== 'violation') return null;
  const witnessWithout = (update: Operation): Operation[] => witness.filter((operation) => operation !== update);
  const mayAffectWitness = (update: Operation): boolean =>
    witness.some((operation) => operation === update || isRefusal(operation) || demandOf(operation) === update.value);
  const asTimeout = (update: Operation): Operation => ({ ...update, outcome: 'info', end: Number.POSITIVE_INFINITY });
  // A failed cas of Jepsen has an empty error, and is certainly not a timeout.
  const failedUpdates = all.filter(({ f, outcome, error }) => f !== 'read' && outcome === 'fail' && error !== '');
  const suspect = failedUpdates.find(
    (update) => mayAffectWitness(update) && judge([...witnessWithout(update), asTimeout(update)]) === 'ok',
  );
  if (suspect === undefined) return null;
  const name = `${operationText(suspect, values)} (line ${suspect.line})`;
  const advice = 'was a timeout, record it as info, because it may have happened';
  if (isRefusal(suspect) && judge(witnessWithout(suspect)) === 'ok')
    return `${name} has no "error", which means that it found another value: add one if it failed for another reason; if it ${advice}`;
  return `if ${name} ${advice}`;
}

/** Finds a value that was seen before anything wrote it and before any write had ended: the store may not have been empty. */
function findInitialValue(witness: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  const updates = all.filter(({ f }) => f !== 'read');
  for (const operation of witness.filter(({ outcome }) => outcome === 'ok')) {
    const seen = demandOf(operation);
    if (seen === null || seen === ABSENT) continue;
    const mayBeWritten = updates.some(({ value, call }) => value === seen && call <= operation.end);
    const followsUpdate = updates.some(({ outcome, end }) => outcome === 'ok' && end <= operation.call);
    if (!mayBeWritten && !followsUpdate)
      return `keys must be absent at first: if this one already held ${valueText(seen, values)}, begin the history with a write of that value`;
  }
  return null;
}
