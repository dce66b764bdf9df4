/**
 * The strip above the chart over time. It shows what was done to the cluster, and below that the loads that ran. If the labels do not fit,
 * each kind of mark gets its own lanes, with its name at the left.
 *
 * The field `mark` of a vega-lite layer is unrelated to a `Mark` of the run: it is the shape that the layer draws.
 *
 * A *lane* is one horizontal line of the strip. Marks that would overlap go into different lanes. A fault lasts from `at_ms` to `until_ms`;
 * for an action without a duration, `until_ms` is null.
 */

import { type MarkKind, TRAITS } from '../../../cluster/model/action.ts';
import { shortened } from '../../../lib/text.ts';
import type { Run } from '../../analysis/loads.ts';
import type { Mark } from '../../analysis/schemas/result-schema.ts';
import { beginningOf } from '../../analysis/timeline.ts';
import { firstRowOf, nameRows } from '../sweep.ts';
import { type ChartSpec, COLOR, COLORS, onAxis, TEXT, textColor, widthOf } from './chart.ts';

export interface TimeScale {
  /** Time at the right end of the axis. */
  readonly endMs: number;
  /** Width of the plot, in px. */
  readonly width: number;
}

export interface MarkStrip {
  /** The view above the plots; null if it would be empty. */
  readonly strip: { readonly height: number; readonly spec: ChartSpec } | null;
  /** Layers for every plot. They expect that the plot has the time in seconds in the field `s`. */
  readonly lines: readonly ChartSpec[];
}

const FONT_SIZE = 10.5;
/** Heights in px. */
const LANE_PX = 17;
const LOADS_ROW_PX = 18;
/** With more lanes of labels than this, lanes by kind are easier to read. */
const MAX_TEXT_LANES = 6;
const MAX_LANES_OF_KIND = 3;
const MAX_LABEL_LENGTH = 34;

interface PlacedMark extends LanePlacement {
  readonly mark: Mark;
  readonly label: string;
  /** The name at the left of its lane; only the first mark of a kind has one. */
  readonly heading?: string;
}

/**
 * Returns the marks by the time at which their actions began. A stored mark has the time at which its action had taken effect: a restart
 * that began at 5.0 s may be stored with 5.4 s. Here it is dated 5.0 s, and so is the end of the fault that it undid.
 */
export function marksInOrder(marks: readonly Mark[]): readonly Mark[] {
  const beginnings = new Map<number | null, number>(marks.map((mark) => [mark.at_ms, beginningOf(mark)]));
  const dated = marks.map((mark) => ({ ...mark, at_ms: beginningOf(mark), until_ms: beginnings.get(mark.until_ms) ?? mark.until_ms }));
  return dated.sort((a, b) => a.at_ms - b.at_ms);
}

export function markStrip(result: Run, scale: TimeScale): MarkStrip {
  const marks = marksInOrder(result.marks);
  const withText = placeMarks(marks, scale, (mark) => shortened(mark.text, MAX_LABEL_LENGTH - 1), MAX_TEXT_LANES);
  const doTextsFit = withText.every((placement) => placement.lane !== null);
  const placed = doTextsFit ? withText : placeByKind(marks, scale);
  const periods = loadPeriods(result);
  return { strip: drawStrip(placed, periods, scale), lines: backgroundLayers(marks, periods, scale) };
}

/** Gives each kind its own lanes. Leaves out the actions that only end a fault, because the end of the fault's bar shows them. */
function placeByKind(marks: readonly Mark[], scale: TimeScale): PlacedMark[] {
  const recovers = (action: Mark, fault: Mark): boolean => {
    const endingKinds = TRAITS[fault.kind as MarkKind]?.endedBy ?? [];
    return fault.until_ms === action.at_ms && endingKinds.includes(action.kind as MarkKind);
  };
  // A recovery is an action without a duration that ends a fault, as `restart` ends `kill`.
  const isRecovery = (mark: Mark): boolean => mark.until_ms === null && marks.some((fault) => recovers(mark, fault));
  const shown = marks.filter((mark) => !isRecovery(mark));
  const placed: PlacedMark[] = [];
  for (const [kind, ofKind] of Map.groupBy(shown, (mark) => mark.kind)) {
    const firstLane = countLanes(placed);
    for (const [index, placement] of placeOneKind(kind, ofKind, scale).entries()) {
      const inLane = { ...placement, lane: firstLane + (placement.lane ?? 0) };
      placed.push(index === 0 ? { ...inLane, heading: kind } : inLane);
    }
  }
  return placed;
}

