/** What is particular to PostgreSQL. Source: the manual of PostgreSQL 18, "Connection Strings". */
import type { DatabaseDescriptor } from '../descriptor.ts';
import { postgresLines, postgresSetting } from './postgres-setting.ts';

export const postgres: DatabaseDescriptor = {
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
    waitsForDrive: 'except on macOS',
    maxConnections: 300,
    countsReplicaConnections: false,
    namesReplicas: true,
    locksRows: true,
    writesInPlace: true,
    keepsTombstones: true,
    successor: 'any',
    failoverBy: 'there Patroni does that, which kvctl does not start',
    databaseSettings: ['synchronous_commit', 'recovery_min_apply_delay'],
    settingStatement: 'ALTER SYSTEM SET name = value',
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
    defaultPort: 5432,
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
    settingOf: postgresSetting,
    linesOf: postgresLines,
  },
  report: {
    writes:
      'messages in the WAL, which take the same way to the standbys as rows. Each commit returns without waiting, and counts as acknowledged when the server reports that k standbys have stored it.',
    assumption: null,
    stages:
      'Medians. A commit waits for "received" with synchronous_commit = remote_write, for "acknowledged" with on, and for "replayed" with remote_apply.',
    level: 'synchronous_commit',
    surprises: () => [],
  },
};
