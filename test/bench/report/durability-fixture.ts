// Durability runs with exactly the expected results, except for what a test changes.
import { type DurabilityTrial, durabilityOf, PROMOTION_MODES } from '../../../src/bench/analysis/durability.ts';
import type { DurabilityResult } from '../../../src/bench/analysis/schemas/result-schema.ts';

export interface DurabilityLab {
  readonly followers?: number;
  readonly quorums?: readonly number[];
  readonly trials?: number;
  /** Writes lost after safe promotions, per quorum. */
  readonly lostSafely?: number;
  /** Writes lost after promotions alone, per quorum; by default the expected number. */
  readonly lostAlone?: number;
  readonly seed?: number;
  /** Time in ms that every write takes beyond its delays. */
  readonly overheadMs?: number;
}

const DEFAULT_QUORUMS = [1, 2, 3, 4, 5];

/** Returns trials with the expected number of lost writes, rounded to whole trials. */
export function makeTrials(quorum: number, lab: DurabilityLab = {}): DurabilityTrial[] {
  const { followers = 5, trials = 20, lostSafely = 0, seed = 1, overheadMs = 2 } = lab;
  const lostAlone = lab.lostAlone ?? Math.round((trials * (followers - quorum)) / followers);
  return Array.from({ length: trials }, (_, trial) => trial).flatMap((trial) =>
    PROMOTION_MODES.map((way): DurabilityTrial => {
      const isLost = trial < (way === 'alone' ? lostAlone : lostSafely);
      const fate = quorum === 0 && way === 'safe' ? 'refused' : isLost ? 'lost' : 'kept';
      return {
        quorum,
        way,
        trial,
        seed: seed * 1000 + trial,
        promoted: 'n2',
        key: `quorum-${quorum}-${way}-${trial}`,
        version: `1.${trial + 1}`,
        latency_ms: (quorum * 500) / (followers + 1) + overheadMs + (trial % 3),
        held_by: Array.from({ length: quorum }, (_, i) => `n${i + 2}`),
        fate,
        is_back: fate === 'refused' ? true : null,
        recovered: fate === 'refused' ? null : 0,
        promote_ms: 12,
      };
    }),
  );
}

export function makeDurability(lab: DurabilityLab = {}): DurabilityResult {
  return makeDurabilityRun(lab).result;
}

/** Returns the run with its trials, in the order in which they would have been made. */
export function makeDurabilityRun(lab: DurabilityLab = {}): {
  readonly result: DurabilityResult;
  readonly trials: readonly DurabilityTrial[];
} {
  const { followers = 5, quorums = DEFAULT_QUORUMS, trials = 20 } = lab;
  const made = quorums.flatMap((quorum) => makeTrials(quorum, lab));
  return { result: durabilityOf(made, trials, { followers, store: 'sqlite', delay: '0-500' }), trials: made };
}
