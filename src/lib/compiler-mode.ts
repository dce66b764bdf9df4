/**
 * When V8 optimises a function: `early` after few calls, and only with its quicker compiler; `off` not at all, while the functions that it
 * has optimised stay so; `usual` as by default.
 */
export const COMPILER_MODES = ['early', 'off', 'usual'] as const;
export type CompilerMode = (typeof COMPILER_MODES)[number];
