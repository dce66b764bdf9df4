/** Writes operations as the lines of a history file. */
import { formatEvent } from '../../src/history/event.ts';
import type { Operation } from '../../src/history/history.ts';

/** Returns the events of all operations, ordered by time. */
export function historyLines(operations: readonly Operation[]): string[] {
  const moments = operations.flatMap(eventsOf).sort((a, b) => a.at - b.at);
  return moments.map(({ text }) => text.trimEnd());
}

function eventsOf(operation: Operation): { readonly at: number; readonly text: string }[] {
  const { process: client, f, key, outcome, value, from, call, end } = operation;
  const event = { process: `${key}-${client}`, f, key };
  const asked = f === 'cas' ? { value: [json(from), json(value)] } : f === 'write' ? { value } : {};
  const invoke = { at: call, text: formatEvent({ ...event, time: call, type: 'invoke', ...asked }) };
  if (!Number.isFinite(end)) return [invoke];
  return [invoke, { at: end, text: formatEvent({ ...event, time: end, type: outcome, ...(f === 'read' ? { value: json(value) } : {}) }) }];
}

function json(value: number): number | null {
  return value === 0 ? null : value;
}
