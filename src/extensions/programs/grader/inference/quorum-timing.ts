/**
 * Judges, from timed writes alone, how many followers the leader waits for before it answers.
 *
 * The followers that kvctl can read are *watched*; the leader may have others. The arrival of a write at a follower is known only as an
 * interval (timed-write.ts): the k-th follower did not have it yet at `kthAfter(write, k)`, and had it at `kthBy(write, k)`.
 *
 * A leader may follow one of several rules: wait for the quorum, for one follower fewer or more, for all, or always for two. For
 * each write a rule says which arrival the answer must follow. The server needs some more time for its answer, which is assumed
 * to be the same for all writes and is fitted to them. A rule misses a write by as much as the answer lies outside of what the
 * rule allows. Two rules are compared by a sign test over the writes that they miss by different amounts, so that a verdict
 * depends on many writes and not on a few extreme ones.
 *
 * An answer that comes too early is also proven directly, by a read that was sent after the success and does not show the write. To pass,
 * the correct rule must fit best, but that is not enough: slow reads are compatible with every rule, and a busy machine delays responses
 * and reads alike. So the data must also show that responses at random times would often have been too early, and that these were not.
 *
 * Reliability (test/extensions/programs/grader/timing-odds.slow.test.ts): `same-followers`, `ignores-switch`, and `late` with a rule, need
 * the correct rule to lose with p < 1e-6, and no noise of a correct leader makes a wrong rule fit better in more than half of the writes.
 * `early` rests on the direct proofs, and `slow-answer`, `slow-acks` and `late` without a rule on the thresholds below, so that p does not
 * apply to them.
 *
 * Source of the sign test: J. Arbuthnot (1710); p is the upper tail of a binomial distribution with probability 1/2.
 */
import { mean } from '../../../../bench/stats/statistics.ts';
import { judgeDelays, judgeSending } from './arrival-order.ts';
import { medianOf } from './robust-stats.ts';
import { type AnsweredWrite, isAnswered, kthAfter, kthBy, ranksAtResponse, type TimedWrite } from './timed-write.ts';

/**
 * quorum: the leader waits for `offset` more followers than the quorum, but for at least `minFollowers`.
 * fixed: it always waits for `rank` followers.
 */
export type Rule =
  { readonly kind: 'quorum'; readonly offset: number; readonly minFollowers: number } | { readonly kind: 'fixed'; readonly rank: number };

