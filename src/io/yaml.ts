/**
 * Reads YAML that people write, and JSON, which is also YAML. Each mistake can be reported with its line. The callers interpret
 * the fields: scenario files and the mappings of `check`.
 */
import {
  type Alias,
  type Document,
  isAlias,
  isCollection,
  isMap,
  isNode,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  type Scalar,
  visit,
} from 'yaml';
import type { z } from 'zod';
import { containsItself } from '../lib/cycle.ts';
import { digitsOf } from '../lib/exact.ts';
import { fail, ok, type Result } from '../lib/result.ts';
import { MAX_YAML_CHARACTERS } from '../lib/text.ts';

export type Path = readonly (string | number)[];

export interface YamlSource {
  readonly data: unknown;
  /**
   * Returns for example `line 3`, or `--set` if the value comes from there. For a place that is missing in the file, returns the line of
   * what should contain it.
   */
  placeOf(path: Path): string;
  /** Returns the offset of that place in the text; Infinity for a value of `--set`. */
  offsetOf(path: Path): number;
  /** Returns true if nothing follows the colon of this field. Its value is null then, as it is for a typed `null`. */
  isBlank(path: Path): boolean;
  /** Returns the numbers that JSON writes in another way than the text does, like 01234 and 1.10. */
  respelledNumbers(): RespelledNumber[];
}

export interface RespelledNumber {
  readonly path: Path;
  readonly source: string;
  readonly value: number;
}

/**
 * Parses the text. `change` may change the document before it is read; what it adds has no line and comes from `--set`. Fails
 * with a message that names the line.
 */
export function readYaml(text: string, change: (document: Document) => Result<null> = () => ok(null)): Result<YamlSource> {
  const lines = new LineCounter();
  const parsed = parseYaml(asFile(text), lines);
  if (!parsed.ok) return parsed;
  const document = parsed.value;
  const changed = change(document);
  if (!changed.ok) return changed;
  const offsetOf = (path: Path): number => {
    for (let length = path.length; length >= 0; length--) {
      const place = path.slice(0, length);
      const value = document.getIn(place, true);
      if (!isNode(value)) continue;
      // Values of `--set` have no position in the text.
      return value.range ? (keyAt(document, place)?.range ?? value.range)[0] : Number.POSITIVE_INFINITY;
    }
    return 0;
  };
  const placeOf = (path: Path): string => (Number.isFinite(offsetOf(path)) ? `line ${lines.linePos(offsetOf(path)).line}` : '--set');
  const respelledNumbers = (): RespelledNumber[] => respelledIn(resolveAliases(document), document.contents, []);
  const isBlank = (path: Path): boolean => {
    const value = document.getIn(path, true);
    return isScalar(value) && value.value === null && value.source === '';
  };
  return ok({ data: document.toJS({ maxAliasCount: MAX_OCCURRENCES }), placeOf, offsetOf, isBlank, respelledNumbers });
}

function respelledIn(targets: AliasTargets, node: unknown, path: Path): RespelledNumber[] {
  if (isAlias(node)) return respelledIn(targets, targets.get(node), path);
  if (isMap(node)) return node.items.flatMap(({ key, value }) => respelledIn(targets, value, [...path, String(key)]));
  if (isSeq(node)) return node.items.flatMap((item, index) => respelledIn(targets, item, [...path, index]));
  if (!isScalar(node) || typeof node.value !== 'number') return [];
  const { value, source = `${value}` } = node;
  return source === `${value}` ? [] : [{ path, source, value }];
}

/** Removes the code fence of a copied text, as from a chat, without moving any line. A CR alone ends a line in YAML, too. */
function asFile(text: string): string {
  const lines = text.replace(/\r\n?/g, '\n');
  return /^```[^\n]*(\n.*\n)```\s*$/s.exec(lines)?.[1] ?? lines;
}

/** Returns the path with dots between its members, for example `steps.0.load.writes`. */
export function formatPath(path: Path): string {
  return path.length === 0 ? 'the file' : path.join('.');
}

/** The parser may search the whole document for each alias. */
const MAX_WRITTEN_ALIASES = 1_000;
/** How often one value may occur. The parser counts its anchor, too. */
const MAX_OCCURRENCES = MAX_WRITTEN_ALIASES + 1;
/** The size of a document with its aliases written out. The parser's own limit counts neither empty collections nor the length of texts. */
const MAX_EXPANDED_MB = 8;
/** What each value counts besides the characters of its text. */
const BYTES_PER_NODE = 8;

/**
 * Parses YAML, with the merge keys `<<` of YAML 1.1, which Compose files have. Warnings count as errors, because a value with an
 * unknown tag, for example, would not mean what the file says.
 */
