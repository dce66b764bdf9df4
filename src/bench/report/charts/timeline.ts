/**
 * Draws requests and the lag of the followers over time, with what was done to the cluster.
 *
 * A timeline has one or several *periods*: the loads, or the whole run. Each period has up to four *strips*, which are plots below each
 * other. Strips of one kind have the same scales in all periods. A failed request has no latency, so it is a cross above its strip.
 */
import { type EventKind, TRAITS } from '../../../cluster/model/action.ts';
import { compareNodeIds } from '../../../lib/node-order.ts';
import { formatMs } from '../../../lib/units.ts';
import { type LagSample, peakLags } from '../../analysis/followers/lag.ts';
import { countStale, countUnjudged } from '../../analysis/followers/staleness.ts';
import type { RunEvent } from '../../analysis/schemas/result-schema.ts';
import type { DatedEvent } from '../events-in-order.ts';
import { lagText, staleText } from '../format.ts';
import type { RawRequest } from '../input.ts';
import { type Caption, type Chart, type ChartSpec, COLOR, FONT_SIZE, LINE_HEIGHT, stackedChart, TEXT, widthOf } from './chart.ts';
import { COLORS, lineColor, textColor } from './colors.ts';
import { assignLanes, countLanes, placeEvents } from './event-lanes.ts';
import { CROSS } from './point.ts';
import { thinOut } from './thin-out.ts';

export type TimedRequest = RawRequest & { readonly isLost?: boolean };

/** `reads` has a lane for each node, with the outcome of its reads. */
export type StripName = 'writes' | 'lag' | 'reads' | 'read latency';

/** The row of a load, or another step that ran. */
export interface Part {
  readonly fromMs: number;
  readonly toMs: number;
  readonly label: string;
  readonly isLoad: boolean;
}

/** All its times count from its beginning. */
export interface Period {
  /** In their order. */
  readonly strips: readonly { readonly name: StripName; readonly heading: string }[];
  readonly requests: readonly TimedRequest[];
  readonly lag: readonly LagSample[];
  readonly events: readonly DatedEvent[];
  /** In the order of their times. */
  readonly parts: readonly Part[];
  /** The order of the nodes decides their colours. */
  readonly nodes: readonly string[];
}

interface Timeline extends Omit<Caption, 'alt'> {
  readonly periods: readonly Period[];
  readonly timeTitle: string;
  /** This strip is higher than the others; undefined if all rank alike. */
  readonly main?: StripName | undefined;
}

/** Sizes in px. The strips of latencies share `SHARED_HEIGHT`, until each is down to `LEAST_HEIGHT`. */
const WIDTH = 780;
const SHARED_HEIGHT = 200;
const LEAST_HEIGHT = 56;
const LANE_HEIGHT = 17;
/** The height of the row of failed requests. */
const FAILED_HEIGHT = 18;
/** The strips share `SHARED_POINTS`, until each is down to `LEAST_POINTS`. */
const SHARED_POINTS = 2_500;
const LEAST_POINTS = 400;
const MAX_LOAD_LANES = 12;
const MAX_NAMED_FOLLOWERS = 5;
const MAX_DESCRIBED_EVENTS = 12;
/** If the largest latency is more than this many times the median, the axis is logarithmic. */
const MAX_LINEAR_RATIO = 60;

const CROSS_SHAPE = 'M-1,-1L1,1M1,-1L-1,1';
const OUTCOMES = {
  succeeded: { color: COLORS.measured, shape: 'circle' },
  stale: { color: COLORS.model, shape: 'diamond' },
  lost: { color: COLORS.bad, shape: 'diamond' },
  failed: { color: COLORS.bad, shape: CROSS_SHAPE },
  unreplicated: { color: COLORS.text, shape: CROSS_SHAPE },
} as const;

type Outcome = keyof typeof OUTCOMES;

/** What the strips of one kind share. */
interface Frame {
  readonly endMs: number;
  readonly height: number;
  readonly maxPoints: number;
  /** The encoding of the field `ms`. */
  readonly y: ChartSpec;
  readonly isLogarithmic: boolean;
  /** Returns the height of a value above the lower edge. */
  readonly toPx: (ms: number) => number;
}

