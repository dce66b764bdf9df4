/** `restart` releases the cluster's lock before it waits, so another command may restart a node meanwhile. */

import { expect, test } from 'vitest';
import { kill } from '../../../src/cluster/faults/process-faults.ts';
import { restart } from '../../../src/cluster/lifecycle/restart.ts';
import { up } from '../../../src/cluster/lifecycle/up.ts';
import { parseSpec } from '../../../src/cluster/spec/spec.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { freePorts, makeHome, until } from '../../cluster/sandbox.ts';
import { engines } from '../../support/engines.ts';

test('a restart that waits for a follower succeeds although another command restarts the leader, or the same follower', async () => {
  const home = makeHome();
  const { state } = await up(parseSpec({ name: 'lab', followers: 1, quorum: 0, delay: '0', port: await freePorts(2) }), { engines, home });
  const client = new KvClient({ token: state.token });
  const [leader = '', follower = ''] = state.nodes.map(({ url }) => url);
  await kill('lab', ['n2'], 'SIGKILL', { engines, home });
  // This keeps n2 from catching up, until the leader loses the setting by its restart.
  await client.setNetwork(leader, { nodes: { n2: { is_partitioned: true } } });
  const waiting = restart('lab', ['n2'], { engines, home });
  await until('n2 runs', async () => (await client.status(follower).catch(() => null)) !== null);
  await Promise.all([waiting, restart('lab', ['n1'], { engines, home })]);
  expect((await client.status(leader)).replicas).toMatchObject([{ link: 'stream', is_up: true }]);

  // The second command ends the process that the first one has started. Both then wait for the new one.
  const both = await Promise.all([restart('lab', ['n2'], { engines, home }), restart('lab', ['n2'], { engines, home })]);
  expect(both).toMatchObject([[{ id: 'n2' }], [{ id: 'n2' }]]);
});
