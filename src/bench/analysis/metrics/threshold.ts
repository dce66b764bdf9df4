/**
 * Parses and evaluates thresholds, the conditions that a run must meet to pass. The notation is that of k6 (`p(95)<900`,
 * `rate>=10`), with arithmetic on both sides: `abs(mean-model)<50`. A metric whose values are words allows no arithmetic:
 * `parity==match`. All of these are JavaScript expressions; other forms are refused.
 *
 * A metric without a value meets no threshold, not even one with `!=`. A metric with only a lower bound meets those that hold
 * for every larger value: `gap>1000`, but never `gap<3000`.
 * Source: https://grafana.com/docs/k6/latest/using-k6/thresholds/
 */
import { parseExpression } from 'vega-expression';
import { fail, ok, type Result } from '../../../lib/result.ts';

type ComparisonNode = Extract<ReturnType<typeof parseExpression>, { readonly type: 'BinaryExpression' }>;
export type Expression = ComparisonNode['left'];

export interface Threshold {
  readonly text: string;
  readonly comparison: ComparisonNode;
}

/** Something that a threshold can name. */
export interface ThresholdTerm {
  /** Its name, followed by its synonyms. */
  readonly names: readonly [string, ...string[]];
  /** The heading of its column in tables. It leads a user to its name, but is not accepted in a threshold. */
  readonly heading?: string;
  /** True for `p`, as in `p(95)`. */
  readonly hasArgument?: true;
  /** Its possible values from the best to the worst, if it is a word and not a number. */
  readonly words?: readonly string[];
  /** A `share` is a fraction from 0 to 1. */
  readonly unit?: string;
  /** For a count, the name of its fraction, to which a limit with `%` applies. */
  readonly share?: string;
}

export type Vocabulary = readonly ThresholdTerm[];

export function termNamed<Entry extends ThresholdTerm>(vocabulary: readonly Entry[], name: string): Entry | undefined {
  return vocabulary.find(({ names }) => names.includes(name));
}

/** A number that is at least this, and may be any greater one, or any up to `atMost`. */
export interface AtLeast {
  readonly atLeast: number;
  readonly atMost?: number;
}

/** A status that may conceal others. A follower that is `unreachable` may also have wrong data, so it `mayHide` a `mismatch`. */
export interface UncertainWord {
  readonly word: string;
  readonly mayHide: readonly string[];
}

export type TermValue = number | string | AtLeast | UncertainWord | null;

/** Returns the value of a metric by its name and argument, or null if it does not exist. */
export type Lookup = (name: string, argument: number | null) => TermValue;

export interface ThresholdJudgement {
  /** Value of the `measuredSide`. It is `>1483` if only a bound of it is known, and null if one of the two sides has no value. */
  readonly got: number | string | null;
  readonly isMet: boolean;
}

/** The least and the greatest number that something may be. They are the same for all that is known exactly. */
type Range = readonly [least: number, most: number];

/** Each returns true if the comparison holds for all numbers in the two ranges. */
const COMPARISONS: Readonly<Record<string, (a: Range, b: Range) => boolean>> = {
  '<': (a, b) => a[1] < b[0],
  '<=': (a, b) => a[1] <= b[0],
  '>': (a, b) => a[0] > b[1],
  '>=': (a, b) => a[0] >= b[1],
  '==': (a, b) => a[0] === b[1] && a[1] === b[0],
  '!=': (a, b) => a[1] < b[0] || a[0] > b[1],
};
const OPPOSITES: Readonly<Record<string, string>> = { '<': '>=', '<=': '>', '>': '<=', '>=': '<', '==': '!=', '!=': '==' };
const ARITHMETIC: Readonly<Record<string, (a: Range, b: Range) => Range>> = {
  '+': (a, b) => [a[0] + b[0], a[1] + b[1]],
  '-': (a, b) => [a[0] - b[1], a[1] - b[0]],
  '*': (a, b) => rangeOfResults(a, b, multiplyEnds),
  // A divisor that may be 0 gives no value.
  '/': (a, b) => (b[0] <= 0 && b[1] >= 0 ? NO_VALUE : rangeOfResults(a, b, (x, y) => x / y)),
};
const NO_VALUE: Range = [Number.NaN, Number.NaN];
/** The longest text, in characters, so that no nesting can exhaust the stack. */
export const MAX_THRESHOLD_LENGTH = 500;

/** Returns the threshold, or a sentence that says what is wrong with the text. */
export function parseThreshold(text: string, vocabulary: Vocabulary): Result<Threshold> {
  if (text.length > MAX_THRESHOLD_LENGTH)
    return fail(`expected a threshold of at most ${MAX_THRESHOLD_LENGTH} characters, got ${text.length}`);
  const comparison = parseComparison(text);
  const refuse = (expected: string): Result<Threshold> => fail(`expected ${expected}, got ${JSON.stringify(text)}`);
  if (comparison === null) return refuse('a threshold like p(95)<900 or parity==match');
  const expectedInstead = findMistake(comparison, vocabulary);
  return expectedInstead === null ? ok({ text: text.trim(), comparison }) : refuse(expectedInstead);
}

