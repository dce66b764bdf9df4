/**
 * What a submission may use of this machine, whatever its Compose file asks for.
 * test/extensions/programs/e2e/containers/grading/check-guards.slow.test.ts has containers that reach the limits.
 */
import { expect, test } from 'vitest';
import { limited, limitsFor, limitsReached, tooManyContainers } from '../../../../../src/extensions/programs/labs/compose/limits.ts';

const GB = 2 ** 30;
const services = (count: number) => Object.fromEntries(Array.from({ length: count }, (_, index) => [`s${index}`, { image: 'x' }]));

test('all containers together leave a quarter of the memory to the machine, and none gets more than 1 GB', () => {
  expect(limitsFor(services(6), { memory: 4 * GB, processors: 2 })).toEqual({ memory: GB / 2, processes: 1000, processors: 1.5 });
  expect(limitsFor(services(6), { memory: 64 * GB, processors: 8 })).toMatchObject({ memory: GB, processors: 6 });
  expect(limitsFor({ a: { deploy: { replicas: 3 } }, b: { scale: 3 } }, { memory: 4 * GB, processors: 2 }).memory).toBe(GB / 2);
});

test('the limits replace those of the file, also where it has them for a swarm', () => {
  const memory = { mem_limit: '64g', memswap_limit: -1, mem_reservation: '8g' };
  const own = { ...memory, pids_limit: -1, cpu_shares: 9999, cpu_quota: -1, cpu_rt_period: 1, cpuset: '0-63' };
  const deploy = { replicas: 1, resources: { limits: { memory: '64G', pids: 9999 }, reservations: { memory: '8G' } } };
  expect(limited({ image: 'x', ...own, deploy }, { memory: GB, processes: 1000, processors: 1.5 })).toEqual({
    image: 'x',
    deploy: { replicas: 1 },
    mem_limit: GB,
    memswap_limit: GB,
    pids_limit: 1000,
    cpus: 1.5,
  });
});

test('a file with too many containers is refused with the limit', () => {
  expect(tooManyContainers(services(16))).toEqual([]);
  expect(tooManyContainers(services(17))).toEqual(['17 containers, more than the limit of 16']);
  expect(tooManyContainers({ a: { scale: 99 }, b: {} })).toEqual(['100 containers, more than the limit of 16']);
});

test.each([
  [{ isOutOfMemory: true }, 'leader reached its memory limit of 512 MiB'],
  [{ processes: 999 }, 'leader reached its limit of 1000 processes and threads'],
  [{ output: "RuntimeError: can't start new thread" }, 'leader reached its limit of 1000 processes and threads'],
  [{ output: 'java.lang.OutOfMemoryError: unable to create native thread' }, 'leader reached its limit of 1000 processes and threads'],
  [{ output: 'Error: spawn sleep EAGAIN' }, 'leader reached its limit of 1000 processes and threads'],
  [{ output: 'sh: 1: Cannot fork' }, 'leader reached its limit of 1000 processes and threads'],
  [{ processors: 1.49 }, 'leader reached its limit of 1.5 processors'],
])('%o names the limit', (usage, line) => {
  const limits = { memory: GB / 2, processes: 1000, processors: 1.5 };
  expect([...limitsReached('leader', usage, limits).values()]).toEqual([line]);
  expect(limitsReached('leader', { processes: 300, processors: 1, output: 'ready' }, limits).size).toBe(0);
});
