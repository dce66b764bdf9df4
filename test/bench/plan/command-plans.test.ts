/** The plans that `bench` and `chaos` make of their options, as they are printed. */

import { expect, test } from 'vitest';
import {
  describeDurability,
  describePlan,
  type PlanOptions,
  parseQuorums,
  planChaos,
  planDurability,
  planExperiment,
} from '../../../src/bench/plan/command-plans.ts';
import { executorOf, LAB_LOAD, type LoadOptions } from '../../../src/bench/plan/load.ts';
import { type ClusterView, type DurabilityStep, rowsOf } from '../../../src/bench/plan/plan.ts';
import { orUsage } from '../../../src/cli/options/parsers.ts';
import type { FaultKind } from '../../../src/cluster/model/action.ts';
import { type ClusterSpecInput, parseDelayOption, parseSpec } from '../../../src/cluster/spec/spec.ts';
import { parseDelays } from '../../../src/lib/delay-plan.ts';
import { ok } from '../../../src/lib/result.ts';
import { type Command, command } from '../../support/datadriven/command.ts';
import { goldenTests } from '../../support/datadriven/golden-tests.ts';
import { membersOf } from '../../support/datadriven/values.ts';
import { expectSoundText } from '../../support/sound-text.ts';

interface Wish extends ClusterSpecInput {
  readonly quorums?: string;
  readonly running?: Readonly<Record<string, string>>;
  readonly load?: Partial<LoadOptions>;
  readonly faults?: readonly FaultKind[] | null;
}

function view(delays: Readonly<Record<string, string>>): ClusterView {
  const nodes = ['n1', ...Object.keys(delays)].map((id, index) => ({ id, url: `http://127.0.0.1:${8000 + index}` }));
  const all = Object.entries(delays).map(([id, text]) => [id, { kind: 'constant', value: Number(text) }] as const);
  const settings = { quorum: 1, links: {}, cuts: [], slow_disks: {}, is_held: false, down: [], changed: {} };
  return { name: 'default', store: 'sqlite', seed: 7, nodes, leader: 'n1', delays: new Map(all), settings, unreachable: [] };
}

function planText(kind: string, { quorums: text, running, load, faults = null, ...wish }: Wish): string {
  const parsed = text === undefined ? ok(null) : parseQuorums(`${text}`);
  if (!parsed.ok) return parsed.message;
  const quorums = parsed.value;
  const whole = { ...LAB_LOAD, ...load, executor: executorOf({ ...LAB_LOAD, ...load }) };
  if (kind === 'durability') {
    const plan = planDurability({ spec: parseSpec({ name: 'lab', ...wish }), quorums, trials: 20 });
    return plan.ok ? describeDurability(plan.value).join('\n') : plan.message;
  }
  if (kind === 'chaos') {
    const cluster = { ...wish, name: 'chaos', followers: wish.followers ?? 4, seed: 1 };
    const client = { forMs: 9_000, promotesAlone: false, judgeTimeoutMs: 1, clients: 5, keys: 5, rate: 50 };
    const plan = planChaos({ cluster, faults, ...client });
    return plan.ok ? [...describePlan(plan.value), plan.value.steps[0]?.title].join('\n') : plan.message;
  }
  const { delay = null, ...others } = wish;
  const delays = delay === null ? ok(null) : parseDelays(delay);
  if (!delays.ok) return `--delay: ${delays.message}`;
  const cluster: PlanOptions['cluster'] =
    running === undefined
      ? { kind: 'temporary', spec: parseSpec({ name: 'bench-1', ...others }) }
      : { kind: 'running', view: view(running) };
  const plan = planExperiment({ cluster, quorums, delay: delays.value, seed: 1, load: whole });
  if (!plan.ok) return plan.message;
  const waits = rowsOf(plan.value).map(({ quorum, modelMs }) => `${quorum}: ${modelMs?.toFixed(0)} ms`);
  return [...describePlan(plan.value), `waits by quorum: ${waits.join(', ')}`].join('\n');
}

/** The body has options of the cluster. `running` has the delays of a running cluster, and `load` changes the defaults. */
function planCommand(kind: string): Command {
  return command({
    body: 'optional',
    run: ({ body }) => {
      const wish = membersOf<Wish>(body, ['followers', 'store', 'delay', 'settings', 'quorums', 'running', 'load', 'faults']);
      membersOf<Record<string, unknown>>(wish.load, Object.keys(LAB_LOAD));
      return planText(kind, wish);
    },
  });
}

goldenTests(import.meta, () => ({
  commands: Object.fromEntries(['bench', 'durability', 'chaos'].map((kind) => [kind, planCommand(kind)])),
  checkOutput: expectSoundText,
}));

function durability(options: ClusterSpecInput, quorums: readonly number[], trials = 20) {
  return orUsage(planDurability({ spec: parseSpec({ name: 'lab', delay: '0-500', seed: 7, ...options }), quorums, trials }));
}
const stepsOf = (...args: Parameters<typeof durability>) => durability(...args).steps as readonly DurabilityStep[];

test('each trial alone has its twin, with the same delays and the same follower; other trials and other quorums have draws of their own', () => {
  const steps = stepsOf({}, [0, 1, 5]);
  for (const { quorum, trials } of steps) {
    const [alone, safe] = (['alone', 'safe'] as const).map((way) => trials.filter((trial) => trial.way === way));
    expect(alone).toHaveLength(20);
    expect(safe).toEqual(alone?.map((trial) => ({ ...trial, way: 'safe' })));
    expect(trials.every((trial) => trial.quorum === quorum)).toBe(true);
  }
  expect(new Set(steps.flatMap(({ trials }) => trials.map(({ seed }) => seed))).size).toBe(60);
  // A quorum has the same trials whichever other quorums are measured.
  expect(stepsOf({}, [5])[0]).toEqual(steps[2]);
});

test('delays differ from trial to trial, and every follower is drawn about as often', () => {
  const trials = stepsOf({}, [1], 500)[0]?.trials.filter(({ way }) => way === 'alone') ?? [];
  expect(new Set(trials.map(({ seed }) => seed)).size).toBe(500);
  for (const id of ['n2', 'n3', 'n4', 'n5', 'n6']) {
    const times = trials.filter(({ promoted }) => promoted === id).length;
    // The count has the distribution Binomial(500, 1/5), of which five standard deviations are 45.
    expect(Math.abs(times - 100), id).toBeLessThan(45);
  }
  expect(stepsOf({ seed: 8 }, [1], 500)[0]?.trials[0]?.seed).not.toBe(trials[0]?.seed);
});

test('the cluster has no delays between trials; they are those of the one write', () => {
  const { testbed: cluster, steps } = durability({ delay: '0-10,n3=50' }, [2, 1]);
  expect(cluster).toMatchObject({ spec: { delay: '0', quorum: 2, followers: 5 } });
  expect(steps).toMatchObject([
    { quorum: 2, delay: parseDelayOption('0-10,n3=50') },
    { quorum: 1, delay: parseDelayOption('0-10,n3=50') },
  ]);
});
