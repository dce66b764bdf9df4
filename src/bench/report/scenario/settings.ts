/** The settings under which a scenario measured something, and those in which its measurements differ. */
import { type MarkKind, TRAITS } from '../../../cluster/model/action.ts';
import { formatDelaysByNode, recordedDelays } from '../../../lib/delay-plan.ts';
import { formatDistribution } from '../../../lib/distribution.ts';
import { list } from '../../../lib/text.ts';
import type { BenchResult, Mark, Parameter } from '../../analysis/result-schema.ts';
import { downNodes, faultsAt } from '../../analysis/timeline.ts';
import { nameValues, PARAMETERS } from '../sweep.ts';
import type { ColumnDefinition } from '../table.ts';

type SettingName = Exclude<Parameter, 'from'> | 'faults' | 'duration';

/** A setting is absent if it is unknown or changes, and null if it does not apply, as the rate of a closed loop. */
export type Settings = Readonly<Partial<Record<SettingName, string | null>>>;

const NO_FAULT = 'none';
const ORDER: readonly SettingName[] = [
  ...(['faults', 'followers', 'store', 'failover', 'delay', 'loss', 'quorum'] as const),
  ...(['writes', 'duration', 'concurrency', 'rate', 'keys', 'value_bytes', 'read_share'] as const),
];

/** Returns false for a single load, which results store as a sweep of one quorum, or of its segments. */
export function isSwept({ is_split: isSplit, sweep: { parameter, values, fixed } }: BenchResult): boolean {
  return !isSplit && (parameter !== 'quorum' || values.length > 1 || fixed !== undefined);
}

/** Returns the settings with which the first load of the sweep began, except its quorum. */
export function settingsOf({ cluster, workload, results }: BenchResult, marks: readonly Mark[]): Settings {
  const textOf = (value: number | null): string | null => value?.toString() ?? null;
  return {
    faults: faultsText(marks, results[0]?.began_ms ?? 0),
    followers: `${cluster.followers}`,
    store: cluster.store,
    delay: delayText(cluster.delay),
    loss: `${cluster.loss}`,
    writes: textOf(workload.writes),
    duration: workload.duration_ms === null ? null : `${workload.duration_ms / 1000} s`,
    concurrency: workload.loop === 'closed' && !workload.executor.startsWith('ramping') ? `${workload.concurrency}` : null,
    rate: textOf(workload.rate),
    keys: `${workload.keys}`,
    value_bytes: `${workload.value_bytes}`,
    read_share: `${workload.read_share}`,
  };
}

/** Returns the faults that were in force at this time of the run, like `n4 and n5 down`. */
export function faultsText(marks: readonly Mark[], atMs: number): string {
  const faults = faultsAt(marks, atMs);
  const down = downNodes(faults);
  const others = faults.flatMap(({ kind, text }) => (TRAITS[kind as MarkKind]?.isSilent ? [] : [`"${text}"`]));
  return [...(down.length === 0 ? [] : [`${list(down)} down`]), ...new Set(others)].join(', ') || NO_FAULT;
}

/** Results name the delay of each follower unless all are equal. This returns the usual delay, and then the exceptions. */
export function delayText(recorded: string): string {
  const { all, perNode } = recordedDelays(recorded);
  if (all !== null || perNode.size === 0) return recorded;
  return formatDelaysByNode(new Map([...perNode].map(([id, delay]) => [id, formatDistribution(delay)])));
}

/** Returns the names of the settings that have several values. */
export function differencesOf(all: readonly Settings[]): SettingName[] {
  return ORDER.filter((name) => new Set(all.map((settings) => settings[name]).filter((value) => value !== undefined)).size > 1);
}

/** Returns a line with the settings of the cluster that all measurements share. */
export function clusterNote(all: readonly Settings[]): string {
  const [first = {}] = all;
  const isUsual = (name: SettingName): boolean =>
    (name === 'faults' && first.faults === NO_FAULT) || (name === 'loss' && first.loss === '0');
  const shared = (['followers', 'store', 'failover', 'quorum', 'delay', 'loss', 'faults'] as const).filter(
    (name) => !isUsual(name) && all.every((settings) => settings[name] === first[name]),
  );
  const phrases = shared.flatMap((name) => {
    const value = first[name];
    if (value == null) return [];
    return name === 'faults' ? value : nameValues(name, [value]);
  });
  return phrases.join(', ');
}

export function settingColumn<Row>(name: SettingName, pick: (row: Row) => string | null | undefined): ColumnDefinition<Row> {
  const { noun, unit } = name === 'faults' || name === 'duration' ? { noun: name, unit: '' } : PARAMETERS[name];
  const isNumber = !['faults', 'store', 'delay'].includes(name);
  return { heading: name === 'quorum' ? name : noun, unit, isNumber, value: (row) => pick(row) ?? null };
}
