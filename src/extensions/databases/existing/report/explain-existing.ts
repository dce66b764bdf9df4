/** Words what the present setting of an existing database guarantees. */

import {
  awaitedClause,
  consequenceTexts,
  explainObstacle,
  FAILOVER,
  namesOf,
  withoutQuorumClause,
} from '../../../../bench/report/explain/advice.ts';
import { ms } from '../../../../bench/report/format.ts';
import type { MeasuredStore } from '../../../../store/api/store.ts';
import { isConnected } from '../../../../traits/advice/evaluate.ts';
import type { Advice, Evaluation, Topology, TopologyReplica } from '../../../../traits/advice/topology.ts';

/** Describes the present setting of an existing database, and what is unusual about its replicas. */
export function explainExisting({ present, topology, candidates }: Advice, store: MeasuredStore): readonly string[] {
  // A database like Redis has no present setting: the client chooses the quorum of each write. `candidates` are the possible settings.
  // `copies` includes the primary, so more than 1 means that a replica has the write.
  const canWaitPerWrite = present === null && candidates.some(({ copies }) => copies > 1);
  const sentences: string[] = [];
  if (present !== null) sentences.push(...presentTexts(store, present, topology));
  if (canWaitPerWrite) sentences.push(`If too many replicas are down, ${withoutQuorumClause(store, topology)}.`);
  sentences.push(...(explainObstacle(topology) ?? []), ...managerTexts(topology), ...conditionTexts(topology));
  // The sentence about a failover refers to writes that a replica has acknowledged, so it is left out if there can be none.
  const areCommitsReplicated = present !== null && present.copies > 1 && !present.commits_hang;
  if (canWaitPerWrite || areCommitsReplicated) sentences.push(FAILOVER);
  return sentences;
}

function presentTexts(store: MeasuredStore, present: Evaluation, topology: Topology): readonly string[] {
  const { setting, copies } = present;
  if (present.commits_hang)
    return [
      `Commits hang now, because a write waits until ${awaitedClause(store, present, topology)}.`,
      'Let these replicas catch up, or choose a setting that waits for fewer, which gives up copies.',
    ];
  const cost = present.ms === null ? '' : `takes ${ms(present.ms)}, and `;
  if (copies === 1)
    return [`Now a write ${cost}waits for no replica${setting.quorum === 0 ? '' : `, because synchronous_commit is ${setting.level}`}.`];
  return [`Now a write ${cost}waits until ${awaitedClause(store, present, topology)}.`, ...consequenceTexts(store, present, topology)];
}

function managerTexts({ manager }: Topology): readonly string[] {
  if (manager === undefined) return [];
  const { name, sign, owns_setting: ownsSetting } = manager;
  return [
    `${name} seems to manage this server, which has ${sign}.`,
    ...(ownsSetting ? [`Change the setting only as the manual of ${name} describes.`] : []),
  ];
}

const CONDITIONS: Readonly<Record<Exclude<TopologyReplica['condition'], 'streaming'> | 'silent', string>> = {
  silent: 'Connected, but not storing the writes of this run',
  delayed: 'Applying writes with a delay',
  'not applying': 'Not applying writes, or with a delay',
  filtered: 'Applying only some writes',
  'no standby': 'Not a standby, but a WAL archive or a logical subscriber',
  'not connected': 'Not streaming from the primary',
  cascading: 'Following another server',
};

function conditionTexts({ replicas }: Topology): readonly string[] {
  return Object.entries(CONDITIONS).flatMap(([condition, text]) => {
    const affected = replicas.filter((replica) => (replica.is_silent && isConnected(replica) ? 'silent' : replica.condition) === condition);
    return affected.length === 0 ? [] : [`${text}: ${namesOf(affected)}.`];
  });
}
