/** The line chart of latency against the write quorum, or against another parameter of a sweep. */
import { capitalised } from '../../../lib/text.ts';
import { halfInterval } from '../../analysis/metrics.ts';
import { caveatSuffix, describeStep } from '../explain/latency.ts';
import { ms, short } from '../format.ts';
import { PARAMETERS, workloadText } from '../sweep.ts';
import type { Facts, MeasuredRow } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';
import { fromZero, sweptAxis } from './axes.ts';
import { type ChartSpec, COLORS, type Panel, TEXT } from './chart.ts';
import { endLabels, intervalBars, lines, pointLabels, type Series } from './series.ts';

export function latencyVsQuorum(facts: Facts): Panel {
  return {
    title: latencyFinding(facts),
    subtitle: [
      workloadText(facts.result),
      ...legendOf(facts.measured),
      ...(facts.measured.some(({ verdict }) => verdict !== 'ok')
        ? [`${CAVEAT_MARK} marks a mean that is not reliable; the report gives the reason`]
        : []),
    ],
    alt: latencyAlt(facts),
    draw: (width, height) => drawLatency(facts, width, height),
  };
}

/** Explains the marks that the plot has. */
function legendOf(measured: readonly MeasuredRow[]): string[] {
  const has = (member: 'ci95_ms' | 'model_ms'): boolean => measured.some((row) => row[member] !== null);
  return [
    `${has('ci95_ms') ? 'pale bars: 95 % interval of the mean · ' : ''}p95, p99: 95 and 99 % of writes were faster`,
    ...(has('model_ms') ? ['model (dashed): the expected delay of the k-th fastest follower'] : []),
    ...(measured.some((row) => drawnMs(row) !== null)
      ? ['delays (rings): what the random delays of this run cost, without any overhead']
      : []),
  ];
}

function drawnMs({ model_ms: model, floor_ms: drawn }: MeasuredRow): number | null {
  return model === null ? null : drawn;
}

/** A bar of this width, in px, is visible beside a ring. With more rows, such bars would touch. */
const WIDE_BAR = 22;
const MAX_WIDE_BARS = 12;

function drawLatency(facts: Facts, width: number, height: number): ChartSpec {
  const series = seriesOf(facts.measured);
  const intervals = facts.measured.flatMap(({ x, ci95_ms }) =>
    ci95_ms === null ? [] : [{ x, ms: Math.max(0, ci95_ms[0]), high: ci95_ms[1] }],
  );
  const y = fromZero(
    [...series.flatMap(({ points }) => points.map((point) => point.ms)), ...intervals.map((each) => each.high)],
    'latency of a write, ms',
  );
  return {
    encoding: { x: sweptAxis(facts, width), y: y.encoding },
    layer: [
      intervalBars(intervals, facts.rows.length > MAX_WIDE_BARS ? undefined : WIDE_BAR),
      ...lines(series),
      pointLabels(meansOf(facts.measured), COLORS.measured, y.top),
      ...endLabels(series, { top: y.top, height, places: facts.rows.map((row) => row.x) }),
      failureMarks(facts),
    ],
  };
}

function meansOf(measured: readonly MeasuredRow[]): Series['points'] {
  return measured.map(({ x, avg_latency_ms, verdict }) => ({ x, ms: avg_latency_ms, ...(verdict !== 'ok' && { mark: CAVEAT_MARK }) }));
}

/** The most important series comes last, because it is drawn over the others. */
function seriesOf(measured: readonly MeasuredRow[]): Series[] {
  const of = (value: (row: MeasuredRow) => number | null) =>
    measured.flatMap((row) => {
      const found = value(row);
      return found === null ? [] : [{ x: row.x, ms: found }];
    });
  return [
    { label: 'p99', color: COLORS.quiet, style: 'thin', points: of((row) => row.p99_latency_ms) },
    { label: 'p95', color: COLORS.tail, style: 'thin', points: of((row) => row.p95_latency_ms) },
    { label: 'median', color: COLORS.kept, style: 'thin', points: of((row) => row.median_latency_ms) },
    { label: 'mean', color: COLORS.measured, style: 'strong', points: meansOf(measured) },
    { label: 'delays', color: COLORS.model, style: 'rings', points: of(drawnMs) },
    { label: 'model', color: COLORS.model, style: 'dashed', points: of((row) => row.model_ms) },
    {
      label: 'with row locks',
      color: COLORS.model,
      style: 'dashed',
      points: of((row) => (row.row_locks_ms === undefined ? null : (row.model_ms ?? 0) + row.row_locks_ms)),
    },
  ];
}

