/**
 * The parity table of a run: one row per load, one column per follower. A cell has the number of keys that the follower lacked at the
 * last acknowledgement, and what it still lacked in the end. The title says how exact these numbers are.
 */

import type { ParityRow } from '../../cluster/model/parity-schema.ts';
import { hasCaughtUp, isUnread } from '../../cluster/model/replica-diff.ts';
import { totalOf } from '../analysis/loads.ts';
import { followersOf } from '../analysis/metrics.ts';
import type { BenchResult, ParityColumn, QuorumResult, RunResult } from '../analysis/result-schema.ts';
import { INTERRUPTED } from '../analysis/run-verdict.ts';
import { isCompared } from '../analysis/threshold-metrics.ts';
import { ms } from './format.ts';
import { raceOf } from './race.ts';
import { rowsInRunOrder, sweptHeading } from './sweep.ts';
import { type ColumnDefinition, type Table, type TitledTable, tableOf } from './table.ts';

const IN_SYNC = '✓';
const UNKNOWN = '?';

/** The comparisons after one load. */
interface LoadParity {
  readonly name: string;
  readonly row: QuorumResult;
  readonly atLastAck: readonly ParityRow[];
  /** After the wait for the followers. */
  readonly final: readonly ParityRow[];
  /** True if Ctrl-C ended the wait for the followers. */
  readonly isInterrupted: boolean;
}

/** With more followers, a column for each does not fit a screen. */
const MAX_FOLLOWER_COLUMNS = 10;
const MAX_NAMED_FOLLOWERS = 3;

export function hasManyFollowers({ sweeps }: RunResult): boolean {
  return sweeps.some(({ results }) => results.some((row) => followersOf(row) > MAX_FOLLOWER_COLUMNS));
}

/** Returns null if the run has no load, or no follower. Unless `isByFollower`, a few columns sum up the followers. */
export function parityTable(result: RunResult, isByFollower: boolean = !hasManyFollowers(result)): TitledTable | null {
  const sweeps = result.sweeps.filter(({ results }) => results.length > 0);
  const loads = sweeps.flatMap((sweep) => loadsOf(result, sweep, sweeps.length === 1));
  const [sweep] = sweeps;
  if (sweep === undefined || loads.every(({ row }) => followersOf(row) === 0)) return null;
  // The replicas of an existing database are compared by their replication positions, not by their data.
  const isByPosition = result.database !== undefined;
  const hasMixedMethods = new Set(loads.filter(hasAck).map(isExact)).size > 1 && !isByPosition;
  const isSweep = sweeps.length === 1 && sweep.sweep.parameter !== 'from';
  const followers = followerColumns<LoadParity>(
    loads.flatMap(({ atLastAck, final }) => [...atLastAck, ...final]),
    loadCell,
    ({ final }) => final,
  );
  const columns: readonly ColumnDefinition<LoadParity>[] = [
    { ...(isSweep ? sweptHeading(sweep) : { heading: 'load' }), value: ({ name }) => name },
    ...(isByFollower ? followers : summaryColumns(loads)),
    { heading: 'in sync', isNumber: true, isBrief: true, value: inSyncText },
    ...(hasMixedMethods ? [READ_AFTER_COLUMN] : []),
    { heading: 'all in sync after', wrapAt: 11, isNumber: true, isBrief: true, value: inSyncAfterText },
  ];
  const table = tableOf(columns, loads);
  const outcome = outcomeNotes(loads);
  const notes = [
    ...legendNotes(table, isByPosition),
    ...accuracyNotes(loads, isByPosition),
    ...spreadNotes(loads, isByPosition),
    ...outcome,
  ];
  return { title: titleOf(loads, isByPosition), table: { ...table, notes, answer: outcome[0] } };
}

