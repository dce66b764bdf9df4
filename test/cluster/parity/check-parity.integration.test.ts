/** Compares real nodes while a client writes or the leader changes. */
import { expect, test } from 'vitest';
import { checkParity } from '../../../src/cluster/parity/check-parity.ts';
import { type FirstReader, readAllRows } from '../../../src/cluster/parity/first-reading.ts';
import { KvctlError } from '../../../src/lib/errors.ts';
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

test('a key that is written between all readings is unverified, and does not count as compared', async () => {
  await using nodes = await startHere({ followers: 1, quorum: 1 });
  const { leader, followers } = nodes;
  class WritingClient extends KvClient {
    override async openDump(url: string): ReturnType<KvClient['openDump']> {
      await this.put(leader.url, 'always', '1');
      return super.openDump(url);
    }
  }
  const client = new WritingClient({ token: TOKEN });
  await client.put(leader.url, 'never', '1');
  expect(await checkParity({ client, leader, followers }, QUERY)).toMatchObject({
    version: '1.1',
    hasNewerWrites: true,
    rows: [{ status: 'match', extra: 0, compared_keys: 1, unverified_keys: 1 }],
  });
});

test('a follower is waited for until it has the checkpoint, and not the writes after it', async () => {
  await using nodes = await startHere({ followers: 2, quorum: 2 });
  const { leader, followers } = nodes;
  const client = new KvClient({ token: TOKEN });
  await client.put(leader.url, 'a', '1');
  await client.setNetwork(leader.url, { nodes: { n3: { delay: HELD } } });
  const read: FirstReader = async (replicas) => {
    const reading = await readAllRows(replicas);
    await client.put(leader.url, 'a', '2', { quorum: 1 });
    return reading;
  };
  const parity = await checkParity({ client, leader, followers }, { ...QUERY, read });
  expect(parity).toMatchObject({ hasNewerWrites: true, rows: followers.map(() => ({ status: 'match', compared_keys: 1 })) });

  const { rows, settleMs } = await checkParity({ client, leader, followers }, { ...QUERY, withinMs: 0 });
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

test('a follower whose second reading fails is unknown', async () => {
  await using nodes = await startHere({ followers: 1, quorum: 1 });
  const { leader, followers } = nodes;
  let dumps = 0;
  class FailingClient extends KvClient {
    override async openDump(url: string): ReturnType<KvClient['openDump']> {
      dumps += 1;
      if (dumps === 3) throw new KvctlError('overloaded', 'too many requests');
      await this.put(leader.url, 'a', '1');
      return super.openDump(url);
    }
  }
  const cluster = { client: new FailingClient({ token: TOKEN }), leader, followers };
  const { rows } = await checkParity(cluster, { ...QUERY, withinMs: 0, waitsForAll: true });
  expect(rows).toMatchObject([{ status: 'unknown', why: 'too many requests' }]);
});

test('a follower does not lag by a write between the start and the first reading', async () => {
  await using nodes = await startHere({ followers: 1, quorum: 1 });
  const { leader, followers } = nodes;
  const client = new InterruptedClient({ token: TOKEN });
  await client.put(leader.url, 'a', '1');
  client.act = async () => {
    await client.setNetwork(leader.url, { nodes: { n2: { delay: HELD } } });
    await client.put(leader.url, 'b', '1', { quorum: 0 });
  };
  const parity = await checkParity({ client, leader, followers }, { ...QUERY, withinMs: 100 });
  expect(parity).toMatchObject({ version: '1.1', rows: [{ status: 'match', compared_keys: 1, unverified_keys: 1 }] });
});
