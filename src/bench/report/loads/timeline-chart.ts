/**
 * One small timeline for each load, with its events, its requests and the lag of its followers. All have the same axes, which begin with
 * the load.
 *
 * A load gets up to four *strips*, which are plots below each other: the latency of its writes, the lag of its followers, the outcome of
 * its reads at each node, and the latency of its reads.
 */

import { shortened } from '../../../lib/text.ts';
import { greatestLag, type LagSample, type LagSamples, peakLags, sortKnownLags } from '../../analysis/followers/lag.ts';
import { countStale, countUnjudged } from '../../analysis/followers/staleness.ts';
import { lostIn } from '../../analysis/loads.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { rowMetric } from '../../analysis/metrics/row-metrics.ts';
import { AT_LEADER } from '../../analysis/schemas/sweep-schema.ts';
import { actionLines } from '../captions.ts';
import { roundUp } from '../charts/axes.ts';
import { type Chart, type ChartSpec, COLORS, lineColor, onAxis, stackedChart, TEXT, widthOf } from '../charts/chart.ts';
import { addScaleRemark, type LatencyAxis, latencyAxis, outcomeText, requestsPanel } from '../charts/time.ts';
import { assignLanes, type TimeScale } from '../charts/time-marks.ts';
import { lagWithNode, lostClause, staleText } from '../format.ts';
import type { RawRequest } from '../input.ts';
import { markSigns, valueText, withMarks } from '../metric-text.ts';
import { CAVEAT_MARK, THIN_NOTE } from '../tables/table.ts';
import { GAP_LEGEND, lagPlot, readLanes, type TimelinePlot } from './follower-panels.ts';
import { eventsText, type LabelledLoad, loadLabel, startNote, whereClause } from './labels.ts';
import { marksInLoad, wholeMeasurement } from './load-measurements.ts';

/** Sizes in px. The timelines share `TOTAL_HEIGHT` until each is down to `MIN_HEIGHT`. */
const WIDTH = 800;
const TOTAL_HEIGHT = 240;
const MIN_HEIGHT = 64;
/** The height of the other plots, if one is the main plot. */
const MINOR_HEIGHT = 80;
const LINE_HEIGHT = 15;
/** The room above a plot for the time axis of the previous plot, and for the heading. */
const HEADING_HEIGHT = 42;
const FONT_SIZE = 11.5;
/** The most lines on which the labels of the events are stacked. */
const MAX_LABEL_LINES = 8;
/** A load has up to four strips. Browsers and viewers do not show a much higher picture. */
const MAX_LOADS = 10;
const MAX_LABEL_LENGTH = 50;
/** The timelines share `MAX_POINTS` until each is down to `MIN_POINTS`. */
const MAX_POINTS = 2_500;
const MIN_POINTS = 400;
const MIN_TOP_LAG_MS = 10;

const TITLE = 'Latency of requests in ms, by their start time';
const TITLE_WITH_LAG = 'Latency of requests, by their start time, and lag of followers, in ms';
const TITLE_OF_LAG = 'Lag of followers, and latency of requests, by their start time, in ms';
const UNREACHED_LEGEND = 'Until a new leader has reached a follower, its line shows the least lag that it can have.';
const UNJUDGED_LEGEND = 'A read has no ring if the write that it missed may be lost.';
const FAILED_LEGEND = '× marks when a failed request was due. A fault also hits earlier requests that still wait for their response.';

/** What a load has recorded. Its times count from its beginning. */
interface LoadRecording {
  readonly load: LabelledLoad;
  readonly writes: readonly RawRequest[];
  readonly lost: readonly RawRequest[];
  readonly reads: readonly RawRequest[];
  readonly lag: readonly LagSample[];
}

/** What the strips of all loads share. */
interface Axes {
  readonly time: TimeScale;
  readonly writes: LatencyAxis;
  readonly reads: LatencyAxis;
  readonly topLagMs: number;
  readonly maxPoints: number;
  /** The plot that comes first, and is higher than the others; undefined if all rank alike. */
  readonly main: PlotName | undefined;
}

type PlotName = NonNullable<RowMetric['overTime']> | 'writes';

