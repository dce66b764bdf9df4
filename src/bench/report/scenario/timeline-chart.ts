/** One small timeline for each load, with its events and its requests. All have the same axes, which begin with the load. */
import { lostIn } from '../../analysis/loads.ts';
import { type Chart, type ChartSpec, COLORS, onAxis, stackViews, TEXT, widthOf } from '../charts/chart.ts';
import { type LatencyAxis, latencyAxis, outcomeText, requestsPanel, withScale } from '../charts/time.ts';
import { lanesOf, type TimeScale } from '../charts/time-marks.ts';
import { short } from '../format.ts';
import type { RawRequest } from '../input.ts';
import { eventsText, type LabelledLoad, labelOf, networkNotes, startNote } from './labels.ts';

/** Sizes in px. The timelines share `TOTAL_HEIGHT` until each is down to `MIN_HEIGHT`. */
const WIDTH = 800;
const TOTAL_HEIGHT = 240;
const MIN_HEIGHT = 64;
const LINE_HEIGHT = 15;
/** The room above a plot for the time axis of the previous plot, and for the heading. */
const HEADING_HEIGHT = 42;
const FONT_SIZE = 11.5;
const MAX_LANES = 8;
const MAX_LABEL_LENGTH = 50;
/** The timelines share `MAX_POINTS` until each is down to `MIN_POINTS`. */
const MAX_POINTS = 2_500;
const MIN_POINTS = 400;

const TITLE = 'Latency of requests in ms, by the time when they were due';
const FAILED_LEGEND = '× marks when a failed request was due. A fault also hits earlier requests that still wait for their response.';

/** The writes or the reads of one load. Their times count from its beginning. */
interface Strip {
  readonly load: LabelledLoad;
  readonly op: RawRequest['op'];
  readonly heading: string;
  readonly requests: readonly RawRequest[];
}

/** Returns null without requests. */
export function timelineChart(loads: readonly LabelledLoad[], requests: readonly RawRequest[]): Chart | null {
  const byRow = Map.groupBy(requests, ({ row }) => row);
  const strips = loads.flatMap((load) => stripsOf(load, byRow));
  if (strips.length === 0) return null;
  const all = strips.flatMap((strip) => strip.requests);
  const lastEventMs = Math.max(1, ...loads.map(({ timeline }) => timeline?.phases.at(-1)?.from_ms ?? 0));
  const scale = { endMs: all.reduce((last, request) => Math.max(last, request.at_ms), lastEventMs), width: WIDTH };
  const height = Math.max(MIN_HEIGHT, TOTAL_HEIGHT / strips.length);
  const { put = [], get = [] } = Object.groupBy(all, ({ op }) => op);
  const axes = { put: sparseAxis(put, height), get: sparseAxis(get, height) };
  const views = strips.flatMap((strip) => {
    const { layer } = requestsPanel(strip.requests, scale, axes[strip.op], Math.max(MIN_POINTS, MAX_POINTS / strips.length));
    const events = (strip.load.timeline?.phases.slice(1) ?? []).map((phase) => ({ s: phase.from_ms / 1000, text: eventsText(phase) }));
    const rules = { data: { values: events }, mark: { type: 'rule', color: COLORS.text } };
    const title = strip === strips.at(-1) ? 'time since the load began, s' : null;
    const x = onAxis('s', [0, scale.endMs / 1000], { title, tickCount: 10, labelPadding: 3 });
    const heading = withScale(strip.heading, axes[strip.op]);
    return [headerView(heading, events, scale), { height, spec: { encoding: { x }, layer: [rules, ...layer] } }];
  });
  const alt = `${TITLE}. ${strips.map(({ heading }) => heading).join('; ')}.`;
  const notes = networkNotes(loads);
  if (all.some(({ ok }) => !ok)) notes.push(FAILED_LEGEND);
  if (all.some(({ isUnreplicated }) => isUnreplicated)) notes.push('△ marks an unreplicated write: committed without its copies.');
  const subtitle = notes.length === 0 ? startNote(loads) : [startNote(loads), ...notes];
  return { name: 'timeline', alt, spec: stackViews({ title: TITLE, subtitle, alt }, WIDTH, views, 0) };
}

function stripsOf(load: LabelledLoad, byRow: ReadonlyMap<string, readonly RawRequest[]>): Strip[] {
  const own = load.rows.flatMap(({ row }) => byRow.get(row) ?? []);
  const sinceStart = own.map((request) => ({ ...request, at_ms: request.at_ms - load.row.began_ms }));
  const { put: writes = [], get: reads = [] } = Object.groupBy(sinceStart, ({ op }) => op);
  const label = labelOf(load) || load.name;
  const lost = lostIn(load) ? `; acknowledged but lost: at least ${lostIn(load)}` : '';
  const strips: Strip[] = [
    { load, op: 'put', requests: writes, heading: `${label}: ${outcomeText(writes, 'write')}${lost}` },
    { load, op: 'get', requests: reads, heading: `${label}: ${outcomeText(reads, 'read')} at the leader` },
  ];
  return strips.filter((strip) => strip.requests.length > 0);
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
    const text = short(event.text, MAX_LABEL_LENGTH);
    return { text, from, to: from, labelWidth: widthOf(text, FONT_SIZE) };
  });
  // A label may reach beyond the plot, so that it is always to the right of its line.
  const places = lanesOf(spans, Number.POSITIVE_INFINITY, MAX_LANES);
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
