/**
 * Makes the plans of the commands `bench`, `bench --durability` and `chaos` from their options, and describes those of `bench` to people.
 * Plans of scenario files are made in scenario/plan-scenario.ts.
 *
 * `expectedKth(delays, k)` is the mean time until the k-th fastest follower has a write.
 */

import { FAULT_KINDS, type FaultKind } from '../../cluster/model/action.ts';
import { failoverWarning } from '../../cluster/model/failover-warning.ts';
import {
  type ClusterSpec,
  type ClusterSpecInput,
  nodeIds,
  parseStore,
  parseTemporarySpec,
  specDelays,
  specFailoverMs,
} from '../../cluster/spec/spec.ts';
import { type DelayPlan, delaysOf, formatDelays } from '../../lib/delay-plan.ts';
import { Prng } from '../../lib/prng.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { count, listItems, plainTyped } from '../../lib/text.ts';
import { formatMs, percent } from '../../lib/units.ts';
import { describeStore, isEngine, type StoreName } from '../../store/api/store.ts';
import { quorumLimit, traitsOf } from '../../traits/traits.ts';
import { expectedLoss, PROMOTION_MODES } from '../analysis/durability.ts';
import { expectedKth } from '../stats/order-statistic.ts';
import type { ClientLoad } from '../testbeds/cluster/chaos-clients.ts';
import { maxNodesDown, planSchedule } from './chaos-schedule.ts';
import { checkLoad, checkReadQuorum, describeLoad, type LoadOptions } from './load.ts';
import {
  type ChaosStep,
  type ClusterChoice,
  type ClusterExperiment,
  type DurabilityStep,
  describeCluster,
  describeThresholds,
  formatEstimate,
  type PlannedTrial,
  rowsOf,
} from './plan.ts';
import { Planner } from './planner.ts';
import { describeWarmUp } from './warm-up.ts';

export interface PlanOptions {
  readonly cluster: ClusterChoice;
  /** Stores that are measured one after the other, each on a cluster of its own; `cluster` has the first. By default only that one. */
  readonly stores?: readonly StoreName[];
  /** Write quorums in the order in which they are measured; null means 1 to N, or 0 for a cluster without followers. */
  readonly quorums: readonly number[] | null;
  /** Delays that are set on a running cluster for the run; null leaves its delays as they are. */
  readonly delay: DelayPlan | null;
  readonly seed: number;
  readonly load: LoadOptions;
}

/**
 * Returns the plan of `bench`: one table with a row for each write quorum, and with several stores one
 * such table for each of them. All rows get the same requests and draw the same delays, so that they
 * differ only in the quorum. Fails with a message that names the wrong option.
 */
export function planExperiment({ cluster, load, seed, delay, stores = [], ...options }: PlanOptions): Result<ClusterExperiment> {
  const checked = checkLoad(load, (field) => `--${field.replace('_', '-')}`);
  if (!checked.ok) return checked;
  const planner = new Planner(cluster, delay);
  const delayCheck = delay === null ? ok(null) : planner.checkDelays(delay);
  if (!delayCheck.ok) return fail(`--delay: ${delayCheck.message}`);
  const readCheck = checkReads(planner, load);
  if (!readCheck.ok) return readCheck;
  const followers = planner.followers.length;
  const quorums = options.quorums ?? planner.defaultQuorums;
  const possible = planner.checkQuorum(Math.max(...quorums));
  if (!possible.ok) return fail(`--quorums: ${possible.message}`);
  // `null` stands for the store of `cluster`, if no stores are compared.
  const measuredStores = stores.length === 0 ? [null] : stores;
  for (const [index, store] of measuredStores.entries()) {
    const name = store === null ? 'bench' : traitsOf(store).title;
    // The colon keeps a label like `kvctl: quorum 1` from looking like a command.
    const prefix = store === null ? '' : `${name}: `;
    // In a comparison, each database is measured up to its own highest quorum.
    const maxQuorum = store === null ? followers : quorumLimit(store, followers).most;
    const withinLimit = quorums.filter((quorum) => quorum <= maxQuorum);
    // If none is within the limit, all are kept, so that the planner reports the error.
    const supported = withinLimit.length > 0 ? withinLimit : quorums;
    // The run begins with a cluster of the first store. Each later store replaces the cluster.
    if (store !== null && index > 0) {
      const rebuilt = planner.rebuild({
        step: `${prefix}cluster`,
        title: `a cluster of ${name}`,
        followers,
        store,
        quorum: Math.min(planner.quorum, maxQuorum),
      });
      if (!rebuilt.ok) return rebuilt;
    }
    const rows = supported.map((value) => ({
      step: `${prefix}quorum=${value}`,
      value: `${value}`,
      label: `${prefix}quorum ${value}`,
      load,
    }));
    const added = planner.sweep({ name, parameter: 'quorum', rows });
    if (!added.ok) return added;
  }
  // A run with several tables is reported like a scenario.
  const comparison = {
    kind: 'run',
    name: 'engines',
    comparesEngines: true,
    why: 'What the same quorums cost on different databases.',
  } as const;
  return ok({
    ...planner.finish(seed),
    ...(stores.length === 0 ? BENCH_IDENTITY : comparison),
    expectations: [],
    accepted: ACCEPT_NOTHING,
  });
}