/** One plot of a load: its writes, the lag of its followers, or its reads. */
interface Strip extends TimelinePlot {
  readonly name: PlotName;
  readonly heading: string;
}

/** Returns null without requests. With a single load, the plot that shows the `first` metric of the scenario is the main one. */
export function timelineChart(
  candidates: readonly LabelledLoad[],
  requests: readonly RawRequest[],
  lag?: LagSamples,
  first?: RowMetric,
): Chart | null {
  const loads = candidates.slice(0, MAX_LOADS);
  const byRow = Map.groupBy(requests, ({ row }) => row);
  const recordings = loads.map((load) => loadRecording(load, byRow, lag?.get(load.name) ?? []));
  const all = recordings.flatMap(({ writes, reads }) => [...writes, ...reads]);
  if (all.length === 0) return null;
  const [only] = recordings.length === 1 ? recordings : [];
  const axes = sharedAxes(recordings, only && first && mainPlot(only, first));
  const strips = recordings.flatMap((recording) => {
    // The first phase begins with the load. Each later phase begins with an event, such as a kill.
    const laterPhases = recording.load.timeline?.phases.slice(1) ?? [];
    const events = laterPhases.map((phase) => ({ s: phase.from_ms / 1000, text: eventsText(phase) }));
    // Only the first strip of a load names its events.
    const mainFirst = loadStrips(recording, axes).toSorted((a, b) => Number(b.name === axes.main) - Number(a.name === axes.main));
    return mainFirst.map((strip, index) => ({ ...strip, events, named: index === 0 ? events : [] }));
  });
  const views = strips.flatMap(({ heading, height, layer, events, named }, index) => {
    const rules = { data: { values: events }, mark: { type: 'rule', color: COLORS.text } };
    const title = index === strips.length - 1 ? 'time since the load began, s' : null;
    const x = onAxis('s', [0, axes.time.endMs / 1000], { title, tickCount: 10, labelPadding: 3 });
    return [headerView(heading, named, axes.time), { height, spec: { encoding: { x }, layer: [rules, ...layer] } }];
  });
  const lagSamples = recordings.flatMap((recording) => recording.lag);
  const withLag = axes.main === 'lag' ? TITLE_OF_LAG : TITLE_WITH_LAG;
  const title = lagSamples.length === 0 ? TITLE : withLag;
  const alt = `${title}. ${strips.map(({ heading }) => heading).join('; ')}.`;
  const notes: string[] = [];
  if (loads.length < candidates.length)
    notes.push(`Only ${loads.length} of ${candidates.length} loads are drawn. The tables of the report have all.`);
  notes.push(...legendNotes(all, lagSamples));
  if (recordings.some(({ lost }) => lost.length > 0)) notes.push('A red ring marks a write that was acknowledged, and then lost.');
  const subtitle = [startNote(loads), ...actionLines(loads, ['after']), ...notes, ...markNotes(loads, first ?? rowMetric('mean'), strips)];
  return stackedChart({ name: 'timeline', title, subtitle, alt }, WIDTH, views, 0);
}

/** Returns undefined if the load has no plot of the metric. */
function mainPlot(recording: LoadRecording, { overTime }: RowMetric): PlotName | undefined {
  if (overTime === undefined) return recording.writes.length > 0 ? 'writes' : undefined;
  if (overTime === 'lag') return recording.lag.length > 0 ? overTime : undefined;
  if (recording.reads.length === 0) return undefined;
  return hasLanes(recording) ? overTime : 'read latency';
}

/** A lane shows the reads at one node. Reads that all go to the leader get lanes only to show stale reads. */
function hasLanes({ load, reads }: LoadRecording): boolean {
  return load.conditions.read_from !== AT_LEADER || Boolean(countStale(reads));
}

