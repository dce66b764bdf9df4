/** Keeps a Makefile, such as one with `include .env`, from replacing variables of the environment. */

/** A word of MAKEFLAGS, in which a backslash escapes a space. */
const WORD = /(?:\\.|\S)+/gs;
const ASSIGNMENT = /^(\w+)[:+?!]*=/;

/**
 * Returns a value for MAKEFLAGS, whose assignments GNU Make prefers to those of a Makefile. Each variable is assigned the value that it
 * has in the environment when make starts. So `export DATABASE_URL=…; make` still works, and so does `make DATABASE_URL=…`.
 *
 * @param flags the present MAKEFLAGS. If make has started kvctl, they may assign one of the names, and that would hide the environment
 */
export function makeFlagsKeeping(names: readonly string[], flags = ''): string {
  const kept = (flags.match(WORD) ?? []).filter((word) => !names.includes(ASSIGNMENT.exec(word)?.[1] ?? ''));
  // Make expands MAKEFLAGS before it splits the words. `$$` delays the expansion, and `value` leaves a `$` in a password alone.
  return [...kept, ...Array.from(new Set(names), (name) => `${name}:=$$(value\\ ${name})`)].join(' ');
}
