/** The charts of stale reads: the share of reads at a follower that miss a write, by the time since its acknowledgement or by the quorum. */
import { list } from '../../../lib/text.ts';
import type { StalePoint, StaleReads } from '../../analysis/result-schema.ts';
import { figure, ms, percent, short } from '../format.ts';
import { quorumAxis, roundUp } from './axes.ts';
import { type Chart, type ChartSpec, COLORS, chart, lineColor, onAxis, type Panel, UPRIGHT_TITLE } from './chart.ts';
import { endLabels, intervalBars, lines, namesBeside, ownEndLabels, type Series } from './series.ts';

/** If the last time is at least this many times the first one, the axis is logarithmic. */
const LOGARITHMIC_FROM = 25;
/** Smallest distance between two labels of the axis, in px. */
const TICK_GAP = 34;
const LEGEND = 'shaded: 95 % interval (Wilson) · model: from the delays that were drawn for these very writes';

/** Returns null if no read was answered. */
export function staleReadsChart(name: string, reads: StaleReads): Chart | null {
  const points = answered(reads);
  if (points.length === 0) return null;
  return chart(name, panelOf(reads, points));
}

interface LabelledReads {
  readonly reads: StaleReads;
  readonly label: string;
}

const MAX_LABEL = 32;

/** Returns a line for each step, by the time after the acknowledgement; null if no read was answered. */
export function staleLinesChart(steps: readonly LabelledReads[], cluster: string): Chart | null {
  const points = steps.flatMap(({ reads }) => answered(reads));
  const series = steps.map(({ reads, label }, index): Series => {
    const own = answered(reads).map(({ after_ms: x, share }) => ({ x, ms: share }));
    return { label: short(label, MAX_LABEL), color: lineColor(index), style: 'strong', points: own };
  });
  if (points.length === 0) return null;
  const title = 'Stale reads by the time after the acknowledgement';
  const top = topOf(points);
  return chart('stale-reads', {
    title,
    subtitle: [cluster],
    alt: altOf(title, series, ms),
    // The lines differ at their beginning, and meet at zero. So their names stand there.
    draw: (width, height) => ({
      encoding: { x: timeAxis(points, width), y: shareAxis(top) },
      layer: [...lines(series), ...namesAbove(series, top, height)],
    }),
  });
}

function namesAbove(series: readonly Series[], top: number, height: number): ChartSpec[] {
  const gap = 0.04 * top;
  // Without room above its line, a name stands below it.
  const firsts = series.flatMap(({ points: [first], ...line }) =>
    first === undefined ? [] : [{ ...line, ...first, ms: first.ms + (first.ms + gap > top ? -gap : gap) }],
  );
  return namesBeside(firsts, { top, height }, 8);
}

/** Returns the shares of steps with one time, by their quorums. Steps with the same label share a line. Null if no read was answered. */
export function staleByQuorumChart(steps: readonly LabelledReads[], cluster: string): Chart | null {
  const points = steps.flatMap(({ reads, label }) => answered(reads).map((point) => ({ ...point, x: reads.quorum, label })));
  if (points.length === 0) return null;
  points.sort((a, b) => a.x - b.x);
  const measured = [...Map.groupBy(points, ({ label }) => label)].map(([label, own], index): Series => {
    const shares = own.map(({ x, share }) => ({ x, ms: share }));
    return { label: short(label, MAX_LABEL) || 'measured', color: lineColor(index), style: 'strong', points: shares };
  });
  const isOne = measured.length === 1;
  const predicted = points.flatMap(({ x, model }) => (model === null || !isOne ? [] : [{ x, ms: model }]));
  const series: Series[] = [{ label: 'model', color: COLORS.model, style: 'dashed', points: predicted }, ...measured];
  const intervals = points.flatMap(({ x, ci95 }) => (ci95 === null || !isOne ? [] : [{ x, ms: ci95[0], high: ci95[1] }]));
  const title = `Stale reads ${points[0]?.after_ms ?? 0} ms after the acknowledgement, by write quorum`;
  const [top, places] = [topOf(points), points.map(({ x }) => x)];
  return chart('stale-reads', {
    title,
    subtitle: [cluster, ...(isOne ? [LEGEND] : [])],
    alt: altOf(title, measured, (quorum) => `quorum ${quorum}`),
    draw: (width, height) => ({
      encoding: { x: quorumAxis(places, width), y: shareAxis(top) },
      layer: [intervalBars(intervals), ...lines(series), ...ownEndLabels(series, { top, height, places, figureOf: percent })],
    }),
  });
}

function altOf(title: string, series: readonly Series[], place: (x: number) => string): string {
  const said = series.map(
    ({ label, points }) => `${label}: ${points.map((point) => `${percent(point.ms)} at ${place(Number(point.x))}`).join(', ')}`,
  );
  return `${title}. ${said.join('; ')}.`;
}

