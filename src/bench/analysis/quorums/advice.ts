/**
 * Advises which setting a database should have, such as `synchronous_standby_names`. The rules of each database are in databases/advice.
 * This file gives them their input from a run or a forecast: the topology, and a function that returns the latency of a setting.
 */

import { delaysOf, recordedDelays } from '../../../lib/delay-plan.ts';
import { advise, type Costs } from '../../../traits/advice/advise.ts';
import { hasSameList } from '../../../traits/advice/compare.ts';
import { awaitedCount, type Latency, measuredLevelOf } from '../../../traits/advice/evaluate.ts';
import type { Advice, SettingLatency, Topology } from '../../../traits/advice/topology.ts';
import { descriptorOf, type MeasuredDescriptor } from '../../../traits/traits.ts';
import { expectedKth } from '../../stats/order-statistic.ts';
import type { BenchResult, ObservedServer, QuorumTradeoffs } from '../schemas/result-schema.ts';
import { isAsFastAs } from './recommendation.ts';

/** The nodes that were measured, with their zones and delays. */
export interface Placement {
  readonly nodes: readonly { readonly id: string; readonly zone?: string | undefined }[];
  readonly leader: string;
  /** As a result records them. */
  readonly delay: string;
  /** Present for an existing database. */
  readonly existing?: Advice | undefined;
}

const NOT_ESTIMATED: SettingLatency = { ms: null, unknown_because: 'this setting was not estimated' };

/** Returns the advice for a database of this kind that had the measured nodes as its replicas. `answer` has the latency of each quorum. */
export function adviceOf(descriptor: MeasuredDescriptor, answer: Pick<QuorumTradeoffs, 'quorums'>, placement: Placement): Advice {
  if (placement.existing !== undefined) return placement.existing;
  const { quorums } = answer;
  const costs: Costs = {
    quorums: quorums.filter(({ ms }) => ms != null).map(({ quorum }) => quorum),
    latency: simulatedLatency(quorums, placement),
    isAlike: (quorum, lower) => quorums.some((each) => each.quorum === quorum && isAsFastAs(each, lower)),
  };
  return advise(descriptor, topologyOf(placement), costs);
}

export function topologyOf({ nodes, leader }: Placement): Topology {
  const zoneField = (zone: string | undefined): { readonly zone?: string } => (zone === undefined ? {} : { zone });
  return {
    source: 'given',
    primary: { ...zoneField(nodes.find(({ id }) => id === leader)?.zone), is_persistent: true },
    replicas: nodes.filter(({ id }) => id !== leader).map(({ id, zone }) => ({ id, name: id, ...zoneField(zone), condition: 'streaming' })),
  };
}

/**
 * Returns a function that gives the latency of a setting on a cluster of kvctl.
 *
 * The row of quorum k has measured a wait for the fastest k of all followers, so a setting that names all followers has that latency.
 * A setting that names only some of them is estimated, as the overhead of the lowest quorum plus the expected wait for those replicas.
 * For example, the lowest quorum took 52 ms, of which 50 ms are delays. If the expected wait is 200 ms, the estimate is 202 ms.
 */
function simulatedLatency(rows: QuorumTradeoffs['quorums'], { nodes, leader, delay }: Placement): Latency {
  const followers = nodes.map(({ id }) => id).filter((id) => id !== leader);
  const expectedWaitMs = (quorum: number, ids: readonly string[]): number | null => {
    if (quorum === 0) return 0;
    const delays = delaysOf(recordedDelays(delay), ids);
    return delays.length < ids.length || quorum > delays.length ? null : expectedKth(delays, quorum);
  };
  return ({ quorum, replicas: ids }) => {
    const row = rows.find((each) => each.quorum === quorum);
    if (row !== undefined && (quorum === 0 || ids.length === followers.length)) return { ms: row.ms ?? null, is_estimated: false };
    const lowest = rows.find(({ ms }) => ms != null);
    const lowestWaitMs = lowest === undefined ? null : expectedWaitMs(lowest.quorum, followers);
    const waitMs = expectedWaitMs(quorum, ids);
    if (lowest?.ms == null || lowestWaitMs === null || waitMs === null) return { ms: null, is_estimated: true };
    const overheadMs = Math.max(0, lowest.ms - lowestWaitMs);
    return { ms: overheadMs + waitMs, is_estimated: true };
  };
}

/** Evaluates the settings of an existing database. */
export function existingAdvice(database: ObservedServer, sweep: BenchResult): Advice | undefined {
  const descriptor = descriptorOf(sweep.cluster.store);
  const quorums = sweep.results.filter(({ successes }) => successes > 0).map(({ quorum }) => quorum);
  // `isAlike` lets the advice choose a higher quorum that is certainly as fast as a lower one. That is never claimed for this database.
  const costs = { quorums: quorums.toSorted((a, b) => a - b), latency: existingLatency(database, sweep), isAlike: () => false };
  return descriptor === null || database.topology === undefined ? undefined : advise(descriptor, database.topology, costs);
}

/**
 * Returns the latency of a setting on an existing database. If the setting names the replicas that the server waits for at present, that
 * is the latency of real commits, or unknown. Any other setting has an estimate.
 */
export function existingLatency(database: ObservedServer, { results }: BenchResult): Latency {
  const { topology, commit_levels: levels, estimates } = database;
  // `present` is the setting that the server has now. `levels` are real commits at each level of `synchronous_commit`.
  const present = topology?.present;
  return (setting) => {
    // A commit waits for the quorum of its setting, or for no replica at the levels `off` and `local`.
    const awaitedReplicas = awaitedCount(setting);
    const row = results.find(({ quorum }) => quorum === awaitedReplicas);
    // Without a setting of the server, each write asks for its own quorum, so all rows are real commits.
    if (present === undefined) return measuredLatency(row);
    // At quorum 0 a commit waits for no replica, so the lists of replicas do not matter.
    const matchesServer = hasSameList(present, setting) || (present.quorum === 0 && setting.quorum === 0);
    if (matchesServer) {
      const commits = levels.find(({ level }) => level === measuredLevelOf(setting));
      // If this level was not measured, the row of quorum 0 stands in for a commit that waits only for the primary's flush. A commit at
      // the level `off` does not even wait for that.
      const waitsOnlyForPrimary = awaitedReplicas === 0 && setting.level !== 'off';
      return measuredLatency(commits ?? (waitsOnlyForPrimary ? row : undefined));
    }
    const { ms, unknown_because, times_out }: SettingLatency = estimates?.find((each) => hasSameList(each, setting)) ?? NOT_ESTIMATED;
    return { ms, unknown_because, times_out, is_estimated: true };
  };
}

function measuredLatency(row?: Pick<ObservedServer['commit_levels'][number], 'avg_latency_ms' | 'unknown_because'>): ReturnType<Latency> {
  if (row?.avg_latency_ms != null) return { ms: row.avg_latency_ms, is_estimated: false };
  return { ms: null, is_estimated: false, unknown_because: row?.unknown_because ?? 'no commit with this setting was completed' };
}
