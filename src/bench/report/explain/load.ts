/**
 * Sentences about the load: why writes failed, and which rows cannot be trusted.
 *
 * The `errors` of a row count the failed writes by their error code.
 */
import { capitalised, count, list, oneLine } from '../../../lib/text.ts';
import { isDisturbed, totalOf } from '../../analysis/loads.ts';
import { describeLongDelay } from '../../analysis/quorums/quorum-timeout.ts';
import { shownReasons } from '../../analysis/rows/caveats.ts';
import { delayCondition } from '../../analysis/rows/row-conditions.ts';
import { followersOf } from '../../analysis/rows/row-values.ts';
import type { Row } from '../../analysis/schemas/result-schema.ts';
import type { SweepFacts } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../tables/table.ts';

const MAX_NAMED_ROWS = 3;

/** `storage_failed` has no entry, because a database gets this code for every error that kvctl cannot classify. */
const WHY_WRITES_FAIL: Readonly<Record<string, string>> = {
  // A database also gets this code if its primary died while the write was under way.
  quorum_not_met: 'they were not acknowledged, but may have been stored',
  unreachable: 'the leader did not respond',
  not_leader: 'the node was no longer the leader',
  not_open: 'the leader did not take writes yet',
  deposed: 'a newer leader replaced it while they waited',
  overloaded: 'too many writes were already waiting',
  draining: 'the leader was shutting down',
  too_many_open_files: 'kvctl may not open more connections; `ulimit -n 4096` allows more in this terminal',
};

/**
 * Explains failed writes, with the error code of requests.csv. Null if none failed, and for runs of versions that did not count
 * the reasons.
 */
export function explainFailures({ rows: shown }: { readonly rows: readonly (Row & { readonly runs?: readonly Row[] })[] }): string | null {
  // In a series, a cause must hold in each run.
  const rows = shown.flatMap((row) => row.runs ?? row);
  const inAll = shown.some(({ runs }) => runs) ? ' of all runs' : '';
  const counts = new Map<string, number>();
  for (const { errors = {} } of rows)
    for (const [code, failed] of Object.entries(errors)) counts.set(code, (counts.get(code) ?? 0) + failed);
  if (counts.size === 0) return null;
  const commonestFirst = [...counts].sort(([one, a], [other, b]) => b - a || one.localeCompare(other));
  const causes = commonestFirst.map(([code, failed]) => {
    const observed = code === 'quorum_not_met' ? whyQuorumWasMissed(rows) : quoteServer(rows, code);
    const why = observed ?? WHY_WRITES_FAIL[code];
    // The table has the number of all failed writes.
    const what = `${counts.size === 1 ? 'Writes' : count(failed, 'write') + inAll} failed with ${code}`;
    return why === undefined ? what : `${what}: ${why}`;
  });
  return [`${causes.join('; ')}.`, ...explainUnreplicated(rows, inAll)].join(' ');
}

function explainUnreplicated(rows: readonly Row[], inAll: string): string[] {
  const writes = totalOf(rows, 'unreplicated');
  if (writes === 1) return [`1 failed write${inAll} is unreplicated: committed without its copies.`];
  return writes === 0 ? [] : [`${writes} failed writes${inAll} are unreplicated: committed without their copies.`];
}

function quoteServer(rows: readonly Row[], code: string): string | null {
  const [message] = rows.flatMap(({ server_messages: messages }) => messages?.[code] ?? []);
  return message === undefined ? null : `the first response was "${oneLine(message)}"`;
}

/** Returns null unless the same cause explains all rows that missed their quorum. */
function whyQuorumWasMissed(rows: readonly Row[]): string | null {
  const missed = rows.filter(({ errors }) => errors?.['quorum_not_met']);
  // Each of these functions returns its cause as a clause, or null if that cause does not explain the row.
  const causes = new Set(
    missed.map((row) => awayNodesCause(row) ?? missingFollowersCause(row) ?? suspensionCause(row) ?? longDelayCause(row, missed)),
  );
  return causes.size === 1 ? ([...causes][0] ?? null) : null;
}

function awayNodesCause(row: Row): string | null {
  const away = Object.entries(row.away ?? {});
  if (row.cut_off_leader !== undefined) return `the leader, ${row.cut_off_leader}, was cut off from all followers`;
  if (away.length === 0 || followersOf(row) - away.length >= row.quorum) return null;
  const groups = [...Map.groupBy(away, ([, state]) => state)];
  return groups.map(([state, nodes]) => `${list(nodes.map(([id]) => id))} ${nodes.length === 1 ? 'was' : 'were'} ${state}`).join(', and ');
}

function missingFollowersCause(row: Row): string | null {
  const { unreachable } = row.parity_at_last_ack;
  // The followers were counted after the load, so the number holds only if nothing happened during it.
  const isCause = !isDisturbed(row.load) && unreachable > 0 && followersOf(row) - unreachable < row.quorum;
  return isCause ? `${unreachable} of ${count(followersOf(row), 'follower')} ${unreachable === 1 ? 'was' : 'were'} unreachable` : null;
}

/** The writes that wait during a suspension of kvctl can time out. */
function suspensionCause({ fails, suspended_fails: suspended }: Row): string | null {
  return suspended === fails ? 'they timed out while kvctl was suspended' : null;
}

/** The rows of a sweep may have different delays, so the sentence names those of all rows that missed their quorum. */
function longDelayCause({ quorum_timeout: timeout }: Row, missed: readonly Row[]): string | null {
  if (timeout === undefined) return null;
  const delays = new Set(missed.map(({ delay }) => delayCondition(delay)));
  const cause = describeLongDelay([...delays], timeout.ms);
  if (timeout.setting === undefined) return `${cause}. Use a lower delay`;
  return timeout.advice === undefined ? `${cause}. Raise ${timeout.setting}` : `${cause}. To raise the timeout, ${timeout.advice}`;
}

/**
 * Returns the notes about unreliable means, with each reason once and the rows that it concerns. With `countsRows`, a note that concerns
 * many rows gives only their number, because their cells have the mark.
 */
export function explainCaveats(sweeps: readonly SweepFacts[], { countsRows = false } = {}): string[] {
  const rows = sweeps.flatMap((facts) => facts.rows);
  const reasonsOf = shownReasons(rows);
  return [...new Set(rows.flatMap(reasonsOf))].map((reason) => {
    const { length } = rows.filter((row) => reasonsOf(row).includes(reason));
    if (countsRows && length > MAX_NAMED_ROWS)
      return `${CAVEAT_MARK} ${length === rows.length ? 'All' : `${length} of`} ${rows.length} rows: ${reason}.`;
    const concerned = sweeps.flatMap((facts) => {
      const matching = facts.rows.filter((row) => reasonsOf(row).includes(reason));
      return matching.length === 0 ? [] : [{ sweep: facts.result.name, where: facts.name(matching) }];
    });
    const places = [...Map.groupBy(concerned, ({ where }) => where)].map(([where, matching]) =>
      sweeps.length === 1 ? capitalised(where) : `${list(matching.map(({ sweep }) => sweep))} at ${where}`,
    );
    return `${CAVEAT_MARK} ${places.join('; ')}: ${reason}.`;
  });
}
