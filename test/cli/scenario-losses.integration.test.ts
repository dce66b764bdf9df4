/** What a scenario says about lost writes, contradicted writes, and checks that could not look. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { runWarnings } from '../../src/cli/views/run.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { runHere } from './here.ts';

/** Returns the result of the run, its warnings beside JSON, and its screen as one line. */
async function run(steps: readonly string[], more = '', exitCode = 0) {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 's.yaml'), join(home.path, 'run')];
  const cluster = 'cluster: { followers: 2, quorum: 0, delay: 0, store: memory }';
  writeFileSync(file, `name: s\n${cluster}\n${more}\nsteps:\n  - ${steps.join('\n  - ')}\n`);
  const ran = await runHere(home, ['run', file, '--out', folder, '--initial-warmup', '0', '--no-report']);
  expect(ran.exitCode, ran.stderr).toBe(exitCode);
  const result: RunResult = JSON.parse(readFileSync(join(folder, 'summary.json'), 'utf8'));
  return { home, folder, result, stderr: ran.stderr, warnings: runWarnings(result).join('\n'), screen: ran.stdout.replace(/\s+/g, ' ') };
}

test('writes that later steps lose are the headline, even if a load overwrites them', async () => {
  const { result, warnings, screen, stderr } = await run(
    [
      'put: { key: a, value: 1, quorum: 2 }',
      'partition: n1',
      'del: { key: a }',
      'put: { key: b, value: 1 }',
      'get: { key: a, node: n2 }',
      'load: { writes: 20, warmup: 5 }',
      'kill: n1',
      'promote: { node: n2, force: true }',
      'get: { key: b, expect: { error: key_not_found } }',
      'load: { writes: 20 }',
      'parity: now',
    ],
    'shows: It has ended.',
  );
  const after = ['partition n1', 'kill n1', 'promote n2 by force'];
  expect(result.lost_writes).toEqual({ acknowledged: 48, lost: 27, is_exact: true, after });
  const loss = '27 of 48 acknowledged writes were lost, after "partition n1", "kill n1" and "promote n2 by force"';
  expect(result.answer).toEqual({ sentence: `${loss}.`, reason: 'It has ended. 2 of 2 `get` steps missed an acknowledged write.' });
  expect(warnings).toContain(loss);
  expect(screen).not.toContain('all writes were acknowledged');
  expect(stderr).not.toContain('were lost');
  // The load and its warm-up have lost 25 consecutive versions.
  const [first, second] = result.sweeps.map(({ results: [row] }) => row);
  expect([first?.lost_versions?.map(([epoch, from, to]) => [epoch, to - from + 1]), second?.lost_versions]).toEqual([[[1, 25]], undefined]);
  expect(result.steps.flatMap(({ contradiction }) => contradiction ?? [])).toEqual(['deleted', 'lost']);
  expect(screen).toContain('(get a at n2): 1 (stale: the key was deleted)');
  expect(screen).toContain('key_not_found (the acknowledged write is lost)');
  expect(warnings).toContain('not checked: parity: the step leaves out the data of n1, which kvctl could not compare');
}, 60_000);

test('a scenario shows the metrics that it names, also those that need the single requests', async () => {
  const { result, screen } = await run(['load: { writes: 3, concurrency: 1 }'], 'metrics: [lost, min, p(100), max]');
  const [row] = result.sweeps[0]?.results ?? [];
  expect(row?.metrics?.['p100']).toBe(row?.max_latency_ms);
  expect(row?.metrics?.['min']).toBeLessThan(row?.median_latency_ms ?? 0);
  expect(screen).toMatch(/^Lost writes: 3 writes, .* load lost min ms p100 ms max ms load 0 \S+ (\S+) \1 (\? .*)?Lost writes: none\. ok/);
});

const RESTART_WITHOUT_DATA = ['put: { key: a, value: 1, quorum: 1 }', 'kill: all', 'restart: all'];

test('a protected write that a step loses fails the run, unless `lost_total` expects it', async () => {
  const { result, screen } = await run(RESTART_WITHOUT_DATA, '', 3);
  expect(result.findings?.[0]).toMatchObject({ kind: 'lost_writes', count: 1, unprotected: 0 });
  expect(screen).toContain('expect: { all: [lost_total>0] }');
  const expected = await run(RESTART_WITHOUT_DATA, 'expect: { all: [lost_total>0] }');
  expect(expected.result.findings?.[0]).toMatchObject({ kind: 'lost_writes', accepted_by: 'threshold' });
}, 60_000);

