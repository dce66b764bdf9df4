/**
 * Splits a load during which the write quorum or the simulated network changed, because one mean would describe none of the
 * settings. Each part gets a row, which begins when a change took effect.
 */

import type { WriteTrace } from '../../../cluster/model/write-trace.ts';
import type { Ms } from '../../../lib/units.ts';
import type { Sample } from '../../../store/client/sample.ts';

/** The settings `found` are in force from `fromMs` on, counted from the beginning of the load. */
export interface TimedChange<Settings> {
  readonly fromMs: Ms;
  /** The time of the change in the scenario, which names its row. */
  readonly plannedMs: Ms;
  readonly found: Settings;
}

export interface LoadSegment<Settings> extends TimedChange<Settings> {
  readonly toMs: Ms;
  /** Their times count from the beginning of the part. */
  readonly samples: readonly Sample[];
  readonly trace: readonly WriteTrace[];
}

/** Returns no parts if nothing changed during the load. Changes of the same planned time begin one part. A write belongs to the part in which it was due. */
export function segmentsOf<Settings>(
  initial: Settings,
  changes: readonly TimedChange<Settings>[],
  load: { readonly samples: readonly Sample[]; readonly trace: readonly WriteTrace[]; readonly elapsedMs: Ms },
): readonly LoadSegment<Settings>[] {
  const last = load.samples.reduce((latest, { phase, intendedMs }) => (phase === 'load' ? Math.max(latest, intendedMs) : latest), 0);
  const effective = changes.filter(({ fromMs }) => fromMs <= last);
  if (effective.length === 0) return [];
  const byPlannedTime = new Map([{ fromMs: 0, plannedMs: 0, found: initial }, ...effective].map((change) => [change.plannedMs, change]));
  const starts = [...byPlannedTime.values()]
    .map((change) => (change.plannedMs === 0 ? { ...change, fromMs: 0 } : change))
    .sort((a, b) => a.fromMs - b.fromMs);
  const partOf = ({ phase, intendedMs }: Sample) => (phase === 'warmup' ? 0 : starts.findLastIndex(({ fromMs }) => intendedMs >= fromMs));
  const grouped = Map.groupBy(load.samples, partOf);
  const versions = new Map(load.samples.map((sample) => [sample.version, partOf(sample)]));
  return starts.map(({ fromMs, plannedMs, found }, i) => ({
    fromMs,
    plannedMs,
    found,
    toMs: starts[i + 1]?.fromMs ?? load.elapsedMs,
    samples: (grouped.get(i) ?? []).map((sample) => shifted(sample, fromMs)),
    // The trace has failed writes, too, which have no version among the samples.
    trace: load.trace.filter(({ version }) => versions.get(version) === i),
  }));
}

function shifted(sample: Sample, byMs: Ms): Sample {
  const { intendedMs, startMs, endMs } = sample;
  return { ...sample, intendedMs: intendedMs - byMs, startMs: startMs - byMs, endMs: endMs - byMs };
}
