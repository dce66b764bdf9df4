import { expect, test } from 'vitest';
import { startHere } from '../support/nodes-here.ts';
import { put } from '../support/raw-http.ts';
import { writeStateOfServers } from './cluster-state.ts';
import { succeed } from './here.ts';
import { Home } from './kvctl.ts';

test('list and get print a value with the deepest nesting that a node accepts', async () => {
  using home = new Home();
  await using cluster = await startHere({ followers: 1, quorum: 1 });
  const urls = cluster.nodes.map(({ url }) => url);
  writeStateOfServers(home.path, urls, { quorum: 1 });
  const value = `${'['.repeat(4_400)}${']'.repeat(4_400)}`;
  expect(await put(cluster.leader.port, '/kv/a', `{"value":${value}}`)).toMatchObject({ status: 200 });
  for (const command of [['list'], ['get', 'a'], ['get', 'a', '--node', 'all']]) {
    for (const format of ['table', 'json', 'ndjson', 'csv', 'md']) {
      const text = await succeed(home, ...command, '-o', format);
      expect(text.replace(/[\s\\]+/g, '').includes(value), `${command} as ${format}`).toBe(true);
      if (format === 'json') expect(JSON.parse(text).schema_version).toBe(1);
    }
  }
});
