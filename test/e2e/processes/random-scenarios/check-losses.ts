/** Runs a random scenario whose steps may lose writes, and holds its result against a judge that reads the leader after every step. */

import { expect } from 'vitest';
import { runHere } from '../../../cli/here.ts';
import { clausesIn, namesRow } from './check-row-values.ts';
import { drawLossScenario } from './draw-losses.ts';
import { LossJudge, readRanks } from './loss-judge.ts';
import { runWatched } from './run-watched.ts';

function isRow(step: string): boolean {
  return /^sweep \w+=\d+$/.test(step);
}

/** Returns a summary. Scenarios with an even seed have a sweep. */
export async function checkLosses(seed: number, store: string): Promise<string> {
  const judge = new LossJudge();
  const scenario = await drawLossScenario(seed, store, seed % 2 === 0);
  const { steps, result, text, home, out } = await runWatched(scenario, seed, ({ cluster }) =>
    readRanks(cluster.nodes.map(({ url }) => url)),
  );
  for (const { step, outcome, writes, seen } of steps) {
    judge.add(step.step, writes, isRow(step.step));
    const written = (step.kind === 'put' || step.kind === 'del') && outcome?.isMet ? step.key : undefined;
    judge.look(step.step, seen, written);
  }
  // A restart without data during a row also loses the writes that had a quorum.
  expect(store === 'memory' ? ['ok', 'inconclusive', 'violation'] : ['ok', 'inconclusive']).toContain(result.verdict);

  const { stdout } = await runHere(home, ['report', out]);
  const screen = stdout.replaceAll('\n', ' ');
  const lost = judge.losses.length;
  const story = `the judge has found ${lost} of ${judge.acknowledged} lost\n${text}\n${stdout}`;
  const [, boundOfTotal, ofTotal = '0', total] =
    /(At least )?(\d+)(?: \(\?\))? of (\d+) acknowledged writes? w(?:as|ere) lost, after "/.exec(screen) ?? [];
  // If loads have lost their own writes, a sentence has their counts instead of the total.
  const [byLoad] = /^Lost\b.*/m.exec(stdout)?.[0].split(/\.(?: |$)/) ?? [];
  // A count stands for each of the rows that its clause names.
  const rows = result.sweeps.flatMap(({ results }) => results).filter(({ row }) => isRow(row));
  const counts = clausesIn(byLoad?.replace('Lost', '') ?? '').clauses.map(({ text: count, place }) => {
    const ofSweep = place.includes(' at ') ? rows.filter(({ row }) => namesRow(place, row, undefined)).length : 0;
    return Number(/(\d+)(?: \(\?\))? of /.exec(count)?.[1] ?? 0) * (ofSweep || Math.max(1, place.match(/"[^"]*"/g)?.length ?? 0));
  });
  counts.push(Number(/(\d+) of other steps/.exec(byLoad ?? '')?.[1] ?? 0));
  const named = byLoad === undefined ? Number(ofTotal) : counts.reduce((sum, each) => sum + each, 0);
  const bound = boundOfTotal ?? /at least|unknown/.exec(byLoad ?? '')?.[0];
  const isUnchecked = /Not checked .*whether [^:]*\blost/.test(screen);
  if (total !== undefined) expect(Number(total), story).toBe(judge.acknowledged);
  if (lost > 0) expect(named > 0 || isUnchecked, story).toBe(true);
  if (lost > 0 || !judge.hasLeader) expect(screen, story).not.toContain('no acknowledged write was lost');
  if (!judge.hasLeader) expect(isUnchecked, story).toBe(true);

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
    expect(named, story).toBeLessThanOrEqual(lost);
    if (judge.hasLeader) expect({ bound, named, isUnchecked }, story).toEqual({ named: lost, isUnchecked: false });
  }
  return `lost ${lost}, named ${named}, ${isUnchecked ? 'not checked' : 'checked'}, leader ${judge.hasLeader}`;
}
