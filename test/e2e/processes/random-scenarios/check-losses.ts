/** Runs a random scenario whose steps may lose writes, and holds its result against a judge that reads the leader after every step. */

import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { stringify } from 'yaml';
import type { PlanRun, StepData, StepOutcome } from '../../../../src/bench/execute/execute-plan.ts';
import type { Step } from '../../../../src/bench/plan/plan.ts';
import { type Experiment, runExperiment } from '../../../../src/bench/run-experiment.ts';
import { loadScenario } from '../../../../src/bench/scenario/loader.ts';
import { planScenario } from '../../../../src/bench/scenario/plan-scenario.ts';
import { startTemporaryCluster } from '../../../../src/bench/testbeds/cluster/open-cluster.ts';
import { ClusterTestbed } from '../../../../src/bench/testbeds/cluster/testbed.ts';
import { runHere } from '../../../cli/here.ts';
import { homeOfTest } from '../../home-per-test.ts';
import { drawLossScenario } from './draw-losses.ts';
import { LossJudge } from './loss-judge.ts';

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
        const acknowledged = writes.map(({ key, version }) => ({ key, version: version as string }));
        judge.add(step.step, acknowledged, isRow(step.step));
        return run.keep(data);
      };
      const outcome = await execute(step, { ...run, keep });
      const written = (step.kind === 'put' || step.kind === 'del') && outcome?.isMet ? step.key : undefined;
      await judge.look(
        step.step,
        cluster.nodes.map(({ url }) => url),
        written,
      );
      return outcome;
    };
    return testbed;
  };
}

function isRow(step: string): boolean {
  return /^sweep \w+=\d+$/.test(step);
}

/** Returns a summary. Scenarios with an even seed have a sweep. */
export async function checkLosses(seed: number, store: string): Promise<string> {
  const home = homeOfTest();
  vi.stubEnv('KVCTL_HOME', home.path);
  onTestFinished(() => void vi.unstubAllEnvs());
  const text = stringify(await drawLossScenario(seed, store, seed % 2 === 0), { collectionStyle: 'flow', aliasDuplicateObjects: false });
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
  // A restart without data during a row also loses the writes that had a quorum.
  expect(store === 'memory' ? ['ok', 'inconclusive', 'violation'] : ['ok', 'inconclusive']).toContain(result.verdict);

  const { stdout } = await runHere(home, ['report', out]);
  const screen = stdout.replaceAll('\n', ' ');
  const lost = judge.losses.length;
  const story = `the judge has found ${lost} of ${judge.acknowledged} lost\n${text}\n${stdout}`;
  const [, bound, named = '0', total] = /(At least )?(\d+) of (\d+) acknowledged writes? w(?:as|ere) lost, after "/.exec(screen) ?? [];
  const isUnchecked = /Not checked .*whether [^:]*\blost/.test(screen);
  if (total !== undefined) expect(Number(total), story).toBe(judge.acknowledged);
  if (lost > 0) expect(total !== undefined || isUnchecked, story).toBe(true);
  if (lost > 0 || !judge.hasLeader) expect(screen, story).not.toContain('no acknowledged write was lost');
  if (!judge.hasLeader) expect(isUnchecked, story).toBe(true);

  const rows = result.sweeps.flatMap(({ results }) => results).filter(({ row }) => isRow(row));
  // The judge cannot see what a row has destroyed of an earlier one, if it has written the same key afterwards.
  const destroyed = rows.reduce((sum, row) => sum + (row.lost_writes?.of_earlier_rows.lost ?? 0), 0);
  const seenDestroyed = judge.losses.filter(({ of, after }) => of !== after && isRow(of) && isRow(after)).length;
  expect(destroyed > 0, story).toBe(seenDestroyed > 0 || (destroyed > 0 && store === 'memory'));
  for (const { row, lost_writes: losses } of rows) {
    const own = judge.losses.filter(({ of, after }) => of === row && after === row).length;
    if (judge.mayMissLosses) expect(losses?.own.lost, story).toBeGreaterThanOrEqual(own);
    else expect(losses?.own, story).toEqual({ lost: own, is_exact: true });
  }
  if (!judge.mayMissLosses && destroyed === 0) {
    expect(Number(named), story).toBeLessThanOrEqual(lost);
    if (judge.hasLeader) expect({ bound, named: Number(named), isUnchecked }, story).toEqual({ named: lost, isUnchecked: false });
  }
  return `lost ${lost}, named ${named}, ${isUnchecked ? 'not checked' : 'checked'}, leader ${judge.hasLeader}`;
}
