/** Turns JSON and CSV into facts. */
import { parseJson } from '../../../src/lib/text.ts';
import { idOf } from './paragraphs.ts';

/** Returns a value on one line. A long one is cut, and ends with a hash of the whole. */
export function show(value: unknown): string {
  const text = JSON.stringify(value);
  return text.length <= 300 ? text : `${text.slice(0, 200).toWellFormed()}… ${idOf(value)}`;
}

export const isObject = (value: unknown): value is Record<string, unknown> => typeof value === 'object' && value !== null;

/** Returns the lines of NDJSON. */
export const documentsIn = (text: string): unknown[] =>
  text
    .split('\n')
    .map((line) => parseJson(line))
    .filter((line) => line !== undefined);

/** Returns `PATH: TYPE` for each member. All elements of a list share one path, and so do the members named after nodes. */
export function shapeOf(value: unknown, path: string): string[] {
  if (value === null) return [`${path}: null`];
  if (!isObject(value)) return [`${path}: ${typeof value}`];
  if (Object.keys(value).length === 0) return [`${path}: ${JSON.stringify(value)}`];
  if (Array.isArray(value)) return [...new Set(value.flatMap((element) => shapeOf(element, `${path}[]`)))];
  return Object.entries(value).flatMap(([name, member]) => shapeOf(member, `${path}.${name.replace(/^(?:n\d+|http:.*)$/, 'NODE')}`));
}

/** Returns `PATH = VALUE` for the members whose paths match. Each element of a list has its index in the path. */
export function valuesOf(value: unknown, path: string, selected: RegExp): string[] {
  if (selected.test(path)) return [`${path} = ${show(value)}`];
  if (Array.isArray(value)) return value.flatMap((element, index) => valuesOf(element, `${path}[${index}]`, selected));
  return isObject(value) ? Object.entries(value).flatMap(([name, member]) => valuesOf(member, `${path}.${name}`, selected)) : [];
}

/** Returns `PATH = NUMBERS` for each member with numbers, to nine digits. All elements of a list share one path. */
export function figuresOf(document: unknown, source: string): string[] {
  const byPath = new Map<string, number[]>();
  const visit = (value: unknown, path: string): void => {
    if (typeof value === 'number') byPath.set(path, [...(byPath.get(path) ?? []), Number(value.toPrecision(9))]);
    else if (Array.isArray(value)) for (const element of value) visit(element, `${path}[]`);
    else if (isObject(value)) for (const [name, member] of Object.entries(value)) visit(member, `${path}.${name}`);
  };
  visit(document, source);
  return [...byPath].map(([path, numbers]) => `${path} = ${show(numbers)}`);
}

export function columnsOf(csv: string, source: string): string[] {
  const [header = ''] = csv.split(/\r?\n/, 1);
  return header === '' ? [] : [`${source} begins with ${header}`];
}
