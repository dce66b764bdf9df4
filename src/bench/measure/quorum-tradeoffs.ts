/**
 * The answer to "how many followers should a write wait for?": for each quorum its latency, the cost over the quorum before, the
 * failures it tolerates, and the equivalent settings of databases. recommendation.ts chooses one for kvctl's own store,
 * and advice.ts for a database.
 *
 * Takes plain data, so that runs of kvctl's nodes, runs of real databases and forecasts get the same answer.
 *
 * Write i of one quorum is compared with write i of the next. If both met the same delays, these cancel out, so a difference can
 * be certain although neither mean is. Pairs with nothing in common only widen the interval.
 */

import { candidateAt } from '../../databases/advice/advise.ts';
import type { Advice } from '../../databases/advice/topology.ts';
import { DESCRIPTORS, descriptorOf, traitsOf } from '../../databases/traits.ts';
import { majorityOf, promotionOf, survivedFailures, toleratedOutages } from '../../lib/majority.ts';
import { leaderZoneOf } from '../../lib/zones.ts';
import type { MeasuredStore } from '../../store/api/store.ts';
import type { Interval } from '../stats/confidence-intervals.ts';
import { mean, serialInterval95 } from '../stats/statistics.ts';
import { adviceOf, type Placement, topologyOf } from './advice.ts';
import { expectedLoss } from './durability.ts';
import { recommend } from './recommendation.ts';
import type { QuorumTradeoffs } from './result-schema.ts';

export type QuorumCost = MeasuredCost | ForecastCost;

export interface MeasuredCost {
  readonly quorum: number;
  /** What write i took, in ms; null if it did not succeed. Writes i of two quorums are a pair. */
  readonly latencies: readonly (number | null)[];
  /** How long write i had to wait in any case, by the delays that were drawn for it; absent, or null, where that is not known. */
  readonly waits?: readonly (number | null)[];
  /** True if something else than the quorum slowed these writes, like other programs. */
  readonly isUnreliable?: boolean;
  /** The one slow follower that this quorum waits for, and the next lower one does not. */
  readonly waitsFor?: string | null;
}

export interface ForecastCost extends Pick<MeasuredCost, 'quorum' | 'waitsFor'> {
  readonly forecastMs: number;
}

export interface TradeoffsInput {
  /** Where the figures come from; a report says it. */
  readonly source: QuorumTradeoffs['source'];
  /** All followers, those that are away, too. */
  readonly followers: number;
  /** In any order. Of two with the same quorum the first counts. */
  readonly costs: readonly QuorumCost[];
  /** By default the followers have no zones, and their delays are not known. */
  readonly placement?: Placement;
  /** What keeps the data, which decides how a new leader is chosen; by default kvctl's own nodes. */
  readonly store?: MeasuredStore;
}

/**
 * Fewer and longer batches than for a mean (see serialInterval95), because a false "certain" does more harm than a wide interval.
 * With fewer pairs, the batches would be too short for writes that are slow in a row.
 */
const BATCHES = 5;
const MIN_PAIRS = 40;
/** No clock used here is more exact. */
const CLOCK_MS = 0.001;

/** Returns the answer with the quorums in ascending order; null for fewer than two, because then there is nothing to choose. */
export function computeTradeoffs({
  source,
  followers,
  costs,
  placement = placementOf(followers),
  store = 'sqlite',
}: TradeoffsInput): QuorumTradeoffs | null {
  const known = costs.filter(({ quorum }, i) => costs.findIndex((other) => other.quorum === quorum) === i);
  if (known.length < 2) return null;
  const { successor, withoutQuorum } = traitsOf(store);
  const isElected = successor !== 'any';
  const quorums = known
    .toSorted((a, b) => a.quorum - b.quorum)
    .map((cost, i, sorted) => ({
      quorum: cost.quorum,
      ms: latencyOf(cost),
      is_doubted: 'isUnreliable' in cost && cost.isUnreliable === true,
      copies: cost.quorum + 1,
      survives: survivedFailures(cost.quorum, followers, isElected),
      waits_for: cost.waitsFor ?? null,
      more: moreThan(sorted[i - 1], cost),
      may_be_away: toleratedOutages(cost.quorum, followers),
      lost_alone: followers === 0 ? 1 : expectedLoss(cost.quorum, followers),
      takeover_needs: cost.quorum === 0 ? null : promotionOf(cost.quorum, followers, isElected).lossless_promotion_needs,
      settings: databaseSettings(cost.quorum, followers),
    }));
  const difference = withoutQuorum === 'fails' ? {} : { without_quorum: withoutQuorum };
  const leaderZone = leaderZoneOf(placement.nodes, placement.leader);
  const zone = leaderZone === null ? {} : { leader_zone: leaderZone };
  return withRecommendation({ source, store, followers, ...zone, elects_by_majority: isElected, ...difference, quorums }, placement);
}

function placementOf(followers: number): Placement {
  return { nodes: Array.from({ length: followers + 1 }, (_, index) => ({ id: `n${index + 1}` })), leader: 'n1', delay: '' };
}

