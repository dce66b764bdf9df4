import { expect, test } from 'vitest';
import type { Row } from '../../../src/bench/analysis/schemas/result-schema.ts';
import { type ClusterFacts, Recorder, type RowMeasurements, type SegmentEvidence } from '../../../src/bench/execute/recorder.ts';
import type { ExperimentPlan, MeasureStep } from '../../../src/bench/plan/plan.ts';
import { loadScenario } from '../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../src/bench/scenario/plan-scenario.ts';
import type { ParityRow } from '../../../src/cluster/model/parity-schema.ts';
import { parityRow } from '../../support/parity-row.ts';
import { makeBench } from '../report/bench-fixture.ts';

const TEXT = `
name: t
why: w
seed: 5
cluster: { followers: 2, quorum: 1, network: { delay: 0 } }
steps:
  - sweep: { quorum: 1-2 }
    load: { writes: 4, keys: 3 }
  - name: late
    stale-reads: { writes: 5, after: [0ms, 50ms] }
  - parity: now
expect:
  sweep: [failed==0, mean<100]
  late after=50ms: [share<0.5]
  parity: [match==2]
`;

const { result: BENCH } = makeBench({ quorums: [1], followers: 2 });
const [ROW] = BENCH.results as [Row];
const FACTS: ClusterFacts = { ...BENCH.cluster, name: 'run-1', leaderUrl: 'http://a' };
const replicas = (...statuses: ParityRow['status'][]) => statuses.map((status, i) => parityRow({ node: `n${i + 2}`, status }));

function recording(text = TEXT) {
  const loaded = loadScenario(text);
  const planned = loaded.ok ? planScenario(loaded.value, { clusterName: 'run-1', target: null, seed: null }) : loaded;
  if (!planned.ok) throw new Error(planned.message);
  const plan: ExperimentPlan = planned.value;
  const recorder = new Recorder(plan, FACTS);
  const row = (name: string, found: RowMeasurements, parts?: SegmentEvidence[]) =>
    recorder.recordRow(plan.steps.find(({ step }) => step === name) as MeasureStep, found, parts);
  const judged = () => recorder.result(100).expectations.map((each) => `${each.step}: ${each.threshold}, ${each.got} ${each.is_met}`);
  return { plan, recorder, row, judged };
}

function finding(row: string, mean: number, more: Partial<RowMeasurements> = {}): RowMeasurements {
  const replicated = {
    atLastAck: replicas('match', 'match'),
    settled: replicas('match', 'match'),
    comparedAtMs: { atLastAck: 20, settled: 30 },
  };
  return { row: { ...ROW, row, avg_latency_ms: mean }, cluster: FACTS, trace: [], latencies: [mean], ...replicated, ...more };
}

test('a run that found nothing is a whole document in which nothing has passed', () => {
  const result = recording().recorder.result(0);
  expect(result).toMatchObject({
    ...{ schema_version: 1, scenario: 't', why: 'w', target: 'local', seed: 5, stale_reads: [], marks: [], parity: [] },
    sweeps: [
      {
        ...{ name: 'sweep', sweep: { parameter: 'quorum', values: ['1', '2'] }, results: [], leader_url: 'http://a' },
        workload: { executor: 'shared-iterations', writes: 4, keys: 3, loop: 'closed' },
        cluster: { name: 'run-1', followers: 2 },
      },
    ],
  });
  const skipped = ['sweep quorum=1', 'sweep quorum=2', 'late', 'parity'];
  expect(result.steps.map(({ step, status, began_ms }) => [step, status, began_ms])).toEqual(
    skipped.map((step) => [step, 'skipped', null]),
  );
  expect(result.expectations).toHaveLength(6);
  expect(result.expectations.every(({ got, is_met }) => got === null && !is_met)).toBe(true);
  expect(JSON.parse(JSON.stringify(result))).toEqual(result);
});

