/**
 * The result of judging a history, as a document that the command line prints as JSON and the report draws. Its
 * members are in snake_case, and values are JSON texts.
 */
import type { HistoryAction } from './event.ts';

/** The judges, in the order in which their findings are shown. */
export const JUDGES = [
  'linearizability',
  'zones',
  'read-your-writes',
  'monotonic-reads',
  'acknowledged-writes',
  'definite-errors',
] as const;
export type JudgeName = (typeof JUDGES)[number];

/** unknown is not a pass. */
export type HistoryVerdict = 'ok' | 'violation' | 'unknown';
/** not_applicable: this judge cannot judge such a history. */
export type JudgeVerdict = HistoryVerdict | 'not_applicable';

export interface Judgement {
  readonly verdict: HistoryVerdict;
  readonly why: string;
  readonly ops: number;
  readonly keys: number;
  readonly judges: readonly JudgeRow[];
  /** The earliest first. */
  readonly violations: readonly ShownViolation[];
  /** For short keys an order that explains every answer. Empty unless the verdict is ok and linearizability was judged. */
  readonly orders: readonly ShownOrder[];
  /** The keys that a judge could not decide, with the reason. */
  readonly undecided: readonly { readonly judge: JudgeName; readonly key: string; readonly why: string }[];
  /** The unit of every time in the document: `ns`, or `position` if the history has no times. */
  readonly time_unit: 'ns' | 'position';
  /** What the reader assumed, and the fields that no check uses. Absent if a run has not recorded them. */
  readonly assumptions?: readonly string[];
  readonly ignored_fields?: readonly string[];
  /** The number of writes, deletes and compare-and-sets that succeeded. Absent if a run has not recorded it. */
  readonly acknowledged_writes?: number;
}

export interface JudgeRow {
  readonly judge: JudgeName;
  readonly verdict: JudgeVerdict;
  readonly why: string;
  readonly keys: Readonly<Record<JudgeVerdict, number>>;
}

/** Some operations of one key, with the faults that were injected while they ran. */
export interface ShownOperations {
  /** The operations, in the order of their calls. */
  readonly operations: readonly ShownOperation[];
  /** Injected faults. `position` counts the calls and ends before the fault. */
  readonly marks: readonly { readonly position: number; readonly time: number; readonly text: string }[];
}

/** A violation, with the operations that show it. */
export interface ShownViolation extends ShownOperations {
  readonly judge: JudgeName;
  readonly key: string;
  readonly why: string;
  /** How many operations the whole history has for this key. */
  readonly ops: number;
  /** True if none of the operations shown can be left out. */
  readonly is_smallest: boolean;
  /** Advice on recording, if a common mistake of recorders would explain the violation; else null. */
  readonly hint: string | null;
  /** The last event of the nemesis before the violation. Absent if a run has not recorded it. */
  readonly fault_before?: { readonly time: number; readonly line: number; readonly text: string } | null;
}

/** All operations of a key, with an order that explains every answer. */
export interface ShownOrder extends ShownOperations {
  readonly key: string;
  /** Indices, from 0, of the operations that took effect, in that order. Missing ones had an unknown outcome and need not have happened. */
  readonly order: readonly number[];
}

export interface ShownOperation {
  readonly process: string;
  readonly f: HistoryAction;
  readonly outcome: 'ok' | 'fail' | 'info';
  /** For example `write 3` or `cas 1 → 2 (refused)`. */
  readonly text: string;
  readonly value: string;
  /** The value that a compare-and-set expected; null for other operations. */
  readonly from: string | null;
  /** Positions among the calls and ends of the operations shown, from 0. `end` is null if the operation may still happen. */
  readonly call: number;
  readonly end: number | null;
  readonly invoked_at: number;
  readonly completed_at: number | null;
  readonly line: number;
  readonly completed_line: number | null;
  readonly version: string | null;
  readonly node: string | null;
  readonly error: string | null;
}
