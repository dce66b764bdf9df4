/** The two timelines of a report: `time` shows the whole run, and `timeline` shows loads below each other, each from its beginning. */
import { count } from '../../../lib/text.ts';
import { greatestLag, lagBound, peakLags } from '../../analysis/followers/lag.ts';
import { countStale, countUnjudged, staleBound } from '../../analysis/followers/staleness.ts';
import { lostIn, type Run } from '../../analysis/loads.ts';
import type { Marks, MetricValue } from '../../analysis/metrics/measurement.ts';
import { type RowMetric, readMetric } from '../../analysis/metrics/row-metric.ts';
import { AT_LEADER } from '../../analysis/schemas/sweep-schema.ts';
import { traitsOfStep } from '../../analysis/step-kinds.ts';
import { actionLines } from '../captions.ts';
import type { Chart } from '../charts/chart.ts';
import { MEAN } from '../charts/metric-plot.ts';
import { signLegend } from '../charts/point.ts';
import { type Part, type Period, type StripName, type TimedRequest, timeline } from '../charts/timeline.ts';
import { eventsInOrder } from '../events-in-order.ts';
import { lagWithNode, lostClause, staleText } from '../format.ts';
import type { RawRequest, RunInput } from '../input.ts';
import { markSigns, valueText, withMarks } from '../metric-text.ts';
import { gatheringLines, type LabelledLoad, labelledLoads, loadLabel, startNote, whereClause } from './labels.ts';
import { marksInLoad, wholeMeasurement } from './load-measurements.ts';

/** A load has up to four strips. Browsers and viewers do not show a much higher picture. */
const MAX_LOADS = 10;

/** A strip, and the marks and the bound of the number in its heading. */
type Strip = Period['strips'][number] & { readonly signs: readonly Omit<MetricValue, 'value'>[] };

/** Returns null if no request was made. */
export function timeChart(result: Run, all: readonly RawRequest[]): Chart | null {
  if (all.length === 0) return null;
  const loads = labelledLoads(result);
  const requests = withLosses(all, loads);
  const { put: writes = [], get: reads = [] } = Object.groupBy(requests, ({ op }) => op);
  // A load also counts the writes of earlier loads that it destroyed. Writes of other steps are left out, because the chart lacks them.
  const losses = lostClause(loads.flatMap(({ lastRow: row }) => [lostIn(row), row.lost_writes?.later, row.lost_writes?.of_earlier_rows]));
  const outcome = writes.length > 0 ? writesOutcome(writes, losses, loads) : readsOutcome(reads, loads);
  const strips: Period['strips'] = [
    ...(writes.length > 0 ? [{ name: 'writes', heading: 'Latency of each write, ms' } as const] : []),
    ...(reads.length > 0 ? [{ name: 'read latency', heading: 'Latency of each read, ms' } as const] : []),
  ];
  return timeline('time', {
    title: outcome.heading,
    subtitle: [
      `${count(writes.length, 'write')}${reads.length === 0 ? '' : `, ${count(reads.length, 'read')}`}, each at the time when it was to start`,
    ],
    legend: legendOf(outcome.signs),
    timeTitle: 'time since the run began, s',
    periods: [{ strips, requests, lag: [], events: eventsInOrder(result.marks), parts: partsOf(result, loads), nodes: [] }],
  });
}

/** Returns the rows of all loads, and the steps of the file that ran while no row did. */
function partsOf({ steps }: Run, loads: readonly LabelledLoad[]): Part[] {
  const rows = loads.flatMap((load) =>
    load.rows.map((row) => ({ fromMs: row.began_ms, toMs: row.ended_ms, label: row.row, isLoad: true })),
  );
  const others = steps.flatMap(({ step, kind, began_ms: fromMs, ended_ms: toMs }) => {
    if (fromMs === null || toMs === null || toMs === fromMs || traitsOfStep({ kind }).preparesRow) return [];
    return rows.some((row) => row.fromMs < toMs && fromMs < row.toMs) ? [] : [{ fromMs, toMs, label: step, isLoad: false }];
  });
  return [...rows, ...others].sort((a, b) => a.fromMs - b.fromMs);
}

