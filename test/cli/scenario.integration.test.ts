/** `kvctl run` within the test process, on nodes that are processes: each kind of step, what is found of it, and the same again from the run's files. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { RunResult } from '../../src/bench/analysis/schemas/result-schema.ts';
import { listNames } from '../../src/cluster/state/state-file.ts';
import { homeOfTest } from '../e2e/home-per-test.ts';
import { rowText } from './experiment/watched.ts';
import { runHere } from './here.ts';

/** Each step with what it finds. */
const STEPS = {
  'put: { key: a, value: 1 }': 'put done: ok',
  'get: { key: a, expect: { value: 2 } }': 'get failed: 1',
  'partition: [n1, n2]': 'partition done: partition n1 | n2',
  'pause: n3': 'pause done: n3 running → paused',
  'put: { key: a, value: 3, timeout: 100ms, expect: { error: quorum_not_met } }': 'put-2 done: quorum_not_met',
  'resume: n3': 'resume done: n3 paused → running',
  'heal: all': 'heal done: heal all',
  'network: { delay: 1 }': 'network done: delay 1',
  'slow-disk: { nodes: n2, by: 2ms }': 'slow-disk done: slow-disk n2 by … ms',
  'quorum: 2': 'quorum done: quorum 1 → 2',
  // Without a timeout, the write fails early unless n2 responds within 250 ms after the partition.
  'del: { key: a, timeout: 20s }': 'del done: ok',
  'get: { key: a, node: n2, read: local, within: 10s, expect: { error: key_not_found } }': 'get-2 done: key_not_found',
  'mend-disk: n2': 'mend-disk done: mend-disk n2',
  'quorum: 1': 'quorum-2 done: quorum 2 → 1',
  '{ name: crash, load: { executor: constant-arrival-rate, rate: 30, duration: 1s, keys: 3 }, during: [{ at: 200ms, kill: n3 }] }':
    'crash done: 30 of 30 writes acknowledged',
  'parity: now': 'parity done: n3 unreachable',
  '{ name: late, stale-reads: { writes: 20, keys: 10, nodes: n2, after: [0ms, 30ms] } }': 'late done: … of 20 reads after … ms were stale',
  'restart: n3': 'restart done: n3 ready again after … ms',
  'wait: { until: lag_records==0, within: 20s }': 'wait done: after … ms',
  'promote: n2': 'promote done: n2 leads epoch 2 (3 of 3 nodes agreed)',
  '{ sweep: { delay: ["1", "2-8"] }, load: { writes: 5, read_share: 0.3 } }': [
    'sweep delay=1 done: 5 of 5 writes acknowledged',
    'sweep delay=2-8 done: 5 of 5 writes acknowledged',
  ],
  'parity: { within: 20s }': 'parity-2 done: all replicas match',
};

const SCENARIO = `name: mine
cluster: { followers: 2, quorum: 1, store: memory, network: { delay: 5-20 }, settings: { FAULT_INJECTION: "on" } }
accept_inconclusive: true
steps:
  - ${Object.keys(STEPS).join('\n  - ')}
expect:
  crash: [n==1, gap>0]
  late after=0ms: [gap<=1]
`;

test('a run shows its marks, rows and unmet expectations, and its raw data give the same figures again', async () => {
  const home = homeOfTest();
  const [file, folder] = [join(home.path, 'mine.yaml'), join(home.path, 'run')];
  writeFileSync(file, SCENARIO);
  const ran = await runHere(home, ['run', file, '--out', folder, '--no-report', '-o', 'json'], { env: { KVCTL_WARM_UP_WRITES: '1' } });
  expect(ran.exitCode, ran.stderr).toBe(99);
  expect(ran.stderr).toMatch(/^not as expected: /m);
  expect(ran.stderr).toMatch(/get: expected value==2, got 1/);
  expect(ran.stderr).toMatch(/crash: expected n==1, got 30/);
  const result = JSON.parse(ran.stdout) as RunResult;
  // Of a load the gap is a time, and of stale reads a share.
  expect(result.expectations.filter(({ threshold }) => threshold.startsWith('gap')).map(({ is_met }) => is_met)).toEqual([true, true]);
  const kill = result.marks.find(({ kind }) => kind === 'kill');
  expect(kill!.until_ms).toBeGreaterThan(kill!.at_ms);
  expect(result.marks.map(({ text }) => text).join('; ')).toBe(
    'partition n1 | n2; pause n3; resume n3; heal all; delay 1; slow-disk n2 by 2 ms; quorum 1 → 2; mend-disk n2; quorum 2 → 1; kill n3; restart n3; promote n2',
  );
  const steps = result.steps.map(
    ({ step, status, detail }) => `${step} ${status}: ${detail.replace(/\d+(?= ms| of \d+ reads)/g, '…').replace(/(?<=^heal all).*/, '')}`,
  );
  expect(steps).toEqual(Object.values(STEPS).flat());
  expect(ran.stderr).toContain('starting 3 nodes\nwarm-up: 1 write\nput a=1 at leader\nget a at leader\n');
  expect(result.sweeps.flatMap(({ results }) => results.map((row) => rowText(row, row.row !== 'crash')))).toMatchInlineSnapshot(`
    [
      "crash: quorum 1, delay 1, model none, led by n1, lost 0",
      "sweep delay=1: quorum 1, delay 1, model 1.0, floor 1.0, 5 of 5 writes, 0 dropped, 4 reads, 10 acks, 0 missing, 2 sound, 0 wrong, 0 away",
      "sweep delay=2-8: quorum 1, delay 2-8, model 4.0, floor 3.8, 5 of 5 writes, 0 dropped, 4 reads, 10 acks, 0 missing, 2 sound, 0 wrong, 0 away",
    ]
  `);
  // Stale reads are measured at the followers that are up.
  expect(result.stale_reads.map(({ points }) => points.length)).toEqual([2]);
  expect(JSON.stringify(result.stale_reads)).not.toContain('n3');
  expect(result.parity.at(-1)?.rows.map(({ status }) => status)).toEqual(['match', 'match']);
  expect(JSON.parse(readFileSync(join(folder, 'outcome.json'), 'utf8'))).toMatchObject({ ending: 'complete', exit_code: 99 });
  expect(listNames(home.path)).toEqual([]);

  const again = await runHere(home, ['report', folder, '-o', 'json']);
  // There is not even a warning that figures differ: all of them are the same, also in the row with the crash.
  expect([again.exitCode, again.stderr]).toEqual([0, '']);
  expect(JSON.parse(again.stdout, (name, value) => (name === 'plot' ? null : value))).toEqual(result);
  const charts = ['time', 'overview', 'crash-latency-distribution', 'share-vs-after'].map((name) => `${name}.png`);
  expect(readdirSync(join(folder, 'charts'))).toEqual(expect.arrayContaining(charts));
});

