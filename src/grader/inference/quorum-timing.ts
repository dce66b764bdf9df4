/**
 * Judges, from timed writes alone, how many followers the leader waits for before it answers.
 *
 * A leader may follow one of several rules: wait for the quorum, for one follower fewer or more, for all, or always for two. For
 * each write a rule says which arrival the answer must follow. The server needs some more time for its answer, which is assumed
 * to be the same for all writes and is fitted to them. A rule misses a write by as much as the answer lies outside of what the
 * rule allows. Two rules are compared by a sign test over the writes that they miss by different amounts, so that a verdict
 * depends on many writes and not on a few extreme ones.
 *
 * An answer that comes too early is also proven directly, by a read that was sent after the success and does not show the write. A leader
 * passes only if it waits for certain: if its answers came at random, a number of them would have been too early. Slow reads explain every
 * answer, and a busy machine delays answers and reads alike, so that it is not enough that the correct rule fits best.
 *
 * Reliability (test/grader/timing-odds.slow.test.ts): a leader is accused only if the correct rule loses with p < 1e-6, and no noise of a
 * correct leader makes a wrong rule fit better in more than half of the writes.
 *
 * Source of the sign test: J. Arbuthnot (1710); p is the upper tail of a binomial distribution with probability 1/2.
 */
import { mean } from '../../bench/stats/statistics.ts';
import { medianOf } from './robust-stats.ts';
import { type AnsweredWrite, isAnswered, kthAfter, kthBy, ranksAtResponse, type TimedWrite } from './timed-write.ts';

/**
 * quorum: the leader waits for `by` more followers than the quorum, but for at least
 * `least`. fixed: it always waits for `rank` followers.
 */
export type Rule =
  | { readonly kind: 'quorum'; readonly by: number; readonly least: number }
  | { readonly kind: 'fixed'; readonly rank: number };

export type TimingDiagnosis<W extends TimedWrite = TimedWrite> =
  /** `answerMs` is how long the answer took after the follower that makes the quorum full. */
  (
    | { readonly kind: 'at-quorum'; readonly answerMs: number }
    /** Reads that were sent after the success showed the value at fewer followers than the quorum. */
    | { readonly kind: 'early'; readonly proofs: readonly W[] }
    /** The leader waits for more followers than the quorum. */
    | { readonly kind: 'late'; readonly waitsForAll: boolean; readonly example: W; readonly quorum: number; readonly lateMs: number }
    /** The leader waits for the right follower, and then takes `lateMs` more to answer than the server needs for anything else. */
    | { readonly kind: 'slow-answer'; readonly lateMs: number; readonly example: W }
    /**
     * All followers show a write at once, but the answer comes much later: the delay is before
     * the acknowledgement, or the leader is slow to count.
     */
    | { readonly kind: 'slow-acks'; readonly lateMs: number; readonly example: W }
    /** The leader waits for the same number of followers whatever the quorum is set to. */
    | { readonly kind: 'ignores-switch'; readonly answersAt: number }
    /**
     * The quorum is not known, so nothing can be judged. `answersAt` is for how many followers the leader waits; null if that is not clear.
     */
    | { readonly kind: 'no-quorum'; readonly answersAt: number | null }
    | { readonly kind: 'unclear'; readonly why: string }
  ) & {
    /** The rule that explains the answers better than every other; null if none does. */
    readonly rule: Rule | null;
    /** True if success always came with one of the watched followers, so that the leader counts no others. */
    readonly countsNoOthers?: boolean;
  };

/** A row of the table that shows the result: the writes at one quorum. */
export interface QuorumRow {
  readonly quorum: number | null;
  readonly writes: number;
  readonly meanAnswerMs: number;
  /** How many followers had the write when it was answered, on average, taking the middle of what is possible. */
  readonly meanRank: number;
  readonly early: number;
}

type Known<W> = W & AnsweredWrite & { readonly quorum: number };

interface Fit {
  readonly rule: Rule;
  readonly overheadMs: number;
  /** For each write, by how much the answer lies outside of what the rule allows, in ms. */
  readonly missesMs: readonly number[];
}

