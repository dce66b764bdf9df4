/** The tables beside the recommendation of a quorum: what each one costs and protects, and the equivalent settings of databases. */
import { majorityOf } from '../../lib/majority.ts';
import type { BenchResult, QuorumResult, QuorumTradeoffs } from '../measure/result-schema.ts';
import { isThinPercentile } from '../measure/row-reliability.ts';
import { hasSettingsTable } from './advice-tables.ts';
import { THIN_LEGEND } from './bench-tables.ts';
import { explainRowLocks } from './explain/engine.ts';
import { explainCaveats, explainFailures } from './explain/load.ts';
import { percent, signed } from './format.ts';
import { factsOf } from './sweep-analysis.ts';
import { CAVEAT_MARK, type ColumnDefinition, DETAIL_RANK, type Table, tableOf } from './table.ts';
import { type Tolerance, toleranceColumns } from './tolerance-columns.ts';

type AnsweredQuorum = QuorumTradeoffs['quorums'][number];

interface AnsweredRow extends AnsweredQuorum {
  /** The measured row; an estimate has none. */
  readonly row: QuorumResult | undefined;
  /** True if the mean of this quorum or of the one before is not reliable. */
  readonly isStepUnreliable: boolean;
}

/** Latencies have their unit in a second line, so that the table fits 80 columns. */
const IN_MS = { unit: 'ms', wrapAt: 4, isNumber: true } as const;

