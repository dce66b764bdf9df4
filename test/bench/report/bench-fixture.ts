// Benchmarks for tests of the report. A small simulation of clients, delays and acks produces samples and traces, and analysis/
// summarises them as it does for real runs. `override` changes single figures for cases that are hard to simulate.

import type { Conditions } from '../../../src/bench/analysis/conditions.ts';
import { addSweepTradeoffs } from '../../../src/bench/analysis/quorums/add-tradeoffs.ts';
import { counterfactual } from '../../../src/bench/analysis/quorums/counterfactual.ts';
import { clusterConditions, downCondition, workloadConditions } from '../../../src/bench/analysis/rows/row-conditions.ts';
import { overlappingQuorums } from '../../../src/bench/analysis/rows/row-reliability.ts';
import { summarizeRow } from '../../../src/bench/analysis/rows/summarize-row.ts';
import type {
  BenchCluster,
  BenchResult,
  LoadFacts,
  Parameter,
  ParityColumn,
  Row,
  RowValues,
  Workload,
} from '../../../src/bench/analysis/schemas/result-schema.ts';
import type { LatencyDistribution } from '../../../src/bench/report/input.ts';
import type { RowSample } from '../../../src/bench/run-folder/reader.ts';
import { quantileKth } from '../../../src/bench/stats/order-statistic.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { parityTotals } from '../../../src/cluster/model/replica-diff.ts';
import type { WriteTrace } from '../../../src/cluster/model/write-trace.ts';
import { formatDelayMap, parseDelays } from '../../../src/lib/delay-plan.ts';
import { type Distribution, quantileOf } from '../../../src/lib/distribution.ts';
import { Prng } from '../../../src/lib/prng.ts';
import { exactPercent } from '../../../src/lib/units.ts';
import type { StoreName } from '../../../src/store/api/store.ts';
import { latencyOf, measured, type Sample } from '../../../src/store/client/sample.ts';
import { parityRow } from '../../support/parity-row.ts';

export interface Lab {
  readonly quorums?: readonly number[];
  readonly delay?: string;
  readonly followers?: number;
  readonly writes?: number;
  readonly concurrency?: number;
  readonly keys?: number;
  readonly seed?: number;
  readonly loss?: number;
  readonly rate?: number | null;
  readonly readShare?: number;
  readonly store?: StoreName;
  /** True if the writes of a key wait for each other, provided that the store is PostgreSQL. */
  readonly hasRowLocks?: boolean;
  /** Mean time in ms that each write takes beyond its delay. */
  readonly overheadMs?: number;
  /** Number of requests that were never sent. */
  readonly dropped?: number;
  /** Number of followers that a row waits for; by default its quorum. */
  readonly waitsFor?: (quorum: number) => number;
  /** Time in ms after which a write fails if it has not reached its quorum. */
  readonly timeoutMs?: number;
  /** Share of the writes of a quorum that fail, 0 to 1. */
  readonly failShare?: (quorum: number) => number;
  /** Followers that are down, so that no write gets their ack. */
  readonly down?: readonly string[];
  /** How much longer a write takes on the disks of these followers, in ms. */
  readonly slowDisks?: Readonly<Record<string, number>>;
  readonly busy?: { readonly generator?: number; readonly leader?: number };
  readonly override?: (row: Row) => Partial<Row>;
}

/**
 * Returns a benchmark. By default it is that of the course's lab: a leader and 5 followers with delays of 0-1000 ms, and 100 writes to 10
 * keys, 10 of them in flight.
 */
export function makeBench(lab: Lab = {}): MadeBench {
  const { quorums = [1, 2, 3, 4, 5] } = lab;
  const values = quorums.map(String);
  return makeSweep({ ...lab, parameter: 'quorum', values, each: (value) => ({ ...lab, quorums: [Number(value)] }) });
}

export interface SweptLab extends Lab {
  readonly name?: string;
  readonly parameter: Parameter;
  readonly values: readonly string[];
  /** Returns the options of one row. They have one quorum, that of the row. */
  readonly each: (value: string) => Lab;
  /** Time when the first row begins, in ms. */
  readonly beganMs?: number;
}

