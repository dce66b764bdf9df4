/**
 * Flattens the result of a run into rows for summary.csv, requests.csv, `-o csv` and `-o ndjson`.
 *
 * The names of the columns are stored names, which docs/run-files.md explains. `share` is a fraction, and `alone` stands for an unsafe
 * promotion. The kind `run` is a scenario, unless the run compares engines.
 */

import { columnsOf } from '../../../lib/csv.ts';
import { readQuorumOf } from '../../analysis/followers/stale-reads.ts';
import type { BenchResult, Parameter, Row, RunResult } from '../../analysis/schemas/result-schema.ts';
import type { RawRequest } from '../input.ts';
import { PARAMETERS, rowsInRunOrder, type SweptRow } from '../sweep.ts';
import { csvCells, type FlatRow, lastColumns, lossTotalCells, READ_COLUMNS, WRITE_COLUMNS } from './csv-columns.ts';

/**
 * Returns the values of a run: one row for each row of a sweep, each point of stale reads, each quorum of a durability run, and each fault
 * of chaos. A run with none of these has one row per step.
 */
export function runRows(result: RunResult): readonly FlatRow[] {
  const [only] = result.sweeps;
  if (result.kind === 'bench' && only !== undefined)
    return rowsInRunOrder(only).map((row) => ({ ...writeCells(only, row), ...readAndLastCells(result, only, row) }));
  const measured = [...sweepRows(result), ...staleRows(result), ...durabilityRows(result), ...faultRows(result)];
  const rows = measured.length > 0 ? alignColumns(measured, result) : stepRows(result);
  const isScenario = result.kind === 'run' && !result.compares_engines;
  return isScenario ? rows.map((row) => ({ ...row, ...lossTotalCells(result) })) : rows;
}

function stepRows({ steps }: RunResult): FlatRow[] {
  return steps.map(({ contradiction, after_row, ...step }) => step);
}

/**
 * Keeps `lastColumns` at the end of the header. The header lists columns in the order of their first appearance. If a row of a load is
 * followed by a row of stale reads, the columns that only the second row has would come after the last columns of the first. So each row
 * begins with a blank for every column that is not a last one.
 */
function alignColumns(rows: readonly FlatRow[], result: RunResult): FlatRow[] {
  const earlier = columnsOf(rows).filter((name) => !lastColumns(result).some(({ column }) => column === name));
  const blanks = Object.fromEntries(earlier.map((name) => [name, null]));
  return rows.map((row) => ({ ...blanks, ...row }));
}

/**
 * Returns all that a run found, for `-o ndjson`. The field `kind` of each row is row, stale_reads, expectation, parity, mark or step,
 * and after a change of the leader also account, which has the total of the lost writes.
 */
export function runRecords(result: RunResult): readonly FlatRow[] {
  const expectations = result.expectations.map(({ step, threshold, got, is_met, bound }): FlatRow => {
    const record = { step, threshold, got, is_met: Number(is_met) };
    return bound ? { ...record, bound } : record;
  });
  const marks = result.marks.map(({ kind, text, nodes, at_ms, until_ms }) => ({ kind, text, nodes: nodes.join(' '), at_ms, until_ms }));
  // The total is left out if the run `is_undisturbed`: nothing happened to the leader after a write.
  const hasLossTotal = result.lost_writes !== undefined && !result.lost_writes.is_undisturbed;
  return [
    ...tagRecords('row', sweepRows(result)),
    ...tagRecords('stale_reads', staleRows(result)),
    ...tagRecords('expectation', expectations),
    ...tagRecords('parity', parityRows(result)),
    ...tagRecords('mark', marks),
    ...tagRecords('step', stepRows(result)),
    ...tagRecords('account', hasLossTotal ? [lossTotalCells(result)] : []),
  ];
}

/** Marks and steps have a kind of their own, which becomes `mark_kind` or `step_kind`. */
function tagRecords(kind: string, rows: readonly FlatRow[]): FlatRow[] {
  return rows.map(({ kind: storedKind, ...row }) =>
    storedKind === undefined ? { kind, ...row } : { kind, [`${kind}_kind`]: storedKind, ...row },
  );
}

function sweepRows(result: RunResult): FlatRow[] {
  return result.sweeps.flatMap((sweep) => {
    return rowsInRunOrder(sweep).map((row) => ({
      sweep: sweep.name,
      row: row.row,
      parameter: sweep.sweep.parameter,
      value: row.value,
      ...writeCells(sweep, row),
      began_ms: row.began_ms,
      ended_ms: row.ended_ms,
      ...readAndLastCells(result, sweep, row),
    }));
  });
}

function staleRows({ stale_reads }: RunResult): FlatRow[] {
  const hasReadQuorums = stale_reads.some((reads) => readQuorumOf(reads) > 1);
  return stale_reads.flatMap((reads) =>
    reads.points.map(({ row, after_ms, sent_ms, reads: n, stale, share, ci95, model }) => ({
      sweep: reads.name,
      row,
      quorum: reads.quorum,
      after_ms,
      sent_ms,
      reads: n,
      stale,
      share,
      ci95_low: ci95?.[0] ?? null,
      ci95_high: ci95?.[1] ?? null,
      model_share: model,
      ...(hasReadQuorums && { read_quorum: readQuorumOf(reads) }),
    })),
  );
}