/** Single requests have no marks, so the caption has the marked values of the metric. It also explains the marks of the headings. */
function markNotes(loads: readonly LabelledLoad[], metric: RowMetric, strips: readonly Strip[]): string[] {
  const marked = loads.flatMap((load) => {
    const found = readMetric(metric, wholeMeasurement(load));
    return found === null || markSigns(found) === ''
      ? []
      : { ...found, text: withMarks(valueText(metric, found), found) + whereClause(load) };
  });
  const isUnreliable = marked.some((each) => each.isUnreliable) || strips.some(({ heading }) => heading.includes(`(${CAVEAT_MARK})`));
  const legend = [...(isUnreliable ? [`${CAVEAT_MARK} not reliable`] : []), ...(marked.some(({ isThin }) => isThin) ? [THIN_NOTE] : [])];
  const values = marked.length === 0 ? [] : [`${metric.title}: ${marked.map(({ text }) => text).join(', ')}`];
  return legend.length === 0 ? [] : [[...values, ...legend].join(' · ')];
}

/** Explains only the signs that these requests and samples need. */
function legendNotes(requests: readonly RawRequest[], lagSamples: readonly LagSample[]): string[] {
  const notes: string[] = [];
  if (requests.some(({ ok }) => !ok)) notes.push(FAILED_LEGEND);
  if (requests.some(({ isUnreplicated }) => isUnreplicated)) notes.push('△ marks an unreplicated write: committed without its copies.');
  if (lagSamples.some(({ lagMs }) => lagMs === null)) notes.push(GAP_LEGEND);
  // A sample `isBound` if the true lag may be greater.
  if (lagSamples.some(({ isBound }) => isBound)) notes.push(UNREACHED_LEGEND);
  if (countUnjudged(requests) > 0) notes.push(UNJUDGED_LEGEND);
  return notes;
}

function loadRecording(load: LabelledLoad, byRow: ReadonlyMap<string, readonly RawRequest[]>, lag: readonly LagSample[]): LoadRecording {
  const requests = load.rows.flatMap(({ row }) => byRow.get(row) ?? []);
  const sinceStart = requests.map((request) => ({ ...request, at_ms: request.at_ms - load.row.began_ms }));
  const { put: writes = [], get: reads = [] } = Object.groupBy(sinceStart, ({ op }) => op);
  const ranges = load.lastRow.lost_versions ?? [];
  const versions = new Set(
    ranges.flatMap(([epoch, first, last]) => Array.from({ length: last - first + 1 }, (_, i) => `${epoch}.${first + i}`)),
  );
  return { load, writes, lost: writes.filter(({ version }) => versions.has(version ?? '')), reads, lag };
}

function sharedAxes(recordings: readonly LoadRecording[], main: PlotName | undefined): Axes {
  const writes = recordings.flatMap((recording) => recording.writes);
  const reads = recordings.flatMap((recording) => recording.reads);
  const lagging = sortKnownLags(recordings.flatMap((recording) => recording.lag)).filter(({ lagMs }) => lagMs > 0);
  const greatestLagMs = lagging.at(-1)?.lagMs ?? 0;
  // The time axis reaches to the last event, the last request, or the last sample with a lag, whichever is latest.
  const times = [
    ...recordings.map(({ load }) => load.timeline?.phases.at(-1)?.from_ms ?? 0),
    ...[...writes, ...reads].map((request) => request.at_ms),
    ...lagging.map(({ atMs }) => atMs),
  ];
  const plots = recordings.flatMap((recording) => [recording.writes, recording.reads]).filter((requests) => requests.length > 0).length;
  const heightOf = (name: PlotName): number => {
    if (main === undefined) return Math.max(MIN_HEIGHT, TOTAL_HEIGHT / plots);
    return name === main ? TOTAL_HEIGHT : MINOR_HEIGHT;
  };
  return {
    main,
    time: { endMs: times.reduce((last, atMs) => Math.max(last, atMs), 1), width: WIDTH },
    writes: sparseAxis(writes, heightOf('writes')),
    reads: sparseAxis(reads, heightOf('read latency')),
    topLagMs: roundUp(Math.max(MIN_TOP_LAG_MS, greatestLagMs)),
    maxPoints: Math.max(MIN_POINTS, MAX_POINTS / plots),
  };
}

