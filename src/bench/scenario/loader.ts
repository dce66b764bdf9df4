/** Parses the text of a scenario file and checks it. Every mistake is reported with its path, its line and what was expected. */

import type { z } from 'zod';
import { explainRefusedSettings } from '../../cluster/spec/spec.ts';
import { traitsOf } from '../../databases/traits.ts';
import { expectedBy, formatPath, type Path, type YamlSource } from '../../io/yaml.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { list } from '../../lib/text.ts';
import { ENGINES } from '../../store/api/store.ts';
import { duringHint, exampleAt, meantField } from './hints.ts';
import { findUnindented, type UnindentedFields } from './indentation.ts';
import { withoutEmptySections, withUsualSpelling } from './normalize.ts';
import { readSource } from './overrides.ts';
import { ACTION_KINDS, type Scenario, STEP_KINDS, STEPS, scenarioSchema } from './schema.ts';

export interface LoadedScenario {
  readonly scenario: Scenario;
  /** One line for each value that is not stored as it is written. */
  readonly warnings: readonly string[];
  /** Returns a place in the file for error messages, for example `steps.2.kill (line 31)`. */
  where(path: Path): string;
  /** Returns false if the value at this place comes from `--set`. */
  isInFile(path: Path): boolean;
  /** Returns the fields of the mapping at this place, in the order of the file. */
  fieldsAt(path: Path): readonly string[];
}

/** The largest number of mistakes that are reported at once. */
const MAX_MISTAKES = 20;

const SWEEP_WITHOUT_LOAD =
  'a sweep needs `load` in the same step: write `load: { writes: 100 }` below `sweep`, with the same indentation and without a dash';

/** Makes the allowed fields the message of an issue about unknown ones, because zod's final issues do not refer to their schema. */
const WITH_FIELDS: z.core.ParseContext<Issue> = {
  error: ({ code, inst }) => (code === 'unrecognized_keys' ? Object.keys((inst as z.ZodObject).shape).join() : undefined),
};

/**
 * Parses and checks a scenario file. `overrides` are texts like `path=value` from `--set`. The message of a failure has one line for each
 * mistake.
 */
export function loadScenario(text: string, overrides: readonly string[] = []): Result<LoadedScenario> {
  // The file's leniency is for its own thresholds. It comes first, so that the user can turn it on again.
  const strictness = overrides.some((override) => /^expect *[.=]/.test(override.trimStart())) ? ['accept_slow_machine=false'] : [];
  const source = readSource(text, [...strictness, ...overrides]);
  if (!source.ok) return source;
  const where = (path: Path) => `${formatPath(path)} (${source.value.placeOf(path)})`;
  const parsed = scenarioSchema.safeParse(
    withUsualSpelling(withoutEmptySections(withoutExtensions(source.value.data), source.value)),
    WITH_FIELDS,
  );
  const unindented = parsed.success ? [] : findUnindented(source.value.data, scenarioSchema).map(indentationMistake);
  // The other mistakes mostly follow from a wrong indentation.
  const ofSchema = unindented.length > 0 ? unindented : explainAll(parsed.error?.issues ?? [], source.value, []);
  const mistakes = [...ofSchema, ...lostSelectors(source.value)];
  if (parsed.success && mistakes.length === 0) {
    const { why, description } = parsed.data;
    const isInFile = (path: Path): boolean => Number.isFinite(source.value.offsetOf(path));
    if (why !== undefined && description !== '' && isInFile(['why']) === isInFile(['description']))
      return fail(`${where(['why'])}: expected either description or why, got both`);
    // A value of --set replaces that of the file under either name.
    const scenario = { ...parsed.data, description: why !== undefined && isInFile(['description']) ? why : description };
    const warnings = source.value
      .respelledNumbers()
      .filter(({ path }) => path[0] === 'steps' && path.includes('value'))
      .map(
        ({ path, source: text, value }) => `${where(path)}: ${text} is read as the number ${value}; write "${text}" to keep it as a text`,
      );
    return ok({ scenario, warnings, where, isInFile, fieldsAt: (path) => Object.keys(valueAt(source.value.data, path) ?? {}) });
  }
  mistakes.sort((a, b) => source.value.offsetOf(a.path) - source.value.offsetOf(b.path) || 0);
  const told = mistakes.slice(0, MAX_MISTAKES).map(({ path, message }) => `${where(path)}: ${message}`);
  const more = mistakes.length > MAX_MISTAKES ? [`and ${mistakes.length - MAX_MISTAKES} more mistakes`] : [];
  return fail([...new Set(told), ...more].join('\n'));
}