export type TimingDiagnosis<W extends TimedWrite = TimedWrite> =
  /** `answerMs` is how long the answer took after the follower that makes the quorum full. */
  (
    | { readonly kind: 'at-quorum'; readonly answerMs: number }
    /** Reads that were sent after the success showed the value at fewer followers than the quorum. */
    | { readonly kind: 'early'; readonly proofs: readonly W[] }
    /** The leader waits for more followers than the quorum. For how many is `unknown` if no rule explains the responses. */
    | {
        readonly kind: 'late';
        readonly waitsFor: 'all' | 'more' | 'unknown';
        readonly example: W;
        readonly quorum: number;
        readonly lateMs: number;
      }
    /** At `quorum`, the leader waits for the followers with the indexes `awaited`, even if others are faster. */
    | { readonly kind: 'same-followers'; readonly awaited: readonly number[]; readonly example: W; readonly quorum: number }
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

type WithQuorum<W> = W & AnsweredWrite & { readonly quorum: number };

interface Fit {
  readonly rule: Rule;
  readonly overheadMs: number;
  /** For each write, by how much the answer lies outside of what the rule allows, in ms. */
  readonly missesMs: readonly number[];
}

const CORRECT_RULE: Rule = { kind: 'quorum', offset: 0, minFollowers: 0 };

/** The p-value below which the correct rule counts as refuted. */
const P_TO_FAIL = 1e-6;
/** A weaker p is enough to say that a leader is right, or to name a mistake that is already proven. */
const P_TO_IDENTIFY = 0.01;
/** Misses that differ by less count as equal, because timers count whole milliseconds. */
const TIE_MS = 1;
/** Upper limit for the weight of a miss in the fit, so that a single extreme write does not decide it. */
const MAX_MISS_MS = 50;
/** A single proof could come from a follower that answers a read with slightly old data. */
const MIN_PROOFS = 2;
const PROOF_SHARE = 0.1;
/**
 * A leader provably waits if responses at random times would have been too early at least MIN_EXPECTED_EARLY times, and it had at most
 * MAX_EARLY_SHARE of that number. In 404 measurements on busy machines, simulated and real, no leader that waits for no follower met both
 * conditions. A leader that waits has no early responses.
 */
const MIN_EXPECTED_EARLY = 15;
const MAX_EARLY_SHARE = 0.05;
/** How long a correct server may take from the last ack that it needs to its response, as a multiple of the time of a read. */
const READS_PER_RESPONSE = 8;
/** The lower limit of that time. */
const MIN_SLOW_MS = 30;
/** The number of writes at one quorum from which `late` needs no rule. */
const MIN_LATE_WRITES = 30;
/** The number of writes that must have been seen at every follower for the diagnosis `slow-acks`. */
const MIN_SLOW_WRITES = 15;
/** For that diagnosis, this share of the response time must pass after the last follower has the write. */
const MIN_LATE_SHARE = 0.5;
/** With several quorums, that time must grow from the lowest to the highest by this share of the response time. */
const MIN_GROWTH_SHARE = 0.3;
/** With one quorum, it must be at least this long, and its standard deviation at least this share of it. */
const MIN_LATE_MS = 50;
const MIN_SPREAD_SHARE = 0.2;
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
  const acknowledged = writes.filter((write): write is W & AnsweredWrite => isAnswered(write));
  if (acknowledged.length === 0) return { kind: 'unclear', why: 'no write was answered with success', rule: null };
  const followers = acknowledged[0]?.arrivals.length ?? 0;
  const slowMs = Math.max(MIN_SLOW_MS, READS_PER_RESPONSE * readMs);
  const slow = detectSlowAcks(acknowledged, slowMs);
  if (slow !== null) return slow;
  const known = acknowledged.filter((write): write is WithQuorum<W> => write.quorum !== null && write.quorum > 0);
  if (known.length === 0) {
    // The quorum is unknown. Assume the largest one, only to find out for how many followers the best rule waits.
    const ranks = acknowledged.map((write) => ({ ...write, quorum: followers }));
    const rule = significantlyBest(fitRules(ranks, followers), P_TO_IDENTIFY)?.rule ?? null;
    // With constant delays, every number fits with some overhead.
    const isHidden = rule === null || judgeDelays(writes).kind === 'fixed' || (followers > 1 && judgeSending(writes).kind === 'same-order');
    return { kind: 'no-quorum', answersAt: isHidden ? null : awaitedFollowers(rule, followers, followers), rule: null };
  }
  return diagnoseKnown(known, followers, slowMs);
}

/**
 * Tests the diagnoses in this order:
 * 1. `same-followers`, unless responses are early, because a rule about the number of followers may fit such a leader by chance.
 * 2. `ignores-switch`, because such a leader is also early at high quorums and late at low ones, and this names the cause.
 * 3. `early`, because reads prove it, whichever rule fits.
 * 4. If the correct rule fits best: `slow-answer`, and only then `at-quorum`, whose test a slow leader also passes.
 * 5. `late`, if another rule refutes the correct one.
 *
 * If reads prove that responses are late, that replaces a pass and an unclear result.
 */
