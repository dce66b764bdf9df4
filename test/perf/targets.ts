/** The exit code of a benchmark that has run to its end, and has missed its target. Any other code but 0 means that it is broken. */
export const MISSED_TARGET = 99;
