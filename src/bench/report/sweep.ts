/**
 * The rows of a sweep, by the value that distinguishes them: the write quorum, or another parameter of the cluster or of the load. This
 * file has the names of these parameters, the order of the rows, and their positions on an axis.
 *
 * The values are unique: a second row with the value 5 is named `5 (2)`.
 */

import { count, list } from '../../lib/text.ts';
import { describeStore } from '../../store/api/store.ts';
import type { Load } from '../analysis/loads.ts';
import type { BenchResult, Parameter, QuorumResult } from '../analysis/result-schema.ts';
import { quorums } from './format.ts';
import type { TableColumn } from './table.ts';

export type SweptRow = QuorumResult & {
  /** Position on the axis: a number if all values of the sweep are numbers, else `value`. */
  readonly x: number | string;
};

interface ParameterWords {
  readonly noun: string;
  /** Unit behind the value; empty if it has none. */
  readonly unit: string;
  readonly axis: string;
  /** True if the value counts things, so that texts say `3 followers` instead of `followers 3`. */
  readonly isCount?: true;
}

/** How texts and axes name what was swept. */
export const PARAMETERS: Readonly<Record<Parameter, ParameterWords>> = {
  quorum: { noun: 'write quorum', unit: '', axis: 'write quorum k: followers that must hold a write before it is acknowledged' },
  delay: { noun: 'delay', unit: 'ms', axis: 'simulated delay of replication, ms' },
  loss: { noun: 'loss', unit: '', axis: 'probability that a replication message is lost' },
  followers: { noun: 'followers', unit: '', axis: 'followers', isCount: true },
  store: { noun: 'store', unit: '', axis: 'store of the nodes' },
  concurrency: { noun: 'concurrency', unit: '', axis: 'concurrency: requests in flight' },
  rate: { noun: 'rate', unit: '/s', axis: 'requests per second' },
  keys: { noun: 'keys', unit: '', axis: 'keys that are written', isCount: true },
  writes: { noun: 'writes', unit: '', axis: 'writes of the load', isCount: true },
  value_bytes: { noun: 'value size', unit: 'bytes', axis: 'bytes of each value' },
  read_share: { noun: 'read share', unit: '', axis: 'share of the requests that read' },
  failover: { noun: 'failover', unit: '', axis: 'how long the leader must be silent before another node takes over' },
  from: { noun: 'time', unit: '', axis: 'time since the load began' },
};

const NUMBER = /^[+-]?\d+(?:\.\d+)?(?:e[+-]?\d+)?$/i;

/** Returns the rows in the order in which they ran, which is that of the tables. */
export function rowsInRunOrder({ results }: BenchResult): readonly SweptRow[] {
  const values = unique(results.map(({ value }) => value));
  const isNumeric = values.every((value) => NUMBER.test(value));
  return results.map((row, i): SweptRow => {
    const value = values[i] as string;
    return { ...row, value, x: isNumeric ? Number(value) : value };
  });
}

export function firstRowOf({ sweep, rows: [first] }: Load): SweptRow {
  return rowsInRunOrder(sweep)[sweep.results.indexOf(first)] as SweptRow;
}

/** Returns the heading of the first column of a sweep's tables. */
export function sweptHeading(sweep: BenchResult): Pick<TableColumn, 'heading' | 'unit' | 'isNumber'> {
  const { parameter } = sweep.sweep;
  const { noun, unit } = PARAMETERS[parameter];
  return {
    heading: parameter === 'quorum' ? 'quorum' : noun,
    unit,
    isNumber: rowsInRunOrder(sweep).every(({ x }) => typeof x === 'number'),
  };
}

/** Returns the rows in the order of charts and sentences: ascending if all values are numbers, else as they ran. */
export function rowsInAxisOrder(result: BenchResult): readonly SweptRow[] {
  const rows = rowsInRunOrder(result);
  return rows.every((row) => typeof row.x === 'number') ? rows.toSorted((a, b) => Number(a.x) - Number(b.x)) : rows;
}

/** Names rows in a sentence, like `quorums 1 to 3 and 5`, `delay 0-10 and 0-100 ms` or `1 and 3 followers`. */
export function nameRows(parameter: Parameter, rows: readonly SweptRow[]): string {
  if (parameter === 'quorum' && rows.every((row) => typeof row.x === 'number')) return quorums(rows.map((row) => row.quorum));
  const values = rows.map((row) => row.value);
  return nameValues(parameter, values);
}

