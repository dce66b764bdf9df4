/** Readers paste the `--dry-run` commands of the first pages in any order, so each must work whether or not `kvctl up` came before. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { writeStateOfServers } from '../cli/cluster-state.ts';
import { runHere } from '../cli/here.ts';
import { Home } from '../cli/kvctl.ts';
import { NodesHere } from '../support/nodes-here.ts';

const BEGIN_HERE = ['installation.md', 'first-cluster.md', 'sweep.md', 'parity.md', 'scenarios.md', 'containers.md'];
const PAGES = ['README.md', ...[...BEGIN_HERE, 'choose-a-quorum.md'].map((page) => `docs/${page}`)];

/** The summaries that `ping` prints for two hosts. */
const PINGS = 'rtt min/avg/max/mdev = 1/2/3/1 ms\nrtt min/avg/max/mdev = 8/9/10/1 ms\n';

/** Returns the commands with `--dry-run` in the inline code and the `console` blocks of a page, without the word `kvctl`. */
function dryRunCommands(page: string): string[] {
  const text = readFileSync(join(packageRoot, page), 'utf8');
  const commands = [...text.matchAll(/(?:`|^\$ )kvctl ([^`\n]+)/gm)].map(([, command = '']) => command);
  return commands.filter((command) => command.includes('--dry-run'));
}

const COMMANDS = PAGES.flatMap(dryRunCommands);

test('the commands are found in the pages', () => {
  expect(COMMANDS).toContain('bench --dry-run --wide --delay n2=1,n3=12');
  expect(COMMANDS).toContain('bench --dry-run --engine postgres --delay n2=0.4,n3=0.9,n4=12');
});

test.each(COMMANDS)('`kvctl %s` prints the same with and without a default cluster', async (command) => {
  using home = new Home();
  const pings = join(home.path, 'pings.txt');
  writeFileSync(pings, PINGS);
  // Without a seed, each run would draw its own.
  const words = [...command.replace('pings.txt', pings).split(' '), '--seed', '1'];
  const withoutCluster = await runHere(home, words);
  expect(withoutCluster).toMatchObject({ exitCode: 0 });

  const nodes = await NodesHere.plan({ followers: 5, quorum: 3 });
  await nodes.startAll();
  const urls = nodes.cluster.nodes.map(({ url }) => url);
  writeStateOfServers(home.path, urls, { quorum: 3 });
  expect(await runHere(home, words)).toMatchObject({ exitCode: 0, stdout: withoutCluster.stdout });
});
