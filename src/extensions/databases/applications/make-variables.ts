/**
 * Keeps a Makefile, such as one with `include .env`, from replacing variables of the environment.
 *
 * A variable of a target loses only against an argument of make, so GNUMAKEFLAGS has an argument for each variable. A file in MAKEFILES lets
 * each nested make evaluate these arguments again. Other kinds of make ignore both variables. Source: the manual of GNU Make, "The Variable
 * MAKEFILES" and "Communicating Options to a Sub-make".
 */
import { basename, join } from 'node:path';
import { replaceFile } from '../../../io/private-files.ts';

/** A word of MAKEFLAGS, in which a backslash escapes a space. */
const WORD = /(?:\\.|\S)+/gs;
const ASSIGNMENT = /^(\w+)[:+?!]*=/;
/** Is assigned instead of a variable that does not come from the environment. Make exports no name with a dot. */
const UNUSED = 'kvctl.unused';

/**
 * Writes a makefile into the directory, and returns the variables that make reads it through. Each make then keeps the value that its own
 * environment has for these names, unless an argument of make or an `override` sets another one. The value undefined removes a variable.
 */
export function keepInMake(
  names: readonly string[],
  directory: string,
  { MAKEFILES = '', MAKEFLAGS = '', GNUMAKEFLAGS = '' }: NodeJS.ProcessEnv,
): Readonly<Record<string, string | undefined>> {
  // The name differs from that of an outer `kvctl exec`, whose file make has to read, too.
  const file = join(directory, `${basename(directory).replaceAll(/\W/g, '-')}.mk`);
  // MAKEFILES cannot hold a path with a space, but make also looks for its files in the directories of `-I`.
  const hasSpace = /\s/.test(directory);
  const listed = hasSpace ? basename(file) : file;
  replaceFile(file, makefile([...new Set(names)], file));
  // If make has started kvctl, its arguments are in MAKEFLAGS, and would hide the environment.
  const flags = (MAKEFLAGS.match(WORD) ?? []).filter((word) => !names.includes(ASSIGNMENT.exec(word)?.[1] ?? ''));
  if (hasSpace) flags.splice(flags.includes('--') ? flags.indexOf('--') : flags.length, 0, `-I${escaped(directory)}`);
  return {
    MAKEFILES: `${listed.replaceAll('$', '$$$$')} ${MAKEFILES}`.trim(),
    MAKEFLAGS: flags.join(' ') || undefined,
    GNUMAKEFLAGS: `${GNUMAKEFLAGS} ${keepingArguments(names)}`.trim(),
  };
}

/** Returns the arguments that assign each variable the value of the environment. `value` leaves a `$` in a password alone. */
function keepingArguments(names: readonly string[]): string {
  return Array.from(new Set(names), (name) => `$(if $(filter environment,$(origin ${name})),${name},${UNUSED}):=$(value ${name})`)
    .map(escapedArgument)
    .join(' ');
}

function makefile(names: readonly string[], file: string): string {
  const passedOn = keepingArguments(names).replaceAll('$', '$$$$');
  return [
    // Make passes its evaluated arguments on in MAKEOVERRIDES, where they would hide the environment of a nested make.
    'kvctl.space := $(subst x, ,x)',
    'kvctl.tab := $(subst x,\t,x)',
    String.raw`kvctl.quoted = $(subst $(kvctl.tab),\$(kvctl.tab),$(subst $(kvctl.space),\ ,$(subst $$,$$$$,$(subst \,\\,$1))))`,
    'kvctl.without = $(subst $(kvctl.space)$1:=$(call kvctl.quoted,$(value $1)) , ,$(kvctl.space)$(MAKEOVERRIDES) )',
    ...[...names, UNUSED].map((name) => `MAKEOVERRIDES := $(call kvctl.without,${name})`),
    'unexport MAKEOVERRIDES',
    // Make empties GNUMAKEFLAGS before and after it reads the makefiles. `$(shell …)` gets the first of these, and recipes the second.
    `GNUMAKEFLAGS += ${passedOn}`,
    `%: override export GNUMAKEFLAGS += ${passedOn}`,
    // Make 3.81, which macOS has, does not read GNUMAKEFLAGS.
    ...names.map((name) => `ifeq ($(origin ${name}),environment)\noverride ${name} := $(value ${name})\nexport ${name}\nendif`),
    // A rule of the project that matches any target must not remake this file.
    `${escaped(file)}: ;`,
    // Projects find their own directory through the first word of this list.
    'MAKEFILE_LIST :=\n',
  ].join('\n');
}

function escaped(path: string): string {
  return path.replaceAll(/[\s#:%]/g, '\\$&').replaceAll('$', '$$$$');
}

/** Make expands its flags before it splits them into words. */
function escapedArgument(argument: string): string {
  return argument.replaceAll(' ', '\\ ').replaceAll('$', '$$$$');
}
