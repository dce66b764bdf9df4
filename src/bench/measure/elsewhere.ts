/**
 * Which quorum to choose for the same replicas in other databases. Their rules for writes without a quorum and for failovers
 * differ, so the same latencies can lead to other advice.
 */
import { SYSTEMS, type System } from '../../databases/systems.ts';
import { survivedFailures } from '../../lib/majority.ts';
import { recommend } from './recommendation.ts';
import type { Answer } from './result.ts';

export interface Elsewhere {
  readonly system: System;
  readonly quorum: number;
  readonly setting: string;
  /** Mean latency of a write; null if this quorum was not measured. */
  readonly ms: number | null;
  /** How many nodes have a write when it is acknowledged, at least. */
  readonly copies: number;
  /** How many nodes can fail, including the leader, so that a failover is possible and loses no acknowledged write. */
  readonly survives: number;
  /** How many followers can be down before a write has too few. */
  readonly mayBeAway: number;
}

/** Returns one row per database; none if no write succeeded. */
export function elsewhere(answer: Answer): readonly Elsewhere[] {
  const { followers, quorums, leader_zone: zone, ...others } = answer;
  return SYSTEMS.flatMap((system) => {
    const elects = system.successor !== 'any';
    const zoned = zone === undefined || system.namesReplicas ? {} : { leader_zone: zone };
    const possible = quorums.filter((each) => each.quorum <= (system.mostQuorum ?? followers));
    const own = { ...others, followers, quorums: possible, ...zoned, elects_by_majority: elects };
    const quorum = system.onlyQuorum?.(followers) ?? recommend(own)?.chosen.quorum;
    if (quorum === undefined) return [];
    return {
      system,
      quorum,
      setting: system.settingOf(quorum, followers, []),
      ms: quorums.find((each) => each.quorum === (system.waitsForAll ? followers : quorum))?.ms ?? null,
      copies: quorum + 1,
      survives: survivedFailures(quorum, followers, elects),
      mayBeAway: followers - quorum,
    };
  });
}
