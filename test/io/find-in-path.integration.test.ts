import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findInPath } from '../../src/io/find-in-path.ts';

test('a directory with the name of a program is passed over', () => {
  using root = mkdtempDisposableSync(join(tmpdir(), 'kvctl-path-'));
  const name = process.platform === 'win32' ? 'docker.EXE' : 'docker';
  const [first, second] = [join(root.path, 'first'), join(root.path, 'second')];
  mkdirSync(join(first, name), { recursive: true });
  mkdirSync(second);
  writeFileSync(join(second, name), '', { mode: 0o755 });
  vi.stubEnv('PATH', [first, second].join(delimiter));
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(findInPath('docker')).toBe(join(second, name));
  expect(findInPath('podman')).toBeNull();
});
