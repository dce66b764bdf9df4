/**
 * The parity table of a run: a line for each load and for each `parity` step that found a difference, and a column for each follower. A
 * cell has the number of keys that the follower lacked at the last acknowledgement, and what it still lacked in the end. The title says
 * how exact these numbers are.
 *
 * A load has two comparisons: `atLastAck`, and `settled`, which is made after the followers had time to catch up. The status of a follower
 * is `match`, `lag` (behind), `mismatch` (wrong data), `unknown` or `unreachable`. A comparison is *exact* if it is computed from the
 * leader's trace of acknowledgements, and not from reads after the load.
 */

import { hasEffect, leavesDown } from '../../../cluster/model/action.ts';
import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import { hasCaughtUp } from '../../../cluster/model/replica-diff.ts';
import { compareNodeIds } from '../../../lib/node-order.ts';
import { count, list } from '../../../lib/text.ts';
import { type Load, type Run, withLoads } from '../../analysis/loads.ts';
import { followersOf, followersWith, isCompared } from '../../analysis/rows/row-values.ts';
import type { ParityColumn, RunResult } from '../../analysis/schemas/result-schema.ts';
import { faultsAt } from '../../analysis/timeline.ts';
import { ms } from '../format.ts';
import { firstRowOf, isOneQuorumSweep, isSwept, nameRows, sweptColumn } from '../sweep.ts';
import {
  accuracyNotes,
  areInSync,
  fewerThanQuorumNotes,
  hasAcknowledgedWrite,
  hasAlwaysMatched,
  IN_SYNC,
  isParityFromTrace,
  legendNotes,
  matchedStepNotes,
  outcomeNotes,
  type ParityCell,
  paritySteps,
  parityTitle,
  reachableRows,
  readDelayText,
  UNKNOWN,
} from './parity-notes.ts';
import { type ColumnDefinition, type TableColumn, type TitledTable, tableOf } from './table.ts';

/** With more followers, a column for each does not fit a screen. */
const MAX_FOLLOWER_COLUMNS = 10;
const MAX_NAMED_FOLLOWERS = 3;
const MAX_BRIEF_LINES = 8;
const WORST_ROWS_NOTE = 'Of each sweep, the row with the fewest in sync is shown; --wide shows all.';

export function hasManyFollowers({ loads }: Run): boolean {
  return loads.some(({ lastRow }) => followersOf(lastRow) > MAX_FOLLOWER_COLUMNS);
}

/** Returns null if the run has no load that was compared, or no follower. With many followers, a few columns sum them up. */
export function parityTable(run: Run): TitledTable | null {
  return tableOfLines(run, run.loads, { isByFollower: !hasManyFollowers(run), remarks: quorumRemarks(run), steps: differingSteps(run) });
}

/** Returns the table with both values of a follower that was cut off, and with a line for each of these `parity` steps. */
export function fullParityTable(run: Run, steps: readonly ParityColumn[], isByFollower = !hasManyFollowers(run)): TitledTable | null {
  return tableOfLines(run, run.loads, { isByFollower, remarks: quorumRemarks(run), steps, isFull: true });
}

/** Returns true if `parityTable` leaves out a value that `fullParityTable` has for a load. */
export function hasCutOffFollower({ loads }: Run): boolean {
  return loads.some((load) => stayedDifferent(load) && isOnlyCutOff(load));
}

export function differingSteps(run: RunResult): ParityColumn[] {
  return paritySteps(run).filter(({ rows }) => !areInSync(rows));
}

/** Explains why fewer followers than the quorum can be in sync. */
function quorumRemarks({ facts, loads }: Run): string[] {
  return facts?.isComparedByPosition ? [] : fewerThanQuorumNotes(loads, labelColumn(loads).value);
}

/**
 * Returns the table for the first screen of a scenario. It leaves out loads that had nothing to compare, and in a long table most rows of
 * each sweep. A load after which a follower still differed always has its line.
 */