const ACCUSES_BELOW = 1e-6;
/** A weaker p is enough to say that a leader is right, or to name a mistake that is already proven. */
const NAMES_BELOW = 0.01;
/** Misses that differ by less count as equal, because timers count whole milliseconds. */
const SAME_MS = 1;
/** Upper limit for the weight of a miss in the fit, so that a single extreme write does not decide it. */
const MAX_MISS_MS = 50;
/** A single proof could come from a follower that answers a read with slightly old data. */
const MIN_PROOFS = 2;
const PROOF_SHARE = 0.1;
/**
 * How many answers must have been too early if they came at random, and which part of that number may be. On a busy machine, a leader that
 * waits for no follower had more than that part in 404 measurements, simulated and real, or fewer expected ones. One that waits has none.
 */
const MIN_EXPECTED = 15;
const MAX_EARLY = 0.05;
/**
 * How long a correct server may take from the last acknowledgement that it needs to its
 * answer: this number of reads, but at least MIN_SLOW_MS.
 */
const READS_PER_ANSWER = 8;
const MIN_SLOW_MS = 30;
const MIN_SLOW_WRITES = 15;
/**
 * A follower that is not watched would decide some of the writes, and the rule would miss these by more than this time. None of
 * 6,000 simulated correct servers with two to five followers, some of them not watched, was taken for one that counts no others.
 * Among many followers, one decides too seldom to be noticed.
 */
const MISSED_MS = 5;
const MISSED_SHARE = 0.05;
const MAX_FOLLOWERS = 6;

/** `readMs` is how long a read took meanwhile, which shows how fast these servers can be at all. */
export function diagnoseTiming<W extends TimedWrite>(writes: readonly W[], readMs: number): TimingDiagnosis<W> {
  const answered = writes.filter((write): write is W & AnsweredWrite => isAnswered(write));
  if (answered.length === 0) return { kind: 'unclear', why: 'no write was answered with success', rule: null };
  const followers = answered[0]?.arrivals.length ?? 0;
  const slowMs = Math.max(MIN_SLOW_MS, READS_PER_ANSWER * readMs);
  const slow = slowAcks(answered, slowMs);
  if (slow !== null) return slow;
  const known = answered.filter((write): write is Known<W> => write.quorum !== null && write.quorum > 0);
  if (known.length === 0) {
    const ranks = answered.map((write) => ({ ...write, quorum: followers }));
    const rule = clearest(fitsOf(ranks, followers), NAMES_BELOW)?.rule ?? null;
    return { kind: 'no-quorum', answersAt: rule === null ? null : rankBy(rule, followers, followers), rule: null };
  }
  return diagnoseKnown(known, followers, slowMs);
}

function diagnoseKnown<W extends TimedWrite>(known: readonly Known<W>[], followers: number, slowMs: number): TimingDiagnosis<W> {
  const proofs = known.filter((write) => isEarly(write, write.quorum));
  const isProven = proofs.length >= Math.max(MIN_PROOFS, PROOF_SHARE * known.length);
  // No rule can be fitted to arrivals that were not observed.
  if (!known.some(({ arrivals }) => arrivals.some(({ byMs }) => Number.isFinite(byMs))))
    return isProven ? { kind: 'early', proofs, rule: null } : { kind: 'unclear', why: 'no write was seen at any follower', rule: null };
  const fits = fitsOf(known, followers);
  const best = clearest(fits, NAMES_BELOW);
  const rule = best?.rule ?? null;
  const right = fits.find((fit) => isRight(fit.rule)) as Fit;
  const isExplained = best !== null && best.missesMs.filter((ms) => ms > MISSED_MS).length < MISSED_SHARE * known.length;
  const isBeaten = (by: Fit) => oddsAgainst(by, right) < ACCUSES_BELOW;
  if (best !== null && best.rule.kind === 'fixed' && best.rule.rank > 0 && best.rule.rank < followers && isBeaten(best))
    return { kind: 'ignores-switch', answersAt: best.rule.rank, rule };
  if (isProven) {
    // If the right rule explains the answers best, others than these followers may have made the quorum full.
    return { kind: 'early', proofs, rule, countsNoOthers: isExplained && !isRight(best.rule) };
  }
  const countsNoOthers = isExplained && followers <= MAX_FOLLOWERS && !known.some((write) => isEarly(write, write.quorum));
  const lateMs = (write: Known<W>) => write.answerMs - kthBy(write, write.quorum);
  const example = known.toSorted((a, b) => lateMs(b) - lateMs(a))[Math.floor(known.length / 4)] as Known<W>;
  if (best !== null && isRight(best.rule)) {
    if (best.overheadMs > slowMs && medianOf(known.map(lateMs)) > slowMs / 2)
      return { kind: 'slow-answer', lateMs: best.overheadMs, example, rule, countsNoOthers };
    // A server that always needs some time to answer is too early if it answers in half of that.
    if ([0, best.overheadMs / 2].some((ms) => isWaiting(known, ms)))
      return { kind: 'at-quorum', answerMs: best.overheadMs, rule, countsNoOthers };
  }
  if (best !== null && isBeaten(best) && medianOf(known.map(lateMs)) > 0) {
    const waitsForAll = known.every(({ quorum }) => rankBy(best.rule, quorum, followers) === followers);
    // The smallest quorum shows best what the waiting costs.
    const quorum = Math.min(...known.map((write) => write.quorum));
    const atLeast = known.filter((write) => write.quorum === quorum).map(lateMs);
    return { kind: 'late', waitsForAll, example, quorum, lateMs: medianOf(atLeast), rule, countsNoOthers };
  }
  return { kind: 'unclear', why: 'the followers get a write too close together to see which of them success waits for', rule };
}