export interface MadeBench {
  readonly result: BenchResult;
  /** The comparisons of the replicas after each row. */
  readonly parity: readonly ParityColumn[];
  readonly distributions: LatencyDistribution[];
  /** The samples as a run folder stores them. */
  readonly samples: readonly RowSample[];
  readonly trace: readonly (WriteTrace & { readonly row: string })[];
}

/** Runs the same load once per value of a parameter, with half a second between the rows. */
export function makeSweep(lab: SweptLab): MadeBench {
  const { name = 'bench', parameter, values, followers = 5, seed = 1 } = lab;
  const nodes = nodesOf(followers);
  const { loop } = workloadOf(lab);
  let beganMs = lab.beganMs ?? 0;
  const runs = values.map((value) => {
    const row = `${name === 'bench' ? '' : `${name} `}${parameter}=${value}`;
    const made = simulate(lab.each(value), row, beganMs);
    beganMs = made.row.ended_ms + 500;
    return made;
  });
  const isSplit = parameter === 'from';
  const results = runs.map(({ row: figures }, index): Row => {
    const loadName = isSplit ? name : figures.row;
    const value = values[index]!;
    const row = { ...figures, value, load: loadFacts(loadName), conditions: conditionsOf({ ...lab, ...lab.each(value) }, figures.quorum) };
    const changes = lab.override?.(row);
    return { ...row, load: loadFacts(loadName, changes?.leaders), ...changes };
  });
  const result: BenchResult = {
    schema_version: 1,
    name,
    step: name.replace(/ \w+=.*/, ''),
    is_split: isSplit,
    sweep: { parameter, values },
    leader_url: nodes[0]!.url,
    seed,
    workload: workloadOf(lab),
    cluster: clusterOf(lab),
    results,
    parity: nodes.slice(1).map(({ id, url }) => parityRow({ url, node: id })),
    overlaps: parameter === 'quorum' ? overlappingQuorums(results) : [],
    counterfactual: runs.map(({ row, trace }) => counterfactual(row.quorum, trace, followers, loop)),
    plot: 'charts/overview.png',
  };
  const samples = runs.flatMap(({ row, samples }) => samples.map((sample) => ({ ...sample, row: row.row })));
  return {
    result: addSweepTradeoffs(
      result,
      Map.groupBy(samples, ({ row }) => row),
    ),
    parity: runs.flatMap(({ parity }) => parity),
    distributions: runs.map(({ distribution }) => distribution),
    samples,
    trace: runs.flatMap(({ row, trace }) => trace.map((write) => ({ ...write, row: row.row }))),
  };
}

function workloadOf({ writes = 100, concurrency = 10, keys = 10, rate = null, readShare = 0 }: Lab): Workload {
  const executor = rate === null ? 'shared-iterations' : 'constant-arrival-rate';
  const loop = rate === null ? 'closed' : 'open';
  return {
    executor,
    writes,
    concurrency,
    keys,
    value_bytes: 16,
    read_share: readShare,
    read_from: 'leader',
    rate,
    duration_ms: null,
    warmup: 0,
    loop,
  };
}

function clusterOf({ followers = 5, store = 'sqlite', delay = '0-1000', loss = 0 }: Lab): BenchCluster {
  return { name: 'bench', followers, store, delay: delayText(delay, followers), loss, nodes: nodesOf(followers), leader: 'n1' };
}

function conditionsOf(lab: Lab, quorum: number): Conditions {
  const state = { down: downCondition(lab.down ?? []), loss: lab.loss ? exactPercent(lab.loss) : null };
  return {
    ...workloadConditions(workloadOf(lab)),
    ...clusterConditions(clusterOf(lab)),
    ...state,
    quorum: `${quorum}`,
    seed: `${lab.seed ?? 1}`,
  };
}

/** Changes the cluster of a sweep, and with it the conditions of its rows. */
export function withCluster(sweep: BenchResult, changes: Partial<BenchCluster>): BenchResult {
  const cluster = { ...sweep.cluster, ...changes };
  const changed = { store: undefined, ...clusterConditions(cluster) };
  return { ...sweep, cluster, results: sweep.results.map((row) => ({ ...row, conditions: { ...row.conditions, ...changed } })) };
}