test('the network is frozen from the last write to the promotion, so a crash loses the writes that were on their way', async () => {
  const home = homeOfTest();
  const [file, out] = [join(home.path, 'crash.yaml'), join(home.path, 'run')];
  const after = [
    'quorum: 0',
    'network: { delay: 0 }',
    'heal: all',
    'pause: n1',
    'resume: n1',
    'kill: n1',
    'promote: { node: n2, force: true }',
  ];
  const steps = ['partition: n3', `{ load: { writes: 5, keys: 100000 }, after: [${after}] }`];
  writeFileSync(file, `{ name: crash, cluster: { followers: 2, quorum: 0, store: memory, delay: 5000 }, steps: [${steps}] }`);
  const { exitCode, stderr } = await runHere(home, ['run', file, '--initial-warmup', '0', '--no-report', '--out', out]);
  expect(exitCode, stderr).toBe(0);
  const { sweeps, freezes, lost_writes: total }: RunResult = JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8'));
  expect(freezes?.at(-1)).toEqual({ from_ms: expect.closeTo(sweeps[0]?.results[0]?.ended_ms ?? 0, 1), until_ms: expect.anything() });
  expect(freezes).toHaveLength(2);
  expect(total).toEqual({ acknowledged: 5, lost: 5, is_exact: true, after: expect.arrayContaining(['kill n1']) });
});

test('a sweep without a majority shows which quorums fail, and a later load has the quorum of the file', async () => {
  const home = homeOfTest();
  const file = join(home.path, 'down.yaml');
  const steps = ['kill: [n3, n4]', '{ sweep: { quorum: 1-2 }, load: { writes: 5 } }', '{ name: after, load: { writes: 5 } }'];
  // The short delay makes the mean of the first row unreliable.
  writeFileSync(file, `{ name: down, cluster: { followers: 3, store: memory, delay: 0.01 }, steps: [${steps}] }`);
  const words = ['run', file, '--initial-warmup', '0', '--no-report', '--out', join(home.path, 'run')];
  const { stdout, stderr } = await runHere(home, words);
  expect(stderr).toContain('warning: quorum 1 is set without a majority');
  expect(stdout).toContain('Failed writes in "sweep": none at quorum 1, 5 of 5 at quorum 2; 5 of 5 in "after".');
  expect(stdout).toMatch(/^after +3 +5 /m);
  expect(stdout).toContain('\ninconclusive: sweep quorum=2: 5 of 5 writes failed, and 1 similar finding; to expect that');
  const [, advised] = /add\n +expect: (.*)/.exec(stdout) ?? [];
  expect((await runHere(home, ['run', file, '--dry-run', '--set', `expect=${advised}`])).stdout).toContain('sweep quorum=2: failed>0');
});

test('a paused and a partitioned follower are no spares, and do not come back; an unmeasured `lost` names its remedy', async () => {
  const home = homeOfTest();
  const [file, out] = [join(home.path, 'away.yaml'), join(home.path, 'run')];
  const steps = ['partition: n2', 'pause: n3', 'load: { writes: 3 }', 'resume: n3', 'kill: n1'];
  const cluster = '{ followers: 3, quorum: 0, store: memory, delay: 1 }';
  writeFileSync(file, `{ name: away, cluster: ${cluster}, steps: [${steps}], expect: { all: [lost==0, median==med] } }`);
  const { stdout, exitCode } = await runHere(home, ['run', file, '--initial-warmup', '0', '--no-report', '--out', out]);
  const { sweeps }: RunResult = JSON.parse(readFileSync(join(out, 'summary.json'), 'utf8'));
  expect.soft(sweeps[0]?.results[0]?.may_be_away).toBe(1);
  expect.soft(stdout).not.toContain('came back');
  expect.soft(stdout).toContain('not as expected: 1 of 2 expectations is not met');
  expect.soft(stdout).toContain('`lost` needs a leader at the end');
  expect(exitCode).toBe(99);
});

test('a parity step in a cluster without followers says that nothing was compared', async () => {
  const home = homeOfTest();
  const file = join(home.path, 'alone.yaml');
  writeFileSync(file, 'name: alone\ncluster: { followers: 0, quorum: 0, store: memory }\nsteps:\n  - parity: { within: 2s }\n');
  const ran = await runHere(home, ['run', file, '--out', join(home.path, 'run'), '--no-report', '-o', 'json']);
  const { verdict, reason, steps } = JSON.parse(ran.stdout) as RunResult;
  expect([verdict, steps[0]?.detail]).toEqual(['ok', 'nothing was compared: the cluster has no followers']);
  expect(reason).not.toContain('sync');
});
