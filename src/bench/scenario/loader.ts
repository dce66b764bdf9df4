/**
 * Parses the text of a scenario file and checks it. Every mistake is reported with its path, its line and what was expected.
 *
 * The zod schema of schema.ts finds *issues*, and this file turns them into *mistakes*, which are worded for the user. A *path* is a place
 * in the file, such as `['steps', 2, 'kill']`.
 */

import type { z } from 'zod';
import { explainRefusedSetting } from '../../cluster/spec/spec.ts';
import { expectedBy, formatPath, type Path, type YamlSource } from '../../io/yaml.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { list, shortened } from '../../lib/text.ts';
import { ENGINES } from '../../store/api/store.ts';
import { SETTINGS } from '../../traits/setting-names.ts';
import { traitsOf } from '../../traits/traits.ts';
import { duringHint, exampleAt, meantField } from './hints.ts';
import { findUnindented, type UnindentedFields } from './indentation.ts';
import { leadingZeroMistakes } from './leading-zero.ts';
import { withoutEmptySections, withUsualSpelling } from './normalize.ts';
import { readSource } from './overrides.ts';
import { ACTION_KINDS, AFTER_KINDS, type Scenario, STEP_KINDS, STEPS, SWEEP_NAMES, scenarioSchema } from './schema.ts';

export interface LoadedScenario {
  readonly scenario: Scenario;
  /** One line for each value that is not stored as it is written. */
  readonly warnings: readonly string[];
  /** Returns a place in the file for error messages, for example `steps.2.kill (line 31)`. */
  where(path: Path): string;
  /** Returns the fields of the mapping at this place, in the order of the file. */
  fieldsAt(path: Path): readonly string[];
}

/** The largest number of mistakes that are reported at once. */
const MAX_MISTAKES = 20;

/** Makes the allowed fields the message of an issue about unknown ones, because zod's final issues do not refer to their schema. */
const WITH_FIELDS: z.core.ParseContext<Issue> = {
  error: ({ code, inst }) => (code === 'unrecognized_keys' ? Object.keys((inst as z.ZodObject).shape).join() : undefined),
};

/**
 * Parses and checks a scenario file. `overrides` are texts like `path=value` from `--set`. The message of a failure has one line for each
 * mistake.
 */
export function loadScenario(text: string, overrides: readonly string[] = []): Result<LoadedScenario> {
  // With `accept_slow_machine: true`, a file allows a slow machine to miss its thresholds. That must not hold for thresholds that `--set`
  // adds, so it is turned off. This override comes first, so that the user can turn it on again.
  const setsThresholds = overrides.some((override) => /^expect *[.=]/.test(override.trimStart()));
  const read = readSource(text, setsThresholds ? ['accept_slow_machine=false', ...overrides] : overrides);
  if (!read.ok) return read;
  const source = read.value;
  const withoutBlanks = withoutEmptySections(withoutExtensions(source.data), source);
  const normalized = withUsualSpelling(withoutBlanks);
  const parsed = scenarioSchema.safeParse(normalized, WITH_FIELDS);
  const ofSchema = parsed.success ? [] : explainIssues(parsed.error.issues, source);
  const mistakes = [...ofSchema, ...protoSelectorMistakes(source), ...leadingZeroMistakes(source)];
  if (parsed.success && mistakes.length === 0) return toLoadedScenario(parsed.data, source);
  return fail(formatMistakes(mistakes, source));
}

function describePlace(path: Path, source: YamlSource): string {
  return `${formatPath(path)} (${source.placeOf(path)})`;
}

function toLoadedScenario(scenario: Scenario, source: YamlSource): Result<LoadedScenario> {
  const where = (path: Path): string => describePlace(path, source);
  const isInFile = (path: Path): boolean => Number.isFinite(source.offsetOf(path));
  const description = chooseDescription(scenario, isInFile);
  if (description === null) return fail(`${where(['why'])}: expected either description or why, got both`);
  // YAML reads `value: 1.10` as the number 1.1, so the step would write another text than the file shows.
  const changedValues = source.respelledNumbers().filter(({ path }) => path[0] === 'steps' && path.includes('value'));
  const warnings = changedValues.map(
    ({ path, source: text, value }) => `${where(path)}: ${text} is read as the number ${value}; write "${text}" to keep it as a text`,
  );
  return ok({
    scenario: { ...scenario, description },
    warnings,
    where,
    fieldsAt: (path) => Object.keys(valueAt(source.data, path) ?? {}),
  });
}

