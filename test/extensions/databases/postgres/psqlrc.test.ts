import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { devNull, tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { hideConnectingFile } from '../../../../src/extensions/databases/postgres/psqlrc.ts';

test.for([
  ['\\i ~/sub/connect', true],
  ['\\ir sub/relay', true],
  ["  \\include_relative 'sub/with space'", true],
  ['\\include ~/sub/relay;', true],
  ['\\i :local', true],
  ['\\i `echo ~/sub/connect`', true],
  ['\\i sub/connect', false],
  ['\\ir sub/settings', false],
  ['\\ir missing', false],
  ['-- \\ir sub/connect', false],
] as const)('a start-up file with %j is hidden: %s', ([line, isHidden]) => {
  const home = mkdtempSync(join(tmpdir(), 'kvctl-test-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(home, { recursive: true });
  });
  mkdirSync(join(home, 'sub'));
  const files = {
    '.psqlrc': `\\timing\n${line}\n`,
    'sub/connect': '\\connect shop\n',
    'sub/with space': '\\c shop\n',
    'sub/relay': '\\ir connect\n',
    'sub/settings': '\\x auto\n\\ir ../.psqlrc\n',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, name), text);
  for (const [name, value] of Object.entries({ HOME: home, USERPROFILE: home, PSQLRC: '' })) vi.stubEnv(name, value);
  expect(hideConnectingFile()).toEqual(isHidden ? { PSQLRC: devNull } : {});
});