export function timeline(name: string, { periods, timeTitle, main, ...caption }: Timeline): Chart {
  const requests = periods.flatMap((period) => period.requests);
  const lag = periods.flatMap((period) => period.lag);
  const strips = periods.flatMap((period) => period.strips.map((strip, index) => ({ ...strip, period, isFirst: index === 0 })));
  const sharing = strips.filter((strip) => strip.name === 'writes' || strip.name === 'read latency').length;
  const heightOf = (strip: StripName): number => {
    if (strip === main) return SHARED_HEIGHT;
    if (strip === 'reads') return 0;
    return main !== undefined || strip === 'lag' ? 80 : Math.max(LEAST_HEIGHT, Math.round(SHARED_HEIGHT / sharing));
  };
  const shared = { endMs: endOf(periods), maxPoints: Math.max(LEAST_POINTS, SHARED_POINTS / sharing) };
  const latenciesOf = (op: string): number[] => requests.flatMap((request) => (request.op === op && request.ok ? request.latency_ms : []));
  const frames: Readonly<Record<StripName, Frame>> = {
    writes: { ...shared, ...msAxis(latenciesOf('put'), heightOf('writes')) },
    'read latency': { ...shared, ...msAxis(latenciesOf('get'), heightOf('read latency')) },
    reads: { ...shared, ...msAxis([], heightOf('reads')) },
    // The axis of the lag is linear, and reaches at least 10 ms.
    lag: { ...shared, ...msAxis([0, 10, ...lag.map(({ lagMs }) => lagMs ?? 0)], heightOf('lag')) },
  };
  const drawn = strips.map((strip) => ({ ...strip, ...DRAW[strip.name](strip.period, frames[strip.name]) }));
  const views = drawn.map(({ name: strip, heading, period, isFirst, height, above = 0, layer }, index) => {
    const frame = frames[strip];
    const axis = { title: index === strips.length - 1 ? timeTitle : null, tickCount: 10, labelPadding: 5 };
    const x = { field: 's', type: 'quantitative', scale: { domain: [0, frame.endMs / 1000], nice: false }, axis };
    return {
      title: { text: heading + (frame.isLogarithmic ? '; logarithmic axis' : ''), fontSize: FONT_SIZE, offset: 5 },
      height,
      layer: [
        { encoding: { x }, layer: [...eventLines(period, frame.endMs, above, height), ...layer] },
        ...(isFirst ? eventLabels(period, frame.endMs, above) : []),
      ],
    };
  });
  const events = periods.flatMap((period) => period.events).slice(0, MAX_DESCRIBED_EVENTS);
  const done = events.length === 0 ? '' : ` Events: ${events.map((event) => `${event.text} at ${formatMs(event.at_ms)}`).join('; ')}.`;
  const alt = `${caption.title}. ${strips.map(({ heading }) => heading).join('; ')}.${done}`;
  const isThinned = drawn.some((strip) => strip.isThinned);
  const legend = [...legendOf(requests, lag), ...(isThinned ? ['Of points that cover each other, one is drawn.'] : []), ...caption.legend];
  return stackedChart(name, { ...caption, alt, legend }, WIDTH, views);
}

/** The time axis reaches to the last event, request, part or sample with a lag, whichever is latest. */
function endOf(periods: readonly Period[]): number {
  const times = periods.flatMap(({ events, requests, lag, parts }) => [
    ...events.map(({ doneMs }) => doneMs),
    ...requests.map(({ at_ms: atMs }) => atMs),
    ...lag.map(({ atMs, lagMs, falls }) => (lagMs || falls ? atMs : 0)),
    ...parts.map(({ toMs }) => toMs),
  ]);
  // A million values are too many for the arguments of Math.max.
  return 1.01 * times.reduce((latest, atMs) => Math.max(latest, atMs), 1);
}