const QUORUM: ColumnDefinition<AnsweredRow> = { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` };
const FAILED: ColumnDefinition<AnsweredRow> = {
  heading: 'failed',
  isNumber: true,
  isBrief: true,
  value: ({ row }) => `${row?.fails ?? 0}`,
};
const MEAN: ColumnDefinition<AnsweredRow> = {
  heading: 'mean',
  ...IN_MS,
  isBrief: true,
  value: ({ ms = null }) => ms,
  isUnreliable: ({ is_doubted: isUnreliable }) => isUnreliable === true,
};
const PERCENTILES = [percentileColumn(95, 1, ({ p95_latency_ms: ms }) => ms), percentileColumn(99, 4, ({ p99_latency_ms: ms }) => ms)];
const STEP: ColumnDefinition<AnsweredRow> = {
  heading: 'step',
  ...IN_MS,
  value: ({ more }) => (more === null ? null : signed(more.ms)),
  isUnreliable: ({ isStepUnreliable }) => isStepUnreliable,
};
const STEP_INTERVAL: ColumnDefinition<AnsweredRow> = { heading: '95 % interval', unit: 'ms', isNumber: true, rank: 4, value: intervalText };
const DETAILS: readonly ColumnDefinition<AnsweredRow>[] = [
  { heading: 'lost unsafely', wrapAt: 8, isNumber: true, rank: DETAIL_RANK, value: ({ lost_alone: lost }) => percent(lost) },
  {
    heading: 'failover needs',
    wrapAt: 8,
    isNumber: true,
    rank: DETAIL_RANK,
    value: ({ takeover_needs: needs }) => `${needs ?? 'not safe'}`,
  },
];

function percentileColumn(percentile: number, rank: number, of: (row: QuorumResult) => number | null): ColumnDefinition<AnsweredRow> {
  return {
    heading: `p${percentile}`,
    ...IN_MS,
    rank,
    value: ({ row }) => (row === undefined ? null : of(row)),
    isThin: ({ row }) => row !== undefined && isThinPercentile(percentile, row.successes),
  };
}

/** Returns the 95 % interval of the step: `39 to 72`. */
function intervalText({ more }: AnsweredQuorum): string | null {
  if (more?.ci95_ms == null) return null;
  const [low, high] = more.ci95_ms;
  const end = (value: number) => (low < 0 ? signed(value) : signed(value).replace('+', ''));
  return `${end(low)} to ${end(high)}`;
}

function toleranceOf({ quorum, ms, may_be_away: mayBeDown, survives }: AnsweredRow): Tolerance {
  const isAcknowledged = ms != null;
  return { copies: isAcknowledged ? quorum + 1 : null, mayBeDown, safeFailoverAfter: isAcknowledged ? (survives ?? null) : null };
}

/** What happens to a write without its quorum, where it does not fail. */
const WITHOUT = {
  waits: 'With more followers down, commits hang.',
  'waits for a time': 'With more followers down, commits hang until a timeout lets them succeed unprotected.',
  'is kept': 'With more followers down, WAIT returns less than the quorum, and the write is kept on fewer nodes.',
} as const;

/**
 * Returns one row per quorum.
 * @param sweep the measured rows; null for an estimate
 * @param hasDetails true for the intervals, and for the columns about promotions
 */
export function tradeoffTable(answer: QuorumTradeoffs, sweep: BenchResult | null, hasDetails: boolean): Table {
  const { quorums } = answer;
  if (sweep !== null && hasSettingsTable(answer)) return measuredTable(answer, sweep);
  const rows = quorums.map(
    (each, index): AnsweredRow => ({
      ...each,
      row: sweep?.results.find(({ quorum }) => quorum === each.quorum),
      isStepUnreliable: each.is_doubted === true || quorums[index - 1]?.is_doubted === true,
    }),
  );
  const hasIntervals = hasDetails && quorums.some(({ more }) => more?.ci95_ms != null);
  const columns = [
    QUORUM,
    ...(rows.some(({ row }) => (row?.fails ?? 0) > 0) ? [FAILED] : []),
    MEAN,
    ...(sweep === null ? [] : PERCENTILES),
    STEP,
    ...(hasIntervals ? [STEP_INTERVAL] : []),
    ...toleranceColumns(toleranceOf),
    ...(hasDetails ? DETAILS : []),
  ];
  const isByLoads = hasIntervals && quorums.some(({ more }) => more?.basis === 'loads');
  const table = tableOf(columns, rows, [
    ...legend(answer, sweep),
    ...(isByLoads ? ['The interval of a step does not cover what changed between two loads.'] : []),
    ...(sweep === null ? [] : remarks(sweep)),
  ]);
  return { ...table, chosenRow: quorums.findIndex(({ quorum }) => quorum === answer.recommended) };
}

/** Returns only what was measured, for a database whose settings have their own table. */
function measuredTable({ quorums }: QuorumTradeoffs, sweep: BenchResult): Table {
  const rows = quorums.map((each): AnsweredRow => {
    const row = sweep.results.find(({ quorum }) => quorum === each.quorum);
    return { ...each, ms: row?.avg_latency_ms ?? null, row, isStepUnreliable: false };
  });
  const columns = [QUORUM, ...(rows.some(({ row }) => (row?.fails ?? 0) > 0) ? [FAILED] : []), MEAN, ...PERCENTILES];
  return tableOf(columns, rows, [
    'Here quorum k waits for the k fastest of all connected replicas, not counting the primary.',
    ...remarks(sweep),
  ]);
}

function legend(
  { followers, elects_by_majority: isElected = true, without_quorum: without }: QuorumTradeoffs,
  sweep: BenchResult | null,
): string[] {
  const failover = isElected ? ` A failover needs ${majorityOf(followers + 1)} of ${followers + 1} nodes.` : '';
  const hasUnreachable = sweep?.results.some(({ parity_at_last_ack: { unreachable } }) => unreachable > 0) ?? false;
  return [
    `The quorum counts followers, not the leader.${failover}`,
    ...(without === undefined ? [] : [WITHOUT[without]]),
    ...(hasUnreachable ? ['Followers that are unreachable already count as down, and as failures.'] : []),
  ];
}

function remarks(sweep: BenchResult): string[] {
  const facts = factsOf(sweep);
  return [
    ...[explainRowLocks(facts), explainFailures(facts)].filter((text) => text !== null),
    ...explainCaveats(facts).map((text) => `${CAVEAT_MARK} ${text}`),
    ...(sweep.results.some(({ successes }) => isThinPercentile(99, successes)) ? [THIN_LEGEND] : []),
  ];
}

/** `hasUntested` adds MongoDB, whose rule no test has checked. */
export function settingsTable({ quorums }: QuorumTradeoffs, hasUntested: boolean): Table {
  const columns: readonly ColumnDefinition<AnsweredQuorum>[] = [
    { heading: 'quorum', isNumber: true, value: ({ quorum }) => `${quorum}` },
    { heading: 'postgresql.conf', value: ({ settings }) => settings.postgresql },
    { heading: 'Redis, after the write', rank: 1, value: ({ settings }) => settings.redis },
  ];
  const mongo: ColumnDefinition<AnsweredQuorum> = { heading: 'MongoDB, write concern', rank: 1, value: ({ settings }) => settings.mongodb };
  const note = 'PostgreSQL and Redis count only followers.';
  if (!hasUntested) return tableOf(columns, quorums, [note]);
  return tableOf([...columns, mongo], quorums, [
    `${note} MongoDB also counts the leader; its column is from its documentation, and not tested.`,
  ]);
}
