import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { findProgram } from '../../../../../src/extensions/databases/engines/programs.ts';
import { findInPath } from '../../../../../src/io/find-in-path.ts';
import { freePorts } from '../../../../cluster/sandbox.ts';
import { homeOfTest } from '../../../../e2e/home-per-test.ts';
import { requireEngine, requireOrSkip } from '../../../../support/require.ts';

test('a primary of MariaDB takes writes after a restart within the second of its last start', async (ctx) => {
  requireEngine(ctx, 'mariadb');
  requireOrSkip(ctx, 'faketime', findInPath('faketime') !== null, 'faketime is not installed');
  const home = homeOfTest();
  const kvctl = async (line: string, env: Record<string, string> = {}): Promise<void> => {
    const { exitCode, stderr } = await home.kvctl(line.split(' '), { env });
    expect(exitCode, `${line}\n${stderr}`).toBe(0);
  };
  // With this program, the clock of each server begins at the same time.
  const library = execFileSync('faketime', ['-m', 'now', 'printenv', 'LD_PRELOAD'], { encoding: 'utf8' }).trim();
  const variables = `LD_PRELOAD='${library}' FAKETIME='@2030-01-01 00:00:00'`;
  writeFileSync(join(home.path, 'mariadbd'), `#!/bin/sh\n${variables} exec '${findProgram('mariadb')}' "$@"\n`, { mode: 0o755 });
  const withSameClock = { PATH: `${home.path}${delimiter}${process.env['PATH']}` };

  await kvctl(`up --engine mariadb --followers 1 --quorum 0 --delay 0 --port ${await freePorts(20)} --wait-timeout 60s`);
  for (const value of ['first', 'second']) {
    await kvctl('kill n1');
    await kvctl('restart n1 --wait-timeout 60s', withSameClock);
    await kvctl(`put a ${value} --timeout 30s`);
  }
  await kvctl('kill n1');
});
