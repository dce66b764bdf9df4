/**
 * A run can end at any step: its file ends there, or it is interrupted or killed. Wherever that happens, a count of lost writes that kvctl
 * calls exact is the one that a separate client finds at the leader, once the faults of the whole file have taken place.
 */
import { expect, test } from 'vitest';
import type { RunResult } from '../../../../src/bench/analysis/schemas/result-schema.ts';
import { withHeadline } from '../../../../src/bench/report/report.ts';
import { verdictLine } from '../../../../src/bench/report/verdict.ts';
import { Prng } from '../../../../src/lib/prng.ts';
import { consecutiveSeeds, fewOrAll } from '../../../support/seeds.ts';
import { LossJudge, readRanks } from './loss-judge.ts';
import { runWatched } from './run-watched.ts';

/** Returns two stories of a write and its faults, cut off at a random step of the second. */
function drawSteps(seed: number): object[] {
  const prng = new Prng(seed);
  const pick = <T>(...choices: readonly T[]): T => choices[prng.int(choices.length)] as T;
  const story = (leader: string, next: string): object[] => {
    const crash = [{ kill: leader }, { promote: { node: next, force: true } }];
    const faults = pick<object[]>(crash, [{ quorum: 0 }, ...crash], [{ pause: leader }, { resume: leader }, ...crash]);
    const load = { load: { rate: 50, duration: '200ms', keys: pick(100_000, 3) } };
    const put = { put: { key: leader, value: 1 } };
    return pick<object[]>([{ ...load, after: faults }], [load, ...faults], [load, put, ...faults], [put, ...faults]);
  };
  const second = story('n2', 'n3');
  return [...story('n1', 'n2'), { restart: 'n1' }, ...second.slice(0, 1 + prng.int(second.length))];
}

test.each(consecutiveSeeds(fewOrAll(4, 20)))('wherever scenario %i ends, each exact count is true, and so is "none"', async (seed) => {
  const cluster = { followers: 2, quorum: 0, store: 'memory', delay: seed % 2 === 0 ? 100 : 1 };
  const drawn = drawSteps(seed);
  const scenario = { name: 'ends', ...(drawn.some((step) => 'load' in step) && { metrics: ['lost'] }), cluster, steps: drawn };
  const { steps, result, resultsSoFar, text } = await runWatched(scenario, seed, async ({ cluster: { nodes }, pausedNodes }) =>
    readRanks(nodes.filter(({ id }) => !pausedNodes.has(id)).map(({ url }) => url)),
  );
  const judge = new LossJudge();
  for (const { step, writes, seen } of steps) {
    judge.add(step.step, writes, false);
    judge.look(step.step, seen, step.kind === 'put' ? step.key : undefined);
  }
  const lostOf = (load: string): number => judge.losses.filter(({ of }) => of === load).length;
  const isOwnStep = (load: string, name: string): boolean => steps.some(({ step }) => step.step === name && step.afterRow === load);

  const expectTrue = (ended: RunResult, index: number): void => {
    const story = `after step ${index + 1} of\n${text}`;
    const { lost_writes: total, answer } = withHeadline(ended, undefined);
    for (const { row, lost, lost_writes: losses } of ended.sweeps.flatMap(({ results }) => results)) {
      const own = judge.losses.filter(({ of, after }) => of === row && isOwnStep(row, after)).length;
      if (losses?.own.is_exact) expect(losses.own.lost, story).toBe(own);
      if (losses?.own.is_exact && losses.later.is_exact) expect(lost, story).toBe(lostOf(row));
      if (new RegExp(`none in [^;.]*?"${row}"`).test(answer?.sentence.replace(/, (?=\d|an |at )/g, ';') ?? ''))
        expect(lostOf(row), story).toBe(0);
    }
    if (total?.is_exact) expect([total.lost, judge.hasLeader], story).toEqual([judge.losses.length, true]);
    const saysNone = /Lost writes: none|no acknowledged write was lost/.test(
      `${answer?.sentence} ${answer?.reason} ${verdictLine(ended).text}`,
    );
    if (saysNone) expect(total, story).toMatchObject({ lost: 0, is_exact: true });
  };
  expect(resultsSoFar).toHaveLength(steps.length);
  [...resultsSoFar, result].forEach(expectTrue);
  expect(result.lost_writes?.is_exact, text).toBe(judge.hasLeader);
});