function diagnoseKnown<W extends TimedWrite>(known: readonly WithQuorum<W>[], followers: number, slowMs: number): TimingDiagnosis<W> {
  const proofs = known.filter((write) => isEarly(write, write.quorum));
  const isProvenEarly = provesEarly(proofs.length, known.length);
  // No rule can be fitted to arrivals that were not observed.
  if (!known.some(({ arrivals }) => arrivals.some(({ byMs }) => Number.isFinite(byMs))))
    return isProvenEarly
      ? { kind: 'early', proofs, rule: null }
      : { kind: 'unclear', why: 'no write was seen at any follower', rule: null };
  const fits = fitRules(known, followers);
  const sameFollowers = isProvenEarly ? null : detectSameFollowers(known, fits, followers);
  if (sameFollowers !== null) return sameFollowers;
  const best = significantlyBest(fits, P_TO_IDENTIFY);
  const provenLate = detectLate(known, followers, slowMs);
  if (best === null) return isProvenEarly ? { kind: 'early', proofs, rule: null, countsNoOthers: false } : (provenLate ?? tooClose(null));

  const { rule, overheadMs } = best;
  const correctFit = fits.find((fit) => isCorrectRule(fit.rule)) as Fit;
  const isCorrectRuleRefuted = signTestP(best, correctFit) < P_TO_FAIL;
  if (rule.kind === 'fixed' && rule.rank > 0 && rule.rank < followers && isCorrectRuleRefuted)
    return { kind: 'ignores-switch', answersAt: rule.rank, rule };

  const explainsNearlyAllWrites = best.missesMs.filter((ms) => ms > MISSED_MS).length < MISSED_SHARE * known.length;
  // If the correct rule fits best in spite of early responses, followers that are not watched may have completed the quorum.
  if (isProvenEarly) return { kind: 'early', proofs, rule, countsNoOthers: explainsNearlyAllWrites && !isCorrectRule(rule) };

  // Here even a single early response may be due to a follower that is not watched.
  const countsNoOthers = explainsNearlyAllWrites && followers <= MAX_FOLLOWERS && proofs.length === 0;
  const medianAfterQuorumMs = medianOf(known.map(timeAfterQuorumMs));
  const example = lateExampleOf(known);
  if (isCorrectRule(rule)) {
    if (overheadMs > slowMs && medianAfterQuorumMs > slowMs / 2)
      return { kind: 'slow-answer', lateMs: overheadMs, example, rule, countsNoOthers };
    // The second test subtracts half of the server's constant overhead, which could otherwise hide that responses are early.
    if (provesWaiting(known, 0) || provesWaiting(known, overheadMs / 2))
      return provenLate ?? { kind: 'at-quorum', answerMs: overheadMs, rule, countsNoOthers };
  }
  if (isCorrectRuleRefuted && medianAfterQuorumMs > 0) {
    const waitsForAll = known.every(({ quorum }) => awaitedFollowers(rule, quorum, followers) === followers);
    // The smallest quorum shows best what the waiting costs.
    const quorum = Math.min(...known.map((write) => write.quorum));
    const lateMs = medianOf(known.filter((write) => write.quorum === quorum).map(timeAfterQuorumMs));
    // The rule may only be the least wrong one: a leader that follows it never responds before that many followers have the write.
    const belowFull = known.filter((write) => write.quorum < followers);
    const beforeRule = belowFull.filter((write) => isEarly(write, awaitedFollowers(rule, write.quorum, followers)));
    const ruled = waitsForAll ? 'all' : 'more';
    const waitsFor = provesEarly(beforeRule.length, belowFull.length) ? 'unknown' : ruled;
    return { kind: 'late', waitsFor, example, quorum, lateMs, rule, countsNoOthers };
  }
  return provenLate ?? tooClose(rule);
}

/**
 * Recognises a leader whose response, in most writes of one quorum, came long after the quorum had the write, and after a further follower.
 * A busy machine delays responses, too. So "long" grows with the times of the reads, and with how late responses are at the quorum of all
 * followers, where no further follower can be the reason.
 */
function detectLate<W extends TimedWrite>(known: readonly WithQuorum<W>[], followers: number, slowMs: number): TimingDiagnosis<W> | null {
  const byQuorum = Map.groupBy(known, ({ quorum }) => quorum);
  const atFull = (byQuorum.get(followers) ?? []).map(timeAfterQuorumMs);
  const overheadMs = atFull.length === 0 ? 0 : Math.max(0, medianOf(atFull));
  for (const [quorum, writes] of [...byQuorum].sort(([a], [b]) => a - b)) {
    const widths = writes.flatMap(({ arrivals }) => arrivals.map(({ afterMs, byMs }) => byMs - afterMs)).filter(Number.isFinite);
    if (writes.length < MIN_LATE_WRITES || widths.length === 0) continue;
    const longMs = overheadMs + Math.max(slowMs, mean(widths));
    const late = writes.filter((write) => timeAfterQuorumMs(write) > longMs && ranksAtResponse(write).least > quorum);
    if (late.length <= writes.length / 2) continue;
    const lateMs = medianOf(writes.map(timeAfterQuorumMs));
    return { kind: 'late', waitsFor: 'unknown', example: lateExampleOf(writes), quorum, lateMs, rule: null };
  }
  return null;
}

/** Returns true if enough of the writes were seen to be acknowledged too early. */
export function provesEarly(early: number, writes: number): boolean {
  return early >= Math.max(MIN_PROOFS, PROOF_SHARE * writes);
}