/** A load with `leaders` had actions. */
export function loadFacts(name: string, leaders: readonly string[] = []): LoadFacts {
  return { name, has_actions: leaders.length > 0, has_new_leader: leaders.length > 1, ended_without_leader: false };
}

function nodesOf(followers: number) {
  return Array.from({ length: followers + 1 }, (_, i) => ({ id: `n${i + 1}`, url: `http://127.0.0.1:${8000 + i}` }));
}

function distributionsOf(delay: string, followers: readonly { id: string }[]): Distribution[] {
  const parsed = parseDelays(delay);
  if (!parsed.ok) throw new Error(parsed.message);
  return followers.map(({ id }) => parsed.value.perNode.get(id) ?? parsed.value.all!);
}

/** Returns the delays in the form in which a leader lists them. */
function delayText(delay: string, followers: number): string {
  const nodes = nodesOf(followers).slice(1);
  return formatDelayMap(new Map(distributionsOf(delay, nodes).map((each, i) => [nodes[i]!.id, each])));
}

interface Simulated {
  readonly row: RowValues;
  readonly samples: Sample[];
  readonly trace: WriteTrace[];
  readonly parity: readonly ParityColumn[];
  readonly distribution: LatencyDistribution;
}

/** Simulates clients in a closed loop; an open loop only differs in when writes start. Every follower acks when its delay is over. */
function simulate(lab: Lab, name: string, beganMs: number): Simulated {
  const { quorums: [quorum = 3] = [], delay = '0-1000', followers = 5, concurrency = 10, keys = 10, seed = 1, writes = 100 } = lab;
  const distributions = distributionsOf(delay, nodesOf(followers).slice(1));
  const streams = distributions.map((_, f) => new Prng(seed).fork(`n${f + 2}`));
  const noise = new Prng(seed).fork(`overhead ${quorum}`);
  const isBeyondModel = (lab.loss ?? 0) > 0 || lab.slowDisks !== undefined;
  const freeAt = new Array<number>(concurrency).fill(0);
  const locksRows = lab.store === 'postgres' && lab.hasRowLocks === true;
  const unlockedAt = new Map<string, number>();
  const samples: Sample[] = [];
  const trace: WriteTrace[] = [];
  for (let index = 0; index < writes; index++) {
    const client = freeAt.indexOf(Math.min(...freeAt));
    const startMs = lab.rate == null ? freeAt[client]! : (index * 1000) / lab.rate;
    const key = `key${index % keys}`;
    const base = { quorum, index, phase: 'load', key, intendedMs: startMs, startMs, storeMs: 0.4, quorumMs: null, acks: null } as const;
    if (noise.next() < (lab.readShare ?? 0)) {
      freeAt[client] = startMs + 0.8;
      samples.push({ ...base, op: 'get', endMs: startMs + 0.8, ok: true, status: 200, error: null, version: null, floorMs: null });
      continue;
    }
    const delays = distributions.map((distribution, f) => quantileOf(distribution, streams[f]!.next()));
    const ackAt = (ms: number, f: number) =>
      lab.down?.includes(`n${f + 2}`) ? Number.POSITIVE_INFINITY : ms + (lab.slowDisks?.[`n${f + 2}`] ?? 0);
    const ascending = delays.map(ackAt).sort((a, b) => a - b);
    const kth = (k: number) => (k === 0 ? 0 : ascending[k - 1]!);
    const overhead = (lab.overheadMs ?? 1.8) * (0.6 - 0.4 * Math.log(1 - noise.next()));
    const timeoutMs = lab.timeoutMs ?? 5000;
    const isFailed = noise.next() < (lab.failShare?.(quorum) ?? 0) || kth(quorum) > timeoutMs;
    const lockedMs = locksRows ? Math.max(startMs, unlockedAt.get(key) ?? 0) : startMs;
    const endMs = isFailed ? startMs + timeoutMs : lockedMs + (kth(lab.waitsFor?.(quorum) ?? quorum) + overhead);
    unlockedAt.set(key, endMs);
    const version = `1.${index + 1}`;
    freeAt[client] = endMs;
    samples.push({
      ...base,
      op: 'put',
      endMs,
      ok: !isFailed,
      status: isFailed ? 503 : 200,
      error: isFailed ? 'quorum_not_met' : null,
      version: isFailed ? null : version,
      floorMs: isFailed || isBeyondModel ? null : kth(quorum),
    });
    const acks = delays.map((delayMs, f) => {
      const ackedMs = ackAt(delayMs, f) + 0.7 * overhead;
      return [`n${f + 2}`, { delayMs, sentMs: delayMs, ackedMs: Number.isFinite(ackedMs) ? ackedMs : null }] as const;
    });
    trace.push({ version, admittedAtMs: startMs, need: quorum, storedMs: 0.3 * overhead, followers: Object.fromEntries(acks) });
  }
  const elapsedMs = Math.max(...samples.map((sample) => sample.endMs));
  const stateAt = (ms: number): ParityRow[] =>
    parityAt(ms, samples, trace, followers).map((each) =>
      lab.down?.includes(each.node) ? parityRow({ node: each.node, status: 'unreachable' }) : each,
    );
  const parity: ParityColumn[] = [
    { step: name, moment: 'last ack', at_ms: beganMs + elapsedMs, rows: stateAt(elapsedMs) },
    { step: name, moment: 'settled', at_ms: beganMs + elapsedMs + 1200, rows: stateAt(Number.MAX_VALUE) },
  ];
  const row = summarizeRow({
    row: name,
    readShare: lab.readShare ?? 0,
    quorum,
    delay: delayText(delay, followers),
    beganMs,
    samples,
    trace,
    hasOwnTrace: lab.store === undefined || lab.store === 'sqlite',
    distributions,
    followersUp: distributions.map((_, f) => `n${f + 2}`),
    isSteady: true,
    isBeyondModel,
    parityAtLastAck: parityTotals(stateAt(elapsedMs)),
    parityMethod: { source: 'trace', read_after_ms: null, waited_ms: 1200 },
    settleMs: 1200 - 180 * quorum,
    generatorBusy: lab.busy?.generator ?? 0.06,
    leaderBusy: lab.busy?.leader ?? 0.04,
    othersBusy: null,
    longestStallMs: 0,
    elapsedMs,
    offeredMs: lab.rate == null ? null : (writes * 1000) / lab.rate,
    dropped: lab.dropped ?? 0,
    locksRows,
  });
  const latencies = measured(samples, 'put')
    .filter((sample) => sample.ok)
    .map(latencyOf);
  const hasModel = (lab.loss ?? 0) === 0 && quorum > 0 && quorum <= distributions.length;
  const modelPercentile = hasModel ? (rank: number) => quantileKth(distributions, quorum, rank / 100) : null;
  return { row, samples, trace, parity, distribution: { row: name, latencies, modelPercentile } };
}

/** Returns how all followers compare with the leader at a moment, from the newest write of each key and the newest one that arrived. */
function parityAt(now: number, samples: readonly Sample[], trace: readonly WriteTrace[], followers: number): ParityRow[] {
  const puts = samples.filter((sample) => sample.op === 'put');
  return nodesOf(followers)
    .slice(1)
    .map(({ id, url }) => {
      const newest = new Map<string, number>();
      const held = new Map<string, number>();
      puts.forEach((put, i) => {
        newest.set(put.key, i);
        if (put.startMs + (trace[i]!.followers[id]?.ackedMs ?? Number.POSITIVE_INFINITY) <= now) held.set(put.key, i);
      });
      const missing = [...newest].filter(([key]) => !held.has(key)).length;
      const stale = [...newest].filter(([key, i]) => held.has(key) && held.get(key) !== i).length;
      return parityRow({ node: id, url, status: missing + stale > 0 ? 'lag' : 'match', missing, stale, compared_keys: newest.size });
    });
}
