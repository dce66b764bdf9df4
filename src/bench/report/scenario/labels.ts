/** Labels the loads of a scenario with the settings in which they differ: in tables, in charts and in sentences. */
import { list } from '../../../lib/text.ts';
import { loadsOf, type MeasuredLoad } from '../../analysis/loads.ts';
import type { BenchResult, RunResult, Timeline } from '../../analysis/result-schema.ts';
import { nameRows, rowsInRunOrder, type SweptRow } from '../sweep.ts';
import type { ColumnDefinition } from '../table.ts';
import {
  clusterNote,
  describeSettings,
  differencesOf,
  hasFaults,
  isSwept,
  type SettingName,
  type Settings,
  settingColumn,
  settingsOf,
} from './settings.ts';

export interface LabelledLoad extends MeasuredLoad {
  /** Its first row, with its place in the sweep. */
  readonly row: SweptRow;
  readonly settings: Settings;
  readonly timeline: Timeline | undefined;
}

/** Sweeps that differ in more settings are labelled with their names, and notes give their settings. */
const MAX_DIFFERENCES = 2;

/** The loads of some sweeps of a run, which a reader compares with each other. */
export class ComparedLoads {
  readonly sweeps: readonly BenchResult[];
  readonly loads: readonly LabelledLoad[];
  /** True if the run measured only one sweep or load, which then needs no name. */
  readonly isWholeRun: boolean;
  /** False if the run has further loads. */
  readonly hasAllLoads: boolean;
  readonly #settings: ReadonlyMap<BenchResult, Settings>;
  readonly #differences: readonly SettingName[];
  /** False unless the differences are few, and tell all sweeps apart. */
  readonly #isDistinct: boolean;

  constructor(result: RunResult, sweeps: readonly BenchResult[]) {
    this.sweeps = sweeps;
    this.#settings = new Map(sweeps.map((sweep) => [sweep, settingsOf(sweep, result.marks)]));
    this.#differences = differencesOf([...this.#settings.values()]);
    const labels = new Set(sweeps.map((sweep) => this.#describe(sweep)));
    this.#isDistinct = this.#differences.length <= MAX_DIFFERENCES && labels.size === sweeps.length && !labels.has('');
    const measured = result.sweeps.filter(({ results }) => results.length > 0).length;
    this.isWholeRun = measured === 1;
    this.hasAllLoads = measured === sweeps.length;
    this.loads = sweeps.flatMap((sweep) => {
      const rows = rowsInRunOrder(sweep);
      return loadsOf({ sweeps: [sweep] }).map((load, index) => {
        const row = rows[index] as SweptRow;
        const settings = {
          ...this.settingsOf(sweep),
          ...(isSwept(sweep) && { [sweep.sweep.parameter]: row.value }),
          quorum: `${row.quorum}`,
        };
        return { ...load, row, settings, timeline: result.timelines?.find((each) => each.load === load.name) };
      });
    });
  }

  settingsOf(sweep: BenchResult): Settings {
    return this.#settings.get(sweep) ?? {};
  }

  /** Returns the label of the sweep's line in a chart: its settings, or else its first action, or else its name. */
  lineLabel(sweep: BenchResult): string {
    if (this.#isDistinct) return this.#describe(sweep);
    const firstAction = (of: BenchResult): string =>
      eventsText(this.loads.find((load) => load.sweep === of)?.timeline?.phases[1]?.events ?? []);
    const actions = new Set(this.sweeps.map(firstAction));
    return actions.size === this.sweeps.length && !actions.has('') ? firstAction(sweep) : sweep.name;
  }

  /** Returns what distinguishes the sweep in a sentence, like `with n6 down` or `in "crash"`; empty if nothing is needed. */
  context(sweep: BenchResult, namesFaults = true): string {
    if (this.#isDistinct) return `with ${this.#describe(sweep)}`;
    const settings = this.settingsOf(sweep);
    const faults = namesFaults && hasFaults(settings) ? [`with ${settings.faults}`] : [];
    return [...(this.isWholeRun ? [] : [`in "${sweep.name}"`]), ...faults].join(' ');
  }

  /** Names loads in a sentence, like ` at quorums 4 and 5 with n6 down`. It begins with a space, unless it is empty. */
  where(loads: readonly LabelledLoad[]): string {
    // Faults that all loads share are named once, at the end.
    const areFaultsShared = new Set(loads.map(({ settings }) => settings.faults)).size === 1;
    const places = [...Map.groupBy(loads, ({ sweep }) => sweep)].map(([sweep, own], index, all) => {
      const rows = isSwept(sweep)
        ? `at ${nameRows(
            sweep.sweep.parameter,
            own.map(({ row }) => row),
          )}`
        : '';
      return `${rows} ${this.context(sweep, !areFaultsShared || index === all.length - 1)}`.trim();
    });
    return ` ${places.length < 3 ? places.join(', and ') : `${places.slice(0, -1).join('; ')}; and ${places.at(-1)}`}`.trimEnd();
  }

  /** Returns the first columns of a table: the step if that is needed, and each setting that differs. */
  columns<Row>(loadOf: (row: Row) => LabelledLoad | undefined): ColumnDefinition<Row>[] {
    const swept: readonly string[] = this.sweeps.filter(isSwept).map(({ sweep }) => sweep.parameter);
    const fixed = this.sweeps.flatMap(({ sweep }) => Object.keys(sweep.fixed ?? {}));
    const isShown = (name: SettingName): boolean =>
      this.#differences.length <= MAX_DIFFERENCES || name === 'quorum' || fixed.includes(name);
    const others = differencesOf(this.loads.map(({ settings }) => settings)).filter((name) => !swept.includes(name) && isShown(name));
    const names = [...others, ...new Set(swept)] as SettingName[];
    const settings = names.map((name) => settingColumn(name, (row: Row) => loadOf(row)?.settings[name]));
    // A step of several parameters has a sweep for each combination, whose name adds their values.
    const stepOf = (load: LabelledLoad | undefined): string | null =>
      (load?.sweep.sweep.fixed ? load.sweep.name.split(' ')[0] : load?.sweep.name) ?? null;
    if (new Set(this.loads.map(stepOf)).size < 2) return settings;
    return [{ heading: 'load', priority: this.#isDistinct ? 'low' : 'essential', value: (row) => stepOf(loadOf(row)) }, ...settings];
  }

  /** Returns the settings that no column shows: those of the cluster, and those of each sweep if too many differ. */
  notes(): string[] {
    const cluster = clusterNote(this.loads.map(({ settings }) => settings));
    const own = this.#differences.length > MAX_DIFFERENCES ? this.sweeps.map((sweep) => `${sweep.name}: ${this.#describe(sweep)}.`) : [];
    return [...(cluster === '' ? [] : [`Cluster: ${cluster}.`]), ...own];
  }

  #describe(sweep: BenchResult): string {
    return describeSettings(this.settingsOf(sweep), this.#differences);
  }
}

export function hasOutage({ timeline }: LabelledLoad): boolean {
  return (timeline?.outages.length ?? 0) > 0;
}

type Events = Timeline['phases'][number]['events'];

/** Returns the cell of the events that begin a phase. */
export function eventsText(events: Events): string {
  return events.map(({ text }) => text).join(' + ');
}

/** Names the events in a sentence. The node that took over is left out, so that the loads of a sweep share the sentence. */
export function nameEvents(events: Events): string {
  return list([...new Set(events.map(({ kind, text }) => (kind === 'takeover' ? 'a failover' : `"${text}"`)))]);
}
