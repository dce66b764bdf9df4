/**
 * Converts the parts of a checked scenario file into parts of a plan: the cluster, loads, values of a sweep, actions, expected responses
 * and thresholds. Values that the file leaves out get their defaults here.
 */

import { type Action, type NetworkChange, TRAITS } from '../../cluster/model/action.ts';
import { type ClusterSpec, type ClusterSpecInput, parseSpec } from '../../cluster/spec/spec.ts';
import { expectedBy, type Path } from '../../io/yaml.ts';
import { parseDelays } from '../../lib/delay-plan.ts';
import { parseDistribution } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { type Ms, parseDuration } from '../../lib/units.ts';
import { isEngine } from '../../store/api/store.ts';
import { parseThreshold, type Vocabulary } from '../measure/threshold.ts';
import { PARITY_METRICS, ROW_METRICS, STALE_METRICS } from '../measure/threshold-metrics.ts';
import { withoutUnits } from '../measure/threshold-units.ts';
import { parseQuorums } from '../plan/command-plans.ts';
import { checkLoad, executorOf, LAB_LOAD, type LoadOptions, totalWrites } from '../plan/load.ts';
import type { DataExpectation, Expectation } from '../plan/plan.ts';
import { storeNamed } from './normalize.ts';
import {
  ACTION_KINDS,
  type ActionKind,
  type DataExpectationText,
  MAX_REQUESTS,
  type Scenario,
  type ScenarioLoad,
  type ScenarioNetwork,
  type ScenarioSlowDisk,
  SWEPT_LOAD,
  SWEPT_VALUES,
  type SweepParameter,
} from './schema.ts';

/** A mistake in a scenario file that shows only when its parts are put together, with its place in the file. */
export class ScenarioMistake extends Error {
  readonly path: Path;

  constructor(path: Path, message: string) {
    super(message);
    this.path = path;
  }
}

export interface SpecOptions {
  /** The name of the cluster that is started for the run. */
  readonly clusterName: string;
  /** Replaces the target of the file, unless it is null. */
  readonly target: 'local' | 'compose' | null;
  readonly seed: number | null;
}

/** Returns the cluster that the scenario asks for. Throws ScenarioMistake if its settings contradict each other. */
export function specOf(scenario: Scenario, { clusterName, target, seed }: SpecOptions): ClusterSpec {
  const { followers, quorum, store, network, failover, settings = {}, delay = network?.delay } = scenario.cluster;
  if (failover !== undefined && settings['FAILOVER_MS'] !== undefined) {
    throw new ScenarioMistake(PLACES['--failover'] as Path, 'expected failover or settings.FAILOVER_MS, which are the same, got both');
  }
  const isInjecting = needsInjection(scenario);
  if (isInjecting && settings['FAULT_INJECTION'] === 'off') {
    throw new ScenarioMistake(['cluster', 'settings', 'FAULT_INJECTION'], 'expected on, or nothing, because a step needs it, got "off"');
  }
  const all = {
    ...settings,
    ...(failover === undefined ? {} : { FAILOVER_MS: msOf(failover) }),
    // A database has no settings of nodes. The planner says why it refuses the step.
    ...(isInjecting && !isEngine(store ?? '') ? { FAULT_INJECTION: 'on' } : {}),
  };
  const input: ClusterSpecInput = {
    name: clusterName,
    followers,
    quorum,
    store,
    delay: delay === undefined ? undefined : `${delay}`,
    seed: seed ?? scenario.seed,
    target: target ?? scenario.target,
    settings: Object.fromEntries(Object.entries(all).map(([name, value]) => [name, `${value}`])),
  };
  try {
    return parseSpec(input);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    const [, option = '', message = error.message] = /^(--[a-z]+): (.*)$/s.exec(error.message) ?? [];
    const isOfFailover = failover !== undefined && message.includes('FAILOVER_MS');
    throw new ScenarioMistake(PLACES[isOfFailover ? '--failover' : option] ?? ['cluster'], message);
  }
}

/** Returns whether some step does what only nodes can do that take such orders. */
function needsInjection({ steps }: Scenario): boolean {
  const actions = steps.flatMap((step) => [step, ...('during' in step ? (step.during ?? []) : [])]);
  return ACTION_KINDS.some((kind) => TRAITS[kind].needsInjection && actions.some((action) => kind in action));
}

