/**
 * Decides which figures differ between the lines of a table by more than noise. The headline, the optional columns and the plot that
 * the terminal names all follow from `notableFigures`.
 */
import { areOtherLags, areOtherShares, VARYING_SHARE } from '../../analysis/noise.ts';
import { mayHaveStaleReads, requestsPerSecond, throughputIn } from '../../analysis/row-figures.ts';
import type { Trials } from '../../stats/confidence-intervals.ts';
import type { FigureName } from '../charts/figures.ts';
import { figure, lagWithAway, latencyText, staleShare } from '../format.ts';
import { NEARLY_EQUAL } from '../sweep-analysis.ts';
import { CAVEAT_MARK } from '../table.ts';
import type { LoadLine } from './load-lines.ts';

/** The value of a figure in one line. */
export interface LineValue {
  readonly line: LoadLine;
  readonly value: number;
  /** With its unit and its marks. */
  readonly text: string;
}

export interface NotableFigure {
  readonly name: FigureName;
  /** Its name in a sentence. */
  readonly subject: string;
  /** Of the lines that have one, in their order. */
  readonly values: readonly LineValue[];
  readonly isDiffering: boolean;
  /** Returns true if `high` exceeds `low` by more than noise. */
  readonly exceeds: (high: LineValue, low: LineValue) => boolean;
}

type Lines = readonly LoadLine[];

interface ComparedFigure extends Pick<NotableFigure, 'name' | 'subject'> {
  readonly read: (line: LoadLine) => Omit<LineValue, 'line'> | null;
  readonly isBeyondNoise: (high: LineValue, low: LineValue) => boolean;
  /** Returns true if it would only mirror another figure or a setting. */
  readonly isMirror?: (lines: Lines) => boolean;
  /** Returns true if the set-up asks about it, so that equal values are a result, too. */
  readonly isAsked: (lines: Lines) => boolean;
}

/** A read takes a few ms, all of which are overhead. A smaller change comes from the scheduling of the processes. */
const MIN_READ_CHANGE_MS = 2;
/** A lag is notable by itself if it has this length, and is this many times the mean latency. */
const LONG_LAG_MS = 500;
const LONG_LAG_RATIO = 10;

/** In the order of the headline. */
const COMPARED: readonly ComparedFigure[] = [
  {
    name: 'failed',
    subject: 'the number of failed writes',
    read: (line) => failedValue(failedWrites(line)),
    isBeyondNoise: (high, low) => areOtherShares(failedWrites(high.line), failedWrites(low.line)),
    isAsked: (lines) => lines.some(({ failed }) => failed > 0),
  },
  {
    name: 'failedReads',
    subject: 'the number of failed reads',
    read: (line) => failedValue(failedReads(line)),
    isBeyondNoise: (high, low) => areOtherShares(failedReads(high.line), failedReads(low.line)),
    isAsked: (lines) => lines.some((line) => line.reads_failed > 0),
  },
  {
    name: 'stale',
    subject: 'the share of stale reads',
    read: staleValue,
    isBeyondNoise: (high, low) => areOtherShares(staleReads(high.line), staleReads(low.line)),
    isAsked: readAtFollowers,
  },
  {
    name: 'throughput',
    subject: 'the throughput',
    read: (line) => rateValue(line, throughputIn(line.load.row), 'writes/s'),
    isBeyondNoise: isHigherRate,
    // With a fixed number of clients it follows from the latency, and with a fixed rate from this rate.
    isMirror: (lines) => !isPaceVaried(lines) || areOnlyReads(lines),
    isAsked: () => true,
  },
  {
    name: 'requests',
    subject: 'the throughput',
    read: (line) => rateValue(line, requestsPerSecond(line.load.row), 'requests/s'),
    isBeyondNoise: isHigherRate,
    isMirror: (lines) => !areReadsCounted(lines),
    isAsked: () => true,
  },
  {
    name: 'latency',
    subject: 'the mean latency',
    read: ({ mean_ms: meanMs, isMeanUnreliable }) => (meanMs === null ? null : marked(meanMs, latencyText(meanMs), isMeanUnreliable)),
    isBeyondNoise: isHigherLatency,
    isAsked: () => true,
  },
  {
    name: 'lag',
    subject: 'the greatest lag',
    read: ({ lag }) => (lag?.max_ms == null ? null : { value: lag.max_ms, text: `${lagWithAway(lag)}` }),
    isBeyondNoise: (high, low) => areOtherLags(high.value, low.value, [high.line.lag, low.line.lag]),
    isAsked: (lines) => readAtFollowers(lines) || lines.some(hasLongLag),
  },
  {
    name: 'readLatency',
    subject: 'the mean latency of a read',
    read: readLatencyValue,
    isBeyondNoise: (high, low) => (1 - VARYING_SHARE) * high.value > low.value + MIN_READ_CHANGE_MS,
    isAsked: (lines) => areOnlyReads(lines) || varies(lines, 'read_share') || varies(lines, 'read_from'),
  },
];