export function withRecommendation(answer: QuorumTradeoffs, placement: Placement): QuorumTradeoffs {
  const ofPostgres = adviceOf(DESCRIPTORS.postgres, answer, placement);
  const quorums = answer.quorums.map((row) => {
    const setting = candidateAt(ofPostgres, row.quorum)?.setting;
    const isOther = placement.database !== undefined && answer.store !== 'postgres';
    if (setting === undefined || isOther) return row;
    return { ...row, settings: { ...row.settings, postgresql: DESCRIPTORS.postgres.advice.settingOf(setting, ofPostgres.topology) } };
  });
  const record = descriptorOf(answer.store ?? 'sqlite');
  if (record === null) return { ...answer, quorums, recommended: recommend(answer)?.chosen.quorum ?? null };
  const advice = adviceOf(record, answer, placement);
  return { ...answer, quorums: evaluated(quorums, advice), recommended: advice.chosen?.setting.quorum ?? null, advice };
}

/** Gives each quorum the figures of its setting. A step from or to an estimate is a difference of estimates. */
function evaluated(quorums: QuorumTradeoffs['quorums'], advice: Advice): QuorumTradeoffs['quorums'] {
  return quorums.map((row, index) => {
    const own = candidateAt(advice, row.quorum);
    if (own === undefined) return row;
    const figures = { ms: own.ms, copies: own.copies, survives: own.safe_failover_after, may_be_away: own.may_be_down };
    const before = candidateAt(advice, quorums[index - 1]?.quorum ?? -1);
    if (!own.is_estimated && before?.is_estimated !== true) return { ...row, ...figures };
    if (before?.ms == null || own.ms === null) return { ...row, ...figures, waits_for: null, more: null };
    const more = moreThan({ quorum: before.setting.quorum, forecastMs: before.ms }, { quorum: row.quorum, forecastMs: own.ms });
    return { ...row, ...figures, waits_for: null, more };
  });
}

type More = QuorumTradeoffs['quorums'][number]['more'];

function moreThan(before: QuorumCost | undefined, cost: QuorumCost): More {
  if (before === undefined) return null;
  if (!('forecastMs' in before) && !('forecastMs' in cost)) return measuredMore(before, cost);
  const [from, to] = [latencyOf(before), latencyOf(cost)];
  if (from === null || to === null) return null;
  // The model of delays that are nearly alike is a sum, whose last digits say nothing.
  const ms = Math.abs(to - from) < CLOCK_MS ? 0 : to - from;
  const verdict = (['less', 'same', 'more'] as const)[Math.sign(ms) + 1] ?? 'same';
  return { than: before.quorum, ms, ci95_ms: null, basis: 'forecast', verdict };
}

function latencyOf(cost: QuorumCost): number | null {
  if ('forecastMs' in cost) return cost.forecastMs;
  const latencies = cost.latencies.filter((latency) => latency !== null);
  return latencies.length === 0 ? null : mean(latencies);
}

function measuredMore(before: MeasuredCost, cost: MeasuredCost): More {
  const measured = differenceOf(before.latencies, cost.latencies);
  if (measured === null) return null;
  const waited = differenceOf(before.waits ?? [], cost.waits ?? []);
  const common = { than: before.quorum, ms: measured.ms };
  if (waited === null || waited.pairs < measured.pairs) {
    const isUnreliable = before.isUnreliable === true || cost.isUnreliable === true;
    return { ...common, ci95_ms: measured.ci95, basis: 'loads', verdict: isUnreliable ? 'undecided' : verdictOf(measured.ci95) };
  }
  const ci95 = measured.ci95 === null || waited.ci95 === null ? null : hullOf(waited.ci95, measured.ci95);
  return { ...common, ci95_ms: ci95, basis: 'writes', verdict: verdictOf(ci95) };
}

/**
 * Returns an interval that covers both the difference that the delays cause and the measured one. The measured interval alone
 * does not include what changes between two loads, like other work on the machine.
 */
function hullOf(waited: Interval, measured: Interval): Interval {
  return [Math.min(waited[0], measured[0]), Math.max(waited[1], measured[1])];
}

interface Difference {
  readonly pairs: number;
  readonly ms: number;
  readonly ci95: Interval | null;
}

/** Compares write i of `a` with write i of `b`, for every i that both have; null if there is none. */
function differenceOf(a: readonly (number | null)[], b: readonly (number | null)[]): Difference | null {
  const differences = b.flatMap((value, i) => {
    const other = a[i] ?? null;
    return value === null || other === null ? [] : [value - other];
  });
  if (differences.length === 0) return null;
  const ci95 = differences.length < MIN_PAIRS ? null : serialInterval95(differences, BATCHES);
  return { pairs: differences.length, ms: mean(differences), ci95 };
}

function verdictOf(ci95: Interval | null): NonNullable<More>['verdict'] {
  if (ci95 === null) return 'undecided';
  const [low, high] = ci95;
  if (low > 0) return 'more';
  if (high < 0) return 'less';
  return low === 0 && high === 0 ? 'same' : 'undecided';
}

/** The most members of a MongoDB replica set that vote. Its majority counts only these. Source: the manual of MongoDB 8. */
const MONGO_VOTERS = 7;

/** Returns the lines with which real databases wait for any `quorum` followers. */
export function databaseSettings(quorum: number, followers: number): QuorumTradeoffs['quorums'][number]['settings'] {
  const topology = topologyOf(placementOf(followers));
  const setting = { quorum, replicas: topology.replicas.map(({ id }) => id) };
  const isMajority = quorum + 1 === majorityOf(Math.min(MONGO_VOTERS, followers + 1));
  return {
    postgresql: DESCRIPTORS.postgres.advice.settingOf(setting, topology),
    redis: quorum === 0 ? null : DESCRIPTORS.redis.advice.settingOf(setting, topology),
    mongodb: `w: ${isMajority ? '"majority"' : quorum + 1}, j: true`,
  };
}
