/** The tables of a benchmark, and of a comparison of two runs. table.ts says what a table is. */

import { traitsOf } from '../../databases/traits.ts';
import { survivedFailures, toleratedOutages } from '../../lib/majority.ts';
import { list } from '../../lib/text.ts';
import { followersOf, METRICS, type Metric, rowOfReads } from '../measure/metrics.ts';
import type { BenchResult, Mark, QuorumResult, RunResult } from '../measure/result-schema.ts';
import { comparedEngines, explainRowLocks } from './explain/engine.ts';
import { explainCaveats, explainFailures } from './explain/load.ts';
import { PARAMETERS, rowsInRunOrder, type SweptRow } from './sweep.ts';
import { type Facts, factsOf } from './sweep-analysis.ts';
import { CAVEAT_MARK, type ColumnDefinition, DETAIL_RANK, type Table, THIN_MARK, tableOf } from './table.ts';
import { toleranceColumns } from './tolerance-columns.ts';

/** Returns the first column of all tables of rows: the value that the sweep gave to each row. */
function sweptColumn(result: BenchResult): ColumnDefinition<Pick<SweptRow, 'value'>> {
  const { parameter } = result.sweep;
  const { noun, unit } = PARAMETERS[parameter];
  const isNumber = rowsInRunOrder(result).every((row) => typeof row.x === 'number');
  return { heading: parameter === 'quorum' ? 'quorum' : noun, unit, isNumber, value: (row) => row.value };
}

function columnsOf(metrics: readonly Metric[]): ColumnDefinition<QuorumResult>[] {
  return metrics.flatMap(({ csv = '', column, isBrief = false, thin = csv, value }) => {
    if (column === undefined) return [];
    const [heading, unit, rank] = column;
    // Only times and rates have decimals.
    const text = (row: QuorumResult) => `${value(row)}`;
    const isThin = (row: QuorumResult) => row.thin.includes(thin);
    return [{ heading, unit, rank, isNumber: true, isBrief, isThin, value: unit === '' ? text : value }];
  });
}

/** That every write failed is a result, and no doubt. */
function verdictText({ requests, successes, verdict, not_set: why }: QuorumResult): string {
  if (why !== undefined) return 'not set';
  return verdict === 'ok' && requests > 0 && successes === 0 ? 'all failed' : verdict;
}

const BENCH_COLUMNS: readonly ColumnDefinition<QuorumResult>[] = [
  ...columnsOf(METRICS),
  { heading: 'verdict', rank: 2, isBrief: true, value: verdictText },
];

/** Marks a gap after which no write succeeded, so that it would have been longer in a longer load. */
const OPEN_MARK = '>';

const GAP_COLUMN: ColumnDefinition<QuorumResult> = {
  heading: 'gap',
  unit: 'ms',
  isNumber: true,
  rank: 1,
  value: ({ gap = null }) => (gap === null || gap.is_over ? (gap?.ms ?? null) : `${OPEN_MARK}${Math.floor(gap.ms)}`),
};