function legendOf(requests: readonly TimedRequest[], lag: readonly LagSample[]): string[] {
  const notes: readonly (readonly [isNeeded: boolean, text: string])[] = [
    [
      requests.some(({ ok }) => !ok),
      `${CROSS} marks when a failed request was due. A fault also hits earlier requests that still wait for their response.`,
    ],
    [requests.some(({ isUnreplicated }) => isUnreplicated), 'An unreplicated write was committed without its copies.'],
    [requests.some(({ isLost }) => isLost), 'A red ◆ marks a write that was acknowledged, and then lost.'],
    [countUnjudged(requests) > 0, 'A read does not count as stale if the write that it missed may be lost.'],
    [lag.some(({ lagMs }) => lagMs !== null), 'The lag was observed at the points of its line.'],
    [lag.some(({ falls }) => falls), 'A line of lag falls vertically where the trace shows that the follower has caught up.'],
    [lag.some(({ lagMs }) => lagMs === null), 'A line of lag has a gap where the lag is unknown. In a grey area, no leader reported any.'],
    [lag.some(({ isBound }) => isBound), 'Until a new leader has reached a follower, its line shows the least lag that it can have.'],
  ];
  return notes.flatMap(([isNeeded, text]) => (isNeeded ? text : []));
}

function msAxis(values: readonly number[], height: number): Pick<Frame, 'height' | 'y' | 'isLogarithmic' | 'toPx'> {
  const sorted = Float64Array.from(values).sort();
  const [least = 0, median = 0, most = 0] = [sorted[0], sorted[Math.floor(sorted.length / 2)], sorted.at(-1)];
  const isLogarithmic = least > 0 && most > MAX_LINEAR_RATIO * median;
  const [low, high] = isLogarithmic ? [10 ** Math.floor(Math.log10(least)), 1.2 * most] : [0, 1.05 * most || 1];
  const powersOfTen = Array.from({ length: isLogarithmic ? Math.ceil(Math.log10(high / low)) : 0 }, (_, power) => low * 10 ** power);
  // If no request succeeded, numbers on the axis would suggest a scale.
  const ticks = isLogarithmic || values.length === 0 ? { values: powersOfTen } : { tickCount: height < 80 ? 2 : 4 };
  const scale = { ...(isLogarithmic && { type: 'log' }), domain: [low, high], nice: false };
  const y = { field: 'ms', type: 'quantitative', scale, axis: { title: null, format: ',~f', labelOverlap: 'greedy', ...ticks } };
  return { height, y, isLogarithmic, toPx: (ms) => height * (isLogarithmic ? Math.log(ms / low) / Math.log(high / low) : ms / high) };
}

interface Drawing {
  readonly layer: readonly ChartSpec[];
  readonly height: number;
  /** True if it leaves out requests that others cover. */
  readonly isThinned?: boolean;
  /** The px that the drawing takes above its strip. */
  readonly above?: number;
}

const DRAW: Readonly<Record<StripName, (period: Period, frame: Frame) => Drawing>> = {
  writes: (period, frame) => drawLatencies(period, frame, 'put'),
  'read latency': (period, frame) => drawLatencies(period, frame, 'get'),
  reads: drawReadLanes,
  lag: drawLag,
};

/** Returns a layer for each list of values that is not empty. */
function layerOf(values: readonly object[], mark: ChartSpec, encoding: ChartSpec = {}): ChartSpec[] {
  return values.length === 0 ? [] : [{ data: { values }, mark, encoding }];
}

function outcomeOf({ ok, isUnreplicated, isLost, isStale }: TimedRequest): Outcome {
  if (isLost) return 'lost';
  if (!ok) return isUnreplicated ? 'unreplicated' : 'failed';
  return isStale ? 'stale' : 'succeeded';
}

function nodeColor({ nodes }: Period, node: string | null | undefined): string {
  return lineColor(Math.max(0, nodes.indexOf(node ?? '')));
}

const REQUEST_MARK = {
  type: 'point',
  filled: true,
  size: { expr: "datum.outcome === 'succeeded' ? 10 : 36" },
  opacity: { expr: "datum.outcome === 'succeeded' ? 0.6 : 0.9" },
  strokeWidth: { expr: "datum.outcome === 'succeeded' ? 0.5 : 1.3" },
};

/** Returns the requests that can be seen, by their outcomes. Each outcome is thinned out alone, so that it hides no other. */
function visible(requests: readonly TimedRequest[], { endMs, maxPoints }: Frame, heightOf: (request: TimedRequest) => number) {
  const byOutcome = Map.groupBy(requests, outcomeOf);
  return (Object.keys(OUTCOMES) as Outcome[]).flatMap((outcome) =>
    thinOut(byOutcome.get(outcome) ?? [], (request) => [(request.at_ms / endMs) * WIDTH, heightOf(request)], maxPoints),
  );
}