/** Recognises a leader that follows the correct rule as if, at each quorum, it had only that many followers. */
function detectSameFollowers<W extends TimedWrite>(
  known: readonly WithQuorum<W>[],
  fits: readonly Fit[],
  followers: number,
): TimingDiagnosis<W> | null {
  const awaitedAt = new Map(
    [...Map.groupBy(known, ({ quorum }) => quorum)].map(([quorum, writes]) => [
      quorum,
      leastLateFollowers(writes, followers).slice(0, quorum),
    ]),
  );
  const onlyAwaited = known.map((write) => ({
    ...write,
    arrivals: write.arrivals.filter((_, index) => awaitedAt.get(write.quorum)?.includes(index)),
  }));
  if (onlyAwaited.filter((write) => isEarly(write, write.quorum)).length >= MIN_PROOFS) return null;
  const fit = fitRule(CORRECT_RULE, onlyAwaited, followers);
  if (!fits.every((other) => signTestP(fit, other) < (isCorrectRule(other.rule) ? P_TO_FAIL : P_TO_IDENTIFY))) return null;
  const quorum = Math.min(...awaitedAt.keys());
  const awaited = (awaitedAt.get(quorum) ?? []).toSorted((a, b) => a - b);
  return { kind: 'same-followers', awaited, quorum, example: lateExampleOf(known.filter((write) => write.quorum === quorum)), rule: null };
}

/** Returns the indexes of all followers, ordered by how often they still lacked a write after its response. */
function leastLateFollowers(writes: readonly AnsweredWrite[], followers: number): number[] {
  const timesLate = (index: number): number =>
    writes.filter(({ arrivals, answerMs }) => (arrivals[index]?.afterMs ?? 0) >= answerMs).length;
  return Array.from({ length: followers }, (_, index) => index).sort((a, b) => timesLate(a) - timesLate(b));
}

/** Returns a clearly late write that is no outlier: the upper quartile. */
function lateExampleOf<W extends TimedWrite>(writes: readonly WithQuorum<W>[]): W {
  return writes.toSorted((a, b) => timeAfterQuorumMs(b) - timeAfterQuorumMs(a))[Math.floor(writes.length / 4)] as W;
}

function tooClose(rule: Rule | null): TimingDiagnosis<never> {
  return { kind: 'unclear', why: 'the followers get a write too close together to see which of them success waits for', rule };
}

/** Returns a lower bound for the time from the arrival that completed the quorum to the response. */
function timeAfterQuorumMs(write: WithQuorum<TimedWrite>): number {
  return write.answerMs - kthBy(write, write.quorum);
}

