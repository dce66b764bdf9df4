/** Formats operations as text, and as plain data for a drawing. */
import { shortened, visible } from '../lib/text.ts';
import type { History, Operation, Value, Values } from './history.ts';
import type { ShownOperation, ShownOperations } from './judgement.ts';
import { isRefusal } from './model.ts';

const MAX_CHARACTERS = 40;

export function valueText(value: Value, values: Values): string {
  return shortened(visible(values.textOf(value)), MAX_CHARACTERS);
}

const OUTCOME_SUFFIX = { ok: '', fail: ' (failed)', info: ' (unknown)' } as const;

/** Returns for example `write 3`, `read null`, `cas 1 → 2 (refused)` or `delete (unknown)`. */
export function operationText(operation: Operation, values: Values): string {
  const { f, outcome, value, from } = operation;
  const suffix = isRefusal(operation) ? ' (refused)' : OUTCOME_SUFFIX[outcome];
  if (f === 'delete' || (f === 'read' && outcome !== 'ok')) return f + suffix;
  return f === 'cas'
    ? `cas ${valueText(from, values)} → ${valueText(value, values)}${suffix}`
    : `${f} ${valueText(value, values)}${suffix}`;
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
    operations: operations.map((operation) => showOperation(operation, positions, values)),
    marks: marks
      .filter(({ time }) => time >= first && time <= last)
      .map(({ time, text }) => ({ position: moments.filter((moment) => moment.time < time).length, time, text })),
  };
}

function showOperation(operation: Operation, positions: ReadonlyMap<number, number>, values: Values): ShownOperation {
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
