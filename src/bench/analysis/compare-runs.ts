/**
 * Compares two runs row by row: which changes of latency, failures and lost writes are more than noise.
 *
 * Two runs of one seed draw the same random delays. Where the data confirm this, each write is compared with the same write of
 * the other run, so the noise of the delays cancels out, and a change of 1 ms is visible under delays of hundreds. The method is
 * called common random numbers (A. M. Law, Simulation Modeling and Analysis, 5th ed., section 11.2).
 */
import { Prng } from '../../lib/prng.ts';
import { fail, ok, type Result } from '../../lib/result.ts';
import { jsonStart } from '../../lib/text.ts';
import { latencyOf, measured, type Sample, sequenceOf } from '../../store/client/sample.ts';
import { bootstrap, type Interval, newcombe, type Trials } from '../stats/confidence-intervals.ts';
import { mean, summarise } from '../stats/statistics.ts';
import type { DurabilityTrial } from './durability.ts';

const SHARE_FIGURES = ['failed', 'lost_alone', 'lost_safely'] as const;
/** The figures of latency, each with the smallest number of successful writes for which its interval can be trusted. */
const LATENCY_FIGURES = [
  { figure: 'mean', field: 'mean', minWrites: 20 },
  { figure: 'p(50)', field: 'median', minWrites: 20 },
  { figure: 'p(95)', field: 'p95', minWrites: 20 },
  { figure: 'p(99)', field: 'p99', minWrites: 100 },
] as const;
/** How people name a figure that has another name in files. */
const FIGURE_NAMES: Readonly<Record<string, string>> = { lost_alone: 'lost_unsafely' };

export const nameOfFigure = (figure: string): string => FIGURE_NAMES[figure] ?? figure;

type Figure = (typeof SHARE_FIGURES)[number] | (typeof LATENCY_FIGURES)[number]['figure'];

/** How one figure of one row differs between run a and run b. Of every figure, less is better. */
export interface Change {
  readonly row: string;
  readonly figure: Figure;
  /** Latencies are in milliseconds, shares from 0 to 1. */
  readonly unit: 'ms' | 'share';
  /** Null if the run has nothing to compute it from, for example because no write succeeded. */
  readonly a: number | null;
  readonly b: number | null;
  /** b minus a. */
  readonly change: number | null;
  /** Ends of the 95 % interval of the change; null if there are too few writes for one. */
  readonly ci95_low: number | null;
  readonly ci95_high: number | null;
  readonly verdict: 'better' | 'worse' | 'same' | 'inconclusive';
  /** True if one of the runs marked the latencies of this row as unreliable; the verdict is then `inconclusive`. */
  readonly is_doubted: boolean;
  /** The run whose latencies are unreliable; null unless `is_doubted`. */
  readonly doubted_run: 'a' | 'b' | 'both' | null;
  /** True if write i met the same random numbers in both runs, so that their writes were compared pair by pair. */
  readonly is_paired: boolean;
}

export interface ComparedRowData {
  /** For example `quorum=3`; rows of the same name are compared. */
  readonly row: string;
  /** The successful writes in the order in which the leader took them, with the simulated delay that each had to wait for. */
  readonly writes: readonly { readonly latencyMs: number; readonly delayMs: number | null }[];
  readonly shares: Readonly<Partial<Record<Figure, Trials>>>;
  /** True if the run itself calls the latencies of this row inconclusive. */
  readonly isUnreliable: boolean;
}

/** Returns the rows of a run from its requests by row. `unreliable` names the inconclusive ones. */
export function rowsOfSamples(samples: ReadonlyMap<string, readonly Sample[]>, unreliable: readonly string[] = []): ComparedRowData[] {
  return [...samples].map(([row, requests]) => {
    const writes = measured(requests, 'put');
    const successes = writes.filter((sample) => sample.ok).sort((x, y) => sequenceOf(x) - sequenceOf(y));
    return {
      row,
      writes: successes.map((sample) => ({ latencyMs: latencyOf(sample), delayMs: sample.floorMs })),
      shares: { failed: { hits: writes.length - successes.length, trials: writes.length } },
      isUnreliable: unreliable.includes(row),
    };
  });
}

/** Returns the rows of a run of `bench --durability`. A promotion that was refused lost nothing and proves nothing, so it is left out. */
export function rowsOfTrials(trials: readonly DurabilityTrial[]): ComparedRowData[] {
  return [...Map.groupBy(trials, ({ quorum }) => `quorum=${quorum}`)].map(([row, quorumTrials]) => {
    const lossesOf = (mode: DurabilityTrial['way']): Trials => {
      const promotions = quorumTrials.filter((trial) => trial.way === mode && trial.fate !== 'refused');
      return { hits: promotions.filter(({ fate }) => fate === 'lost').length, trials: promotions.length };
    };
    return { row, writes: [], isUnreliable: false, shares: { lost_alone: lossesOf('alone'), lost_safely: lossesOf('safe') } };
  });
}