/** Explains the row with the fewest followers in sync; null unless some lagged at its last acknowledgement, and then caught up. */
export function explainLag(result: RunResult, sweep: BenchResult): string | null {
  const lagging = loadsOf(result, sweep, true).filter((load) => {
    const { lag, match } = load.row.parity_at_last_ack;
    return hasAck(load) && lag > 0 && lag + match === followersOf(load.row) && areInSync(load.final);
  });
  const [load] = lagging.toSorted((a, b) => a.row.parity_at_last_ack.match - b.row.parity_at_last_ack.match);
  if (load?.row.parity_method === undefined) return null;
  const [some, others] = load.row.parity_at_last_ack.match === 0 ? ['no follower', 'all'] : [`only ${inSyncText(load)}`, 'the rest'];
  return (
    'The client waits only for the quorum, and the other followers get the write later. ' +
    `At quorum ${load.row.quorum}, ${some} had caught up ${isExact(load) ? 'at' : 'shortly after'} the last acknowledgement, ` +
    `and ${others} did so in ${inSyncAfterText(load)}.`
  );
}

/** Returns one row for each step that only compares the replicas; null if there is no such step. */
export function parityStepsTable({ parity }: RunResult): TitledTable | null {
  const steps = parity.filter(({ moment }) => moment === 'looked');
  if (steps.length === 0) return null;
  const columns: readonly ColumnDefinition<ParityColumn>[] = [
    { heading: 'step', value: ({ step }) => step },
    ...followerColumns<ParityColumn>(
      steps.flatMap(({ rows }) => rows),
      ({ rows }, node) => stateText(rows.find((row) => row.node === node)),
      ({ rows }) => rows,
    ),
    { heading: 'keys compared', isNumber: true, isBrief: true, value: ({ rows }) => comparedKeys(rows)[0]?.toString() ?? null },
  ];
  return { title: 'Parity: keys that differed from the leader at a step', table: tableOf(columns, steps) };
}

/** Returns the parity of several runs of one plan, with one row per load; null if they have no load, or no follower. */
export function repeatedParityTable(results: readonly RunResult[]): TitledTable | null {
  const loads = results.flatMap((result) => result.sweeps.flatMap((sweep) => loadsOf(result, sweep, false))).filter(hasAck);
  if (loads.every(({ row }) => followersOf(row) === 0)) return null;
  const inSync = (runs: readonly LoadParity[], pick: (...values: number[]) => number): string =>
    `${pick(...runs.map(({ row }) => row.parity_at_last_ack.match))} of ${pick(...runs.map(({ row }) => followersOf(row)))}`;
  const columns: readonly ColumnDefinition<readonly [name: string, own: readonly LoadParity[]]>[] = [
    { heading: 'row', value: ([name]) => name },
    { heading: 'fewest', isNumber: true, value: ([, runs]) => inSync(runs, Math.min) },
    { heading: 'most', isNumber: true, value: ([, runs]) => inSync(runs, Math.max) },
    {
      heading: 'runs that ended in sync',
      isNumber: true,
      value: ([, runs]) => `${runs.filter(({ final }) => areInSync(final)).length} of ${runs.length}`,
    },
  ];
  const isByPosition = results.some(({ database }) => database !== undefined);
  const moment = loads.every(isExact) || isByPosition ? 'when the last write was acknowledged' : readDelayText(loads);
  return {
    title: `Parity: followers in sync ${moment}`,
    table: tableOf(columns, [...Map.groupBy(loads, ({ name }) => name)], accuracyNotes(loads, isByPosition)),
  };
}