export function nameValues(parameter: Parameter, texts: readonly string[]): string {
  const { noun, unit, isCount } = PARAMETERS[parameter];
  const values = list(texts);
  if (isCount) return values === '1' ? `1 ${noun.replace(/s$/, '')}` : `${values} ${noun}`;
  const name = parameter === 'quorum' ? 'quorum' : noun;
  return unit === '' ? `${name} ${values}` : `${name} ${values} ${unit}`;
}

function unique(values: readonly string[]): string[] {
  const seen = new Map<string, number>();
  return values.map((value) => {
    const times = (seen.get(value) ?? 0) + 1;
    seen.set(value, times);
    return times === 1 ? value : `${value} (${times})`;
  });
}

/** Returns workload and cluster in one line, for the small print of charts. What was swept is left out, because the axis shows it. */
export function workloadText(sweep: BenchResult): string {
  return workloadParts(sweep).join(' · ');
}

export function workloadParts(sweep: BenchResult): string[] {
  const { workload, cluster, results } = sweep;
  const { parameter } = sweep.sweep;
  const quorums = [...new Set(results.map((row) => row.quorum))];
  // The segments of a split load can differ in their network.
  const isNetworkShared = !sweep.is_split;
  const parts = [
    parameter !== 'writes' && amountText(sweep),
    parameter !== 'read_share' && workload.read_share > 0 && `${Math.round(workload.read_share * 100)} % reads at ${readPlace(workload)}`,
    parameter !== 'rate' && parameter !== 'concurrency' && paceText(workload),
    quorums.length === 1 && `quorum ${quorums[0]}`,
    parameter !== 'followers' && count(cluster.followers, 'follower'),
    isNetworkShared && parameter !== 'delay' && `delay ${cluster.delay} ms`,
    isNetworkShared && parameter !== 'loss' && cluster.loss > 0 && `${cluster.loss * 100} % lost`,
    // A real database is named with its version.
    parameter !== 'store' && cluster.store !== 'lab' && (cluster.engine?.version ?? describeStore(cluster)),
  ];
  return parts.filter((part) => part !== false);
}

export function readPlace({ read_from: selector }: BenchResult['workload']): string {
  if (selector === 'all') return 'all nodes';
  return selector === 'leader' || selector === 'followers' ? `the ${selector}` : selector;
}

/** Returns a title like `Phases: 3 s per row, on 10 keys`, with only those parts of the workload that all rows share. */
export function titleWithWorkload(subject: string, sweeps: readonly BenchResult[]): string {
  const workload = sharedWorkload(sweeps);
  return workload === '' ? subject : `${subject}: ${workload}`;
}

export function sharedWorkload(sweeps: readonly BenchResult[]): string {
  const amountOf = (sweep: BenchResult): string => (sweeps.length === 1 ? amountText(sweep) : `${sizeText(sweep.workload)} per load`);
  const [first = [], ...others] = sweeps.map((sweep) => unsweptWorkload(sweep, amountOf(sweep)));
  return first.filter((part) => others.every((parts) => parts.includes(part))).join(', ');
}

function unsweptWorkload(sweep: BenchResult, amount: string): string[] {
  const { parameter } = sweep.sweep;
  const parts = [
    parameter !== 'writes' && amount,
    parameter !== 'rate' && parameter !== 'concurrency' && paceText(sweep.workload),
    parameter !== 'keys' && `on ${count(sweep.workload.keys, 'key')}`,
  ];
  return parts.filter((part) => part !== false);
}

/** Returns the size of each load, like `100 writes per quorum` or `30 s`. */
function amountText({ workload, is_split: isSplit, sweep: { parameter, values } }: BenchResult): string {
  if (values.length === 1 || isSplit) return sizeText(workload);
  return `${sizeText(workload)} per ${parameter === 'quorum' ? 'quorum' : 'row'}`;
}

function sizeText(workload: BenchResult['workload']): string {
  const whose = workload.executor === 'per-vu-iterations' ? ' per client' : '';
  const duration = workload.duration_ms === null ? 'stages' : `${workload.duration_ms / 1000} s`;
  const limit = workload.writes !== null && workload.duration_ms !== null ? ` or ${duration}` : '';
  return workload.writes === null ? duration : `${count(workload.writes, 'write')}${whose}${limit}`;
}

/** Returns how requests are sent, like `10 at a time` or `50 requests per second`. */
function paceText({ loop, rate, concurrency, executor }: BenchResult['workload']): string {
  const isRamping = executor.startsWith('ramping');
  if (loop === 'open') return isRamping ? 'at a changing rate' : `${rate ?? 0} requests per second`;
  return isRamping ? 'at a changing concurrency' : `${concurrency} at a time`;
}
