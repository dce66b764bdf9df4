/**
 * Plans the rows of `bench --database` from what kvctl has found on the server, and describes that plan before the run.
 *
 * `found` has these facts. `topology.present` is the server's own setting of which replicas a commit waits for; it is absent in Redis,
 * where each write names its quorum, and in etcd, which always waits for a majority.
 * `alwaysWaits` is set if the server's setting makes kvctl's writes wait, too. `untimed` is set if the server shows only whether a replica
 * has a write, and not since when. It gives the reason.
 */
import { measuredLevelOf } from '../../../databases/advice/evaluate.ts';
import type { FoundDatabase } from '../../../databases/existing.ts';
import { levelNameOf } from '../../../databases/traits.ts';
import { count, visible } from '../../../lib/text.ts';
import type { Ms } from '../../../lib/units.ts';
import { ROW_METRICS } from '../../analysis/metrics/row-metrics.ts';
import { type Threshold, termsIn } from '../../analysis/metrics/threshold.ts';
import { describeLoad, expectedLoadMs, type LoadOptions } from '../../plan/load.ts';
import { describeThresholds, type ExperimentPlan, formatEstimate, type MeasureStep } from '../../plan/plan.ts';
import { DEFAULT_WARM_UP_WRITES } from '../../plan/warm-up.ts';

/**
 * How a row is measured.
 * - `single`: one write at a time, with the time until each replica has stored it
 * - `forecast`: computed from the writes of the first row
 * - `observed`: a write ends when the server reports enough replicas
 * - `waited`: the server itself waits
 * - `level`: commits with the server's own settings, for example at a level of PostgreSQL's `synchronous_commit`
 */
export type MeasuringMethod = 'single' | 'forecast' | 'observed' | 'waited' | 'level';

export interface DatabaseStep extends MeasureStep {
  readonly method: MeasuringMethod;
}

export interface DatabasePlan extends ExperimentPlan {
  readonly steps: readonly DatabaseStep[];
  /** Each load has new connections, so these writes come before each one. */
  readonly initialWarmUp: number;
  /** The clients that were asked for. The load has only one if the quorums are computed from single writes. */
  readonly writers: number;
}

interface DatabasePlanOptions {
  readonly found: FoundDatabase;
  readonly rows: readonly { readonly quorum: number; readonly method: MeasuringMethod }[];
  /** Levels of `synchronous_commit` to measure as well. */
  readonly levels: readonly string[];
  readonly load: LoadOptions;
  readonly seed: number;
  readonly initialWarmUp?: number | undefined;
}

/** The duration of a write that estimates assume. */
const WRITE_MS: Ms = 20;

export function planDatabase({ found, rows, levels, load: wanted, seed, initialWarmUp }: DatabasePlanOptions): DatabasePlan {
  // If the first row makes one write at a time, so do the others, because all rows of a table have the same load.
  const load = rows[0]?.method === 'single' ? { ...wanted, concurrency: 1 } : wanted;
  const expectedMs = expectedLoadMs(load, WRITE_MS);
  const common = { kind: 'measure', load, set: { quorum: null, network: null }, during: [], modelMs: 0 } as const;
  const quorumSteps = rows.map(({ quorum, method }): DatabaseStep => {
    const step = `quorum=${quorum}`;
    const label = `quorum ${quorum}`;
    const title = method === 'forecast' ? `${label}, estimated from the same writes` : label;
    return {
      ...common,
      step,
      title,
      label,
      method,
      sweep: 0,
      value: `${quorum}`,
      quorum,
      expectedMs: method === 'forecast' ? 0 : expectedMs,
    };
  });
  // The rows of the levels have a table of their own, so they belong to no sweep.
  const levelSteps = levels.map((level): DatabaseStep => {
    const step = `${levelNameOf(found.engine)}=${level}`;
    return { ...common, step, title: step, label: step, method: 'level', sweep: null, value: level, quorum: 0, expectedMs };
  });
  const steps = [...quorumSteps, ...levelSteps];
  return {
    kind: 'bench',
    name: 'bench',
    why: '',
    testbed: { kind: 'database' },
    seed,
    delay: null,
    writers: wanted.concurrency,
    initialWarmUp: initialWarmUp ?? DEFAULT_WARM_UP_WRITES.existingDatabase,
    sweeps: [{ name: 'bench', parameter: 'quorum', store: found.engine, values: rows.map(({ quorum }) => `${quorum}`), load }],
    steps,
    expectations: [],
    accepted: { failures: false, inconclusive: false },
    expectedMs: steps.reduce((sum, step) => sum + step.expectedMs, 0),
  };
}

