/**
 * A setting in the words of MariaDB and MySQL. The primary has the quorum, and each replica decides whether it acknowledges.
 *
 * MySQL has two generations of its plugins, with other names of the variables. A server that is told to load both loads neither, so
 * each server gets the names that it has.
 */
import type { ConfigLine, Setting, Topology, TopologyReplica } from '../advice/topology.ts';

/** What a server gets that does not report its variable. */
interface Defaults {
  readonly variable: string;
  /** Null if it is built in. */
  readonly plugin: string | null;
}

export function mariadbSetting({ quorum }: Setting): string {
  return `rpl_semi_sync_master_enabled = ${quorum === 0 ? 'OFF' : 'ON'}`;
}

export function mariadbLines(setting: Setting, topology: Topology): readonly ConfigLine[] {
  return [
    ...replicaLines(setting, topology, { variable: 'rpl_semi_sync_slave_enabled', plugin: null }),
    { place: placeOf('the primary'), text: mariadbSetting(setting) },
  ];
}

export function mysqlSetting({ quorum }: Setting, { primary }: Topology): string {
  if (quorum === 0) return 'asynchronous replication';
  const isOlder = primary.semi_sync_variable?.includes('master') === true;
  return `rpl_semi_sync_${isOlder ? 'master_wait_for_slave' : 'source_wait_for_replica'}_count = ${quorum}`;
}

export function mysqlLines(setting: Setting, topology: Topology): readonly ConfigLine[] {
  const enabling = enablingLines(topology.primary, { variable: 'rpl_semi_sync_source_enabled', plugin: 'semisync_source.so' });
  return [
    ...replicaLines(setting, topology, { variable: 'rpl_semi_sync_replica_enabled', plugin: 'semisync_replica.so' }),
    ...[...enabling, mysqlSetting(setting, topology)].map((text) => ({ place: placeOf('the primary'), text })),
  ];
}

/** The replicas come first, because the commits of a primary that waits before they acknowledge would hang. */
function replicaLines({ replicas: ids }: Setting, { replicas }: Topology, defaults: Defaults): readonly ConfigLine[] {
  const textsOf = (replica: TopologyReplica): readonly string[] => {
    if (ids.includes(replica.id)) return enablingLines(replica, defaults);
    const variable = defaults.plugin === null ? defaults.variable : replica.semi_sync_variable;
    return variable === undefined || replica.condition === 'cascading' ? [] : [`${variable} = OFF`];
  };
  const alike = Map.groupBy(replicas, (replica) => textsOf(replica).join('\n'));
  return [...alike.values()].flatMap((group) => {
    const place = placeOf(group.map(({ name }) => name).join(', '));
    return group.slice(0, 1).flatMap((replica) => textsOf(replica).map((text) => ({ place, text })));
  });
}

function enablingLines(
  { semi_sync_variable: own }: Pick<TopologyReplica, 'semi_sync_variable'>,
  { variable, plugin }: Defaults,
): readonly string[] {
  return [...(own === undefined && plugin !== null ? [`plugin-load-add = ${plugin}`] : []), `${own ?? variable} = ON`];
}

function placeOf(servers: string): string {
  return `[mysqld] in my.cnf of ${servers}, then restart`;
}
