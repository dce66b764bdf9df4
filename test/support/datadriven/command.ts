/** Defines the commands of golden files. A command gets only what it declares: any other argument, option, variable or body is an error. */
import { z } from 'zod';
import { GoldenMistake } from './file.ts';

/** A text with a first line in brackets, such as `[exit 2]`, which filters keep. */
export interface Output {
  readonly status: string | null;
  readonly text: string;
}

// biome-ignore lint/suspicious/noConfusingVoidType: most commands that prepare something are functions without a result
export type Result = Output | string | undefined | void;

type Shape = Readonly<Record<string, z.ZodType>>;
type Parsed<S extends Shape> = { readonly [Name in keyof S]: z.output<S[Name]> };

interface Given {
  /** The words after the arguments, without the options. */
  readonly rest: readonly string[];
  /** Empty without a body. */
  readonly body: string;
  /** The assignments before the name of the command. */
  readonly variables: Readonly<Record<string, string>>;
  /** The number of lines that a filter `head` directly behind the command takes. A command that never ends by itself stops there. */
  readonly headLines: number | undefined;
}

type Input<Args extends Shape, Options extends Shape> = Parsed<Args> & Parsed<Options> & Given;

interface Definition<Args extends Shape, Options extends Shape> {
  /** In the order in which they are written. */
  readonly args?: Args;
  /** Written as `name=value`, or as `name` alone for a `flag`. */
  readonly options?: Options;
  /** What the further words are, for the usage. Without it they are an error. */
  readonly rest?: string;
  readonly body?: 'required' | 'optional';
  readonly hasVariables?: boolean;
  /** True if it changes nothing, so that `eventually` may repeat it. */
  readonly isRead?: boolean | ((input: Input<Args, Options>) => boolean);
  readonly run: (input: Input<Args, Options>) => Result | Promise<Result>;
}

export interface Call {
  readonly name: string;
  readonly words: readonly string[];
  readonly body: string | null;
  readonly variables: Readonly<Record<string, string>>;
  readonly headLines: number | undefined;
}

export interface Command {
  /** What follows the name. */
  readonly usage: string;
  /** Throws a GoldenMistake unless the call fits. */
  bind(call: Call): { readonly isRead: boolean; run(): Promise<Result> };
}

export type Commands = Readonly<Record<string, Command>>;

export const text = z.string();
export const number = z.string().trim().min(1).transform(Number).pipe(z.number());
/** Values with commas between them. */
export const list = z.string().transform((value) => (value === '' ? [] : value.split(',')));
/** An option without a value. */
export const flag = z.literal(true).optional().transform(Boolean);

function parse(shape: Shape, values: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const entries = Object.entries(shape).map(([name, schema]) => {
    const parsed = schema.safeParse(values[name]);
    if (parsed.success) return [name, parsed.data];
    if (values[name] === undefined) throw new GoldenMistake(`${name} is missing`);
    throw new GoldenMistake(`${name} cannot be ${JSON.stringify(values[name])} (${parsed.error.issues[0]?.message})`);
  });
  return Object.fromEntries(entries);
}

/** Returns the options, and the other words. */
function takeOptions(words: readonly string[], shape: Shape): { options: Record<string, string | true>; others: string[] } {
  const options: Record<string, string | true> = {};
  const others: string[] = [];
  for (const word of words) {
    const [name = '', value] = word.split(/=(.*)/s, 2);
    if (!Object.hasOwn(shape, name) || (value === undefined && shape[name] !== flag)) others.push(word);
    else if (Object.hasOwn(options, name)) throw new GoldenMistake(`${name} is given twice`);
    else options[name] = value ?? true;
  }
  return { options, others };
}

export function command<Args extends Shape = Record<never, never>, Options extends Shape = Record<never, never>>(
  definition: Definition<Args, Options>,
): Command {
  const { args = {}, options = {}, rest, body, hasVariables = false, isRead = false } = definition;
  const names = Object.keys(args);
  const usage = [
    ...names.map((name) => name.toUpperCase()),
    ...Object.entries(options).map(([name, schema]) => (schema === flag ? `[${name}]` : `[${name}=]`)),
    ...(rest === undefined ? [] : [`${rest}…`]),
    ...(body === undefined ? [] : [`(body ${body})`]),
  ].join(' ');

  const inputOf = (call: Call): Input<Args, Options> => {
    const { options: given, others } = takeOptions(call.words, options);
    const further = others.slice(names.length);
    if (rest === undefined && further.length > 0) throw new GoldenMistake(`unknown option or argument "${further[0]}"`);
    if (body === undefined && call.body !== null) throw new GoldenMistake('it takes no body');
    if (body === 'required' && call.body === null) throw new GoldenMistake('its body is missing');
    if (!hasVariables && Object.keys(call.variables).length > 0) throw new GoldenMistake('it takes no variables');
    const positional = Object.fromEntries(names.map((name, index) => [name, others[index]]));
    const always: Given = { rest: further, body: call.body ?? '', variables: call.variables, headLines: call.headLines };
    return { ...parse(args, positional), ...parse(options, given), ...always } as Input<Args, Options>;
  };

  const bind: Command['bind'] = (call) => {
    try {
      const input = inputOf(call);
      return { isRead: typeof isRead === 'boolean' ? isRead : isRead(input), run: async () => definition.run(input) };
    } catch (error) {
      if (!(error instanceof GoldenMistake)) throw error;
      throw new GoldenMistake(`${call.name}: ${error.message}\nusage: ${call.name} ${usage}`.trimEnd());
    }
  };
  return { usage, bind };
}

/** Returns the variables of words like `NAME=value`. */
export function assignmentsOf(words: readonly string[]): Record<string, string> {
  const entries = words.map((word) => {
    const [name = '', value] = word.split(/=(.*)/s, 2);
    if (value === undefined) throw new GoldenMistake(`expected NAME=VALUE, got "${word}"`);
    return [name, value];
  });
  return Object.fromEntries(entries);
}