export function isOneByOne({ concurrency, rate, readShare }: LoadOptions): boolean {
  return concurrency === 1 && rate === null && readShare === 0;
}

/** Returns where the latencies of a quorum come from: from writes that really wait for it, from the times of the replicas, or nowhere. */
export function latencyBasisOf({ alwaysWaits, untimed, topology, replicas }: FoundDatabase, quorum: number): 'commits' | 'lags' | 'none' {
  const present = topology?.present;
  // Without a setting of the server, each write really waits for its quorum: in Redis the one that it names, and in etcd a majority.
  if (present === undefined) return 'commits';
  // If the server makes every write wait, only its present setting can be measured.
  if (alwaysWaits) {
    const isPresentSetting = quorum === present.quorum && replicas.every(({ id }) => present.replicas.includes(id));
    return isPresentSetting ? 'commits' : 'none';
  }
  // Otherwise kvctl's commits wait for no replica, which is quorum 0. Higher quorums need the times of the replicas.
  if (quorum === 0) return 'commits';
  return untimed === undefined ? 'lags' : 'none';
}

/**
 * Returns the steps to which a threshold applies if the user has named no row: those that measure its metrics.
 * @param named the quorums that the user asked for. They are always included, and so fail a threshold whose metrics they lack.
 */
export function subjectsOf(
  found: FoundDatabase,
  { steps }: DatabasePlan,
  threshold: Threshold,
  named: readonly number[],
): readonly string[] {
  const metrics = termsIn(threshold.text, ROW_METRICS);
  // Some rows have only what the clients saw: the number of their writes, or also the time of each request. A metric has `needsOnly` if
  // one of these is enough for it.
  const needsOnlyCounts = metrics.every(({ needsOnly }) => needsOnly === 'write counts');
  const needsOnlyRequests = metrics.every(({ needsOnly }) => needsOnly !== undefined);
  const present = found.topology?.present;
  const presentLevel = present === undefined ? undefined : measuredLevelOf(present);
  const isSubject = ({ method, value, quorum }: DatabaseStep): boolean => {
    // Of the levels, only the one that stands for the server's present setting is checked. Its row has only what the clients saw.
    if (method === 'level') return value === presentLevel && needsOnlyRequests;
    const hasLatencies = latencyBasisOf(found, quorum) !== 'none';
    return named.includes(quorum) || hasLatencies || needsOnlyCounts;
  };
  const subjects = steps.filter(isSubject);
  if (subjects.length > 0) return subjects.map(({ step }) => step);
  // A threshold that applies to no row would look like a success, so it then applies to the rows of all quorums.
  return steps.filter(({ method }) => method !== 'level').map(({ step }) => step);
}

/** Returns sentences on what the run cannot do, because of the server (`limits`) or of the plan. */
export function remarksOf({ limits }: Pick<FoundDatabase, 'limits'>, { writers, steps }: DatabasePlan): readonly string[] {
  const isReduced = steps.some(({ load }) => load.concurrency < writers);
  return [...limits, ...(isReduced ? ['the run makes one write at a time, because --concurrency applies only with --separate-loads'] : [])];
}

/** The largest fraction of the free space that a run may use. */
export const MAX_SPACE = 0.1;
/** What a key and its metadata take at most, in bytes, and how much more than its own size the server needs for a value. */
const KEY_BYTES = 200;
const VALUE_FACTOR = 2;

/** Returns why the writes of the plan would take too much of the server's free space; null if they would not. */
export function spaceProblem({ space }: Pick<FoundDatabase, 'space'>, { steps, initialWarmUp }: DatabasePlan): string | null {
  if (space === null) return null;
  let bytes = 0;
  for (const { load } of steps) {
    bytes += storedValuesOf(load, initialWarmUp, space.keepsHistory) * (VALUE_FACTOR * load.valueBytes + KEY_BYTES);
  }
  if (bytes <= MAX_SPACE * space.freeBytes) return null;
  const [needed, free] = [bytes, space.freeBytes].map((size) => `${(size / 2 ** 20).toFixed(1)} MiB`);
  return (
    `the writes of this run take up to ${needed}, which is more than a tenth of the free space of the server (${free}): ` +
    'write less with --writes or --value-bytes'
  );
}

