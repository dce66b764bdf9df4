/** A killed node loses the end of its SQLite log. No acknowledged write is lost while a node has it, and no loss is silent. */
import { rmSync, statSync, truncateSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { clusterPaths } from '../../../src/cluster/state/paths.ts';
import { COMMIT_MARK_FILE } from '../../../src/store/node/store/commit-mark.ts';
import { runHere } from '../../cli/here.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

/** Starts three nodes with the key `early`. */
async function started(quorum: number) {
  const home = homeOfTest();
  const kvctl = (words: string) => runHere(home, words.split(' '));
  const succeed = async (...commands: readonly string[]): Promise<void> => {
    for (const words of commands) expect(await kvctl(words), words).toMatchObject({ exitCode: 0 });
  };
  const fileOf = (node: string, name: string) => join(clusterPaths('default', home.path).dataRoot, node, name);
  /** Returns a function that cuts off what the node's log gets from now on. */
  const cutLater = (node: string): (() => void) => {
    const log = fileOf(node, 'data.sqlite-wal');
    const { size } = statSync(log);
    return () => truncateSync(log, size);
  };
  await succeed(`up --followers 2 --quorum ${quorum} --delay 0 --port ${await freePorts(3)}`, 'put early 1 --quorum 2');
  return { kvctl, succeed, fileOf, cutLater, loseMark: (node: string) => rmSync(fileOf(node, COMMIT_MARK_FILE)) };
}

test('a leader that lost the end of its log does not lead, and the advised promotion loses nothing (failure 214)', async () => {
  const { kvctl, succeed, cutLater } = await started(2);
  const cut = cutLater('n1');
  await succeed('put late 2', 'kill n1');
  cut();
  expect(await kvctl('restart n1')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringMatching(/there is no leader, because n1 lost stored writes\n.*`kvctl promote n2`/),
  });
  expect((await kvctl('status')).stdout).toMatch(/^cluster "default": no leader\n(.*\n)+n1 +candidate +outdated /);
  expect(await kvctl('parity')).toMatchObject({
    exitCode: 1,
    stdout: '',
    stderr: 'kvctl: there is no leader\nmake another node lead with `kvctl promote n2`\n',
  });
  await succeed('promote n2', 'parity --full --wait 20s');
  expect(await kvctl('get late --node n1')).toMatchObject({ stdout: '2\n' });
});

test('a leader that also lost its commit mark does not make the followers roll back (failure 214)', async () => {
  const { kvctl, succeed, cutLater, loseMark } = await started(2);
  const cut = cutLater('n1');
  await succeed('put late 2', 'kill all');
  cut();
  loseMark('n1');
  // If a heartbeat came before the kill, the followers remember that n1 had more, and it does not lead.
  if ((await kvctl('restart')).exitCode !== 0) await succeed('promote n2');
  expect(await kvctl('get late')).toMatchObject({ stdout: '2\n' });
});

test('a follower that lost the end of its log is not promoted while the intact copy is down (failure 214)', async () => {
  const { kvctl, succeed, cutLater } = await started(1);
  await succeed('kill n3');
  const cut = cutLater('n2');
  await succeed('put late 2', 'kill n1,n2');
  cut();
  await kvctl('restart n2,n3');
  for (const node of ['n2', 'n3']) expect((await kvctl(`promote ${node}`)).stderr).toMatch(/n2 lost stored writes.*start n1/s);
  await succeed('restart n1', 'parity --full --wait 20s');
  expect(await kvctl('get late --node n2')).toMatchObject({ stdout: '2\n' });
});

test('a rollback that may lose an acknowledged write is reported until it was listed (failure 214)', async () => {
  const { kvctl, succeed, cutLater, loseMark } = await started(1);
  await succeed('kill n3');
  const cut = cutLater('n2');
  await succeed('put late 2', 'kill n1,n2');
  cut();
  loseMark('n2');
  await kvctl('restart n2,n3');
  await succeed('promote n2');
  const warning = 'n1 rolled back at least 1 write that may have been acknowledged; `kvctl list --rolled-back --node n1` shows it';
  // The second restart shows that the node has stored the warning.
  for (const words of ['restart n1', 'restart n1']) expect((await kvctl(words)).stderr).toContain(warning);
  await succeed('list other --rolled-back --node n1');
  expect((await kvctl('heal')).stderr).toContain(warning);
  expect((await kvctl('status')).stdout).toContain(warning);
  expect((await kvctl('list --rolled-back --node n1')).stdout).toMatch(/late +"?2"? +1\.2 +- +perhaps/);
  expect((await kvctl('status')).stdout).not.toContain('rolled back');
  expect((await kvctl('restart n1')).stderr).not.toContain('rolled back');
});

test('data files that are restored without their hard state are not a first start, and the advised command keeps them', async () => {
  const { kvctl, succeed, fileOf } = await started(1);
  await succeed('restart n1', 'put late old', 'down');
  for (const node of ['n1', 'n2', 'n3']) rmSync(fileOf(node, 'hard-state.json'));
  expect(await kvctl('up')).toMatchObject({
    exitCode: 4,
    stderr: expect.stringMatching(/n1 has data, but the file hard-state.json is missing\n.*`kvctl promote n1 --force`/),
  });
  await succeed('promote n1 --force', 'put late new', 'parity --full --wait 20s');
  expect(await kvctl('get late')).toMatchObject({ stdout: 'new\n' });
  expect(await kvctl('get early --node n3')).toMatchObject({ stdout: '1\n' });
});
