/** Gives the rules of a database (databases/advice) what a run or a forecast has found: the topology and the latencies. */
import { advise, type Costs } from '../../databases/advice/advise.ts';
import { hasSameList } from '../../databases/advice/compare.ts';
import { awaitedCount, type Latency, measuredLevelOf } from '../../databases/advice/evaluate.ts';
import type { Advice, SettingLatency, Topology } from '../../databases/advice/topology.ts';
import { descriptorOf, type MeasuredDescriptor } from '../../databases/traits.ts';
import { delaysOf, recordedDelays } from '../../lib/delay-plan.ts';
import { expectedKth } from '../stats/order-statistic.ts';
import { isAsFastAs } from './recommendation.ts';
import type { BenchResult, DatabaseResult, QuorumTradeoffs } from './result-schema.ts';

/** The nodes whose latencies an answer has. */
export interface Placement {
  readonly nodes: readonly { readonly id: string; readonly zone?: string | undefined }[];
  readonly leader: string;
  /** As a result records them. */
  readonly delay: string;
  /** Present for an existing database. */
  readonly existing?: Advice | undefined;
}

const NOT_RECORDED: Topology = {
  source: 'observed',
  primary: { is_persistent: true },
  replicas: [],
  obstacle: 'an earlier version of kvctl made this run, and did not record which replicas can acknowledge a commit',
};

/** Returns the advice for this database, if its replicas were those of the answer. */
export function adviceOf(record: MeasuredDescriptor, answer: Pick<QuorumTradeoffs, 'quorums'>, placement: Placement): Advice {
  if (placement.existing !== undefined) return placement.existing;
  const { quorums } = answer;
  const costs: Costs = {
    quorums: quorums.filter(({ ms }) => ms != null).map(({ quorum }) => quorum),
    latency: latencyOf(quorums, placement),
    isAlike: (quorum, lower) => quorums.some((each) => each.quorum === quorum && isAsFastAs(each, lower)),
  };
  return advise(record, topologyOf(placement), costs);
}

export function topologyOf({ nodes, leader }: Placement): Topology {
  const placed = (zone: string | undefined): { readonly zone?: string } => (zone === undefined ? {} : { zone });
  return {
    source: 'given',
    primary: { ...placed(nodes.find(({ id }) => id === leader)?.zone), is_persistent: true },
    replicas: nodes.filter(({ id }) => id !== leader).map(({ id, zone }) => ({ id, name: id, ...placed(zone), condition: 'streaming' })),
  };
}

/** The rows wait for the fastest of all followers. Any other latency is the cost of a write itself plus the delays that it waits for. */
function latencyOf(rows: QuorumTradeoffs['quorums'], { nodes, leader, delay }: Placement): Latency {
  const followers = nodes.map(({ id }) => id).filter((id) => id !== leader);
  const waitFor = (quorum: number, ids: readonly string[]): number | null => {
    if (quorum === 0) return 0;
    const delays = delaysOf(recordedDelays(delay), ids);
    return delays.length < ids.length || quorum > delays.length ? null : expectedKth(delays, quorum);
  };
  return ({ quorum, replicas: ids }) => {
    const row = rows.find((each) => each.quorum === quorum);
    if (row !== undefined && (quorum === 0 || ids.length === followers.length)) return { ms: row.ms ?? null, is_estimated: false };
    const lowest = rows.find(({ ms }) => ms != null);
    const lowestWaitMs = lowest === undefined ? null : waitFor(lowest.quorum, followers);
    const waitMs = waitFor(quorum, ids);
    if (lowest?.ms == null || lowestWaitMs === null || waitMs === null) return { ms: null, is_estimated: true };
    return { ms: Math.max(0, lowest.ms - lowestWaitMs) + waitMs, is_estimated: true };
  };
}

/** Evaluates the settings of an existing database. */
export function existingAdvice(database: DatabaseResult, sweep: BenchResult): Advice | undefined {
  const record = descriptorOf(sweep.cluster.store);
  const quorums = sweep.results.filter(({ successes }) => successes > 0).map(({ quorum }) => quorum);
  const costs = { quorums: quorums.toSorted((a, b) => a - b), latency: existingLatency(database, sweep), isAlike: () => false };
  return record === null ? undefined : advise(record, database.topology ?? NOT_RECORDED, costs);
}

/** The latency of the present setting is that of real commits, or unknown. */
export function existingLatency(
  { topology, commit_levels: levels, estimates, replicas }: DatabaseResult,
  { results }: BenchResult,
): Latency {
  const present = topology?.present;
  const measured = (
    row: Pick<DatabaseResult['commit_levels'][number], 'avg_latency_ms' | 'unknown_because'> | undefined,
  ): ReturnType<Latency> => ({
    ms: row?.avg_latency_ms ?? null,
    is_estimated: false,
    ...(row?.avg_latency_ms == null ? { unknown_because: row?.unknown_because ?? 'no commit with this setting was completed' } : {}),
  });
  return (setting) => {
    const row = results.find(({ quorum }) => quorum === awaitedCount(setting));
    if (present === undefined) return measured(row);
    if (hasSameList(present, setting) || present.quorum + setting.quorum === 0) {
      const isLocal = awaitedCount(setting) === 0 && setting.level !== 'off';
      return measured(levels.find(({ level }) => level === measuredLevelOf(setting)) ?? (isLocal ? row : undefined));
    }
    const isRow = setting.quorum === 0 || (replicas.every(({ id }) => setting.replicas.includes(id)) && measuredLevelOf(setting) === 'on');
    const older = isRow
      ? measured(row)
      : { ms: null, unknown_because: 'an earlier version of kvctl made this run, and estimated it from medians' };
    const { ms, unknown_because, times_out }: SettingLatency = estimates?.find((each) => hasSameList(each, setting)) ?? older;
    return { ms, unknown_because, times_out, is_estimated: true };
  };
}
