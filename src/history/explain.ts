/** Describes operations and violations in words, and as plain data from which they can be drawn. */
import { visible } from '../lib/text.ts';
import { ABSENT, type History, type HistoryMark, type Operation, type Value, type Values } from './history.ts';
import type { ShownOperation, ShownOperations } from './judgement.ts';
import { judgeLinearizability } from './linearizability.ts';
import { demandOf, isProducer, isRefusal } from './model.ts';
import { type Conflict, judgeZones, type Zone } from './zones.ts';

const MAX_CHARACTERS = 40;
const EXPLAIN_STEPS = 1 << 16;

export function valueText(value: Value, values: Values): string {
  const text = visible(values.textOf(value));
  return text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}…` : text;
}

const DOUBTS = { ok: '', fail: ' (failed)', info: ' (unknown)' } as const;

/** Returns for example `write 3`, `read null`, `cas 1 → 2 (refused)` or `delete (unknown)`. */
export function operationText(operation: Operation, values: Values): string {
  const { f, outcome, value, from } = operation;
  const doubt = isRefusal(operation) ? ' (refused)' : DOUBTS[outcome];
  if (f === 'delete' || (f === 'read' && outcome !== 'ok')) return f + doubt;
  return f === 'cas' ? `cas ${valueText(from, values)} → ${valueText(value, values)}${doubt}` : `${f} ${valueText(value, values)}${doubt}`;
}

/** Explains why these few operations have no linearization. `all` are all operations of their key. */
export function explainUnlinearizable(part: readonly Operation[], all: readonly Operation[], values: Values): string {
  const zones = judgeZones(part);
  if (zones.verdict === 'violation') return explainConflict(zones.conflict, all, values);
  const found = judgeLinearizability(part, { shortcuts: false, maxSteps: EXPLAIN_STEPS });
  if (found.verdict !== 'violation') return 'no order of these operations explains all responses';
  const { order, blocked } = found;
  const after = order.length === 0 ? 'on an absent key' : `after ${textsOf(order, values)}, and every other order fails too`;
  return `${operationText(blocked, values)} (line ${blocked.line}) is impossible ${after}`;
}

/** Looks for the common mistakes of recorders, and returns advice, or null. `all` are all operations of the key. */
export function explainByRecorder(part: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  return explainByType(part, all, values) ?? explainByFailure(part, all, values) ?? explainByEarlierData(part, all, values);
}

/** Finds a value that was seen before anything wrote it and before any write had ended: the store may not have been empty. */
function explainByEarlierData(part: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  const updates = all.filter(({ f }) => f !== 'read');
  for (const operation of part.filter(({ outcome }) => outcome === 'ok')) {
    const seen = demandOf(operation);
    if (seen === null || seen === ABSENT) continue;
    const isFirst = updates.every(
      ({ value, outcome, call, end }) => (value !== seen || call > operation.end) && (outcome !== 'ok' || end > operation.call),
    );
    if (isFirst)
      return `keys must be absent at first: if this one already held ${valueText(seen, values)}, begin the history with a write of that value`;
  }
  return null;
}

/** Returns the last event of the nemesis before the operation ended. */
export function faultBefore({ endedAt }: Operation, { marks }: History): HistoryMark | null {
  return marks.findLast(({ time }) => endedAt !== null && time <= endedAt) ?? null;
}

/** Finds a text that was read where a number of the same digits was written, or the other way round: a store may answer in text. */
function explainByType(part: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  const bareText = (value: Value) => values.textOf(value).replace(/^"(.*)"$/s, '$1');
  const writes = all.filter(isProducer);
  for (const read of part.filter(({ f, outcome }) => f === 'read' && outcome === 'ok')) {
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

/**
 * Finds a timeout that was recorded as a failure: an update that would explain the violation if its outcome were unknown. Also
 * finds a cas of Jepsen, whose failure says nothing about the value.
 */
function explainByFailure(part: readonly Operation[], all: readonly Operation[], values: Values): string | null {
  const verdictOf = (operations: readonly Operation[]) => judgeLinearizability(operations, { maxSteps: EXPLAIN_STEPS }).verdict;
  if (verdictOf(part) !== 'violation') return null;
  const mistaken = all.find((failed) => {
    // The empty error is that of a failed cas of Jepsen. A timeout would have an error of its own.
    if (failed.f === 'read' || failed.outcome !== 'fail' || failed.error === '') return false;
    const others = part.filter((operation) => operation !== failed);
    const isNoticed = others.length < part.length || others.some((each) => isRefusal(each) || demandOf(each) === failed.value);
    return isNoticed && verdictOf([...others, { ...failed, outcome: 'info', end: Number.POSITIVE_INFINITY }]) === 'ok';
  });
  if (mistaken === undefined) return null;
  const named = `${operationText(mistaken, values)} (line ${mistaken.line})`;
  const isIdle = isRefusal(mistaken) && verdictOf(part.filter((operation) => operation !== mistaken)) === 'ok';
  const idle = isIdle ? `${named} has no "error", which means that it found another value: add one if it failed for another reason; ` : '';
  return `${idle}if ${isIdle ? 'it' : named} was a timeout, record it as info, because it may have happened`;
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
      return `the key must have held ${held(a, values)}, but also ${held(b, values)}`;
    }
    case 'within': {
      const { outer, inner } = conflict;
      const { lastCalled, firstEnded } = inner;
      return (
        `the key must have held ${held(outer, values)}, ` +
        `but ${valueText(inner.value, values)} in between (lines ${lastCalled?.line} to ${firstEnded?.endLine})`
      );
    }
  }
}

/** Describes for how long the register certainly held the zone's value. */
function held({ value, firstEnded, lastCalled }: Zone, values: Values): string {
  const since = firstEnded === null ? 'the beginning' : `line ${firstEnded.endLine}`;
  return `${valueText(value, values)} from ${since} to line ${lastCalled?.line}`;
}

/** Returns the operations, given in the order of their calls, with positions that count only their own calls and ends. */
export function showOperations(operations: readonly Operation[], { values, marks }: History): ShownOperations {
  const moments = operations
    .flatMap(({ call, calledAt, end, endedAt }) => [
      { rank: call, time: calledAt },
      ...(endedAt !== null && Number.isFinite(end) ? [{ rank: end, time: endedAt }] : []),
    ])
    .sort((a, b) => a.rank - b.rank);
  const positions = new Map(moments.map(({ rank }, position) => [rank, position]));
  const [first, last] = [moments[0]?.time ?? 0, moments.at(-1)?.time ?? 0];
  return {
    operations: operations.map((operation) => shown(operation, positions, values)),
    marks: marks
      .filter(({ time }) => time >= first && time <= last)
      .map(({ time, text }) => ({ position: moments.filter((moment) => moment.time < time).length, time, text })),
  };
}

function shown(operation: Operation, positions: ReadonlyMap<number, number>, values: Values): ShownOperation {
  const { process, f, outcome, value, from, calledAt, endedAt, line, endLine, version, node, error } = operation;
  return {
    process,
    f,
    outcome,
    text: operationText(operation, values),
    value: values.textOf(value),
    from: f === 'cas' ? values.textOf(from) : null,
    call: positions.get(operation.call) as number,
    end: positions.get(operation.end) ?? null,
    invoked_at: calledAt,
    completed_at: endedAt,
    line,
    completed_line: endLine,
    version,
    node,
    error,
  };
}