test('a write is judged by the quorum of its own moment', async () => {
  const { result } = await run(
    [
      'quorum: 1',
      'load: { writes: 1 }',
      'put: { key: key0, value: 1 }',
      'quorum: 2',
      '{ load: { rate: 20, duration: 1s, keys: 1 }, during: [{ at: 0ms, promote: n2 }] }',
    ],
    'expect: { load-2: [failed>=0] }',
  );
  // The last load overwrites the key, so only the quorum of the `put` proves that the promotion has kept it.
  expect(result.lost_writes).toMatchObject({ lost: 0, is_exact: true });
}, 60_000);

test('a run that a failed step has ended still accounts for its writes', async () => {
  const { result, warnings } = await run(
    ['put: { key: a, value: 1 }', 'kill: n1', 'load: { writes: 1 }'],
    'expect: { all: [lost_total>=0] }',
    1,
  );
  expect(result.expectations.at(-1)).toEqual({ step: 'all', threshold: 'lost_total>=0', got: null, is_met: false });
  expect(warnings).toContain('not checked: whether acknowledged writes were lost');
}, 60_000);

const DISTURBED = '{ name: first, load: { rate: 20, duration: 500ms }, during: [{ at: 0ms, network: { delay: 1 } }] }';

test('a run that has lost nothing says so', async () => {
  const { result, screen } = await run([DISTURBED, 'promote: n2', 'get: { key: key0 }'], 'expect: { first: [lost==0] }');
  expect(result.lost_writes).toEqual({ acknowledged: 10, lost: 0, is_exact: true, after: [] });
  expect(screen).toContain('ok: the expectation is met; no acknowledged write was lost');
  expect(screen).not.toMatch(/a later step|get key0/);
}, 60_000);

test('without a leader at the end `lost==0` is not met, and an expected error is no failure', async () => {
  const steps = [
    DISTURBED,
    'partition: n3',
    '{ name: reads, load: { duration: 300ms, rate: 30, keys: 100000, read_share: 0.9, read_from: n3 } }',
    'kill: n1',
    'put: { key: a, value: 2, expect: { error: unreachable } }',
  ];
  const { result, warnings, screen } = await run(steps, 'expect: { first: [lost==0], reads: [reads_stale<100] }', 99);
  expect(result.lost_writes).toMatchObject({ lost: 0, is_exact: false });
  expect(warnings).toContain('not checked: whether acknowledged writes were lost: the cluster ended without a leader');
  expect(warnings).toContain('not checked: reads: reads_stale<100 says little, because most reads found no value');
  expect(result.expectations.filter((each) => !each.is_met)).toEqual([{ step: 'first', threshold: 'lost==0', got: null, is_met: false }]);
  expect(screen).not.toMatch(/no acknowledged write|a=2/);
}, 60_000);

test.each(['kill: n1', 'pause: n1'])('after `%s` as the last step, the count of the load is a lower bound', async (fault) => {
  const { result, screen } = await run(['load: { writes: 3 }', fault], 'metrics: [lost]');
  expect(result.sweeps[0]?.results[0]?.lost_writes?.own).toEqual({ lost: 0, is_exact: false });
  expect(screen).toMatch(/ load ≥0 .* The run does not show whether writes were lost\. /);
});

test('the count of a load waits only for the faults before the next step that writes', async () => {
  const { result, screen } = await run(['load: { writes: 3 }', 'put: { key: a, value: 1 }', 'kill: n1'], 'metrics: [lost]');
  expect([result.sweeps[0]?.results[0]?.lost_writes?.own.is_exact, result.lost_writes?.is_exact]).toEqual([true, false]);
  expect(screen).toContain('The run does not show whether writes were lost.');
});

test.each(['put: { key: a, value: 1 }', 'del: { key: a }', 'stale-reads: { writes: 1, after: [0ms] }'])(
  'no freeze is in time for a delay of 1 µs, so after `%s`, a limit on the lost writes proves nothing',
  async (write) => {
    const steps = ['network: { delay: 0.001 }', write, 'parity: now', 'kill: n1', 'promote: { node: n2, force: true }'];
    const { result } = await run(steps, 'expect: { all: [lost_total<5] }', 5);
    expect(result.lost_writes?.late_crash).toMatchObject({ fault: 'kill n1', cause: 'network_ran' });
  },
);

