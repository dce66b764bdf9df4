/**
 * What helps a cluster that takes no writes, as a play. n1 leads n2 to n6 with quorum 3, unless the line says something else; the nodes of a cluster without a
 * leader are `safe`, `unsafe` or `impossible` to promote.
 */
import { test } from 'vitest';
import { type Candidacy, diagnose, formatDiagnosis, type NodeCondition, type SeenCluster } from '../../../src/cluster/model/diagnosis.ts';
import type { StoreName } from '../../../src/store/api/store.ts';
import { expectPlay, wordsOf } from '../../support/play.ts';

test('each command that is named works (failures 107, 189)', async () => {
  await expectPlay('test/cluster/model/plays/diagnosis.txt', async (input) => {
    const said = new Map(wordsOf(input).map((word) => word.split('=') as [string, string]));
    const candidacy = ['safe', 'unsafe', 'impossible'].find((kind) => said.has(kind));
    const nodes = Array.from({ length: Number(said.get('nodes') ?? 6) }, (_, index) => {
      const id = `n${index + 1}`;
      const [condition = 'running', data] = (said.get(id) ?? 'running').split(', ') as [NodeCondition, string?];
      const own = candidacy === undefined || condition !== 'running' ? null : ({ kind: candidacy, why: '' } as Candidacy);
      const damage = ['changed', 'unreadable', 'ahead'].includes(`${data}`) && {
        isAcceptable: data !== 'unreadable',
        isAhead: data === 'ahead',
      };
      return { id, condition, candidacy: own, isBlank: data === 'blank', isOutdated: data === 'outdated', ...(damage && { damage }) };
    });
    const leader = said.has('leaderless') ? null : 'n1';
    const [quorum, store] = [Number(said.get('quorum') ?? 3), (said.get('store') ?? 'sqlite') as StoreName];
    const cluster: SeenCluster = { nodes, leader, lastLeader: 'n1', quorum, store, ...(said.has('failover') && { hasSuccessor: true }) };
    const trouble = diagnose(cluster);
    if (trouble === null) return 'nothing';
    const { finding, advice } = formatDiagnosis(cluster, trouble, { option: ' -n lab', hasProcesses: true });
    return `${finding} | ${advice}`;
  });
});
