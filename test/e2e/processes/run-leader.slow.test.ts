// A load under which the leader goes away: clients go on at the next one, and what was acknowledged is looked for afterwards.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packageRoot } from '#entry';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { planChaos } from '../../../src/bench/plan/command-plans.ts';
import { type ExperimentCluster, type OpenOptions, startTemporaryCluster } from '../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from '../../../src/bench/testbeds/cluster/testbed.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import { watch } from '../../cli/experiment/watched.ts';
import { runHere } from '../../cli/here.ts';
import { home, homePerTest } from '../home-per-test.ts';

homePerTest();

async function run(steps: string, { entry = '', failover = '', n3DelayMs = 400 } = {}) {
  const file = join(home.path, 'mine.yaml');
  const cluster = `cluster: { followers: 3, quorum: 1, store: memory, network: { delay: "5,n3=${n3DelayMs}" }${failover} }`;
  writeFileSync(file, `name: mine\nwhy: a test\n${cluster}\naccept_inconclusive: true\n${steps}`);
  const env = entry === '' ? {} : { KVCTL_NODE_ENTRY: join(packageRoot, 'test', 'support', 'broken', `${entry}.ts`) };
  const { exitCode, stdout, stderr } = await runHere(home, ['run', file, '-o', 'json', '--no-report', '--out', join(home.path, 'run')], {
    env,
  });
  return { exitCode, stderr, result: JSON.parse(stdout) as RunResult };
}

test('the leader dies, another freezes: writes go on at the next one each time, and nothing is lost (failure 150)', async () => {
  const { exitCode, stderr, result } = await run(`steps:
  - name: dies
    load: { writes: 400, concurrency: 4, keys: 50 }
    during:
      - { at: 50ms, kill: n1 }
      - { at: 60ms, promote: n3 }
  - restart: n1
  - name: freezes
    load: { writes: 400, concurrency: 4, keys: 50 }
    during:
      - { at: 50ms, pause: leader }
      - { at: 60ms, promote: n2 }
      - { at: 70ms, resume: n3 }
  - promote: n1
  - put: { key: a, value: 1, node: n1 }
  - parity: { within: 20s }
expect:
  all: [lost==0, ok>0, gap>0]
`);
  expect(exitCode, stderr).toBe(0);
  expect(result.sweeps.flatMap(({ results }) => results.map(({ row, leaders }) => [row, leaders]))).toEqual([
    ['dies', ['n1', 'n3']],
    ['freezes', ['n3', 'n2']],
  ]);
});

test('steps find the node that has taken over by itself, and the old leader back as its follower (failure 152)', async () => {
  const { exitCode, stderr, result } = await run(
    `steps:
  - promote: n1
  - kill: n1
  - wait: { until: leader==open, within: 60s }
  - put: { key: a, value: 1 }
  - get: { key: a, node: n1, read: local, expect: { error: unreachable } }
  - load: { writes: 50 }
  - restart: n1
  - get: { key: a, node: n1, read: local, within: 60s, expect: { value: 1 } }
  - parity: { within: 60s }
expect: { load: [failed==0] }
`,
    { failover: ', failover: 2s' },
  );
  expect(exitCode, `${stderr}${JSON.stringify(result.expectations)}`).toBe(0);
  expect(result.sweeps[0]?.cluster.leader).not.toBe('n1');
});

test('n1 leads again if a failover has replaced it before the first step', async () => {
  const cluster = { name: 'chaos', followers: 2, quorum: 1, delay: '0', seed: 1, settings: { FAILOVER_MS: '600000' } };
  const clients = { clients: 1, keys: 1, rate: 20, judgeTimeoutMs: 60_000 };
  const plan = orUsage(planChaos({ cluster, forMs: 1_000, faults: ['clock'], promotesAlone: false, ...clients }));
  const { spec } = plan.testbed.kind === 'temporary' ? plan.testbed : expect.fail('expected a temporary cluster');
  let started: ExperimentCluster | undefined;
  const startAndReplace = async (options: OpenOptions) => {
    started = await startTemporaryCluster(spec, options);
    await started.client.promote(`${started.followers[0]?.url}`, {});
    return started;
  };
  const openTestbed = (_: unknown, options: OpenOptions) => ClusterTestbed.open(plan, () => startAndReplace(options));
  const { result } = await watch(home, async () => ({ plan, description: [], openTestbed }));
  expect(result.steps, result.reason).toMatchObject([{ status: 'done' }]);
  expect(started?.leader.id).toBe('n1');
});

test('a node that takes over without asking what the others have loses writes, and the run says so (failure 151)', async () => {
  const { exitCode, result } = await run(
    `steps:
  - name: dies
    load: { executor: constant-arrival-rate, rate: 100, duration: 2s, keys: 50, warmup: 5 }
    during:
      - { at: 1s, kill: n1 }
      - { at: 1050ms, promote: n3 }
`,
    // No write of the load reaches n3, however late the leader is killed.
    { entry: 'promotes-alone', n3DelayMs: 60_000 },
  );
  expect(result).toMatchObject({ verdict: 'violation', reason: expect.stringMatching(/^dies: \d+ acknowledged writes are lost/) });
  expect(exitCode).toBe(3);
});

test('a forced promotion without a majority is advised to bring nodes back, and not to use force', async () => {
  const { exitCode, stderr } = await run('steps: [{ kill: [n1, n3] }, { promote: { node: n2, force: true } }]');
  expect(exitCode).toBe(4);
  expect(stderr).toContain('responded, but a majority of 3 is needed; missing: n1, n3');
  expect(stderr).not.toContain('force: true');
});
