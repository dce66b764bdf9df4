/** What kvctl says after ordinary accidents, and where a log is incomplete. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { endProcesses } from '../../../src/cluster/drivers/process/spawn.ts';
import { loadState } from '../../../src/cluster/state/state-file.ts';
import { host } from '../../../src/io/host/host.ts';
import { runHere, succeed } from '../../cli/here.ts';
import { finished, KVCTL, NODE } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { needs } from '../../support/capabilities.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

const ROOT = join(import.meta.dirname, '../../..');

function kvctl(line: string): ReturnType<typeof finished> {
  return finished(spawn(NODE, [KVCTL, ...line.split(' ')], { cwd: home.path, env: home.env() }));
}

async function up(options: string): Promise<void> {
  expect(await kvctl(`up --delay 0 --port ${await freePorts(3)} ${options}`)).toMatchObject({ exitCode: 0 });
}

test('the nodes of a deleted state directory are named and keep running, also beside a new cluster', async (context) => {
  needs(context, '/proc');
  await up('--followers 1');
  const pids = loadState('default', home.path).nodes.flatMap(({ pid }) => pid ?? []);
  const orphans = host.findProcesses(pids);
  onTestFinished(() => endProcesses(orphans, 0));
  rmSync(join(home.path, 'clusters'), { recursive: true });
  await up('--followers 1');
  // A node that has lost only its log is not named.
  rmSync(join(home.path, 'clusters/default/logs/n1.log'));
  for (const command of ['doctor', 'down --all']) {
    const { stdout, stderr } = await kvctl(command);
    const named = /`kill ([\d ]+)`/.exec(stdout + stderr)?.[1]?.split(' ');
    expect(new Set(named?.map(Number)), command).toEqual(new Set(pids));
  }
  expect(host.findProcesses(pids)).toHaveLength(2);
});

test('the table of runs calls a killed run unfinished', async () => {
  await up('--followers 1');
  const child = home.start(['bench', '--writes', '1000000']);
  onTestFinished(() => void child.kill('SIGKILL'));
  await expect.poll(async () => (await kvctl('report --list -o csv')).stdout).toContain(',running,');
  child.kill('SIGKILL');
  expect((await kvctl('report --list')).stdout).toMatch(/-bench +unfinished /);
});

test('bench says how many of the measured writes the log lacks', async () => {
  await up('--followers 1 --store memory --set LOG_LEVEL=debug');
  const { stderr } = await kvctl('bench --writes 3000 --initial-warmup 0 --warmup 0');
  const { stdout } = await kvctl('logs n1 --lines all');
  const logged = stdout.split('\n').filter((line) => line.includes(' accepted ') && !line.includes('delete=true'));
  expect(stderr).toContain(`log omits ${3_000 - logged.length} of the measured writes`);
});

test('logs -f follows the further nodes of a cluster that is created again', async () => {
  await up('--followers 1');
  const child = home.start(['logs', '-f']);
  onTestFinished(() => void child.kill());
  let output = '';
  child.stdout?.on('data', (chunk) => {
    output += chunk;
  });
  await expect.poll(() => output).toContain(' n2 info');
  await kvctl('down --purge');
  await up('--followers 2');
  await expect.poll(() => output).toContain(' n3 info');
});

test('a log counts the lines that a full pipe did not take, even if no further line follows', async () => {
  // The first use of `process.stdout` makes the pipe non-blocking, as it is in a node.
  const program = `
    import { openLog } from './src/io/log.ts';
    process.stdout.write('');
    const log = openLog(() => 'n1', 'info');
    for (let line = 0; line < 50_000; line++) log.info('a line');
    process.stderr.write('done');
    process.stdin.resume();`;
  const child = spawn(NODE, ['--input-type=module', '--no-warnings', '--eval', program], { cwd: ROOT });
  onTestFinished(() => void child.kill());
  await once(child.stderr, 'data');
  let total = 0;
  createInterface(child.stdout).on('line', (line) => {
    total += JSON.parse(line).lines ?? 1;
  });
  await expect.poll(() => total).toBe(50_000);
});

test('status and down report deleted data files, and the advice saves the keys', async () => {
  await up('--followers 2');
  await succeed(home, 'put', 'a', '1');
  const data = join(home.path, 'clusters/default/data');
  const warningOfStatus = async (): Promise<string> => (await runHere(home, ['status'])).stderr;
  rmSync(join(data, 'n2'), { recursive: true });
  expect(await warningOfStatus()).toMatch(/files of n2 are missing.*`kvctl restart n2`/s);
  await succeed(home, 'restart', 'n2');
  expect(await warningOfStatus()).toBe('');

  rmSync(data, { recursive: true });
  expect(await warningOfStatus()).toMatch(/files of n1, n2, n3 are missing.*`kvctl list -o ndjson > keys.ndjson`/s);
  const saved = join(home.path, 'keys.ndjson');
  writeFileSync(saved, await succeed(home, 'list', '-o', 'ndjson'));
  expect(await succeed(home, 'down')).toContain('its data was not found');
  await succeed(home, 'down', '--purge');
  await up('--followers 0');
  await succeed(home, 'put', '--from', saved);
  expect(await succeed(home, 'get', 'a')).toBe('1\n');
});

test('status advises no purge while a node has its files', async () => {
  await up('--followers 2 --quorum 2');
  await succeed(home, 'put', 'a', '1');
  const data = join(home.path, 'clusters/default/data');
  const warningOfStatus = async (): Promise<string> => (await runHere(home, ['status'])).stderr;
  rmSync(join(data, 'n1'), { recursive: true });
  expect(await warningOfStatus()).toMatch(/files of n1 are missing.*`kvctl promote n2`/s);
  await succeed(home, 'promote', 'n2');
  await succeed(home, 'restart', 'n1');

  await succeed(home, 'kill', 'n2');
  rmSync(join(data, 'n3'), { recursive: true });
  const warning = await warningOfStatus();
  const advice = /`kvctl list --node (n\d) -o ndjson > keys.ndjson`\s+then get a leader.*`kvctl restart n2`/s;
  const [, source = ''] = advice.exec(warning) ?? expect.fail(warning);
  expect(await succeed(home, 'list', '--node', source, '-o', 'ndjson')).toContain('"a"');
});

test('without a leader, status advises saving the keys of the most advanced node, and first resuming a paused one', async () => {
  await up('--followers 2 --quorum 1');
  await succeed(home, 'partition', 'n2');
  await succeed(home, 'put', 'a', '1');
  await succeed(home, 'kill', 'n1');
  await succeed(home, 'pause', 'n3');
  rmSync(join(home.path, 'clusters/default/data'), { recursive: true });
  const warningOfStatus = async (): Promise<string> => (await runHere(home, ['status'])).stderr;
  expect(await warningOfStatus()).toMatch(/first run `kvctl resume n3`, and `kvctl status` again\n$/);
  await succeed(home, 'resume', 'n3');
  await expect.poll(warningOfStatus).toContain('`kvctl list --node n3 -o ndjson > keys.ndjson`');
  expect(await succeed(home, 'list', '--node', 'n3', '-o', 'ndjson')).toContain('"a"');
});

test.each([
  { linked: '', file: 'data/n1/data.sqlite' },
  { linked: 'data', file: 'n1/data.sqlite' },
  { linked: 'data/n1', file: 'data.sqlite' },
])('down --purge follows no link to $file, and says what it has left', async ({ linked, file }) => {
  await up('--followers 0');
  await succeed(home, 'down');
  const link = join(home.path, 'clusters/default', linked);
  const target = join(home.path, 'other-disk');
  renameSync(link, target);
  symlinkSync(target, link);
  const { exitCode, stdout, stderr } = await runHere(home, ['down', '--purge', '-o', 'json']);
  expect(exitCode).toBe(0);
  expect(JSON.parse(stdout)).toMatchObject({ is_purged: false, left_paths: [expect.stringMatching(/other-disk$/)] });
  expect(stderr).toMatch(/warning: .* it has left .*other-disk\n$/);
  expect(existsSync(join(target, file))).toBe(true);
  expect(existsSync(join(home.path, 'clusters/default'))).toBe(false);
});

test('down names the clusters that keep running, if it has stopped nothing', async () => {
  await up('--followers 0 -n homework');
  const { exitCode, stderr } = await runHere(home, ['down']);
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: 'cluster "homework" keeps running: `kvctl down -n homework` stops it\n' });
  await succeed(home, 'down', '-n', 'homework');
  expect((await runHere(home, ['down'])).stderr).toBe('');
});