/** Returns one row per quorum, in ascending order. */
export function quorumRows(writes: readonly TimedWrite[]): QuorumRow[] {
  const acknowledged = writes.filter(isAnswered);
  const quorums = [...new Set(acknowledged.map(({ quorum }) => quorum))].sort((a, b) => (a ?? 0) - (b ?? 0));
  return quorums.map((quorum) => {
    const rows = acknowledged.filter((write) => write.quorum === quorum);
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

/**
 * Returns true if responses that do not depend on the followers would have been too early much more often than these were.
 *
 * This is a permutation argument. If a response does not depend on the arrivals of its write, it could as well belong to any other
 * write. So pairing every response with every write's arrival gives the number of early responses to expect.
 * @param overheadMs is subtracted from the time of each response
 */
function provesWaiting(writes: readonly WithQuorum<TimedWrite>[], overheadMs: number): boolean {
  const responsesMs = writes.map(({ answerMs }) => answerMs - overheadMs);
  const arrivals = writes.map((write) => kthAfter(write, write.quorum));
  const countBelow = (arrivalMs: number) => responsesMs.filter((ms) => ms < arrivalMs).length;
  const expected = arrivals.reduce((sum, arrivalMs) => sum + countBelow(arrivalMs) / writes.length, 0);
  const early = arrivals.filter((arrivalMs, index) => arrivalMs > 0 && arrivalMs >= (responsesMs[index] as number)).length;
  return expected >= MIN_EXPECTED_EARLY && early <= MAX_EARLY_SHARE * expected;
}

function isCorrectRule(rule: Rule): boolean {
  return rule.kind === 'quorum' && rule.offset === 0;
}

function awaitedFollowers(rule: Rule, quorum: number, followers: number): number {
  return rule.kind === 'fixed' ? rule.rank : Math.min(followers, Math.max(rule.minFollowers, quorum + rule.offset));
}

/**
 * Returns how well each rule explains the writes. Of rules that agree on all of these quorums only the first is kept: the
 * correct one, then those that do not depend on the quorum.
 */
function fitRules(writes: readonly WithQuorum<TimedWrite>[], followers: number): Fit[] {
  const quorums = [...new Set(writes.map(({ quorum }) => quorum))];
  const fixed = Array.from({ length: followers + 1 }, (_, rank): Rule => ({ kind: 'fixed', rank }));
  const offsetRules = Array.from(
    { length: 2 * followers + 1 },
    (_, index): Rule => ({ kind: 'quorum', offset: index - followers, minFollowers: 0 }),
  );
  // Many programs count their acknowledgements only when a follower has answered, so they wait for at least one.
  const atLeastOne = { kind: 'quorum', offset: -1, minFollowers: 1 } as const;
  const rules = new Map<string, Rule>();
  for (const rule of [CORRECT_RULE, ...(quorums.length > 1 ? fixed : []), ...offsetRules, atLeastOne]) {
    const ranks = quorums.map((quorum) => awaitedFollowers(rule, quorum, followers)).join();
    if (!rules.has(ranks)) rules.set(ranks, rule);
  }
  return [...rules.values()].map((rule) => fitRule(rule, writes, followers));
}

/**
 * Fits the overhead of the server. The candidates are the overheads that explain a single write
 * exactly; the one with the smallest total miss is taken.
 */
function fitRule(rule: Rule, writes: readonly WithQuorum<TimedWrite>[], followers: number): Fit {
  const bounds = writes.map((write) => {
    const rank = awaitedFollowers(rule, write.quorum, followers);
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
function significantlyBest(fits: readonly Fit[], maxP: number): Fit | null {
  return fits.find((fit) => fits.every((other) => other === fit || signTestP(fit, other) < maxP)) ?? null;
}

/** Returns the probability that `better` wins so often if both rules explained the writes equally well. */
function signTestP(better: Fit, worse: Fit): number {
  const differences = better.missesMs.map((missMs, index) => (worse.missesMs[index] as number) - missMs);
  const withoutTies = differences.filter((ms) => Math.abs(ms) > TIE_MS);
  return upperTail(withoutTies.length, withoutTies.filter((ms) => ms > 0).length);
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
function detectSlowAcks<W extends TimedWrite>(acknowledged: readonly (W & AnsweredWrite)[], slowMs: number): TimingDiagnosis<W> | null {
  const followers = acknowledged[0]?.arrivals.length ?? 0;
  const quorumOf = (write: TimedWrite) => write.quorum ?? 0;
  const low = Math.min(...acknowledged.map(quorumOf));
  const high = Math.max(...acknowledged.map(quorumOf));
  const atHighestQuorum = acknowledged.filter((write) => quorumOf(write) === high && Number.isFinite(kthBy(write, followers)));
  if (atHighestQuorum.length < MIN_SLOW_WRITES) return null;
  const timesAfterQuorumMs = (writes: readonly AnsweredWrite[]) =>
    writes.map((write) => write.answerMs - kthBy(write, Math.max(1, quorumOf(write))));
  const medianResponseMs = medianOf(atHighestQuorum.map(({ answerMs }) => answerMs));
  // The time from the arrival at the last follower to the response.
  const medianLateMs = medianOf(atHighestQuorum.map((write) => write.answerMs - kthBy(write, followers)));
  if (medianLateMs < MIN_LATE_SHARE * medianResponseMs || medianLateMs < slowMs / 2) return null;
  const growthMs = medianLateMs - medianOf(timesAfterQuorumMs(acknowledged.filter((write) => quorumOf(write) === low)));
  const spreadMs = standardDeviation(timesAfterQuorumMs(atHighestQuorum));
  const growsWithQuorum = growthMs >= Math.max(slowMs / 2, MIN_GROWTH_SHARE * medianResponseMs);
  const variesMuch = medianLateMs >= MIN_LATE_MS && spreadMs >= MIN_SPREAD_SHARE * medianLateMs;
  const isSimulated = low < high ? growsWithQuorum : variesMuch;
  return isSimulated ? { kind: 'slow-acks', lateMs: medianLateMs, example: atHighestQuorum[0] as W, rule: null } : null;
}

function standardDeviation(values: readonly number[]): number {
  const centre = mean(values);
  return Math.sqrt(mean(values.map((value) => (value - centre) ** 2)));
}