/** Returns how many values a load leaves on the server. With a history, that is one per write, and otherwise one per key. */
function storedValuesOf(load: LoadOptions, initialWarmUp: number, keepsHistory: boolean): number {
  const measuredWrites = load.writes ?? ((load.rate ?? 0) * (load.durationMs ?? 0)) / 1_000;
  // A closed loop that ends by time has neither `writes` nor `rate`. It may write every key, but its history cannot be estimated.
  const isCountUnknown = measuredWrites === 0;
  if (isCountUnknown) return keepsHistory ? 0 : load.keys;
  const allWrites = measuredWrites + initialWarmUp + load.warmup;
  return keepsHistory ? allWrites : Math.min(load.keys, allWrites);
}

/** The number of single writes that are followed to each replica before a load of several at a time. */
export const OBSERVED_WRITES = 50;

/**
 * Returns true if the step begins with `OBSERVED_WRITES` single writes, provided that the server reports when replicas have them. They
 * measure the lag of each replica, which is possible only without concurrent writes, and so not during the load of the step.
 */
export function forecastsFromLag({ method, quorum }: DatabaseStep): boolean {
  return quorum === 0 && (method === 'observed' || method === 'waited');
}

function describeUnmeasured({ initialWarmUp: writes, steps }: DatabasePlan): string[] {
  return [
    writes === 0 ? 'none' : `${count(writes, 'unmeasured write')} before each load (--initial-warmup 0 turns it off)`,
    ...(steps.some(forecastsFromLag) ? [`up to ${OBSERVED_WRITES} single writes before quorum 0, to measure the lag of each replica`] : []),
  ];
}

/** Returns what was found and what the run would do, one line each. */
export function describeDatabase(found: FoundDatabase, plan: DatabasePlan, runs = 1): string[] {
  return [...describeServer(found), ...describeRun(found, plan, runs)];
}

function describeServer(found: FoundDatabase): string[] {
  const lines: string[] = [];
  // kvctl refuses to run if writes fail or block now (`outage`), or are not known to be harmless (`unverified`).
  const refusal = found.outage ?? found.unverified;
  if (refusal !== undefined) lines.push(visible(`${refusal} A run would write nothing.`));
  if (found.risk !== null) lines.push(visible(found.risk));
  lines.push(`database  ${found.version} at ${found.address}`);
  lines.push(...labelled('replicas', describeReplicas(found)));
  const settings = Object.entries(found.settings).map(([name, value]) => `${name} = ${value}`);
  lines.push(...labelled('settings', settings));
  const manager = found.topology?.manager;
  if (manager !== undefined) lines.push(...labelled('manager', [`${manager.name}, judging by ${manager.sign}`]));
  return lines;
}

/** The topology lists the replicas that are measured first, and then any others. */
function describeReplicas({ replicas, topology, hidesReplicas }: FoundDatabase): string[] {
  const unmeasured = (topology?.replicas ?? []).slice(replicas.length).map(({ id, name, condition }) => ({ id, name, state: condition }));
  const all = [...replicas, ...unmeasured];
  if (all.length === 0) return [hidesReplicas ? 'not visible to this user' : 'none'];
  return all.map(({ id, name, state }) => (name === id ? `${id}: ${state}` : `${id} ${name}: ${state}`));
}

function describeRun({ hidesReplicas, limits, makes, topology, untimed }: FoundDatabase, plan: DatabasePlan, runs: number): string[] {
  const lines = labelled('warm-up', describeUnmeasured(plan));
  const [first] = plan.steps;
  if (first !== undefined) lines.push(`load      per measured row ${describeLoad(first.load)}`);
  lines.push(`makes     ${makes}`, 'changes   no setting');
  lines.push(...labelled('remarks', remarksOf({ limits }, plan)));
  if (untimed !== undefined) lines.push(...labelled('estimates', [`none, because ${untimed}`]));
  // `obstacle` is the reason why kvctl cannot compare settings. If the replicas are hidden, the remarks already explain that.
  if (topology?.obstacle !== undefined && !hidesReplicas)
    lines.push(...labelled('compares', [`no settings, because ${topology.obstacle}`]));
  if (plan.expectations.length > 0) lines.push(`expects   ${describeThresholds(plan)}`);
  const scope = runs === 1 ? '' : `${runs} runs of `;
  const measuredRows = plan.steps.filter(({ method }) => method !== 'forecast').length;
  lines.push(
    `expected  about ${formatEstimate(runs * plan.expectedMs)} for ${scope}${count(measuredRows, 'measured row')}, ` +
      'and longer the further away the replicas are',
  );
  return lines;
}

/** Puts the label before the first line, and indents the others. */
function labelled(label: string, lines: readonly string[]): string[] {
  return lines.map((line, i) => `${(i === 0 ? label : '').padEnd(10)}${visible(line)}`);
}