export function briefParityTable(run: Run): TitledTable | null {
  const compared = run.loads.filter((load) => hasAcknowledgedWrite(load) && !load.ended_without_leader);
  const chosen = compared.length > MAX_BRIEF_LINES ? worstOfEachSweep(compared) : compared;
  const shown = run.loads.filter((load) => chosen.includes(load) || stayedDifferent(load));
  const remarks = compared.every((load) => shown.includes(load)) ? [] : [WORST_ROWS_NOTE];
  return tableOfLines(run, shown, { isByFollower: !hasManyFollowers(run), remarks, steps: differingSteps(run) });
}

/** Returns the parity of all loads in one line; null if a follower without a fault did not catch up, or if there are no followers. */
export function faultlessParityLine(run: Run): string | null {
  const compared = run.loads.filter((load) => whyNotCompared(load) === undefined && load.settled.length > 0 && !load.isInterrupted);
  const hasFault = (load: Load, { node, status }: ParityRow): boolean =>
    status === 'lag' ? isOnlyCutOff(load) : status === 'unreachable' && absenceWord(node, load.name, run) !== 'unreachable';
  if (run.loads.every(({ lastRow }) => followersOf(lastRow) === 0)) return null;
  if (!compared.every((load) => load.settled.every((row) => hasCaughtUp(row) || hasFault(load, row)))) return null;
  if (compared.length === 0) return 'Parity: Not compared, because kvctl did not wait for the followers.';
  const loads = compared.length === run.loads.length ? 'each load' : `the ${count(compared.length, 'load')} that kvctl compared`;
  return `Parity: the followers without a fault matched the leader after ${loads}.`;
}

/** Returns, of each sweep, the load with the fewest followers in sync at its last acknowledgement. */
function worstOfEachSweep(loads: readonly Load[]): Load[] {
  const bySweep = [...Map.groupBy(loads, ({ sweep }) => sweep).values()];
  return bySweep.flatMap((ofSweep) => ofSweep.toSorted((a, b) => inSyncAtLastAck(a) - inSyncAtLastAck(b)).slice(0, 1));
}

interface ParityLayout {
  readonly isByFollower: boolean;
  readonly remarks: readonly string[];
  /** The `parity` steps that get a line. */
  readonly steps: readonly ParityColumn[];
  readonly isFull?: boolean;
}

type Line = Load | ParityColumn;
type LoadColumn = Partial<TableColumn> & Pick<ColumnDefinition<Load>, 'heading' | 'value'>;

function isStep(line: Line): line is ParityColumn {
  return 'moment' in line;
}

/** A step has only one comparison. */
function comparisonsOf(line: Line): Pick<Load, 'atLastAck' | 'settled'> {
  return isStep(line) ? { atLastAck: line.rows, settled: line.rows } : line;
}

/** Returns undefined if the followers were compared with the leader. Any other load has no line in the table. */
function whyNotCompared(load: Load): string | undefined {
  if (stayedDifferent(load)) return undefined;
  return load.ended_without_leader ? 'the leader did not respond' : load.not_compared;
}

/** Returns a sentence for each reason why loads were not compared. */
export function notComparedNotes({ loads }: Run): string[] {
  return [...Map.groupBy(loads, whyNotCompared)].flatMap(([reason, same]) => {
    const names = same.length === loads.length ? '' : `: ${list(same.map(({ name }) => name))}`;
    return reason === undefined ? [] : `Not compared, because ${reason}${names}.`;
  });
}