/** Returns the figures that differ between these lines, and those whose equal values are a result. */
export function notableFigures(lines: Lines): NotableFigure[] {
  return COMPARED.flatMap(({ name, subject, read, isBeyondNoise, isMirror, isAsked }) => {
    const values = lines.flatMap((line) => {
      const own = read(line);
      return own === null ? [] : { ...own, line };
    });
    if (values.length === 0 || isMirror?.(values.map(({ line }) => line))) return [];
    const exceeds = (high: LineValue, low: LineValue): boolean => high.value > low.value && isBeyondNoise(high, low);
    const isDiffering = values.some((high) => values.some((low) => exceeds(high, low)));
    const isBesideReads = name === 'latency' && lines.some(({ reads }) => reads > 0);
    const named = isBesideReads ? `${subject} of a write` : subject;
    return isDiffering || isAsked(lines) ? { name, subject: named, values, isDiffering, exceeds } : [];
  });
}

function failedWrites({ failed, writes }: LoadLine): Trials {
  return { hits: failed, trials: writes };
}

function failedReads({ reads_failed: failed, reads }: LoadLine): Trials {
  return { hits: failed, trials: reads };
}

function staleReads({ reads_stale: stale = 0, reads, reads_failed: failed }: LoadLine): Trials {
  return { hits: stale, trials: reads - failed };
}

type Value = ReturnType<ComparedFigure['read']>;

function failedValue({ hits, trials }: Trials): Value {
  return trials === 0 ? null : { value: hits / trials, text: `${hits} of ${trials}` };
}

function staleValue(line: LoadLine): Value {
  const { hits, trials } = staleReads(line);
  const text = staleShare({ stale: line.reads_stale, unjudged: line.reads_unjudged, successes: trials });
  return text === null ? null : { value: hits / trials, text };
}

/** A phase has no rate of its own. */
function rateValue({ load }: LoadLine, perSecond: number | null, unit: string): Value {
  if (perSecond === null || load.timeline !== undefined) return null;
  return marked(perSecond, `${figure(perSecond)} ${unit}`, load.row.is_ramp_down === true);
}

function readLatencyValue({ load, writes, isMeanUnreliable }: LoadLine): Value {
  const meanMs = load.row.reads?.avg_latency_ms ?? null;
  if (meanMs === null || load.timeline !== undefined) return null;
  return marked(meanMs, latencyText(meanMs), writes === 0 && isMeanUnreliable);
}

function marked(value: number, text: string, isUnreliable: boolean): Value {
  return { value, text: isUnreliable ? `${text} (${CAVEAT_MARK})` : text };
}

/** Treats the two means as independent, and allows for an overhead that varies by itself. */
function isHigherLatency(high: LineValue, low: LineValue): boolean {
  const noiseMs = Math.hypot(chanceMs(high.line), chanceMs(low.line));
  const varyingMs = VARYING_SHARE * Math.max(0, overheadMs(high.line) - noiseMs);
  return high.value - low.value > Math.max(NEARLY_EQUAL * low.value, noiseMs + varyingMs);
}

/** Returns the half width of the 95 % interval of the mean. */
function chanceMs({ ci95_ms: interval, mean_ms: meanMs }: LoadLine): number {
  return interval == null || meanMs === null ? Number.POSITIVE_INFINITY : interval[1] - meanMs;
}

/** At quorum 0, a write waits for no follower. Under a fault or with loss, the overhead is unknown, and small beside the waits. */
function overheadMs({ quorum, mean_ms: meanMs, load }: LoadLine): number {
  if (quorum === 0) return meanMs ?? 0;
  return load.timeline === undefined ? Math.max(0, load.row.overhead_ms?.mean ?? 0) : 0;
}

/** Clients that wait for their responses are as uncertain in their rate as in their mean latency. */
function isHigherRate(high: LineValue, low: LineValue): boolean {
  const chanceOf = ({ line, value }: LineValue): number => {
    const share = chanceMs(line) / (line.mean_ms ?? 1);
    return isClosedLoop(line) && Number.isFinite(share) ? share * value : 0;
  };
  return high.value - low.value > Math.max(NEARLY_EQUAL * low.value, Math.hypot(chanceOf(high), chanceOf(low)));
}

function hasLongLag({ lag, mean_ms: meanMs }: LoadLine): boolean {
  return meanMs !== null && (lag?.max_ms ?? 0) >= Math.max(LONG_LAG_MS, LONG_LAG_RATIO * meanMs);
}

function readAtFollowers(lines: Lines): boolean {
  return lines.some(({ load }) => load.rows.some(mayHaveStaleReads));
}

function areOnlyReads(lines: Lines): boolean {
  return lines.every(({ writes }) => writes === 0);
}

function isClosedLoop({ load }: LoadLine): boolean {
  return load.conditions.rate == null;
}

function isPaceVaried(lines: Lines): boolean {
  return varies(lines, 'concurrency') || varies(lines, 'rate');
}

/** Returns true if the writes alone would not show the throughput: there are none, or the same clients exchange them for reads. */
function areReadsCounted(lines: Lines): boolean {
  if (areOnlyReads(lines)) return isPaceVaried(lines);
  return varies(lines, 'read_share') && lines.every(isClosedLoop) && !isPaceVaried(lines);
}

function varies(lines: Lines, name: 'concurrency' | 'rate' | 'read_share' | 'read_from'): boolean {
  return new Set(lines.map(({ load }) => load.conditions[name])).size > 1;
}
