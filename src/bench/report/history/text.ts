/**
 * Texts about a judged history: names of violations, the table of the judges, and timelines for the terminal.
 *
 * Of an operation, `f` is the kind, and the outcome `info` means that it is unknown whether it took effect. `call` and `end` are its
 * positions in the order of all calls and completions.
 */

import type { Judgement, JudgeName, JudgeRow, ShownOperation, ShownOrder, ShownViolation } from '../../../history/judgement.ts';
import { displayWidth } from '../../../io/display-width.ts';
import { count, jsonStart, visible } from '../../../lib/text.ts';
import { formatMs } from '../../../lib/units.ts';
import { type ColumnDefinition, type Table, tableOf } from '../tables/table.ts';

const VIOLATION_PHRASES: Readonly<Record<JudgeName, string>> = {
  linearizability: 'is not linearizable',
  zones: 'is not linearizable, by its zones',
  'read-your-writes': 'breaks read your writes',
  'monotonic-reads': 'breaks monotonic reads',
  'acknowledged-writes': 'was read without an acknowledged write',
  'definite-errors': 'shows a write that had failed',
};

/** Returns a title like `key "a" is not linearizable: these 3 of its 812 operations show it`. */
export function violationTitle({ judge, key, operations, ops, is_smallest: isSmallest }: ShownViolation): string {
  const count = operations.length;
  const all = `its ${count === 1 ? 'operation' : `${count} operations`}`;
  const some = `${count === 1 ? 'this' : 'these'} ${count} of its ${ops} operations`;
  const evidence = count === ops ? all : some;
  const remark = isSmallest ? '' : ' (perhaps fewer would; time ran out)';
  return `key ${visible(JSON.stringify(key))} ${VIOLATION_PHRASES[judge]}: ${evidence} show${count === 1 ? 's' : ''} it${remark}`;
}

/** Returns the last event of the nemesis before the violation, or null if there is none. */
export function faultText({ fault_before: fault = null }: ShownViolation): string | null {
  return fault === null ? null : `last event of the nemesis before it: ${visible(fault.text)} (line ${fault.line})`;
}

const MOST_FIELDS = 20;

/** Returns a warning that names the fields that no check used, if there are any. */
export function historyWarnings({ ignored_fields: fields = [] }: Judgement): string[] {
  if (fields.length === 0) return [];
  const names = fields.slice(0, MOST_FIELDS).map((name) => visible(jsonStart(name, 40)));
  const more = fields.length > MOST_FIELDS ? ` and ${fields.length - MOST_FIELDS} more` : '';
  return [`ignored ${fields.length === 1 ? 'field' : 'fields'}: ${names.join(', ')}${more}`];
}

export function orderTitle({ key }: ShownOrder): string {
  return `key ${visible(JSON.stringify(key))} is linearizable: this order explains every answer`;
}

/** Returns an order like `write 1 (line 1), read 1 (line 5), write 2 (line 3)`. */
export function orderText({ operations, order }: ShownOrder): string {
  const textOf = ({ text, line }: ShownOperation) => `${text} (line ${line})`;
  const ordered = order.map((i) => textOf(operations[i] as ShownOperation)).join(', ');
  const omittedWrites = operations.filter(({ f: kind, outcome }, i) => kind !== 'read' && outcome === 'info' && !order.includes(i));
  if (omittedWrites.length === 0) return ordered;
  return `${ordered}; ${omittedWrites.map(textOf).join(', ')} need not have happened`;
}

/**
 * Returns what to say about the keys whose order is not shown; null if there are none, or unless the history was found linearizable.
 * @param shown the number of keys whose order is shown
 */
export function missingOrders({ verdict, judges, keys }: Judgement, shown: number): string | null {
  const isLinearizable = verdict === 'ok' && judges.some(({ judge }) => judge === 'linearizability' || judge === 'zones');
  if (!isLinearizable || shown === keys) return null;
  const left = keys - shown;
  return shown === 0
    ? 'each key has an order of its operations that explains every answer, too long to be shown'
    : `there is such an order for ${left === 1 ? 'another key' : `${left} other keys`}, too`;
}

