/** The clients of `kvctl chaos` on nodes without faults, where the speed of the machine does not decide which requests succeed. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Clients, HistoryFile, OPERATIONS, startClock } from '../../../../src/bench/testbeds/cluster/chaos-clients.ts';
import { startHere } from '../../../support/nodes-here.ts';

test('the clients complete every kind of operation', async ({ signal }) => {
  await using cluster = await startHere({ followers: 2, quorum: 1 });
  const clock = startClock();
  const history = new HistoryFile(join(cluster.directory, 'history.ndjson'), clock);
  const clients = new Clients({
    clients: 2,
    keys: 2,
    rate: 500,
    seed: 1,
    leader: () => cluster.leader,
    nodes: cluster.nodes,
    sendsLinearizableReads: true,
    history,
    localHistory: history,
    nowMs: () => clock() / 1e6,
    signal,
  });
  const completed = (): Set<string> =>
    new Set(clients.outcomes.filter(({ outcome }) => outcome === 'ok').map(({ operation }) => operation));
  clients.begin();
  try {
    await expect.poll(completed).toEqual(new Set(OPERATIONS));
  } finally {
    await clients.end();
    await clients.close();
    history.close();
  }
});
