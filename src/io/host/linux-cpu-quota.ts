/**
 * Reads how much processor time the containers or services around this process allow it, from the cgroups of Linux (versions 1
 * and 2). Node.js counts the processors of the machine, not this share of them.
 *
 * Source: "CPU" in the kernel's documentation of cgroup v2, and "CFS Bandwidth Control".
 */

import { join } from 'node:path';
import { readText } from '../read-text.ts';
import type { CpuQuota } from './types.ts';

/** Returns the smallest limit; null without one. `root` is another directory in tests. */
export function readCpuQuota(root = '/'): CpuQuota | null {
  const groups = readText(join(root, 'proc/self/cgroup'))
    .split('\n')
    .flatMap((line) => {
      const [, controllers = '', path = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
      if (controllers === '' && path !== '') return withParents(path).map((each) => quotaOfV2(join(root, 'sys/fs/cgroup', each)));
      return controllers.split(',').includes('cpu')
        ? withParents(path).map((each) => quotaOfV1(join(root, 'sys/fs/cgroup/cpu', each)))
        : [];
    });
  const found = groups.filter((quota) => quota !== null).sort((a, b) => a.processors - b.processors);
  return found[0] ?? null;
}

/** A limit of any group holds for all groups in it. In a container, the path may be that of the machine, and only `/` exists. */
function withParents(path: string): readonly string[] {
  const parts = path.split('/').filter(Boolean);
  return Array.from({ length: parts.length + 1 }, (_, length) => parts.slice(0, length).join('/'));
}

function quotaOfV2(directory: string): CpuQuota | null {
  const [quota, period] = readText(join(directory, 'cpu.max')).split(' ').map(Number);
  return quotaOf(quota, period, directory);
}

function quotaOfV1(directory: string): CpuQuota | null {
  const [quota, period] = ['cpu.cfs_quota_us', 'cpu.cfs_period_us'].map((name) => Number(readText(join(directory, name))));
  return quotaOf(quota, period, directory);
}

/** The quota is `max` or -1 if there is no limit. */
function quotaOf(quota = Number.NaN, period = Number.NaN, directory: string): CpuQuota | null {
  if (!(quota > 0 && period > 0)) return null;
  const statistics = readText(join(directory, 'cpu.stat'));
  const numberOf = (name: string) => Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(statistics)?.[1] ?? 0);
  return { processors: quota / period, periods: numberOf('nr_periods'), throttled: numberOf('nr_throttled') };
}
