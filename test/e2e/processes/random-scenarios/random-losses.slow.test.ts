/** Runs random scenarios whose steps may lose writes, and holds the screen against a judge that reads the leader after every step. */

import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import type { PlanRun, StepData, StepOutcome } from '../../../../src/bench/execute/execute-plan.ts';
import type { Step } from '../../../../src/bench/plan/plan.ts';
import { type Experiment, runExperiment } from '../../../../src/bench/run-experiment.ts';
import { loadScenario } from '../../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../../src/bench/scenario/plan-scenario.ts';
import { startTemporaryCluster } from '../../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from '../../../../src/bench/testbeds/cluster/testbed.ts';
import { runHere } from '../../../cli/here.ts';
import { selectedSeeds } from '../../../support/seeds.ts';
import { homeOfTest } from '../../home-per-test.ts';
import { drawLossScenario } from './draw-losses.ts';
import { LossJudge } from './loss-judge.ts';

const SEEDS = selectedSeeds([1, 2, 3]);

const ignore = (): void => undefined;
const UNOBSERVED = { onStart: ignore, onEvent: ignore, onEnd: async () => undefined, whileReporting: async () => null };

/** Opens the usual testbed, and lets the judge look after each of its steps. */
function judgedTestbed(judge: LossJudge): NonNullable<Experiment['openTestbed']> {
  return async (plan, options) => {
    if (plan.testbed.kind !== 'temporary') throw new Error('expected a temporary cluster');
    const cluster = await startTemporaryCluster(plan.testbed.spec, options);
    const testbed = await ClusterTestbed.open(plan, async () => cluster);
    const execute = testbed.execute.bind(testbed);
    testbed.execute = async (step: Step, run: PlanRun): Promise<StepOutcome | null> => {
      const keep = (data: StepData): Promise<void> => {
        const writes = (data.samples ?? []).filter(({ op, ok, phase }) => op === 'put' && ok && phase === 'load');
        judge.add(writes.map(({ key, version }) => ({ key, version: version as string })));
        return run.keep(data);
      };
      const outcome = await execute(step, { ...run, keep });
      await judge.look(cluster.nodes.map(({ url }) => url));
      if ((step.kind === 'put' || step.kind === 'del') && outcome?.isMet) judge.addNewest(step.key);
      return outcome;
    };
    return testbed;
  };
}

test.for(SEEDS)(
  'the screen of random scenario %d names the writes that its steps have lost',
  { timeout: 300_000 },
  async (seed, { annotate }) => {
    const home = homeOfTest();
    vi.stubEnv('KVCTL_HOME', home.path);
    onTestFinished(() => void vi.unstubAllEnvs());
    const text = stringify(await drawLossScenario(seed), { collectionStyle: 'flow' });
    const loaded = loadScenario(text);
    const plan = loaded.ok ? planScenario(loaded.value, { clusterName: 'losses', target: null, seed }) : loaded;
    if (!plan.ok) throw new Error(`${plan.message}\n${text}`);
    const judge = new LossJudge();
    const out = join(home.path, 'run');
    const experiment = {
      plan: { ...plan.value, initialWarmUp: 0 },
      description: [],
      out,
      report: false,
      openTestbed: judgedTestbed(judge),
    };
    const context = { out: { note: ignore, warn: ignore }, observer: UNOBSERVED, command: 'kvctl run', isWide: false };
    const { error, result } = await runExperiment(experiment, { ...context, signal: new AbortController().signal });
    expect(error, text).toBeNull();
    expect(['ok', 'inconclusive']).toContain(result.verdict);

    const { stdout } = await runHere(home, ['report', out]);
    const screen = stdout.replaceAll('\n', ' ');
    const account = `the judge has found ${judge.lost} of ${judge.acknowledged} lost\n${text}\n${stdout}`;
    const [, bound, named = '0', total] = /(At least )?(\d+) of (\d+) acknowledged writes? w(?:as|ere) lost, after "/.exec(screen) ?? [];
    const isUnchecked = /Not checked .*whether .*lost/.test(screen);
    expect(Number(named), account).toBeLessThanOrEqual(judge.lost);
    if (total !== undefined) expect(Number(total), account).toBe(judge.acknowledged);
    if (judge.lost > 0) expect(total !== undefined || isUnchecked, account).toBe(true);
    if (judge.hasLeader) expect({ bound, named: Number(named), isUnchecked }, account).toEqual({ named: judge.lost, isUnchecked: false });
    else expect(isUnchecked, account).toBe(true);
    if (judge.lost > 0 || !judge.hasLeader) expect(screen, account).not.toContain('no acknowledged write was lost');
    await annotate(`lost ${judge.lost}, named ${named}, ${isUnchecked ? 'not checked' : 'checked'}, leader ${judge.hasLeader}`);
  },
);
