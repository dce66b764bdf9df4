/** One byte of a stopped node's data file changes. No command serves the wrong value, and those that kvctl prints bring the node back. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { runHere } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

const TO_PURGE = { exitCode: 4, stderr: expect.stringContaining('`kvctl restart n2 --purge`') };
const withAnotherValue = (text: string) => text.replaceAll('balance-1000', 'balance-9000');

/** Starts a cluster with one key, stops it, and changes the data files of these nodes. */
async function damaged(followers: number, nodes: string, options = `--quorum ${followers}`, change = withAnotherValue) {
  const home = homeOfTest();
  const kvctl = (words: string) => runHere(home, words.split(' '));
  const port = await freePorts(followers + 1);
  // `down` does not wait for followers that lack a write.
  const putEverywhere = `put money balance-1000 --quorum ${followers}`;
  for (const words of [`up --followers ${followers} ${options} --delay 0 --port ${port}`, putEverywhere, 'down'])
    expect(await kvctl(words)).toMatchObject({ exitCode: 0 });
  for (const node of nodes.split(',')) {
    const file = join(clusterPaths('default', home.path).dataRoot, node, 'data.sqlite');
    const text = readFileSync(file, 'latin1');
    expect(text).toContain('balance-1000');
    writeFileSync(file, change(text), 'latin1');
  }
  return kvctl;
}

test('the other nodes start without it, `status` shows the cause, and `restart --purge` fills it again (failures 61, 210)', async () => {
  const kvctl = await damaged(2, 'n2');
  const cause = 'the data of n2 are damaged: the row of key "money" was changed';
  expect(await kvctl('up')).toMatchObject({ exitCode: 4, stderr: expect.stringContaining(cause) });
  expect((await kvctl('status')).stdout).toMatch(new RegExp(`\`kvctl restart n2 --purge\`.*\nn2 could not start: ${cause}`));
  const { nodes } = JSON.parse((await kvctl('status -o json')).stdout);
  expect(nodes[1].damage).toEqual({ finding: expect.stringContaining(cause), is_acceptable: true });
  expect(readFileSync(nodes[1].log, 'utf8'), 'the node itself reports it').toContain(`"damage":${JSON.stringify(nodes[1].damage)}`);
  expect(await kvctl('get money --read linearizable')).toMatchObject({ stdout: 'balance-1000\n' });
  // A changed value is not accepted while a leader has the right one.
  expect(await kvctl('restart n2 --force')).toMatchObject(TO_PURGE);
  expect(await kvctl('restart n2 --purge')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('promote n2')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('get money --read linearizable')).toMatchObject({ stdout: 'balance-1000\n' });
  expect(await kvctl('put money balance-5')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('parity --full --wait 20s')).toMatchObject({ exitCode: 0 });
});

test('`restart --force` waits for the next leader before it accepts a changed value', async () => {
  const kvctl = await damaged(4, 'n2', '--quorum 2 --failover 1s');
  await kvctl('up');
  expect(await kvctl('kill n1')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('restart n2 --force')).toMatchObject(TO_PURGE);
});

test('`restart --force` starts the other nodes although the data of one cannot be read', async () => {
  const kvctl = await damaged(2, 'n2', '--quorum 1', () => 'broken');
  await kvctl('up');
  expect(await kvctl('restart n2,n3 --force')).toMatchObject(TO_PURGE);
  expect((await kvctl('status')).stdout).toMatch(/n3 +follower +running/);
});

/** Returns the commands that a text advises. */
const commandsIn = (text: string): string[] => text.match(/(?<=`kvctl )[^`]+(?=`)/g) ?? [];

test('`restart --force` does not accept the damaged data of a leader whose followers are intact (failure 210)', async () => {
  const kvctl = await damaged(2, 'n1', '--quorum 1');
  // No node runs yet, so the command has to start the followers to find out.
  const refused = await kvctl('restart --force');
  const advised = commandsIn(refused.stderr);
  expect([refused.exitCode, advised]).toEqual([4, ['promote n2', 'restart n1 --purge']]);
  for (const words of advised) expect(await kvctl(words)).toMatchObject({ exitCode: 0 });
  expect(await kvctl('get money --node n1')).toMatchObject({ stdout: 'balance-1000\n' });
});

test('with two damaged followers, all advice names the same commands, and they lose nothing (failure 210)', async () => {
  const kvctl = await damaged(2, 'n2,n3', '--quorum 1');
  await kvctl('up');
  const [purge, promote] = ['restart n2,n3 --purge --force', 'promote n1 --force'];
  expect(commandsIn((await kvctl('status')).stdout)).toEqual([purge, promote]);
  for (const words of ['restart n2 --purge', 'restart n2 --force'])
    expect(commandsIn((await kvctl(words)).stderr)).toEqual([purge, promote]);
  const { exitCode, stderr } = await kvctl(purge);
  expect(exitCode, 'the advised command succeeds').toBe(0);
  expect(stderr).toContain('--force continues, and loses writes that only n2, n3 had');
  expect(commandsIn(stderr)).toEqual([promote]);
  expect(await kvctl(promote)).toMatchObject({ exitCode: 0 });
  expect(await kvctl('parity --full --wait 20s')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('get money --node n3')).toMatchObject({ stdout: 'balance-1000\n' });
});

test('a node that is alone goes on with what is left, if that is asked for (failure 210)', async () => {
  const kvctl = await damaged(0, 'n1');
  expect(await kvctl('up')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('`kvctl restart n1 --force` goes on with what is left'),
  });
  expect(await kvctl('restart n1 --force')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('n1 goes on with 1 damaged key, whose value may be wrong: "money"'),
  });
  expect(await kvctl('get money')).toMatchObject({ stdout: 'balance-9000\n' });
  // It has become the node's own data.
  expect(await kvctl('restart n1')).toMatchObject({ exitCode: 0 });
});

test('`up` does not wait for a leader that has lost its data, and advises a promotion that keeps the key', async () => {
  const home = homeOfTest();
  const kvctl = (words: string) => runHere(home, words.split(' '));
  for (const words of [`up --followers 2 --quorum 2 --delay 0 --port ${await freePorts(3)}`, 'put money 1000', 'down'])
    expect(await kvctl(words)).toMatchObject({ exitCode: 0 });
  rmSync(join(clusterPaths('default', home.path).dataRoot, 'n1'), { recursive: true });
  const refused = await kvctl('up');
  expect(refused).toMatchObject({ exitCode: 4, stderr: expect.stringContaining('there is no leader, because n1 lost its data') });
  expect(commandsIn(refused.stderr)).toEqual(['promote n2']);
  expect(await kvctl('promote n2')).toMatchObject({ exitCode: 0 });
  expect(await kvctl('get money')).toMatchObject({ stdout: '1000\n' });
});