/** Reads that have lanes get the colours of their nodes, and only the lanes show which of them were stale. */
function drawLatencies(period: Period, frame: Frame, op: RawRequest['op']): Drawing {
  const isByNode = op === 'get' && period.strips.some(({ name }) => name === 'reads');
  const requests = period.requests.filter((request) => request.op === op).map((each) => (isByNode ? { ...each, isStale: false } : each));
  const values = visible(requests, frame, (request) => (request.ok ? frame.toPx(request.latency_ms) : 0)).map((request) => {
    const outcome = outcomeOf(request);
    const series = isByNode && request.ok ? `${request.node}` : outcome;
    return { s: request.at_ms / 1000, ms: request.ok ? request.latency_ms : null, outcome, series };
  });
  const { answered = [], failed = [] } = Object.groupBy(values, ({ ms }) => (ms === null ? 'failed' : 'answered'));
  const series = [...new Map(values.map((value) => [value.series, value.outcome]))];
  const notable = series.flatMap(([name, outcome]) => (outcome === 'succeeded' ? [] : name));
  const legend = notable.length > 0 ? { values: notable, symbolSize: 50, symbolStrokeWidth: 1.3 } : null;
  const bySeries = (range: readonly string[]) => ({
    field: 'series',
    type: 'nominal',
    scale: { domain: series.map(([name]) => name), range },
    legend,
  });
  const color = bySeries(series.map(([name, outcome]) => (name === outcome ? OUTCOMES[outcome].color : nodeColor(period, name))));
  const look = { fill: color, stroke: color, shape: bySeries(series.map(([, outcome]) => OUTCOMES[outcome].shape)) };
  return {
    height: frame.height,
    above: failed.length > 0 ? FAILED_HEIGHT : 0,
    isThinned: values.length < requests.length,
    layer: [
      // This layer also gives the strip its axis, so it stays if no request succeeded.
      { data: { values: answered }, mark: REQUEST_MARK, encoding: { y: frame.y, ...look } },
      ...layerOf(failed, { ...REQUEST_MARK, y: -FAILED_HEIGHT / 2 }, look),
    ],
  };
}

function drawReadLanes(period: Period, frame: Frame): Drawing {
  const reads = period.requests.filter(({ op }) => op === 'get');
  const lanes = [...Map.groupBy(reads, ({ node }) => node ?? '')].sort(([a], [b]) => compareNodeIds(a, b));
  const y = { field: 'node', type: 'nominal', scale: { domain: lanes.map(([node]) => node) }, axis: null };
  const values = lanes.flatMap(([node, ofNode]) =>
    visible(ofNode, { ...frame, maxPoints: LEAST_POINTS }, () => 0).map((read) => {
      const outcome = outcomeOf(read);
      return { s: read.at_ms / 1000, node, outcome, ...OUTCOMES[outcome], ...(outcome === 'succeeded' && { color: '#999999' }) };
    }),
  );
  const names = lanes.map(([node, ofNode]) => {
    const failed = ofNode.filter(({ ok }) => !ok).length;
    const stale = `${staleText(countStale(ofNode) ?? 0, countUnjudged(ofNode))} of ${ofNode.length - failed} stale`;
    const text = `${node}: ${stale}${failed === 0 ? '' : `, ${failed} failed`}`;
    return { s: frame.endMs / 1000, node, text, color: textColor(nodeColor(period, node)) };
  });
  const layer = [
    ...layerOf(values, { ...REQUEST_MARK, shape: { expr: 'datum.shape' } }, { y, fill: COLOR, stroke: COLOR }),
    ...layerOf(names, { type: 'text', align: 'left', fontWeight: 'bold', dx: 10 }, { y, text: TEXT, fill: COLOR }),
  ];
  return { layer, height: Math.max(frame.height, lanes.length * LINE_HEIGHT), isThinned: values.length < reads.length };
}