/** Leaves out fields like `x-load` at the top, which hold what is used elsewhere by an alias, as in Compose files. */
function withoutExtensions(data: unknown): unknown {
  if (typeof data !== 'object' || data === null || Array.isArray(data)) return data;
  return Object.fromEntries(Object.entries(data).filter(([name]) => !name.startsWith('x-')));
}

interface Mistake {
  readonly path: Path;
  readonly message: string;
  /** The fields that an unknown one may stand for. */
  readonly insteadOf?: readonly Path[];
}

function indentationMistake({ section, fields }: UnindentedFields): Mistake {
  const pronoun = fields.length === 1 ? 'it' : 'them';
  const finding = `${list(fields)} ${fields.length === 1 ? 'is' : 'are'} not indented`;
  return { path: section, message: `${finding}: move ${pronoun} two spaces further to the right than \`${section.at(-1)}:\`` };
}

type Issue = z.core.$ZodIssue;
type UnionIssue = Extract<Issue, { code: 'invalid_union' }>;

/** Leaves out a missing field if an unknown one stands in its place, because that is one mistake. */
function explainAll(issues: readonly Issue[], source: YamlSource, base: Path): Mistake[] {
  const mistakes = issues.flatMap((issue) => explain(issue, source, base));
  const replaced = new Set(mistakes.flatMap(({ insteadOf = [] }) => insteadOf.map((path) => formatPath(path))));
  return mistakes.filter(({ path }) => valueAt(source.data, path) !== undefined || !replaced.has(formatPath(path)));
}

function explain(issue: Issue, source: YamlSource, base: Path): Mistake[] {
  const path = [...base, ...(issue.path as (string | number)[])];
  const got = valueAt(source.data, path);
  if (issue.code === 'unrecognized_keys') {
    // The step is a sweep with a mistake in it. Because a sweep has the member `load`, too, zod reports it as a load with an unknown
    // member.
    const isSweep = isStep(path) && issue.keys.includes('sweep');
    if (isSweep)
      return explainAll(
        STEPS.sweep.safeParse(withUsualSpelling(withoutEmptySections(got, source, path)), WITH_FIELDS).error?.issues ?? [],
        source,
        path,
      );
    // With a database, the list of kvctl's own settings would offer names that are refused, too.
    const engine = ENGINES.find((name) => name === valueAt(source.data, ['cluster', 'store']));
    if (engine !== undefined && path.join('.') === 'cluster.settings') return [{ path, message: explainRefusedSettings(traitsOf(engine)) }];
    return issue.keys.map((key) => unknownField(path, key, got, issue.message.split(',')));
  }
  if (issue.code === 'invalid_union') return explainUnion(issue, source, path, got);
  if (got === undefined && path.at(-1) === 'load' && isStep(path.slice(0, -1))) return [{ path, message: SWEEP_WITHOUT_LOAD }];
  // YAML ends an item of a list at the comma of `mean<0,5`.
  const hint = path[0] === 'expect' && typeof got === 'number' ? '; a fraction is written with a point, as in mean<0.5' : '';
  return [
    { path, message: `expected ${expectedBy(issue)}, got ${show(got)}${hint || (issue.code === 'invalid_type' ? exampleAt(path) : '')}` },
  ];
}

function unknownField(path: Path, key: string, holder: unknown, allowed: readonly string[]): Mistake {
  const mistake = (hint: string, insteadOf: readonly string[] = []): Mistake => ({
    path: [...path, key],
    message: `unknown field ${JSON.stringify(key)}: ${hint}`,
    insteadOf: insteadOf.map((field) => [...path, field]),
  });
  const isInLoad = path.at(-1) === 'load' && isStep(path.slice(0, -1));
  if (isInLoad && (key === 'during' || key === 'quorum')) return mistake('it belongs beside `load`, with the same indentation');
  const action = isInLoad || allowed.includes('during') ? meantField(key, ACTION_KINDS) : null;
  if (action !== null && !allowed.includes(action) && meantField(key, allowed) === null) return mistake(duringHint(action));
  const meant = meantField(key, allowed);
  if (meant !== null) return mistake(`kvctl calls it ${meant}${exampleAt([...path, meant])}`, [meant]);
  // YAML ends a text at a comma within { }, as in `{ delay: 0-1000,n2=5 }`.
  if (/^[\w.-]+=/.test(key) || (/^\d/.test(key) && valueAt(holder, [key]) === null))
    return mistake('a text with a comma needs quotes within { }, and a list is written [1, 3, 5]');
  const fields = `the fields here are ${allowed.filter((field) => field !== '$schema').join(', ')}`;
  // If no field is known, the whole form was guessed, and an example shows the required fields.
  const example = allowed.some((field) => valueAt(holder, [field]) !== undefined) ? '' : exampleAt(path);
  if (example !== '') return mistake(`${fields}${example}`, allowed);
  if (!isStep(path) || key !== 'expect') return mistake(fields);
  const request = ['get', 'put', 'del'].find((kind) => allowed.includes(kind));
  if (request !== undefined) return mistake(`it belongs within \`${request}\`, beside \`key\`${exampleAt([...path, request, key])}`);
  return mistake(`${fields}. Thresholds are at the top level${exampleAt([key])}`);
}

