/**
 * Computes the table from which a user chooses a write quorum. For each quorum it has the latency, the increase over the next lower
 * quorum, the tolerated failures, and the equivalent settings of databases. recommendation.ts then chooses a quorum for kvctl's store, and
 * advice.ts for a database. The input is plain data: measurements of kvctl's nodes or of a database, or forecasts.
 *
 * The increase is the difference of two means. Its interval is that of a paired difference: write i of one quorum is compared with write i of the next. Both normally drew the same simulated
 * delays, so most noise cancels out, and the difference can be significant even if the intervals of the two means overlap. If the delays
 * were independent, the interval of the difference is wider, but still valid.
 */

import { majorityOf, promotionOf, survivedFailures, toleratedOutages } from '../../../lib/majority.ts';
import { leaderZoneOf } from '../../../lib/zones.ts';
import type { MeasuredStore } from '../../../store/api/store.ts';
import { candidateAt } from '../../../traits/advice/advise.ts';
import type { Advice } from '../../../traits/advice/topology.ts';
import { DESCRIPTORS, descriptorOf, traitsOf } from '../../../traits/traits.ts';
import type { Interval } from '../../stats/confidence-intervals.ts';
import { mean, serialInterval95 } from '../../stats/statistics.ts';
import { expectedLoss } from '../durability.ts';
import type { QuorumTradeoffs } from '../schemas/result-schema.ts';
import { adviceOf, type Placement, topologyOf } from './advice.ts';
import { recommend } from './recommendation.ts';

export type QuorumCost = MeasuredCost | ForecastCost;

export interface MeasuredCost {
  readonly quorum: number;
  /** What write i took, in ms; null if it did not succeed. Writes i of two quorums are a pair. */
  readonly latencies: readonly (number | null)[];
  /** The part of the latency of write i that the simulated delays caused, in ms; absent or null if it is unknown. */
  readonly waits?: readonly (number | null)[];
  /** True if something else than the quorum slowed these writes, like other programs. */
  readonly isUnreliable?: boolean;
  /** True if the load had actions or a new leader. Its mean then mixes several phases, and is compared with no other. */
  readonly isDisturbed?: boolean;
  /** The one slow follower that this quorum waits for, and the next lower one does not. */
  readonly waitsFor?: string | null;
}

export interface ForecastCost extends Pick<MeasuredCost, 'quorum' | 'waitsFor'> {
  /** Null if too few followers are available for the quorum. */
  readonly forecastMs: number | null;
}