/** Draws a line for each follower, with a point at each sample. The legend has the greatest lags. A *piece* is the part of a line between two gaps. */
function drawLag(period: Period, { y, endMs, height }: Frame): Drawing {
  const pieces: LagSample[][] = [];
  for (const ofNode of Map.groupBy(period.lag, ({ node }) => node).values()) {
    pieces.push([]);
    for (const sample of ofNode) {
      if (sample.lagMs === null) pieces.push([]);
      else pieces.at(-1)?.push(sample);
    }
  }
  const peaks = peakLags(period.lag).sort((a, b) => (b.max_ms ?? -1) - (a.max_ms ?? -1));
  const names = new Map(peaks.map((peak) => [peak.node, `${peak.node}: ${lagText(peak) ?? 'unknown'}`]));
  // No follower lags after `endMs`. Clipping instead would abort the PNG renderer if a whole line is outside the picture.
  const corners = pieces.flatMap((samples, piece) =>
    samples.flatMap(({ node, atMs, lagMs, falls = [] }) => {
      const corner = (timeMs: number, ms: number | null, isSample = false) => ({
        s: timeMs / 1000,
        ms,
        name: names.get(node),
        piece,
        isSample,
      });
      return [...falls.flatMap((fall) => [corner(fall.atMs, fall.fromLagMs), corner(fall.atMs, fall.toLagMs)]), corner(atMs, lagMs, true)];
    }),
  );
  const values = corners.filter(({ s }) => s <= endMs / 1000).map((corner, order) => ({ ...corner, order }));
  const scale = { domain: [...names.values()], range: peaks.map(({ node }) => nodeColor(period, node)) };
  const color = { field: 'name', type: 'nominal', scale, legend: { values: scale.domain.slice(0, MAX_NAMED_FOLLOWERS), symbolSize: 50 } };
  const layer = [
    ...layerOf(unobserved(period.lag, pieces, endMs), { type: 'rect', color: COLORS.quiet, opacity: 0.15 }, { x2: { field: 'to' } }),
    {
      data: { values },
      encoding: { y, color },
      layer: [
        {
          mark: { type: 'line', strokeWidth: 1.1 },
          encoding: { detail: { field: 'piece' }, order: { field: 'order', type: 'quantitative' } },
        },
        { transform: [{ filter: 'datum.isSample' }], mark: { type: 'circle', size: 13, opacity: 1 } },
      ],
    },
  ];
  return { layer, height };
}

/** Returns the times, in seconds, that no piece of any line covers. */
function unobserved(samples: readonly LagSample[], pieces: readonly (readonly LagSample[])[], endMs: number): { s: number; to: number }[] {
  const lastMs = samples.at(-1)?.atMs ?? 0;
  const covered = pieces
    .map((piece) => ({ fromMs: piece[0]?.atMs ?? 0, toMs: piece.at(-1)?.atMs ?? 0 }))
    .sort((a, b) => a.fromMs - b.fromMs);
  const gaps: { s: number; to: number }[] = [];
  let untilMs = samples[0]?.atMs ?? 0;
  // An empty span at the last sample lets the loop also find a gap after the last piece.
  for (const { fromMs, toMs } of [...covered, { fromMs: lastMs, toMs: lastMs }]) {
    if (fromMs > untilMs && untilMs < endMs) gaps.push({ s: untilMs / 1000, to: Math.min(fromMs, endMs) / 1000 });
    untilMs = Math.max(untilMs, toMs);
  }
  return gaps;
}

function eventColor({ kind }: RunEvent): string {
  // Runs of other versions may have other kinds.
  return TRAITS[kind as EventKind]?.tint ?? COLORS.quiet;
}

/** Draws a line at each event, and shades the time for which a fault lasts. */
function eventLines({ events }: Period, endMs: number, above: number, height: number): ChartSpec[] {
  const values = events.map((event) => {
    const to = Math.min(endMs, event.until_ms ?? event.at_ms) / 1000;
    return { s: event.at_ms / 1000, to, event: event.text, color: eventColor(event) };
  });
  const paint = { expr: 'datum.color' };
  const extent = { y: 0 - above, y2: height };
  return [
    ...layerOf(values, { type: 'rect', opacity: 0.07, fill: paint, ...extent }, { x2: { field: 'to' } }),
    ...layerOf(values, { type: 'rule', strokeDash: [3, 3], stroke: paint, ...extent }),
  ];
}

/** A part in px. Its lane counts upwards from the strip, and its text is empty if it has no room. */
interface Band {
  readonly left: number;
  readonly right: number;
  readonly lane: number;
  readonly color: string;
  readonly text: string;
  readonly textLeft: number;
}

/** Keeps a name clear of the left edge of its band, in px. */
const BAND_PADDING = 4;