/** Returns a sentence like `violation: in violation of linearizability (812 operations on 10 keys)`. */
export function conclusionText({ verdict, why, ops, keys }: Judgement): string {
  return `${verdict}: ${why} (${count(ops, 'operation')} on ${count(keys, 'key')})`;
}

export function judgesTable({ judges }: Judgement): Table {
  const number = { isNumber: true, priority: 'high' } as const;
  const columns: readonly ColumnDefinition<JudgeRow>[] = [
    { heading: 'check', value: ({ judge }) => judge.replaceAll('-', ' ') },
    {
      heading: 'verdict',
      isBrief: true,
      value: ({ verdict }) => verdict.replace('_', ' '),
      isBad: ({ verdict }) => verdict === 'violation' || verdict === 'unknown',
    },
    { ...number, heading: 'keys ok', value: ({ keys }) => String(keys.ok) },
    { ...number, heading: 'violated', isBrief: true, value: ({ keys }) => String(keys.violation) },
    { ...number, heading: 'unknown', value: ({ keys }) => String(keys.unknown) },
    { ...number, heading: 'not applicable', value: ({ keys }) => String(keys.not_applicable) },
  ];
  return tableOf(columns, judges);
}

/** Formats the time since `first`, or the position of the event in a history without times. */
export function momentText(at: number, first: number, unit: Judgement['time_unit']): string {
  return unit === 'ns' ? formatMs((at - first) / 1e6) : `#${at}`;
}

export function processText({ process }: ShownOperation): string {
  return visible(process);
}

/** Largest number of characters between two moments. */
const WIDEST_STEP = 6;
const MAX_OPERATIONS = 40;

export interface ViolationText {
  readonly title: string;
  readonly why: string;
  readonly hint: string | null;
  readonly chart: string;
}

/**
 * Returns the texts of a violation. If the terminal is too narrow, the chart has no bars.
 * @param width in characters
 */
export function violationText(violation: ShownViolation, width: number): ViolationText {
  const shown = violation.operations.slice(0, MAX_OPERATIONS);
  const more = violation.operations.length - shown.length;
  const labels = alignColumns(
    shown.map((operation) => [`  line ${operation.line}`, `client ${processText(operation)}`, operation.text, detailsText(operation)]),
  );
  const moments = 1 + shown.reduce((most, { call, end }) => Math.max(most, call, end ?? 0), 0);
  // The bars begin two characters after the longest label. `step` is the number of characters between two moments.
  const barsColumn = labels.reduce((most, label) => Math.max(most, displayWidth(label)), 0) + 2;
  const step = Math.min(WIDEST_STEP, Math.floor((width - barsColumn - 2) / moments));
  const isTooNarrow = step < 1;
  const lines = shown.map((operation, i) => {
    const label = labels[i] as string;
    return isTooNarrow ? label : `${label}${' '.repeat(barsColumn - displayWidth(label))}${bar(operation, moments, step)}`;
  });
  return {
    title: violationTitle(violation),
    why: visible(violation.why),
    hint: violation.hint === null ? null : visible(violation.hint),
    chart: [...lines.map((line) => line.trimEnd()), ...(more === 0 ? [] : [`  … and ${more} more`])].join('\n'),
  };
}

function detailsText({ version, node, error }: ShownOperation): string {
  return visible([version === null ? '' : `v${version}`, node ?? '', error ?? ''].filter((part) => part !== '').join(' '));
}

/** Returns `|-----|`, or `|---->` for an operation that may still take effect. */
function bar({ call, end }: ShownOperation, moments: number, step: number): string {
  const length = ((end ?? moments) - call) * step;
  return `${' '.repeat(call * step)}|${'-'.repeat(Math.max(0, length - 1))}${end === null ? '>' : '|'}`;
}

/** Returns a line for each row, in which the cells are padded to the widths of their columns. */
function alignColumns(rows: readonly (readonly string[])[]): string[] {
  const widths = (rows[0] ?? []).map((_, column) => rows.reduce((most, row) => Math.max(most, displayWidth(row[column] as string)), 0));
  return rows.map((row) =>
    row
      .map((cell, column) => cell + ' '.repeat((widths[column] as number) - displayWidth(cell)))
      .join('  ')
      .trimEnd(),
  );
}
