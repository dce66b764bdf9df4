import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type InitialRows, readInitialRows } from '../../../src/cluster/parity/initial-rows.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { startHere } from '../../support/nodes-here.ts';
import { TOKEN } from '../../support/real-node.ts';

test('a reading that is aborted at any moment returns all rows or none', async ({ signal }) => {
  await using nodes = await startHere({ followers: 1, quorum: 0 });
  const { url } = nodes.leader;
  const client = new KvClient({ token: TOKEN });
  const keys = [...'abcdefghijklmnop'];
  // The dump has several batches.
  for (const key of keys) await client.put(url, key, JSON.stringify(key.repeat(200_000)));
  let rows: InitialRows | null = null;
  let turns = 0;
  for (; rows === null; turns += 1 + Math.floor(turns / 10)) {
    signal.throwIfAborted();
    const waiting = new AbortController();
    const reading = readInitialRows(client, url, waiting.signal);
    for (let turn = 0; turn < turns; turn += 1) await nextTurn();
    waiting.abort();
    rows = await reading;
  }
  expect([...rows.keys()].sort()).toEqual(keys);
  expect(turns).toBeGreaterThan(1);
});
