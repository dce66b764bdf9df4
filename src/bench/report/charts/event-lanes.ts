/**
 * Arranges the events above a timeline in *lanes*, which are horizontal lines. Events that would overlap go into different lanes. If their
 * labels do not fit, each kind of event gets its own lanes, with its name at the left.
 *
 * A fault lasts from `at_ms` to `until_ms`. For an action without a duration, `until_ms` is null.
 */
import { type EventKind, TRAITS } from '../../../cluster/model/action.ts';
import { shortened } from '../../../lib/text.ts';
import type { DatedEvent } from '../events-in-order.ts';
import { widthOf } from './chart.ts';

export interface PlacedEvent {
  readonly event: DatedEvent;
  readonly label: string;
  readonly lane: number;
  /** Left end of the label, in px. */
  readonly labelFrom: number;
  /** The name at the left of its lane; only the first event of a kind has one. */
  readonly heading?: string;
}

/** With more lanes of labels than this, lanes by kind are easier to read. */
const MAX_LANES = 6;
const MAX_LANES_OF_KIND = 3;
const MAX_LABEL_LENGTH = 44;

/** Takes the events in the order of their times, on an axis that is `width` px long and ends at `endMs`. */
export function placeEvents(events: readonly DatedEvent[], endMs: number, width: number): PlacedEvent[] {
  const place = (some: readonly DatedEvent[], labelOf: (event: DatedEvent) => string, maxLanes: number): PlacedEvent[] | null => {
    const labels = some.map((event) => shortened(labelOf(event), MAX_LABEL_LENGTH - 1));
    const spans = some.map(({ at_ms: atMs, until_ms: untilMs }, i) => ({
      from: (atMs / endMs) * width,
      to: ((untilMs ?? atMs) / endMs) * width,
      labelWidth: 0.9 * widthOf(labels[i] as string) + 8,
    }));
    const placed = assignLanes(spans, width, maxLanes).flatMap(({ lane, labelFrom }, i) =>
      lane === null ? [] : { event: some[i] as DatedEvent, label: labels[i] as string, lane, labelFrom },
    );
    return placed.length === some.length ? placed : null;
  };
  const inFull = place(events, ({ text }) => text, MAX_LANES);
  if (inFull !== null) return inFull;
  const placed: PlacedEvent[] = [];
  for (const [kind, ofKind] of Map.groupBy(withoutRecoveries(events), (event) => event.kind)) {
    const firstLane = countLanes(placed);
    // The heading names the kind, so `kill n2` gets the label `n2`. If even these labels do not fit, all share one lane and get none.
    const labelled = place(ofKind, ({ text }) => text.replace(`${kind} `, ''), MAX_LANES_OF_KIND);
    const inLanes = labelled ?? ofKind.map((event) => ({ event, label: '', lane: 0, labelFrom: 0 }));
    placed.push(...inLanes.map((each, index) => ({ ...each, lane: firstLane + each.lane, ...(index === 0 && { heading: kind }) })));
  }
  return placed;
}

/** Leaves out the actions that only end a fault, as `restart` ends `kill`, because the end of the fault's bar shows them. */
function withoutRecoveries(events: readonly DatedEvent[]): DatedEvent[] {
  const recovers = (action: DatedEvent, fault: DatedEvent): boolean =>
    fault.until_ms === action.doneMs && (TRAITS[fault.kind as EventKind]?.endedBy ?? []).includes(action.kind as EventKind);
  return events.filter((event) => event.until_ms !== null || !events.some((fault) => recovers(event, fault)));
}

export function countLanes(placed: readonly PlacedEvent[]): number {
  return Math.max(0, ...placed.map(({ lane }) => lane + 1));
}

/** An event on the time axis. Its label begins at its left end. */
export interface Span {
  /** Distance from the left end of the plot, in px. */
  readonly from: number;
  /** Right end in px; equal to `from` for a moment. */
  readonly to: number;
  /** Width of the label, in px. */
  readonly labelWidth: number;
}

interface LanePlacement {
  /** Number of the lane, counted from the top; null if no lane was free. */
  readonly lane: number | null;
  /** Left end of the label in px. It is `from`, unless the label would leave the plot; then the label ends at `from`. */
  readonly labelFrom: number;
}

/** Smallest distance between two events of a lane, in px. */
const GAP_PX = 6;

/**
 * Puts each span into the highest lane that is free there. Takes O(spans × lanes).
 * @param spans in ascending order of `from`
 * @param maxLanes number of lanes
 */
export function assignLanes(spans: readonly Span[], width: number, maxLanes: number): LanePlacement[] {
  // The right end of the last span or label in each lane, in px.
  const laneEnds: number[] = [];
  return spans.map(({ from, to, labelWidth }) => {
    const labelFrom = from + labelWidth <= width ? from : Math.max(0, from - labelWidth);
    const start = Math.min(from, labelFrom);
    const end = Math.max(to, labelFrom + labelWidth);
    const freeLane = laneEnds.findIndex((laneEnd) => laneEnd + GAP_PX <= start);
    const lane = freeLane === -1 ? laneEnds.length : freeLane;
    if (lane >= maxLanes) return { lane: null, labelFrom };

    laneEnds[lane] = end;
    return { lane, labelFrom };
  });
}
