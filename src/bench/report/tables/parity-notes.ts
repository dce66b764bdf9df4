/**
 * The title and the notes of the parity table. They say how exact its numbers are, and claim only what every comparison showed.
 *
 * A `ParityRow` is the result for one follower.
 */

import type { ParityRow } from '../../../cluster/model/parity-schema.ts';
import { hasCaughtUp, isUnread } from '../../../cluster/model/replica-diff.ts';
import { count, list } from '../../../lib/text.ts';
import { readsOwnWrites } from '../../analysis/followers/late-reads.ts';
import { isDisturbed, type Load, type Run } from '../../analysis/loads.ts';
import { followersOf } from '../../analysis/rows/row-values.ts';
import type { ParityColumn, RunResult } from '../../analysis/schemas/result-schema.ts';
import { keepsSync, traitsOfStep } from '../../analysis/step-kinds.ts';
import { ms } from '../format.ts';
import { totalReordering } from '../race.ts';
import type { ColumnDefinition } from './table.ts';

export const IN_SYNC = '✓';
export const UNKNOWN = '?';
const MAX_NAMED_STEPS = 3;

export function hasAcknowledgedWrite({ rows }: Load): boolean {
  return rows.some(({ successes }) => successes > 0);
}

/** True if the parity at the last acknowledgement comes from the leader's trace, and not from reads shortly afterwards. */
export function isParityFromTrace({ lastRow }: Load): boolean {
  return lastRow.parity_method?.source === 'trace';
}

export function areInSync(rows: readonly ParityRow[]): boolean {
  return rows.length > 0 && rows.every(hasCaughtUp);
}

export function reachableRows(rows: readonly ParityRow[]): ParityRow[] {
  return rows.filter(({ status }) => status !== 'unreachable');
}

/** `isByPosition` is true for an existing database, whose replicas are compared by their replication positions. */
export function parityTitle(loads: readonly Load[], isByPosition: boolean, hasSteps: boolean): string {
  if (isByPosition) return 'Parity: replicas that were in sync when the last write was acknowledged';
  if (wasNeverRead(loads)) return 'Parity: not checked';
  const what = 'Parity: keys that were out of date';
  const acknowledged = loads.filter(hasAcknowledgedWrite);
  // The line of a step has its own moment.
  if (hasSteps) return acknowledged.every(isParityFromTrace) ? `${what} (${IN_SYNC} = none)` : `${what} when they were read`;
  if (acknowledged.length === 0) return `${what}; no write was acknowledged`;
  if (acknowledged.every(isParityFromTrace)) return `${what} at the last acknowledgement (${IN_SYNC} = none)`;
  if (acknowledged.some(isParityFromTrace)) return `${what} at the last acknowledgement, or when read`;
  return `${what}, ${readDelayText(acknowledged)}`;
}

/** True if the followers responded, but kvctl did not read the data of any, as with followers that forward reads to the leader. */
function wasNeverRead(loads: readonly Load[]): boolean {
  const rows = loads.flatMap(({ atLastAck }) => atLastAck);
  const hasNoMethod = loads.every(({ lastRow }) => lastRow.parity_method === undefined);
  return hasNoMethod && rows.length > 0 && rows.every(({ status, compared_by: by }) => status === 'unknown' && by === null);
}

/** Says how late the replicas were read, if that was recorded. */
export function readDelayText(loads: readonly Load[]): string {
  const methods = loads.map(({ lastRow }) => lastRow.parity_method);
  if (methods.includes(undefined)) return 'read at an unknown time after the last write';
  const latestMs = Math.max(...methods.map((method) => method?.read_after_ms ?? 0));
  return `read up to ${ms(latestMs)} after the last write`;
}

/** What a follower lacked at the last acknowledgement, and in the end unless it caught up. A state that did not change is given once. */
export type ParityCell = readonly string[];

