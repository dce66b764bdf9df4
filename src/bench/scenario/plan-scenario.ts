/**
 * Makes the plan of a checked scenario: names all steps, makes a row for every value of a sweep, and connects the thresholds with the
 * results that they are about. What the scenario's cluster does not have, such as a node or enough followers for a quorum, is refused
 * with its place in the file.
 *
 * In a plan, the field `step` is the name of a step. An expectation target is a result that thresholds can refer to: its `subject` is the
 * name of the result (`latency quorum=3`), made of the name of its step (`latency`) and the swept value (`quorum=3`).
 */

import type { Action } from '../../cluster/model/action.ts';
import { type ClusterSpec, DEFAULT_QUORUM } from '../../cluster/spec/spec.ts';
import { quorumLimit, traitsOf } from '../../databases/traits.ts';
import type { Path } from '../../io/yaml.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { count, list, visible } from '../../lib/text.ts';
import { formatMs, type Ms } from '../../lib/units.ts';
import { expectedOfSetting } from '../../store/api/settings.ts';
import type { StoreName } from '../../store/api/store.ts';
import { WAIT_METRICS } from '../analysis/metrics/step-metrics.ts';
import { parseThresholdWithUnits } from '../analysis/metrics/threshold-units.ts';
import { type ClusterCondition, kindsBetween } from '../plan/condition.ts';
import { isOpenLoop, type LoadOptions, sharedClientWarnings, unreachedConcurrencyWarnings, WHY_NO_CONCURRENCY } from '../plan/load.ts';
import {
  type ClusterExperiment,
  changesSettings,
  type MeasureStep,
  nameSegment,
  type SweptValues,
  type TimedAction,
} from '../plan/plan.ts';
import { Planner } from '../plan/planner.ts';
import type { LoadedScenario } from './loader.ts';
import { freeName, stepNames } from './overrides.ts';
import { ACTION_KINDS, type ActionKind, MAX_STEPS, type Scenario, type ScenarioLoad, type SweepParameter } from './schema.ts';
import {
  ALL_ROWS,
  actionOf,
  bindExpectations,
  type ExpectationTarget,
  expectationOf,
  loadOf,
  msOf,
  networkOf,
  ScenarioMistake,
  type SpecOptions,
  specOf,
  sweepValues,
  withParameters,
} from './translate.ts';

type StepConfig = Scenario['steps'][number];
/** What a step of this kind says in the file. */
type ConfigOf<Kind extends string> = Extract<StepConfig, Readonly<Record<Kind, unknown>>>[Kind];

type SweepConfig = Extract<StepConfig, { sweep: unknown }>;

interface SweepInPlanning {
  readonly config: SweepConfig;
  readonly name: string;
  readonly path: Path;
  /** The values of the last row that was planned, in any of its tables. */
  previous: SweptValues | null;
}

/** The most results of a plan: rows, times of stale reads, and comparisons. The longest included scenario has about twenty. */
const MAX_ROWS = 2_000;
/** Default number of keys of a stale-reads step. With fewer, writers would have to wait for each other. */
const STALE_KEYS = 50;
/** Number of concurrent writers that the estimated duration of a stale-reads step assumes. */
const STALE_WRITERS = 8;
/** Estimated durations of one comparison of the replicas, and of one request. */
const COMPARISON_MS = 50;
const REQUEST_MS = 10;

/** Returns the plan of a scenario. Fails with a message that names the place in the file. */
export function planScenario(file: LoadedScenario, options: SpecOptions): Result<ClusterExperiment> {
  try {
    return ok(new ScenarioPlanner(file, options).plan());
  } catch (error) {
    if (error instanceof ScenarioMistake) return fail(`${file.where(error.path)}: ${error.message}`);
    throw error;
  }
}

/** These cannot be changed in a running cluster, so each value gets a new one. */
const CLUSTER_PARAMETERS: readonly SweepParameter[] = ['followers', 'store', 'failover'];

