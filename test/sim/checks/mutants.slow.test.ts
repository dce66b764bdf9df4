import { expect, test } from 'vitest';
import { DEFAULT_EVENTS, type SimFailure, simulate } from '../simulate.ts';
import { FAILOVER_MUTANTS } from './failover-mutants.ts';
import { MUTANTS, type Mutant } from './mutants.ts';
import { PROMOTION_MUTANTS } from './promotion-mutants.ts';
import { SETTINGS_MUTANTS } from './settings-mutants.ts';

const SEEDS = 200;
const LONG_SEARCH = 10;
/** Where the search begins for mistakes that few seeds show. For the others it begins with 1. */
const FIRST_SEEDS: Readonly<Record<string, number>> = {
  'what comes while the candidate stores what it has is taken for stored': 48,
  'all nodes that miss their leader look around at the same moment': 193,
  'a node that has restarted is taken for complete': 46,
  'a lost record is not sent again': 55,
  "a birth's fence counts all nodes that respond": 127,
  'candidates are compared by seq alone, whatever epoch they reached': 58,
  'who promised an epoch to the one who lost refuses the one who won it': 101,
  'a write after a forced lower quorum reports no risk': 16,
  'another incarnation is not forgotten': 49,
  'a stranger keeps a blank node from being filled': 149,
  'one responder fewer is taken for enough': 84,
  'a node has no commit mark': 43,
  'the smallest need is forgotten at the opening': 84,
  'what is above the boundary is rolled back, not what the lineage lacks': 116,
  'a node takes over although the others hear the leader': 15,
  'a leader that shuts down waits until every follower has everything': 140,
  'a change that some nodes have stored is reported as refused for certain': 356,
};
const OPTIONS = { events: DEFAULT_EVENTS, followers: null, faults: null };

test.each([...MUTANTS, ...PROMOTION_MUTANTS, ...FAILOVER_MUTANTS, ...SETTINGS_MUTANTS])(
  'a core is caught in which $name (failures 56, 125, 126)',
  ({ name, apply }: Mutant) => {
    const first = FIRST_SEEDS[name] ?? 1;
    const repair = apply();
    try {
      let failure: SimFailure | null = null;
      let seed = first;
      for (; seed < first + SEEDS; seed += 1) {
        failure = simulate(seed, OPTIONS).failure;
        if (failure !== null) break;
      }
      expect(failure, `${name}: not caught within ${SEEDS} seeds from ${first} on`).not.toBeNull();
      expect(failure?.isCrash, `${name}: expected a violation, got ${failure?.message}`).toBe(false);
      if (seed >= first + LONG_SEARCH) console.log(`To save this search, give "${name}" the seed ${seed} in FIRST_SEEDS.`);
    } finally {
      repair();
    }
  },
  120_000,
);

test('every mutant was repaired', () => {
  expect(simulate(1, OPTIONS).failure).toBeNull();
});
