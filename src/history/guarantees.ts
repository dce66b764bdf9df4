/**
 * Checks guarantees that are weaker than linearizability and hold even if replicas lag:
 *
 * - Read your writes: after an acknowledged write, the same client reads that value or a newer one.
 * - Monotonic reads: after a read, the same client reads nothing older.
 * - No acknowledged write is lost: a read after the end of all writes returns it or something newer, whichever replica answers.
 * - A write that certainly failed did not happen: a value that only such writes would have written is never read.
 *
 * A violation found here is certain; an ambiguous history passes. Recorded versions decide which of two
 * values is older, and real time where there are none.
 *
 * Source: Terry et al., "Session guarantees for weakly consistent replicated data" (1994).
 */
import { ABSENT, type Operation, type Value } from './history.ts';
import { demandOf, isProducer, isRefusal } from './model.ts';

export interface Regression {
  /** What the client had written or read before. */
  readonly before: Operation;
  /** The later read, which returned something older. */
  readonly read: Operation;
}

/**
 * `operations` are all operations of one key, in the order of their calls. Returns null if
 * no client read something older than its own write.
 */
export function judgeReadYourWrites(operations: readonly Operation[]): Regression | null {
  return firstRegression(operations, isAcknowledgedWrite);
}

export function judgeMonotonicReads(operations: readonly Operation[]): Regression | null {
  return firstRegression(operations, isSuccessfulRead);
}

/** `setsLowerBound` selects the operations after which the client must not read anything older. */
function firstRegression(operations: readonly Operation[], setsLowerBound: (operation: Operation) => boolean): Regression | null {
  const valueSpans = new ValueTimeSpans(operations);
  let first: Regression | null = null;
  for (const session of Map.groupBy(operations, ({ process }) => process).values()) {
    const newestSeen = new NewestSeen(valueSpans);
    for (const operation of session) {
      const before = isSuccessfulRead(operation) ? newestSeen.findNewerThan(operation) : null;
      if (before !== null && (first === null || operation.end < first.read.end)) first = { before, read: operation };
      if (setsLowerBound(operation)) newestSeen.add(operation);
    }
  }
  return first;
}

function isSuccessfulRead({ f, outcome }: Operation): boolean {
  return f === 'read' && outcome === 'ok';
}

export function isAcknowledgedWrite(operation: Operation): boolean {
  return operation.outcome === 'ok' && isProducer(operation);
}

export type AcknowledgedVerdict =
  | { readonly verdict: 'ok' }
  | { readonly verdict: 'violation'; readonly write: Operation; readonly read: Operation }
  | { readonly verdict: 'not_applicable'; readonly why: string };

/**
 * `operations` are all operations of one key. Only the final reads are judged, those called after the last write had ended. A history
 * without such reads is not_applicable, because it shows nothing.
 */
export function judgeAcknowledgedWrites(operations: readonly Operation[]): AcknowledgedVerdict {
  const acknowledged = operations.filter(isAcknowledgedWrite);
  if (acknowledged.length === 0) return { verdict: 'not_applicable', why: 'no write was acknowledged' };
  const lastWriteEnd = operations.filter(({ f }) => f !== 'read').reduce((latest, each) => Math.max(latest, endOrCallTime(each)), 0);
  const finalReads = operations.filter((operation) => isSuccessfulRead(operation) && operation.call > lastWriteEnd);
  if (finalReads.length === 0) return { verdict: 'not_applicable', why: 'nothing was read after the last write' };
  const newest = new NewestSeen(new ValueTimeSpans(operations));
  for (const write of acknowledged) newest.add(write);
  for (const read of finalReads) {
    const write = newest.findNewerThan(read);
    if (write !== null) return { verdict: 'violation', write, read };
  }
  return { verdict: 'ok' };
}

/** Returns when the operation ended. For one without a response, it returns the time of the call. */
function endOrCallTime({ end, call }: Operation): number {
  return Number.isFinite(end) ? end : call;
}

/** A write that certainly failed, but whose value was observed. */
export interface Resurrection {
  readonly write: Operation;
  /** A read that returned the failed write's value, or a cas that found it. */
  readonly observer: Operation;
}