/**
 * Returns the changes of the rows that both runs have, in the order of a. `minChange` is the smallest change that counts, from 0 to 1:
 * 0.01 is 1 % of a latency, and one percentage point of a share.
 */
export function compareRows(a: readonly ComparedRowData[], b: readonly ComparedRowData[], minChange: number): Change[] {
  return a.flatMap((before) => {
    const after = b.find(({ row }) => row === before.row);
    if (after === undefined) return [];
    return [...compareLatencies(before, after), ...compareShares(before, after)].map(({ ci95, ...difference }) => {
      const { a, b } = difference;
      const change = a === null || b === null ? null : b - a;
      const isUnreliable = difference.unit === 'ms' && (before.isUnreliable || after.isUnreliable);
      const verdict = isUnreliable ? 'inconclusive' : verdictOf(ci95, absoluteChange(minChange, difference));
      const ends = { ci95_low: ci95?.[0] ?? null, ci95_high: ci95?.[1] ?? null };
      return {
        row: before.row,
        ...difference,
        change,
        ...ends,
        verdict,
        is_doubted: isUnreliable,
        doubted_run: isUnreliable ? unreliableRun(before, after) : null,
      };
    });
  });
}

function unreliableRun(a: ComparedRowData, b: ComparedRowData): Change['doubted_run'] {
  if (!a.isUnreliable) return 'b';
  return b.isUnreliable ? 'both' : 'a';
}

type PairedDifference = Pick<Change, 'figure' | 'unit' | 'a' | 'b' | 'is_paired'> & { readonly ci95: Interval | null };

function compareLatencies(a: ComparedRowData, b: ComparedRowData): PairedDifference[] {
  const before = a.writes.map(({ latencyMs }) => latencyMs);
  const after = b.writes.map(({ latencyMs }) => latencyMs);
  const from = summarise(before);
  const to = summarise(after);
  if (from === null && to === null) return [];
  const isPaired = haveSameRandomDelays(a, b);
  const writes = Math.min(before.length, after.length);
  // The seed is fixed, so that the same two runs always compare alike.
  const intervals = writes === 0 ? [] : bootstrap(before, after, { percentiles: [50, 95, 99], isPaired, prng: new Prng(1) });
  return LATENCY_FIGURES.map(({ figure, field, minWrites }, i) => ({
    figure,
    unit: 'ms',
    a: from?.[field] ?? null,
    b: to?.[field] ?? null,
    is_paired: isPaired,
    ci95: writes < minWrites ? null : (intervals[i] ?? null),
  }));
}

/** Delays that were drawn with the same seed correlate at least this much, even from different distributions. */
const MIN_CORRELATION = 0.9;

/**
 * Returns true if write i met the same random numbers in both runs: the delays are equal, or rise and fall together. With
 * simulated loss, the delays are unknown. Writes that wait for no delay (quorum 0, existing databases) have drawn none.
 */
function haveSameRandomDelays({ writes: a }: ComparedRowData, { writes: b }: ComparedRowData): boolean {
  if (a.length !== b.length || a.length === 0) return false;
  const pairs = a.map(({ delayMs }, i) => [delayMs, b[i]?.delayMs ?? null] as const);
  const known = pairs.flatMap(([x, y]) => (x === null || y === null ? [] : [[x, y] as const]));
  if (known.length < pairs.length || known.every(([x]) => x === 0)) return false;
  return known.every(([x, y]) => x === y) || correlation(known) >= MIN_CORRELATION;
}

/** Returns Pearson's coefficient; 0 if one of the two does not vary. */
function correlation(pairs: readonly (readonly [number, number])[]): number {
  const [meanX, meanY] = [mean(pairs.map(([x]) => x)), mean(pairs.map(([, y]) => y))];
  const sum = (of: (x: number, y: number) => number) => pairs.reduce((total, [x, y]) => total + of(x - meanX, y - meanY), 0);
  const spread = Math.sqrt(sum((x) => x * x) * sum((_, y) => y * y));
  return spread === 0 ? 0 : sum((x, y) => x * y) / spread;
}

