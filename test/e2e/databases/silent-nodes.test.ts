/** What commands report about a database whose nodes do not respond. */
import { expect, test } from 'vitest';
import { runHere } from '../../cli/here.ts';
import { requireEngine } from '../../support/require.ts';
import { homePerTest } from '../home-per-test.ts';
import { client, cutOff, home, killNode, put, run, start, urlOf, useHome } from './engine-cluster.ts';

homePerTest(useHome);

test('promote gets the result of a promotion that waits for silent nodes beyond its timeout', async (context) => {
  requireEngine(context, 'redis');
  await start('redis', '--quorum', '0');
  await run('network', '--node', 'n3', '--loss', '1');
  await run('pause', 'n1');
  const { marked } = await runHere(home, ['promote', 'n2', '--force', '--wait-timeout', '2s']);
  // On a slow machine, the gateway's own timeout is the result.
  expect(marked).toMatch(/n2 leads now|the promotion goes on|to receive in time/);
});

test('without a leader, status does not count the gap between two epochs as missing writes', async (context) => {
  requireEngine(context, 'postgres');
  await start('postgres', '--followers', '3', '--quorum', '1');
  await put('a', '1');
  await expect.poll(() => client.get(urlOf('n4'), 'a')).toMatchObject({ value: 1 });
  await cutOff('n4');
  await run('promote', 'n2');
  await put('a', '2');
  await expect.poll(() => client.get(urlOf('n3'), 'a')).toMatchObject({ value: 2 });
  await killNode('n2');
  const { nodes } = JSON.parse(await run('status', '-o', 'json'));
  expect(nodes[3]).toMatchObject({ node: 'n4', lag_records: null, is_behind: true });
});
