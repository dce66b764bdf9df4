/** Gives the rules of a database (databases/advice) what a run or a forecast has found: the topology and the latencies. */
import { advise, type Costs } from '../../databases/advice/advise.ts';
import type { Latency } from '../../databases/advice/evaluate.ts';
import type { Advice, Topology } from '../../databases/advice/topology.ts';
import type { MeasuredDescriptor } from '../../databases/traits.ts';
import { delaysOf, recordedDelays } from '../../lib/delay-plan.ts';
import type { Distribution } from '../../lib/distribution.ts';
import { expectedKth } from '../stats/order-statistic.ts';
import { isAlike } from './recommendation.ts';
import type { DatabaseResult, QuorumTradeoffs } from './result-schema.ts';

/** The nodes whose latencies an answer has. */
export interface Placement {
  readonly nodes: readonly { readonly id: string; readonly zone?: string | undefined }[];
  readonly leader: string;
  /** As a result records them. For an existing database, the medians of its replicas. */
  readonly delay: string;
  /** Present for an existing database. */
  readonly database?: Pick<DatabaseResult, 'replicas' | 'topology'>;
}

const NOT_RECORDED: Topology = {
  source: 'observed',
  primary: { is_persistent: true },
  replicas: [],
  obstacle: 'an earlier version of kvctl made this run, and did not record which replicas can acknowledge a commit',
};

/** Returns the advice for this database, if its replicas were those of the answer. */
export function adviceOf(record: MeasuredDescriptor, answer: Pick<QuorumTradeoffs, 'quorums'>, placement: Placement): Advice {
  const { quorums } = answer;
  const costs: Costs = {
    quorums: quorums.filter(({ ms }) => ms != null).map(({ quorum }) => quorum),
    latency: latencyOf(quorums, placement),
    isAlike: (quorum, lower) => quorums.some((each) => each.quorum === quorum && isAlike(each, lower)),
  };
  return advise(record, topologyOf(placement), costs);
}

export function topologyOf({ nodes, leader, database }: Placement): Topology {
  if (database !== undefined) return database.topology ?? NOT_RECORDED;
  const placed = (zone: string | undefined): { readonly zone?: string } => (zone === undefined ? {} : { zone });
  return {
    source: 'given',
    primary: { ...placed(nodes.find(({ id }) => id === leader)?.zone), is_persistent: true },
    replicas: nodes.filter(({ id }) => id !== leader).map(({ id, zone }) => ({ id, name: id, ...placed(zone), condition: 'streaming' })),
  };
}

/** What a commit of PostgreSQL waits for at the levels for which the rows do not stand. */
const STAGES: Readonly<Record<string, 'received_ms' | 'replayed_ms'>> = { remote_write: 'received_ms', remote_apply: 'replayed_ms' };

/** The rows wait for the fastest of all followers. Any other latency is the cost of a write itself plus the delays that it waits for. */
function latencyOf(rows: QuorumTradeoffs['quorums'], { nodes, leader, delay, database }: Placement): Latency {
  const followers = nodes.map(({ id }) => id).filter((id) => id !== leader);
  const waitFor = (quorum: number, ids: readonly string[], stage?: (typeof STAGES)[string]): number | null => {
    if (quorum === 0) return 0;
    const times = (database?.replicas ?? []).flatMap((replica) =>
      stage !== undefined && ids.includes(replica.id) ? (replica[stage] ?? []) : [],
    );
    const delays =
      stage === undefined ? delaysOf(recordedDelays(delay), ids) : times.map((value): Distribution => ({ kind: 'constant', value }));
    return delays.length < ids.length || quorum > delays.length ? null : expectedKth(delays, quorum);
  };
  return (quorum, ids, level = '') => {
    // Such a commit does not even wait for the disk of the primary, as those of all rows do.
    if (level === 'off') return { ms: null, is_estimated: true };
    const stage = Object.hasOwn(STAGES, level) ? STAGES[level] : undefined;
    const row = rows.find((each) => each.quorum === quorum);
    const isOfAll = stage === undefined && ids.length === followers.length && followers.every((id) => ids.includes(id));
    if (row !== undefined && (quorum === 0 || isOfAll)) return { ms: row.ms ?? null, is_estimated: false };
    const lowest = rows.find(({ ms }) => ms != null);
    const lowestWaitMs = lowest === undefined ? null : waitFor(lowest.quorum, followers);
    const waitMs = waitFor(quorum, ids, stage);
    if (lowest?.ms == null || lowestWaitMs === null || waitMs === null) return { ms: null, is_estimated: true };
    return { ms: Math.max(0, lowest.ms - lowestWaitMs) + waitMs, is_estimated: true };
  };
}