/** Returns the mistake of a step or an action whose kind has another name, or lacks its value; null if it is not recognised. */
function renamedMember(path: Path, got: unknown, members: readonly string[]): Mistake | null {
  if (typeof got === 'string') {
    const meant = meantField(got.split(' ')[0] ?? '', members);
    return meant === null ? null : { path, message: `expected a field with a value, got ${show(got)}${exampleAt([...path, meant])}` };
  }
  const key = Object.keys(got ?? {}).find((name) => meantField(name, members) !== null);
  return key === undefined ? null : unknownField(path, key, got, members);
}

/**
 * Explains why a value has none of the forms that are allowed at its place. The form that was meant is the one that a member names, or
 * otherwise the one that fits best.
 */
function explainUnion(issue: UnionIssue, source: YamlSource, path: Path, got: unknown): Mistake[] {
  const members = decidingMembers(path);
  if (members !== null) {
    const found = typeof got === 'object' && got !== null ? members.filter((member) => Object.hasOwn(got, member)) : [];
    // A sweep has the member `load`, too.
    const meant = found.length === 2 && found.includes('sweep') && found.includes('load') ? 'sweep' : found[0];
    const action = found.includes('load') ? ACTION_KINDS.find((kind) => kind !== 'quorum' && found.includes(kind)) : undefined;
    if (action !== undefined)
      return [{ path: [...path, action], message: `${action} cannot be in the same step as load: ${duringHint(action)}` }];
    const renamed = meant === undefined ? renamedMember(path, got, members) : null;
    if (renamed !== null) return [renamed];
    if (meant === undefined || (found.length > 1 && meant !== 'sweep')) {
      const [one, given] = found.length === 0 ? ['one', show(got)] : ['exactly one', found.join(' and ')];
      return [{ path, message: `expected ${one} of ${members.join(', ')}, got ${given}` }];
    }
    // The forms in the schema have the same order as these members.
    return explainAll(issue.errors[members.indexOf(meant)] ?? [], source, path);
  }
  const best = issue.errors.toSorted((a, b) => misfit(a) - misfit(b))[0] ?? [];
  if (misfit(best) >= NO_FIT) return [{ path, message: `expected ${expectedBy(issue)}, got ${show(got)}${exampleAt(path)}` }];
  return explainAll(best, source, path);
}

/** Returns the members of which exactly one must be present and decides what the others may be; null if there are none at this place. */
function decidingMembers(path: Path): readonly string[] | null {
  if (isStep(path)) return STEP_KINDS;
  if (path[0] !== 'steps') return null;
  return path.length === 4 && path[2] === 'during' ? ACTION_KINDS : null;
}

function isStep(path: Path): boolean {
  return path.length === 2 && path[0] === 'steps';
}

const NO_FIT = 1000;

/**
 * Returns how badly a value fits a form. A value of another type does not fit at all, and an unknown or missing member is worse than a
 * mistake within a member.
 */
function misfit(branch: readonly Issue[]): number {
  return branch.reduce((sum, { path, code }) => {
    if (path.length === 0 && (code === 'invalid_type' || code === 'invalid_value')) return sum + NO_FIT;
    return sum + (code === 'unrecognized_keys' || code === 'invalid_type' ? 10 : 1);
  }, 0);
}

/** Finds an expectation named `__proto__`. zod drops this name silently, and an expectation that is never judged would seem to be met. */
function lostSelectors({ data }: YamlSource): Mistake[] {
  const expect = valueAt(data, ['expect']);
  const isLost = typeof expect === 'object' && expect !== null && Object.hasOwn(expect, '__proto__');
  return isLost ? [{ path: ['expect', '__proto__'], message: 'expected a selector, got "__proto__"' }] : [];
}

function valueAt(data: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (place, member) => (typeof place === 'object' && place !== null ? (place as Record<string | number, unknown>)[member] : undefined),
    data,
  );
}

function show(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (typeof value === 'number' && !Number.isFinite(value)) return `${value}, which is not a finite number`;
  const text = JSON.stringify(value);
  return text.length > 60 ? `${text.slice(0, 60)}…` : text;
}
