/** What a node sends to a peer that responds in ways in which a real node does not. */
import { expect, onTestFinished, test } from 'vitest';
import type { ReplicateRequest } from '../../../src/store/core/message.ts';
import { ZERO } from '../../../src/store/core/version.ts';
import { Peers } from '../../../src/store/node/peers.ts';
import { answerJson, scriptedPeer } from '../client/scripted-peer.ts';

const HEARTBEAT: ReplicateRequest = {
  t: 'replicate',
  from: 'n1',
  lineage: 'l',
  epoch: 1,
  incarnation: null,
  start: null,
  members: [],
  order: 1,
  head: ZERO,
  committedThrough: ZERO,
  quorum: { quorum: 1, setAt: ZERO },
  kMin: 1,
  peers: null,
  records: [],
  page: null,
  history: null,
};

test('a stream that a proxy has refused is requested again', async () => {
  const proxy = await scriptedPeer((_request, response) => answerJson(response, 503, {}));
  const peers = new Peers({
    nodeId: () => 'n1',
    members: [{ id: 'n2', url: proxy.url }],
    knowsEveryNode: true,
    token: null,
    requestTimeoutMs: 60_000,
    failoverMs: 0,
    connections: 2,
    warn: () => {},
  });
  onTestFinished(async () => {
    await peers.close();
    await proxy.close();
  });
  const upgradesAfterHeartbeat = async () => {
    await new Promise((resolve) => peers.call('n2', HEARTBEAT, resolve));
    return proxy.seen.filter(({ headers }) => headers.upgrade !== undefined).length;
  };
  await expect.poll(upgradesAfterHeartbeat).toBeGreaterThan(1);
});