function tableOfLines(run: Run, all: readonly Load[], layout: ParityLayout): TitledTable | null {
  const { isByFollower, remarks, steps, isFull = false } = layout;
  const loads = all.filter((load) => whyNotCompared(load) === undefined);
  if (loads.every(({ lastRow }) => followersOf(lastRow) === 0)) return null;
  const timeOf = (line: Line): number => (isStep(line) ? line.at_ms : line.rows[0].began_ms);
  const lines: readonly Line[] = [...loads, ...steps].sort((a, b) => timeOf(a) - timeOf(b));
  const isByPosition = run.facts?.isComparedByPosition ?? false;
  const compared = lines.map(comparisonsOf).flatMap(({ atLastAck, settled }) => [...atLastAck, ...settled]);
  const cellOf = (line: Line, node: string): ParityCell =>
    isStep(line) ? [stepCell(line, node, run) ?? ''] : loadCell(line, node, absenceWord(node, line.name, run), isFull);
  const textOf = (line: Line, node: string): string | null => cellOf(line, node).join('→') || null;
  const followers = isByFollower ? followerColumns(compared, textOf, (line) => comparisonsOf(line).settled) : summaryColumns(lines);
  const nodes = isByFollower ? [...new Set(compared.map(({ node }) => node))].sort(compareNodeIds) : [];
  const cells = lines.flatMap((line) => nodes.map((node) => cellOf(line, node)));
  const inSync = (line: Line): string | null => (isStep(line) ? inSyncAtStep(line) : inSyncText(line));
  const keys = (line: Line): string | null => (isStep(line) ? fewestComparedKeys(line) : '');
  const columns: ColumnDefinition<Line>[] = [
    lineLabels(run.loads, steps.length > 0),
    ...followers,
    { heading: 'in sync', isNumber: true, value: inSync },
    ...timeColumns(loads, isByPosition).map((column) => ofLoads(column, () => '')),
    ...(isFull && steps.length > 0 ? [{ heading: 'keys compared', wrapAt: 8, isNumber: true, value: keys }] : []),
  ];
  const outcome = closingNotes(run, steps);
  const notes = [
    ...legendNotes(cells, loads, isByPosition),
    ...accuracyNotes(loads, isByPosition),
    ...remarks,
    ...notComparedNotes(run),
    ...outcome,
  ];
  // `answer` is the note that a web page shows above the table, as its result.
  return {
    title: parityTitle(loads, isByPosition, steps.length > 0),
    topic: 'parity of the loads',
    table: { ...tableOf(columns, lines), notes, answer: outcome[0] },
  };
}

/** Says once that the followers matched: after each load, or else at the steps that have no line. */
function closingNotes(run: Run, steps: readonly ParityColumn[]): string[] {
  if (hasAlwaysMatched(run)) return outcomeNotes(run);
  if (steps.some(({ rows }) => areInSync(rows))) return [];
  const ofSteps = matchedStepNotes(run);
  return ofSteps.length > 0 ? ofSteps : outcomeNotes(run);
}

function timeColumns(loads: readonly Load[], isByPosition: boolean): LoadColumn[] {
  const acknowledged = loads.filter(hasAcknowledgedWrite);
  const hasMixedMethods = acknowledged.some(isParityFromTrace) && !acknowledged.every(isParityFromTrace) && !isByPosition;
  const heading = loads.some(reachedOnlySome) ? 'reachable nodes in sync after' : 'all in sync after';
  return [
    ...(hasMixedMethods ? [{ heading: 'read after', wrapAt: 5, isNumber: true, value: readAfterText }] : []),
    { heading, wrapAt: 11, isNumber: true, isBrief: true, value: inSyncAfterText },
  ];
}

/** Extends a column of loads to the lines of steps. */
function ofLoads(column: LoadColumn, ofStep: (step: ParityColumn) => string): ColumnDefinition<Line> {
  return { ...column, value: (line) => (isStep(line) ? ofStep(line) : column.value(line)) };
}

/** Beside steps, a swept value needs the name of its parameter, as in `quorum 2`. */
function lineLabels(loads: readonly Load[], hasSteps: boolean): ColumnDefinition<Line> {
  const ofLoad = (load: Load): string =>
    isOneSweep(loads) && isSwept(load.sweep) ? nameRows(load.sweep.sweep.parameter, [firstRowOf(load)]) : load.name;
  return ofLoads(hasSteps ? { heading: 'after', value: ofLoad } : labelColumn(loads), ({ step }) => `step "${step}"`);
}

