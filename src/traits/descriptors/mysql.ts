/**
 * What is particular to MySQL, which kvctl measures and does not start. Source: the manual of MySQL 8.4, "Semisynchronous
 * Replication".
 */

import { semiSyncTimeoutText } from '../database-settings.ts';
import type { MeasuredDescriptor } from '../descriptor.ts';
import { mysqlLines, mysqlSetting } from './mariadb-setting.ts';

export const mysql: MeasuredDescriptor = {
  traits: {
    title: 'MySQL',
    engine: null,
    hasKnownRules: true,
    hasGateway: false,
    onlyQuorum: null,
    mostQuorum: null,
    hasQuorumPerWrite: false,
    canSkipQuorum: false,
    withoutQuorum: 'waits for a time',
    isDurable: false,
    waitsForDrive: 'everywhere',
    maxConnections: null,
    countsReplicaConnections: true,
    namesReplicas: true,
    locksRows: true,
    writesInPlace: true,
    keepsTombstones: true,
    successor: 'any',
    failoverBy: 'there Orchestrator does that, which kvctl does not start',
    databaseSettings: [],
    settingStatement: 'SET GLOBAL name = value',
    storesPorts: false,
    copiesOldLeader: true,
    trialMs: 5_000,
  },
  advice: {
    withoutQuorum: 'commits succeed unprotected, at the latest after the timeout',
    settingOf: mysqlSetting,
    linesOf: mysqlLines,
  },
  report: {
    writes: 'rows of a table kvctl_bench_…, which the server drops when the run ends.',
    assumption: 'It also assumes that kvctl reaches each replica by the same route as the primary does.',
    stages:
      'Medians. A commit waits until a replica has received it, and not until readers see it there ("replayed"), ' +
      'which a replica without GTIDs reports only at its next checkpoint.',
    level: 'semi_sync',
    surprises: (settings) => [
      `After rpl_semi_sync_source_timeout (${semiSyncTimeoutText(settings) ?? '10 s by default'}), a commit of MySQL succeeds without its replicas and without a warning, ` +
        'and so do all further ones until the replicas have caught up. Monitor Rpl_semi_sync_source_no_tx, which counts them. ' +
        'The older plugin has master instead of source in these names.',
      'With rpl_semi_sync_source_wait_point = AFTER_SYNC, the default, rows stay locked while a commit waits. ' +
        'AFTER_COMMIT releases them, but shows a write to readers before a replica has it.',
    ],
  },
};