/** Where something else was swept, and the quorum changed as well. */
const QUORUM_COLUMN: ColumnDefinition<QuorumResult> = { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` };
/** What distinguishes the parts of one load. */
const DELAY_COLUMN: ColumnDefinition<QuorumResult> = { heading: 'delay', unit: 'ms', rank: 2, value: ({ delay }) => delay };

/** Returns what the quorum of each row protects against. */
function protectionColumns({ cluster: { store } }: BenchResult): ColumnDefinition<QuorumResult>[] {
  const needsMajority = traitsOf(store).successor !== 'any';
  return toleranceColumns((row: QuorumResult) => {
    const [followers, isAcknowledged] = [followersOf(row), row.successes > 0];
    return {
      copies: isAcknowledged ? row.quorum + 1 : null,
      mayBeDown: toleratedOutages(row.quorum, followers),
      safeFailoverAfter: isAcknowledged ? survivedFailures(row.quorum, followers, needsMajority) : null,
    };
  }, DETAIL_RANK - 1);
}

/** What became of a cluster whose leader changed during the load. */
const TAKEOVER_COLUMNS: readonly ColumnDefinition<QuorumResult>[] = [
  { heading: 'took over', rank: 1, value: ({ leaders = [] }) => leaders.slice(1).join(' ') || null },
  { heading: 'lost', isNumber: true, rank: 1, value: ({ lost }) => (lost === undefined ? null : `${lost}`) },
];

/**
 * Returns the columns of measured rows. The time without successful writes is shown only if a fault occurred or the leader
 * changed; the new leader and the lost writes only after a promotion or a failover.
 */
function columnsFor(rows: readonly QuorumResult[], marks: readonly Mark[]): readonly ColumnDefinition<QuorumResult>[] {
  const isDisturbed = ({ began_ms, ended_ms }: QuorumResult) =>
    marks.some(
      ({ kind, at_ms, until_ms }) =>
        (until_ms !== null || kind === 'promote' || kind === 'takeover') && began_ms <= at_ms && at_ms <= ended_ms,
    );
  if (!rows.some((row) => row.gap != null && isDisturbed(row))) return BENCH_COLUMNS;
  const place = BENCH_COLUMNS.findIndex(({ heading }) => heading === 'mean');
  const isReplaced = rows.some(({ leaders = [], lost = 0 }) => leaders.length > 1 || lost > 0);
  return BENCH_COLUMNS.toSpliced(place, 0, GAP_COLUMN, ...(isReplaced ? TAKEOVER_COLUMNS : []));
}

function gapLegend(rows: readonly QuorumResult[], columns: readonly ColumnDefinition<QuorumResult>[]): string[] {
  if (!columns.includes(GAP_COLUMN)) return [];
  const open = rows.some(({ gap }) => gap?.is_over === false) ? `; with ${OPEN_MARK}, it lasted until the load ended` : '';
  return [`gap: longest time without a successful write${open}`];
}

/** Returns the main table of a sweep, with one row per value of the sweep, in the order in which they ran. */
export function benchTable(result: BenchResult, marks: readonly Mark[] = []): Table {
  const results = rowsInRunOrder(result);
  const measured = columnsFor(results, marks);
  const isAboutQuorums = result.sweep.parameter === 'quorum' || result.sweep.parameter === 'followers';
  const { hasKnownRules } = traitsOf(result.cluster.store);
  // The delays of single writes are only known of kvctl's own nodes and of databases.
  const shown = hasKnownRules ? measured : measured.filter(({ heading }) => heading !== 'overhead');
  const isSameQuorum = new Set(results.map(({ quorum }) => quorum)).size === 1;
  const settings = [
    ...(isSameQuorum || result.sweep.parameter === 'quorum' ? [] : [QUORUM_COLUMN]),
    ...(result.sweep.parameter === 'from' ? [DELAY_COLUMN] : []),
  ];
  // A sweep with an answer has these in its table of quorums.
  const protection = isAboutQuorums && hasKnownRules && result.answer === undefined ? protectionColumns(result) : [];
  const columns = [sweptColumn(result), ...settings, ...shown.toSpliced(-1, 0, ...protection)];
  const facts = factsOf(result);
  const notes = [explainRowLocks(facts), explainFailures(facts)].filter((sentence) => sentence !== null);
  return tableOf(columns, results, [...notes, ...explainCaveats(facts), ...gapLegend(results, measured), ...thinLegend(results)]);
}

/** Returns the mean latency of every quorum on every database, one row per quorum; null unless the run compares databases. */
export function enginesTable(result: RunResult): Table | null {
  const all = comparedEngines(result).map(factsOf);
  if (all.length === 0) return null;
  const rows = all.flatMap((facts) => facts.rows);
  const quorums = [...new Set(rows.map(({ quorum }) => quorum))].sort((a, b) => a - b);
  const columns: readonly ColumnDefinition<number>[] = [
    { heading: 'quorum', isNumber: true, value: (quorum) => `${quorum}` },
    ...all.map(({ rows: own, result: { name } }): ColumnDefinition<number> => {
      const rowOf = (quorum: number) => own.find((row) => row.quorum === quorum);
      return {
        heading: name,
        unit: 'ms',
        isNumber: true,
        value: (quorum) => rowOf(quorum)?.avg_latency_ms ?? null,
        isUnreliable: (quorum) => rowOf(quorum)?.verdict === 'inconclusive',
      };
    }),
    {
      heading: 'delays alone',
      unit: 'ms',
      isNumber: true,
      rank: 1,
      value: (quorum) => rows.find((row) => row.quorum === quorum && row.model_ms !== null)?.model_ms ?? null,
    },
  ];
  const notes = all.flatMap((facts) => {
    const [locks, failures] = [explainRowLocks(facts), explainFailures(facts)];
    return [...(locks === null ? [] : [locks]), ...(failures === null ? [] : [`${facts.result.name}: ${failures}`])];
  });
  return tableOf(columns, quorums, [...caveatLegend(all, `${CAVEAT_MARK} `), ...notes]);
}

/** Explains the unreliable means of several sweeps, with each reason once and the rows that it concerns. */
export function caveatLegend(all: readonly Facts[], mark: string): string[] {
  const reasons = new Set(all.flatMap(({ rows }) => rows.flatMap((row) => row.reasons)));
  return [...reasons].map((reason) => {
    const concerned = all.flatMap(({ rows, name, result }) => {
      const own = rows.filter((row) => row.reasons.includes(reason));
      return own.length === 0 ? [] : [{ sweep: result.name, where: name(own) }];
    });
    const places = [...Map.groupBy(concerned, ({ where }) => where)].map(
      ([where, own]) => `${list(own.map(({ sweep }) => sweep))} at ${where}`,
    );
    return `${mark}${places.join('; ')}: ${reason}.`;
  });
}

/** Returns the rows of several sweeps in one table, in which each row has its whole name, like `one-down quorum=3`. */
export function rowsTable(sweeps: readonly BenchResult[], marks: readonly Mark[] = []): Table {
  const rows = sweeps.flatMap(({ results }) => results);
  const columns = columnsFor(rows, marks);
  const name: ColumnDefinition<QuorumResult> = { heading: 'row', value: ({ row }) => row };
  const notes = [...caveatLegend(sweeps.map(factsOf), ''), ...gapLegend(rows, columns), ...thinLegend(rows)];
  return tableOf([name, ...columns], rows, notes);
}

/** A table keeps it as long as one of its cells is marked. */
export const THIN_LEGEND = `${THIN_MARK} the maximum: p95 needs at least 20 values, p99 100, and p99.9 1,000`;

function thinLegend(rows: readonly QuorumResult[]): string[] {
  return rows.some((row) => row.thin.length > 0 && row.successes > 0) ? [THIN_LEGEND] : [];
}

/** Returns the latencies of the reads, one row per value of the sweep; null if there were no reads. */
export function readTable(result: BenchResult): Table | null {
  const rows = rowsInRunOrder(result).flatMap((row) => rowOfReads(row) ?? []) as SweptRow[];
  if (rows.length === 0) return null;
  const columns = columnsOf(METRICS.filter(({ isOfReads }) => isOfReads)).map((column) => ({
    ...column,
    heading: column.heading === 'ok' ? 'reads ok' : column.heading,
    rank: column.heading === 'p99.9' ? DETAIL_RANK + 1 : 0,
    ...(column.heading === 'failed' ? { isBrief: true } : {}),
  }));
  const notes = rows.some(({ thin }) => thin.length > 0) ? [THIN_LEGEND] : [];
  return tableOf<SweptRow>([sweptColumn(result), ...columns], rows, notes);
}