function isOneSweep(loads: readonly Load[]): boolean {
  return loads.every(({ sweep }) => sweep === loads[0]?.sweep && !sweep.is_split);
}

/** Returns true if the final comparison reached some nodes, but not all. If it reached none, the load has no time to show. */
function reachedOnlySome({ settled }: Load): boolean {
  const reached = reachableRows(settled).length;
  return reached > 0 && reached < settled.length;
}

/** The loads of a single sweep are labelled with their swept values, and other loads with their names. */
function labelColumn(loads: readonly Load[]): LoadColumn {
  const sweep = loads[0]?.sweep;
  if (sweep === undefined || !isOneSweep(loads)) return { heading: 'load', value: ({ name }) => name };
  return sweptColumn(sweep, firstRowOf);
}

/** Explains the load with the fewest followers in sync; null unless some lagged at its last acknowledgement, and then caught up. */
export function explainLag({ loads }: Run): string | null {
  const lagging = loads.filter((load) => {
    const { lag, match } = load.lastRow.parity_at_last_ack;
    // The sentence says that all the other followers caught up, so none may have been unreachable, unknown or wrong.
    const wasLagOnlyDifference = lag > 0 && lag + match === followersOf(load.lastRow);
    return hasAcknowledgedWrite(load) && wasLagOnlyDifference && areInSync(load.settled);
  });
  const [worst] = lagging.toSorted((a, b) => inSyncAtLastAck(a) - inSyncAtLastAck(b));
  // Without `parity_method`, the time that the followers took is unknown.
  if (worst?.lastRow.parity_method === undefined) return null;
  const early = inSyncAtLastAck(worst) === 0 ? 'no follower' : `only ${inSyncText(worst)}`;
  const late = inSyncAtLastAck(worst) === 0 ? 'all' : 'the rest';
  const when = isParityFromTrace(worst) ? 'at' : 'shortly after';
  return (
    'The client waits only for the quorum, and the other followers get the write later. ' +
    `At quorum ${worst.lastRow.quorum}, ${early} had caught up ${when} the last acknowledgement, ` +
    `and ${late} did so in ${inSyncAfterText(worst)}.`
  );
}

/** Returns a table with only the `parity` steps, for a run whose loads have no table; null if there is no such step. */
export function parityStepsTable(run: RunResult): TitledTable | null {
  const steps = paritySteps(run);
  if (steps.length === 0) return null;
  const allRows = steps.flatMap(({ rows }) => rows);
  const columns: readonly ColumnDefinition<ParityColumn>[] = [
    { heading: 'step', value: ({ step }) => step },
    ...followerColumns<ParityColumn>(
      allRows,
      (step, node) => stepCell(step, node, run),
      ({ rows }) => rows,
    ),
    { heading: 'keys compared', isNumber: true, value: fewestComparedKeys },
  ];
  return { title: 'Parity: keys that differed from the leader at a step', table: tableOf(columns, steps) };
}

function stepCell({ rows, step }: ParityColumn, node: string, run: RunResult): string | null {
  const ofNode = rows.find((row) => row.node === node);
  return stateText(ofNode, absenceWord(node, step, run));
}

function inSyncAtStep({ rows }: ParityColumn): string {
  if (isNoneCompared(rows)) return 'unknown';
  return `${rows.some(({ status }) => status === 'unknown') ? '≥ ' : ''}${rows.filter(hasCaughtUp).length} of ${rows.length}`;
}

/** The parity after one load in the runs of a series. */
export interface RepeatedParity {
  readonly quorum: number;
  readonly followers: number;
  /** Followers at the last acknowledgement; null if no run has compared any. */
  readonly fewestInSync: number | null;
  readonly mostInSync: number | null;
  /** The runs that waited for their followers until the end, and could compare them. */
  readonly comparedRuns: number;
  /** Those of them in which all reachable followers caught up. */
  readonly runsEndedInSync: number;
}

