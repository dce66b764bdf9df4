/**
 * Decides whether the cause of a mark can have helped to meet a threshold. That follows from two facts: the direction in which the
 * threshold limits a metric, and the direction in which the cause moves it.
 *
 * For example, a busy machine only raises the mean. So if `mean<500` is met there, it is also met on an idle machine, but `mean>3` may be
 * met only because the machine was busy.
 */
import { EFFECTS } from '../compare/bounds.ts';
import type { Caveat } from '../rows/caveats.ts';
import { canChange } from './marks.ts';
import type { ShownMetric } from './metric.ts';
import { type Expression, parseComparison, splitCall, type ThresholdTerm } from './threshold.ts';

/** An `upper` limit that is met is also met by any lower value. The direction of `==`, and of `abs(mean-model)<50`, is `unknown`. */
export type LimitDirection = 'upper' | 'lower' | 'unknown';

/** How a cause can have moved a value. */
export type CauseDirection = 'higher' | 'lower' | 'either' | 'none';

export function canHaveHelped(cause: CauseDirection, limit: LimitDirection): boolean {
  const isAgainst = (cause === 'higher' && limit === 'upper') || (cause === 'lower' && limit === 'lower');
  return cause !== 'none' && !isAgainst;
}

/** A caveat that only adds time moves a metric as a slow machine does. After any other, such as a changed quorum, nothing is known. */
export function causeDirection(code: Caveat['code'], metric: ShownMetric): CauseDirection {
  const addsOnlyTime = EFFECTS[code] === 'disturbed' || EFFECTS[code] === 'kvctl overhead';
  if (!addsOnlyTime) return 'either';
  return canChange(code, metric) ? (metric.whenSlow ?? 'either') : 'none';
}

/** Returns the direction in which a threshold limits one of its metrics, while the others keep their values. */
export function limitDirection(threshold: string, { names }: Pick<ThresholdTerm, 'names'>): LimitDirection {
  const comparison = parseComparison(threshold);
  if (comparison === null || !/^[<>]/.test(comparison.operator)) return 'unknown';
  const slope = sum(shapeOf(comparison.left, names).slope, -shapeOf(comparison.right, names).slope);
  if (slope === 0 || Number.isNaN(slope)) return 'unknown';
  return slope > 0 === comparison.operator.startsWith('<') ? 'upper' : 'lower';
}

/** Both fields are 1, -1 or 0, or NaN if they depend on the measured values. So the product of two of them is their product as numbers. */
interface Shape {
  readonly sign: number;
  /** The sign of the change of the expression when the metric rises. */
  readonly slope: number;
}

/** Applies the rules of differentiation to signs. A metric counts as positive. */
function shapeOf(expression: Expression, names: readonly string[]): Shape {
  const ofMetric = (name: string): Shape => ({ sign: 1, slope: names.includes(name) ? 1 : 0 });
  switch (expression.type) {
    case 'Literal':
      return { sign: Math.sign(Number(expression.value)), slope: 0 };
    case 'Identifier':
      return ofMetric(expression.name);
    case 'UnaryExpression': {
      const { sign, slope } = shapeOf(expression.argument, names);
      return { sign: -sign, slope: -slope };
    }
    case 'BinaryExpression': {
      const [a, b] = [shapeOf(expression.left, names), shapeOf(expression.right, names)];
      const ofRight = expression.operator === '+' || expression.operator === '*' ? 1 : -1;
      if (expression.operator === '+' || expression.operator === '-')
        return { sign: sum(a.sign, ofRight * b.sign), slope: sum(a.slope, ofRight * b.slope) };
      return { sign: a.sign * b.sign, slope: sum(scaled(a.slope, b.sign), scaled(b.slope, ofRight * a.sign)) };
    }
    case 'CallExpression': {
      const { name, argument } = splitCall(expression);
      if (name !== 'abs' || argument === undefined) return ofMetric(name);
      const { sign, slope } = shapeOf(argument, names);
      return { sign: 1, slope: scaled(slope, sign) };
    }
    default:
      return { sign: Number.NaN, slope: Number.NaN };
  }
}

function sum(a: number, b: number): number {
  return a * b < 0 ? Number.NaN : Math.sign(a + b);
}

/** A part that does not change stays so, even if the sign of its factor is unknown. */
function scaled(slope: number, sign: number): number {
  return slope === 0 ? 0 : slope * sign;
}
