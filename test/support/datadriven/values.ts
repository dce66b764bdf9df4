/** Further kinds of options and bodies for the commands of golden files. */
import { parse } from 'yaml';
import { z } from 'zod';
import { list, number } from './command.ts';
import { GoldenMistake } from './file.ts';

/** Numbers with commas between them. */
export const numbers = list.pipe(z.array(number));

/** Pairs like `near:3,far:30`. */
export function pairs<Name, Value>(name: z.ZodType<Name, string>, value: z.ZodType<Value, string>): z.ZodType<[Name, Value][]> {
  return list.transform((items): unknown => items.map((item) => item.split(':'))).pipe(z.array(z.tuple([name, value])));
}

type Defined<T> = { [Name in keyof T]?: Exclude<T[Name], undefined> };

/** Returns the options that were given, so that they can replace defaults. */
export function defined<T extends object>(options: T): Defined<T> {
  return Object.fromEntries(Object.entries(options).filter(([, value]) => value !== undefined)) as Defined<T>;
}

/** Returns the members of a YAML text or an object. A member with another name is an error. */
export function membersOf<T extends object>(source: string | object | undefined, names: readonly (keyof T)[]): T {
  const members = ((typeof source === 'string' ? parse(source) : source) ?? {}) as T;
  const unknown = Object.keys(members).find((name) => !names.includes(name as keyof T));
  if (unknown !== undefined) throw new GoldenMistake(`unknown member "${unknown}": there are ${names.join(', ')}`);
  return members;
}

/** Returns the files of a body in Go's txtar format, where a line `-- NAME --` begins a file. */
export function filesOf(body: string): { readonly name: string; readonly text: string }[] {
  const [before, ...parts] = body.split(/^-- (.+) --$/m);
  if (before !== '') throw new GoldenMistake('expected a line "-- NAME --" at the beginning of the body');
  return parts.flatMap((name, index) => (index % 2 === 0 ? [{ name, text: `${parts[index + 1]}`.replace(/^\n|\n$/g, '') }] : []));
}
