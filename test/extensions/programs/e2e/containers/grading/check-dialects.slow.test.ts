/**
 * Runs `kvctl check` on kvctl's own node in every dialect that it speaks, with data on disk and nodes that can be killed. `npm run
 * test:grade` runs all checks, and other runs those that take seconds.
 */
import { test } from 'vitest';
import type { GradedServers } from '../../../../../../src/extensions/programs/grader/harness/graded-servers.ts';
import { recogniseApi } from '../../../../../../src/extensions/programs/labs/api/recognise-api.ts';
import type { LabNode, NodeControl } from '../../../../../../src/extensions/programs/labs/servers.ts';
import { formatDistribution } from '../../../../../../src/lib/distribution.ts';
import { DIALECTS } from '../../../../../../src/store/api/labs/all.ts';
import { RealCluster, type RealNode } from '../../../../../support/real-node.ts';
import { grade, verdictsText, WHOLE } from '../../../grader/grade.ts';

/** Some of the checks need delays that can be told from the time that a read takes, with four clusters on one machine. */
const DELAY = { kind: 'uniform', min: 0, max: WHOLE ? 250 : 80 } as const;

const QUICK = ['leader-only', 'round-trip', 'odd-keys', 'odd-bodies', 'quorum-enforced'];
/** Not every lab has deletes. */
const ASKED = [...QUICK, 'delete-missing'];
const MUST_PASS = WHOLE ? [...QUICK, 'restart', 'parity', 'concurrent-requests', 'catch-up'] : QUICK;

test.concurrent.for([...DIALECTS.values()])('a node that speaks $name fails no check', async (dialect, { expect }) => {
  const environment = { DIALECT: dialect.name, DELAY: formatDistribution(DELAY), CLUSTER_TOKEN: '', QUORUM_TIMEOUT_MS: '1500' };
  await using cluster = await RealCluster.start({ followers: 3, quorum: 2, store: 'sqlite', environment });
  const peerOf = ({ id, url }: RealNode): LabNode => ({ name: id, url });
  const nodeOf = ({ name }: LabNode) => cluster.nodes.find(({ id }) => id === name) as RealNode;
  const control: NodeControl = {
    stop: async (peers) => void (await Promise.all(peers.map((peer) => nodeOf(peer).kill()))),
    start: async (peers) => peers.forEach((peer) => void nodeOf(peer).start()),
  };
  const [leader, followers] = [peerOf(cluster.leader), cluster.followers.map(peerOf)];
  const target: GradedServers = {
    mapping: await recogniseApi(leader, followers, new AbortController().signal),
    leader,
    followers,
    quorum: 2,
    delay: DELAY,
    isDurable: true,
    timeoutMs: 10_000,
  };
  const results = await grade(target, control, WHOLE ? null : ASKED);
  expect(results.filter(({ verdict }) => verdict === 'fail').length, verdictsText(results)).toBe(0);
  // On a busy machine a check may be unable to tell the times apart. It must then say so, and no other reason is accepted.
  const passed = results.filter(({ verdict, isUnclear }) => verdict === 'pass' || (verdict === 'unknown' && isUnclear)).map(({ id }) => id);
  expect(passed, verdictsText(results)).toEqual(expect.arrayContaining(MUST_PASS));
});
