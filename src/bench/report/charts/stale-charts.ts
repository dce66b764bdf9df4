/**
 * The charts of `stale-reads` steps: a metric of the reads at followers, by the time since the acknowledgement or by a quorum.
 *
 * A `StalePoint` counts the reads that were planned `after_ms` after the acknowledgement; `sent_ms` is when they were really sent. Its
 * `share` is the fraction of stale reads, which is null if no read was answered. Its `model` is the fraction that the simulated delays
 * predict.
 */
import { count, list } from '../../../lib/text.ts';
import { percent } from '../../../lib/units.ts';
import { pickConditions } from '../../analysis/conditions.ts';
import { readQuorumOf } from '../../analysis/followers/stale-reads.ts';
import { STALE_SHARE, type StaleMetric } from '../../analysis/metrics/step-metrics.ts';
import type { StalePoint, StaleReads } from '../../analysis/schemas/result-schema.ts';
import { ms } from '../format.ts';
import { PARAMETERS } from '../sweep.ts';
import { type Chart, chart } from './chart.ts';
import type { Line } from './line-names.ts';
import { gridNouns } from './metric-plot.ts';
import { type Plot, plot } from './plot.ts';
import { failuresIn, type Point, totalIn } from './point.ts';

/** Steps with the same label share a line. */
type Steps = readonly { readonly reads: StaleReads; readonly label: string }[];

interface StaleFrame extends Pick<Plot, 'form'> {
  readonly metric: StaleMetric;
  readonly cluster: string;
  /** Ends the title, like ` in "reads"`, if the run also has loads. */
  readonly place?: string;
}

/** Returns a line for each step, by the time after the acknowledgement. The title of a single line of stale reads states its result. */
export function staleCurvesChart(name: string, steps: Steps, frame: StaleFrame): Chart | null {
  const { metric } = frame;
  const only = steps.length === 1 ? steps[0] : undefined;
  const title = only && metric === STALE_SHARE ? staleFinding(only.reads) : `${metric.title} by the time after the acknowledgement`;
  const ticks = steps.flatMap(({ reads }) => reads.points.map((point) => point.after_ms));
  // Bars need common positions, so they stand at the planned times.
  const points = stalePoints(steps, metric, (point) => (metric.unit === 'count' ? point.after_ms : Math.round(10 * point.sent_ms) / 10));
  return staleChart(name, frame, {
    title,
    points,
    lines: linesOf(steps),
    xAxis: { title: 'time from the write’s acknowledgement to the read, ms', unit: ' ms', ticks },
  });
}

/** Returns a chart by one of the two quorums, for steps that read at a single time after the ack. */
export function staleByQuorumChart(name: string, steps: Steps, parameter: 'quorum' | 'read_quorum', frame: StaleFrame): Chart | null {
  const { noun, axis } = PARAMETERS[parameter];
  const points = stalePoints(steps, frame.metric, (_, reads) => (parameter === 'quorum' ? reads.quorum : readQuorumOf(reads)));
  const lines = linesOf(steps, parameter);
  const nouns = frame.form === 'grid' ? gridNouns(lines, parameter) : noun;
  const title = `${frame.metric.title} ${steps[0]?.reads.points[0]?.after_ms ?? 0} ms after the acknowledgement, by ${nouns}`;
  return staleChart(name, frame, { title, points, lines, xAxis: { title: axis } });
}

/** The quorum that is on the axis does not belong to a line. */
function linesOf(steps: Steps, onAxis?: 'quorum' | 'read_quorum'): Line[] {
  return steps.map(({ label, reads }) => {
    const quorums = { read_quorum: `${readQuorumOf(reads)}`, quorum: `${reads.quorum}` };
    return { label, step: reads.step, swept: pickConditions(quorums, (name) => name !== onAxis) };
  });
}

/** Returns null if no read was answered. */
function staleChart(
  name: string,
  { metric, cluster, place = '', form }: StaleFrame,
  own: Pick<Plot, 'title' | 'points' | 'lines' | 'xAxis'>,
) {
  if (own.points.every(({ found }) => found === null)) return null;
  const legend = own.points.some(({ role, found }) => role === 'model' && found !== null)
    ? ['the model uses the delays that were drawn for these very writes']
    : [];
  return chart(name, plot({ ...own, title: own.title + place, subtitle: [cluster], legend, metric, form }));
}

function stalePoints(steps: Steps, metric: StaleMetric, positionOf: (point: StalePoint, reads: StaleReads) => number): Point[] {
  const hasLines = new Set(steps.map(({ label }) => label)).size > 1;
  const points = steps.flatMap(({ reads, label }) =>
    reads.points.flatMap((point): Point[] => {
      const { writes = 0, failed = 0 } = reads;
      const { reads_failed: failedReads = 0, model } = point;
      const value = metric.value({ ...reads, ...point }, 0);
      const place = { line: hasLines ? label : '', x: positionOf(point, reads), row: reads.name };
      const requests = { writes, failed, reads: point.reads + failedReads, reads_failed: failedReads };
      const measured: Point = {
        ...{ ...place, measure: metric === STALE_SHARE ? 'measured' : metric.heading, role: 'main' },
        found: typeof value === 'number' ? { value } : null,
        interval: metric === STALE_SHARE ? point.ci95 : null,
        failures: failuresIn(requests, metric),
        total: totalIn(requests, metric),
      };
      if (metric !== STALE_SHARE) return [measured];
      return [measured, { ...place, measure: 'model', role: 'model', found: model === null ? null : { value: model } }];
    }),
  );
  const lines = points.map(({ line }) => line);
  return points.sort((a, b) => lines.indexOf(a.line) - lines.indexOf(b.line) || Number(a.x) - Number(b.x));
}

/** Returns a title like `40 % of the reads at a follower miss the write right after its ack, none from 100 ms on`. */
function staleFinding(reads: StaleReads): string {
  const answered = reads.points.filter((point): point is StalePoint & { readonly share: number } => point.share !== null);
  const points = answered.sort((a, b) => a.sent_ms - b.sent_ms);
  const first = points[0];
  if (first === undefined) return 'No read was answered';
  const place = readQuorumOf(reads) > 1 ? count(readQuorumOf(reads), 'follower') : list(reads.nodes ?? ['a follower']);
  // From this point on, no read was stale. It is undefined if the last point still has stale reads.
  const freshFrom = points.find((_, i) => points.slice(i).every((point) => point.stale === 0));
  if (freshFrom === first) return `No read at ${place} missed the write`;

  const start =
    `${percent(first.share)} of the reads at ${place} miss the write ` +
    `${first.after_ms === 0 ? 'right' : ms(first.after_ms)} after its ack`;
  if (freshFrom !== undefined) return `${start}, none from ${ms(freshFrom.after_ms)} on`;

  const last = points.at(-1) ?? first;
  return first === last ? start : `${start}, and still ${percent(last.share)} after ${ms(last.after_ms)}`;
}
