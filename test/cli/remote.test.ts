/** Commands on nodes that kvctl did not start, as a play. test/cluster/inspect/cluster-ref.test.ts has the ways to find the leader. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { startHere } from '../support/nodes-here.ts';
import { TOKEN } from '../support/real-node.ts';
import { Home } from './kvctl.ts';
import { expectStory, placesOf } from './story.ts';

test('commands with --leader, or KVCTL_LEADER, need no state directory', async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 2, quorum: 2 });
  const env = { KVCTL_LEADER: cluster.leader.url, KVCTL_TOKEN: TOKEN };
  await expectStory('test/cli/plays/remote.txt', { home, env, places: placesOf(cluster.leader.port) });
  expect(readdirSync(home.path)).toEqual([]);
});
