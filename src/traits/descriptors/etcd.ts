/** What is particular to etcd. Source: the FAQ of etcd 3.6. */
import { majorityOf } from '../../lib/majority.ts';
import type { DatabaseDescriptor } from '../descriptor.ts';

export const etcd: DatabaseDescriptor = {
  traits: {
    title: 'etcd',
    engine: 'etcd',
    hasKnownRules: true,
    hasGateway: true,
    onlyQuorum: (followers) => majorityOf(followers + 1) - 1,
    mostQuorum: null,
    hasQuorumPerWrite: false,
    canSkipQuorum: false,
    withoutQuorum: 'fails',
    isDurable: true,
    waitsForDrive: 'everywhere',
    maxConnections: null,
    countsReplicaConnections: false,
    namesReplicas: false,
    locksRows: false,
    writesInPlace: false,
    keepsTombstones: false,
    successor: 'elected',
    failoverBy: null,
    databaseSettings: [],
    settingStatement: null,
    storesPorts: true,
    copiesOldLeader: false,
    trialMs: 0,
  },
  program: {
    names: ['etcd'],
    directories: [],
    packages: ['apt-get install etcd-server', 'brew install etcd'],
    conda: 'etcd',
    least: '3.4',
  },
  url: {
    schemes: { 'http:': false, 'https:': true },
    defaultPort: 2379,
    example: 'http://etcd1.internal:2379',
    options: [],
    ignored: [],
    hasLonePassword: false,
  },
  advice: {
    withoutQuorum: 'writes fail',
    settingOf: ({ quorum }, { replicas }) => `${quorum + 1} of ${replicas.length + 1} members, which is not a setting`,
    linesOf: () => [],
  },
  report: { writes: null, assumption: null, stages: null, level: null, surprises: () => [] },
};
