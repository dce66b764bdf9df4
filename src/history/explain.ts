/** Explains a violation of linearizability in a sentence. */

import type { History, HistoryMark, Operation, Values } from './history.ts';
import { judgeLinearizability } from './linearizability.ts';
import { operationText, valueText } from './show-operations.ts';
import { type Conflict, judgeZones, type Zone } from './zones.ts';

/** The limit of a search that only serves an explanation. */
export const EXPLAIN_STEPS = 1 << 16;

/** Explains why the few operations of `witness` have no linearization. `all` has every operation of their key. */
export function explainUnlinearizable(witness: readonly Operation[], all: readonly Operation[], values: Values): string {
  const zones = judgeZones(witness);
  if (zones.verdict === 'violation') return explainConflict(zones.conflict, all, values);
  const found = judgeLinearizability(witness, { shortcuts: false, maxSteps: EXPLAIN_STEPS });
  if (found.verdict !== 'violation') return 'no order of these operations explains all responses';
  const { order, blocked } = found;
  const after = order.length === 0 ? 'on an absent key' : `after ${textsOf(order, values)}, and every other order fails too`;
  return `${operationText(blocked, values)} (line ${blocked.line}) is impossible ${after}`;
}

/** Returns the last event of the nemesis before the operation ended. */
export function faultBefore({ endedAt }: Operation, { marks }: History): HistoryMark | null {
  return marks.findLast(({ time }) => endedAt !== null && time <= endedAt) ?? null;
}

function textsOf(order: readonly Operation[], values: Values): string {
  return order.map((operation) => operationText(operation, values)).join(', ');
}

function explainConflict(conflict: Conflict, all: readonly Operation[], values: Values): string {
  switch (conflict.kind) {
    case 'unwritten': {
      const { read } = conflict;
      const failed = all.find(({ f, outcome, value }) => f !== 'read' && outcome === 'fail' && value === read.value);
      const what = `${valueText(read.value, values)} was read (line ${read.line})`;
      return failed === undefined
        ? `${what}, and nothing wrote it`
        : `${what}, and only the ${failed.f} of line ${failed.line}, which failed, would have written it`;
    }
    case 'early': {
      const { read, write } = conflict;
      return `${valueText(read.value, values)} was read (line ${read.line}) before its write was called (line ${write.line})`;
    }
    case 'both': {
      const [a, b] = conflict.zones;
      return `the key must have held ${describeZone(a, values)}, but also ${describeZone(b, values)}`;
    }
    case 'within': {
      const { outer, inner } = conflict;
      const { lastCalled, firstEnded } = inner;
      return (
        `the key must have held ${describeZone(outer, values)}, ` +
        `but ${valueText(inner.value, values)} in between (lines ${lastCalled?.line} to ${firstEnded?.endLine})`
      );
    }
  }
}

/** Describes for how long the register certainly held the zone's value. */
function describeZone({ value, firstEnded, lastCalled }: Zone, values: Values): string {
  const since = firstEnded === null ? 'the beginning' : `line ${firstEnded.endLine}`;
  return `${valueText(value, values)} from ${since} to line ${lastCalled?.line}`;
}
