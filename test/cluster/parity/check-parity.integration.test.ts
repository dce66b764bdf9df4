/** Compares real nodes while a client writes or the leader changes. */
import { expect, test } from 'vitest';
import { checkParity } from '../../../src/cluster/parity/check-parity.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { HELD } from '../../support/gate.ts';
import { startHere } from '../../support/nodes-here.ts';
import { TOKEN } from '../../support/real-node.ts';

const QUERY = { withinMs: 30_000, signal: new AbortController().signal };

/** Acts once, after the version was noted and before the first node is read. */
class InterruptedClient extends KvClient {
  act: () => Promise<unknown> = async () => undefined;
  #acted: Promise<unknown> | undefined;

  override async openDump(url: string): ReturnType<KvClient['openDump']> {
    this.#acted ??= this.act();
    await this.#acted;
    return super.openDump(url);
  }
}

test('a key that is written after the start is unverified, and one that a follower lacks from before is lag', async () => {
  await using nodes = await startHere({ followers: 2, quorum: 2 });
  const { leader, followers } = nodes;
  const client = new InterruptedClient({ token: TOKEN });
  await client.put(leader.url, 'a', '1');
  await client.setNetwork(leader.url, { nodes: { n3: { delay: HELD } } });
  client.act = () => client.put(leader.url, 'a', '2', { quorum: 1 });
  expect(await checkParity({ client, leader, followers }, QUERY)).toMatchObject({
    version: '1.1',
    hasNewerWrites: true,
    rows: [{ status: 'match' }, { status: 'match', stale: 0, unverified_keys: 1 }],
  });

  const second = new InterruptedClient({ token: TOKEN });
  second.act = () => client.put(leader.url, 'a', '3', { quorum: 1 });
  const { rows, settleMs } = await checkParity({ client: second, leader, followers }, { ...QUERY, withinMs: 0 });
  expect([rows[1], settleMs]).toMatchObject([{ status: 'lag', stale: 1 }, null]);
});

test('the comparison starts again with the node that is promoted meanwhile', async () => {
  await using nodes = await startHere({ followers: 2, quorum: 2 });
  const { leader, followers } = nodes;
  const client = new InterruptedClient({ token: TOKEN });
  client.act = async () => {
    await client.promote(followers[0]!.url, {});
    await client.put(followers[0]!.url, 'a', '1');
  };
  const { rows, version } = await checkParity({ client, leader, followers }, QUERY);
  expect([version, ...rows.map(({ node, status }) => `${node} ${status}`)]).toEqual(['2.1', 'n1 match', 'n3 match']);
});
