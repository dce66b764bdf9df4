/** The steps that ask a single node. Steps that need a cluster are tested in test/e2e/processes/run.slow.test.ts. */

import { expect, onTestFinished, test } from 'vitest';
import { Recorder } from '../../../../src/bench/execute/recorder.ts';
import type { DataStep, WaitStep } from '../../../../src/bench/plan/plan.ts';
import { loadScenario } from '../../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../../src/bench/scenario/plan-scenario.ts';
import { runDataStep, runWaitStep } from '../../../../src/bench/testbeds/cluster/data-steps.ts';
import type { ExperimentCluster } from '../../../../src/bench/testbeds/cluster/open-cluster.ts';
import type { StepContext } from '../../../../src/bench/testbeds/cluster/step-context.ts';
import { WriteAudit } from '../../../../src/bench/testbeds/cluster/write-audit.ts';
import type { ClusterControl } from '../../../../src/cluster/faults/control.ts';
import type { RuntimeSettings } from '../../../../src/cluster/spec/runtime-settings.ts';
import type { NodeStatus, ReplicaStatus } from '../../../../src/store/api/api.ts';
import { KvClient } from '../../../../src/store/client/kv-client.ts';
import { FOLLOWS, STREAMS } from '../../../cluster/answers.ts';
import { answerJson, type Script, scriptedPeer } from '../../../store/client/scripted-peer.ts';
import { command } from '../../../support/datadriven/command.ts';
import { goldenTests } from '../../../support/datadriven/golden-tests.ts';

/** Runs the step on a cluster with the leader n1, n2 and n3. One scripted server answers for each of them. */
async function run(text: string, script: Script, isClosed = false) {
  const peer = await scriptedPeer(script);
  onTestFinished(() => peer.close());
  const loaded = loadScenario(`name: t\nwhy: w\ncluster: { followers: 2 }\nsteps:\n  - ${text}\n`);
  const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 'x', target: null, seed: null }) : loaded;
  if (!plan.ok) throw new Error(plan.message);
  const nodes = ['n1', 'n2', 'n3'].map((id) => ({ id, url: peer.url }));
  const [leader, ...followers] = nodes as [(typeof nodes)[0], ...typeof nodes];
  const recorder = new Recorder(plan.value);
  const controller = new AbortController();
  const cluster = { store: 'memory', client: new KvClient(), nodes, leader, followers } as Partial<ExperimentCluster> as ExperimentCluster;
  // The steps that are tested here inject no faults.
  const control = {
    leadership: { refresh: async () => undefined } as Partial<ClusterControl['leadership']>,
    settings: { quorum: 1, current: { links: new Map() } as Partial<RuntimeSettings> as RuntimeSettings } as Partial<
      ClusterControl['settings']
    >,
    faults: { unavailable: new Set<string>() } as Partial<ClusterControl['faults']>,
  } as Partial<ClusterControl> as ClusterControl;
  const context = {
    plan: plan.value,
    cluster,
    control,
    recorder,
    audit: new WriteAudit(),
    nowMs: () => 0,
    signal: controller.signal,
  } as Partial<StepContext> as StepContext;
  await context.audit.open(context);
  if (isClosed) await peer.close();
  const [step] = plan.value.steps as [DataStep | WaitStep];
  const outcome = step.kind === 'wait' ? runWaitStep(context, step) : runDataStep(context, step);
  return { outcome, controller, seen: peer.seen, expectations: () => recorder.result(0).expectations };
}

function statusOf(text: string): NodeStatus {
  const replicas = text.split(',').map((each): ReplicaStatus => {
    const [node = '', lag, link = 'stream'] = each.split(':');
    const isUp = link !== 'down';
    const state = { is_up: isUp, link: isUp ? (link as ReplicaStatus['link']) : 'stream' };
    return { ...STREAMS, ...state, node, lag_records: Number(lag), lag_ms: 10 * Number(lag) };
  });
  return { ...FOLLOWS, role: 'leader', phase: 'open', leader: 'n1', waiting_writes: 4, replicas: text === 'none' ? [] : replicas };
}

function answering(answers: readonly string[]): Script {
  let asked = 0;
  return ({ method, target }, response) => {
    const answer = answers[Math.min(asked++, answers.length - 1)] ?? '';
    if (!target.startsWith('/kv')) return answerJson(response, 200, answer === 'follows' ? FOLLOWS : statusOf(answer));
    if (/^(?!null$)[a-z_]+$/.test(answer)) return answerJson(response, 503, { error: answer, message: 'm', definite: true, detail: {} });
    if (method !== 'GET')
      return answerJson(response, 200, { key: 'a', value: 1, version: '1.1', follower_acks: 1, required: 1, quorum_met: true, node: 'n1' });
    response.writeHead(200, { 'content-type': 'application/json' });
    response.end(`{"key":"a","value":${answer},"version":"1.1","committed":true,"node":"n1"}`);
  };
}

/**
 * The body is a step of a scenario file. The words are the responses of the node in turn, of which the last one repeats: a value, an
 * error code, `closed`, or the replicas in its status, as `n2:3` for a lag of 3 records.
 */
const step = command({
  rest: 'RESPONSE',
  body: 'required',
  run: async ({ rest: responses, body: source }) => {
    const { outcome, seen, expectations } = await run(source, answering(responses), responses[0] === 'closed');
    const { isMet, detail } = await outcome;
    expect(isMet, 'a step is met if its expectations are').toBe(expectations().every((each) => each.is_met));
    const requests = seen.filter(({ target }) => target.startsWith('/kv'));
    return [
      ...requests.map(({ method, target, body }) => `request: ${method} ${target} ${body}`),
      ...expectations().map(({ threshold, got, is_met }) => `${is_met ? 'met' : 'not met'}: ${threshold}, got ${got}`),
      `detail: ${detail.replace(/\d+ ms/, '<time>')}`,
    ].join('\n');
  },
});

goldenTests(import.meta, () => ({ commands: { step } }));

test.each([
  ['get: { key: a, within: 600s, expect: { value: 7 } }', '6', 1],
  ['wait: { until: lag_records==0, within: 600s }', 'n2:3', 1],
  ['wait: 600s', '', 0],
])('a step that is interrupted asks no more: %s', async (step, answer, requests) => {
  const { outcome, controller, seen } = await run(step, (request, response) => {
    controller.abort();
    answering([answer])(request, response);
  });
  if (requests === 0) controller.abort();
  expect((await outcome).isMet).toBe(requests === 0);
  expect(seen).toHaveLength(requests);
});
