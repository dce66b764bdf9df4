/** A setting in the words of PostgreSQL. Source: the manual of PostgreSQL 18, "synchronous_standby_names". */
import { hasSameList } from '../advice/compare.ts';
import type { ConfigLine, Setting, Topology } from '../advice/topology.ts';

/** Returns the line of postgresql.conf, where a backslash begins an escape. */
export function postgresSetting(setting: Setting, topology: Topology): string {
  return `synchronous_standby_names = ${quoted(standbyNames(setting, topology).replaceAll('\\', '\\\\'))}`;
}

/** An existing server gets statements, because an earlier ALTER SYSTEM would override a line in postgresql.conf. */
export function postgresLines(setting: Setting, topology: Topology): readonly ConfigLine[] {
  if (topology.source === 'given') {
    const names = standbyNames(setting, topology).includes('*')
      ? '; replace * with the names of the standbys if you have WAL archives or logical subscribers'
      : ', with the application_name of each standby';
    return [{ place: `postgresql.conf of the primary${names}`, text: postgresSetting(setting, topology) }];
  }
  const { present } = topology;
  const keepsList = present !== undefined && hasSameList(present, setting);
  const statements = [
    ...(keepsList ? [] : [`ALTER SYSTEM SET synchronous_standby_names = ${quoted(standbyNames(setting, topology))};`]),
    ...(setting.level === present?.level ? [] : [`ALTER SYSTEM SET synchronous_commit = ${setting.level};`]),
    'SELECT pg_reload_conf();',
  ];
  return statements.map((text) => ({ place: 'psql on the primary', text }));
}

/** An existing server gets no `*`, which would also count backups and archives. PostgreSQL refuses the number 0. */
function standbyNames({ quorum, replicas: ids, is_ordered: isOrdered }: Setting, { source, replicas, primary }: Topology): string {
  if (quorum === 0) return '';
  if (source === 'given' && ids.length === replicas.length) return `ANY ${quorum} (*)`;
  const listed = ids.flatMap((id) => replicas.find((replica) => replica.id === id)?.name ?? []);
  const names = new Set([...(primary.listed_name === undefined ? [] : [primary.listed_name]), ...listed].map(standbyName));
  return `${isOrdered ? 'FIRST' : 'ANY'} ${quorum} (${[...names].join(', ')})`;
}

const PLAIN_NAME = /^[A-Za-z_][A-Za-z0-9_$]*$/;
const KEYWORD = /^(?:any|first)$/i;

/** Names with other characters stand in double quotes there, and so do words that mean something else. */
function standbyName(name: string): string {
  return PLAIN_NAME.test(name) && !KEYWORD.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

function quoted(value: string): string {
  return `'${value.replaceAll("'", "''")}'`;
}
