/** What is particular to Redis and Valkey. Source: the manual of Redis 8, "WAIT", "WAITAOF" and "Redis persistence". */
import type { DatabaseRecord } from '../record.ts';

export const redis: DatabaseRecord = {
  traits: {
    title: 'Redis',
    engine: 'redis',
    hasKnownRules: true,
    hasGateway: true,
    onlyQuorum: null,
    mostQuorum: null,
    hasQuorumPerWrite: true,
    canSkipQuorum: true,
    withoutQuorum: 'is kept',
    isDurable: false,
    namesReplicas: false,
    locksRows: false,
    successor: 'any',
    failoverBy: 'there Sentinel does that, which kvctl does not start',
    storesPorts: false,
    copiesOldLeader: false,
    trialMs: 2_000,
  },
  program: {
    names: ['redis-server', 'valkey-server'],
    directories: [],
    packages: ['apt-get install redis-server', 'brew install redis'],
    conda: 'redis-server',
    least: '7.0',
  },
  url: {
    schemes: { 'redis:': false, 'valkey:': false, 'rediss:': true, 'valkeys:': true },
    example: 'redis://cache1.internal',
    options: ['ssl_ca_certs', 'ssl_certfile', 'ssl_keyfile'],
    ignored: [],
    // Redis' own tools take it so.
    hasLonePassword: true,
  },
  advice: {
    withoutQuorum: 'WAIT returns a smaller number, and the write stays',
    settingOf: (k) => (k === 0 ? 'a write without WAIT' : `WAIT ${k} 1000`),
    remark:
      'Send it on the same connection, after each write. If a primary without persistence restarts by itself, ' +
      'it is empty, and the replicas delete their data, too.',
  },
  report: {
    settingsOf: (k) => [
      ['after each write', `WAIT ${k} 1000`],
      // With `appendfsync everysec`, a sync takes up to two seconds.
      ['after each write, to wait for the disks (Redis 7.2, appendonly yes on all servers)', `WAITAOF 1 ${k} 3000`],
    ],
    writes: null,
    forecast: null,
    stages: null,
    level: null,
    surprises: [],
  },
};