/** Returns the replicas whose data were wrong, and not only behind; null if there are none. */
export function mismatchTable({ parity }: RunResult): TitledTable | null {
  const rows = parity.flatMap(({ step, moment, rows: all }) =>
    all.filter(({ status }) => status === 'mismatch').map((row) => ({ ...row, step: moment === 'last ack' ? `${step}, at once` : step })),
  );
  if (rows.length === 0) return null;
  const columns: readonly ColumnDefinition<(typeof rows)[number]>[] = [
    { heading: 'after', value: ({ step }) => step },
    { heading: 'node', value: ({ node }) => node },
    ...(['missing', 'stale', 'extra', 'corrupt'] as const).map(
      (kind): ColumnDefinition<ParityRow> => ({ heading: kind, isNumber: true, value: (row) => `${row[kind]}` }),
    ),
    { heading: 'for example', priority: 'high', value: ({ keys }) => keys.map((key) => JSON.stringify(key)).join(' ') || null },
  ];
  const altered = [...new Set(rows.flatMap((row) => row.altered))];
  const notes = altered.map((node) => `The rows of ${node} do not match the digest that it stores.`);
  return { title: 'Mismatch: keys that differ although the follower reports that it has them', table: tableOf(columns, rows, notes) };
}

function loadsOf({ parity, steps }: RunResult, sweep: BenchResult, isOnlySweep: boolean): LoadParity[] {
  const rows = rowsInRunOrder(sweep);
  // The parts of a load whose settings changed share one comparison, at its end.
  const isSplit = sweep.sweep.parameter === 'from';
  return (isSplit ? rows.slice(-1) : rows).map((row) => {
    const step = isSplit ? row.row.replace(/ from=[^ ]*$/, '') : row.row;
    const rowsAt = (moment: ParityColumn['moment']) => parity.find((each) => each.step === step && each.moment === moment)?.rows ?? [];
    return {
      name: isOnlySweep && !isSplit ? row.value : step,
      row: isSplit ? { ...row, successes: totalOf(rows, 'successes') } : row,
      atLastAck: rowsAt('last ack'),
      final: rowsAt('settled'),
      isInterrupted: steps.some((each) => each.step === step && each.detail === INTERRUPTED),
    };
  });
}

/** A cell is highlighted if the `last` comparison of its row found no match. */
function followerColumns<Row>(
  compared: readonly ParityRow[],
  cell: (row: Row, node: string) => string | null,
  last: (row: Row) => readonly ParityRow[],
): ColumnDefinition<Row>[] {
  const nodes = [...new Set(compared.map(({ node }) => node))].sort(new Intl.Collator('en', { numeric: true }).compare);
  return nodes.map((node) => ({
    heading: node,
    isNumber: true,
    value: (row) => cell(row, node),
    isBad: (row) => last(row).some((each) => each.node === node && !hasCaughtUp(each)),
  }));
}

/** Has the fewest and the most keys that a follower lacked, and names the followers that did not catch up. */
function summaryColumns(loads: readonly LoadParity[]): ColumnDefinition<LoadParity>[] {
  const keysColumn = (heading: string, pick: (...values: number[]) => number): ColumnDefinition<LoadParity> => ({
    heading,
    isNumber: true,
    value: (load) => {
      const keys = load.atLastAck.filter(isCompared).map(keysOf);
      return hasAck(load) && keys.length > 0 ? `${pick(...keys) || IN_SYNC}` : null;
    },
  });
  const behind = ({ final }: LoadParity): string[] => final.flatMap((row) => (hasCaughtUp(row) ? [] : [row.node]));
  const atTheEnd: ColumnDefinition<LoadParity> = {
    heading: 'not in sync in the end',
    wrapAt: 11,
    value: (load) => (behind(load).length > MAX_NAMED_FOLLOWERS ? `${behind(load).length} followers` : behind(load).join(' ') || null),
    isBad: (load) => behind(load).length > 0,
  };
  const columns = [keysColumn('best follower', Math.min), keysColumn('worst follower', Math.max)];
  return loads.some((load) => behind(load).length > 0) ? [...columns, atTheEnd] : columns;
}

function keysOf({ missing, stale, extra, corrupt }: ParityRow): number {
  return missing + stale + extra + corrupt;
}

function hasAck({ row }: LoadParity): boolean {
  return row.successes > 0;
}

/** True if the parity at the last acknowledgement comes from the leader's trace, and not from reads shortly afterwards. */
function isExact({ row }: LoadParity): boolean {
  return row.parity_method?.source === 'trace';
}

