/** The topology of an existing PostgreSQL, as far as its primary reports it. A cascading standby looks like one that is down. */
import type { Topology, TopologyReplica } from '../../../traits/advice/topology.ts';
import { managedObstacle } from '../existing/existing.ts';
import { type ManagerColumns, managerOf } from './manager.ts';
import { parseStandbyNames } from './outage.ts';

/** The role that a managed service creates, by its documentation. */
export const MANAGED_ROLES: readonly string[] = [
  'rds_superuser',
  'cloudsqlsuperuser',
  'alloydbsuperuser',
  'azure_pg_admin',
  'neon_superuser',
];

export interface Configuration extends ManagerColumns {
  /** `cluster_name`, under which the server connects when it is a standby. */
  readonly ownName: string;
  /** `synchronous_standby_names` and `synchronous_commit`, as this connection has them. */
  readonly names: string;
  readonly level: string;
  /** Where the level is set, as in `pg_settings.source`. */
  readonly levelSource: string;
  readonly maySeeStandbys: boolean;
  /** Those of `MANAGED_ROLES` that exist. */
  readonly managedRoles: readonly string[];
}

/** Returns true if the user, the database or the connection has its own level, which hides that of the server. */
export function hidesLevel({ levelSource }: Configuration): boolean {
  return ['database', 'user', 'database user', 'client', 'session', 'global'].includes(levelSource);
}

export interface Receiver extends Pick<TopologyReplica, 'name' | 'condition' | 'is_silent'> {
  /** True if an ordered list waits for it now. */
  readonly isAwaited: boolean;
}

/** @param connected what the server sends WAL to, beginning with the measured standbys in the order of their ids */
export function postgresTopology(configuration: Configuration, connected: readonly Receiver[]): Topology {
  const { names: setting, level, maySeeStandbys, ownName } = configuration;
  const awaited = parseStandbyNames(setting);
  const matches = (name: string, pattern: string): boolean => pattern === '*' || pattern.toLowerCase() === name.toLowerCase();
  const unmatched = [...new Set(awaited?.listed)].filter((name) => name !== '*' && !connected.some((each) => matches(each.name, name)));
  const listedName = unmatched.find((name) => matches(ownName, name));
  const absent = unmatched.filter((name) => !matches(ownName, name));
  const all = [
    ...connected.map(({ isAwaited: _, ...receiver }) => receiver),
    ...(maySeeStandbys ? absent : []).map((name) => ({ name, condition: 'not connected' as const })),
  ];
  const replicas = all.map((replica, index): TopologyReplica => ({ id: `n${index + 2}`, ...replica }));
  // The server chooses among those that match the same entry.
  const ranked = [...replicas.filter((_, index) => connected[index]?.isAwaited), ...replicas];
  const manager = managerOf(configuration);
  const members = (awaited?.listed ?? []).flatMap((pattern) => ranked.filter(({ name }) => matches(name, pattern)));
  const obstacle = obstacleOf(configuration);
  return {
    source: 'observed',
    primary: { is_persistent: true, ...(listedName === undefined ? {} : { listed_name: listedName }) },
    ...(manager === undefined ? {} : { manager }),
    replicas,
    present: {
      quorum: awaited?.count ?? 0,
      replicas: [...new Set(members.map(({ id }) => id))],
      is_ordered: awaited?.isOrdered === true,
      ...(awaited?.names === null ? { has_wildcard: true } : {}),
      level,
    },
    ...(obstacle === null ? {} : { obstacle }),
  };
}

function obstacleOf(configuration: Configuration): string | null {
  const { maySeeStandbys, managedRoles, level, levelSource } = configuration;
  if (managedRoles[0] !== undefined) return managedObstacle(`the role ${managedRoles[0]}`);
  if (!maySeeStandbys) return 'this user may not see the standbys';
  if (!hidesLevel(configuration)) return null;
  return `this connection has its own synchronous_commit (${level}, source: ${levelSource}), which hides that of the server`;
}
