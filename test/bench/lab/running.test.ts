/** `bench` on a user's program that is already running, and its options. programs.test.ts has programs that kvctl starts. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runHere } from '../../cli/here.ts';
import { Home } from '../../cli/kvctl.ts';
import { read, startStore, write } from '../../labs/small-store.ts';

test('servers that run are measured at the quorum that they have, or at each one that a command sets', { timeout: 60_000 }, async () => {
  using home = new Home();
  const shared = new Map<string, unknown>();
  const answer: Parameters<typeof startStore>[0] = ({ call, name, body }) =>
    call.startsWith('PUT ') ? write(shared, name, (body as { value?: unknown }).value) : read(shared, name, (value) => ({ value }));
  const [leader, follower] = [await startStore(answer), await startStore(answer)];
  const bench = (...words: string[]) =>
    runHere(home, ['bench', '--leader', leader.url, '--follower', `f=${follower.url}`, '--writes', '20', ...words]);
  const once = await bench('--quorum', '1', '-o', 'json', '--out', join(home.path, 'once'));
  expect(JSON.parse(once.stdout)).toMatchObject({
    results: [{ quorum: 1, successes: 20 }],
    parity: [{ node: 'f', status: 'match' }],
    lab: { is_submission: false },
  });
  const file = join(home.path, 'quorums');
  await bench('--quorums', '0,1', '--quorum-cmd', `echo {quorum} >> '${file}'`, '--out', join(home.path, 'both'));
  expect(readFileSync(file, 'utf8')).toBe('0\n1\n');
  expect(await bench()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--quorum-cmd') });
});

test('`bench` without a directory says how to measure the program in this one', async () => {
  using home = new Home();
  writeFileSync(join(home.path, 'compose.yaml'), '');
  expect((await runHere(home, ['bench', '--dry-run'])).stderr).toContain('`kvctl bench .` measures its program');
});

test.each([
  ['bench . --followers 3', '--followers: expected only for nodes of kvctl'],
  ['bench --mapping api.yaml', '--mapping: expected only with a directory'],
  ['bench . --delay lognormal:20,0.5', 'expected a range like 0-200'],
  ['parity . --full', '--full: expected none with a program of your own'],
  ['compare kvctl kvctl', 'got kvctl twice'],
])('`%s` is refused', async (words, why) => {
  using home = new Home();
  expect(await runHere(home, words.split(' '))).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(why) });
});
