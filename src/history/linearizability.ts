/**
 * Decides whether the operations of one key are linearizable: whether there is an order in which each takes effect between its call and
 * its end, and every answer is the one that a single register would have given. The algorithm is the search of Wing and Gong (1993) with
 * Lowe's memoisation of configurations (2017), without recursion, over a doubly linked list of calls and ends as in porcupine.
 *
 * A required operation succeeded or is a refused cas, so the order must contain it. An optional one has an unknown outcome, so
 * it may be left out. To take an operation means to append it to the order. A refused cas is one whose comparison failed.
 *
 * Four shortcuts make it faster. The reason for each is given where it is used:
 * - An operation that cannot rule out any solution is taken at once, without trying alternatives.
 * - A value that is still needed and that nothing can write again is not overwritten.
 * - An optional operation is taken only if a possible next operation needs its effect, and of equal ones the earliest.
 * - Optional operations whose effect no operation can observe are left out.
 *
 * Invariant: `unknown` (out of time, steps or memory) is never a pass. The general problem is NP-complete (Gibbons and Korach, 1997), so
 * the search may not end in time; zones.ts decides the cases that can be decided quickly.
 */
import { assert } from '../lib/assert.ts';
import { Configuration, Memo } from './configurations.ts';
import { ABSENT, type Operation, type Value } from './history.ts';
import { demandOf, IMPOSSIBLE, isObservation, isOptional, isProducer, isRefusal, isRequired, step } from './model.ts';

export interface Budget {
  /** Polled every 4,096 steps; the search ends when it returns true. */
  readonly shouldStop?: () => boolean;
  readonly maxSteps?: number;
  /** Defaults to true. Without the shortcuts, the operation reported as `blocked` is easier to understand. */
  readonly shortcuts?: boolean;
}

export type Linearizability =
  /** `order` holds the operations that took effect. */
  | { readonly verdict: 'ok'; readonly order: readonly Operation[] }
  | ({ readonly verdict: 'violation' } & Stuck)
  | { readonly verdict: 'unknown'; readonly limit: 'steps' | 'time' | 'memory'; readonly steps: number };

/** The longest order that was found: after `order`, nothing allows `blocked` to happen before its end. */
interface Stuck {
  readonly order: readonly Operation[];
  readonly blocked: Operation;
}

/** `operations` are all or some of the operations of one key, in any order. */
export function judgeLinearizability(operations: readonly Operation[], budget: Budget = {}): Linearizability {
  return new Search(operations, budget.shortcuts ?? true).run(budget);
}

/** `shouldStop` is polled when these bits of the step count are 0. */
const STOP_MASK = (1 << 12) - 1;

/** Returns true if an entry of `CallsAndEnds` is the call of an operation, and false if it is its end. */
function isCall(entry: number): boolean {
  return (entry & 1) === 0;
}

/** Returns the index of the required operation to which an entry of `CallsAndEnds` belongs. */
function operationIndex(entry: number): number {
  return entry >>> 1;
}

class Search {
  /** Required and optional operations (see model.ts), each in the order of their calls. */
  readonly #required: readonly Operation[];
  readonly #optional: readonly Operation[];
  /** For each optional operation the index of the previous one with the same effect, or -1. */
  readonly #previousEquivalent: Int32Array;
  /** The calls and ends of the required operations that have not yet taken effect. */
  readonly #entries: CallsAndEnds;
  readonly #configuration: Configuration;
  readonly #memo = new Memo();
  readonly #demand: Demand;
  readonly #shortcuts: boolean;
  /**
   * The operations that have taken effect, in order: the index of a required one, or the number of required ones plus the index of an
   * optional one. `#states` has the register's value before each.
   */
  readonly #taken: Int32Array;
  readonly #states: Int32Array;
  /** 1 if the operation was taken without an alternative that would have to be tried later. */
  readonly #isForced: Uint8Array;
  #depth = 0;
  /** How many required operations have not yet taken effect. */
  #requiredLeft: number;
  /** The register's value after the operations that were taken. */
  #state: Value = ABSENT;
  /** The longest order that was found, and what it blocks. */
  readonly #best: Int32Array;
  #bestDepth = -1;
  #blocked: Operation | null = null;
  /**
   * Up to this depth, `#best` equals `#taken`, so only the rest is copied. With many clients there are as many dead ends as
   * operations.
   */
  #copiedDepth = 0;