export function parseYaml(text: string, lines = new LineCounter()): Result<Document> {
  if (text.length > MAX_YAML_CHARACTERS) return fail(`expected a file of at most ${MAX_YAML_CHARACTERS} characters, got ${text.length}`);
  const document = parseDocument(text, {
    lineCounter: lines,
    prettyErrors: false,
    logLevel: 'error',
    strict: true,
    merge: true,
  });
  const failAt = (position: number, message: string) => fail(`line ${lines.linePos(position).line}: ${message}`);
  const [error] = [...document.errors, ...document.warnings];
  if (error !== undefined) {
    const [position] = error.pos;
    if (error.code === 'MULTIPLE_DOCS') return failAt(position, 'expected one YAML document, got another one after ---');
    // The parser takes the text after the first colon for another field.
    if (error.code === 'BLOCK_AS_IMPLICIT_KEY')
      return failAt(position, 'expected quotes around a text that contains a colon, for example say: "Note: two nodes"');
    const hint = text.includes('\u00a0') ? '; the file has spaces that do not break (U+00A0), which are letters for YAML' : '';
    return failAt(position, `expected YAML, got: ${error.message}${hint}`);
  }
  const aliasMistake = findAliasMistake(document);
  if (aliasMistake !== null) return fail(`expected YAML with few and known aliases, got: ${aliasMistake}`);
  const changed = changedNumber(document);
  if (changed !== null) {
    const { source, range } = changed;
    return failAt(range?.[0] ?? 0, `expected whole numbers that a double can hold, got ${source}: write it as a text, "${source}"`);
  }
  try {
    const isEndless = containsItself(document.toJS({ maxAliasCount: MAX_OCCURRENCES }));
    return isEndless ? fail('expected YAML without an alias inside of what it stands for') : ok(document);
  } catch (thrown) {
    return fail(`expected YAML with few and known aliases, got: ${thrown instanceof Error ? thrown.message : String(thrown)}`);
  }
}

/** Returns what is wrong with the aliases of a document, before they are expanded; null if nothing is. */
export function findAliasMistake(document: Document): string | null {
  const targets = resolveAliases(document);
  const [unknown] = [...targets].find(([, target]) => target === undefined) ?? [];
  if (unknown !== undefined) return `the alias *${unknown.source} without its anchor &${unknown.source}`;
  if (targets.size > MAX_WRITTEN_ALIASES) return `more than ${MAX_WRITTEN_ALIASES} aliases`;
  const sizes = new Map<unknown, number>();
  const expandedSize = (node: unknown): number => {
    // An anchor precedes its aliases, so its size is known unless it contains the alias.
    if (isAlias(node)) return sizes.get(targets.get(node)) ?? BYTES_PER_NODE;
    if (isPair(node)) return expandedSize(node.key) + expandedSize(node.value);
    const textLength = isScalar(node) && typeof node.value === 'string' ? node.value.length : 0;
    const items = isCollection(node) ? node.items.map(expandedSize) : [];
    const size = items.reduce((sum, each) => sum + each, BYTES_PER_NODE + textLength);
    sizes.set(node, size);
    return size;
  };
  return expandedSize(document.contents) > MAX_EXPANDED_MB * 1e6 ? `aliases that expand to more than ${MAX_EXPANDED_MB} MB` : null;
}

type AliasTargets = ReadonlyMap<Alias, Node | undefined>;

function resolveAliases(document: Document): AliasTargets {
  const anchors = new Map<string | undefined, Node>();
  const targets = new Map<Alias, Node | undefined>();
  visit(document, {
    Value: (_key, node) => void anchors.set(node.anchor, node),
    Alias: (_key, alias) => void targets.set(alias, anchors.get(alias.source)),
  });
  return targets;
}

/** Returns a whole number that has other digits than in the text. */
function changedNumber(document: Document): Scalar | null {
  let found: Scalar | null = null;
  visit(document, {
    Scalar: (_key, scalar) => {
      const { value, source = '' } = scalar;
      if (typeof value !== 'number' || !/^[-+]?\d{16,}$/.test(source) || digitsOf(source) === digitsOf(`${value}`)) return undefined;
      found = scalar;
      return visit.BREAK;
    },
  });
  return found;
}

/** Returns the key node of the last member of the path; undefined for an item of a list. */
function keyAt(document: Document, path: Path): Node | undefined {
  const parent = document.getIn(path.slice(0, -1), true);
  const pair = isMap(parent) ? parent.items.find(({ key }) => isScalar(key) && `${key.value}` === `${path.at(-1)}`) : undefined;
  return isNode(pair?.key) ? pair.key : undefined;
}

/** Returns the text that follows "expected " in a message about this mistake. */
export function expectedBy(issue: z.core.$ZodIssue): string {
  if (issue.message.startsWith('expected ')) return issue.message.slice('expected '.length).replace(/, got .*$/s, '');
  switch (issue.code) {
    case 'invalid_type':
      return TYPES[issue.expected] ?? issue.expected;
    case 'invalid_value':
      return issue.values.map((value) => JSON.stringify(value)).join(' or ');
    case 'too_small':
      return `${issue.inclusive === false ? 'more than' : 'at least'} ${issue.minimum}${unitOf(issue)}`;
    case 'too_big':
      return `${issue.inclusive === false ? 'less than' : 'at most'} ${issue.maximum}${unitOf(issue)}`;
    case 'invalid_union':
      return [...new Set(issue.errors.flatMap((branch) => branch.map(expectedBy)))].filter((text) => text !== 'null').join(' or ');
    default:
      return issue.message;
  }
}

const TYPES: Readonly<Record<string, string>> = {
  object: 'an object',
  record: 'an object',
  array: 'a list',
  string: 'a text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
};

function unitOf({ origin }: { readonly origin: string }): string {
  if (origin === 'array') return ' in the list';
  return origin === 'string' ? ' characters' : '';
}