function parityRows({ parity }: RunResult): FlatRow[] {
  return parity.flatMap(({ step, moment, at_ms, rows }) =>
    rows.map(({ keys, reasons, compared_by, compared_keys, unverified_keys, altered, why, ...row }) => ({
      step,
      moment,
      at_ms,
      ...row,
      keys: keys.map((key) => JSON.stringify(key)).join(' '),
    })),
  );
}

function durabilityRows({ durability }: RunResult): FlatRow[] {
  return (durability?.results ?? []).map(
    ({ quorum, writes, avg_latency_ms, ci95_ms, model_ms, held_by, alone, safe, verdict, reasons }) => ({
      quorum,
      writes,
      avg_latency_ms,
      // With few writes, Student's interval can reach below 0, which no latency does.
      ci95_low_ms: ci95_ms == null ? null : Math.max(0, ci95_ms[0]),
      ci95_high_ms: ci95_ms?.[1] ?? null,
      model_ms,
      held_by,
      alone_trials: alone.trials,
      alone_lost: alone.lost,
      alone_share: alone.share,
      alone_ci95_low: alone.ci95?.[0] ?? null,
      alone_ci95_high: alone.ci95?.[1] ?? null,
      alone_expected: alone.expected,
      alone_is_expected: alone.is_expected === null ? null : `${alone.is_expected}`,
      safe_trials: safe.trials,
      safe_lost: safe.lost,
      safe_refused: safe.refused,
      safe_expected: safe.expected,
      verdict,
      reasons: reasons.join('; '),
    }),
  );
}

function faultRows({ chaos }: RunResult): FlatRow[] {
  return (chaos?.faults ?? []).map(({ nodes, of_leader, took_effect, still_ms: _, ...fault }) => ({
    ...fault,
    nodes: nodes.join(' '),
    of_leader: `${of_leader}`,
    took_effect: `${took_effect}`,
  }));
}

function writeCells(result: BenchResult, row: SweptRow): FlatRow {
  const { parameter, fixed } = result.sweep;
  // Each parameter gets a column, whether the sweep varies it or keeps it `fixed`. The quorum is one of `WRITE_COLUMNS` already.
  const parameters = Object.entries({ ...fixed, [parameter]: row.value }).filter(([name]) => name !== 'quorum');
  return {
    ...Object.fromEntries(parameters.map(([name, value]) => [PARAMETERS[name as Parameter].noun.replaceAll(' ', '_'), value])),
    ...csvCells(WRITE_COLUMNS, row),
    ...increaseCells(result, row.quorum),
  };
}

/** What a write costs more than with the quorum before, if the sweep compares several. */
function increaseCells({ answer }: BenchResult, quorum: number): FlatRow {
  if (answer === undefined) return {};
  // `answer` has what each quorum costs, and `more` is the increase of the mean latency.
  const more = answer.quorums.find((each) => each.quorum === quorum)?.more ?? null;
  return { more_ms: more?.ms ?? null, more_ci95_low_ms: more?.ci95_ms?.[0] ?? null, more_ci95_high_ms: more?.ci95_ms?.[1] ?? null };
}

/** Returns the values of the reads, if any row of the sweep has some, and the last columns. */
function readAndLastCells(result: RunResult, { results }: BenchResult, row: Row): FlatRow {
  const ofReads = results.some(({ reads }) => reads !== null) ? READ_COLUMNS : [];
  return csvCells([...ofReads, ...lastColumns(result)], row);
}

interface RequestColumn {
  readonly column: string;
  /** For docs/run-files.md; absent if the field of samples.ndjson with this name has the same meaning. */
  readonly meaning?: string;
  readonly value: (request: RawRequest) => FlatRow[string];
}

/** The columns of requests.csv. Programs read them by their position, so a new column goes last. */
export const REQUEST_COLUMNS: readonly RequestColumn[] = [
  { column: 'row', value: ({ row }) => row },
  { column: 'quorum', value: ({ quorum }) => quorum },
  { column: 'op', value: ({ op }) => op },
  { column: 'key', value: ({ key }) => key },
  { column: 'started_ms', meaning: 'when the request was due, counted from the start of the run', value: ({ at_ms }) => round(at_ms) },
  { column: 'latency_ms', meaning: 'empty if the request failed', value: ({ ok, latency_ms }) => (ok ? round(latency_ms) : null) },
  { column: 'ok', meaning: '1 for a success, and otherwise 0', value: ({ ok }) => Number(ok) },
  { column: 'status', value: ({ status }) => status },
  { column: 'error', value: ({ error }) => error },
  { column: 'version', value: ({ version }) => version },
  { column: 'node', value: ({ node }) => node ?? null },
];

export function requestRows(requests: readonly RawRequest[]): readonly FlatRow[] {
  return requests.map((request) => Object.fromEntries(REQUEST_COLUMNS.map(({ column, value }) => [column, value(request)])));
}

/** Rounds to microseconds, the resolution of the clock. */
function round(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}