  constructor(operations: readonly Operation[], shortcuts: boolean) {
    this.#shortcuts = shortcuts;
    const sorted = [...operations].sort((a, b) => a.call - b.call);
    this.#required = sorted.filter(isRequired);
    const optional = sorted.filter(isOptional);
    this.#optional = shortcuts ? keepObservable(optional, this.#required) : optional;
    this.#demand = new Demand(this.#required, this.#optional);
    this.#previousEquivalent = findPreviousEquivalents(this.#optional);
    const count = this.#required.length;
    this.#requiredLeft = count;
    this.#entries = new CallsAndEnds(this.#required);
    this.#configuration = new Configuration(count, this.#optional.length);
    this.#taken = new Int32Array(count + this.#optional.length);
    this.#best = new Int32Array(count + this.#optional.length);
    this.#states = new Int32Array(count + this.#optional.length);
    this.#isForced = new Uint8Array(count + this.#optional.length);
  }

  run({ shouldStop = () => false, maxSteps = Number.POSITIVE_INFINITY }: Budget): Linearizability {
    const required = this.#required;
    /** Where to continue: at this entry of the list and, once that is an end, at this optional operation. null: at the beginning. */
    let resumeAt: { entry: number; option: number } | null = null;
    for (let steps = 1; this.#requiredLeft > 0; steps++) {
      if (steps > maxSteps) return { verdict: 'unknown', limit: 'steps', steps };
      if ((steps & STOP_MASK) === 0 && shouldStop()) return { verdict: 'unknown', limit: 'time', steps };
      if (this.#memo.isFull) return { verdict: 'unknown', limit: 'memory', steps };
      if (resumeAt === null) {
        const safe = this.#shortcuts ? this.#findSafeOperation() : -1;
        if (safe >= 0) {
          this.#take(safe, true);
          continue;
        }
        const isNew = this.#memo.add(this.#configuration, this.#state);
        // A configuration that was visited before has no solution, so skip all its alternatives and backtrack.
        resumeAt = { entry: isNew ? this.#entries.first : this.#entries.firstEnd, option: isNew ? 0 : this.#optional.length };
      }
      const index = operationIndex(resumeAt.entry);
      if (isCall(resumeAt.entry)) {
        if (this.#canTake(required[index] as Operation)) {
          this.#take(index, false);
          resumeAt = null;
        } else resumeAt.entry = this.#entries.after(resumeAt.entry);
        continue;
      }
      // Every required operation that could be next was tried, and `blocked` must take effect before anything else can be called.
      const blocked = required[index] as Operation;
      const option = this.#findUsefulOptional(resumeAt.option, blocked);
      if (option >= 0) {
        this.#take(required.length + option, false);
        resumeAt = null;
        continue;
      }
      this.#keepBest(blocked);
      resumeAt = this.#backtrack();
      if (resumeAt === null) return { verdict: 'violation', ...this.#longestOrder() };
    }
    return { verdict: 'ok', order: this.#orderOf(this.#taken.subarray(0, this.#depth)) };
  }

  /** Takes back the last choice and what was forced by it. Returns where to continue, or null if there was no choice. */
  #backtrack(): { entry: number; option: number } | null {
    for (;;) {
      if (this.#depth === 0) return null;
      const isForced = this.#isForced[this.#depth - 1] === 1;
      const undone = this.#undo();
      if (isForced) continue;
      const count = this.#required.length;
      return undone < count
        ? { entry: this.#entries.after(2 * undone), option: 0 }
        : { entry: this.#entries.firstEnd, option: undone - count + 1 };
    }
  }

  /**
   * Returns a required operation that can be taken next without losing any solution, or -1. There are two kinds:
   * - An observation that fits the current value. In any order in which it comes later it can be moved here, because it changes nothing.
   * - A write whose value nothing needs, while nothing needs the current value either: no later operation can notice that it took effect
   *   now. Refused cas operations could notice, so they rule this out.
   */
  #findSafeOperation(): number {
    const isNeeded = this.#demand.isNeeded(this.#state) || this.#demand.hasRefusals;
    for (let entry = this.#entries.first; isCall(entry); entry = this.#entries.after(entry)) {
      const operation = this.#required[operationIndex(entry)] as Operation;
      if (isObservation(operation)) {
        if (step(this.#state, operation) !== IMPOSSIBLE) return operationIndex(entry);
      } else if (!isNeeded && operation.f !== 'cas' && !this.#demand.isNeeded(operation.value)) return operationIndex(entry);
    }
    return -1;
  }

  /** Returns false if the operation cannot be next, or if it would overwrite a value that another one needs and nothing can write again. */
  #canTake(operation: Operation): boolean {
    const state = step(this.#state, operation);
    if (state === IMPOSSIBLE) return false;
    return !this.#shortcuts || state === this.#state || !this.#demand.isLostByOverwrite(this.#state, operation);
  }

  /**
   * Returns the first optional operation, from index `from` on, that is worth taking now, or -1. Optional operations are tried last, and
   * only if a possible next operation needs their effect. That is enough: take an order with as few optional operations as possible. What
   * follows one of them cannot be a write, a delete or an optional cas without effect, because then one of the two could be left out. So
   * it needs the new value, and it can be next now.
   */
  #findUsefulOptional(from: number, first: Operation): number {
    const optional = this.#optional;
    for (let index = from; index < optional.length; index++) {
      const operation = optional[index] as Operation;
      if (operation.call > first.end) return -1;
      const equivalent = this.#previousEquivalent[index] as number;
      if (this.#configuration.hasOptional(index) || (equivalent >= 0 && !this.#configuration.hasOptional(equivalent))) continue;
      const state = step(this.#state, operation);
      if (state !== this.#state && this.#canTake(operation) && this.#isNeeded(state, index, first)) return index;
    }
    return -1;
  }

  /**
   * Returns true if an operation that could be next needs the register to hold `state`.
   * `chosen` is the optional operation that would write it.
   */
  #isNeeded(state: Value, chosen: number, first: Operation): boolean {
    for (let entry = this.#entries.first; isCall(entry); entry = this.#entries.after(entry)) {
      const operation = this.#required[operationIndex(entry)] as Operation;
      if (demandOf(operation) === state || (isRefusal(operation) && operation.from !== state)) return true;
    }
    if (!this.#demand.isWantedByOptional(state)) return false;
    return this.#optional.some(
      (operation, index) =>
        index !== chosen && operation.call < first.end && demandOf(operation) === state && !this.#configuration.hasOptional(index),
    );
  }

  /** Lets an operation take effect. `index` is numbered as in `#taken`. */
  #take(index: number, isForced: boolean): void {
    const operation = this.#operation(index);
    this.#taken[this.#depth] = index;
    this.#states[this.#depth] = this.#state;
    this.#isForced[this.#depth] = isForced ? 1 : 0;
    this.#depth += 1;
    this.#state = step(this.#state, operation);
    this.#demand.count(operation, -1);
    const count = this.#required.length;
    if (index >= count) this.#configuration.flipOptional(index - count);
    else {
      this.#configuration.flipRequired(index);
      this.#entries.takeOut(index);
      this.#requiredLeft -= 1;
    }
  }

  /** Takes back the last operation, and returns its index as in `#taken`. */
  #undo(): number {
    this.#depth -= 1;
    this.#copiedDepth = Math.min(this.#copiedDepth, this.#depth);
    const index = this.#taken[this.#depth] as number;
    this.#state = this.#states[this.#depth] as number;
    this.#demand.count(this.#operation(index), 1);
    const count = this.#required.length;
    if (index >= count) this.#configuration.flipOptional(index - count);
    else {
      this.#configuration.flipRequired(index);
      this.#entries.putBack(index);
      this.#requiredLeft += 1;
    }
    return index;
  }

  #operation(index: number): Operation {
    const count = this.#required.length;
    return (index < count ? this.#required[index] : this.#optional[index - count]) as Operation;
  }

  #keepBest(blocked: Operation): void {
    if (this.#depth <= this.#bestDepth) return;
    this.#best.set(this.#taken.subarray(this.#copiedDepth, this.#depth), this.#copiedDepth);
    this.#copiedDepth = this.#depth;
    this.#bestDepth = this.#depth;
    this.#blocked = blocked;
  }

  #longestOrder(): Stuck {
    assert(this.#blocked !== null, 'a search that ends without an order was stuck before');
    return { order: this.#orderOf(this.#best.subarray(0, this.#bestDepth)), blocked: this.#blocked };
  }

  #orderOf(taken: Int32Array): Operation[] {
    return Array.from(taken, (index) => this.#operation(index));
  }
}

/**
 * The calls and ends of the required operations that have not yet taken effect, as a doubly linked list in the order of time. The
 * operations whose calls stand before the first end are those that could be next.
 *
 * Entry 2i is the call of operation i, and 2i + 1 its end. The head of the list has an even number, too: a loop over calls stops at the
 * first end, and there is one as long as an operation is left.
 *
 * Invariant: operations are put back in the reverse of the order in which they were taken out, so that two assignments restore an entry.
 */
class CallsAndEnds {
  readonly #next: Int32Array;
  readonly #previous: Int32Array;
  readonly #head: number;

  constructor(operations: readonly Operation[]) {
    const count = operations.length;
    this.#head = 2 * count;
    this.#next = new Int32Array(2 * count + 1);
    this.#previous = new Int32Array(2 * count + 1);
    this.#link(operations);
  }

  get first(): number {
    return this.#next[this.#head] as number;
  }

  get firstEnd(): number {
    let entry = this.first;
    while (isCall(entry)) entry = this.after(entry);
    return entry;
  }

  after(entry: number): number {
    return this.#next[entry] as number;
  }

  takeOut(operation: number): void {
    this.#unlink(2 * operation);
    this.#unlink(2 * operation + 1);
  }

  putBack(operation: number): void {
    this.#relink(2 * operation + 1);
    this.#relink(2 * operation);
  }

  #link(operations: readonly Operation[]): void {
    const moments = operations.flatMap(({ call, end }, index) => [
      { at: call, entry: 2 * index },
      { at: end, entry: 2 * index + 1 },
    ]);
    moments.sort((a, b) => a.at - b.at);
    let before = this.#head;
    for (const { entry } of moments) {
      this.#next[before] = entry;
      this.#previous[entry] = before;
      before = entry;
    }
    this.#next[before] = this.#head;
    this.#previous[this.#head] = before;
  }

  #unlink(entry: number): void {
    const before = this.#previous[entry] as number;
    const after = this.#next[entry] as number;
    this.#next[before] = after;
    this.#previous[after] = before;
  }

  /** An unlinked entry keeps its own pointers, so it can be linked in again (Knuth's dancing links). */
  #relink(entry: number): void {
    this.#next[this.#previous[entry] as number] = entry;
    this.#previous[this.#next[entry] as number] = entry;
  }
}

/**
 * Counts, for the operations that have not yet taken effect, which values they need and which they can write. The counts are updated as
 * the search takes operations and takes them back.
 */
class Demand {
  /** For each value: the required operations that need it, the optional ones that need it, and the operations that write it. */
  readonly #required: Int32Array;
  readonly #optional: Int32Array;
  readonly #producers: Int32Array;
  #refusals = 0;

  constructor(required: readonly Operation[], optional: readonly Operation[]) {
    const all = [...required, ...optional];
    const size = all.reduce((most, { value, from }) => Math.max(most, value, from), 0) + 1;
    this.#required = new Int32Array(size);
    this.#optional = new Int32Array(size);
    this.#producers = new Int32Array(size);
    for (const operation of all) this.count(operation, 1);
  }

  get hasRefusals(): boolean {
    return this.#refusals > 0;
  }

  /** `change` is -1 when the operation takes effect, and 1 when that is taken back. */
  count(operation: Operation, change: 1 | -1): void {
    const demand = demandOf(operation);
    if (demand !== null) {
      const counts = operation.outcome === 'info' ? this.#optional : this.#required;
      counts[demand] = (counts[demand] as number) + change;
    }
    if (isProducer(operation)) this.#producers[operation.value] = (this.#producers[operation.value] as number) + change;
    if (isRefusal(operation)) this.#refusals += change;
  }

  isNeeded(value: Value): boolean {
    return (this.#required[value] as number) > 0 || this.isWantedByOptional(value);
  }

  isWantedByOptional(value: Value): boolean {
    return (this.#optional[value] as number) > 0;
  }

  /**
   * Returns true if overwriting the value by this operation would lose it: a required
   * operation still needs it, and nothing can write it again.
   */
  isLostByOverwrite(value: Value, by: Operation): boolean {
    // A required cas that needs the value and overwrites it is one of the counted operations, and is satisfied.
    const needsItItself = by.outcome !== 'info' && demandOf(by) === value;
    return (this.#required[value] as number) - (needsItItself ? 1 : 0) > 0 && this.#producers[value] === 0;
  }
}

/**
 * Leaves out optional operations whose value nothing needs: without such an operation, an order is still valid. But a refused cas
 * can observe any value, so if there is one, all are kept.
 */
function keepObservable(optional: readonly Operation[], required: readonly Operation[]): readonly Operation[] {
  if (required.some(isRefusal)) return optional;
  const neededByRequired = new Set(required.map(demandOf));
  let kept = optional;
  for (;;) {
    const neededByOptional = new Set(kept.map(demandOf));
    const fewer = kept.filter(({ value }) => neededByRequired.has(value) || neededByOptional.has(value));
    if (fewer.length === kept.length) return kept;
    kept = fewer;
  }
}

/**
 * Optional operations with the same effect are interchangeable once they have been called, so the search takes them in the order of their
 * calls. Returns for each the index of the previous one with the same effect, or -1.
 */
function findPreviousEquivalents(optional: readonly Operation[]): Int32Array {
  const last = new Map<string, number>();
  return Int32Array.from(optional, ({ f, value, from }, index) => {
    const name = f === 'cas' ? `${from}>${value}` : `${value}`;
    const equivalent = last.get(name) ?? -1;
    last.set(name, index);
    return equivalent;
  });
}