/** A load gets as much of a lane as its name needs. The other steps share the lowest lane, and are named only where they have room. */
function placeParts(parts: readonly Part[], toPx: (atMs: number) => number): Band[] {
  const bands = parts.map(({ fromMs, toMs, label, isLoad }) => {
    const [left, labelWidth] = [toPx(fromMs), 0.9 * widthOf(label) + BAND_PADDING];
    return {
      left,
      right: Math.max(left + 1, toPx(toMs)),
      label,
      labelWidth,
      isLoad,
      from: Math.max(0, Math.min(left, WIDTH - labelWidth)),
    };
  });
  const loads = bands.filter(({ isLoad }) => isLoad);
  // Loads that follow each other closely still share a lane if their names fit.
  const spans = loads.map(({ from, right, labelWidth }) => ({ from, to: right - 2 * BAND_PADDING, labelWidth }));
  const placements = assignLanes(spans, WIDTH, MAX_LOAD_LANES);
  const lanes = new Map(loads.map((load, index) => [load, placements[index]?.lane ?? null]));
  const lowest = bands.some((band) => lanes.get(band) == null) ? 1 : 0;
  const laneCount = Math.max(0, ...placements.map(({ lane }) => (lane ?? 0) + 1));
  return bands.map((band, index) => {
    const { left, right, label, labelWidth, isLoad, from } = band;
    const lane = lanes.get(band);
    const color = (isLoad ? ['#D5E6F2', '#BDD8EB'] : ['#ECECEC', '#DADADA'])[(isLoad ? loads.indexOf(band) : index) % 2] as string;
    if (lane != null) return { left, right, color, lane: lowest + laneCount - 1 - lane, text: label, textLeft: from + BAND_PADDING };
    return { left, right, color, lane: 0, text: labelWidth <= right - left ? label : '', textLeft: left + BAND_PADDING };
  });
}

/** Draws the lanes of the events above a strip, and below them the loads. The positions are in px. */
function eventLabels({ events, parts }: Period, endMs: number, above: number): ChartSpec[] {
  const toPx = (atMs: number): number => Math.round((Math.min(atMs, endMs) / endMs) * WIDTH);
  const placed = placeEvents(events, endMs, WIDTH);
  const bands = placeParts(parts, toPx).map(({ lane, ...band }) => ({ ...band, top: 0 - above - 2 - (lane + 1) * LANE_HEIGHT }));
  const partsTop = Math.min(0 - above, ...bands.map(({ top }) => top));
  const topOf = (lane: number): number => partsTop - (countLanes(placed) - lane) * LANE_HEIGHT;
  const bars = placed.flatMap(({ event, lane }) => {
    const bar = { left: toPx(event.at_ms), top: topOf(lane), color: eventColor(event) };
    return [
      { ...bar, right: toPx(event.until_ms ?? event.at_ms), opacity: 0.22 },
      { ...bar, left: bar.left - 1, right: bar.left + 1, opacity: 1 },
    ];
  });
  const boxes = bands.map(({ left, right, top, color }) => ({ left, right, top, color, opacity: 1 }));
  const texts = [
    ...placed.flatMap(({ label, labelFrom, lane, heading, event }) => {
      // A label that would leave the plot ends at its event.
      const isBefore = labelFrom < toPx(event.at_ms) - 1;
      return [
        { text: label, left: toPx(event.at_ms) + (isBefore ? -4 : 4), top: topOf(lane), align: isBefore ? 'right' : 'left' },
        ...(heading === undefined ? [] : [{ text: heading, left: -8, top: topOf(lane), align: 'right' }]),
      ];
    }),
    ...bands.map(({ text, textLeft, top }) => ({ text, left: textLeft, top, align: 'left' })),
  ];
  const field = (name: string) => ({ expr: `datum.${name}` });
  const box = { x: field('left'), x2: field('right'), y: field('top'), y2: field(`top + ${LANE_HEIGHT - 2}`) };
  return [
    ...layerOf([...boxes, ...bars], { type: 'rect', ...box, fill: field('color'), opacity: field('opacity') }),
    ...layerOf(texts, { type: 'text', x: field('left'), y: field('top'), dy: 8, align: field('align'), fontSize: 11 }, { text: TEXT }),
  ];
}
