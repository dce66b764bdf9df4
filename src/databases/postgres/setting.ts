/** A setting in the words of PostgreSQL. Source: the manual of PostgreSQL 18, "synchronous_standby_names". */
import type { ConfigLine, Setting, Topology } from '../advice/topology.ts';

/** Returns the line of postgresql.conf, where a backslash begins an escape. */
export function postgresSetting(setting: Setting, topology: Topology): string {
  return `synchronous_standby_names = ${quoted(standbyNames(setting, topology).replaceAll('\\', '\\\\'))}`;
}

/** An existing server gets statements, because an earlier ALTER SYSTEM would override a line in postgresql.conf. */
export function postgresLines(setting: Setting, topology: Topology): readonly ConfigLine[] {
  if (topology.source === 'given') {
    const names = standbyNames(setting, topology).includes('*') ? '' : ', with the application_name of each standby';
    return [{ place: `postgresql.conf of the primary${names}`, text: postgresSetting(setting, topology) }];
  }
  const statements = [
    `ALTER SYSTEM SET synchronous_standby_names = ${quoted(standbyNames(setting, topology))};`,
    ...(setting.level === topology.present?.level ? [] : [`ALTER SYSTEM SET synchronous_commit = ${setting.level};`]),
    'SELECT pg_reload_conf();',
  ];
  return statements.map((text) => ({ place: 'psql on the primary', text }));
}

/** An existing server gets no `*`, which would also count backups and archives. PostgreSQL refuses the number 0. */
function standbyNames({ quorum, replicas: ids }: Setting, { source, replicas }: Topology): string {
  if (quorum === 0) return '';
  const names = new Set(replicas.filter(({ id }) => ids.includes(id)).map(({ name }) => standbyName(name)));
  return `ANY ${quorum} (${source === 'given' && ids.length === replicas.length ? '*' : [...names].join(', ')})`;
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
