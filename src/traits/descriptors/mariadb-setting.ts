/**
 * A setting in the words of MariaDB and MySQL. The primary has the quorum, and each replica decides whether it acknowledges.
 *
 * MySQL has two generations of its plugins, with other names of the variables. A server that is told to load both loads neither, so
 * each server gets the names that it has.
 */
import type { ConfigLine, Setting, Topology, TopologyReplica } from '../advice/topology.ts';

export function mariadbSetting({ quorum }: Setting): string {
  return `rpl_semi_sync_master_enabled = ${quorum === 0 ? 'OFF' : 'ON'}`;
}

export function mariadbLines(setting: Setting, topology: Topology): readonly ConfigLine[] {
  if (topology.source === 'observed') return statements(setting, topology, ['master', 'slave'], []);
  const place = (servers: string): string => `[mysqld] in my.cnf of ${servers}, then restart`;
  const groups = Map.groupBy(topology.replicas, ({ id }) => (setting.replicas.includes(id) ? 'ON' : 'OFF'));
  return [
    ...[...groups].map(([value, group]) => ({ place: place(namesOf(group)), text: `rpl_semi_sync_slave_enabled = ${value}` })),
    { place: place('the primary'), text: mariadbSetting(setting) },
  ];
}

export function mysqlSetting({ quorum }: Setting, { primary }: Topology): string {
  if (quorum === 0) return 'asynchronous replication';
  const isOlder = primary.semi_sync_variable?.includes('master') === true;
  return `rpl_semi_sync_${isOlder ? 'master_wait_for_slave' : 'source_wait_for_replica'}_count = ${quorum}`;
}

export function mysqlLines(setting: Setting, topology: Topology): readonly ConfigLine[] {
  const keepsCount = setting.quorum === 0 || setting.quorum === topology.present?.quorum;
  return statements(setting, topology, ['source', 'replica'], keepsCount ? [] : [`SET GLOBAL ${mysqlSetting(setting, topology)};`]);
}

/** The word in the variable of a server that does not report one. The first two are built into MariaDB. */
type Role = 'master' | 'slave' | 'source' | 'replica';

/** Returns what differs from the present setting. Replicas join first and leave last, so that commits never wait for too few. */
function statements(
  { quorum, replicas: ids }: Setting,
  { primary, replicas, present = { quorum: 0, replicas: [] } }: Topology,
  [primaryRole, replicaRole]: readonly [Role, Role],
  counting: readonly string[],
): readonly ConfigLine[] {
  const ofReplicas = (isOn: boolean): readonly ConfigLine[] => {
    const changed = replicas.filter(({ id }) => quorum > 0 && ids.includes(id) === isOn && present.replicas.includes(id) !== isOn);
    return [...Map.groupBy(changed, (replica) => replica.semi_sync_variable)].flatMap(([variable, group]) => {
      // The variable takes effect when the replica connects.
      const texts = [
        ...installing(variable, replicaRole),
        switching(variable, replicaRole, isOn),
        'STOP REPLICA IO_THREAD;',
        'START REPLICA IO_THREAD;',
      ];
      return texts.map((text) => ({ place: `SQL on ${namesOf(group)}`, text }));
    });
  };
  const ofPrimary = (texts: readonly string[]): readonly ConfigLine[] => texts.map((text) => ({ place: 'SQL on the primary', text }));
  const { semi_sync_variable: variable } = primary;
  const switched = quorum > 0 === present.quorum > 0 ? [] : [switching(variable, primaryRole, quorum > 0)];
  // A replica that connects to a primary without the plugin stays asynchronous.
  return [
    ...ofPrimary(installing(variable, primaryRole)),
    ...ofReplicas(true),
    ...ofPrimary([...counting, ...switched]),
    ...ofReplicas(false),
  ];
}

function installing(variable: string | undefined, role: Role): readonly string[] {
  const lacksPlugin = variable === undefined && (role === 'source' || role === 'replica');
  return lacksPlugin ? [`INSTALL PLUGIN rpl_semi_sync_${role} SONAME 'semisync_${role}.so';`] : [];
}

function switching(variable: string | undefined, role: Role, isOn: boolean): string {
  return `SET GLOBAL ${variable ?? `rpl_semi_sync_${role}_enabled`} = ${isOn ? 'ON' : 'OFF'};`;
}

function namesOf(replicas: readonly TopologyReplica[]): string {
  return replicas.map(({ name }) => name).join(', ');
}