/** Returns null without requests. With a single load, the strip that shows the `first` metric of the scenario is the main one. */
export function timelineChart(candidates: readonly LabelledLoad[], input: RunInput, first?: RowMetric): Chart | null {
  const loads = candidates.slice(0, MAX_LOADS);
  const byRow = Map.groupBy(input.requests, ({ row }) => row);
  const periods = loads.map((load) => periodOf(load, byRow, input));
  if (periods.every(({ requests }) => requests.length === 0)) return null;
  const [only] = periods.length === 1 ? periods : [];
  const main = only && first && mainStrip(only, first);
  const withLag =
    main === 'lag'
      ? 'Lag of followers, and latency of requests, by their start time, in ms'
      : 'Latency of requests, by their start time, and lag of followers, in ms';
  const omission = `Only ${loads.length} of ${candidates.length} loads are drawn. The tables of the report have all.`;
  // Single requests have no marks, so the legend has the marked values of the metric.
  const metric = first ?? MEAN;
  const marked = loads.flatMap((load) => {
    const found = readMetric(metric, wholeMeasurement(load));
    return found === null || markSigns(found) === ''
      ? []
      : { ...found, text: withMarks(valueText(metric, found), found) + whereClause(load) };
  });
  return timeline('timeline', {
    title: periods.some(({ lag }) => lag.length > 0) ? withLag : 'Latency of requests in ms, by their start time',
    subtitle: [
      startNote(loads),
      ...actionLines(loads, ['after']),
      ...gatheringLines(loads),
      ...(loads.length < candidates.length ? [omission] : []),
    ],
    legend: [
      ...(marked.length === 0 ? [] : [`${metric.title}: ${marked.map(({ text }) => text).join(', ')}`]),
      ...legendOf([...marked, ...periods.flatMap(({ strips }) => strips.flatMap(({ signs }) => signs))]),
    ],
    timeTitle: 'time since the load began, s',
    main,
    periods: periods.map((period) => ({
      ...period,
      strips: period.strips.toSorted((a, b) => Number(b.name === main) - Number(a.name === main)),
    })),
  });
}

function legendOf(signs: Strip['signs']): string[] {
  return signLegend(
    signs.map((each) => ({ value: 0, ...each })),
    false,
  );
}

/** Returns undefined if the load has no strip of the metric. */
function mainStrip({ strips }: Period, { overTime }: RowMetric): StripName | undefined {
  const wanted = overTime === 'reads' ? ['reads', 'read latency'] : [overTime ?? 'writes'];
  return strips.find(({ name }) => wanted.includes(name))?.name;
}

function periodOf(load: LabelledLoad, byRow: ReadonlyMap<string, readonly RawRequest[]>, { result, lag: lags }: RunInput) {
  const beganMs = load.row.began_ms;
  const endedMs = Math.max(load.lastRow.ended_ms, ...load.after.map((step) => step.ended_ms ?? 0));
  const ofRows = load.rows.flatMap(({ row }) => byRow.get(row) ?? []);
  const requests = withLosses(ofRows, [load]).map((request) => ({ ...request, at_ms: request.at_ms - beganMs }));
  const events = eventsInOrder(result.marks)
    .filter(({ at_ms: atMs }) => beganMs <= atMs && atMs < endedMs)
    .map((event) => ({
      ...event,
      at_ms: event.at_ms - beganMs,
      doneMs: event.doneMs - beganMs,
      until_ms: event.until_ms === null ? null : event.until_ms - beganMs,
    }));
  const lag = lags?.get(load.name) ?? [];
  const nodes = [...new Set([...load.sweep.cluster.nodes.map(({ id }) => id), ...lag.map(({ node }) => node)])];
  const strips = stripsOf(load, requests, lag).map((strip) => ({ ...strip, heading: `${loadLabel(load) || load.name}: ${strip.heading}` }));
  return { strips, requests, lag, events, nodes, parts: [] };
}