export interface TradeoffsInput {
  /** Where the latencies come from; a report says it. */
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
 * The confidence interval uses batch means, because consecutive writes are correlated (see serialInterval95). It has fewer and longer
 * batches than that of a mean, because a false significance is worse than a wide interval.
 */
const BATCHES = 5;
/** With fewer pairs, a batch would be shorter than a series of slow writes, so no interval is computed. */
const MIN_PAIRS = 40;
/** Smaller differences are rounding errors. */
const CLOCK_RESOLUTION_MS = 0.001;

/** Returns the tradeoffs with the quorums in ascending order; null for fewer than two, because then there is nothing to choose. */
export function computeTradeoffs({
  source,
  followers,
  costs,
  placement = defaultPlacement(followers),
  store = 'sqlite',
}: TradeoffsInput): QuorumTradeoffs | null {
  const distinct = costs.filter(({ quorum }, i) => costs.findIndex((other) => other.quorum === quorum) === i);
  if (distinct.length < 2) return null;
  // `successor` is the follower that can lead next: 'elected', 'by majority' or 'any'. `withoutQuorum` is what happens to a write that
  // gets too few acks, for example 'fails' or 'waits'.
  const { successor, withoutQuorum } = traitsOf(store);
  // True if a majority must elect the next leader, so that not every follower can take over.
  const isElected = successor !== 'any';
  const quorums = distinct
    .toSorted((a, b) => a.quorum - b.quorum)
    .map((cost, i, sorted) => ({
      quorum: cost.quorum,
      ms: meanLatencyMs(cost),
      // The latency is unreliable.
      is_doubted: 'isUnreliable' in cost && cost.isUnreliable === true,
      copies: cost.quorum + 1,
      // The number of nodes that can fail without the loss of an acknowledged write.
      survives: survivedFailures(cost.quorum, followers, isElected),
      waits_for: cost.waitsFor ?? null,
      // The increase in latency over the previous quorum. It may be negative; its `verdict` is then 'less'.
      more: latencyIncrease(sorted[i - 1], cost),
      // The number of followers that can be down while writes still succeed.
      may_be_away: toleratedOutages(cost.quorum, followers),
      // The fraction of the latest acknowledged writes that an unsafe promotion of a random follower loses.
      lost_alone: followers === 0 ? 1 : expectedLoss(cost.quorum, followers),
      // The number of followers that must respond for a failover without loss.
      takeover_needs: cost.quorum === 0 ? null : promotionOf(cost.quorum, followers, isElected).lossless_promotion_needs,
      // `withRecommendation` replaces the setting of PostgreSQL by one that fits the placement.
      settings: databaseSettings(cost.quorum, followers),
    }));
  const withoutQuorumField = withoutQuorum === 'fails' ? {} : { without_quorum: withoutQuorum };
  const leaderZone = leaderZoneOf(placement.nodes, placement.leader);
  const zoneField = leaderZone === null ? {} : { leader_zone: leaderZone };
  return withRecommendation(
    { source, store, followers, ...zoneField, elects_by_majority: isElected, ...withoutQuorumField, quorums },
    placement,
  );
}

function defaultPlacement(followers: number): Placement {
  return { nodes: Array.from({ length: followers + 1 }, (_, index) => ({ id: `n${index + 1}` })), leader: 'n1', delay: '' };
}

/** Adds the recommended quorum, and PostgreSQL settings that fit the placement. For a database, also adds the advice on its settings. */
export function withRecommendation(tradeoffs: Omit<QuorumTradeoffs, 'recommended'>, placement: Placement): QuorumTradeoffs {
  const postgresAdvice = adviceOf(DESCRIPTORS.postgres, tradeoffs, placement);
  const quorums = tradeoffs.quorums.map((row) => {
    const setting = candidateAt(postgresAdvice, row.quorum)?.setting;
    // The replica names of an existing database of another kind mean nothing in a PostgreSQL setting.
    const isOtherDatabase = placement.existing !== undefined && tradeoffs.store !== 'postgres';
    if (setting === undefined || isOtherDatabase) return row;
    return { ...row, settings: { ...row.settings, postgresql: DESCRIPTORS.postgres.advice.settingOf(setting, postgresAdvice.topology) } };
  });
  const descriptor = descriptorOf(tradeoffs.store);
  // kvctl's stores have no database descriptor.
  if (descriptor === null)
    return { ...tradeoffs, quorums, recommended: recommend({ ...tradeoffs, recommended: null })?.chosen.quorum ?? null };
  const advice = adviceOf(descriptor, tradeoffs, placement);
  return { ...tradeoffs, quorums: applyAdvice(quorums, advice), recommended: advice.chosen?.setting.quorum ?? null, advice };
}

/** Replaces the values of each quorum by those that the advice has for the corresponding database setting. */
function applyAdvice(quorums: QuorumTradeoffs['quorums'], advice: Advice): QuorumTradeoffs['quorums'] {
  return quorums.map((row, index) => {
    const candidate = candidateAt(advice, row.quorum);
    if (candidate === undefined) return row;
    const advised = {
      ms: candidate.ms,
      copies: candidate.copies,
      survives: candidate.safe_failover_after,
      may_be_away: candidate.may_be_down,
    };
    // The first row has no previous one, and no candidate has quorum -1.
    const previous = candidateAt(advice, quorums[index - 1]?.quorum ?? -1);
    // The measured increase is kept in two cases. On an existing database (`bench --database`), the rows of all quorums come from the same
    // writes, so their increases stay valid. On a cluster of kvctl, it is kept if neither latency is an estimate.
    const isExistingDatabase = advice.topology.source === 'observed';
    const areBothMeasured = !candidate.is_estimated && previous?.is_estimated !== true;
    if (isExistingDatabase || areBothMeasured) return { ...row, ...advised };
    // One of the two latencies is an estimate, so the measured increase no longer applies, and is computed again from these latencies.
    if (previous?.ms == null || candidate.ms === null) return { ...row, ...advised, waits_for: null, more: null };
    const more = latencyIncrease(
      { quorum: previous.setting.quorum, forecastMs: previous.ms },
      { quorum: row.quorum, forecastMs: candidate.ms },
    );
    return { ...row, ...advised, waits_for: null, more };
  });
}

type LatencyIncrease = QuorumTradeoffs['quorums'][number]['more'];

function latencyIncrease(previous: QuorumCost | undefined, cost: QuorumCost): LatencyIncrease {
  if (previous === undefined) return null;
  if (!('forecastMs' in previous) && !('forecastMs' in cost)) return measuredIncrease(previous, cost);
  const fromMs = meanLatencyMs(previous);
  const toMs = meanLatencyMs(cost);
  if (fromMs === null || toMs === null) return null;
  // Forecasts are computed numerically, so equal latencies can differ in their last digits.
  const ms = Math.abs(toMs - fromMs) < CLOCK_RESOLUTION_MS ? 0 : toMs - fromMs;
  let verdict: NonNullable<LatencyIncrease>['verdict'] = 'same';
  if (ms > 0) verdict = 'more';
  if (ms < 0) verdict = 'less';
  return { than: previous.quorum, ms, ci95_ms: null, basis: 'forecast', verdict };
}

function meanLatencyMs(cost: QuorumCost): number | null {
  if ('forecastMs' in cost) return cost.forecastMs;
  const latencies = cost.latencies.filter((latency) => latency !== null);
  return latencies.length === 0 ? null : mean(latencies);
}

/**
 * The `basis` of the result says what its interval rests on:
 * - `writes`: the simulated delay of every paired write is known, so the interval also covers the difference that the delays explain.
 * - `loads`: only latencies are known. A disturbance of one load looks like an effect of the quorum, so unreliable loads get no verdict.
 */
function measuredIncrease(previous: MeasuredCost, cost: MeasuredCost): LatencyIncrease {
  const [fromMs, toMs] = [meanLatencyMs(previous), meanLatencyMs(cost)];
  if (fromMs === null || toMs === null || previous.isDisturbed || cost.isDisturbed) return null;
  const ms = toMs - fromMs;
  const paired = pairedDifference(previous.latencies, cost.latencies) ?? { pairs: 0, ms, ci95: null };
  // Writes without a partner can move the difference of the means away from that of the pairs, so the interval is widened by as much.
  const [low, high] = [Math.min(0, ms - paired.ms), Math.max(0, ms - paired.ms)];
  const measured: PairedDifference = { ...paired, ci95: paired.ci95 && [paired.ci95[0] + low, paired.ci95[1] + high] };
  const fromDelays = pairedDifference(previous.waits ?? [], cost.waits ?? []);
  const common = { than: previous.quorum, ms };
  const lacksSomeDelays = fromDelays === null || fromDelays.pairs < measured.pairs;
  if (lacksSomeDelays) {
    const isUnreliable = previous.isUnreliable === true || cost.isUnreliable === true;
    return { ...common, ci95_ms: measured.ci95, basis: 'loads', verdict: isUnreliable ? 'undecided' : verdictOf(measured.ci95) };
  }
  const ci95 = measured.ci95 === null || fromDelays.ci95 === null ? null : coveringInterval(fromDelays.ci95, measured.ci95);
  return { ...common, ci95_ms: ci95, basis: 'writes', verdict: verdictOf(ci95) };
}

/**
 * Returns an interval that covers both the difference that the delays cause and the measured one. The measured interval alone
 * does not include what changes between two loads, like other work on the machine.
 */
function coveringInterval(fromDelays: Interval, measured: Interval): Interval {
  return [Math.min(fromDelays[0], measured[0]), Math.max(fromDelays[1], measured[1])];
}

interface PairedDifference {
  readonly pairs: number;
  readonly ms: number;
  readonly ci95: Interval | null;
}

/** Compares write i of `a` with write i of `b`, for every i that both have; null if there is none. */
function pairedDifference(a: readonly (number | null)[], b: readonly (number | null)[]): PairedDifference | null {
  const differences = b.flatMap((value, i) => {
    const other = a[i] ?? null;
    return value === null || other === null ? [] : [value - other];
  });
  if (differences.length === 0) return null;
  const ci95 = differences.length < MIN_PAIRS ? null : serialInterval95(differences, BATCHES);
  return { pairs: differences.length, ms: mean(differences), ci95 };
}

function verdictOf(ci95: Interval | null): NonNullable<LatencyIncrease>['verdict'] {
  if (ci95 === null) return 'undecided';
  const [low, high] = ci95;
  if (low > 0) return 'more';
  if (high < 0) return 'less';
  return low === 0 && high === 0 ? 'same' : 'undecided';
}

/** The most members of a MongoDB replica set that vote. Its majority counts only these. Source: the manual of MongoDB 8. */
const MONGO_VOTERS = 7;

/** Returns the configuration lines with which real databases wait for any `quorum` followers. */
export function databaseSettings(quorum: number, followers: number): QuorumTradeoffs['quorums'][number]['settings'] {
  const topology = topologyOf(defaultPlacement(followers));
  const setting = { quorum, replicas: topology.replicas.map(({ id }) => id) };
  const isMajority = quorum + 1 === majorityOf(Math.min(MONGO_VOTERS, followers + 1));
  return {
    postgresql: DESCRIPTORS.postgres.advice.settingOf(setting, topology),
    redis: quorum === 0 ? null : DESCRIPTORS.redis.advice.settingOf(setting, topology),
    mongodb: `w: ${isMajority ? '"majority"' : quorum + 1}, j: true`,
  };
}
