/**
 * Makes the plan of a checked scenario: names all steps, makes a row for every value of a sweep, and connects the thresholds with the
 * results that they are about. What the scenario's cluster does not have, such as a node or enough followers for a quorum, is refused
 * with its place in the file.
 */

import { type ClusterSpec, DEFAULT_QUORUM } from '../../cluster/spec/spec.ts';
import { quorumLimit, traitsOf } from '../../databases/traits.ts';
import type { Path } from '../../io/yaml.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { count, visible } from '../../lib/text.ts';
import { formatMs } from '../../lib/units.ts';
import type { StoreName } from '../../store/api/store.ts';
import { parseThreshold } from '../measure/threshold.ts';
import { WAIT_METRICS } from '../measure/threshold-metrics.ts';
import { withoutUnits } from '../measure/threshold-units.ts';
import { type ClusterExperiment, changesSettings, partName, type RebuildStep, type TimedAction } from '../plan/plan.ts';
import { Planner } from '../plan/planner.ts';
import type { LoadedScenario } from './loader.ts';
import { freeName, stepNames } from './overrides.ts';
import { ACTION_KINDS, type ActionKind, type Scenario, SWEEP_PARAMETERS, type SweepParameter } from './schema.ts';
import {
  ALL_ROWS,
  actionOf,
  bindExpectations,
  type ExpectationTarget,
  expectationOf,
  loadOf,
  msOf,
  ScenarioMistake,
  type SpecOptions,
  specOf,
  sweepValues,
  withParameter,
} from './translate.ts';

type FileStep = Scenario['steps'][number];
/** What a step of this kind says in the file. */
type FileOf<Kind extends string> = Extract<FileStep, Readonly<Record<Kind, unknown>>>[Kind];

/** Default number of keys of a stale-reads step. With fewer, writers would have to wait for each other. */
const STALE_KEYS = 50;

/** Returns the plan of a scenario. Fails with a message that names the place in the file. */
export function planScenario({ scenario, where }: LoadedScenario, options: SpecOptions): Result<ClusterExperiment> {
  try {
    return ok(new ScenarioPlanner(scenario, options).plan());
  } catch (error) {
    if (error instanceof ScenarioMistake) return fail(`${where(error.path)}: ${error.message}`);
    throw error;
  }
}

/** What a cluster differs in from the one before it. */
type ClusterShape = Pick<RebuildStep, 'followers' | 'store' | 'failoverMs'>;

class ScenarioPlanner {
  readonly #scenario: Scenario;
  readonly #spec: ClusterSpec;
  readonly #planner: Planner;
  readonly #names: readonly string[];
  readonly #taken: Set<string>;
  readonly #subjects: ExpectationTarget[] = [];
  #store: StoreName;

  constructor(scenario: Scenario, options: SpecOptions) {
    this.#scenario = scenario;
    this.#spec = specOf(scenario, options);
    this.#store = this.#spec.store;
    this.#planner = new Planner({ kind: 'temporary', spec: this.#spec }, null);
    // The schema ensures that every entry is a step and so has a name.
    this.#names = stepNames(scenario.steps).map((name) => name ?? '');
    this.#taken = new Set(this.#names);
  }

