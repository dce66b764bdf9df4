/** The seeds of all random tests. They are the same in every run, unless KVCTL_TEST_SEED names the first one, or KVCTL_TEST_ROUNDS their number. */

function positiveInteger(variable: string): number | undefined {
  const text = process.env[variable];
  if (text === undefined || text === '') return undefined;
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new Error(`expected an integer from 1 to 999999999 in ${variable}, got "${text}"`);
  return Number(text);
}

const seed = positiveInteger('KVCTL_TEST_SEED');
const rounds = positiveInteger('KVCTL_TEST_ROUNDS');

export const FIRST_SEED: number = seed ?? 1;

/** False if a variable changes the seeds. Only the usual seeds are certain to reach a rare case. */
export const HAS_USUAL_SEEDS: boolean = seed === undefined && rounds === undefined;

/** True if the longest tests of `npm test` run all their seeds, as in one part of `.ci/run`. */
export const HAS_ALL_SEEDS: boolean = positiveInteger('KVCTL_TEST_ALL_SEEDS') !== undefined;

/** Returns the number of seeds or random cases of a long test of `npm test`. */
export function fewOrAll(few: number, all: number): number {
  return HAS_ALL_SEEDS ? all : few;
}

export function consecutiveSeeds(usualCount: number): number[] {
  return Array.from({ length: rounds ?? usualCount }, (_, index) => FIRST_SEED + index);
}

/** @param usual seeds that were selected for the cases that they draw */
export function selectedSeeds(usual: readonly number[]): readonly number[] {
  return HAS_USUAL_SEEDS ? usual : consecutiveSeeds(usual.length);
}
