/** Who leads, by what the nodes say of themselves and of each other. */
import { expect, onTestFinished, test } from 'vitest';
import { certainLeader, explainMissingFailover, findLeaderAmong, isReplaced, leaderOf } from '../../../src/cluster/inspect/leader-rules.ts';
import type { NodeStatus } from '../../../src/store/api/api.ts';
import { answerJson, scriptedPeer } from '../../store/client/scripted-peer.ts';
import { FOLLOWS, STREAMS } from '../answers.ts';

const MEMBERS = ['n1', 'n2', 'n3', 'n4', 'n5'].map((id) => ({ id, url: '' }));

function says(node: string, more: Partial<NodeStatus>): NodeStatus {
  return { ...FOLLOWS, node, members: MEMBERS, ...more };
}
const leads = (node: string, epoch: number, more: Partial<NodeStatus> = {}) =>
  says(node, { role: 'leader', phase: 'open', epoch, leader: node, ...more });
const follows = (node: string, leader: string, epoch: number, more: Partial<NodeStatus> = {}) => says(node, { leader, epoch, ...more });
const wants = (node: string, epoch: number) => leads(node, epoch, { phase: 'installing' });

test.each<[string, NodeStatus[], string | null, string[], boolean]>([
  ['a majority obeys it', [leads('n1', 1), follows('n2', 'n1', 1), follows('n3', 'n1', 1)], 'n1', [], true],
  ['most nodes are gone', [leads('n1', 1), follows('n2', 'n1', 1)], 'n1', [], false],
  ['it has a successor', [leads('n1', 1), leads('n3', 2), follows('n4', 'n3', 2)], 'n3', ['n1'], true],
  ['its successor does not answer', [leads('n1', 1), follows('n2', 'n1', 1), follows('n4', 'n3', 2)], null, ['n1'], false],
  [
    'a minority has promised to follow another node',
    [leads('n1', 1), follows('n2', 'n1', 1), follows('n3', 'n1', 1), follows('n4', 'n5', 2)],
    'n1',
    [],
    true,
  ],
  ['another node is stuck in an epoch that no other node knows', [leads('n1', 1), wants('n3', 2)], 'n1', [], false],
  ['there is no leader yet', [follows('n1', 'n1', 1), wants('n2', 2), wants('n3', 3)], 'n3', [], false],
  [
    'those that obey it have lost their data',
    [leads('n1', 1), follows('n2', 'n1', 0, { is_blank: true }), follows('n3', 'n1', 0, { is_blank: true }), follows('n4', 'n5', 2)],
    null,
    ['n1'],
    false,
  ],
  ['one process speaks for all nodes of a database', [leads('n1', 1, { store: 'redis' })], 'n1', [], true],
  ['the members of etcd have another leader, in the same epoch', [leads('n1', 1), leads('n2', 1)], 'n2', [], false],
  ['no node responds', [], null, [], false],
])('%s', (_name, answers, leader, replaced, isCertain) => {
  expect(leaderOf(answers)?.node ?? null).toBe(leader);
  expect(answers.filter((answer) => isReplaced(answer, answers)).map(({ node }) => node)).toEqual(replaced);
  expect(certainLeader(answers) !== null).toBe(isCertain);
});

test('where not all nodes are reached from here, those that the leader has just heard count, but not those that it hears no more', () => {
  const replicas = (silentMs: number) => ['n2', 'n3', 'n4', 'n5'].map((node) => ({ ...STREAMS, node, silent_ms: silentMs }));
  expect(certainLeader([leads('n1', 1, { replicas: replicas(500) })])).toBeNull();
  expect(certainLeader([leads('n1', 1, { replicas: replicas(500) })], true)).toMatchObject({ node: 'n1' });
  expect(certainLeader([leads('n1', 1, { replicas: replicas(2_000) })], true)).toBeNull();
});

test('a hanging node causes no delay, and a wrong node or another server does not count', async () => {
  const start = async (id: string, answer: NodeStatus | null) => {
    const peer = await scriptedPeer((_request, response) => void (answer !== null && answerJson(response, 200, answer)));
    onTestFinished(() => peer.close());
    return { id, url: peer.url };
  };
  const nodes = await Promise.all([
    start('n1', null),
    start('n2', leads('n2', 3)),
    start('n3', follows('n3', 'n2', 3)),
    start('n4', leads('n7', 9)),
    start('n5', follows('n5', 'n2', 3)),
  ]);
  // The test ends before this time is over.
  const { leader, answers } = await findLeaderAmong(nodes, { timeoutMs: 600_000 });
  expect(leader?.node).toBe('n2');
  expect(answers.map(({ node }) => node).sort()).toEqual(['n2', 'n3', 'n5']);
});

test('a missing failover is reported only after every candidate has reported its reason', () => {
  const failover = (waiting_for: string | null) => ({ failover: { timeout_ms: 1_000, missing_ms: 2_000, waiting_for } });
  expect(explainMissingFailover([says('n2', failover('too few')), says('n3', failover(null))])).toBeNull();
  expect(explainMissingFailover([says('n2', failover('too few')), says('n3', { ...failover(null), is_blank: true })])).toBe('too few');
  expect(explainMissingFailover([])).toBeNull();
});

test.each<[string, string[], number, string | null]>([
  ['four followers hold each write of quorum 2', ['n2', 'n3', 'n4', 'n5'], 2, null],
  ['with one dead, one of the others still does', ['n2', 'n3', 'n4'], 2, null],
  ['with quorum 1 the dead one may have been the only one', ['n2', 'n3', 'n4'], 1, 'that needs 4 of 4 followers, and 3 are left'],
  ['with quorum 0 only the leader need have it', ['n2', 'n3', 'n4', 'n5'], 0, 'all 4 followers together are too few'],
  ['the leader itself is back', ['n1', 'n2', 'n3'], 0, null],
  ['the leader itself is back, and too few others', ['n1', 'n2'], 1, 'that needs 3 of 5 nodes, and 2 run'],
  ['all are dead', [], 1, 'no node runs'],
])('with local processes, the command does not wait until the nodes have looked for a leader: %s', (_name, running, quorum, why) => {
  const answers = running.map((id) => follows(id, 'n1', 1, { k_min: quorum }));
  expect(explainMissingFailover(answers, running)).toBe(why);
});