/** Places the marks of one kind, in lanes that count from 0. If they need too many lanes, all share one lane and get no labels. */
function placeOneKind(kind: Mark['kind'], marks: readonly Mark[], scale: TimeScale): PlacedMark[] {
  // The heading names the kind, so `kill n2` gets the label `n2`.
  const labelled = placeMarks(marks, scale, ({ text }) => shortened(text.replace(`${kind} `, ''), MAX_LABEL_LENGTH - 1), MAX_LANES_OF_KIND);
  const doLabelsFit = labelled.every(({ lane }) => lane !== null);
  return doLabelsFit ? labelled : labelled.map((placement) => ({ ...placement, label: '', lane: 0 }));
}

function countLanes(placed: readonly PlacedMark[]): number {
  return Math.max(0, ...placed.map((placement) => (placement.lane ?? -1) + 1));
}

function placeMarks(marks: readonly Mark[], scale: TimeScale, labelOf: (mark: Mark) => string, maxLanes: number): PlacedMark[] {
  const labels = marks.map(labelOf);
  const spans = marks.map((mark, i) => ({
    from: toPx(mark.at_ms, scale),
    to: toPx(mark.until_ms ?? mark.at_ms, scale),
    labelWidth: widthOf(labels[i] as string, FONT_SIZE) + 8,
  }));
  const placements = assignLanes(spans, scale.width, maxLanes);
  return marks.map((mark, i) => ({ mark, label: labels[i] as string, ...(placements[i] as LanePlacement) }));
}

function toPx(atMs: number, { endMs, width }: TimeScale): number {
  return (atMs / endMs) * width;
}

interface LoadPeriod {
  readonly fromMs: number;
  readonly toMs: number;
  readonly label: string;
}

/** Returns the rows of all loads, and the steps that ran while no row did. */
function loadPeriods({ loads, steps }: Run): readonly LoadPeriod[] {
  const rows = loads.flatMap((load) => {
    const { name, is_split: isSplit, sweep } = load.sweep;
    // The loads of a sweep are labelled with their values. A single load has its name, also if it is split into several rows.
    const label = isSplit || sweep.values.length === 1 ? name : nameRows(sweep.parameter, [firstRowOf(load)]);
    return load.rows.map((row) => ({ fromMs: row.began_ms, toMs: row.ended_ms, label }));
  });
  const others = steps.flatMap((step) => {
    if (step.began_ms === null || step.ended_ms === null) return [];
    const { began_ms: fromMs, ended_ms: toMs } = step;
    const isCovered = rows.some((row) => row.fromMs < toMs && fromMs < row.toMs);
    return isCovered || toMs === fromMs ? [] : [{ fromMs, toMs, label: step.step }];
  });
  return [...rows, ...others].sort((a, b) => a.fromMs - b.fromMs);
}

/** Draws the lanes of marks, and below them the loads. The vertical axis counts px from the top and is not shown. */
function drawStrip(placed: readonly PlacedMark[], periods: readonly LoadPeriod[], scale: TimeScale): MarkStrip['strip'] {
  const lanes = countLanes(placed);
  const loadsTop = lanes * LANE_PX + (lanes === 0 ? 0 : 4);
  const height = loadsTop + (periods.length === 0 ? 0 : LOADS_ROW_PX);
  if (height === 0) return null;
  const toSeconds = (px: number) => ((px / scale.width) * scale.endMs) / 1000;
  const laneTop = (placement: PlacedMark) => (placement.lane ?? 0) * LANE_PX;
  const bars = placed.map((placement) => ({
    s: placement.mark.at_ms / 1000,
    to: (placement.mark.until_ms ?? placement.mark.at_ms) / 1000,
    top: laneTop(placement),
    bottom: laneTop(placement) + LANE_PX - 3,
    color: markColor(placement.mark),
  }));
  const labels = placed.map((placement) => ({
    s: toSeconds(placement.labelFrom),
    top: laneTop(placement) + (LANE_PX - 3) / 2,
    text: placement.label,
    color: COLORS.text,
  }));
  const rows = periods.map((period, i) => ({
    s: period.fromMs / 1000,
    to: period.toMs / 1000,
    top: loadsTop,
    bottom: loadsTop + LOADS_ROW_PX - 5,
    color: i % 2 === 0 ? '#ECECEC' : '#DFDFDF',
    text: fittingLabel(period, scale),
  }));
  return {
    height,
    spec: {
      encoding: { x: onAxis('s', [0, scale.endMs / 1000], null), y: onAxis('top', [height, 0], null) },
      layer: [...headingLayers(placed, scale), ...stripLayers(rows, bars, labels)],
    },
  };
}

