/**
 * Converts the parts of a checked scenario file into parts of a plan: the cluster, loads, values of a sweep, actions, expected responses
 * and thresholds. Values that the file leaves out get their defaults here.
 */

import { type Action, type NetworkChange, TRAITS } from '../../cluster/model/action.ts';
import { type ClusterSpec, type ClusterSpecInput, parseSpec, parseTemporarySpec } from '../../cluster/spec/spec.ts';
import { expectedBy, type Path } from '../../io/yaml.ts';
import { parseDelays } from '../../lib/delay-plan.ts';
import { parseDistribution } from '../../lib/distribution.ts';
import { KvctlError } from '../../lib/errors.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { jsonStart, list, listItems, plainTyped } from '../../lib/text.ts';
import { type Ms, parseDuration } from '../../lib/units.ts';
import { isEngine } from '../../store/api/store.ts';
import { settingOfParameter } from '../analysis/conditions.ts';
import { metricSuggestion } from '../analysis/metrics/intended-metric.ts';
import { findRowMetric, ROW_METRICS } from '../analysis/metrics/row-metrics.ts';
import { LOSS_TOTAL_METRICS, PARITY_METRICS, STALE_METRICS } from '../analysis/metrics/step-metrics.ts';
import { termNamed, type Vocabulary } from '../analysis/metrics/threshold.ts';
import { parseThresholdWithUnits, scaleWarnings } from '../analysis/metrics/threshold-units.ts';
import { WHOLE_RUN } from '../analysis/verdict/finding.ts';
import { checkLoad, executorOf, LAB_LOAD, type LoadOptions, totalWrites } from '../plan/load.ts';
import type { DataExpectation, Expectation, SweptValues } from '../plan/plan.ts';
import { leadingZeroMistake } from './leading-zero.ts';
import type { LoadedScenario } from './loader.ts';
import { storeNamed } from './normalize.ts';
import { stepNames } from './overrides.ts';
import type { ScenarioPromotion } from './schema.ts';
import {
  ACTION_KINDS,
  type ActionKind,
  type DataExpectationText,
  MAX_REQUESTS,
  MAX_STEPS,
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

/** The values with which a row of a sweep replaces those of `cluster`. `path` is the place of the sweep in the file. */
export interface SweptCluster extends Pick<Scenario['cluster'], 'followers' | 'quorum' | 'store' | 'failover' | 'settings'> {
  readonly path: Path;
}

/**
 * Returns the cluster of the file, or that of a row. Each cluster of a plan comes from here, and so passes the same checks. Throws
 * ScenarioMistake.
 */
export function specOf(scenario: Scenario, { clusterName, target, seed }: SpecOptions, swept?: SweptCluster): ClusterSpec {
  const { network, delay = network?.delay } = scenario.cluster;
  const settings = { ...scenario.cluster.settings, ...swept?.settings };
  const { followers, quorum, store, failover } = { ...scenario.cluster, ...swept };
  if (scenario.cluster.failover !== undefined && settings['FAILOVER_MS'] !== undefined) {
    throw new ScenarioMistake(
      OPTION_PATHS['--failover'] as Path,
      'expected failover or settings.FAILOVER_MS, which are the same, got both',
    );
  }
  const isInjecting = needsInjection(scenario);
  if (isInjecting && settings['FAULT_INJECTION'] === 'off') {
    throw new ScenarioMistake(['cluster', 'settings', 'FAULT_INJECTION'], 'expected on, or nothing, because a step needs it, got "off"');
  }
  const nodeSettings = { ...settings };
  if (failover !== undefined) nodeSettings['FAILOVER_MS'] = msOf(failover);
  // A database has no fault injection. The planner says why it refuses the step.
  if (isInjecting && !isEngine(store ?? '')) nodeSettings['FAULT_INJECTION'] = 'on';
  const input: ClusterSpecInput = {
    name: clusterName,
    followers,
    quorum,
    store,
    delay: delay === undefined ? undefined : `${delay}`,
    seed: seed ?? scenario.seed,
    target: target ?? scenario.target,
    settings: Object.fromEntries(Object.entries(nodeSettings).map(([name, value]) => [name, `${value}`])),
  };
  try {
    // `parseTemporarySpec` lets kvctl's own nodes skip fsync by default. A sweep of stores does not use it, so that all stores sync their
    // files.
    const comparesStores = scenario.steps.some((step) => 'sweep' in step && step.sweep?.store !== undefined);
    return comparesStores ? parseSpec(input) : parseTemporarySpec(input);
  } catch (error) {
    if (!(error instanceof KvctlError)) throw error;
    const { option = '', setting } = error.detail;
    const isAboutFailover = failover !== undefined && setting === 'FAILOVER_MS';
    const path = OPTION_PATHS[isAboutFailover ? '--failover' : option] ?? ['cluster'];
    if (swept === undefined) throw new ScenarioMistake(path, error.finding);
    // The cluster of the file has passed, so the sweep is the cause: by its own value, or by one that does not fit a field of `cluster`.
    if (path.at(-1) === 'failover' && swept.failover !== undefined) throw new ScenarioMistake([...swept.path, 'failover'], error.finding);
    if (setting !== undefined && swept.settings?.[setting] !== undefined)
      throw new ScenarioMistake([...swept.path, `settings.${setting}`], error.finding);
    throw new ScenarioMistake(swept.path, `a row does not fit \`${path.join('.')}\`: ${error.finding}`);
  }
}

/** Returns a step, followed by the entries of its `during` and its `after`. */
export function withEntries(step: Scenario['steps'][number]): object[] {
  return 'load' in step ? [step, ...(step.during ?? []), ...(step.after ?? [])] : [step];
}

/** Returns whether a step needs nodes that were started with fault injection. */
function needsInjection({ steps }: Scenario): boolean {
  const actions = steps.flatMap(withEntries);
  return ACTION_KINDS.some((kind) => TRAITS[kind].needsInjection && actions.some((action) => kind in action));
}

/** The places in a scenario file that correspond to the options in the errors of parseSpec. */
const OPTION_PATHS: Readonly<Record<string, Path>> = {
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
export function loadOf(config: ScenarioLoad, path: Path): LoadOptions {
  // As with the options of `bench`, a load with a duration and without `writes` lasts that long, so it gets no default count.
  const defaultWrites = config.duration === undefined ? LAB_LOAD.writes : null;
  const executor = config.executor ?? executorOf({ rate: config.rate ?? null, writes: config.writes ?? defaultWrites });
  if (config.executor === undefined && config.stages !== undefined) {
    throw new ScenarioMistake(path, 'stages: expected an executor beside them, ramping-vus or ramping-arrival-rate, got none');
  }
  const hasWriteCount = executor.endsWith('-iterations');
  if (executor === 'ramping-vus' && config.concurrency !== undefined) {
    throw new ScenarioMistake(path, `${executor}: expected no concurrency, because its stages say how many are in flight`);
  }
  const load: LoadOptions = {
    executor,
    writes: config.writes ?? (hasWriteCount ? LAB_LOAD.writes : null),
    durationMs: config.duration === undefined ? null : msOf(config.duration),
    concurrency: config.concurrency ?? LAB_LOAD.concurrency,
    keys: config.keys ?? LAB_LOAD.keys,
    valueBytes: config.value_bytes ?? LAB_LOAD.valueBytes,
    readShare: config.read_share ?? 0,
    readAfterMs: config.read_after === undefined ? null : msOf(config.read_after),
    hasMinVersion: config.min_version ?? false,
    readFrom: config.read_from?.trim() ?? LAB_LOAD.readFrom,
    readQuorum: config.read_quorum ?? LAB_LOAD.readQuorum,
    rate: config.rate ?? null,
    stages: (config.stages ?? []).map(({ duration, target }) => ({ durationMs: msOf(duration), target })),
    start: config.start ?? 0,
    warmup: config.warmup ?? 0,
  };
  if (load.readAfterMs !== null && load.readShare > 0)
    throw new ScenarioMistake(path, '`read_after` cannot be used with `read_share`, because one percentage would mix two kinds of reads');
  const validation = checkLoad(load, (field) => field);
  if (!validation.ok) throw new ScenarioMistake(path, validation.message);
  const writes = totalWrites(load);
  if (writes !== null && writes > MAX_REQUESTS) {
    throw new ScenarioMistake(path, `expected at most ${MAX_REQUESTS} writes of all clients together, got ${writes}`);
  }
  return load;
}

/** Returns the action that the field `kind` of a step, or of an entry of `during`, describes. Throws ScenarioMistake. */
export function actionOf(config: Partial<Record<ActionKind, unknown>>, kind: ActionKind, path: Path): Action {
  switch (kind) {
    case 'quorum':
      return { kind, quorum: config.quorum as number };
    case 'network':
      return { kind, change: networkOf(config.network as ScenarioNetwork) };
    case 'partition':
    case 'heal': {
      const groups = [config[kind] as string | string[]].flat();
      // An empty list heals all links.
      return { kind, groups: kind === 'heal' && groups.join() === 'all' ? [] : groups };
    }
    case 'slow-disk': {
      const { nodes, by } = config[kind] as ScenarioSlowDisk;
      return { kind, nodes, by: unwrap(parseDistribution(`${by}`)) };
    }
    case 'promote': {
      const given = config[kind] as ScenarioPromotion;
      if (typeof given === 'string') return { kind, nodes: given };
      const isAlone = given.gather === 'none';
      if (isAlone && !given.force) {
        const message = 'expected `force: true` with `gather: none`: the data of one node alone may lack acknowledged writes';
        throw new ScenarioMistake([...path, kind, 'gather'], message);
      }
      return { kind, nodes: given.node, ...(given.force && { isForced: true }), ...(isAlone && { isAlone }) };
    }
    default:
      return { kind, nodes: config[kind] as string };
  }
}

export function networkOf({ delay, loss, nodes = 'followers' }: ScenarioNetwork): NetworkChange {
  return { nodes, delay: delay === undefined ? null : unwrap(parseDelays(`${delay}`)), loss: loss ?? null };
}

export function expectationOf(expect: DataExpectationText | undefined): DataExpectation {
  if (expect === undefined || expect === 'ok') return { kind: 'ok' };
  if ('error' in expect) return { kind: 'error', codes: [expect.error].flat() };
  return { kind: 'value', valueText: JSON.stringify(expect.value) };
}

export function msOf(text: string): Ms {
  return unwrap(parseDuration(text));
}

/** Returns the value of a text that the schema has checked before. */
function unwrap<T>(parsed: Result<T>): T {
  if (parsed.ok) return parsed.value;
  throw new Error(parsed.message);
}

export type SweepInput = string | number | boolean | readonly (string | number | boolean)[];

/** Returns the values of a sweep in their order, with ranges like `1-5` written out. Fails if a value is wrong or occurs twice. */
export function sweepValues(parameter: SweepParameter, given: SweepInput): Result<string[]> {
  // A delay such as `0-100` is one value, and not a range of values. So is a selector such as `n2,n3`.
  const isOneValue = (['delay', 'failover', 'read_after', 'read_from'] as SweepParameter[]).includes(parameter);
  // The values of a setting can be any texts, such as `200ms`.
  const asTexts = (text: string): string[] | null =>
    settingOfParameter(parameter) === null ? null : text.split(',').map((part) => part.trim());
  const expand = (text: string) => (isOneValue ? [text] : (expandValues(text) ?? asTexts(text)));
  const values = Array.isArray(given) ? given.map(String) : expand(`${given}`);
  if (values === null) return fail(`expected values like 1-5 or [1, 3, 5], got ${JSON.stringify(given)}`);
  if (values.length > MAX_STEPS) return fail(`expected at most ${MAX_STEPS} values, got more`);
  const normalized: string[] = [];
  for (const value of values) {
    const zeroMistake = leadingZeroMistake(value);
    if (zeroMistake !== null) return fail(zeroMistake);
    const parsed = SWEPT_VALUES[parameter].safeParse(typedValue(parameter, value));
    const [mistake] = parsed.error?.issues ?? [];
    if (mistake !== undefined) return fail(`expected ${expectedBy(mistake)}, got ${JSON.stringify(numberOrText(value))}`);
    // Numbers keep their spelling, because it is part of the names of rows. The 0 of a duration must become `0ms`.
    const keepsSpelling = typeof numberOrText(value) === 'number' && parameter !== 'failover' && parameter !== 'read_after';
    normalized.push(keepsSpelling ? value : `${parsed.data}`);
  }

  const hasDuplicate = new Set(normalized).size < normalized.length;
  return hasDuplicate ? fail(`expected every value once, got ${values.join(', ')}`) : ok(normalized);
}

/** Returns the load with those of the swept values that belong to a load. */
export function withParameters(load: ScenarioLoad, values: SweptValues): ScenarioLoad {
  const sweptFields = SWEPT_LOAD.filter((field) => field in values);
  return { ...load, ...Object.fromEntries(sweptFields.map((field) => [field, typedValue(field, values[field] as string)])) };
}

/** Expands numbers and ranges like `1,3-5`, or splits another comma list; null if the text is neither. */
function expandValues(text: string): string[] | null {
  const ranges = listItems(plainTyped(text))
    .slice(0, MAX_STEPS + 1)
    .map(expandRange);
  if (ranges.every((range) => range !== null)) return ranges.flat();
  // The other lists have only decimals and percentages, like `0.1,5%`, or only words, like `redis,etcd`.
  return /^[\d.,%\s]+$|^[a-z,\s]+$/i.test(text) ? text.split(',').map((part) => part.trim()) : null;
}

/** Expands `3` or `3-5`; null for another text. A range that is too long for a sweep is cut just after the limit. */
function expandRange(text: string): string[] | null {
  const match = /^(0|[1-9]\d{0,8})(?:\s*-\s*(\d{1,9}))?$/.exec(text);
  if (match === null) return null;
  const [, first, last = first] = match;
  const length = Math.min(Number(last) - Number(first) + 1, MAX_STEPS + 1);
  return length > 0 ? Array.from({ length }, (_, index) => `${Number(first) + index}`) : null;
}

/** Returns a swept value as the field of the same name has it. */
function typedValue(parameter: SweepParameter, text: string): string | number | boolean {
  if (parameter === 'min_version' && (text === 'true' || text === 'false')) return text === 'true';
  return numberOrText(parameter === 'store' ? storeNamed(text) : text);
}

/** Returns a number if the text is one, as YAML does. */
function numberOrText(text: string): string | number {
  // Negative zero would pass a minimum of 0, and name a row "-0".
  return /^-?\d+(\.\d+)?$/.test(text) && !Object.is(Number(text), -0) ? Number(text) : text;
}

/** A part of a run whose results thresholds can be about. */
export interface ExpectationTarget {
  /** The name in the results. */
  readonly subject: string;
  readonly step: string;
  /** `part` is the period between two changes of the settings during a load. */
  readonly kind: 'row' | 'part' | 'stale' | 'parity' | 'lossTotal';
  /** The values that distinguish it within its step, for example `quorum=3` and `after=50ms`; none if the step has only one result. */
  readonly valueSelectors: readonly string[];
}

export const ALL_ROWS = 'all';

type BindResult =
  | {
      readonly ok: true;
      readonly expectations: readonly Expectation[];
      /** The place of each in the file. */
      readonly paths: ReadonlyMap<Expectation, Path>;
      readonly warnings: readonly string[];
    }
  | { readonly ok: false; readonly path: Path; readonly message: string };

/** The metrics that thresholds can name, by the kind of result. `lossTotal` is the number of lost writes of the whole run. */
const VOCABULARIES: Readonly<Record<ExpectationTarget['kind'], Vocabulary>> = {
  row: ROW_METRICS,
  part: ROW_METRICS,
  stale: STALE_METRICS,
  parity: PARITY_METRICS,
  lossTotal: LOSS_TOTAL_METRICS,
};

/** Returns why the field `metrics` cannot have this name; null if it is a metric of a load or of a `stale-reads` step of the file. */
export function metricMistake(name: string, targets: readonly ExpectationTarget[]): string | null {
  const kinds = [
    { step: 'a load', vocabulary: ROW_METRICS, isMetric: findRowMetric(name) !== undefined },
    { step: 'a `stale-reads` step', vocabulary: STALE_METRICS, isMetric: termNamed(STALE_METRICS, name) !== undefined },
  ];
  const inFile = kinds.filter(({ vocabulary }) => targets.some(({ kind }) => VOCABULARIES[kind] === vocabulary));
  if (inFile.some(({ isMetric }) => isMetric)) return null;
  if (inFile.length === 0) return '`metrics` needs a load or a `stale-reads` step, and the file has neither: remove the field';
  const vocabulary: Vocabulary = inFile.flatMap((kind): Vocabulary => kind.vocabulary);
  const other = kinds.find(({ isMetric }) => isMetric);
  const remark = other === undefined ? metricSuggestion(name, vocabulary) : `, which needs ${other.step}`;
  const names = new Set(vocabulary.map(({ names: [first], hasArgument }) => (hasArgument ? `${first}(N)` : first)));
  return `expected the name of a metric, without a limit or a formula (${[...names].join(', ')}), got ${jsonStart(name)}${remark}`;
}

/** A threshold counts once for each row that it selects. */
const MAX_CHECKS = 20_000;

const LOSS_TOTAL: ExpectationTarget = { subject: WHOLE_RUN, step: WHOLE_RUN, kind: 'lossTotal', valueSelectors: [] };

function isOnLossTotal(threshold: string): boolean {
  return /\blost_total\b/.test(threshold);
}

/**
 * Connects the thresholds of a scenario with the results that they are about. A selector is `all` (every row), the name of a step, a
 * value of a sweep (`quorum=3`), or several of these (`crash quorum=3`). A selector that matches nothing is a mistake, because its
 * thresholds would never be judged.
 */
export function bindExpectations(file: LoadedScenario, targets: readonly ExpectationTarget[]): BindResult {
  const paths = new Map<Expectation, Path>();
  const seen = new Set<string>();
  const warnings = new Set<string>();
  let checks = 0;
  for (const [selector, thresholds] of Object.entries(file.scenario.expect ?? {})) {
    const trimmed = selector.trim();
    const selectsAll = trimmed === ALL_ROWS;
    const matching = targets.filter((target) => matches(trimmed, target));
    // `lost_total` is about the whole run, so a selector with only such thresholds needs no matching result.
    if (matching.length === 0 && !thresholds.every(isOnLossTotal))
      return { ok: false, path: ['expect', selector], message: whyUnmatched(trimmed, targets, file) };

    for (const [index, text] of thresholds.entries()) {
      const path: Path = ['expect', selector, index];
      if (isOnLossTotal(text) && !selectsAll)
        return { ok: false, path, message: `lost_total counts the writes of all steps: put it under "${ALL_ROWS}"` };
      const targetsOfThreshold = isOnLossTotal(text) ? [LOSS_TOTAL] : matching;
      checks += targetsOfThreshold.length;
      if (checks > MAX_CHECKS)
        return { ok: false, path, message: `expected at most ${MAX_CHECKS} thresholds of all rows together, got more` };
      for (const { subject, kind } of targetsOfThreshold) {
        const threshold = parseThresholdWithUnits(text, VOCABULARIES[kind]);
        if (!threshold.ok) return { ok: false, path, message: threshold.message };
        const { value } = threshold;
        for (const warning of scaleWarnings(value, text, VOCABULARIES[kind])) warnings.add(warning);
        // The same threshold may be given for `all` and for a step. It is judged once.
        const name = `${subject}\n${value.text}`;
        if (!seen.has(name)) paths.set({ subject, threshold: value }, path);
        seen.add(name);
      }
    }
  }
  return { ok: true, expectations: [...paths.keys()], paths, warnings: [...warnings] };
}

function matches(selector: string, { subject, step, kind, valueSelectors }: ExpectationTarget): boolean {
  if (selector === subject || (selector === ALL_ROWS && kind === 'row')) return true;
  return wordsOf(selector).every((word) => word === step || valueSelectors.includes(word));
}

/** Splits a selector like `crash quorum=3 delay=50` before each `name=`. It does not split at other spaces, which a value may contain. */
function wordsOf(selector: string): string[] {
  return selector.split(/ (?=[a-z_]+(?:\.\w+)?=)/);
}

/** Returns why a selector matches no result, and what can be selected instead. */
function whyUnmatched(selector: string, targets: readonly ExpectationTarget[], { scenario }: LoadedScenario): string {
  const steps = new Set(targets.map(({ step }) => step));
  if (selector === ALL_ROWS) {
    const other = steps.size === 0 ? 'remove this expectation' : `select ${[...steps].join(' or ')}`;
    return `"${ALL_ROWS}" selects the loads and sweeps, but no step is one: add a step such as \`load: { writes: 100 }\`, or ${other}`;
  }
  const values = new Set(targets.flatMap(({ valueSelectors }) => valueSelectors));
  const unknown = wordsOf(selector).find((word) => !steps.has(word) && !values.has(word));
  if (unknown === undefined) return `no result has ${list(wordsOf(selector))} together`;
  const all = targets.some(({ kind }) => kind === 'row') ? [ALL_ROWS] : [];
  const choice = steps.size === 0 ? 'add a load, a sweep or a parity step' : `select ${[...all, ...steps].join(' or ')}`;
  const [, parameter] = /^([a-z_]+(?:\.\w+)?)=/.exec(unknown) ?? [];
  if (parameter !== undefined) {
    const known = [...values].filter((value) => value.startsWith(`${parameter}=`));
    if (known.length > 0) return `no result has ${unknown}: select ${known.join(' or ')}`;
    const reason = parameter in SWEPT_VALUES ? `no step sweeps ${parameter}` : `no result has ${unknown}`;
    return `${reason}: ${choice}`;
  }

  const quoted = JSON.stringify(unknown);
  const isStep = stepNames(scenario.steps).includes(unknown);
  return isStep ? `the step ${quoted} has no metrics: ${choice}` : `no step is named ${quoted}: ${choice}`;
}
