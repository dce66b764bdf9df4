/**
 * For `kvctl compare`: names the conditions, such as the delay, in which two runs or two series differ. Each may explain a change.
 *
 * The *sides* are a and b, the two arguments of the command. A side is one run, or a series.
 */
import { count, list } from '../../../lib/text.ts';
import { CHANGING, CONDITION_NAMES, CONDITIONS, type ConditionName, type Conditions } from '../conditions.ts';
import { clusterConditions } from '../rows/row-conditions.ts';
import type { RunResult } from '../schemas/result-schema.ts';

/**
 * Takes the runs of each side. Returns a sentence for each condition that differs in one of `rows`. If the condition does not differ in
 * all rows, the sentence names the rows in which it does.
 */
export function compareConditions(a: readonly RunResult[], b: readonly RunResult[], rows: readonly string[]): string[] {
  const differences: { row: string; text: string }[] = [];
  for (const row of rows) {
    const conditionsOfA = conditionsOfRuns(a, row);
    const conditionsOfB = conditionsOfRuns(b, row);
    for (const name of CONDITION_NAMES) {
      const text = describeDifference(knownValues(conditionsOfA, name), knownValues(conditionsOfB, name));
      if (text !== null) differences.push({ row, text: `${CONDITIONS[name].noun}: ${text}` });
    }
  }
  return [...Map.groupBy(differences, ({ text }) => text)].map(([text, occurrences]) => {
    const where = occurrences.length === rows.length ? '' : ` (at ${list(occurrences.map(({ row }) => row))})`;
    return `The runs differ in ${text}${where}.`;
  });
}

/** Returns a text like `delay (50 ms, 200 ms)` for each condition in which the rows of one name differ between the runs of a series. */
export function differencesWithin(results: readonly RunResult[]): string[] {
  const rows = new Set(results.flatMap(({ sweeps }) => sweeps.flatMap((sweep) => sweep.results.map(({ row }) => row))));
  const conditionsPerRow = [...rows].map((row) => conditionsOfRuns(results, row));
  return CONDITION_NAMES.flatMap((name) => {
    const valuesPerRow = conditionsPerRow.map((runs) => new Set(knownValues(runs, name)));
    const values = valuesPerRow.find(({ size }) => size > 1);
    return values === undefined ? [] : `${CONDITIONS[name].noun} (${[...values].join(', ')})`;
  });
}

/**
 * Takes a value for each run of each side. Returns a text like `none in a, n3 in b`; null if each value has the same fraction of the runs
 * on both sides, or if a side has no value.
 */
export function describeDifference(a: readonly string[], b: readonly string[]): string | null {
  if (a.length === 0 || b.length === 0) return null;
  const fractionIn = (values: readonly string[], value: string): number => values.filter((each) => each === value).length / values.length;
  if (a.every((value) => fractionIn(a, value) === fractionIn(b, value))) return null;
  return `${describeSide(a, 'a')}, ${describeSide(b, 'b')}`;
}

function describeSide(values: readonly string[], side: string): string {
  const groups = [...Map.groupBy(values, (value) => value)];
  if (groups.length === 1) return `${values[0]} in ${side}`;
  return `${list(groups.map(([value, runs]) => `${value} in ${count(runs.length, 'run')}`))} of ${side}`;
}

/** Returns the conditions of a row in each run. The runs of a series have successive seeds, so all are given the seed of the first. */
function conditionsOfRuns(results: readonly RunResult[], row: string): Conditions[] {
  const recorded = results.flatMap((result) => conditionsOfRow(result, row) ?? []);
  const seed = `${results[0]?.seed}`;
  // If no run has a row of this name, the seed is the only condition that is known.
  if (recorded.length === 0) return [{ seed }];
  return results.length === 1 ? recorded : recorded.map((conditions) => ({ ...conditions, seed }));
}

function conditionsOfRow({ sweeps, durability, seed }: RunResult, name: string): Conditions | undefined {
  // A durability run has trials instead of sweeps, so the conditions of its cluster stand for all its rows.
  if (durability !== null) return { ...clusterConditions(durability.cluster), seed: `${seed}` };
  return sweeps.flatMap(({ results }) => results).find((each) => each.row === name)?.conditions;
}

/** An unknown value is no difference, so it is left out. */
function knownValues(runs: readonly Conditions[], name: ConditionName): string[] {
  return runs.filter((conditions) => conditions[name] !== undefined).map((conditions) => valueText(conditions, name));
}

function valueText(conditions: Conditions, name: ConditionName): string {
  const value = conditions[name];
  const { unit, isMeasured } = CONDITIONS[name];
  if (value == null) return 'none';
  if (isMeasured) return 'yes';
  // A rate or a concurrency that changes in stages has the word `CHANGING` instead of a number, and so gets no unit.
  if (unit === undefined || value === CHANGING) return value;
  return unit.startsWith('/') ? value + unit : `${value} ${unit}`;
}