/** Returns one row per quorum, in ascending order. */
export function quorumRows(writes: readonly TimedWrite[]): QuorumRow[] {
  const answered = writes.filter(isAnswered);
  const quorums = [...new Set(answered.map(({ quorum }) => quorum))].sort((a, b) => (a ?? 0) - (b ?? 0));
  return quorums.map((quorum) => {
    const rows = answered.filter((write) => write.quorum === quorum);
    return {
      quorum,
      writes: rows.length,
      meanAnswerMs: mean(rows.map(({ answerMs }) => answerMs)),
      meanRank: mean(rows.map(ranksAtResponse).map(({ least, most }) => (least + most) / 2)),
      early: quorum === null ? 0 : rows.filter((write) => isEarly(write, quorum)).length,
    };
  });
}

/** Returns true if fewer than `quorum` followers can have had the write when it was answered. */
export function isEarly(write: AnsweredWrite, quorum: number): boolean {
  return kthAfter(write, quorum) >= write.answerMs;
}

/** Returns true if answers that do not depend on the followers would have been too early, or less than `lateMs` late, much more often. */
function isWaiting(writes: readonly Known<TimedWrite>[], lateMs: number): boolean {
  const answers = writes.map(({ answerMs }) => answerMs - lateMs);
  const arrivals = writes.map((write) => kthAfter(write, write.quorum));
  const countBelow = (arrivalMs: number) => answers.filter((ms) => ms < arrivalMs).length;
  const expected = arrivals.reduce((sum, arrivalMs) => sum + countBelow(arrivalMs) / writes.length, 0);
  const early = arrivals.filter((arrivalMs, index) => arrivalMs > 0 && arrivalMs >= (answers[index] as number)).length;
  return expected >= MIN_EXPECTED && early <= MAX_EARLY * expected;
}

function isRight(rule: Rule): boolean {
  return rule.kind === 'quorum' && rule.by === 0;
}

function rankBy(rule: Rule, quorum: number, followers: number): number {
  return rule.kind === 'fixed' ? rule.rank : Math.min(followers, Math.max(rule.least, quorum + rule.by));
}

/**
 * Returns how well each rule explains the writes. Of rules that agree on all of these quorums only the first is kept: the
 * correct one, then those that do not depend on the quorum.
 */
function fitsOf(writes: readonly Known<TimedWrite>[], followers: number): Fit[] {
  const quorums = [...new Set(writes.map(({ quorum }) => quorum))];
  const fixed = Array.from({ length: followers + 1 }, (_, rank): Rule => ({ kind: 'fixed', rank }));
  const moved = Array.from({ length: 2 * followers + 1 }, (_, index): Rule => ({ kind: 'quorum', by: index - followers, least: 0 }));
  // Many programs count their acknowledgements only when a follower has answered, so they wait for at least one.
  const atLeastOne = { kind: 'quorum', by: -1, least: 1 } as const;
  const rules = new Map<string, Rule>();
  for (const rule of [{ kind: 'quorum', by: 0, least: 0 } as const, ...(quorums.length > 1 ? fixed : []), ...moved, atLeastOne]) {
    const ranks = quorums.map((quorum) => rankBy(rule, quorum, followers)).join();
    if (!rules.has(ranks)) rules.set(ranks, rule);
  }
  return [...rules.values()].map((rule) => fitOf(rule, writes, followers));
}