class ScenarioPlanner {
  readonly #file: LoadedScenario;
  readonly #scenario: Scenario;
  readonly #spec: ClusterSpec;
  readonly #planner: Planner;
  readonly #stepNames: readonly string[];
  readonly #usedNames: Set<string>;
  readonly #expectationTargets: ExpectationTarget[] = [];
  readonly #warnings: string[] = [];
  #store: StoreName;
  /** The condition in which the present cluster began, and the steps whose actions have changed it since. */
  #initial: ClusterCondition;
  /** The name of the last `put` step of each key, and whether a new cluster has replaced the one that it wrote to. */
  readonly #puts = new Map<string, { readonly name: string; isDiscarded: boolean }>();
  #actionSteps: { readonly name: string; readonly kind: Action['kind'] }[] = [];
  /** Names the step that has set the quorum in force, for the rows that keep it. Empty for the first quorum of a cluster. */
  #quorumOrigin: Pick<MeasureStep, 'quorumFrom'> = {};

  constructor(file: LoadedScenario, options: SpecOptions) {
    const { scenario } = file;
    this.#file = file;
    this.#scenario = scenario;
    this.#spec = specOf(scenario, options);
    this.#store = this.#spec.store;
    this.#planner = new Planner({ kind: 'temporary', spec: this.#spec }, null);
    this.#initial = this.#planner.condition;
    // The schema ensures that every entry is a step and so has a name.
    this.#stepNames = stepNames(scenario.steps).map((name) => name ?? '');
    this.#usedNames = new Set(this.#stepNames);
  }

  plan(): ClusterExperiment {
    this.#checkNames();
    this.#setLoss(['cluster', 'network', 'loss']);
    this.#planner.endSetup();
    this.#scenario.steps.forEach((step, index) => {
      this.#planStep(step, this.#stepNames[index] as string, ['steps', index]);
      for (const warning of this.#planner.takeWarnings()) this.#warn(['steps', index], warning);
      if (setsQuorum(step)) this.#quorumOrigin = { quorumFrom: this.#stepNames[index] as string };
    });
    const bound = bindExpectations(this.#file, this.#expectationTargets);
    if (!bound.ok) throw new ScenarioMistake(bound.path, bound.message);
    for (const warning of bound.warnings) this.#warn(['expect', ALL_ROWS], warning);
    this.#planner.decideWaits(bound.expectations);
    return {
      ...this.#planner.finish(this.#spec.seed),
      kind: 'run',
      name: this.#scenario.name,
      why: this.#scenario.description.trim(),
      ...(this.#scenario.shows === undefined ? {} : { shows: this.#scenario.shows.trim() }),
      expectations: bound.expectations,
      ...(this.#warnings.length > 0 && { warnings: this.#warnings }),
      accepted: {
        // In a scenario, requests may fail on purpose.
        failures: true,
        inconclusive: this.#scenario.accept_inconclusive,
        ...(this.#scenario.accept_slow_machine && { slowMachine: true }),
      },
    };
  }

  #checkNames(): void {
    for (const [index, { name }] of this.#scenario.steps.entries()) {
      const path: Path = ['steps', index, 'name'];
      if (name === ALL_ROWS) throw new ScenarioMistake(path, `expected another name than "${ALL_ROWS}", which means every row`);
      if (name !== undefined && this.#stepNames.indexOf(name) !== index) {
        throw new ScenarioMistake(path, `expected a name that no other step has, got ${JSON.stringify(name)}`);
      }
    }
  }

  /** Adds a step that sets the loss that the file asks for, because a new cluster always starts without loss. */
  #setLoss(path: Path): void {
    const loss = this.#scenario.cluster.network?.loss ?? 0;
    if (loss === 0) return;
    const change = { nodes: 'followers', delay: null, loss };
    this.#requireOk(path, this.#planner.act(freeName('network', this.#usedNames), { kind: 'network', change }));
    this.#initial = this.#planner.condition;
  }

  #planStep(step: StepConfig, name: string, path: Path): void {
    if ('sweep' in step) return this.#planSweep(step, name, path);
    if ('load' in step) return this.#planLoad(step, name, path);
    const kind = Object.keys(step).find((key) => key !== 'name') as Exclude<keyof typeof step, 'name'>;
    const fieldPath: Path = [...path, kind];
    if (isActionKind(kind)) {
      const action = actionOf(step as Partial<Record<ActionKind, unknown>>, kind);
      const expected = 'promote' in step && typeof step.promote === 'object' ? step.promote.expect : undefined;
      this.#actionSteps.push({ name, kind });
      return this.#requireOk(fieldPath, this.#planner.act(name, action, expected));
    }
    if ('stale-reads' in step) this.#planStaleReads(step['stale-reads'], name, fieldPath);
    else if ('parity' in step) this.#planParity(step.parity, name, fieldPath);
    else if ('wait' in step) this.#planWait(step.wait, name, fieldPath);
    else if ('put' in step) this.#planRequest('put', step.put, name, fieldPath);
    else if ('get' in step) this.#planRequest('get', step.get, name, fieldPath);
    else if ('del' in step) this.#planRequest('del', step.del, name, fieldPath);
    else throw new Error(`expected a kind of step that has a plan, got ${kind}`);
  }

