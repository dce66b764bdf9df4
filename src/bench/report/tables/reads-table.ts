/** The reads of all loads of a run: a line for each row and node. */

import type { PeakLag } from '../../analysis/followers/lag.ts';
import { marksOf } from '../../analysis/metrics/marks.ts';
import { doubtsOf, type Measurement, NO_REQUESTS, readCounts } from '../../analysis/metrics/measurement.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { isThinPercentile, LATENCY_PERCENTILES } from '../../analysis/rows/row-reliability.ts';
import type { BenchResult, ReadResult, Row, RunResult } from '../../analysis/schemas/result-schema.ts';
import { AT_LEADER } from '../../analysis/schemas/sweep-schema.ts';
import { latencyCell } from '../format.ts';
import { metricColumn } from '../metric-text.ts';
import { sweptColumn } from '../sweep.ts';
import { readNotes } from './read-notes.ts';
import { type ColumnDefinition, type TitledTable, tableOf } from './table.ts';

interface NodeReads extends ReadResult {
  readonly row: Row;
  readonly node: string;
  /** Undefined for the leader. */
  readonly lag: PeakLag | undefined;
}

type ReadsColumn = ColumnDefinition<NodeReads>;

const STALE_NOTE = 'A read is stale if a newer write of its key was acknowledged before it was sent.';
const MACHINE_NOTE = 'All nodes share one machine, so reads per second do not show how reads scale.';

const COLUMNS: readonly ReadsColumn[] = [
  { heading: 'node', isBrief: true, value: ({ node }) => node },
  { heading: 'reads', isNumber: true, value: ({ requests }) => `${requests}` },
  { ...metricColumn(rowMetric('reads_failed'), measurementOf), heading: 'failed', isBrief: true },
  {
    heading: 'mean',
    isNumber: true,
    isBrief: true,
    value: (entry) => latencyCell(entry.avg_latency_ms),
    isUnreliable: isLatencyUnreliable,
  },
  { ...percentileColumn('median_latency_ms'), heading: 'median', priority: 'lowest' },
  { ...percentileColumn('p95_latency_ms'), priority: 'medium' },
  { ...percentileColumn('p99_latency_ms'), priority: 'lowest' },
  { ...percentileColumn('p999_latency_ms'), priority: 'lowest' },
];
/** These are left out if they have no value. */
const STALE: ReadsColumn = { ...metricColumn(rowMetric('reads_stale_share'), measurementOf), heading: 'stale', isBrief: true };
const LAG: ReadsColumn = { ...metricColumn(rowMetric('lag_max'), measurementOf), priority: 'high' };

/** Returns null if there were no reads. */
export function readsTable(result: RunResult): TitledTable | null {
  const { sweeps } = result;
  const entries = sweeps.flatMap(({ results }) => results.flatMap(readsByNode));
  if (entries.length === 0) return null;
  const measured = [STALE, LAG].filter(({ value }) => entries.some((entry) => value(entry) !== null));
  const notes: string[] = [];
  if (measured.includes(STALE)) notes.push(STALE_NOTE);
  notes.push(...readNotes(result));
  if (sweeps.some(spreadsReadsOnOneMachine)) notes.push(MACHINE_NOTE);
  return {
    title: 'Reads by node, with their latency in ms',
    table: tableOf([labelColumn(sweeps), ...COLUMNS, ...measured], entries, notes),
  };
}

function measurementOf(entry: NodeReads): Measurement {
  return { ...NO_REQUESTS, ...readCounts(entry), lag: entry.lag, doubts: doubtsOf(entry.row) };
}

function isLatencyUnreliable(entry: NodeReads): boolean {
  return marksOf(rowMetric('reads_mean'), measurementOf(entry)).isUnreliable === true;
}

function readsByNode(row: Row): NodeReads[] {
  if (row.reads === null) return [];
  const byNode = row.reads_by_node ?? [{ ...row.reads, node: AT_LEADER }];
  return byNode.map((reads) => ({ ...reads, row, lag: row.lag?.find(({ node }) => node === reads.node) }));
}

function labelColumn(sweeps: readonly BenchResult[]): ReadsColumn {
  const [first] = sweeps;
  if (first === undefined || sweeps.length > 1) return { heading: 'load', value: ({ row }) => row.row };
  return sweptColumn(first, ({ row }) => row);
}

function percentileColumn(field: keyof typeof LATENCY_PERCENTILES): ReadsColumn {
  const rank = LATENCY_PERCENTILES[field];
  const isThin = ({ successes }: NodeReads): boolean => isThinPercentile(rank, successes);
  return { heading: `p${rank}`, isNumber: true, isThin, isUnreliable: isLatencyUnreliable, value: (entry) => latencyCell(entry[field]) };
}

function spreadsReadsOnOneMachine({ results, cluster }: BenchResult): boolean {
  const hosts = new Set(cluster.nodes.map(({ url }) => URL.parse(url)?.hostname));
  return results.some(({ conditions }) => conditions.read_from !== AT_LEADER) && hosts.size === 1;
}