/**
 * `why` is another name for `description`, which is empty by default. If the file has one name and `--set` the other, `--set` wins.
 * Returns null if both come from the same source, which is a mistake.
 */
function chooseDescription({ why, description }: Scenario, isInFile: (path: Path) => boolean): string | null {
  if (why === undefined) return description;
  // `isInFile` is false only for a value of `--set`, so it is true for an absent field.
  const isWhyFromSet = !isInFile(['why']);
  const isDescriptionFromSet = !isInFile(['description']);
  if (description !== '' && isWhyFromSet === isDescriptionFromSet) return null;
  return isDescriptionFromSet ? description : why;
}

/** If a section is not indented, only that is reported, because the other issues mostly follow from it. */
function explainIssues(issues: readonly Issue[], source: YamlSource): FileMistake[] {
  const unindented = findUnindented(source.data, scenarioSchema);
  return unindented.length > 0 ? unindented.map(indentationMistake) : explainAll(issues, source, []);
}

/** Returns one line for each mistake, in the order of the file. Those of `--set` have the offset Infinity, and keep their order. */
function formatMistakes(mistakes: readonly FileMistake[], source: YamlSource): string {
  // Infinity minus Infinity is NaN, which `|| 0` turns into a tie.
  const sorted = mistakes.toSorted((a, b) => source.offsetOf(a.path) - source.offsetOf(b.path) || 0);
  const lines = new Set(sorted.slice(0, MAX_MISTAKES).map(({ path, message }) => `${describePlace(path, source)}: ${message}`));
  if (mistakes.length > MAX_MISTAKES) lines.add(`and ${mistakes.length - MAX_MISTAKES} more mistakes`);
  return [...lines].join('\n');
}

/** Leaves out fields like `x-load` at the top, which hold what is used elsewhere by an alias, as in Compose files. */
function withoutExtensions(data: unknown): unknown {
  if (typeof data !== 'object' || data === null || Array.isArray(data)) return data;
  return Object.fromEntries(Object.entries(data).filter(([name]) => !name.startsWith('x-')));
}

interface FileMistake {
  readonly path: Path;
  readonly message: string;
  /** The fields that an unknown one may stand for. */
  readonly insteadOf?: readonly Path[];
}

function indentationMistake({ section, fields }: UnindentedFields): FileMistake {
  const pronoun = fields.length === 1 ? 'it' : 'them';
  const finding = `${list(fields)} ${fields.length === 1 ? 'is' : 'are'} not indented`;
  return { path: section, message: `${finding}: move ${pronoun} two spaces further to the right than \`${section.at(-1)}:\`` };
}

type Issue = z.core.$ZodIssue;
type UnknownFieldsIssue = Extract<Issue, { code: 'unrecognized_keys' }>;
type UnionIssue = Extract<Issue, { code: 'invalid_union' }>;

/**
 * Returns the mistakes for these issues, whose paths are relative to `base`. A required field under a wrong name causes two issues: an
 * unknown field and a missing one. Only the unknown field is reported.
 */
function explainAll(issues: readonly Issue[], source: YamlSource, base: Path): FileMistake[] {
  const mistakes = issues.flatMap((issue) => explain(issue, source, base));
  const replaced = new Set(mistakes.flatMap(({ insteadOf = [] }) => insteadOf.map((path) => formatPath(path))));
  return mistakes.filter(({ path }) => valueAt(source.data, path) !== undefined || !replaced.has(formatPath(path)));
}

function explain(issue: Issue, source: YamlSource, base: Path): FileMistake[] {
  const path = [...base, ...(issue.path as (string | number)[])];
  const got = valueAt(source.data, path);
  if (issue.code === 'unrecognized_keys') return explainUnknownFields(issue, source, path, got);
  if (issue.code === 'invalid_union') return explainUnion(issue, source, path, got);
  let hint = issue.code === 'invalid_type' ? exampleAt(path) : '';
  // YAML ends an item of a list at the comma of `mean<0,5`.
  if (path[0] === 'expect' && typeof got === 'number') hint = '; a fraction is written with a point, as in mean<0.5';
  return [{ path, message: `expected ${expectedBy(issue)}, got ${describeValue(got)}${hint}` }];
}