  plan(): ClusterExperiment {
    this.#checkNames();
    this.#setLoss(['cluster', 'network', 'loss']);
    this.#scenario.steps.forEach((step, index) => {
      this.#step(step, this.#names[index] as string, ['steps', index]);
    });
    const bound = bindExpectations(this.#scenario.expect ?? {}, this.#subjects);
    if (!bound.ok) throw new ScenarioMistake(bound.path, bound.message);
    return {
      ...this.#planner.finish(this.#spec.seed),
      kind: 'run',
      name: this.#scenario.name,
      why: this.#scenario.why.trim(),
      ...(this.#scenario.shows === undefined ? {} : { shows: this.#scenario.shows.trim() }),
      expectations: bound.expectations,
      accepted: { failures: true, inconclusive: this.#scenario.accept_inconclusive },
    };
  }

  #checkNames(): void {
    for (const [index, { name }] of this.#scenario.steps.entries()) {
      const path: Path = ['steps', index, 'name'];
      if (name === ALL_ROWS) throw new ScenarioMistake(path, `expected another name than "${ALL_ROWS}", which means every row`);
      if (name !== undefined && this.#names.indexOf(name) !== index) {
        throw new ScenarioMistake(path, `expected a name that no other step has, got ${JSON.stringify(name)}`);
      }
    }
  }

  /** Adds a step that sets the loss that the file asks for, because a new cluster always starts without loss. */
  #setLoss(path: Path): void {
    const loss = this.#scenario.cluster.network?.loss ?? 0;
    if (loss === 0) return;
    const change = { nodes: 'followers', delay: null, loss };
    this.#must(path, this.#planner.act(freeName('network', this.#taken), { kind: 'network', change }));
  }

  #step(step: FileStep, name: string, path: Path): void {
    if ('sweep' in step) return this.#sweep(step, name, path);
    if ('load' in step) return this.#load(step, name, path);
    const kind = Object.keys(step).find((key) => key !== 'name') as Exclude<keyof typeof step, 'name'>;
    const at: Path = [...path, kind];
    if (isActionKind(kind)) {
      return this.#must(at, this.#planner.act(name, actionOf(step as Partial<Record<ActionKind, unknown>>, kind)));
    }
    if ('stale-reads' in step) this.#staleReads(step['stale-reads'], name, at);
    else if ('parity' in step) this.#parity(step.parity, name, at);
    else if ('wait' in step) this.#wait(step.wait, name, at);
    else if ('put' in step) this.#data('put', step.put, name, at);
    else if ('get' in step) this.#data('get', step.get, name, at);
    else if ('del' in step) this.#data('del', step.del, name, at);
    else throw new Error(`expected a kind of step that has a plan, got ${kind}`);
  }

  #load(step: Extract<FileStep, { load: unknown }>, name: string, path: Path): void {
    const wanted = 'quorum' in step ? step.quorum : undefined;
    if (wanted !== undefined)
      this.#must([...path, 'quorum'], this.#planner.act(freeName('quorum', this.#taken), { kind: 'quorum', quorum: wanted }));
    const { quorum } = this.#planner;
    const row = { step: name, value: `${quorum}`, label: `${name}, quorum ${quorum}`, load: loadOf(step.load, [...path, 'load']) };
    const during = this.#during(step.during, path);
    const changes = during.filter(({ action }) => changesSettings(action));
    const isSplit = changes.length > 0;
    const sweep = {
      name,
      parameter: isSplit ? 'from' : 'quorum',
      rows: [{ ...row, isSplit }],
      isInForce: true,
      prepare: () => ok(during),
    } as const;
    this.#must(path, this.#planner.sweep(sweep));
    this.#subjects.push({ subject: name, step: name, kind: 'row', at: null });
    if (!isSplit) return;
    for (const from of new Set([0, ...changes.map(({ atMs }) => atMs)])) {
      const subject = partName(name, from);
      this.#subjects.push({ subject, step: subject, kind: 'part', at: subject.slice(name.length + 1) });
    }
  }

  #sweep(step: Extract<FileStep, { sweep: unknown }>, name: string, path: Path): void {
    const parameter = SWEEP_PARAMETERS.find((each) => each in step.sweep) as SweepParameter;
    const at: Path = [...path, 'sweep', parameter];
    const values = sweepValues(parameter, (step.sweep as Record<string, string | number | (string | number)[]>)[parameter] ?? []);
    if (!values.ok) throw new ScenarioMistake(at, values.message);
    const rows = values.value.map((value) => ({
      step: `${name} ${parameter}=${value}`,
      value,
      label: `${parameter.replace('_', ' ')} ${value}`,
      load: loadOf(withParameter(step.load, parameter, value), [...path, 'load']),
    }));
    const prepare = (row: (typeof rows)[number]) => {
      const followers = parameter === 'followers' ? Number(row.value) : this.#planner.followers.length;
      const store = parameter === 'store' ? (row.value as StoreName) : this.#store;
      const what = parameter === 'followers' ? `of ${count(followers, 'follower')}` : `with store ${store}`;
      const rebuilt = `${row.step} cluster`;
      if (parameter === 'failover')
        this.#replaceCluster(rebuilt, `with failover ${row.value}`, { followers, store, failoverMs: msOf(row.value) }, at);
      if (parameter === 'followers' || parameter === 'store') this.#replaceCluster(rebuilt, what, { followers, store }, at);
      return ok(this.#during(step.during, path));
    };
    this.#must(at, this.#planner.sweep({ name, parameter, rows, prepare }));
    for (const { step: subject, value } of rows) this.#subjects.push({ subject, step: name, kind: 'row', at: `${parameter}=${value}` });
  }

  #replaceCluster(step: string, what: string, shape: ClusterShape, path: Path): void {
    const { followers, store, ...changed } = shape;
    this.#store = store;
    // The quorum comes from the file and not from the previous cluster, which may have had too few followers for it.
    const wanted = Math.min(this.#scenario.cluster.quorum ?? DEFAULT_QUORUM, quorumLimit(store, followers).most);
    const quorum = traitsOf(store).onlyQuorum?.(followers) ?? wanted;
    const asked = this.#scenario.cluster.quorum;
    const lower = asked === undefined || asked <= quorum ? '' : `, quorum ${quorum} instead of ${asked}`;
    this.#must(path, this.#planner.rebuild({ step, title: `another cluster, ${what}${lower}`, followers, store, quorum, ...changed }));
    this.#setLoss(path);
  }

  #staleReads(file: FileOf<'stale-reads'>, step: string, path: Path): void {
    const { writes, keys = STALE_KEYS, nodes = 'followers', quorum = null } = file;
    const afterMs = file.after.map(msOf).sort((a, b) => a - b);
    const twice = afterMs.find((ms, index) => afterMs[index - 1] === ms);
    if (twice !== undefined) throw new ScenarioMistake([...path, 'after'], `expected every time once, got ${twice}ms twice`);
    const title = `${writes} writes, each read at a follower ${afterMs.join(', ')} ms after its answer`;
    const expectedMs =
      (writes / Math.min(8, keys, writes)) * (this.#planner.latencyMs(quorum ?? this.#planner.quorum) + Math.max(...afterMs));
    this.#must(path, this.#planner.selectFollowers(nodes));
    if (quorum !== null) this.#must(path, this.#planner.checkQuorum(quorum));
    this.#must(path, this.#planner.add({ kind: 'stale-reads', step, title, writes, keys, nodes, afterMs, quorum, expectedMs }));
    for (const ms of afterMs) this.#subjects.push({ subject: `${step} after=${ms}ms`, step, kind: 'stale', at: `after=${ms}ms` });
  }

  #parity(file: FileOf<'parity'>, step: string, path: Path): void {
    const withinMs = file === 'now' ? null : msOf(file.within);
    const title = withinMs === null ? 'compare the replicas' : `wait up to ${formatMs(withinMs)} for the replicas`;
    const expectedMs = withinMs === null ? 50 : Math.min(withinMs, this.#planner.settlingMs());
    this.#must(path, this.#planner.add({ kind: 'parity', step, title, withinMs, expectedMs }));
    this.#subjects.push({ subject: step, step, kind: 'parity', at: null });
  }

  #wait(file: FileOf<'wait'>, step: string, path: Path): void {
    if (typeof file === 'string') {
      const withinMs = msOf(file);
      this.#must(
        path,
        this.#planner.add({ kind: 'wait', step, title: `wait ${file}`, until: null, nodes: 'all', withinMs, expectedMs: withinMs }),
      );
      return;
    }
    const until = parseThreshold(withoutUnits(file.until), WAIT_METRICS);
    if (!until.ok) throw new ScenarioMistake([...path, 'until'], until.message);
    const { nodes = 'followers' } = file;
    // Without followers, a scenario can still wait for the leader.
    if (this.#planner.followers.length > 0) this.#must(path, this.#planner.selectFollowers(nodes));
    const title = `wait until ${file.until}${nodes === 'followers' ? '' : ` of ${nodes}`}, at most ${file.within}`;
    const waiting = { kind: 'wait', step, title, until: until.value, nodes, withinMs: msOf(file.within), expectedMs: 0 } as const;
    this.#must(path, this.#planner.add(waiting));
  }

  #data(
    kind: 'put' | 'get' | 'del',
    file: FileOf<'get'> & Partial<Pick<FileOf<'put'>, 'value' | 'quorum'>>,
    step: string,
    path: Path,
  ): void {
    const { key, node = 'leader', quorum = null, read = null } = file;
    const valueText = kind === 'put' ? JSON.stringify(file.value) : null;
    const what = visible(valueText === null ? key : `${key}=${valueText}`);
    const withinMs = file.within === undefined ? 0 : msOf(file.within);
    const timeoutMs = file.timeout === undefined ? null : msOf(file.timeout);
    const title = `${kind} ${what} at ${node}`;
    const expect = expectationOf(file.expect);
    this.#must(path, this.#planner.select(node));
    // A quorum that is too large is allowed if the step expects an error.
    if (quorum !== null && expect.kind !== 'error') this.#must(path, this.#planner.checkQuorum(quorum));
    this.#must(
      path,
      this.#planner.add({ kind, step, title, node, key, valueText, quorum, timeoutMs, read, expect, withinMs, expectedMs: 10 }),
    );
  }

  /** Returns the actions that happen during a load, in the order of their times. */
  #during(entries: readonly unknown[] | undefined, path: Path): TimedAction[] {
    const timed = (entries ?? []).map((entry, index): TimedAction => {
      const file = entry as { at: string } & Partial<Record<ActionKind, unknown>>;
      const kind = ACTION_KINDS.find((each) => each in file) as ActionKind;
      const at: Path = [...path, 'during', index];
      const action = actionOf(file, kind);
      this.#must([...at, kind], this.#planner.check(action));
      return { atMs: msOf(file.at), action };
    });
    return timed.sort((a, b) => a.atMs - b.atMs);
  }

  #must(path: Path, result: Result<unknown>): void {
    if (!result.ok) throw new ScenarioMistake(path, result.message);
  }
}

function isActionKind(kind: string): kind is ActionKind {
  return (ACTION_KINDS as readonly string[]).includes(kind);
}