function loadStrips(recording: LoadRecording, axes: Axes): Strip[] {
  const { load, writes, lost, reads, lag } = recording;
  const { time, maxPoints: most } = axes;
  const label = loadLabel(load) || load.name;
  const ids = load.sweep.cluster.nodes.map(({ id }) => id);
  const nodes = [...new Set([...ids, ...lag.map(({ node }) => node)])];
  const colorOf = (node: string): string => lineColor(Math.max(0, nodes.indexOf(node)));
  const optionsOf = (name: PlotName) => ({ ...time, colorOf, height: name === axes.main ? TOTAL_HEIGHT : undefined });
  const strips: Strip[] = [];
  if (writes.length > 0) {
    // `later` counts the writes of this load that were lost in a step after its sweep.
    const losses = lostClause([lostIn(load.lastRow), load.lastRow.lost_writes?.later]);
    const heading = addScaleRemark(
      `${label}: ${outcomeText(writes, 'write')}${losses && withMarks(losses, marksInLoad('lost', load))}`,
      axes.writes,
    );
    strips.push({ name: 'writes', heading, ...requestsPanel(writes, time, axes.writes, { most, lost }) });
  }
  if (lag.length > 0) {
    const greatest = lagWithNode(greatestLag(peakLags(lag))) ?? 'unknown';
    const heading = `${label}: Lag of each follower; most: ${withMarks(greatest, marksInLoad('lag_max', load))}`;
    strips.push({ name: 'lag', heading, ...lagPlot(lag, axes.topLagMs, optionsOf('lag')) });
  }
  if (reads.length === 0) return strips;
  const stale = countStale(reads) ?? 0;
  const isByNode = hasLanes(recording);
  if (isByNode) {
    const heading = `${label}: Reads at each node; ${staleText(stale, countUnjudged(reads))} stale (rings), which missed an acknowledged write`;
    strips.push({ name: 'reads', heading, ...readLanes(reads, optionsOf('reads')) });
  }
  const subject = isByNode ? '; their latency, in the colours of the nodes' : ' at the leader';
  const heading = addScaleRemark(`${label}: ${outcomeText(reads, 'read')}${subject}`, axes.reads);
  return [
    ...strips,
    { name: 'read latency', heading, ...requestsPanel(reads, time, axes.reads, { most, colorOf: isByNode ? colorOf : undefined }) },
  ];
}

/** Keeps only the first and the last tick if the others have no room. */
function sparseAxis(requests: readonly RawRequest[], height: number): LatencyAxis {
  const axis = latencyAxis(null, requests, height);
  const hasRoom = (axis.ticks.length + 1) * LINE_HEIGHT <= height;
  return hasRoom ? axis : { ...axis, ticks: [Math.min(...axis.ticks), Math.max(...axis.ticks)] };
}

/** Draws the heading, and below it the name of each event beside its line. Both axes count px. */
function headerView(heading: string, events: readonly { readonly s: number; readonly text: string }[], { endMs }: TimeScale) {
  const spans = events.map((event) => {
    const from = ((event.s * 1000) / endMs) * WIDTH;
    const text = shortened(event.text, MAX_LABEL_LENGTH - 1);
    return { text, from, to: from, labelWidth: widthOf(text, FONT_SIZE) };
  });
  // A label may reach beyond the plot, so that it is always to the right of its line.
  const places = assignLanes(spans, Number.POSITIVE_INFINITY, MAX_LABEL_LINES);
  const labels = spans.flatMap(({ text, from }, index) => {
    const lane = places[index]?.lane ?? null;
    return lane === null ? [] : { text, left: from, top: HEADING_HEIGHT + lane * LINE_HEIGHT };
  });
  const height = Math.max(HEADING_HEIGHT, ...labels.map(({ top }) => top + LINE_HEIGHT));
  const headings = [{ text: heading, left: 0, top: HEADING_HEIGHT - 3 }];
  const layer: ChartSpec[] = [
    { data: { values: headings }, mark: { type: 'text', align: 'left', baseline: 'bottom', fontWeight: 'bold' }, encoding: TEXT },
    { data: { values: labels }, mark: { type: 'rule', color: COLORS.text }, encoding: { y2: { value: height } } },
    { data: { values: labels }, mark: { type: 'text', align: 'left', baseline: 'top', dx: 4 }, encoding: TEXT },
  ];
  return { height, spec: { encoding: { x: onAxis('left', [0, WIDTH], null), y: onAxis('top', [height, 0], null) }, layer } };
}