test('each finding is judged as it comes in, by what is expected of it alone, and what was not reached has failed', () => {
  const { plan, recorder, row, judged } = recording();
  row('sweep quorum=1', finding('sweep quorum=1', 50));
  recorder.recordStepEnd(plan.steps[0]!, { status: 'done', beganMs: 0, endedMs: 50, detail: '1 of 1 writes acknowledged' });
  recorder.recordStepEnd(plan.steps[1]!, { status: 'failed', beganMs: 50, endedMs: 60, detail: 'interrupted' });
  const point = { after_ms: 50, sent_ms: 50, reads: 4, stale: 2, share: 0.5, ci95: null, model: null };
  const points = [0, 50].map((after) => ({ ...point, row: `late after=${after}ms` }));
  recorder.recordStaleReads({ name: 'late', step: 'late', quorum: 1, followers: 2, delay: '0', points });
  recorder.recordParity('parity', 90, replicas('match', 'unreachable'));
  recorder.recordExpectation('get', 'value==1', '2', false);
  expect(judged()).toEqual([
    'sweep quorum=1: failed==0, 0 true',
    'sweep quorum=1: mean<100, 50 true',
    'late after=50ms: share<0.5, 0.5 false',
    'parity: match==2, 1 false',
    'get: value==1, 2 false',
    'sweep quorum=2: failed==0, null false',
    'sweep quorum=2: mean<100, null false',
  ]);
  const { steps, sweeps, parity } = recorder.result(60);
  expect(sweeps[0]).toMatchObject({ results: [{ row: 'sweep quorum=1' }], sweep: { values: ['1', '2'] } });
  expect(steps.map(({ step, status, detail }) => [step, status, detail])).toEqual([
    ['sweep quorum=1', 'done', '1 of 1 writes acknowledged'],
    ['sweep quorum=2', 'failed', 'interrupted'],
    ['late', 'skipped', ''],
    ['parity', 'skipped', ''],
  ]);
  expect(parity.map(({ step, moment, at_ms: at, rows }) => [step, moment, at, rows.map(({ status }) => status).join()])).toEqual([
    ['sweep quorum=1', 'last ack', 20, 'match,match'],
    ['sweep quorum=1', 'settled', 30, 'match,match'],
    ['parity', 'looked', 90, 'match,unreachable'],
  ]);
});

test('a load whose settings changed has a row for each part: latencies are judged for each, and the rest for the whole', () => {
  const { recorder, row, judged } = recording(`name: t
why: w
cluster: { followers: 2, quorum: 2, network: { delay: 0 } }
steps: [{ name: ramp, load: { rate: 10, duration: 2s }, during: [{ at: 1s, quorum: 1 }] }]
expect: { ramp: [n==100, mean<100], ramp from=1s: [mean<10] }
`);
  row('ramp', finding('ramp', 103), [
    { ...finding('ramp from=0s', 200), value: '0s' },
    { ...finding('ramp from=1s', 5), value: '1s' },
  ]);
  const [sweep] = recorder.result(100).sweeps;
  expect(sweep?.sweep).toEqual({ parameter: 'from', values: ['0s', '1s'] });
  expect(sweep?.results.map(({ row: name, avg_latency_ms: mean }) => [name, mean])).toEqual([
    ['ramp from=0s', 200],
    ['ramp from=1s', 5],
  ]);
  expect(judged()).toEqual([
    'ramp: n==100, 100 true',
    'ramp from=0s: mean<100, 200 false',
    'ramp from=1s: mean<100, 5 true',
    'ramp from=1s: mean<10, 5 true',
  ]);
});

test('a sweep keeps a replica that was wrong once, whatever it holds later', () => {
  const { recorder, row } = recording();
  row('sweep quorum=1', finding('sweep quorum=1', 1, { settled: replicas('mismatch', 'lag') }));
  row('sweep quorum=2', finding('sweep quorum=2', 1));
  expect(recorder.result(100).sweeps[0]?.parity.map(({ status }) => status)).toEqual(['mismatch', 'match']);
});

test('a sweep tells the cluster that its first row found, one without rows the cluster before the first step', () => {
  const sweep = 'steps:\n  - sweep: { followers: [3] }\n    load: {}';
  const { recorder, row } = recording(TEXT.replace('steps:', sweep).replace('sweep: [failed', 'sweep-2: [failed'));
  const cluster = { ...FACTS, followers: 3, leaderUrl: 'http://b' };
  row('sweep followers=3', finding('sweep followers=3', 1, { cluster }));
  const found = recorder
    .result(100)
    .sweeps.map(({ name, cluster: { followers }, leader_url: url, overlaps }) => [name, followers, url, overlaps]);
  expect(found).toEqual([
    ['sweep', 3, 'http://b', []],
    ['sweep-2', 2, 'http://a', []],
  ]);
});
