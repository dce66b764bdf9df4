/** Every view names the settings that differ from the defaults, and the command that repeats a run is accepted. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { accessTo } from '../../../src/cluster/inspect/cluster-ref.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { KvClient } from '../../../src/store/client/kv-client.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { sharedHome } from '../home-per-test.ts';

const home = sharedHome();
const run = (line: string): Promise<string> => succeed(home, ...line.split(' '));
const printed = async (line: string): Promise<string> => (await runHere(home, line.split(' '))).marked.replace(/\s+/g, ' ');

test('up, status and the forecast name a loss and a variable from before a restart', async () => {
  const variables = '--set QUORUM_TIMEOUT_MS=9000 --set WINDOW=2 --set FAULT_INJECTION=on';
  await run(`up --followers 4 --quorum 1 --delay 1,n3=3 --port ${await freePorts(5)} ${variables}`);
  await run('network --node n3 --loss 0.07');
  await run('down');
  for (const line of ['up', 'up', 'status', 'bench --dry-run']) {
    const text = await printed(line);
    expect(text).toContain('loss 7 % to n3, QUORUM_TIMEOUT_MS=9000, FAULT_INJECTION=on');
    expect(text).toContain('n3=3');
  }
});

test('the forecast uses the quorum timeout of the nodes', async () => {
  const { forecast } = JSON.parse(await run('bench --dry-run --quorums 1 --delay 7000 -o json'));
  expect(forecast).toMatchObject([{ model_ms: 7000, timeout_share: 0 }]);
});

test('a run stores the settings, and its command is accepted with and without the cluster', async () => {
  await run('promote n3');
  await run('network --node n1 --delay 2');
  await run('partition n2 n4');
  await run('kill n5');
  const state = loadState('default', home.path);
  await new KvClient(accessTo(state)).setFaults(`${state.nodes[1]?.url}`, { disk_delay: '1' });
  const folder = join(home.path, 'run');
  await home.kvctl(['bench', '--quorums', '1', '--writes', '5', '--initial-warmup', '0', '--out', folder]);
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  expect(JSON.parse(read('summary.json')).cluster_settings).toMatchObject({
    quorum: 1,
    links: { n1: { delay: '2', loss: 0 } },
    cuts: ['n2-n4'],
    slow_disks: { n2: '1' },
    down: ['n5'],
  });
  expect(read('report.html')).toContain(
    'conditions: n3 as the leader, disk delay 1 ms at n2, QUORUM_TIMEOUT_MS=9000, FAULT_INJECTION=on, n2-n4 cut, n5 down.',
  );
  const command = `${JSON.parse(read('outcome.json'))
    .command.replace(/^.* bench /, 'bench ')
    .replaceAll("'", '')} --dry-run`;
  expect(await run(command)).toContain('"default", running');
  await run('down');
  expect(await run(command)).toContain('2,n2=1,n4=1,n5=1');
});
