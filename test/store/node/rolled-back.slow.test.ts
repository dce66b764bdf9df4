/** `GET /admin/rolled-back` and `kvctl list --rolled-back` on a real node, with a file that the test has written. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { withChecksum } from '../../../src/store/node/store/rollback-file.ts';
import { Home } from '../../cli/kvctl.ts';
import { RealCluster, TOKEN } from '../../support/real-node.ts';

function lineOf(seq: number, key: string, value: string | null): string {
  const row = { version: `1.${seq}`, key, value, need: 1, timestamp_ms: 1.5 };
  return `${withChecksum(JSON.stringify({ ...row, instead: seq === 1 ? '2.1' : null, may_lose_acknowledged: true }))}\n`;
}

test('what a node rolled back is listed once for each version, without a line that is not complete', async () => {
  using home = new Home();
  await using cluster = await RealCluster.start({ followers: 0, quorum: 0, store: 'sqlite' });
  const { url } = cluster.leader;
  const file = join(cluster.directory, 'n1', 'rolled-back.ndjson');
  const rows = [lineOf(1, 'a:\u2028', '{"n":1}'), lineOf(2, 'b', null), lineOf(1, 'a:\u2028', '{"n":1}'), lineOf(3, 'a:3', '"x"')];
  writeFileSync(file, `${rows.join('')}{"version":"1.4","ke`);
  expect((await fetch(`${url}/admin/rolled-back`, { method: 'HEAD', headers: { authorization: `Bearer ${TOKEN}` } })).status).toBe(200);

  const listed = async (...args: string[]) => {
    const env = { KVCTL_TOKEN: TOKEN };
    const ran = await home.kvctl(['list', '--rolled-back', '--leader', url, '-o', 'json', ...args], { env });
    expect([ran.exitCode, ran.stderr]).toEqual([0, '']);
    return (JSON.parse(ran.stdout) as { items: { key: string }[] }).items.map(({ key }) => key);
  };
  expect(await listed()).toEqual(['a:\u2028', 'b', 'a:3']);
  expect(await listed('a:', '--limit', '1')).toEqual(['a:\u2028']);
});
