/**
 * The sentence that the page of a judged history begins with: which client got a wrong answer. It names one only if no order of the
 * operations makes the answer right.
 *
 * Of an operation, `f` is the kind (`cas` is compare-and-set). `call` and `end` are the positions of its beginning and its end in the order
 * of all events; `end` is null if it may still take effect.
 */
import type { Judgement, ShownOperation, ShownViolation } from '../../../history/judgement.ts';
import { shortened, visible } from '../../../lib/text.ts';
import { conclusionText, processText } from './text.ts';

/** Characters of a value in the sentence. */
const MAX_VALUE = 40;

/** Returns the finding of the earliest violation, and the conclusion if there is none. */
export function findingText(judgement: Judgement): string {
  const [first] = judgement.violations;
  if (first === undefined) return conclusionText(judgement);
  const wrong = wrongRead(first);
  return wrong === null ? `no order of the operations on ${keyText(first)} explains all answers` : describeWrongRead(wrong, first);
}

/** Returns the read whose answer is wrong whatever the order was; null if the operations only contradict each other. */
export function wrongRead({ operations }: ShownViolation): ShownOperation | null {
  const reads = operations.filter(({ f: kind, outcome }) => kind === 'read' && outcome === 'ok');
  const [only] = operations;
  // A single operation is a violation if nothing could have written its value.
  if (operations.length === 1 && only !== undefined && reads.includes(only)) return only;
  return reads.findLast((read) => isStaleRead(read, operations) || isReadBeforeWrite(read, operations)) ?? null;
}

function describeWrongRead(wrong: ShownOperation, violation: ShownViolation): string {
  const value = shortened(wrong.value, MAX_VALUE);
  const read = `client ${processText(wrong)} read ${visible(value)} from ${keyText(violation)}`;
  if (violation.operations.length === 1) return `${read}, but no client wrote that value`;
  return isReadBeforeWrite(wrong, violation.operations) ? `${read} before that value was written` : `${read} after that value was replaced`;
}

function keyText({ key }: ShownViolation): string {
  return `key ${visible(JSON.stringify(key))}`;
}

/**
 * Returns true if the value was certainly replaced before the read began: a later write was acknowledged, or another client had read its
 * value. A read of 1 is stale if `write 1` ended, then `write 2` began and ended, and only then the read began.
 */
function isStaleRead(read: ShownOperation, operations: readonly ShownOperation[]): boolean {
  const written = findWriteInterval(read.value, operations);
  if (written === null) return false;
  return operations.some(({ f: kind, outcome, value, end }) => {
    const showsOtherValue = kind !== 'cas' && outcome === 'ok' && value !== read.value;
    const endedBeforeRead = end !== null && end < read.call;
    if (!showsOtherValue || !endedBeforeRead) return false;

    const newer = findWriteInterval(value, operations);
    return newer !== null && written.end < newer.call;
  });
}

/** Returns true if the read had ended before its value could have been written. */
function isReadBeforeWrite({ value, end }: ShownOperation, operations: readonly ShownOperation[]): boolean {
  const written = findWriteInterval(value, operations);
  return written !== null && end !== null && end < written.call;
}

/**
 * Returns the interval in which the value was written; it has no end if the write may still take effect. Returns null if the interval is
 * unknown: several operations or a compare-and-set may have written the value, or no operation has written a value other than `null`.
 */
function findWriteInterval(value: string, operations: readonly ShownOperation[]): { readonly call: number; readonly end: number } | null {
  const writers = operations.filter((each) => each.f !== 'read' && each.value === value);
  const [writer] = writers;
  // Every key is absent at first, which a read returns as `null`. That value counts as written before all operations.
  if (writer === undefined) return value === 'null' ? { call: -1, end: -1 } : null;
  if (writers.length > 1 || writer.f !== 'write') return null;
  return { call: writer.call, end: writer.end ?? Number.POSITIVE_INFINITY };
}