function stripsOf(load: LabelledLoad, requests: readonly TimedRequest[], lag: Period['lag']): Strip[] {
  const { put: writes = [], get: reads = [] } = Object.groupBy(requests, ({ op }) => op);
  const strips: Strip[] = [];
  // `later` counts the writes of this load that were lost in a step after its sweep.
  if (writes.length > 0) strips.push(writesOutcome(writes, lostClause([lostIn(load.lastRow), load.lastRow.lost_writes?.later]), [load]));
  if (lag.length > 0) {
    const peaks = peakLags(lag);
    const marks = marksInLoad('lag_max', load);
    const heading = `Lag of each follower; most: ${withMarks(lagWithNode(greatestLag(peaks)) ?? 'unknown', marks)}`;
    strips.push({ name: 'lag', heading, signs: [marks, ...peaks.map((peak) => ({ bound: lagBound(peak) }))] });
  }
  if (reads.length === 0) return strips;
  const latency = readsOutcome(reads, [load]);
  const stale = countStale(reads) ?? 0;
  // Reads that all go to the leader get lanes only to show stale reads.
  if (load.conditions.read_from === AT_LEADER && stale === 0)
    return [...strips, { ...latency, heading: `${latency.heading} at the leader` }];
  const marks = marksInLoad('reads_stale', load);
  const heading = `Reads at each node; ${withMarks(staleText(stale, countUnjudged(reads)), marks)} stale (◆), which missed an acknowledged write`;
  return [
    ...strips,
    { name: 'reads', heading, signs: [marks, { bound: staleBound(countUnjudged(reads)) }] },
    { ...latency, heading: `${latency.heading}; their latency, in the colours of the nodes` },
  ];
}

function withLosses(requests: readonly RawRequest[], loads: readonly LabelledLoad[]): TimedRequest[] {
  const lostByRow = new Map(
    loads.flatMap(({ rows, lastRow: { lost_versions: ranges = [] } }) => {
      const versions = ranges.flatMap(([epoch, first, last]) =>
        Array.from({ length: last - first + 1 }, (_, i) => `${epoch}.${first + i}`),
      );
      const lost = new Set(versions);
      return rows.map(({ row }) => [row, lost] as const);
    }),
  );
  const isLost = ({ op, row, version }: RawRequest): boolean => op === 'put' && lostByRow.get(row)?.has(version ?? '') === true;
  return requests.map((request) => (isLost(request) ? { ...request, isLost: true } : request));
}

/** A total is unreliable if the value of any load is. */
function marksOfTotal(metric: string, loads: readonly LabelledLoad[]): Marks {
  return { isUnreliable: loads.some((load) => marksInLoad(metric, load).isUnreliable) };
}

function writesOutcome(writes: readonly RawRequest[], losses: string, loads: readonly LabelledLoad[]): Strip {
  const [ofFailed, ofLost] = [marksOfTotal('failed', loads), losses === '' ? {} : marksOfTotal('lost', loads)];
  const heading = withMarks(outcomeText(writes, 'write'), ofFailed) + withMarks(losses, ofLost);
  return { name: 'writes', heading, signs: [ofFailed, ofLost] };
}

function readsOutcome(reads: readonly RawRequest[], loads: readonly LabelledLoad[]): Strip {
  const marks = marksOfTotal('reads_failed', loads);
  return { name: 'read latency', heading: withMarks(outcomeText(reads, 'read'), marks), signs: [marks] };
}

function outcomeText(requests: readonly RawRequest[], noun: string): string {
  const failed = requests.filter((request) => !request.ok);
  const all = requests.length === 1 ? `The ${noun}` : `All ${count(requests.length, noun)}`;
  if (failed.length === 0) return `${all} succeeded`;
  const failures = failed.length === requests.length ? `${all} failed` : `${failed.length} of ${count(requests.length, noun)} failed`;
  const unreplicated = failed.filter((request) => request.isUnreplicated).length;
  if (unreplicated === 0) return failures;
  return failed.length === 1 ? `${failures}, unreplicated` : `${failures}, ${unreplicated} of them unreplicated`;
}