/** `operations` are all operations of one key. Returns null if no value of a failed write was seen. */
export function judgeDefiniteErrors(operations: readonly Operation[]): Resurrection | null {
  const possibleValues = new Set<Value>(operations.filter(isProducer).map(({ value }) => value));
  const failedWrites = new Map<Value, Operation>();
  for (const operation of operations) {
    if (operation.f !== 'read' && operation.f !== 'delete' && operation.outcome === 'fail') failedWrites.set(operation.value, operation);
  }
  for (const observer of operations) {
    const seen = observer.outcome === 'ok' || isRefusal(observer) ? demandOf(observer) : null;
    const write = seen === null || possibleValues.has(seen) ? undefined : failedWrites.get(seen);
    if (write !== undefined) return { write, observer };
  }
  return null;
}

interface TimeSpan {
  /** The earliest time at which the value can have appeared: the first call of an operation that produces it. */
  readonly call: number;
  /** The time by which all operations that produce the value had certainly taken effect. */
  readonly end: number;
}

/**
 * Tells which value of a key is certainly older than another by real time, without searching for a linearization.
 *
 * Invariant: if a value is called older, it is older in every order that respects real time. If the order is ambiguous, neither is.
 */
class ValueTimeSpans {
  readonly #spans = new Map<Value, TimeSpan>([[ABSENT, { call: Number.NEGATIVE_INFINITY, end: Number.NEGATIVE_INFINITY }]]);

  /** `operations` are all operations of one key. */
  constructor(operations: readonly Operation[]) {
    for (const { value, call, end } of operations.filter(isProducer)) {
      const span = this.#spans.get(value);
      this.#spans.set(value, span === undefined ? { call, end } : { call: Math.min(span.call, call), end: Math.max(span.end, end) });
    }
  }

  /** Returns when the operations that produced the value can have begun, or -Infinity for a value that was never written. */
  earliestCall(value: Value): number {
    return this.#spans.get(value)?.call ?? Number.NEGATIVE_INFINITY;
  }

  /** Returns true if everything that can have produced the value took effect before the moment; false if it was never written. */
  isBefore(value: Value, moment: number): boolean {
    return (this.#spans.get(value)?.end ?? Number.POSITIVE_INFINITY) < moment;
  }
}

/**
 * The newest of several writes and reads, by version and by real time. A read that is older
 * than any of them is older than one of these two.
 */
class NewestSeen {
  readonly #valueSpans: ValueTimeSpans;
  #byVersion: Operation | null = null;
  #byTime: Operation | null = null;
  /** The earliest time at which the value that `#byTime` wrote or read can have existed. */
  #since = Number.NEGATIVE_INFINITY;

  constructor(valueSpans: ValueTimeSpans) {
    this.#valueSpans = valueSpans;
  }

  add(operation: Operation): void {
    const since = operation.f === 'read' ? this.#valueSpans.earliestCall(operation.value) : operation.call;
    if (this.#byTime === null || since > this.#since) {
      this.#byTime = operation;
      this.#since = since;
    }
    const isNewer = (compareVersions(operation.version, this.#byVersion?.version ?? '0') ?? 0) > 0;
    if (isNewer) this.#byVersion = operation;
  }

  /** Returns an operation whose value is certainly newer than what the read returned, or null if there is none. */
  findNewerThan({ value, version }: Operation): Operation | null {
    if ((compareVersions(version, this.#byVersion?.version ?? null) ?? 0) < 0) return this.#byVersion;
    // Real time decides only if the versions cannot be compared.
    const isOlder = compareVersions(version, this.#byTime?.version ?? null) === null && this.#valueSpans.isBefore(value, this.#since);
    return isOlder ? this.#byTime : null;
  }
}

/**
 * Compares versions like `3.17`, numbers joined by points. Returns a negative number, zero or
 * a positive one, or null if they cannot be compared.
 */
export function compareVersions(a: string | null, b: string | null): number | null {
  if (a === null || b === null || !VERSION.test(a) || !VERSION.test(b)) return null;
  const left = a.split('.');
  const right = b.split('.');
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const difference = BigInt(left[i] ?? 0) - BigInt(right[i] ?? 0);
    if (difference !== 0n) return difference < 0n ? -1 : 1;
  }
  return 0;
}

const VERSION = /^\d+(\.\d+)*$/;
