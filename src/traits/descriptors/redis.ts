/** What is particular to Redis and Valkey. Source: the manual of Redis 8, "WAIT", "WAITAOF" and "Redis persistence". */
import type { ConfigLine, Setting, Topology } from '../advice/topology.ts';
import type { DatabaseDescriptor } from '../descriptor.ts';

export const redis: DatabaseDescriptor = {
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
    waitsForDrive: 'nowhere',
    maxConnections: null,
    countsReplicaConnections: true,
    namesReplicas: false,
    locksRows: false,
    writesInPlace: true,
    keepsTombstones: true,
    successor: 'any',
    failoverBy: 'there Sentinel does that, which kvctl does not start',
    databaseSettings: [],
    settingStatement: 'CONFIG SET name value',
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
    defaultPort: 6379,
    example: 'redis://cache1.internal',
    options: ['ssl_ca_certs', 'ssl_certfile', 'ssl_keyfile'],
    ignored: [],
    // Redis' own tools take it so.
    hasLonePassword: true,
  },
  advice: {
    withoutQuorum: 'WAIT returns a smaller number, and the write stays',
    settingOf: waitCommand,
    linesOf,
  },
  report: {
    writes: null,
    assumption: null,
    stages: null,
    level: null,
    surprises: () => [
      'Unless appendfsync is always, a Redis primary can lack its last writes after a crash, and its replicas copy that state. ' +
        'Promote a replica instead of restarting the primary.',
    ],
  },
};

function waitCommand({ quorum }: Setting): string {
  return quorum === 0 ? 'a write without WAIT' : `WAIT ${quorum} 1000`;
}

/** A restart with `appendonly yes` in the file alone would begin with an empty log, so the server gets commands. */
function linesOf(setting: Setting, { primary }: Topology): readonly ConfigLine[] {
  const place = 'redis-cli on each server';
  const lasting = primary.lacks_config_file
    ? { place: 'then on the command line of each server, for its next start', text: '--appendonly yes' }
    : { place, text: 'CONFIG REWRITE' };
  return [
    ...(setting.enables_persistence ? [{ place, text: 'CONFIG SET appendonly yes' }, lasting] : []),
    { place: 'after each write, on its connection; treat a lower result as a failure', text: waitCommand(setting) },
  ];
}
