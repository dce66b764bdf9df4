/** The outages of a scenario's loads, with their times and events. */

import { hasLost, lostIn, totalOf } from '../../analysis/loads.ts';
import { lostBound } from '../../analysis/metrics/step-metrics.ts';
import type { Outage } from '../../analysis/schemas/result-schema.ts';
import { secondsText } from '../format.ts';
import { type ColumnDefinition, type TitledTable, tableOf } from '../tables/table.ts';
import { inStep, type LabelledLoad, labelColumns } from './labels.ts';
import { marksInLoad } from './load-measurements.ts';

const EVENTS_NOTE = 'An outage lists the events since the last acknowledged write was due.';
const LONGEST_NOTE = 'Of several outages between the same two events, only the longest is shown.';

interface OutageEntry {
  readonly load: LabelledLoad;
  readonly outage: Outage | undefined;
  /** False for a further outage of the same load. */
  readonly isFirst: boolean;
}

/** Has a line for each outage, and one for a load without any. Returns null if no load has an outage or a lost write. */
export function outageTable(loads: readonly LabelledLoad[]): TitledTable | null {
  const entries = loads.flatMap((load): OutageEntry[] => {
    const [first, ...others] = load.timeline?.outages ?? [];
    return [{ load, outage: first, isFirst: true }, ...others.map((outage) => ({ load, outage, isFirst: false }))];
  });
  if (entries.every(({ load, outage }) => outage === undefined && !hasLost(load))) return null;
  const loadColumn = (heading: string, textOf: (load: LabelledLoad) => string | null): ColumnDefinition<OutageEntry> => ({
    heading,
    isNumber: true,
    value: ({ load, isFirst }) => (isFirst ? textOf(load) : ''),
  });
  const down: ColumnDefinition<OutageEntry> = { heading: 'already down', wrapAt: 7, priority: 'lowest', value: alreadyDown };
  const hasUnreplicated = loads.some(({ rows }) => totalOf(rows, 'unreplicated') > 0);
  const unreplicated = loadColumn('unreplicated', ({ rows }) => `${totalOf(rows, 'unreplicated')}`);
  const columns: readonly ColumnDefinition<OutageEntry>[] = [
    ...labelColumns(loads, (entry: OutageEntry) => entry.load),
    { ...loadColumn('writes', ({ rows }) => `${totalOf(rows, 'requests')}`), priority: 'low' },
    { ...loadColumn('failed', ({ rows }) => `${totalOf(rows, 'fails')}`), isBrief: true },
    ...(hasUnreplicated ? [unreplicated] : []),
    {
      ...loadColumn('lost', ({ lastRow }) => lostIn(lastRow)?.lost.toString() ?? null),
      bound: ({ load }) => lostBound(lostIn(load.lastRow)),
      isBrief: true,
      isUnreliable: isMarked('lost'),
      isBad: ({ load, isFirst }) => isFirst && hasLost(load),
    },
    { heading: 'no write acknowledged', wrapAt: 12, isBrief: true, isUnreliable: isMarked('gap'), value: outageTimes },
    ...(entries.some(alreadyDown) ? [down] : []),
    { heading: 'events', isWrapped: true, value: outageEvents },
  ];
  return { title: `Outages of writes${inStep(loads)}`, table: tableOf(columns, entries, [EVENTS_NOTE, LONGEST_NOTE]) };
}

function isMarked(metric: string): (entry: OutageEntry) => boolean {
  return ({ load }) => marksInLoad(metric, load).isUnreliable === true;
}

/** Returns the nodes that were down both in the first phase of the outage and before it. */
function alreadyDown({ load, outage }: OutageEntry): string | null {
  if (outage === undefined) return null;
  const before = load.timeline?.phases[Math.max(0, outage.began_in - 1)];
  const first = load.timeline?.phases[outage.began_in];
  const downInBoth = before?.down.filter((id) => first?.down.includes(id)) ?? [];
  return downInBoth.length === 0 ? null : downInBoth.join(' ');
}

function outageTimes({ outage }: OutageEntry): string | null {
  if (outage === undefined) return null;
  const from = secondsText(outage.from_ms);
  return outage.ended_in === null ? `${from} s to the end` : `${from} to ${secondsText(outage.from_ms + outage.ms)} s`;
}

function outageEvents({ outage }: OutageEntry): string | null {
  if (outage === undefined) return null;
  if (outage.events === undefined) return 'not stored';
  return outage.events.map(({ text }) => text).join('; ') || null;
}