/**
 * Returns the plan of `bench --engine etcd`: one table with a row for each number of followers, because the quorum of etcd
 * follows from that number. `spec` describes the first cluster. Fails with a message that names the wrong option.
 */
export function planSizes(spec: ClusterSpec, sizes: readonly number[], load: LoadOptions): Result<ClusterExperiment> {
  const checked = checkLoad(load, (field) => `--${field.replace('_', '-')}`);
  if (!checked.ok) return checked;
  const planner = new Planner({ kind: 'temporary', spec }, null);
  const rows = sizes.map((value) => ({ step: `followers=${value}`, value: `${value}`, label: `${value} followers`, load }));
  const prepare = ({ value, label }: (typeof rows)[number]) => {
    const size = Number(value);
    // The run begins with the cluster of `spec`. Each other size replaces the cluster.
    if (size === spec.followers) return checkReads(planner, load);
    const rebuilt = planner.rebuild({
      step: `cluster of ${size + 1}`,
      title: `a cluster of ${label}`,
      followers: size,
      store: spec.store,
      // A store has `onlyQuorum` if its quorum follows from the number of followers.
      quorum: traitsOf(spec.store).onlyQuorum?.(size) ?? spec.quorum,
    });
    return rebuilt.ok ? checkReads(planner, load) : rebuilt;
  };
  const added = planner.sweep({ name: 'bench', parameter: 'followers', rows, prepare });
  if (!added.ok) return added;
  return ok({ ...planner.finish(spec.seed), ...BENCH_IDENTITY, expectations: [], accepted: ACCEPT_NOTHING });
}

/**
 * Checks `--read-from` and `--read-quorum`. A success has an empty list, because `prepare` must return the actions during a load, and `bench` has
 * none.
 */
function checkReads(planner: Planner, { readFrom, readQuorum }: LoadOptions): Result<[]> {
  const nodes = planner.checkReadNodes(readFrom);
  if (!nodes.ok) return fail(`--read-from: ${nodes.message}`);
  const checked = checkReadQuorum(readQuorum, nodes.value, '--read-from');
  return checked.ok ? ok([]) : fail(`--read-quorum: ${checked.message}`);
}

const BENCH_IDENTITY = { kind: 'bench', name: 'bench', why: '' } as const;
/** The verdict of the run tolerates neither failed requests nor unreliable rows. */
const ACCEPT_NOTHING = { failures: false, inconclusive: false } as const;

/**
 * Reads a list of quorums like `1-5`, `1,3,5` or `0,2-4`, and returns them in the order in which they are written. Fails if one occurs
 * twice.
 */
export function parseQuorums(text: string): Result<number[]> {
  const expected = `expected quorums like 1-5 or 1,3,5, got ${JSON.stringify(text)}`;
  const quorums: number[] = [];
  for (const part of listItems(plainTyped(text))) {
    const range = /^\s*(\d{1,2})\s*(?:-\s*(\d{1,2})\s*)?$/.exec(part);
    if (range === null) return fail(expected);
    const first = Number(range[1]);
    const last = Number(range[2] ?? range[1]);
    if (last < first) return fail(expected);
    for (let quorum = first; quorum <= last; quorum++) quorums.push(quorum);
  }
  return new Set(quorums).size === quorums.length ? ok(quorums) : fail(`expected each quorum once, got ${JSON.stringify(text)}`);
}

/** Returns the lines in which `bench` describes its plan, and how long it takes if it is carried out `runs` times. */
export function describePlan(plan: ClusterExperiment, runs = 1): string[] {
  const [first] = rowsOf(plan);
  return [
    `cluster   ${describeCluster(plan)}`,
    describeWarmUp(plan, runs),
    ...(first === undefined ? [] : [`load      per quorum ${describeLoad(first.load)}`]),
    ...(plan.expectations.length === 0 ? [] : [`expects   ${describeThresholds(plan)}`]),
    describeExpectedTime(plan, runs),
  ];
}