  #planLoad(step: Extract<StepConfig, { load: unknown }>, name: string, path: Path): void {
    const requestedQuorum = 'quorum' in step ? step.quorum : undefined;
    if (requestedQuorum !== undefined) {
      const quorumStep = freeName('quorum', this.#usedNames);
      this.#requireOk([...path, 'quorum'], this.#planner.act(quorumStep, { kind: 'quorum', quorum: requestedQuorum }));
    }
    const { quorum } = this.#planner.unsweptCondition.settings;
    const row = { step: name, value: `${quorum}`, label: `${name}, quorum ${quorum}`, load: this.#loadOf(step.load, path) };
    this.#checkReadNodes(step.load, path);
    const during = this.#timedActions(step.during, path);
    const changes = during.filter(({ action }) => changesSettings(action));
    // If settings change during the load, its table has a row for each period between two changes. The swept parameter is then `from`,
    // the time at which a period begins.
    const isSplit = changes.length > 0;
    const quorumOrigin = requestedQuorum === undefined ? this.#quorumOrigin : {};
    // A single load is planned as a sweep with one row.
    const sweep = {
      name,
      parameter: isSplit ? 'from' : 'quorum',
      rows: [{ ...row, isSplit, ...quorumOrigin }],
      // The quorum is in force already, so the row changes no setting before its load.
      isInForce: true,
      prepare: () => ok(during),
    } as const;
    this.#requireOk(path, this.#planner.sweep(sweep));
    this.#addTarget({ subject: name, step: name, kind: 'row', valueSelectors: [] }, path);
    if (!isSplit) return;
    for (const fromMs of new Set([0, ...changes.map(({ atMs }) => atMs)])) {
      const { row: subject, value } = nameSegment(name, fromMs);
      // Thresholds can also refer to each period, which is a target of the kind `part`.
      this.#addTarget({ subject, step: subject, kind: 'part', valueSelectors: [`from=${value}`] }, path);
    }
  }

  /**
   * Plans one table for each combination of all parameters but the last, whose values become the rows. `{ delay: [10, 50], quorum: 1-3 }`
   * gives two tables with three rows each.
   */
  #planSweep(config: SweepConfig, name: string, path: Path): void {
    const sweepPath: Path = [...path, 'sweep'];
    const parameters = this.#file.fieldsAt(sweepPath) as SweepParameter[];
    const parameter = parameters.at(-1) as SweepParameter;
    const lists = parameters.map((each) => this.#sweptValues(config, each, [...sweepPath, each]));
    const size = lists.reduce((product, { length }) => product * length, 1);
    if (size > MAX_STEPS) throw new ScenarioMistake(sweepPath, `expected at most ${MAX_STEPS} combinations, got ${size}`);
    const sweep: SweepInPlanning = { config, name, path, previous: null };
    for (const fixed of combinations(parameters.slice(0, -1), lists)) {
      const valuesOf = (value: string): SweptValues => ({ ...fixed, [parameter]: value });
      const added = this.#planner.sweep({
        name: nameWith(name, fixed),
        parameter,
        ...(parameters.length > 1 && { scenarioStep: name, fixed }),
        rows: (lists.at(-1) ?? []).map((value) => ({ ...this.#sweptRow(sweep, valuesOf(value)), value })),
        prepare: ({ value }) => ok(this.#prepareRow(sweep, valuesOf(value))),
      });
      this.#requireOk([...sweepPath, parameter], added);
    }
  }

  #sweptValues({ sweep }: SweepConfig, parameter: SweepParameter, path: Path): string[] {
    if (parameter !== 'quorum' || sweep.quorum !== 'all') return this.#valuesOf(parameter, sweep[parameter] ?? [], path);
    if ('followers' in sweep || 'store' in sweep)
      throw new ScenarioMistake(path, '"all" cannot be used in a sweep of followers or stores, whose quorums differ: list the quorums');
    // Some stores have a fixed quorum, and `all` then means only that one.
    const fixedQuorum = traitsOf(this.#store).onlyQuorum?.(this.#planner.followers.length);
    return (fixedQuorum === undefined ? this.#planner.defaultQuorums : [fixedQuorum]).map(String);
  }

  /** Returns the name, the label and the load of one row of a sweep. It also registers the row, so that thresholds can refer to it. */
  #sweptRow({ config, name, path }: SweepInPlanning, values: SweptValues): Pick<MeasureStep, 'step' | 'label' | 'load' | 'quorumFrom'> {
    const step = nameWith(name, values);
    const words = Object.entries(values).map(([parameter, text]) => `${parameter.replace('_', ' ')} ${text}`);
    const keepsQuorum = ['quorum', ...CLUSTER_PARAMETERS].every((parameter) => !(parameter in values));
    const load = this.#loadOf(withParameters(config.load, values), path);
    this.#addTarget({ subject: step, step: name, kind: 'row', valueSelectors: selectorsOf(values) }, path);
    return { step, ...(keepsQuorum && this.#quorumOrigin), label: words.join(', '), load };
  }

  /** Plans what precedes a row: another cluster, or else the undoing of the previous row's actions. Returns the row's own actions. */
  #prepareRow(sweep: SweepInPlanning, values: SweptValues): TimedAction[] {
    const { config, name, path, previous } = sweep;
    const row = nameWith(name, values);
    // The first row has no `previous`, so it gets a new cluster, too, if the sweep varies a parameter of the cluster.
    const changedParameter = CLUSTER_PARAMETERS.find((each) => values[each] !== previous?.[each]);
    if (changedParameter !== undefined) this.#replaceCluster(`${row} cluster`, values, [...path, 'sweep', changedParameter]);
    else if (previous !== null && config.during !== undefined) this.#requireOk(path, this.#planner.undo(`${row} undo`));
    sweep.previous = values;
    this.#checkSettings(values, [...path, 'sweep']);
    this.#checkReadNodes(config.load, path, values);
    return this.#timedActions(config.during, path);
  }

  #loadOf(config: ScenarioLoad, stepPath: Path): LoadOptions {
    const path = [...stepPath, 'load'];
    const load = loadOf(config, path);
    if (config.concurrency !== undefined && isOpenLoop(load))
      this.#warn(path, `concurrency does not limit a load with a rate, ${WHY_NO_CONCURRENCY}`);
    const hasOwnConcurrency = config.concurrency !== undefined || config.stages !== undefined;
    if (hasOwnConcurrency) for (const warning of unreachedConcurrencyWarnings(load, 'concurrency')) this.#warn(path, warning);
    for (const warning of sharedClientWarnings(load, 'a rate')) this.#warn(path, warning);
    return load;
  }

  /** `read_from` needs reads, except in a sweep of `read_share`, which may begin with 0. */
  #checkReadNodes({ read_from: selector, read_share: share }: ScenarioLoad, stepPath: Path, swept: SweptValues = {}): void {
    if (selector === undefined) return;
    const path = [...stepPath, 'load', 'read_from'];
    if (!share && swept.read_share === undefined)
      throw new ScenarioMistake(path, 'the load has no reads: add `read_share: 0.5`, for example');
    this.#requireOk(path, this.#planner.checkReadNodes(selector));
  }

  /** Checks each swept setting against the cluster of its row, so that a mistake names its own parameter. */
  #checkSettings({ quorum, delay, loss }: SweptValues, sweepPath: Path): void {
    const change = networkOf({ delay, loss: Number(loss ?? 0) });
    if (change.delay !== null) this.#requireOk([...sweepPath, 'delay'], this.#planner.checkDelays(change.delay));
    if (loss !== undefined) this.#requireOk([...sweepPath, 'loss'], this.#planner.check({ kind: 'network', change }));
    if (quorum !== undefined) this.#requireOk([...sweepPath, 'quorum'], this.#planner.checkQuorum(Number(quorum)));
  }

  #valuesOf(parameter: SweepParameter, given: Parameters<typeof sweepValues>[1], path: Path): string[] {
    const values = sweepValues(parameter, given);
    if (!values.ok) throw new ScenarioMistake(path, values.message);
    return values.value;
  }

