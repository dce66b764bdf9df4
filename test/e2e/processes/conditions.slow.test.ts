/**
 * The law of the conditions: if a field of a scenario changes what is measured, the rows of a real run differ in just that condition.
 * Each table has every field of its part of the schema, so a new field fails here until it has a condition or a reason to have none.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type ConditionName, differingConditions } from '../../../src/bench/analysis/conditions.ts';
import { greatestLag } from '../../../src/bench/analysis/followers/lag.ts';
import { toMeasurement } from '../../../src/bench/analysis/metrics/measurement.ts';
import { readMetric } from '../../../src/bench/analysis/metrics/row-metric.ts';
import { rowMetric } from '../../../src/bench/analysis/metrics/row-metrics.ts';
import { poolRuns } from '../../../src/bench/analysis/pool-runs.ts';
import type { Row, RunResult } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { Recorder } from '../../../src/bench/execute/recorder.ts';
import { rowsOf } from '../../../src/bench/plan/plan.ts';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import { ACTION_KINDS, type ActionKind, STEPS, scenarioSchema } from '../../../src/bench/scenario/schema.ts';
import { makeBench } from '../../bench/report/bench-fixture.ts';
import { runHere, succeed } from '../../cli/here.ts';
import type { Home } from '../../cli/kvctl.ts';
import { freePorts } from '../../cluster/sandbox.ts';
import { homeOfTest } from '../home-per-test.ts';

const CLUSTER = { followers: 1, quorum: 1, store: 'memory', delay: 1 };
const LOAD = { writes: 2 };
const SCENARIO = { name: 'law', cluster: CLUSTER, steps: [{ load: LOAD }] };
const QUICK = ['--initial-warmup', '0', '-o', 'json'];

async function resultOf(home: Home, words: readonly string[]): Promise<RunResult> {
  const { stdout, stderr } = await runHere(home, [...words, ...QUICK]);
  expect(stdout, stderr).not.toBe('');
  return JSON.parse(stdout);
}

function run(home: Home, changes: object): Promise<RunResult> {
  const file = join(home.path, 'law.yaml');
  writeFileSync(file, JSON.stringify({ ...SCENARIO, ...changes }));
  return resultOf(home, ['run', file, '--no-report']);
}

/** Returns the first row of each step. */
function rowsIn({ sweeps }: RunResult): Row[] {
  return sweeps.map(({ results }) => results[0]!);
}

const OPEN = { rate: 100, duration: '20ms' };
const RAMP = { executor: 'ramping-vus', stages: [{ duration: '20ms', target: 2 }] };
const READING = { ...LOAD, read_share: 0.5 };
const READING_OWN = { ...LOAD, read_after: '1ms' };
/** For each field: a load, what is changed in it, and the conditions that then differ. */
const OF_LOAD: Readonly<Record<string, readonly [object, object, ...ConditionName[]]>> = {
  executor: [{ ...LOAD, concurrency: 1 }, { executor: 'per-vu-iterations' }, 'writes', 'writes_per_client'],
  writes: [LOAD, { writes: 3 }, 'writes'],
  concurrency: [LOAD, { concurrency: 2 }, 'concurrency'],
  keys: [LOAD, { keys: 3 }, 'keys'],
  value_bytes: [LOAD, { value_bytes: 3 }, 'value_bytes'],
  read_share: [LOAD, { read_share: 0.5 }, 'read_share'],
  read_after: [READING_OWN, { read_after: '2ms' }, 'read_after'],
  min_version: [READING_OWN, { min_version: true }, 'min_version'],
  read_from: [READING, { read_from: 'n2' }, 'read_from'],
  read_quorum: [{ ...READING, read_from: 'all' }, { read_quorum: 2 }, 'read_quorum'],
  rate: [OPEN, { rate: 200 }, 'rate'],
  duration: [OPEN, { duration: '30ms' }, 'duration_s'],
  start: [RAMP, { start: 1 }, 'stages'],
  stages: [RAMP, { stages: [{ duration: '20ms', target: 3 }] }, 'stages'],
  warmup: [LOAD, { warmup: 1 }, 'warmup'],
};

