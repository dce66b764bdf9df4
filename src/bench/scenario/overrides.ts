/** Parses the text of a scenario file, and applies `--set` to it. It also names the steps, because `--set` can refer to a step by its name. */
import { type Document, isCollection, isScalar, isSeq, type Node, visit } from 'yaml';
import { findAliasMistake, formatPath, type Path, parseYaml, readYaml, type YamlSource } from '../../io/yaml.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { STEP_KINDS } from './schema.ts';

/** Parses the text and applies `overrides`, texts like `path=value`, one after the other. Fails with a message that names the line. */
export function readSource(text: string, overrides: readonly string[]): Result<YamlSource> {
  return readYaml(text, (document) => {
    // A field like `x-load` holds a YAML anchor that several steps use by an alias. `--set x-load.writes=20` must change all these steps,
    // so it is applied before each alias is replaced by a copy.
    const shared = overrides.filter((override) => override.trimStart().startsWith('x-'));
    const others = overrides.filter((override) => !shared.includes(override));
    const changed = applyOverrides(document, shared);
    if (!changed.ok || overrides.length === 0) return changed;
    const mistake = findAliasMistake(document);
    if (mistake !== null) return fail(`--set: expected YAML with few and known aliases, got: ${mistake}`);
    copyAliases(document);
    return applyOverrides(document, others);
  });
}

/** Replaces each alias by a copy of what it stands for, so that `--set` changes only one of them. */
function copyAliases(document: Document): void {
  visit(document, {
    Alias: (_key, alias) => {
      const copy = alias.resolve(document)?.clone() as Node | undefined;
      if (isCollection(copy) || isScalar(copy)) delete copy.anchor;
      return copy;
    },
  });
}

function applyOverrides(document: Document, overrides: readonly string[]): Result<null> {
  for (const override of overrides) {
    const changed = applyOverride(document, override);
    if (!changed.ok) return changed;
  }
  return ok(null);
}

/**
 * Applies a text like `cluster.followers=3` or `steps.sweep.load.writes=20`. The value is YAML. An item of `steps` is named by its index
 * or its name.
 */
function applyOverride(document: Document, text: string): Result<null> {
  const failBecause = (why: string) =>
    fail(`--set: expected a path and a value like steps.0.load.writes=20, got ${JSON.stringify(text)} (${why})`);
  const [segments, valueText] = splitOverride(document.toJS(), text);
  if (segments.some((segment) => segment === '')) return failBecause('no path');
  const value = parseYaml(valueText);
  if (!value.ok) return failBecause('no YAML value');
  const [top = ''] = segments;
  if (top.startsWith('x-') && !document.has(top)) return failBecause(`no ${top} in the file`);
  const path: (string | number)[] = [];
  for (const segment of segments) {
    const parent = document.getIn(path, true);
    if (parent !== undefined && !isCollection(parent)) return failBecause(`nothing is below ${formatPath(path)}`);

    const key = isSeq(parent) ? indexIn(parent.toJS(document) as unknown[], segment) : segment;
    if (key === null) return failBecause(`no ${segment} among ${formatPath(path)}`);
    path.push(key);
  }
  const node = document.createNode(value.value.toJS());
  // `source` is the value as the user typed it. As for a value of the file, io/yaml.ts uses it to tell a blank value from `null`, and to
  // find numbers that JSON writes in another way, like 1.10.
  if (isScalar(node)) node.source = valueText.trim();

  // The new value takes over the anchor of the old value, so that aliases still find it.
  const before = document.getIn(path, true);
  if ((isCollection(before) || isScalar(before)) && before.anchor !== undefined) node.anchor = before.anchor;
  document.setIn(path, node);
  removeOtherDelay(document, path);
  return hasDanglingAlias(document) ? failBecause('an alias stands for a part of what this replaces') : ok(null);
}

const DELAY_PATHS = [
  ['cluster', 'delay'],
  ['cluster', 'network', 'delay'],
] as const;

/** The delay has two spellings. If the value at `changed` has set one of them, that one replaces the other. */
function removeOtherDelay(document: Document, changed: Path): void {
  const isBelowChanged = (path: Path): boolean => changed.every((member, index) => member === path[index]);
  const [first, second] = DELAY_PATHS;
  if (!document.hasIn(first) || !document.hasIn(second) || isBelowChanged(first) === isBelowChanged(second)) return;
  document.deleteIn(isBelowChanged(first) ? second : first);
}

function hasDanglingAlias(document: Document): boolean {
  let isDangling = false;
  visit(document, {
    Alias: (_key, alias) => {
      isDangling ||= alias.resolve(document) === undefined;
    },
  });
  return isDangling;
}

/** The dot of a swept `settings.NAME` belongs to the name of one field. */
const DOT_OF_PATH = /(?<!\.sweep\.settings)\./;

/**
 * Splits the text into the segments of its path and the value. A path may itself contain `=`, as in `expect.quorum=5=[med>200]`. So the
 * split is at the first `=` that follows a path which exists in `data`, or else at the first `=`. A text without `=` gives an empty path.
 */
function splitOverride(data: unknown, text: string): [segments: string[], valueText: string] {
  const cuts = [...text.matchAll(/=/g)].map(({ index }) => index);
  const segmentsUntil = (cut: number) => text.slice(0, cut).trim().split(DOT_OF_PATH);
  const cut = cuts.find((at) => hasPath(data, segmentsUntil(at))) ?? cuts[0];
  return cut === undefined ? [[''], ''] : [segmentsUntil(cut), text.slice(cut + 1)];
}

function hasPath(data: unknown, segments: readonly string[]): boolean {
  let current = data;
  for (const segment of segments) {
    if (typeof current !== 'object' || current === null) return false;
    const key = Array.isArray(current) ? indexIn(current, segment) : segment;
    if (key === null || !Object.hasOwn(current, key)) return false;
    current = (current as Record<string | number, unknown>)[key];
  }
  return true;
}

/** Returns the index of the item that `segment` names by its index or, for a step, by its name. Returns null if there is none. */
function indexIn(items: readonly unknown[], segment: string): number | null {
  const index = /^\d+$/.test(segment) ? Number(segment) : stepNames(items).indexOf(segment);
  return index >= 0 && index < items.length ? index : null;
}

/**
 * Returns the names of the steps, in their order; null for an entry that is not a step. A step without a name gets one that occurs nowhere
 * else in the file.
 */
export function stepNames(steps: readonly unknown[]): (string | null)[] {
  const given = steps.map(givenName);
  const taken = new Set(given.filter((name) => name !== null));
  return steps.map((step, index) => {
    const kind = kindOf(step);
    return given[index] ?? (kind === null ? null : freeName(kind, taken));
  });
}

/** Returns `kill`, or `kill-2` if that name is taken, and so on. Adds the name to `taken`. */
export function freeName(kind: string, taken: Set<string>): string {
  let name = kind;
  for (let number = 2; taken.has(name); number++) name = `${kind}-${number}`;
  taken.add(name);
  return name;
}

function givenName(step: unknown): string | null {
  const name = isObject(step) ? step['name'] : null;
  return typeof name === 'string' ? name : null;
}

/**
 * Returns the kind of a step, or null if it has none. Only `parity` may be a single word. A sweep has the
 * field `load`, too, so `sweep` is checked first.
 */
function kindOf(step: unknown): string | null {
  if (!isObject(step)) return step === 'parity' ? step : null;
  return Object.hasOwn(step, 'sweep') ? 'sweep' : (STEP_KINDS.find((kind) => Object.hasOwn(step, kind)) ?? null);
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
