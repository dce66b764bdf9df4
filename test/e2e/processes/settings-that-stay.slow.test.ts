/** What belongs to the cluster and not to a node: its quorum and its network stay when another node leads or nodes start again, and what keeps it from taking writes is told. */
import { beforeAll, expect, test } from 'vitest';
import type { ClusterStatus } from '../../../src/cluster/inspect/status.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { sharedHome } from '../home-per-test.ts';

const home = sharedHome();

const run = (...words: string[]) => succeed(home, ...words);

async function network(): Promise<Record<string, { delay: string; loss: number }>> {
  const { nodes } = JSON.parse(await run('network', '-o', 'json')) as { nodes: Record<string, { delay: string; loss: number }> };
  return nodes;
}

beforeAll(async () => {
  const port = await freePorts(3);
  await run('up', '--followers', '2', '--quorum', '2', '--delay', '0', '--port', `${port}`);
});

test('delays and loss stay when another node leads, when it starts again, and after down and up (failure 106)', async () => {
  await run('network', '--delay', '3,n3=4');
  await run('network', '--node', 'n3', '--loss', '0.01');
  await run('promote', 'n2');
  expect(await network()).toMatchObject({ n1: { delay: '3', loss: 0 }, n3: { delay: '4', loss: 0.01 } });
  await run('restart', 'n2');
  expect(await network()).toMatchObject({ n1: { delay: '3', loss: 0 }, n3: { delay: '4', loss: 0.01 } });
  await run('quorum', '1');
  await run('down');
  expect(await run('up')).toContain('write quorum 1,');
  expect(await run('status')).toContain('write quorum 1\n');
  await run('down');
  await run('up', '--quorum', '2');
  expect(await run('status')).toContain('write quorum 2\n');
  expect(await network()).toMatchObject({ n1: { delay: '3', loss: 0 }, n3: { delay: '4', loss: 0.01 } });
});

test('a node that was frozen while the network changed has it when it leads, and cuts outlive the restart of both ends (failure 160)', async () => {
  await run('promote', 'n2');
  await run('pause', 'n1');
  await run('network', '--delay', '6', '--seed', '12');
  await run('resume', 'all');
  await run('partition', 'n1', 'n3');
  await run('restart', 'n1', 'n3');
  const cuts = async () => (JSON.parse(await run('status', '-o', 'json')) as ClusterStatus).nodes.map(({ cut_from }) => cut_from);
  expect(await cuts()).toEqual([['n3'], [], ['n1']]);
  await run('partition', 'n3');
  const { stderr: late } = await runHere(home, ['restart', 'n3', '--wait-timeout', '2s']);
  expect(late).toContain('n3 is not: it runs, but is cut off from the leader; `kvctl heal` connects them');
  await run('heal');
  await run('restart', 'n1', 'n3');
  expect(await cuts()).toEqual([[], [], []]);
  await run('promote', 'n1');
  expect(JSON.parse(await run('network', '-o', 'json'))).toMatchObject({ seed: 12, nodes: { n2: { delay: '6' }, n3: { delay: '6' } } });
});