/** Takes the loads of all runs, and returns their parity by their names. A load without an acknowledged write has none. */
export function parityOfRuns(loads: readonly Load[]): Map<string, RepeatedParity> {
  // The loads are grouped first, so that they keep the order of the plan, whichever run lacks an acknowledged write.
  const byName = [...Map.groupBy(loads, ({ name }) => name)].map(([name, runs]) => [name, runs.filter(hasAcknowledgedWrite)] as const);
  return new Map(byName.flatMap(([name, runs]) => (runs.length === 0 ? [] : [[name, repeatedParity(runs)]])));
}

function isNoneCompared(rows: readonly ParityRow[]): boolean {
  return rows.length > 0 && !rows.some(isCompared);
}

function repeatedParity(runs: readonly Load[]): RepeatedParity {
  const rows = runs.map(({ lastRow }) => lastRow);
  const inSync = rows.flatMap((row) => followersWith('match', row.parity_at_last_ack, row.load.ended_without_leader) ?? []);
  const compared = runs.filter(
    ({ hasFinalComparison, isInterrupted, settled }) => hasFinalComparison && !isInterrupted && !isNoneCompared(settled),
  );
  return {
    quorum: rows[0]?.quorum ?? 0,
    followers: Math.max(...rows.map(followersOf)),
    fewestInSync: inSync.length === 0 ? null : Math.min(...inSync),
    mostInSync: inSync.length === 0 ? null : Math.max(...inSync),
    comparedRuns: compared.length,
    runsEndedInSync: compared.filter(({ settled }) => areInSync(reachableRows(settled))).length,
  };
}

