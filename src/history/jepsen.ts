/** What the operations of a Jepsen history mean: which model they belong to, and where their keys are. */
import { type Fields, isPair } from './data.ts';

/** The models that kvctl does not check, by the values of `f` that Jepsen's workloads use for them. */
const OTHER_MODELS: ReadonlyMap<unknown, string> = new Map([
  ['txn', 'transactions'],
  ['transfer', 'a bank'],
  ['add', 'a set or a counter'],
  ['remove', 'a set'],
  ['incr', 'a counter'],
  ['inc', 'a counter'],
  ['append', 'lists'],
  ['enqueue', 'a queue'],
  ['dequeue', 'a queue'],
  ['drain', 'a queue'],
  ['acquire', 'a lock'],
  ['release', 'a lock'],
  ['send', 'a log'],
  ['poll', 'a log'],
  ['generate', 'unique IDs'],
]);

/** Returns the name of the event's model, or null if it may be a register. */
export function otherModelOf({ f, key, value }: Fields): string | null {
  const isTransaction = key === undefined && Array.isArray(value) && value.length > 0 && value.every(isMicroOperation);
  return isTransaction ? 'transactions' : (OTHER_MODELS.get(f) ?? null);
}

/** A step of a transaction, such as `[:w 1 5]`. */
function isMicroOperation(step: unknown): boolean {
  return Array.isArray(step) && step.length === 3 && ['r', 'w', 'append'].includes(step[0]);
}

/**
 * Returns true if the value of each call is `[key value]`, as jepsen.independent records it. Writes alone do not show that, because a
 * single register can hold pairs.
 */
export function hasKeysInValues(calls: readonly Fields[]): boolean {
  const isKeyed = ({ f, value }: Fields): boolean => isPair(value) && (f !== 'cas' || isPair(value[1]));
  return calls.every(isKeyed) && calls.some(({ f }) => f !== 'write');
}
