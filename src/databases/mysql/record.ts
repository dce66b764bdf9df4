/**
 * What is particular to MySQL, which kvctl measures and does not start. Source: the manual of MySQL 8.4, "Semisynchronous
 * Replication".
 */
import type { MeasuredRecord } from '../record.ts';

export const mysql: MeasuredRecord = {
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
    namesReplicas: false,
    locksRows: true,
    successor: 'any',
    failoverBy: 'there Orchestrator does that, which kvctl does not start',
    storesPorts: false,
    copiesOldLeader: true,
    trialMs: 5_000,
  },
  advice: {
    withoutQuorum: 'commits wait for 10 s, and then go on unprotected',
    settingOf: (k) => (k === 0 ? 'asynchronous replication' : `rpl_semi_sync_source_wait_for_replica_count = ${k}`),
    needs: 'rpl_semi_sync_source_enabled = ON',
    remark: 'This needs the semisynchronous plugin; rpl_semi_sync_source_timeout sets the 10 s.',
  },
  report: {
    settingsOf: (_k, setting) => [
      ['my.cnf of the primary', 'plugin-load-add = semisync_source.so'],
      ['my.cnf of the primary', 'rpl_semi_sync_source_enabled = ON'],
      ['my.cnf of the primary', setting],
      ['my.cnf of each replica', 'plugin-load-add = semisync_replica.so'],
      ['my.cnf of each replica', 'rpl_semi_sync_replica_enabled = ON'],
    ],
    writes: 'rows of a table kvctl_bench_…, which the server drops when the run ends.',
    forecast: 'Each replica reports when it has received a write, and a semi-synchronous commit waits that long.',
    stages:
      'Medians. A commit waits until a replica has received it, and not until readers see it there ("replayed"), ' +
      'which a replica without GTIDs reports only at its next checkpoint.',
    level: 'semi_sync',
    surprises: [
      'After rpl_semi_sync_source_timeout (10 s by default), a commit of MySQL succeeds without its replicas and without a warning, ' +
        'and so do all further ones until the replicas have caught up. Monitor Rpl_semi_sync_source_no_tx, which counts them.',
      'With rpl_semi_sync_source_wait_point = AFTER_SYNC, the default, rows stay locked while a commit waits. ' +
        'AFTER_COMMIT releases them, but shows a write to readers before a replica has it.',
    ],
  },
};
