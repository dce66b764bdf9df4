import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { sharedHome } from '../e2e/home-per-test.ts';
import { writeClusterState } from './cluster-state.ts';
import { runHere } from './here.ts';
import { finished, KVCTL, NODE } from './kvctl.ts';

const home = sharedHome();

describe('help', () => {
  test('without a command fits on one screen, and ends with the commands to begin with', async () => {
    const { exitCode, stdout } = await runHere(home, []);
    expect([exitCode, stdout.split('\n').length <= 24]).toEqual([0, true]);
    expect(stdout).toMatch(/ {2}kvctl up\n {2}kvctl put greeting hello\n {2}kvctl bench --quorums 1-5\n$/);
  });

  test('of a command is also shown by `kvctl help`', async () => {
    expect((await runHere(home, ['help', 'put'])).stdout).toBe((await runHere(home, ['put', '--help'])).stdout);
  });

  test('--version prints the version of package.json', async () => {
    const { version } = (await import('../../package.json', { with: { type: 'json' } })).default;
    expect((await runHere(home, ['--version'])).stdout).toBe(`${version}\n`);
  });
});

test('in a directory that was removed it says so, and names no bug', async () => {
  const prefix = ['sh', '-c', 'mkdir gone && cd gone && rmdir ../gone && exec "$@"', 'sh'];
  const ran = await home.kvctl(['bench', '--quorums', '1'], { prefix });
  expect(ran).toMatchObject({ exitCode: 1, stderr: 'kvctl: expected a current directory, but it was removed: change to another one\n' });
  expect(await home.kvctl(['down'], { prefix }), 'down needs the directory only for a note').toMatchObject({ exitCode: 0, stderr: '' });
});

test('the warning of Node before 24.15 that SQLite is experimental is hidden, and other warnings are not', async () => {
  const script = join(home.path, 'warn.cjs');
  const warnings = ['SQLite is an experimental feature', 'Glob is an experimental feature'];
  const calls = warnings.map((text) => `process.emitWarning('${text}', 'ExperimentalWarning');`);
  writeFileSync(script, `setImmediate(() => { ${calls.join(' ')} });`);
  const { stderr } = await home.kvctl(['--version'], { env: { NODE_OPTIONS: `--require ${JSON.stringify(script)}` } });
  expect(warnings.filter((text) => stderr.includes(text))).toEqual(['Glob is an experimental feature']);
});

describe('what others could have written', () => {
  test('is not run: the compile cache is in a directory of its user alone, or there is none (failure 57)', async () => {
    const [temporary = '', own = '', shared = ''] = ['tmp', 'own', 'shared'].map((name) => join(home.path, name));
    for (const directory of [temporary, join(shared, 'kvctl')]) mkdirSync(directory, { recursive: true });
    chmodSync(join(shared, 'kvctl'), 0o777);
    for (const XDG_CACHE_HOME of [own, shared]) await home.kvctl(['--version'], { env: { TMPDIR: temporary, XDG_CACHE_HOME } });
    expect([temporary, join(shared, 'kvctl')].map((directory) => readdirSync(directory))).toEqual([[], []]);
    expect(statSync(join(own, 'kvctl')).mode & 0o777).toBe(0o700);
    expect(readdirSync(join(own, 'kvctl'))).toHaveLength(1);
  });

  test('refuses a state directory that other users can write to (failure 62)', async () => {
    const shared = join(home.path, 'home');
    mkdirSync(shared);
    chmodSync(shared, 0o777);
    const refused = { exitCode: 1, stderr: expect.stringContaining('set KVCTL_HOME to another') };
    for (const words of [['up', '--dry-run'], ['status'], ['down']])
      expect(await runHere(home, words, { env: { KVCTL_HOME: shared } })).toMatchObject(refused);
  });
});

describe('an error', () => {
  test('names commands as the user has to type them: by npx, if that started kvctl, and with the cluster that was chosen', async () => {
    const env = { npm_config_user_agent: 'npm/11.0.0' };
    const { stderr } = await runHere(home, ['quorum', 'x', '-n', 'two'], { env });
    expect(stderr).toMatch(/^usage: npx kvctl quorum .*\nhelp: {2}npx kvctl quorum --help$/m);
    writeClusterState(home.path, 'two', ['n1', 'n2']);
    const { stdout } = await runHere(home, ['status', '-n', 'two'], { env });
    expect(stdout).toMatch(/^start the cluster again with `npx kvctl up -n two`$/m);
  });

  test('has its stack only with KVCTL_DEBUG', async () => {
    expect((await runHere(home, ['get', 'a'])).stderr).not.toContain('    at ');
    expect((await runHere(home, ['get', 'a'], { env: { KVCTL_DEBUG: '1' } })).stderr).toContain('    at ');
  });
});

describe('the result', () => {
  test('ends quietly when its reader has gone', async () => {
    const child = home.start(['--help']);
    child.stdout?.destroy();
    expect(await finished(child)).toMatchObject({ exitCode: 0, stderr: '' });
  });

  test('that cannot be written is an error', async () => {
    // Its stdout is open only for reading.
    const child = spawn('sh', ['-c', '"$0" "$1" completion bash 1</dev/null', NODE, KVCTL], { env: home.env() });
    expect(await finished(child)).toMatchObject({
      exitCode: 1,
      stderr: expect.stringMatching(/^kvctl: expected to write the result to stdout, got EBADF/),
    });
  });
});

test('run suggests the file whose name was typed without its ending', async () => {
  writeFileSync(join(home.path, 'mine.yaml'), 'name: mine');
  expect(await home.kvctl(['run', 'mine'])).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('kvctl run mine.yaml`') });
});
