import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { readCpuQuota } from '../../../src/io/host/linux-cpu-quota.ts';

const root = mkdtempSync(join(tmpdir(), 'kvctl-quota-'));
afterEach(() => rmSync(root, { recursive: true, force: true }));

function filesOf(files: Readonly<Record<string, string>>) {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  return readCpuQuota(root);
}

test('a container with cgroup v2 may use a fifth of a processor', () => {
  const found = filesOf({
    'proc/self/cgroup': '0::/\n',
    'sys/fs/cgroup/cpu.max': '20000 100000\n',
    'sys/fs/cgroup/cpu.stat': 'usage_usec 5\nnr_periods 40\nnr_throttled 30\nthrottled_usec 9\n',
  });
  expect(found).toEqual({ processors: 0.2, periods: 40, throttled: 30 });
});

test('the smallest limit of all groups around a process counts', () => {
  const found = filesOf({
    'proc/self/cgroup': '0::/user.slice/session.scope\n',
    'sys/fs/cgroup/user.slice/cpu.max': '150000 100000\n',
    'sys/fs/cgroup/user.slice/session.scope/cpu.max': 'max 100000\n',
  });
  expect(found).toEqual({ processors: 1.5, periods: 0, throttled: 0 });
});

test('a container with cgroup v1 has the path of the machine, and its own limit at the top', () => {
  const found = filesOf({
    'proc/self/cgroup': '4:memory:/docker/5a\n3:cpu,cpuacct:/docker/5a\n',
    'sys/fs/cgroup/cpu/cpu.cfs_quota_us': '50000\n',
    'sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n',
  });
  expect(found?.processors).toBe(0.5);
});

test.each([{}, { 'proc/self/cgroup': '0::/\n' }, { 'proc/self/cgroup': '0::/\n', 'sys/fs/cgroup/cpu.max': 'max 100000\n' }])(
  'without a limit there is none (%j)',
  (files: Readonly<Record<string, string>>) => expect(filesOf(files)).toBeNull(),
);