export function describeExpectedTime({ expectedMs }: ClusterExperiment, runs: number): string {
  return `expected  about ${formatEstimate(runs * expectedMs)}${runs === 1 ? '' : ` for ${runs} runs, each with other delays`}`;
}

interface DurabilityOptions {
  /** The cluster to start. Its delays apply to the write of each trial only. */
  readonly spec: ClusterSpec;
  /** Write quorums in the order in which they are measured; null means 1 to N. */
  readonly quorums: readonly number[] | null;
  /** Number of trials for each quorum and each of the two ways of promoting a follower. */
  readonly trials: number;
}

/** Without its leader, a smaller cluster has no majority that could promote a follower. */
const MIN_FOLLOWERS = 2;

/**
 * Returns the plan of `bench --durability`. Fails with a message that names the wrong option.
 *
 * Trial i of a quorum has the same delays and promotes the same follower in both ways, so that the two can be compared. Otherwise all
 * trials are independent, because their results are compared with a theory that assumes so.
 */
export function planDurability({ spec, trials, ...options }: DurabilityOptions): Result<ClusterExperiment> {
  const followers = nodeIds(spec.followers).slice(1);
  if (followers.length < MIN_FOLLOWERS) {
    const why = 'because a follower is promoted by a majority without its leader';
    return fail(`--followers: expected at least ${MIN_FOLLOWERS}, ${why}, got ${followers.length}`);
  }
  const delay = specDelays(spec);
  const delays = delaysOf(delay, followers);
  const { most: maxQuorum } = quorumLimit(spec.store, followers.length);
  const quorums = options.quorums ?? Array.from({ length: maxQuorum }, (_, i) => i + 1);
  // Between the trials the cluster has no delays.
  const planner = new Planner({ kind: 'temporary', spec: { ...spec, delay: '0', quorum: quorums[0] ?? spec.quorum } }, null);
  const possible = planner.checkQuorum(Math.max(...quorums));
  if (!possible.ok) return fail(`--quorums: ${possible.message}`);
  const prng = new Prng(spec.seed);
  for (const quorum of quorums) {
    const draws = Array.from({ length: trials }, (_, trial) => {
      const trialPrng = prng.fork(`quorum ${quorum}, trial ${trial}`);
      const promoted = followers[trialPrng.fork('follower').int(followers.length)] as string;
      return { quorum, trial, seed: trialPrng.fork('delays').int(2 ** 32), promoted };
    });
    const step: DurabilityStep = {
      kind: 'durability',
      step: `quorum=${quorum}`,
      title: `quorum ${quorum}: ${trials * PROMOTION_MODES.length} trials`,
      quorum,
      delay,
      trials: draws.flatMap((draw) => PROMOTION_MODES.map((mode): PlannedTrial => ({ way: mode, ...draw }))),
      expectedMs: trials * PROMOTION_MODES.length * (traitsOf(spec.store).trialMs + expectedKth(delays, quorum)),
    };
    planner.add(step);
  }
  const identity = { kind: 'durability', name: 'durability', why: '' } as const;
  return ok({ ...planner.finish(spec.seed), ...identity, expectations: [], accepted: ACCEPT_NOTHING });
}

/** Returns the lines in which `bench --durability` describes its plan. */
export function describeDurability({ testbed: cluster, steps, expectedMs }: ClusterExperiment): string[] {
  const rows = steps.filter((step) => step.kind === 'durability');
  const [first] = rows;
  if (cluster.kind !== 'temporary' || first === undefined) return [];
  const { followers, seed } = cluster.spec;
  const delays = delaysOf(first.delay, nodeIds(followers).slice(1));
  const trials = first.trials.length / PROMOTION_MODES.length;
  const expected = rows.map(({ quorum }) => {
    const loss = percent(expectedLoss(quorum, followers));
    return `${quorum} (${formatMs(expectedKth(delays, quorum))}, ${loss})`;
  });
  return [
    `cluster   temporary, removed after the run: 1 leader, ${followers} followers, ${describeStore(cluster.spec)}, delay ${formatDelays(first.delay)} ms, seed ${seed}`,
    'trial     one write; its leader dies at the acknowledgement; a follower drawn at random is promoted; is the write there?',
    `promoted  ${count(trials, 'time')} per quorum alone (force, own data only), ${count(trials, 'time')} safely (gathering from all that answer)`,
    `quorums   ${expected.join('  ')}  (in brackets: the estimated latency, and the percentage lost in an unsafe promotion)`,
    `expected  about ${formatEstimate(expectedMs)}`,
  ];
}

