import { list } from '../../lib/text.ts';
import {
  CONDITIONS,
  type Conditioned,
  type ConditionName,
  type Conditions,
  describeConditions,
  differingConditions,
  pickConditions,
  sharedConditions,
} from '../analysis/conditions.ts';
import type { BenchResult } from '../analysis/schemas/result-schema.ts';
import { nameRows, rowsInAxisOrder } from './sweep.ts';
import type { ColumnDefinition } from './tables/table.ts';

/** Returns the small print of a sweep's charts. What was swept is left out, because the axis shows it. */
export function sweepCaption(sweep: BenchResult): string {
  return captionParts(sweep).join(' · ');
}

/** Returns what the rows share, and then what changed between them, like `n4 down at quorums 3 to 5`. */
export function captionParts(sweep: BenchResult): string[] {
  const { parameter } = sweep.sweep;
  const changes = groupByDifferingConditions(rowsInAxisOrder(sweep), () => [parameter]);
  const ofSomeRows = [...changes].map(([text, rows]) => `${text} at ${nameRows(parameter, rows)}`);
  return [...describeWithAmount(sharedConditions(sweep.results), [sweep]), ...ofSomeRows];
}

/** Returns the same for one sweep, or for the same sweep on several stores, followed by what differs between these. */
export function sweepsCaptionParts(sweeps: readonly BenchResult[]): string[] {
  if (sweeps.length < 2) return sweeps.flatMap(captionParts);
  const rows = sweeps.flatMap(({ results }) => results);
  const stores = sweeps.map(({ name, results }) => ({ name, conditions: sharedConditions(results) }));
  const differences = groupByDifferingConditions(stores, () => ['store', 'quorum']);
  const ofSomeStores = [...differences].map(([text, own]) => `${text} on ${list(own.map(({ name }) => name))}`);
  // A database has its name in its version. The line of kvctl's own store has the name of kvctl.
  const versions = stores.map(({ name, conditions: { store } }) =>
    store?.startsWith(name) ? store : `${name} (${store ?? 'unknown store'})`,
  );
  return [...describeWithAmount(sharedConditions(rows), sweeps.slice(0, 1)), ...ofSomeStores, list([...new Set(versions)])];
}

/** Groups the rows by the words for the conditions in which they differ, except those that their labels show. */
export function groupByDifferingConditions<Row extends Conditioned>(
  rows: readonly Row[],
  labelled: (row: Row) => readonly string[],
): Map<string, Row[]> {
  const differing = differingConditions(rows);
  const groups = Map.groupBy(rows, (row) => {
    const own = pickConditions(row.conditions, (name) => differing.includes(name) && !labelled(row).includes(name));
    return describeConditions(own).join(', ');
  });
  groups.delete('');
  return groups;
}

/** Returns a title like `Latency: 3 s per row, on 10 keys`, with the conditions of the load that all rows share. */
export function titleWithWorkload(subject: string, sweeps: readonly BenchResult[]): string {
  const shared = sharedConditions(sweeps.flatMap(({ results }) => results));
  const ofLoad = pickConditions(shared, (name) => CONDITIONS[name].of === 'load');
  return titled(subject, describeWithAmount(ofLoad, sweeps));
}

const IN_TITLES: readonly ConditionName[] = ['followers', 'down', 'faults', 'delay', 'loss'];

/** Returns a title like `What a write quorum costs: 5 followers, n6 down, delay 0-1000 ms`. */
export function titleWithCluster(subject: string, conditions: Conditions): string {
  return titled(subject, describeConditions(pickConditions(conditions, (name) => IN_TITLES.includes(name))));
}

/** Returns the conditions of the cluster that all rows share. */
export function clusterNote(rows: readonly Conditioned[]): string {
  const ofCluster = pickConditions(sharedConditions(rows), (name) => CONDITIONS[name].of === 'cluster');
  return describeConditions(ofCluster).join(', ');
}

export function conditionColumn<Row>(name: ConditionName, valueIn: (row: Row) => string | null | undefined): ColumnDefinition<Row> {
  const { noun, unit = '', isNumber = false } = CONDITIONS[name];
  return { heading: name === 'quorum' ? name : noun, unit, isNumber, value: (row) => valueIn(row) ?? null };
}

/** The conditions that end a load. A table of results shows the writes that were sent instead. */
export const AMOUNTS: readonly ConditionName[] = ['writes', 'writes_per_client', 'duration_s'];

/** The amount is the first phrase. If there are several loads, it says that it holds for each. */
function describeWithAmount(conditions: Conditions, [sweep, otherSweep]: readonly BenchResult[]): string[] {
  const phrases = describeConditions(conditions);
  if (sweep === undefined || !AMOUNTS.some((name) => conditions[name])) return phrases;
  if (otherSweep !== undefined) return phrases.with(0, `${phrases[0]} per load`);
  if (sweep.sweep.values.length === 1 || sweep.is_split) return phrases;
  return phrases.with(0, `${phrases[0]} per ${sweep.sweep.parameter === 'quorum' ? 'quorum' : 'row'}`);
}

function titled(subject: string, phrases: readonly string[]): string {
  return phrases.length === 0 ? subject : `${subject}: ${phrases.join(', ')}`;
}
