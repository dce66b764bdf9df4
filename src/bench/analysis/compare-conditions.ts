/** The conditions in which two runs differ. Each of them alone may explain a change. */

import { list } from '../../lib/text.ts';
import { CHANGING, CONDITIONS, type ConditionName, type Conditions, differingConditions } from './conditions.ts';
import type { RunResult } from './result-schema.ts';
import { clusterConditions } from './row-conditions.ts';

/** Returns a sentence for each condition that differs in one of these rows. It names the rows unless it holds for all. */
export function compareConditions(a: RunResult, b: RunResult, rows: readonly string[]): string[] {
  const differences = rows.flatMap((row) => {
    const ofA = conditionsOfRow(a, row);
    const ofB = conditionsOfRow(b, row);
    return differingConditions([{ conditions: ofA }, { conditions: ofB }]).map((name) => {
      return { row, text: `${CONDITIONS[name].noun}: ${valueText(ofA, name)} in a, ${valueText(ofB, name)} in b` };
    });
  });
  return [...Map.groupBy(differences, ({ text }) => text)].map(([text, own]) => {
    const where = own.length === rows.length ? '' : ` (at ${list(own.map(({ row }) => row))})`;
    return `The runs differ in ${text}${where}.`;
  });
}

function conditionsOfRow({ sweeps, durability, seed }: RunResult, name: string): Conditions {
  if (durability !== null) return { ...clusterConditions(durability.cluster), seed: `${seed}` };
  const row = sweeps.flatMap(({ results }) => results).find((each) => each.row === name);
  return row?.conditions ?? { seed: `${seed}` };
}

function valueText(conditions: Conditions, name: ConditionName): string {
  const value = conditions[name];
  const { unit } = CONDITIONS[name];
  if (value == null) return 'none';
  if (unit === undefined || value === CHANGING) return value;
  return unit.startsWith('/') ? value + unit : `${value} ${unit}`;
}
