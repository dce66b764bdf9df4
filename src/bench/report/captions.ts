/**
 * Words the conditions of a measurement, such as the followers and the delays, for titles and for the small print of charts.
 *
 * A condition belongs either to the cluster or to the load.
 */

import { list } from '../../lib/text.ts';
import { BUILTIN_STORES } from '../../store/api/store.ts';
import {
  CONDITIONS,
  type Conditioned,
  type ConditionName,
  type Conditions,
  describeConditions,
  differingConditions,
  pickConditions,
  sharedConditions,
  shownConditions,
} from '../analysis/conditions.ts';
import type { BenchResult } from '../analysis/schemas/result-schema.ts';
import { nameRows, rowsInAxisOrder, seriesOf } from './sweep.ts';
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

/** Returns the parts of the caption for one sweep, or for the same sweep on several stores. What differs between the stores comes last. */
export function sweepsCaptionParts(sweeps: readonly BenchResult[]): string[] {
  if (sweeps.length < 2) return sweeps.flatMap(captionParts);
  const rows = sweeps.flatMap(({ results }) => results);
  const stores = sweeps.map(({ name, results }) => ({ name, conditions: sharedConditions(results) }));
  // The store is left out, because `versions` names it below. So is the quorum, which the chart of a sweep of quorums shows itself.
  const differences = groupByDifferingConditions(stores, () => ['store', 'quorum']);
  const ofSomeStores = [...differences].map(([text, differingStores]) => `${text} on ${list(differingStores.map(({ name }) => name))}`);
  // The version of a database begins with its name. For kvctl's store, the name of the sweep is put in front.
  const versions = stores.map(({ name, conditions: { store } }) =>
    store?.startsWith(name) ? store : `${name} (${store ?? 'unknown store'})`,
  );
  // Each store ran the same sweep, so the amount is worded as for one sweep: `100 writes per quorum`, and not `per load`.
  const shared = describeWithAmount(sharedConditions(rows), sweeps.slice(0, 1));
  return [...shared, ...ofSomeStores, list([...new Set(versions)])];
}

/**
 * Groups the rows by the conditions that distinguish them, under a text like `n4 down`.
 * @param conditionsInLabel returns the conditions that the label of a row shows already; the text leaves them out
 */
export function groupByDifferingConditions<Item extends Conditioned>(
  rows: readonly Item[],
  conditionsInLabel: (row: Item) => readonly string[],
): Map<string, Item[]> {
  const differing = differingConditions(rows);
  const groups = Map.groupBy(rows, (row) => {
    const unlabelled = pickConditions(shownConditions(row), (name) => differing.includes(name) && !conditionsInLabel(row).includes(name));
    return describeConditions(unlabelled, row.conditions).join(', ');
  });
  groups.delete('');
  return groups;
}

/** Returns a title like `Latency: 3 s per row, on 10 keys`. */
export function titleWithConditions(subject: string, conditions: Conditions, sweeps: readonly BenchResult[]): string {
  return titled(subject, describeWithAmount(conditions, sweeps));
}

const IN_TITLES: readonly ConditionName[] = ['followers', 'down', 'faults', 'delay', 'loss', 'settings'];

/** Returns a title like `What a write quorum costs: 5 followers, n6 down, delay 0-1000 ms`. It names the store if that is a database. */
export function titleWithCluster(subject: string, conditions: Conditions): string {
  const isOwnStore = BUILTIN_STORES.some((store) => conditions.store?.startsWith(store));
  const names: readonly ConditionName[] = isOwnStore ? IN_TITLES : [...IN_TITLES, 'store', 'failover'];
  return titled(subject, describeConditions(pickConditions(conditions, (name) => names.includes(name))));
}

/** Returns the conditions of the cluster that all rows share. */
export function clusterNote(rows: readonly Conditioned[]): string {
  const ofCluster = pickConditions(sharedConditions(rows), (name) => CONDITIONS[name].of === 'cluster');
  return describeConditions(ofCluster).join(', ');
}

const MOMENTS = { actions: 'During', after: 'After' } as const;

/** Returns lines like `During each row: kill n3 at 1 s`. They name the steps, unless the `step` of the rows is empty. */
export function actionLines(
  rows: readonly (Conditioned & { readonly step?: string })[],
  names: readonly (keyof typeof MOMENTS)[] = ['actions', 'after'],
): string[] {
  return names.flatMap((name) =>
    [...Map.groupBy(rows, ({ conditions }) => conditions[name])].flatMap(([actions, same]) => {
      const steps = [...new Set(same.flatMap(({ step }) => (step ? `"${step}"` : [])))];
      const ofRows = steps.length === 0 ? 'each row' : `each row of ${list(steps)}`;
      const place = same.length > Math.max(1, steps.length) ? ofRows : list(steps) || 'the load';
      return actions == null ? [] : `${MOMENTS[name]} ${place}: ${actions}`;
    }),
  );
}

export function conditionColumn<Row>(name: ConditionName, valueIn: (row: Row) => string | null | undefined): ColumnDefinition<Row> {
  const { noun, unit = '', isNumber = false } = CONDITIONS[name];
  return { heading: name === 'quorum' ? name : noun, unit, isNumber, isLabel: true, value: (row) => valueIn(row) ?? null };
}

/** The conditions that end a load. A table of results shows the writes that were sent instead. */
export const AMOUNTS: readonly ConditionName[] = ['writes', 'writes_per_client', 'duration_s'];

/**
 * Returns a phrase for each condition. The first one is the amount, like `100 writes`. With several loads, it becomes `100 writes per
 * quorum`, `per row` or `per load`.
 */
function describeWithAmount(conditions: Conditions, sweeps: readonly BenchResult[]): string[] {
  const phrases = [...describeConditions(conditions), ...(seriesOf(sweeps[0])?.caption ?? [])];
  const [firstSweep] = sweeps;
  const hasAmount = AMOUNTS.some((name) => conditions[name]);
  if (firstSweep === undefined || !hasAmount) return phrases;

  const withAmountPer = (unit: string): string[] => phrases.with(0, `${phrases[0]} per ${unit}`);
  if (sweeps.length > 1) return withAmountPer('load');

  const { parameter, values } = firstSweep.sweep;
  // The rows of a split sweep are the segments of a single load.
  const isSingleLoad = values.length === 1 || firstSweep.is_split;
  if (isSingleLoad) return phrases;
  return withAmountPer(parameter === 'quorum' ? 'quorum' : 'row');
}

function titled(subject: string, phrases: readonly string[]): string {
  return phrases.length === 0 ? subject : `${subject}: ${phrases.join(', ')}`;
}
