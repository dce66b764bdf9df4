/** What each way in which a command can end does to the link `runs/latest`. */
import { readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { MEASURED } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const BENCH = 'bench --followers 1 --quorums 1 --writes 2 --delay 0 --initial-warmup 0';
const kvctl = (line: string) => home.kvctl(line.split(' '));
const linked = (): string => readlinkSync(join(home.path, 'runs', 'latest'));

async function measure(): Promise<string> {
  const { exitCode, stderr } = await kvctl(`${BENCH} --port ${await freePorts(2)}`);
  expect(MEASURED, stderr).toContain(exitCode);
  return linked();
}

test('a command that makes no run below runs/ leaves the link alone', async () => {
  const run = await measure();
  const endings = {
    [`${BENCH} --dry-run`]: 0,
    'bench --quorums 9 --followers 1': 2,
    'chaos --followers 0': 2,
    'run missing.yaml --dry-run': 1,
    [`bench --database postgres://127.0.0.1:${await freePorts(1)}/none --out elsewhere`]: 1,
  };
  for (const [line, exitCode] of Object.entries(endings))
    expect([line, (await kvctl(line)).exitCode, linked()]).toEqual([line, exitCode, run]);
  await kvctl('bench --restore');
  expect(linked()).toBe(run);
});

test.for<[string, number, () => Promise<string>]>([
  ['an invalid scenario file', 104, async () => 'run invalid.yaml'],
  ['a database that does not respond', 1, async () => `bench --database postgres://127.0.0.1:${await freePorts(1)}/none`],
  ['nodes that do not start in time', 4, async () => `${BENCH} --port ${await freePorts(2)} --wait-timeout 1ms`],
])('after %s, `latest` is refused instead of meaning the earlier run', async ([, exitCode, lineOf]) => {
  const run = await measure();
  writeFileSync(join(home.path, 'invalid.yaml'), 'name: invalid\nsteps: [{ sing: n1 }]\n');
  expect((await kvctl(await lineOf())).exitCode).toBe(exitCode);
  expect(linked).toThrow('ENOENT');
  for (const line of ['report', `compare ${run} latest`])
    expect(await kvctl(line)).toMatchObject({ exitCode: 1, stderr: expect.stringContaining(`the newest run with results is ${run}`) });
});