test('each field of a load changes its own conditions', async () => {
  expect(Object.keys(OF_LOAD).sort()).toEqual(Object.keys(STEPS.load.shape.load.shape).sort());
  const cases = Object.entries(OF_LOAD);
  const usual = [...new Set(cases.map(([, [load]]) => load))];
  const changed = cases.map(([, [load, change]]) => ({ ...load, ...change }));
  const rows = rowsIn(await run(homeOfTest(), { steps: [...usual, ...changed].map((load) => ({ load })) }));
  const found = cases.map(([field, [load]], index) => [
    field,
    differingConditions([rows[usual.indexOf(load)]!, rows[usual.length + index]!]),
  ]);
  expect(found).toEqual(cases.map(([field, [, , ...names]]) => [field, names]));
});

/** In the order in which they happen. A promotion changes no condition, because all nodes are alike. */
const OF_ACTIONS: Readonly<Record<ActionKind, readonly [unknown, ...ConditionName[]]>> = {
  quorum: [0, 'quorum'],
  network: [{ delay: 2, loss: 0.01 }, 'delay', 'loss'],
  'slow-disk': [{ nodes: 'n3', by: 1 }, 'faults'],
  'mend-disk': ['n3', 'faults'],
  partition: ['n3', 'faults'],
  heal: ['all', 'faults'],
  pause: ['n3', 'down'],
  resume: ['n3', 'down'],
  kill: ['n3', 'down'],
  restart: ['n3', 'down'],
  promote: ['n2'],
};

test('each action changes its own conditions in the next row', async () => {
  expect(Object.keys(OF_ACTIONS).sort()).toEqual(ACTION_KINDS.toSorted());
  const cases = Object.entries(OF_ACTIONS);
  const steps = [{ load: LOAD }, ...cases.flatMap(([kind, [operand]]) => [{ [kind]: operand }, { load: LOAD }])];
  const rows = rowsIn(await run(homeOfTest(), { cluster: { ...CLUSTER, followers: 2, store: 'sqlite' }, steps }));
  const found = cases.map(([kind], index) => [kind, differingConditions(rows.slice(index, index + 2))]);
  expect(found).toEqual(cases.map(([kind, [, ...names]]) => [kind, names]));
});

test('each field of a step with a load changes its own condition, and so does each part of an action in `during`', async () => {
  expect(Object.keys(STEPS.load.shape)).toEqual(['name', 'quorum', 'load', 'during', 'after']);
  expect(Object.keys(STEPS.sweep.shape)).toEqual(['name', 'sweep', 'load', 'during', 'after']);
  const slowing = (at: string, by: number) => ({ load: LOAD, during: [{ at, 'slow-disk': { nodes: 'n2', by } }] });
  const slowed = [slowing('0ms', 1), slowing('0ms', 2), slowing('1ms', 2)].flatMap((step) => [step, { 'mend-disk': 'n2' }]);
  const steps = [
    ...slowed,
    { load: LOAD },
    { name: 'renamed', load: LOAD },
    { load: LOAD, after: [{ wait: '1ms' }] },
    { load: LOAD },
    { load: LOAD, quorum: 0 },
    { load: LOAD, sweep: { keys: [3] } },
  ];
  const rows = rowsIn(await run(homeOfTest(), { steps }));
  const found = rows.slice(1).map((row, index) => differingConditions([rows[index]!, row]));
  expect(found).toEqual([['actions'], ['actions'], ['actions'], [], ['after'], ['after'], ['quorum'], ['keys']]);
});

/** Every field differs from `CLUSTER`, whose `delay` is another name for that of `network`. */
const OTHER_CLUSTER = {
  followers: 2,
  quorum: 2,
  store: 'sqlite',
  delay: undefined,
  network: { delay: 3, loss: 0.01 },
  failover: '30s',
  settings: { QUORUM_TIMEOUT_MS: 9_000 },
};
/** They describe or judge a run, and do not change it. */
const WITHOUT_EFFECT = [
  '$schema',
  'name',
  'description',
  'why',
  'shows',
  'metrics',
  'expect',
  'accept_slow_machine',
  'accept_inconclusive',
];