export function parseComparison(text: string): ComparisonNode | null {
  try {
    const parsed = parseExpression(text);
    return parsed.type === 'BinaryExpression' && Object.hasOwn(COMPARISONS, parsed.operator) ? parsed : null;
  } catch {
    return null;
  }
}

/** Returns what was expected instead; null if there is no mistake. */
function findMistake({ left, operator, right }: ComparisonNode, vocabulary: Vocabulary): string | null {
  const allowed = termNamed(vocabulary, nameOf(left))?.words;
  if (allowed === undefined) return findMistakeInOperand(left, vocabulary) ?? findMistakeInOperand(right, vocabulary);
  const isValid = (operator === '==' || operator === '!=') && allowed.includes(nameOf(right));
  return isValid ? null : `${nameOf(left)} == or != one of ${allowed.join(', ')}`;
}

/** Returns what was expected instead of one side of a comparison of numbers; null if there is no mistake. */
function findMistakeInOperand(expression: Expression, vocabulary: Vocabulary): string | null {
  const aMetric = `a metric among ${describeVocabulary(vocabulary)}`;
  switch (expression.type) {
    case 'Literal':
      return typeof expression.value === 'number' ? null : aMetric;
    case 'Identifier': {
      const term = termNamed(vocabulary, expression.name);
      if (term?.words) return `${expression.name} alone on the left, because it is a word`;
      return term === undefined || term.hasArgument ? aMetric : null;
    }
    case 'UnaryExpression':
      return expression.operator === '-' ? findMistakeInOperand(expression.argument, vocabulary) : aMetric;
    case 'BinaryExpression':
      if (!Object.hasOwn(ARITHMETIC, expression.operator)) return 'one comparison of sums and products';
      return findMistakeInOperand(expression.left, vocabulary) ?? findMistakeInOperand(expression.right, vocabulary);
    case 'CallExpression': {
      const { name, argument } = splitCall(expression);
      if (name === 'abs' && argument !== undefined) return findMistakeInOperand(argument, vocabulary);
      if (!termNamed(vocabulary, name)?.hasArgument) return aMetric;
      const value = argument?.type === 'Literal' ? Number(argument.value) : 0;
      return value > 0 && value <= 100 ? null : `${name}(…) of a number above 0 and up to 100`;
    }
    default:
      return aMetric;
  }
}

function nameOf(expression: Expression): string {
  return expression.type === 'Identifier' ? expression.name : '';
}

/** Returns name and argument of a call like `p(95)`. */
export function splitCall({ callee, arguments: given }: Extract<Expression, { readonly type: 'CallExpression' }>) {
  const [argument] = given.length === 1 ? given : [];
  return { name: callee.type === 'Identifier' ? callee.name : '', argument: argument?.type === 'SpreadElement' ? undefined : argument };
}

/** Returns the side whose value a result shows: the left one, unless it names no metric, as in `5000>mean`. */
export function measuredSide({ left, right }: ComparisonNode): Expression {
  return namesIn(left).length === 0 ? right : left;
}

export function judge({ comparison }: Threshold, lookup: Lookup): ThresholdJudgement {
  const { left, operator, right } = comparison;
  const measuredWord = left.type === 'Identifier' ? asWord(lookup(left.name, null)) : null;
  if (measuredWord !== null) return judgeWord(measuredWord, operator, nameOf(right));
  const got = evaluate(left, lookup);
  const wanted = evaluate(right, lookup);
  if (!isKnown(got) || !isKnown(wanted)) return { got: null, isMet: false };
  const measured = measuredSide(comparison) === left ? got : wanted;
  return { got: describeRange(measured), isMet: COMPARISONS[operator]?.(rounded(got), rounded(wanted)) ?? false };
}

/** Judges `==` or `!=`. If `unreachable` may hide a `mismatch`, then neither `parity==mismatch` nor `parity!=mismatch` is met. */
function judgeWord({ word, mayHide }: UncertainWord, operator: string, named: string): ThresholdJudgement {
  const holds = operator === '==' ? named === word : named !== word;
  return { got: word, isMet: holds && !mayHide.includes(named) };
}

/**
 * Returns true if a value is only a bound, and the threshold depends on the true value. For a count of at least 3, `lost_total<5` is
 * undecided, but `lost_total==0` is certainly missed.
 */
