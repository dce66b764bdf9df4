/** What can go wrong while kvctl downloads a newer Node. release.test.ts downloads the real one. */
import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import { finished, Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';

test('only a complete download with the right checksum stays, also after Ctrl-C and if two run at a time', async () => {
  using home = new Home();
  const cache = join(home.path, 'cache');
  for (const directory of [cache, join(home.path, 'package', 'bin')]) mkdirSync(directory, { recursive: true });
  writeFileSync(join(home.path, 'package', 'bin', 'node'), '#!/bin/sh\n', { mode: 0o755 });
  writeFileSync(join(home.path, 'package', 'package.json'), JSON.stringify({ name: 'small', version: '1.0.0' }));
  const archive = execFileSync('tar', ['-cz', 'package'], { cwd: home.path });
  const right = `sha512-${createHash('sha512').update(archive).digest('base64')}`;
  await using server = createServer(({ url, headers }, response) => {
    const versions = { '1.0.0': { name: 'small', version: '1.0.0', dist: { tarball: `http://${headers.host}/archive` } } };
    if (url !== '/silent') response.end(url === '/archive' ? archive : JSON.stringify({ versions }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const start = (name: string, integrity: string, port = (server.address() as AddressInfo).port) => {
    const args = JSON.stringify([{ name, version: '1.0.0', integrity }, cache, join(cache, 'done', 'node')]);
    // npm passes the settings of an .npmrc to its scripts in this form.
    const settings = { npm_config_registry: `http://127.0.0.1:${port}`, npm_config_allow_scripts: 'esbuild' };
    const env = { PATH: process.env['PATH'], HOME: home.path, ...settings };
    return spawn(process.execPath, ['-e', `require('./bin/bootstrap/download-node.cjs').downloadNode(...${args})`], {
      cwd: packageRoot,
      env,
    });
  };
  expect((await finished(start('small', 'sha512-other'))).stderr).toContain('has a wrong checksum');
  expect((await finished(start('small', right, await freePorts(1)))).stderr).toMatch(
    /npm could not download one \(.*ECONNREFUSED.*npm_config_registry/,
  );
  const waiting = start('silent', right);
  await once(server, 'request');
  waiting.kill('SIGINT');
  expect(await finished(waiting)).toMatchObject({ exitCode: 105, stderr: '' });
  expect(readdirSync(cache)).toEqual([]);
  expect(await Promise.all([1, 2].map(() => finished(start('small', right))))).toMatchObject([{ exitCode: 0 }, { exitCode: 0 }]);
  expect(readdirSync(cache, { recursive: true })).toEqual(['done', 'done/node']);
});