function compareShares(a: ComparedRowData, b: ComparedRowData): PairedDifference[] {
  return SHARE_FIGURES.flatMap((figure) => {
    const before = a.shares[figure];
    const after = b.shares[figure];
    if (before === undefined || after === undefined || before.trials + after.trials === 0) return [];
    const from = before.trials === 0 ? null : before.hits / before.trials;
    const to = after.trials === 0 ? null : after.hits / after.trials;
    const ci95 = from === null || to === null ? null : intervalOfShares(before, after);
    return [{ figure, unit: 'share', a: from, b: to, is_paired: false, ci95 }];
  });
}

/** Returns the 95 % interval of the change. If both shares are 0, or both are 1, that counts as no change even with few trials. */
function intervalOfShares(before: Trials, after: Trials): readonly [number, number] {
  const areSame = [before, after].every(({ hits }) => hits === 0) || [before, after].every(({ hits, trials }) => hits === trials);
  return areSame ? [0, 0] : newcombe(before, after);
}

/**
 * Returns a change of `fraction` (0.1 for 10 %) in the unit of the figure: 10 % of the latency in a, but ten percentage points of a share.
 */
function absoluteChange(fraction: number, { unit, a }: Pick<Change, 'unit' | 'a'>): number {
  return unit === 'share' ? fraction : fraction * (a ?? 0);
}

/** A change counts only if the whole interval lies beyond the smallest change that matters. */
function verdictOf(ci95: Interval | null, minChange: number): Change['verdict'] {
  if (ci95 === null) return 'inconclusive';
  const [low, high] = ci95;
  if (low > minChange) return 'worse';
  if (high < -minChange) return 'better';
  return low >= -minChange && high <= minChange ? 'same' : 'inconclusive';
}

/** A limit of --fail-on or --expect: by how much a figure may grow. */
export interface Limit {
  readonly option: '--fail-on' | '--expect';
  readonly text: string;
  readonly figure: string;
  /** The name of a row or the end of it; null for every row. */
  readonly row: string | null;
  readonly size: number;
  readonly unit: '%' | 'ms';
}

/** Reads `p(95)>10%`, `mean>20ms` or `failed{quorum=3}>5%`, and for --expect the same with `<`. */
export function parseLimit(text: string, option: Limit['option'] = '--fail-on'): Result<Limit> {
  const [, name = '', row = null, operator, size, unit] =
    /^([^\s{<>]+) *(?:\{([^{}]+)\} *)?([<>])=? *(\d+(?:\.\d+)?) *(%|ms)$/.exec(text.trim()) ?? [];
  const given = name.replace(/^p(\d+)$/, 'p($1)');
  const [expectedOperator, otherOption] = option === '--expect' ? ['<', '--fail-on'] : ['>', '--expect'];
  if (operator !== undefined && operator !== expectedOperator)
    return fail(`${option} takes a limit with ${expectedOperator}; use ${otherOption} for one with ${operator}`);
  const figure = SHARE_FIGURES.find((name) => nameOfFigure(name) === given) ?? given;
  const isShare = SHARE_FIGURES.some((name) => name === figure);
  const isKnown = isShare || LATENCY_FIGURES.some((each) => each.figure === figure);
  if (isKnown && !(isShare && unit === 'ms')) return ok({ option, text, figure, row, size: Number(size), unit: unit as Limit['unit'] });
  const names = [...LATENCY_FIGURES.map((each) => each.figure), ...SHARE_FIGURES.map(nameOfFigure)].join(', ');
  return fail(
    `expected a limit like "p(95) ${expectedOperator} 10%" or "mean{quorum=3} ${expectedOperator} 20ms", of one of ${names} (shares in % only), got ${jsonStart(text)}`,
  );
}

export interface LimitResult {
  readonly limit: string;
  readonly row: string;
  /** `failed` if the whole interval of the change is beyond the limit, or b has no such figure; `undecided` if the limit lies within it. */
  readonly verdict: 'ok' | 'failed' | 'undecided';
}

export function judgeLimit({ text, figure, row, size, unit }: Limit, changes: readonly Change[]): LimitResult[] {
  const matching = changes.filter((change) => change.figure === figure && (row === null || ` ${change.row}`.endsWith(` ${row}`)));
  return matching.map((change) => {
    const maxChange = unit === 'ms' ? size : absoluteChange(size / 100, change);
    const { a, b, ci95_low: low, ci95_high: high, is_doubted: isUnreliable } = change;
    // A run in which nothing succeeded must not pass.
    const hasFailed = (a !== null && b === null) || (low !== null && low > maxChange && !isUnreliable);
    if (hasFailed) return { limit: text, row: change.row, verdict: 'failed' };
    const isWithinLimit = high !== null && high <= maxChange && !isUnreliable;
    return { limit: text, row: change.row, verdict: isWithinLimit ? 'ok' : 'undecided' };
  });
}