  #replaceCluster(step: string, values: SweptValues, path: Path): void {
    const followers = Number(values.followers ?? this.#planner.followers.length);
    const store = (values.store ?? this.#store) as StoreName;
    this.#requireNoDiscardedSteps(path);
    this.#store = store;
    this.#quorumOrigin = {};
    // The quorum comes from the file and not from the previous cluster, which may have had too few followers for it.
    const configuredQuorum = this.#scenario.cluster.quorum;
    const wanted = Math.min(configuredQuorum ?? DEFAULT_QUORUM, quorumLimit(store, followers).most);
    const quorum = traitsOf(store).onlyQuorum?.(followers) ?? wanted;
    const title = ['another cluster'];
    if (values.followers !== undefined) title.push(`of ${count(followers, 'follower')}`);
    if (values.store !== undefined) title.push(`with store ${store}`);
    if (values.failover !== undefined) title.push(`with failover ${values.failover}`);
    if ((configuredQuorum ?? 0) > quorum) title.push(`quorum ${quorum} instead of ${configuredQuorum}`);
    if (values.failover !== undefined && expectedOfSetting('FAILOVER_MS', `${msOf(values.failover)}`) !== null)
      throw new ScenarioMistake(path, `expected a failover from 100ms to 10m, or off, got ${values.failover}`);
    const failover = values.failover === undefined ? {} : { failoverMs: msOf(values.failover) };
    this.#requireOk(path, this.#planner.rebuild({ step, title: title.join(', '), followers, store, quorum, ...failover }));
    this.#initial = this.#planner.condition;
    this.#setLoss(path);
  }

  /** A new cluster has none of the faults and settings of earlier steps, so none may be in force, such as a `kill` without a `restart`. */
  #requireNoDiscardedSteps(path: Path): void {
    const inForce = kindsBetween(this.#initial, this.#planner.unsweptCondition);
    const names = this.#actionSteps.filter(({ kind }) => inForce.has(kind)).map(({ name }) => `"${name}"`);
    this.#actionSteps = [];
    for (const put of this.#puts.values()) put.isDiscarded = true;
    if (names.length === 0) return;
    const finding = `this sweep starts new clusters, which discard the effect of ${names.length === 1 ? 'step' : 'steps'} ${list(names)}`;
    throw new ScenarioMistake(
      path,
      `${finding}: put settings into \`cluster\` and faults into \`during\`, or end the effect before the sweep`,
    );
  }

  /** Registers a result that thresholds can refer to. */
  #addTarget(target: ExpectationTarget, path: Path): void {
    this.#expectationTargets.push(target);
    if (this.#expectationTargets.length > MAX_ROWS)
      throw new ScenarioMistake(path, `expected at most ${MAX_ROWS} rows in all steps, got more`);
  }

  #warn(path: Path, text: string): void {
    const warning = `${this.#file.where(path)}: ${text}`;
    if (!this.#warnings.includes(warning)) this.#warnings.push(warning);
  }

  /** Plans one step for each quorum, where null keeps the one in force. A list or a range adds it to the names, as in `quorum=2`. */
  #planStaleReads(config: ConfigOf<'stale-reads'>, name: string, path: Path): void {
    const { writes, keys = STALE_KEYS, nodes = 'followers', after = ['0ms'] } = config;
    const afterMs = after.map(msOf).sort((a, b) => a - b);
    const duplicateMs = afterMs.find((ms, index) => afterMs[index - 1] === ms);
    if (duplicateMs !== undefined) throw new ScenarioMistake([...path, 'after'], `expected every time once, got ${duplicateMs}ms twice`);
    this.#requireOk(path, this.#planner.selectFollowers(nodes));
    const quorums = config.quorum === undefined ? [null] : this.#valuesOf('quorum', config.quorum, [...path, 'quorum']).map(Number);
    const isSwept = config.quorum !== undefined && typeof config.quorum !== 'number';
    for (const quorum of quorums) {
      if (quorum !== null) this.#requireOk(path, this.#planner.checkQuorum(quorum));
      const selectors = isSwept ? [`quorum=${quorum}`] : [];
      const step = [name, ...selectors].join(' ');
      const title = `${writes} writes${isSwept ? ` at quorum ${quorum}` : ''}, each read at a follower ${afterMs.join(', ')} ms after its answer`;
      const restores = this.#planner.restoreSettings();
      const writesPerWriter = writes / Math.min(STALE_WRITERS, keys, writes);
      const expectedMs = writesPerWriter * (this.#planner.latencyMs(quorum ?? this.#planner.quorum) + Math.max(...afterMs));
      const reading = { kind: 'stale-reads', step, scenarioStep: name, title, writes, keys, nodes, afterMs, quorum, expectedMs } as const;
      this.#requireOk(path, this.#planner.add({ ...reading, ...restores }));
      for (const time of afterMs.map((ms) => `after=${ms}ms`))
        this.#addTarget({ subject: `${step} ${time}`, step: name, kind: 'stale', valueSelectors: [...selectors, time] }, path);
    }
  }

  #planParity(config: ConfigOf<'parity'>, step: string, path: Path): void {
    const withinMs = config === 'now' ? null : this.#parityTimeMs(config);
    const title = withinMs === null ? 'compare the replicas' : `wait up to ${formatMs(withinMs)} for the replicas`;
    const expectedMs = withinMs === null ? COMPARISON_MS : Math.min(withinMs, this.#planner.settlingMs());
    this.#requireOk(path, this.#planner.add({ kind: 'parity', step, title, withinMs, expectedMs }));
    this.#addTarget({ subject: step, step, kind: 'parity', valueSelectors: [] }, path);
  }

  /** `parity` alone has the time of the final comparison, in whole seconds. */
  #parityTimeMs(config: Exclude<ConfigOf<'parity'>, 'now'>): Ms {
    return config === null ? 1000 * Math.ceil(this.#planner.settleTimeoutMs() / 1000) : msOf(config.within);
  }

  #planWait(config: ConfigOf<'wait'>, step: string, path: Path): void {
    if (typeof config === 'string') {
      const withinMs = msOf(config);
      this.#requireOk(
        path,
        this.#planner.add({ kind: 'wait', step, title: `wait ${config}`, until: null, nodes: 'all', withinMs, expectedMs: withinMs }),
      );
      return;
    }
    const until = parseThresholdWithUnits(config.until, WAIT_METRICS);
    if (!until.ok) throw new ScenarioMistake([...path, 'until'], until.message);
    const { nodes = 'followers' } = config;
    // Without followers, a scenario can still wait for the leader.
    if (this.#planner.followers.length > 0) this.#requireOk(path, this.#planner.selectFollowers(nodes));
    const title = `wait until ${config.until}${nodes === 'followers' ? '' : ` of ${nodes}`}, at most ${config.within}`;
    const waiting = { kind: 'wait', step, title, until: until.value, nodes, withinMs: msOf(config.within), expectedMs: 0 } as const;
    this.#requireOk(path, this.#planner.add(waiting));
  }

  #planRequest(
    kind: 'put' | 'get' | 'del',
    config: ConfigOf<'get'> & Partial<Pick<ConfigOf<'put'>, 'value' | 'quorum'>>,
    step: string,
    path: Path,
  ): void {
    const { key, node = 'leader', quorum = null, read = null } = config;
    const valueText = kind === 'put' ? JSON.stringify(config.value) : null;
    const what = visible(valueText === null ? key : `${key}=${valueText}`);
    const withinMs = config.within === undefined ? 0 : msOf(config.within);
    const timeoutMs = config.timeout === undefined ? null : msOf(config.timeout);
    const title = `${kind} ${what} at ${node}`;
    const expect = expectationOf(config.expect);
    if (kind === 'put') this.#puts.set(key, { name: step, isDiscarded: false });
    const put = this.#puts.get(key);
    if (put?.isDiscarded)
      throw new ScenarioMistake(path, `a sweep starts new clusters, which discard the key of step "${put.name}": write it after the sweep`);
    this.#requireOk(path, this.#planner.select(node));
    // A quorum that is too large is allowed if the step expects an error.
    if (quorum !== null && expect.kind !== 'error') this.#requireOk(path, this.#planner.checkQuorum(quorum));
    const { leader, unavailable } = this.#planner.condition;
    const mayLackLeader = expect.kind === 'error' || unavailable.has(leader);
    const restores = kind === 'get' ? {} : this.#planner.restoreSettings({ mayLackLeader });
    const request = { kind, step, title, node, key, valueText, quorum, timeoutMs, read, expect, withinMs };
    this.#requireOk(path, this.#planner.add({ ...request, ...restores, expectedMs: REQUEST_MS }));
  }