/** The places in a scenario file that correspond to the options in the messages of parseSpec. */
const PLACES: Readonly<Record<string, Path>> = {
  '--followers': ['cluster', 'followers'],
  '--quorum': ['cluster', 'quorum'],
  '--store': ['cluster', 'store'],
  '--delay': ['cluster', 'network', 'delay'],
  '--set': ['cluster', 'settings'],
  '--failover': ['cluster', 'failover'],
  '--target': ['target'],
  '--seed': ['seed'],
};

/** Returns the load of a step. Missing values are those of the course's lab. Throws ScenarioMistake if the load contradicts itself. */
export function loadOf(file: ScenarioLoad, path: Path): LoadOptions {
  // Like the options of `bench`: a load with only a duration lasts that long.
  const implied = executorOf({ rate: file.rate ?? null, writes: file.writes ?? (file.duration === undefined ? LAB_LOAD.writes : null) });
  const { executor = implied } = file;
  if (file.executor === undefined && file.stages !== undefined) {
    throw new ScenarioMistake(path, 'stages: expected an executor beside them, ramping-vus or ramping-arrival-rate, got none');
  }
  const isCounted = executor.endsWith('-iterations');
  if (executor === 'ramping-vus' && file.concurrency !== undefined) {
    throw new ScenarioMistake(path, `${executor}: expected no concurrency, because its stages say how many are in flight`);
  }
  const load: LoadOptions = {
    executor,
    writes: file.writes ?? (isCounted ? LAB_LOAD.writes : null),
    durationMs: file.duration === undefined ? null : msOf(file.duration),
    concurrency: file.concurrency ?? LAB_LOAD.concurrency,
    keys: file.keys ?? LAB_LOAD.keys,
    valueBytes: file.value_bytes ?? LAB_LOAD.valueBytes,
    readShare: file.read_share ?? 0,
    rate: file.rate ?? null,
    stages: (file.stages ?? []).map(({ duration, target }) => ({ durationMs: msOf(duration), target })),
    start: file.start ?? 0,
    warmup: file.warmup ?? 0,
  };
  const possible = checkLoad(load, (field) => field);
  if (!possible.ok) throw new ScenarioMistake(path, possible.message);
  const writes = totalWrites(load);
  if (writes !== null && writes > MAX_REQUESTS) {
    throw new ScenarioMistake(path, `expected at most ${MAX_REQUESTS} writes of all clients together, got ${writes}`);
  }
  return load;
}

/** Returns the action that the member `kind` of a step, or of an entry of `during`, describes. */
export function actionOf(file: Partial<Record<ActionKind, unknown>>, kind: ActionKind): Action {
  switch (kind) {
    case 'quorum':
      return { kind, quorum: file.quorum as number };
    case 'network':
      return { kind, change: networkOf(file.network as ScenarioNetwork) };
    case 'partition':
    case 'heal': {
      const groups = [file[kind] as string | string[]].flat();
      // An empty list heals all links.
      return { kind, groups: kind === 'heal' && groups.join() === 'all' ? [] : groups };
    }
    case 'slow-disk': {
      const { nodes, by } = file[kind] as ScenarioSlowDisk;
      return { kind, nodes, by: checked(parseDistribution(`${by}`)) };
    }
    default:
      return { kind, nodes: file[kind] as string };
  }
}

export function networkOf({ delay, loss, nodes = 'followers' }: ScenarioNetwork): NetworkChange {
  return { nodes, delay: delay === undefined ? null : checked(parseDelays(`${delay}`)), loss: loss ?? null };
}

export function expectationOf(expect: DataExpectationText | undefined): DataExpectation {
  if (expect === undefined || expect === 'ok') return { kind: 'ok' };
  if ('error' in expect) return { kind: 'error', code: expect.error };
  return { kind: 'value', valueText: JSON.stringify(expect.value) };
}

export function msOf(text: string): Ms {
  return checked(parseDuration(text));
}

/** Returns the value of a text that the schema has checked before. */
function checked<T>(parsed: Result<T>): T {
  if (parsed.ok) return parsed.value;
  throw new Error(parsed.message);
}

type Given = string | number | readonly (string | number)[];

