/**
 * A history as the checks use it: operations, each with its call and its end as ranks in one total order.
 *
 * Invariant: `call < end` for each operation, and `end` is Infinity unless the operation completed with ok or fail.
 */
import { canonicalText } from './data.ts';
import type { HistoryAction } from './event.ts';

/** A value as a small number, so that judges compare integers. */
export type Value = number;

/** The state of a key that was never written or was deleted, which a read returns as null. Writing null leads to the same state. */
export const ABSENT: Value = 0;

export interface Operation {
  readonly process: string;
  readonly f: HistoryAction;
  readonly key: string;
  /** info is also the outcome of an operation without a completion. */
  readonly outcome: 'ok' | 'fail' | 'info';
  /** What an ok read returned, or the value that a write or cas leaves behind; ABSENT for a delete. */
  readonly value: Value;
  readonly from: Value;
  /** Ranks in the order of all calls and ends of the history. No rank occurs twice. */
  readonly call: number;
  readonly end: number;
  /** The recorded times in ns, or positions if the history has no times. */
  readonly calledAt: number;
  readonly endedAt: number | null;
  /** Line numbers in the file, counted from 1. */
  readonly line: number;
  readonly endLine: number | null;
  readonly version: string | null;
  readonly node: string | null;
  readonly error: string | null;
}

/** An event of the nemesis. It is not checked, only shown beside the operations. */
export interface HistoryMark {
  readonly time: number;
  readonly line: number;
  readonly text: string;
}

export interface History {
  /** All operations, in the order of their calls. */
  readonly operations: readonly Operation[];
  /** In the order of their times. */
  readonly marks: readonly HistoryMark[];
  readonly values: Values;
  /** True if times are in ns; otherwise they are positions. */
  readonly hasTimes: boolean;
  /** What the reader assumed because the file does not say it. */
  readonly assumptions: readonly string[];
  /** The fields of clients' events that no check uses. */
  readonly ignoredFields: readonly string[];
}

/** Numbers the values of a history. Two values are equal if they are the same JSON, whatever the order of their members. */
export class Values {
  readonly #texts: string[] = ['null'];
  readonly #numbers = new Map<string, Value>([['null', ABSENT]]);

  intern(value: unknown): Value {
    const text = canonicalText(value);
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    const number = this.#texts.length;
    this.#texts.push(text);
    this.#numbers.set(text, number);
    return number;
  }

  textOf(value: Value): string {
    return this.#texts[value] as string;
  }
}