interface ChaosOptions extends Pick<ChaosStep, 'forMs' | 'promotesAlone' | 'judgeTimeoutMs'>, Omit<ClientLoad, 'seed'> {
  readonly cluster: ClusterSpecInput & { readonly name: string; readonly followers: number; readonly seed: number };
  /** Null means all that the nodes of the cluster allow. */
  readonly faults: readonly FaultKind[] | null;
}

/** The faults that work on a database. The others need the fault injection of kvctl's nodes. */
const ENGINE_FAULTS: readonly FaultKind[] = ['kill', 'pause', 'partition', 'promote'];
/** How long a restarted node needs until it follows the leader again, by where it runs. */
const REJOIN_MS = { local: 1_000, compose: 2_500 } as const;
/** The same for a node that may need a copy of the data. */
const REJOIN_WITH_COPY_MS = 3_000;

/**
 * Returns the plan of `chaos`: one step on a cluster of its own, whose nodes accept faults of their clock and their disk. Throws `usage`
 * if the options of the cluster are wrong. Fails if the cluster has too few nodes to lose one.
 */
export function planChaos({ cluster, faults, clients, keys, rate, ...others }: ChaosOptions): Result<ClusterExperiment> {
  const { forMs, promotesAlone } = others;
  const { followers, seed } = cluster;
  const store = parseStore(cluster.store ?? 'sqlite');
  // By default the quorum can be met even while the largest possible number of nodes is down.
  const followersAlwaysUp = Math.max(0, followers - maxNodesDown(followers + 1));
  const quorum = cluster.quorum ?? Math.min(quorumLimit(store, followers).most, followersAlwaysUp);
  const isDatabase = isEngine(store);
  const spec = parseTemporarySpec({
    ...cluster,
    quorum,
    settings: { ...cluster.settings, ...(isDatabase ? {} : { FAULT_INJECTION: 'on' }) },
  });
  const failoverMs = specFailoverMs(spec);
  // With automatic failover, the nodes elect the next leader, so chaos promotes none.
  const kindsOfStore = isDatabase ? ENGINE_FAULTS : FAULT_KINDS;
  const possible = failoverMs === 0 ? kindsOfStore : kindsOfStore.filter((kind) => kind !== 'promote');
  const unsupported = faults?.find((kind) => !possible.includes(kind));
  if (unsupported !== undefined) {
    const why = isDatabase ? 'for a database' : 'with --failover, which promotes automatically';
    return fail(`--faults: expected some of ${possible.join(', ')} ${why}, got ${unsupported}`);
  }
  if (failoverMs > 0 && promotesAlone)
    return fail('--gather: expected all with --failover, which never promotes a follower without syncing');
  const kinds = faults ?? possible;
  // With some databases, a promotion stops the old leader, which can rejoin only with a new copy of the data.
  const rejoinOptions = traitsOf(spec.store).copiesOldLeader
    ? { returnMs: REJOIN_WITH_COPY_MS, endsOldLeader: true }
    : { returnMs: REJOIN_MS[spec.target] };
  const options = {
    seed,
    forMs,
    kinds,
    nodes: nodeIds(followers),
    quorum,
    delay: specDelays(spec),
    promotesAlone,
    failoverMs,
    ...rejoinOptions,
  };
  const schedule = planSchedule(options);
  if (!schedule.ok) return fail(`--followers: ${schedule.message}`);
  const planner = new Planner({ kind: 'temporary', spec }, null);
  planner.add({
    ...others,
    kind: 'chaos',
    step: 'chaos',
    title: `chaos for ${forMs / 1000} s, ${count(schedule.value.episodes.length, 'fault')}`,
    schedule: schedule.value,
    namedKinds: faults,
    load: { clients, keys, rate, seed },
    hasFailover: failoverMs > 0,
    expectedMs: forMs,
  });
  const accepted = { failures: true, inconclusive: false };
  // The plan gets a warning if, with this quorum and these followers, writes could not go on without the leader.
  const warning = failoverMs === 0 ? null : failoverWarning(quorum, followers);
  const warnings = warning === null ? {} : { warnings: [warning] };
  return ok({ ...planner.finish(seed), kind: 'chaos', name: 'chaos', why: '', expectations: [], accepted, ...warnings });
}
