/** Writes JSON without recursion. The depth at which JSON.stringify fails depends on the stack of its caller. */
import { Inexact } from './exact.ts';

/** A finished text, or an array or object that is still to be written. */
type Part = string | { readonly container: object; readonly depth: number };

export function isContainer(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !(value instanceof Inexact);
}

/** Like JSON.stringify, for plain data that may contain a stored value. Data that are too deep for the stack are not indented. */
export function jsonText(data: unknown, indentation?: number): string {
  try {
    return JSON.stringify(data, null, indentation);
  } catch (error) {
    if (!(error instanceof RangeError) || !isContainer(data)) throw error;
    return stringifyDeep(data, Number.POSITIVE_INFINITY, (value) => JSON.stringify(value ?? null)) as string;
  }
}

/** Returns null if the value has more than `maxDepth` levels. `textOf` writes the values that are not arrays or objects. */
export function stringifyDeep(container: object, maxDepth: number, textOf: (value: unknown) => string): string | null {
  const stack: Part[] = [{ container, depth: 1 }];
  const texts: string[] = [];
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    if (typeof next === 'string') texts.push(next);
    else if (next.depth > maxDepth) return null;
    else for (const part of partsOf(next.container, next.depth, textOf).reverse()) stack.push(part);
  }
  return texts.join('');
}

function partsOf(container: object, depth: number, textOf: (value: unknown) => string): Part[] {
  const isArray = Array.isArray(container);
  const entries = Object.entries(container).filter(([, member]) => isArray || member !== undefined);
  const members = entries.flatMap(([name, member], index): Part[] => {
    const comma = index === 0 ? '' : ',';
    const label = isArray ? '' : `${JSON.stringify(name)}:`;
    return [comma + label, isContainer(member) ? { container: member, depth: depth + 1 } : textOf(member)];
  });
  return isArray ? ['[', ...members, ']'] : ['{', ...members, '}'];
}