/** Returns the parity of several runs of one plan, with one row per load; null if they have no load, or no follower. */
export function repeatedParityTable(results: readonly RunResult[]): TitledTable | null {
  const all = results.flatMap((result) => withLoads(result).loads);
  const loads = all.filter(hasAcknowledgedWrite);
  if (loads.every(({ lastRow }) => followersOf(lastRow) === 0)) return null;
  const areAllReached = loads.every(({ settled }) => reachableRows(settled).length === settled.length);
  type Column = ColumnDefinition<readonly [name: string, parity: RepeatedParity]>;
  const quorum: Column = { heading: 'quorum', isNumber: true, value: ([, parity]) => `${parity.quorum}` };
  const label: Column = results.every(({ sweeps }) => isOneQuorumSweep(sweeps)) ? quorum : { heading: 'row', value: ([name]) => name };
  const outOf = (inSync: number | null, followers: number): string => (inSync === null ? 'unknown' : `${inSync} of ${followers}`);
  const columns: readonly Column[] = [
    label,
    { heading: 'fewest', isNumber: true, value: ([, { fewestInSync, followers }]) => outOf(fewestInSync, followers) },
    { heading: 'most', isNumber: true, value: ([, { mostInSync, followers }]) => outOf(mostInSync, followers) },
    {
      heading: areAllReached ? 'runs that ended in sync' : 'runs in which the reachable nodes ended in sync',
      isNumber: true,
      value: ([, { runsEndedInSync, comparedRuns }]) => (comparedRuns === 0 ? null : `${runsEndedInSync} of ${comparedRuns}`),
    },
  ];
  const isByPosition = results.some(({ facts }) => facts?.isComparedByPosition);
  const moment = loads.every(isParityFromTrace) || isByPosition ? 'when the last write was acknowledged' : readDelayText(loads);
  return {
    title: `Parity: followers in sync ${moment}`,
    table: tableOf(columns, [...parityOfRuns(all)], accuracyNotes(loads, isByPosition)),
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

/** Returns a column for each follower in `compared`. A cell is highlighted if the final comparison of its row found no match. */
function followerColumns<Row>(
  compared: readonly ParityRow[],
  cell: (row: Row, node: string) => string | null,
  finalComparison: (row: Row) => readonly ParityRow[],
): ColumnDefinition<Row>[] {
  const nodes = [...new Set(compared.map(({ node }) => node))].sort(compareNodeIds);
  return nodes.map((node) => ({
    heading: node,
    isNode: true,
    isNumber: true,
    isBrief: true,
    value: (row) => cell(row, node),
    isBad: (row) => finalComparison(row).some((each) => each.node === node && !hasCaughtUp(each)),
  }));
}

/** Has the fewest and the most keys that a follower lacked, and names the followers that did not catch up. */
function summaryColumns(lines: readonly Line[]): ColumnDefinition<Line>[] {
  const keysColumn = (heading: string, pick: (...values: number[]) => number): ColumnDefinition<Line> => ({
    heading,
    isNumber: true,
    isBrief: true,
    value: (line) => {
      const keys = comparisonsOf(line).atLastAck.filter(isCompared).map(differingKeys);
      return (isStep(line) || hasAcknowledgedWrite(line)) && keys.length > 0 ? `${pick(...keys) || IN_SYNC}` : null;
    },
  });
  const behind = (line: Line): string[] => comparisonsOf(line).settled.flatMap((row) => (hasCaughtUp(row) ? [] : [row.node]));
  const atTheEnd: ColumnDefinition<Line> = {
    heading: 'not in sync in the end',
    wrapAt: 11,
    value: (line) => {
      const nodes = behind(line);
      if (nodes.length === 0) return null;
      return nodes.length > MAX_NAMED_FOLLOWERS ? `${nodes.length} followers` : nodes.join(' ');
    },
    isBad: (line) => behind(line).length > 0,
  };
  const columns = [keysColumn('best follower', Math.min), keysColumn('worst follower', Math.max)];
  return lines.some((line) => behind(line).length > 0) ? [...columns, atTheEnd] : columns;
}

function differingKeys({ missing, stale, extra, corrupt }: ParityRow): number {
  return missing + stale + extra + corrupt;
}

/** Returns the state at the last acknowledgement, and the final state if the follower did not catch up. */
function loadCell(load: Load, node: string, absence: string, isFull: boolean): ParityCell {
  const atLastAck = load.atLastAck.find((row) => row.node === node);
  const settled = load.settled.find((row) => row.node === node);
  const away = load.lastRow.away?.[node];
  // A follower that was away for the whole load has only that state. The trace may show that another was in sync until it went away.
  if (away !== undefined && settled !== undefined && !hasCaughtUp(settled) && settled.status !== 'mismatch')
    return hasAcknowledgedWrite(load) && atLastAck?.status === 'match' ? [IN_SYNC, away] : [away];
  // Without an acknowledged write there is no last acknowledgement, so the cell begins with a state only for an unreachable node.
  const initialText = hasAcknowledgedWrite(load) || atLastAck?.status === 'unreachable' ? stateText(atLastAck, absence) : null;
  // If Ctrl-C has ended the wait, a follower that still lags might have caught up.
  const wasCatchingUp = load.isInterrupted && settled?.status === 'lag';
  if (settled === undefined || hasCaughtUp(settled) || wasCatchingUp) return initialText === null ? [] : [initialText];
  const settledText = stateText(settled, absence) ?? '';
  // A number alone would mean that the follower caught up.
  if (initialText === null) return [settled.status === 'lag' && differingKeys(settled) > 0 ? `${settledText} behind` : settledText];
  // The last column says `cut off`, which explains that the follower did not catch up.
  if (!isFull && isOnlyCutOff(load) && atLastAck?.status === 'lag' && settled.status === 'lag') return [initialText];
  // `down→down` is shortened to `down`. `3→3` is not, because `3` alone means that the follower caught up.
  const stayedUncompared = !isCompared(settled) && initialText === settledText;
  return stayedUncompared ? [initialText] : [initialText, settledText];
}

/** Returns why a node did not respond to the comparison of this step: `down`, `paused`, or `unreachable` if it may have been running. */
function absenceWord(node: string, step: string, { parity, marks, cluster_settings: beforeRun }: RunResult): string {
  const faults = parity.filter((each) => each.step === step).flatMap((each) => faultsAt(marks, each.at_ms));
  const atNode = faults.filter(({ nodes }) => nodes.includes(node));
  if (atNode.some(leavesDown) || beforeRun?.stopped?.includes(node)) return 'down';
  return atNode.some((fault) => hasEffect(fault, 'pauses')) ? 'paused' : 'unreachable';
}

function inSyncAtLastAck({ lastRow }: Load): number {
  return lastRow.parity_at_last_ack.match;
}

function stayedDifferent({ settled, isInterrupted }: Load): boolean {
  return settled.some(({ status }) => status === 'mismatch' || (status === 'lag' && !isInterrupted));
}

/** Returns true if the followers that still lag are those that a partition keeps from the leader. kvctl does not wait for them. */
function isOnlyCutOff({ settled, lastRow: { cut_off: cutOff = 0 } }: Load): boolean {
  return settled.every(({ status }) => status !== 'mismatch') && settled.filter(({ status }) => status === 'lag').length <= cutOff;
}

/** Returns null for a node that was not compared, such as the leader. */
function stateText(row: ParityRow | undefined, absence: string): string | null {
  if (row === undefined) return null;
  const keys = differingKeys(row);
  switch (row.status) {
    case 'match':
      return IN_SYNC;
    case 'unknown':
      return UNKNOWN;
    case 'unreachable':
      return absence;
    case 'lag':
      return keys === 0 ? 'behind' : `${keys}`;
    case 'mismatch':
      return keys === 0 ? 'mismatch' : `${keys}`;
  }
}

function inSyncText(load: Load): string | null {
  if (!hasAcknowledgedWrite(load)) return null;
  const totals = load.lastRow.parity_at_last_ack;
  const match = followersWith('match', totals, load.ended_without_leader);
  if (match === null) return 'unknown';
  const bound = (totals.unknown ?? 0) > 0 ? '≥ ' : '';
  return `${bound}${match} of ${followersOf(load.lastRow)}`;
}

function readAfterText(load: Load): string | null {
  if (!hasAcknowledgedWrite(load)) return null;
  // A parity that comes from the leader's trace has no time of reading.
  const afterMs = load.lastRow.parity_method?.read_after_ms ?? null;
  return afterMs === null ? 'exact' : ms(afterMs);
}

/** The leader's trace gives the exact time. Otherwise, the first reading that found all followers in sync gives an upper bound. */
function inSyncAfterText(load: Load): string | null {
  const { lastRow, atLastAck, settled } = load;
  const { parity_method: method, settle_ms: allMs, reachable_settle_ms: reachableMs = null } = lastRow;
  const waitedMs = method?.waited_ms;
  const waited = waitedMs === undefined ? '' : ` (waited ${ms(waitedMs)})`;
  if (stayedDifferent(load)) return isOnlyCutOff(load) ? 'cut off' : `never${waited}`;
  if (!hasAcknowledgedWrite(load) || !load.hasFinalComparison) return null;
  if (!areInSync(reachableRows(settled)) || method === undefined || waitedMs === undefined) return 'unknown';
  // If some followers were unreachable, the time of the reachable ones is shown.
  const settleMs = allMs ?? reachableMs;
  // `is_settle_bound` says that the trace lacks an acknowledgement, so that it gives no exact time.
  const isTimeExact = method.source === 'trace' && settleMs !== null && !method.is_settle_bound;
  if (isTimeExact) return ms(settleMs);
  // If the first reading after the load found them in sync, its time is the bound. Otherwise it is the end of the wait.
  const wereInSync = reachableRows(settled).every(({ node }) => areInSync(atLastAck.filter((row) => row.node === node)));
  const boundMs = wereInSync ? (method.read_after_ms ?? waitedMs) : waitedMs;
  return boundMs === 0 ? '0 ms' : `≤ ${ms(boundMs)}`;
}

/** Returns null if the keys were not counted. */
function fewestComparedKeys({ rows }: ParityColumn): string | null {
  const counts = rows.flatMap(({ compared_keys: keys }) => keys ?? []);
  return counts.length === 0 ? null : `${Math.min(...counts)}`;
}