test('the seed and each field of the cluster change their own conditions', async () => {
  const { shape } = scenarioSchema;
  expect(Object.keys(shape).sort()).toEqual([...WITHOUT_EFFECT, 'cluster', 'steps', 'seed', 'target'].sort());
  expect(Object.keys(OTHER_CLUSTER).sort()).toEqual(Object.keys(shape.cluster.unwrap().shape).sort());
  const home = homeOfTest();
  const rows = [...rowsIn(await run(home, {})), ...rowsIn(await run(home, { cluster: OTHER_CLUSTER, seed: 7 }))];
  const differences = differingConditions(rows).map((name) => [name, rows.map(({ conditions }) => conditions[name])]);
  expect(Object.fromEntries(differences)).toEqual({
    followers: ['1', '2'],
    quorum: ['1', '2'],
    store: ['memory', expect.stringMatching(/^sqlite/)],
    delay: ['1', '3'],
    loss: [null, '1 %'],
    failover: [null, '30 s'],
    settings: [null, 'QUORUM_TIMEOUT_MS=9000'],
    seed: ['10', '7'],
  });
});

/** Gives the recorder a finished row, so that this needs no containers. */
function recordedOn(target: string): Row[] {
  const loaded = loadScenario(JSON.stringify({ ...SCENARIO, target }));
  const planned = loaded.ok ? planScenario(loaded.value, { clusterName: 'law', target: null, seed: null }) : loaded;
  if (!planned.ok) throw new Error(planned.message);
  const { cluster, results } = makeBench({ quorums: [1], followers: 1 }).result;
  const parity = { atLastAck: [], settled: [], comparedAtMs: { atLastAck: 0, settled: 0 } };
  const recorder = new Recorder(planned.value);
  const measured = { row: results[0]!, cluster: { ...cluster, leaderUrl: '' }, trace: [], latencies: [], ...parity };
  recorder.recordRow(rowsOf(planned.value)[0]!, measured);
  return rowsIn(recorder.result(0));
}

test('the target changes its own condition', () => {
  expect(differingConditions([...recordedOn('local'), ...recordedOn('compose')])).toEqual(['target']);
});

test('a row on a running cluster has its settings, and a partition that another user has made since the plan', async () => {
  const home = homeOfTest();
  const up = `up --followers 2 --quorum 1 --delay 1 --store memory --set QUORUM_TIMEOUT_MS=29000 --port ${await freePorts(3)}`;
  await succeed(home, ...up.split(' '));
  const head = async (): Promise<string> => JSON.parse(await succeed(home, 'status', '-o', 'json')).nodes[2].head;
  // The write of the first row reaches n3, and then waits until n2 is healed.
  await succeed(home, 'partition', 'n2');
  const bench = home.kvctl(['bench', '--quorums', '2,1', '--writes', '1', ...QUICK]);
  await expect.poll(head, { timeout: 60_000 }).toBe('1.1');
  await succeed(home, 'partition', 'n3');
  await succeed(home, 'heal', 'n2');
  const { results } = JSON.parse((await bench).stdout);
  expect(results.map(({ conditions }: Row) => conditions)).toMatchObject([
    { settings: 'QUORUM_TIMEOUT_MS=29000', faults: 'n1-n2 and n2-n3 cut' },
    { settings: 'QUORUM_TIMEOUT_MS=29000', faults: expect.stringMatching(/^n1-n3 .*cut$/) },
  ]);
});

test('a series has the reads and the lag of all its runs', async () => {
  const load = { rate: 100, duration: '300ms', read_share: 0.5, read_from: 'n2', keys: 1 };
  // The `put` makes the reads of the second load stale even if that load gets no acknowledgement before its last read.
  const steps = [{ load }, { partition: 'n2' }, { put: { key: 'key0', value: 1 } }, { load }];
  const result = await run(homeOfTest(), { cluster: { ...CLUSTER, quorum: 0 }, steps });
  // The two loads stand for the same row in two runs.
  const runs = result.sweeps.map((sweep) => ({
    ...result,
    sweeps: [{ ...sweep, name: 'w', results: [{ ...sweep.results[0]!, row: 'w' }] }],
  }));
  const [first, second] = rowsIn(result) as [Row, Row];
  const pooled = poolRuns(runs).rows[0]?.row;
  expect(second.reads?.stale).toBeGreaterThan(0);
  expect(pooled?.reads).toMatchObject({
    requests: first.reads!.requests + second.reads!.requests,
    stale: first.reads!.stale! + second.reads!.stale!,
  });
  const lag = readMetric(rowMetric('lag_max'), toMeasurement(pooled!));
  expect(lag?.value).toBe(Math.max(...[first, second].map(({ lag }) => greatestLag(lag)!.max_ms)));
});
