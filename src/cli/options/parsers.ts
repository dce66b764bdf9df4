/** What the commands share to declare options and arguments, so that the same mistake gets the same message everywhere. */

import { homedir } from 'node:os';
import { InvalidArgumentError, Option } from 'commander';
import { KvctlError } from '../../lib/errors.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { programName } from '../../lib/suggested-command.ts';
import { listItems } from '../../lib/text.ts';
import { parseDuration } from '../../lib/units.ts';

/** A parser as commander takes it: `command.option(flags, description, parser)`. Wrong text ends kvctl with exit code 2. */
type Parser<T> = (text: string) => T;

export function parsedBy<T>(parse: (text: string) => Result<T>): Parser<T> {
  return (text) => {
    const parsed = parse(text);
    if (!parsed.ok) throw new InvalidArgumentError(parsed.message);
    return parsed.value;
  };
}

/** Returns the error for valid options that conflict with each other or with the cluster. */
export function usage(message: string): KvctlError {
  return new KvctlError('usage', message);
}

/** Returns `--wait-timeout` for `waitTimeout`, the member in which commander keeps its value. */
export function flagOf(member: string): string {
  return `--${member.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** Returns the value. Throws `usage` for a failure; `where` begins the message and names the option. */
export function orUsage<T>(result: Result<T>, where = ''): T {
  if (result.ok) return result.value;
  throw usage(`${where}${result.message}`);
}

/** A timer of Node holds 2^31 - 1 ms, and fires at once if it is set to more. */
const MAX_HOURS = 596;

/** Parses `500ms`, `30s` or `2m` into milliseconds. */
export const duration = parsedBy((text) => {
  const parsed = parseDuration(text);
  const isTooLong = parsed.ok && parsed.value > MAX_HOURS * 3_600_000;
  return isTooLong ? fail(`expected a duration of at most ${MAX_HOURS}h, got ${JSON.stringify(text)}`) : parsed;
});

/** Returns an option for a duration, whose default the help shows in seconds. */
export function durationOption(flags: string, description: string, defaultMs: number): Option {
  return new Option(flags, description).argParser(duration).default(defaultMs, `${defaultMs / 1000}s`);
}

export function repeatable<T>(flags: string, description: string, parse: Parser<T>): Option {
  return new Option(flags, description).argParser((text: string, before: readonly T[]) => [...before, parse(text)]).default([], 'none');
}

/**
 * Parses the path of a file or directory. An empty one usually comes from a variable that is not set. A shell leaves the `~` in `--out=~/x`
 * as it is, which would name a directory `~`.
 */
export const path: Parser<string> = parsedBy((text) => {
  if (text === '') return fail('expected a path, got an empty text');
  return ok(/^~(?:[/\\]|$)/.test(text) ? `${homedir()}${text.slice(1)}` : text);
});

/** Parses a name of the Encoding Standard, https://encoding.spec.whatwg.org/#names-and-labels. */
export const encoding: Parser<string> = parsedBy((text) => {
  try {
    return ok(new TextDecoder(text).encoding);
  } catch {
    return fail(`expected an encoding like windows-1252 or utf-16le, got ${JSON.stringify(text)}`);
  }
});

/** Returns a parser for the version of a write, like 1.42, and for what else may stand in its place. */
export function writtenVersion(...others: readonly string[]): Parser<string> {
  const expected = ['a version like 1.42', ...others].join(', or ');
  return parsedBy((text) =>
    /^\d{1,16}\.\d{1,16}$/.test(text) || others.includes(text) ? ok(text) : fail(`expected ${expected}, got ${JSON.stringify(text)}`),
  );
}

/** Returns a parser for whole numbers from `min` to `max`. */
export function integer(min: number, max: number = Number.MAX_SAFE_INTEGER): Parser<number> {
  const range = max === Number.MAX_SAFE_INTEGER ? `of at least ${min}` : `from ${min} to ${max}`;
  return parsedBy((text) => {
    const value = /^\d+$/.test(text) ? Number(text) : Number.NaN;
    return value >= min && value <= max ? ok(value) : fail(`expected a whole number ${range}, got ${JSON.stringify(text)}`);
  });
}

/** Reads a comma list of these names. Repeated ones count once. */
export function someOf<T extends string>(names: readonly T[]): Parser<T[]> {
  return parsedBy((text) => {
    const given = listItems(text);
    const unknown = given.find((name) => !names.some((known) => known === name));
    if (unknown !== undefined) return fail(`expected some of ${names.join(', ')}, got ${JSON.stringify(unknown)}`);
    return ok([...new Set(given)] as T[]);
  });
}

/** Parses a number from 0 to 1, or a percentage. */
export const share = parsedBy((text) => {
  const [, number, percent] = /^(\d+(?:\.\d*)?|\.\d+) ?(%?)$/.exec(text) ?? [];
  const value = Number(number) / (percent === '%' ? 100 : 1);
  return value <= 1 ? ok(value) : fail(`expected a fraction from 0 to 1, like 0.1, got ${JSON.stringify(text)}`);
});

/** Returns an option that takes one of these words. `meant` returns the choice that a word stands for. */
export function choice(
  flags: string,
  description: string,
  choices: readonly string[],
  meant = (text: string) => text.toLowerCase(),
): Option {
  const made = new Option(flags, description).choices(choices);
  const parse = made.parseArg as (text: string, before: unknown) => unknown;
  return made.argParser((text, before) => parse(meant(text), before));
}

/** Returns the examples for the end of a command's help. */
export function examples(...lines: readonly string[]): string {
  return `\nExamples:\n${lines.map((line) => `  ${line.replace(/(?<![\w./-])kvctl(?= )/g, programName())}`).join('\n')}`;
}

/** The formats of -o. `table` is for people, the others are for programs and documents. */
export const FORMATS = ['table', 'json', 'ndjson', 'csv', 'md'] as const;
export type Format = (typeof FORMATS)[number];
