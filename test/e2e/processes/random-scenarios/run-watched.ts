/** Runs a scenario on the usual testbed, and lets a test look at the cluster after each step. */

import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { stringify } from 'yaml';
import type { RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import type { ExperimentEvent, PlanRun, StepData, StepOutcome } from '../../../../src/bench/execute/execute-plan.ts';
import type { Step } from '../../../../src/bench/plan/plan.ts';
import { type Experiment, runExperiment } from '../../../../src/bench/run-experiment.ts';
import { loadScenario } from '../../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../../src/bench/scenario/plan-scenario.ts';
import { type ExperimentCluster, startTemporaryCluster } from '../../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from '../../../../src/bench/testbeds/cluster/testbed.ts';
import type { Home } from '../../../cli/kvctl.ts';
import { engines } from '../../../support/engines.ts';
import { homeOfTest } from '../../home-per-test.ts';
import type { Acknowledged } from './loss-judge.ts';

interface EndedStep {
  readonly step: Step;
  readonly cluster: ExperimentCluster;
  /** The nodes that a step has paused. A request to them would get no response. */
  readonly pausedNodes: ReadonlySet<string>;
}

type Watcher<Seen> = (ended: EndedStep) => Promise<Seen>;

interface WatchedStep<Seen> {
  readonly step: Step;
  readonly outcome: StepOutcome | null;
  /** The acknowledged writes of its load. The watcher does not get them, because a row may be stored only after later steps. */
  readonly writes: readonly Acknowledged[];
  /** What the watcher has returned after the step. */
  readonly seen: Seen;
}

interface WatchedRun<Seen> {
  readonly steps: readonly WatchedStep<Seen>[];
  readonly result: RunResult;
  /** For each step, the result of a run that is interrupted or killed right after it. */
  readonly resultsSoFar: readonly RunResult[];
  /** The scenario's file. */
  readonly text: string;
  readonly home: Home;
  /** The run folder. */
  readonly out: string;
}

const ignore = (): void => undefined;
const UNOBSERVED = { onStart: ignore, onEnd: async () => undefined, whileReporting: async () => null };

export async function runWatched<Seen>(scenario: object, seed: number, afterStep: Watcher<Seen>): Promise<WatchedRun<Seen>> {
  const home = homeOfTest();
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const text = stringify(scenario, { collectionStyle: 'flow', aliasDuplicateObjects: false });
  const loaded = loadScenario(text);
  const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 'losses', target: null, seed }) : loaded;
  if (!plan.ok) throw new Error(`${plan.message}\n${text}`);
  const out = join(home.path, 'run');
  const steps: WatchedStep<Seen>[] = [];
  const openTestbed = watchedTestbed(afterStep, steps);
  const experiment = { plan: { ...plan.value, initialWarmUp: 0 }, description: [], out, report: false, openTestbed };
  const resultsSoFar: RunResult[] = [];
  const onEvent = (event: ExperimentEvent): void => void (event.kind === 'finished' && resultsSoFar.push(event.result));
  const context = { out: { note: ignore, warn: ignore }, observer: { ...UNOBSERVED, onEvent }, command: 'kvctl run', isWide: false };
  const { error, result } = await runExperiment(experiment, { engines, ...context, signal: new AbortController().signal });
  expect(error, text).toBeNull();
  return { steps, result, resultsSoFar, text, home, out };
}

function watchedTestbed<Seen>(afterStep: Watcher<Seen>, steps: WatchedStep<Seen>[]): NonNullable<Experiment['openTestbed']> {
  return async (plan, options) => {
    if (plan.testbed.kind !== 'temporary') throw new Error('expected a temporary cluster');
    const cluster = await startTemporaryCluster(plan.testbed.spec, options);
    const testbed = await ClusterTestbed.open(plan, async () => cluster);
    const execute = testbed.execute.bind(testbed);
    const pausedNodes = new Set<string>();
    testbed.execute = async (step: Step, run: PlanRun): Promise<StepOutcome | null> => {
      const writes: Acknowledged[] = [];
      const keep = (data: StepData): Promise<void> => {
        for (const { op, ok, phase, key, version } of data.samples ?? [])
          if (op === 'put' && ok && phase === 'load') writes.push({ key, version: version as string });
        return run.keep(data);
      };
      const outcome = await execute(step, { ...run, keep });
      if ('action' in step && step.action.kind === 'pause') pausedNodes.add(step.action.nodes);
      if ('action' in step && step.action.kind === 'resume') pausedNodes.delete(step.action.nodes);
      steps.push({ step, outcome, writes, seen: await afterStep({ step, cluster, pausedNodes }) });
      return outcome;
    };
    return testbed;
  };
}