/** Returns the state at the last acknowledgement, like `3`, and adds the final state if the follower did not catch up, like `3→1`. */
function loadCell(load: LoadParity, node: string): string | null {
  const atLastAck = load.atLastAck.find((row) => row.node === node);
  const final = load.final.find((row) => row.node === node);
  const initialText = hasAck(load) || atLastAck?.status === 'unreachable' ? stateText(atLastAck) : null;
  const wasCatchingUp = load.isInterrupted && final?.status === 'lag';
  if (final === undefined || hasCaughtUp(final) || wasCatchingUp) return initialText;
  const finalText = stateText(final);
  return !isCompared(final) && initialText === finalText ? initialText : `${initialText ?? '-'}→${finalText}`;
}

/** Returns null for a node that was not compared, such as the leader. */
function stateText(row: ParityRow | undefined): string | null {
  if (row === undefined) return null;
  const keys = keysOf(row);
  switch (row.status) {
    case 'match':
      return IN_SYNC;
    case 'unknown':
      return UNKNOWN;
    case 'unreachable':
      return 'unreachable';
    case 'lag':
      return keys === 0 ? 'behind' : `${keys}`;
    case 'mismatch':
      return keys === 0 ? 'mismatch' : `${keys}`;
  }
}

function inSyncText(load: LoadParity): string | null {
  if (!hasAck(load)) return null;
  const { match, unknown = 0 } = load.row.parity_at_last_ack;
  const isLeaderLost = load.atLastAck.length === 1 && followersOf(load.row) > 1;
  if (isLeaderLost || (match === 0 && unknown > 0)) return 'unknown';
  return `${unknown > 0 ? '≥ ' : ''}${match} of ${followersOf(load.row)}`;
}

const READ_AFTER_COLUMN: ColumnDefinition<LoadParity> = {
  heading: 'read after',
  wrapAt: 5,
  isNumber: true,
  value: (load) => {
    const afterMs = load.row.parity_method?.read_after_ms ?? null;
    if (!hasAck(load)) return null;
    return afterMs === null ? 'exact' : ms(afterMs);
  },
};

function inSyncAfterText(load: LoadParity): string | null {
  const { row, atLastAck, final, isInterrupted } = load;
  const { parity_method: method, settle_ms: settleMs } = row;
  const waited = method === undefined ? '' : ` (waited ${ms(method.waited_ms)})`;
  const differs = final.some(({ status }) => status === 'mismatch' || (status === 'lag' && !isInterrupted));
  if (differs) return `never${waited}`;
  if (!hasAck(load)) return null;
  if (!areInSync(final) || method === undefined) return 'unknown';
  if (method.source === 'trace' && settleMs !== null && !method.is_settle_bound) return settleMs === 0 ? '0 ms' : ms(settleMs);
  const boundMs = areInSync(atLastAck) ? (method.read_after_ms ?? method.waited_ms) : method.waited_ms;
  return boundMs === 0 ? '0 ms' : `≤ ${ms(boundMs)}`;
}

function areInSync(rows: readonly ParityRow[]): boolean {
  return rows.length > 0 && rows.every(hasCaughtUp);
}

function titleOf(loads: readonly LoadParity[], isByPosition: boolean): string {
  if (isByPosition) return 'Parity: replicas that were in sync when the last write was acknowledged';
  const what = 'Parity: keys that were out of date';
  const acknowledged = loads.filter(hasAck);
  if (acknowledged.length === 0) return `${what}; no write was acknowledged`;
  if (acknowledged.every(isExact)) return `${what} at the last acknowledgement (${IN_SYNC} = none)`;
  if (acknowledged.some(isExact)) return `${what} at the last acknowledgement, or when they were read`;
  return `${what}, ${readDelayText(acknowledged)}`;
}