test.each([
  { quorum: 0, exitCode: 5, crash: { fault: 'put a=1 at leader', cause: 'network_ran' } },
  { quorum: 2, exitCode: 0, crash: undefined },
])('a `put` excuses the late freeze of a load only if it waits for followers: quorum $quorum', async ({ quorum, exitCode, crash }) => {
  const writes = ['{ name: first, load: { writes: 3 } }', `put: { key: a, value: 1, quorum: ${quorum} }`];
  const steps = ['network: { delay: 0.001 }', ...writes, 'kill: n1', 'promote: { node: n2, force: true }'];
  const { result } = await run(steps, 'expect: { first: [lost<5] }', exitCode);
  expect(result.sweeps[0]?.results[0]?.late_crash).toEqual(crash && expect.objectContaining(crash));
});

test('`lost` counts what later steps lose, and is exact in the expectations and in the CSV file', async () => {
  const steps = ['partition: n1', 'load: { writes: 20 }', 'kill: n1', 'promote: { node: n2, force: true }'];
  const { result, home, folder } = await run(steps, 'expect: { all: [lost==0, lost==20, lost/ok==1] }', 99);
  expect(result.expectations.map(({ got, is_met: isMet, bound }) => [got, isMet, bound])).toEqual([
    [20, false, undefined],
    [20, true, undefined],
    [1, true, undefined],
  ]);
  const { stdout } = await runHere(home, ['report', folder, '-o', 'csv']);
  const [names = [], cells = []] = stdout.split('\n').map((line) => line.split(',').reverse());
  expect(cells[names.indexOf('lower_bounds')]).toMatch(/^(?!.*lost)/);
}, 60_000);

test('a lower bound of `lost` meets only the thresholds that every greater count meets', async () => {
  // The second load overwrites the only key, and so hides whether the forced promotion has lost the writes of the first.
  const first = '{ name: first, load: { writes: 5, keys: 1 } }';
  const steps = [
    first,
    'parity',
    '{ load: { rate: 20, duration: 2s, keys: 1 }, during: [{ at: 0ms, promote: { node: n2, force: true } }] }',
  ];
  const { result } = await run(steps, 'expect: { first: [lost==0, lost>=0, 0<=lost, -1<lost] }', 99);
  expect(result.expectations.filter(({ step }) => step === 'first')).toMatchObject([
    { got: 0, bound: 'lower', is_met: false, is_undecided: true },
    ...Array(3).fill({ got: 0, bound: 'lower', is_met: true }),
  ]);
}, 60_000);

test('a cluster that has ended with a leader keeps its exact count, even if a later cluster has none', async () => {
  const steps = ['{ name: first, load: { writes: 5 } }', '{ sweep: { followers: [1] }, load: { writes: 5 } }', 'kill: n1'];
  const { result } = await run(steps, 'expect: { all: [lost==0] }', 99);
  expect(result.expectations.map(({ got }) => got)).toEqual([0, null]);
}, 60_000);

test('the account covers a cluster that a sweep replaces', async () => {
  const { result } = await run(
    ['put: { key: a, value: 1 }', 'kill: all', 'restart: all', '{ sweep: { followers: [1] }, load: { writes: 5 } }'],
    'expect: { all: [lost_total==1] }',
  );
  expect(result.lost_writes).toEqual({ acknowledged: 6, lost: 1, is_exact: true, after: ['kill all', 'restart all'] });
}, 60_000);

test('a file without expectations has none in its result, and its table marks an expected error', async () => {
  const plain = await run(['put: { key: a, value: 1 }', 'parity: { within: 20s }']);
  expect(plain.screen).toContain('ok: all writes were acknowledged and the replicas came into sync ');
  expect(plain.result.lost_writes).toEqual({ acknowledged: 1, lost: 0, is_exact: true, after: [], is_undisturbed: true });
  const { screen } = await run(['get: { key: a, expect: { error: key_not_found } }'], 'expect: { all: [lost_total==0] }');
  expect(screen).toContain('key_not_found, as expected');
}, 60_000);

test('`compare` names a loss that both runs have, but does not list it among the differences', async () => {
  const { home, folder } = await run(['partition: n1', 'load: { writes: 20 }', 'kill: n1', 'promote: { node: n2, force: true }']);
  const { stdout } = await runHere(home, ['compare', folder, folder, '--json']);
  const { answer, observations } = JSON.parse(stdout);
  expect(answer.sentence).toContain('Lost writes of all steps: 20 in a, 20 in b.');
  expect(observations).toEqual([]);
}, 60_000);
