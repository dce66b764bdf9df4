/** Completes what a run of format 3 says about the choice of a quorum, and about the settings of an existing database. */

import { survivedFailures } from '../../../lib/majority.ts';
import { settingsOf } from '../../../traits/advice/advise.ts';
import { measuredLevelOf } from '../../../traits/advice/evaluate.ts';
import type { Setting, SettingLatency, Topology } from '../../../traits/advice/topology.ts';
import { descriptorOf, traitsOf } from '../../../traits/traits.ts';
import { placementOf } from '../../analysis/quorums/add-tradeoffs.ts';
import { withRecommendation } from '../../analysis/quorums/quorum-tradeoffs.ts';
import type { BenchResult, ObservedServer, QuorumTradeoffs } from '../../analysis/schemas/result-schema.ts';
import type { StoredSweep, StoredTradeoffs } from './format-3.ts';

const NOT_ESTIMATED = { ms: null, unknown_because: 'an earlier version of kvctl made this run, and estimated it from medians' };
const NOT_RECORDED: Topology = {
  source: 'observed',
  primary: { is_persistent: true },
  replicas: [],
  obstacle: 'an earlier version of kvctl made this run, and did not record which replicas can acknowledge a commit',
};

/** Adds the topology, and the estimates for a server that has one setting for all commits (`present`). */
export function migrateDatabase(stored: ObservedServer, sweep: StoredSweep | undefined): ObservedServer {
  if (sweep === undefined || descriptorOf(sweep.cluster.store) === null) return stored;
  const { topology, replicas } = stored;
  if (topology === undefined) return { ...stored, topology: NOT_RECORDED };
  if (topology.present === undefined || stored.estimates !== undefined) return stored;

  const latencyOf = (setting: Setting): SettingLatency => {
    // A row can stand in only for a setting that waits as the row did: for a flush, with all replicas counting towards the quorum.
    const waitsLikeRow = replicas.every(({ id }) => setting.replicas.includes(id)) && measuredLevelOf(setting) === 'on';
    const ms = sweep.results.find(({ quorum }) => quorum === setting.quorum)?.avg_latency_ms;
    return (setting.quorum === 0 || waitsLikeRow) && ms != null ? { ms } : NOT_ESTIMATED;
  };
  const quorums = sweep.results.map(({ quorum }) => quorum);
  const settings = settingsOf(traitsOf(sweep.cluster.store), topology, quorums);
  return { ...stored, estimates: settings.map((each) => ({ quorum: each.quorum, replicas: [...each.replicas], ...latencyOf(each) })) };
}

/** Adds the rules of the store, the latency and the protection of each quorum, the recommendation, and a database's advice. */
export function migrateTradeoffs(stored: StoredTradeoffs, sweep: BenchResult, database: ObservedServer | undefined): QuorumTradeoffs {
  const store = stored.store ?? sweep.cluster.store;
  // `successor` is `any` if the store can promote a follower without a majority.
  const { successor, withoutQuorum, hasKnownRules } = traitsOf(store);
  const electsByMajority = successor !== 'any';
  const quorums = stored.quorums.map((tradeoff) => {
    const row = sweep.results.find(({ quorum }) => quorum === tradeoff.quorum);
    const survives = tradeoff.survives ?? survivedFailures(tradeoff.quorum, stored.followers, electsByMajority);
    const { ms = row?.avg_latency_ms ?? null, is_doubted = row?.verdict !== 'ok', copies = tradeoff.quorum + 1 } = tradeoff;
    return { ...tradeoff, ms, is_doubted, copies, survives };
  });
  // `without_quorum` says what happens to a write that misses its quorum. It is absent if such a write simply fails.
  const rules = { elects_by_majority: electsByMajority, ...(withoutQuorum !== 'fails' && { without_quorum: withoutQuorum }) };
  const answer = { ...stored, store, ...rules, quorums, recommended: stored.recommended ?? null };
  const lacksAdvice = descriptorOf(store) !== null && stored.advice === undefined;
  // A stored `recommended` of null means that the run has found nothing to recommend.
  const isIncomplete = stored.recommended === undefined || lacksAdvice;
  return isIncomplete && hasKnownRules ? withRecommendation(answer, placementOf(sweep, database)) : answer;
}