export function isUndecided(threshold: Threshold, lookup: Lookup): boolean {
  const { left, operator, right } = threshold.comparison;
  const got = evaluate(left, lookup);
  const wanted = evaluate(right, lookup);
  if (!isKnown(got) || !isKnown(wanted)) return false;
  const isCertain = (comparison: string): boolean => COMPARISONS[comparison]?.(rounded(got), rounded(wanted)) ?? false;
  return !isCertain(operator) && !isCertain(OPPOSITES[operator] ?? operator);
}

function asWord(value: TermValue): UncertainWord | null {
  if (typeof value === 'string') return { word: value, mayHide: [] };
  return typeof value === 'object' && value !== null && 'word' in value ? value : null;
}

/** Returns the terms that a threshold names. In `verdict==ok`, `ok` is a value and not a term. */
export function termsIn<Entry extends ThresholdTerm>(text: string, vocabulary: readonly Entry[]): Entry[] {
  const comparison = parseComparison(text);
  if (comparison === null) return [];
  const left = termNamed(vocabulary, nameOf(comparison.left));
  return left?.words ? [left] : namesIn(comparison).flatMap((name) => termNamed(vocabulary, name) ?? []);
}

export function namesIn(expression: Expression): string[] {
  switch (expression.type) {
    case 'Identifier':
      return [expression.name];
    case 'UnaryExpression':
      return namesIn(expression.argument);
    case 'BinaryExpression':
      return [...namesIn(expression.left), ...namesIn(expression.right)];
    case 'CallExpression': {
      const { name, argument } = splitCall(expression);
      return name === 'abs' && argument !== undefined ? namesIn(argument) : [name];
    }
    default:
      return [];
  }
}

/** Drops the error of binary fractions, so that `0.1+0.2==0.3` holds. */
function rounded([least, most]: Range): Range {
  return [Number(least.toPrecision(14)), Number(most.toPrecision(14))];
}

/** Returns false for NO_VALUE, and for a range without a finite end, which says nothing about the number. */
function isKnown([least, most]: Range): boolean {
  return !Number.isNaN(least) && !Number.isNaN(most) && (Number.isFinite(least) || Number.isFinite(most));
}

function describeRange([least, most]: Range): number | string {
  if (least === most) return least;
  return Number.isFinite(least) ? `>${Math.floor(least)}` : `<${Math.ceil(most)}`;
}

/** Returns NO_VALUE if a metric has no value, or if something is divided by zero. */
function evaluate(expression: Expression, lookup: Lookup): Range {
  switch (expression.type) {
    case 'Literal':
      return rangeOf(Number(expression.value));
    case 'Identifier':
      return rangeOf(lookup(expression.name, null));
    case 'UnaryExpression': {
      const [least, most] = evaluate(expression.argument, lookup);
      // `-x` would turn 0 into -0, and `0 - x` does not.
      return [0 - most, 0 - least];
    }
    case 'BinaryExpression':
      return ARITHMETIC[expression.operator]?.(evaluate(expression.left, lookup), evaluate(expression.right, lookup)) ?? NO_VALUE;
    case 'CallExpression': {
      const { name, argument } = splitCall(expression);
      const value = argument === undefined ? NO_VALUE : evaluate(argument, lookup);
      return name === 'abs' ? distanceFromZero(value) : rangeOf(lookup(name, value[0]));
    }
    default:
      return NO_VALUE;
  }
}

function rangeOf(value: TermValue): Range {
  if (typeof value === 'object' && value !== null && 'atLeast' in value) return [value.atLeast, value.atMost ?? Infinity];
  return typeof value === 'number' ? [value, value] : NO_VALUE;
}

function distanceFromZero([least, most]: Range): Range {
  if (Number.isNaN(least)) return NO_VALUE;
  const ends = [Math.abs(least), Math.abs(most)];
  return [least <= 0 && most >= 0 ? 0 : Math.min(...ends), Math.max(...ends)];
}

/** 0 times Infinity is NaN in JavaScript. Here Infinity stands for an unknown number, so the product is 0. NaN (no value) stays NaN. */
function multiplyEnds(x: number, y: number): number {
  if (Number.isNaN(x) || Number.isNaN(y)) return Number.NaN;
  return x === 0 || y === 0 ? 0 : x * y;
}

/** Returns the range of all results of an operation that grows or falls with each of its operands. */
function rangeOfResults(a: Range, b: Range, operation: (x: number, y: number) => number): Range {
  const ends = a.flatMap((x) => b.map((y) => operation(x, y)));
  return [Math.min(...ends), Math.max(...ends)];
}

/** Returns all names for a message: `mean, p(…), parity`. */
export function describeVocabulary(vocabulary: Vocabulary): string {
  return vocabulary.flatMap(({ names, hasArgument }) => (hasArgument ? `${names[0]}(…)` : names)).join(', ');
}
