/** Expands the parameters of a sweep into its tables and their rows. */

import type { Path } from '../../io/yaml.ts';
import type { StoreName } from '../../store/api/store.ts';
import { traitsOf } from '../../traits/traits.ts';
import type { SweptValues } from '../plan/plan.ts';
import { defaultQuorumsOf } from '../plan/planner.ts';
import { MAX_STEPS, type SweepParameter } from './schema.ts';
import { ScenarioMistake, type SweepInput, sweepValues } from './translate.ts';

/** One combination of all parameters but the last, whose values are the rows. */
export interface SweepTable {
  readonly fixed: SweptValues;
  readonly parameter: SweepParameter;
  readonly values: readonly string[];
}

/** The cluster of the rows, as far as the sweep does not vary it. */
interface PresentCluster {
  readonly store: StoreName;
  readonly followers: number;
}

type GivenSweep = readonly (readonly [SweepParameter, SweepInput])[];

/** `{ delay: [10, 50], quorum: 1-3 }` gives two tables with three rows each. `given` has the parameters in the order of the file. */
export function tablesOf(given: GivenSweep, cluster: PresentCluster, path: Path): SweepTable[] {
  const isAllQuorums = ([parameter, input]: GivenSweep[number]): boolean => parameter === 'quorum' && input === 'all';
  const written = new Map(
    given.filter((each) => !isAllQuorums(each)).map(([name, input]) => [name, valuesOf(name, input, [...path, name])]),
  );
  const quorumsOf = ({ store = cluster.store, followers = `${cluster.followers}` }: SweptValues): string[] =>
    allQuorums(store as StoreName, Number(followers)).map(String);
  const clusters = combinations([...written].filter(([name]) => name === 'store' || name === 'followers'));
  const ofAnyCluster = [...new Set(clusters.flatMap(quorumsOf))].sort((a, b) => Number(a) - Number(b));
  const lists = given.map(([name]) => [name, written.get(name) ?? ofAnyCluster] as const);
  const size = lists.reduce((product, [, values]) => product * values.length, 1);
  if (size > MAX_STEPS) throw new ScenarioMistake(path, `expected at most ${MAX_STEPS} combinations, got ${size}`);

  const exists = (row: SweptValues): boolean => !given.some(isAllQuorums) || quorumsOf(row).includes(row.quorum ?? '');
  const [parameter, values] = lists.at(-1) as (typeof lists)[number];
  return combinations(lists.slice(0, -1))
    .map((fixed) => ({ fixed, parameter, values: values.filter((value) => exists({ ...fixed, [parameter]: value })) }))
    .filter((table) => table.values.length > 0);
}

/** Returns the rows of a step that has no tables. Without parameters, that is one row. */
export function combinationsOf(given: GivenSweep, path: Path): SweptValues[] {
  return combinations(given.map(([name, input]) => [name, valuesOf(name, input, [...path, name])]));
}

function valuesOf(parameter: SweepParameter, given: SweepInput, path: Path): string[] {
  const values = sweepValues(parameter, given);
  if (!values.ok) throw new ScenarioMistake(path, values.message);
  return values.value;
}

/** Some stores have a fixed quorum, and `all` then means only that one. */
function allQuorums(store: StoreName, followers: number): readonly number[] {
  const fixedQuorum = traitsOf(store).onlyQuorum?.(followers);
  return fixedQuorum === undefined ? defaultQuorumsOf(store, followers) : [fixedQuorum];
}

function combinations(lists: readonly (readonly [SweepParameter, readonly string[]])[]): SweptValues[] {
  let combined: SweptValues[] = [{}];
  for (const [parameter, values] of lists)
    combined = combined.flatMap((earlier) => values.map((value) => ({ ...earlier, [parameter]: value })));
  return combined;
}