export function legendNotes(cells: readonly ParityCell[], loads: readonly Load[], isByPosition: boolean): string[] {
  const orLate = loads.some(({ lastRow }) => readsOwnWrites(lastRow)) ? ', or only after the last read of the load' : '';
  const unknown = isByPosition
    ? 'the server did not report the position of this replica'
    : `the data of the node could not be read${orLate}`;
  const [first, last] = cells.find(({ length }) => length === 2) ?? [];
  const notes = last === undefined ? [] : [`${first}→${last} means ${first} at first, and ${last} when kvctl stopped waiting`];
  return cells.flat().includes(UNKNOWN) ? [...notes, `${UNKNOWN} ${unknown}`] : notes;
}

export function accuracyNotes(loads: readonly Load[], isByPosition: boolean): string[] {
  if (isByPosition) return ['This is from replication positions and acknowledgements. The data of the replicas were not compared.'];
  return wasNeverRead(loads) || loads.filter(hasAcknowledgedWrite).every(isParityFromTrace)
    ? []
    : ['A follower may have caught up before it was read.'];
}

/**
 * Explains the first load at quorum k that left fewer than k followers in sync. At quorum 1, n2 may have acknowledged one key and n3
 * another, so that no follower has all keys.
 */
export function fewerThanQuorumNotes(loads: readonly Load[], labelOf: ColumnDefinition<Load>['value']): string[] {
  const load = loads.find(isSpreadByDelays);
  if (load === undefined) return [];
  const { quorum, parity_at_last_ack: parity } = load.lastRow;
  const sharesQuorum = loads.some((other) => other !== load && other.lastRow.quorum === quorum);
  const subject = sharesQuorum ? `"${labelOf(load)}"` : `Quorum ${quorum}`;
  return [`${subject} left ${parity.match} in sync, because the fastest followers differ between writes.`];
}

/** True if fewer followers than the quorum were in sync, and only the random delays can be the cause. */
function isSpreadByDelays(load: Load): boolean {
  const { quorum, waited_for: usualFollower, model_ms: modelMs, parity_at_last_ack: parity } = load.lastRow;
  // The load had actions or a new leader. If they only changed settings, its row still has a predicted latency (`model_ms`).
  const mayHaveFault = isDisturbed(load) && modelMs === null;
  if (mayHaveFault) return false;
  // `usualFollower` is set if the same follower completed the quorum of nearly all writes. The fastest followers did not differ then.
  if (usualFollower != null) return false;
  const hasExactParity = hasAcknowledgedWrite(load) && isParityFromTrace(load);
  if (!hasExactParity) return false;
  // `parity` counts the followers by their status. A follower whose status is unknown may have been in sync.
  const mostInSync = parity.match + (parity.unknown ?? 0);
  // If each write waits for all followers, the fastest ones cannot differ between writes.
  const waitsForOnlySome = quorum < followersOf(load.lastRow);
  return parity.lag > 0 && mostInSync < quorum && waitsForOnlySome;
}

/** Says that the followers matched the leader after each load, or why that is unknown. A difference gets no note: its cell shows it. */
export function outcomeNotes(run: Run): string[] {
  const { loads } = run;
  // A user's program may refuse the quorum of a load, which is then not sent.
  const sent = loads.filter(({ lastRow, hasFinalComparison }) => lastRow.not_set === undefined && hasFinalComparison);
  const reachedByLoad = sent.map(({ settled }) => reachableRows(settled));
  const reached = reachedByLoad.flat();
  const unread = [...new Set(reached.filter(isUnread).map(({ node }) => node))];
  if (unread.length > 0) return [`The data of ${unread.join(', ')} were not read, because only the leader reaches them.`];
  // Equal replication positions of an existing database do not show that the data match, so they allow no such note.
  const wasComparedByPosition = reached.some(({ compared_by: by }) => by === 'position');
  if (sent.length === 0 || !reachedByLoad.every(areInSync) || wasComparedByPosition) return [];
  const unverified = Math.max(...reached.map(({ unverified_keys: keys = 0 }) => keys));
  const limits = unverified === 0 ? [] : [`kvctl could not compare ${count(unverified, 'key')} whose writes were still under way.`];
  if (reached.every(({ compared_keys: keys }) => keys === 0)) return unverified === 0 ? ['The leader had no keys to compare.'] : limits;
  return [matchNote(run, sent), ...limits];
}