/** With more rows than this, the words would overlap. */
const MAX_WORDED_FAILURES = 6;

/** Marks failed writes at the lower end of the axis, where a row without a latency would have no point. */
function failureMarks({ rows }: Facts): ChartSpec {
  const textOf = ({ fails, requests }: (typeof rows)[number]): string => {
    if (rows.length > MAX_WORDED_FAILURES) return '×';
    return fails === requests ? '× all failed' : `× ${fails} failed`;
  };
  const values = rows.filter((row) => row.fails > 0).map((row) => ({ x: row.x, ms: 0, text: textOf(row) }));
  return {
    data: { values },
    mark: { type: 'text', color: COLORS.bad, baseline: 'bottom', dy: -5, fontWeight: 'bold' },
    encoding: TEXT,
  };
}

function latencyAlt(facts: Facts): string {
  const points = facts.measured.map((row) => {
    const half = halfInterval(row);
    const model = row.model_ms === null ? '' : `, model ${ms(row.model_ms)}`;
    return `${facts.name([row])}: ${ms(row.avg_latency_ms)}${half === null ? '' : ` ± ${ms(half)}`}${model}`;
  });
  const noun = PARAMETERS[facts.result.sweep.parameter].noun;
  return `Mean write latency against the ${noun}. ${points.length === 0 ? 'No write succeeded.' : `${points.join('; ')}.`}`;
}

/** Longest name of a row in a title, in characters. */
const MAX_NAME = 26;

/** Returns the title of the chart. It doubts what the conclusion of the text doubts. */
export function latencyFinding(facts: Facts): string {
  const finding = findingOf(facts);
  return facts.isUnreliable ? `Inconclusive: ${finding.charAt(0).toLowerCase()}${finding.slice(1)}` : finding;
}

function findingOf(facts: Facts): string {
  const [only] = facts.compared;
  if (only === undefined) return 'No write succeeded';
  if (facts.ends === null) return `A write at ${short(facts.name([only]), MAX_NAME)} takes ${ms(only.avg_latency_ms)} on average`;
  return facts.isQuorumSweep ? quorumFinding(facts, ...facts.ends) : findingAcross(facts, ...facts.ends);
}

function findingAcross(facts: Facts, first: MeasuredRow, last: MeasuredRow): string {
  const [from, to] = [first, last].map((row) => short(facts.name([row]), MAX_NAME));
  const exception = facts.trend === 'flat' ? ', but by more in between' : ', but not at every step';
  const but = facts.exception === null ? '' : exception;
  switch (facts.trend) {
    case 'rising':
    case 'falling':
      return `From ${from} to ${to} latency ${facts.changeMs > 0 ? 'rises' : 'falls'} by ${ms(Math.abs(facts.changeMs))}${caveatSuffix(facts, [first, last])}${but}`;
    case 'undecided':
      return `This run does not show whether latency changes from ${from} to ${to}`;
    default:
      return `From ${from} to ${to} latency changes by no more than the noise${but}`;
  }
}

function quorumFinding(facts: Facts, first: MeasuredRow, last: MeasuredRow): string {
  if (facts.trend === 'rising' && facts.largestStep !== null) return capitalised(describeStep(facts.largestStep));
  if (facts.exception !== null) return findingAcross(facts, first, last);
  switch (facts.trend) {
    case 'rising':
    case 'falling':
      return findingAcross(facts, first, last);
    case 'flat':
      return facts.expectsRise
        ? `Latency ${facts.changeMs > facts.noiseMs ? 'hardly rises' : 'does not rise'} with the quorum, ` +
            `though the delays alone would add ${ms(facts.expectedChangeMs ?? 0)}`
        : findingAcross(facts, first, last);
    default:
      return 'This run does not show whether latency rises with the quorum';
  }
}
