/**
 * Keeps a Makefile, such as one with `include .env`, from replacing variables of the environment. Every GNU Make, also a nested one, first
 * reads the files in MAKEFILES, and other kinds of make ignore that variable. Source: the manual of GNU Make, "The Variable MAKEFILES".
 */
import { basename, join } from 'node:path';
import { replaceFile } from '../../io/private-files.ts';

/** A word of MAKEFLAGS, in which a backslash escapes a space. */
const WORD = /(?:\\.|\S)+/gs;
const ASSIGNMENT = /^(\w+)[:+?!]*=/;

/**
 * Writes a makefile into the directory, and returns the variables that make reads it through. Each make then keeps the value that its own
 * environment has for these names, unless an argument of make or an `override` sets another one. The value undefined removes a variable.
 */
export function keepInMake(
  names: readonly string[],
  directory: string,
  { MAKEFILES = '', MAKEFLAGS = '' }: NodeJS.ProcessEnv,
): Readonly<Record<string, string | undefined>> {
  // The name differs from that of an outer `kvctl exec`, whose file make has to read, too.
  const file = join(directory, `${basename(directory).replaceAll(/\W/g, '-')}.mk`);
  // MAKEFILES cannot hold a path with a space, but make also looks for its files in the directories of `-I`.
  const hasSpace = /\s/.test(directory);
  const listed = hasSpace ? basename(file) : file;
  replaceFile(file, makefile(names, file));
  // If make has started kvctl, its arguments are in MAKEFLAGS, and would hide the environment.
  const flags = (MAKEFLAGS.match(WORD) ?? []).filter((word) => !names.includes(ASSIGNMENT.exec(word)?.[1] ?? ''));
  if (hasSpace) flags.splice(flags.includes('--') ? flags.indexOf('--') : flags.length, 0, `-I${escaped(directory)}`);
  return { MAKEFILES: `${listed.replaceAll('$', '$$$$')} ${MAKEFILES}`.trim(), MAKEFLAGS: flags.join(' ') || undefined };
}

function makefile(names: readonly string[], file: string): string {
  return [
    // `value` leaves a `$` in a password alone.
    ...Array.from(
      new Set(names),
      (name) => `ifeq ($(origin ${name}),environment)\noverride ${name} := $(value ${name})\nexport ${name}\nendif`,
    ),
    // A rule of the project that matches any target must not remake this file.
    `${escaped(file)}: ;`,
    // Projects find their own directory through the first word of this list.
    'MAKEFILE_LIST :=\n',
  ].join('\n');
}

function escaped(path: string): string {
  return path.replaceAll(/[\s#:%]/g, '\\$&').replaceAll('$', '$$$$');
}
