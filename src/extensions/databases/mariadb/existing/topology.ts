/** The topology of an existing MariaDB or MySQL, from what the primary and each replica report. */
import { count } from '../../../../lib/text.ts';
import type { Topology, TopologyReplica } from '../../../../traits/advice/topology.ts';
import { managedObstacle } from '../../existing/existing.ts';
import type { FoundReplicas } from './find-replicas.ts';
import type { LogFindings } from './log.ts';
import type { SemiSync } from './semi-sync.ts';

/** Variables that only managed services have, by their documentation. */
const MANAGED = ['aurora_version', 'cloudsql_iam_authentication', 'aad_auth_only'];
export const SERVICE_VARIABLES: readonly string[] = ['basedir', ...MANAGED];

/** @param variables of the primary */
export function mariadbTopology(
  found: FoundReplicas,
  semiSync: SemiSync,
  variables: ReadonlyMap<string, string>,
  log: LogFindings,
): Topology {
  const all = [...found.replicas, ...found.disconnected].map((facts, index) => ({ ...facts, id: `n${index + 2}` }));
  const obstacle = obstacleOf(found, semiSync, variables, log);
  const members = all.filter(({ isSemiSync, condition }) => isSemiSync && condition !== 'cascading');
  return {
    source: 'observed',
    primary: {
      is_persistent: true,
      ...(semiSync.prefix === '' ? {} : { semi_sync_variable: `${semiSync.prefix}enabled` }),
      ...(Number.isNaN(semiSync.timeoutMs) ? {} : { timeout_ms: semiSync.timeoutMs }),
    },
    replicas: all.map(
      ({ id, name, condition, semi_sync_variable: variable }): TopologyReplica => ({
        id,
        name,
        condition,
        ...(variable === undefined ? {} : { semi_sync_variable: variable }),
      }),
    ),
    present: { quorum: semiSync.quorum, replicas: members.map(({ id }) => id) },
    ...(obstacle === null ? {} : { obstacle }),
  };
}

function obstacleOf(
  { replicas, remarks }: FoundReplicas,
  { quorum, counters }: SemiSync,
  variables: ReadonlyMap<string, string>,
  log: LogFindings,
): string | null {
  const managed = MANAGED.find((name) => variables.has(name));
  if (managed !== undefined) return managedObstacle(`the variable ${managed}`);
  if (variables.get('basedir')?.startsWith('/rdsdbbin/')) return managedObstacle('the directory /rdsdbbin');
  if (log.obstacle !== undefined) return log.obstacle;
  if (remarks.length > 0) return 'not all replicas could be examined, as the remarks explain';
  const reached = replicas.filter(({ isSemiSync }) => isSemiSync).length;
  if (counters.replicas > reached)
    return `the primary counts ${count(counters.replicas, 'semi-synchronous replica')}, and kvctl reached ${reached}`;
  return quorum > 0 && !counters.isWaiting ? 'the server does not follow its present setting now' : null;
}