/** Says how late the replicas were read. Runs of older versions did not record that. */
function readDelayText(loads: readonly LoadParity[]): string {
  if (loads.some(({ row }) => row.parity_method === undefined)) return 'read at an unknown time after the last write';
  return `read up to ${ms(Math.max(...loads.map(({ row }) => row.parity_method?.read_after_ms ?? 0)))} after the last write`;
}

function legendNotes({ rows }: Table, isByPosition: boolean): string[] {
  const cells = rows.flatMap((row) => row.slice(1));
  const unknown = isByPosition ? 'the server did not report the position of this replica' : 'the data of the node could not be read';
  return [
    ...(cells.some((cell) => cell.includes('→')) ? ['→ the state when kvctl stopped waiting'] : []),
    ...(cells.some((cell) => cell.includes(UNKNOWN)) ? [`${UNKNOWN} ${unknown}`] : []),
  ];
}

function accuracyNotes(loads: readonly LoadParity[], isByPosition: boolean): string[] {
  if (isByPosition) return ['This is from replication positions and acknowledgements. The data of the replicas were not compared.'];
  const isLate = loads.some((load) => hasAck(load) && !isExact(load));
  return isLate ? ['A follower may have caught up before it was read.'] : [];
}

/** Explains why quorum k does not leave k followers in sync. A stream of a database has no gaps, and constant delays have one order. */
function spreadNotes(loads: readonly LoadParity[], isByPosition: boolean): string[] {
  if (isByPosition) return [];
  // Under actions, a change of the quorum or a fault can leave fewer in sync.
  const varied = loads.filter(({ row }) => typeof row.waited_for !== 'string' && (row.leaders === undefined || row.model_ms !== null));
  const hasFewer = (load: LoadParity): boolean => {
    const { match, lag, unknown = 0 } = load.row.parity_at_last_ack;
    return hasAck(load) && isExact(load) && lag > 0 && match + unknown < load.row.quorum && load.row.quorum < followersOf(load.row);
  };
  const { row, name } = varied.find(hasFewer) ?? {};
  if (row === undefined) return [];
  const subject = loads.filter((load) => load.row.quorum === row.quorum).length === 1 ? `Quorum ${row.quorum}` : `"${name}"`;
  return [`${subject} left ${row.parity_at_last_ack.match} in sync, because the fastest followers differ between writes.`];
}

/** Says what the final comparisons found, if the data of all followers that responded were read and matched every time, or that some were not read. */
function outcomeNotes(loads: readonly LoadParity[]): string[] {
  const measured = loads.filter(({ row }) => row.not_set === undefined);
  const reached = measured.map(({ final }) => final.filter(({ status }) => status !== 'unreachable'));
  const finals = reached.flat();
  const unread = [...new Set(finals.filter(isUnread).map(({ node }) => node))];
  if (unread.length > 0) return [`The data of ${unread.join(', ')} were not read, because only the leader reaches them.`];
  if (measured.length === 0 || !reached.every(areInSync) || finals.some(({ compared_by: by }) => by === 'position')) return [];
  if (`${comparedKeys(finals)}` === '0') return ['The leader had no keys to compare.'];
  const isComplete = measured.every(({ final }) => areInSync(final));
  const who = followersText(new Set(reached.map(({ length }) => length)), isComplete);
  const race = raceOf(measured.map(({ row }) => row));
  if (race === null) return [`In the end ${who} matched the leader.`];
  return [`In the end ${who} matched: followers get every write, and ignore older versions.`];
}

function followersText(sizes: ReadonlySet<number>, isComplete: boolean): string {
  const [size, other] = sizes;
  if (!isComplete) return 'the reachable followers';
  if (other !== undefined) return 'all followers';
  return { 1: 'the follower', 2: 'both' }[size ?? 0] ?? `all ${size}`;
}

/** Returns the different numbers of compared keys in ascending order; none for runs of older versions. */
function comparedKeys(rows: readonly ParityRow[]): number[] {
  return [...new Set(rows.flatMap(({ compared_keys: keys }) => keys ?? []))].sort((a, b) => a - b);
}