function explainUnknownFields(issue: UnknownFieldsIssue, source: YamlSource, path: Path, got: unknown): FileMistake[] {
  // A sweep has the field `load`, too, so zod may report an invalid sweep as a load with the unknown field `sweep`. Checking the step
  // again as a sweep finds the real mistake.
  const isSweep = isStep(path) && issue.keys.includes('sweep');
  if (isSweep) {
    const asSweep = STEPS.sweep.safeParse(withUsualSpelling(withoutEmptySections(got, source, path)), WITH_FIELDS);
    return explainAll(asSweep.error?.issues ?? [], source, path);
  }
  // The schema has the settings of all stores, of which a message lists only those of the cluster's store.
  const engine = ENGINES.find((name) => name === valueAt(source.data, ['cluster', 'store']));
  const isSettings = path.join('.') === 'cluster.settings';
  if (engine !== undefined && isSettings) return issue.keys.map((key) => ({ path, message: explainRefusedSetting(traitsOf(engine), key) }));
  // `WITH_FIELDS` has put the allowed fields into the message.
  const allowed = isSettings ? SETTINGS : issue.message.split(',');
  if (path.at(-1) !== 'sweep' || !isStep(path.slice(0, -1))) return issue.keys.map((key) => unknownField(path, key, got, allowed));
  return issue.keys.map((key) => {
    const [, name] = /^settings\.(.*)/s.exec(key) ?? [];
    if (name === undefined) return unknownField(path, key, got, SWEEP_NAMES);
    if (engine !== undefined && name !== 'FAILOVER_MS')
      return { path: [...path, key], message: explainRefusedSetting(traitsOf(engine), name) };
    const ofNodes = SETTINGS.map((each) => (each === 'FAILOVER_MS' ? 'failover' : `settings.${each}`));
    return unknownField(path, key, got, ofNodes);
  });
}

/** Explains the unknown field `key` of a mapping. It tries the most specific hint first, and lists the allowed fields last. */
function unknownField(path: Path, key: string, mapping: unknown, allowed: readonly string[]): FileMistake {
  const mistake = (hint: string, insteadOf: readonly string[] = []): FileMistake => ({
    path: [...path, key],
    message: `unknown field ${JSON.stringify(key)}: ${hint}`,
    insteadOf: insteadOf.map((field) => [...path, field]),
  });
  const isInLoad = isLoadOfStep(path);
  if (isInLoad && ['during', 'after', 'quorum'].includes(key)) return mistake('it belongs beside `load`, with the same indentation');
  const meant = meantField(key, allowed);
  // An action such as `kill` that stands within a load, or beside it, belongs in the list `during`.
  const action = isInLoad || allowed.includes('during') ? meantField(key, ACTION_KINDS) : null;
  const isMisplacedAction = action !== null && !allowed.includes(action) && meant === null;
  if (isMisplacedAction) return mistake(duringHint(action));

  if (meant !== null) return mistake(`kvctl calls it ${meant}${exampleAt([...path, meant])}`, [meant]);
  // Within { }, YAML ends a text at a comma, and reads the rest as a field without a value. So `{ delay: 0-1000,n2=5 }` has the field
  // `n2=5`, and `{ quorum: 1,3 }` has the field `3`.
  const isRestOfText = /^[\w.-]+=/.test(key) || (/^\d/.test(key) && valueAt(mapping, [key]) === null);
  if (isRestOfText) return mistake('a text with a comma needs quotes within { }, and a list is written [1, 3, 5]');
  const fields = `the fields here are ${allowed.filter((field) => field !== '$schema').join(', ')}`;
  // If the mapping has none of the allowed fields, an example shows the required ones, and they are not also reported as missing.
  const hasAllowedField = allowed.some((field) => valueAt(mapping, [field]) !== undefined);
  const example = hasAllowedField ? '' : exampleAt(path);
  if (example !== '') return mistake(`${fields}${example}`, allowed);

  const isExpectOfStep = isStep(path) && key === 'expect';
  if (!isExpectOfStep) return mistake(fields);
  // The hint names the likely place of `expect`: within a request, for its response, or at the top level, for thresholds.
  const request = ['get', 'put', 'del'].find((kind) => allowed.includes(kind));
  if (request !== undefined) return mistake(`it belongs within \`${request}\`, beside \`key\`${exampleAt([...path, request, key])}`);
  return mistake(`${fields}. Thresholds are at the top level${exampleAt([key])}`);
}

/** Returns the mistake of a step or an action whose kind has another name, or lacks its value; null if it is not recognised. */
function renamedKind(path: Path, got: unknown, kinds: readonly string[]): FileMistake | null {
  if (typeof got === 'string') {
    const meant = meantField(got.split(' ')[0] ?? '', kinds);
    return meant === null
      ? null
      : { path, message: `expected a field with a value, got ${describeValue(got)}${exampleAt([...path, meant])}` };
  }
  const key = Object.keys(got ?? {}).find((name) => meantField(name, kinds) !== null);
  return key === undefined ? null : unknownField(path, key, got, kinds);
}

