/** Seeded random latencies for tests of the statistics. They use nothing of src, so that a mistake there cannot cancel out. */
export type Random = () => number;

/** Returns the generator of Park and Miller, with values between 0 and 1. */
export function seeded(seed: number): Random {
  let state = seed;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
}

export function times<T>(length: number, make: () => T): T[] {
  return Array.from({ length }, make);
}

export function exponential(random: Random, mean: number): number {
  return -mean * Math.log(random());
}

export function shareOf(trials: number, happens: () => boolean): number {
  return times(trials, happens).filter(Boolean).length / trials;
}
