/** What is particular to MariaDB. Source: the manual of MariaDB, "Semisynchronous Replication". */
import { semiSyncTimeoutText } from '../database-settings.ts';
import type { DatabaseDescriptor } from '../descriptor.ts';
import { mariadbLines, mariadbSetting } from './mariadb-setting.ts';

export const mariadb: DatabaseDescriptor = {
  traits: {
    title: 'MariaDB',
    engine: 'mariadb',
    hasKnownRules: true,
    hasGateway: true,
    onlyQuorum: null,
    mostQuorum: 1,
    hasQuorumPerWrite: false,
    canSkipQuorum: false,
    withoutQuorum: 'waits for a time',
    // A replica acknowledges what it has written to its relay log, which it does not sync.
    isDurable: false,
    waitsForDrive: 'everywhere',
    maxConnections: 300,
    countsReplicaConnections: true,
    namesReplicas: true,
    // With AFTER_COMMIT, the default, a commit releases its locks before it waits.
    locksRows: false,
    writesInPlace: true,
    keepsTombstones: true,
    successor: 'any',
    failoverBy: 'there MaxScale does that, which kvctl does not start',
    databaseSettings: ['rpl_semi_sync_master_timeout'],
    settingStatement: 'SET GLOBAL name = value',
    storesPorts: false,
    copiesOldLeader: false,
    trialMs: 4_000,
  },
  program: {
    names: ['mariadbd'],
    // Debian's package puts the server where the PATH of an ordinary user does not lead.
    directories: ['/usr/sbin'],
    packages: ['apt-get install mariadb-server', 'brew install mariadb'],
    conda: null,
    least: '10.11',
  },
  url: {
    schemes: { 'mysql:': false, 'mariadb:': false },
    defaultPort: 3306,
    example: 'mysql://db1.internal/test',
    options: ['replicas', 'socket', 'ssl-mode', 'ssl-ca', 'ssl-cert', 'ssl-key', 'get-server-public-key'],
    ignored: ['charset'],
    hasLonePassword: false,
  },
  advice: {
    withoutQuorum: 'commits succeed unprotected, at the latest after the timeout',
    settingOf: mariadbSetting,
    linesOf: mariadbLines,
  },
  report: {
    writes: 'rows of a table kvctl_bench_…, which the server drops when the run ends.',
    assumption: 'It also assumes that kvctl reaches each replica by the same route as the primary does.',
    stages: 'Medians. A commit waits until a replica has received it, and not until readers see it there ("replayed").',
    level: 'semi_sync',
    surprises: (settings) => [
      `After rpl_semi_sync_master_timeout (${semiSyncTimeoutText(settings) ?? '10 s by default'}), a commit of MariaDB succeeds without a replica and without a warning, ` +
        'and so do all further ones until a replica has caught up. Monitor Rpl_semi_sync_master_no_tx, which counts them.',
      'With rpl_semi_sync_master_wait_point = AFTER_COMMIT, the default, readers see a write before a replica has it. ' +
        'AFTER_SYNC, the default of MySQL, hides it, but a commit of MariaDB then also waits for those before it, ' +
        'so concurrent writers take longer than a single one.',
    ],
  },
};
