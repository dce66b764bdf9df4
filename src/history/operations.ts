/**
 * Pairs the events of clients into operations, and ranks their calls and ends.
 *
 * Moments are ordered by time, and calls come before completions of the same time. So a coarse clock makes operations look concurrent and
 * never invents an order that did not exist; porcupine's model.go has an example of the false alarms that the other choice gives.
 */
import { fail, ok, type Result } from '../lib/result.ts';
import { plainText, shortText } from './data.ts';
import { type ClientEvent, compareTimes, type Time } from './event.ts';
import { ABSENT, type Operation, type Value, Values } from './history.ts';

/** An operation while the history is being read. Its call and end have no ranks yet. */
type Draft = { -readonly [Member in keyof Operation]: Operation[Member] };

interface Moment extends Time {
  readonly isEnd: boolean;
  readonly operation: Draft;
}

export class OperationBuilder {
  readonly values = new Values();
  /** In the order of their lines. The completion of an info is not among them, because the operation may still happen after it. */
  readonly #moments: Moment[] = [];
  /** The call of the open operation of each process. */
  readonly #open = new Map<string, Moment>();
  /** Whether each key was recorded as a string. */
  readonly #keys = new Map<string, boolean>();

  /** Returns an error message, or null. A call must have a key; a completion without one has that of its call. */
  add(event: ClientEvent, time: Time, line: number): string | null {
    return event.type === 'invoke' ? this.#invoke(event, time, line) : this.#complete(event, time, line);
  }

  /** Returns the operations in the order of their calls. */
  finish(): Operation[] {
    const moments = this.#moments.sort((a, b) => compareTimes(a, b) || Number(a.isEnd) - Number(b.isEnd));
    for (const [rank, { isEnd, operation }] of moments.entries()) operation[isEnd ? 'end' : 'call'] = rank;
    return moments.filter(({ isEnd }) => !isEnd).map(({ operation }) => operation);
  }

  #invoke(event: ClientEvent, time: Time, line: number): string | null {
    const { f, process } = event;
    const open = this.#open.get(process)?.operation;
    if (open !== undefined)
      return `process ${process} invokes an operation while its ${open.f} of line ${open.line} is open: record a timeout as info first`;
    const [key, isString] = [plainText(event.key), typeof event.key === 'string'];
    if (this.#keys.get(key) === !isString) return `the key ${shortText(key)} occurs with and without quotes: record it in one type`;
    this.#keys.set(key, isString);
    const [from, value] = f === 'cas' ? (event.value as [unknown, unknown]) : [null, f === 'write' ? event.value : null];
    const operation: Draft = {
      process,
      f,
      key,
      outcome: 'info',
      value: this.values.intern(value),
      from: this.values.intern(from),
      call: 0,
      end: Number.POSITIVE_INFINITY,
      calledAt: time.rounded,
      endedAt: null,
      line,
      endLine: null,
      version: null,
      node: null,
      error: null,
    };
    const call: Moment = { rounded: time.rounded, remainder: time.remainder, isEnd: false, operation };
    this.#moments.push(call);
    this.#open.set(process, call);
    return null;
  }

  #complete(event: ClientEvent, time: Time, line: number): string | null {
    const { process, type, f, key, version, node, error } = event;
    const call = this.#open.get(process);
    if (call === undefined) return `process ${process} has no open invoke for this ${type}`;
    const { operation } = call;
    if (operation.f !== f) return `process ${process} completes a ${f}, but it invoked a ${operation.f} in line ${operation.line}`;
    if (key !== undefined && plainText(key) !== operation.key)
      return `the key is ${shortText(key)}, but the invoke in line ${operation.line} has ${shortText(operation.key)}`;
    if (compareTimes(time, call) < 0) return `the operation ends before its invoke in line ${operation.line}`;
    const value = this.#completedValue(operation, event);
    if (!value.ok) return value.message;
    Object.assign(operation, { outcome: type, value: value.value, endedAt: time.rounded, endLine: line, version, node, error });
    if (type !== 'info') this.#moments.push({ rounded: time.rounded, remainder: time.remainder, isEnd: true, operation });
    this.#open.delete(process);
    return null;
  }

  /** Only a read takes its value from the completion. The others may repeat the value of their invoke. */
  #completedValue(operation: Draft, { type, f, value }: ClientEvent): Result<Value> {
    if (f === 'read') return ok(type === 'ok' ? this.values.intern(value) : ABSENT);
    if (type !== 'ok' || f === 'delete' || value === undefined || value === null) return ok(operation.value);
    const [from, to] = f === 'cas' ? (value as [unknown, unknown]) : [null, value];
    if (this.values.intern(to) === operation.value && this.values.intern(from) === operation.from) return ok(operation.value);
    return fail(`the value ${shortText(value)} differs from that of the invoke in line ${operation.line}`);
  }
}