/** Returns the parity of all loads in one line; null unless every reachable follower had the leader's data after each of them. */
export function parityLine({ loads }: Run): string | null {
  const reachedByLoad = loads.map(({ settled }) => reachableRows(settled));
  const isFullyCompared = (row: ParityRow): boolean => !isUnread(row) && !row.unverified_keys && row.compared_keys !== 0;
  const haveAllMatched = reachedByLoad.every((rows) => areInSync(rows) && rows.every(isFullyCompared));
  if (loads.length === 0 || !haveAllMatched) return null;
  const who = loads.every(({ settled }) => areInSync(settled)) ? 'all followers' : 'the reachable followers';
  return `Parity: ${who} matched the leader after ${loads.length === 1 ? 'the' : 'each'} load.`;
}

/** Says which followers matched the leader after the loads that were `sent`, and when. */
function matchNote(run: Run, sent: readonly Load[]): string {
  const who = matchingFollowers(sent);
  // "In the end" would mislead if a later step may have changed the data, or if `who` leaves out followers that have returned since.
  const describesEnd = !isChangedLater(run) && !hasRegainedFollowers(sent);
  const hasAllLoads = run.loads.every(({ hasFinalComparison }) => hasFinalComparison);
  const afterLoads = describesEnd ? 'In the end' : `After ${sent.length === 1 ? 'the' : 'each'} load`;
  const when = hasAllLoads ? afterLoads : 'After each wait';
  // If replication messages arrived out of order, the note also explains why the followers matched nevertheless.
  const reordering = totalReordering(sent.map(({ lastRow }) => lastRow));
  if (reordering === null) return `${when} ${who} matched the leader.`;
  return `${when} ${who} matched: followers get every write, and ignore older versions.`;
}

/** Returns true if a step after the last load may have changed what the replicas have. */
function isChangedLater({ steps, loads }: Run): boolean {
  const endedMs = loads.at(-1)?.lastRow.ended_ms ?? 0;
  const later = steps.filter(({ began_ms: beganMs }) => beganMs != null && beganMs > endedMs);
  return later.some((step) => traitsOfStep(step).changes === 'repair' || !keepsSync(step));
}

/** Returns true if the last load ended with all followers, and an earlier one did not. */
function hasRegainedFollowers(loads: readonly Load[]): boolean {
  return areInSync(loads.at(-1)?.settled ?? []) && !loads.every(({ settled }) => areInSync(settled));
}

/** Returns the comparisons that `parity` steps have made, which are stored with the moment `looked`. */
export function paritySteps({ parity }: RunResult): ParityColumn[] {
  return parity.filter(({ moment, rows }) => moment === 'looked' && rows.length > 0);
}

/** Returns one sentence for all `parity` steps at which every follower matched; nothing without such a step. */
export function matchedStepNotes(run: RunResult): string[] {
  const names = paritySteps(run).flatMap(({ step, rows }) => (areInSync(rows) ? `"${step}"` : []));
  if (names.length === 0) return [];
  const steps =
    names.length > MAX_NAMED_STEPS ? `${names.length} \`parity\` steps` : `${names.length === 1 ? 'step' : 'steps'} ${list(names)}`;
  return [`At ${steps}, all followers matched the leader.`];
}

/** Returns true if the `parity` steps add nothing to the loads: every follower always matched, and nothing happened after the loads. */
export function hasAlwaysMatched(run: Run): boolean {
  const haveLoadsMatched = run.loads.every(({ settled }) => areInSync(settled));
  return haveLoadsMatched && !isChangedLater(run) && paritySteps(run).every(({ rows }) => areInSync(rows));
}

/** Returns the subject of the sentence about the followers that matched the leader, like `all 5` or `the reachable followers`. */
function matchingFollowers(loads: readonly Load[]): string {
  if (!loads.every(({ settled }) => areInSync(settled))) return 'the reachable followers';
  const followerCounts = [...new Set(loads.map(({ settled }) => settled.length))];
  if (followerCounts.length > 1) return 'all followers';

  const [followers] = followerCounts;
  if (followers === 1) return 'the follower';
  return followers === 2 ? 'both' : `all ${followers}`;
}