/**
 * Fits the overhead of the server. The candidates are the overheads that explain a single write
 * exactly; the one with the smallest total miss is taken.
 */
function fitOf(rule: Rule, writes: readonly Known<TimedWrite>[], followers: number): Fit {
  const bounds = writes.map((write) => {
    const rank = rankBy(rule, write.quorum, followers);
    return { fromMs: write.answerMs - kthBy(write, rank), toMs: write.answerMs - kthAfter(write, rank) };
  });
  const missesAt = (overheadMs: number) => bounds.map(({ fromMs, toMs }) => Math.max(0, overheadMs - toMs, fromMs - overheadMs));
  const costOf = (overheadMs: number) => missesAt(overheadMs).reduce((sum, missMs) => sum + Math.min(MAX_MISS_MS, missMs), 0);
  const candidates = bounds.map(({ fromMs, toMs }) => (Math.max(0, fromMs) + toMs) / 2).filter((ms) => ms > 0);
  let best = { overheadMs: 0, cost: costOf(0) };
  for (const overheadMs of candidates) {
    const cost = costOf(overheadMs);
    if (cost < best.cost) best = { overheadMs, cost };
  }
  return { rule, overheadMs: best.overheadMs, missesMs: missesAt(best.overheadMs) };
}

/** Returns the rule that wins against every other, or null if there is none. */
function clearest(fits: readonly Fit[], below: number): Fit | null {
  return fits.find((fit) => fits.every((other) => other === fit || oddsAgainst(fit, other) < below)) ?? null;
}

/** Returns the probability that `better` wins so often if both rules explained the writes equally well. */
function oddsAgainst(better: Fit, worse: Fit): number {
  const differences = better.missesMs.map((missMs, index) => (worse.missesMs[index] as number) - missMs);
  const telling = differences.filter((ms) => Math.abs(ms) > SAME_MS);
  return upperTail(telling.length, telling.filter((ms) => ms > 0).length);
}

/** Returns P(X >= wins) for n tosses of a fair coin. */
function upperTail(n: number, wins: number): number {
  let logTerm = -n * Math.LN2;
  let sum = wins === 0 ? Math.exp(logTerm) : 0;
  for (let k = 1; k <= n; k++) {
    logTerm += Math.log((n - k + 1) / k);
    if (k >= wins) sum += Math.exp(logTerm);
  }
  return sum;
}

/**
 * Recognises servers whose followers show a write at once while the answer comes much later. A slow disk delays the answer by a constant;
 * a simulated delay grows with the quorum or, if there is only one quorum, varies much.
 */
function slowAcks<W extends TimedWrite>(answered: readonly (W & AnsweredWrite)[], slowMs: number): TimingDiagnosis<W> | null {
  const followers = answered[0]?.arrivals.length ?? 0;
  const quorumOf = (write: TimedWrite) => write.quorum ?? 0;
  const [low, high] = [Math.min(...answered.map(quorumOf)), Math.max(...answered.map(quorumOf))];
  const top = answered.filter((write) => quorumOf(write) === high && Number.isFinite(kthBy(write, followers)));
  if (top.length < MIN_SLOW_WRITES) return null;
  const lateMs = (writes: readonly AnsweredWrite[]) => writes.map((write) => write.answerMs - kthBy(write, Math.max(1, quorumOf(write))));
  const answer = medianOf(top.map(({ answerMs }) => answerMs));
  const late = medianOf(top.map((write) => write.answerMs - kthBy(write, followers)));
  if (late < 0.5 * answer || late < slowMs / 2) return null;
  const growth = late - medianOf(lateMs(answered.filter((write) => quorumOf(write) === low)));
  const spread = deviationOf(lateMs(top));
  const isSimulated = low < high ? growth >= Math.max(slowMs / 2, 0.3 * answer) : late >= 50 && spread >= 0.2 * late;
  return isSimulated ? { kind: 'slow-acks', lateMs: late, example: top[0] as W, rule: null } : null;
}

function deviationOf(values: readonly number[]): number {
  const centre = mean(values);
  return Math.sqrt(mean(values.map((value) => (value - centre) ** 2)));
}