/** Returns the values of a sweep in their order, with ranges like `1-5` written out. Fails if a value is wrong or occurs twice. */
export function sweepValues(parameter: SweepParameter, given: Given): Result<string[]> {
  const isText = parameter === 'delay' || parameter === 'failover';
  const single = (text: string) => (isText ? [text] : expand(text));
  const values = Array.isArray(given) ? given.map(String) : single(`${given}`);
  if (values === null) return fail(`expected values like 1-5 or [1, 3, 5], got ${JSON.stringify(given)}`);
  const usual: string[] = [];
  for (const value of values) {
    const parsed = SWEPT_VALUES[parameter].safeParse(typed(parameter === 'store' ? storeNamed(value) : value));
    const [mistake] = parsed.error?.issues ?? [];
    if (mistake !== undefined) return fail(`expected ${expectedBy(mistake)}, got ${JSON.stringify(value)}`);
    // Numbers keep their spelling, because it is part of the names of rows.
    usual.push(typeof typed(value) === 'number' && parameter !== 'failover' ? value : `${parsed.data}`);
  }
  return new Set(usual).size < usual.length ? fail(`expected every value once, got ${values.join(', ')}`) : ok(usual);
}

/** Returns the load with the swept value, if the parameter belongs to the load. */
export function withParameter(load: ScenarioLoad, parameter: SweepParameter, value: string): ScenarioLoad {
  return SWEPT_LOAD.some((field) => field === parameter) ? { ...load, [parameter]: Number(value) } : load;
}

function expand(text: string): string[] | null {
  const range = parseQuorums(text);
  if (range.ok) return range.value.map(String);
  return /^[\d.,%\s]+$|^[a-z,\s]+$/i.test(text) ? text.split(',').map((part) => part.trim()) : null;
}

/** Returns a number if the text is one, as YAML does. */
function typed(text: string): string | number {
  return /^\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}

/** A part of a run whose results thresholds can be about. */
export interface ExpectationTarget {
  /** The name in the results. */
  readonly subject: string;
  readonly step: string;
  /** part: of a row whose settings change during its load. */
  readonly kind: 'row' | 'part' | 'stale' | 'parity';
  /** The value that distinguishes it within its step, for example `quorum=3` or `after=50ms`; null if the step has only one result. */
  readonly at: string | null;
}

export const ALL_ROWS = 'all';

type Bound =
  | { readonly ok: true; readonly expectations: readonly Expectation[] }
  | { readonly ok: false; readonly path: Path; readonly message: string };

const VOCABULARIES: Readonly<Record<ExpectationTarget['kind'], Vocabulary>> = {
  row: ROW_METRICS,
  part: ROW_METRICS,
  stale: STALE_METRICS,
  parity: PARITY_METRICS,
};

/**
 * Connects the thresholds of a scenario with the results that they are about. A selector is `all` (every row), the name of a step, a
 * value of a sweep (`quorum=3`), or a step and a value (`three-down quorum=3`). A selector that matches nothing is a mistake, because its
 * thresholds would never be judged.
 */
export function bindExpectations(expect: Readonly<Record<string, readonly string[]>>, subjects: readonly ExpectationTarget[]): Bound {
  const expectations: Expectation[] = [];
  const known = new Set<string>();
  for (const [selector, thresholds] of Object.entries(expect)) {
    const meant = subjects.filter((subject) => matches(selector.trim(), subject));
    if (meant.length === 0) {
      const all = subjects.some(({ kind }) => kind === 'row') ? [ALL_ROWS] : [];
      const names = subjects.flatMap(({ step, at }) => (at === null ? [step] : [step, at]));
      const selectors = names.length === 0 ? ['no expectation of steps that find no figures'] : new Set([...all, ...names]);
      return { ok: false, path: ['expect', selector], message: `expected ${[...selectors].join(', ')}, got ${JSON.stringify(selector)}` };
    }
    for (const [index, text] of thresholds.entries()) {
      for (const { subject, kind } of meant) {
        const threshold = parseThreshold(withoutUnits(text), VOCABULARIES[kind]);
        if (!threshold.ok) return { ok: false, path: ['expect', selector, index], message: threshold.message };
        const { value } = threshold;
        // The same threshold may be given for `all` and for a step. It is judged once.
        const name = `${subject}\n${value.text}`;
        if (!known.has(name)) expectations.push({ subject, threshold: value });
        known.add(name);
      }
    }
  }
  return { ok: true, expectations };
}

function matches(selector: string, { subject, step, kind, at }: ExpectationTarget): boolean {
  return selector === subject || selector === step || selector === at || (selector === ALL_ROWS && kind === 'row');
}
