import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parseSpec } from '../../../../../../src/cluster/spec/spec.ts';
import { checkEngines } from '../../../../../../src/extensions/databases/engines/doctor.ts';
import { containerDriver } from '../../../../../../src/extensions/databases/engines/drivers/container-driver.ts';
import { findProgram, serverUserOf, versionOf } from '../../../../../../src/extensions/databases/engines/programs.ts';
import { requireEngine } from '../../../../../support/require.ts';

/** Makes a program that tells its version as a database does. */
function install(name: string, words: string): { readonly directory: string; readonly file: string } {
  const directory = mkdtempSync(join(tmpdir(), 'kvctl-test-programs-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, name);
  writeFileSync(file, `#!/bin/sh\necho '${words}'\n`, { mode: 0o755 });
  return { directory, file };
}

function setPath(...directories: readonly string[]): void {
  const { PATH } = process.env;
  onTestFinished(() => {
    process.env['PATH'] = PATH;
  });
  process.env['PATH'] = directories.join(':');
}

test('a database that is too old is named with the version that is needed, also by doctor (failure 102)', async () => {
  const redis = install('redis-server', 'Redis server v=6.0.16 sha=00000000:0 malloc=jemalloc-5.2.1 bits=64 build=a3fdef44459b3ad6');
  const etcd = install('etcd', 'etcd Version: 3.3.25');
  setPath(redis.directory, etcd.directory);
  const message = `expected Redis 7.0 or newer on this machine, found 6.0.16 (${redis.file}): install a newer one (\`conda install`;
  expect(() => findProgram('redis')).toThrow(message);
  expect(() => findProgram('etcd')).toThrow(`expected etcd 3.4 or newer on this machine, found 3.3.25 (${etcd.file})`);
  expect(checkEngines().find(({ id }) => id === 'engines')?.advice).toContain(message);
});

test('a database that is missing is named with the commands that install it, and one that tells no version is taken', () => {
  setPath(install('etcd', '').directory);
  const commands = '`apt-get install redis-server`, `brew install redis`, `conda install -c conda-forge redis-server`';
  expect(() => findProgram('redis')).toThrow(`found no redis-server or valkey-server; install it with one of ${commands}`);
  expect(versionOf('etcd')).toMatch(/^etcd of an unknown version \(.*etcd\)$/);
});

test('a new enough database is taken, although an old one is found first', () => {
  const old = install('redis-server', 'Redis server v=6.2.14 sha=00000000:0');
  const valkey = install('valkey-server', 'Valkey server v=8.1.1 sha=00000000:0');
  const etcd = install('etcd', 'etcd Version: 3.10.0');
  setPath(old.directory, valkey.directory, etcd.directory);
  expect(versionOf('redis')).toBe(`Redis 8.1.1 (${valkey.file})`);
  expect(findProgram('etcd')).toBe(etcd.file);
});

test('existing data get the major version of PostgreSQL that created them, even if a newer one is found first', () => {
  const [newer, older] = [install('postgres', 'postgres (PostgreSQL) 98.1'), install('postgres', 'postgres (PostgreSQL) 97.4')];
  for (const { directory } of [newer, older]) chmodSync(directory, 0o755);
  setPath(newer.directory, older.directory);
  expect([findProgram('postgres'), findProgram('postgres', '97')]).toEqual([newer.file, older.file]);
  expect(() => findProgram('postgres', '96')).toThrow(`need PostgreSQL 96, found only 98.1 (${newer.file}), 97.4`);
});

test('as root, a PostgreSQL that its user cannot reach is passed over, or named', (context) => {
  context.skip(serverUserOf('postgres') === null, 'needs root');
  requireEngine(context, 'postgres');
  const hidden = install('postgres', 'postgres (PostgreSQL) 95.1');
  setPath(hidden.directory);
  expect(() => findProgram('postgres', '95')).toThrow(`the user postgres may not run ${hidden.file}`);
  expect(findProgram('postgres')).not.toBe(hidden.file);
});

test('a rootless Docker whose containers cannot have the network of this machine is refused for that', async () => {
  setPath(install('docker', '29.4.3 [name=seccomp,profile=builtin name=rootless name=cgroupns]').directory);
  const spec = parseSpec({ name: 'lab', store: 'redis', target: 'compose' });
  await expect(containerDriver('redis').prepare(spec, {})).rejects.toMatchObject({
    code: 'no_engine',
    message: expect.stringContaining('Docker 29.4.3 is rootless'),
  });
});
