/** A step finds the cluster as the load before it has left it, and a sweep does not change the steps after it. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { runHere } from '../../cli/here.ts';
import { homeOfTest } from '../home-per-test.ts';

/** No message with this delay arrives during a test. */
const NEVER = 3_600_000;

let runs = 0;

async function run(scenario: object): Promise<RunResult & { readonly exitCode: number; readonly stderr: string }> {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 's.json'), join(home.path, `run-${++runs}`)];
  writeFileSync(file, JSON.stringify({ name: 's', ...scenario }));
  const { exitCode, stderr } = await runHere(home, ['run', file, '--out', folder, '--initial-warmup', '0', '--no-report']);
  return { ...JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8')), exitCode, stderr };
}

test('a scenario loses the same with one `put` as with a load of one write', async () => {
  const faults = fc.record({
    fast: fc.subarray(['n2', 'n3', 'n4'], { minLength: 1, maxLength: 2 }),
    killed: fc.constantFrom('n2', 'n4'),
  });
  const law = fc.asyncProperty(faults, async ({ fast, killed }) => {
    const cluster = { followers: 4, quorum: 1, store: 'memory', delay: [NEVER, ...fast.map((id) => `${id}=0`)].join() };
    // The write must reach every fast follower, so that the loss does not depend on their race.
    const quorum = { quorum: fast.length };
    const failover = [{ kill: ['n1', killed] }, { promote: { node: 'n3', force: true } }];
    // Without a delay, the new leader can collect the write from any survivor that has it.
    const lost = fast.every((id) => id === killed) ? 1 : 0;
    for (const write of [{ put: { key: 'a', value: 1 } }, { load: { writes: 1 } }]) {
      const result = await run({ cluster, steps: [quorum, write, ...failover] });
      expect(result.lost_writes, result.stderr).toMatchObject({ acknowledged: 1, lost, is_exact: true });
    }
  });
  await fc.assert(law, { numRuns: 4, endOnFailure: true, examples: [[{ fast: ['n2'], killed: 'n2' }]] });
}, 300_000);

test('a load after a sweep has the settings that it would have without the sweep', async () => {
  const sweeps = fc.subarray(Object.entries({ delay: [1, 30], loss: [0.1], quorum: [0, 2] }), { minLength: 1 }).map(Object.fromEntries);
  const between = fc.subarray<object>([{ kill: 'n4' }, { network: { delay: 9, nodes: 'n2' } }, { quorum: 2 }, { wait: '1ms' }]);
  const law = fc.asyncProperty(sweeps, between, async (sweep, steps) => {
    const cluster = { followers: 3, quorum: 1, store: 'memory', delay: '5,n3=12' };
    const load = { writes: 2 };
    const conditionsAfter = async (first: readonly object[]) => {
      const result = await run({ cluster, steps: [...first, ...steps, { name: 'last', load }] });
      expect(result.exitCode, result.stderr).toBe(0);
      return result.sweeps.at(-1)?.results[0]?.conditions;
    };
    expect(await conditionsAfter([{ sweep, load }])).toEqual(await conditionsAfter([]));
  });
  await fc.assert(law, { numRuns: 4, endOnFailure: true, examples: [[{ delay: [1, 30], loss: [0.1], quorum: [0, 2] }, []]] });
}, 300_000);

test('a row without a wait keeps its parity at the last acknowledgement, and claims nothing about the time after it', async () => {
  const cluster = { followers: 2, quorum: 1, store: 'memory', delay: `0,n3=${NEVER}` };
  const steps = [{ load: { writes: 5, keys: 1 } }, { parity: 'now' }, { load: { writes: 5, keys: 1 } }, { get: { key: 'key0' } }];
  const { sweeps, parity, exitCode, stderr } = await run({ cluster, steps, expect: { parity: ['lag==1'] } });
  expect(exitCode, stderr).toBe(0);
  expect(parity.map(({ moment, rows }) => `${moment}: ${rows.map(({ status }) => status)}`)).toEqual([
    'last ack: match,lag',
    'looked: match,lag',
    'last ack: match,lag',
  ]);
  for (const { results, counterfactual } of sweeps) {
    expect(results).toMatchObject([{ settle_ms: null, replication_ms: null, lag: [{ poll_ms: NEVER }, { poll_ms: NEVER }] }]);
    expect(counterfactual).toEqual([]);
  }
}, 60_000);

test('`within` and `now` count from the last response, even if a threshold has made kvctl wait', async () => {
  const cluster = { followers: 2, quorum: 1, store: 'memory', delay: '0,n3=3000' };
  const steps = [{ within: '1ms' }, 'now', null].flatMap((parity) => [{ load: { writes: 1 } }, { parity }]);
  const result = await run({ cluster, steps, expect: { all: ['parity==match'] } });
  expect(result.steps.filter(({ kind }) => kind === 'parity')).toMatchObject([
    { status: 'failed', detail: expect.stringMatching(/^n3 lag, in sync only after /) },
    { status: 'done', detail: 'n3 lag' },
    { status: 'done', detail: 'all replicas match' },
  ]);
  expect(result.exitCode).toBe(99);
}, 60_000);

test('`parity` alone fails behind a cut, and a write after a sweep may find no leader', async () => {
  const cluster = { followers: 2, quorum: 1, store: 'memory', delay: 0 };
  const steps = [
    { partition: 'n3' },
    { sweep: { quorum: [0] }, load: { writes: 1 } },
    'parity',
    { kill: 'n1' },
    { put: { key: 'a', value: 1, expect: { error: 'unreachable' } } },
  ];
  const result = await run({ cluster, steps });
  expect(result.steps.filter(({ status }) => status !== 'done')).toMatchObject([{ step: 'parity', detail: 'n3 lag' }]);
  expect(result.exitCode).toBe(99);
}, 60_000);
