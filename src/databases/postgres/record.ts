/** What is particular to PostgreSQL. Source: the manual of PostgreSQL 18, "synchronous_standby_names" and "Connection Strings". */
import type { DatabaseRecord, Setting } from '../record.ts';

export const postgres: DatabaseRecord = {
  traits: {
    title: 'PostgreSQL',
    engine: 'postgres',
    hasKnownRules: true,
    hasGateway: true,
    onlyQuorum: null,
    mostQuorum: null,
    hasQuorumPerWrite: false,
    canSkipQuorum: true,
    withoutQuorum: 'waits',
    isDurable: true,
    namesReplicas: true,
    locksRows: true,
    successor: 'any',
    failoverBy: 'there Patroni does that, which kvctl does not start',
    storesPorts: false,
    copiesOldLeader: true,
    trialMs: 5_000,
  },
  program: {
    names: ['postgres'],
    // Debian's package puts only the clients into PATH.
    directories: ['/usr/lib/postgresql/*/bin', '/opt/homebrew/opt/*/bin', '/usr/local/opt/*/bin'],
    packages: ['apt-get install postgresql', 'brew install postgresql'],
    conda: 'postgresql',
    least: '15',
  },
  url: {
    schemes: { 'postgres:': false, 'postgresql:': false },
    example: 'postgres://db1.internal/test',
    options: [
      ...['host', 'hostaddr', 'port', 'user', 'password', 'dbname', 'service', 'passfile', 'connect_timeout', 'options'],
      ...['channel_binding', 'ssl', 'sslmode', 'sslrootcert', 'sslcert', 'sslkey'],
    ],
    ignored: [
      ...['application_name', 'fallback_application_name', 'client_encoding', 'target_session_attrs', 'load_balance_hosts', 'gssencmode'],
      ...['keepalives', 'keepalives_idle', 'keepalives_interval', 'keepalives_count', 'tcp_user_timeout', 'sslsni', 'sslcompression'],
    ],
    hasLonePassword: false,
  },
  advice: {
    withoutQuorum: 'commits hang',
    settingOf: (k, _followers, names) => postgresSetting(k, names),
    remark: 'This needs synchronous_commit = on. PostgreSQL has no automatic failover: promote the standby that has received most.',
  },
  report: {
    settingsOf,
    writes:
      'messages in the WAL, which take the same way to the standbys as rows. Each commit returns without waiting, and counts as acknowledged when the server reports that k standbys have stored it.',
    forecast: 'The server reports how long each standby took to store a write, and a synchronous commit waits that long.',
    stages:
      'Medians. A commit waits for "received" with synchronous_commit = remote_write, for "stored" with on, and for "replayed" with remote_apply.',
    level: 'synchronous_commit',
    surprises: [],
  },
};

/** An empty list means that no standby is waited for; PostgreSQL refuses the number 0. */
function postgresSetting(k: number, names: readonly string[]): string {
  const list = names.length === 0 ? '*' : names.map(standbyName).join(', ');
  return `synchronous_standby_names = ${k === 0 ? "''" : settingText(`ANY ${k} (${list})`)}`;
}

/**
 * Sources: Patroni 4, "Replication modes"; CloudNativePG 1.28, "Replication"; Amazon RDS, "Read replica configuration with
 * PostgreSQL".
 */
function settingsOf(k: number, setting: string, remote: readonly string[]): readonly Setting[] {
  // A `*` also counts backups and archives, which cannot be promoted.
  const hasNames = !setting.includes('*');
  return [
    ...(hasNames ? [] : [['primary_conninfo of each standby', 'application_name=NAME, with another name on each'] as const]),
    ['postgresql.conf', hasNames ? setting : setting.replace('*', 'the names')],
    ...(hasNames ? [['to prefer the nearest', setting.replace('ANY', 'FIRST')] as const] : []),
    ...(hasNames && remote.length > 0 ? [['to wait only for other zones', postgresSetting(1, remote)] as const] : []),
    ['Patroni 4', `synchronous_mode: quorum, synchronous_node_count: ${k}`],
    ['CloudNativePG', `.spec.postgresql.synchronous: {method: any, number: ${k}}`],
    ['Amazon RDS', 'cannot be set: read replicas are asynchronous'],
  ];
}

const PLAIN_NAME = /^[A-Za-z_][A-Za-z0-9_$]*$/;
const KEYWORD = /^(?:any|first)$/i;

/** Names with other characters stand in double quotes there, and so do words that mean something else. */
function standbyName(name: string): string {
  return PLAIN_NAME.test(name) && !KEYWORD.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

/** Quotes a value for postgresql.conf, where a backslash begins an escape. */
function settingText(value: string): string {
  return `'${value.replaceAll('\\', '\\\\').replaceAll("'", "''")}'`;
}