/**
 * Explains why a value has none of the forms that are allowed at its place. The form that was meant is the one that a field names, or
 * otherwise the one that fits best.
 */
function explainUnion(issue: UnionIssue, source: YamlSource, path: Path, got: unknown): FileMistake[] {
  const kinds = kindsAt(path);
  if (kinds !== null) return explainStepOrAction(issue, source, path, kinds);

  const best = issue.errors.toSorted((a, b) => mismatchScore(a) - mismatchScore(b))[0] ?? [];
  if (mismatchScore(best) >= WRONG_TYPE_SCORE)
    return [{ path, message: `expected ${expectedBy(issue)}, got ${describeValue(got)}${exampleAt(path)}` }];
  return explainAll(best, source, path);
}

/** Explains an invalid step or action. It must have exactly one field of `kinds`, such as `load` or `kill`, which selects its form. */
function explainStepOrAction(issue: UnionIssue, source: YamlSource, path: Path, kinds: readonly string[]): FileMistake[] {
  const got = valueAt(source.data, path);
  const found = typeof got === 'object' && got !== null ? kinds.filter((field) => Object.hasOwn(got, field)) : [];
  // An action must not stand beside `load`. The exception is `quorum`, which is also a valid field of a step with a load.
  const action = found.includes('load') ? ACTION_KINDS.find((kind) => kind !== 'quorum' && found.includes(kind)) : undefined;
  if (action !== undefined)
    return [{ path: [...path, action], message: `${action} cannot be in the same step as load: ${duringHint(action)}` }];

  // A sweep has the field `load`, too.
  const isSweep = found.length === 2 && found.includes('sweep') && found.includes('load');
  const kind = isSweep ? 'sweep' : found[0];
  if (kind === undefined)
    return [renamedKind(path, got, kinds) ?? { path, message: `expected one of ${kinds.join(', ')}, got ${describeValue(got)}` }];
  if (found.length > 1 && kind !== 'sweep')
    return [{ path, message: `expected exactly one of ${kinds.join(', ')}, got ${found.join(' and ')}` }];

  // The forms in the schema have the same order as these kinds.
  return explainAll(issue.errors[kinds.indexOf(kind)] ?? [], source, path);
}

/** Returns the fields of which a step or an action must have exactly one, such as `load` or `kill`; null at any other place. */
function kindsAt(path: Path): readonly string[] | null {
  if (isStep(path)) return STEP_KINDS;
  if (path[0] !== 'steps') return null;
  if (path.length !== 4 || typeof path[3] !== 'number') return null;
  if (path[2] === 'after') return AFTER_KINDS;
  return path[2] === 'during' ? ACTION_KINDS : null;
}

function isStep(path: Path): boolean {
  return path.length === 2 && path[0] === 'steps';
}

function isLoadOfStep(path: Path): boolean {
  return path.at(-1) === 'load' && isStep(path.slice(0, -1));
}

const WRONG_TYPE_SCORE = 1000;

/**
 * Returns how badly a value fits a form. A value of another type does not fit at all, and an unknown or missing field is worse than a
 * mistake within a field.
 */
function mismatchScore(branch: readonly Issue[]): number {
  return branch.reduce((sum, { path, code }) => {
    if (path.length === 0 && (code === 'invalid_type' || code === 'invalid_value')) return sum + WRONG_TYPE_SCORE;
    return sum + (code === 'unrecognized_keys' || code === 'invalid_type' ? 10 : 1);
  }, 0);
}

/** Finds an expectation named `__proto__`. zod drops this name silently, and an expectation that is never judged would seem to be met. */
function protoSelectorMistakes({ data }: YamlSource): FileMistake[] {
  const expect = valueAt(data, ['expect']);
  const isLost = typeof expect === 'object' && expect !== null && Object.hasOwn(expect, '__proto__');
  return isLost ? [{ path: ['expect', '__proto__'], message: 'expected a selector, got "__proto__"' }] : [];
}

function valueAt(data: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (place, field) => (typeof place === 'object' && place !== null ? (place as Record<string | number, unknown>)[field] : undefined),
    data,
  );
}

function describeValue(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (typeof value === 'number' && !Number.isFinite(value)) return `${value}, which is not a finite number`;
  return shortened(JSON.stringify(value), 60);
}