  /** Returns the actions that happen during a load, in the order of their times. */
  #timedActions(entries: readonly unknown[] | undefined, path: Path): TimedAction[] {
    const timed = (entries ?? []).map((entry, index): TimedAction => {
      const config = entry as { at: string } & Partial<Record<ActionKind, unknown>>;
      const kind = ACTION_KINDS.find((each) => each in config) as ActionKind;
      const fieldPath: Path = [...path, 'during', index];
      const action = actionOf(config, kind);
      this.#requireOk([...fieldPath, kind], this.#planner.check(action));
      return { atMs: msOf(config.at), action };
    });
    return timed.sort((a, b) => a.atMs - b.atMs);
  }

  /** Throws a failure of the planner as a mistake at this place in the file. */
  #requireOk(path: Path, result: Result<unknown>): void {
    if (!result.ok) throw new ScenarioMistake(path, result.message);
  }
}

/** Returns each combination of the values of these parameters. `lists` has the values in the order of the parameters. */
function combinations(parameters: readonly SweepParameter[], lists: readonly (readonly string[])[]): SweptValues[] {
  let combined: SweptValues[] = [{}];
  for (const [index, parameter] of parameters.entries()) {
    const values = lists[index] ?? [];
    combined = combined.flatMap((earlier) => values.map((value) => ({ ...earlier, [parameter]: value })));
  }
  return combined;
}

/** Returns a name like `latency delay=50 quorum=3`. */
function nameWith(step: string, values: SweptValues): string {
  return [step, ...selectorsOf(values)].join(' ');
}

function selectorsOf(values: SweptValues): string[] {
  return Object.entries(values).map(([parameter, value]) => `${parameter}=${value}`);
}

function setsQuorum(step: StepConfig): boolean {
  if ('quorum' in step) return true;
  return 'during' in step && (step.during ?? []).some((action) => 'quorum' in action);
}

function isActionKind(kind: string): kind is ActionKind {
  return (ACTION_KINDS as readonly string[]).includes(kind);
}