/** Draws the name of each kind, and a line above its lanes. */
function headingLayers(placed: readonly PlacedMark[], { endMs }: TimeScale): ChartSpec[] {
  const values = placed.flatMap(({ heading, lane, mark }) =>
    heading === undefined
      ? []
      : [{ s: 0, to: endMs / 1000, top: (lane ?? 0) * LANE_PX - 1.5, text: heading, color: textColor(markColor(mark)) }],
  );
  if (values.length === 0) return [];
  const name = { type: 'text', align: 'right', baseline: 'middle', dx: -8, dy: LANE_PX / 2, fontSize: FONT_SIZE, fontWeight: 'bold' };
  return [
    { data: { values }, mark: { type: 'rule', color: COLORS.grid }, encoding: { x2: { field: 'to' } } },
    { data: { values }, mark: name, encoding: { ...TEXT, color: COLOR } },
  ];
}

/** What is drawn between two times and two heights. */
interface StripRectangle {
  /** Start and end, in seconds. */
  readonly s: number;
  readonly to: number;
  /** Distances from the top of the strip, in px. */
  readonly top: number;
  readonly bottom: number;
  readonly color: string;
}

function stripLayers(
  rows: readonly (StripRectangle & { readonly text: string })[],
  bars: readonly StripRectangle[],
  labels: readonly object[],
): ChartSpec[] {
  const text = { ...TEXT, color: COLOR };
  const area = { x2: { field: 'to' }, y2: { field: 'bottom' }, color: COLOR };
  const rowLabels = rows.map((row) => ({ ...row, s: (row.s + row.to) / 2, top: (row.top + row.bottom) / 2, color: COLORS.text }));
  return [
    { data: { values: rows }, mark: { type: 'rect', opacity: 1 }, encoding: area },
    { data: { values: bars }, mark: { type: 'rect', opacity: 0.25 }, encoding: area },
    { data: { values: bars }, mark: { type: 'rule', strokeWidth: 2 }, encoding: { y2: { field: 'bottom' }, color: COLOR } },
    {
      data: { values: labels },
      mark: { type: 'text', align: 'left', baseline: 'middle', dx: 4, fontSize: FONT_SIZE },
      encoding: text,
    },
    {
      data: { values: rowLabels },
      mark: { type: 'text', align: 'center', baseline: 'middle', fontSize: FONT_SIZE },
      encoding: text,
    },
  ];
}

/** Returns the label if it fits, else its last word, else nothing. */
function fittingLabel({ fromMs, toMs, label }: LoadPeriod, scale: TimeScale): string {
  const room = toPx(toMs - fromMs, scale) - 4;
  const end = label.slice(label.lastIndexOf(' ') + 1);
  return [label, end].find((text) => widthOf(text, FONT_SIZE) <= room) ?? '';
}

function markColor({ kind }: Mark): string {
  // Runs of other versions may have other kinds.
  return TRAITS[kind as MarkKind]?.tint ?? COLORS.quiet;
}

function backgroundLayers(marks: readonly Mark[], periods: readonly LoadPeriod[], { endMs }: TimeScale): readonly ChartSpec[] {
  const faults = marks.flatMap((mark) =>
    mark.until_ms === null ? [] : [{ s: mark.at_ms / 1000, to: Math.min(endMs, mark.until_ms) / 1000, color: markColor(mark) }],
  );
  return [
    { data: { values: faults }, mark: { type: 'rect', opacity: 0.09 }, encoding: { x2: { field: 'to' }, color: COLOR } },
    { data: { values: periods.map((period) => ({ s: period.fromMs / 1000 })) }, mark: { type: 'rule', color: COLORS.grid } },
    {
      data: { values: marks.map((mark) => ({ s: mark.at_ms / 1000, color: markColor(mark) })) },
      mark: { type: 'rule', strokeDash: [3, 3], strokeWidth: 1, opacity: 0.8 },
      encoding: { color: COLOR },
    },
  ];
}

/** A mark on the time axis. Its label begins at its left end. */
export interface Span {
  /** Distance from the left end of the plot, in px. */
  readonly from: number;
  /** Right end in px; equal to `from` for a moment. */
  readonly to: number;
  /** Width of the label, in px. */
  readonly labelWidth: number;
}

export interface LanePlacement {
  /** Number of the lane, counted from the top; null if no lane was free. */
  readonly lane: number | null;
  /** Left end of the label in px. It is `from`, unless the label would leave the plot; then the label ends at `from`. */
  readonly labelFrom: number;
}

/** Smallest distance between two marks of a lane, in px. */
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
