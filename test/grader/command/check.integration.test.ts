/** What `kvctl check` prints of right servers: a node of kvctl with the API of an assignment, and two followers. */
import { test } from 'vitest';
import { Home } from '../../cli/kvctl.ts';
import { expectCliPlay } from '../../support/cli-play.ts';
import { startHere } from '../../support/nodes-here.ts';

test('check.txt', { timeout: 120_000 }, async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 2, quorum: 1, environment: { DIALECT: 'lab-2', CLUSTER_TOKEN: '' } });
  await expectCliPlay('test/grader/plays/check.txt', home, Object.fromEntries(cluster.nodes.map(({ id, url }) => [`http://${id}`, url])));
});