function topOf(points: readonly AnsweredPoint[]): number {
  return Math.min(1, roundUp(Math.max(...points.flatMap((point) => [point.share, point.ci95?.[1] ?? 0, point.model ?? 0]))));
}

function shareAxis(top: number): ChartSpec {
  return onAxis('ms', [0, top], { title: 'share of reads that missed the write', format: '~%', tickCount: 5, ...UPRIGHT_TITLE });
}

/** Returns the title of the chart, which is also the first sentence of the section. */
export function staleFinding(reads: StaleReads): string {
  const points = answered(reads);
  const first = points[0];
  if (first === undefined) return 'No read was answered';
  const place = reads.nodes === undefined ? 'a follower' : list(reads.nodes);
  const gone = points.findIndex((_, i) => points.slice(i).every((point) => point.stale === 0));
  const start =
    `${percent(first.share)} of the reads at ${place} miss the write ` +
    `${first.after_ms === 0 ? 'right' : ms(first.after_ms)} after its ack`;
  if (first.stale === 0 && gone === 0) return `No read at ${place} missed the write`;
  if (gone === -1) {
    const last = points.at(-1) ?? first;
    return first === last ? start : `${start}, and still ${percent(last.share)} after ${ms(last.after_ms)}`;
  }
  return `${start}, none from ${ms((points[gone] ?? first).after_ms)} on`;
}

type AnsweredPoint = StalePoint & { readonly share: number };

function answered({ points }: StaleReads): readonly AnsweredPoint[] {
  return points.filter((point): point is AnsweredPoint => point.share !== null).sort((a, b) => a.sent_ms - b.sent_ms);
}

function panelOf(reads: StaleReads, points: readonly AnsweredPoint[]): Panel {
  const said = points.map(
    (point) => `${ms(point.after_ms)}: ${percent(point.share)}${point.model === null ? '' : ` (model ${percent(point.model)})`}`,
  );
  return {
    title: staleFinding(reads),
    subtitle: [`quorum ${reads.quorum} of ${reads.followers} followers · delay ${reads.delay} ms`, LEGEND],
    alt: `Share of reads at a follower that did not see the acknowledged write, by the time after its ack. ${said.join('; ')}.`,
    draw: (width, height) => draw(points, width, height),
  };
}

function draw(points: readonly AnsweredPoint[], width: number, height: number): ChartSpec {
  const intervals = points.flatMap(({ sent_ms, ci95 }) => (ci95 === null ? [] : [{ x: sent_ms, ms: ci95[0], high: ci95[1] }]));
  const top = topOf(points);
  const series: Series[] = [
    { label: 'measured', color: COLORS.measured, style: 'strong', points: points.map((point) => ({ x: point.sent_ms, ms: point.share })) },
    {
      label: 'model',
      color: COLORS.model,
      style: 'dashed',
      points: points.flatMap((point) => (point.model === null ? [] : [{ x: point.sent_ms, ms: point.model }])),
    },
  ];
  return {
    encoding: {
      x: timeAxis(points, width),
      y: shareAxis(top),
    },
    layer: [
      intervalBars(intervals),
      ...lines(series),
      ...endLabels(series, { top, height, places: points.map((point) => point.sent_ms), figureOf: (share) => `${figure(share * 100)} %` }),
    ],
  };
}

/** The axis has ticks at the times that the scenario asked for, as far as there is room for their labels. */
function timeAxis(points: readonly AnsweredPoint[], width: number): ChartSpec {
  const last = Math.max(...points.map((point) => point.sent_ms), 1e-3);
  const least = Math.min(...points.map((point) => point.after_ms).filter((time) => time > 0), last);
  const isLogarithmic = points.length > 2 && last / least >= LOGARITHMIC_FROM;
  // This scale is linear up to the smallest time and logarithmic after it, so that it can show 0.
  const place = (time: number) => (isLogarithmic ? Math.log1p(time / least) / Math.log1p(last / least) : time / last) * width;
  const ticks: number[] = [];
  for (const { after_ms } of points.toSorted((a, b) => a.after_ms - b.after_ms)) {
    const before = ticks.at(-1);
    if (before === undefined || (after_ms <= last && place(after_ms) - place(before) >= TICK_GAP)) ticks.push(after_ms);
  }
  const scale = { ...(isLogarithmic ? { type: 'symlog', constant: least } : {}), domain: [0, last], nice: false };
  const axis = { values: ticks, format: ',.6~f', title: 'time from the write’s acknowledgement to the read, ms' };
  return { field: 'x', type: 'quantitative', scale, axis };
}
